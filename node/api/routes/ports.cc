// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/ports: ports of an instance that others can reach at the gateway of its
// network, at one address for the whole cluster, or at the address of each node.
#include <algorithm>

#include "node/api/resources.h"
#include "node/control/networks/interfaces.h"
#include "node/control/networks/ways_in.h"
#include "node/types/codec.h"
#include "node/types/endpoints/interfaces.h"

namespace sf::api::ports {
namespace {

Result<std::vector<InstancePortView>> ListOf(Context& api, const Call& call,
                                             const std::vector<Interface>& interfaces) {
  std::vector<InstancePortView> list;
  for (const Interface& interface : interfaces) {
    if (interface.published.empty()) continue;
    const auto networks =
        TRY(ListRows(call, api.store.networks, store::NetworkFilter{.uuid = interface.network}));
    const Network network = networks.empty() ? Network() : networks.front();
    for (const PublishedPort& port : interface.published)
      list.push_back({Describe(api, port, network), interface.uuid.value, interface.network.value});
  }
  return list;
}

Result<std::vector<InstancePortView>> List(Context& api, const Call& call) {
  return ListOf(api, call, TRY(instances::Resolve(api, call)).interfaces);
}

Edited PortOf(const Instance& instance, const InstancePortCreate& wanted) {
  const PortRange port = wanted.range();
  return {fmt::format("port {}", ToString(port)),
          [id = instance.uuid, port,
           network = wanted.network](store::Store& store) -> Result<nlohmann::json> {
            TRY(store.interfaces.LockAll(id));
            for (const Interface& interface : TRY(control::InterfacesOn(store, id, network))) {
              nlohmann::json found = FindPort(interface.published, port);
              if (!found.is_null()) return found;
            }
            return nlohmann::json();
          }};
}

Result<InstancePortView> Publish(Context& api, const Call& call, const InstancePortCreate& wanted) {
  const Instance instance = TRY(instances::Resolve(api, call));
  const Interface interface =
      TRY(IfExpected(api.control, call, PortOf(instance, wanted), [&](control::Context& context) {
        return control::PublishInstancePort(context, instance, wanted);
      }));
  control::WarnOfSources(api.control, instance.uuid, call.warnings);
  for (const InstancePortView& each : TRY(ListOf(api, call, {interface}))) {
    if (each.port == wanted.port) return each;
  }
  return Fail(Code::kConflict, "port {} was closed by a concurrent request", wanted.port);
}

Result<void> Unpublish(Context& api, const Call& call, const InstanceUnpublishRequest& request) {
  return control::UnpublishInstancePort(api.control, TRY(instances::Resolve(api, call)),
                                        call.names.at(1), request);
}

}  // namespace

std::vector<PublicAddress> PublicAddresses(Context& api, bool with_ipv6) {
  std::vector<PublicAddress> addresses;
  const auto rows = api.rows.Read().picture;
  for (const NodeRecord& node : rows->nodes) {
    if (!node.public_ip.empty()) addresses.push_back({node.name.value, node.public_ip});
  }
  for (const NodeRecord& node : rows->nodes) {
    if (with_ipv6 && !node.public_ip6.empty())
      addresses.push_back({node.name.value, node.public_ip6});
  }
  return addresses;
}

PortView Describe(Context& api, const PublishedPort& port, const Network& network) {
  PortView view{port,
                api.publish_address ? ToString(*api.publish_address) : network.floating_gateway};
  if (!port.is_public) return view;
  const auto& addresses =
      view.public_addresses.emplace(PublicAddresses(api, network.netblock6.has_value()));
  if (!addresses.empty()) view.address = addresses.front().address;
  return view;
}

nlohmann::json FindPort(const std::vector<PublishedPort>& ports, PortRange port) {
  const auto found = std::ranges::find(ports, port, &PublishedPort::range);
  return found == ports.end() ? nlohmann::json() : ToApi(*found);
}

std::vector<InstancePortView> OfGroup(Context& api, const Instance& instance) {
  std::vector<InstancePortView> list;
  if (instance.member.group.empty()) return list;
  const auto rows = api.rows.Last();
  const auto group = std::ranges::find(rows->groups, instance.member.group, &Group::uuid);
  const Interface* const nic = rows->InterfaceForGroupPorts(instance);
  if (group == rows->groups.end() || nic == nullptr) return list;
  const Network& network = *rows->networks.find(nic->network)->second;
  for (const PublishedPort& port : group->published)
    list.push_back({Describe(api, port, network), nic->uuid.value, nic->network.value});
  return list;
}

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListInstancePorts, List);
  table.AddDelegable(endpoints::kPublishInstancePort, Publish);
  table.AddDelegable(endpoints::kUnpublishInstancePort, Unpublish);
  AllowExpect(table, endpoints::kPublishInstancePort, DescribedAs<PortCreate>());
}

}  // namespace sf::api::ports
