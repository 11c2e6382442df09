// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/copy_rules.h"

#include <sys/stat.h>

#include <utility>

#include "node/base/uuid.h"

namespace sf::cli {

Result<CopyAction> ChooseCopyAction(std::filesystem::file_type source, const Occupant& target,
                                    const Occupant& folder, unsigned user) {
  using std::filesystem::file_type;
  const auto only_if = [](bool is_permitted, CopyAction action) -> Result<CopyAction> {
    if (is_permitted) return action;
    return Fail(Code::kConflict, "permission denied");
  };
  if (target.type == file_type::not_found) return only_if(folder.is_writable, CopyAction::kCreate);
  if (target.type == file_type::directory) {
    if (source == file_type::directory) return CopyAction::kMerge;
    return Fail(Code::kConflict, "cannot overwrite a directory with a file");
  }
  if (target.type == file_type::symlink &&
      (source == file_type::regular || source == file_type::directory))
    return Fail(Code::kConflict, "cannot overwrite a symbolic link");
  if (source == file_type::directory)
    return Fail(Code::kConflict, "cannot overwrite a file with a directory");

  const bool may_rename = folder.is_writable && ((folder.mode & S_ISVTX) == 0 || user == 0 ||
                                                 user == target.owner || user == folder.owner);
  if (source != file_type::regular) return only_if(may_rename, CopyAction::kReplace);
  const bool is_replaceable =
      may_rename && target.type == file_type::regular && target.hard_links <= 1;
  return only_if(target.is_writable,
                 is_replaceable ? CopyAction::kReplace : CopyAction::kOverwrite);
}

std::string PartName() { return ".sf-" + RandomHex(6); }

std::unexpected<Error> LeftOut(const std::filesystem::path& path, std::string_view objection) {
  return Fail(Code::kConflict, "skipped {:.200}: {}", path.string(), objection);
}

void Omissions::Note(Result<void> done) {
  if (!done && count_++ == 0) first_ = std::move(done);
}

Result<void> Omissions::Summary() const {
  if (first_) return {};
  if (count_ == 1) return Fail(Code::kConflict, "{}", first_.error().message);
  return Fail(Code::kConflict, "{} (and {} more not copied)", first_.error().message, count_ - 1);
}

}  // namespace sf::cli
