// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "node/base/number.h"

// For clients, the cursor of GET /events is opaque. It holds a position of store/event_feed.cc.
namespace sf::api {

/// The letter keeps a client from passing the ID of an event instead.
inline std::string CursorOf(std::int64_t position) { return fmt::format("p{:x}", position); }

/// Returns -1 if `cursor` is malformed.
inline std::int64_t PositionOf(std::string_view cursor) {
  if (!cursor.starts_with('p')) return -1;
  return ToNumber<std::int64_t>(cursor.substr(1), 16).value_or(-1);
}

}  // namespace sf::api
