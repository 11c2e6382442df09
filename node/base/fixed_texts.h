// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// Programs that we cannot change match these texts, so they keep their wording. Any other message
// may be reworded: give a program a reason or a field to read.
namespace sf {

// The clients of the original match these.

/// Each 404 contains it.
inline constexpr std::string_view kNotFoundText = "not found";
/// `agent_state` begins with it if the agent accepts operations.
inline constexpr std::string_view kAgentReady = "ready";

// Nodes and sf write and read these in rows, streams and files that have no other field.

/// An `error_message` with this beginning is no failure: the node keeps trying, and then clears it.
inline constexpr std::string_view kNoProgressOnNode = "no progress on node ";
/// After a disaster recovery, an `error_message` begins with this, the name of a node and a colon.
inline constexpr std::string_view kDisksLostWithNode = "its disks were lost with node ";
/// A stream to a guest ends with this text.
inline constexpr std::string_view kNoWayToLan =
    "the network node has neither the LAN's bridge nor a route to it";
/// The text of kReplicaProblem while the replica is desynced.
inline constexpr const char* kDesyncedProblem =
    "the database is desynced, because its disk is slow";
/// It begins like this while the replica cannot start without another one.
inline constexpr const char* kWaitsForOthers = "the database waits: it has change ";

}  // namespace sf
