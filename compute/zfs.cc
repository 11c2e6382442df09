// SPDX-License-Identifier: Apache-2.0
#include "compute/zfs.h"

#include <fmt/format.h>
#include <sys/vfs.h>

#include <cstddef>
#include <utility>

#include "compute/xml_document.h"

namespace sf::compute {

bool IsOnZfs(const std::filesystem::path& path) {
  constexpr int kZfsMagic = 0x2fc12fc1;
  struct statfs system = {};
  return ::statfs(path.c_str(), &system) == 0 && system.f_type == kZfsMagic;
}

std::string WithoutDirectIoOnZfs(
    std::string xml, const std::function<bool(const std::filesystem::path&)>& is_on_zfs) {
  XmlDocument domain(std::move(xml));
  const auto files = domain.Values("/domain/devices/disk/source/@file");
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (!is_on_zfs(files[i])) continue;
    const std::string driver = fmt::format("/domain/devices/disk[source/@file][{}]/driver", i + 1);
    domain.SetAttribute(driver + "[@cache='none']", "cache", "writeback");
    domain.SetAttribute(driver + "[@cache='directsync']", "cache", "writethrough");
    // Native I/O works only as direct I/O.
    domain.SetAttribute(driver + "[@io='native']", "io", "threads");
  }
  return domain.Text();
}

}  // namespace sf::compute
