// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/stop_times.h"

#include <fmt/format.h>

#include "node/store/instances/instance_store.h"

namespace sf::store {
namespace {

/// `which` is a condition on the instance `i`.
std::string ResetStatement(std::string_view which) {
  return fmt::format(
      "UPDATE instances i JOIN namespaces n ON n.name = i.namespace"
      " SET i.stop_at = IF({0}, UNIX_TIMESTAMP(NOW(6)) + n.stop_after, 0),"
      " i.releases_capacity = {0} OR {1}, i.version = i.version + 1"
      " WHERE {2} AND i.state IN ('initial', 'creating', 'created', 'error')"
      " AND ({0} OR i.releases_capacity)",
      "(n.stop_after > 0 AND i.group_uuid = '' AND i.lease = 0)", kIsReleased, which);
}

}  // namespace

void SetStopTime(Instance& instance, const NamespaceRules& rules) {
  const bool applies = rules.stop_after_s > 0 && instance.member.group.empty() && !instance.leased;
  instance.stop_at = applies ? rules.now + static_cast<double>(rules.stop_after_s) : 0;
  instance.releases_capacity = applies;
}

Result<void> ResetStopTime(Session& session, const InstanceId& id) {
  TRY(session.Execute(ResetStatement("i.uuid = ?"), id));
  return {};
}

Result<void> ResetStopTimes(Session& session, const NamespaceId& name_space) {
  TRY(session.Execute(ResetStatement("i.namespace = ?"), name_space));
  return {};
}

}  // namespace sf::store
