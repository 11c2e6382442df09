// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/groups/group_keeper.h"

#include <algorithm>
#include <ctime>
#include <set>
#include <utility>

#include "node/base/fixed_texts.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/types/error.h"

namespace sf::reconcile {
namespace {

using namespace std::chrono_literals;

constexpr int kGroupTicks = 10;
/// So long after the last change, an incomplete group is looked at every second.
constexpr auto kWatched = 120s;
constexpr auto kFirstWait = 5s;
constexpr auto kLongestWait = 60s;

const Instance& Find(const std::vector<Instance>& members, const InstanceId& id) {
  return *std::ranges::find(members, id, &Instance::uuid);
}

std::optional<net::GuestPort> PortOf(const Instance& member, int port) {
  for (const Interface& interface : member.interfaces) {
    const auto address = IpAddress::Parse(interface.ipv4);
    if (address)
      return net::GuestPort{interface.network, *address, static_cast<std::uint16_t>(port)};
  }
  return std::nullopt;
}

/// Whether the health check of `member` depends on the routes of the network node.
bool IsProbedByRoute(const Group& group, const Instance& member, const store::Picture& rows) {
  const auto port = ReadyPort(group.ready) ? PortOf(member, 0) : std::nullopt;
  if (!port) return false;
  const auto network = rows.networks.find(port->network);
  const auto node = std::ranges::find(rows.nodes, rows.cluster.role_holder, &NodeRecord::name);
  if (network == rows.networks.end() || node == rows.nodes.end()) return false;
  const std::optional<Lan>& lan = network->second->lan;
  return lan && !node->hardware.LacksBridge(lan->bridge).empty();
}

/// Why the group waits for a member, if that may last. Empty otherwise.
std::string LastingWait(const Group& group, const std::vector<Instance>& members,
                        const store::Picture& rows, const PortHealth& ports, double now) {
  constexpr double kSlowStart = 300;
  const std::string mark = MarkOf(group.wanted);
  for (const Instance& member : members) {
    if (member.state != InstanceState::kCreated || Serves(member) ||
        member.member.made_from != mark)
      continue;
    if (member.power_state != PowerState::kOn) return WhyNotServing(group, member);
    if (ports.LacksRouteTo(member))
      return fmt::format("{} cannot be checked: {}", member.spec.name, kNoWayToLan);
    if (now <= member.created_at + kSlowStart) continue;
    return WhyNotServing(group, member) +
           (IsProbedByRoute(group, member, rows)
                ? ", or the network node has no bridge to the LAN and no working route to it"
                : "");
  }
  return "";
}

/// Returns whether jobs run on instances that they have taken from the group.
bool HasJobs(const Group& group, const store::Picture& rows) {
  const std::set<std::string> marks = {MarkOf(group.wanted), MarkOf(group.previous)};
  return std::ranges::any_of(
      rows.List(store::InstanceFilter{.name_space = group.name_space}),
      [&marks](const Instance* one) {
        // A deletion ends the lease before it frees the resources.
        const bool is_job = one->leased || (one->member.group.empty() && IsEnding(one->state));
        return is_job && marks.contains(one->member.made_from);
      });
}

}  // namespace

GroupKeeper::GroupKeeper(Options options)
    : store_(options.store),
      rows_(options.rows),
      expiry_(options.expiry),
      steps_(std::move(options.steps)),
      job_(options.loop, options.workers, "groups", kGroupTicks, [this] {
        return [this, soon = Pass()] {
          if (soon) job_.BeginIn(1);
        };
      }) {
  options.metrics.Gauge("shakenfist_groups", "Groups, on the node that keeps them.", counts_);
}

void GroupKeeper::Tick(const std::optional<Tenure>& tenure) {
  if (job_.stopped()) return;
  const bool begins = tenure && !tenure_.Read()->has_value();
  tenure_.Write(tenure);
  begins ? job_.Begin() : job_.Tick();
}

bool GroupKeeper::Pass() {
  const ActorScope acting({"group keeper"});
  const auto tenure = *tenure_.Read();
  std::map<Outcome, std::uint64_t> outcomes;
  if (tenure) {
    const auto now = Clock::now();
    const bool moving = incomplete_ + in_use_ > 0 && now < changed_ + kWatched;
    // No hint announces that a node has room again. A pass that a change has woken has new rows.
    if (moving && rows_.Last()->changes == changes_) rows_.Invalidate();
    const auto rows = rows_.Known();
    if (!rows) return false;  // Nothing is made while the database is away.
    if (std::exchange(changes_, (*rows)->changes) != (*rows)->changes) changed_ = now;
    const store::Picture& picture = **rows;
    std::erase_if(pauses_, [&](const auto& one) {
      return !std::ranges::contains(picture.groups, one.first, &Group::uuid);
    });
    ports_.Record(Probe(picture));
    for (const Group& group : picture.groups) {
      ++outcomes[Keep(group, picture, *tenure)];
      PeriodicJob::NoteProgress();
    }
  }
  counts_[{{"state", "complete"}}] = outcomes[Outcome::kComplete];
  incomplete_ = outcomes[Outcome::kIncomplete];
  in_use_ = outcomes[Outcome::kInUse];
  return incomplete_ + in_use_ > 0 && Clock::now() < changed_ + kWatched;
}

std::map<InstanceId, net::PortState> GroupKeeper::Probe(const store::Picture& rows) const {
  std::vector<InstanceId> members;
  std::vector<net::GuestPort> ports;
  for (const Group& group : rows.groups) {
    const auto port = ReadyPort(group.ready);
    if (!port) continue;
    for (const auto* member : rows.List(store::InstanceFilter{.group = group.uuid})) {
      const auto there = PortOf(*member, *port);
      if (!there) continue;
      members.push_back(member->uuid);
      ports.push_back(*there);
    }
  }
  const auto answers = steps_.are_open(ports);
  std::map<InstanceId, net::PortState> open;
  for (std::size_t i = 0; i < members.size(); ++i) open[members[i]] = answers[i];
  return open;
}

GroupKeeper::Outcome GroupKeeper::Keep(const Group& group, const store::Picture& rows,
                                       const Tenure& tenure) {
  std::vector<Instance> members =
      store::Records(rows.List(store::InstanceFilter{.group = group.uuid}));
  Test(group, members);
  std::set<NodeId> drained;
  for (const NodeRecord& node : rows.nodes) {
    if (node.drained) drained.insert(node.name);
  }
  const double now = rows.as_of;
  const GroupPlan plan = PlanGroup(group, members, drained, expiry_.TimeOf(rows));
  const std::string mark = MarkOf(group.wanted);
  if (plan.complete) {
    pauses_.erase(group.uuid);
    if (!group.problem.empty() || group.completed != mark)
      log::IfFailed("recording a complete group", store_.groups.SetComplete(group));
    return Outcome::kComplete;
  }
  Pause& pause = pauses_[group.uuid];
  const auto wish = fmt::format("{} {} {} {}", mark, group.keep, group.surge, drained.size());
  if (pause.wish != wish) pause = {wish};
  Result<void> done;
  if (!plan.surplus.empty()) {
    done = End(group, members, plan.surplus, "the group needs it no longer");
  } else if (Clock::now() >= pause.until) {
    done = Follow(group, plan, members, tenure);
  }
  const bool has_jobs = HasJobs(group, rows);
  const bool waits_for_jobs = has_jobs && !done && IsTemporary(done.error().shortage);
  if (waits_for_jobs) {
    pause.problem.clear();
    done = {};
  }
  // Otherwise the rows were too old, an image is on its way, or the database is away.
  if (!done && done.error().code != Code::kNotReady && done.error().code != Code::kUnavailable) {
    pause.length = std::clamp<std::chrono::seconds>(2 * pause.length, kFirstWait, kLongestWait);
    pause.until = Clock::now() + pause.length;
    pause.problem = done.error().message;
  }
  std::string problem = LastingWait(group, members, rows, ports_, now);
  if (problem.empty()) problem = pause.problem;
  if ((!problem.empty() || waits_for_jobs) && problem != group.problem)
    log::IfFailed("recording a group's problem", store_.groups.SetProblem(group, problem));
  return has_jobs && problem.empty() ? Outcome::kInUse : Outcome::kIncomplete;
}

void GroupKeeper::Test(const Group& group, std::vector<Instance>& members) {
  for (Instance& member : members) {
    const bool ready = PassesTest(group, member, ports_.IsOpen(member, members));
    if (ready == member.member.ready || !store_.groups.SetReady(member.uuid, ready)) continue;
    member.member.ready = ready;
    steps_.redirect();
  }
}

Result<void> GroupKeeper::End(const Group& group, const std::vector<Instance>& members,
                              const std::vector<InstanceId>& ending, const std::string& why) {
  TRY(store_.groups.End(group, members, ending, why));
  steps_.redirect();
  for (const InstanceId& id : ending) steps_.wake(Find(members, id).node);
  return {};
}

Result<void> GroupKeeper::MakeMissing(const Group& group, const GroupPlan& plan,
                                      const Tenure& tenure) {
  Result<void> all;
  for (const std::int64_t number : plan.make) {
    const auto made = steps_.make(group, number, tenure);
    if (made) continue;
    all = Fail(made.error().code, "{}: {}", MemberName(group, number), made.error().message);
    all.error().shortage = made.error().shortage;
    if (made.error().code != Code::kConflict) break;  // A name in use concerns only one member.
  }
  return all;
}

Result<void> GroupKeeper::AdoptPort(const Group& group, const std::vector<Instance>& members) {
  if (group.ready != "created" || !group.ready_by.empty()) return {};
  for (const PublishedPort& published : group.published) {
    if (!Includes(published.protocol, Protocol::kTcp) || !published.range().is_single()) continue;
    std::vector<net::GuestPort> ports;
    for (const Instance& member : members) {
      if (const auto port = PortOf(member, published.to); port && Serves(member))
        ports.push_back(*port);
    }
    const auto open = steps_.are_open(ports);
    const bool answers = std::ranges::contains(open, net::PortState::kOpen);
    const auto is_unknown = [](net::PortState state) {
      return state == net::PortState::kUnknown || state == net::PortState::kNoRoute;
    };
    if (!answers && std::ranges::none_of(open, is_unknown)) continue;
    if (answers) {
      TRY(store_.groups.AdoptPort(group.uuid, published.to));
      steps_.redirect();
    }
    return Fail(Code::kNotReady, "port {} may be the health check", published.to);
  }
  return {};
}

Result<void> GroupKeeper::Follow(const Group& group, const GroupPlan& plan,
                                 const std::vector<Instance>& members, const Tenure& tenure) {
  if (!plan.failed.empty()) {
    TRY(End(group, members, plan.failed, "it has failed"));
    // With this error, its successor waits.
    return Fail(Code::kInternal, "{}", WhyNotServing(group, Find(members, plan.failed.front())));
  }
  const bool surges = !plan.make.empty() && plan.make.front() > group.keep;
  if (plan.replace || surges) TRY(AdoptPort(group, members));
  if (!plan.replace) return MakeMissing(group, plan, tenure);
  const Instance& member = Find(members, *plan.replace);
  using enum GroupPlan::Reason;
  if (plan.reason == kExpired) return End(group, members, {member.uuid}, store::kTimeIsOver);
  const std::string why =
      plan.reason == kDrained ? fmt::format("{} is drained", member.node) : "the group has changed";
  if (const auto possible = steps_.rehearse(group, member, tenure); !possible) {
    return Fail(possible.error().code,
                "{}: not replaced although {}: cannot create a replacement: {}", member.spec.name,
                why, possible.error().message);
  }
  return End(group, members, {member.uuid}, why);
}

}  // namespace sf::reconcile
