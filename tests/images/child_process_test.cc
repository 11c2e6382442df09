// SPDX-License-Identifier: Apache-2.0
#include "node/process/child_process.h"

#include <chrono>
#include <stop_token>
#include <thread>
#include <vector>

#include "images/qemu_img.h"
#include "tests/catch.h"
#include "tests/images/test_images.h"

namespace sf::images {
namespace {

using Catch::Matchers::Contains;
using namespace std::chrono_literals;

TEST_CASE("ChildProcess: the output is returned, and a failure has the end of standard error") {
  CHECK(*RunChild({"echo", "a b", "$HOME"}, {}) == "a b $HOME\n");
  const auto failed = RunChild({"sh", "-c", "echo out; echo the reason >&2; exit 3"}, {});
  REQUIRE(!failed);
  CHECK(failed.error().message == "sh failed: the reason");
  const auto missing = RunChild({"sf-no-such-program"}, {});
  REQUIRE(!missing);
  CHECK_THAT(missing.error().message, Contains("sf-no-such-program"));
}

TEST_CASE("ChildProcess: after a timeout, the child has ended") {
  const test::TestDirectory directory;
  const auto late =
      RunChild({"sh", "-c", "(sleep 60; touch $0) & sleep 60; touch $0", directory / "survived"},
               {.deadline = 1s});
  REQUIRE(!late);
  CHECK(late.error().code == Code::kTimeout);
  CHECK_THAT(late.error().message, Contains("timed out after 1 s"));
  CHECK_FALSE(std::filesystem::exists(directory / "survived"));
}

TEST_CASE("ChildProcess: a child that is cancelled at once has ended") {
  const test::TestDirectory directory;
  std::stop_source source;
  source.request_stop();
  const auto stopped =
      RunChild({"sh", "-c", "sleep 60; touch $0", directory / "survived"}, {}, source.get_token());
  REQUIRE(!stopped);
  CHECK_THAT(stopped.error().message, Contains("cancelled"));
  CHECK_FALSE(std::filesystem::exists(directory / "survived"));
}

// As MariaDB does, while it recovers from a power cut.
TEST_CASE("ChildProcess: a child that closes its output has until its deadline") {
  CHECK(RunChild({"sh", "-c", "echo early; exec >&- 2>&-; sleep 1.5"}, {}).value_or("killed") ==
        "early\n");
  const auto late = RunChild({"sh", "-c", "exec >&- 2>&-; sleep 60"}, {.deadline = 1s});
  REQUIRE(!late);
  CHECK(late.error().code == Code::kTimeout);
}

TEST_CASE("ChildProcess: a child that exceeds its output or memory limit is killed") {
  const auto loud = RunChild({"yes"}, {.output = 1000});
  REQUIRE(!loud);
  CHECK(loud.error().code == Code::kTooLarge);
  const auto hungry = RunChild({"dd", "if=/dev/zero", "of=/dev/null", "bs=512M", "count=1"},
                               {.address_space = 64 << 20});
  REQUIRE(!hungry);
  CHECK_THAT(hungry.error().message, Contains("memory"));
}

TEST_CASE("ChildProcess: simultaneous children do not keep each other's pipes open") {
  std::vector<std::thread> threads;
  std::atomic<int> right = 0;
  for (int i = 0; i < 16; ++i) {
    threads.emplace_back([&right, i] {
      const auto output = RunChild({"sh", "-c", "cat; echo $0", std::to_string(i)}, {});
      if (output && *output == std::to_string(i) + "\n") ++right;
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(right == 16);
}

TEST_CASE("QemuImg: a raw disk becomes a qcow2 with the same content, and errors quote qemu-img") {
  const test::TestDirectory directory;
  test::WriteFile(directory / "disk", test::RawDisk(1 << 20));
  REQUIRE(QemuImgConvert(directory / "disk", DiskFormat::kRaw, directory / "image", 60s));
  CHECK(*QemuImgVirtualSize(directory / "image", DiskFormat::kQcow2) == 1 << 20);
  CHECK(RunChild({"qemu-img", "compare", "-f", "raw", "-F", "qcow2", (directory / "disk").string(),
                  (directory / "image").string()},
                 {}));

  const auto wrong = QemuImgVirtualSize(directory / "disk", DiskFormat::kQcow2);
  REQUIRE(!wrong);
  CHECK_THAT(wrong.error().message, Contains("not in qcow2 format"));
  CHECK(!QemuImgVirtualSize("json:{}", DiskFormat::kRaw));
  CHECK(!QemuImgConvert("nbd:localhost:1", DiskFormat::kRaw, directory / "x", 60s));
}

}  // namespace
}  // namespace sf::images
