// SPDX-License-Identifier: Apache-2.0
#include "net/services/served_network.h"

#include <fcntl.h>
#include <linux/ip.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <random>
#include <regex>
#include <set>

#include "net/checksums.h"
#include "net/egress.h"
#include "net/guest_door.h"
#include "net/lan_bridges.h"
#include "net/mesh.h"
#include "net/nat_rules.h"
#include "net/nftables.h"
#include "net/services/dnsmasq_process.h"
#include "net/services/ipv6_gateway.h"
#include "net/services/network_namespace.h"
#include "node/base/file.h"
#include "node/base/fixed_texts.h"
#include "node/base/host_name.h"
#include "node/base/log.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/tcp_port.h"

namespace sf::net {
namespace {

const Netblock kEverything = Netblock::Parse("0.0.0.0/0").value();
constexpr int kLoopback = 1;
// A default route may not lead to the LAN, so errors say which path was taken.
constexpr char kRoutedToLan[] = "routed, because the network node has no bridge to the LAN";
// Otherwise the gateway would take the routes that guests advertise.
constexpr char kWithoutIpv6[] =
    "table ip6 guard { chain shut { type filter hook prerouting priority raw; policy drop; }; }";
// A namespace inherits the host's forwarding. The rules of a gateway with NAT replace this table.
constexpr char kWithoutForwarding[] =
    "table inet shut { chain shut { type filter hook forward priority filter; policy drop; }; }";
constexpr int kGatewayNotices = 3;
constexpr BootTime kBetweenNotices = std::chrono::seconds(3);
constexpr std::size_t kMostRefused = 100;
constexpr BootTime kFirstPause = std::chrono::milliseconds(100);
constexpr BootTime kLongestPause = std::chrono::seconds(5);
constexpr BootTime kLivedWell = std::chrono::seconds(10);

std::string LegName(std::uint32_t vni) { return fmt::format("sf-leg-{:06x}", vni); }

std::string LegAlias(const std::string& cluster_id, const NetworkId& network) {
  return fmt::format("shakenfist {} {}", cluster_id, network);
}

/// The network's bridge. A bridge of another network with the same name is an error.
Result<int> FindBridge(const std::map<std::string, Link>& links, const std::string& alias,
                       std::uint32_t vni) {
  const auto found = links.find(BridgeName(vni));
  if (found == links.end()) {
    return Fail(Code::kNotReady, "bridge {} does not exist", BridgeName(vni));
  }
  if (found->second.alias != alias) {
    return Fail(Code::kConflict,
                "bridge {} exists but was not created by Shaken Fist: its alias is '{}'",
                BridgeName(vni), found->second.alias);
  }
  return found->second.index;
}

/// An address for an ARP request of the gateway, from which all learn where the gateway is.
IpAddress Anybody(const WantedNetwork& network) {
  const auto second = network.netblock.At(std::min<std::uint64_t>(2, network.netblock.size() - 1));
  return second == network.gateway ? network.netblock.network() : second;
}

std::string WayOutName(std::uint32_t vni) { return fmt::format("{}{:06x}", kWayOut, vni); }

/// The first byte is high, because a bridge takes the lowest address of its ports.
Mac RandomPortMac() {
  std::random_device random;
  Mac mac = {0xfe};
  std::generate(mac.begin() + 1, mac.end(), [&] { return static_cast<std::uint8_t>(random()); });
  return mac;
}

/// Creates a pair between the current namespace and the host, and returns the host's end.
Result<Link> AddPair(Netlink& host, const std::string& outer, const char* inner, int mtu,
                     std::optional<Mac> mac = {}) {
  TRY(host.Do(AddVeth{.name = outer,
                      .peer_name = inner,
                      .peer_of = ::getpid(),
                      .mtu = mtu,
                      .mac = RandomPortMac(),
                      .peer_mac = mac}));
  return host.FindLink(outer);
}

/// Says how a leg is made.
struct LegSpec {
  int bridge = 0;  ///< 0: there is no leg
  int mtu = 0;
  Mac mac = kGatewayMac;
  std::optional<Mac> port_mac = {};
};

LegSpec LegOnLan(const std::map<std::string, Link>& links, const WantedNetwork& wanted) {
  const auto bridge = FindLanBridge(links, wanted.lan_bridge);
  if (!bridge) return {};
  return {bridge->index, LanPortMtu(links, *bridge), LanServiceMac(wanted.vni), kLanPortMac};
}

/// Connects the namespace to the host, for traffic that leaves the network.
Result<int> OpenWayOut(Netlink& host, Netlink& inside, const WantedNetwork& wanted,
                       const std::string& cluster_id) {
  const IpAddress self = *wanted.floating_gateway;
  const int outer = TRY(AddPair(host, WayOutName(wanted.vni), kOutside, wanted.mtu)).index;
  const int inner = TRY(inside.FindLink(kOutside)).index;
  const Change there[] = {
      SetLink{.index = outer,
              .alias = LegAlias(cluster_id, wanted.uuid),
              .group = GroupOfWaysOut(cluster_id)},
      NoLinkLocal{outer}, AddAddress{.link = outer, .address = kDummyAddress, .source = false},
      SetLink{.index = outer, .up = true}, AddRoute{.to = Netblock::Of(self), .link = outer}};
  const int eth0 = TRY(inside.FindLink(kInside)).index;
  const Change here[] = {NoLinkLocal{inner},
                         AddAddress{.link = inner, .address = self},
                         RequireMark{kInside, kFilteredMark},
                         RequireMark{kOutside, kFilteredMark},
                         SetInet{inner, IPV4_DEVCONF_SRC_VMARK, 1},  // for rp_filter
                         SetInet{eth0, IPV4_DEVCONF_SRC_VMARK, 1},
                         Forward{inner},
                         Forward{eth0},
                         SetLink{.index = inner, .up = true},
                         AddRoute{.to = kEverything, .link = inner, .via = kDummyAddress}};
  Result<void> joined = host.Do(there);
  if (joined) joined = inside.Do(here);
  if (joined) return outer;
  (void)host.Do(RemoveLink{outer});
  return std::unexpected(std::move(joined).error());
}

/// Replaces the rules of the current namespace in one step. Sets of the guard keep their content.
Result<void> LoadRules(const std::string& before, const std::string& rules, bool ipv6) {
  Nftables nftables = TRY(Nftables::Open());
  std::string removal;
  for (const std::string& table : TRY(nftables.Tables()))
    removal += fmt::format("{} table {}\n", table.ends_with(" guard") ? "flush" : "delete", table);
  static const std::regex set_of_name("set (name_[0-9a-f]{32}) ");
  std::set<std::string> gone;
  for (std::sregex_iterator set(before.begin(), before.end(), set_of_name), end; set != end;
       ++set) {
    if (!rules.contains(set->str())) gone.insert(set->str(1));
  }
  for (const std::string& set : gone) {
    removal += "delete set ip guard " + set + "\n";
    if (ipv6) removal += "delete set ip6 guard " + set + "\n";
  }
  TRY(nftables.Run(removal + rules));
  const auto added = AddChecksumRule();
  if (added) return {};
  log::Warn("downloads through NAT are slow: {}", added.error().message);
  return FinishChecksums(kInside);
}

/// The set of a name, if this line of dnsmasq says that an address could not be added to it.
std::optional<std::string> FullSetIn(std::string_view line) {
  const std::size_t set =
      std::min(line.find(": nftset ip guard name_"), line.find(": nftset ip6 guard name_"));
  if (set == line.npos || !line.contains("Error")) return std::nullopt;
  return std::string(line.substr(line.find("name_", set), SetOfName("").size()));
}

}  // namespace

Result<FileDescriptor> OpenServed(pid_t process, int descriptor, const std::string& cluster_id,
                                  const NetworkId& network) {
  const std::string path = fmt::format("/proc/{}/fd/{}", process, descriptor);
  FileDescriptor opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const FileDescriptor here = TRY(OpenOwnNamespace());
  Home home(here);
  const auto fail = [&] {
    return Fail(Code::kNotReady, "the services of network {} are currently unavailable", network);
  };
  if (opened.get() < 0 || !home.Enter(opened)) return fail();
  // The number may belong to another namespace by now.
  const auto leg = TRY(Netlink::Open()).FindLink(kInside);
  if (!leg || leg->alias != LegAlias(cluster_id, network)) return fail();
  return opened;
}

Result<ServedNetwork> ServedNetwork::Start(const Host& host,
                                           const std::map<std::string, Link>& links,
                                           const ServicesFolder::Network& network, BootTime now) {
  const WantedNetwork& wanted = network.wanted;
  const std::string alias = LegAlias(host.cluster_id, wanted.uuid);
  const bool is_lan = !wanted.lan_bridge.empty();
  const LegSpec spec = is_lan ? LegOnLan(links, wanted)
                              : LegSpec{TRY(FindBridge(links, alias, wanted.vni)), wanted.mtu};
  if (spec.bridge == 0) return ServedNetwork(network, TRY(OpenOwnNamespace()), 0, 0, now);
  Home home(host.name_space);
  TRY(home.EnterNew());

  if (wanted.any_address || is_lan) TRY(TRY(Nftables::Open()).Run(kWithoutIpv6));
  if (wanted.isolated) TRY(TRY(Nftables::Open()).Run(kWithoutForwarding));
  // The other end is created in this process's namespace. The socket still refers to the host's.
  const int leg =
      TRY(AddPair(host.netlink, LegName(wanted.vni), kInside, spec.mtu, spec.mac)).index;
  const Change outer[] = {
      SetLink{.index = leg, .alias = alias, .master = spec.bridge, .mac = spec.port_mac},
      NoLinkLocal{leg}, SetLink{.index = leg, .up = true}};
  Netlink netlink = TRY(Netlink::Open());
  const int eth0 = TRY(netlink.FindLink(kInside)).index;
  const Change inner[] = {
      SetLink{.index = kLoopback, .up = true}, SetLink{.index = eth0, .alias = alias},
      NoLinkLocal{eth0}, AddAddress{eth0, wanted.gateway, wanted.netblock.prefix_length()},
      SetLink{.index = eth0, .up = true},
      // Guests and bridges may know the gateway at another node. Without an answer, the request is
      // sent three times in three seconds, which is as long as the bridge's port may take to come
      // up. A raw socket could tell them, too, but closing one takes 40 ms.
      AskForNeighbour{eth0, Anybody(wanted)}};
  Result<void> joined = host.netlink.Do(outer);
  if (joined) joined = netlink.Do(inner);
  if (joined && !wanted.floating_gateway) joined = FinishChecksums(kInside);
  Result<int> way_out = 0;
  if (joined && wanted.floating_gateway) {
    way_out = OpenWayOut(host.netlink, netlink, wanted, host.cluster_id);
    if (!way_out) joined = std::unexpected(way_out.error());
  }
  if (joined) joined = StartIpv6Gateway(netlink, wanted);
  if (!joined) {
    // The leg disappears with the namespace, but later. A retry would find it and fail.
    (void)host.netlink.Do(RemoveLink{leg});
    return std::unexpected(std::move(joined).error());
  }
  return ServedNetwork(network, TRY(OpenOwnNamespace()), spec.bridge, *way_out, now);
}

void ServedNetwork::Connect(const Host& host, GuestDoor::Request request) {
  const auto connect = [&]() -> Result<FileDescriptor> {
    Home home(host.name_space);
    TRY(home.Enter(name_space_));
    return ConnectTcp(ToString(request.address), request.port);
  };
  auto socket = connect();
  const bool is_routed = !is_mesh() && bridge_ == 0;
  // Without a route, connect() fails at once.
  if (!socket && is_routed && socket.error().code == Code::kUnavailable)
    return (void)request.daemon->End(kNoWayToLan);
  if (!socket) return (void)request.daemon->End(socket.error().message);
  if (!tunnels_) tunnels_ = std::make_unique<Tunnels>();
  std::unique_ptr<ByteStream> guest;
  if (request.probe) {
    guest = AnswerProbe(*std::move(socket));
  } else {
    guest = std::make_unique<SocketStream>(*std::move(socket), is_routed ? kRoutedToLan : "");
  }
  tunnels_->Add(std::move(request.daemon), std::move(guest));
}

bool ServedNetwork::IsConnected(const std::map<std::string, Link>& links) const {
  const auto leg = links.find(LegName(wanted().vni));
  if (!is_mesh()) {
    const LegSpec spec = LegOnLan(links, wanted());
    if (bridge_ == 0) return spec.bridge == 0;
    if (leg != links.end() && leg->second.mtu != spec.mtu) return false;
  }
  return leg != links.end() && leg->second.master == bridge_;
}

bool ServedNetwork::CanChange(const WantedNetwork& network) const {
  const WantedNetwork& is = network_.wanted;
  return is.vni == network.vni && is.netblock == network.netblock &&
         is.gateway == network.gateway && is.mtu == network.mtu &&
         is.netblock6 == network.netblock6 && is.floating_gateway == network.floating_gateway;
}

void ServedNetwork::Update(const ServicesFolder::Network& network) {
  if (network.stamp == network_.stamp) return;
  const ServicesFolder::Network old = std::exchange(network_, network);
  const bool same_hosts = old.hosts == network.hosts && old.names == network.names &&
                          old.local_names == network.local_names;
  const bool same_conf =
      old.conf == network.conf && old.wanted.RestrictsNames() == network.wanted.RestrictsNames();
  if (dnsmasq_ == 0) return;
  if (!same_conf) {
    renewing_ = true;
    return KillDnsmasq();
  }
  if (!same_hosts) ::kill(dnsmasq_, SIGHUP);
  if (old.wanted.hosts != wanted().hosts) check_.SetGuests(wanted().hosts);
}

std::set<IpAddress> ServedNetwork::outside() const {
  std::set<IpAddress> addresses = leading_here_;
  if (way_out_ != 0) addresses.insert(*wanted().floating_gateway);
  return addresses;
}

Result<void> ServedNetwork::Keep(const Host& host, BootTime now) {
  // Guests should get their addresses even if the way out fails.
  const auto open = KeepGateway(host);
  ReadLog(now);
  log::IfFailed("checking dnsmasq", CheckDnsmasq(host, now));
  TRY(KeepDnsmasq(host, now));
  if (failures_ > 1) return Fail(Code::kInternal, "its dnsmasq keeps exiting or hanging");
  return open;
}

/// Removes old addresses first, and adds new ones last.
Result<void> ServedNetwork::KeepGateway(const Host& host) {
  if (way_out_ == 0 || rules_ == network_.rules) return {};
  std::set<IpAddress> leading_here(wanted().routed.begin(), wanted().routed.end());
  for (const FloatingAddress& pair : wanted().floating) leading_here.insert(pair.outside);
  // Only so that the host answers for it: see publish.nft.
  const auto& published_at = wanted().publish_address;
  if (published_at) leading_here.insert(*published_at);
  std::vector<Change> gone, added;
  for (const IpAddress address : leading_here_) {
    if (!leading_here.contains(address))
      gone.emplace_back(RemoveRoute{Netblock::Of(address), way_out_});
  }
  for (const IpAddress address : leading_here) {
    // Several networks may have a route to the address of all published ports.
    added.emplace_back(AddRoute{.to = Netblock::Of(address),
                                .link = way_out_,
                                .via = wanted().floating_gateway,
                                .metric = address == published_at ? wanted().vni : 0});
  }
  TRY(host.netlink.Do(gone));
  {
    Home home(host.name_space);
    TRY(home.Enter(name_space_));
    TRY(RouteIntoMesh());
    TRY(LoadRules(loaded_, network_.rules, wanted().netblock6.has_value()));
    loaded_ = network_.rules;
    auto forgotten = ForgetFlows([&](const Flow& flow) { return IsOutdated(wanted(), flow); });
    if (forgotten && wanted().netblock6)
      forgotten = ForgetFlows([&](const Ipv6Flow& flow) { return IsOutdatedIpv6(wanted(), flow); });
    if (!forgotten) log::Warn("network={}: {}", wanted().uuid, forgotten.error().message);
  }
  TRY(host.netlink.Do(added));
  leading_here_ = std::move(leading_here);
  rules_ = network_.rules;
  return {};
}

Result<void> ServedNetwork::ReadCounters(const Host& host) {
  if (rules_.empty()) return {};
  Home home(host.name_space);
  TRY(home.Enter(name_space_));
  Nftables nftables = TRY(Nftables::Open());
  over_cap_ = TRY(nftables.Packets("ip guard over_cap"));
  if (wanted().netblock6) over_cap_ += TRY(nftables.Packets("ip6 guard over_cap"));
  return {};
}

Result<void> ServedNetwork::BeginForwarding(const Host& host) {
  if (forwards_ || way_out_ == 0) return {};
  TRY(host.netlink.Do(Forward{way_out_}));
  if (const auto& netblock = wanted().netblock6)
    TRY(OpenIpv6WayOut(host.netlink, WayOutName(wanted().vni), *netblock));
  forwards_ = true;
  return {};
}

bool ServedNetwork::TakeNotice(BootTime now) {
  if (!forwards_ || notices_ == kGatewayNotices || now < next_notice_) return false;
  ++notices_;
  next_notice_ = now + kBetweenNotices;
  return true;
}

/// Inside the namespace: looks for routed addresses among the guests, like the network's own.
Result<void> ServedNetwork::RouteIntoMesh() {
  const std::set<IpAddress> routed(wanted().routed.begin(), wanted().routed.end());
  if (routed == routed_) return {};
  Netlink inside = TRY(Netlink::Open());
  const int eth0 = TRY(inside.FindLink(kInside)).index;
  std::vector<Change> changes;
  for (const IpAddress address : routed_) {
    if (!routed.contains(address)) changes.emplace_back(RemoveRoute{Netblock::Of(address), eth0});
  }
  for (const IpAddress address : routed) {
    changes.emplace_back(AddRoute{.to = Netblock::Of(address), .link = eth0});
  }
  TRY(inside.Do(changes));
  routed_ = routed;
  return {};
}

// Each message is one line. Those about queries would fill the container's log.
void ServedNetwork::ReadLog(BootTime now) {
  constexpr int kMostLines = 1000;  // The other networks must not wait for a flood of queries.
  if (now > refused_until_) {
    refused_.clear();
    full_.clear();
  }
  const auto note = [&](std::set<std::string>& names, std::string name) {
    if (refused_.empty() && full_.empty()) refused_until_ = now + std::chrono::hours(1);
    names.insert(std::move(name));
  };
  char line[1024];
  for (int count = 0; count < kMostLines && log_.get() >= 0; ++count) {
    const ssize_t size = ::recv(log_.get(), line, sizeof line, MSG_DONTWAIT);
    if (size == 0) log_ = FileDescriptor();
    if (size <= 0) break;
    const std::string_view text(line, static_cast<std::size_t>(size));
    if (const auto set = FullSetIn(text)) note(full_, *set);
    const std::size_t begin = text.find(": config "), end = text.rfind(" is NXDOMAIN");
    if (text.contains("dnsmasq-dhcp") || now - started_ < std::chrono::seconds(1))
      std::fwrite(text.data(), 1, text.size(), stderr);
    if (begin == text.npos || end == text.npos || refused_.size() == kMostRefused) continue;
    const std::string name = CanonicalHostName(text.substr(begin + 9, end - begin - 9));
    if (!IsHostName(name) || !name.contains('.') || name.ends_with(wanted().domain) ||
        name.ends_with(".arpa"))
      continue;
    note(refused_, name);
  }
}

Result<void> ServedNetwork::CheckDnsmasq(const Host& host, BootTime now) {
  if (dnsmasq_ == 0 || !check_.IsDue(now)) return {};
  Home home(host.name_space);
  TRY(home.Enter(name_space_));
  using Verdict = DnsmasqCheck::Verdict;
  const Verdict verdict = TRY(check_.Step(wanted(), host.folder.LeaseFile(wanted().uuid), now));
  if (verdict == Verdict::kWorks) failures_ = 0;
  if (verdict == Verdict::kWorks || verdict == Verdict::kNone) return {};
  renewing_ = verdict == Verdict::kKeepsStaleLease;
  log::Warn("dnsmasq {}, and is restarted network={}", renewing_ ? "keeps a stale lease" : "hangs",
            wanted().uuid);
  KillDnsmasq();
  return {};
}

Result<void> ServedNetwork::KeepDnsmasq(const Host& host, BootTime now) {
  const bool wants = wanted().dhcp || wanted().dns;
  if (!wants) {
    KillDnsmasq();
    failures_ = 0;
  }
  if (!wants || dnsmasq_ != 0 || now < not_before_) return {};
  DnsmasqProcess process = TRY(StartDnsmasq(host.dnsmasq, host.folder, wanted(), name_space_));
  dnsmasq_ = process.pid;
  log_ = std::move(process.log);
  check_ = {};
  check_.SetGuests(wanted().hosts);
  started_ = now;
  if (!std::exchange(renewing_, false)) ++starts_;
  return {};
}

bool ServedNetwork::Died(pid_t pid, BootTime now) {
  if (pid != dnsmasq_) return false;
  dnsmasq_ = 0;
  if (renewing_) return true;
  ++failures_;
  // Restart at once if it ran long enough. Otherwise, wait longer each time.
  if (now - started_ > kLivedWell) pause_ = {};
  not_before_ = now + pause_;
  pause_ = std::clamp(pause_ * 2, kFirstPause, kLongestPause);
  return true;
}

void ServedNetwork::KillDnsmasq() {
  if (dnsmasq_ != 0) ::kill(dnsmasq_, SIGKILL);
}

}  // namespace sf::net
