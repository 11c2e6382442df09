// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/restore.h"

namespace sf::cli {

/// `answer` is a list of named snapshots.
Result<std::string> RenderNamedSnapshots(const std::string& answer, Style style,
                                         bool with_instances = false);

/// Returns the named snapshots of `instance`, which may be deleted.
Result<std::vector<NamedSnapshotView>> SnapshotsOf(ApiClient& client, const std::string& instance,
                                                   std::string* text = nullptr);
/// The same after a request has failed with `error`. That stands unless the instance is deleted.
Result<std::vector<NamedSnapshotView>> SnapshotsOfDeleted(ApiClient& client,
                                                          const std::string& instance,
                                                          const Error& error,
                                                          std::string* text = nullptr);

Result<std::size_t> PositionOfSnapshot(const std::vector<NamedSnapshotView>& snapshots,
                                       const std::string& name);

/// Runs `sf instance snapshot` with a name.
Result<Outcome> TakeNamedSnapshot(ApiClient& client, const Arguments& given, Style style);

Verb DeleteSnapshotVerb();

}  // namespace sf::cli
