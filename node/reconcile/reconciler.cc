// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/reconciler.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <system_error>
#include <utility>
#include <variant>

#include "images/image_ref.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"

namespace sf::reconcile {
namespace {

constexpr int kPeriodTicks = 10;
constexpr std::string_view kReceiveMove = "receive_move";

template <class... Bodies>
struct Overloaded : Bodies... {
  using Bodies::operator()...;
};

/// The instances that have a folder here. Folders with other names are left alone.
Result<std::set<InstanceId>> ReadFolders(const std::filesystem::path& instances_folder) {
  std::set<InstanceId> ids;
  std::error_code error;
  for (auto entry = std::filesystem::directory_iterator(instances_folder, error);
       !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (IsUuid(name)) ids.insert(InstanceId(std::move(name)));
  }
  if (error) {
    return Fail(Code::kUnavailable, "cannot list {}: {}", instances_folder.string(),
                error.message());
  }
  return ids;
}

// An image that was fetched just before a pass must do, however long the pass takes. Otherwise, it
// would be fetched again and again.
bool IsUsable(const images::ImageCache& cache, const std::string& url, images::UnixTime at) {
  const auto image = images::ParseImageSource(url);
  return image && cache.FreshEnough(*image, at);
}

/// The blobs that disks of `instance` will be based on, by their names as images.
std::set<std::string> BlobsNeededFor(const Instance& instance) {
  std::set<std::string> sources;
  if (instance.state != InstanceState::kInitial && instance.state != InstanceState::kCreating) {
    return sources;
  }
  for (const InstanceDisk& disk : DisksToMake(instance)) {
    if (!disk.url.empty() && disk.artifact.empty()) sources.insert(disk.url);
  }
  return sources;
}

/// The images that the node must fetch by `rows`, in which it has these `instances`.
std::vector<NeededImage> NeededImages(const store::Picture& rows,
                                      const std::vector<Instance>& instances) {
  std::vector<NeededImage> images;
  images.reserve(rows.tasks.images.size());
  for (const auto& task : rows.tasks.images) images.push_back({task.url, task.recorded});
  std::set<std::string> blobs;
  for (const Instance& instance : instances) blobs.merge(BlobsNeededFor(instance));
  for (const std::string& source : blobs) images.push_back({source, /*recorded=*/true});
  return images;
}

Ending EndingOf(const RemoveInstance& remove) {
  if (remove.has_row) return Ending::kOwnersWish;
  return remove.successor_failed ? Ending::kSuccessorFailed : Ending::kNoRow;
}

/// Whether `action` removes an instance that has no row.
bool IsForStray(const PlannedAction& action) {
  const auto* const remove = std::get_if<RemoveInstance>(&action);
  return remove != nullptr && !remove->has_row;
}

}  // namespace

Reconciler::Reconciler(Options options)
    : loop_(options.loop),
      workers_(options.workers),
      store_(options.store),
      rows_(options.rows),
      expiry_(options.expiry),
      hypervisor_(options.hypervisor),
      cache_(options.cache),
      builder_(options.builder),
      power_(options.power),
      restart_keeper_(options.restarts),
      moves_(options.moves),
      disposal_(options.disposal),
      fetcher_(options.fetcher),
      snapshot_taker_(options.snapshot_taker),
      build_check_(options.build_check),
      settings_(std::move(options.settings)),
      report_(std::move(options.report)),
      on_snapshot_(std::move(options.on_snapshot)),
      gathering_(options.loop, options.workers, "reconcile", kPeriodTicks,
                 [this] { return [this, found = Gather()] { OnGathered(found); }; }),
      builds_(options.limits.builds),
      fetches_(options.limits.fetches),
      snapshots_(options.limits.snapshots),
      restarts_(options.limits.restarts),
      arrivals_(options.limits.arrivals),
      short_jobs_(options.limits.removals) {
  options.metrics.Counter(
      "shakenfist_reconcile_passes_total",
      "Comparisons of what there is with what should be; failed: not all of it could be read.",
      "result", {{"planned", passes_}, {"failed", passes_failed_}});
  options.metrics.Histogram("shakenfist_reconcile_pass_seconds", "Time that each of them took.",
                            passes_took_);
  options.metrics.Counter(
      "shakenfist_reconcile_actions_total",
      "What was done to close the difference, by how it ended; early and failed are "
      "tried again.",
      actions_);
  options.metrics.Histogram("shakenfist_reconcile_action_seconds", "Time that each action took.",
                            actions_took_);
}

void Reconciler::Stop() {
  gathering_.Stop();
  stop_.request_stop();
  for (auto& [id, source] : snapshot_stops_) source.request_stop();
}

Result<Actual> Reconciler::Look() const {
  Actual actual;
  actual.at = images::UnixNow();
  for (const auto& [id, state] : TRY(hypervisor_.List()))
    actual.domains[id] = ToActualDomain(state);
  actual.folders = TRY(ReadFolders(settings_.instances_folder));
  actual.kept = disposal_.Kept();
  actual.set_aside = disposal_.SetAside();
  actual.cached = fetcher_.Names();
  actual.incoming = moves_.Incoming();
  const std::lock_guard lock(verified_mutex_);
  actual.verified = verified_;
  return actual;
}

Reconciler::Comparison Reconciler::Compare(const store::Picture& rows, const Actual& actual,
                                           bool is_stale) const {
  Comparison found{.desired = {}, .actual = actual, .actions = {}};
  Desired& desired = found.desired;
  desired.instances = store::Records(rows.List({.node = settings_.self}));
  desired.snapshots = rows.tasks.snapshots | std::views::keys | std::ranges::to<std::vector>();
  std::ranges::sort(desired.snapshots, {}, [&rows](const InstanceId& id) {
    return rows.tasks.snapshots.at(id).requested_at;
  });
  desired.kept = rows.tasks.kept_disks;
  desired.self = settings_.self;
  desired.now = expiry_.TimeOf(rows);
  desired.as_of = rows.as_of;
  desired.is_stale = is_stale;
  for (const auto& [id, instance] : rows.instances) {
    if (instance->node != settings_.self && actual.Has(id)) desired.placed_elsewhere.insert(id);
    if (!instance->spec.replaces.empty() && !instance->was_built())
      desired.successors.push_back(*instance);
    if (!IncomingMoveOf(*instance, settings_.self).empty()) desired.arrivals.push_back(*instance);
  }
  for (const Instance& instance : desired.instances) {
    if (instance.state == InstanceState::kCreated && !actual.folders.contains(instance.uuid) &&
        disposal_.HasLaterDisks(instance.uuid))
      found.actual.set_aside.insert(instance.uuid);
  }
  desired.images = NeededImages(rows, desired.instances);
  for (const NeededImage& image : desired.images) {
    if (IsUsable(cache_, image.url, actual.at)) found.actual.images.insert(image.url);
  }
  found.actual.outdated_drives = builder_.drive_keys().Outdated(desired.instances);
  found.actions = Plan(desired, found.actual);
  found.waits = IsWaiting(desired, actual);
  return found;
}

Result<void> Reconciler::RemoveStrays() {
  const Actual actual = TRY(Look());
  const auto rows = TRY(rows_.Fresh());
  Result<void> all;
  for (const PlannedAction& action : Compare(*rows, actual).actions) {
    if (!IsForStray(action)) continue;
    const auto& stray = std::get<RemoveInstance>(action);
    if (auto removed = builder_.Remove(stray.id, EndingOf(stray)); !removed)
      all = std::move(removed);
  }
  return all;
}

// Reads the actual state before the rows. A row is written before anything is created for it, so in
// this order, a domain without a row belongs to a deleted instance, and not to a new one. Older
// rows are enough for all other actions, because each of them compares its rows again.
Result<Reconciler::Comparison> Reconciler::Gather() {
  const Stopwatch watch(passes_took_);
  auto listing = Look();
  build_check_.NoteListing(listing ? "" : listing.error().message);
  const Actual actual = TRY(std::move(listing));
  TestPoint("reconcile", "look");
  const auto known = rows_.Known();
  if (!known) return WithoutDatabase(actual, known.error());
  TRY(disposal_.FollowTakes(**known));
  Comparison found = Compare(**known, actual);
  if (std::ranges::none_of(found.actions, IsForStray) && !found.waits) return found;
  const auto newer = TRY(rows_.Fresh());
  TRY(disposal_.FollowTakes(*newer));
  return Compare(*newer, actual);
}

Result<Reconciler::Comparison> Reconciler::WithoutDatabase(const Actual& actual,
                                                           const Error& error) const {
  if (error.code != Code::kUnavailable) return std::unexpected(error);
  Comparison found = Compare(*rows_.Last(), actual, /*is_stale=*/true);
  if (found.actions.empty()) return std::unexpected(error);
  return found;
}

void Reconciler::OnGathered(const Result<Comparison>& found) {
  gathering_.NoteResult(found);
  ++(found ? passes_ : passes_failed_);
  if (error_.Changes(found ? "" : found.error().message)) {
    log::Warn("nothing is reconciled for now error={}", found.error().message);
  }
  if (!found) return OnNoPlan(found.error());
  rows_show_stall_ = std::ranges::any_of(found->desired.instances, &Instance::makes_no_progress);
  report_(found->desired, found->actual);
  if (found->waits) gathering_.BeginIn(1);
  StopOverdueSnapshots(found->desired);
  std::vector<Job> jobs;
  std::set<std::string> keys;
  for (const PlannedAction& action : found->actions)
    keys.insert(jobs.emplace_back(JobFor(action)).key);
  for (JobPlaces* const kind :
       {&builds_, &short_jobs_, &fetches_, &snapshots_, &restarts_, &arrivals_})
    kind->KeepOnly(keys);
  steps_.KeepOnly(keys);
  std::ranges::stable_sort(jobs, {}, [](const Job& job) { return job.kind->Rank(job.key); });
  for (const Job& job : jobs) Submit(job);
}

void Reconciler::OnNoPlan(const Error& error) {
  const auto rows = rows_.Last();
  const auto now = std::chrono::steady_clock::now();
  for (const Instance* const instance : rows->List({.node = settings_.self})) {
    if (IsUnderConstruction(instance->state) || instance->state == InstanceState::kDeleteWait ||
        rows->tasks.snapshots.contains(instance->uuid))
      steps_.End(instance->uuid.value, std::unexpected(error), now);
  }
  gathering_.BeginIn(1);
}

Result<void> Reconciler::RecordStalls() {
  const auto rows = TRY(rows_.Known());
  const auto stalls = Stalls();
  for (const Instance* const instance : rows->List({.node = settings_.self})) {
    const std::string message = MessageFor(*instance, stalls);
    if (message != instance->error_message)
      TRY(store_.instances.ReplaceMessage(*instance, message));
  }
  return {};
}

void Reconciler::StopOverdueSnapshots(const Desired& desired) {
  std::erase_if(snapshot_stops_, [&desired](const auto& entry) {
    const auto row = std::ranges::find(desired.instances, entry.first, &Instance::uuid);
    const bool has_ended = row == desired.instances.end() || IsEnding(row->state);
    if (!has_ended || std::ranges::contains(desired.snapshots, entry.first)) return false;
    std::stop_source(entry.second).request_stop();
    return true;
  });
}

Reconciler::Job Reconciler::SnapshotJob(const TakeSnapshots& take) {
  // An instance that is off must stay off while it is copied. One that runs may change its state.
  return Job{"snapshot", &snapshots_, SnapshotKey(take.id),
             [this, take, stop = snapshot_stops_[take.id].get_token()] {
               return snapshot_taker_.Take(take.id, take.running, stop);
             },
             take.running ? "" : take.id.value};
}

Reconciler::Job Reconciler::PowerJob(const PowerStep& step) {
  const auto work = [this, step] { return power_.Step(step.id, step.action); };
  switch (step.action) {
    case PowerAction::kStart: return Job{"start", &builds_, step.id.value, work};
    case PowerAction::kPowerOff: return Job{"stop", &short_jobs_, step.id.value, work};
    case PowerAction::kResume: return Job{"resume", &short_jobs_, step.id.value, work};
    default: return Job{"record_power", &short_jobs_, step.id.value, work};
  }
}

Reconciler::Job Reconciler::RestartJob(const AdvanceRestart& advance) {
  return Job{"restart", &restarts_, advance.id.value,
             [this, advance] { return restart_keeper_.Step(advance.id, stop_.get_token()); }};
}

// A guest that is off must not wait for the long copies of others.
Reconciler::Job Reconciler::RestartJob(const ReceiveMove& receive) {
  return Job{
      "receive_move", receive.is_off ? &short_jobs_ : &arrivals_, "move " + receive.move,
      [this, receive] { return moves_.Receive(receive.id, receive.move, stop_.get_token()); }};
}

Reconciler::Job Reconciler::RestartJob(const DropIncoming& drop) {
  return Job{"drop_incoming", &short_jobs_, "move " + drop.move,
             [this, drop] { return moves_.Drop(drop.move); }};
}

Reconciler::Job Reconciler::VerificationJob(const InstanceId& id) {
  const auto verify = [this, id]() -> Result<void> {
    const auto rows = TRY(rows_.Known());
    const auto row = rows->instances.find(id);
    if (row == rows->instances.end() || !IsUnderConstruction(row->second->state)) return {};
    std::unique_lock lock(verified_mutex_);
    std::erase_if(verified_, [&](const InstanceId& one) { return !rows->instances.contains(one); });
    if (verified_.contains(id)) return {};  // The plan is older than the end of the last job.
    lock.unlock();
    if (!TRY(fetcher_.VerifyRestore(*row->second, stop_.get_token()))) return {};
    lock.lock();
    verified_.insert(id);
    return {};
  };
  return Job{"verify", &fetches_, id.value, verify};
}

Reconciler::Job Reconciler::JobFor(const PlannedAction& action) {
  const Overloaded job_for{
      [this](const FetchImage& fetch) {
        return Job{"fetch", &fetches_, FetchKey(fetch.url),
                   [this, url = fetch.url] { return FetchIfNeeded(url); }};
      },
      [this](const VerifyRestore& restore) { return VerificationJob(restore.id); },
      [this](const BuildInstance& build) {
        return Job{"build", &builds_, build.id.value,
                   [this, id = build.id] { return builder_.Build(id); }};
      },
      [this](const PowerStep& step) { return PowerJob(step); },
      [this](const PlugInterfaces& plug) {
        return Job{"plug", &builds_, plug.id.value,
                   [this, id = plug.id] { return builder_.Plug(id); }};
      },
      [this](const UpdateDriveKeys& update) {
        return Job{"drive_keys", &short_jobs_, update.id.value, [this, id = update.id] {
                     const auto rows = rows_.Last();
                     if (!rows->instances.contains(id)) return Result<void>();
                     return builder_.drive_keys().Update(*rows->instances.at(id));
                   }};
      },
      [this](const RemoveInstance& remove) {
        return Job{"remove", &short_jobs_, remove.id.value,
                   [this, remove] { return builder_.Remove(remove.id, EndingOf(remove)); }};
      },
      [this](const RetireInstance& retire) {
        return Job{"retire", &short_jobs_, retire.id.value,
                   [this, retire] { return builder_.Retire(retire.id, retire.successor); }};
      },
      [this](const TakeSnapshots& take) { return SnapshotJob(take); },
      [this](const AdvanceRestart& advance) { return RestartJob(advance); },
      [this](const ReceiveMove& receive) { return RestartJob(receive); },
      [this](const DropIncoming& drop) { return RestartJob(drop); },
      [this](const PutBackDisks& back) {
        return Job{"put_back", &short_jobs_, back.id.value,
                   [this, id = back.id] { return disposal_.PutBack(id); }};
      },
      [this](const ReviewKeptDisks& review) {
        return Job{"review_kept", &short_jobs_, review.id.value,
                   [this, id = review.id] { return disposal_.ReviewKept(id); }};
      },
      [this](const TakeBackInstance& back) {
        return Job{"take_back", &short_jobs_, back.id.value,
                   [this, id = back.id] { return store_.nodes.TakeBack(id); }};
      },
  };
  return std::visit(job_for, action);
}

// The pass may have read its rows while an earlier fetch of this URL ran. If that fetch left no
// image in the cache, the whole file would be downloaded again for nobody.
Result<void> Reconciler::FetchIfNeeded(const std::string& url) {
  const auto rows = TRY(rows_.Known());
  const auto needed = NeededImages(*rows, store::Records(rows->List({.node = settings_.self})));
  if (!std::ranges::contains(needed, url, &NeededImage::url)) return {};
  std::int64_t refresh_asked_us = 0;
  for (const auto& task : rows->tasks.images) {
    if (task.url == url) refresh_asked_us = std::max(refresh_asked_us, task.refresh_asked_us);
  }
  return fetcher_.Fetch(url, refresh_asked_us, stop_.get_token());
}

bool Reconciler::InFlight(const std::string& key) const {
  return builds_.Runs(key) || short_jobs_.Runs(key) || fetches_.Runs(key) || snapshots_.Runs(key) ||
         restarts_.Runs(key) || arrivals_.Runs(key);
}

// If too many jobs run, the action is planned again when one of them ends, because that begins a
// new pass.
void Reconciler::Submit(const Job& job) {
  if (job.kind->Full() || InFlight(job.key)) return;
  if (just_failed_.contains({job.name, job.key})) return gathering_.BeginIn(1);
  const std::string& pool_key = job.alone_with.empty() ? job.key : job.alone_with;
  const bool taken = workers_.Submit(pool_key, [this, job] {
    loop_.Post([this, job, result = Do(job)] { OnFinished(job, result); });
  });
  if (taken) {
    job.kind->Begin(job.key);
    // If this job meets a new fault of the storage, the next instance already goes elsewhere.
    if (job.kind == &builds_ || job.kind == &fetches_) build_check_.job().Begin();
  } else {
    gathering_.BeginIn(1);
  }
}

Result<void> Reconciler::Do(const Job& job) {
  const Stopwatch watch(actions_took_[{{"action", job.name}}]);
  const ActorScope acting({"reconciler"});
  const bool is_copy = job.kind == &fetches_ || job.kind == &snapshots_ || job.name == kReceiveMove;
  steps_.Begin(job.key, is_copy, std::chrono::steady_clock::now());
  Result<void> done = job.work();
  steps_.End(job.key, done, std::chrono::steady_clock::now());
  const bool early = !done && done.error().code == Code::kNotReady;
  ++actions_[{{"action", job.name}, {"result", done ? "done" : early ? "early" : "failed"}}];
  return done;
}

void Reconciler::OnFinished(const Job& job, const Result<void>& result) {
  job.kind->End(job.key, result.has_value());
  if (job.kind == &snapshots_) on_snapshot_();
  rows_.Invalidate();  // The job may have found that another node has changed its row.
  if (result) {
    gathering_.Begin();
  } else {
    // "Not ready" is not a failure.
    if (result.error().code != Code::kNotReady) {
      just_failed_.emplace(job.name, job.key);
      log::Warn("a step is tried again later object={} error={}", job.key, result.error().message);
    }
    gathering_.BeginIn(1);
  }
}

}  // namespace sf::reconcile
