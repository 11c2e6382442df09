// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/replica_repair.h"

#include <algorithm>
#include <map>
#include <system_error>
#include <utility>

#include "images/image_ref.h"
#include "node/base/log.h"
#include "node/reconcile/images/repair_report.h"

namespace sf::reconcile {
namespace {

namespace fs = std::filesystem;

constexpr int kWatchTicks = 2;
constexpr int kRepairRetryTicks = 30;
constexpr int kRequestPollTicks = 10;
constexpr int kIdleTicks = 3600;
constexpr int kPauseForEachListing = 500;  // times its duration
constexpr std::chrono::seconds kMaxListingPause{30};

}  // namespace

ReplicaRepair::ReplicaRepair(Options options)
    : storage_(std::move(options.storage)),
      store_(options.store),
      rows_(options.rows),
      cache_(options.cache),
      files_(options.files),
      shelf_(options.shelf),
      fetcher_(options.fetcher),
      watching_(options.loop, options.workers, "damaged files", kWatchTicks,
                [this] { return Watch(); }),
      verifying_(options.loop, options.workers, "file verification", kIdleTicks,
                 [this] { return VerifyRequested(); }),
      repairing_(options.loop, options.workers, "file repair", kIdleTicks, [this] {
        return [this, tried_all = RepairAll().has_value()] {
          if (!tried_all) repairing_.BeginIn(kWatchTicks);
          if (!failures().empty()) repairing_.BeginIn(kRepairRetryTicks);
        };
      }) {}

void ReplicaRepair::Tick() {
  for (PeriodicJob* const job : {&watching_, &verifying_, &repairing_}) job->Tick();
}

void ReplicaRepair::Stop() {
  for (PeriodicJob* const job : {&watching_, &verifying_, &repairing_}) job->Stop();
  stop_.request_stop();
}

// A mark and a rename both change the time of the directory, so an idle node lists no files. Each
// new file does so too, so a busy node limits the share of its time that it spends on listing.
PeriodicJob::Finish ReplicaRepair::Watch() {
  std::error_code ignored;
  const std::array times = {fs::last_write_time(storage_ / "blobs", ignored),
                            fs::last_write_time(storage_ / "images", ignored)};
  const auto begun = std::chrono::steady_clock::now();
  if (times == directory_times_ || begun < next_listing_) return [] {};
  const auto damaged = shelf_.RecordDamage();
  watching_.NoteResult(damaged);
  if (!damaged) return [] {};
  directory_times_ = times;
  if (damaged->empty() && failures().empty()) {
    const auto pause = kPauseForEachListing * (std::chrono::steady_clock::now() - begun);
    next_listing_ = begun + std::min<std::chrono::nanoseconds>(pause, kMaxListingPause);
    return [] {};
  }
  return [this] { repairing_.Begin(); };
}

PeriodicJob::Finish ReplicaRepair::VerifyRequested() {
  const auto requests = store_.blob_copies.ToVerify(store_.self);
  // An operator may be waiting for a drain, so a lost hint must not cost minutes.
  bool again = !requests || std::ranges::any_of(rows_.Last()->nodes, &NodeRecord::drained);
  for (const auto& [blob, asked_us] : requests.value_or(std::map<BlobId, std::int64_t>())) {
    auto done = VerifyReplica(blob);
    if (done) done = store_.blob_copies.RecordVerified(blob, store_.self, asked_us);
    if (done) continue;
    again = true;
    if (done.error().code == Code::kUnavailable) break;
    log::IfFailed("verifying a replica", done);
  }
  return [this, again] {
    if (again) verifying_.BeginIn(kRequestPollTicks);
  };
}

// Afterwards, the replica is good or has no row.
Result<void> ReplicaRepair::VerifyReplica(const BlobId& id) {
  for (const StoredBlob& stored : TRY(store_.blobs.List({.uuid = id}))) {
    std::optional<fs::path> file;
    if (stored.blob.stored) {
      file = files_.Find(stored.blob.sha256);
    } else if (const auto image = cache_.FindDigest(stored.blob.sha256)) {
      file = image->path;
    }
    if (file && TRY(shelf_.Verify(*file, stop_.get_token()))) return {};
  }
  return shelf_.RecordHeld();
}

// Blobs sort before images, which are made from them.
Result<void> ReplicaRepair::RepairAll() {
  RepairReport report{.began_at = images::UnixNow()};
  std::map<fs::path, std::string> by_digest;
  for (const fs::path& file : TRY(shelf_.RecordDamage())) {
    auto repaired = Repair(file);
    if (repaired) continue;
    if (repaired.error().code == Code::kNotReady || stop_.stop_requested()) return repaired;
    report.errors[file.filename()] = repaired.error().message;
    by_digest.emplace(file.stem(), TRY(NameOf(file)) + ": " + repaired.error().message);
  }
  TRY(shelf_.RecordDamage());
  std::vector<std::string> failed;
  failed.reserve(by_digest.size());
  for (const auto& [digest, text] : by_digest) failed.push_back(text);
  failures_.Write(std::move(failed));
  if (!report.errors.empty())
    log::IfFailed("reporting failed repairs", WriteRepairReport(storage_, report));
  return {};
}

Result<void> ReplicaRepair::Repair(const fs::path& file) {
  const store::FreshRows rows = TRY(rows_.Fresh());
  const std::string sha256 = file.stem();
  const bool is_image = file.has_extension();
  if (is_image && !TRY(shelf_.ImagesInUse(rows)).contains(sha256))
    return cache_.RemoveDamaged(sha256);
  const auto found = TRY(store_.blobs.List({.sha256 = sha256}));
  if (found.empty()) return Fail(Code::kNotFound, "its image or snapshot was deleted");
  const Blob& blob = found[0].blob;
  if (!is_image) {
    TRY(shelf_.Bring(blob, stop_.get_token(), Reread::kNo));
    return {};
  }
  auto copied = fetcher_.CopyImage(blob, stop_.get_token());
  if (copied || blob.stored || copied.error().code == Code::kNotReady) return copied;
  return FetchFromSource(blob);
}

Result<void> ReplicaRepair::FetchFromSource(const Blob& blob) {
  const auto source = images::ParseImageUrl(TRY(store_.blobs.SourceOf(blob.uuid)));
  if (!source || changed_at_source_.contains(blob.uuid))
    return Fail(Code::kNotFound, "no good copy is available from another node or from its source");
  const auto image = cache_.Fetch({source->url, blob.sha256}, {}, stop_.get_token());
  if (image) return {};
  if (image.error().code == Code::kCorrupt) changed_at_source_.insert(blob.uuid);
  return std::unexpected(image.error());
}

Result<std::string> ReplicaRepair::NameOf(const fs::path& file) const {
  for (const StoredBlob& stored : TRY(store_.blobs.List({.sha256 = file.stem().string()}))) {
    std::string name = TRY(store_.blobs.NameOf(stored.blob.uuid));
    if (!name.empty()) return name;
  }
  return file.string();
}

}  // namespace sf::reconcile
