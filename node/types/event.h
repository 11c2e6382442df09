// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/metadata.h"

namespace sf {

struct EventQuery {
  std::optional<std::string> event_type = {};
  std::int64_t limit = 100;
  std::optional<std::int64_t> before = {};
};

void ListApiFields(EventQuery& request, auto field) {
  field("event_type", request.event_type, {.about = "audit, mutate, status, usage, …"});
  field("limit", request.limit, {.about = "Maximum number of events", .least = 1, .most = 10'000});
  field("before", request.before,
        {.about = "The id of the last event of the previous page", .least = 0});
}

struct AllEventsQuery : EventQuery {
  std::optional<std::string> name = {};
  std::optional<std::string> name_space = {};
  std::optional<std::int64_t> since = {};
  std::optional<std::int64_t> until = {};
  std::optional<std::string> by = {};
  std::optional<std::string> after = {};
  bool children = false;
};

void ListApiFields(AllEventsQuery& request, auto field) {
  ListApiFields(static_cast<EventQuery&>(request), field);
  field(
      "name", request.name,
      {.about = "Only events of objects with this name, NAMESPACE/NAME or UUID", .is_name = true});
  field("namespace", request.name_space,
        {.about = "Only events in this namespace", .is_name = true});
  field("children", request.children, {.about = "Include the children of the namespace"});
  field("since", request.since, {.about = "Seconds since the epoch", .least = 0});
  field("until", request.until, {.about = "Seconds since the epoch, exclusive", .least = 0});
  field("by", request.by,
        {.about = "Only events caused by this NAMESPACE, KEY, NAMESPACE/KEY, email address, or "
                  "part of the cluster, such as timer",
         .is_name = true});
  field("after", request.after,
        {.about = "Follow new events: now, or the cursor of the last response. The response is "
                  "then an EventPage, and wait delays it until it has an event.",
         .keeps_empty_text = true});
}

/// Describes EventView::action, with a list of all actions.
std::string_view AboutActions();

struct EventView {
  static constexpr std::string_view kSchema = "Event";
  static constexpr std::string_view kExample =
      R"({"id": 7, "object_type": "instance", "object": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11",
          "name": "web1", "namespace": "team1", "by": {"part": "reconciler"},
          "timestamp": 1700000000.25, "type": "audit", "fqdn": "n1",
          "action": "instance.created", "message": "instance created"})";

  double timestamp = 0;
  std::string type = {};
  std::string fqdn = {};
  std::optional<double> duration = {};
  std::string message = {};
  nlohmann::json extra = nlohmann::json::object();
  std::int64_t id = 0;
  std::string object_type = {};
  std::string object = {};
  std::string name = {};
  std::string name_space = {};
  nlohmann::json by = nlohmann::json::object();
  std::optional<std::string> action = {};
};

void ListApiFields(EventView& view, auto field) {
  field("timestamp", view.timestamp, {});
  field("type", view.type, {});
  field("fqdn", view.fqdn, {.about = "The node where it happened"});
  field("duration", view.duration, {.about = "In seconds"});
  field("action", view.action, {.about = AboutActions()});
  field("message", view.message, {.about = "For people. Its wording may change."});
  field("extra", view.extra, {}, DescribedAs<JsonObject>());
  field("id", view.id, {});
  field("object_type", view.object_type, {});
  field("object", view.object, {.about = "Its UUID or name"});
  field("name", view.name, {});
  field("namespace", view.name_space, {});
  field("by", view.by,
        {.about = "Who acted: namespace, key and address; or part, which is a cluster component or "
                  "root on a node. Empty in events from release 0.1.0."},
        DescribedAs<std::map<std::string, std::string>>());
}

/// The response to GET /events with `after`.
struct EventPage {
  static constexpr std::string_view kSchema = "EventPage";
  static constexpr std::string_view kExample = R"({"cursor": "60a24181e4000"})";

  std::vector<EventView> events = {};
  std::string cursor = {};
  bool more = false;
};

void ListApiFields(EventPage& page, auto field) {
  field("events", page.events, {.about = "Oldest first"});
  field("cursor", page.cursor, {.about = "Pass it as `after` in the next request, to any node"});
  field("more", page.more, {.about = "Whether the next request may find more events at once"});
}

/// The value of `after` that starts to follow.
inline constexpr char kAfterNow[] = "now";

/// EventView::by has some of these fields.
struct ActorView {
  std::string part = {};
  std::string name_space = {};
  std::string key = {};
  std::string address = {};
};

void ListApiFields(ActorView& view, auto field) {
  field("part", view.part, {});
  field("namespace", view.name_space, {});
  field("key", view.key, {});
  field("address", view.address, {});
}

/// This is EventView::extra for the type "resources".
struct ResourcesExtra {
  std::int64_t cpus_limit = 0;
  std::int64_t cpus_used = 0;
  std::int64_t memory_mb_limit = 0;
  std::int64_t memory_mb_used = 0;
  std::int64_t disk_gb_limit = 0;
  std::int64_t disk_gb_used = 0;
};

void ListApiFields(ResourcesExtra& view, auto field) {
  field("cpus_limit", view.cpus_limit, {});
  field("cpus_used", view.cpus_used, {});
  field("memory_mb_limit", view.memory_mb_limit, {});
  field("memory_mb_used", view.memory_mb_used, {});
  field("disk_gb_limit", view.disk_gb_limit, {});
  field("disk_gb_used", view.disk_gb_used, {});
}

/// This is EventView::extra if the node has found a problem that the owner should fix.
struct WarningExtra {
  std::string warning = {};
};

void ListApiFields(WarningExtra& view, auto field) { field("warning", view.warning, {}); }

/// This is EventView::extra if guests have asked for names that their network may not reach.
struct RefusalExtra {
  std::vector<std::string> refused_names = {};
};

void ListApiFields(RefusalExtra& view, auto field) {
  field("refused_names", view.refused_names, {});
}

}  // namespace sf
