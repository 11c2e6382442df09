// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::cli {

/// A temporary file for another program, which only this user can read. It is deleted with this
/// object. If sf is killed, a shell that waits for the end of sf deletes it.
///
/// Thread: any.
class SecretFile {
 public:
  /// The name of the file ends with `ending`.
  static Result<SecretFile> Make(std::string_view text = {}, std::string_view ending = {});
  SecretFile(SecretFile&& other) noexcept = default;
  ~SecretFile();

  /// A program may write to the end of the file by this descriptor.
  int descriptor() const { return file_.get(); }
  /// It is absolute, and has no character that ssh would expand or split at.
  const std::string& path() const { return path_; }

 private:
  SecretFile(FileDescriptor file, std::string path)
      : file_(std::move(file)), path_(std::move(path)) {}

  FileDescriptor file_;
  std::string path_;
};

}  // namespace sf::cli
