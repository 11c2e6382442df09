// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "node/cli/run/job.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/types/group.h"
#include "node/types/instance_view.h"

namespace sf::cli {

/// Holds a member that a job has taken out of its group.
struct TakenMember {
  InstanceView instance;
  /// The member has this key of the user. If it is unset, the member's agent adds the keys.
  std::optional<SshKey> own_key;
};

/// Waits for a member of the group of --from. A key of the user that the group has is used if it
/// needs no passphrase, or if the members have no agent. Otherwise the agent adds `keys`.
Result<TakenMember> TakeMember(ApiClient& client, const Job& job, const std::string& keys);

/// Returns the group of --from. A bare name means only one's own, also for an administrator,
/// because the group's owner can read all that the job has.
Result<GroupView> FindGroupOf(ApiClient& client, const Job& job);

}  // namespace sf::cli
