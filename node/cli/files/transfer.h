// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "node/cli/files/unpack.h"
#include "node/cli/run/spare_session.h"
#include "node/cli/ssh/ssh_session.h"

// Folders travel to and from a guest as tar archives.
namespace sf::cli {

/// Takes the exit status of a script that uses node/cli/scripts/tar.sh.
Result<void> CheckHasTar(int status);

/// Sends the content of a directory, or one file, with the exact modes to `script`, which calls
/// `unpack`. Returns what was sent. Only the files at or below `digested` have digests there.
Result<FileTree> SendFiles(SshSession& ssh, const std::string& source, const std::string& script,
                           const std::vector<std::filesystem::path>& digested);
/// Returns what SendFiles() would send, with all digests.
Result<FileTree> ReadFilesToSend(const std::string& source);

/// Unpacks the archive that `script` writes with `print_roots` and `pack`. Returns kNotFound if it
/// writes nothing. The script runs in `spare`, if that is open.
Result<void> Receive(SshSession& ssh, const std::string& script, const Arrival& arrival,
                     SpareSession* spare = nullptr);

}  // namespace sf::cli
