// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

#include "node/types/endpoints/endpoint.h"

namespace sf::health {

/// Counts the calls that the API has answered since the start.
struct CallTotals {
  std::uint64_t all = 0;
  std::uint64_t failed = 0;  ///< These failed by a fault of the node.
  std::uint64_t timed = 0;   ///< Transfers, and calls that wait for a guest, are not timed.
  std::uint64_t slow = 0;    ///< Only timed calls count as slow.

  void Add(endpoints::Latency latency, int status, std::chrono::duration<double> took);
};

}  // namespace sf::health
