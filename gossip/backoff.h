// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>

#include "gossip/config.h"

namespace sf::gossip {

/// Slows down what a node repeats, while the node often wakes up late.
///
/// On overloaded processors, an answer takes longer than the timer that waits for it. Each repeated
/// push or comparison then adds to the load that delays the answers, and the cluster never comes to
/// rest. Health does not serve here, because lost packets raise it too, and they call for quick
/// repeats. The first push of a rumour is never delayed.
class Backoff {
 public:
  explicit Backoff(const Config& config) : config_(config) {}

  void NoteLateness(Time now) {
    until_ = std::min(std::max(until_, now) + config_.backoff_step,
                      now + config_.backoff_step * (config_.max_backoff - 1));
  }

  /// Returns the time to wait in place of `gap`, which is `gap` itself on a punctual node.
  Duration Stretch(Duration gap, Time now) const {
    if (until_ <= now) return gap;
    return gap + gap * (until_ - now).count() / config_.backoff_step.count();
  }

 private:
  const Config& config_;
  Time until_ = Time::min();
};

}  // namespace sf::gossip
