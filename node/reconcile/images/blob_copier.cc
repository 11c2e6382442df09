// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/blob_copier.h"

#include <algorithm>
#include <deque>
#include <random>
#include <set>
#include <string>

#include "images/digest.h"
#include "node/base/file.h"
#include "node/base/log.h"

namespace sf::reconcile {
namespace {

/// Tells the readers of a file that it will not be complete, unless it is by then.
class EndGuard {
 public:
  explicit EndGuard(images::GrowingFile& file) : file_(file) {}
  ~EndGuard() { file_.End(/*complete=*/false); }
  EndGuard(const EndGuard&) = delete;
  EndGuard& operator=(const EndGuard&) = delete;

 private:
  images::GrowingFile& file_;
};

}  // namespace

BlobCopier::BlobCopier(BlobPeers peers, images::ArrivingFiles& arriving, Metrics& metrics)
    : peers_(std::move(peers)), arriving_(arriving) {
  metrics.Counter("shakenfist_blob_copies_total", "Files of blobs copied from other nodes.",
                  copies_);
  metrics.Counter("shakenfist_blob_copy_bytes_total", "Bytes of blobs that other nodes sent.",
                  bytes_);
  metrics.Counter("shakenfist_blob_copy_failures_total",
                  "Attempts to copy a file of a blob that failed.", "reason",
                  {{"busy", busy_}, {"broken", broken_}, {"corrupt", corrupt_}});
}

std::vector<BlobLocation> BlobCopier::Reachable(std::vector<BlobLocation> holders) const {
  std::erase_if(holders, [this](const BlobLocation& one) { return !peers_.can_reach(one.node); });
  return holders;
}

Result<BlobLocation> BlobCopier::Copy(const BlobId& blob, std::vector<BlobLocation> holders,
                                      const std::filesystem::path& path, const Progress& progress,
                                      const std::stop_token& stop) {
  const std::string where = OutOfReach(holders);
  holders = Reachable(std::move(holders));
  if (holders.empty()) return Fail(Code::kUnavailable, "blob {} is on {}", blob, where);
  std::ranges::shuffle(holders, std::minstd_rand(std::random_device()()));
  bool busy = false;
  std::string causes;
  std::deque<BlobLocation> next(holders.begin(), holders.end());
  std::set<NodeId> asked;
  while (!next.empty()) {
    const BlobLocation holder = std::move(next.front());
    next.pop_front();
    if (!asked.insert(holder.node).second) continue;
    std::vector<NodeId> receivers;
    const auto copied = CopyFrom(holder, blob, path, progress, receivers, stop);
    if (copied) {
      ++copies_;
      return holder;
    }
    const Error& error = copied.error();
    // No other node can help.
    if (error.code == Code::kNoCapacity || stop.stop_requested()) return std::unexpected(error);
    if (error.code == Code::kNotReady) {
      ++busy_;
      busy = true;
      // They get the same file.
      for (const NodeId& receiver : receivers) {
        if (peers_.can_reach(receiver)) {
          next.push_front({receiver, holder.bytes, holder.file_sha256});
        }
      }
      continue;
    }
    ++(error.code == Code::kCorrupt ? corrupt_ : broken_);
    log::Warn("a node did not give a blob blob={} node={} error={}", blob, holder.node,
              error.message);
    causes += fmt::format("; node {}: {}", holder.node, error.message);
  }
  if (busy) return Fail(Code::kNotReady, "blob {}: the nodes that have it are busy", blob);
  return Fail(Code::kUnavailable, "no node could provide blob {}{}", blob, causes);
}

Result<void> BlobCopier::CopyFrom(const BlobLocation& holder, const BlobId& blob,
                                  const std::filesystem::path& path, const Progress& progress,
                                  std::vector<NodeId>& receivers, const std::stop_token& stop) {
  const auto total = static_cast<std::uint64_t>(holder.bytes);
  File file = TRY(File::Create(path));
  const auto arriving = arriving_.Begin(blob.value, TRY(File::OpenForReading(path)), total);
  const EndGuard ending(arriving->growing);
  images::Digest digest(images::DigestKind::kSha256);
  std::uint64_t done = 0;
  TRY(peers_.read(
      holder.node, blob, total,
      [&](std::string_view bytes) -> Result<void> {
        TRY(file.WriteAt(done, bytes));
        digest.Update(bytes);
        done += bytes.size();
        arriving->growing.Reach(done);
        bytes_ += bytes.size();
        if (progress) progress(holder.node, done, total);
        return {};
      },
      receivers, stop));
  const std::string sha256 = digest.Finish();
  if (sha256 == holder.file_sha256 && done == total) {
    arriving->growing.End(/*complete=*/true);
    return {};
  }
  return Fail(Code::kCorrupt, "got sha256 {} ({} bytes), expected {} ({} bytes)", sha256, done,
              holder.file_sha256, total);
}

}  // namespace sf::reconcile
