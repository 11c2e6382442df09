// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/disk_names.h"

#include <utility>

#include "node/model/machine.h"
#include "node/store/nodes/upgrade.h"
#include "node/types/error.h"

namespace sf::reconcile {

Result<void> SettleDiskNames(store::Store& store, Instance& instance, bool has_new_cd) {
  if (has_new_cd) {
    TRY(NameDisks(instance));
    TRY(store.instances.RecordDevices(instance));
  }
  if (GuestIdOf(instance) != instance.uuid) return {};
  Instance renamed = instance;
  if (!TRY(NameDisksAsInGuest(renamed))) return {};
  // The previous release always names by position, so it would copy the wrong disks.
  auto upgraded = store.database.Transaction<void>(store::CheckAllUpgraded);
  if (!upgraded && upgraded.error().reason == Reason::kUpgradeNeeded) return {};
  TRY(std::move(upgraded));
  TRY(store.instances.RecordDevices(renamed));
  instance.disks = std::move(renamed.disks);
  return {};
}

}  // namespace sf::reconcile
