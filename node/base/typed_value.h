// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Values as people type them in options, flags and settings files.
namespace sf {

/// Converts a size into units of `unit` bytes: "8G", "1Gi", "512 MiB" and "1.5g" are sizes, and a
/// number without a letter counts units. Nothing for other texts, and if the result is not a whole
/// number.
///
/// Thread: any, for all functions here.
std::optional<std::uint64_t> ToSize(std::string_view text, std::uint64_t unit);

/// Converts a duration into seconds: "90m", "1h30m", "1.5 hours", or a number of seconds. Returns
/// nothing for other texts, and if the result is not a whole number.
std::optional<std::int64_t> ToSeconds(std::string_view text);

/// true, yes, on and 1, or false, no, off and 0, in upper or lower case.
std::optional<bool> ToFlag(std::string_view text);

/// How many letters must be changed, added, removed or swapped with their neighbour to turn one
/// word into the other.
std::size_t EditDistance(std::string_view a, std::string_view b);

/// The candidate that `word` is a mistyped or shortened form of; empty if there is none. A longer
/// word may have more mistakes. Hyphens at the beginning do not count.
std::string NearestWord(const std::vector<std::string>& candidates, std::string_view word);

}  // namespace sf
