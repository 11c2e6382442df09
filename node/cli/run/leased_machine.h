// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string>
#include <thread>

#include "node/client/api_client.h"

namespace sf::cli {

/// Holds an instance for one job. It renews the lease, and its destructor deletes the instance.
class LeasedMachine {
 public:
  /// With `keep`, the instance has no lease, and stays.
  LeasedMachine(ApiClient& client, const nlohmann::json& instance, bool keep);
  ~LeasedMachine();
  LeasedMachine(const LeasedMachine&) = delete;
  LeasedMachine& operator=(const LeasedMachine&) = delete;

  /// Returns an error if the job cannot go on.
  Result<void> Check() const;

  /// Returns the instance's path in the API.
  const std::string& path() const { return path_; }

 private:
  void Renew(const std::stop_token& stop, Settings settings);

  ApiClient& client_;
  const std::string uuid_;
  const std::string path_;
  const bool keep_;
  std::atomic<bool> gone_ = false;
  std::jthread renewer_;
};

}  // namespace sf::cli
