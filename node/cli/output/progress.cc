// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/progress.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string_view>

#include "node/cli/output/output.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

std::string Done(std::string_view of_what, std::int64_t bytes, std::int64_t total) {
  if (bytes == 0) return "";
  if (total == 0) return fmt::format("  {}{} MiB", of_what, bytes / kMiB);
  return fmt::format("  {}{} of {} MiB", of_what, bytes / kMiB, total / kMiB);
}

std::string Bar(const ByteProgress& progress) {
  if (progress.bytes <= 0 || progress.total_bytes <= 0) return "";
  return " " + ProgressBar(static_cast<std::uint64_t>(progress.bytes),
                           static_cast<std::uint64_t>(progress.total_bytes));
}

void Write(std::string_view text) {
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

}  // namespace

Progress::Progress(const char* if_interrupted)
    : visible_(::isatty(STDERR_FILENO) == 1), notice_(if_interrupted) {}

Progress::~Progress() { Clear(); }

void Progress::Clear() const {
  if (visible_) Write(kClearLine);
}

void Progress::Show(const std::string& name, std::string_view state, const ByteProgress& bytes) {
  if (!visible_) return;
  const auto passed =
      std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - began_);
  Write(fmt::format("{}{}: {}{}  {} s", kClearLine, Printable(name), Printable(std::string(state)),
                    Done("", bytes.bytes, bytes.total_bytes) + Bar(bytes), passed.count()));
}

void Progress::Show(ApiClient& client, const InstanceView& instance) {
  if (!visible_) return;
  const auto artifacts = client.Call(endpoints::kListArtifacts);
  const std::string state(IsUnderConstruction(instance.state) ? ToString(InstanceStatus::kStarting)
                                                              : ToString(instance.state));
  Show(instance.name, state + (artifacts ? DescribeImages(instance, *artifacts) : ""));
}

void Progress::ShowBytes(const std::string& what, std::uint64_t done, std::uint64_t total) {
  if (!visible_) return;
  Write(fmt::format("{}{}: {} of {} MiB, {} %", kClearLine, Printable(what), done / kMiB,
                    total / kMiB, total == 0 ? 100 : done * 100 / total));
}

std::string DescribeImages(const InstanceView& instance,
                           const std::vector<ArtifactView>& artifacts) {
  ByteProgress all;
  for (const ArtifactView& artifact : artifacts) {
    const auto is_from_it = [&artifact](const DiskSpec& disk) {
      return disk.base == artifact.source_url;
    };
    if (artifact.state != ArtifactState::kInitial ||
        std::ranges::none_of(instance.disk_spec, is_from_it))
      continue;
    all.bytes += artifact.progress.bytes;
    all.total_bytes += artifact.progress.total_bytes;
  }
  return Done("image ", all.bytes, all.total_bytes);
}

}  // namespace sf::cli
