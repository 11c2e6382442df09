// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/model/instance.h"
#include "node/types/change.h"

namespace sf::control {

// These functions compare instances with requests by meaning, not by spelling. They are pure.

/// Decides whether a name that now leads to another image counts as a change.
enum class ImageNames : std::uint8_t { kSameWordsSameImage, kFollowed };

/// Returns `instance` with its present interfaces and ports in its spec.
Instance AsRequested(Instance instance);

/// Returns the fields in which `is` differs from `wanted`. `is` comes from AsRequested(), and the
/// networks of `wanted` were looked up. An address, a MAC address or a list of open ports or
/// sources that `wanted` does not name is no difference. Names and states are not compared.
std::vector<Difference> Compare(const Instance& is, const WantedInstance& wanted, ImageNames names);

/// Returns whether the disks of `wanted` differ from those of `is` only in their sizes, and in
/// blank ones at the end.
bool CanKeepDisks(const Instance& is, WantedInstance wanted);

/// Returns whether any of the fields cannot be changed in place.
bool NeedsReplacement(const std::vector<Difference>& differences);
bool HasNewLifetime(const std::vector<Difference>& differences);

/// Adds a difference if `from` is not `to`.
void NoteDifference(std::vector<Difference>& differences, Difference difference);

/// Returns the answer for the object `uuid`, before anything is changed.
ChangeView VerdictOn(std::string uuid, std::vector<Difference> differences);

/// Returns kConflict, with Reason::kMustReplace, if `change` destroys something and the field
/// `replace` of `body` does not allow that.
Result<void> CheckMayReplace(const ChangeView& change, const nlohmann::json& body);

}  // namespace sf::control
