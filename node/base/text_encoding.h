// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// Returns UTF-8 without a byte-order mark. UTF-16 is converted if it has its mark, and is
/// otherwise kInvalid. Other bytes are not changed. Errors call the text `name`.
Result<std::string> ToUtf8(std::string_view bytes, std::string_view name);

/// Returns `text` with "\n" alone at the end of each line.
std::string WithUnixLineEnds(std::string_view text);

struct ConvertedText {
  std::string text;
  bool is_lossy = false;
};

/// `encoding` is UTF-16LE or UTF-16BE. Half a surrogate pair becomes U+FFFD, and a single last byte
/// is dropped.
ConvertedText FromUtf16(std::string_view bytes, const char* encoding);

struct Utf8Character {
  char32_t code;
  std::size_t size;  ///< in bytes
};

/// Returns the character with which `text` begins, if that is valid UTF-8.
std::optional<Utf8Character> FirstCharacter(std::string_view text);

/// The position of the first byte that is not valid UTF-8 (RFC 3629), if any.
std::optional<std::size_t> FindBadUtf8(std::string_view text);

/// Returns the number of columns that `text` takes on a terminal.
std::size_t DisplayWidth(std::string_view text);

/// Removes invisible characters, and replaces each kind of space with that of ASCII.
std::string WithoutInvisibles(std::string_view text);

}  // namespace sf
