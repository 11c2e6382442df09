// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf {

/// The name of a Unix socket for bind() and connect(), which take at most 107 bytes. A longer path
/// is reached through a descriptor of its folder, so the name is valid only while this object is.
class UnixAddress {
 public:
  static Result<UnixAddress> Of(const std::filesystem::path& socket);

  const std::string& text() const { return text_; }

 private:
  FileDescriptor folder_;
  std::string text_;
};

/// Returns a connection that does not block.
Result<FileDescriptor> ConnectUnix(const std::filesystem::path& socket);

/// Connects to the socket, and hangs up. Returns the errno of a failure, or 0.
int TryUnixSocket(const std::filesystem::path& socket);

}  // namespace sf
