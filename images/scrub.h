// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "images/image_index.h"
#include "node/base/result.h"

namespace sf::images {

/// Rereads stored files of this host once in a period, slowly, and marks the damaged ones. It
/// notes its position after each file, and continues there after a restart.
///
/// Thread: worker, one at a time.
class Scrub {
 public:
  /// Sleeps between two reads. Returns false if the scrub must stop.
  using Sleep = std::function<bool(std::chrono::milliseconds)>;
  /// Returns the files for a pass, in any order.
  using ListFiles = std::function<Result<std::vector<std::filesystem::path>>()>;

  /// `position_file` is in the storage directory, and belongs to this scrub alone.
  Scrub(std::filesystem::path position_file, std::chrono::days period, ListFiles list_files);

  /// Continues the present pass, or makes a new one if that is due. It can take days.
  Result<void> Run(UnixTime now, const Sleep& sleep);

 private:
  struct Position {
    UnixTime began_at = 0;
    std::string last_file = {};  ///< relative to the storage directory
    bool finished = true;

    friend void ListFields(Position& position, auto field) {
      field("began_at", position.began_at);
      field("last_file", position.last_file);
      field("finished", position.finished);
    }
  };

  void Save() const;

  const std::filesystem::path position_file_;
  const std::chrono::seconds period_;
  const ListFiles list_files_;
  Position position_;
};

}  // namespace sf::images
