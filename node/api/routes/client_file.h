// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "node/base/result.h"
#include "node/http/message.h"

namespace sf::api {

/// The program sf that was installed or built with this node.
///
/// Thread: any.
class ClientFile {
 public:
  struct Facts {
    std::string architecture;
    std::string oldest_system;
  };

  /// `folder` is that of sf-node.
  explicit ClientFile(std::filesystem::path folder) : folder_(std::move(folder)) {}

  // Both functions fail with kNotFound if there is no such program.
  Result<Facts> Describe();
  /// All downloads share one copy in memory, and a slow one holds no thread. So strangers may ask.
  Result<http::Response> Download();

 private:
  Result<std::shared_ptr<const std::string>> Read();

  const std::filesystem::path folder_;
  std::mutex mutex_;
  std::weak_ptr<const std::string> in_use_;
};

}  // namespace sf::api
