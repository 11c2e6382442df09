// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// `sf-node rotate-secrets`. Each secret gets a fresh spare, then the two change places, and then
/// the spare is dropped. A step begins only when every node has reported the one before, and nodes
/// that are one step apart accept each other. So the cluster works wherever the command ends.
///
/// A repeat begins anew, because a machine that was deleted meanwhile knows the earlier spares.
Command RotateSecretsCommand();

Command RotateClusterKeyCommand();

}  // namespace sf
