// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/download.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "node/base/text.h"
#include "node/cli/files/pending_file.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

/// A destination that cannot be written counts as a wrong argument.
template <class Value>
Result<Value> AsInvalid(Result<Value> written) {
  if (!written) written.error().code = Code::kInvalid;
  return written;
}

/// The metadata of a named snapshot has the blob of each device.
void WarnOfOtherDisks(const ArtifactView& artifact, const std::filesystem::path& path) {
  if (!artifact.source_url.starts_with("sf://snapshots/")) return;
  std::error_code ignored;
  const std::string stem = path == "-" ? artifact.uuid
                           : std::filesystem::is_directory(path, ignored)
                               ? (path / artifact.uuid).string()
                               : (path.parent_path() / path.stem()).string();
  std::string commands;
  for (const auto& entry : artifact.metadata.items()) {
    if (entry.key() == "nvram" || entry.key() == "tpm") continue;
    for (const auto& [index, version] : artifact.blobs) {
      if (version.uuid == artifact.blob_uuid || entry.value() != "sf://blob/" + version.uuid)
        continue;
      commands +=
          fmt::format("{}sf blob download {} {}", commands.empty() ? "" : "; ", version.uuid,
                      ShellQuoted(fmt::format("{}-{}.qcow2", stem, entry.key())));
    }
  }
  if (!commands.empty())
    Warn("this is only the first disk of the snapshot; for the others: " + commands);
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
  const auto check_free = [&path]() -> Result<void> {
    std::error_code ignored;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) return {};
    return Fail(Code::kInvalid, "{} already exists", path);
  };
  TRY(check_free());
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
  TRY(check_free());
  return AsInvalid(file.Commit());
}

ByteSource BytesOfBlob(ApiClient& client, std::string blob) {
  return [&client, uuid = std::move(blob)](const auto& sink) { return client.Fetch(uuid, sink); };
}

Result<void> DownloadBlob(ApiClient& client, BlobView blob, std::filesystem::path path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) path /= blob.uuid;
  if (path == "-" && blob.depends_on)
    return Fail(
        Code::kInvalid,
        "a thin snapshot has several files: specify a file or directory, not standard output");
  for (;;) {
    TRY(WriteDownload(BytesOfBlob(client, blob.uuid), path, 0666,
                      static_cast<std::uint64_t>(blob.size)));
    if (!blob.depends_on) return {};
    // A thin snapshot refers to the file below it by its UUID.
    path.replace_filename(*blob.depends_on);
    if (std::filesystem::exists(path, ignored)) return {};
    blob = TRY(client.Call(endpoints::kGetBlob, {*blob.depends_on}));
  }
}

Result<void> DownloadNewest(ApiClient& client, const ArtifactView& artifact,
                            const std::filesystem::path& path) {
  if (!artifact.blob_uuid) return Fail(Code::kNotFound, "{} has no version", artifact.source_url);
  const VersionView newest = NewestVersionOf(artifact);
  WarnOfOtherDisks(artifact, path);
  return DownloadBlob(
      client, {.uuid = *artifact.blob_uuid, .size = newest.size, .depends_on = newest.depends_on},
      path);
}

}  // namespace sf::cli
