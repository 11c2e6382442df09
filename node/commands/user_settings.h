// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/options/config.h"
#include "node/store/access/machine_keys.h"
#include "node/store/store.h"

namespace sf {

/// The URL at which other machines reach the API of this node.
std::string ApiUrl(const Config& config);

/// Gives the user who called sudo a key of the namespace `system`, and writes ~/.shakenfist, so
/// that `sf` works at once. An existing file is not changed. Returns what to tell the user.
Result<std::string> WriteUserSettings(const Config& config, store::Store& store);

/// Returns the node on which such a key gets this name, or an empty name. If several of `nodes`
/// fit, as "web-1" and "1" do, the longest counts.
NodeId NodeOfKey(const std::string& key_name, const std::vector<NodeId>& nodes);

/// Returns such keys on the machines of deleted nodes. The `unknown` ones are only named like them.
Result<store::MachineKeys> KeysOfDeletedMachines(store::Store& store);
/// Deletes them, and prints each.
Result<void> RevokeMachineKeys(store::Store& store, const store::MachineKeys& keys);

/// Removes that file, if it is for this node.
void RemoveUserSettings(const Config& config);

/// Replaces this node's former address in the caller's settings for sf.
Result<void> MoveUserSettings(const Config& config, const std::string& old_ip);

}  // namespace sf
