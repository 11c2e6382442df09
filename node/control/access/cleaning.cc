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
  if (!caller.MayCreateNamespaces())
    return Fail(Code::kUnauthorized, "only the system namespace may do this");
  TRY(CheckMayChangeKeys(caller, TRY(FindGovernedNamespace(context, caller, name.value))));
  if (name == kSystemNamespace)
    return Fail(Code::kForbidden, "the system namespace cannot be deleted");
  return {};
}

Result<std::vector<NamespaceId>> ChildrenToClean(const Context& context, const NamespaceId& name,
                                                 const CleanRequest& request) {
  if (!request.children && !request.with_namespace) return {};
  const std::set<NamespaceId> children = TRY(context.store.namespaces.Children())[name];
  if (request.children || children.empty()) return std::vector(children.begin(), children.end());
  return Fail(
      Code::kInvalid,
      "namespace {} still has children; delete them first, or set children (sf: --children)", name);
}

void Append(std::vector<std::string>& all, const std::vector<std::string>& more) {
  all.insert(all.end(), more.begin(), more.end());
}

}  // namespace

Result<NamespaceId> ConfirmedNamespace(const Caller& caller, const DeleteAllRequest& request,
                                       std::string_view what) {
  if (request.confirm != true) {
    return Fail(Code::kInvalid,
                "this deletes all {} in the namespace, so it requires confirm (sf: --confirm)",
                what);
  }
  if (!request.name_space && !caller.DefaultScope())
    return Fail(Code::kInvalid, "an administrator must specify the namespace to delete from");
  NamespaceId name(request.name_space.value_or(caller.name_space.value));
  if (!caller.Owns(name)) return Fail(Code::kUnauthorized, "namespace {:.63} is not yours", name);
  return name;
}

Result<std::vector<std::string>> DeleteAllInstances(Context& context, const NamespaceId& name,
                                                    OldDisks disks) {
  // Groups go first, because they would replace their members.
  for (const Group& group : TRY(context.store.groups.List({.name_space = name}))) {
    const auto members = context.store.groups.Delete(group.uuid);
    if (!members && members.error().code != Code::kNotFound)
      return std::unexpected(members.error());
  }
  std::vector<std::string> deleted;
  std::set<NodeId> concerned;
  for (const Instance& instance : TRY(context.store.instances.List({.name_space = name}))) {
    const auto done = context.store.instances.RequestDelete(instance.uuid, disks);
    if (!done && done.error().code != Code::kNotFound) return std::unexpected(done.error());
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
      return std::unexpected(done.error());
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
  if (done) WakeAll(context);
  return done;
}

Result<CleanView> CleanNamespace(Context& context, const Caller& caller,
                                 const CleanRequest& request) {
  const NamespaceId name = TRY(ConfirmedNamespace(
      caller, request, "groups, instances, kept disks, networks, images and snapshots"));
  if (request.with_namespace) TRY(CheckMayDeleteNamespace(context, caller, name));
  std::vector<NamespaceId> family = TRY(ChildrenToClean(context, name, request));
  // The parent comes last, because it cannot be deleted before its children.
  family.push_back(name);
  if (request.with_namespace) {
    for (const Network& network : TRY(context.store.networks.List({.name_space = name})))
      TRY(CheckMayChange(caller, network));
  }
  CleanView cleaned;
  for (const NamespaceId& one : family) {
    Append(cleaned.instances, TRY(DeleteAllInstances(context, one, OldDisks::kPurge)));
    TRY(context.store.kept_disks.EraseAll(one));
    Append(cleaned.networks, TRY(DeleteAllNetworks(context, caller, one, /*wait=*/true)).deleted);
    Append(cleaned.artifacts, TRY(DeleteAllArtifacts(context, one)));
    TRY(context.store.lab_deadlines.RemoveAll(one));
    if (!request.with_namespace) continue;
    const auto done = context.store.namespaces.Delete(one);
    if (!done && done.error().code != Code::kConflict) return std::unexpected(done.error());
    cleaned.namespace_deleted = done.has_value();
  }
  return cleaned;
}

}  // namespace sf::control
