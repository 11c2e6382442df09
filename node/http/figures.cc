// SPDX-License-Identifier: Apache-2.0
#include "node/http/figures.h"

namespace sf::http {

void AddMetrics(Metrics& metrics, const Figures& figures, const Tunnels& tunnels) {
  metrics.Gauge("shakenfist_http_connections", "Open client connections.", figures.connections);
  metrics.Counter("shakenfist_http_connections_accepted_total", "Client connections accepted.",
                  figures.taken);
  metrics.Gauge("shakenfist_http_waiting_connections", "Connections waiting for a thread.",
                figures.waiting);
  metrics.Gauge("shakenfist_http_held_bytes",
                "Memory held by partly read requests and partly sent responses.",
                figures.held_bytes);
  metrics.Counter(
      "shakenfist_http_connections_turned_out_total",
      "Connections closed because of the connection limit or the memory limit.", "reason",
      {{"connections", figures.turned_out_full}, {"memory", figures.turned_out_memory}});
  metrics.Counter("shakenfist_http_requests_total", "Requests received in full.", figures.requests);
  metrics.Counter("shakenfist_http_requests_refused_total",
                  "Requests rejected before they reached a handler.", "reason",
                  {{"malformed", figures.malformed},
                   {"slow", figures.timed_out},
                   {"large", figures.too_large}});
  metrics.Counter("shakenfist_http_answers_unread_total",
                  "Responses dropped because the client did not read them in time.",
                  figures.unread);
  metrics.Gauge("shakenfist_streams",
                "Open streams to instances, including instances on other nodes.", tunnels.open());
  metrics.Counter("shakenfist_stream_bytes_total",
                  "Bytes transferred on streams to instances, in both directions.",
                  tunnels.bytes());
}

}  // namespace sf::http
