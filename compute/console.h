// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "node/base/result.h"

namespace sf::compute {

/// The maximum for one read. By default, virtlogd keeps 8 MiB of each console.
constexpr std::int64_t kMaxConsoleRead = 16 << 20;

/// The last `length` bytes that a guest has written to its serial console, or everything that is
/// kept if `length` is negative. Includes the files that virtlogd has rotated (`log`.0 is the
/// newest). Empty if there is no log.
///
/// Thread: worker. If the log is rotated meanwhile, a part may be repeated or missing.
Result<std::string> ReadConsole(const std::filesystem::path& log, std::int64_t length);

/// Records, beside `log`, that the machine starts or is reset now. The log itself stays as it is.
Result<void> MarkConsoleStart(const std::filesystem::path& log);

/// How much was written since MarkConsoleStart(). It is unset without a mark, and after the log was
/// rotated or truncated.
std::optional<std::size_t> ConsoleBytesSinceStart(const std::filesystem::path& log);

/// Reads what is added to the log of a console, piece by piece.
///
/// Thread: any one.
class ConsoleTail {
 public:
  explicit ConsoleTail(std::filesystem::path log) : log_(std::move(log)) {}

  /// The text since the last call. Of a flood it returns only the end. The lines that were written
  /// just before a rotation of the log may be missing.
  std::string Read();
  /// The same, but only up to the mark of MarkConsoleStart().
  std::string ReadBeforeStart();
  /// The next Read() begins behind all that was written so far. Returns its size.
  std::uintmax_t Skip();

 private:
  std::string ReadUpTo(std::uintmax_t end);

  const std::filesystem::path log_;
  std::uintmax_t offset_ = 0;
};

/// Deletes everything written so far. virtlogd may have the log open, because it appends.
Result<void> TruncateConsole(const std::filesystem::path& log);

}  // namespace sf::compute
