// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/options/command.h"

namespace sf {

Command CheckCommand();

/// One line of `sf-node check`.
struct Finding {
  enum class Verdict { kOk, kNote, kFailed };

  std::string part;
  Verdict verdict = Verdict::kOk;
  std::string text;                        ///< what was seen
  std::string advice;                      ///< what to do about it; empty if it is ok
  std::vector<std::string> commands = {};  ///< that do it, if they need no editing
};

/// Checks everything that the daemon needs on this host. Changes nothing, and every check has a
/// timeout. Works without SQL_URL and without an address.
std::vector<Finding> CheckHost(const Config& config);

/// Starts a test domain, unless the findings of CheckHost() rule that out. sf-upgrade reads its
/// line.
void AddSelfTest(const Config& config, std::vector<Finding>& findings);

/// Logs a warning for each finding that is not ok.
void LogFindings(const std::vector<Finding>& findings);

/// A line for each finding, and one for its advice.
std::string ToLines(const std::vector<Finding>& findings, bool also_ok);
/// The same as a table, with a verdict below it.
std::string ToTable(const std::vector<Finding>& findings);

/// Whether the daemon can run here: notes do not count.
bool AllWell(const std::vector<Finding>& findings);

/// Checks what networks need on this host: links, kernel, packet filters and name servers.
std::vector<Finding> CheckNetwork(const Config& config);

}  // namespace sf
