// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <tuple>

#include "node/model/instance.h"
#include "node/model/interface.h"

// A clone copies some fields of its source. A test fails until each field is in exactly one list.
namespace sf::control {

inline constexpr std::tuple kClonedOfSpec = {
    &InstanceSpec::name_space,      &InstanceSpec::cpus,
    &InstanceSpec::memory_mb,       &InstanceSpec::devices,
    &InstanceSpec::video,           &InstanceSpec::disks,
    &InstanceSpec::image_names,     &InstanceSpec::spare_disk_gb,
    &InstanceSpec::architecture,    &InstanceSpec::new_devices,
    &InstanceSpec::windows,         &InstanceSpec::hyperv,
    &InstanceSpec::has_hyperv,      &InstanceSpec::uefi,
    &InstanceSpec::secure_boot,     &InstanceSpec::nvram_template,
    &InstanceSpec::config_drive,    &InstanceSpec::side_channels,
    &InstanceSpec::agent,           &InstanceSpec::has_agent,
    &InstanceSpec::ssh_key,         &InstanceSpec::detects_firmware,
    &InstanceSpec::has_saved_image, &InstanceSpec::password_hash};

inline constexpr std::tuple kNotClonedOfSpec = {
    &InstanceSpec::user_data,   // cloud-init would run it again.
    &InstanceSpec::interfaces,  // Each is copied by kClonedOfInterface.
    &InstanceSpec::nvram_blob,  // The snapshot has the variables.
    // A TPM has the secrets of one machine.
    &InstanceSpec::tpm_template, &InstanceSpec::tpm_blob,
    // The clone has its own request.
    &InstanceSpec::name, &InstanceSpec::lifetime_s, &InstanceSpec::placed_on, &InstanceSpec::ports,
    // MakeInstance() derives the history.
    &InstanceSpec::replaces, &InstanceSpec::lineage, &InstanceSpec::guest_id,
    &InstanceSpec::restored, &InstanceSpec::keeps_old_disks, &InstanceSpec::created_stopped,
    &InstanceSpec::user_data_of, &InstanceSpec::former_uuids};

inline constexpr std::tuple kClonedOfInterface = {
    &InterfaceSpec::network_name, &InterfaceSpec::network, &InterfaceSpec::with_address,
    &InterfaceSpec::model};

/// The source still has these addresses and ports.
inline constexpr std::tuple kNotClonedOfInterface = {
    &InterfaceSpec::address,    &InterfaceSpec::mac,       &InterfaceSpec::floating,
    &InterfaceSpec::open_ports, &InterfaceSpec::published, &InterfaceSpec::floating_from};

}  // namespace sf::control
