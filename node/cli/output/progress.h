// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>

#include "node/base/result.h"
#include "node/client/api_client.h"

namespace sf::cli {

/// A line on the terminal that shows the progress of a wait. It is removed at the end, also by
/// Ctrl-C. Without a terminal, there is none.
///
/// Thread: any one; one object at a time.
class Progress {
 public:
  explicit Progress(ApiClient& client);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// Shows the state of `object`, which its GET has returned, and the progress in bytes: its own,
  /// or that of the images for which it waits.
  void Show(const nlohmann::json& object);
  void ShowBytes(const std::string& what, std::uint64_t done, std::uint64_t total);

 private:
  std::string Bytes(const nlohmann::json& object);

  ApiClient& client_;
  const bool visible_;
  void (*on_interrupt_)(int) = nullptr;  ///< before this object
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// Pauses between two looks at something. They grow with the time since the first one.
class Backoff {
 public:
  /// Sleeps. An error after a signal that a HeldInterruption has caught.
  Result<void> Pause() const;
  std::chrono::nanoseconds elapsed() const { return std::chrono::steady_clock::now() - began_; }

 private:
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// "  image 12 of 30 MiB": the progress of the `artifacts` that are being fetched for `instance`.
std::string DescribeImages(const nlohmann::json& instance, const nlohmann::json& artifacts);

}  // namespace sf::cli
