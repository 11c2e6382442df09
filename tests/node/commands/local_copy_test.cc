// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/local_copy.h"

#include <fstream>

#include "node/cluster/database_hosts.h"
#include "node/cluster/storage_id.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

TEST_CASE("LocalCopy: it is replaced if its node was deleted, even if no other replica answers") {
  const test::TestDirectory directory;
  const LocalCopy copy{directory / "database", "127.0.0.2", /*has_galera=*/true};
  const std::filesystem::path storage = copy.folder.parent_path();
  std::ofstream(DatabaseHostsPath(storage)) << "127.0.99.1";
  REQUIRE_FALSE(copy.IsListed());
  CHECK_FALSE(copy.IsReplaced());

  std::ofstream(storage / kRefusalFile) << "deleted";
  CHECK(copy.IsReplaced());
  std::ofstream(DatabaseHostsPath(storage)) << "127.0.0.2";
  CHECK_FALSE(copy.IsReplaced());
}

}  // namespace
}  // namespace sf
