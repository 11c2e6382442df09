// SPDX-License-Identifier: Apache-2.0
#include "compute/cpu_shares.h"

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::compute {
namespace {

int SharesOnHostWith(const std::string& cgroups, int cpus) {
  const test::TestDirectory process;
  test::WriteFile(process / "cgroup", cgroups);
  return CpuSharesFor(cpus, process / "cgroup");
}

TEST_CASE("CpuSharesFor: each CPU weighs 100 with cgroup v2, up to the kernel's maximum") {
  const auto* cgroups = GENERATE("0::/shakenfist.slice/sf-node.service\n",
                                 "2:cpuset:/\n1:cpuacct,net_cls:/a:cpu:b\n0::/,cpu,\n", "");
  CHECK(SharesOnHostWith(cgroups, 1) == 0);
  CHECK(SharesOnHostWith(cgroups, 4) == 400);
  CHECK(SharesOnHostWith(cgroups, 128) == 10000);
}

TEST_CASE("CpuSharesFor: each CPU weighs 1024 if cgroup v1 has the controller") {
  const auto* cgroups = GENERATE("3:cpuset:/\n2:cpu,cpuacct:/\n0::/\n", "1:cpu:/");
  CHECK(SharesOnHostWith(cgroups, 1) == 0);
  CHECK(SharesOnHostWith(cgroups, 4) == 4096);
  CHECK(SharesOnHostWith(cgroups, 300) == 262144);
}

TEST_CASE("WithoutCpuShares: keeps an operator's other tuning") {
  const std::string xml =
      "<domain><cputune><shares>400</shares><period>1000</period></cputune></domain>";
  CHECK(CpuSharesIn(xml) == 400);
  CHECK(WithoutCpuShares(xml) == "<domain><cputune><period>1000</period></cputune></domain>");
  CHECK(CpuSharesIn(WithoutCpuShares(xml)) == 0);
}

}  // namespace
}  // namespace sf::compute
