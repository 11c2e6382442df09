// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/services_spec.h"
#include "node/cluster/cluster_view.h"
#include "node/model/network.h"
#include "node/store/cache/picture.h"

namespace sf::reconcile {

struct WantedNetworks {
  std::vector<net::WantedNetwork> networks;  ///< by UUID
  std::set<std::string> faults;              ///< errors in the rows, a sentence for each
};

/// Turns the rows of networks and guests into the description for sf-services. Skips rows with an
/// error, which never affect the others.
WantedNetworks Describe(const std::vector<Network>& networks,
                        const std::vector<store::Guest>& guests,
                        const std::vector<IpAddress>& dns_servers, int mtu);

/// Sends no new connection to a member whose node is dead, without waiting for a health check. Only
/// the daemon may have died, so the member stays in use if its group has no other one.
std::vector<store::Guest> AvoidDeadNodes(std::vector<store::Guest> guests, const ClusterView& view);

/// The networks whose description may differ between two pictures. Nothing: any of them may.
std::optional<std::set<NetworkId>> ChangedNetworks(const store::Picture& before,
                                                   const store::Picture& after);

/// Replaces the networks `changed` of `all` by those of `part`. Old faults stay.
void ReplaceNetworks(WantedNetworks& all, const std::set<NetworkId>& changed, WantedNetworks part);

}  // namespace sf::reconcile
