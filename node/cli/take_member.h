// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "node/cli/job.h"
#include "node/cli/ssh_keys.h"

namespace sf::cli {

/// A member that a job has taken out of its group.
struct TakenMember {
  nlohmann::json instance;
  std::optional<SshKey> own_key;  ///< The user's key that it has. Unset: its agent adds the keys.
};

/// Waits for a member of the group of --from. A key of the user that the group has is used if it
/// needs no passphrase, or if the members have no agent. Otherwise the agent adds `keys`.
Result<TakenMember> TakeMember(ApiClient& client, const Job& job, const std::string& keys);

}  // namespace sf::cli
