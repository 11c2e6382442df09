// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/types/status.h"

namespace sf::health {

/// Bounds how far one clock is ahead of another. A clock is read at an unknown moment between a
/// request and its response, so a slow response only widens the bounds.
struct ClockOffset {
  using Duration = std::chrono::duration<double>;

  /// `sf-node check` allows each clock to differ from the database's by half of this.
  static constexpr std::chrono::seconds kTolerance{4};

  Duration least = {};
  Duration most = {};

  /// Returns the value within the bounds that is nearest to zero.
  Duration Proven() const { return std::clamp(Duration::zero(), least, most); }
  bool IsTolerable() const { return std::chrono::abs(Proven()) <= kTolerance; }
  ClockOffset operator-(const ClockOffset& other) const {
    return {least - other.most, most - other.least};
  }
};

/// A node's own report, as another node has received it.
struct Report : HealthView {
  /// How far its clock is ahead of the receiver's. An older release does not tell its time.
  std::optional<ClockOffset> clock = {};
};

/// Each node's report, or why it gave none.
using Reports = std::map<NodeId, Result<Report>>;

}  // namespace sf::health
