// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "node/base/file.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kBlock = 256 << 10;

/// Returns `name` relative to `top`, without "." and a final slash, or nothing if it lies
/// elsewhere.
std::optional<fs::path> Below(const fs::path& top, const char* name) {
  const fs::path path(name == nullptr ? "/" : name);
  if (path.is_absolute() || std::ranges::contains(path, "..")) return std::nullopt;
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

/// Returns the target of the link at `below` as a relative path that stays inside the copy, or
/// nothing if it points elsewhere.
std::optional<fs::path> InnerTarget(const fs::path& target, const fs::path& below,
                                    const std::vector<fs::path>& roots) {
  const std::ptrdiff_t depth = std::distance(below.begin(), below.end());
  if (StaysInside(target, depth)) return target;
  if (!StaysInside(target.relative_path(), PTRDIFF_MAX)) return std::nullopt;
  for (const fs::path& root : roots) {
    const fs::path absolute = (roots.back() / below.parent_path() / target).lexically_normal();
    fs::path relative = absolute.lexically_relative(root / below.parent_path());
    if (!relative.empty() && StaysInside(relative, depth)) return relative;
  }
  return std::nullopt;
}

std::string ErrorOf(archive* failed) {
  const char* const text = archive_error_string(failed);
  return text == nullptr ? "unknown error" : text;
}

/// Passes the harmless entries of one archive to a writer.
class Extractor {
 public:
  Extractor(archive* in, const Arrival& arrival, TreeWriter& writer)
      : in_(in), arrival_(arrival), writer_(writer) {}

  Result<void> Extract(archive_entry* header) {
    const char* const packed = archive_entry_pathname(header);
    const auto below = Below(arrival_.packed, packed);
    if (!below) return LeftOut(packed == nullptr ? "" : packed, "not requested");
    TreeWriter::Entry entry{
        .path = Joined(arrival_.destination, *below),
        .facts = {TypeOfMode(archive_entry_filetype(header)), archive_entry_perm(header) & 01777U,
                  static_cast<std::uintmax_t>(archive_entry_size(header))},
        .modified = {archive_entry_mtime(header), archive_entry_mtime_nsec(header)},
        .content = [this](const ByteSink& sink) { return ReadContent(sink); }};
    if (entry.path == ".") return {};
    if (const char* const other = archive_entry_hardlink(header)) {
      const auto first = Below(arrival_.packed, other);
      if (!first || entry.facts.size != 0)
        return LeftOut(entry.path, "hard link to a file outside the copied path");
      entry.facts.type = fs::file_type::regular;
      return writer_.AddHardLink(std::move(entry), Joined(arrival_.destination, *first));
    }
    const fs::file_type type = entry.facts.type;
    if (type != fs::file_type::regular && type != fs::file_type::directory) {
      if (const char* const target = archive_entry_symlink(header)) entry.facts.content = target;
      const FileFacts sent = writer_.Sent(entry.path);
      if (sent.type == type && sent.content == entry.facts.content) return {};
      if (type != fs::file_type::symlink)
        return LeftOut(entry.path, "devices and pipes are not copied");
      const auto target = InnerTarget(entry.facts.content, *below, arrival_.roots);
      if (!target) return LeftOut(entry.path, "symbolic link points outside the copied path");
      entry.facts.content = target->string();
    }
    return writer_.Add(std::move(entry));
  }

 private:
  Result<void> ReadContent(const ByteSink& sink) {
    for (la_ssize_t count = 0; (count = archive_read_data(in_, block_.data(), kBlock)) != 0;) {
      if (count < 0) return Fail(Code::kConflict, "the archive is corrupt: {}", ErrorOf(in_));
      const std::string_view bytes(block_.data(), static_cast<std::size_t>(count));
      TRY(sink(bytes));
    }
    return {};
  }

  archive* const in_;
  const Arrival& arrival_;
  TreeWriter& writer_;
  std::string block_ = std::string(kBlock, '\0');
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
      return Fail(Code::kInvalid, "{} is a symbolic link; sf does not follow or replace it",
                  path.string());
    }
    if (fs::is_directory(status)) {
      folder = path;
    } else if (fs::exists(status) && path != destination) {
      return Fail(Code::kInvalid, "{} is not a directory", path.string());
    } else if (::access(path.c_str(), W_OK) == 0) {
      return {};
    }
  }
  if (::access(folder.c_str(), W_OK) == 0) return {};
  return Fail(Code::kInvalid, "cannot write to the directory {}: {}", folder.string(),
              std::strerror(errno));
}

Result<void> Unpack(int descriptor, const Arrival& arrival) {
  const std::unique_ptr<archive, decltype(&archive_read_free)> in(archive_read_new(),
                                                                  &archive_read_free);
  archive_read_support_format_tar(in.get());
  archive_read_support_format_empty(in.get());
  TreeWriter writer(arrival.options);
  Extractor extractor(in.get(), arrival, writer);
  Omissions omissions;
  int status = archive_read_open_fd(in.get(), descriptor, kBlock);
  for (bool is_first = true; status >= ARCHIVE_WARN; is_first = false) {
    TRY(HeldInterruption::Check());
    archive_entry* entry = nullptr;
    status = archive_read_next_header(in.get(), &entry);
    if (status == ARCHIVE_EOF) {
      if (is_first) return Fail(Code::kNotFound, "no such file or directory");
      auto finished = writer.Finish();
      TRY(omissions.Summary());
      return finished;
    }
    if (status >= ARCHIVE_WARN) omissions.Note(extractor.Extract(entry));
  }
  return Fail(Code::kConflict, "the archive is corrupt: {}", ErrorOf(in.get()));
}

}  // namespace sf::cli
