// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "node/base/result.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/types/artifact.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// A line on the terminal that shows the progress of a wait. It is removed at the end, also by
/// Ctrl-C. Without a terminal, there is none.
///
/// Thread: any one; one object at a time.
class Progress {
 public:
  /// `if_interrupted` says what goes on after a signal, also without a terminal.
  explicit Progress(const char* if_interrupted = "the operation continues in the background");
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void Show(const std::string& name, std::string_view state, const ByteProgress& bytes = {});
  /// Also shows the progress of the images for which `instance` waits.
  void Show(ApiClient& client, const InstanceView& instance);
  void ShowBytes(const std::string& what, std::uint64_t done, std::uint64_t total);
  /// Call this before printing anything else.
  void Clear() const;

 private:
  const bool visible_;
  const InterruptionNotice notice_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// "  image 12 of 30 MiB": the progress of the `artifacts` that are being fetched for `instance`.
std::string DescribeImages(const InstanceView& instance,
                           const std::vector<ArtifactView>& artifacts);

}  // namespace sf::cli
