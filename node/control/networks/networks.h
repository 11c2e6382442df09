// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/model/network.h"
#include "node/types/change.h"

namespace sf::control {

/// Returns the network in `found` for `ref`. If several have one name, those in state `preferred`
/// count.
Result<Network> ChooseNetwork(std::vector<Network> found, const std::string& ref,
                              NetworkState preferred = NetworkState::kCreated);

/// Finds the network `ref`, a UUID or a name, in `name_space`. A network in delete-wait only counts
/// if no other has the name. Returns kInvalid if the name is not unique.
Result<Network> FindNetwork(Context& context, const NamespaceId& name_space,
                            const std::string& ref);

/// Looks up the networks of the interfaces in `spec`, and gives each of its ports to an interface.
/// Returns kNotFound for a network that is deleted.
Result<void> FindNetworks(Context& context, InstanceSpec& spec);
/// Returns kConflict if one of the networks in `spec` is being deleted.
Result<void> CheckNetworksStay(Context& context, const InstanceSpec& spec);

/// Returns kConflict if `spec` names the network kJobsNetwork, and that is not isolated.
Result<void> CheckJobsNetworkIsIsolated(Context& context, const InstanceSpec& spec);

/// Runs `body`. If `spec` names kDefaultNetwork or kJobsNetwork and there is none, it is made in
/// the same transaction, so that a refused request leaves nothing behind.
Result<void> WithDefaultNetwork(Context& context, const Caller& caller, const InstanceSpec& spec,
                                const std::function<Result<void>(Context&)>& body);

Result<Network> CreateNetwork(Context& context, const Request& request);

/// Makes `network` match a whole request. A network that is replaced is deleted with the last of
/// its interfaces.
Result<ChangeView> ChangeNetwork(Context& context, const Request& request, const Network& network);

}  // namespace sf::control
