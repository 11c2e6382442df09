// SPDX-License-Identifier: Apache-2.0
#include "node/help/page.h"

#include <fmt/format.h>

#include <sstream>

#include "node/base/text.h"

namespace sf::help {

std::vector<Block> SplitBlocks(const std::string& text) {
  using Kind = Block::Kind;
  std::vector<Block> blocks;
  std::istringstream lines(text);
  bool is_open = false;
  for (std::string line; std::getline(lines, line); is_open = !line.empty()) {
    if (line.empty()) continue;
    const Kind kind = line.starts_with(' ') ? Kind::kExample : Kind::kParagraph;
    if (line.starts_with("* ")) {
      blocks.push_back({Kind::kBullet, line.substr(2)});
    } else if (is_open && (blocks.back().kind == kind || blocks.back().kind == Kind::kBullet)) {
      blocks.back().text += blocks.back().kind == Kind::kExample ? '\n' : ' ';
      blocks.back().text += Trimmed(line);
    } else {
      blocks.push_back({kind, std::string(Trimmed(line))});
    }
  }
  return blocks;
}

std::string_view SectionOf(std::string_view markdown, std::string_view heading) {
  const std::string line = fmt::format("\n## {}\n", heading);
  const std::size_t start = markdown.find(line);
  if (start == std::string_view::npos) return {};
  markdown.remove_prefix(start + line.size());
  return Trimmed(markdown.substr(0, markdown.find("\n## ")));
}

}  // namespace sf::help
