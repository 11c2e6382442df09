// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/tree_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include "node/base/file.h"
#include "node/cli/files/pending_file.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/program.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using fs::file_type;

unsigned Umask() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return mask;
}

Occupant OccupantOf(const fs::path& path) {
  struct stat status = {};
  if (::lstat(path.c_str(), &status) != 0) return {};
  return {.type = TypeOfMode(status.st_mode),
          .mode = status.st_mode & 07777U,
          .hard_links = status.st_nlink,
          .owner = status.st_uid,
          .group = status.st_gid,
          .is_writable = ::access(path.c_str(), S_ISDIR(status.st_mode) ? W_OK | X_OK : W_OK) == 0};
}

/// A file system that refuses times still has the content, so a failure is ignored.
void SetModified(const fs::path& path, timespec modified) {
  const timespec times[] = {{.tv_sec = 0, .tv_nsec = UTIME_OMIT}, modified};
  ::utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW);
}

bool HasContent(const fs::path& path, const FileFacts& wanted) {
  const auto facts = ReadFileFacts(path);
  return facts && facts->type == wanted.type && facts->content == wanted.content;
}

/// Owner and group stay where that is permitted. Setuid bits never apply to a guest's content.
void InheritRights(int file, const Occupant& old) {
  for (const uid_t owner : {static_cast<uid_t>(old.owner), ::geteuid()}) {
    if (::fchown(file, owner, old.group) == 0) break;
  }
  ::fchmod(file, static_cast<mode_t>(old.mode & 0777));
}

/// The result differs after somebody has made, written or deleted the file.
std::pair<fs::file_time_type, std::uintmax_t> StampOf(const fs::path& path) {
  std::error_code missing;
  return {fs::last_write_time(path, missing), fs::file_size(path, missing)};
}

fs::path FreeNameBeside(const fs::path& local) {
  constexpr std::size_t kLongestStem = 235;
  const std::string stem = local.parent_path() / local.filename().string().substr(0, kLongestStem);
  fs::path path = stem + ".from-guest";
  for (int number = 2; OccupantOf(path).type != file_type::not_found; ++number)
    path = fmt::format("{}.from-guest-{}", stem, number);
  return path;
}

Result<void> WriteLink(const std::string& target, const fs::path& path) {
  const fs::path part = path.parent_path() / PartName();
  if (::symlink(target.c_str(), part.c_str()) == 0 && std::rename(part.c_str(), path.c_str()) == 0)
    return {};
  auto failure = FailErrno("write", path);
  ::unlink(part.c_str());
  return failure;
}

}  // namespace

TreeWriter::TreeWriter(Options options) : options_(options), umask_(Umask()) {
  folders_[""] = {"", OccupantOf(".")};
}

FileFacts TreeWriter::Sent(const fs::path& path) const {
  const FileTree* const sent = options_.sent;
  return sent != nullptr && sent->contains(path) ? sent->at(path) : FileFacts();
}

bool TreeWriter::IsAsSent(const fs::path& path) const { return HasContent(path, Sent(path)); }

Result<void> TreeWriter::Add(Entry entry) {
  const FileFacts sent = Sent(entry.path);
  if (sent.type != entry.facts.type) return Put(entry);
  if (sent.type == file_type::directory) return PassOnMode(entry);
  if (sent.type == file_type::regular && sent.size == entry.facts.size)
    return AddIfChanged(std::move(entry));
  return Put(entry);
}

Result<void> TreeWriter::AddHardLink(Entry entry, const fs::path& first) {
  const auto found = files_.find(first);
  const bool is_unchanged = found != files_.end() && found->second.empty();
  if (is_unchanged && Sent(first) == Sent(entry.path)) return PassOnMode(entry);
  if (found == files_.end() || (is_unchanged && !IsAsSent(first)))
    return LeftOut(entry.path, "hard link to a file that was not copied");
  const fs::path local = is_unchanged ? first : fs::path(found->second);
  const File file = TRY(File::OpenForReading(local));
  entry.facts.size = TRY(file.Size());
  entry.content = BytesOf(file.descriptor(), local);
  if (options_.is_from_job) entry.same_file = local;
  return Add(std::move(entry));
}

// Only the content can show a change, so it waits in a temporary file until all of it is compared.
Result<void> TreeWriter::AddIfChanged(Entry entry) {
  constexpr char kName[] = "a temporary file";
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> waiting(std::tmpfile(), &std::fclose);
  if (!waiting) return FailErrno("create", kName);
  const int file = fileno(waiting.get());
  ContentDigest digest;
  TRY(entry.content([&](std::string_view bytes) -> Result<void> {
    digest.Add(bytes);
    if (!WriteAll(file, bytes)) return FailErrno("write", kName);
    return {};
  }));
  if (digest.Finish() == Sent(entry.path).content) {
    files_[entry.path].clear();
    return PassOnMode(entry);
  }
  if (::lseek(file, 0, SEEK_SET) != 0) return FailErrno("read", kName);
  entry.content = BytesOf(file, kName);
  return Put(entry);
}

// A mode that the guest has changed comes back, unless it has changed here as well.
Result<void> TreeWriter::PassOnMode(const Entry& entry) {
  const FileFacts sent = Sent(entry.path);
  if (sent.type != entry.facts.type || sent.mode == (entry.facts.mode & 0777)) return {};
  const Occupant local = OccupantOf(entry.path);
  if (local.type != sent.type || (local.mode & 0777) != sent.mode) return {};
  if (TRY(Enter(entry.path.parent_path())).path != entry.path.parent_path()) return {};
  unsigned mode = entry.facts.mode & 0777 & ~umask_;
  if (local.type == file_type::directory) mode |= S_IRWXU | (local.mode & 07000);
  if (::chmod(entry.path.c_str(), static_cast<mode_t>(mode)) == 0) return {};
  return FailErrno("set the mode of", entry.path);
}

// An archive need not have entries for the folders on the way to a file.
Result<TreeWriter::Place> TreeWriter::Enter(const fs::path& folder) {
  if (const auto found = folders_.find(folder.native()); found != folders_.end())
    return found->second;
  fs::path path;
  for (const fs::path& part : folder) {
    path /= part;
    if (folders_.contains(path.native())) continue;
    if (OccupantOf(path).type == file_type::symlink)
      return LeftOut(path, "sf does not follow local symbolic links");
    TRY(Put({path, {.type = file_type::directory, .mode = 0777}}));
  }
  return folders_.at(folder.native());
}

Result<void> TreeWriter::Put(const Entry& entry) {
  const Place folder = TRY(Enter(entry.path.parent_path()));
  const fs::path path = folder.path / entry.path.filename();
  Occupant old = OccupantOf(path);
  const bool is_folder = entry.facts.type == file_type::directory;
  const bool is_missing = old.type == file_type::not_found;
  const bool was_folder = old.type == file_type::directory;
  const bool is_compared = options_.sent != nullptr && path == entry.path;
  if (is_compared && !(is_folder && (was_folder || is_missing)) && !IsAsSent(path))
    return PutBeside(entry, path, folder.occupant);

  const bool is_old_link = options_.is_from_job && old.type == file_type::symlink;
  const bool gives_way = is_compared || is_old_link || (options_.is_from_job && was_folder);
  if (gives_way && !is_missing && is_folder != was_folder) {
    if (std::remove(path.c_str()) != 0) {
      if (is_compared) return PutBeside(entry, path, folder.occupant);
      return FailErrno("replace", path);
    }
    // A link may take the place of the folder, and the file system may have other names for it.
    std::erase_if(folders_, [](const auto& one) {
      return !one.first.empty() && OccupantOf(one.second.path).type != file_type::directory;
    });
    old = {};
  } else if (is_old_link) {
    old = {};
  } else if (options_.is_from_job && old.type == file_type::regular) {
    old.is_writable = true;
    old.hard_links = 1;
  }
  TRY(PutAt(entry, {path, old}, folder.occupant));
  return entry.facts.type == file_type::regular ? PassOnMode(entry) : Result<void>();
}

Result<void> TreeWriter::PutBeside(const Entry& entry, const fs::path& local,
                                   const Occupant& folder) {
  const fs::path path = FreeNameBeside(local);
  TRY(PutAt(entry, {path, {}}, folder));
  if (const auto facts = ReadFileFacts(path); facts && HasContent(local, *facts)) {
    if (facts->type == file_type::regular) files_[entry.path] = local;
    return RemoveAll(path);
  }
  NoteConflict(local, path);
  return {};
}

void TreeWriter::NoteConflict(const fs::path& local, const fs::path& from_guest) {
  has_conflicts_ = true;
  Warn(fmt::format("{} changed both locally and in the guest; the guest's version is saved as {}",
                   local.string(), from_guest.string()));
}

Result<fs::path> TreeWriter::WriteFile(const Entry& entry, const Place& target, CopyAction action) {
  const auto& [path, old] = target;
  const bool is_new = old.type != file_type::regular;
  if (is_new && !entry.same_file.empty() && ::link(entry.same_file.c_str(), path.c_str()) == 0)
    return path;
  const auto stamp = options_.sent != nullptr ? std::optional(StampOf(path)) : std::nullopt;
  PendingFile file = TRY(PendingFile::Create(path, is_new ? entry.facts.mode & 0777 : 0600));
  bool ends_with_zero = false;
  TRY(entry.content([&](std::string_view bytes) {
    ends_with_zero = bytes.ends_with('\0');
    return file.Append(bytes);
  }));
  if (!is_new && action != CopyAction::kOverwrite) InheritRights(file.descriptor(), old);
  if (stamp && *stamp != StampOf(path)) {
    fs::path beside = FreeNameBeside(path);
    file.SetPath(beside);
    TRY(file.Commit());
    NoteConflict(path, beside);
    return beside;
  }
  if (action == CopyAction::kReplace && ends_with_zero && options_.replaced != nullptr)
    options_.replaced->Keep(path);
  TRY(action == CopyAction::kOverwrite ? file.CommitInPlace() : file.Commit());
  return path;
}

Result<void> TreeWriter::PutAt(const Entry& entry, const Place& target, const Occupant& folder) {
  const auto& [path, old] = target;
  const auto action = ChooseCopyAction(entry.facts.type, old, folder, ::geteuid());
  if (!action) return LeftOut(path, action.error().message);
  if (entry.facts.type == file_type::directory) {
    if (*action == CopyAction::kCreate) {
      if (::mkdir(path.c_str(), static_cast<mode_t>(entry.facts.mode | S_IRWXU)) != 0 &&
          (errno != EEXIST || OccupantOf(path).type != file_type::directory))
        return FailErrno("create", path);
      folder_times_.emplace_back(path, entry.modified);
    }
    folders_[entry.path] = {path, OccupantOf(path)};
    return {};
  }
  fs::path written = path;
  if (entry.facts.type == file_type::symlink) {
    TRY(WriteLink(entry.facts.content, path));
  } else if (*action == CopyAction::kOverwrite && old.type != file_type::regular) {
    return OverwriteFile(path, entry.content);
  } else if (folder.is_writable) {
    written = TRY(WriteFile(entry, target, *action));
  } else {
    TRY(OverwriteFile(path, entry.content));
  }
  if (entry.facts.type == file_type::regular) files_[entry.path] = written;
  SetModified(written, entry.modified);
  return {};
}

Result<void> TreeWriter::Finish() {
  for (const auto& [path, modified] : folder_times_) SetModified(path, modified);
  if (!has_conflicts_) return {};
  return Fail(Code::kConflict, "local files changed during the job; both versions were kept");
}

}  // namespace sf::cli
