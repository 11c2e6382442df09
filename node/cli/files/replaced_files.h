// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>

namespace sf::cli {

/// Keeps the former versions of files under hidden names, which end with this object.
///
/// GNU's tar fills a file with zeros if it shrinks or cannot be read to its end. The archive does
/// not show that; only the exit status does, after all files have arrived.
class ReplacedFiles {
 public:
  ReplacedFiles() = default;
  ReplacedFiles(const ReplacedFiles&) = delete;
  ReplacedFiles& operator=(const ReplacedFiles&) = delete;
  ~ReplacedFiles();

  /// It has no effect on a file system without hard links.
  void Keep(const std::filesystem::path& path);
  /// Gives the former versions their names again, and tells the user.
  void PutBack();

 private:
  std::map<std::filesystem::path, std::filesystem::path> hidden_by_path_;
};

}  // namespace sf::cli
