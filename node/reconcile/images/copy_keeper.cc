// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/copy_keeper.h"

#include <algorithm>
#include <utility>

#include "node/base/log.h"
#include "node/base/request_scope.h"

namespace sf::reconcile {
namespace {

constexpr int kCopyLookTicks = 300;
constexpr int kPauseTicks = 10;  ///< between plans that others cause
constexpr int kCopyTicks = 30;   ///< until a failed copy is retried
constexpr int kRetryTicks = 3;
constexpr int kOverdueTicks = 120;
/// A file for a guest is an artifact for a moment, so a new blob waits for the next tick.
constexpr std::chrono::milliseconds kFirstUse{500};
constexpr std::chrono::seconds kLastUse{60};  ///< A later use is found by the periodic plan.

}  // namespace

CopyKeeper::CopyKeeper(Options options)
    : loop_(options.loop),
      workers_(options.workers),
      store_(options.store),
      shelf_(options.shelf),
      fetcher_(options.fetcher),
      most_copies_(options.most_copies),
      on_plan_(std::move(options.on_plan)),
      looking_(options.loop, options.workers, "copies", kCopyLookTicks, [this] { return Look(); }),
      following_(options.loop, options.workers, "new blobs", /*period_ticks=*/1,
                 [this] { return FollowNewBlobs(); }),
      hearing_(options.loop, options.workers, "requested copies", /*period_ticks=*/0,
               [this] { return HearRequests(); }) {
  options.metrics.Gauge("shakenfist_blob_copies_under_way",
                        "Stored blobs that this node copies just now.", under_way_);
  options.metrics.Gauge(
      "shakenfist_blobs_with_too_few_copies",
      "Stored blobs of the cluster of which fewer nodes have a copy than should and could.",
      too_few_);
  options.metrics.Gauge("shakenfist_blobs_out_of_reach",
                        "Stored blobs of the cluster that no node has which answers.",
                        out_of_reach_);
}

void CopyKeeper::Wake() {
  loop_.Post([this] { looking_.BeginIn(std::max(1, looked_at_ + kPauseTicks - ticks_)); });
}

void CopyKeeper::Tick() {
  ++ticks_;
  if (shelf_.late_digests() != digests_) looking_.BeginIn(1);
  if (auto drained = shelf_.DrainedByNode(); drained != drained_) {
    drained_ = std::move(drained);
    looking_.BeginIn(1);
  }
  looking_.Tick();
  following_.Tick();
}

void CopyKeeper::Stop() {
  looking_.Stop();
  following_.Stop();
  hearing_.Stop();
  stop_.request_stop();
}

PeriodicJob::Finish CopyKeeper::FollowNewBlobs() {
  const auto now = Clock::now();
  for (const Blob& blob : store_.blobs.TakeStored())
    new_blobs_[blob.uuid] = {.stored_at = now, .due = blob.is_snapshot() ? now : now + kFirstUse};
  for (auto& [id, blob] : std::exchange(new_blobs_, {})) {
    if (blob.due > now || Follow(id, blob)) new_blobs_[id] = blob;
  }
  return [] {};
}

bool CopyKeeper::Follow(const BlobId& id, NewBlob& blob) {
  using enum store::BlobUse;
  const auto now = Clock::now();
  const store::BlobUse use = store_.blob_copies.UseOf(id).value_or(kLasting);
  if (use == kTransfer && !shelf_.DrainedByNode()[store_.self]) return false;
  const bool is_recent = now < blob.stored_at + kLastUse;
  if (use == kNone) return is_recent && !blob.was_offered;
  const auto plan = shelf_.Offer(id);
  if (!plan) return is_recent;
  if (plan->too_few.empty()) return false;
  if (std::exchange(blob.was_offered, true) || plan->others.empty()) {
    Wake();  // The plans keep trying, and report it.
    return false;
  }
  blob.due = now + std::chrono::seconds(kCopyTicks);
  return true;
}

PeriodicJob::Finish CopyKeeper::HearRequests() {
  return [this, heard = shelf_.Requested().value_or(std::vector<BlobId>())] {
    const std::size_t known = requested_.size();
    for (const BlobId& blob : heard) {
      if (!std::ranges::contains(requested_, blob)) requested_.push_back(blob);
    }
    if (requested_.size() == known) return Wake();
    CopyRequested();
  };
}

void CopyKeeper::CopyRequested() {
  for (const BlobId& blob : requested_) Copy(blob);
}

PeriodicJob::Finish CopyKeeper::Look() {
  const std::uint64_t digests = shelf_.late_digests();
  // The next image, or the maintenance, repeats it after an error.
  if (digests_.exchange(digests) != digests) (void)shelf_.RecordHeld();
  return [this, plan = shelf_.Plan()] { OnLooked(plan); };
}

void CopyKeeper::OnLooked(const Result<CopyPlan>& plan) {
  looking_.NoteResult(plan);
  looked_at_ = ticks_;
  std::string error = plan ? "" : plan.error().message;
  if (plan && plan->without_room > 0) error = "no node has room for more copies of some blobs";
  if (error_.Changes(error)) log::Warn("blobs lack copies error={}", error);
  // Nothing wakes this when an unreachable node answers again.
  if (!plan || !plan->too_few.empty() || plan->out_of_reach > 0) looking_.BeginIn(kCopyTicks);
  if (!plan) return;
  on_plan_();
  too_few_ = plan->too_few.size();
  CountOverdue(plan->too_few);
  out_of_reach_ = plan->out_of_reach;
  std::erase_if(failed_, [&](const auto& one) {
    return !copying_.contains(one.first) && !std::ranges::contains(plan->to_copy, one.first);
  });
  for (const BlobId& blob : plan->to_copy) Copy(blob);
  CopyRequested();
}

void CopyKeeper::CountOverdue(const std::set<BlobId>& too_few) {
  std::erase_if(lacking_since_, [&](const auto& one) { return !too_few.contains(one.first); });
  std::uint64_t count = 0;
  for (const BlobId& blob : too_few) {
    const int since = lacking_since_.try_emplace(blob, ticks_).first->second;
    if (ticks_ - since >= kOverdueTicks) ++count;
  }
  overdue_ = count;
}

void CopyKeeper::Copy(const BlobId& blob) {
  if (copying_.size() >= most_copies_ || copying_.contains(blob)) return;
  const auto failed = failed_.find(blob);
  if (failed != failed_.end() && failed->second.again_at > ticks_) {
    return looking_.BeginIn(failed->second.again_at - ticks_);
  }
  const bool is_requested = std::ranges::contains(requested_, blob);
  const bool taken = workers_.Submit("copy " + blob.value, [this, blob, is_requested] {
    const Result<void> copied = Bring(blob);
    // The request would stay if the file was here already. The next plan ends it after an error.
    if (is_requested) (void)store_.blob_copies.End(blob, store_.self, /*here=*/false);
    loop_.Post([this, blob, copied] { OnCopied(blob, copied); });
  });
  if (taken) copying_.insert(blob);
  under_way_ = copying_.size();
}

Result<void> CopyKeeper::Bring(const BlobId& blob) {
  const auto found = TRY(store_.blobs.List({.uuid = blob}));
  if (found.empty()) return {};
  if (!found[0].blob.stored) return fetcher_.CopyImage(found[0].blob, stop_.get_token());
  TRY(shelf_.Bring(found[0].blob, stop_.get_token()));
  shelf_.AddName(found[0].blob.sha256);
  // After an error, the next snapshot displaces the old one.
  const ActorScope acting({"reconciler"});
  log::IfFailed("deleting displaced snapshots", store_.named_snapshots.NoteReplica(blob));
  return {};
}

// A new plan retries a failure, includes copies that had to wait for a free place, and corrects the
// metrics. A request that was simply met needs none.
void CopyKeeper::OnCopied(const BlobId& blob, const Result<void>& copied) {
  copying_.erase(blob);
  under_way_ = copying_.size();
  if (std::erase(requested_, blob) == 0 || !copied || too_few_ > 0) looking_.BeginIn(1);
  CopyRequested();
  if (copied) {
    failed_.erase(blob);
    return;
  }
  const bool busy = copied.error().code == Code::kNotReady;
  Failure& failure = failed_[blob];
  failure.again_at = ticks_ + (busy ? kRetryTicks : kCopyTicks);
  const std::string& error = copied.error().message;
  if (busy || !failure.error.Changes(error)) return;
  log::Warn("a blob was not copied blob={} error={}", blob, error);
}

}  // namespace sf::reconcile
