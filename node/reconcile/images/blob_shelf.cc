// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/blob_shelf.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "compute/capacity.h"
#include "compute/instance_files.h"
#include "images/integrity.h"
#include "images/kept_files.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/reconcile/lost_nodes.h"

namespace sf::reconcile {
namespace {

/// Time for the creator of a new file to use it.
constexpr std::chrono::minutes kCopyGrace{10};
/// Guests can write this much between two checks of the free space.
constexpr std::uint64_t kMinHeadroom = 2 * kGigabyte;

/// Each pass of the reconciler copies the names, and gossip announces fewer than these.
constexpr std::size_t kMaxStoredNames = 200;

std::string ImageNameOf(const std::string& sha256) { return "#sha256=" + sha256; }

/// The nodes that are not lost, with their unreserved space.
std::vector<CopyNode> ToCopyNodes(std::vector<NodeRecord> rows, const ClusterView& view,
                                  const Watch& watch) {
  const auto lost = FindLost(view, rows, watch);
  std::erase_if(rows, [&](const NodeRecord& row) { return std::ranges::count(lost, row.name); });
  std::vector<CopyNode> nodes;
  for (NodeRecord& row : rows) {
    CorrectState(row, view);
    const std::int64_t room_gb =
        CanBuild(view, row.name) ? row.limit.disk_gb - row.used.disk_gb : 0;
    nodes.push_back({row.name, row.state == "created", room_gb << 30, row.drained});
  }
  return nodes;
}

std::uint64_t UnusedRoomOf(const Instance& instance, const ShelfSettings& settings) {
  const compute::InstanceFiles files(settings.folder.parent_path() / "instances", instance.uuid);
  std::uint64_t room = static_cast<std::uint64_t>(DiskTotalGb(instance)) * kGigabyte;
  for (std::size_t i = 0; i < instance.disks.size(); ++i)
    room -= std::min(room, images::AllocatedBytes(files.Disk(i)));
  return room;
}

/// Returns the room of the instances that wait for their images, and whose predecessors may be gone
/// for good. They must not fail because their own room stays free.
std::uint64_t RoomOfSuccessors(const store::Picture& rows, const ShelfSettings& settings) {
  std::uint64_t room = 0;
  for (const Instance* const instance : rows.List({.node = settings.self})) {
    const bool replaces = !instance->spec.replaces.empty() || !instance->member.group.empty();
    if (replaces && IsUnderConstruction(instance->state)) room += UnusedRoomOf(*instance, settings);
  }
  return room;
}

std::set<std::string> DigestsOf(const std::set<std::filesystem::path>& images) {
  std::set<std::string> digests;
  for (const std::filesystem::path& image : images) digests.insert(image.stem());
  return digests;
}

/// The digests of the images that disks on this host are based on. A row can name another one, if
/// the node died before it had recorded the right one.
Result<std::set<std::string>> ImagesBelowDisks(const ShelfSettings& settings) {
  const std::filesystem::path instances = settings.folder.parent_path() / "instances";
  std::set<std::string> digests;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(instances, error), end; !error && entry != end;
       entry.increment(error))
    digests.merge(DigestsOf(images::BackingFilesIn(entry->path())));
  if (!error || error == std::errc::no_such_file_or_directory) return digests;
  return Fail(Code::kInternal, "cannot list {}: {}", instances.string(), error.message());
}

std::set<std::string> ImagesInLostFound(const ShelfSettings& settings) {
  std::set<std::string> digests;
  for (const auto& entry : ListFolder(settings.folder.parent_path() / "lost-found")) {
    for (const auto& base : ListFolder(entry / "bases")) digests.insert(base.stem());
  }
  return digests;
}

}  // namespace

/// A copy in progress. This node knows it, and so do the others, unless that could not be recorded.
class BlobShelf::UnderWay {
 public:
  static Result<UnderWay> Begin(BlobShelf& shelf, const BlobId& blob) {
    UnderWay one(shelf, blob);
    {
      const std::lock_guard lock(shelf.mutex_);
      if (!shelf.under_way_.insert(blob).second) {
        one.shelf_ = nullptr;
        return Fail(Code::kNotReady, "blob {} is already being copied", blob);
      }
    }
    TRY(shelf.store_.blob_copies.Begin(blob, shelf.settings_.self));
    return one;
  }
  UnderWay(UnderWay&& other) noexcept
      : shelf_(std::exchange(other.shelf_, nullptr)), blob_(other.blob_), here_(other.here_) {}
  UnderWay& operator=(UnderWay&&) = delete;
  ~UnderWay() {
    if (shelf_ == nullptr) return;
    // If this fails, RecordHeld() and Plan() correct the database later.
    (void)shelf_->store_.blob_copies.End(blob_, shelf_->settings_.self, here_);
    const std::lock_guard lock(shelf_->mutex_);
    shelf_->under_way_.erase(blob_);
  }
  void IsHere() { here_ = true; }

 private:
  UnderWay(BlobShelf& shelf, BlobId blob) : shelf_(&shelf), blob_(std::move(blob)) {}

  BlobShelf* shelf_;
  const BlobId blob_;
  bool here_ = false;
};

Result<images::BlobFile> BlobShelf::Bring(const Blob& blob, const std::stop_token& stop,
                                          Reread reread) {
  if (const auto path = files_.Find(blob.sha256)) {
    const auto bytes = static_cast<std::uint64_t>(blob.size);
    const bool is_trusted = reread == Reread::kNo && images::TotalBytes({*path}) == bytes;
    if (is_trusted || TRY(Verify(*path, stop)))
      return images::BlobFile{{blob.sha256, blob.sha512}, bytes, *path};
  }
  // The owners must hear of damage before the repair removes its mark.
  if (files_.IsDamaged(blob.sha256)) TRY(RecordDamage());
  UnderWay under_way = TRY(UnderWay::Begin(*this, blob.uuid));
  // The file may be here as an image, if a thin snapshot on another node has made it a stored one.
  const auto image = cache_.FindDigest(blob.sha256);
  const bool is_same = image && image->file_sha256 == blob.sha256 && TRY(Verify(image->path, stop));
  auto file = is_same ? TRY(StoreFileOf(*image, images::Digests{blob.sha256, blob.sha512}))
                      : TRY(Copy(blob, stop));
  under_way.IsHere();
  return file;
}

Result<std::filesystem::path> BlobShelf::BringForBuild(const BlobId& id, const std::string& what,
                                                       Reread reread) {
  const auto found = TRY(store_.blobs.List({.uuid = id}));
  if (found.empty() || !found[0].blob.stored) return Fail(Code::kNotFound, "{} not found", what);
  const auto file = Bring(found[0].blob, {}, reread);
  if (file) return file->path;
  const bool later = file.error().code == Code::kNotReady;
  return Fail(later ? Code::kUnavailable : file.error().code, "{}: {}", what, file.error().message);
}

Result<images::BlobFile> BlobShelf::Copy(const Blob& blob, const std::stop_token& stop) {
  const auto bytes = static_cast<std::uint64_t>(blob.size);
  TRY(EnsureRoom(bytes));
  auto holders = TRY(store_.image_sources.Holders(blob.uuid));
  const auto part = files_.NewPart();
  auto recorded = std::chrono::steady_clock::now();
  const auto record = [&](const NodeId& /*from*/, std::uint64_t done, std::uint64_t /*total*/) {
    constexpr std::chrono::seconds kPeriod{2};
    if (std::chrono::steady_clock::now() - recorded < kPeriod || rows_.away()) return;
    (void)store_.named_snapshots.RecordTransfer(blob.uuid, static_cast<std::int64_t>(done),
                                                blob.size);
    recorded = std::chrono::steady_clock::now();
  };
  const auto from = copier_.Copy(blob.uuid, std::move(holders), part, record, stop);
  if (!from) {
    std::error_code ignored;
    std::filesystem::remove(part, ignored);
    const Error& error = from.error();
    const bool given_up = error.code == Code::kUnavailable && !stop.stop_requested();
    if (!given_up) return std::unexpected(error);
    // A node does not notice by itself that it has sent wrong bytes.
    TRY(AskOthersToVerify(blob.uuid));
    if (!files_.IsDamaged(blob.sha256)) return Fail(Code::kNotFound, "{}", error.message);
    return Fail(Code::kNotFound, "the replica on node {} is damaged, and there is no good one: {}",
                settings_.self, error.message);
  }
  log::Info("blob copied blob={} node={} bytes={}", blob.uuid, from->node, from->bytes);
  // The file was compared with the row, which has the digest of the blob.
  return files_.KeepOwn(part, images::Digests{blob.sha256, blob.sha512}, from->file_sha256);
}

Result<images::BlobFile> BlobShelf::StoreFileOf(const images::CachedImage& image,
                                                std::optional<images::Digests> digests) {
  const auto part = files_.NewPart();
  TRY(images::LinkOrCopy(image.path, part));
  return files_.Keep(part, std::move(digests));
}

Result<Blob> BlobShelf::StoreImage(const std::string& sha256) {
  const auto image = cache_.FindDigest(sha256);
  if (!image) return Fail(Code::kNotFound, "image {} is damaged or not in the cache", sha256);
  // A thin snapshot has a file of its own in the cache, which is complete. Others may be stored in
  // another format than the cache has.
  for (const std::string& digest : {sha256, image->file_sha256}) {
    const auto known = TRY(store_.blobs.List({.sha256 = digest}));
    if (known.empty() || !known[0].blob.stored) continue;
    const bool is_disk = digest == image->file_sha256 || !known[0].blob.depends_on.empty();
    if (is_disk) return known[0].blob;
  }
  // Damaged bytes must not get a digest of their own.
  if (!TRY(Verify(image->path, {}))) return Fail(Code::kCorrupt, "image {} is damaged", sha256);
  const images::BlobFile file = TRY(StoreFileOf(*image, std::nullopt));
  Blob blob;
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  blob.virtual_size = static_cast<std::int64_t>(image->virtual_bytes);
  blob.source_format = ToString(images::DiskFormat::kQcow2);
  blob.fetched_at = images::UnixNow();
  return store_.blobs.Store(settings_.self, blob);
}

// The scheduler promises all but the reserve. So files may use half of it, or else a node whose
// room is all promised could not fetch the images for those disks.
std::uint64_t BlobShelf::Promised() const {
  const auto rows = rows_.Last();
  std::uint64_t promised = 0;
  for (const Instance* const instance : rows->List({.node = settings_.self})) {
    if (TakesRoom(*instance) && !IsEnding(instance->state))
      promised += UnusedRoomOf(*instance, settings_);
  }
  return std::max(settings_.reserve_bytes, promised + settings_.reserve_bytes / 2);
}

std::uint64_t BlobShelf::Headroom(std::uint64_t promised) const {
  return std::min(promised, std::max(settings_.reserve_bytes, kMinHeadroom));
}

// Most guests never fill their disks, so a promise alone erases nobody's kept disks.
std::uint64_t BlobShelf::KeptFree() const {
  const std::uint64_t promised = Promised();
  return std::max(Headroom(promised),
                  promised - std::min(promised, disposal_.KeptContents().bytes));
}

Result<std::uint64_t> BlobShelf::ShortOf(std::uint64_t wanted) const {
  return wanted - std::min(wanted, TRY(compute::ReadDiskSpace(settings_.folder)).free_bytes);
}

Result<std::uint64_t> BlobShelf::Missing(std::uint64_t more) const {
  return ShortOf(KeptFree() + more);
}

Result<CopyPlan> BlobShelf::PlanFor(const std::vector<BlobCopies>& blobs) {
  const auto view = cluster_();
  const auto up = std::chrono::steady_clock::now() - started_;
  const auto nodes =
      ToCopyNodes(TRY(rows_.Known(store::Heartbeats::kNeeded))->nodes, *view,
                  {.grace = settings_.lost_grace,
                   .since_start = std::chrono::duration_cast<std::chrono::seconds>(up)});
  return PlanCopies({blobs, nodes, settings_.self, settings_.copies});
}

Result<CopyPlan> BlobShelf::Plan() {
  TRY(ForgetEnded());
  TRY(CountDeleted());
  const auto blobs = TRY(store_.blob_copies.List());
  std::vector<std::string> names;
  for (const BlobCopies& blob : blobs) {
    if (names.size() == kMaxStoredNames) break;
    if (!blob.sha256.empty() && blob.holders.contains(settings_.self))
      names.push_back(ImageNameOf(blob.sha256));
  }
  stored_names_.Write(std::move(names));
  return PlanFor(blobs);
}

Result<CopyPlan> BlobShelf::Offer(const BlobId& blob) {
  const BlobCopies copies = TRY(store_.blob_copies.Find(blob));
  AddName(copies.sha256);
  CopyPlan plan = TRY(PlanFor({copies}));
  for (const NodeId& node : plan.others) {
    TRY(store_.blob_copies.Begin(blob, node));
    wake_other_(node);
  }
  return plan;
}

void BlobShelf::AddName(const std::string& sha256) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names = *stored_names_.Read();
  std::erase(names, ImageNameOf(sha256));
  names.insert(names.begin(), ImageNameOf(sha256));
  names.resize(std::min(names.size(), kMaxStoredNames));
  stored_names_.Write(std::move(names));
}

std::map<NodeId, bool> BlobShelf::DrainedByNode() const {
  const auto rows = rows_.Last();
  std::map<NodeId, bool> drained;
  for (const NodeRecord& node : rows->nodes) drained[node.name] = node.drained;
  return drained;
}

Result<std::vector<BlobId>> BlobShelf::Requested() {
  auto recorded = TRY(store_.blob_copies.ComingTo(settings_.self));
  const std::lock_guard lock(mutex_);
  std::erase_if(recorded, [this](const BlobId& blob) { return under_way_.contains(blob); });
  return recorded;
}

// If a crash ended a copy, its end could not be recorded, or a request was not heard, the other
// nodes would wait for it for ever.
Result<void> BlobShelf::ForgetEnded() {
  for (const BlobId& blob : TRY(Requested()))
    TRY(store_.blob_copies.End(blob, settings_.self, /*here=*/false));
  return {};
}

Result<std::set<std::string>> BlobShelf::ImagesInUse(const store::FreshRows& /*rows*/) const {
  auto in_use = TRY(store_.artifacts.DigestsUsedOn(settings_.self));
  // Disks move in both directions, so this would miss them with only one reading of the kept ones.
  in_use.merge(DigestsOf(disposal_.KeptContents().images));
  in_use.merge(ImagesInLostFound(settings_));
  in_use.merge(TRY(ImagesBelowDisks(settings_)));
  in_use.merge(DigestsOf(disposal_.KeptContents().images));
  return in_use;
}

Result<void> BlobShelf::EvictImages(const store::FreshRows& rows, std::uint64_t more) {
  const std::uint64_t missing = TRY(Missing(more));
  if (missing == 0) return {};
  const auto in_use = TRY(ImagesInUse(rows));
  const std::uint64_t freed = TRY(cache_.Evict(missing, in_use));
  if (freed > 0) log::Info("images evicted bytes={}", freed);
  return {};
}

Result<void> BlobShelf::EvictKeptDisks(const store::FreshRows& rows, std::uint64_t more,
                                       const NamespaceId& needy) {
  // A file that would not fit anyway costs nobody an undo.
  if (more > 0 &&
      TRY(ShortOf(Promised() + more)) > Reclaimable() + RoomOfSuccessors(*rows, settings_))
    return {};
  const auto needs_space = [&]() -> Result<bool> {
    TRY(EvictImages(rows, more));  // The last disks may have been the only ones to need one.
    return TRY(more > 0 ? Missing(more) : ShortOf(Headroom(Promised()))) > 0;
  };
  TRY(disposal_.EvictKept(rows, needy.empty() ? FastestGrowing() : needy, needs_space));
  return EvictImages(rows, more);
}

std::map<NamespaceId, std::int64_t> BlobShelf::ClaimsByNamespace(bool with_new) const {
  std::map<NamespaceId, std::int64_t> claims;
  const auto rows = rows_.Last();
  for (const Instance* const instance : rows->List({.node = settings_.self})) {
    if (!TakesRoom(*instance) || (IsUnderConstruction(instance->state) && !with_new)) continue;
    // Both a new disk and a write to a disk increase this.
    claims[instance->spec.name_space] +=
        2 * DiskTotalGb(*instance) * static_cast<std::int64_t>(kGigabyte) -
        static_cast<std::int64_t>(UnusedRoomOf(*instance, settings_));
  }
  return claims;
}

NamespaceId BlobShelf::FastestGrowing() const {
  std::map<NamespaceId, std::int64_t> growth = ClaimsByNamespace(/*with_new=*/true);
  const auto earlier = earlier_claims_.Read();
  for (const auto& [name, bytes] : *earlier) growth[name] -= bytes;
  const auto most =
      std::ranges::max_element(growth, {}, [](const auto& one) { return one.second; });
  return most != growth.end() && most->second > 0 ? most->first : NamespaceId();
}

Result<void> BlobShelf::KeepHeadroom() {
  const bool is_short =
      disposal_.KeptContents().bytes > 0 && TRY(ShortOf(Headroom(Promised()))) > 0;
  if (is_short) TRY(MakeRoom());
  earlier_claims_.Write(ClaimsByNamespace(/*with_new=*/false));
  return {};
}

Result<std::vector<BlobId>> BlobShelf::EvictSurplus(std::uint64_t more) {
  std::vector<BlobId> asked;
  std::uint64_t asked_bytes = 0;
  const CopyPlan plan = TRY(PlanFor(TRY(store_.blob_copies.List(settings_.self))));
  for (const BlobId& blob : plan.may_drop) {
    if (TRY(Missing(more)) <= asked_bytes) break;
    const auto found = TRY(store_.blobs.List({.uuid = blob}));
    if (found.empty()) continue;
    const auto permit = [&]() -> Result<bool> {
      if (!TRY(AskOthersToVerify(blob)))
        return store_.blob_copies.GiveUp(blob, settings_.self, settings_.copies);
      asked.push_back(blob);
      asked_bytes += static_cast<std::uint64_t>(found[0].blob.size);
      return false;
    };
    if (TRY(files_.GiveUp(found[0].blob.sha256, kCopyGrace, permit)))
      log::Info("copy of a blob given up blob={} bytes={}", blob, found[0].blob.size);
  }
  return asked;
}

Result<void> BlobShelf::MakeRoom(std::uint64_t more, const NamespaceId& needy) {
  if (TRY(Missing(more)) == 0) return {};
  // Fails if the database is another cluster's, in which no image would be in use.
  const store::FreshRows rows = TRY(rows_.Fresh());
  // The other steps may still help if the database cannot write.
  log::IfFailed("ending deleted blobs", disposal_.EndDeletedBlobs(rows));
  TRY(RemoveEnded(rows));
  TRY(EvictImages(rows, more));
  if (TRY(Missing(more)) == 0) return {};
  if (const auto asked = TRY(EvictSurplus(more)); !asked.empty()) {
    TRY(AwaitVerification(asked));
    TRY(EvictSurplus(more));
  }
  if (TRY(Missing(more)) == 0) return {};
  return EvictKeptDisks(rows, more, needy);
}

Result<void> BlobShelf::EnsureRoom(std::uint64_t bytes) {
  TRY(MakeRoom(bytes));
  const std::uint64_t missing = TRY(Missing(bytes));
  if (missing == 0) return {};
  const std::uint64_t kept_free = KeptFree();
  const std::uint64_t beyond_reserve = kept_free - settings_.reserve_bytes;
  if (missing <= std::min(RoomOfSuccessors(*rows_.Last(), settings_), beyond_reserve)) return {};
  return Fail(Code::kNoCapacity,
              "not enough disk space on node {}: {} more bytes are needed to store {} bytes; {} "
              "bytes are reserved (DISK_RESERVE and space allocated to disks)",
              settings_.self, missing, bytes, kept_free);
}

std::uint64_t BlobShelf::Reclaimable() const {
  auto in_use = ImagesBelowDisks(settings_);
  if (!in_use) return 0;
  in_use->merge(ImagesInLostFound(settings_));
  return disposal_.KeptContents().bytes + cache_.Evictable(*in_use) + deleted_bytes_;
}

Result<void> BlobShelf::RecordHeld() {
  return store_.blobs.RecordHeld(settings_.self, [this]() -> Result<store::HeldFiles> {
    store::HeldFiles held;
    for (const images::ImageRecord& image : cache_.Held()) {
      if (!cache_.FindDigest(image.sha256)) continue;  // It is damaged.
      held.cached[image.sha256] = {static_cast<std::int64_t>(image.file_bytes), image.file_sha256,
                                   image.sha512};
    }
    const auto stored = TRY(files_.Files());
    for (const auto& [sha256, bytes] : stored) {
      if (!files_.IsDamaged(sha256)) held.stored[sha256] = {bytes, sha256};
    }
    return held;
  });
}

std::vector<std::string> BlobShelf::Names() const {
  auto names = cache_.Names();
  const auto stored = stored_names_.Read();
  names.insert(names.end(), stored->begin(), stored->end());
  return names;
}

}  // namespace sf::reconcile
