// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/guest_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <sstream>

#include "node/base/text.h"
#include "node/cli/scripts/scripts.h"

namespace sf::cli {
namespace {

using std::filesystem::file_type;

/// No normalized path contains this.
constexpr std::string_view kEndOfRecord = "//\n";
constexpr std::string_view kLocked = "locked ";

/// Reads a column such as "drwxr-sr-x". Devices, pipes and sockets need not be told apart.
Occupant FromModeColumn(std::string column) {
  column.resize(10, '-');
  Occupant occupant{.type = column[0] == '-'   ? file_type::regular
                            : column[0] == 'd' ? file_type::directory
                            : column[0] == 'l' ? file_type::symlink
                                               : file_type::unknown};
  for (unsigned i = 0; i < 9; ++i) {
    const char letter = column[i + 1];
    if (letter >= 'a') occupant.mode |= 0400U >> i;
    if (i % 3 == 2 && letter != 'x' && letter != '-') occupant.mode |= 04000U >> (i / 3);
  }
  return occupant;
}

}  // namespace

Result<std::string> GuestFiles::Enter(const CopyDestination& destination, bool is_tree) {
  const std::string script = Script(
      "upload_examine.sh", {destination.path, destination.name,
                            fmt::to_string(destination.is_directory), fmt::to_string(is_tree)});
  const std::string answer = TRY(shell_.Ask(script));
  const std::size_t begin = answer.find('/');
  const std::size_t end = answer.find(kEndOfRecord);
  std::istringstream numbers(answer.substr(0, begin));
  if (end == std::string::npos || !(numbers >> user_ >> group_ >> std::oct >> mask_))
    return Fail(Code::kConflict, "cannot determine the user and umask in the guest");
  const std::filesystem::path path = answer.substr(begin, end - begin);
  working_folder_ = path.parent_path();
  ReadRecords(std::string_view(answer).substr(end + kEndOfRecord.size()));
  return path.filename() == "." ? "." : "./" + path.filename().string();
}

Result<void> GuestFiles::Examine(const std::vector<std::string>& paths) {
  ReadRecords(TRY(shell_.Ask(ForAllPaths(paths, R"(examine "$@")"))));
  return {};
}

Result<std::string> GuestFiles::Follow(const std::string& path) {
  if (At(path).type != file_type::symlink) return path;
  std::string real = TRY(shell_.Ask(ShellCommand("follow", {path})));
  if (!real.starts_with('/')) return path;
  real.pop_back();
  const std::vector<std::string> both = {real, FolderOf(real)};
  TRY(Examine(both));
  return real;
}

void GuestFiles::ReadRecords(std::string_view records) {
  std::istringstream columns;
  for (std::size_t end = 0; (end = records.find(kEndOfRecord)) != std::string_view::npos;
       records.remove_prefix(end + kEndOfRecord.size())) {
    const std::string record(records.substr(0, end));
    if (record.starts_with(kLocked)) {
      found_[record.substr(kLocked.size())].is_writable = false;
      continue;
    }
    columns.clear();
    columns.str(record);
    std::string mode, path;
    columns >> mode;
    Occupant occupant = FromModeColumn(mode);
    columns >> occupant.hard_links >> occupant.owner >> occupant.group >> std::ws;
    std::getline(columns, path, '\0');
    // Not even root can add a file to a folder of the kernel.
    const std::string top = (path.starts_with('/') ? path : working_folder_) + "/";
    occupant.is_writable = occupant.type != file_type::directory ||
                           !(top.starts_with("/proc/") || top.starts_with("/sys/"));
    found_[path] = occupant;
  }
}

Occupant GuestFiles::At(const std::string& path) const {
  const auto found = found_.find(path);
  return found == found_.end() ? Occupant() : found->second;
}

Result<CopyAction> GuestFiles::ActionFor(file_type source, const std::string& path) const {
  auto action = ChooseCopyAction(source, At(path), At(FolderOf(path)), user_);
  if (action) return action;
  return LeftOut((working_folder_ / std::filesystem::path(path)).lexically_normal(),
                 action.error().message);
}

std::string FolderOf(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

std::string ForAllPaths(const std::vector<std::string>& paths, const std::string& command) {
  constexpr std::size_t kPortionBytes = 32 << 10;
  std::string script, portion;
  for (const std::string& path : paths) {
    portion += " " + ShellQuoted(path);
    if (portion.size() < kPortionBytes && &path != &paths.back()) continue;
    script += fmt::format("set --{}\n{}\n", portion, command);
    portion.clear();
  }
  return script;
}

}  // namespace sf::cli
