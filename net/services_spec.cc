// SPDX-License-Identifier: Apache-2.0
#include "net/services_spec.h"

#include <sodium.h>

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <set>

#include <fmt/ranges.h>
#include "node/base/fields.h"
#include "node/base/host_name.h"
#include "node/base/text.h"
#include "node/base/uuid.h"

namespace sf::net {
namespace {

using nlohmann::json;

constexpr std::uint32_t kMaxVni = (1U << 24) - 1;
constexpr int kMinMtu = 576;  // Every IPv4 host accepts this size (RFC 791).
constexpr int kMaxMtu = 65535;

json ParseJson(std::string_view text) {
  return json::parse(text, nullptr, /*allow_exceptions=*/false);
}

bool IsMac(std::string_view text) {
  if (text.size() != 17) return false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool hex = (text[i] >= '0' && text[i] <= '9') || (text[i] >= 'a' && text[i] <= 'f');
    if (i % 3 == 2 ? text[i] != ':' : !hex) return false;
  }
  return true;
}

/// Whether `text` is a DNS name. It then has no comma, space or '#', which dnsmasq would interpret.
bool IsDnsName(std::string_view text, bool one_label) {
  return !text.empty() && text.size() <= (one_label ? 63 : 253) && text.front() != '-' &&
         text.front() != '.' && HasOnlyAlphanumerics(text, one_label ? "-" : "-.");
}

/// It becomes the name of a file.
Result<void> CheckIsUuid(const NetworkId& network) {
  if (IsUuid(network.value)) return {};
  return Fail(Code::kInvalid, "the id of a network is not a UUID");
}

Result<TermKey> ToTermKey(const std::string& text) {
  TermKey key = {};
  std::size_t size = 0;
  if (sodium_hex2bin(key.data(), key.size(), text.data(), text.size(), nullptr, &size, nullptr) !=
          0 ||
      size != key.size()) {
    return Fail(Code::kInvalid, "the services: invalid term_key");
  }
  return key;
}

bool HasGoodName(const DhcpHost& host) {
  return host.name.empty() || IsDnsName(host.name, /*one_label=*/true);
}

/// Checks the hosts of a network one after the other: no two may have the same MAC or IP address.
class HostCheck {
 public:
  explicit HostCheck(const WantedNetwork& network)
      : netblock_(network.netblock), addresses_{network.gateway} {}

  Result<void> operator()(const DhcpHost& host) {
    if (!IsMac(host.mac)) return Fail(Code::kInvalid, "a host has an invalid MAC address");
    if (!HasGoodName(host)) {
      return Fail(Code::kInvalid, "host {}: its name is not a valid DNS label", host.mac);
    }
    if (!netblock_.Contains(host.address)) {
      return Fail(Code::kInvalid, "the host {} is not in {}", host.mac, ToString(netblock_));
    }
    if (macs_.contains(host.mac) || addresses_.contains(host.address)) {
      return Fail(Code::kInvalid, "host {}: duplicate MAC or IP address", host.mac);
    }
    macs_.insert(host.mac);
    addresses_.insert(host.address);
    return {};
  }

 private:
  const Netblock netblock_;
  std::set<std::string> macs_;
  std::set<IpAddress> addresses_;
};

Result<void> Check(const WantedNetwork& network) {
  TRY(CheckIsUuid(network.uuid));
  for (const DnsRecord& record : network.records) {
    if (!IsHostName(record.name))
      return Fail(Code::kInvalid, "a DNS record has an invalid host name");
  }
  if (network.vni == 0 || network.vni > kMaxVni) {
    return Fail(Code::kInvalid, "invalid VNI {}: expected 1 to 16777215", network.vni);
  }
  if (network.mtu < kMinMtu || network.mtu > kMaxMtu) {
    return Fail(Code::kInvalid, "invalid MTU {}: expected {} to {}", network.mtu, kMinMtu, kMaxMtu);
  }
  if (!network.netblock.Contains(network.gateway)) {
    return Fail(Code::kInvalid, "the gateway is not in {}", ToString(network.netblock));
  }
  if (!network.domain.empty() && !IsDnsName(network.domain, /*one_label=*/false)) {
    return Fail(Code::kInvalid, "the domain is not a valid DNS name");
  }
  HostCheck check(network);
  for (const DhcpHost& host : network.hosts) TRY(check(host));
  return {};
}

std::vector<std::string> Texts(const std::vector<IpAddress>& addresses) {
  std::vector<std::string> texts;
  for (const IpAddress address : addresses) texts.push_back(ToString(address));
  return texts;
}

}  // namespace

void ListFields(DhcpHost& host, auto field) {
  field("mac", host.mac, kRequired);
  field("address", host.address, kRequired);
  field("name", host.name, kRequired);
  field("instance", host.instance);
}

void ListFields(DnsRecord& record, auto field) {
  field("name", record.name, kRequired);
  field("address", record.address, kRequired);
}

void ListFields(SourceList& list, auto field) {
  field("ipv4", list.ipv4);
  field("ipv6", list.ipv6);
}

void ListFields(FloatingAddress& pair, auto field) {
  field("outside", pair.outside, kRequired);
  field("inside", pair.inside, kRequired);
  field("open_ports", pair.open_ports);
  field("from", pair.from);
}

void ListFields(PublishedPort& port, auto field) {
  field("port", port.port, kRequired);
  field("inside", port.inside, kRequired);
  field("to", port.to, kRequired);
  field("leaving", port.leaving);
  field("public", port.is_public);
  field("protocol", port.protocol);
}

void ListFields(WantedNetwork& network, auto field) {
  field("uuid", network.uuid, kRequired);
  field("vni", network.vni, kRequired);
  field("netblock", network.netblock, kRequired);
  field("gateway", network.gateway, kRequired);
  field("mtu", network.mtu, kRequired);
  field("dhcp", network.dhcp, kRequired);
  field("hosts", network.hosts);
  field("dns", network.dns);
  field("records", network.records);
  field("dns_servers", network.dns_servers);
  field("domain", network.domain);
  field("floating_gateway", network.floating_gateway);
  field("floating", network.floating);
  field("routed", network.routed);
  field("published", network.published);
  field("publish_address", network.publish_address);
  field("public_addresses", network.public_addresses);
  field("any_address", network.any_address);
  field("restricted", network.restricted);
  field("netblock6", network.netblock6);
  field("lan_bridge", network.lan_bridge);
  field("isolated", network.isolated);
  field("reaches_internet", network.reaches_internet);
}

void ListFields(WantedServices& services, auto field) {
  field("cluster_id", services.cluster_id, kRequired);
  field("term", services.term, kRequired);
  field("egress", services.egress.nic, kRequired);
  field("router", services.egress.router);
  field("masquerade", services.egress.masquerade);
  field("floating_network", services.egress.floating, kRequired);
  field("publish_address", services.egress.publish_address);
  field("has_neighbours", services.egress.has_neighbours);
  field("dns_nics", services.egress.dns_nics);
  field("networks", services.networks);
}

void ListFields(Heartbeat& heartbeat, auto field) {
  field("term", heartbeat.term, kRequired);
  field("deadline", heartbeat.deadline, kRequired);
  field("restarts", heartbeat.restarts);
}

void ListFields(ServicesStatus::Network& network, auto field) {
  field("since", network.since, kRequired);
  field("dnsmasq", network.dnsmasq, kRequired);
  field("starts", network.starts, kRequired);
  field("name_space", network.name_space);
  field("over_cap", network.over_cap);
  field("refused", network.refused);
  field("full", network.full);
}

void ListFields(ServicesStatus& status, auto field) {
  field("term", status.term, kRequired);
  field("serving", status.serving, kRequired);
}

std::string ToJson(const WantedNetwork& network) { return Encoded(network).dump(1); }

Result<WantedNetwork> ParseWantedNetwork(std::string_view text) {
  WantedNetwork network = TRY(Decoded<WantedNetwork>(ParseJson(text), "a network"));
  TRY(Check(network));
  return network;
}

std::vector<std::string> DropBadHosts(WantedNetwork& network) {
  std::vector<std::string> wrong;
  for (DhcpHost& host : network.hosts) {
    if (HasGoodName(host)) continue;
    wrong.push_back(
        fmt::format("the host {} has no name in DNS: '{}' is no DNS label", host.mac, host.name));
    host.name.clear();
  }
  HostCheck check(network);
  std::erase_if(network.hosts, [&](const DhcpHost& host) {
    const auto good = check(host);
    if (!good) wrong.push_back(good.error().message);
    return !good;
  });
  return wrong;
}

std::string ToJson(const WantedServices& services) {
  json object = Encoded(services);
  object["term_key"] = ToHex(services.term_key);
  return object.dump(1);
}

Result<WantedServices> ParseWantedServices(std::string_view text) {
  const json object = ParseJson(text);
  WantedServices services = TRY(Decoded<WantedServices>(object, "the services"));
  services.term_key =
      TRY(ToTermKey(TRY(Decoded<std::string>(object.value("term_key", json()), "term_key"))));
  for (const NetworkId& network : services.networks) TRY(CheckIsUuid(network));
  return services;
}

std::string ToJson(const Heartbeat& heartbeat) { return Encoded(heartbeat).dump(); }

Result<Heartbeat> ParseHeartbeat(std::string_view text, BootTime now) {
  const Heartbeat heartbeat = TRY(Decoded<Heartbeat>(ParseJson(text), "the heartbeat"));
  if (heartbeat.deadline > now + (heartbeat.restarts ? kRestartLimit : kOrphanLimit)) {
    return Fail(Code::kInvalid, "the heartbeat's deadline is too far ahead: not of this boot");
  }
  return heartbeat;
}

std::string ToJson(const ServicesStatus& status) {
  json object = Encoded(status);
  object["networks"] = object["errors"] = json::object();
  for (const auto& [uuid, network] : status.networks) {
    json& one = object["networks"][uuid.value] = Encoded(network);
    if (network.name_space < 0) one.erase("name_space");
  }
  for (const auto& [uuid, message] : status.errors) object["errors"][uuid.value] = message;
  // Messages may quote data that is not valid UTF-8.
  return object.dump(1, ' ', false, json::error_handler_t::replace);
}

Result<ServicesStatus> ParseServicesStatus(std::string_view text) {
  json object = ParseJson(text);
  ServicesStatus status = TRY(Decoded<ServicesStatus>(object, "the status"));
  const auto by_network = [&](const char* name, auto& map) -> Result<void> {
    if (!object[name].is_object()) return Fail(Code::kInvalid, "the status has no {}", name);
    for (const auto& item : object[name].items()) {
      TRY(CheckIsUuid(NetworkId(item.key())));
      TRY(DecodeInto(item.value(), map[NetworkId(item.key())], name));
    }
    return {};
  };
  TRY(by_network("networks", status.networks));
  TRY(by_network("errors", status.errors));
  return status;
}

Result<std::string> DnsmasqConf(const WantedNetwork& network, const std::string& hosts_file,
                                const std::string& names_file, const Templates& templates) {
  const auto servers =
      network.RestrictsNames() ? std::vector<std::string>() : Texts(network.dns_servers);
  auto conf = templates.Render(
      "dnsmasq.conf", {{"network", network.uuid.value},
                       {"dhcp", network.dhcp},
                       {"dns", network.dns},
                       {"start", ToString(network.netblock.network())},
                       {"netmask", ToString(network.netblock.netmask())},
                       {"gateway", ToString(network.gateway)},
                       {"nat", network.floating_gateway.has_value() || network.awaits_gateway},
                       {"mtu", network.mtu - network.tunnel_overhead},
                       {"domain", network.domain.empty() ? json(false) : json(network.domain)},
                       {"has_dns_servers", !servers.empty()},
                       {"dns_servers", fmt::format("{}", fmt::join(servers, ","))},
                       {"dns_server_list", servers},
                       {"hosts_file", hosts_file},
                       {"names_file", names_file}});
  if (!conf) return conf;
  for (const std::string& name : network.reach_names) {
    const std::string set = SetOfName(name);
    *conf += fmt::format("\nnftset=/{}/4#ip#guard#{}{}\n", name, set,
                         network.netblock6 ? ",6#ip6#guard#" + set : "");
  }
  if (!network.netblock6) return conf;
  return *conf + "\n" +
         TRY(templates.Render("dnsmasq6.conf", {{"start", ToString(network.netblock6->network)},
                                                {"nat", network.floating_gateway.has_value() ||
                                                            network.awaits_gateway},
                                                {"mtu", network.mtu - network.tunnel_overhead}}));
}

std::string SetOfName(const std::string& name) { return "name_" + HexDigest(name, 16); }

Result<void> CheckDnsmasqTemplate(const Templates& templates) {
  // Renders the sections for missing values; `most` renders all others.
  const WantedNetwork least;
  WantedNetwork most;
  most.dhcp = most.dns = true;
  most.domain = "example.com";
  most.floating_gateway.emplace();
  most.dns_servers.emplace_back();
  TRY(DnsmasqConf(least, "hosts", "names", templates));
  TRY(DnsmasqConf(most, "hosts", "names", templates));
  return {};
}

std::string DnsmasqHosts(const WantedNetwork& network) {
  std::string text;
  for (const DhcpHost& host : network.hosts) {
    text += fmt::format("{},{}", host.mac, ToString(host.address));
    if (network.netblock6)
      text += fmt::format(",[{}]", ToString(network.netblock6->AddressOf(host.address)));
    text += host.name.empty() ? "\n" : fmt::format(",{}.\n", host.name);
  }
  return text;
}

std::string DnsmasqNames(const WantedNetwork& network) {
  std::set<std::string> replaced;
  for (const DnsRecord& record : network.records) replaced.insert(record.name);
  std::string text;
  std::set<IpAddress> guests;
  for (const DhcpHost& host : network.hosts) guests.insert(host.address);
  const auto add = [&](IpAddress address, const std::string& name) {
    text += fmt::format("{} {}\n", ToString(address), name);
    if (network.netblock6 && guests.contains(address))
      text += fmt::format("{} {}\n", ToString(network.netblock6->AddressOf(address)), name);
  };
  for (const DhcpHost& host : network.hosts) {
    if (host.name.empty() || replaced.contains(CanonicalHostName(host.name))) continue;
    add(host.address, host.name);
  }
  for (const DnsRecord& record : network.records) add(record.address, record.name);
  return text;
}

std::string DnsmasqLocalNames(const WantedNetwork& network) {
  std::string text;
  if (!network.domain.empty()) text = fmt::format("server=/{}/\n", network.domain);
  const auto ask_outside = [&](const std::string& domain) {
    for (const IpAddress server : network.dns_servers)
      text += fmt::format("server=/{}/{}\n", domain, ToString(server));
  };
  if (network.RestrictsNames()) text += "server=/#/\n";  // Nobody else hears of other names.
  for (const std::string& name : network.reach_names) ask_outside(name);
  for (const DnsRecord& record : network.records) {
    if (record.name.find('.') == record.name.npos) continue;
    // This also covers all names below this one, so the next line excludes them again.
    text += fmt::format("server=/{}/\n", record.name);
    const auto is_above = [&](const std::string& name) {
      return ('.' + record.name).ends_with('.' + name);
    };
    if (!network.RestrictsNames()) text += fmt::format("server=/*.{}/#\n", record.name);
    if (std::ranges::any_of(network.reach_names, is_above)) ask_outside("*." + record.name);
  }
  return text;
}

}  // namespace sf::net
