// SPDX-License-Identifier: Apache-2.0
#include "images/integrity.h"

#include "images/blob_files.h"
#include "images/digest.h"
#include "images/image_index.h"
#include "images/scrub.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::images {
namespace {

struct StoredFiles {
  test::TestDirectory directory;
  BlobFiles blobs{directory / "blobs"};
  ImageIndex index{directory / "images"};

  StoredFiles() {
    REQUIRE(blobs.Recover());
    REQUIRE(index.Load());
  }
  std::filesystem::path AddImage(const std::string& sha256, const std::string& file_sha256) {
    ImageRecord record;
    record.sha256 = sha256;
    record.file_sha256 = file_sha256;
    REQUIRE(index.PutImage(record));
    return index.ImagePath(sha256);
  }
};

void OverwriteFirstByte(const std::filesystem::path& path, const char* byte = "!") {
  REQUIRE(File::OpenForWriting(path).value().WriteAt(0, byte));
}

TEST_CASE("VerifyFile: a damaged file is hidden under all its names, until each is replaced") {
  StoredFiles stored;
  const std::string sha256 = Sha256("data");
  const auto blob = stored.blobs.KeepBytes("data").value().path;
  const auto image = stored.AddImage(sha256, sha256);
  std::filesystem::create_hard_link(blob, image);
  CHECK(FilesToVerify(stored.directory.path()) == std::vector{blob});
  CHECK(VerifyFile(blob).value());

  OverwriteFirstByte(blob);
  CHECK_FALSE(VerifyFile(blob).value());
  CHECK_FALSE(stored.blobs.Find(sha256));
  CHECK_FALSE(stored.index.FindImage(sha256));

  REQUIRE(stored.blobs.KeepBytes("data"));
  CHECK(stored.blobs.Find(sha256));
  CHECK(DamagedFiles(stored.directory.path()) == std::vector{image});
  OverwriteFirstByte(image, "d");
  CHECK(VerifyFile(image).value());
  CHECK(stored.index.FindImage(sha256));
}

TEST_CASE("VerifyFile: a file without a digest is not bad") {
  StoredFiles stored;
  const auto image = stored.AddImage(Sha256("fetched"), "");
  test::WriteFile(image, "converted");
  CHECK(VerifyFile(image).value());
}

TEST_CASE("VerifyFile: a repair during the reading is not marked") {
  StoredFiles stored;
  const auto blob = stored.blobs.KeepBytes("data").value().path;
  OverwriteFirstByte(blob);
  const auto repair = [&](std::uint64_t /*bytes*/) -> Result<void> {
    TRY(stored.blobs.KeepBytes("data"));
    return {};
  };
  CHECK(VerifyFile(blob, repair).value());
}

TEST_CASE("Scrub: it pauses, continues after a restart, and begins again after 30 days") {
  constexpr UnixTime kStart = 2e9, kDay = 86400;
  StoredFiles stored;
  const auto& storage = stored.directory.path();
  for (const char byte : {'a', 'b'}) REQUIRE(stored.blobs.KeepBytes(std::string(2 << 20, byte)));
  const auto files = FilesToVerify(storage);
  std::vector<std::int64_t> pauses_ms;
  const auto stop_in_second_file = [&](std::chrono::milliseconds time) {
    pauses_ms.push_back(time.count());
    return pauses_ms.size() != 2;
  };
  const auto restart_at = [&](UnixTime now) {
    Scrub scrub(storage / "scrub.json", std::chrono::days(30), [&] { return auto(files); });
    REQUIRE(scrub.Run(now, stop_in_second_file));
  };
  restart_at(kStart);
  CHECK(pauses_ms == std::vector<std::int64_t>{250, 250});

  for (const auto& file : files) OverwriteFirstByte(file);
  for (const UnixTime now : {kStart + 1, kStart + 29 * kDay}) {
    restart_at(now);
    CHECK(DamagedFiles(storage) == std::vector{files[1]});
  }
  restart_at(kStart + 30 * kDay);
  CHECK(DamagedFiles(storage) == files);
}

}  // namespace
}  // namespace sf::images
