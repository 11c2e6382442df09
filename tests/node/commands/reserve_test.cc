// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/reserve.h"

#include "compute/capacity.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

TEST_CASE("DiskReserve: takes space only if enough remains, and gives it back") {
  const test::TestDirectory storage;
  const DiskReserve reserve(storage / "database");
  const auto allocated = [&] { return compute::AllocatedBytes(storage.path()).value(); };
  REQUIRE(reserve.Prepare());
  CHECK(test::FilesBelow(storage.path()).empty());  // The disk may not be mounted yet.

  std::filesystem::create_directory(storage / "database");
  REQUIRE(reserve.Prepare());
  reserve.Hold(std::uint64_t{1} << 60);
  CHECK_FALSE(reserve.IsHeld());
  reserve.Hold(0);
  REQUIRE(reserve.Prepare());
  CHECK(reserve.IsHeld());
  CHECK(allocated() >= DiskReserve::kBytes);
  reserve.Release();
  CHECK_FALSE(reserve.IsHeld());
  CHECK(allocated() < 1 << 20);
}

}  // namespace
}  // namespace sf
