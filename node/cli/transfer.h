// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "node/cli/ssh.h"
#include "node/cli/unpack.h"

// Folders travel to and from a guest as tar archives.
namespace sf::cli {

/// Copies the content of `folder` into the guest's folder that the script `enter` changes to.
Result<void> SendFolder(SshSession& ssh, const std::filesystem::path& folder,
                        const std::string& enter);

/// Unpacks the archive that the script `pack` writes. Returns kNotFound if it writes nothing.
Result<void> Receive(SshSession& ssh, const std::string& pack, const Arrival& arrival);

}  // namespace sf::cli
