// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf::net {

/// Docker reserves this chain for rules of others. Docker drops forwarded packets by policy, which
/// an accept rule in another chain cannot override.
inline constexpr std::string_view kDockerChain = "filter DOCKER-USER";

/// Adds two rules to that chain which accept the packets from and to `links`, or removes them. The
/// `comment` distinguishes them from other rules. If a firewall has flushed Docker's chains and
/// left its policy, the rules go into the chain FORWARD. Does nothing without Docker.
///
/// Thread: worker (blocks).
Result<void> KeepDockerRules(const std::string& links, const std::string& comment, bool wanted,
                             std::string_view family = "ip");

}  // namespace sf::net
