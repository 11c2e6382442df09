// SPDX-License-Identifier: Apache-2.0
#include "node/base/text.h"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>

#include "node/base/check.h"
#include "node/base/number.h"

namespace sf {

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

std::string Lowered(std::string_view text) {
  std::string lowered(text);
  for (char& c : lowered) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lowered;
}

std::vector<std::string> SplitAt(std::string_view text, char separator) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    parts.emplace_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(parts.back().size() + 1, text.size()));
  }
  return parts;
}

std::vector<std::string> SplitWords(std::string_view text, std::string_view separators) {
  std::vector<std::string> words;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != text.npos;
       at += words.back().size())
    words.emplace_back(text.substr(at, text.find_first_of(separators, at) - at));
  return words;
}

bool HasOnlyAlphanumerics(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           others.contains(c);
  });
}

std::string ToHex(std::span<const unsigned char> bytes) {
  std::string text(2 * bytes.size() + 1, '\0');
  sodium_bin2hex(text.data(), text.size(), bytes.data(), bytes.size());
  text.pop_back();  // the final NUL
  return text;
}

std::string HexDigest(std::string_view text, std::size_t bytes) {
  std::vector<unsigned char> digest(bytes);
  const auto* const begin = reinterpret_cast<const unsigned char*>(text.data());
  SF_CHECK(crypto_generichash(digest.data(), bytes, begin, text.size(), nullptr, 0) == 0);
  return ToHex(digest);
}

std::string ShellQuoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + "'";
}

std::string EncodeBase64(std::string_view bytes) {
  constexpr int kVariant = sodium_base64_VARIANT_ORIGINAL;
  std::string text(sodium_base64_encoded_len(bytes.size(), kVariant), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), kVariant);
  text.pop_back();  // the terminating NUL
  return text;
}

Result<std::string> DecodeBase64(std::string_view text) {
  std::string bytes(text.size() / 4 * 3 + 3, '\0');
  std::size_t length = 0;
  const int status =
      sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                        text.size(), " \t\r\n", &length, nullptr, sodium_base64_VARIANT_ORIGINAL);
  if (status != 0) return Fail(Code::kInvalid, "invalid base64");
  bytes.resize(length);
  return bytes;
}

std::string PercentEncoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const bool plain = HasOnlyAlphanumerics({&c, 1}, "-._~");
    encoded += plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

std::optional<std::string> PercentDecoded(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; (at = text.find('%')) != text.npos; text.remove_prefix(at + 3)) {
    const auto byte = ToNumber<unsigned char>(text.substr(at + 1, 2), 16);
    if (!byte || at + 3 > text.size()) return std::nullopt;
    decoded.append(text.substr(0, at)).push_back(static_cast<char>(*byte));
  }
  return decoded.append(text);
}

std::string WithoutQueries(std::string_view text) {
  std::string safe;
  for (std::size_t at = 0; (at = text.find("://")) != std::string_view::npos;) {
    const std::string_view word = text.substr(0, text.find_first_of(" \n", at));
    const std::size_t query = word.find('?', at);
    safe += word.substr(0, query);
    if (query != std::string_view::npos)
      safe.append("?...").append(word.substr(word.find_last_not_of("'\":,;") + 1));
    text.remove_prefix(word.size());
  }
  return safe.append(text);
}

}  // namespace sf
