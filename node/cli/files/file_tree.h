// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/result.h"

struct crypto_generichash_blake2b_state;

namespace sf::cli {

using ByteSink = std::function<Result<void>(std::string_view)>;
/// Passes its bytes to a sink, in pieces. It may be called only once.
using ByteSource = std::function<Result<void>(const ByteSink&)>;

/// Returns the rest of an open file, but not more than `most` bytes. `name` is for errors.
ByteSource BytesOf(int file, std::string name, std::uintmax_t most = UINTMAX_MAX);

/// Computes a BLAKE2b digest of bytes that come in pieces.
class ContentDigest {
 public:
  ContentDigest();
  ~ContentDigest();
  ContentDigest(const ContentDigest&) = delete;
  ContentDigest& operator=(const ContentDigest&) = delete;

  void Add(std::string_view bytes);
  /// Returns the digest in hexadecimal. Call it only once.
  std::string Finish();

 private:
  std::unique_ptr<crypto_generichash_blake2b_state> state_;
};

Result<std::string> DigestOfFile(const std::filesystem::path& file);

/// Holds the facts by which files, folders and links are compared. Owners and times do not count.
struct FileFacts {
  std::filesystem::file_type type = std::filesystem::file_type::none;
  unsigned mode = 0;  ///< It is 0 for a link.
  std::uintmax_t size = 0;
  std::string content = {};  ///< This is the digest of a file, or the target of a link.

  bool operator==(const FileFacts&) const = default;
};

/// Converts the field st_mode.
std::filesystem::file_type TypeOfMode(unsigned mode);

/// Follows no link. The facts have no type if `path` does not exist.
Result<FileFacts> ReadFileFacts(const std::filesystem::path& path);

/// The keys are normalized, relative paths. The folder itself is ".".
using FileTree = std::map<std::filesystem::path, FileFacts>;

/// Adds `path` of `folder` and all below it to `tree`, if it exists. Follows no link.
Result<void> ReadFileTree(const std::filesystem::path& folder, const std::filesystem::path& path,
                          FileTree& tree);

}  // namespace sf::cli
