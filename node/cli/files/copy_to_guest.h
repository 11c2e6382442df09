// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/files/guest_files.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

/// Copies the local file or folder `source` to a guest.
///
/// All arrives under hidden names in the folders that it is meant for, so it has their file systems
/// and their groups. The guest renames it after the last byte, and otherwise deletes it.
Result<void> CopyToGuest(SshSession& ssh, const std::string& source,
                         const CopyDestination& destination);

}  // namespace sf::cli
