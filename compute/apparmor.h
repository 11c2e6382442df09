// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

namespace sf::compute {

/// Deletes the AppArmor profile that libvirt has written for a domain, and keeps for ever. Call it
/// only when the domain is gone. Skips a file that cannot be deleted.
void RemoveAppArmorProfile(const std::string& domain_uuid,
                           const std::filesystem::path& profiles = "/etc/apparmor.d/libvirt");

/// Returns the XML of a NIC that the running domain `domain_xml` may get. Under AppArmor, libvirt
/// permits vhost-net only if a NIC used it at the start. Otherwise QEMU itself has to move the
/// frames of the new NIC, until the next start.
std::string WithPermittedDriver(std::string nic_xml, const std::string& domain_xml);

}  // namespace sf::compute
