// SPDX-License-Identifier: Apache-2.0
#include "node/notify/webhook.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <sstream>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/protocols/delivery.h"

namespace sf::notify {
namespace {

using nlohmann::json;
using Format = Webhook::Format;

std::string SlackBody(const std::string& text) { return JsonText({{"text", text}}); }

std::string DiscordBody(const std::string& text) {
  return JsonText({{"content", text}, {"allowed_mentions", {{"parse", json::array()}}}});
}

// Teams reads Markdown in a TextBlock, but not in a TextRun.
std::string TeamsBody(const std::string& text) {
  json blocks = json::array();
  std::istringstream lines(text);
  bool begins_paragraph = true;
  for (std::string line; std::getline(lines, line); begins_paragraph = line.empty()) {
    if (line.empty()) continue;
    const json run = {{"type", "TextRun"}, {"text", line}};
    blocks.push_back({{"type", "RichTextBlock"},
                      {"spacing", begins_paragraph ? "medium" : "none"},
                      {"inlines", json::array({run})}});
  }
  const json card = {{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", blocks}};
  // The schema of Teams requires contentUrl.
  const json attachment = {{"contentType", "application/vnd.microsoft.card.adaptive"},
                           {"contentUrl", nullptr},
                           {"content", card}};
  return JsonText({{"type", "message"}, {"attachments", json::array({attachment})}});
}

std::string GotifyBody(const std::string& text) {
  constexpr int kAudiblePriority = 5;
  const std::size_t title_end = text.find('\n');
  return JsonText({{"title", text.substr(0, title_end)},
                   {"message", Trimmed(std::string_view(text).substr(title_end))},
                   {"priority", kAudiblePriority}});
}

std::string PlainBody(const std::string& text) { return text; }

struct Dialect {
  Format format;
  std::string_view name;
  Markup markup;
  std::size_t max_text_bytes;
  std::string (*body)(const std::string& text);
  const char* content_type = "application/json";
};

/// Discord takes 2,000 characters.
constexpr std::size_t kShortTextBytes = 1899;

constexpr auto kDialects = std::to_array<Dialect>({
    // Mattermost splits a post after 16,383 characters.
    {Format::kSlack, "slack", Markup::kChat, 15'000, SlackBody},
    {Format::kDiscord, "discord", Markup::kChat, kShortTextBytes, DiscordBody},
    // A workflow accepts a card of over 28 KB, and then does not post it.
    {Format::kTeams, "teams", Markup::kPlain, 5'000, TeamsBody},
    {Format::kGotify, "gotify", Markup::kPlain, 15'000, GotifyBody},
    // ntfy turns a longer text into an attachment.
    {Format::kText, "text", Markup::kPlain, 4'000, PlainBody, "text/plain; charset=utf-8"},
});

const Dialect& DialectOf(Format format) {
  return *std::ranges::find(kDialects, format, &Dialect::format);
}

}  // namespace

std::string_view NameOf(Format format) { return DialectOf(format).name; }

Result<Format> ParseFormat(std::string_view name) {
  for (const Dialect& dialect : kDialects) {
    if (dialect.name == name) return dialect.format;
  }
  return Fail(Code::kInvalid, "--format must be slack, discord, teams, gotify or text");
}

std::optional<Format> FormatNeededBy(const std::string& url) {
  const std::string origin = Lowered(OriginOf(url));
  const auto is_in = [&](const std::string& domain) {
    return origin.ends_with("/" + domain) || origin.ends_with("." + domain);
  };
  // Discord also has URLs that take the format of Slack.
  const bool is_for_slack = url.substr(0, url.find('?')).ends_with("/slack");
  if (is_in("discord.com") || is_in("discordapp.com"))
    return is_for_slack ? Format::kSlack : Format::kDiscord;
  if (is_in("hooks.slack.com")) return Format::kSlack;
  if (is_in("ntfy.sh")) return Format::kText;
  if (is_in("logic.azure.com") || is_in("api.powerplatform.com")) return Format::kTeams;
  return std::nullopt;
}

Result<Format> ChooseFormat(const Webhook& webhook, std::optional<Format> typed) {
  const auto needed = FormatNeededBy(webhook.url);
  if (needed && typed && needed != typed) {
    return Fail(Code::kInvalid, "this webhook shows only the format {}: leave out --format {}",
                NameOf(*needed), NameOf(*typed));
  }
  return needed.value_or(typed.value_or(webhook.format));
}

Result<void> PostMessage(const Webhook& webhook, const Message& message, const Sender& sender,
                         const std::stop_token& stop) {
  const Dialect& dialect = DialectOf(webhook.format);
  const auto post = [&](const std::string& text) {
    return Post(webhook.url, dialect.content_type, dialect.body(text), stop);
  };
  const std::string text = TextOf(message, sender, dialect.markup, dialect.max_text_bytes);
  Result<void> posted = post(text);
  if (posted || posted.error().code != Code::kInvalid || text.size() <= kShortTextBytes)
    return posted;
  return post(TextOf(message, sender, dialect.markup, kShortTextBytes));
}

}  // namespace sf::notify
