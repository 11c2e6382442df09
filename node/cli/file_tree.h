// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/result.h"

struct crypto_generichash_blake2b_state;

namespace sf::cli {

/// A BLAKE2b digest of bytes that come in pieces.
class ContentDigest {
 public:
  ContentDigest();
  ~ContentDigest();
  ContentDigest(const ContentDigest&) = delete;
  ContentDigest& operator=(const ContentDigest&) = delete;

  void Add(std::string_view bytes);
  /// In hexadecimal. Call it once.
  std::string Finish();

 private:
  std::unique_ptr<crypto_generichash_blake2b_state> state_;
};

Result<std::string> DigestOfFile(const std::filesystem::path& file);

/// All that counts of a file, a folder or a link. Owners and times do not.
struct FileFacts {
  std::filesystem::file_type type = std::filesystem::file_type::none;
  unsigned mode = 0;  ///< 0 for a link.
  std::uintmax_t size = 0;
  std::string content = {};  ///< The digest of a file, or the target of a link.

  bool operator==(const FileFacts&) const = default;
};

/// By normal, relative paths. The folder itself is ".".
using FileTree = std::map<std::filesystem::path, FileFacts>;

/// Adds `path` of `folder` and all below it to `tree`, if it exists. Follows no link.
Result<void> ReadFileTree(const std::filesystem::path& folder, const std::filesystem::path& path,
                          FileTree& tree);

}  // namespace sf::cli
