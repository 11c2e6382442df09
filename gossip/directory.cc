// SPDX-License-Identifier: Apache-2.0
#include "gossip/directory.h"

#include <algorithm>
#include <utility>

#include "gossip/advert_codec.h"

namespace sf::gossip {

bool Directory::On(const Event& event) {
  const NodeId& node = event.said.name;
  if (event.kind == Event::Kind::kForgotten) return Forget(node);
  const auto known = boots_.find(node);
  // After a restart, the node has not announced anything yet.
  const bool forgot = known != boots_.end() && known->second != event.said.boot && Forget(node);
  if (event.kind != Event::Kind::kAnnounced) return forgot;
  return Take(node, event.said.boot, event.item) || forgot;
}

const Advert* Directory::Find(const NodeId& node) const {
  const auto entry = adverts_.find(node);
  return entry == adverts_.end() ? nullptr : &entry->second;
}

bool Directory::Forget(const NodeId& node) {
  boots_.erase(node);
  return adverts_.erase(node) != 0;
}

bool Directory::Take(const NodeId& owner, BootId boot, const Item& item) {
  Advert& advert = adverts_[owner];
  boots_[owner] = boot;
  const auto take = [&](auto& part) {
    if (item.payload.empty()) part = {};
    return item.payload.empty() || DecodeItem(item.payload, part);
  };
  bool known = true;
  bool good = true;
  if (item.key == kIdentityKey) {
    good = take(advert.identity);
  } else if (item.key == kCapacityKey) {
    good = take(advert.capacity);
  } else if (item.key == kRoleKey) {
    good = take(advert.role);
    if (advert.role.highest.term > highest_.term) highest_ = advert.role.highest;
  } else if (item.key == kImagesKey) {
    MarkItem marks;
    good = take(marks);
    if (good) advert.images = {marks.begin(), marks.end()};
  } else {
    known = false;  // from a newer node
  }
  if (!good) ++malformed_;
  return known && good;
}

}  // namespace sf::gossip
