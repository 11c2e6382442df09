// SPDX-License-Identifier: Apache-2.0
#include "node/options/option_values.h"

#include "node/base/address_block.h"
#include "node/base/netblock.h"
#include "node/base/text.h"

namespace sf::options {

Setter Seconds(Member<std::chrono::seconds> member, int low, int high) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    const auto seconds = ToSeconds(text);
    config.*member = std::chrono::seconds(
        TRY(ParseNumber<int>(seconds ? std::to_string(*seconds) : text, low, high)));
    return {};
  };
}

Setter Switch(Member<bool> member) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    const auto is_on = ToFlag(text);
    if (!is_on) return Fail(Code::kInvalid, "'{}' is not a boolean: expected true or false", text);
    config.*member = *is_on;
    return {};
  };
}

Result<void> IsName(const std::string& text) {
  constexpr std::size_t kNameLimit = 63;
  if (HasOnlyAlphanumerics(text, ".-") && !text.empty() && text.size() <= kNameLimit) return {};
  return Fail(Code::kInvalid,
              "'{}' is not a valid name: expected 1 to {} letters, digits, dots and hyphens", text,
              kNameLimit);
}

Result<void> IsIpv4(const std::string& text) {
  TRY(IpAddress::Parse(text));
  return {};
}

Result<void> IsAddress(const std::string& text) {
  if (ParseAnyAddress(text)) return {};
  return Fail(Code::kInvalid, "'{}' is not an IPv4 or IPv6 address", text);
}

Result<void> IsAbsolutePath(const std::string& text) {
  if (text.starts_with('/')) return {};
  return Fail(Code::kInvalid, "'{}' is not an absolute path", text);
}

Result<void> IsAbsolutePathOrEmpty(const std::string& text) {
  return text.empty() ? Result<void>() : IsAbsolutePath(text);
}

Result<void> IsInterfaceOrEmpty(const std::string& text) {
  constexpr std::size_t kLimit = 15;  // This is IFNAMSIZ without its NUL.
  if (text.size() <= kLimit && text.find_first_of("/ \t") == std::string::npos) return {};
  return Fail(Code::kInvalid, "'{}' is not a valid network interface name", text);
}

Result<void> IsNotEmpty(const std::string& text) {
  if (!text.empty()) return {};
  return Fail(Code::kInvalid, "must not be empty");
}

Result<void> IsIpv4OrEmpty(const std::string& text) {
  return text.empty() ? Result<void>() : IsIpv4(text);
}

}  // namespace sf::options
