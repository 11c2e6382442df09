// SPDX-License-Identifier: Apache-2.0
#include "net/guest_nics.h"

#include <sodium.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <utility>

#include <fmt/ranges.h>
#include "net/lan_bridges.h"
#include "net/nat_rules.h"
#include "net/services_spec.h"
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

using nlohmann::json;

constexpr std::string_view kTapPrefix = "sf-";
/// The name of the chain of isolated.nft is that of the tap, followed by this.
constexpr char kToGuest[] = "_to_guest";
constexpr std::size_t kTapDigits = 12;
constexpr std::size_t kMarkBytes = 16;
// Links are put in this group to be removed. No other link is in it.
constexpr std::uint32_t kRemoved = 0x73670000;

std::string AliasOf(const std::string& cluster_id, const GuestNic& nic) {
  return fmt::format("shakenfist {} {}/{}", cluster_id, nic.instance, nic.interface);
}

std::string WithoutColons(const std::string& mac) {
  std::string digits;
  std::ranges::copy_if(mac, std::back_inserter(digits), [](char c) { return c != ':'; });
  return digits;
}

/// The tap's own MAC address. A bridge uses the lowest address of its ports. With this first byte
/// it is never the lowest, so a tap does not change the bridge's address.
Result<Mac> TapMac(const std::string& guest) {
  const auto value = ToNumber<std::uint64_t>(WithoutColons(guest), 16);
  if (!value) return Fail(Code::kInternal, "'{}' is not a MAC address", guest);
  Mac mac;
  for (std::size_t i = 0; i < mac.size(); ++i) {
    mac[i] = static_cast<std::uint8_t>(*value >> (8 * (mac.size() - 1 - i)));
  }
  mac[0] = mac[0] == 0xfe ? 0xfa : 0xfe;
  return mac;
}

/// Adds the set of those that may send now to the table.
std::string AddAllowed(const std::string& table) {
  return fmt::format("add set netdev {} allowed {{ type ifname; flags timeout; }}\n", table);
}

/// The rule of a timed NIC. It is not in guest.nft, because operators can replace that. The NIC may
/// send for a moment, until the next Allow().
std::string TimedRules(const std::string& table, const std::string& tap) {
  return AddAllowed(table) + fmt::format(
                                 "insert rule netdev {0} {1} iifname != @allowed counter drop\n"
                                 "add element netdev {0} allowed {{ \"{1}\" timeout 20s }}\n",
                                 table, tap);
}

/// Returns the commands that put the lines of guest6.nft at the head of the NIC's chain.
Result<std::string> Ipv6NicRules(const std::string& table, const GuestNic& nic,
                                 const Templates& templates) {
  const Ipv6Address address = nic.address6.value_or(Ipv6Address());
  std::string mac_digits = nic.mac;
  std::erase(mac_digits, ':');
  std::istringstream lines(
      TRY(templates.Render("guest6.nft", {{"mac", nic.mac},
                                          {"mac_digits", mac_digits},
                                          {"speaks", nic.address6.has_value()},
                                          {"address", ToString(address)},
                                          {"address_digits", ToHex(address.bytes)}})));
  std::string commands;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    commands.insert(0, fmt::format("insert rule netdev {} {} meta protocol ip6 {}\n", table,
                                   TapName(nic.interface), line));
  }
  return commands;
}

const char* TemplateFor(const GuestNic& nic) {
  if (!nic.lan_bridge.empty()) return "lan_guest.nft";
  return nic.gateway ? "any_address.nft" : "guest.nft";
}

struct Rules {
  std::string mark;
  std::string text;
};

Result<Rules> RulesOf(const std::string& cluster_id, const GuestNic& nic,
                      const Templates& templates) {
  json values = {{"table", RulesTable(cluster_id)},      {"tap", TapName(nic.interface)},
                 {"instance", nic.instance.value},       {"mac", nic.mac},
                 {"mac_digits", WithoutColons(nic.mac)}, {"mark", ""},
                 {"speaks", !nic.addresses.empty()},     {"addresses", json::array()}};
  for (const IpAddress address : nic.addresses) values["addresses"].push_back(ToString(address));
  values["any_address"] = !nic.reserved.empty();
  values["reserved"] = json::array();
  for (const Netblock& block : nic.reserved) values["reserved"].push_back(ToString(block));
  const char* const file = TemplateFor(nic);
  values["gateway"] = ToString(nic.gateway.value_or(IpAddress()));
  values["gateway_mac"] = GatewayMacText();
  values["to_guest"] = TapName(nic.interface) + kToGuest;
  std::string fixed;
  if (nic.has_ipv6) fixed = TRY(Ipv6NicRules(RulesTable(cluster_id), nic, templates));
  // A bridge passes frames for these addresses to the host itself, past the rules of bridges.nft.
  fixed += fmt::format("insert rule netdev {} {} ether daddr 01:80:c2:00:00:00/44 counter drop\n",
                       RulesTable(cluster_id), TapName(nic.interface));
  if (nic.isolated) fixed += TRY(templates.Render("isolated.nft", values));
  if (nic.timed) fixed += TimedRules(RulesTable(cluster_id), TapName(nic.interface));
  Rules rules;
  rules.mark = HexDigest(TRY(templates.Render(file, values)) + fixed, kMarkBytes);
  values["mark"] = rules.mark;
  rules.text = TRY(templates.Render(file, values)) + fixed;
  return rules;
}

/// The word after `keyword`, if `line` begins with `keyword`.
std::optional<std::string> After(const std::string& line, const std::string& keyword) {
  std::istringstream words(line);
  std::string first, second;
  words >> first >> second;
  if (first != keyword) return std::nullopt;
  return second;
}

/// Where a tap belongs.
struct BridgePort {
  int bridge = 0;  ///< 0: in none
  int mtu = 0;
};

// A guest may start before the operator's bridge exists, as after a reboot.
Result<BridgePort> BridgePortOf(const GuestNic& nic, const std::map<std::string, Link>& links) {
  if (!nic.lan_bridge.empty()) {
    const auto lan = FindLanBridge(links, nic.lan_bridge);
    return lan ? BridgePort{lan->index, LanPortMtu(links, *lan)} : BridgePort{0, nic.mtu};
  }
  const auto bridge = links.find(BridgeName(nic.vni));
  if (bridge == links.end())
    return Fail(Code::kNotReady, "bridge {} does not exist", BridgeName(nic.vni));
  return BridgePort{bridge->second.index, nic.mtu};
}

/// Returns at least the taps of `nics` and their bridges. Any link may be a port of a LAN's bridge.
Result<std::vector<Link>> ReadLinksFor(std::span<const GuestNic> nics, Netlink& netlink) {
  std::set<std::string> names;
  for (const GuestNic& nic : nics) {
    if (!nic.lan_bridge.empty()) return netlink.Links();
    names.insert({TapName(nic.interface), BridgeName(nic.vni)});
  }
  return netlink.FindLinks(names);
}

/// The changes that the tap's link needs. The kernel sets the bridge after the MAC address and MTU.
SetLink Difference(const Link& tap, const GuestNic& nic, BridgePort port) {
  SetLink set{.index = tap.index};
  if (!nic.lan_bridge.empty() && tap.mac != kLanPortMac) set.mac = kLanPortMac;
  if (tap.mtu != port.mtu) set.mtu = port.mtu;
  if (tap.master != port.bridge) set.master = port.bridge;
  if (!tap.up) set.up = true;
  return set;
}

}  // namespace

std::string TapName(const InterfaceId& interface) {
  std::string digits;
  for (const char c : interface.value) {
    if (c != '-' && digits.size() < kTapDigits) digits += c;
  }
  return std::string(kTapPrefix) + digits;
}

Result<std::string> NicRules(const std::string& cluster_id, const GuestNic& nic,
                             const Templates& templates) {
  return TRY(RulesOf(cluster_id, nic, templates)).text;
}

Result<void> CheckNicTemplate(const Templates& templates) {
  GuestNic nic{.mac = "02:00:00:00:00:01"};
  TRY(NicRules("0", nic, templates));
  nic.addresses.emplace();  // renders the optional sections as well
  TRY(NicRules("0", nic, templates));
  return {};
}

Result<void> GuestNics::Make(std::span<const GuestNic> nics) {
  const std::lock_guard lock(mutex_);
  return MakeAll(nics);
}

Result<std::size_t> GuestNics::RestoreRules(std::vector<GuestNic> nics) {
  const std::lock_guard lock(mutex_);
  Nftables nftables = TRY(Nftables::Open());
  const Chains chains = TRY(ReadChains(nftables));
  const auto taps = TRY(ReadTaps());
  std::erase_if(nics, [&](const GuestNic& nic) {
    return !taps.contains(TapName(nic.interface)) || chains.marks.contains(TapName(nic.interface));
  });
  TRY(MakeAll(nics));
  return nics.size();
}

Result<void> GuestNics::Reconnect(std::vector<GuestNic> nics) {
  const std::lock_guard lock(mutex_);
  const auto taps = TRY(ReadTaps());
  std::erase_if(nics, [&taps](const GuestNic& nic) {
    const auto tap = taps.find(TapName(nic.interface));
    return nic.lan_bridge.empty() || tap == taps.end() || tap->second.master != 0;
  });
  return MakeAll(nics);
}

// Rules are loaded before the tap joins the bridge, and the tap becomes permanent last. So a
// failure can leave a guest without a network, but never without rules. An invalid NIC does not
// affect the others.
Result<void> GuestNics::MakeAll(std::span<const GuestNic> nics) {
  if (nics.empty()) return {};
  Netlink netlink = TRY(Netlink::Open());
  Nftables nftables = TRY(Nftables::Open());
  const Chains chains = TRY(ReadChains(nftables));
  std::map<std::string, Link> links;
  for (Link& link : TRY(ReadLinksFor(nics, netlink))) links[link.name] = std::move(link);
  Result<void> all = {};
  std::vector<Tap> made;
  std::vector<Change> plugs;
  std::string rules;
  for (const GuestNic& nic : nics) {
    const Result<Part> part = Prepare(nic, links, chains, netlink, made);
    if (!part) {
      if (all) all = std::unexpected(part.error());
      continue;
    }
    rules += part->rules;
    if (part->plug) plugs.emplace_back(*part->plug);
  }
  if (!rules.empty()) TRY(nftables.Run(rules));
  TRY(netlink.Do(plugs));
  for (Tap& tap : made) TRY(tap.Keep());
  return all;
}

Result<GuestNics::Part> GuestNics::Prepare(const GuestNic& nic,
                                           const std::map<std::string, Link>& links,
                                           const Chains& chains, Netlink& netlink,
                                           std::vector<Tap>& made) const {
  const std::string name = TapName(nic.interface);
  const std::string alias = AliasOf(cluster_id_, nic);
  const BridgePort port = TRY(BridgePortOf(nic, links));
  const Rules wanted = TRY(RulesOf(cluster_id_, nic, templates_));
  Part part;
  const auto found = links.find(name);
  if (found == links.end()) {
    Tap tap = TRY(Tap::Make(name, TRY(TapMac(nic.mac))));
    const Link link = TRY(netlink.FindLink(name));
    const Change changes[] = {SetLink{.index = link.index, .alias = alias},
                              NoLinkLocal{link.index}};
    TRY(netlink.Do(changes));
    made.push_back(std::move(tap));
    part.plug = Difference(link, nic, port);
    // A chain may outlive its tap, but it stays bound to the old device.
    part.rules = wanted.text;
    return part;
  }
  const Link& link = found->second;
  const bool inherited = link.alias.starts_with(fmt::format("shakenfist {} ", cluster_id_)) &&
                         link.alias.ends_with(nic.interface.value);
  if (link.alias != alias && !inherited) {
    return Fail(Code::kConflict,
                "interface {} exists but was not created by Shaken Fist: its alias is '{}'", name,
                link.alias);
  }
  const auto loaded = chains.marks.find(name);
  const bool is_loaded = loaded != chains.marks.end() && loaded->second == wanted.mark &&
                         (!nic.isolated || chains.isolated.contains(name));
  if (!is_loaded) part.rules = wanted.text;
  SetLink plug = Difference(link, nic, port);
  if (link.alias != alias) plug.alias = alias;
  if (plug != SetLink{.index = link.index}) part.plug = plug;
  return part;
}

Result<void> GuestNics::Remove(const InstanceId& instance) {
  const std::lock_guard lock(mutex_);
  std::vector<Link> taps;
  std::set<std::string> chains;
  const std::string alias = fmt::format("shakenfist {} {}/", cluster_id_, instance);
  for (auto& [name, tap] : TRY(ReadTaps())) {
    if (!tap.alias.starts_with(alias)) continue;
    chains.insert(name);
    taps.push_back(tap);
  }
  return RemoveAll(taps, chains);
}

// A chain is created after its tap. As the chains are read first, a chain without a tap, or a tap
// without a chain, belongs to a NIC that is gone.
Result<GuestNics::Present> GuestNics::Read() {
  const std::lock_guard lock(mutex_);
  Nftables nftables = TRY(Nftables::Open());
  Present present;
  const Chains chains = TRY(ReadChains(nftables));
  present.table = chains.table;
  for (const auto& [name, mark] : chains.marks) present.chains.insert(name);
  present.taps = TRY(ReadTaps());
  return present;
}

Result<void> GuestNics::Keep(std::span<const GuestNic> nics, const Present& present) {
  std::set<std::string> wanted;
  for (const GuestNic& nic : nics) wanted.insert(TapName(nic.interface));
  std::vector<Link> taps;
  std::set<std::string> chains;
  for (const auto& [name, tap] : present.taps) {
    if (!wanted.contains(name)) taps.push_back(tap);
  }
  for (const std::string& name : present.chains) {
    if (!wanted.contains(name)) chains.insert(name);
  }
  const std::lock_guard lock(mutex_);
  if (!taps.empty()) {  // Remove() may have removed some since they were read.
    const auto left = TRY(ReadTaps());
    std::erase_if(taps, [&left](const Link& tap) {
      return !left.contains(tap.name) || left.at(tap.name).index != tap.index;
    });
  }
  const bool unused_table = present.table && nics.empty();
  if (!taps.empty() || !chains.empty() || unused_table) TRY(RemoveAll(taps, chains));
  return MakeAll(nics);
}

Result<void> GuestNics::Allow(const std::set<std::string>& taps,
                              std::optional<std::chrono::seconds> time) {
  const std::string table = RulesTable(cluster_id_);
  const std::string until = time ? fmt::format(" timeout {}s", time->count()) : "";
  std::string elements;
  for (const std::string& tap : taps) elements += fmt::format("\"{}\"{}, ", tap, until);
  std::string commands = "add table netdev " + table + "\n" + AddAllowed(table) +
                         fmt::format("flush set netdev {} allowed\n", table);
  if (!taps.empty()) {
    commands += fmt::format("add element netdev {} allowed {{ {} }}\n", table, elements);
  }
  const std::lock_guard lock(mutex_);
  TRY(TRY(Nftables::Open()).Run(commands));
  return {};
}

Result<void> GuestNics::RemoveAll(const std::vector<Link>& taps,
                                  const std::set<std::string>& chains) {
  std::vector<Change> changes;
  for (const Link& tap : taps) {
    changes.emplace_back(SetLink{.index = tap.index, .group = kRemoved});
  }
  changes.emplace_back(RemoveGroup{kRemoved});
  if (!taps.empty()) TRY(TRY(Netlink::Open()).Do(changes));
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = RulesTable(cluster_id_);
  const auto sets = TRY(nftables.List("set", "sets netdev"));
  std::string commands;
  for (const std::string& chain : chains) {
    // Some kernels remove a chain with its tap. Add it first, so that it can be deleted.
    commands += fmt::format("add table netdev {}\n", table);
    for (const std::string& name : {chain, chain + kToGuest})
      commands +=
          fmt::format("add chain netdev {0} {1}\ndelete chain netdev {0} {1}\n", table, name);
    if (std::ranges::any_of(sets, [&](const json& set) { return set.value("name", "") == chain; }))
      commands += fmt::format("delete set netdev {} {}\n", table, chain);
  }
  if (!commands.empty()) TRY(nftables.Run(commands));
  const Chains left = TRY(ReadChains(nftables));
  if (left.table && left.marks.empty()) TRY(nftables.Run("delete table netdev " + table));
  return {};
}

// The JSON of nft 1.0.6 omits the comments of chains.
Result<GuestNics::Chains> GuestNics::ReadChains(Nftables& nftables) const {
  const std::string table = RulesTable(cluster_id_);
  Chains chains;
  bool ours = false;
  std::string chain;
  for (const std::string& line : SplitAt(TRY(nftables.Run("list chains netdev")), '\n')) {
    if (const auto family = After(line, "table")) ours = line.contains(' ' + table + ' ');
    if (!ours) continue;
    chains.table = true;
    if (const auto name = After(line, "chain")) {
      chain = name->substr(0, name->find(kToGuest));
      chains.marks[chain];
      if (chain != *name) chains.isolated.insert(chain);
    }
    if (const auto mark = After(line, "comment")) {
      chains.marks[chain] = mark->substr(0, mark->rfind('"')).substr(1);
    }
  }
  return chains;
}

Result<std::map<std::string, Link>> GuestNics::ReadTaps() const {
  std::map<std::string, Link> taps;
  const std::string alias = fmt::format("shakenfist {} ", cluster_id_);
  for (const Link& link : TRY(TRY(Netlink::Open()).LinksOf("tun"))) {
    if (link.alias.starts_with(alias)) taps[link.name] = link;
  }
  return taps;
}

}  // namespace sf::net
