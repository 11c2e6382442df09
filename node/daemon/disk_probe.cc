// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/disk_probe.h"

#include <algorithm>
#include <string>

#include "node/base/file.h"

namespace sf {

Result<void> DiskProbe::Write() {
  constexpr std::size_t kBytes = 4096;  // Less could fit into the inode of a full disk.
  started_ = Clock::now();
  auto done = WriteWhole(path_, std::string(kBytes, 'x'), Readable::kByOwner, Durability::kLasting);
  if (done) done = RemoveAll(path_);
  last_ = Clock::now() - started_.load();
  started_ = kNotRunning;
  return done;
}

DiskProbe::Clock::duration DiskProbe::latency() const {
  const Clock::time_point started = started_;
  return started == kNotRunning ? last_.load() : std::max(last_.load(), Clock::now() - started);
}

}  // namespace sf
