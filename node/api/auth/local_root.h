// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/model/caller.h"

namespace sf::api {

/// The names of real keys have no spaces, so none of them can begin like this.
inline constexpr std::string_view kRootKeyPrefix = "root on ";

/// Returns the caller on the local socket of `node`: an administrator whose key is named "root on
/// NODE". A forwarded call carries that name, so the other node knows the caller as well.
inline Caller RootOn(const NodeId& node) {
  return Caller::System(std::string(kRootKeyPrefix) + node.value);
}

inline bool IsRoot(const Caller& caller) { return caller.key_name.starts_with(kRootKeyPrefix); }

}  // namespace sf::api
