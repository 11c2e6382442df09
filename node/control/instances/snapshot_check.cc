// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/snapshot_check.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <vector>

#include "node/control/images/disk_bases.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kMaxWait{10};
constexpr milliseconds kMinPoll{10};
constexpr milliseconds kMaxPoll{500};
/// A verification counts for as long as a slow disk needs for the snapshot. So a repeated request
/// finds the result of the first one.
constexpr std::int64_t kSlowBytesPerSecond = 4 << 20;

/// Returns false while the blob's holders have yet to find a good replica.
Result<bool> HasGoodReplica(Context& context, const NamedSnapshot& snapshot, const BlobId& blob) {
  // This comes first, because a node withdraws a damaged replica before it reports the end.
  const std::vector<NodeId> verifying = TRY(context.store.blob_copies.Verifying(blob));
  for (StoredBlob& stored : TRY(context.store.blobs.List({.uuid = blob}))) {
    if (!IsOnLiveNode(context, stored)) break;
    std::erase_if(stored.locations, [&](const BlobLocation& location) {
      return std::ranges::contains(verifying, location.node);
    });
    return IsOnLiveNode(context, stored);
  }
  return InField("snapshot", Fail(Code::kConflict,
                                  "snapshot {} is damaged: no available node has a good replica "
                                  "of blob {}; the instance is unchanged, so choose another one",
                                  snapshot.name, blob));
}

/// Returns the blobs of the snapshot, after asking their holders to verify them.
Result<std::vector<BlobId>> AskHolders(Context& context, const NamedSnapshot& snapshot) {
  std::vector<BlobId> blobs;
  std::int64_t bytes = 0;
  for (const auto* const files : {&snapshot.parts, &snapshot.bases}) {
    for (const auto& [device, blob] : *files) {
      blobs.push_back(blob.uuid);
      bytes += blob.size;
    }
  }
  std::set<NodeId> holders;
  for (const BlobId& blob : blobs) {
    TRY(context.store.blob_copies.AskAllToVerify(
        blob, std::chrono::seconds(bytes / kSlowBytesPerSecond)));
    holders.insert_range(TRY(context.store.blob_copies.Verifying(blob)));
  }
  std::ranges::for_each(holders, context.wake);
  return blobs;
}

}  // namespace

Result<void> VerifyBeforeStopping(Context& context, const Instance& instance,
                                  const NamedSnapshot& snapshot) {
  // The guest of a lost node serves nobody, so its restore must not wait.
  if (!MayRun(instance) || instance.lost_from || context.store.database.rehearses()) return {};
  const auto deadline = Clock::now() + kMaxWait;
  milliseconds poll = kMinPoll;
  for (const BlobId& blob : TRY(AskHolders(context, snapshot))) {
    while (!TRY(HasGoodReplica(context, snapshot, blob))) {
      if (Clock::now() > deadline) {
        return Because(Reason::kVerifying,
                       Fail(Code::kNotReady, "snapshot {} is being verified; {} runs until then",
                            snapshot.name, instance.spec.name));
      }
      std::this_thread::sleep_for(poll);
      poll = std::min(poll + poll / 4, kMaxPoll);
    }
  }
  return {};
}

}  // namespace sf::control
