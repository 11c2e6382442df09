// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/storage_lock.h"

#include <unistd.h>

#include <filesystem>
#include <optional>

#include "tests/catch.h"

namespace sf {

TEST_CASE("StorageLock: a second daemon is refused as long as the first one runs") {
  const auto folder =
      std::filesystem::temp_directory_path() / ("sf-lock-" + std::to_string(getpid()));
  std::filesystem::create_directories(folder);
  std::optional<StorageLock> first = StorageLock::Take(folder).value();
  const auto second = StorageLock::Take(folder);
  REQUIRE_FALSE(second);
  CHECK(second.error().code == Code::kConflict);
  CHECK_THAT(second.error().message,
             Catch::Contains("another sf-node is using " + folder.string()));
  first.reset();
  CHECK(StorageLock::Take(folder));
  std::filesystem::remove_all(folder);
}

TEST_CASE("StorageLock: the error for a missing folder names it") {
  const auto lock = StorageLock::Take("/nonexistent-sf");
  REQUIRE_FALSE(lock);
  CHECK_THAT(lock.error().message, Catch::Contains("/nonexistent-sf/lock"));
}

}  // namespace sf
