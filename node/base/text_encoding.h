// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace sf {

/// Converts the text of a file, whichever editor or shell saved it, to UTF-8 without a byte-order
/// mark. UTF-16 is recognised by its mark, or by the zeros beside its first letters. Anything else
/// is not changed.
///
/// Thread: any.
std::string ToUtf8(std::string bytes);

/// The same, and each line ends with "\n" alone.
std::string ToPlainText(std::string bytes);

struct Utf8Character {
  char32_t code;
  std::size_t size;  ///< in bytes
};

/// Returns the character with which `text` begins, if that is valid UTF-8.
std::optional<Utf8Character> FirstCharacter(std::string_view text);

/// Whether a byte of UTF-8 is the first one of a character.
inline bool BeginsCharacter(char byte) { return (byte & 0xc0) != 0x80; }

/// The position of the first byte that is not valid UTF-8 (RFC 3629), if any.
std::optional<std::size_t> FindBadUtf8(std::string_view text);

}  // namespace sf
