// SPDX-License-Identifier: Apache-2.0
#include "images/upload_files.h"

#include <filesystem>

#include "images/digest.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::images {
namespace {

struct UploadScene {
  test::TestDirectory directory;
  BlobFiles blobs{directory / "blobs"};
  UploadFiles uploads;
  int asked_for_room = 0;

  explicit UploadScene(UploadLimits limits = {.max_bytes = 1000})
      : uploads(directory / "blobs/uploads", limits,
                [this](const std::string&, std::uint64_t) { ++asked_for_room; }) {
    REQUIRE(blobs.Recover());
    REQUIRE(uploads.Recover());
  }
  Result<std::uint64_t> Add(const std::string& bytes, std::optional<std::uint64_t> at = {}) {
    return uploads.Append("u", at, [&](const UploadFiles::Sink& sink) { return sink(bytes); });
  }
};

TEST_CASE("UploadFiles: the pieces become one blob") {
  UploadScene scene;
  REQUIRE(scene.uploads.Begin("u"));
  CHECK(scene.Add("one ").value() == 4);
  CHECK(scene.Add("two ", 4).value() == 8);
  CHECK(scene.Add("late", 4).error().code == Code::kConflict);
  CHECK(scene.Add("").value() == 8);
  const bool cut = GENERATE(false, true);
  if (cut) {  // Then it is read again to digest it.
    CHECK(scene.uploads.Truncate("u", 9).error().code == Code::kInvalid);
    REQUIRE(scene.uploads.Truncate("u", 4));
    CHECK(scene.Add("two ").value() == 8);
  }
  const BlobFile blob = scene.uploads.Finish("u", scene.blobs).value();
  CHECK(blob.digests.sha256 == Sha256("one two "));
  CHECK(test::ReadFile(blob.path) == "one two ");
  // It can be published again, but not changed.
  CHECK(scene.uploads.Finish("u", scene.blobs).value().digests.sha256 == blob.digests.sha256);
  CHECK(scene.Add("more").error().code == Code::kConflict);
  CHECK(scene.uploads.Truncate("u", 0).error().code == Code::kConflict);
  REQUIRE(scene.uploads.Remove("u"));
  CHECK(scene.uploads.Idle().empty());
  CHECK(test::ReadFile(blob.path) == "one two ");
}

TEST_CASE("UploadFiles: after a failure to make a blob, an upload takes more data") {
  UploadScene scene;
  REQUIRE(scene.uploads.Begin("u"));
  REQUIRE(scene.Add("one "));
  const std::filesystem::path incoming = scene.directory / "blobs/incoming";
  std::filesystem::remove_all(incoming);
  REQUIRE_FALSE(scene.uploads.Finish("u", scene.blobs));
  std::filesystem::create_directory(incoming);
  CHECK(scene.Add("two").value() == 7);
  CHECK(scene.uploads.Finish("u", scene.blobs).value().digests.sha256 == Sha256("one two"));
}

TEST_CASE("UploadFiles: a piece that fails is removed completely") {
  UploadScene scene;
  REQUIRE(scene.uploads.Begin("u"));
  REQUIRE(scene.Add("kept"));
  CHECK(scene.Add(std::string(1000, 'x')).error().code == Code::kTooLarge);
  const auto broken = scene.uploads.Append("u", {}, [](const auto& sink) -> Result<void> {
    TRY(sink("half"));
    return Fail(Code::kUnavailable, "the client has gone");
  });
  CHECK(broken.error().code == Code::kUnavailable);
  CHECK(scene.Add(" too").value() == 8);
  const auto blob = scene.uploads.Finish("u", scene.blobs).value();
  CHECK(test::ReadFile(blob.path) == "kept too");
  CHECK(blob.digests.sha256 == Sha256("kept too"));
}

TEST_CASE("UploadFiles: while one request writes to an upload, others are refused") {
  UploadScene scene;
  REQUIRE(scene.uploads.Begin("u"));
  const auto done = scene.uploads.Append("u", {}, [&](const auto& sink) -> Result<void> {
    CHECK(scene.Add("other").error().code == Code::kConflict);
    CHECK(scene.uploads.Finish("u", scene.blobs).error().code == Code::kConflict);
    return sink("mine");
  });
  CHECK(done.value() == 4);
}

TEST_CASE("UploadFiles: uploads may not use the disk space that must stay free") {
  UploadScene scene({.max_bytes = 1000, .kept_free = [] { return std::uint64_t{1} << 60; }});
  CHECK(scene.uploads.Begin("u").error().code == Code::kNoCapacity);
  CHECK(scene.asked_for_room == 1);
  CHECK(scene.uploads.Idle().empty());
}

}  // namespace
}  // namespace sf::images
