// SPDX-License-Identifier: Apache-2.0
#include "compute/zfs.h"

#include <string>
#include <vector>

#include "compute/xml_document.h"
#include "tests/catch.h"

namespace sf::compute {
namespace {

TEST_CASE("WithoutDirectIoOnZfs: changes only the disks on ZFS, and keeps their flushes") {
  const auto disk = [](const std::string& cache, const std::string& source) {
    return "<disk><driver cache='" + cache + "' io='native'/><source " + source + "/></disk>";
  };
  const std::string xml = "<domain><devices>" + disk("none", "dev='/dev/sdb'") +
                          disk("none", "file='/tank/a'") + disk("none", "file='/srv/b'") +
                          disk("directsync", "file='/tank/c'") + "</devices></domain>";
  const XmlDocument domain(WithoutDirectIoOnZfs(
      xml, [](const std::filesystem::path& path) { return path.parent_path() == "/tank"; }));
  using Texts = std::vector<std::string>;
  CHECK(domain.Values("//driver/@cache") == Texts{"none", "writeback", "none", "writethrough"});
  CHECK(domain.Values("//driver/@io") == Texts{"native", "threads", "native", "threads"});
}

TEST_CASE("IsOnZfs: is false for other file systems, and for a missing file") {
  CHECK_FALSE(IsOnZfs("/proc"));
  CHECK_FALSE(IsOnZfs("/proc/missing"));
}

}  // namespace
}  // namespace sf::compute
