// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/control/context.h"
#include "node/types/namespace.h"

namespace sf::control {

/// Holds UUIDs.
struct DeletedNetworks {
  std::vector<std::string> deleted;
  std::vector<std::string> in_use;
};

/// Returns the namespace in which `request` deletes everything. It must have `confirm`, and
/// administrators must name the namespace, so that no mistake empties the cluster. `what`
/// names the objects for the refusal.
Result<NamespaceId> ConfirmedNamespace(const Caller& caller, const DeleteAllRequest& request,
                                       std::string_view what);

/// Also deletes the groups. Returns the UUIDs of the instances.
Result<std::vector<std::string>> DeleteAllInstances(Context& context, const NamespaceId& name,
                                                    OldDisks disks);

/// With `wait`, a network in use is deleted with its last interface. Networks that the caller may
/// not change stay.
Result<DeletedNetworks> DeleteAllNetworks(Context& context, const Caller& caller,
                                          const NamespaceId& name, bool wait);

/// Also deletes the unfinished uploads. Returns the UUIDs of the artifacts.
Result<std::vector<std::string>> DeleteAllArtifacts(Context& context, const NamespaceId& name);

/// Returns kInvalid while it has instances, networks, groups or children, because clients expect a
/// 400.
Result<void> DeleteNamespace(Context& context, const Caller& caller, const NamespaceId& name);

/// Deletes all objects of a namespace, and erases its kept disks. It deletes none if the caller may
/// not do all that is asked.
Result<CleanView> CleanNamespace(Context& context, const Caller& caller,
                                 const CleanRequest& request);

}  // namespace sf::control
