// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <mutex>

namespace sf::compute {

/// Tells whether a QEMU that has died was killed for lack of memory. The kernel only counts such
/// kills, so each of them explains the next death within a minute or two.
///
/// Thread: any.
class MemoryKills {
 public:
  /// Returns whether a kill is still unexplained, and counts that kill as explained.
  bool Explain();
  /// Drops the unexplained kills from before the previous call. Call it every minute.
  void ForgetOld();

 private:
  static std::uint64_t Count();

  std::mutex mutex_;
  std::uint64_t explained_ = Count();
  std::uint64_t earlier_ = explained_;  ///< This was the count at the last ForgetOld().
};

}  // namespace sf::compute
