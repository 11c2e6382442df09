// SPDX-License-Identifier: Apache-2.0
#include "node/commands/public_ports.h"

#include <string_view>
#include <vector>

#include "net/listening_ports.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/close_database.h"
#include "node/commands/database/own_database.h"

namespace sf {
namespace {

struct OwnPorts {
  int first = 0;
  int last = 0;
  std::string_view user;
};

std::vector<OwnPorts> PortsOfNode(const Config& config) {
  constexpr int kSsh = 22;
  std::vector<OwnPorts> ports = {
      {kSsh, kSsh, "SSH"},
      {config.api_port, config.api_port, "the API"},
      {config.gossip_port, config.gossip_port + 1, "gossip and WireGuard"},
      {config.mesh_port, config.mesh_port, "the mesh"},
      {store::kOwnDatabasePort, kTransferPort, "the database"}};
  if (!config.console_address.starts_with("127.") && config.console_address != "::1")
    ports.push_back({config.console_ports.first, config.console_ports.last, "consoles"});
  return ports;
}

void TellChanges(const std::vector<PublishedPort>& published, const PortRanges& before,
                 const PortRanges& now, const std::string& owner) {
  for (const PublishedPort& port : published) {
    if (port.is_public && !now.Contains(port.range())) {
      fmt::print("Public port {} of {} is disabled until you add it to --publish again.\n",
                 ToString(port.range()), owner);
    } else if (port.is_public && !before.Contains(port.range())) {
      fmt::print("Public port {} of {} is enabled again.\n", ToString(port.range()), owner);
    }
  }
}

}  // namespace

Result<PortRanges> ReadPublicPorts(const Config& config, const std::string& typed) {
  auto ports = PortRanges::Parse(typed);
  if (!ports) return Fail(Code::kInvalid, "--publish: {}", ports.error().message);
  for (const auto& [first, last, user] : PortsOfNode(config)) {
    if (const auto port = ports->FirstIn(first, last))
      return Fail(Code::kInvalid, "--publish: the nodes need port {} for {}", *port, user);
  }
  return ports;
}

Result<void> OfferPublicPorts(store::Store& store, const PortRanges& ports) {
  const PortRanges before =
      TRY(PortRanges::Parse(TRY(store.cluster.GetOrEmpty(store::kPublicPorts))));
  TRY(store.cluster.Set(store::kPublicPorts, ports.Text()));
  for (const Group& group : TRY(store.groups.List({})))
    TellChanges(group.published, before, ports, "group " + group.name);
  for (const Instance& instance : TRY(store.instances.List({}))) {
    for (const Interface& nic : instance.interfaces)
      TellChanges(nic.published, before, ports, "instance " + instance.spec.name);
  }
  for (const int port : net::ListeningPorts()) {
    if (ports.Contains(port))
      fmt::print("Port {} is in use by a local program, so this machine will not forward it.\n",
                 port);
  }
  return {};
}

std::string DescribeOpenPorts(const Config& config, store::Store& store) {
  std::string text = fmt::format(
      "Unless a firewall blocks them, anyone can reach the API ({0}/tcp), and gossip and "
      "WireGuard\n"
      "({1}/tcp, {1}/udp and {2}/udp), which ignore unauthenticated traffic.\n",
      config.api_port, config.gossip_port, config.gossip_port + 1);
  const std::string offered = store.cluster.GetOrEmpty(store::kPublicPorts).value_or("");
  if (!offered.empty())
    text += fmt::format("These ports can be published with --public: {}.\n", offered);
  return IsOwnDatabase(config) ? text + DescribeDatabaseClients(config) : text;
}

}  // namespace sf
