// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

namespace sf::compute {

/// Whether the kernel has room for the native I/O of more guests: fs.aio-max-nr limits it. The
/// answer is yes if `settings` cannot be read.
///
/// Ask before a start. When QEMU ends for lack of room, libvirt does not always report why, and it
/// may take a QEMU that is started right afterwards for the one that has ended.
bool HasRoomForNativeIo(const std::filesystem::path& settings = "/proc/sys/fs");

/// Returns the XML of a domain with threads in place of native I/O.
std::string WithDiskThreads(std::string xml);

}  // namespace sf::compute
