// SPDX-License-Identifier: Apache-2.0
// `sf-node encrypt` encrypts the traffic between nodes.
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"
#include "node/store/store.h"

namespace sf {

/// Switches a running cluster. The mesh goes through the stages of net::Encryption, and all nodes
/// reach each stage before the next begins. It is safe to repeat.
Result<void> Encrypt(const Invocation& invocation);

/// Encrypts the mesh of a cluster without nodes if this host can, and otherwise prints why it
/// cannot.
Result<void> EncryptNewMesh(const Config& config, store::Store& store);

}  // namespace sf
