// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/metrics.h"
#include "node/protocols/tunnels.h"

namespace sf::http {

/// The counters of the HTTP server since its start, and its current state.
struct Figures {
  Count taken = 0;        ///< connections
  Count connections = 0;  ///< now
  Count requests = 0;
  Count waiting = 0;     ///< connections that wait for a thread, now
  Count held_bytes = 0;  ///< of partly read requests and partly sent answers, now

  // Clients that have reached a limit.
  Count turned_out_full = 0;    ///< connections closed to make room for others
  Count turned_out_memory = 0;  ///< connections closed because of their memory
  Count malformed = 0;          ///< requests: 400
  Count timed_out = 0;          ///< 408
  Count too_large = 0;          ///< 413 and 431
  Count unread = 0;             ///< answers that clients did not read in time
};

/// Both must outlive the last Text() of `metrics`.
void AddMetrics(Metrics& metrics, const Figures& figures, const Tunnels& tunnels);

}  // namespace sf::http
