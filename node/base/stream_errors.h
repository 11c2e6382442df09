// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// A stream to a guest ends with only a text as its reason. sf recognises these.
namespace sf {

inline constexpr std::string_view kNoWayToLan =
    "the network node has neither the LAN's bridge nor a route to it";

}  // namespace sf
