// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/network_request.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "node/base/host_name.h"
#include "node/base/line_end.h"
#include "node/base/reserved_netblocks.h"
#include "node/base/uuid.h"
#include "node/control/metadata.h"
#include "node/types/codec.h"
#include "node/types/network_request.h"

namespace sf::control {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxNetworkName = 255;
// A netblock needs addresses for the network, the gateway, broadcast, and a few guests.
constexpr int kLongestPrefix = 29;
constexpr int kShortestPrefix = 8;

/// Accepts any text that is valid in a path and does not look like a UUID.
bool IsNetworkName(std::string_view name) {
  return !name.empty() && name.size() <= kMaxNetworkName && !IsUuid(name) &&
         std::none_of(name.begin(), name.end(),
                      [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

Result<Netblock> ParseNetblock(const std::string& text) {
  const auto block = Netblock::Parse(text);
  if (!block) return Blame("netblock", {Code::kInvalid, block.error().message});
  if (block->prefix_length() < kShortestPrefix || block->prefix_length() > kLongestPrefix) {
    return WrongField("netblock", "{} must have a prefix length from /{} to /{}", text,
                      kShortestPrefix, kLongestPrefix);
  }
  const auto usable = CheckNotReserved(*block);
  if (!usable) return Blame("netblock", {Code::kInvalid, usable.error().message});
  return *block;
}

/// Returns the records sorted by name.
Result<std::vector<DnsRecord>> ParseDnsRecords(const std::vector<DnsEntry>& entries) {
  std::vector<DnsRecord> records;
  for (const DnsEntry& entry : entries) {
    const std::string where = fmt::format("dns[{}]", records.size());
    const auto record = ParseDnsRecord(ToApi(entry));
    if (!record) return Blame(where, {Code::kInvalid, record.error().message});
    if (std::ranges::contains(records, record->name, &DnsRecord::name))
      return WrongField(where, "repeats the name {}", record->name);
    records.push_back(*record);
  }
  std::ranges::sort(records, {}, &DnsRecord::name);
  return records;
}

/// Refuses the features of a mesh. Only `body` shows whether a caller has asked for a default.
Result<void> CheckFitsLan(const json& body, const Network& network) {
  const auto asks = [&body](const char* flag) {
    return ReadField<bool>(body, flag).value_or(false);
  };
  for (const auto& [field, is_asked, why] :
       {std::tuple("reach", !network.reach.empty(), "there is no gateway that could enforce it"),
        {"provide_nat", asks("provide_nat"), "guests use the LAN's router"},
        {"provide_dhcp", asks("provide_dhcp"), "it would answer other hosts of the LAN"},
        {"dns", !network.dns_records.empty(), "guests use the LAN's name server"},
        {"provide_dns", network.provide_dns, "guests use the LAN's name server"},
        {"isolated", network.isolated, "guests share the LAN with other hosts"},
        {"ipv6", asks("ipv6"), "IPv6 comes from the LAN's router"}}) {
    if (is_asked)
      return WrongPair(field, "cannot be combined with", "bridge", fmt::format(": {}", why));
  }
  return {};
}

Result<IpAddress> ParseAddressOr(const char* field, const std::optional<std::string>& text,
                                 IpAddress otherwise) {
  if (!text) return otherwise;
  const auto address = IpAddress::Parse(*text);
  if (!address) return WrongField(field, "{:.40} is not an IPv4 address", *text);
  return *address;
}

Result<Lan> ParseLan(const NetworkSettings& request, const Netblock& block) {
  Lan lan{.bridge = request.bridge.value_or("")};
  if (const auto named = CheckBridgeName(lan.bridge); !named) return Blame("bridge", named.error());
  if (block == Netblock())
    return WrongField("netblock", "must be the LAN's subnet, like 192.168.1.0/24");
  if (!request.range)
    return MissingField("range",
                        ": specify addresses that are not assigned to any other host on the LAN");
  const auto range = AddressRange::Parse(*request.range);
  if (!range) return Blame("range", range.error());
  lan.range = *range;
  lan.router = TRY(ParseAddressOr("router", request.router, block.gateway()));
  lan.dns_server = TRY(ParseAddressOr("dns_server", request.dns_server, block.gateway()));

  const AddressRange hosts{block.At(1), block.At(block.size() - 2)};
  if (!hosts.Contains(range->first) || !hosts.Contains(range->last))
    return WrongField("range", "must lie within {}", ToString(hosts));
  if (range->first == range->last)
    return WrongField("range",
                      "must contain at least two addresses: the cluster itself uses the last one");
  if (!hosts.Contains(lan.router))
    return WrongField("router", "must lie within {}", ToString(hosts));
  if (range->Contains(lan.router))
    return WrongField("range", "contains {}, the address of the router", ToString(lan.router));
  if (lan.dns_server == lan.service_address())
    return WrongField("dns_server",
                      "is the last address of the range, which the cluster itself uses");
  if (Netblock::Parse("127.0.0.0/8").value().Contains(lan.dns_server))
    return WrongField("dns_server",
                      "is a loopback address, which would point each guest to itself");
  return lan;
}

/// Puts `network` on a LAN if the request names a bridge.
Result<void> ReadLanFields(const json& body, const NetworkSettings& request, Network& network) {
  if (request.bridge) {
    TRY(CheckFitsLan(body, network));
    network.lan = TRY(ParseLan(request, network.netblock));
    network.provide_dhcp = network.provide_nat = false;
  } else if (request.range || request.router || request.dns_server) {
    return MissingField("bridge", ": only a network on a LAN has range, router and dns_server");
  }
  return {};
}

}  // namespace

Result<Network> ParseNetworkRequest(const json& body, const Caller& caller) {
  const auto request = TRY(ReadRequest<NetworkCreate>(body));
  Network network;
  network.name = WithoutBlankEnd(request.name);
  if (!IsNetworkName(network.name)) {
    return WrongField(
        "name",
        "must be 1 to {} bytes long, and must not contain control characters or look like a UUID",
        kMaxNetworkName);
  }
  const NamespaceId named(request.name_space.value_or(""));
  network.name_space = named.empty() ? caller.name_space : named;
  if (!caller.Owns(network.name_space)) {
    return InField("namespace",
                   Fail(Code::kUnauthorized, "namespace {:.63} is not yours", network.name_space));
  }
  if (request.netblock != kAnyNetblock) network.netblock = TRY(ParseNetblock(request.netblock));
  const auto reach = ParseReach(request.reach);
  if (!reach) return InField("reach", std::unexpected(reach.error()));
  network.reach = *reach;
  network.dns_records = TRY(ParseDnsRecords(request.dns));
  network.provide_dhcp = request.provide_dhcp;
  network.provide_nat = request.provide_nat;
  network.provide_dns =
      request.provide_dns || !network.reach.empty() || !network.dns_records.empty();
  network.any_address = request.any_address;
  network.isolated = request.isolated.value_or(false);
  TRY(ReadLanFields(body, request, network));
  if (network.isolated && network.any_address)
    return WrongPair("isolated", "cannot be combined with", "any_address",
                     ": a guest could pose as its neighbour");
  if (!network.reach.empty() && !network.provide_nat) {
    return WrongPair("reach", "requires", "provide_nat",
                     ": without NAT, guests have no outside access");
  }
  if (request.ipv6 && !request.provide_dhcp)
    return WrongPair("ipv6", "requires", "provide_dhcp",
                     ": guests get their IPv6 addresses by DHCP");
  if (request.ipv6 && request.any_address)
    return WrongPair("ipv6", "cannot be combined with", "any_address",
                     ": any guest could be the router");
  if (request.ipv6) network.netblock6.emplace();
  TRY(CheckAllMetadata(request.metadata, CheckMetadata));
  network.metadata = request.metadata;
  return network;
}

Result<std::string> ParseDnsName(const json& body) {
  const std::string name = TRY(ReadRequest<DnsNameRequest>(body)).name;
  if (IsHostName(name)) return CanonicalHostName(name);
  return Fail(Code::kNotReady,
              "name {:.60} is not a valid host name: expected dot-separated labels of letters, "
              "digits and hyphens, like db or db.internal",
              name);
}

Result<DnsRecord> ParseDnsRecord(const json& body) {
  DnsRecord record;
  record.name = TRY(ParseDnsName(body));
  const std::string value = TRY(ReadRequest<DnsEntry>(body)).value;
  const auto address = IpAddress::Parse(value);
  if (!address) return WrongField("value", "{:.60} is not an IPv4 address", value);
  record.address = *address;
  return record;
}

}  // namespace sf::control
