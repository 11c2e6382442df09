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
/// The entry "internet" allows all names, and all addresses that a name may have. It is stored so,
/// because the plain word is a host name in the lists of older releases. That name is "internet."
/// in requests and answers.
inline constexpr const char* kInternet = "@internet";

/// Reads null or a list of texts, and puts it in order. kInvalid names the entry.
Result<Reach> ParseReach(const nlohmann::json& list);
/// Returns the list for a text as people type it: entries with commas, or all, or none.
nlohmann::json ReachOfWords(std::string text);

/// Returns the cluster's list, from the setting with its entries and spaces between them. It is the
/// internet if that is empty, so it never allows everything.
Reach DefaultReach(const std::string& setting);

/// Whether this entry of a Reach is an IPv6 netblock.
bool IsIpv6Entry(const std::string& entry);

/// Whether this entry is a netblock of either family.
bool IsNetblockEntry(const std::string& entry);

/// Returns null if everything is allowed.
nlohmann::json ReachView(const Reach& reach);

/// Returns the destinations that both lists allow. A netblock never includes a name. kInternet
/// includes each netblock that has no private address.
Reach Narrowed(const Reach& one, const Reach& other);

/// Returns the destinations that either list allows. Neither may be empty.
Reach Widened(const Reach& one, const Reach& other);

/// Whether the netblock has no private address.
bool IsPublicNetblock(const std::string& entry);

/// Whether the list allows this address of either family, whatever name has led to it.
bool AllowsAddress(const Reach& reach, const std::string& address);

/// Returns what the list allows by its other entries.
Reach WithoutInternet(Reach reach);

}  // namespace sf
