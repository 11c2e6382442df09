// SPDX-License-Identifier: Apache-2.0
#include "node/notify/channels.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <ctime>
#include <nlohmann/json.hpp>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/uuid.h"

namespace sf::notify {
namespace {

std::string EncodeMailBody(std::string_view text) {
  constexpr std::size_t kLineLength = 76;
  std::string canonical;
  for (const char c : text) {
    if (c == '\n') canonical += '\r';
    canonical += c;
  }
  const std::string encoded = EncodeBase64(canonical);
  std::string lines;
  for (std::size_t at = 0; at < encoded.size(); at += kLineLength)
    lines.append(encoded, at, kLineLength).append("\r\n");
  return lines;
}

const std::string& SenderAddress(const Targets& targets) {
  if (!targets.from.empty()) return targets.from;
  // Most providers accept only the account's own address as the sender.
  const std::string& user = targets.smtp.user;
  return user.contains('@') ? user : targets.recipients.front();
}

Mail ComposeMail(const Targets& targets, const Message& message, const Sender& sender) {
  const std::string& from = SenderAddress(targets);
  return {from, targets.recipients,
          fmt::format("From: Shaken Fist <{}>\r\n"
                      "To: {}\r\n"
                      "Subject: {}\r\n"
                      "Date: {:%a, %d %b %Y %T} +0000\r\n"
                      "Message-ID: <{}@shakenfist>\r\n"
                      "Auto-Submitted: auto-generated\r\n"
                      "MIME-Version: 1.0\r\n"
                      "Content-Type: text/plain; charset=utf-8\r\n"
                      "Content-Transfer-Encoding: base64\r\n"
                      "\r\n{}",
                      from, fmt::join(targets.recipients, ",\r\n "), TitleOf(message, sender),
                      fmt::gmtime(std::time(nullptr)), MakeUuid(),
                      EncodeMailBody(TextOf(message, sender, Markup::kPlain))),
          /*needs_all_recipients=*/message.kind == Message::Kind::kTest};
}

/// Each format has a field of its own, so a release that lacks the format sees no webhook.
std::string FieldOf(Webhook::Format format) {
  return format == Webhook::Format::kSlack ? "webhook" : fmt::format("{}_webhook", NameOf(format));
}

Webhook DecodeWebhook(const nlohmann::json& fields) {
  const auto format = ParseFormat(TextAt(fields, "format")).value_or(Webhook::Format::kSlack);
  const std::string url = fields.value(FieldOf(format), "");
  return {url, FormatNeededBy(url).value_or(format)};
}

}  // namespace

std::string EncodeTargets(const Targets& targets) {
  return JsonText({{FieldOf(targets.webhook.format), targets.webhook.url},
                   {"format", NameOf(targets.webhook.format)},
                   {"recipients", targets.recipients},
                   {"smtp_url", targets.smtp.url},
                   {"smtp_user", targets.smtp.user},
                   {"smtp_password", targets.smtp.password},
                   {"from", targets.from},
                   {"heartbeat", targets.heartbeat},
                   {"paused_heartbeat", targets.paused_heartbeat}});
}

Targets DecodeTargets(const std::string& setting) {
  if (setting.empty()) return {};
  try {
    const auto fields = nlohmann::json::parse(setting);
    return {.webhook = DecodeWebhook(fields),
            .recipients = fields.value("recipients", std::vector<std::string>()),
            .smtp = {TextAt(fields, "smtp_url"), TextAt(fields, "smtp_user"),
                     TextAt(fields, "smtp_password")},
            .from = TextAt(fields, "from"),
            .heartbeat = TextAt(fields, "heartbeat"),
            .paused_heartbeat = TextAt(fields, "paused_heartbeat")};
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

std::vector<Channel> ChannelsOf(const Targets& targets) {
  constexpr std::size_t kIdBytes = 16;
  std::vector<Channel> channels;
  const auto id_of = [](const std::string& readers) { return HexDigest(readers, kIdBytes); };
  if (const auto& [url, format] = targets.webhook; !url.empty()) {
    channels.push_back({Channel::Kind::kWebhook, "webhook",
                        fmt::format("{}/... ({})", OriginOf(url), NameOf(format)),
                        id_of(FieldOf(format) + url)});
  }
  if (!targets.recipients.empty()) {
    const std::string to = fmt::to_string(fmt::join(targets.recipients, ", "));
    channels.push_back(
        {Channel::Kind::kMail, "mail",
         fmt::format("{} via {}, from {}", to, targets.smtp.url, SenderAddress(targets)),
         id_of("mail" + to)});
  }
  if (!targets.heartbeat.empty()) {
    channels.push_back({Channel::Kind::kHeartbeat, "heartbeat",
                        OriginOf(targets.heartbeat) + "/...",
                        id_of("heartbeat" + targets.heartbeat)});
  }
  return channels;
}

Result<void> Deliver(const Targets& targets, Channel::Kind kind, const Message& message,
                     const Sender& sender, const std::stop_token& stop) {
  if (kind == Channel::Kind::kHeartbeat) return PingUrl(targets.heartbeat, stop);
  if (kind == Channel::Kind::kMail)
    return SendMail(targets.smtp, ComposeMail(targets, message, sender), stop);
  return PostMessage(targets.webhook, message, sender, stop);
}

}  // namespace sf::notify
