// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/download.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ranges>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/pending_file.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/program.h"
#include "node/types/endpoints/images.h"
#include "node/types/snapshot_files.h"

namespace sf::cli {
namespace {

/// A destination that cannot be written counts as a wrong argument.
template <class Value>
Result<Value> AsInvalid(Result<Value> written) {
  if (!written) written.error().code = Code::kInvalid;
  return written;
}

Result<void> CheckIsFree(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) return {};
  return Fail(Code::kInvalid, "{} already exists", path.string());
}

Result<void> DownloadLayers(ApiClient& client, BlobView blob, std::filesystem::path path) {
  for (;;) {
    TRY(WriteDownload(BytesOfBlob(client, blob.uuid), path, 0666,
                      static_cast<std::uint64_t>(blob.size)));
    if (!blob.depends_on) return {};
    // A file refers to the one below it by its UUID.
    path.replace_filename(*blob.depends_on);
    if (Exists(path)) return {};
    blob = TRY(client.Call(endpoints::kGetBlob, {*blob.depends_on}));
  }
}

Result<void> RunToSuccess(const std::vector<std::string>& words) {
  if (TRY(RunProgram(words)) == 0) return {};
  return Fail(Code::kInternal, "{} exited with an error", words.front());
}

Result<void> DownloadMerged(ApiClient& client, const BlobView& blob,
                            const std::filesystem::path& path) {
  if (FindProgram("qemu-img").empty()) {
    return Fail(Code::kInternal,
                "this snapshot is stored as a difference, and merging it with its base needs "
                "qemu-img (Debian package: qemu-utils)");
  }
  if (path != "-") TRY(CheckIsFree(path));
  const HeldInterruption held("deleting the partial download");
  std::error_code ignored;
  const std::filesystem::path folder =
      std::filesystem::absolute(path, ignored).replace_filename(".sf-" + MakeUuid());
  TRY(AsInvalid(MakeFolder(folder, Readable::kByOwner)));
  auto merged = [&]() -> Result<void> {
    TRY(DownloadLayers(client, blob, folder / "difference"));
    TRY(RunToSuccess({"qemu-img", "convert", "-f", "qcow2", "-O", "qcow2", folder / "difference",
                      folder / "whole"}));
    if (path == "-") return RunToSuccess({"cat", folder / "whole"});
    TRY(CheckIsFree(path));
    return AsInvalid(ReplaceFile(folder / "whole", path, Durability::kOrdinary));
  }();
  (void)RemoveAll(folder);
  return merged;
}

/// The metadata of a named snapshot has the blob of each device.
bool HasSeveralDisks(const ArtifactView& artifact) {
  const auto others = artifact.metadata.count(kNvramDevice) + artifact.metadata.count(kTpmDevice);
  return artifact.source_url.starts_with("sf://snapshots/") && artifact.blobs.size() > others + 1;
}

/// One file of a named snapshot.
struct SnapshotPart {
  std::string device;
  std::string blob;
  std::string extension = {};  ///< Only a part that is no disk has its own.

  bool is_disk() const { return extension.empty(); }
};

/// Returns all parts, the disks first, or else only `device`.
Result<std::vector<SnapshotPart>> ChooseParts(const NamedSnapshotView& snapshot,
                                              const std::string& device) {
  std::vector<SnapshotPart> parts;
  for (const SnapshotDiskView& disk : snapshot.disks)
    parts.push_back({disk.device, disk.blob_uuid});
  if (snapshot.nvram_blob_uuid) parts.push_back({kNvramDevice, *snapshot.nvram_blob_uuid, ".fd"});
  if (snapshot.tpm_blob_uuid) parts.push_back({kTpmDevice, *snapshot.tpm_blob_uuid, ".state"});
  if (device.empty()) return parts;
  const auto chosen = std::ranges::find(parts, device, &SnapshotPart::device);
  if (chosen != parts.end()) return std::vector{*chosen};
  return Fail(Code::kNotFound, "snapshot {} has no disk '{}'; it has {}", snapshot.name, device,
              fmt::join(std::views::transform(parts, &SnapshotPart::device), ", "));
}

/// Standard output takes one file, so it gets the disk.
Result<void> KeepOnlyFirst(const NamedSnapshotView& snapshot, std::vector<SnapshotPart>& parts) {
  if (parts.size() < 2) return {};
  if (parts[1].is_disk()) {
    return Fail(Code::kInvalid,
                "snapshot {} has several disks: specify a file or directory, not standard output",
                snapshot.name);
  }
  for (const SnapshotPart& part : parts | std::views::drop(1))
    Warn(fmt::format("this is only the disk; also download --device {}", part.device));
  parts.resize(1);
  return {};
}

Result<void> DownloadPart(ApiClient& client, const SnapshotPart& part,
                          const std::filesystem::path& path) {
  if (part.is_disk())
    return DownloadBlob(client, TRY(client.Call(endpoints::kGetBlob, {part.blob})), path);
  std::string content;
  TRY(client.Fetch(part.blob, [&content](std::string_view bytes) -> Result<void> {
    content += bytes;
    return {};
  }));
  // The state of a TPM has the keys of encrypted disks.
  return WriteDownload([&content](const auto& sink) { return sink(WithoutSnapshotMark(content)); },
                       path, part.device == kTpmDevice ? 0600 : 0666);
}

}  // namespace

Result<void> WriteDownload(const ByteSource& content, const std::string& path, unsigned mode,
                           std::uint64_t total) {
  if (path == "-") {
    return content([](std::string_view bytes) -> Result<void> {
      if (bytes.empty() || std::fwrite(bytes.data(), bytes.size(), 1, stdout) == 1) return {};
      return Fail(Code::kInternal, "standard output: {}", std::strerror(errno));
    });
  }
  TRY(CheckIsFree(path));
  Progress progress;
  const HeldInterruption held("deleting the partial download");
  PendingFile file = TRY(AsInvalid(PendingFile::Create(path, mode)));
  std::uint64_t done = 0;
  const auto append = [&](std::string_view bytes) -> Result<void> {
    TRY(HeldInterruption::Check());
    done += bytes.size();
    progress.ShowBytes("downloading " + path, done, total);
    return AsInvalid(file.Append(bytes));
  };
  TRY(content(append));
  TRY(CheckIsFree(path));
  return AsInvalid(file.Commit());
}

ByteSource BytesOfBlob(ApiClient& client, std::string blob) {
  return [&client, uuid = std::move(blob)](const auto& sink) { return client.Fetch(uuid, sink); };
}

Result<void> DownloadBlob(ApiClient& client, BlobView blob, std::filesystem::path path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) path /= blob.uuid;
  if (blob.is_difference) return DownloadMerged(client, blob, path);
  if (path == "-" && blob.depends_on)
    return Fail(
        Code::kInvalid,
        "a thin snapshot has several files: specify a file or directory, not standard output");
  return DownloadLayers(client, std::move(blob), std::move(path));
}

Result<void> DownloadNewest(ApiClient& client, const ArtifactView& artifact,
                            const std::filesystem::path& path) {
  if (!artifact.blob_uuid) return Fail(Code::kNotFound, "{} has no version", artifact.source_url);
  const VersionView newest = NewestVersionOf(artifact);
  if (HasSeveralDisks(artifact))
    Warn(
        "this is only the first disk of the snapshot; for all: sf image download INSTANCE/SNAPSHOT "
        "DIRECTORY");
  return DownloadBlob(client,
                      {.uuid = *artifact.blob_uuid,
                       .size = newest.size,
                       .depends_on = newest.depends_on,
                       .is_difference = newest.is_difference},
                      path);
}

Result<void> DownloadSnapshot(ApiClient& client, const NamedSnapshotView& snapshot,
                              const std::string& device, const std::filesystem::path& path) {
  if (!snapshot.IsRestorable()) {
    return Fail(Code::kConflict, "snapshot {} cannot be downloaded: {}", snapshot.name,
                snapshot.error_message.value_or("it is still in progress"));
  }
  auto parts = TRY(ChooseParts(snapshot, device));
  if (path == "-") TRY(KeepOnlyFirst(snapshot, parts));
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  std::vector<std::filesystem::path> files;
  for (const SnapshotPart& part : parts) {
    std::filesystem::path file = path;
    if (is_folder) {
      file /= fmt::format("{}-{}-{}{}", snapshot.instance_name, snapshot.name, part.device,
                          part.is_disk() ? ".qcow2" : part.extension);
    } else if (!files.empty()) {
      file.replace_filename(
          fmt::format("{}-{}{}", path.stem().string(), part.device,
                      part.is_disk() ? path.extension().string() : part.extension));
    }
    if (file != "-") TRY(CheckIsFree(file));
    files.push_back(file);
  }
  for (const auto& [part, file] : std::views::zip(parts, files)) {
    TRY(DownloadPart(client, part, file));
    if (files.size() > 1) Hint(fmt::format("{} is in {}", part.device, file.string()));
  }
  return {};
}

}  // namespace sf::cli
