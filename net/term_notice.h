// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

// By these notices, a node that serves networks announces its term to other nodes, inside the
// networks. A former holder without gossip and database learns of its successor from them.
//
// Guests share these meshes, so notices are authenticated by a key that only the nodes have. A
// guest can repeat a notice, but it stays true, because terms only grow.
namespace sf::net {

/// One of the two EtherTypes for local use (IEEE 802).
inline constexpr std::uint16_t kTermNoticeType = 0x88b5;

using TermKey = std::array<std::uint8_t, 32>;

/// The key that all nodes derive from the same `secret`.
TermKey MakeTermKey(std::string_view secret);

/// The payload of a frame of kTermNoticeType.
std::string TermNotice(std::uint64_t term, const TermKey& key);
/// The term, or nothing if `bytes` is not a notice made with this key.
std::optional<std::uint64_t> ReadTermNotice(std::string_view bytes, const TermKey& key);

/// Sends term notices into meshes, and receives those of all meshes. One in the host's namespace is
/// enough: a bridge sends its host's frames into the mesh, and its host gets all broadcasts.
///
/// Thread: the only one.
class TermSocket {
 public:
  static Result<TermSocket> Open();

  /// Broadcasts into the mesh of this bridge. Frames can be lost, so the caller must repeat it.
  void Tell(int bridge, std::uint64_t term, const TermKey& key) const;
  /// The highest term received since the last call; 0: none.
  std::uint64_t Heard(const TermKey& key) const;

  /// Tells all daemons, also this host's, that the network of this bridge has a new gateway. This
  /// notice needs no key, because it only causes keepalives in the network that it arrives in.
  void TellNewGateway(int bridge) const;
  /// The bridges for which that was told since the last call. It discards notices of the term.
  std::set<int> HeardNewGateways() const;

 private:
  void Broadcast(int link, std::string_view notice) const;
  explicit TermSocket(FileDescriptor socket) : socket_(std::move(socket)) {}

  FileDescriptor socket_;
};

}  // namespace sf::net
