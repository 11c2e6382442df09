// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/download.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "node/cli/files/pending_file.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

using nlohmann::json;

struct Wanted {
  std::string blob;
  std::uint64_t bytes = 0;
  std::string base = {};  ///< the blob that it adds to
};

std::uint64_t SizeOf(const json& blob) {
  const auto size = blob.is_object() ? blob.find("size") : blob.end();
  return size != blob.end() && size->is_number_unsigned() ? size->get<std::uint64_t>() : 0;
}

Result<Wanted> WantedIn(const json& answer) {
  if (!answer.is_object() || !answer.contains("blobs")) {
    return Wanted{TextAt(answer, "uuid"), SizeOf(answer), TextAt(answer, "depends_on")};
  }
  Wanted wanted{.blob = TextAt(answer, "blob_uuid")};
  if (wanted.blob.empty()) {
    return Fail(Code::kNotFound, "{} has no version", TextAt(answer, "source_url"));
  }
  for (const json& version : answer["blobs"]) {
    if (TextAt(version, "uuid") != wanted.blob) continue;
    wanted.bytes = SizeOf(version);
    wanted.base = TextAt(version, "depends_on");
  }
  return wanted;
}

/// A destination that cannot be written counts as a wrong argument.
template <class Value>
Result<Value> AsInvalid(Result<Value> written) {
  if (!written) written.error().code = Code::kInvalid;
  return written;
}

}  // namespace

Result<void> WriteBlob(ApiClient& client, const std::string& blob, const std::string& path,
                       std::uint64_t total) {
  const std::string data = PathOf({"GET", "/blobs/{blob}/data"}, {{"blob", {blob}}});
  if (path == "-") {
    return client.Fetch(data, [](std::string_view bytes) -> Result<void> {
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
  Progress progress(client);
  const HeldInterruption held("deleting the part that was downloaded");
  PendingFile file = TRY(AsInvalid(PendingFile::Create(path, 0666)));
  std::uint64_t done = 0;
  const auto append = [&](std::string_view bytes) -> Result<void> {
    TRY(HeldInterruption::Check());
    done += bytes.size();
    progress.ShowBytes("downloading " + path, done, total);
    return AsInvalid(file.Append(bytes));
  };
  TRY(client.Fetch(data, append));
  TRY(check_free());
  return AsInvalid(file.Commit());
}

Result<void> DownloadBlob(ApiClient& client, const Arguments& given, const std::string& answer) {
  Wanted wanted = TRY(WantedIn(json::parse(answer, nullptr, false)));
  std::filesystem::path path = Text(given, "destination");
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) path /= wanted.blob;
  if (path == "-" && !wanted.base.empty())
    return Fail(Code::kInvalid, "a thin snapshot has several files: name a file or a folder");
  TRY(WriteBlob(client, wanted.blob, path, wanted.bytes));
  // A thin snapshot refers to the file below it by its UUID.
  while (!wanted.base.empty()) {
    path.replace_filename(wanted.base);
    if (std::filesystem::exists(path, ignored)) break;
    wanted = TRY(WantedIn(TRY(client.Ask("GET", "/blobs/" + wanted.base))));
    TRY(WriteBlob(client, wanted.blob, path, wanted.bytes));
  }
  return {};
}

}  // namespace sf::cli
