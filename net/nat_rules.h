// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/netlink_flows.h"
#include "net/port_map.h"
#include "net/services_spec.h"
#include "node/base/result.h"
#include "templates/render.h"

// The rules that are passed to nftables.
namespace sf::net {

/// The name of this cluster's tables on the host, one in each family.
std::string RulesTable(const std::string& cluster_id);

/// The same for the rules that keep guests out of the host (net/host_guard.h). They exist as long
/// as a mesh does.
std::string HostTable(const std::string& cluster_id);

/// Adds the words of one family to the values of a template that serves both.
nlohmann::json InFamily(bool ipv6, nlohmann::json values);

/// Returns the values by which publish.nft and public.nft lead ports to their `gateways`.
template <class Address>
nlohmann::json GatewayValues(const PortMap<Address>& gateways) {
  nlohmann::json ports = nlohmann::json::array();
  bool has_ranges = false;
  for (const auto& [port, gateway] : gateways) {
    ports.push_back({{"port", ToString(port)}, {"gateway", ToString(gateway)}});
    has_ranges = has_ranges || !port.is_single();
  }
  return {{"ports", ports}, {"has_ports", !ports.empty()}, {"has_ranges", has_ranges}};
}

/// Rules for the gateway of `network`, for NAT and filters: gateway.nft, and if it needs that
/// ports.nft, which operators cannot replace. It must have a floating gateway.
Result<std::string> GatewayRules(const WantedNetwork& network, const Templates& templates,
                                 const WantedEgress& egress = {});

/// Whether GatewayRules() would translate the first packet of `flow` differently. The rules drop
/// such a flow, but the kernel would translate it as before.
bool IsOutdated(const WantedNetwork& network, const Flow& flow);
bool IsOutdatedIpv6(const WantedNetwork& network, const Ipv6Flow& flow);

/// The infrastructure of this cloud. Guests must not reach it through their networks, because their
/// packets would look as if a node had sent them.
struct Shield {
  std::set<IpAddress> nodes = {};
  std::set<std::pair<IpAddress, std::uint16_t>> databases = {};  ///< with their TCP ports
  std::set<IpAddress> dns_servers = {};  ///< may be queried wherever they are
  bool ipv6 = false;  ///< whether any gateway routes IPv6; only then are the next two used
  std::set<std::string> nodes6 = {};
  std::set<std::uint16_t> database_ports = {};
};

/// The table of shield.nft that stays when its process is killed.
std::string SourcesTable(const std::string& cluster_id);
/// The link group of the host's ends of this cluster's ways out.
std::uint32_t GroupOfWaysOut(const std::string& cluster_id);

/// The host's rules for packets that gateways send out: egress.nft, and shield.nft, which operators
/// cannot replace.
Result<std::string> EgressRules(const std::string& cluster_id, const WantedEgress& egress,
                                const Shield& shield, const Templates& templates);

/// The host's rules for the ports that `networks` publish at one address; empty without such an
/// address. If two networks publish the same port, the first one has it.
Result<std::string> PublishRules(const std::string& cluster_id, const WantedEgress& egress,
                                 const std::vector<WantedNetwork>& networks,
                                 const Templates& templates);

/// Fails if the operator's own copies cannot be rendered.
Result<void> CheckNatTemplates(const Templates& templates);

}  // namespace sf::net
