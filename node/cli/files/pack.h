// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/cli/files/copy_rules.h"
#include "node/cli/files/file_tree.h"

struct archive;

namespace sf::cli {

/// Describes a file of any type in a local folder.
struct SourceFile {
  std::string path;  ///< It is "." for the folder itself, and otherwise begins with "./".
  std::filesystem::file_type type;
  unsigned mode;
};

/// Lists `folder` and all below it, each folder before its entries. Follows no link below it.
std::vector<SourceFile> ListSourceFiles(const std::string& folder, Omissions& unreadable);

/// Writes a tar archive without owners. After a failure, the archive is unusable.
///
/// It has GNU's format, which takes names of any length as they are, and which every tar reads.
class Packer {
 public:
  enum class HardLinks : std::uint8_t { kKept, kCopied };

  Packer(ByteSink output, HardLinks hard_links);
  ~Packer();
  Packer(const Packer&) = delete;
  Packer& operator=(const Packer&) = delete;

  /// Adds the local file `path` as `name`. Returns the facts of what was really packed, for a
  /// regular file with a digest only on request. Sockets and deleted files are skipped.
  Result<FileFacts> Add(const std::string& path, const std::string& name, unsigned mode,
                        bool with_digest = false);
  Result<void> AddEmptyFolder(const std::string& name, unsigned mode);
  Result<void> Finish();

 private:
  /// `link` is the target of a symbolic link, or the first name of a regular file.
  Result<void> AddHeader(const std::string& name, struct stat status, unsigned mode,
                         const std::string& link = "");
  Result<std::string> AddContent(int file, const std::string& path, std::uintmax_t size,
                                 bool with_digest);
  /// Checks the `status` of a call of libarchive, and passes its output on once there is enough.
  Result<void> Send(std::int64_t status);

  const ByteSink output_;
  const HardLinks hard_links_;
  archive* const archive_;
  bool is_abandoned_ = false;
  std::string unsent_;
  /// Holds the first name of each file that has several, and its facts.
  std::map<std::pair<dev_t, ino_t>, std::pair<std::string, FileFacts>> linked_;
};

}  // namespace sf::cli
