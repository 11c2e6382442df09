// SPDX-License-Identifier: Apache-2.0
#include "compute/domain_logs.h"

#include <chrono>
#include <map>

#include "compute/domain_spec.h"
#include "node/base/uuid.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::compute {
namespace {

TEST_CASE("SweepDomainLogs: only the old logs of this cluster's deleted instances go") {
  const test::TestDirectory logs;
  const InstanceId live(MakeUuid()), deleted(MakeUuid());
  const std::string qemu = "libvirt/qemu/";
  const std::map<std::string, bool> stays = {
      {qemu + DomainName("ours", live) + ".log", true},
      {qemu + DomainName("theirs", deleted) + ".log", true},
      {qemu + "sf-ours-by-hand.log", true},
      {qemu + DomainName("ours", deleted) + ".log", false},
      {qemu + DomainName("ours", deleted) + ".log.0", false},
      {"swtpm/" + qemu + DomainName("ours", deleted) + "-swtpm.log", false}};
  for (const auto& file : stays) {
    std::filesystem::create_directories((logs / file.first).parent_path());
    test::WriteFile(logs / file.first, "a line");
  }
  const auto exists = [&](const InstanceId& id) { return id == live; };
  SweepDomainLogs("ours", exists, logs.path());
  REQUIRE(test::FilesBelow(logs.path()).size() == stays.size());

  const auto earlier = std::filesystem::file_time_type::clock::now() - std::chrono::hours(2);
  for (const auto& file : stays) std::filesystem::last_write_time(logs / file.first, earlier);
  SweepDomainLogs("ours", exists, logs.path());
  for (const auto& file : stays) {
    INFO(file.first);
    CHECK(std::filesystem::exists(logs / file.first) == file.second);
  }
}

}  // namespace
}  // namespace sf::compute
