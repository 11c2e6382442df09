// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>

// The clocks and the random numbers of the product. They are real until Begin().
namespace sf::world::clocks {

/// Stops all clocks at a fixed date, and seeds all random numbers. The caller's thread is the one
/// that runs the nodes.
void Begin();
bool IsThreadOfNodes();

void Advance(std::chrono::microseconds time);
/// Seconds since the epoch.
double Now();

/// The kernel stamps files with the real time, so this moves the new ones below `folder` to Now().
void StampNewFiles(const std::filesystem::path& folder);

}  // namespace sf::world::clocks
