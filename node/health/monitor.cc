// SPDX-License-Identifier: Apache-2.0
#include "node/health/monitor.h"

#include <algorithm>
#include <string>

#include "node/health/conditions.h"
#include "node/health/thresholds.h"
#include "node/types/codec.h"

namespace sf::health {
namespace {

NodeFigures FiguresOf(const Values& is) {
  const auto number = [](auto value) { return static_cast<double>(value); };
  const std::chrono::duration<double> expiry =
      is.certificate_expires.value_or(std::chrono::system_clock::time_point()).time_since_epoch();
  return {.api_certificate_expiry_timestamp_seconds = expiry.count(),
          .api_requests_total = number(is.calls.all),
          .backup_missing = number(is.host.backup_missing),
          .blobs_out_of_reach = number(is.blobs_out_of_reach),
          .database_hosts = number(is.database.hosts),
          .database_replicas = number(is.database.replicas),
          .database_round_trip_seconds = is.database.round_trip.count(),
          .database_up = number(is.database.up),
          .database_writable = number(is.database.writable),
          .dnsmasq_restarts_total = number(is.networks.dnsmasq_restarts),
          .emulated = number(is.host.emulated),
          .failed_calls = number(is.calls.failed),
          .host_cpus = number(is.host.cpus),
          .host_load = is.host.load,
          .host_memory_available_bytes = is.host.memory_available_bytes,
          .host_memory_bytes = is.host.memory_bytes,
          .lost_found_entries = number(is.lost_found_entries),
          .mesh_encrypted = number(is.networks.mesh_encrypted),
          .network_services_capable = number(is.networks.capable),
          .network_services_failed_networks = number(is.networks.failed),
          .network_services_serving = number(is.networks.serving),
          .passes = number(is.passes),
          .quick_calls = number(is.calls.timed - is.calls.slow),
          .storage_free_bytes = is.host.storage_free_bytes,
          .storage_reserve_bytes = is.host.storage_reserve_bytes,
          .timed_calls = number(is.calls.timed)};
}

double SecondsSince1970() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace

Findings Monitor::TakeSample(Clock::time_point now) {
  Sample sample{now, read_()};
  Findings found = Judge(sample);
  const std::lock_guard lock(mutex_);
  history_.push_front(std::move(sample));
  while (now - history_.back().time > thresholds::kRestartWindow) history_.pop_back();
  return found;
}

Findings Monitor::Judge(const Sample& now) const {
  const std::lock_guard lock(mutex_);
  return JudgeNode(now, history_, std::chrono::system_clock::now());
}

HealthView Monitor::Report(Clock::time_point now) const {
  const Sample sample{now, read_()};
  HealthView report{.figures = ToApi(FiguresOf(sample.values)), .time = SecondsSince1970()};
  for (const Finding& finding : Judge(sample)) {
    if (!finding.condition->is_notice)
      report.problems.emplace(finding.condition->name, finding.cause);
  }
  return report;
}

HealthView Monitor::FullReport(Clock::time_point now) const {
  const Sample sample{now, read_()};
  HealthView report{.figures = ToApi(FiguresOf(sample.values)),
                    .lossy_peers = sample.values.networks.lossy_peers,
                    .unreached_peers = sample.values.networks.unreached_peers,
                    .time = SecondsSince1970()};
  for (const auto& [condition, cause, detail, aspects] : Judge(sample)) {
    auto& list = condition->is_notice ? report.notices : report.problems;
    list.emplace(condition->name, detail.empty() ? cause : fmt::format("{}; {}", cause, detail));
    for (const auto& [aspect, part] : aspects)
      report.aspects[std::string(condition->name)][aspect] = fmt::format("{}; {}", cause, part);
  }
  return report;
}

// One judgement serves all series of a scrape.
bool Monitor::Holds(const Condition* condition) {
  const std::lock_guard lock(scrape_mutex_);
  if (Clock::now() - scraped_at_ > std::chrono::seconds(1)) {
    scraped_ = Judge({Clock::now(), read_()});
    scraped_at_ = Clock::now();
  }
  return std::ranges::contains(scraped_, condition, &Finding::condition);
}

void Monitor::AddMetrics(Metrics& metrics) {
  metrics.Gauge("shakenfist_host_time_seconds", "The host's clock, since 1970.", SecondsSince1970);
  for (const Condition* const condition : Conditions()) {
    if (!condition->has_metric) continue;
    metrics.Gauge("shakenfist_condition", "1 if this node reports this problem or notice.",
                  [this, condition] { return Holds(condition); },
                  {{"name", std::string(condition->name)}});
  }
}

}  // namespace sf::health
