// SPDX-License-Identifier: Apache-2.0
#include "node/store/event_store.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/periodic_job.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/store/nodes/node_store.h"
#include "node/store/select.h"
#include "node/types/action.h"

namespace sf::store {

using nlohmann::json;
using std::string_view_literals::operator""sv;

namespace {

constexpr std::size_t kMaxUncompressedBytes = 2048;
constexpr std::int64_t kTrimBatch = 2000;

std::string PresentActor() {
  const Actor& by = ActorScope::Current();
  if (!by.part.empty()) return JsonText({{"part", by.part}});
  return JsonText({{"namespace", by.name_space}, {"key", by.key}, {"address", by.address}});
}

json ScalarsOf(const json& object) {
  json scalars = json::object();
  for (const auto& [name, value] : object.items()) {
    if (value.is_primitive()) scalars[name] = value;
  }
  return scalars;
}

/// The texts in `extra` need the same care as the message that quotes them.
json StorableExtra(json extra) {
  for (json& value : extra) {
    if (value.is_string()) value = Storable(value.get_ref<const std::string&>());
  }
  return extra;
}

std::string StorableMessage(const NewEvent& event) {
  return Storable(MessageOf(event.action, StorableExtra(event.extra)));
}

/// Returns whether more events may have to go. It counts only up to `most`, because counting all
/// can take longer than a statement may.
Result<bool> TrimBatch(Database& database, const std::string& name_space, std::int64_t most) {
  constexpr std::string_view kIsNoLogin = "COALESCE(action, '') NOT LIKE 'login.%'";
  const auto first_beyond = [&](std::string_view counted) {
    return database.Query(
        fmt::format("SELECT id FROM events FORCE INDEX (by_namespace) WHERE namespace = ? AND {}"
                    " ORDER BY namespace_born DESC, id DESC LIMIT 1 OFFSET ?",
                    counted),
        name_space, most);
  };
  if (TRY(first_beyond("TRUE")).empty()) return false;  // This reads only the index.
  std::int64_t removed = 0;
  for (const std::string_view kind :
       {"action = 'login.succeeded'"sv, "action = 'login.failed'"sv, kIsNoLogin}) {
    const auto of_itself = TRY(database.Execute(
        fmt::format("DELETE e FROM events e JOIN (SELECT id FROM events FORCE INDEX (by_object)"
                    " WHERE object_type = 'namespace' AND object = ? AND {} ORDER BY id DESC LIMIT "
                    "? OFFSET ?) old"
                    " USING (id)",
                    kind),
        name_space, kTrimBatch, most));
    removed = std::max(removed, of_itself);
  }
  for (const Row& newest : TRY(first_beyond(kIsNoLogin))) {
    const auto of_objects = TRY(database.Execute(
        "DELETE e FROM events e JOIN (SELECT id FROM events FORCE INDEX (by_namespace)"
        " WHERE namespace = ? AND id <= ? AND object_type <> 'namespace' LIMIT ?) old USING (id)",
        name_space, newest.Integer(0), kTrimBatch));
    removed = std::max(removed, of_objects);
  }
  return removed == kTrimBatch;
}

/// Limits the IDs by the times of `filter`, so that a list does not scan the events of other times.
/// Returns false if there is no event.
Result<bool> LimitIds(Database& database, const EventFilter& filter, Where& where) {
  const auto limit = [&](std::string_view select, std::optional<std::int64_t> time,
                         std::string_view condition) -> Result<bool> {
    if (!time) return true;
    const Row bound = TRY(database.Query(select, *time)).at(0);
    where.And(condition, std::optional(bound.Integer(0)));
    return !bound.IsNull(0);
  };
  if (!TRY(limit("SELECT MIN(id) FROM (SELECT id FROM events WHERE timestamp >= ?"
                 " ORDER BY timestamp LIMIT 100) e",
                 filter.since, "id >= ?")))
    return false;
  return limit(
      "SELECT MAX(id) FROM (SELECT id FROM events WHERE timestamp < ?"
      " ORDER BY timestamp DESC LIMIT 100) e",
      filter.until, "id <= ?");
}

void LimitActors(const std::vector<ActorFilter>& actors, Where& where) {
  std::string any = "FALSE";
  for (const ActorFilter& actor : actors) {
    Where one;
    one.AndIn("JSON_UNQUOTE(JSON_EXTRACT(actor, '$.namespace'))", actor.name_spaces);
    one.And("JSON_UNQUOTE(JSON_EXTRACT(actor, '$.key')) = ?", actor.key);
    one.And("JSON_UNQUOTE(JSON_EXTRACT(actor, '$.address')) = ?", actor.address);
    one.And("JSON_UNQUOTE(JSON_EXTRACT(actor, '$.part')) = ?", actor.part);
    any += " OR " + one.sql;
    where.values.append_range(one.values);
  }
  where.And("(" + any + ")");
}

}  // namespace

Result<void> EventStore::Add(const NewEvent& event) {
  return database_.OnOneConnection<void>(
      [&](Session& session) -> Result<void> { return Add(session, event); });
}

Result<void> EventStore::Add(Session& session, const NewEvent& event) {
  // For each type of object: a query for its namespace and name.
  static const std::map<std::string, std::string> kOwners = {
      {"instance", "namespace, name FROM instances WHERE uuid = ?"},
      {"interface",
       "i.namespace, i.name FROM interfaces f JOIN instances i ON i.uuid = f.instance_uuid WHERE "
       "f.uuid = ?"},
      {"group", "namespace, name FROM instance_groups WHERE uuid = ?"},
      {"network", "namespace, name FROM networks WHERE uuid = ?"},
      {"artifact",
       "namespace, SUBSTRING_INDEX(SUBSTRING_INDEX(source_url, '?', 1), '/', -1) AS name FROM "
       "artifacts WHERE uuid = ?"},
      {"namespace", "name AS namespace, name FROM namespaces WHERE name = ?"},
      {"node", "'' AS namespace, name FROM nodes WHERE name = ?"}};
  const ActionSpec& action = SpecOf(event.action);
  json extra = StorableExtra(event.extra);
  if (!RequestScope::Id().empty()) extra["request_id"] = RequestScope::Id();
  // The reasons for a placement repeat each node many times.
  std::string plain = JsonText(extra);
  Parameter to_compress = nullptr;
  if (plain.size() > kMaxUncompressedBytes)
    to_compress = std::exchange(plain, JsonText(ScalarsOf(extra)));
  TRY(session.Execute(
      fmt::format(
          "INSERT INTO events (object_type, object, timestamp, action, type, node, duration,"
          " message, extra, compressed_extra, actor, namespace, namespace_born, name)"
          " SELECT ?, ?, UNIX_TIMESTAMP(NOW(6)), ?, ?, ?, ?, ?, ?,"
          " COMPRESS(?), ?, COALESCE(n.name, ''), n.born,"
          " COALESCE(LEFT(o.name, 255), '') FROM (SELECT 1) one LEFT JOIN (SELECT {}) o ON TRUE"
          " LEFT JOIN namespaces n ON n.name = o.namespace",
          kOwners.at(event.object.type)),
      event.object.type, event.object.key, action.name, action.type, self_,
      event.duration_s ? Parameter(*event.duration_s) : Parameter(nullptr), StorableMessage(event),
      plain, to_compress, PresentActor(), event.object.key));
  return {};
}

// The key is named, because the optimiser would often scan all events by their id instead.
Result<std::vector<Event>> EventStore::List(const EventFilter& filter) const {
  Where where;
  const char* key = filter.type ? "by_type_alone" : "PRIMARY";
  if (filter.name_space) {
    key = filter.type ? "by_namespace_type" : "by_namespace";
    where.And("namespace = ?", filter.name_space);
  }
  // An administrator's follower also gets the end of a namespace whose name is in use again.
  if (filter.name_space && !(filter.window && filter.also_deleted)) {
    const auto born = TRY(database_.Query(
        filter.also_deleted
            ? "SELECT CAST(MAX(namespace_born) AS CHAR) FROM events WHERE namespace = ?"
            : "SELECT CAST(MAX(born) AS CHAR) FROM namespaces WHERE name = ?",
        *filter.name_space));
    if (born.at(0).IsNull(0)) return std::vector<Event>();
    where.And("namespace_born = CAST(? AS DATETIME(6))", std::optional(born[0].Text(0)));
  }
  if (filter.name && IsUuid(*filter.name)) {
    key = "by_object";
    where.And(
        "object_type IN ('instance', 'interface', 'group', 'network', 'artifact') AND object = ?",
        filter.name);
  } else if (filter.name) {
    key = "by_name";
    where.And("name = ?", filter.name);
  }
  if (filter.object) key = filter.type ? "by_type" : "by_object";
  if (filter.window) {
    key = "by_position";
    where.And("position > ?", std::optional(filter.window->after));
    where.And("position <= ?", std::optional(filter.window->last));
  } else if (!TRY(LimitIds(database_, filter, where))) {
    return std::vector<Event>();
  }
  where.And("object_type = ?", filter.object_type);
  where.And("object = ?", filter.object);
  where.And("type = ?", filter.type);
  where.And("timestamp >= ?", filter.since);
  where.And("timestamp < ?", filter.until);
  where.And("id < ?", filter.before);
  if (!filter.by.empty()) LimitActors(filter.by, where);
  where.values.emplace_back(filter.limit);
  return SelectRecords<Event>(database_, "e",
                              fmt::format("events e FORCE INDEX ({}) WHERE {} ORDER BY {} LIMIT ?",
                                          key, where.sql, filter.window ? "position" : "id DESC"),
                              where.values);
}

// Counting takes long, so it waits until some events have been added.
Result<void> EventStore::Trim(std::int64_t most) {
  constexpr std::int64_t kMostBatches = 100;
  const std::int64_t last = TRY(database_.Query("SELECT MAX(id) FROM events")).at(0).Integer(0);
  if (std::abs(last - trimmed_at_) <= most / 20) return {};
  std::int64_t batches = 0;
  for (const Row& row :
       TRY(database_.Query("SELECT DISTINCT namespace FROM events WHERE namespace <> ''"))) {
    PeriodicJob::NoteProgress();
    while (TRY(TrimBatch(database_, row.Text(0), most))) {
      if (++batches == kMostBatches) return {};
    }
  }
  trimmed_at_ = last;
  return {};
}

Result<std::int64_t> EventStore::Prune(double age_s, int limit) {
  return database_.Execute(
      "DELETE FROM events WHERE timestamp < UNIX_TIMESTAMP(NOW(6)) - ?"
      " ORDER BY timestamp LIMIT ?",
      age_s, limit);
}

Result<bool> WasJustAdded(Session& session, const NewEvent& event, double age_s) {
  const auto rows = TRY(session.Query(
      "SELECT timestamp > UNIX_TIMESTAMP(NOW(6)) - ? FROM events FORCE INDEX (by_object)"
      " WHERE object_type = ? AND object = ? AND message = ? AND actor = ? ORDER BY id DESC LIMIT "
      "1",
      age_s, event.object.type, event.object.key, StorableMessage(event), PresentActor()));
  return !rows.empty() && rows[0].Integer(0) != 0;
}

std::string Storable(std::string_view message) {
  using nlohmann::json;
  constexpr std::size_t kMaxBytes = 16384;  // Three times that, if all is replaced, fits in a TEXT.
  const json text = WithoutQueries(message).substr(0, kMaxBytes);
  return json::parse(text.dump(-1, ' ', false, json::error_handler_t::replace));
}

}  // namespace sf::store
