// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "node/cli/client.h"
#include "node/cli/run/job.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// Holds all that decides what a build makes. Two builds with the same digest are repeats.
class BuildRecipe {
 public:
  /// Reads the files of --in, uploads local images, and has the cluster check the others at their
  /// sources.
  static Result<BuildRecipe> Read(ApiClient& client, const Job& job);

  /// Records the images that `instance` really got, which may be newer than those that Read()
  /// found.
  void UseBasesOf(const InstanceView& instance);
  /// Records the files of --in that the guest really got.
  void UseFiles(const FileTree& sent);
  /// Records the digest of standard input. Without one, no other build is a repeat of this one.
  void UseInput(const std::optional<std::string>& digest);

  /// The digest may be stored where others can read it, because it reveals nothing about the
  /// variables.
  std::string Digest() const;

 private:
  nlohmann::json parts_ = nlohmann::json::object();
  /// Holds the blob of each disk, or an empty text for a blank disk.
  std::vector<std::string> bases_;
};

}  // namespace sf::cli
