// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "images/blob_files.h"
#include "node/reconcile/agents/agent_run.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// The blocking work before and after the run of an agent operation: fetches the files that it
/// sends, claims it, and stores its results.
///
/// Thread: worker.
class AgentOperationJob {
 public:
  struct Settings {
    NodeId self;
    std::uint64_t most_bytes = 0;     ///< of a file, either way
    std::chrono::seconds deadline{};  ///< of an operation: until it begins, and until it ends
  };

  AgentOperationJob(Settings settings, store::Store& store, images::BlobFiles& blobs,
                    BlobShelf& shelf)
      : settings_(std::move(settings)), store_(store), blobs_(blobs), shelf_(shelf) {}

  /// The run, ready to begin. None if the operation has ended, or was ended because it cannot run.
  /// On an Error, try again.
  Result<std::unique_ptr<AgentRun>> Begin(const AgentOperation& operation,
                                          const std::stop_token& stop);
  /// Stores the result of the run, and removes its files.
  void End(std::unique_ptr<AgentRun> run, double seconds, const std::stop_token& stop);
  /// Ends an operation that has no run.
  void Fail(const AgentOperation& operation, const std::string& message);

 private:
  Result<AgentRun::Files> Prepare(const AgentOperation& operation, const std::stop_token& stop);
  Result<std::filesystem::path> Bring(const BlobId& id, const std::stop_token& stop);
  Result<void> ApplyQuota(const AgentOperation& operation, AgentRun::Files& files);
  Result<void> Keep(const AgentRun& run, double seconds);
  Result<void> KeepInline(const AgentRun& run, double seconds);
  Result<void> KeepWithBlobs(const AgentRun& run, double seconds);
  Result<BlobId> Record(const images::BlobFile& file);

  const Settings settings_;
  store::Store& store_;
  images::BlobFiles& blobs_;
  BlobShelf& shelf_;
};

}  // namespace sf::reconcile
