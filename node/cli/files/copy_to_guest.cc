// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/copy_to_guest.h"

#include <fcntl.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/guest_files.h"
#include "node/cli/files/pack.h"
#include "node/cli/files/transfer.h"
#include "node/cli/scripts/scripts.h"

namespace sf::cli {
namespace {

using std::filesystem::file_type;

/// Returns the mode that `old` would have after a write, which clears setuid bits except for root.
unsigned ModeAfterWrite(const GuestFiles& guest, const Occupant& old) {
  return old.mode & (guest.user() == 0 ? 07777U : 01777U);
}

/// Returns the first arguments of `inherit` in upload_write.sh.
std::vector<std::string> InheritArguments(const GuestFiles& guest, const Occupant& old) {
  return {fmt::format("{:o}", ModeAfterWrite(guest, old)), std::to_string(old.owner),
          std::to_string(old.group)};
}

bool IsWrittenDirectly(const GuestFiles& guest, const std::string& path, CopyAction action) {
  return action == CopyAction::kOverwrite &&
         (guest.At(path).type != file_type::regular || !guest.At(FolderOf(path)).is_writable);
}

/// Returns the arguments of `write_file` in upload_write.sh, from ACTION on. A new file gets
/// `mode`.
std::vector<std::string> WriteArguments(const GuestFiles& guest, const std::string& path,
                                        CopyAction action, unsigned mode) {
  if (IsWrittenDirectly(guest, path, action)) return {"direct", path};
  const std::string part = FolderOf(path) + "/" + PartName();
  if (action == CopyAction::kCreate)
    return {"create", path, part, fmt::format("{:o}", mode & 0777 & ~guest.mask())};
  if (action != CopyAction::kReplace) return {"overwrite", path, part};
  std::vector<std::string> arguments = InheritArguments(guest, guest.At(path));
  arguments.insert(arguments.begin(), {"replace", path, part});
  return arguments;
}

Result<int> SendOneFile(GuestShell& shell, GuestFiles& guest, const std::string& source,
                        const std::string& named) {
  const FileDescriptor file(::open(source.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status = {};
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0) return FailErrno("read", source);
  const std::string path = TRY(guest.Follow(named));
  const CopyAction action = TRY(guest.ActionFor(file_type::regular, path));

  const std::string mark = RandomHex(8);
  const auto trailer = [&mark](std::uintmax_t size) { return fmt::format("{}{:20}", mark, size); };
  const auto content = [&](const ByteSink& send) -> Result<void> {
    std::uintmax_t size = 0;
    TRY(BytesOf(file.get(), source)([&](std::string_view bytes) {
      size += bytes.size();
      return send(bytes);
    }));
    return IsWrittenDirectly(guest, path, action) ? Result<void>() : send(trailer(size));
  };
  std::vector<std::string> arguments = WriteArguments(guest, path, action, status.st_mode);
  arguments.insert(arguments.begin(), {mark, std::to_string(trailer(0).size())});
  return shell.Finish(Script("upload_file.sh", arguments), content);
}

/// Holds the archive of a folder, and the script that puts its entries in place.
///
/// Each existing folder gets a hidden one, its stage, for the entries that are renamed into it. So
/// the guest starts programs for folders, and not for files. One more hidden folder, the spool, has
/// the files that are written through a link or into another file.
class FolderPlan {
 public:
  FolderPlan(GuestFiles& guest, std::string source) : guest_(guest), source_(std::move(source)) {
    AddExistingFolder(".");
  }

  /// Plans the copy of `file` to `path`. A folder must come before its entries.
  Result<void> Add(const SourceFile& file, const std::string& path) {
    const auto folder = folders_.find(FolderOf(path));
    if (folder == folders_.end() || file.type == file_type::socket) return {};
    if (folder->second.is_new) {
      AddNew(file, path, folder->second);
      return {};
    }
    const std::string real = file.type == file_type::regular ? TRY(guest_.Follow(path)) : path;
    const CopyAction action = TRY(guest_.ActionFor(file.type, real));
    if (action == CopyAction::kMerge) {
      AddExistingFolder(path);
    } else if (real != path || action == CopyAction::kOverwrite) {
      const std::string name = fmt::format("/{}", spooled_.size());
      spooled_.push_back({file.path, name, 0600});
      const std::string write =
          ShellCommand("write_file true", WriteArguments(guest_, real, action, file.mode));
      writes_ += fmt::format("{} <\"$spool\"{} || status=1\n", write, name);
    } else {
      AddToStage(file, path, action);
    }
    return {};
  }

  std::string Script() const {
    std::vector<std::string> stages;
    std::string commit;
    for (const auto& [command, paths] : preparations_) commit += ForAllPaths(paths, command);
    for (const auto& [folder, paths] : moves_) {
      stages.push_back(folders_.at(folder).packed);
      commit +=
          ForAllPaths(paths, fmt::format(R"(mv -f "$@" {} || status=1)", ShellQuoted(folder)));
    }
    commit += writes_;
    for (const auto& [level, paths] : closed_folders_)
      commit += ForAllPaths(paths, fmt::format(R"(chmod {:o} "$@" || status=1)", level.second));
    return fmt::format("commit() {{ :\n{}}}\nremove_stages() {{ :\n{}}}\n{}", commit,
                       ForAllPaths(stages, R"(rm -rf "$@")"),
                       cli::Script("upload_tree.sh", {moves_.empty() ? "" : Top(), Spool()}));
  }

  Result<void> Pack(const ByteSink& send) const {
    Packer packer(send, Packer::HardLinks::kCopied);
    const std::string top = Top();
    for (const auto& [path, entries] : moves_) {
      const Folder& folder = folders_.at(path);
      if (folder.packed != top) TRY(packer.AddEmptyFolder(folder.packed, S_IRWXU | folder.setgid));
    }
    for (const Item& item : staged_)
      TRY(packer.Add(Local(item), item.packed.substr(top.size() + 1), item.mode));
    TRY(packer.AddEmptyFolder(Spool(), S_IRWXU));
    for (const Item& item : spooled_)
      TRY(packer.Add(Local(item), Spool() + item.packed, item.mode));
    TRY(packer.AddEmptyFolder(Spool() + "/end", S_IRWXU));
    return packer.Finish();
  }

 private:
  struct Folder {
    std::string packed;  ///< The folder's entries are unpacked below this path.
    bool is_new = false;
    unsigned setgid = 0;
  };
  struct Item {
    std::string source;
    std::string packed;
    unsigned mode = 0;
  };

  static std::string PackedName(const Folder& folder, const std::string& path) {
    return folder.packed + path.substr(path.rfind('/'));
  }

  std::string Local(const Item& item) const {
    return source_ + (item.source == "." ? "/" : item.source.substr(1));
  }

  const std::string& FirstStage() const { return folders_.at(moves_.begin()->first).packed; }
  /// tar runs here. That of BusyBox tries to make every folder on the way to every file.
  std::string Top() const { return moves_.size() == 1 ? FirstStage() : "."; }
  /// The path is relative to Top().
  std::string Spool() const { return moves_.size() > 1 ? FirstStage() + "/" + stage_ : stage_; }

  void AddExistingFolder(const std::string& path) {
    folders_[path] = {path + "/" + stage_, false, guest_.At(path).mode & S_ISGID};
  }

  void AddNew(const SourceFile& file, const std::string& path, const Folder& folder) {
    const std::string packed = PackedName(folder, path);
    unsigned mode = file.mode & 0777 & ~guest_.mask();
    if (file.type == file_type::directory) {
      mode |= (file.mode & S_ISVTX) | folder.setgid;
      if ((mode & S_IRWXU) != S_IRWXU)
        closed_folders_[{-std::ranges::count(path, '/'), mode}].push_back(path);
      mode |= S_IRWXU;
      folders_[path] = {packed, true, folder.setgid};
    }
    staged_.push_back({file.path, packed, mode});
  }

  void AddToStage(const SourceFile& file, const std::string& path, CopyAction action) {
    const std::string parent = FolderOf(path);
    const Folder& folder = folders_.at(parent);
    const std::string packed = PackedName(folder, path);
    moves_[parent].push_back(packed);
    if (action == CopyAction::kCreate || file.type != file_type::regular) {
      // mv would look at what a link leads to.
      if (action == CopyAction::kReplace) preparations_[R"(rm -f "$@")"].push_back(path);
      AddNew(file, path, folder);
      return;
    }
    const Occupant old = guest_.At(path);
    staged_.push_back({file.path, packed, old.mode & 0777});
    const unsigned group = folder.setgid != 0 ? guest_.At(parent).group : guest_.group();
    if (old.owner != guest_.user() || old.group != group || old.mode > 0777)
      preparations_[ShellCommand("inherit", InheritArguments(guest_, old)) + R"( "$@")"].push_back(
          packed);
  }

  using Paths = std::vector<std::string>;

  GuestFiles& guest_;
  const std::string source_;
  const std::string stage_ = PartName();
  std::map<std::string, Folder> folders_;  ///< A folder that was refused is missing here.
  std::vector<Item> staged_, spooled_;
  std::map<std::string, Paths> preparations_;  ///< The keys are commands.
  std::map<std::string, Paths> moves_;         ///< The keys are the folders that have a stage.
  std::string writes_;
  /// New folders that their owner cannot fill get their modes at the end, the deepest first.
  std::map<std::pair<std::ptrdiff_t, unsigned>, Paths> closed_folders_;
};

Result<int> SendTree(GuestShell& shell, GuestFiles& guest, const std::string& source,
                     const std::string& top, const std::vector<SourceFile>& files,
                     Omissions& omissions) {
  std::vector<std::string> paths;
  paths.reserve(files.size());
  for (const SourceFile& file : files) paths.push_back(top + file.path.substr(1));
  if (guest.At(top).type == file_type::directory) TRY(guest.Examine(paths));
  FolderPlan plan(guest, source);
  for (std::size_t i = 0; i < files.size(); ++i) omissions.Note(plan.Add(files[i], paths[i]));
  const int status = TRY(shell.Finish(plan.Script(), std::bind_front(&FolderPlan::Pack, &plan)));
  TRY(CheckHasTar(status));
  return status;
}

}  // namespace

Result<void> CopyToGuest(SshSession& ssh, const std::string& source,
                         const CopyDestination& destination) {
  const auto shell = TRY(GuestShell::Start(ssh));
  GuestFiles guest(*shell);
  Omissions omissions;
  int status = 0;
  if (std::error_code ignored; std::filesystem::is_directory(source, ignored)) {
    const std::vector<SourceFile> files = ListSourceFiles(source, omissions);
    const std::string top = TRY(guest.Enter(destination, /*is_tree=*/true));
    status = TRY(SendTree(*shell, guest, source, top, files, omissions));
  } else {
    const std::string path = TRY(guest.Enter(destination, /*is_tree=*/false));
    status = TRY(SendOneFile(*shell, guest, source, path));
  }
  if (status != 0)
    return Fail(Code::kConflict, "cannot write to the destination as user {}", ssh.user());
  return omissions.Summary();
}

}  // namespace sf::cli
