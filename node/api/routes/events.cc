// SPDX-License-Identifier: Apache-2.0
// These routes serve /events, and the events of single objects.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "node/api/api.h"
#include "node/api/event_cursor.h"
#include "node/api/resources.h"
#include "node/api/views.h"
#include "node/base/text.h"
#include "node/model/person.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::api {
namespace {

constexpr std::array<std::string_view, 7> kEventTypes = {"audit",     "mutate", "status",  "usage",
                                                         "resources", "prune",  "historic"};

void HideKeyAndAddress(Event& event) {
  const std::string name_space = event.actor.value("namespace", "");
  event.actor = {{"namespace", name_space}};
  // The event of a stream also has both in `extra`, and at the end of its message.
  if (event.extra.contains("user")) event.extra["user"] = name_space;
  const std::string opened = " opened by " + name_space;
  if (const std::size_t at = event.message.find(opened + "/"); at != std::string::npos)
    event.message.resize(at + opened.size());
}

/// Adds `by` to `filter`. It selects by key only where HideKeyAndAddress() would show the key.
void SelectActors(const Caller& caller, const std::string& by, store::EventFilter& filter) {
  if (const std::size_t slash = by.find('/'); slash != std::string::npos) {
    const NamespaceId name_space(by.substr(0, slash));
    filter.by = caller.Owns(name_space) ? NamespaceScope{name_space} : NamespaceScope();
    const std::string key = by.substr(slash + 1);
    filter.by_key = IsPerson(key) ? Lowered(key) : key;
  } else if (IsPerson(by)) {
    std::vector<NamespaceId> owned(caller.children.begin(), caller.children.end());
    owned.push_back(caller.name_space);
    if (caller.DefaultScope()) filter.by = std::move(owned);
    filter.by_key = Lowered(by);
  } else {
    filter.by = {NamespaceId(by)};
  }
}

Result<std::vector<Event>> FindEvents(const store::EventStore& events, const Caller& caller,
                                      const EventQuery& query, store::EventFilter filter,
                                      const Owners& owners = {std::nullopt}) {
  filter.limit = query.limit;
  filter.type = query.event_type;
  if (filter.type && !std::ranges::contains(kEventTypes, *filter.type))
    return NoneOf("event_type", kEventTypes);
  const auto rank = [&](const Event& event) { return filter.window ? event.position : -event.id; };
  std::vector<Event> found;
  for (const std::optional<NamespaceId>& owner : owners) {
    filter.name_space = owner;
    std::ranges::move(TRY(events.List(filter)), std::back_inserter(found));
    std::ranges::sort(found, {}, rank);
    if (std::ssize(found) > query.limit) found.resize(static_cast<std::size_t>(query.limit));
  }
  for (Event& event : found) {
    // The caller must not see the keys and addresses of other namespaces.
    if (event.actor.contains("key") &&
        !caller.Owns(NamespaceId(event.actor.value("namespace", ""))))
      HideKeyAndAddress(event);
  }
  return found;
}

Result<std::vector<Event>> FindAll(Context& api, const Call& call, const AllEventsQuery& query,
                                   const std::optional<store::EventWindow>& window = {}) {
  // A teacher who asks what a student has done means the student's namespace.
  const bool children = query.children || (query.by && !query.name_space);
  const Owners owners = TRY(ListedOwners(call, {{query.name_space}, children}));
  if (query.since && query.until && *query.until <= *query.since)
    return WrongPair("until", "must be later than", "since");
  store::EventFilter filter{.name = query.name,
                            .also_deleted = !call.caller.DefaultScope(),
                            .since = query.since,
                            .until = query.until,
                            .before = query.before,
                            .window = window};
  if (query.by) SelectActors(call.caller, *query.by, filter);
  return FindEvents(api.store.events, call.caller, query, std::move(filter), owners);
}

Result<EventPage> NextPage(Context& api, Call call, const AllEventsQuery& query,
                           const std::string& cursor) {
  std::optional<std::int64_t> after;
  if (cursor != kAfterNow) after = PositionOf(cursor);
  store::EventWindow window = TRY(api.store.events.WindowAfter(after));
  if (window.last > window.after && (query.children || call.caller.has_budget)) {
    // The window may have events of a child that the cached rows lack.
    TRY(api.rows.Fresh());
    call.rows.picture = api.rows.Last();
    call.caller = call.rows.picture->WithRelations(call.caller);
  }
  const std::vector<Event> found = TRY(FindAll(api, call, query, window));
  if (std::ssize(found) == query.limit && found.back().position < window.last)
    window = {.last = found.back().position, .has_more = true};
  return EventPage{ViewAll(found), CursorOf(window.last), window.has_more};
}

Answer ListEvents(Context& api, const Call& call, const AllEventsQuery& query) {
  if (query.after) return Respond(call, NextPage(api, call, query, *query.after));
  if (call.request.query.contains("wait"))
    return WrongField("wait", "needs after, as in ?after=now&wait=60");
  return Respond<std::vector<EventView>>(call, ViewAll(TRY(FindAll(api, call, query))));
}

}  // namespace

Result<std::vector<EventView>> EventsOf(const store::EventStore& events, const Call& call,
                                        const EventQuery& query, std::string_view object_type,
                                        const std::string& object) {
  return ViewAll(TRY(FindEvents(events, call.caller, query,
                                {.object_type = std::string(object_type), .object = object})));
}

void events::AddRoutes(RouteTable& table) { table.Add(endpoints::kListEvents, ListEvents); }

}  // namespace sf::api
