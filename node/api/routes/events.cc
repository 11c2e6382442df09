// SPDX-License-Identifier: Apache-2.0
// These routes serve /events, and the events of single objects.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "node/api/api.h"
#include "node/api/resources.h"
#include "node/api/views.h"
#include "node/types/endpoints/service.h"

namespace sf::api {
namespace {

constexpr std::array<std::string_view, 7> kEventTypes = {"audit",     "mutate", "status",  "usage",
                                                         "resources", "prune",  "historic"};

void HideKeyAndAddress(Event& event) {
  const std::string name_space = event.actor.value("namespace", "");
  event.actor = {{"namespace", name_space}};
  // Older releases also wrote both at the end of the message about a stream.
  const std::string opened = " opened by " + name_space;
  if (const std::size_t at = event.message.find(opened + "/"); at != std::string::npos)
    event.message.resize(at + opened.size());
}

Result<std::vector<EventView>> AnswerEvents(const store::EventStore& events, const Call& call,
                                            const EventQuery& query, store::EventFilter filter,
                                            const Owners& owners = {std::nullopt}) {
  filter.limit = query.limit;
  filter.type = query.event_type;
  if (filter.type && std::ranges::count(kEventTypes, *filter.type) == 0)
    return NoneOf("event_type", kEventTypes);
  std::vector<Event> found;
  for (const std::optional<NamespaceId>& owner : owners) {
    filter.name_space = owner;
    std::ranges::move(TRY(events.List(filter)), std::back_inserter(found));
    std::ranges::sort(found, std::greater(), &Event::id);
    if (std::ssize(found) > query.limit) found.resize(static_cast<std::size_t>(query.limit));
  }
  for (Event& event : found) {
    // The caller must not see the keys and addresses of other namespaces.
    if (event.actor.contains("key") &&
        !call.caller.Owns(NamespaceId(event.actor.value("namespace", ""))))
      HideKeyAndAddress(event);
  }
  return ViewAll(found);
}

Result<std::vector<EventView>> ListEvents(Context& api, const Call& call,
                                          const AllEventsQuery& query) {
  const Owners owners = TRY(ListedOwners(call, {{query.name_space}, query.children}));
  return AnswerEvents(api.store.events, call, query,
                      {.name = query.name,
                       .also_deleted = !call.caller.DefaultScope(),
                       .since = query.since,
                       .before = query.before},
                      owners);
}

}  // namespace

Result<std::vector<EventView>> EventsOf(const store::EventStore& events, const Call& call,
                                        const EventQuery& query, std::string_view object_type,
                                        const std::string& object) {
  return AnswerEvents(events, call, query,
                      {.object_type = std::string(object_type), .object = object});
}

void events::AddRoutes(RouteTable& table) { table.Add(endpoints::kListEvents, ListEvents); }

}  // namespace sf::api
