// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/ssh_keys.h"
#include "node/types/action.h"

namespace sf::store {

// The stored description may have fields of a newer release, which must stay.
Result<void> RecordRemainingSshKeys(Database& database, EventStore& events,
                                    const Instance& instance, const std::string& remaining) {
  return database.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(
        session.Execute("UPDATE instances SET spec = JSON_SET(spec, '$.ssh_key', NULLIF(?, '')),"
                        " version = version + 1 WHERE uuid = ? AND version = ?",
                        remaining, instance.uuid, instance.version));
    if (changed == 0)
      return Fail(Code::kNotReady, "instance {} was modified concurrently; try again",
                  instance.spec.name);
    return events.Add(session, {Action::kInstanceSshKeyRemoved, instance.uuid});
  });
}

Result<void> RecordSshKeyOnDisk(Database& database, const InstanceId& lineage,
                                const std::string& digest) {
  TRY(database.Execute(
      "INSERT IGNORE INTO added_ssh_keys (email, digest, lineage, name, data, added_at)"
      " SELECT email, digest, ?, name, data, added_at FROM added_ssh_keys"
      " WHERE lineage = '' AND digest = ?",
      lineage, digest));
  return {};
}

}  // namespace sf::store
