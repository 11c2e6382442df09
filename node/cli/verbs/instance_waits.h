// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/client.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// Waits until the instance in `answer` runs. `answer` then has its last state, also after an
/// error.
Result<void> AwaitCreation(ApiClient& client, std::string& answer);

/// Does the same until its resize or move has ended.
Result<void> AwaitRestart(ApiClient& client, std::string& answer);

/// Returns whether the resize or move of `instance` has ended, or kConflict if it has failed.
Result<bool> HasRestarted(const InstanceView& instance);

/// Does the same until it is gone.
Result<void> AwaitDeletion(ApiClient& client, std::string& answer);

Result<void> AwaitDeletionOf(ApiClient& client, const std::vector<std::string>& uuids);

/// Does the same for an `answer` that lists UUIDs.
Result<void> AwaitDeletions(ApiClient& client, std::string& answer);

/// Only the `first` response to a request for a password has it. This adds it to the `last` one.
Result<void> KeepPassword(const std::string& first, std::string& last);

/// Whether the problem of `group` ends a wait. It does not while all members exist and run, and one
/// is still starting: that member is slow, or replaces the one that has failed.
bool HasFailed(const GroupView& group);

}  // namespace sf::cli
