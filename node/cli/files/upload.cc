// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/upload.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "node/base/file.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/program.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

constexpr std::size_t kPieceBytes = 2 << 20;
constexpr int kAttempts = 5;
constexpr auto kPause = std::chrono::milliseconds(200);

/// Appends `piece` to an upload that has `sent` bytes. Waits for a node that restarts.
Result<void> SendPiece(ApiClient& client, const std::string& upload, std::uint64_t sent,
                       const std::string& piece) {
  const auto append = [&] { return client.Append(upload, sent, piece); };
  auto answer = append();
  for (int attempt = 1; !answer && answer.error().code == Code::kUnavailable; ++attempt) {
    TRY(HeldInterruption::Check());
    if (attempt == kAttempts) break;
    std::this_thread::sleep_for(kPause * (2 << attempt));
    // It is unknown how much of the piece has arrived.
    answer = client.Call(endpoints::kTruncateUpload, {upload, std::to_string(sent)});
    if (answer) answer = append();
  }
  return answer;
}

Result<void> SendFile(ApiClient& client, const std::string& upload, std::ifstream& file,
                      const std::string& path, std::uint64_t total, Progress& progress) {
  std::string piece;
  for (std::uint64_t sent = 0; sent < total; sent += piece.size()) {
    TRY(HeldInterruption::Check());
    piece.resize(std::min<std::uint64_t>(kPieceBytes, total - sent));
    if (!file.read(piece.data(), static_cast<std::streamsize>(piece.size()))) {
      return Fail(Code::kInvalid, "{} was truncated, or cannot be read", path);
    }
    TRY(SendPiece(client, upload, sent, piece));
    progress.ShowBytes("uploading " + path, sent + piece.size(), total);
  }
  return HeldInterruption::Check();
}

/// Best effort: the server would delete it after a day.
void DeleteUpload(ApiClient& client, const std::string& upload) {
  for (int attempt = 1; attempt <= kAttempts; ++attempt) {
    const auto deleted = client.Call(endpoints::kDeleteUpload, {upload});
    // The server may still be reading a piece whose connection has broken.
    if (deleted || deleted.error().code != Code::kConflict) return;
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

Result<std::optional<SecretFile>> SpoolIfPipe(const std::string& path) {
  if (std::error_code ignored; !std::filesystem::is_fifo(path, ignored)) return std::nullopt;
  const FileDescriptor pipe(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (pipe.get() < 0) return FailErrno("read", path);
  SecretFile copy = TRY(SecretFile::Make());
  TRY(BytesOf(pipe.get(), path)([&copy](std::string_view bytes) -> Result<void> {
    TRY(HeldInterruption::Check());
    if (WriteAll(copy.descriptor(), bytes)) return {};
    return FailErrno("write", copy.path());
  }));
  return std::optional(std::move(copy));
}

Result<void> WithUpload(ApiClient& client, const std::string& path, const std::string& name,
                        const UploadTarget& target,
                        const std::function<Result<void>(const std::string&)>& use) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return Fail(Code::kInvalid,
                "{} is a directory: pack it into one file first, for example with tar", path);
  const auto spooled = TRY(SpoolIfPipe(path));
  std::ifstream file(spooled ? spooled->path() : path, std::ios::binary | std::ios::ate);
  if (!file) return Fail(Code::kInvalid, "cannot read {}: {}", path, std::strerror(errno));
  const auto total = static_cast<std::uint64_t>(file.tellg());
  file.seekg(0);
  Progress progress;
  const HeldInterruption held("deleting the partial upload");
  const UploadCreate request = {target, static_cast<std::int64_t>(total), name};
  const std::string upload = TRY(client.Call(endpoints::kCreateUpload, {}, request)).uuid;
  auto done = SendFile(client, upload, file, path, total, progress);
  if (done) done = use(upload);
  if (!done) DeleteUpload(client, upload);
  return done;
}

Result<ArtifactView> UploadFile(ApiClient& client, const std::string& path, const std::string& name,
                                const UploadTarget& target) {
  Result<ArtifactView> made;
  TRY(WithUpload(client, path, name, target, [&](const std::string& upload) -> Result<void> {
    for (int attempt = 1;; ++attempt) {
      made = client.Call(endpoints::kFinishUpload, {name}, {target, upload});
      if (made) return {};
      if (made.error().code != Code::kUnavailable || attempt == kAttempts)
        return std::unexpected(made.error());
      std::this_thread::sleep_for(kPause * (2 << attempt));
    }
  }));
  return made;
}

}  // namespace sf::cli
