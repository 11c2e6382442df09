// SPDX-License-Identifier: Apache-2.0
#include "node/notify/message.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <vector>

#include "node/base/terminal_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf::notify {
namespace {

std::string_view DefangedCharacter(std::string_view character, bool is_in_url) {
  switch (character.front()) {
    case '@': return "(at)";
    case '`': return "'";
    case '<': return "(";
    case '>': return ")";
    case ':': return is_in_url ? "[:]" : character;
    case '.': return is_in_url ? "[.]" : character;
    default: return character;
  }
}

enum class Detail : std::uint8_t { kNames, kCauses, kRemedies };

std::string Section(std::string_view heading, health::Alerts alerts, Markup markup, Detail detail) {
  if (alerts.empty()) return "";
  if (detail == Detail::kNames) {
    for (health::Alert& alert : alerts) alert.cause = "...";
  }
  const std::string_view quote = markup == Markup::kChat ? "`" : "";
  const health::Summary summary = health::Summarize(alerts, health::Audience::kOperator);
  std::string text = fmt::format("\n{}:\n", heading);
  for (const auto* const list : {&summary.problems, &summary.notices}) {
    for (const ProblemView& problem : *list) {
      for (const std::string& cause : problem.causes)
        text += fmt::format("- {0}: {1}{2}{1}\n", problem.name, quote, cause);
      if (detail == Detail::kRemedies && !problem.remedy.empty())
        text += fmt::format("  {}\n", problem.remedy);
    }
  }
  return text;
}

std::string Sections(const Message& message, Markup markup, Detail detail) {
  return Section("New", message.started, markup, detail) +
         Section("Resolved", message.resolved, markup, std::min(detail, Detail::kCauses)) +
         Section("Still open", message.still_open, markup, detail) +
         Section("Absent now, but may return", message.may_return, markup, detail) +
         Section("Notices", message.notices, markup, detail);
}

}  // namespace

std::string Defanged(std::string_view cause) {
  constexpr std::size_t kMaxBytes = 400;
  const std::string whole = WithoutQueries(cause);
  std::string_view rest = whole;
  std::string line;
  bool is_in_url = false;
  while (!rest.empty() && line.size() < kMaxBytes) {
    const auto [code, size] = FirstCharacter(rest).value_or(Utf8Character{' ', 1});
    const bool is_blank = code <= ' ' || code == 0x7f || UnicodeControlLength(rest) > 0;
    is_in_url = !is_blank && (is_in_url || rest.starts_with("://") || rest.starts_with("www."));
    line += is_blank ? " " : DefangedCharacter(rest.substr(0, size), is_in_url);
    rest.remove_prefix(size);
  }
  return rest.empty() ? line : line + "...";
}

std::string TitleOf(const Message& message, const Sender& sender) {
  std::vector<std::string> parts;
  const auto count = [&](const health::Alerts& alerts, std::string_view noun) {
    std::set<std::string> names;
    for (const health::Alert& alert : alerts) names.insert(alert.name);
    if (!names.empty())
      parts.push_back(fmt::format("{} {}{}", names.size(), noun, names.size() == 1 ? "" : "s"));
  };
  if (message.kind == Message::Kind::kTest) parts.emplace_back("test message");
  if (message.kind == Message::Kind::kReminder) parts.emplace_back("daily reminder");
  count(message.started, "new problem");
  count(message.resolved, "resolved problem");
  count(message.still_open, "open problem");
  count(message.may_return, "intermittent problem");
  count(message.notices, "notice");
  return fmt::format("Shaken Fist {}: {}", sender.cluster, fmt::join(parts, ", "));
}

std::string TextOf(const Message& message, const Sender& sender, Markup markup,
                   std::size_t max_bytes) {
  constexpr std::string_view kCutMark = "\n- and more\n";
  const std::string title = TitleOf(message, sender) + "\n";
  const std::string footer =
      fmt::format("\nSent by node {}. `sf status` shows the current state.\n", sender.node);
  std::string text;
  for (const Detail detail : {Detail::kRemedies, Detail::kCauses, Detail::kNames}) {
    text = title + Sections(message, markup, detail);
    if (text.size() + footer.size() <= max_bytes) return text + footer;
  }
  text.erase(text.rfind('\n', max_bytes - footer.size() - kCutMark.size()));
  return text.append(kCutMark).append(footer);
}

}  // namespace sf::notify
