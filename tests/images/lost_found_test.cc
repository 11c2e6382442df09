// SPDX-License-Identifier: Apache-2.0
#include "images/lost_found.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::images {
namespace {

using namespace std::chrono_literals;

constexpr const char* kUuid = "11111111-1111-4111-8111-111111111111";

struct LostScene {
  LostEntry SetAside() const {
    REQUIRE(MakeFolder(storage / "instances" / kUuid, Readable::kByAll));
    REQUIRE(WriteOverlay(storage / "instances" / kUuid / "disk0.qcow2", 1 << 20, std::nullopt));
    return lost_found.AddInstance(storage / "instances" / kUuid, "a reason").value();
  }

  test::TestDirectory storage;
  LostFound lost_found{storage.path()};
};

TEST_CASE_METHOD(LostScene,
                 "LostFound: an entry stays, even if an earlier release gave it a time") {
  const auto record = storage / "lost-found" / SetAside().id / "lost.json";
  if (GENERATE(false, true)) test::WriteFile(record, R"({"reason":"old","seconds_left":60})");
  REQUIRE(lost_found.Age(std::chrono::days(400)));
  CHECK_FALSE(lost_found.List().at(0).left);
}

TEST_CASE_METHOD(LostScene, "LostFound: an expired instance of 0.7.0 lasts for its uptime") {
  test::WriteFile(lost_found.PathOf(SetAside()) / "lost.json",
                  R"({"reason":"its deadline has passed","uptime_left":87000})");
  REQUIRE(lost_found.Age(24h));
  CHECK(LostFound(storage.path()).List().at(0).left == LostFound::kAgePeriod);
  REQUIRE(lost_found.Age(LostFound::kAgePeriod));
  CHECK(test::FilesBelow(storage.path()).empty());
}

TEST_CASE_METHOD(LostScene, "LostFound: the newest entry of an instance comes last") {
  const LostEntry first = SetAside();
  SetAside();
  REQUIRE(lost_found.Delete(first));
  const LostEntry third = SetAside();
  REQUIRE(lost_found.List().size() == 2);
  CHECK(lost_found.List().back().id == third.id);
  CHECK(third.object == kUuid);
}

TEST_CASE_METHOD(LostScene, "LostFound: a damaged record deletes nothing") {
  test::WriteFile(storage / "lost-found" / SetAside().id / "lost.json", "{");
  CHECK_FALSE(lost_found.List().at(0).left);
}

TEST_CASE_METHOD(LostScene, "LostFound: an undo of 0.7.0 does not age, and is handed over") {
  constexpr const char* kHeir = "22222222-2222-4222-8222-222222222222";
  CHECK(lost_found.HandOver(kUuid, kHeir).error().code == Code::kNotFound);
  test::WriteFile(lost_found.PathOf(SetAside()) / "lost.json", R"({"reason":"a","undo_until":1})");
  REQUIRE(lost_found.Age(200h));
  CHECK(lost_found.List().at(0).is_for_undo);
  for (int attempt = 0; attempt < 2; ++attempt) REQUIRE(lost_found.HandOver(kUuid, kHeir));
  CHECK(lost_found.List().empty());
  CHECK(ListFolder(storage / "instances" / kHeir).size() == 1);
}

TEST_CASE_METHOD(LostScene, "LostFound: an export overwrites nothing") {
  const LostEntry entry = SetAside();
  REQUIRE(lost_found.Export(entry, 0, storage / "file"));
  CHECK_FALSE(HasData(storage / "file").value());
  CHECK(lost_found.Export(entry, 0, storage / "file").error().code == Code::kConflict);
  CHECK(lost_found.Export(entry, 1, storage / "other").error().code == Code::kNotFound);
}

}  // namespace

}  // namespace sf::images
