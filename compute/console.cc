// SPDX-License-Identifier: Apache-2.0
#include "compute/console.h"

#include <algorithm>
#include <fstream>
#include <system_error>

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::compute {
namespace {

namespace fs = std::filesystem;

constexpr int kMaxBackups = 100;  // limits the loops; virtlogd keeps 3 by default

fs::path Backup(const fs::path& log, int number) {
  return fs::path(log).concat(fmt::format(".{}", number));
}

/// The last `length` bytes of `path`, or fewer if it has no more.
Result<std::string> ReadTail(const fs::path& path, std::int64_t length) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  const std::int64_t size = file.tellg();
  if (!file || size < 0) return Fail(Code::kInternal, "console {}: cannot be read", path.string());
  const std::int64_t wanted = std::min(size, length);
  std::string bytes(static_cast<std::size_t>(wanted), '\0');
  file.seekg(size - wanted);
  file.read(bytes.data(), wanted);
  bytes.resize(static_cast<std::size_t>(file.gcount()));  // It may have been truncated.
  return bytes;
}

std::uintmax_t SizeOf(const fs::path& log) {
  std::error_code missing;
  const std::uintmax_t size = fs::file_size(log, missing);
  return missing ? 0 : size;
}

std::string ReadAt(const fs::path& log, std::uintmax_t offset, std::uintmax_t count) {
  const auto file = File::OpenForReading(log);
  return file ? file->ReadAt(offset, count).value_or("") : "";
}

fs::path MarkFile(const fs::path& log) { return fs::path(log).replace_extension("start"); }

/// A mark is an offset and a digest of the text before it, which shows if the log was replaced.
std::string MarkAt(const fs::path& log, std::uintmax_t offset) {
  constexpr std::uintmax_t kComparedBytes = 1024;
  constexpr std::size_t kDigestBytes = 16;
  const std::uintmax_t count = std::min(offset, kComparedBytes);
  return fmt::format("{} {}\n", offset,
                     HexDigest(ReadAt(log, offset - count, count), kDigestBytes));
}

std::optional<std::uintmax_t> FindStart(const fs::path& log) {
  const std::string mark = ReadWhole(MarkFile(log)).value_or("");
  const auto offset = ToNumber<std::uintmax_t>(mark.substr(0, mark.find(' ')));
  return offset && mark == MarkAt(log, *offset) ? offset : std::nullopt;
}

}  // namespace

Result<std::string> ReadConsole(const fs::path& log, std::int64_t length) {
  const std::int64_t wanted = length < 0 ? kMaxConsoleRead : std::min(length, kMaxConsoleRead);
  std::string tail;
  std::error_code ignored;
  fs::path path = log;
  for (int i = 0; i < kMaxBackups && fs::exists(path, ignored); path = Backup(log, i++)) {
    const auto missing = wanted - static_cast<std::int64_t>(tail.size());
    if (missing == 0) break;
    tail.insert(0, TRY(ReadTail(path, missing)));
  }
  return tail;
}

Result<void> MarkConsoleStart(const fs::path& log) {
  return WriteWhole(MarkFile(log), MarkAt(log, SizeOf(log)), Readable::kByOwner,
                    Durability::kOrdinary);
}

std::optional<std::size_t> ConsoleBytesSinceStart(const fs::path& log) {
  const auto start = FindStart(log);
  if (!start) return std::nullopt;
  return SizeOf(log) - *start;
}

std::string ConsoleTail::Read() { return ReadUpTo(SizeOf(log_)); }

std::string ConsoleTail::ReadBeforeStart() {
  return ReadUpTo(std::max(offset_, FindStart(log_).value_or(0)));
}

std::string ConsoleTail::ReadUpTo(std::uintmax_t end) {
  constexpr std::uintmax_t kMostBytes = 2 << 20;  // virtlogd rotates the log at this size.
  if (end < offset_) offset_ = 0;
  if (end == offset_) return {};
  const std::uintmax_t count = std::min(end - offset_, kMostBytes);
  offset_ = end;
  return ReadAt(log_, end - count, count);
}

std::uintmax_t ConsoleTail::Skip() { return offset_ = SizeOf(log_); }

Result<void> TruncateConsole(const fs::path& log) {
  std::error_code failure;
  for (int i = 0; i < kMaxBackups && fs::remove(Backup(log, i), failure); ++i) {
  }
  if (!failure && fs::exists(log, failure)) fs::resize_file(log, 0, failure);
  if (failure) {
    return Fail(Code::kInternal, "console {}: {}", log.string(), failure.message());
  }
  return {};
}

}  // namespace sf::compute
