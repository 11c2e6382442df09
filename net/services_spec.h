// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/link.h"
#include "net/term_notice.h"
#include "node/base/gateway_mac.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/open_port.h"
#include "node/base/result.h"
#include "templates/render.h"

// The messages between the daemon and sf-services, which runs in a container: plain values and
// their texts. Parsing checks everything, and an Error names the invalid part.
namespace sf::net {

/// A guest with a fixed address.
struct DhcpHost {
  std::string mac;  ///< lower case
  IpAddress address;
  std::string name;          ///< a DNS label, or empty
  InstanceId instance = {};  ///< Only IPv6 needs it: a lease of DHCPv6 belongs to one installation.
  auto operator<=>(const DhcpHost&) const = default;
};

/// A name in the network's DNS besides those of its guests.
struct DnsRecord {
  std::string name;  ///< a host name in lower case
  IpAddress address;
  auto operator<=>(const DnsRecord&) const = default;
};

/// Only these clients may connect.
struct SourceList {
  std::vector<Netblock> ipv4 = {};
  std::vector<Ipv6Netblock> ipv6 = {};
  auto operator<=>(const SourceList&) const = default;
};

/// Traffic to `outside`, an address of the floating network, goes to the guest at `inside`.
struct FloatingAddress {
  IpAddress outside;
  IpAddress inside;
  AdmittedPorts open_ports = {};        ///< that are let in; empty: all
  std::optional<SourceList> from = {};  ///< none: all
  auto operator<=>(const FloatingAddress&) const = default;
};

/// Traffic to `port` of the network's floating gateway goes to port `to` of the guest at `inside`.
/// If a port leads to several guests, they take turns.
struct PublishedPort {
  PortRange port;
  IpAddress inside;
  PortRange to;                         ///< A range keeps its numbers.
  bool leaving = false;                 ///< gets no new connections
  bool is_public = false;               ///< The nodes answer it at their own addresses, too.
  std::optional<SourceList> from = {};  ///< none: all
  Protocol protocol = Protocol::kBoth;

  /// Whether it translates the port `called` to the guest's port `reached`.
  bool Leads(int called, int reached) const {
    return port.Contains(called) && reached - to.first == called - port.first;
  }

  auto operator<=>(const PublishedPort&) const = default;
};

/// The set of gateway_guard.nft with the addresses of a name.
std::string SetOfName(const std::string& name);

/// The wanted state of one network.
struct WantedNetwork {
  NetworkId uuid;
  std::uint32_t vni = 0;
  Netblock netblock;
  IpAddress gateway;
  int mtu = 0;
  bool dhcp = false;
  std::vector<DhcpHost> hosts = {};
  bool dns = false;  ///< whether the gateway resolves the guests' names
  std::vector<DnsRecord> records = {};
  std::vector<IpAddress> dns_servers = {};  ///< for all other names
  std::string domain = {};
  std::optional<IpAddress> floating_gateway = {};  ///< none without NAT
  std::vector<FloatingAddress> floating = {};
  std::vector<IpAddress> routed = {};  ///< reachable from outside, for any guest that uses them
  std::vector<PublishedPort> published = {};
  /// Where others find the published ports as well: one address for all networks.
  std::optional<IpAddress> publish_address = {};
  /// The addresses of the nodes, if a port of this network is public.
  std::vector<IpAddress> public_addresses = {};
  int flows = 0;             ///< that each guest may have begun through the gateway; 0: any number
  int tunnel_overhead = 0;   ///< DHCP tells guests an MTU that is so much lower
  bool any_address = false;  ///< guests may use other addresses than their own
  bool restricted = false;   ///< guests reach only what the fields of their list allow
  std::vector<std::string> reach_names = {}, reach_blocks = {};
  std::optional<Ipv6Netblock> netblock6 = {};  ///< none without IPv6
  std::vector<std::string> reach_blocks6 = {};
  std::vector<Ipv6Address> public_addresses6 = {};
  /// The leg joins this bridge of the operator. `gateway` then only connects to guests.
  std::string lan_bridge = {};
  bool isolated = false;  ///< guests reach each other only by their outside addresses
  bool reaches_internet = false;
  /// Guests reach these blocks only as far as they are part of the internet. Unlike those of
  /// `reach_blocks`, they do not open the cluster's own addresses.
  std::vector<std::string> internet_blocks = {}, internet_blocks6 = {};
  std::vector<std::string> node_subnets = {};  ///< public, but no part of the internet
  /// The network has no floating gateway yet, but guests already learn their router. Only the
  /// daemon knows this.
  bool awaits_gateway = false;

  /// Whether the resolver refuses all names but `reach_names`.
  bool RestrictsNames() const { return restricted && !reaches_internet; }
  auto operator<=>(const WantedNetwork&) const = default;
};

/// How the traffic of the floating network leaves this host.
struct WantedEgress {
  std::string nic = {};  ///< empty: it cannot
  Netblock floating = {};
  bool router = false;                            ///< whether this host also routes for others
  bool masquerade = false;                        ///< whether to use this host's address as source
  std::optional<IpAddress> publish_address = {};  ///< see WantedNetwork
  bool has_neighbours = true;  ///< false: each address of `nic` is alone in its netblock
  std::optional<Ipv6Address> address6 = {};  ///< none: IPv6 cannot leave by `nic`
  std::vector<std::string> dns_nics = {};    ///< lead to the DNS servers that `nic` does not
  auto operator<=>(const WantedEgress&) const = default;
};

/// The complete wanted state. It is ignored if its term is lower than a known one: another node has
/// taken over the role.
struct WantedServices {
  std::string cluster_id;
  std::uint64_t term = 0;
  TermKey term_key = {};  ///< authenticates notices of the term
  WantedEgress egress = {};
  std::vector<NetworkId> networks = {};
  auto operator<=>(const WantedServices&) const = default;
};

/// Nanoseconds of CLOCK_BOOTTIME, which also runs while a machine sleeps, and is the same inside
/// and outside a container.
using BootTime = std::chrono::nanoseconds;

/// How long networks are served without a heartbeat of the daemon.
inline constexpr std::chrono::seconds kOrphanLimit{4};
/// The same, after the daemon has announced its restart.
inline constexpr std::chrono::seconds kRestartLimit{30};

/// The daemon lives and holds the role: serve until `deadline`.
struct Heartbeat {
  std::uint64_t term = 0;
  BootTime deadline = {};
  bool restarts = false;
  auto operator<=>(const Heartbeat&) const = default;
};

/// A report of sf-services.
struct ServicesStatus {
  struct Network {
    BootTime since = {};
    int dnsmasq = 0;             ///< its pid in the container; 0: none runs
    int starts = 0;              ///< how often it was started, except for a new configuration
    int name_space = -1;         ///< its descriptor of the network's namespace
    std::uint64_t over_cap = 0;  ///< packets that were dropped for WantedNetwork::flows
    std::vector<std::string> refused = {};  ///< names, within the last hour
    std::vector<std::string> full = {};     ///< the sets of names that have no room for an address
    auto operator<=>(const Network&) const = default;
  };
  std::uint64_t term = 0;
  bool serving = false;  ///< false: there is no recent heartbeat
  std::map<NetworkId, Network> networks = {};
  std::map<NetworkId, std::string> errors = {};
  auto operator<=>(const ServicesStatus&) const = default;
};

std::string ToJson(const WantedNetwork& network);
std::string ToJson(const WantedServices& services);
std::string ToJson(const Heartbeat& heartbeat);
std::string ToJson(const ServicesStatus& status);

Result<WantedNetwork> ParseWantedNetwork(std::string_view text);
Result<WantedServices> ParseWantedServices(std::string_view text);
/// Removes the hosts that cannot be served, and names that are not DNS labels, so that one of them
/// does not stop the rest. Returns a sentence for each problem.
std::vector<std::string> DropBadHosts(WantedNetwork& network);
/// kInvalid if the deadline is further ahead than its limit: it is from before a reboot.
Result<Heartbeat> ParseHeartbeat(std::string_view text, BootTime now);
Result<ServicesStatus> ParseServicesStatus(std::string_view text);

/// The configuration for the dnsmasq of `network`. It reads its guests from `hosts_file`, and their
/// names from `names_file`.
Result<std::string> DnsmasqConf(const WantedNetwork& network, const std::string& hosts_file,
                                const std::string& names_file, const Templates& templates);
/// Fails if the operator's own dnsmasq.conf cannot be rendered.
Result<void> CheckDnsmasqTemplate(const Templates& templates);
/// A line "mac,address,name." for each guest, for dhcp-hostsfile. Without the dot, dnsmasq would
/// take a name like "ignore" or "24h" for a setting.
std::string DnsmasqHosts(const WantedNetwork& network);
/// A line "address name" for each guest that has a name, and for each record, as in /etc/hosts. A
/// record replaces a guest of the same name.
std::string DnsmasqNames(const WantedNetwork& network);
/// For servers-file: for records with a dot in their names, dnsmasq answers queries of all types
/// itself and forwards none. It never forwards names without a dot.
std::string DnsmasqLocalNames(const WantedNetwork& network);

}  // namespace sf::net
