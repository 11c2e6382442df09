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
  if (std::string_view("]P^_X").find(text[1]) != std::string_view::npos) {
    // A string ends with BEL or another sequence. A line end limits the loss if it never does.
    const std::size_t end = std::min(text.find_first_of("\a\x1b\n", 2), text.size());
    return text.substr(end).starts_with('\a') ? end + 1 : end;
  }
  const bool is_control = text[1] == '[';
  std::size_t end = is_control ? 2 : 1;
  while (end < text.size() && text[end] >= ' ' && text[end] <= (is_control ? '?' : '/')) ++end;
  return end < text.size() && text[end] > ' ' && text[end] <= '~' ? end + 1 : end;
}

/// Returns 0 if `text` does not begin with a character of UTF-8.
std::size_t CharacterLength(std::string_view text) {
  constexpr std::size_t kLongest = 4;
  for (std::size_t length = 1; length <= kLongest; ++length) {
    if (!FindBadUtf8(text.substr(0, length))) return length;
  }
  return 0;
}

bool OnlyDraws(std::string_view sequence) {
  sequence.remove_prefix(1);
  if (sequence == "7" || sequence == "8") return true;  // They save and restore the cursor.
  return sequence.size() >= 2 && sequence.front() == '[' &&
         sequence.find_first_not_of("0123456789;:", 1) == sequence.size() - 1 &&
         std::string_view("ABCDEFGHJKMPXdfm").find(sequence.back()) != std::string_view::npos;
}

}  // namespace

std::size_t UnicodeControlLength(std::string_view text) {
  // UTF-8 keeps the order of the characters, so these are ranges of their encodings.
  constexpr std::pair<std::string_view, std::string_view> kRanges[] = {
      {"\xc2\x80", "\xc2\x9f"},           // U+0080 to U+009F
      {"\xd8\x9c", "\xd8\x9c"},           // U+061C
      {"\xe2\x80\x8e", "\xe2\x80\x8f"},   // U+200E and U+200F
      {"\xe2\x80\xa8", "\xe2\x80\xae"},   // U+2028 to U+202E
      {"\xe2\x81\xa6", "\xe2\x81\xa9"}};  // U+2066 to U+2069
  for (const auto& [first, last] : kRanges) {
    const std::string_view character = text.substr(0, first.size());
    if (character >= first && character <= last) return character.size();
  }
  return 0;
}

std::string WithoutTerminalQueries(std::string_view text) {
  std::string kept;
  while (!text.empty()) {
    const std::size_t character = CharacterLength(text);
    if (character == 0) {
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
    const std::string_view next = text.substr(0, is_sequence ? SequenceLength(text) : character);
    if (is_sequence ? OnlyDraws(next) : next.front() != kEnquiry) kept += next;
    text.remove_prefix(next.size());
  }
  return kept;
}

}  // namespace sf
