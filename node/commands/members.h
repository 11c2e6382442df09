// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "node/base/result.h"
#include "node/options/command.h"

namespace sf {

Command MembersCommand();

/// GET /members of this host's node: the members that it knows. Needs no database.
Result<nlohmann::json> FetchMembers(const std::filesystem::path& storage);

/// A line for each member, and below it the evidence if the member does not answer. `now` is in
/// seconds since the epoch.
std::string ToMembersTable(const nlohmann::json& members, double now);

}  // namespace sf
