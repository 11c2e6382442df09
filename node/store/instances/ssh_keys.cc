// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/ssh_keys.h"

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
    return events.Add(session, {.object_type = "instance",
                                .object = instance.uuid.value,
                                .message = "SSH key removed from the settings"});
  });
}

}  // namespace sf::store
