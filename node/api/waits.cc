// SPDX-License-Identifier: Apache-2.0
#include "node/api/waits.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "node/api/event_cursor.h"
#include "node/api/openapi/unknown_fields.h"
#include "node/api/query_options.h"
#include "node/base/json_text.h"
#include "node/http/deferred.h"
#include "node/types/change.h"
#include "node/types/error.h"
#include "node/types/event.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"
#include "node/types/network.h"
#include "node/types/restore.h"
#include "node/types/side_channels.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::chrono::milliseconds kPollPause{25};
/// Followers of events wait all day, so only every fourth poll looks for events.
constexpr std::uint64_t kRoundsPerEventPoll = 4;
constexpr std::uint64_t kRoundsPerRetry = 20;

json ObjectIn(const http::Response& response) {
  return json::parse(response.body, nullptr, /*allow_exceptions=*/false);
}

bool IsUnfinished(InstanceState state) {
  return IsUnderConstruction(state) || state == InstanceState::kDeleteWait;
}

bool IsUnfinished(NetworkState state) { return state == NetworkState::kDeleteWait; }

bool IsUnfinished(AgentOperationState state) {
  using enum AgentOperationState;
  return state == kQueued || state == kPreflight || state == kExecuting;
}

bool IsUnfinished(SnapshotState state) { return state == SnapshotState::kInitial; }

bool IsUnfinished(PowerState state) {
  return state == PowerState::kOn || state == PowerState::kPaused;
}

bool IsUnfinished(RestartState state) { return state < RestartState::kFailed; }

bool IsNotOff(const json& instance) {
  const auto power = FromName<PowerState>(TextAt(instance, "power_state"));
  return TextAt(instance, "state") == ToString(InstanceState::kCreated) && power &&
         IsUnfinished(*power);
}

bool IsIncomplete(const json& group) { return group.is_object() && !group.value("complete", true); }

bool IsEmptyPage(const json& page) { return page.contains("cursor") && page.at("events").empty(); }

template <class State>
bool IsUnfinishedAs(const json& object) {
  const auto state = FromName<State>(TextAt(object, "state"));
  return state && IsUnfinished(*state);
}

bool IsBuildingOrRestarting(const json& instance) {
  return IsUnfinishedAs<InstanceState>(instance) ||
         (IsGiven(instance, "restart") && IsUnfinishedAs<RestartState>(instance.at("restart")));
}

bool HasStaleWarning(const http::Response& response) {
  return std::ranges::any_of(response.headers, [](const auto& header) {
    return header.first == "Warning" && header.second.starts_with("110 ");
  });
}

http::Response WithoutWait(http::Response response, std::string_view why) {
  response.headers.emplace_back("Warning",
                                ToWarningHeader({fmt::format("wait has no effect: {}", why)}));
  return response;
}

}  // namespace

/// One poll. Each function tells whether the wait for a subject goes on, as it does while the
/// database fails. The subjects share what the round has read.
class Waits::Round {
 public:
  Round(const Waits& waits, std::uint64_t number) : waits_(waits), number_(number) {}

  bool IsInstanceChanging(const std::string& uuid) {
    return Holds(uuid, [](const Instance& instance) {
      return IsUnfinished(instance.state) ||
             (instance.state == InstanceState::kCreated && instance.restart &&
              IsUnfinished(instance.restart->state));
    });
  }

  bool IsInstanceRunning(const std::string& uuid) {
    return Holds(uuid, [](const Instance& instance) {
      return instance.state == InstanceState::kCreated && IsUnfinished(instance.power_state);
    });
  }

  bool IsAgentExpected(const std::string& uuid) {
    return Holds(uuid, [](const Instance& instance) {
      if (!HasAgentChannel(instance.spec.side_channels)) return false;
      if (instance.state != InstanceState::kCreated) return IsUnderConstruction(instance.state);
      return !instance.agent.ready() && instance.power_state != PowerState::kOff &&
             instance.power_state != PowerState::kPaused;
    });
  }

  bool IsNetworkChanging(const std::string& uuid) {
    if (!ReadRows()) return true;
    const auto found = rows_->networks.find(NetworkId(uuid));
    return found != rows_->networks.end() && IsUnfinished(found->second->state);
  }

  bool IsGroupIncomplete(const std::string& uuid) {
    if (!ReadRows()) return true;
    const auto group = std::ranges::find(rows_->groups, GroupId(uuid), &Group::uuid);
    return group != rows_->groups.end() &&
           !IsComplete(*group,
                       store::Records(rows_->List(store::InstanceFilter{.group = group->uuid})));
  }

  bool IsOperationRunning(const std::string& uuid) {
    if (!operations_) operations_ = waits_.store_.agent_operations.Unfinished();
    return !*operations_ || (*operations_)->contains(AgentOperationId(uuid));
  }

  bool IsSnapshotRunning(const std::string& instance) {
    const auto under_way = waits_.store_.snapshots.UnderWayOf(InstanceId(instance));
    return !under_way || !under_way->empty();
  }

  bool HasNoEventAfter(const std::string& cursor) {
    if (number_ % kRoundsPerEventPoll != 0) return true;
    if (!last_position_) last_position_ = waits_.store_.events.LastPosition();
    if (!*last_position_) return true;
    const std::optional<std::int64_t> last = **last_position_;
    return last && *last <= PositionOf(cursor);
  }

  bool IsTooSoonToRetry(const std::string& /*key*/) { return number_ % kRoundsPerRetry != 0; }

 private:
  bool ReadRows() {
    if (!std::exchange(has_tried_rows_, true) && waits_.rows_.Fresh()) rows_ = waits_.rows_.Last();
    return rows_ != nullptr;
  }

  bool Holds(const std::string& uuid, bool (*condition)(const Instance&)) {
    if (!ReadRows()) return true;
    const auto found = rows_->instances.find(InstanceId(uuid));
    return found != rows_->instances.end() && condition(*found->second);
  }

  const Waits& waits_;
  const std::uint64_t number_;
  bool has_tried_rows_ = false;
  store::CurrentPicture::Rows rows_;
  std::optional<Result<std::set<AgentOperationId>>> operations_;
  std::optional<Result<std::optional<std::int64_t>>> last_position_;
};

/// How the requests wait whose endpoints have this answer.
struct Waits::Kind {
  const Shape* answer;
  bool (*is_unfinished)(const json& object);
  const char* key;        ///< This field of an unfinished object is the key of the subject.
  std::string_view path;  ///< A GET of it, with that key, gives the final response.
  bool (Round::*goes_on)(const std::string& key);

  static const Kind& Of(const Route& route) {
    static const auto kinds = std::to_array<Kind>({
        {ShapeOf<InstanceView>(), IsBuildingOrRestarting, "uuid", "/instances/{}",
         &Round::IsInstanceChanging},
        {ShapeOf<void>(), IsNotOff, "uuid", "/instances/{}", &Round::IsInstanceRunning},
        {ShapeOf<NetworkView>(), IsUnfinishedAs<NetworkState>, "uuid", "/networks/{}",
         &Round::IsNetworkChanging},
        {ShapeOf<GroupView>(), IsIncomplete, "uuid", "/groups/{}", &Round::IsGroupIncomplete},
        {ShapeOf<AgentOperationView>(), IsUnfinishedAs<AgentOperationState>, "uuid",
         "/agentoperations/{}", &Round::IsOperationRunning},
        {ShapeOf<NamedSnapshotView>(), IsUnfinishedAs<SnapshotState>, "instance_uuid",
         "/instances/{}/named-snapshots", &Round::IsSnapshotRunning},
        {ShapeOf<EventView>(), IsEmptyPage, "cursor", "/events", &Round::HasNoEventAfter},
        {ShapeOf<ChangeView>(), [](const json&) { return false; }, "", "",
         &Round::IsTooSoonToRetry},
    });
    const Shape* const answer =
        route.answer->kind == Shape::Kind::kList ? route.answer->parts.at(0) : route.answer;
    return kinds.at(
        static_cast<std::size_t>(std::ranges::find(kinds, answer, &Kind::answer) - kinds.begin()));
  }

  /// Returns `body`, or an entry if it is a list, or null if all is finished.
  const json* FindUnfinished(const json& body) const {
    if (!body.is_array()) return is_unfinished(body) ? &body : nullptr;
    const auto found = std::find_if(body.begin(), body.end(), is_unfinished);
    return found == body.end() ? nullptr : &*found;
  }
};

/// One request with ?wait. It acts as the caller of that request, also after their token expires.
class Waits::Waiter : public http::Deferred, public std::enable_shared_from_this<Waiter> {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Waiter(Waits& waits, http::Request request, Caller caller, const Route& route, Time deadline)
      : waits_(waits),
        request_(std::move(request)),
        caller_(std::move(caller)),
        kind_(Kind::Of(route)),
        deadline_(deadline) {}
  ~Waiter() override { waits_.Forget(*this); }

  http::Response Begin(http::Response first) {
    if (TextAt(ObjectIn(first), "reason") == ToString(Reason::kAgentNotReady))
      return AwaitAgent(std::move(first));
    // An update is refused until its images are checked. It is safe to repeat.
    if (kind_.answer == ShapeOf<ChangeView>()) {
      if (TextAt(ObjectIn(first), "reason") != ToString(Reason::kNotReady)) return first;
      return Defer(std::move(first), {kind_.goes_on, ""});
    }
    // A power request has no object in its response.
    if (first.status == 200 && kind_.answer == ShapeOf<void>()) {
      const http::Response instance =
          Get(request_.path.substr(0, request_.path.rfind("/poweroff")));
      if (instance.status == 200) first.body = instance.body;
    }
    return AwaitObject(std::move(first));
  }

  http::Response Resume(bool is_last) override {
    if (kind_.answer == ShapeOf<ChangeView>())
      return is_last ? first_ : Begin(waits_.router_.HandleAs(caller_, request_));
    if (awaits_agent_) {
      awaits_agent_ = false;
      return is_last ? first_ : AwaitObject(waits_.router_.HandleAs(caller_, request_));
    }
    http::Response present = Get(request_.path);
    json object = ObjectIn(present);
    const bool is_change = request_.method != endpoints::kGet;
    if (is_change && object.is_array()) object = SnapshotIn(object);
    if (!is_last && IsEmptyPage(object)) return AwaitEvents(std::move(present));
    const json* const unfinished = kind_.FindUnfinished(object);
    if (!is_last && (present.status >= 500 || unfinished != nullptr)) {
      // A restart gives its instance another UUID.
      if (unfinished != nullptr)
        waits_.Watch(*this, {kind_.goes_on, TextAt(*unfinished, kind_.key)});
      return {.deferred = shared_from_this()};
    }
    if (!is_change) return present;
    // The change was made, and an error would make the client repeat it.
    if (present.status != 200 || object.is_null()) return first_;
    // Unless a poll has ended the wait, cached rows may be older than the change.
    if (is_last && HasStaleWarning(present)) return first_;
    // Only the first response has a new password, and the warnings about the request.
    const json first = ObjectIn(first_);
    if (IsGiven(first, "password")) object["password"] = first["password"];
    present.body = JsonText(object);
    present.headers.insert(present.headers.end(), first_.headers.begin(), first_.headers.end());
    return present;
  }

  Time deadline() const override { return deadline_; }
  std::size_t held() const override { return request_.body.size() + first_.body.size(); }
  const NamespaceId& name_space() const { return caller_.name_space; }

 private:
  /// No operation exists yet. The request is repeated once, for the same instance.
  http::Response AwaitAgent(http::Response refusal) {
    const std::size_t action = request_.path.rfind("/agent/");
    if (action == std::string::npos) return refusal;
    const std::string uuid = TextAt(ObjectIn(Get(request_.path.substr(0, action))), "uuid");
    if (uuid.empty()) return refusal;
    request_.path.replace(0, action, "/instances/" + uuid);
    awaits_agent_ = true;
    return Defer(std::move(refusal), {&Round::IsAgentExpected, uuid});
  }

  http::Response AwaitObject(http::Response first) {
    const json body = ObjectIn(first);
    if (IsEmptyPage(body)) return AwaitEvents(std::move(first));
    const json* const object = kind_.FindUnfinished(body);
    if (object == nullptr) return first;
    if (!caller_.Owns(NamespaceId(TextAt(*object, "namespace"))))
      return WithoutWait(std::move(first), "only its own namespace may read this instance");
    const std::string key = TextAt(*object, kind_.key);
    request_.path = fmt::format(fmt::runtime(kind_.path), key);
    std::string().swap(request_.body);  // An assignment would keep the memory.
    return Defer(std::move(first), {kind_.goes_on, key});
  }

  /// The request keeps its filters, and continues behind the events that they have left out.
  http::Response AwaitEvents(http::Response empty_page) {
    const std::string cursor = TextAt(ObjectIn(empty_page), kind_.key);
    if (json fields = json::parse(request_.body, nullptr, /*allow_exceptions=*/false);
        fields.is_object()) {
      fields.erase("after");
      request_.body = JsonText(fields);
    }
    request_.query.erase("after");
    request_.query.emplace("after", cursor);
    return Defer(std::move(empty_page), {kind_.goes_on, cursor});
  }

  /// A snapshot can only be read in the list of its instance. Returns null if it is not there.
  json SnapshotIn(const json& list) const {
    const std::string taken = TextAt(ObjectIn(first_), "artifact_uuid");
    for (const json& snapshot : list) {
      if (TextAt(snapshot, "artifact_uuid") == taken) return snapshot;
    }
    return nullptr;
  }

  http::Response Defer(http::Response first, Subject subject) {
    if (!waits_.Watch(*this, std::move(subject))) {
      return WithoutWait(std::move(first),
                         fmt::format("this namespace has reached its limit of {} waiting requests",
                                     kMaxPerNamespace));
    }
    first_ = std::move(first);
    return {.deferred = shared_from_this()};
  }

  http::Response Get(std::string path) const {
    http::Request request = request_;
    if (request.method != endpoints::kGet) request.query.clear();
    request.method = endpoints::kGet;
    request.path = std::move(path);
    return waits_.router_.HandleAs(caller_, request);
  }

  Waits& waits_;
  http::Request request_;
  const Caller caller_;
  const Kind& kind_;
  const Time deadline_;
  http::Response first_;  ///< The request would have got this without ?wait.
  bool awaits_agent_ = false;
};

Waits::Waits(const Router& router, store::CurrentPicture& rows, const store::Store& store,
             Metrics& metrics)
    : router_(router), rows_(rows), store_(store) {
  metrics.Gauge("shakenfist_api_waiting_requests", "Requests with ?wait that are still waiting.",
                [this] {
                  const std::lock_guard lock(mutex_);
                  return entries_.size();
                });
}

http::Response Waits::Handle(const http::Request& request) {
  if (!request.query.contains("wait")) return router_.Handle(request);
  const auto begun = std::chrono::steady_clock::now();
  Router::Routing routing;
  http::Response response = router_.HandleAndReport(request, routing);
  // A request that another node has passed on waits at that node.
  if (!routing.caller || !routing.caller->via.empty()) return response;
  const auto wait = ReadQueryOptions(*routing.route, request).value_or(QueryOptions()).wait;
  if (wait.count() == 0) return response;
  return std::make_shared<Waiter>(*this, request, *routing.caller, *routing.route, begun + wait)
      ->Begin(std::move(response));
}

bool Waits::Watch(Waiter& waiter, Subject subject) {
  const std::lock_guard lock(mutex_);
  const auto others = std::ranges::count_if(entries_, [&](const auto& entry) {
    return entry.first != &waiter && entry.first->name_space() == waiter.name_space();
  });
  if (others >= kMaxPerNamespace) return false;
  entries_[&waiter] = {&waiter, std::move(subject), round_ + 1};
  if (!is_polling_) {
    is_polling_ = poller_.Submit("poll", [this] {
      // The request has just read its subject, so the pause comes first.
      do {
        std::this_thread::sleep_for(kPollPause);
      } while (Poll());
    });
  }
  return true;
}

void Waits::Forget(const Waiter& waiter) {
  const std::lock_guard lock(mutex_);
  entries_.erase(&waiter);
}

// While the database is down, no work can end. The server then ends each wait at its deadline.
bool Waits::Poll() {
  std::unique_lock lock(mutex_);
  is_polling_ = !entries_.empty();
  if (!is_polling_) return false;
  Round round(*this, ++round_);
  auto finished = entries_;
  lock.unlock();

  std::erase_if(finished, [&](const auto& entry) {
    const Subject& subject = entry.second.subject;
    return rows_.away() || (round.*subject.goes_on)(subject.key);
  });

  lock.lock();
  for (const auto& [key, entry] : entries_) {
    if (entry.first_round <= round_ && finished.contains(key)) entry.waiter->Wake();
  }
  return true;
}

}  // namespace sf::api
