// SPDX-License-Identifier: Apache-2.0
#include "node/cli/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "node/base/file.h"
#include "node/cli/terminal.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kBlock = 256 << 10;

/// Returns `name` relative to `top`, without "." and a final slash, or nothing if it lies
/// elsewhere.
std::optional<fs::path> Below(const fs::path& top, const char* name) {
  const fs::path path(name == nullptr ? "/" : name);
  if (path.is_absolute() || std::ranges::count(path, "..") > 0) return std::nullopt;
  const fs::path relative = path.lexically_normal().lexically_relative(top);
  if (relative.empty() || *relative.begin() == "..") return std::nullopt;
  fs::path below;
  for (const fs::path& part : relative) {
    if (part != "." && !part.empty()) below /= part;
  }
  return below;
}

fs::path Joined(const fs::path& top, const fs::path& below) {
  return below.empty() ? top : (top / below).lexically_normal();
}

/// ".." may only stand at the beginning: after another link it could lead anywhere.
bool StaysInside(const fs::path& target, std::ptrdiff_t depth) {
  bool descends = false;
  for (const fs::path& part : target) {
    if (part == ".." && (descends || --depth < 1)) return false;
    descends = descends || (part != ".." && part != ".");
  }
  return target.is_relative() && depth >= 1;
}

std::string ErrorOf(archive* failed) {
  const char* const text = archive_error_string(failed);
  return text == nullptr ? "unknown error" : text;
}

mode_t Umask() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return mask;
}

/// Knows the formats that nodes unpack: gzip, xz, bzip2, zstd, lz4, lzip and zip. The readers of
/// libarchive would know them too, but each would add a library to sf.
bool HasPackersSignature(const fs::path& file) {
  // The second signature of zstd is a frame that pzstd writes first. lz4 has an older one as well.
  constexpr std::string_view kSignatures[] = {
      "\x1F\x8B\x08",     "\xFD\x37zXZ",      "BZh",  "\x28\xB5\x2F\xFD", "\x50\x2A\x4D\x18",
      "\x04\x22\x4D\x18", "\x02\x21\x4C\x18", "LZIP", "PK\x03\x04"};
  std::string beginning(8, '\0');
  std::ifstream(file, std::ios::binary).read(beginning.data(), std::ssize(beginning));
  return std::ranges::any_of(kSignatures,
                             [&](std::string_view one) { return beginning.starts_with(one); });
}

/// Writes the entries of one archive.
class Extractor {
 public:
  Extractor(archive* in, const Arrival& arrival) : in_(in), arrival_(arrival) {
    archive_write_disk_set_options(
        out_.get(), ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                        ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS);
  }

  Result<void> Extract(archive_entry* entry) {
    const char* const packed = archive_entry_pathname(entry);
    const auto below = Below(arrival_.packed, packed);
    if (!below) return LeftOut(packed == nullptr ? "" : packed, "was not asked for");
    const fs::path path = Joined(arrival_.destination, *below);
    // The working folder keeps its own mode.
    if (path == "." || IsAsSent(entry, path)) return {};
    if (const char* const objection = Objection(entry, std::distance(below->begin(), below->end())))
      return LeftOut(path.string(), objection);

    const bool may_be_as_sent = HasSentSize(entry, path);
    const bool is_folder = archive_entry_filetype(entry) == AE_IFDIR;
    if (HasOwnFileOnTheWay(is_folder ? path : path.parent_path()))
      return LeftOut(path.string(), "would replace a file by a folder");
    archive_entry_set_pathname(entry, path.c_str());
    archive_entry_set_perm(entry, (ModeOf(entry) & ~umask_) | (is_folder ? S_IRWXU : 0));
    if (may_be_as_sent) return ExtractIfChanged(entry, path);
    if (archive_read_extract2(in_, entry, out_.get()) == ARCHIVE_OK) return {};
    return Fail(Code::kConflict, "{:.200}: {}", path.string(), ErrorOf(in_));
  }

 private:
  static mode_t ModeOf(archive_entry* entry) { return archive_entry_perm(entry) & 0777; }

  static tl::unexpected<Error> LeftOut(const std::string& name, const char* objection) {
    return Fail(Code::kConflict, "{:.200} {}, and was left out", name, objection);
  }

  FileFacts Sent(const fs::path& path) const {
    return arrival_.sent != nullptr && arrival_.sent->contains(path) ? arrival_.sent->at(path)
                                                                     : FileFacts();
  }

  /// Returns whether `folder` or one above it is a local file that the guest never had. libarchive
  /// would delete that file to make the folder.
  bool HasOwnFileOnTheWay(const fs::path& folder) const {
    fs::path path;
    for (const fs::path& part : folder) {
      path /= part;
      std::error_code missing;
      const fs::file_status status = fs::symlink_status(path, missing);
      if (fs::exists(status) && !fs::is_directory(status) && !fs::is_symlink(status))
        return Sent(path).type != status.type();
    }
    return false;
  }

  /// Returns the local path of the file of which `entry` is another name.
  std::optional<fs::path> HardLinkOf(archive_entry* entry) const {
    const auto below = Below(arrival_.packed, archive_entry_hardlink(entry));
    return below ? std::optional(Joined(arrival_.destination, *below)) : std::nullopt;
  }

  /// Returns whether the header alone shows that the guest has not changed the entry.
  bool IsAsSent(archive_entry* entry, const fs::path& path) const {
    const FileFacts sent = Sent(path);
    if (const auto other = HardLinkOf(entry))
      return unchanged_.contains(*other) && Sent(*other) == sent;
    const char* const target = archive_entry_symlink(entry);
    switch (archive_entry_filetype(entry)) {
      case AE_IFLNK:
        return sent.type == fs::file_type::symlink && target != nullptr && sent.content == target;
      case AE_IFDIR: return sent.type == fs::file_type::directory && sent.mode == ModeOf(entry);
      case AE_IFIFO: return sent.type == fs::file_type::fifo;
      default: return false;
    }
  }

  bool HasSentSize(archive_entry* entry, const fs::path& path) const {
    const FileFacts sent = Sent(path);
    return archive_entry_filetype(entry) == AE_IFREG && archive_entry_hardlink(entry) == nullptr &&
           sent.type == fs::file_type::regular && sent.mode == ModeOf(entry) &&
           std::cmp_equal(sent.size, archive_entry_size(entry));
  }

  /// Returns why the entry is left out, or null if it is not. Gives a hard link its local target.
  const char* Objection(archive_entry* entry, std::ptrdiff_t depth) const {
    if (archive_entry_hardlink(entry) != nullptr) {
      // A symbolic link would mean something else in another folder.
      const auto other = HardLinkOf(entry);
      std::error_code ignored;
      if (!other || !fs::is_regular_file(fs::symlink_status(*other, ignored)) ||
          archive_entry_size(entry) != 0)
        return "is a hard link to something else than one of these files";
      archive_entry_set_hardlink(entry, other->c_str());
      return nullptr;
    }
    const auto type = archive_entry_filetype(entry);
    if (type == AE_IFLNK) {
      const char* const target = archive_entry_symlink(entry);
      return target != nullptr && StaysInside(target, depth) ? nullptr
                                                             : "is a link that leaves the path";
    }
    return type == AE_IFREG || type == AE_IFDIR ? nullptr : "is a device or a pipe";
  }

  /// Only the content can show a change, so it is kept in a temporary file until all of it is
  /// compared.
  Result<void> ExtractIfChanged(archive_entry* entry, const fs::path& path) {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> waiting(std::tmpfile(), &std::fclose);
    if (!waiting) return FailErrno("make", "a temporary file");
    ContentDigest digest;
    for (la_ssize_t count = 0; (count = archive_read_data(in_, block_.data(), kBlock)) != 0;) {
      if (count < 0) return Fail(Code::kConflict, "{:.200}: {}", path.string(), ErrorOf(in_));
      const auto size = static_cast<std::size_t>(count);
      digest.Add({block_.data(), size});
      if (std::fwrite(block_.data(), size, 1, waiting.get()) != 1)
        return FailErrno("write", "a temporary file");
    }
    if (digest.Finish() == Sent(path).content) {
      unchanged_.insert(path);
      return {};
    }
    if (std::fseek(waiting.get(), 0, SEEK_SET) != 0) return FailErrno("write", "a temporary file");
    archive_entry_sparse_clear(entry);
    bool is_written = archive_write_header(out_.get(), entry) == ARCHIVE_OK;
    while (is_written && std::feof(waiting.get()) == 0) {
      const std::size_t size = std::fread(block_.data(), 1, kBlock, waiting.get());
      is_written = std::ferror(waiting.get()) == 0 &&
                   (size == 0 || archive_write_data(out_.get(), block_.data(), size) >= 0);
    }
    if (is_written && archive_write_finish_entry(out_.get()) == ARCHIVE_OK) return {};
    return Fail(Code::kConflict, "{:.200}: {}", path.string(), ErrorOf(out_.get()));
  }

  archive* const in_;
  const Arrival& arrival_;
  const std::unique_ptr<archive, decltype(&archive_write_free)> out_{archive_write_disk_new(),
                                                                     &archive_write_free};
  const mode_t umask_ = Umask();
  std::string block_ = std::string(kBlock, '\0');
  std::set<fs::path> unchanged_;
};

}  // namespace

Result<void> CheckDestination(const fs::path& destination) {
  fs::path folder = ".";
  fs::path path;
  for (const fs::path& part : destination) {
    path /= part;
    std::error_code missing;
    const fs::file_status status = fs::symlink_status(path, missing);
    if (fs::is_symlink(status)) {
      return Fail(Code::kInvalid, "{} is a link, which sf neither follows nor replaces",
                  path.string());
    }
    if (fs::is_directory(status)) {
      folder = path;
    } else if (fs::exists(status) && path != destination) {
      return Fail(Code::kInvalid, "{} is not a folder", path.string());
    }
  }
  if (::access(folder.c_str(), W_OK) == 0) return {};
  return Fail(Code::kInvalid, "cannot write to the folder {}: {}", folder.string(),
              std::strerror(errno));
}

bool IsPacked(const fs::path& file) {
  if (HasPackersSignature(file)) return true;
  const std::unique_ptr<archive, decltype(&archive_read_free)> in(archive_read_new(),
                                                                  &archive_read_free);
  archive_read_support_format_tar(in.get());
  archive_entry* entry = nullptr;
  return archive_read_open_filename(in.get(), file.c_str(), kBlock) == ARCHIVE_OK &&
         archive_read_next_header(in.get(), &entry) >= ARCHIVE_WARN && entry != nullptr;
}

Result<void> Unpack(int descriptor, const Arrival& arrival) {
  const std::unique_ptr<archive, decltype(&archive_read_free)> in(archive_read_new(),
                                                                  &archive_read_free);
  archive_read_support_format_tar(in.get());
  archive_read_support_format_empty(in.get());
  Extractor extractor(in.get(), arrival);
  Result<void> all = Fail(Code::kNotFound, "it does not exist");
  int failures = 0;
  int status = archive_read_open_fd(in.get(), descriptor, kBlock);
  for (bool is_first = true; status >= ARCHIVE_WARN; is_first = false) {
    TRY(HeldInterruption::Check());
    archive_entry* entry = nullptr;
    status = archive_read_next_header(in.get(), &entry);
    if (status == ARCHIVE_EOF && failures > 1)
      all.error().message += fmt::format("; {} more did not arrive either", failures - 1);
    if (status == ARCHIVE_EOF) return all;
    if (status < ARCHIVE_WARN) break;
    auto extracted = extractor.Extract(entry);
    if (!extracted) ++failures;
    if (is_first || all) all = std::move(extracted);
  }
  return Fail(Code::kConflict, "the archive is damaged: {}", ErrorOf(in.get()));
}

}  // namespace sf::cli
