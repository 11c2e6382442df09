// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>

#include "gossip/advert.h"
#include "gossip/event.h"

namespace sf::gossip {

/// The newest received advert of each other node. The limits of Gossip on members and on items per
/// member also limit its size.
///
/// Thread: loop. Invariant: holds only what each node has announced in its current life.
class Directory {
 public:
  /// Accepts any event of Gossip. True if an advert has changed.
  bool On(const Event& event);

  /// nullptr until that node has announced something.
  const Advert* Find(const NodeId& node) const;
  const std::map<NodeId, Advert>& adverts() const { return adverts_; }
  /// The highest term that any advert has ever contained.
  const Tenure& highest() const { return highest_; }
  /// Items that could not be decoded and were ignored.
  std::uint64_t malformed() const { return malformed_; }

 private:
  bool Take(const NodeId& owner, BootId boot, const Item& item);
  bool Forget(const NodeId& node);

  std::map<NodeId, Advert> adverts_;
  std::map<NodeId, BootId> boots_;
  Tenure highest_;
  std::uint64_t malformed_ = 0;
};

}  // namespace sf::gossip
