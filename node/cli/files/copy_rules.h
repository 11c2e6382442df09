// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "node/base/result.h"

// The rules by which cp -r treats what is already there. Copies in both directions follow them.
namespace sf::cli {

/// Describes what a path has before the copy. A link is not followed.
struct Occupant {
  std::filesystem::file_type type = std::filesystem::file_type::not_found;
  unsigned mode = 0;
  std::uintmax_t hard_links = 1;
  unsigned owner = 0;
  unsigned group = 0;
  bool is_writable = false;  ///< For a folder, this means that the user can add entries.
};

enum class CopyAction : std::uint8_t {
  kCreate,
  kMerge,      ///< The folder stays as it is, and gets the entries.
  kReplace,    ///< The copy is renamed over it. A file keeps its mode and its owner.
  kOverwrite,  ///< The content is written into it, because a new file cannot take its place.
};

/// Decides how `user` copies a `source` onto `target`, which is in `folder`. The message of a
/// refusal is the reason for LeftOut().
Result<CopyAction> ChooseCopyAction(std::filesystem::file_type source, const Occupant& target,
                                    const Occupant& folder, unsigned user);

/// Returns a new, hidden name for something that is not whole yet.
std::string PartName();

std::unexpected<Error> LeftOut(const std::filesystem::path& path, std::string_view objection);

/// Collects the failures of a copy, which goes on with the other files.
class Omissions {
 public:
  void Note(Result<void> done);
  /// Returns the first failure, with the number of the others.
  Result<void> Summary() const;

 private:
  Result<void> first_;
  std::size_t count_ = 0;
};

}  // namespace sf::cli
