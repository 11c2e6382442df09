// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>

// A guest may change a page while direct I/O writes it. Since version 2.3, ZFS then fails the
// write.
namespace sf::compute {

bool IsOnZfs(const std::filesystem::path& path);

/// Returns the XML of a domain in which the disks on ZFS use the host's cache instead of direct
/// I/O. A guest's flush still reaches the disk.
std::string WithoutDirectIoOnZfs(
    std::string xml, const std::function<bool(const std::filesystem::path&)>& is_on_zfs = IsOnZfs);

}  // namespace sf::compute
