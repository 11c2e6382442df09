// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/apply_lock_store.h"

#include "node/store/access/namespace_limits.h"
#include "node/types/apply_lock.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

Result<void> Extend(Session& session, const NamespaceId& name_space, const std::string& holder) {
  // The new time always differs from the old one, so a row that matches is counted.
  const auto changed =
      TRY(session.Execute("UPDATE apply_locks SET expires_at = UNIX_TIMESTAMP(NOW(6)) + ?"
                          " WHERE namespace = ? AND holder = ?",
                          kApplyLockTime.count(), name_space, holder));
  if (changed == 1) return {};
  return Because(
      Reason::kLocked,
      Fail(Code::kConflict, "namespace {} is locked by another run of sf apply", name_space));
}

}  // namespace

Result<void> ApplyLockStore::Take(const NamespaceId& name_space, const std::string& holder) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockNamespace(session, name_space));
    TRY(
        session.Execute("INSERT INTO apply_locks (namespace, holder, expires_at) VALUES (?, ?, 0)"
                        " ON DUPLICATE KEY UPDATE"
                        " holder = IF(expires_at < UNIX_TIMESTAMP(NOW(6)), ?, holder)",
                        name_space, holder, holder));
    return Extend(session, name_space, holder);
  });
}

Result<void> ApplyLockStore::Renew(const NamespaceId& name_space, const std::string& holder) {
  return database_.Transaction<void>(
      [&](Session& session) { return Extend(session, name_space, holder); });
}

Result<void> ApplyLockStore::Release(const NamespaceId& name_space, const std::string& holder) {
  TRY(database_.Execute("DELETE FROM apply_locks WHERE namespace = ? AND holder = ?", name_space,
                        holder));
  return {};
}

}  // namespace sf::store
