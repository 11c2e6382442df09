// SPDX-License-Identifier: Apache-2.0
#include "node/base/text_encoding.h"

#include <algorithm>
#include <cstddef>

namespace sf {
namespace {

constexpr std::string_view kMark = "\xef\xbb\xbf";
constexpr char32_t kReplacement = 0xfffd;

void Append(std::string& text, char32_t c) {
  const auto put = [&text](char32_t byte) { text += static_cast<char>(byte); };
  if (c < 0x80) return put(c);
  if (c < 0x800) {
    put(0xc0 | c >> 6);
  } else if (c < 0x10000) {
    put(0xe0 | c >> 12);
    put(0x80 | (c >> 6 & 0x3f));
  } else {
    put(0xf0 | c >> 18);
    put(0x80 | (c >> 12 & 0x3f));
    put(0x80 | (c >> 6 & 0x3f));
  }
  put(0x80 | (c & 0x3f));
}

/// `first` is the position of the higher byte in each unit: 0 or 1. A single last byte is dropped.
std::string FromUtf16(std::string_view bytes, std::size_t first) {
  const auto unit = [&](std::size_t at) {
    return static_cast<char32_t>(static_cast<unsigned char>(bytes[at + first]) << 8 |
                                 static_cast<unsigned char>(bytes[at + 1 - first]));
  };
  std::string text;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
    char32_t c = unit(at);
    const bool high = c >= 0xd800 && c < 0xdc00;
    if (high && at + 3 < bytes.size() && unit(at + 2) >= 0xdc00 && unit(at + 2) < 0xe000) {
      at += 2;
      c = 0x10000 + ((c - 0xd800) << 10) + (unit(at) - 0xdc00);
    } else if (c >= 0xd800 && c < 0xe000) {
      c = kReplacement;
    }
    Append(text, c);
  }
  return text;
}

/// Whether it begins with ASCII letters in this encoding. Other texts contain no zeros.
bool LooksLikeUtf16(std::string_view bytes, std::size_t first) {
  constexpr std::size_t kLetters = 16;
  if (bytes.size() % 2 != 0) return false;
  for (std::size_t at = 0; at < std::min(bytes.size(), 2 * kLetters); at += 2) {
    const char c = bytes[at + 1 - first];
    const bool is_text = (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n';
    if (bytes[at + first] != 0 || !is_text) return false;
  }
  return true;
}

}  // namespace

std::string ToUtf8(std::string bytes) {
  if (bytes.starts_with(kMark)) return bytes.substr(kMark.size());
  if (bytes.size() < 2) return bytes;
  const std::string_view all = bytes;
  if (all.starts_with("\xff\xfe")) return FromUtf16(all.substr(2), 1);
  if (all.starts_with("\xfe\xff")) return FromUtf16(all.substr(2), 0);
  if (LooksLikeUtf16(all, 1)) return FromUtf16(all, 1);
  if (LooksLikeUtf16(all, 0)) return FromUtf16(all, 0);
  return bytes;
}

std::optional<Utf8Character> FirstCharacter(std::string_view text) {
  if (text.empty()) return std::nullopt;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  const unsigned first = byte(0);
  if (first < 0x80) return Utf8Character{first, 1};
  const std::size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (first < 0xc2 || first > 0xf4 || size > text.size()) return std::nullopt;
  char32_t code = first & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i) {
    // The second byte's range depends on the first: no surrogates, no overlong forms.
    const unsigned least = i == 1 && first == 0xe0 ? 0xa0 : i == 1 && first == 0xf0 ? 0x90 : 0x80;
    const unsigned most = i == 1 && first == 0xed ? 0x9f : i == 1 && first == 0xf4 ? 0x8f : 0xbf;
    if (byte(i) < least || byte(i) > most) return std::nullopt;
    code = code << 6 | (byte(i) & 0x3fU);
  }
  return Utf8Character{code, size};
}

std::optional<std::size_t> FindBadUtf8(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    const auto character = FirstCharacter(text.substr(at));
    if (!character) return at;
    at += character->size;
  }
  return std::nullopt;
}

std::string ToPlainText(std::string bytes) {
  std::string text;
  for (char last = 0; const char c : ToUtf8(std::move(bytes))) {
    if (c != '\n' || last != '\r') text += c == '\r' ? '\n' : c;
    last = c;
  }
  return text;
}

}  // namespace sf
