// SPDX-License-Identifier: Apache-2.0
#include "node/health/restart_counter.h"

#include <fmt/ranges.h>

#include <ranges>
#include <utility>

#include "node/health/conditions.h"
#include "node/health/thresholds.h"

namespace sf::health {

void RestartCounter::Note(const std::string& host, std::chrono::seconds uptime, Time now) {
  constexpr std::chrono::seconds kRounding{2};
  const Time started_at = now - uptime;
  Server& server = servers_.try_emplace(host, Server{now, started_at}).first->second;
  // A start before the last reading is no restart, but another server behind a load balancer.
  if (started_at > server.started_at + kRounding && started_at >= server.seen_at - kRounding)
    server.restarts.push_back(started_at);
  std::erase_if(server.restarts, [&](Time then) { return now - then > std::chrono::days(1); });
  server.seen_at = now;
  server.started_at = started_at;
}

Findings RestartCounter::Judge(Time now) const {
  Finding finding{&kDatabaseRestarts, "the database keeps restarting"};
  for (const auto& [host, server] : servers_) {
    if (server.restarts.size() > thresholds::kMaxDatabaseRestarts &&
        now - server.restarts.back() < thresholds::kStableUptime)
      finding.aspects[host] = fmt::format("{} restarts on {}", server.restarts.size(), host);
  }
  if (finding.aspects.empty()) return {};
  finding.detail = fmt::to_string(fmt::join(finding.aspects | std::views::values, "; "));
  return {std::move(finding)};
}

}  // namespace sf::health
