// SPDX-License-Identifier: Apache-2.0
#include "node/commands/verify.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "images/image_index.h"
#include "images/integrity.h"
#include "images/lost_found.h"
#include "node/base/terminal.h"
#include "node/base/terminal_text.h"
#include "node/protocols/local_api.h"
#include "node/reconcile/images/repair_report.h"

namespace sf {
namespace {

namespace fs = std::filesystem;

/// It is drawn only on a terminal.
class ReadProgress {
 public:
  explicit ReadProgress(std::uint64_t total) : total_(total) {}

  void Advance(std::uint64_t bytes) {
    done_ += bytes;
    const auto now = std::chrono::steady_clock::now();
    if (!visible_ || now < next_) return;
    next_ = now + std::chrono::milliseconds(200);
    fmt::print(stderr, "\r{} {} of {} MB", ProgressBar(done_, total_), done_ >> 20, total_ >> 20);
  }
  void Clear() const {
    if (visible_) std::fputs(kClearLine, stderr);
  }

 private:
  const std::uint64_t total_;
  const bool visible_ = total_ > 0 && ::isatty(STDERR_FILENO) == 1;
  std::uint64_t done_ = 0;
  std::chrono::steady_clock::time_point next_;
};

std::string PathAndName(const fs::path& storage, const fs::path& file) {
  const auto plate = images::LostFound(storage).FindNameplate(file.stem());
  if (!plate || plate->name.empty()) return file;
  return fmt::format("{} ({})", file.string(), WithoutTerminalQueries(plate->name));
}

/// Returns when the daemon has tried each damaged file.
Result<reconcile::RepairReport> AwaitRepairs(const fs::path& storage) {
  constexpr std::uint64_t kSlowestBytesPerSecond = 5 << 20;
  const auto damaged = images::DamagedFiles(storage);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2) +
                        std::chrono::seconds(images::TotalBytes(damaged) / kSlowestBytesPerSecond);
  const double asked_at = images::UnixNow();
  std::ranges::for_each(damaged, images::AnnounceChange);
  while (std::chrono::steady_clock::now() < deadline) {
    auto report = reconcile::ReadRepairReport(storage);
    if (report.began_at >= asked_at || std::ranges::none_of(damaged, images::IsDamaged))
      return report;
    TRY(CheckLocalSocket(storage));
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return Fail(Code::kTimeout, "the daemon has not finished yet; see sf status");
}

/// Returns how many files stay damaged.
std::size_t ReportRepairs(const fs::path& storage, const std::vector<fs::path>& damaged) {
  auto report = AwaitRepairs(storage);
  std::size_t left = 0;
  for (const fs::path& file : damaged) {
    if (images::IsDamaged(file)) {
      ++left;
      fmt::print("not repaired: {}: {}\n", file.string(),
                 WithoutTerminalQueries(report ? report->errors[file.filename()]
                                               : report.error().message));
    } else {
      fmt::print("{}: {}\n", Exists(file) ? "repaired" : "removed from the cache", file.string());
    }
  }
  return left;
}

Result<void> VerifyStoredFiles(const fs::path& storage) {
  if (::access((storage / "blobs").c_str(), R_OK) != 0) return FailErrno("read", storage / "blobs");
  const auto files = images::FilesToVerify(storage);
  const std::uint64_t total = images::TotalBytes(files);
  ReadProgress bar(total);
  std::vector<fs::path> damaged;
  std::size_t unchecked = 0;
  for (const fs::path& file : files) {
    const auto good = images::VerifyFile(file, [&bar](std::uint64_t bytes) -> Result<void> {
      bar.Advance(bytes);
      return {};
    });
    if (good ? *good : good.error().code == Code::kNotFound) continue;
    bar.Clear();
    if (good) {
      damaged.push_back(file);
      fmt::print("damaged: {}\n", PathAndName(storage, file));
    } else {
      ++unchecked;
      fmt::print("failed: {}\n", good.error().message);
    }
  }
  bar.Clear();
  fmt::print("Files read: {} ({} MB). Damaged: {}.\n", files.size() - unchecked, total >> 20,
             damaged.size());
  std::fflush(stdout);
  const std::size_t left = unchecked + ReportRepairs(storage, damaged);
  std::fflush(stdout);
  if (left == 0) return {};
  return Fail(Code::kCorrupt, "damaged or unreadable files: {}; see docs/backups.md", left);
}

}  // namespace

Command VerifyCommand() {
  return {.name = "verify",
          .description =
              "Reread the images, uploads and snapshots on this host, and repair damaged ones.",
          .run = [](const Invocation& invocation) {
            return VerifyStoredFiles(invocation.config.storage_path);
          }};
}

}  // namespace sf
