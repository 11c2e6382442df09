// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <stop_token>
#include <string>
#include <thread>

#include "node/cli/client.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// Holds an instance for one job. It renews the lease and watches for a kernel panic, and its
/// destructor deletes the instance.
class LeasedMachine {
 public:
  /// With `keep`, the instance has no lease, and stays.
  LeasedMachine(ApiClient& client, const InstanceView& instance, bool keep);
  ~LeasedMachine();
  LeasedMachine(const LeasedMachine&) = delete;
  LeasedMachine& operator=(const LeasedMachine&) = delete;

  /// Returns an error if the job cannot go on.
  Result<void> Check() const;

 private:
  void Tend(const std::stop_token& stop, Settings settings);

  ApiClient& client_;
  const std::string uuid_;

  const bool keep_;
  void (*on_stop_)(int) = nullptr;  ///< the handler of Ctrl-Z before this object
  std::atomic<bool> gone_ = false;
  std::atomic<bool> has_panicked_ = false;
  std::jthread tender_;
};

}  // namespace sf::cli
