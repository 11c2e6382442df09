// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

namespace sf {

/// A place at which tests can kill the daemon or hold it up: after `step` of `operation`. Does
/// nothing in sf-node. sf-node-crashable, which only tests run, links armed_test_point.cc instead.
void TestPoint(std::string_view operation, std::string_view step);

/// Marks a moment after a commit or a read, at which other threads and nodes may overtake the
/// caller. Tests delay it at random. Does nothing in sf-node.
void RacePoint();

/// Returns whether a test wants the next hint to be lost. It is always false in sf-node.
bool TestDropsHint();

/// Returns the factor by which a test shortens waits of minutes. It is always 1 in sf-node.
int TestSpeedup();

/// Returns the time that a test gives the database, in seconds since the epoch. It is always unset
/// in sf-node.
std::optional<double> TestTime();

}  // namespace sf
