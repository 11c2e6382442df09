// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// The limits of a child process. If it exceeds one, it is killed.
struct ChildLimits {
  std::chrono::seconds deadline{600};
  std::uint64_t address_space = std::uint64_t{1} << 30;
  std::size_t output = 1 << 20;
  int highest_good_status = 0;  ///< a higher exit status is a failure
  /// For a program that reads untrusted data. It gets these descriptors as 3, 4 and so on. It runs
  /// as nobody, and if the kernel has Landlock, it can open only these files and the system's
  /// programs.
  std::vector<int> only_files = {};
  std::uint64_t file_bytes = 0;  ///< of each file that it writes; 0: any
};

/// Runs `command` to its end and returns its standard output. There is no shell, and
/// PATH and environment are fixed. A failure contains the end of its standard error. The child has
/// always ended when this returns. `input` must fit into a pipe, which can have 1 MiB.
/// Thread: worker (blocks); any number at once.
Result<std::string> RunChild(const std::vector<std::string>& command, const ChildLimits& limits,
                             const std::stop_token& stop = {}, std::string_view input = {});

/// Runs `command` like RunChild(), with these NAME=value in addition to the fixed environment.
/// Returns what a terminal would show: standard output and standard error, even if the command
/// fails or exceeds a limit. The last line then says so, in brackets.
std::string TranscribeChild(const std::vector<std::string>& command, const ChildLimits& limits,
                            const std::vector<std::string>& variables = {});

}  // namespace sf
