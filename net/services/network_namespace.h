// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::net {

/// The network namespace of the calling thread.
Result<FileDescriptor> OpenOwnNamespace();

/// Returns the calling thread to its own network namespace when this object ends. Until then, the
/// thread may enter others. If it cannot return, the process ends, because the thread would do
/// everything else in the wrong namespace.
///
/// Thread: any, each its own.
class Home {
 public:
  explicit Home(const FileDescriptor& home) : home_(home) {}
  ~Home();
  Home(const Home&) = delete;
  Home& operator=(const Home&) = delete;

  Result<void> Enter(const FileDescriptor& other);
  Result<void> EnterNew();

 private:
  const FileDescriptor& home_;
  bool away_ = false;
};

/// The output of ping(8) for ten requests from the namespace `inside`. Takes about three seconds. A
/// missing answer is no error.
Result<std::string> Ping(const FileDescriptor& inside, const std::string& address);

}  // namespace sf::net
