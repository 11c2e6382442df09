// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/pack.h"

#include <fcntl.h>
#include <tar.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/sysmacros.h>
#endif

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>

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

constexpr std::size_t kTarBlock = 512;

struct TarField {
  std::size_t at, size;
};
constexpr TarField kTarName{0, 100}, kTarMode{100, 8}, kTarOwner{108, 8}, kTarGroup{116, 8},
    kTarSize{124, 12}, kTarTime{136, 12}, kTarSum{148, 8}, kTarType{156, 1}, kTarLink{157, 100},
    kTarMagic{257, 8}, kTarMajor{329, 8}, kTarMinor{337, 8};

std::string TarPadding(std::uintmax_t size) {
  std::string zeros((kTarBlock - size % kTarBlock) % kTarBlock, '\0');
  return zeros;
}

void SetText(std::string& header, TarField field, std::string_view text) {
  text.copy(&header[field.at], field.size);
}

/// A number is octal if it fits. Otherwise it is binary, which the first bit marks.
void SetNumber(std::string& header, TarField field, std::uintmax_t number) {
  char* const begin = &header[field.at];
  char* last = begin + field.size - 1;
  if ((number >> (3 * (field.size - 1))) == 0) {
    for (; last != begin; number /= 8) *--last = static_cast<char>('0' + number % 8);
  } else {
    for (; last != begin; number /= 256) *last-- = static_cast<char>(number % 256);
    *begin = '\x80';
  }
}

std::string TarHeader(char type, const std::string& name, const struct stat& status, unsigned mode,
                      const std::string& link = "") {
  constexpr char kLongName = 'L', kLongLink = 'K';
  const auto long_text = [](char kind, const std::string& text) {
    if (text.size() < kTarName.size) return std::string();
    struct stat sized = {};
    sized.st_size = static_cast<off_t>(text.size() + 1);
    return TarHeader(kind, "././@LongLink", sized, 0) + text + '\0' + TarPadding(text.size() + 1);
  };
  const bool has_content = type == REGTYPE || type == kLongName || type == kLongLink;
  std::string header(kTarBlock, '\0');
  SetText(header, kTarName, name);
  SetNumber(header, kTarMode, mode);
  SetNumber(header, kTarOwner, 0);
  SetNumber(header, kTarGroup, 0);
  SetNumber(header, kTarSize, has_content ? static_cast<std::uintmax_t>(status.st_size) : 0);
  SetNumber(header, kTarTime, static_cast<std::uintmax_t>(std::max<time_t>(status.st_mtime, 0)));
  SetText(header, kTarType, {&type, 1});
  SetText(header, kTarLink, link);
  SetText(header, kTarMagic, "ustar  ");
  SetNumber(header, kTarMajor, static_cast<std::uintmax_t>(major(status.st_rdev)));
  SetNumber(header, kTarMinor, static_cast<std::uintmax_t>(minor(status.st_rdev)));
  std::uintmax_t sum = kTarSum.size * ' ';
  for (const char byte : std::string_view(header)) sum += static_cast<unsigned char>(byte);
  SetNumber(header, kTarSum, sum);
  return long_text(kLongLink, link) + long_text(kLongName, name) + header;
}

char TarTypeOf(fs::file_type type) {
  switch (type) {
    case fs::file_type::directory: return DIRTYPE;
    case fs::file_type::symlink: return SYMTYPE;
    case fs::file_type::character: return CHRTYPE;
    case fs::file_type::block: return BLKTYPE;
    default: return FIFOTYPE;
  }
}

}  // namespace

std::vector<SourceFile> ListSourceFiles(const std::string& folder, Omissions& unreadable) {
  std::vector<SourceFile> files;
  ListBelow(folder, ".", files, unreadable);
  return files;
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
    const char type = TarTypeOf(TypeOfMode(status.st_mode));
    TRY(Write(TarHeader(type, name, status, mode, facts.content)));
    return facts;
  }
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0) return FailErrno("read", path);
  const std::pair identity(status.st_dev, status.st_ino);
  const bool is_linked = hard_links_ == HardLinks::kKept && status.st_nlink > 1;
  if (is_linked && linked_.contains(identity)) {
    TRY(Write(TarHeader(LNKTYPE, name, status, mode, linked_[identity].first)));
    return linked_[identity].second;
  }
  TRY(Write(TarHeader(REGTYPE, name, status, mode)));
  FileFacts facts{fs::file_type::regular, mode & 0777, static_cast<std::uintmax_t>(status.st_size)};
  facts.content = TRY(AddContent(file.get(), path, facts.size, with_digest || is_linked));
  if (is_linked) linked_[identity] = {name, facts};
  return facts;
}

Result<void> Packer::AddEmptyFolder(const std::string& name, unsigned mode) {
  struct stat status = {};
  status.st_mtime = 1;  // GNU's tar warns of a time that is zero or ahead of its clock.
  return Write(TarHeader(DIRTYPE, name, status, mode));
}

Result<void> Packer::Finish() { return output_(unsent_.append(2 * kTarBlock, '\0')); }

// The header has promised `size` bytes, so a file that grows meanwhile is sent as it was.
Result<std::string> Packer::AddContent(int file, const std::string& path, std::uintmax_t size,
                                       bool with_digest) {
  const auto digest = with_digest ? std::make_unique<ContentDigest>() : nullptr;
  std::uintmax_t packed = 0;
  TRY(BytesOf(file, path, size)([&](std::string_view bytes) {
    packed += bytes.size();
    if (digest) digest->Add(bytes);
    return Write(bytes);
  }));
  if (packed < size) return Fail(Code::kConflict, "{} shrank during the copy", path);
  TRY(Write(TarPadding(size)));
  return digest ? digest->Finish() : "";
}

Result<void> Packer::Write(std::string_view bytes) {
  constexpr std::size_t kLeastBytes = 64 << 10;
  if (unsent_.append(bytes).size() < kLeastBytes) return {};
  TRY(output_(unsent_));
  unsent_.clear();
  return {};
}

}  // namespace sf::cli
