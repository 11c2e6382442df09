// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/node_files.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "images/image_index.h"
#include "node/api/forwarding/peer_blobs.h"
#include "node/base/netblock.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/cluster_view.h"
#include "node/commands/members.h"
#include "node/types/codec.h"
#include "node/types/node.h"

namespace sf {
namespace {

/// Asks this host's daemon where the API of `node` is. The view has only that node.
Result<ClusterView> LocateNode(const Config& config, const NodeId& node) {
  const auto members = TRY(FetchMembers(config.storage_path));
  for (const auto& each : members) {
    const GossipView seen = TRY(ReadAnswer<GossipView>(each));
    if (seen.name != node.value || (seen.state != "alive" && seen.state != "suspect")) continue;
    ClusterView view;
    MemberView& member = view.members.emplace_back();
    member.name = node;
    member.address.ip = TRY(IpAddress::Parse(seen.address)).value;
    gossip::Identity& identity = member.advert.emplace().identity;
    identity.api_port = static_cast<std::uint16_t>(seen.api_port.value_or(0));
    identity.api_tls = seen.api_tls.value_or(!config.api_tls_cert.empty());
    return view;
  }
  return Fail(Code::kUnavailable, "not responding");
}

template <class T>
auto AlwaysReads(const T& value) {
  return [shared = std::make_shared<const T>(value)] { return shared; };
}

// The secrets are read for each file, because they may be rotated during a long backup.
Result<void> ReadFromPeer(const Config& config, const Blob& blob, const BlobLocation& holder,
                          const http::ByteSink& sink) {
  const ClusterView view = TRY(LocateNode(config, holder.node));
  const ClusterSecrets secrets = TRY(RecallSecrets(config));
  std::string authorities;
  if (!config.api_tls_ca.empty()) authorities = TRY(ReadWhole(config.api_tls_ca));
  const api::PeerBlobs peers(NodeId(config.node_name), AlwaysReads(secrets.keys), AlwaysReads(view),
                             AlwaysReads(authorities));
  std::vector<NodeId> receivers;
  return peers.Read(holder.node, blob.uuid, static_cast<std::uint64_t>(holder.bytes), sink,
                    receivers, {});
}

}  // namespace

std::filesystem::path PathOnThisNode(const Config& config, const Blob& blob) {
  if (blob.stored) return config.storage_path / "blobs" / blob.sha256;
  return images::ImageIndex(config.storage_path / "images").ImagePath(blob.sha256);
}

FileSource SourceOnNode(const Config& config, const Blob& blob, const BlobLocation& holder) {
  if (holder.node.value == config.node_name) return SourceOfFile(PathOnThisNode(config, blob));
  return [&config, &blob, &holder](const http::ByteSink& sink) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::hours(1);
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
      auto done = ReadFromPeer(config, blob, holder, sink);
      const bool is_busy = !done && done.error().code == Code::kNotReady;
      if (!is_busy || std::chrono::steady_clock::now() > deadline) return done;
    }
  };
}

}  // namespace sf
