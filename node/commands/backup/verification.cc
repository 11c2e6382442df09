// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/verification.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>
#include <vector>

#include "images/integrity.h"
#include "node/base/file.h"
#include "node/base/json_text.h"

namespace sf {
namespace {

constexpr const char* kVerificationFile = "verified.json";

struct Verification {
  std::filesystem::path share_end;  ///< the last file of the last share
  DamagedFiles damaged;

  bool operator==(const Verification&) const = default;
};

/// Without a readable record, the verification starts over.
Verification ReadVerification(const BackupFolder& folder) {
  constexpr std::size_t kMaxBytes = 64 << 20;
  const auto record =
      nlohmann::json::parse(ReadWhole(folder.root() / kVerificationFile, kMaxBytes).value_or(""),
                            nullptr, /*allow_exceptions=*/false);
  Verification state{folder.root() / TextAt(record, "share_end"), {}};
  if (!record.contains("damaged")) return state;
  for (const auto& name : record.at("damaged")) {
    if (name.is_string()) state.damaged.insert(folder.root() / name.get<std::string>());
  }
  return state;
}

Result<void> WriteVerification(const BackupFolder& folder, const Verification& state) {
  nlohmann::json record = {
      {"share_end", state.share_end.lexically_relative(folder.root()).string()}};
  for (const auto& path : state.damaged)
    record["damaged"].push_back(path.lexically_relative(folder.root()).string());
  return WriteWhole(folder.root() / kVerificationFile, JsonText(record) + "\n", Readable::kByOwner,
                    Durability::kLasting);
}

/// An empty file counts, too, so that a share always moves on.
std::uintmax_t WeightOf(const SavedFile& file) {
  std::error_code error;
  const std::uintmax_t bytes = std::filesystem::file_size(file.path, error);
  return error ? 1 : bytes + 1;
}

bool HasItsDigest(const SavedFile& saved) {
  const auto file = File::OpenForReading(saved.path);
  return file && images::Sha256FromDisk(*file) == saved.sha256;
}

}  // namespace

Result<DamagedFiles> VerifySavedFiles(const BackupFolder& folder, VerifyScope scope,
                                      const DamagedFiles& suspects) {
  constexpr std::uintmax_t kShares = 30;
  const Verification before = ReadVerification(folder);
  std::vector<SavedFile> files = folder.Files();
  const auto next = std::ranges::upper_bound(files, before.share_end, {}, &SavedFile::path);
  std::rotate(files.begin(), next, files.end());
  std::uintmax_t total_bytes = 0;
  for (const SavedFile& file : files) total_bytes += WeightOf(file);

  Verification after{before.share_end, {}};
  std::uintmax_t share_bytes = 0;
  for (const SavedFile& file : files) {
    if (scope == VerifyScope::kNextShare && share_bytes * kShares < total_bytes) {
      share_bytes += WeightOf(file);
      after.share_end = file.path;
    } else if (scope != VerifyScope::kAll && !before.damaged.contains(file.path) &&
               !suspects.contains(file.path)) {
      continue;
    }
    if (!HasItsDigest(file)) after.damaged.insert(file.path);
  }
  if (after == before) return after.damaged;
  // A full disk is pruned next, and that must know the damage.
  const auto written = WriteVerification(folder, after);
  if (!written && written.error().code != Code::kNoCapacity)
    return std::unexpected(written.error());
  return after.damaged;
}

DamagedFiles KnownDamage(const BackupFolder& folder) { return ReadVerification(folder).damaged; }

bool IsIntact(const BackupFolder& folder, const DamagedFiles& damaged, const Blob& blob) {
  const auto saved = folder.Find(blob);
  return saved && !damaged.contains(saved->path);
}

}  // namespace sf
