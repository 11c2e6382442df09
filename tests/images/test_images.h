// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "images/image_cache.h"
#include "images/qcow2.h"
#include "node/process/child_process.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"
#include "tests/waiting.h"

namespace sf::test {

/// A raw disk of `bytes` with the mark of a partition table and some content.
inline std::string RawDisk(std::size_t bytes, const std::string& content = "content") {
  std::string disk(bytes, '\0');
  disk[510] = '\x55';
  disk[511] = '\xaa';
  disk.replace(700, content.size(), content);
  return disk;
}

/// The content of an empty qcow2 image.
inline std::string Qcow2(std::uint64_t virtual_bytes,
                         const std::optional<std::filesystem::path>& backing = std::nullopt) {
  const TestDirectory directory;
  SF_CHECK(images::WriteOverlay(directory / "image", virtual_bytes, backing).has_value());
  return ReadFile(directory / "image");
}

/// `bytes`, compressed by `tool` (gzip, xz, bzip2, zstd).
inline std::string Compressed(const std::string& tool, const std::string& bytes) {
  const TestDirectory directory;
  WriteFile(directory / "plain", bytes);
  auto packed = RunChild({tool, "-c", (directory / "plain").string()}, {.output = 16 << 20});
  SF_CHECK(packed.has_value());
  return *std::move(packed);
}

inline images::CachedImage Good(const Result<images::CachedImage>& fetched) {
  INFO((fetched ? "" : fetched.error().message));
  REQUIRE(fetched);
  return *fetched;
}

/// The SHA-512 of an image, which the cache makes after it has returned the image; empty if there
/// is none by the deadline.
inline std::string AwaitSha512(const images::ImageCache& cache, const std::string& sha256) {
  std::string sha512;
  Eventually([&] {
    if (const auto image = cache.FindDigest(sha256)) sha512 = image->sha512;
    return !sha512.empty();
  });
  return sha512;
}

}  // namespace sf::test
