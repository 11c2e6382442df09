// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include "node/base/file_descriptor.h"

namespace sf {

/// Wakes a thread that waits for descriptors.
///
/// Thread: any.
class Bell {
 public:
  Bell();

  /// It is readable from Ring() until Silence().
  int descriptor() const { return ends_.first.get(); }
  void Ring() const;
  void Silence() const;

 private:
  std::pair<FileDescriptor, FileDescriptor> ends_;
};

}  // namespace sf
