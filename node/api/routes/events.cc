// SPDX-License-Identifier: Apache-2.0
// These routes serve /events, and the events of single objects.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "node/api/api.h"
#include "node/api/resources.h"
#include "node/api/views.h"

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

Answer AnswerEvents(const store::EventStore& events, const Call& call, store::EventFilter filter) {
  constexpr std::int64_t kMost = 10'000;
  const Fields fields(call.body);
  filter.limit = TRY(fields.Integer("limit", 1, kMost)).value_or(filter.limit);
  filter.type = TRY(fields.NonEmpty("event_type"));
  if (filter.type && std::ranges::count(kEventTypes, *filter.type) == 0) {
    call.warnings.push_back(fmt::format("no event has the type {:.40}; the types are {}",
                                        *filter.type, fmt::join(kEventTypes, ", ")));
  }
  auto found = TRY(events.List(filter));
  for (Event& event : found) {
    // The caller must not see the keys and addresses of other namespaces.
    if (event.actor.contains("key") &&
        !call.caller.Owns(NamespaceId(event.actor.value("namespace", ""))))
      HideKeyAndAddress(event);
  }
  return Json(ViewAll(found));
}

Answer ListEvents(Context& api, const Call& call) {
  const Fields fields(call.body);
  store::EventFilter filter{.also_deleted = call.caller.IsAdmin()};
  filter.name_space = TRY(ListedNamespace(call));
  filter.name = TRY(fields.ObjectName("name"));
  filter.since = TRY(fields.Integer("since", 0, INT64_MAX));
  filter.before = TRY(fields.Integer("before", 0, INT64_MAX));
  return AnswerEvents(api.store.events, call, filter);
}

}  // namespace

Answer EventsOf(const store::EventStore& events, const Call& call, std::string_view object_type,
                const std::string& object) {
  return AnswerEvents(events, call, {.object_type = std::string(object_type), .object = object});
}

void events::AddRoutes(RouteTable& table) { table.push_back({"GET", "/events", ListEvents}); }

}  // namespace sf::api
