// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "node/cli/files/unpack.h"
#include "node/cli/verbs/ssh.h"

// Folders travel to and from a guest as tar archives.
namespace sf::cli {

/// Returns a script that runs `script` if the guest has tar. CheckHasTar() takes its exit status.
/// It has the functions `pack FILE...`, and `unpack`, which keeps modes and ends its shell.
std::string WithTar(const std::string& script);
Result<void> CheckHasTar(int status);

/// Copies the content of `folder` with its exact modes into the new folder that the script `enter`
/// changes to. Returns what was sent. Only the files at or below `digested` have digests there.
Result<FileTree> SendFolder(SshSession& ssh, const std::string& folder, const std::string& enter,
                            const std::vector<std::filesystem::path>& digested);

/// Unpacks the archive that `script` writes with `pack`. Returns kNotFound if it writes nothing.
Result<void> Receive(SshSession& ssh, const std::string& script, const Arrival& arrival);

}  // namespace sf::cli
