// SPDX-License-Identifier: Apache-2.0
#include "node/base/text_encoding.h"

#include <iconv.h>
#include <utf8proc.h>

#include <cstdint>

#include "node/base/check.h"

namespace sf {
namespace {

/// An invalid byte counts as U+FFFD, as terminals show it.
Utf8Character FirstOrReplacement(std::string_view text) {
  return FirstCharacter(text).value_or(Utf8Character{U'\uFFFD', 1});
}

}  // namespace

Result<std::string> ToUtf8(std::string_view bytes, std::string_view name) {
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    auto converted = FromUtf16(bytes.substr(2), bytes[0] == '\xff' ? "UTF-16LE" : "UTF-16BE");
    if (!converted.is_lossy) return std::move(converted.text);
    return Fail(Code::kInvalid, "{} is not valid UTF-16; save it as UTF-8", name);
  }
  if (bytes.substr(0, 2).contains('\0')) {
    return Fail(Code::kInvalid,
                "{} is binary, or UTF-16 without a byte-order mark; save it as UTF-8", name);
  }
  return std::string(bytes.substr(bytes.starts_with("\xef\xbb\xbf") ? 3 : 0));
}

std::string WithUnixLineEnds(std::string_view text) {
  std::string converted;
  for (char last = 0; const char c : text) {
    if (c != '\n' || last != '\r') converted += c == '\r' ? '\n' : c;
    last = c;
  }
  return converted;
}

ConvertedText FromUtf16(std::string_view bytes, const char* encoding) {
  iconv_t converter = ::iconv_open("UTF-8", encoding);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) return {.text = "", .is_lossy = true};
  ConvertedText result{std::string(bytes.size() / 2 * 3, '\0'), bytes.size() % 2 != 0};
  char* in = const_cast<char*>(bytes.data());  // iconv() only reads it.
  char* out = result.text.data();
  std::size_t in_left = bytes.size() / 2 * 2, out_left = result.text.size();
  while (::iconv(converter, &in, &in_left, &out, &out_left) == SIZE_MAX) {
    SF_CHECK(in_left >= 2 && out_left >= 3);
    out += std::string_view("\uFFFD").copy(out, 3);
    out_left -= 3;
    in += 2;
    in_left -= 2;
    result.is_lossy = true;
  }
  ::iconv_close(converter);
  result.text.resize(result.text.size() - out_left);
  return result;
}

std::optional<Utf8Character> FirstCharacter(std::string_view text) {
  utf8proc_int32_t code = 0;
  const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                     std::ssize(text), &code);
  if (size <= 0) return std::nullopt;
  return Utf8Character{static_cast<char32_t>(code), static_cast<std::size_t>(size)};
}

std::optional<std::size_t> FindBadUtf8(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    const auto character = FirstCharacter(text.substr(at));
    if (!character) return at;
    at += character->size;
  }
  return std::nullopt;
}

std::size_t DisplayWidth(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const auto [code, size] = FirstOrReplacement(text);
    width += static_cast<std::size_t>(utf8proc_charwidth(static_cast<utf8proc_int32_t>(code)));
    text.remove_prefix(size);
  }
  return width;
}

std::string WithoutInvisibles(std::string_view text) {
  std::string visible;
  while (!text.empty()) {
    const auto [code, size] = FirstOrReplacement(text);
    const auto category = utf8proc_category(static_cast<utf8proc_int32_t>(code));
    if (category != UTF8PROC_CATEGORY_CF)
      visible += category == UTF8PROC_CATEGORY_ZS ? " " : text.substr(0, size);
    text.remove_prefix(size);
  }
  return visible;
}

}  // namespace sf
