// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/image_fetcher.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "images/image_file.h"
#include "images/image_ref.h"
#include "node/base/log.h"

namespace sf::reconcile {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kProgressPeriod{1};
constexpr int kProgressesPerEvent = 5;

Blob ToBlob(const images::CachedImage& image) {
  Blob blob;
  blob.sha256 = image.sha256;
  blob.sha512 = image.sha512;
  blob.size = static_cast<std::int64_t>(image.file_bytes);
  blob.fetched_size = static_cast<std::int64_t>(image.fetched_bytes);
  blob.virtual_size = static_cast<std::int64_t>(image.virtual_bytes);
  blob.source_format = image.source_format;
  blob.fetched_at = image.fetched_at;
  return blob;
}

/// The answer in which the source of `image` has delivered it to some node. As in the cache, a
/// checksum alone finds nothing.
Result<std::optional<store::KnownImage>> FindDelivery(const store::ImageSourceStore& sources,
                                                      const images::ImageUrl& image) {
  auto known = TRY(sources.FindUrl(ToString(image)));
  if (known || !image.pinned()) return known;
  known = TRY(sources.FindUrl(image.url));
  if (known && !image.Accepts(known->blob.sha256, known->blob.sha512)) return std::nullopt;
  return known;
}

}  // namespace

/// The right to ask a source. Only one node at a time has it.
class ImageFetcher::Claim {
 public:
  /// kNotReady: another node has it, which is alive and can build.
  static Result<Claim> Take(ImageFetcher& fetcher, const std::string& url) {
    store::ImageSourceStore& sources = fetcher.store_.image_sources;
    const NodeId& self = fetcher.self_;
    auto asker = sources.Claim(url, self);
    if (asker && *asker != self &&
        (!fetcher.copier_.CanReach(*asker) || !CanBuild(*fetcher.cluster_(), *asker)))
      asker = sources.Claim(url, self, *asker);
    if (!asker) {
      fetcher.has_stale_claim_ = true;  // It may have been written.
      return std::unexpected(asker.error());
    }
    if (*asker == self) return Claim(fetcher, url);
    return Fail(Code::kNotReady, "node {} is fetching {}", *asker, url);
  }
  Claim(Claim&& other) noexcept
      : fetcher_(std::exchange(other.fetcher_, nullptr)), url_(other.url_) {}
  Claim& operator=(Claim&&) = delete;
  ~Claim() {
    if (fetcher_ != nullptr && !fetcher_->store_.image_sources.Release(url_, fetcher_->self_))
      fetcher_->has_stale_claim_ = true;
  }

 private:
  Claim(ImageFetcher& fetcher, std::string url) : fetcher_(&fetcher), url_(std::move(url)) {}

  ImageFetcher* fetcher_;
  const std::string url_;
};

/// Writes the progress of one fetch to the database, but only once a period.
class ImageFetcher::ProgressReport {
 public:
  ProgressReport(store::ArtifactStore& artifacts, const std::string& url)
      : artifacts_(artifacts), url_(url) {}

  void operator()(std::uint64_t done, std::uint64_t total) {
    if (Clock::now() < next_) return;
    next_ = Clock::now() + kProgressPeriod;
    const bool with_event = count_++ % kProgressesPerEvent == 0;
    // An error does not matter: the next call writes newer figures.
    (void)artifacts_.RecordProgress(url_, static_cast<std::int64_t>(done),
                                    static_cast<std::int64_t>(total), with_event, from, readers);
  }

  NodeId from;             ///< which node the bytes come from; empty: the source
  NodeId copied_from;      ///< which node gave all of them
  NamespaceScope readers;  ///< An upload may claim any URL, so nobody sees the progress by default.

 private:
  store::ArtifactStore& artifacts_;
  const std::string& url_;
  Clock::time_point next_ = Clock::now() + kProgressPeriod;
  int count_ = 0;
};

ImageFetcher::ImageFetcher(Options options)
    : self_(std::move(options.self)),
      store_(options.store),
      cache_(options.cache),
      access_(options.access),
      shelf_(options.shelf),
      copier_(options.copier),
      cluster_(std::move(options.cluster)) {
  options.metrics.Counter(
      "shakenfist_image_requests_total",
      "What asking the source of an image came to; stale: it was away, and the copy "
      "here had to do.",
      "result",
      {{"fetched", fetched_}, {"confirmed", confirmed_}, {"stale", stale_}, {"failed", failed_}});
  options.metrics.Counter("shakenfist_image_fetched_bytes_total",
                          "Bytes of images had from their sources.", fetched_bytes_);
  options.metrics.Gauge("shakenfist_image_cache_images", "Images in the cache of this node.",
                        [this] { return static_cast<double>(cache_.Held().size()); });
  options.metrics.Gauge("shakenfist_image_cache_bytes", "What their files take up.", [this] {
    std::uint64_t bytes = 0;
    for (const images::ImageRecord& image : cache_.Held()) bytes += image.file_bytes;
    return static_cast<double>(bytes);
  });
}

Result<void> ImageFetcher::Fetch(const std::string& url, std::int64_t refresh_asked_us,
                                 const std::stop_token& stop) {
  const auto source = images::ParseImageSource(url);
  if (!source) return store_.artifacts.RecordFailure(url, source.error().message);
  if (images::BlobOf(*source)) return FetchBlob(url, *source, Reread::kNo, stop);
  TRY(shelf_.MakeRoom());
  ProgressReport report(store_.artifacts, url);
  const bool worth_asking = TRY(AskPeers(*source, report, stop));
  const bool must_ask = refresh_asked_us > 0 && !source->pinned();
  if (!must_ask && cache_.FreshEnough(*source)) {
    TRY(Record(url, TRY(cache_.Fetch(*source, {}, stop)), report, refresh_asked_us));
    return source->pinned() ? Tell(ToString(*source)) : Result<void>();
  }
  const Claim claim = TRY(Claim::Take(*this, source->url));
  // The node that asked the source before has recorded the answer.
  if (worth_asking) TRY(AskPeers(*source, report, stop));
  if (must_ask) cache_.Expire(source->url);
  return AskSource(url, *source, report, refresh_asked_us, stop);
}

Result<void> ImageFetcher::AskSource(const std::string& url, const images::ImageUrl& source,
                                     ProgressReport& report, std::int64_t refresh_asked_us,
                                     const std::stop_token& stop) {
  images::Route tried;
  Result<ImageAccess::Verdict> verdict;
  const auto check = [&](const images::Route& route) -> Result<void> {
    tried = route;
    verdict = access_.Judge(store_, url, route);
    if (!verdict) return std::unexpected(verdict.error());
    report.readers = verdict->permitted;
    if (verdict->is_wanted) return {};
    return Fail(Code::kForbidden, "{}: outside the reach of the namespaces that need it", url);
  };
  report.from = {};
  const auto image = cache_.Fetch(source, std::ref(report), stop, check);
  if (stop.stop_requested()) return Fail(Code::kUnavailable, "the fetch of {} was stopped", url);
  if (!image) {
    if (!verdict) return std::unexpected(verdict.error());
    log::Warn("image not fetched url={} error={}", url, image.error().message);
    const NamespaceScope permitted =
        tried.empty() ? NamespaceScope::All() : TRY(Enforce(url, tried));
    // The source has not failed, so the other namespaces have nothing to learn.
    if (!verdict->is_wanted) return {};
    ++failed_;
    return RecordFailure(url, image.error().message, permitted);
  }
  ++(image->fresh ? fetched_ : image->stale_reason.empty() ? confirmed_ : stale_);
  if (image->fresh) {
    fetched_bytes_ += image->fetched_bytes;
    log::Info("image fetched url={} bytes={}", url, image->fetched_bytes);
  }
  if (!image->no_disk.empty()) return RecordFile(url, *image, refresh_asked_us);
  TRY(Record(url, *image, report, refresh_asked_us));
  // The location of the file is recorded already, so a node that reads this finds it there.
  if (source.pinned()) TRY(Tell(ToString(source)));
  return Tell(source.url);
}

Result<NamespaceScope> ImageFetcher::Enforce(const std::string& url, const images::Route& route) {
  const ImageAccess::Verdict verdict = TRY(access_.Judge(store_, url, route));
  for (const auto& [name_space, message] : verdict.refused)
    TRY(RecordFailure(url, message, {name_space}));
  return verdict.permitted;
}

// The artifact first: a crash in between leaves instances that wait, and the next pass fetches and
// fails again for them.
Result<void> ImageFetcher::RecordFailure(const std::string& url, const std::string& message,
                                         const NamespaceScope& among) {
  TRY(store_.artifacts.RecordFailure(url, message, among));
  return store_.instances.FailWaitingFor(self_, url, message, among);
}

// Uses what others know as if this node had asked the source itself, even if that is too old to
// rely on. Then the source is asked, and confirms it without sending it again, does not answer, or
// has a new image, and the copy was in vain.
Result<bool> ImageFetcher::AskPeers(const images::ImageUrl& image, ProgressReport& report,
                                    const std::stop_token& stop) {
  if (image.pinned() && cache_.Find(image)) return true;
  const auto known = TRY(FindDelivery(store_.image_sources, image));
  if (!known) return true;
  const double heard_at = images::UnixNow() - known->age_s;
  const auto told = cache_.Told(image.url);
  if (!image.pinned() && told && told->checked_at >= heard_at) return true;
  if (!cache_.FindDigest(known->blob.sha256)) {
    const ImageAccess::Verdict verdict = TRY(access_.Judge(store_, ToString(image), known->route));
    if (!verdict.is_wanted) return true;
    report.readers = verdict.permitted;
    const auto copied = Copy(known->blob, report, stop);
    if (!copied && copied.error().code == Code::kNotReady) return std::unexpected(copied.error());
    if (!copied) {
      log::Info("image not copied url={} error={}", image.url, copied.error().message);
      return copied.error().code == Code::kNotFound;
    }
  }
  if (image.sha512) cache_.LearnSha512(known->blob.sha256, *image.sha512);
  cache_.Learn({ToString(image),
                {known->etag, known->last_modified},
                known->blob.sha256,
                heard_at,
                known->route});
  return true;
}

Result<void> ImageFetcher::Copy(const Blob& blob, ProgressReport& report,
                                const std::stop_token& stop) {
  auto holders = copier_.Reachable(TRY(store_.image_sources.Holders(blob.uuid)));
  if (holders.empty()) return Fail(Code::kNotFound, "no reachable node has it");
  TRY(shelf_.EnsureRoom(static_cast<std::uint64_t>(blob.size)));
  return cache_.Adopt([&](const std::filesystem::path& path) -> Result<images::ImageRecord> {
    const auto progress = [&](const NodeId& from, std::uint64_t done, std::uint64_t total) {
      report.from = from;
      report(done, total);
    };
    auto copied = copier_.Copy(blob.uuid, std::move(holders), path, progress, stop);
    // A node does not notice by itself that it has sent wrong bytes.
    if (!copied && copied.error().code == Code::kUnavailable && !stop.stop_requested())
      TRY(shelf_.AskOthersToVerify(blob.uuid));
    const BlobLocation from = TRY(std::move(copied));
    log::Info("image copied sha256={} node={} bytes={}", blob.sha256, from.node, from.bytes);
    report.copied_from = from.node;
    return images::ImageRecord{.sha256 = blob.sha256,
                               .sha512 = blob.sha512,
                               .fetched_bytes = static_cast<std::uint64_t>(blob.fetched_size),
                               .file_sha256 = from.file_sha256,
                               .source_format = blob.source_format,
                               .fetched_at = blob.fetched_at};
  });
}

Result<void> ImageFetcher::Record(const std::string& url, const images::CachedImage& image,
                                  const ProgressReport& report, std::int64_t refresh_asked_us) {
  std::string note = image.stale_reason;
  if (note.empty() && !report.copied_from.empty()) {
    note = fmt::format("image copied from node {}", report.copied_from);
  }
  const NamespaceScope permitted = TRY(Enforce(url, image.route));
  const BlobLocation here{self_, static_cast<std::int64_t>(image.file_bytes), image.file_sha256};
  TRY(store_.artifacts.RecordFetched(url, ToBlob(image), note, here,
                                     {refresh_asked_us, image.stale_reason}, permitted));
  return shelf_.RecordHeld();
}

// In the same order as for a failed fetch, for the same reason.
Result<void> ImageFetcher::RecordFile(const std::string& url, const images::CachedImage& file,
                                      std::int64_t refresh_asked_us) {
  const NamespaceScope permitted = TRY(Enforce(url, file.route));
  const Blob blob = TRY(store_.blobs.Store(self_, ToBlob(file)));
  TRY(store_.artifacts.RecordFetched(url, blob, "file fetched; " + file.no_disk, {},
                                     {refresh_asked_us}, permitted));
  return store_.instances.FailWaitingFor(self_, url, file.no_disk, permitted);
}

// Also records that the source did not answer. The cached copy is then used for as long as after an
// answer. Otherwise, every node would wait for a source that is away.
Result<void> ImageFetcher::Tell(const std::string& url) {
  const auto told = cache_.Told(url);
  if (!told) return {};
  store::KnownImage known;
  known.blob.sha256 = told->sha256;
  known.etag = told->validators.etag;
  known.last_modified = told->validators.last_modified;
  known.route = told->route;
  known.age_s = std::max(0.0, images::UnixNow() - told->checked_at);
  return store_.image_sources.Record(url, known);
}

Result<bool> ImageFetcher::VerifyRestore(const Instance& instance, const std::stop_token& stop) {
  const RestoredFiles files = instance.spec.restored.value_or(RestoredFiles());
  for (const DiskSource& disk : files.disks) {
    if (disk.url.empty()) continue;
    const images::ImageUrl image = TRY(images::ParseImageSource(disk.url));
    const auto cached = cache_.Find(image);
    if (cached && TRY(shelf_.Verify(cached->path, stop))) continue;
    TRY(FetchBlob(disk.url, image, Reread::kYes, stop));
    if (!cache_.Find(image)) return false;
  }
  std::vector<BlobId> others = {files.nvram, files.tpm};
  for (const DiskSource& disk : files.disks) others.push_back(disk.difference);
  for (const BlobId& id : others) {
    if (id.empty()) continue;
    for (const StoredBlob& stored : TRY(store_.blobs.List({.uuid = id}))) {
      const auto file = shelf_.Bring(stored.blob, stop);
      if (file) continue;
      if (file.error().code != Code::kNotFound) return std::unexpected(file.error());
      TRY(store_.instances.Fail(instance.uuid, file.error().message));
      return false;
    }
  }
  // Repairs are recorded before the new disks exist, because they do not concern these.
  TRY(shelf_.RecordDamage());
  return true;
}

Result<void> ImageFetcher::CopyImage(const Blob& blob, const std::stop_token& stop) {
  if (cache_.FindDigest(blob.sha256)) return shelf_.RecordHeld();
  const std::string source = ToString(images::BlobSource(blob.uuid.value, blob.sha256));
  ProgressReport report(store_.artifacts, source);
  return BringBlob(blob.uuid, Reread::kYes, report, stop);
}

Result<void> ImageFetcher::ForgetClaims() {
  has_stale_claim_ = false;
  auto released = store_.image_sources.KeepClaims(self_, cache_.Fetching());
  if (!released) has_stale_claim_ = true;
  return released;
}

std::vector<NodeId> ImageFetcher::NodesToRelieve() const {
  const auto view = cluster_();
  const MemberView* const builder = FirstBuilder(*view);
  std::vector<NodeId> nodes;
  if (builder == nullptr || !builder->self) return nodes;
  for (const MemberView& member : view->members) {
    if (member.state >= gossip::MemberState::kDead || !CanBuild(*view, member.name))
      nodes.push_back(member.name);
  }
  return nodes;
}

Result<bool> ImageFetcher::RecoverFetches() {
  if (has_stale_claim_) TRY(ForgetClaims());
  return store_.artifacts.MoveRequests(NodesToRelieve(), self_);
}

// A blob exists already, so a failure affects only the instances that wait for it. Making an image
// of it is also its inspection, so the verdict is that of a real build.
Result<void> ImageFetcher::FetchBlob(const std::string& source, const images::ImageUrl& image,
                                     Reread reread, const std::stop_token& stop) {
  const BlobId id(*images::BlobOf(image));
  Result<void> brought;
  if (!cache_.FindDigest(*image.sha256)) {
    TRY(shelf_.MakeRoom());
    ProgressReport report(store_.artifacts, source);
    brought = BringBlob(id, reread, report, stop);
  }
  if (const auto disk = cache_.FindDigest(*image.sha256))
    TRY(store_.blobs.RecordDisk(id, disk->virtual_bytes));
  if (brought) return {};
  const Code code = brought.error().code;
  if (stop.stop_requested() || code == Code::kUnavailable || code == Code::kNotReady) {
    return brought;
  }
  log::Warn("blob not usable source={} error={}", source, brought.error().message);
  TRY(store_.blobs.RecordNoDisk(id, Inspection::kFailed, brought.error().message));
  return store_.instances.FailWaitingFor(self_, source, brought.error().message);
}

Result<void> ImageFetcher::BringBlob(const BlobId& id, Reread reread, ProgressReport& report,
                                     const std::stop_token& stop) {
  const auto found = TRY(store_.blobs.List({.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "blob {} not found", id);
  const Blob& blob = found[0].blob;
  if (!blob.stored) {
    TRY(Copy(blob, report, stop));
    return shelf_.RecordHeld();
  }
  std::vector<std::filesystem::path> bases;
  for (const Blob& base : TRY(store_.blobs.BasesOf(id))) {
    bases.push_back(TRY(shelf_.Bring(base, stop)).path);
  }
  // A converted file gets a digest of its own, which would hide damage for good.
  if (!bases.empty() || blob.source_format != "qcow2") reread = Reread::kYes;
  const auto admitted = cache_.AdmitStored(TRY(shelf_.Bring(blob, stop, reread)), bases, stop);
  if (admitted) return {};
  // The verdict must be about the blob, and not about a damaged replica.
  if (reread == Reread::kNo) return BringBlob(id, Reread::kYes, report, stop);
  const Error& error = admitted.error();
  if (error.code == Code::kInvalid || error.code == Code::kCorrupt) {
    // Each message that quotes the reason says itself that the file is not a disk image.
    std::string_view reason = error.message;
    if (reason.starts_with(images::kNotADiskImage))
      reason.remove_prefix(images::kNotADiskImage.size());
    TRY(store_.blobs.RecordNoDisk(id, Inspection::kNoDisk, std::string(reason)));
  }
  return Fail(error.code, "blob {}: {}", id, error.message);
}

}  // namespace sf::reconcile
