// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/lifetime.h"

#include <fmt/chrono.h>

namespace sf::control {

Result<Instance> SetDeadline(Context& context, const InstanceId& id, std::int64_t seconds) {
  const auto set = [&](Context& within) -> Result<Instance> {
    TRY(within.store.instances.DeleteAfter(id, seconds));
    Instance instance = TRY(within.store.instances.Find(id));
    const auto& lab = instance.lab_deadline;
    if (!lab || (seconds > 0 && instance.delete_at <= lab->at)) return instance;
    return Fail(
        Code::kConflict,
        "instance {} is deleted with the lab file {} at {:%Y-%m-%d %H:%M:%S} UTC; to keep it "
        "longer, change delete_after at the top of that file, and run sf apply",
        instance.spec.name, lab->file, fmt::gmtime(static_cast<std::time_t>(lab->at)));
  };
  return Together<Instance>(context, store::Finish::kCommit, set);
}

Result<void> RenewLease(Context& context, const InstanceId& id) {
  return context.store.instances.RenewLease(id);
}

}  // namespace sf::control
