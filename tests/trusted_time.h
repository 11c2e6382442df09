// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>

#include "node/model/trusted_time.h"

namespace sf::test {

/// Stands in for the ExpiryGuard.
struct TrustedTimes {
  static TrustedTime At(double seconds) { return TrustedTime(seconds); }
  static TrustedTime Now() { return At(static_cast<double>(std::time(nullptr))); }
};

}  // namespace sf::test
