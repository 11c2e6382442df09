// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sf::help {

/// A command, an argument or an option. An empty line in `text` begins a new line.
struct Entry {
  std::string term;
  std::string text;
};

struct List {
  std::string title;
  std::vector<Entry> entries;
  bool has_commands = false;
};

/// The help of one command, in no particular format.
struct Page {
  std::string command;  ///< "sf instance create"
  std::string description;
  std::string usage;
  std::vector<List> lists;
  std::string notes;  ///< for SplitBlocks()
};

struct Block {
  enum class Kind { kParagraph, kBullet, kExample };

  Kind kind;
  std::string text;  ///< Only an example has several lines.
};

/// Splits `text` into paragraphs, bullets that begin with "* ", and indented examples.
std::vector<Block> SplitBlocks(const std::string& text);

/// Returns the text below "## `heading`", or an empty text if there is no such heading.
std::string_view SectionOf(std::string_view markdown, std::string_view heading);

}  // namespace sf::help
