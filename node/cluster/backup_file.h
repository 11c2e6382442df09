// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sodium.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// The first line of a backup.
struct BackupHead {
  int schema = 0;  ///< the last step that its tables have
  std::string cluster_id;
  std::string release;
  std::string taken_at;
  /// Orders backups, because a clock may be wrong. It exceeds that of each earlier backup in the
  /// same directory. It also keeps up with `taken_at`, in seconds, so that backups from different
  /// directories can be compared, and so can those of releases that wrote no such number.
  std::uint64_t sequence = 0;
};

/// kCorrupt if the head has no valid time.
Result<std::time_t> TimeOfBackup(const BackupHead& head);

/// Writes a backup: lines of JSON with the head, the parts of a dump (store/dump.h), and at the end
/// their number and the SHA-256 of all previous lines. The sum detects damage, but not forgery.
class BackupWriter {
 public:
  explicit BackupWriter(std::FILE* file);

  Result<void> Begin(const BackupHead& head);
  Result<void> Add(const nlohmann::json& part);
  Result<void> End();
  std::uint64_t lines() const { return lines_; }

 private:
  Result<void> Write(const nlohmann::json& line);

  std::FILE* file_;
  crypto_hash_sha256_state sum_;
  std::uint64_t lines_ = 0;
};

/// Reads a backup from the present position of `file`. All errors are kCorrupt, with the reason.
class BackupReader {
 public:
  explicit BackupReader(std::FILE* file);

  Result<BackupHead> Begin();
  /// The next part; none at the valid end. Names of tables and columns are checked, so they can be
  /// used in SQL. A row has a string or null for each column.
  Result<std::optional<nlohmann::json>> Next();

 private:
  Result<nlohmann::json> ReadLine();
  Result<void> CheckEnd(const nlohmann::json& end);

  std::FILE* file_;
  crypto_hash_sha256_state sum_;
  std::string line_;
  std::uint64_t lines_ = 0;
  std::optional<std::size_t> columns_;  ///< of the present table
};

/// Checks a whole backup, and returns its head with the last step that its rows record. `file` is
/// at its beginning again.
Result<BackupHead> CheckBackup(std::FILE* file);

}  // namespace sf
