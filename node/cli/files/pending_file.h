// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>
#include <utility>

#include "node/base/file_descriptor.h"
#include "node/cli/files/file_tree.h"

namespace sf::cli {

/// A local file that gets its name only when it is whole. Until then it is hidden in the same
/// folder, and is deleted with this object.
class PendingFile {
 public:
  /// The umask applies to `mode`.
  static Result<PendingFile> Create(const std::filesystem::path& path, unsigned mode);
  PendingFile(PendingFile&&) noexcept = default;
  ~PendingFile();

  int descriptor() const { return file_.get(); }
  Result<void> Append(std::string_view bytes);
  /// Chooses another name in the same folder.
  void SetPath(std::filesystem::path path) { path_ = std::move(path); }
  /// Gives the file its name, and so replaces a file that has it.
  Result<void> Commit();
  /// Writes the content into the file that has the name.
  Result<void> CommitInPlace();

 private:
  PendingFile(FileDescriptor file, std::filesystem::path part, std::filesystem::path path)
      : file_(std::move(file)), part_(std::move(part)), path_(std::move(path)) {}

  FileDescriptor file_;
  std::filesystem::path part_;
  std::filesystem::path path_;
};

/// Writes into an existing file or device. A failure leaves a part of the content there.
Result<void> OverwriteFile(const std::filesystem::path& path, const ByteSource& content);

}  // namespace sf::cli
