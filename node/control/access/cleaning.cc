// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/cleaning.h"

#include <set>

#include "node/control/access/keys.h"
#include "node/control/access/namespaces.h"
#include "node/control/networks/lans.h"

namespace sf::control {
namespace {

Result<void> CheckMayDeleteNamespace(const Context& context, const Caller& caller,
                                     const NamespaceId& name) {
  if (!caller.IsAdmin()) return Fail(Code::kUnauthorized, "only the namespace system may do this");
  TRY(CheckMayChangeKeys(caller));
  TRY(FindNamespace(context, caller, name.value));
  if (name == kSystemNamespace)
    return Fail(Code::kForbidden, "the namespace system cannot be deleted");
  return {};
}

}  // namespace

Result<NamespaceId> ConfirmedNamespace(const Caller& caller, const DeleteAllRequest& request) {
  if (request.confirm != true) {
    return Fail(Code::kInvalid,
                "this deletes everything of its kind in the namespace, so it needs confirm (sf: "
                "--confirm)");
  }
  if (!request.name_space && caller.IsAdmin())
    return Fail(Code::kInvalid, "an administrator must name the namespace to delete in");
  NamespaceId name(request.name_space.value_or(caller.name_space.value));
  if (!caller.Owns(name)) return Fail(Code::kUnauthorized, "namespace {:.63} is not yours", name);
  return name;
}

Result<std::vector<std::string>> DeleteAllInstances(Context& context, const NamespaceId& name) {
  // Groups go first, because they would replace their members.
  for (const Group& group : TRY(context.store.groups.List({.name_space = name}))) {
    const auto members = context.store.groups.Delete(group.uuid);
    if (!members && members.error().code != Code::kNotFound) return tl::unexpected(members.error());
  }
  std::vector<std::string> deleted;
  std::set<NodeId> concerned;
  for (const Instance& instance : TRY(context.store.instances.List({.name_space = name}))) {
    const auto done = context.store.instances.RequestDelete(instance.uuid);
    if (!done && done.error().code != Code::kNotFound) return tl::unexpected(done.error());
    deleted.push_back(instance.uuid.value);
    concerned.insert(instance.node);
  }
  for (const NodeId& node : concerned) context.wake(node);
  return deleted;
}

Result<DeletedNetworks> DeleteAllNetworks(Context& context, const Caller& caller,
                                          const NamespaceId& name, bool wait) {
  DeletedNetworks networks;
  for (const Network& network : TRY(context.store.networks.List({.name_space = name}))) {
    if (network.uuid == kFloatingNetwork || !CheckMayChange(caller, network)) continue;
    const auto done = context.store.networks.Delete(network.uuid, wait);
    const bool in_use = !done && done.error().code == Code::kConflict;
    if (!done && !in_use && done.error().code != Code::kNotFound)
      return tl::unexpected(done.error());
    (in_use ? networks.in_use : networks.deleted).push_back(network.uuid.value);
  }
  WakeAll(context);
  return networks;
}

Result<std::vector<std::string>> DeleteAllArtifacts(Context& context, const NamespaceId& name) {
  std::vector<std::string> deleted;
  for (const Artifact& artifact : TRY(context.store.artifacts.List({.visible_to = {name}}))) {
    if (artifact.name_space != name) continue;
    TRY(context.store.artifacts.Delete(artifact.uuid));
    deleted.push_back(artifact.uuid.value);
  }
  // Their nodes remove the files when the rows are gone.
  for (const Upload& upload : TRY(context.store.uploads.List(std::nullopt))) {
    if (upload.name_space == name || upload.counts_for == name)
      TRY(context.store.uploads.Delete(upload.uuid));
  }
  return deleted;
}

Result<void> DeleteNamespace(Context& context, const Caller& caller, const NamespaceId& name) {
  TRY(CheckMayDeleteNamespace(context, caller, name));
  auto done = context.store.namespaces.Delete(name);
  if (!done && done.error().code == Code::kConflict) done.error().code = Code::kInvalid;
  return done;
}

Result<CleanView> CleanNamespace(Context& context, const Caller& caller,
                                 const CleanRequest& request) {
  const NamespaceId name = TRY(ConfirmedNamespace(caller, request));
  if (request.with_namespace) TRY(CheckMayDeleteNamespace(context, caller, name));
  CleanView cleaned;
  cleaned.instances = TRY(DeleteAllInstances(context, name));
  cleaned.networks = TRY(DeleteAllNetworks(context, caller, name, /*wait=*/true)).deleted;
  cleaned.artifacts = TRY(DeleteAllArtifacts(context, name));
  if (!request.with_namespace) return cleaned;
  const auto done = context.store.namespaces.Delete(name);
  if (!done && done.error().code != Code::kConflict) return tl::unexpected(done.error());
  cleaned.namespace_deleted = done.has_value();
  return cleaned;
}

}  // namespace sf::control
