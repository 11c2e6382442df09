// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/run/environment.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

/// sf ends with this status, in place of that of a guest's command, if it has failed itself.
inline constexpr int kJobFailed = 125;

/// A command for a fresh machine, with its files and variables.
struct Job {
  Arguments given;
  std::string name;  ///< Of the machine.
  bool keep = false;
  std::chrono::seconds silence = std::chrono::minutes(10);
  std::optional<std::chrono::seconds> wait = {};
  std::vector<std::filesystem::path> out = {};
  Variables variables = {};
  bool digests_all = false;  ///< JobEnd::sent has the digest of every file.
};

struct JobEnd {
  int status = 0;            ///< This is the exit status of the command.
  bool took_signal = false;  ///< The command got the signal of sf, and chose another status.
  FileTree sent = {};        ///< These are the files of --in, as the guest got them.
};

/// The image, the command and the flags of a job. None of them has a field.
std::vector<Parameter> JobParameters();

/// Checks all that can be checked before a machine is made. A machine without a name gets `prefix`
/// and some digits.
Result<Job> ReadJob(const Arguments& given, const std::string& prefix);

/// Runs before the files are copied in.
using PrepareJob = std::function<Result<void>(SshSession&)>;

/// Copies the files in, runs the command, and copies the results out, also after a failure or a
/// signal. The command reads `input`. After kUnauthorized nothing has happened.
Result<JobEnd> RunJob(SshSession& ssh, const Job& job, int input, const PrepareJob& prepare);

}  // namespace sf::cli
