// SPDX-License-Identifier: Apache-2.0
#include "node/base/terminal_text.h"

#include <algorithm>
#include <utility>

#include "node/base/text_encoding.h"

namespace sf {
namespace {

constexpr char kEscape = '\x1b';
constexpr char kEnquiry = '\x05';

/// Returns the length of the escape sequence (ECMA-48) with which `text` begins.
std::size_t SequenceLength(std::string_view text) {
  if (text.size() < 2) return text.size();
  if (std::string_view("]P^_X").contains(text[1])) {
    // A string ends with BEL or another sequence. A line end limits the loss if it never does.
    const std::size_t end = std::min(text.find_first_of("\a\x1b\n", 2), text.size());
    return text.substr(end).starts_with('\a') ? end + 1 : end;
  }
  const bool is_control = text[1] == '[';
  std::size_t end = is_control ? 2 : 1;
  while (end < text.size() && text[end] >= ' ' && text[end] <= (is_control ? '?' : '/')) ++end;
  return end < text.size() && text[end] > ' ' && text[end] <= '~' ? end + 1 : end;
}

bool OnlyDraws(std::string_view sequence) {
  sequence.remove_prefix(1);
  if (sequence == "7" || sequence == "8") return true;  // They save and restore the cursor.
  return sequence.size() >= 2 && sequence.front() == '[' &&
         sequence.find_first_not_of("0123456789;:", 1) == sequence.size() - 1 &&
         std::string_view("ABCDEFGHJKMPXdfm").contains(sequence.back());
}

}  // namespace

std::size_t UnicodeControlLength(std::string_view text) {
  constexpr std::pair<char32_t, char32_t> kRanges[] = {
      {0x80, 0x9f}, {0x61c, 0x61c}, {0x200e, 0x200f}, {0x2028, 0x202e}, {0x2066, 0x2069}};
  const auto character = FirstCharacter(text);
  if (!character) return 0;
  for (const auto& [first, last] : kRanges) {
    if (character->code >= first && character->code <= last) return character->size;
  }
  return 0;
}

std::string WithoutTerminalQueries(std::string_view text) {
  std::string kept;
  while (!text.empty()) {
    const auto character = FirstCharacter(text);
    if (!character) {
      // Stray bytes could join to a control character when something between them is left out.
      kept += "\uFFFD";
      text.remove_prefix(1);
      continue;
    }
    if (const std::size_t length = UnicodeControlLength(text); length > 0) {
      text.remove_prefix(length);
      continue;
    }
    const bool is_sequence = text.front() == kEscape;
    const std::string_view next =
        text.substr(0, is_sequence ? SequenceLength(text) : character->size);
    if (is_sequence ? OnlyDraws(next) : next.front() != kEnquiry) kept += next;
    text.remove_prefix(next.size());
  }
  return kept;
}

}  // namespace sf
