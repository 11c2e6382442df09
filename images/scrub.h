// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>

#include "images/image_index.h"
#include "node/base/result.h"

namespace sf::images {

/// Rereads all stored files of this host once in 30 days, slowly, and marks the damaged ones. It
/// notes its position after each file, and continues there after a restart.
///
/// Thread: worker, one at a time.
class Scrub {
 public:
  /// Sleeps between two reads. Returns false if the scrub must stop.
  using Sleep = std::function<bool(std::chrono::milliseconds)>;

  explicit Scrub(std::filesystem::path storage);

  /// Continues the present pass, or makes a new one if that is due. It can take days.
  void Run(UnixTime now, const Sleep& sleep);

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

  const std::filesystem::path storage_;
  Position position_;
};

}  // namespace sf::images
