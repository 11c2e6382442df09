// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <set>

namespace sf {

/// Waits until pairs of descriptors are ready. It may also report a pair that is not.
///
/// Thread: one at a time.
class Watcher {
 public:
  using Key = std::uint64_t;

  /// The caller has read or written until the descriptor would block, and waits to go on.
  struct Wish {
    int descriptor = -1;  ///< A negative one is ignored.
    bool read = false;
    bool write = false;
  };
  using Wishes = std::array<Wish, 2>;

  virtual ~Watcher() = default;

  /// Begins to watch a pair. Returns false if the system has no room for it.
  virtual bool Add(Key key, const Wishes& wishes) = 0;
  /// Replaces the wishes of a pair. A descriptor may be left out if it is closed.
  virtual void Change(Key key, const Wishes& wishes) = 0;
  /// Call this when both descriptors are closed.
  virtual void Remove(Key key) = 0;
  /// Adds the pairs to `ready` for which a wish is met, or whose connection has just broken. A
  /// negative timeout never ends.
  virtual void Wait(int timeout_ms, std::set<Key>& ready) = 0;
};

/// This one needs only POSIX. Each wait looks at all pairs, so it suits sf, which has few.
std::unique_ptr<Watcher> MakePollWatcher();

/// This one needs Linux, and only the daemon has it. Idle pairs cost it no time.
std::unique_ptr<Watcher> MakeEpollWatcher();

}  // namespace sf
