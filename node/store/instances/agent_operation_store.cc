// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/agent_operation_store.h"
#include "node/store/images/uncleaned_disks.h"

#include <algorithm>

#include "node/base/fixed_texts.h"
#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/store/event_store.h"
#include "node/store/key_ranges.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr double kKeptSeconds = 86400;
/// Per instance, whatever their age, so that no user can fill the database.
constexpr int kMostKept = 200;
constexpr std::string_view kUnfinished = "o.state IN ('queued', 'preflight', 'executing')";
/// Every change of the state but that to preflight has these assignments.
constexpr std::string_view kAdvance =
    "o.input = NULL, o.version = o.version + 1, o.updated_at = UNIX_TIMESTAMP(NOW(6))";
/// A smaller inline file counts with this size, which limits the rows of a namespace.
constexpr std::size_t kLeastInlineBytes = 4096;
/// Releases 0.5.0 and 0.6.0 stored this as the blob of commands that have none.
constexpr std::string_view kPlaceholderBlob = "(this operation needs a newer node)";

Result<AgentOperation> ReadOperation(const Row& row, std::size_t first_column = 0) {
  AgentOperation operation = TRY(ReadRecord<AgentOperation>(row, first_column));
  for (json& command : operation.commands) {
    if (TextAt(command, "blob_uuid") == kPlaceholderBlob) command.erase("blob_uuid");
  }
  return operation;
}

std::unexpected<Error> HasEnded(const AgentOperationId& id) {
  return Fail(Code::kConflict, "agent operation {} has already finished", id);
}

NewEvent EventOf(Action action, const AgentOperation& operation, json extra = json::object()) {
  json names = json::array();
  for (const json& command : operation.commands) names.push_back(command.value("command", ""));
  extra.update({{"agentoperation", operation.uuid.value}, {"commands", std::move(names)}});
  if (const std::string program = ProgramOf(operation); !program.empty())
    extra["program"] = program;
  for (const json& command : operation.commands) {
    if (command.contains("purpose")) extra["purpose"] = command["purpose"];
    if (command.contains("password_hash")) extra["purpose"] = "password";
  }
  return {action, operation.instance, std::move(extra)};
}

Result<void> ForgetOldest(Session& session, const InstanceId& instance) {
  const auto last =
      TRY(session.Query("SELECT position FROM agent_operations WHERE instance_uuid = ?"
                        " ORDER BY position DESC LIMIT 1 OFFSET ?",
                        instance, kMostKept - 1));
  if (last.empty()) return {};
  TRY(
      session.Execute("DELETE o, r FROM agent_operations o"
                      " LEFT JOIN agent_operation_blobs r ON r.operation_uuid = o.uuid"
                      " WHERE o.instance_uuid = ? AND o.position <= ?"
                      " AND o.state IN ('complete', 'error', 'deleted')",
                      instance, last[0].Integer(0)));
  return {};
}

/// Returns the instance's namespace. Its row is the lock of its operations, so a deleted instance
/// gets no new ones.
Result<NamespaceId> LockReadyInstance(Session& session, const InstanceId& instance) {
  TRY(LockRow(session, kInstanceRows, instance));
  const auto rows = TRY(session.Query(
      "SELECT state, agent_state, namespace FROM instances WHERE uuid = ?", instance));
  if (rows.empty()) return Fail(Code::kNotFound, "instance {} not found", instance);
  if (rows[0].Text(0) != "created" || !rows[0].Text(1).starts_with(kAgentReady)) {
    return Fail(Code::kInvalid, "instance {} is {}, and its agent {}", instance, rows[0].Text(0),
                rows[0].Text(1));
  }
  return NamespaceId(rows[0].Text(2));
}

Result<void> MakeRoomForOperation(Session& session, const InstanceId& instance) {
  const auto counts = TRY(session.Query(
      fmt::format("SELECT COUNT(*), SUM({}) FROM agent_operations o WHERE o.instance_uuid = ?",
                  kUnfinished),
      instance));
  if (counts.at(0).Integer(1) >= AgentOperationStore::kMostUnfinished) {
    return Fail(Code::kNoCapacity,
                "instance {} has reached the limit of {} pending agent operations", instance,
                AgentOperationStore::kMostUnfinished);
  }
  return counts[0].Integer(0) < kMostKept ? Result<void>() : ForgetOldest(session, instance);
}

// Operations that end at the same moment do not see each other, so each may add one file too many.
Result<void> KeepInlineFile(Session& session, const AgentOperation& operation,
                            std::string_view content) {
  const std::size_t bytes = std::max(content.size(), kLeastInlineBytes);
  const auto added = TRY(session.Execute(
      "INSERT INTO agent_inline_files (operation_uuid, namespace, bytes, expires_at, content)"
      " SELECT ?, ?, ?, UNIX_TIMESTAMP(NOW(6)) + ?, ? FROM (SELECT COALESCE(SUM(bytes), 0) AS bytes"
      " FROM agent_inline_files WHERE namespace = ? AND expires_at > UNIX_TIMESTAMP(NOW(6))) kept"
      " WHERE kept.bytes <= ?",
      operation.uuid, operation.name_space, bytes, AgentOperationStore::kInlineSeconds,
      EncodeBase64(content), operation.name_space,
      AgentOperationStore::kInlineBytesOfNamespace - bytes));
  if (added > 0) return {};
  return Fail(Code::kNoCapacity, "namespace {} has too many inline files", operation.name_space);
}

Result<void> KeepBlob(Session& session, const AgentOperationId& id, const BlobId& blob) {
  // The lock prevents its removal until the reference to it is committed.
  TRY(LockRow(session, kBlobRows, blob));
  const auto rows = TRY(session.Query("SELECT size FROM blobs WHERE uuid = ?", blob));
  if (rows.empty()) return Fail(Code::kNotFound, "blob {} not found", blob);
  TRY(session.Execute(
      "INSERT IGNORE INTO agent_operation_blobs (operation_uuid, blob_uuid, namespace, bytes)"
      " SELECT uuid, ?, namespace, ? FROM agent_operations WHERE uuid = ?",
      blob, rows[0].Integer(0), id));
  return {};
}

}  // namespace

Result<AgentOperation> AgentOperationStore::Create(const InstanceId& instance, const json& commands,
                                                   std::string_view input) {
  AgentOperation made;
  made.uuid = AgentOperationId(MakeUuid());
  made.instance = instance;
  made.commands = commands;
  made.version = 1;
  TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
    made.name_space = TRY(LockReadyInstance(session, instance));
    TRY(MakeRoomForOperation(session, instance));
    TRY(InsertAgentOperation(session, made, input));
    TRY(NoteIfGivesAccess(session, instance, commands));
    for (const BlobId& blob : BlobsToPut(commands)) TRY(KeepBlob(session, made.uuid, blob));
    return events_.Add(session, EventOf(Action::kAgentRequested, made));
  }));
  return made;
}

Result<std::vector<AgentOperation>> AgentOperationStore::Select(std::string_view where,
                                                                const std::string& value) const {
  std::vector<AgentOperation> found;
  for (const Row& row :
       TRY(database_.Query(fmt::format("SELECT {} FROM agent_operations o {} ORDER BY o.position",
                                       ColumnsOf<AgentOperation>("o"), where),
                           value))) {
    found.push_back(TRY(ReadOperation(row)));
  }
  return found;
}

Result<AgentOperation> AgentOperationStore::Find(const AgentOperationId& id) const {
  const auto rows = TRY(database_.Query(
      fmt::format("SELECT f.content, {} FROM agent_operations o LEFT JOIN agent_inline_files f"
                  " ON f.operation_uuid = o.uuid AND f.expires_at > UNIX_TIMESTAMP(NOW(6))"
                  " WHERE o.uuid = ?",
                  ColumnsOf<AgentOperation>("o")),
      id));
  if (rows.empty()) return sf::Fail(Code::kNotFound, "agent operation {} not found", id);
  AgentOperation operation = TRY(ReadOperation(rows[0], 1));
  if (!ReadsInline(operation) || !operation.results.contains("0")) return operation;
  json& result = operation.results["0"];
  if (!rows[0].IsNull(0)) {
    result["content"] = rows[0].Text(0);
  } else if (!result.contains("content_blob")) {
    result["content_expired"] = true;
  }
  return operation;
}

Result<std::vector<AgentOperation>> AgentOperationStore::List(const InstanceId& instance,
                                                              bool all) const {
  return Select(
      fmt::format("WHERE o.instance_uuid = ? AND {}", all ? "o.state <> 'deleted'" : kUnfinished),
      instance.value);
}

// Few operations are unfinished, but a busy server's statistics may suggest to begin with the
// node's instances, which include the deleted ones.
Result<std::vector<AgentOperation>> AgentOperationStore::NextOn(const NodeId& node) const {
  return Select(
      fmt::format("JOIN (SELECT MIN(o.position) AS position"
                  " FROM agent_operations o FORCE INDEX (by_state)"
                  " STRAIGHT_JOIN instances i ON i.uuid = o.instance_uuid WHERE i.node = ? AND {}"
                  " GROUP BY o.instance_uuid) next ON next.position = o.position",
                  kUnfinished),
      node.value);
}

Result<std::set<AgentOperationId>> AgentOperationStore::Unfinished() const {
  const auto rows = TRY(
      database_.Query(fmt::format("SELECT o.uuid FROM agent_operations o WHERE {}", kUnfinished)));
  std::set<AgentOperationId> found;
  for (const Row& row : rows) found.emplace(row.Text(0));
  return found;
}

Result<void> AgentOperationStore::BeginPreflight(const AgentOperationId& id) {
  const auto changed = TRY(database_.Execute(
      "UPDATE agent_operations SET state = 'preflight', version = version + 1,"
      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ? AND state IN ('queued', 'preflight')",
      id));
  if (changed == 0) return HasEnded(id);
  return {};
}

Result<std::string> AgentOperationStore::Input(const AgentOperationId& id) const {
  const auto rows = TRY(database_.Query(
      "SELECT input FROM agent_operations WHERE uuid = ? AND input IS NOT NULL", id));
  if (rows.empty()) return HasEnded(id);
  return DecodeBase64(rows[0].Text(0));
}

Result<void> AgentOperationStore::Claim(const AgentOperationId& id) {
  const auto changed =
      TRY(database_.Execute(fmt::format("UPDATE agent_operations o SET o.state = 'executing', {}"
                                        " WHERE o.uuid = ? AND o.state IN ('queued', 'preflight')",
                                        kAdvance),
                            id));
  if (changed == 0) return HasEnded(id);
  return {};
}

Result<void> AgentOperationStore::Complete(const AgentOperation& operation, const json& results,
                                           const std::vector<BlobId>& blobs, double seconds,
                                           const std::optional<std::string>& inline_file) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        fmt::format("UPDATE agent_operations o SET o.state = 'complete', o.results = ?, {}"
                    " WHERE o.uuid = ? AND o.state = 'executing'",
                    kAdvance),
        results.dump(-1, ' ', false, json::error_handler_t::replace), operation.uuid));
    if (changed == 0) return HasEnded(operation.uuid);
    if (inline_file) TRY(KeepInlineFile(session, operation, *inline_file));
    for (const BlobId& blob : blobs) TRY(KeepBlob(session, operation.uuid, blob));
    NewEvent event = EventOf(Action::kAgentCompleted, operation);
    if (const std::string hash = PasswordSetBy(operation, results); !hash.empty()) {
      TRY(session.Execute(
          "UPDATE instances SET spec = JSON_SET(spec, '$.password_hash', ?), version = version + 1"
          " WHERE uuid = ?",
          hash, operation.instance));
      event.extra["new_password"] = true;
    }
    event.duration_s = seconds;
    return events_.Add(session, event);
  });
}

Result<void> AgentOperationStore::Fail(const AgentOperation& operation,
                                       const std::string& message) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        fmt::format("UPDATE agent_operations o SET o.state = 'error', o.error_message = ?, {}"
                    " WHERE o.uuid = ? AND {}",
                    kAdvance, kUnfinished),
        Storable(message), operation.uuid));
    if (changed == 0) return {};
    return events_.Add(session, EventOf(Action::kAgentFailed, operation, {{"error", message}}));
  });
}

Result<void> AgentOperationStore::Delete(const AgentOperationId& id) {
  TRY(database_.Execute(fmt::format("UPDATE agent_operations o SET o.state = 'deleted', {}"
                                    " WHERE o.uuid = ? AND o.state <> 'deleted'",
                                    kAdvance),
                        id));
  TRY(database_.Execute("DELETE FROM agent_inline_files WHERE operation_uuid = ?", id));
  return {};
}

Result<std::int64_t> AgentOperationStore::Reap(int limit) {
  TRY(database_.Execute(
      fmt::format("UPDATE agent_operations o SET o.state = 'error',"
                  " o.error_message = 'its instance''s node did not come to it', {}"
                  " WHERE {} AND o.created_at < UNIX_TIMESTAMP(NOW(6)) - ?",
                  kAdvance, kUnfinished),
      kKeptSeconds));
  const auto removed =
      TRY(database_.Execute("DELETE FROM agent_operations"
                            " WHERE state IN ('complete', 'error', 'deleted')"
                            " AND updated_at < UNIX_TIMESTAMP(NOW(6)) - ? LIMIT ?",
                            kKeptSeconds, limit));
  if (removed == limit) return removed;  // One search after the last batch is enough.
  const auto release_files = [&](const std::string& after,
                                 const std::string& last) -> Result<bool> {
    TRY(database_.Execute(
        "DELETE r FROM agent_operation_blobs r"
        " LEFT JOIN agent_operations o ON o.uuid = r.operation_uuid"
        " WHERE r.operation_uuid > ? AND r.operation_uuid <= ? AND o.uuid IS NULL",
        after, last));
    return true;
  };
  TRY(ForEachKeyRange(database_, "agent_operation_blobs", "operation_uuid", release_files));
  return removed;
}

Result<std::int64_t> AgentOperationStore::ReapInlineFiles(int limit) {
  return database_.Execute(
      "DELETE FROM agent_inline_files WHERE expires_at <= UNIX_TIMESTAMP(NOW(6)) LIMIT ?", limit);
}

Result<std::int64_t> AgentOperationStore::CountOlderFiles(int limit) {
  return database_.Execute(
      "UPDATE agent_operation_blobs r SET r.namespace ="
      " COALESCE((SELECT o.namespace FROM agent_operations o WHERE o.uuid = r.operation_uuid), ''),"
      " r.bytes = (SELECT b.size FROM blobs b WHERE b.uuid = r.blob_uuid)"
      " WHERE r.namespace IS NULL LIMIT ?",
      limit);
}

Result<void> InsertAgentOperation(Session& session, const AgentOperation& operation,
                                  std::string_view input) {
  TRY(session.Execute(
      "INSERT INTO agent_operations (uuid, namespace, instance_uuid, state, commands, input,"
      " results, error_message, created_at, updated_at) VALUES (?, ?, ?, 'queued', ?, ?, '{}', '',"
      " UNIX_TIMESTAMP(NOW(6)), UNIX_TIMESTAMP(NOW(6)))",
      operation.uuid, operation.name_space, operation.instance, operation.commands.dump(),
      input.empty() ? Parameter(nullptr) : Parameter(EncodeBase64(input))));
  return {};
}

Result<void> EndAgentOperations(Session& session, const InstanceId& instance,
                                std::string_view message) {
  TRY(session.Execute(
      fmt::format("UPDATE agent_operations o SET o.state = 'error', o.error_message = ?, {}"
                  " WHERE o.instance_uuid = ? AND {}",
                  kAdvance, kUnfinished),
      message, instance));
  return {};
}

}  // namespace sf::store
