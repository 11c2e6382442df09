// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "images/image_cache.h"
#include "node/reconcile/instances/restart_keeper.h"

// A move copies the very files of the disks while the guest writes to them. After the shutdown, it
// copies the parts that may have changed since, so both nodes then have the same bytes. The old
// node needs no space for that, and no second QEMU.
//
// The new node asks for these files:
//
//     manifest                  their size, and the images below the disks
//     diskN, imageN             a whole disk, and the image below it
//     changesN                  the changes of a disk, once the guest is off
//     nvram, tpm, domain        likewise; they are empty if the instance has none
namespace sf::reconcile {

using MoveSink = std::function<Result<void>(std::string_view)>;

/// Thread: HTTP.
class MoveSender {
 public:
  struct Stream {
    std::uint64_t bytes = 0;
    std::function<Result<void>(const MoveSink&)> write;
  };

  MoveSender(HostSettings settings, const store::Store& store, const images::ImageCache& cache)
      : settings_(std::move(settings)), store_(store), cache_(cache) {}

  /// kConflict unless the instance is moving from here to `reader`, and that file is ready.
  Result<Stream> Open(const NodeId& reader, const InstanceId& id, const std::string& move,
                      const std::string& file) const;

 private:
  Result<std::string> Manifest(const Instance& instance) const;

  const HostSettings settings_;
  const store::Store& store_;
  const images::ImageCache& cache_;
};

/// Copies the files into a folder for incoming ones, and then replaces the instance.
///
/// Thread: worker, one job per move at a time.
class MoveReceiver {
 public:
  struct Options {
    HostSettings settings;
    store::Store& store;
    store::CurrentPicture& rows;
    images::ImageCache& cache;
    BlobShelf& shelf;
    std::function<Result<void>(const NodeId&, const InstanceId&, const std::string& move,
                               const std::string& file, const MoveSink&, const std::stop_token&)>
        read;
    RestartSteps steps;
  };

  explicit MoveReceiver(Options options) : options_(std::move(options)) {}

  /// Takes the step that the state of the move asks of this node.
  Result<void> Receive(const InstanceId& id, const std::string& move, const std::stop_token& stop);
  /// Returns the moves that have a folder here.
  std::set<std::string> Incoming() const;
  /// Removes that folder, unless a row still needs it.
  Result<void> Drop(const std::string& move);

 private:
  class Attempt;

  const Options options_;
};

}  // namespace sf::reconcile
