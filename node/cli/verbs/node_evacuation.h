// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/node_removal.h"

namespace sf::cli {

/// Drains `node`, and moves its instances. Unless it is a dry run, it waits for the moves. A move
/// that fails has its reason in the result.
Result<std::vector<MoveView>> MoveInstancesOf(ApiClient& client, const std::string& node,
                                              bool dry_run);
std::string RenderMoves(const std::vector<MoveView>& moves, Style style);

/// Serves as the loss of `sf node drain`.
Result<std::string> RestartsOfDrain(ApiClient& client, const Target& target);

Verb RecoverNodeVerb();

}  // namespace sf::cli
