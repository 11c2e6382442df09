// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/copy_keeper.h"

#include <algorithm>
#include <utility>

#include "node/base/log.h"

namespace sf::reconcile {
namespace {

constexpr int kCopyLookTicks = 300;
constexpr int kPauseTicks = 10;  ///< between plans that others cause
constexpr int kCopyTicks = 30;   ///< until a failed copy is retried
constexpr int kRetryTicks = 3;
constexpr int kOverdueTicks = 120;
constexpr int kNewBlobTicks = 60;  ///< A later use is found by the periodic plan.

}  // namespace

CopyKeeper::CopyKeeper(Options options)
    : loop_(options.loop),
      workers_(options.workers),
      store_(options.store),
      shelf_(options.shelf),
      fetcher_(options.fetcher),
      most_copies_(options.most_copies),
      wake_other_(std::move(options.wake_other)),
      on_plan_(std::move(options.on_plan)),
      looking_(options.loop, options.workers, "copies", kCopyLookTicks, [this] { return Look(); }),
      following_(options.loop, options.workers, "new blobs", /*period_ticks=*/1,
                 [this] { return FollowNewBlobs(); }) {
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
  stop_.request_stop();
}

// A new blob waits for one tick, because a file for a guest is an artifact for a moment.
PeriodicJob::Finish CopyKeeper::FollowNewBlobs() {
  using enum store::BlobUse;
  bool needs_plan = false;
  for (const auto& [blob, age] : std::exchange(new_blobs_, {})) {
    const store::BlobUse use = store_.blob_copies.UseOf(blob).value_or(kLasting);
    if (use == kLasting || (use == kTransfer && shelf_.DrainedByNode()[store_.self]))
      needs_plan = true;
    if (use == kNone && age < kNewBlobTicks) new_blobs_[blob] = age + 1;
  }
  for (const BlobId& blob : store_.blobs.TakeStored()) new_blobs_[blob] = 0;
  if (!needs_plan) return [] {};
  stored_here_ = true;
  return [this] { looking_.Begin(); };
}

PeriodicJob::Finish CopyKeeper::Look() {
  const bool stored_here = stored_here_.exchange(false);
  const std::uint64_t digests = shelf_.late_digests();
  // The next image, or the maintenance, repeats it after an error.
  if (digests_.exchange(digests) != digests) (void)shelf_.RecordHeld();
  return [this, stored_here, plan = shelf_.Plan()] { OnLooked(plan, stored_here); };
}

void CopyKeeper::OnLooked(const Result<CopyPlan>& plan, bool stored_here) {
  looking_.NoteResult(plan);
  looked_at_ = ticks_;
  std::string error = plan ? "" : plan.error().message;
  if (plan && plan->without_room > 0) error = "no node has room for more copies of some blobs";
  if (error_.Changes(error)) log::Warn("blobs lack copies error={}", error);
  if (!plan && stored_here) stored_here_ = true;
  if (!plan || !plan->too_few.empty()) looking_.BeginIn(kCopyTicks);
  if (!plan) return;
  on_plan_();
  too_few_ = plan->too_few.size();
  CountOverdue(plan->too_few);
  out_of_reach_ = plan->out_of_reach;
  if (stored_here) std::ranges::for_each(plan->others, wake_other_);
  std::erase_if(failed_, [&](const auto& one) {
    return !copying_.contains(one.first) && !std::ranges::contains(plan->to_copy, one.first);
  });
  for (const BlobId& blob : plan->to_copy) Copy(blob);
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
  const bool taken = workers_.Submit("copy " + blob.value, [this, blob] {
    loop_.Post([this, blob, copied = Bring(blob)] { OnCopied(blob, copied); });
  });
  if (taken) copying_.insert(blob);
  under_way_ = copying_.size();
}

Result<void> CopyKeeper::Bring(const BlobId& blob) {
  const auto found = TRY(store_.blobs.List({.uuid = blob}));
  if (found.empty()) return {};
  if (!found[0].blob.stored) return fetcher_.CopyImage(found[0].blob, stop_.get_token());
  TRY(shelf_.Bring(found[0].blob, stop_.get_token()));
  return {};
}

// Each end causes a new plan, which includes copies that had to wait for a free place.
void CopyKeeper::OnCopied(const BlobId& blob, const Result<void>& copied) {
  copying_.erase(blob);
  under_way_ = copying_.size();
  looking_.BeginIn(1);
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
