// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// The guests of a network may reach these netblocks and names outside, and all names below them.
/// An empty list allows everything. A list that allows nothing has the one entry kNoReach.
using Reach = std::vector<std::string>;
inline constexpr const char* kNoReach = "-";

/// Reads null or a list of texts, and puts it in order. kInvalid names the entry.
Result<Reach> ParseReach(const nlohmann::json& list);
/// Returns the list for a text as people type it: entries with commas, or all, or none.
nlohmann::json ReachOfWords(std::string text);

/// Whether this entry of a Reach is an IPv6 netblock.
bool IsIpv6Entry(const std::string& entry);

/// Returns null if everything is allowed.
nlohmann::json ReachView(const Reach& reach);

/// Returns the destinations that both lists allow. A netblock never includes a name.
Reach Narrowed(const Reach& one, const Reach& other);

}  // namespace sf
