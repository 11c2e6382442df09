// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "compute/instance_files.h"
#include "node/base/id.h"
#include "node/base/result.h"

// libvirt keeps the state of a TPM in a folder of its own, and deletes it with the domain. Disks
// may outlive their domain, and an encrypted one is lost without its TPM. So the state moves to
// them.
namespace sf::compute {

/// Whether the programs are installed with which libvirt emulates a TPM.
bool HasTpmEmulator();

/// Whether libvirt has the state of a TPM for this instance.
bool HasTpmState(const InstanceId& id);
/// Copies that state to the instance's disks. Its domain must be off.
Result<void> KeepTpmState(const InstanceId& id, const InstanceFiles& files);
/// Gives a state that lies with the disks back to libvirt, unless that has one.
Result<void> RestoreTpmState(const InstanceId& id, const InstanceFiles& files);

}  // namespace sf::compute
