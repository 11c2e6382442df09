// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/cli/files/copy_rules.h"
#include "node/cli/ssh/guest_shell.h"

namespace sf::cli {

/// Where the user wants a copy in a guest.
struct CopyDestination {
  std::string path;           ///< It begins with "./" or "/".
  std::string name;           ///< The copy gets this name if `path` is a directory.
  bool is_directory = false;  ///< `path` is made if it is missing.
};

/// Finds out what a guest has in the places that a copy will write. Paths begin with "./" or "/".
class GuestFiles {
 public:
  explicit GuestFiles(GuestShell& shell) : shell_(shell) {}

  /// Chooses the path of the copy, and changes to its directory. Examines both, and returns the
  /// path as seen from there.
  Result<std::string> Enter(const CopyDestination& destination, bool is_tree);
  Result<void> Examine(const std::vector<std::string>& paths);
  /// Returns where a link leads, and examines that and its folder. Other paths stay as they are,
  /// and so does a link that leads nowhere.
  Result<std::string> Follow(const std::string& path);

  /// Returns what was found at a path that has been examined.
  Occupant At(const std::string& path) const;
  Result<CopyAction> ActionFor(std::filesystem::file_type source, const std::string& path) const;

  unsigned user() const { return user_; }
  unsigned group() const { return group_; }
  unsigned mask() const { return mask_; }

 private:
  void ReadRecords(std::string_view records);

  GuestShell& shell_;
  std::string working_folder_;
  unsigned user_ = 0;
  unsigned group_ = 0;
  unsigned mask_ = 0;
  std::map<std::string, Occupant, std::less<>> found_;
};

/// Returns the folder of a guest's path.
std::string FolderOf(const std::string& path);

/// Returns a script that gives all `paths` to `command` as "$@", in portions that a kernel takes.
std::string ForAllPaths(const std::vector<std::string>& paths, const std::string& command);

}  // namespace sf::cli
