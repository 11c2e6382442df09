// SPDX-License-Identifier: Apache-2.0
#include <functional>

#include "images/blob_files.h"
#include "images/image_cache.h"
#include "tests/catch.h"
#include "tests/images/bad_server.h"
#include "tests/images/test_images.h"

namespace sf::images {
namespace {

using test::Good;
using namespace std::chrono_literals;

ImageLimits AdoptionLimits(std::chrono::seconds check_interval) {
  ImageLimits limits;
  limits.transfer.max_bytes = 64 << 20;
  limits.disk.max_unpacked_bytes = 64 << 20;
  limits.check_interval = check_interval;
  return limits;
}

/// The cache of one node, and a server.
struct AdoptionScene {
  test::TestDirectory directory;
  test::BadServer server;
  ImageCache cache;

  /// By default, every Fetch() asks the server.
  explicit AdoptionScene(std::chrono::seconds check_interval = 0s)
      : cache(directory / "images", AdoptionLimits(check_interval)) {
    REQUIRE(cache.Recover());
  }
  ImageUrl At(const std::string& path) const { return {server.Url(path), std::nullopt}; }
  Result<CachedImage> Fetch(const std::string& path) { return cache.Fetch(At(path), {}, {}); }
};

/// Passes the image at `path` from one cache to another, as between two nodes.
Result<void> Hand(const AdoptionScene& from, const std::string& path, ImageCache& to,
                  const std::function<void(std::string&)>& change = {}) {
  const CachedImage image = from.cache.Find(from.At(path)).value();
  return to.Adopt([&](const std::filesystem::path& file) -> Result<ImageRecord> {
    std::string bytes = test::ReadFile(image.path);
    if (change) change(bytes);
    test::WriteFile(file, bytes);
    return from.cache.Held().at(0);
  });
}

TEST_CASE("Adopted image: with the source's answer, it needs no request to the source") {
  AdoptionScene giver;
  giver.server.Put("/disk", {.body = test::RawDisk(1 << 20)});
  const CachedImage given = Good(giver.Fetch("/disk"));
  const std::string sha512 = test::AwaitSha512(giver.cache, given.sha256);
  CHECK(giver.cache.Held().at(0).file_sha256 == DigestFile(given.path)->sha256);

  AdoptionScene taker(60s);
  REQUIRE(Hand(giver, "/disk", taker.cache));
  CHECK_FALSE(taker.cache.FreshEnough(giver.At("/disk")));
  taker.cache.Learn(giver.cache.Told(giver.At("/disk").url).value());
  const CachedImage image = Good(taker.cache.Fetch(giver.At("/disk"), {}, {}));
  CHECK(giver.server.Requests("/disk").size() == 1);
  CHECK(test::ReadFile(image.path) == test::ReadFile(given.path));
  CHECK(image.sha512 == sha512);
  CHECK(image.virtual_bytes == given.virtual_bytes);
  CHECK(image.fetched_bytes == given.fetched_bytes);
}

TEST_CASE("Adopted image: if the source's answer is too old, the source is asked again") {
  AdoptionScene giver;
  giver.server.Put("/disk", {.body = test::RawDisk(1 << 20), .headers = {{"ETag", "\"one\""}}});
  Good(giver.Fetch("/disk"));
  AdoptionScene taker;
  REQUIRE(Hand(giver, "/disk", taker.cache));
  taker.cache.Learn(giver.cache.Told(giver.At("/disk").url).value());
  CHECK_FALSE(Good(taker.cache.Fetch(giver.At("/disk"), {}, {})).fresh);
  CHECK(giver.server.Bodies("/disk") == 1);
}

TEST_CASE("Adopted image: an older answer of the source does not replace a newer one") {
  AdoptionScene scene;
  scene.server.Put("/disk", {.body = test::RawDisk(1 << 20)});
  Good(scene.Fetch("/disk"));
  const std::string url = scene.At("/disk").url;
  UrlRecord older = scene.cache.Told(url).value();
  older.checked_at -= 1;
  older.validators.etag = "\"older\"";
  scene.cache.Learn(older);
  CHECK(scene.cache.Told(url)->validators.etag != older.validators.etag);
  // An answer is also ignored if its image is not here.
  scene.cache.Learn({"http://x/y", {}, std::string(64, 'a'), UnixNow()});
  CHECK_FALSE(scene.cache.Told("http://x/y"));
}

TEST_CASE("Adopted image: a file from another node is checked like any untrusted one") {
  AdoptionScene giver;
  giver.server.Put("/disk", {.body = test::RawDisk(1 << 20)});
  Good(giver.Fetch("/disk"));
  AdoptionScene taker;
  CHECK_FALSE(Hand(giver, "/disk", taker.cache, [](auto& bytes) { bytes = test::RawDisk(4096); }));
  CHECK_FALSE(Hand(giver, "/disk", taker.cache,
                   [](auto& bytes) { bytes = test::Qcow2(1 << 20, "/etc/passwd"); }));
  CHECK(taker.cache.Held().empty());
  CHECK(test::FilesBelow(taker.directory.path()).empty());
}

}  // namespace
}  // namespace sf::images
