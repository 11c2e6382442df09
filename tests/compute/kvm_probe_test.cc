// SPDX-License-Identifier: Apache-2.0
#include "compute/kvm_probe.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/catch.h"
#include "tests/waiting.h"

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

/// A shell script in place of sf-node.
class Program {
 public:
  explicit Program(const std::string& script) {
    REQUIRE(mkdtemp(folder_.data()) != nullptr);
    std::ofstream(path()) << "#!/bin/sh\n" << script << "\n";
    fs::permissions(path(), fs::perms::owner_all);
  }
  ~Program() { fs::remove_all(folder_); }
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  fs::path path() const { return fs::path(folder_) / "sf-node"; }

 private:
  std::string folder_ = (fs::temp_directory_path() / "sf-probe-XXXXXX").string();
};

}  // namespace

TEST_CASE("KvmUsable: a successful probe proves that KVM works") {
  CHECK(sf::compute::KvmUsable(Program("test $1 = probe-kvm").path(), sf::test::kDeadline));
}

TEST_CASE("KvmUsable: the error has the reason that the probe printed") {
  const auto usable =
      sf::compute::KvmUsable(Program("echo no such device; exit 1").path(), sf::test::kDeadline);
  REQUIRE_FALSE(usable);
  CHECK_THAT(usable.error().message, Contains("KVM cannot run a guest: no such device"));
}

TEST_CASE("KvmUsable: a probe that is killed or cannot be started is a failure") {
  CHECK_FALSE(sf::compute::KvmUsable(Program("kill -9 $$").path(), sf::test::kDeadline));
  CHECK_FALSE(sf::compute::KvmUsable("/nonexistent", sf::test::kDeadline));
}

TEST_CASE("KvmUsable: a probe that hangs is killed at its deadline") {
  const auto usable = sf::compute::KvmUsable(Program("exec sleep 1000").path(), 50ms);
  REQUIRE_FALSE(usable);
  CHECK(usable.error().code == sf::Code::kTimeout);
}

TEST_CASE("Accelerator: a probe that was too slow is repeated before a guest starts") {
  const Program slow("test -e $0.quick || exec sleep 1000");
  sf::compute::Accelerator accelerator(slow.path(), 1ms);
  CHECK(accelerator.type() == sf::compute::VirtType::kQemu);
  std::ofstream(slow.path().string() + ".quick").close();
  CHECK(accelerator.Choose() == sf::compute::VirtType::kKvm);
}
