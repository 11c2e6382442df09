// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <stop_token>
#include <string_view>
#include <utility>
#include <vector>

#include "images/growing_file.h"
#include "node/base/metrics.h"
#include "node/base/result.h"
#include "node/model/blob.h"

namespace sf::reconcile {

/// Access to the files of other nodes. Thread: worker.
struct BlobPeers {
  using Sink = std::function<Result<void>(std::string_view)>;
  std::function<bool(const NodeId&)> can_reach;
  /// Reads the whole file of a blob, which has `bytes`. kNotReady: that node is busy with others;
  /// `receivers` are those that are getting this file from it.
  std::function<Result<void>(const NodeId&, const BlobId&, std::uint64_t bytes, const Sink&,
                             std::vector<NodeId>& receivers, const std::stop_token&)>
      read;
};

/// Copies files of blobs from other nodes. If a node fails, stalls or sends wrong bytes, the next
/// one is tried. The order is random, so that nodes that want the same file do not all ask the same
/// one. A node sends a file to one other at a time, which passes it on while it arrives. So a file
/// reaches many nodes in little more time than one.
///
/// Thread: worker.
class BlobCopier {
 public:
  using Progress = std::function<void(const NodeId& from, std::uint64_t done, std::uint64_t total)>;

  BlobCopier(BlobPeers peers, images::ArrivingFiles& arriving, Metrics& metrics);

  /// Writes the file of `blob` to `path`, and returns which of `holders` gave it. kNotReady: those
  /// that have it are busy, so try again. kUnavailable names the error of each.
  Result<BlobLocation> Copy(const BlobId& blob, std::vector<BlobLocation> holders,
                            const std::filesystem::path& path, const Progress& progress,
                            const std::stop_token& stop);

  bool CanReach(const NodeId& node) const { return peers_.can_reach(node); }
  /// Those `holders` that can probably answer.
  std::vector<BlobLocation> Reachable(std::vector<BlobLocation> holders) const;

 private:
  Result<void> CopyFrom(const BlobLocation& holder, const BlobId& blob,
                        const std::filesystem::path& path, const Progress& progress,
                        std::vector<NodeId>& receivers, const std::stop_token& stop);

  const BlobPeers peers_;
  images::ArrivingFiles& arriving_;
  Count copies_ = 0;
  Count bytes_ = 0;
  Count busy_ = 0;
  Count broken_ = 0;
  Count corrupt_ = 0;
};

}  // namespace sf::reconcile
