// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sodium.h>

#include <string>
#include <string_view>

namespace sf::api {

inline constexpr int kBase64Url = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

inline std::string ToBase64Url(std::string_view bytes) {
  std::string text(sodium_base64_encoded_len(bytes.size(), kBase64Url), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), kBase64Url);
  text.pop_back();  // the terminating NUL
  return text;
}

/// Returns an empty text if `text` is malformed.
inline std::string FromBase64Url(std::string_view text) {
  std::string bytes(text.size(), '\0');
  std::size_t length = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                        text.size(), nullptr, &length, nullptr, kBase64Url) != 0) {
    return {};
  }
  bytes.resize(length);
  return bytes;
}

}  // namespace sf::api
