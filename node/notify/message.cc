// SPDX-License-Identifier: Apache-2.0
#include "node/notify/message.h"

#include <fmt/ranges.h>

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

std::string Section(std::string_view heading, const health::Alerts& alerts, Markup markup,
                    bool with_remedies = true) {
  if (alerts.empty()) return "";
  const std::string_view quote = markup == Markup::kChat ? "`" : "";
  const health::Summary summary = health::Summarize(alerts, health::Audience::kOperator);
  std::string text = fmt::format("\n{}:\n", heading);
  for (const auto* const list : {&summary.problems, &summary.notices}) {
    for (const ProblemView& problem : *list) {
      for (const std::string& cause : problem.causes)
        text += fmt::format("- {0}: {1}{2}{1}\n", problem.name, quote, cause);
      if (with_remedies && !problem.remedy.empty()) text += fmt::format("  {}\n", problem.remedy);
    }
  }
  return text;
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
  count(message.notices, "notice");
  return fmt::format("Shaken Fist {}: {}", sender.cluster, fmt::join(parts, ", "));
}

std::string TextOf(const Message& message, const Sender& sender, Markup markup) {
  constexpr std::size_t kMaxBytes = 15'000;
  std::string text = TitleOf(message, sender) + "\n" + Section("New", message.started, markup) +
                     Section("Resolved", message.resolved, markup, /*with_remedies=*/false) +
                     Section("Still open", message.still_open, markup) +
                     Section("Notices", message.notices, markup);
  if (text.size() > kMaxBytes) text.erase(text.rfind('\n', kMaxBytes)).append("\n- and more\n");
  return text +
         fmt::format("\nSent by node {}. `sf status` shows the current state.\n", sender.node);
}

}  // namespace sf::notify
