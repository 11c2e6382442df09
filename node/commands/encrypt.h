// SPDX-License-Identifier: Apache-2.0
// `sf-node encrypt` encrypts the traffic between nodes.
#pragma once

#include "node/base/result.h"
#include "node/options/command.h"
#include "node/store/store.h"

namespace sf {

/// Switches a running cluster. The mesh goes through the stages of net::Encryption, and all nodes
/// reach each stage before the next begins. It is safe to repeat.
Command EncryptCommand();

CommandParameter PlainMeshFlag(bool& allow_plain_mesh);

/// Fails if this host cannot configure WireGuard. The message names the flag that accepts that.
Result<void> CheckCanEncryptMesh(const Config& config);

/// Encrypts the mesh of a cluster without nodes. If this host cannot, it fails, or with
/// `allow_plain` prints why.
Result<void> EncryptNewMesh(const Config& config, store::Store& store, bool allow_plain);

/// Gives a cluster that is set up by hand HTTPS and an encrypted mesh, as `setup` does. It does
/// nothing once the cluster has a node or an administrator's key.
Result<void> EncryptNewCluster(const Config& config, store::Store& store, bool allow_plain_mesh);

}  // namespace sf
