// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/instance_names.h"

#include "node/types/error.h"

namespace sf::store {
namespace {

Result<void> CheckNoNamesake(Session& session, const NamespaceId& owner, const std::string& name,
                             const InstanceId& besides, std::string_view lock) {
  const auto rows = TRY(session.Query(
      fmt::format("(SELECT 1 FROM instances FORCE INDEX (by_name) WHERE namespace = ? AND name = ?"
                  " AND uuid <> ? AND state NOT IN ('delete-wait', 'deleted') LIMIT 1 {})"
                  " UNION ALL (SELECT 1 FROM reservations WHERE namespace = ? AND name = ?)",
                  lock),
      owner, name, besides, owner, name));
  if (rows.empty()) return {};
  return Because(Reason::kNameInUse,
                 InField("name", Fail(Code::kConflict,
                                      "instance {} already exists; choose another name", name)));
}

}  // namespace

Result<void> CheckNameIsFree(Session& session, const NamespaceId& owner, const std::string& name) {
  return CheckNoNamesake(session, owner, name, InstanceId(), "");
}

Result<void> ClaimName(Session& session, const NamespaceId& owner, const std::string& name,
                       const InstanceId& holder) {
  // A name has no row of its own, so its rivals write that of its hash, as in LockRow().
  constexpr int kBuckets = 4096;
  if (!session.rehearses()) {
    TRY(session.Execute(
        "INSERT INTO name_locks (bucket, lock_count) VALUES (CRC32(CONCAT(?, '/', ?)) MOD ?, 1)"
        " ON DUPLICATE KEY UPDATE lock_count = lock_count + 1",
        owner, name, kBuckets));
  }
  return CheckNoNamesake(session, owner, name, holder, "LOCK IN SHARE MODE");
}

}  // namespace sf::store
