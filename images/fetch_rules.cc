// SPDX-License-Identifier: Apache-2.0
#include "images/fetch_rules.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "node/base/reserved_netblocks.h"
#include "node/base/text.h"

namespace sf::images {
namespace {

/// The form in which names are compared: lower case, without a dot at the end.
std::string Plain(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  return Lowered(name);
}

bool IsName(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || c == '.' || c == '-' || c == '_';
  });
}

/// Reserved IPv6 addresses. No server offers images to others there.
constexpr ReservedNetblock kReservedIpv6[] = {{"::1/128", "loopback"},
                                              {"::/96", "unspecified"},
                                              {"fe80::/10", "link-local"},
                                              {"ff00::/8", "multicast"}};

std::optional<std::string> WhyReserved(const AnyAddress& address) {
  static const auto lists = [] {
    std::vector<std::pair<ServerList, const char*>> all;
    for (const auto& blocks :
         {ReservedNetblocks(), std::span<const ReservedNetblock>(kReservedIpv6)}) {
      for (const auto& [netblock, what] : blocks) {
        all.emplace_back(ServerList::Parse({netblock}).value(), what);
      }
    }
    return all;
  }();
  for (const auto& [list, what] : lists) {
    if (const std::string* const block = list.FindAddress(address)) {
      return fmt::format("{} ({})", what, *block);
    }
  }
  return std::nullopt;
}

/// A NAT64 gateway forwards to the IPv4 address at the end of this one (RFC 6052).
AnyAddress WithoutNat64(AnyAddress address) {
  static const AddressBlock nat64 = AddressBlock::Parse("64:ff9b::/96").value();
  if (!nat64.Contains(address)) return address;
  std::fill_n(address.begin(), 10, 0);
  address[10] = address[11] = 0xff;
  return address;
}

/// The addresses to which `target` leads, as far as known: the one in its URL, and the one that
/// will be contacted. With a proxy, these differ.
std::vector<std::string> AddressesOf(const HttpTarget& target) {
  std::vector<std::string> addresses;
  std::string literal = target.host;
  if (literal.starts_with('[') && literal.ends_with(']')) {
    literal = literal.substr(1, literal.size() - 2);
    literal = literal.substr(0, literal.find('%'));  // A zone.
  }
  if (ParseAnyAddress(literal)) addresses.push_back(literal);
  if (!target.address.empty() && target.address != literal) addresses.push_back(target.address);
  return addresses;
}

std::unexpected<Error> Denied(const HttpTarget& target, const std::string& by) {
  return Fail(Code::kForbidden, "{}: fetching from {} is blocked by the IMAGE_DENY entry '{}'",
              target.url, target.address.empty() ? target.host : target.address, by);
}

Result<void> JudgeUnlisted(const HttpTarget& target, const std::string& text,
                           const std::set<std::string>& nodes) {
  const AnyAddress address = WithoutNat64(*ParseAnyAddress(text));
  std::optional<std::string> why = WhyReserved(address);
  const auto is_address = [&](const std::string& node) { return ParseAnyAddress(node) == address; };
  if (!why && std::any_of(nodes.begin(), nodes.end(), is_address)) why = "an address of a node";
  if (!why) return {};
  return Fail(Code::kForbidden,
              "{}: it points to {}, which is {}: add it to IMAGE_ALLOW to fetch from there",
              target.url, text, *why);
}

}  // namespace

std::string PlainAddress(const std::string& text) {
  static const AddressBlock ipv4 = AddressBlock::Parse("0.0.0.0/0").value();
  const auto parsed = ParseAnyAddress(text);
  if (!parsed) return text;
  const AnyAddress bytes = WithoutNat64(*parsed);
  if (!ipv4.Contains(bytes)) return text;
  return fmt::format("{}.{}.{}.{}", bytes[12], bytes[13], bytes[14], bytes[15]);
}

Result<ServerList> ServerList::Parse(const std::vector<std::string>& entries) {
  ServerList list;
  for (const std::string& entry : entries) {
    if (ParseAnyAddress(entry.substr(0, entry.find('/')))) {
      list.blocks_.push_back({TRY(AddressBlock::Parse(entry)), entry});
      continue;
    }
    const std::string name = Plain(entry);
    if (!IsName(std::string_view(name).substr(name.starts_with("*.") ? 2 : 0))) {
      return Fail(Code::kInvalid,
                  "invalid entry '{}': expected a host name, *.example.com, an address, or a "
                  "netblock like 10.0.0.0/8",
                  entry);
    }
    list.names_.push_back(name);
  }
  return list;
}

const std::string* ServerList::FindName(std::string_view host) const {
  const std::string wanted = Plain(host);
  for (const std::string& name : names_) {
    if (name == wanted) return &name;
    if (name.starts_with("*.") && wanted.size() >= name.size() &&
        wanted.ends_with(std::string_view(name).substr(1))) {
      return &name;
    }
  }
  return nullptr;
}

const std::string* ServerList::FindAddress(const AnyAddress& address) const {
  for (const Block& block : blocks_) {
    if (block.addresses.Contains(address)) return &block.entry;
  }
  return nullptr;
}

Result<void> FetchRules::Judge(const HttpTarget& target, const std::set<std::string>& nodes) const {
  if (const std::string* const entry = deny.FindName(target.host)) return Denied(target, *entry);
  const std::vector<std::string> addresses = AddressesOf(target);
  for (const std::string& text : addresses) {
    const auto address = ParseAnyAddress(text);
    if (!address) return Fail(Code::kInternal, "invalid address '{}'", text);
    const std::string* entry = deny.FindAddress(*address);
    if (entry == nullptr) entry = deny.FindAddress(WithoutNat64(*address));
    if (entry != nullptr) return Denied(target, *entry);
  }
  if (allow.FindName(target.host) != nullptr) return {};
  for (const std::string& text : addresses) {
    if (allow.FindAddress(*ParseAnyAddress(text)) == nullptr) {
      TRY(JudgeUnlisted(target, text, nodes));
    }
  }
  return {};
}

}  // namespace sf::images
