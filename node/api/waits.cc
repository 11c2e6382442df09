// SPDX-License-Identifier: Apache-2.0
#include "node/api/waits.h"

#include <algorithm>
#include <memory>
#include <set>
#include <thread>
#include <utility>

#include "node/api/openapi/unknown_fields.h"
#include "node/api/query_options.h"
#include "node/base/json_text.h"
#include "node/http/deferred.h"
#include "node/types/error.h"
#include "node/types/instance_view.h"
#include "node/types/side_channels.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::chrono::milliseconds kPollPause{25};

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

template <class State>
bool IsUnfinishedAs(const json& object) {
  const auto state = FromName<State>(TextAt(object, "state"));
  return state && IsUnfinished(*state);
}

template <class Id, class Record>
bool IsUnfinished(const CopyOnWriteMap<Id, Record>& records, const std::string& uuid) {
  const auto found = records.find(Id(uuid));
  return found != records.end() && IsUnfinished(found->second->state);
}

bool IsAgentExpected(const store::Picture& rows, const std::string& uuid) {
  const auto found = rows.instances.find(InstanceId(uuid));
  if (found == rows.instances.end()) return false;
  const Instance& instance = *found->second;
  if (!HasAgentChannel(instance.spec.side_channels)) return false;
  if (instance.state != InstanceState::kCreated) return IsUnderConstruction(instance.state);
  return !instance.agent.ready() && instance.power_state != PowerState::kOff &&
         instance.power_state != PowerState::kPaused;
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

/// One request with ?wait. It acts as the caller of that request, also after their token expires.
class Waits::Waiter : public http::Deferred, public std::enable_shared_from_this<Waiter> {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Waiter(Waits& waits, http::Request request, Caller caller, const Route& route, Time deadline)
      : waits_(waits),
        request_(std::move(request)),
        caller_(std::move(caller)),
        route_(route),
        deadline_(deadline) {}
  ~Waiter() override { waits_.Forget(*this); }

  http::Response Begin(http::Response first) {
    if (TextAt(ObjectIn(first), "reason") == ToString(Reason::kAgentNotReady))
      return AwaitAgent(std::move(first));
    return AwaitObject(std::move(first));
  }

  http::Response Resume(bool is_last) override {
    if (awaits_agent_) {
      awaits_agent_ = false;
      return is_last ? first_ : AwaitObject(waits_.router_.HandleAs(caller_, request_));
    }
    http::Response present = Get(request_.path);
    json object = ObjectIn(present);
    if (!is_last && (present.status >= 500 || ObjectType().is_unfinished(object)))
      return {.deferred = shared_from_this()};
    if (request_.method == endpoints::kGet) return present;
    // The change was made, and an error would make the client repeat it.
    if (present.status != 200) return first_;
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
  using Kind = Subject::Kind;
  struct Type {
    Kind kind;
    std::string_view collection;
    bool (*is_unfinished)(const json& object);
  };

  /// No operation exists yet. The request is repeated once, for the same instance.
  http::Response AwaitAgent(http::Response refusal) {
    const std::size_t action = request_.path.rfind("/agent/");
    if (action == std::string::npos) return refusal;
    const std::string uuid = TextAt(ObjectIn(Get(request_.path.substr(0, action))), "uuid");
    if (uuid.empty()) return refusal;
    request_.path.replace(0, action, "/instances/" + uuid);
    awaits_agent_ = true;
    return Defer(std::move(refusal), {Kind::kAgent, uuid});
  }

  http::Response AwaitObject(http::Response first) {
    const json object = ObjectIn(first);
    const Type type = ObjectType();
    if (!type.is_unfinished(object)) return first;
    if (!caller_.Owns(NamespaceId(TextAt(object, "namespace"))))
      return WithoutWait(std::move(first), "only its own namespace may read this instance");
    const std::string uuid = TextAt(object, "uuid");
    request_.path = fmt::format("{}/{}", type.collection, uuid);
    std::string().swap(request_.body);  // An assignment would keep the memory.
    return Defer(std::move(first), {type.kind, uuid});
  }

  Type ObjectType() const {
    const std::string_view schema = route_.answer->schema_name;
    if (schema == InstanceView::kSchema)
      return {Kind::kInstance, "/instances", IsUnfinishedAs<InstanceState>};
    if (schema == AgentOperationView::kSchema)
      return {Kind::kOperation, "/agentoperations", IsUnfinishedAs<AgentOperationState>};
    return {Kind::kNetwork, "/networks", IsUnfinishedAs<NetworkState>};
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
  const Route& route_;
  const Time deadline_;
  http::Response first_;  ///< The request would have got this without ?wait.
  bool awaits_agent_ = false;
};

Waits::Waits(const Router& router, store::CurrentPicture& rows,
             const store::AgentOperationStore& operations, Metrics& metrics)
    : router_(router), rows_(rows), operations_(operations) {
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
  using enum Subject::Kind;
  std::unique_lock lock(mutex_);
  is_polling_ = !entries_.empty();
  if (!is_polling_) return false;
  ++round_;
  const auto is_operation = [](const auto& entry) {
    return entry.second.subject.kind == kOperation;
  };
  const bool needs_operations = std::ranges::any_of(entries_, is_operation);
  const bool needs_rows = !std::ranges::all_of(entries_, is_operation);
  lock.unlock();

  if (rows_.away() || (needs_rows && !rows_.Fresh())) return true;
  const auto rows = rows_.Last();
  const auto operations =
      needs_operations ? operations_.Unfinished() : std::set<AgentOperationId>();
  if (!operations) return true;
  const auto goes_on = [&](const Subject& subject) {
    switch (subject.kind) {
      case kInstance: return IsUnfinished(rows->instances, subject.uuid);
      case kNetwork: return IsUnfinished(rows->networks, subject.uuid);
      case kOperation: return operations->contains(AgentOperationId(subject.uuid));
      case kAgent: return IsAgentExpected(*rows, subject.uuid);
    }
    return false;
  };

  lock.lock();
  for (const auto& [key, entry] : entries_) {
    if (entry.first_round <= round_ && !goes_on(entry.subject)) entry.waiter->Wake();
  }
  return true;
}

}  // namespace sf::api
