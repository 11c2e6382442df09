// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/pack.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

void ListBelow(const std::string& folder, const std::string& path, std::vector<SourceFile>& files,
               Omissions& unreadable) {
  const std::string whole = path == "." ? folder : folder + path.substr(1);
  struct stat status = {};
  if ((path == "." ? ::stat(whole.c_str(), &status) : ::lstat(whole.c_str(), &status)) != 0 ||
      (S_ISREG(status.st_mode) && ::access(whole.c_str(), R_OK) != 0)) {
    if (errno != ENOENT) unreadable.Note(FailErrno("read", whole));
    return;
  }
  files.push_back({path, TypeOfMode(status.st_mode), status.st_mode & 07777U});
  if (!S_ISDIR(status.st_mode)) return;
  std::error_code error;
  for (fs::directory_iterator entry(whole, error), end; entry != end; entry.increment(error))
    ListBelow(folder, path + "/" + entry->path().filename().native(), files, unreadable);
  if (error) unreadable.Note(Fail(Code::kConflict, "cannot read {}: {}", whole, error.message()));
}

}  // namespace

std::vector<SourceFile> ListSourceFiles(const std::string& folder, Omissions& unreadable) {
  std::vector<SourceFile> files;
  ListBelow(folder, ".", files, unreadable);
  return files;
}

Packer::Packer(ByteSink output, HardLinks hard_links)
    : output_(std::move(output)), hard_links_(hard_links), archive_(archive_write_new()) {
  const auto collect = [](archive*, void* context, const void* bytes,
                          std::size_t size) -> la_ssize_t {
    Packer& packer = *static_cast<Packer*>(context);
    if (packer.is_abandoned_) return -1;
    packer.unsent_.append(static_cast<const char*>(bytes), size);
    return static_cast<la_ssize_t>(size);
  };
  SF_CHECK(archive_ != nullptr && archive_write_set_format_gnutar(archive_) == ARCHIVE_OK &&
           archive_write_set_bytes_per_block(archive_, 0) == ARCHIVE_OK &&
           archive_write_open(archive_, this, nullptr, collect, nullptr) == ARCHIVE_OK);
}

Packer::~Packer() {
  is_abandoned_ = true;  // Otherwise libarchive would fill up an unfinished file with zeros.
  archive_write_free(archive_);
}

Result<FileFacts> Packer::Add(const std::string& path, const std::string& name, unsigned mode,
                              bool with_digest) {
  struct stat status = {};
  if (::lstat(path.c_str(), &status) != 0) {
    if (errno != ENOENT) return FailErrno("read", path);
    Warn(path + " was deleted during the copy");
    return FileFacts();
  }
  if (!S_ISREG(status.st_mode)) {
    FileFacts facts = TRY(ReadFileFacts(path));
    if (S_ISSOCK(status.st_mode)) return facts;
    TRY(AddHeader(name, status, mode, facts.content));
    return facts;
  }
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0) return FailErrno("read", path);
  const std::pair identity(status.st_dev, status.st_ino);
  const bool is_linked = hard_links_ == HardLinks::kKept && status.st_nlink > 1;
  if (is_linked && linked_.contains(identity)) {
    TRY(AddHeader(name, status, mode, linked_[identity].first));
    return linked_[identity].second;
  }
  TRY(AddHeader(name, status, mode));
  FileFacts facts{fs::file_type::regular, mode & 0777, static_cast<std::uintmax_t>(status.st_size)};
  facts.content = TRY(AddContent(file.get(), path, facts.size, with_digest || is_linked));
  if (is_linked) linked_[identity] = {name, facts};
  return facts;
}

Result<void> Packer::AddEmptyFolder(const std::string& name, unsigned mode) {
  struct stat status = {};
  status.st_mtime = 1;  // GNU's tar warns of a time that is zero or ahead of its clock.
  status.st_mode = S_IFDIR;
  return AddHeader(name, status, mode);
}

Result<void> Packer::Finish() {
  TRY(Send(archive_write_close(archive_)));
  return output_(unsent_);
}

Result<void> Packer::AddHeader(const std::string& name, struct stat status, unsigned mode,
                               const std::string& link) {
  status.st_uid = status.st_gid = 0;
  status.st_mtime = std::max<time_t>(status.st_mtime, 0);
  const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                            &archive_entry_free);
  archive_entry_copy_stat(entry.get(), &status);
  archive_entry_copy_pathname(entry.get(), name.c_str());
  archive_entry_set_perm(entry.get(), static_cast<mode_t>(mode));
  if (S_ISLNK(status.st_mode)) archive_entry_copy_symlink(entry.get(), link.c_str());
  if (S_ISREG(status.st_mode) && !link.empty())
    archive_entry_copy_hardlink(entry.get(), link.c_str());
  return Send(archive_write_header(archive_, entry.get()));
}

// The header has promised `size` bytes, so a file that grows meanwhile is sent as it was.
Result<std::string> Packer::AddContent(int file, const std::string& path, std::uintmax_t size,
                                       bool with_digest) {
  const auto digest = with_digest ? std::make_unique<ContentDigest>() : nullptr;
  std::uintmax_t packed = 0;
  TRY(BytesOf(file, path, size)([&](std::string_view bytes) {
    packed += bytes.size();
    if (digest) digest->Add(bytes);
    return Send(archive_write_data(archive_, bytes.data(), bytes.size()));
  }));
  if (packed < size) return Fail(Code::kConflict, "{} shrank during the copy", path);
  return digest ? digest->Finish() : "";
}

Result<void> Packer::Send(std::int64_t status) {
  constexpr std::size_t kLeastBytes = 64 << 10;
  if (status < 0) {
    const char* const cause = archive_error_string(archive_);
    return Fail(Code::kInternal, "cannot write the archive: {}", cause ? cause : "unknown error");
  }
  if (unsent_.size() < kLeastBytes) return {};
  TRY(output_(unsent_));
  unsent_.clear();
  return {};
}

}  // namespace sf::cli
