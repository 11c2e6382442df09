// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/disk_names.h"

#include <utility>

#include "node/model/machine.h"

namespace sf::reconcile {

Result<void> SettleDiskNames(store::Store& store, Instance& instance, bool has_new_cd) {
  if (has_new_cd) {
    TRY(NameDisks(instance));
    TRY(store.instances.RecordDevices(instance));
  }
  if (GuestIdOf(instance) != instance.uuid) return {};
  Instance renamed = instance;
  if (!TRY(NameDisksAsInGuest(renamed))) return {};
  TRY(store.instances.RecordDevices(renamed));
  instance.disks = std::move(renamed.disks);
  return {};
}

}  // namespace sf::reconcile
