// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/lifetime.h"

#include "node/control/instances/instance_create.h"
#include "node/store/features.h"

namespace sf::control {

Result<Instance> SetDeadline(Context& context, const InstanceId& id, std::int64_t seconds) {
  if (seconds > 0) TRY(context.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(context.store.instances.DeleteAfter(id, seconds));
  return context.store.instances.Find(id);
}

Result<void> RenewLease(Context& context, const InstanceId& id) {
  return context.store.instances.RenewLease(id);
}

Result<void> AdmitPowerCall(Context& context, const Instance& instance, bool switches_on) {
  const bool revives = switches_on && instance.state == InstanceState::kError &&
                       instance.was_built() && !instance.lost_from;
  return revives ? context.store.instances.Revive(instance) : CheckIsCreated(instance);
}

}  // namespace sf::control
