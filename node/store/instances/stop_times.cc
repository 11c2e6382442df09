// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/stop_times.h"

#include <fmt/format.h>

#include "node/store/instances/instance_store.h"

namespace sf::store {

void SetStopTime(Instance& instance, const NamespaceRules& rules) {
  const bool applies = rules.stop_after_s > 0 && instance.member.group.empty() && !instance.leased;
  instance.stop_at = applies ? rules.now + static_cast<double>(rules.stop_after_s) : 0;
  instance.releases_capacity = applies;
}

std::string StopTimeAssignments() {
  return fmt::format(
      "stop_at = COALESCE(UNIX_TIMESTAMP(NOW(6)) + (SELECT n.stop_after FROM namespaces n WHERE"
      " n.name = i.namespace AND n.stop_after > 0 AND i.group_uuid = '' AND i.lease = 0), 0),"
      " releases_capacity = i.stop_at > 0 OR {}",
      kIsReleased);
}

Result<void> ResetStopTimes(Session& session, const NamespaceId& name_space) {
  TRY(session.Execute(
      fmt::format("UPDATE instances i SET {}, version = version + 1 WHERE namespace = ?"
                  " AND state IN ('initial', 'creating', 'created', 'error')"
                  " AND group_uuid = '' AND (lease = 0 OR releases_capacity)",
                  StopTimeAssignments()),
      name_space));
  return {};
}

}  // namespace sf::store
