// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "compute/domain_spec.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::compute {

/// Renders `spec` for libvirt with the template domain.xml. kConflict names the lines that an
/// operator's copy lacks for it.
Result<std::string> DomainXml(const DomainSpec& spec, const Templates& templates);

/// The part of such a text that describes the NIC with this MAC address. kInvalid if there is none.
Result<std::string> InterfaceXml(const std::string& domain_xml, const std::string& mac);

/// Gives the NICs the PCI addresses that they have in libvirt's text `before`. Guests name NICs by
/// them, and libvirt would give another one to a NIC that was plugged in later.
std::string WithNicsAsIn(std::string domain_xml, const std::string& before);

/// A disk of a domain, by its device name, and the file for its copy.
struct DiskCopy {
  std::string device;
  std::string path;
};

/// Describes a copy of all `disks` at the same moment for libvirt, with the template backup.xml.
/// With `since`, the copies have only what was written after the checkpoint of that name.
Result<std::string> CopyXml(const std::vector<DiskCopy>& disks, const Templates& templates,
                            const std::string& since = "");
/// Describes a checkpoint of `disks`. QEMU then notes their writes in bitmaps of the same name.
std::string CheckpointXml(const std::vector<DiskCopy>& disks, const std::string& name);

/// The lines that an operator's domain.xml lacks for PCI devices; empty if it lacks none.
std::string LackForDevices(const Templates& templates);
/// The same for Windows.
std::string LackForWindows(const Templates& templates);

/// Checks that all sections of an operator's domain.xml and backup.xml use only existing names,
/// and that domain.xml can describe a guest of this architecture.
Result<void> CheckDomainTemplate(const Templates& templates, Architecture architecture);

/// Whether the serial console of this domain listens on TCP.
bool HasConsolePort(const std::string& domain_xml);
/// Whether the operator's copy of the template ignores DomainSpec::console_socket.
bool AlwaysOpensConsolePort(const Templates& templates, Architecture architecture);

}  // namespace sf::compute
