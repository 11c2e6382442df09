// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/member.h"

namespace sf::gossip {

// Each node announces an advert about itself, and no other node may. It sends the advert as items
// (see Gossip::Announce), which are so small that one change needs one datagram. Readers skip items
// that they do not know.

/// More than these are not announced, because they would not fit into one owner's items.
constexpr std::size_t kMaxImages = 188;
/// The maximum length of a text. The writer cuts longer ones, and the reader refuses them.
constexpr std::size_t kMaxText = 64;

struct Identity {
  std::string version;         ///< of the software
  std::uint16_t api_port = 0;  ///< at the member's address
  std::uint32_t mesh_ip = 0;   ///< local address of its VXLAN devices, in host byte order
  std::string zone;
  bool api_tls = false;  ///< its API uses HTTPS; false if not announced
  bool operator==(const Identity&) const = default;
};

struct Amounts {
  std::int64_t cpus = 0;
  std::int64_t memory_mb = 0;
  std::int64_t disk_gb = 0;
  bool operator==(const Amounts&) const = default;
};

struct Capacity {
  Amounts limit;  ///< what all instances together may use
  Amounts used;
  std::int64_t instances = 0;  ///< how many are placed there
  bool can_build = true;       ///< by its own test; true if not announced
  bool operator==(const Capacity&) const = default;
};

using sf::Tenure;

struct Role {
  Tenure highest = {};            ///< that the sender knows of
  bool ready = false;             ///< whether the sender could serve, and may claim the row
  std::uint64_t failed_term = 0;  ///< in which all its services failed; 0: none, or forgotten
  bool operator==(const Role&) const = default;
};

/// Identifies an image in an advert: FNV-1a of its URL, or only of its pinned checksum, because
/// that determines the content whatever the source. A hint: two images may have the same mark.
constexpr std::uint32_t ImageMark(std::string_view url) {
  const std::size_t pin = url.find("#sha256=");
  if (pin != std::string_view::npos) url.remove_prefix(pin);
  std::uint32_t hash = 0x811c9dc5;
  for (const char c : url) hash = (hash ^ static_cast<unsigned char>(c)) * 0x01000193;
  return hash;
}

struct Advert {
  Identity identity;
  Capacity capacity;
  Role role;
  std::set<std::uint32_t> images;  ///< marks of the most recently used images in its cache
  bool operator==(const Advert&) const = default;
};

/// Finds the fewest items that announce a changed advert.
///
/// Thread: loop.
class AdvertWriter {
 public:
  struct Change {
    std::uint32_t key = 0;
    std::string payload;  ///< empty deletes the item
  };

  /// Returns what has changed since the last call. The caller must announce all of it.
  std::vector<Change> Update(const Advert& advert);

 private:
  void Say(std::uint32_t key, std::string payload, std::vector<Change>& changes);
  void SayImages(const std::set<std::uint32_t>& images, std::vector<Change>& changes);

  std::map<std::uint32_t, std::string> said_;  // by key, without deleted items
};

}  // namespace sf::gossip
