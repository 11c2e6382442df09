// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/cli/api_client.h"
#include "node/cli/job.h"

namespace sf::cli {

/// All that decides what a build makes. Two builds with the same digest are repeats.
class BuildRecipe {
 public:
  /// Reads the files of --in, uploads local images, and has the cluster check the others at their
  /// sources.
  static Result<BuildRecipe> Read(ApiClient& client, const Job& job);

  /// Takes the images that `instance` has really got, which may be newer than those that Read()
  /// has found.
  void UseBasesOf(const nlohmann::json& instance);

  /// It may be stored where others can read it, because it tells nothing about the variables.
  std::string Digest() const;

 private:
  nlohmann::json parts_ = nlohmann::json::object();
  std::vector<std::string> bases_;  ///< The blob of each disk; empty for a blank one.
};

}  // namespace sf::cli
