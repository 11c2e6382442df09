// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/commands/database/reserve.h"
#include "node/daemon/disk_probe.h"

namespace sf {

/// This file makes the copy begin a new history at its next start, although others may have later
/// changes.
inline constexpr const char* kBeginAnyway = "/run/sf-database/begin";
/// This file has one byte for each attempt to join the others since the last success.
inline constexpr const char* kJoinAttempts = "/run/sf-database/attempts";
Result<void> NoteJoinAttempt();

/// Puts a problem of this replica into the log and the status. An empty text ends it.
void ReportProblem(const std::string& problem);

/// Returns the value of "`name``separator`value" in the lines of `text`, or an empty text if there
/// is none.
std::string ValueOf(const std::string& text, const std::string& name, char separator);

/// Describes the copy of the database on this host, as the user of its service sees it.
struct LocalCopy {
  static Result<LocalCopy> Read();

  /// Returns all hosts with a copy, in the order in which nodes use them. The daemon keeps that
  /// list.
  std::vector<std::string> Hosts() const;
  std::vector<std::string> Others() const;
  bool IsListed() const;
  /// Returns whether this host is no longer in the list, and the cluster goes on without it.
  bool IsReplaced() const;
  /// Fails if the disk is full or unwritable, or would be full with `extra_bytes` more.
  Result<void> CheckDisk(std::uint64_t extra_bytes = 0) const;
  /// Like CheckDisk(), but the space of a released reserve does not count as free. So a release
  /// does not end the shortage.
  Result<void> CheckSpace() const;
  /// Returns the bytes that a full transfer needs.
  std::uint64_t SpaceToRejoin() const;
  DiskReserve reserve() const { return DiskReserve(folder); }
  /// A full transfer leaves out hidden files.
  DiskProbe NewProbe() const { return DiskProbe(folder, ".disk_probe"); }
  /// Returns the copy's votes in Galera. The first host has more, so that it can go on alone if
  /// there are two hosts.
  int Weight() const;
  static constexpr int kWeightOfFirst = 3, kWeightOfOthers = 2;

  std::filesystem::path StatePath() const { return folder / "grastate.dat"; }
  /// See DatabasePosition::ended. A whole copy brings this file to other hosts.
  std::filesystem::path EndedPath() const { return folder / "ended_histories"; }

  std::filesystem::path folder;
  std::string ip;
  bool has_galera = false;
};

/// Runs a statement on the copy, as root or the user of its service. Returns rows with tabs.
Result<std::string> AskLocalCopy(const std::string& statement,
                                 std::chrono::seconds deadline = std::chrono::seconds(30));

}  // namespace sf
