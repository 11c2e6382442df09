// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "compute/instance_files.h"
#include "node/base/id.h"
#include "node/base/result.h"

// libvirt keeps the state of a TPM in a folder of its own, and deletes it with the domain. Disks
// may outlive their domain, and an encrypted one is lost without its TPM. So the node moves the
// state to the disks.
namespace sf::compute {

/// Returns whether the programs that libvirt needs to emulate a TPM are installed.
bool HasTpmEmulator();

/// Returns whether libvirt has the state of a TPM for this instance.
bool HasTpmState(const InstanceId& id);
/// Returns the file that has the state now: that of libvirt, or else the one with the disks.
std::filesystem::path TpmStateFile(const InstanceId& id, const InstanceFiles& files);
/// Copies that state to the instance's disks. Its domain must be off.
Result<void> KeepTpmState(const InstanceId& id, const InstanceFiles& files);
/// Moves a state that is stored with the disks back to libvirt, unless libvirt already has one.
Result<void> RestoreTpmState(const InstanceId& id, const InstanceFiles& files);

}  // namespace sf::compute
