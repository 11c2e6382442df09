// SPDX-License-Identifier: Apache-2.0
#include "node/model/lan.h"

#include <algorithm>
#include <sstream>

#include "node/base/text.h"

namespace sf {
namespace {

constexpr std::size_t kMaxLinkName = 15;

/// Docker names the bridge of a network after the first 12 digits of its id.
bool IsDockerBridge(const std::string& name) {
  return name == "docker0" || name == "docker_gwbridge" ||
         (name.starts_with("br-") && name.size() == kMaxLinkName &&
          name.find_first_not_of("0123456789abcdef", 3) == std::string::npos);
}

}  // namespace

Result<AddressRange> AddressRange::Parse(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto first = IpAddress::Parse(Trimmed(text.substr(0, dash)));
  const auto last = IpAddress::Parse(Trimmed(text.substr(dash + 1)));
  if (dash == std::string_view::npos || !first || !last || *last < *first)
    return Fail(Code::kInvalid,
                "invalid range '{:.40}': expected FIRST-LAST, like 192.168.1.200-192.168.1.239",
                text);
  return AddressRange{*first, *last};
}

Result<void> CheckBridgeName(const std::string& name) {
  const auto is_valid = [](char c) { return c > ' ' && c <= '~' && c != '/' && c != ':'; };
  if (name.empty() || name.size() > kMaxLinkName || !std::ranges::all_of(name, is_valid))
    return Fail(Code::kInvalid, "invalid bridge name '{:.40}': expected an interface name like br0",
                name);
  if (name.starts_with("br-vxlan-"))
    return Fail(Code::kInvalid, "{} belongs to a mesh: specify a bridge that you created", name);
  if (IsDockerBridge(name))
    return Fail(Code::kInvalid, "{} belongs to Docker: specify a bridge that you created", name);
  return {};
}

std::string ToString(AddressRange range) {
  return ToString(range.first) + "-" + ToString(range.last);
}

std::string ToString(const Lan& lan) {
  return fmt::format("{} {} {} {}", lan.bridge, ToString(lan.range), ToString(lan.router),
                     ToString(lan.dns_server));
}

Result<void> FromText(std::string_view text, Lan& lan) {
  std::istringstream words{std::string(text)};
  std::string range, router, dns_server;
  words >> lan.bridge >> range >> router >> dns_server;
  lan.range = TRY(AddressRange::Parse(range));
  lan.router = TRY(IpAddress::Parse(router));
  lan.dns_server = TRY(IpAddress::Parse(dns_server));
  return {};
}

}  // namespace sf
