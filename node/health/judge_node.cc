// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "node/health/conditions.h"
#include "node/health/thresholds.h"

namespace sf::health {
namespace {

using namespace std::chrono_literals;
using Time = std::chrono::steady_clock::time_point;

void JudgeCertificate(const Values& is, std::chrono::system_clock::time_point date,
                      Findings& found) {
  const auto left = is.certificate_expires.value_or(date) - date;
  const std::string which =
      is.expiring_certificate.empty() ? "the node certificate" : is.expiring_certificate;
  if (left < 0s) {
    found.push_back({&kCertificateExpires, which + " has expired"});
  } else if (left < thresholds::kCertificateLeft) {
    found.push_back(
        {&kCertificateExpires, fmt::format("{} expires in {} days", which,
                                           std::chrono::round<std::chrono::days>(left).count())});
  }
}

void JudgeValues(const Values& is, std::chrono::system_clock::time_point date, Findings& found) {
  constexpr double kGib = 1 << 30;
  if (!is.database.up) {
    found.push_back({&kDatabaseAway, "the database is unavailable"});
  } else if (!is.database.writable) {
    found.push_back({&kDatabaseAway, "the database is not accepting writes"});
  }
  if (is.networks.failed > 0) {
    found.push_back({&kNetworksNotServed,
                     fmt::format("networks without DHCP, DNS or NAT: {}", is.networks.failed)});
  }
  if (is.host.flows * 100 > is.host.most_flows * thresholds::kFullPercent)
    found.push_back({&kFlowTableFull, fmt::format("conntrack table nearly full ({} of {} entries)",
                                                  is.host.flows, is.host.most_flows)});
  if (is.blobs_lacking_copies > 0) {
    found.push_back(
        {&kBlobsLackCopies,
         fmt::format("uploads or snapshots with too few replicas: {}", is.blobs_lacking_copies)});
  }
  if (is.blobs_out_of_reach > 0) {
    found.push_back(
        {&kBlobsOutOfReach,
         fmt::format("uploads or snapshots without a good replica, or whose nodes are all down: {}",
                     is.blobs_out_of_reach)});
  }
  const std::optional<double> free_bytes = is.host.storage_free_bytes;
  if (free_bytes && *free_bytes < is.host.storage_reserve_bytes) {
    found.push_back(
        {&kDiskReserve,
         fmt::format("only {:.1f} GB of disk space free, below DISK_RESERVE", *free_bytes / kGib)});
  }
  if (is.lost_found_entries > 0) {
    found.push_back(
        {&kFilesSetAside, fmt::format("disks or files in lost-found: {} ({} MB)",
                                      is.lost_found_entries, (is.lost_found_bytes >> 20) + 1)});
  }
  if (is.unclean_starts > thresholds::kMaxUncleanStarts) {
    found.push_back(
        {&kUncleanStarts, fmt::format("sf-node has crashed or lost power {} times within a day",
                                      is.unclean_starts)});
  }
  if (is.host.max_files > 0 &&
      is.host.max_files - is.host.open_files < thresholds::kMinFreeDescriptors)
    found.push_back(
        {&kOutOfDescriptors,
         fmt::format("sf-node has reached its limit of {:.0f} open files", is.host.max_files)});
  if (is.host.emulated)
    found.push_back({&kGuestsEmulated, "KVM does not work, so guests are emulated"});
  if (is.certificate_expires) JudgeCertificate(is, date, found);
}

/// Returns the growth of a total. Another thread may have taken `then` just after `now` was read.
std::uint64_t Growth(std::uint64_t then, std::uint64_t now) { return now - std::min(then, now); }

/// Returns the values of the last sample up to `time`, or null.
const Values* ValuesAt(const History& history, Time time) {
  for (const Sample& sample : history) {
    if (sample.time <= time) return &sample.values;
  }
  return nullptr;
}

/// Works like ValuesAt(), but falls back to the oldest sample. Without samples, all totals are 0.
Values TotalsAt(const History& history, Time time) {
  if (const Values* const then = ValuesAt(history, time)) return *then;
  return history.empty() ? Values() : history.back().values;
}

void JudgeTrends(const Values& is, Time now, const History& history, Findings& found) {
  // A node that has just started knows too little for these checks.
  if (const Values* const then = ValuesAt(history, now - 30s)) {
    if (!is.networks.capable)
      found.push_back({&kCannotServeNetworks, "cannot run the network services"});
    if (is.database.up && is.passes == then->passes)
      found.push_back({&kNothingReconciled, "not creating or deleting instances"});
    const auto round_trip = std::min(is.database.round_trip, then->database.round_trip);
    if (round_trip > thresholds::kLongestRoundTrip)
      found.push_back({&kDatabaseFar, fmt::format("a round trip to the database takes {:.0f} ms",
                                                  1000 * round_trip.count())});
  }
  const Values* const earlier = ValuesAt(history, now - 2min);
  if (is.host.backup_missing && earlier != nullptr && earlier->host.backup_missing)
    found.push_back({&kBackupMissing, "the database has not been backed up today"});
  // A long window finds rare failures. The short one ends the problem soon after its cause.
  const Values recent = TotalsAt(history, now - thresholds::kRecentWindow);
  const auto restarts =
      TotalsAt(history, now - thresholds::kRestartWindow).networks.dnsmasq_restarts;
  if (Growth(restarts, is.networks.dnsmasq_restarts) > thresholds::kDnsmasqRestarts &&
      is.networks.dnsmasq_restarts > recent.networks.dnsmasq_restarts)
    found.push_back({&kDnsmasqRestarts, "dnsmasq keeps restarting"});
  const CallTotals calls = TotalsAt(history, now - thresholds::kCallWindow).calls;
  const auto is_often = [&](auto bad, auto all) {
    const auto exceeds_share = [&](const CallTotals& since) {
      return static_cast<double>(Growth(since.*bad, is.calls.*bad)) >
             thresholds::kBadCallShare * static_cast<double>(Growth(since.*all, is.calls.*all));
    };
    return Growth(calls.*bad, is.calls.*bad) > thresholds::kBadCalls && exceeds_share(calls) &&
           exceeds_share(recent.calls);
  };
  if (is_often(&CallTotals::failed, &CallTotals::all))
    found.push_back({&kApiErrors, "over 5% of API requests failed in the last five minutes"});
  if (is_often(&CallTotals::slow, &CallTotals::timed))
    found.push_back({&kApiSlow, "over 5% of API requests take longer than a second"});
}

void JudgeSlowness(const Values& is, Time now, const History& history, Findings& found) {
  const auto first = std::ranges::find_if(
      history, [&](const auto& sample) { return now - sample.time >= thresholds::kRecentWindow; });
  if (first == history.end()) return;
  const auto lasts = [&](auto holds) {
    return holds(is.host) && std::all_of(history.begin(), first + 1, [&](const auto& sample) {
             return holds(sample.values.host);
           });
  };
  // A reading is 0 if the daemon had no descriptor for it.
  const auto waited = first->values.host.cpu_wait;
  const double wait_share = waited > 0s ? (is.host.cpu_wait - waited) / (now - first->time) : 0;
  // The load average needs minutes to fall, so the threads of this moment end the notice.
  if (is.host.runnable_threads > is.host.cpus &&
      lasts([](const auto& host) { return host.load > thresholds::kMaxLoadPerCpu * host.cpus; })) {
    found.push_back({&kOverloaded, fmt::format("overloaded (load {:.0f} on {} CPUs)", is.host.load,
                                               is.host.cpus)});
  } else if (wait_share > thresholds::kMaxCpuWaitShare) {
    found.push_back(
        {&kOverloaded, fmt::format("overloaded (sf-node waits for a CPU {:.0f}% of the time)",
                                   100 * wait_share)});
  }
  if (lasts([](const auto& host) { return host.write_latency > thresholds::kMaxWriteLatency; })) {
    found.push_back({&kDiskSlow, fmt::format("slow disk (a small write takes {:.1f} s)",
                                             is.host.write_latency.count())});
  }
}

void AddDetail(Finding& finding, std::string_view detail) {
  if (!finding.detail.empty() && !detail.empty()) finding.detail += "; ";
  finding.detail += detail;
}

void ExplainSymptoms(const Condition& cause, Findings& found) {
  std::erase_if(found, [&](const Finding& finding) {
    return std::ranges::contains(cause.explains, finding.condition);
  });
  for (Finding& finding : found) {
    if (std::ranges::contains(cause.may_explain, finding.condition)) AddDetail(finding, cause.hint);
  }
}

}  // namespace

Findings JudgeNode(const Sample& now, const History& history,
                   std::chrono::system_clock::time_point date) {
  Findings found;
  JudgeValues(now.values, date, found);
  JudgeTrends(now.values, now.time, history, found);
  JudgeSlowness(now.values, now.time, history, found);
  for (const Finding& finding : now.values.findings) {
    const auto same = std::ranges::find(found, finding.condition, &Finding::condition);
    if (same == found.end()) {
      found.push_back(finding);
    } else {
      AddDetail(*same, finding.detail);
    }
  }
  for (const Condition* const condition : Conditions()) {
    if (std::ranges::contains(found, condition, &Finding::condition))
      ExplainSymptoms(*condition, found);
  }
  return found;
}

}  // namespace sf::health
