// SPDX-License-Identifier: Apache-2.0
#include "images/scrub.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "images/integrity.h"
#include "node/base/fields.h"
#include "node/base/file.h"
#include "node/base/log.h"

namespace sf::images {
namespace {

constexpr std::uint64_t kMinBytesPerSecond = 8 << 20;
/// A node with many terabytes reads faster, so that its pauses fill only this fraction of a period.
constexpr std::uint64_t kPeriodToPauses = 3;

}  // namespace

Scrub::Scrub(std::filesystem::path position_file, std::chrono::days period, ListFiles list_files)
    : position_file_(std::move(position_file)),
      period_(period),
      list_files_(std::move(list_files)) {
  const auto saved = nlohmann::json::parse(ReadWhole(position_file_).value_or(""), nullptr,
                                           /*allow_exceptions=*/false);
  position_ = Decoded<Position>(saved, "the position of a scrub").value_or(Position());
}

Result<void> Scrub::Run(UnixTime now, const Sleep& sleep) {
  if (position_.finished) {
    // A time far in the future is from before the host's clock was set back.
    if (std::abs(now - position_.began_at) < static_cast<double>(period_.count())) return {};
    position_ = {.began_at = now, .finished = false};
  }
  auto files = TRY(list_files_());
  std::ranges::sort(files);
  const auto paused_seconds = static_cast<std::uint64_t>(period_.count()) / kPeriodToPauses;
  const std::uint64_t rate = std::max(kMinBytesPerSecond, TotalBytes(files) / paused_seconds);
  std::uint64_t since_pause = 0;
  const auto throttle = [&](std::uint64_t bytes) -> Result<void> {
    since_pause += bytes;
    if (since_pause < rate / 4) return {};
    if (sleep(std::chrono::milliseconds(std::exchange(since_pause, 0) * 1000 / rate))) return {};
    return Fail(Code::kUnavailable, "the scrub was stopped");
  };
  for (const std::filesystem::path& path : files) {
    const std::string name = path.parent_path().filename() / path.filename();
    if (name <= position_.last_file) continue;
    const auto good = VerifyFile(path, throttle);
    if (!good && good.error().code == Code::kUnavailable) return {};
    if (!good && good.error().code != Code::kNotFound) log::IfFailed("scrubbing a file", good);
    position_.last_file = name;
    Save();
  }
  position_.finished = true;
  Save();
  if (!files.empty()) log::Info("scrub finished files={}", files.size());
  return {};
}

// If this fails, as on a full disk, a restart only reads some files again.
void Scrub::Save() const {
  (void)WriteWhole(position_file_, Encoded(position_).dump() + "\n", Readable::kByOwner,
                   Durability::kOrdinary);
}

}  // namespace sf::images
