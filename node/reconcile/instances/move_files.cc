// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/move_files.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "compute/tpm.h"
#include "images/file_stream.h"
#include "images/image_file.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/fields.h"
#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/log.h"
#include "node/base/test_point.h"
#include "node/reconcile/plan.h"

namespace sf::reconcile {

struct MovingImage {
  images::ImageRecord record = {};
  std::uint64_t bytes = 0;
};

struct MoveManifest {
  std::uint64_t disk_bytes = 0;
  std::vector<MovingImage> images = {};  ///< A damaged one is missing.
};

void ListFields(MovingImage& image, auto field) {
  field("sha256", image.record.sha256, kRequired);
  field("sha512", image.record.sha512);
  field("file_sha256", image.record.file_sha256);
  field("fetched_bytes", image.record.fetched_bytes);
  field("source_format", image.record.source_format);
  field("fetched_at", image.record.fetched_at);
  field("bytes", image.bytes);
}

void ListFields(MoveManifest& manifest, auto field) {
  field("disk_bytes", manifest.disk_bytes);
  field("images", manifest.images, kRequired);
}

namespace {

namespace fs = std::filesystem;

Result<images::FileSender> WholeIfAny(const fs::path& file) {
  auto sender = images::FileSender::Whole(file);
  if (!sender && sender.error().code == Code::kNotFound) return images::FileSender();
  return sender;
}

Result<images::FileSender> SenderOf(const Instance& instance, const compute::InstanceFiles& files,
                                    const std::string& move, const std::string& name) {
  const bool is_off = instance.restart_is(RestartState::kFinishing);
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    // No bitmap has the empty name, so the last copy is a whole one, too.
    if (name == fmt::format("disk{}", i)) {
      return is_off ? images::FileSender::Changes(files.Disk(i), "")
                    : images::FileSender::Whole(files.Disk(i));
    }
    if (name == fmt::format("image{}", i))
      return images::FileSender::Whole(TRY(images::ReadBackingFile(files.Disk(i))).value_or(""));
    if (is_off && name == fmt::format("changes{}", i))
      return images::FileSender::Changes(files.Disk(i), move);
  }
  if (is_off && name == "nvram") return WholeIfAny(files.nvram());
  if (is_off && name == "tpm") return WholeIfAny(compute::TpmStateFile(instance.uuid, files));
  if (is_off && name == "domain") return WholeIfAny(files.former_domain());
  return Fail(Code::kConflict, "instance {} has no file {:.40} to send now", instance.uuid, name);
}

bool IsBeingCopied(const Instance& instance, const NodeId& to, const std::string& move) {
  return instance.restart && instance.restart->id == move && instance.restart->node == to &&
         NeedsCopy(instance);
}

}  // namespace

Result<MoveSender::Stream> MoveSender::Open(const NodeId& reader, const InstanceId& id,
                                            const std::string& move,
                                            const std::string& file) const {
  const Instance instance = TRY(store_.instances.Find(id));
  if (instance.node != settings_.self || !IsBeingCopied(instance, reader, move))
    return Fail(Code::kConflict, "instance {} is not moving to node {}", id, reader);
  if (file == "manifest") {
    const std::string text = TRY(Manifest(instance));
    return Stream{text.size(), [text](const MoveSink& sink) { return sink(text); }};
  }
  auto sender = SenderOf(instance, {settings_.instances_folder, id}, move, file);
  if (!sender && sender.error().code == Code::kUnavailable) return std::unexpected(sender.error());
  if (!sender) return Fail(Code::kConflict, "{}", sender.error().message);
  TestPoint("move", instance.restart_is(RestartState::kFinishing) ? "send_changes" : "send");
  return Stream{sender->stream_bytes(), std::bind_front(&images::FileSender::Send, *sender)};
}

Result<std::string> MoveSender::Manifest(const Instance& instance) const {
  const compute::InstanceFiles files(settings_.instances_folder, instance.uuid);
  MoveManifest manifest;
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    manifest.disk_bytes += images::AllocatedBytes(files.Disk(i));
    const auto backing = images::ReadBackingFile(files.Disk(i));
    if (!backing) return Fail(Code::kConflict, "{}", backing.error().message);
    const auto image = cache_.FindDigest(backing->value_or("").stem());
    if (!image) continue;
    MovingImage& moving = manifest.images.emplace_back();
    moving.bytes = image->file_bytes;
    moving.record.sha256 = image->sha256;
    moving.record.sha512 = image->sha512;
    moving.record.file_sha256 = image->file_sha256;
    moving.record.fetched_bytes = image->fetched_bytes;
    moving.record.source_format = image->source_format;
    moving.record.fetched_at = image->fetched_at;
  }
  return JsonText(Encoded(manifest));
}

/// One attempt at the step of a move. A disk gets its name only when it is whole and flushed, so
/// the next attempt goes on from there.
class MoveReceiver::Attempt {
 public:
  Attempt(const Options& options, const Instance& row, std::string move, std::stop_token stop)
      : options_(options),
        row_(row),
        move_(std::move(move)),
        stop_(std::move(stop)),
        files_(compute::InstanceFiles::Incoming(options.settings.instances_folder, move_)) {}

  Result<void> CopyWhileRunning() {
    TRY(Begin());
    total_bytes_ = manifest_.disk_bytes;
    // Only a full disk is an error.
    (void)options_.shelf.MakeRoom(total_bytes_, row_.spec.name_space);
    for (std::size_t i = 0; i < row_.disks.size(); ++i) {
      if (!Exists(files_.Disk(i))) TRY(CopyWhole(fmt::format("disk{}", i), files_.Disk(i)));
      TRY(BringImageOf(i));
    }
    TestPoint("move", "copy");
    TRY(options_.store.restarts.Advance(row_, RestartState::kStopping));
    options_.steps.wake(row_.node);
    return {};
  }

  Result<void> CopyTheRest() {
    TRY(Begin());
    for (std::size_t i = 0; i < row_.disks.size(); ++i) {
      const fs::path disk = files_.Disk(i);
      if (Exists(disk)) {
        TRY(Apply(fmt::format("changes{}", i),
                  {TRY(File::OpenForWriting(disk)), /*is_new=*/false}));
      } else {
        TRY(CopyWhole(fmt::format("disk{}", i), disk));
      }
      TestPoint("move", "changes");
      // The nodes may have different storage paths.
      const auto image = TRY(BringImageOf(i));
      if (image && image != TRY(images::ReadBackingFile(disk)))
        TRY(images::QemuImgName(disk, *image));
    }
    for (const auto& [name, file] : {std::pair("nvram", files_.nvram()),
                                     {"tpm", files_.tpm_state()},
                                     {"domain", files_.former_domain()}}) {
      TRY(CopyWhole(name, file));
      if (TRY(TRY(File::OpenForReading(file)).Size()) == 0) TRY(RemoveAll(file));
    }
    TRY(FlushToDisk(files_.folder()));
    log::Info("the rest of a move is here instance={} bytes={}", row_.uuid, bytes_);
    TestPoint("move", "finish");
    return options_.steps.complete(row_, store::Finish::kCommit);
  }

 private:
  using Clock = std::chrono::steady_clock;

  Result<void> Begin() {
    std::string text;
    TRY(options_.read(
        row_.node, row_.uuid, move_, "manifest",
        [&text](std::string_view bytes) {
          text += bytes;
          return Result<void>();
        },
        stop_));
    manifest_ = TRY(Decoded<MoveManifest>(
        nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false), "the manifest"));
    return MakeFolder(files_.folder(), Readable::kByAll);
  }

  Result<void> CopyWhole(const std::string& name, const fs::path& file,
                         Readable readable = Readable::kByOwner) {
    const fs::path part = fs::path(file).concat(".part");
    TRY(RemoveAll(part));
    TRY(Apply(name, {TRY(File::Create(part, readable)), /*is_new=*/true}));
    return ReplaceFile(part, file, Durability::kOrdinary);
  }

  Result<void> Apply(const std::string& name, images::FileReceiver receiver) {
    TRY(options_.read(
        row_.node, row_.uuid, move_, name,
        [&](std::string_view bytes) -> Result<void> {
          TRY(receiver.Add(bytes));
          bytes_ += bytes.size();
          return Report();
        },
        stop_));
    return receiver.Finish();
  }

  /// It also finds out that the move was abandoned.
  Result<void> Report() {
    constexpr std::chrono::seconds kPeriod{2};
    if (Clock::now() - reported_ < kPeriod || options_.rows.away()) return {};
    auto recorded = options_.store.restarts.RecordProgress(
        row_, bytes_, total_bytes_ == 0 ? 0 : std::max(bytes_, total_bytes_),
        !std::exchange(has_reported_, true));
    reported_ = Clock::now();
    return recorded || recorded.error().code == Code::kConflict ? recorded : Result<void>();
  }

  /// Returns the image below a disk that is here, if it has one. Its source may be gone by now, so
  /// it comes from the old node.
  Result<std::optional<fs::path>> BringImageOf(std::size_t disk) {
    const auto backing = TRY(images::ReadBackingFile(files_.Disk(disk)));
    if (!backing) return std::nullopt;
    const std::string sha256 = backing->stem();
    if (!options_.cache.FindDigest(sha256)) {
      const auto image = std::ranges::find(
          manifest_.images, sha256, [](const MovingImage& one) { return one.record.sha256; });
      if (image != manifest_.images.end()) {
        total_bytes_ += image->bytes;
        TRY(options_.cache.Adopt(
            [&](const fs::path& file) { return CopyImage(disk, image->record, file); }));
        log::IfFailed("recording a moved image", options_.shelf.RecordHeld());
      }
    }
    if (const auto cached = options_.cache.FindDigest(sha256)) return cached->path;
    return Fail(Code::kCorrupt, "the image of disk {} is damaged on node {}",
                row_.disks[disk].device, row_.node);
  }

  Result<images::ImageRecord> CopyImage(std::size_t disk, const images::ImageRecord& record,
                                        const fs::path& file) {
    TRY(CopyWhole(fmt::format("image{}", disk), file, Readable::kByAll));
    // Other tenants will use this file, so it must also be what the old node once got.
    images::Digest digest(images::DigestKind::kSha256);
    TRY(images::AddFile(digest, TRY(File::OpenForReading(file)), stop_));
    if (record.file_sha256.empty() || digest.Finish() == record.file_sha256) return record;
    return Fail(Code::kCorrupt, "the image of disk {} is damaged on node {}",
                row_.disks[disk].device, row_.node);
  }

  const Options& options_;
  const Instance& row_;
  const std::string move_;
  const std::stop_token stop_;
  const compute::InstanceFiles files_;
  MoveManifest manifest_;
  std::uint64_t bytes_ = 0;
  std::uint64_t total_bytes_ = 0;
  Clock::time_point reported_ = Clock::now();
  bool has_reported_ = false;
};

Result<void> MoveReceiver::Receive(const InstanceId& id, const std::string& move,
                                   const std::stop_token& stop) {
  constexpr std::int64_t kMaxAttempts = 10;
  const Instance row = TRY(options_.store.instances.Find(id));
  if (!row.restart || !IsBeingCopied(row, options_.settings.self, move)) return {};
  Attempt attempt(options_, row, move, stop);
  auto done =
      row.restart_is(RestartState::kCopying) ? attempt.CopyWhileRunning() : attempt.CopyTheRest();
  if (done || stop.stop_requested() ||
      (MayPassLater(done.error()) && row.restart->attempts < kMaxAttempts))
    return done;

  log::Warn("a move is abandoned instance={} error={}", id, done.error().message);
  auto abandoned = options_.store.restarts.Abandon(
      row, fmt::format("node {} cannot take it: {}", options_.settings.self, done.error().message));
  options_.steps.wake(row.node);
  return abandoned || abandoned.error().code == Code::kConflict ? Result<void>() : abandoned;
}

std::set<std::string> MoveReceiver::Incoming() const {
  constexpr std::string_view kPrefix = compute::InstanceFiles::kIncomingPrefix;
  std::set<std::string> moves;
  for (const fs::path& folder : ListFolder(options_.settings.instances_folder)) {
    const std::string name = folder.filename();
    if (name.starts_with(kPrefix)) moves.insert(name.substr(kPrefix.size()));
  }
  return moves;
}

// The old node has the disks until the successor is built, so these files are never the only ones.
Result<void> MoveReceiver::Drop(const std::string& move) {
  const store::FreshRows rows = TRY(options_.rows.Fresh());
  for (const auto& [id, instance] : rows->instances) {
    if (IncomingMoveOf(*instance, options_.settings.self) == move)
      return Fail(Code::kNotReady, "instance {} still needs its incoming files", id);
  }
  return RemoveAll(
      compute::InstanceFiles::Incoming(options_.settings.instances_folder, move).folder());
}

}  // namespace sf::reconcile
