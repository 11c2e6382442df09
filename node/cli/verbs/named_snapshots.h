// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/restore.h"

namespace sf::cli {

/// `answer` is a list of named snapshots.
Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style,
                                         bool with_instances = false);

/// Returns the snapshots of `instance`, which may be deleted, also the unnamed ones. Of several
/// instances of that name, it takes the one with the snapshot `having`.
Result<std::vector<NamedSnapshotView>> SnapshotsOf(ApiClient& client, const std::string& instance,
                                                   const std::optional<std::string>& having = {});

Result<std::size_t> PositionOfSnapshot(const std::vector<NamedSnapshotView>& snapshots,
                                       const std::string& name);

/// Returns the namespace's snapshots as INSTANCE/SNAPSHOT, for completion; none after an error.
std::vector<std::string> SnapshotNames(ApiClient& client);

Verb ListSnapshotsVerb();
Verb DeleteSnapshotVerb();

}  // namespace sf::cli
