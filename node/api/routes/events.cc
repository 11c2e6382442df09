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
#include "node/types/action.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::api {
namespace {

constexpr std::array<std::string_view, 7> kEventTypes = {"audit",     "mutate", "status",  "usage",
                                                         "resources", "prune",  "historic"};

void HideKeyAndAddress(Event& event) {
  const std::string name_space = event.actor.value("namespace", "");
  const std::string user = fmt::format("{}/{} from ", name_space, event.actor.value("key", ""));
  event.actor = {{"namespace", name_space}};
  if (!event.action) {
    // Releases before 0.7.0 stored only the message, which for a stream ends with its user.
    if (const std::size_t at = event.message.find(user); at != std::string::npos)
      event.message.resize(at + name_space.size());
  } else if (event.extra.contains("user")) {
    event.extra["user"] = name_space;
    const auto actions = AllActions();
    const auto known = std::ranges::find(actions, *event.action, &ActionSpec::name);
    // A later release may have written an action that this one cannot render.
    event.message = known == actions.end() ? *event.action : MessageOf(known->action, event.extra);
  }
}

/// Returns the actors that `by` may mean. It selects by key and address only in the namespaces
/// whose keys the caller may see.
std::vector<store::ActorFilter> ActorsMeantBy(const Caller& caller, const std::string& by) {
  const auto key_name = [](const std::string& key) { return IsPerson(key) ? Lowered(key) : key; };
  if (const std::size_t slash = by.find('/'); slash != std::string::npos) {
    constexpr std::string_view kFrom = " from ";  // as in the list of sf events
    const NamespaceId name_space(by.substr(0, slash));
    const std::string rest = by.substr(slash + 1);
    const std::size_t from = rest.rfind(kFrom);
    store::ActorFilter actor{
        .name_spaces = caller.Owns(name_space) ? NamespaceScope{name_space} : NamespaceScope(),
        .key = key_name(rest.substr(0, from))};
    if (from != std::string::npos) actor.address = rest.substr(from + kFrom.size());
    return {actor};
  }
  std::vector<NamespaceId> owned(caller.children.begin(), caller.children.end());
  owned.push_back(caller.name_space);
  return {{.name_spaces = {NamespaceId(by)}},
          {.name_spaces = caller.DefaultScope() ? NamespaceScope(owned) : NamespaceScope::All(),
           .key = key_name(by)},
          {.part = by}};
}

/// Lists show the object of another namespace as NAMESPACE/NAME.
Result<AllEventsQuery> WithBareName(AllEventsQuery query) {
  const std::string name = query.name.value_or("");
  const std::size_t slash = name.find('/');
  if (slash == std::string::npos) return query;
  const std::string owner = name.substr(0, slash);
  if (query.name_space.value_or(owner) != owner)
    return WrongPair("name", "names another namespace than", "namespace");
  query.name_space = owner;
  query.children = false;
  query.name = name.substr(slash + 1);
  return query;
}

Result<std::vector<Event>> FindEvents(const store::EventStore& events, const Caller& caller,
                                      const EventQuery& query, store::EventFilter filter,
                                      const Owners& owners = {std::nullopt}) {
  filter.limit = query.limit;
  filter.before = query.before;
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

Result<std::vector<Event>> FindAll(Context& api, const Call& call, const AllEventsQuery& asked,
                                   const std::optional<store::EventWindow>& window = {}) {
  const AllEventsQuery query = TRY(WithBareName(asked));
  // A teacher who asks what a student has done means the student's namespace.
  const bool children = query.children || (query.by && !query.name_space);
  const Owners owners = TRY(ListedOwners(call, {{query.name_space}, children}));
  if (query.since && query.until && *query.until <= *query.since)
    return WrongPair("until", "must be later than", "since");
  store::EventFilter filter{.name = query.name,
                            .also_deleted = !call.caller.DefaultScope(),
                            .since = query.since,
                            .until = query.until,
                            .window = window};
  if (query.by) filter.by = ActorsMeantBy(call.caller, *query.by);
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
