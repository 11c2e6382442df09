// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/upload.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "node/cli/args/verb.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::size_t kPieceBytes = 2 << 20;
constexpr int kAttempts = 5;
constexpr auto kPause = std::chrono::milliseconds(200);

/// Appends `piece` to an upload that has `sent` bytes. Waits for a node that restarts.
Result<void> SendPiece(ApiClient& client, const std::string& upload, std::uint64_t sent,
                       const std::string& piece) {
  const auto append = [&] { return client.Give(fmt::format("{}?offset={}", upload, sent), piece); };
  auto answer = append();
  for (int attempt = 1; !answer && answer.error().code == Code::kUnavailable; ++attempt) {
    TRY(HeldInterruption::Check());
    if (attempt == kAttempts) break;
    std::this_thread::sleep_for(kPause * (2 << attempt));
    // It is unknown how much of the piece has arrived.
    answer = client.Call("POST", fmt::format("{}/truncate/{}", upload, sent));
    if (answer) answer = append();
  }
  if (!answer) return tl::unexpected(answer.error());
  return {};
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
    const auto deleted = client.Call("DELETE", upload);
    // The server may still be reading a piece whose connection has broken.
    if (deleted || deleted.error().code != Code::kConflict) return;
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

Result<std::string> UploadFile(ApiClient& client, const std::string& path, const std::string& name,
                               json request) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return Fail(Code::kInvalid, "{} is a folder: pack it into one file first, as with tar", path);
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file) return Fail(Code::kInvalid, "cannot read {}: {}", path, std::strerror(errno));
  const auto total = static_cast<std::uint64_t>(file.tellg());
  file.seekg(0);
  Progress progress(client);
  const HeldInterruption held("deleting what was uploaded");
  // The server checks the request before any bytes are sent.
  request.update({{"name", name}, {"size", total}});
  const std::string uuid = TextAt(TRY(client.Ask("POST", "/upload", request)), "uuid");
  const std::string upload = "/upload/" + uuid;
  Result<std::string> made;
  if (const auto sent = SendFile(client, upload, file, path, total, progress); !sent) {
    made = tl::unexpected(sent.error());
  } else {
    request.erase("name");
    request.erase("size");
    request["upload_uuid"] = uuid;
    const std::string publish = PathOf({"POST", "/artifacts/upload/{name}"}, {{"name", {name}}});
    made = client.Call("POST", publish, request);
    for (int attempt = 1; !made && made.error().code == Code::kUnavailable && attempt < kAttempts;
         ++attempt) {
      std::this_thread::sleep_for(kPause * (2 << attempt));
      made = client.Call("POST", publish, request);
    }
  }
  if (!made) DeleteUpload(client, upload);
  return made;
}

}  // namespace sf::cli
