// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/advert.h"

namespace sf::gossip {

/// The items of an advert as msgpack: each has its own key and is an array of fields.
///
/// The format grows like the messages (codec.h): fields and keys are only ever added, and readers
/// ignore those that they do not know. Input comes from other nodes, so everything is checked, and
/// nothing here throws.

constexpr std::uint32_t kIdentityKey = 1;
constexpr std::uint32_t kCapacityKey = 2;
constexpr std::uint32_t kRoleKey = 3;
constexpr std::uint32_t kImagesKey = 4;

using MarkItem = std::vector<std::uint32_t>;  ///< marks of images

std::string EncodeItem(const Identity& identity);
std::string EncodeItem(const Capacity& capacity);
std::string EncodeItem(const Role& role);
std::string EncodeItem(const MarkItem& marks);

/// False if `payload` has another format; `out` is then unchanged.
bool DecodeItem(std::string_view payload, Identity& out);
bool DecodeItem(std::string_view payload, Capacity& out);
bool DecodeItem(std::string_view payload, Role& out);
bool DecodeItem(std::string_view payload, MarkItem& out);

}  // namespace sf::gossip
