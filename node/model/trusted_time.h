// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace sf::reconcile {
class ExpiryGuard;
}
namespace sf::test {
struct TrustedTimes;
}

namespace sf {

/// A reading of the database's clock, taken while no clock was in doubt. Each function that deletes
/// something for its age requires one, and only the ExpiryGuard makes them.
class TrustedTime {
 public:
  /// `deadline` is in seconds since 1970.
  bool HasReached(double deadline) const { return deadline <= seconds_; }

 private:
  friend class reconcile::ExpiryGuard;
  friend struct test::TrustedTimes;
  explicit TrustedTime(double seconds) : seconds_(seconds) {}

  double seconds_;
};

}  // namespace sf
