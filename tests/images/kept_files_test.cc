// SPDX-License-Identifier: Apache-2.0
#include "images/kept_files.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::images {
namespace {

TEST_CASE("KeptFiles: disks count with their images while they are kept") {
  const std::string uuid = "11111111-1111-4111-8111-111111111111";
  const test::TestDirectory storage;
  const auto home = storage / "instances" / uuid;
  const auto image = storage / "image.qcow2";
  REQUIRE(MakeFolder(home, Readable::kByAll));
  REQUIRE(WriteOverlay(image, 1 << 20, std::nullopt));
  REQUIRE(WriteOverlay(home / "disk0.qcow2", 1 << 20, image));
  const KeptFiles kept(storage.path());
  CHECK(kept.Total().bytes == 0);

  REQUIRE(kept.Add(home, uuid));
  CHECK(kept.List() == std::set{uuid});
  const KeptFiles::Contents first = kept.Total();
  CHECK(first.bytes > 0);
  CHECK(first.images == std::set{image});

  REQUIRE(kept.MoveOut(uuid, home));
  test::WriteFile(home / "console.log", std::string(1 << 20, 'x'));
  REQUIRE(kept.Add(home, uuid));
  CHECK(kept.Total().bytes > first.bytes);

  REQUIRE(kept.Remove(uuid));
  CHECK(kept.Total().images.empty());
  CHECK(test::FilesBelow(storage / "kept").empty());
}

}  // namespace
}  // namespace sf::images
