// SPDX-License-Identifier: Apache-2.0
#include "node/help/formats.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "node/base/release.h"

namespace sf::help {
namespace {

std::string Replaced(std::string_view text, char from, std::string_view to) {
  std::string result;
  for (const char& c : text) result += c == from ? to : std::string_view(&c, 1);
  return result;
}

/// The first line begins with `line`, and the others are indented as far.
std::string Wrapped(std::string line, const std::string& text, std::size_t columns) {
  const std::size_t indent = line.size();
  std::string result;
  std::istringstream words(text);
  for (std::string word; words >> word; line += word) {
    if (line.size() == indent) continue;
    if (line.size() + 1 + word.size() > columns) {
      result += std::exchange(line, std::string(indent, ' ')) + "\n";
    } else {
      line += ' ';
    }
  }
  return result + line + "\n";
}

std::string TextOfEntry(const Entry& entry, std::size_t indent, std::size_t columns) {
  std::string text;
  std::string start = "  " + entry.term;
  if (start.size() + 2 > indent || entry.text.empty()) text = std::exchange(start, "") + "\n";
  for (const Block& block : SplitBlocks(entry.text)) {
    start.resize(indent, ' ');
    text += Wrapped(std::exchange(start, ""), block.text, columns);
  }
  return text;
}

/// Keeps `code` as it is, and escapes all other markup.
std::string MarkdownEscaped(std::string_view text) {
  constexpr std::string_view kMarkup = "\\*<[~$";
  std::string result;
  bool is_code = false;
  for (const char c : text) {
    if (c == '`') is_code = !is_code;
    if (!is_code && kMarkup.contains(c)) result += '\\';
    result += c;
  }
  return result;
}

std::string MarkdownTable(const std::string& command, const List& list) {
  std::string text = fmt::format("\n| {} | |\n|---|---|\n", list.title);
  for (const Entry& entry : list.entries) {
    std::string term = fmt::format("`{}`", Replaced(entry.term, '|', "\\|"));
    if (list.has_commands)
      term = fmt::format("[{}](#{}-{})", term, Replaced(command, ' ', "-"), entry.term);
    std::string cell;
    for (const Block& block : SplitBlocks(entry.text))
      cell += (cell.empty() ? "" : "<br>") + MarkdownEscaped(block.text);
    text += fmt::format("| {} | {} |\n", term, Replaced(cell, '|', "\\|"));
  }
  return text;
}

std::string MarkdownNotes(const std::string& notes) {
  std::string text;
  bool was_bullet = false;
  for (const auto& [kind, content] : SplitBlocks(notes)) {
    const bool is_bullet = kind == Block::Kind::kBullet;
    if (!is_bullet || !was_bullet) text += '\n';
    text += kind == Block::Kind::kExample
                ? fmt::format("```\n{}\n```\n", content)
                : fmt::format("{}{}\n", is_bullet ? "* " : "", MarkdownEscaped(content));
    was_bullet = is_bullet;
  }
  return text;
}

/// Sets `code` in bold. \& keeps roff from taking a line that begins with a dot for a request.
std::string RoffEscaped(std::string_view text) {
  std::string result = "\\&";
  bool is_code = false;
  for (const char c : text) {
    switch (c) {
      case '`': result += std::exchange(is_code, !is_code) ? "\\fR" : "\\fB"; break;
      case '\\': result += "\\e"; break;
      case '-': result += "\\-"; break;
      case '\'': result += "\\(aq"; break;
      case '~': result += "\\(ti"; break;
      case ',': result += ",\\:"; break;  // A long list without spaces may break here.
      case '\n': result += "\n\\&"; break;
      default: result += c;
    }
  }
  return result;
}

std::string RoffBody(const Page& page) {
  std::string text = RoffEscaped(page.description) + "\n";
  for (const List& list : page.lists) {
    text += fmt::format(".PP\n{}:\n", RoffEscaped(list.title));
    for (const Entry& entry : list.entries) {
      text += fmt::format(".TP\n\\fB{}\\fR\n", RoffEscaped(entry.term));
      for (const Block& block : SplitBlocks(entry.text))
        text += RoffEscaped(block.text) + "\n.br\n";
    }
  }
  for (const Block& block : SplitBlocks(page.notes)) {
    const std::string content = RoffEscaped(block.text);
    switch (block.kind) {
      case Block::Kind::kParagraph: text += fmt::format(".PP\n{}\n", content); break;
      case Block::Kind::kBullet: text += fmt::format(".IP \\(bu 2\n{}\n", content); break;
      case Block::Kind::kExample: text += fmt::format(".RS 2\n.nf\n{}\n.fi\n.RE\n", content); break;
    }
  }
  return text;
}

}  // namespace

std::string ToText(const Page& page, std::size_t columns) {
  std::string text = Wrapped("", page.description, columns) + "\n";
  text += Wrapped("Usage: ", page.usage, columns);
  for (const List& list : page.lists) {
    std::size_t longest = 0;
    for (const Entry& entry : list.entries) longest = std::max(longest, entry.term.size());
    text += fmt::format("\n{}:\n", list.title);
    for (const Entry& entry : list.entries)
      text += TextOfEntry(entry, std::min(longest + 4, columns / 3), columns);
  }
  bool was_bullet = false;
  for (const auto& [kind, content] : SplitBlocks(page.notes)) {
    const bool is_bullet = kind == Block::Kind::kBullet;
    if (kind == Block::Kind::kExample) {
      text += fmt::format("  {}\n", Replaced(content, '\n', "\n  "));
    } else {
      if (!is_bullet || !was_bullet) text += '\n';
      text += Wrapped(is_bullet ? "  * " : "", content, columns);
    }
    was_bullet = is_bullet;
  }
  return text;
}

std::string ToMarkdown(const std::vector<Page>& pages, int section) {
  std::string text;
  for (const Page& page : pages) {
    const auto depth = static_cast<std::size_t>(std::ranges::count(page.command, ' '));
    // Without the section, "sf-node" and "sf node" would have the same anchor.
    text += fmt::format("\n{} `{}`{}\n\n", std::string(2 + depth, '#'), page.command,
                        depth == 0 ? fmt::format("({})", section) : "");
    text += fmt::format("{}\n\n`{}`\n", MarkdownEscaped(page.description), page.usage);
    for (const List& list : page.lists) text += MarkdownTable(page.command, list);
    text += MarkdownNotes(page.notes);
  }
  return text;
}

std::string ToManPage(const std::vector<Page>& pages, int section) {
  const Page& program = pages.front();
  std::string text = fmt::format(
      ".TH {0} {1} \"\" \"Shaken Fist {2}\"\n.ad l\n.nh\n.SH NAME\n{0} \\- {3}\n"
      ".SH SYNOPSIS\n{4}\n.SH DESCRIPTION\n{5}.SH COMMANDS\n",
      program.command, section, ThisVersion(), program.description, RoffEscaped(program.usage),
      RoffBody(program));
  for (auto page = pages.begin() + 1; page != pages.end(); ++page)
    text += fmt::format(".SS \"{}\"\n{}", RoffEscaped(page->usage), RoffBody(*page));
  return text;
}

}  // namespace sf::help
