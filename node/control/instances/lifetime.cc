// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/lifetime.h"

namespace sf::control {

Result<Instance> SetDeadline(Context& context, const InstanceId& id, std::int64_t seconds) {
  TRY(context.store.instances.DeleteAfter(id, seconds));
  return context.store.instances.Find(id);
}

Result<void> RenewLease(Context& context, const InstanceId& id) {
  return context.store.instances.RenewLease(id);
}

}  // namespace sf::control
