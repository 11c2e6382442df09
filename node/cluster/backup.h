// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/cluster/backup_file.h"
#include "node/options/config.h"

namespace sf {

struct BackupDone {
  BackupHead head;
  std::uint64_t lines = 0;
};

/// Writes the whole database, as of one moment, to the file `target`, which only its owner can
/// read. "-" is standard output, which must not be readable by others.
Result<BackupDone> TakeBackup(const Config& config, const std::string& target);

struct ListedBackup {
  std::filesystem::path path;
  Result<BackupHead> head;

  std::uint64_t sequence() const { return head ? head->sequence : 0; }
};

/// Returns the files whose names match the glob `pattern`, the newest first, and the unreadable
/// ones last. It reads only their heads.
std::vector<ListedBackup> ListBackups(const std::filesystem::path& directory,
                                      const std::string& pattern = "*.backup");

struct CloseBackup {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using BackupStream = std::unique_ptr<std::FILE, CloseBackup>;

/// Opens a file, or a copy of standard input if `source` is "-".
Result<BackupStream> OpenBackup(const std::string& source);

/// Checks that a backup is whole, and that this node can use it. Rewinds the file.
Result<BackupHead> CheckRestorable(const Config& config, std::FILE* file);

/// Gets each part of a backup in order, may change a row, and returns false to leave it out.
using BackupFilter = std::function<bool(const BackupHead&, nlohmann::json& part)>;

/// Restores a backup from a file or standard input. Checks the whole backup before anything is
/// changed, then calls store::Load(). `replace`: existing tables may be deleted.
Result<BackupHead> RestoreBackup(const Config& config, const std::string& source, bool replace,
                                 const BackupFilter& keeps = {});

}  // namespace sf
