// SPDX-License-Identifier: Apache-2.0
#include "node/types/snapshot_files.h"

#include "node/base/uuid.h"

namespace sf {

std::string_view WithoutSnapshotMark(std::string_view file) {
  constexpr std::size_t kMarkBytes = 36;
  if (file.size() >= kMarkBytes && IsUuid(file.substr(file.size() - kMarkBytes)))
    file.remove_suffix(kMarkBytes);
  return file;
}

// The header ends with the length of the file, as four bytes in network order.
bool IsTpmState(std::string_view file) {
  constexpr std::size_t kLengthAt = 6;
  constexpr std::size_t kHeaderBytes = 10;
  if (file.size() <= kHeaderBytes) return false;
  std::size_t length = 0;
  for (const char byte : file.substr(kLengthAt, kHeaderBytes - kLengthAt))
    length = (length << 8) | static_cast<unsigned char>(byte);
  return length == file.size();
}

}  // namespace sf
