// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/verbs/ssh.h"

namespace sf::cli {

/// Copies the local file or folder `source` to the path that the script `choose` assigns to $to.
/// That path has a slash, but does not end with one.
///
/// All arrives under hidden names in the folders that it is meant for, so it has their file systems
/// and their groups. The guest renames it after the last byte, and otherwise deletes it.
Result<void> CopyToGuest(SshSession& ssh, const std::string& source, const std::string& choose);

}  // namespace sf::cli
