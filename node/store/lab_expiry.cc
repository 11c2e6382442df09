// SPDX-License-Identifier: Apache-2.0
#include "node/store/lab_expiry.h"

#include <algorithm>

#include "node/base/json_text.h"
#include "node/base/request_scope.h"
#include "node/types/action.h"
#include "node/types/lab_owner.h"

namespace sf::store {
namespace {

bool Owns(const LabFile& file, const nlohmann::json& metadata) {
  return TextAt(metadata, kLabOwner) == file.name;
}

Result<void> DeleteNetworkOfFile(Store& store, const LabFile& file, const Network& network) {
  const auto users = TRY(store.instances.List({.network = network.uuid}));
  const auto other = std::ranges::find_if(users, [&file](const Instance& one) {
    return !IsEnding(one.state) && (!Owns(file, one.metadata) || one.spec.name_space != file.owner);
  });
  if (other == users.end()) return store.networks.Delete(network.uuid, /*wait=*/true);
  return store.events.Add({Action::kNetworkKept, network.uuid});
}

Result<void> ExpireLabFile(Store& store, const LabFile& file) {
  if (!TRY(store.lab_deadlines.RemoveIfDue(file))) return {};
  for (const Group& group : TRY(store.groups.List({.name_space = file.owner}))) {
    if (Owns(file, group.metadata)) TRY(store.groups.Delete(group.uuid));
  }
  for (const Instance& instance : TRY(store.instances.List({.name_space = file.owner}))) {
    if (Owns(file, instance.metadata) && instance.member.group.empty())
      TRY(store.instances.Expire(instance.uuid));
  }
  TRY(store.kept_disks.RecordLabDeletion(file.owner, file.name));
  for (const Network& network : TRY(store.networks.List({.name_space = file.owner}))) {
    if (Owns(file, network.metadata) && network.uuid != kFloatingNetwork)
      TRY(DeleteNetworkOfFile(store, file, network));
  }
  return {};
}

}  // namespace

Result<void> ExpireLabFiles(Store& store, TrustedTime /*now*/) {
  const ActorScope acting({"timer"});
  Result<void> all;
  for (const LabFile& file : TRY(store.lab_deadlines.Due())) {
    auto expired = store.Together(Finish::kCommit,
                                  [&file](Store& within) { return ExpireLabFile(within, file); });
    if (!expired) all = std::move(expired);
  }
  return all;
}

}  // namespace sf::store
