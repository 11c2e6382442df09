// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/restore.h"

namespace sf::cli {

/// `answer` is a list of named snapshots.
Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style);

Result<std::size_t> PositionOfSnapshot(const std::vector<NamedSnapshotView>& snapshots,
                                       const std::string& name);

/// Runs `sf instance snapshot --name`.
Result<Outcome> TakeNamedSnapshot(ApiClient& client, const Arguments& given, Style style);

Verb DeleteSnapshotVerb();

}  // namespace sf::cli
