// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/metrics.h"
#include "node/store/cache/picture.h"
#include "node/types/status.h"

namespace sf::api {

/// A value beyond one of these limits is a problem. A test keeps them equal to those of alerts.yml.
namespace thresholds {
inline constexpr std::chrono::minutes kRestartWindow{15};
inline constexpr std::uint64_t kDnsmasqRestarts = 3;  ///< Restarts count within kRestartWindow.
inline constexpr std::chrono::minutes kCallWindow{5};
inline constexpr std::uint64_t kBadCalls = 6;  ///< Failed or slow calls count within kCallWindow.
inline constexpr double kBadCallShare = 0.05;
inline constexpr double kSlowCallSeconds = 1;
inline constexpr std::chrono::days kCertificateLeft{14};
inline constexpr std::chrono::duration<double> kLongestRoundTrip{0.05};
inline constexpr int kFullPercent = 90;

// The alerts take these from the metric shakenfist_condition.
/// A condition must hold for so long to be lasting. Failures end when they are older than this.
inline constexpr std::chrono::seconds kRecentWindow{60};
inline constexpr double kMaxLoadPerCpu = 4;
inline constexpr double kMaxCpuWaitShare = 0.1;
inline constexpr std::chrono::seconds kMaxWriteLatency{1};
inline constexpr double kMinFreeDescriptors = 16;
}  // namespace thresholds

/// Counts the calls that the API has answered since the start.
struct CallTotals {
  std::uint64_t all = 0;
  std::uint64_t failed = 0;  ///< These failed by a fault of the node.
  std::uint64_t timed = 0;   ///< Transfers, and calls that wait for a guest, are not timed.
  std::uint64_t slow = 0;    ///< Only timed calls count as slow.
};

/// Sums up the figures of the router.
CallTotals CountCalls(const ByLabels<Count>& answers, const ByLabels<Durations>& took);

/// Returns the nodes that have not taken the last step of `rotate-secrets`. `rows` must have their
/// heartbeats.
std::vector<NodeId> NodesWithOldSecrets(const store::Picture& rows);

/// A part of the daemon has found this problem or notice.
struct Finding {
  std::string condition;    ///< See Conditions().
  std::string cause;        ///< It needs no key to read, so it must name no object of a user.
  std::string detail = {};  ///< Only administrators see it.
};

/// A node's health is judged by these values. Totals count since the start.
struct HealthValues {
  struct Database {
    bool up = false;
    bool writable = false;
    std::uint64_t hosts = 0;
    std::uint64_t replicas = 0;  ///< Counts the connected replicas. It is 0 with one host.
    std::chrono::duration<double> round_trip = {};
  };
  struct Networks {
    bool serving = false;
    bool capable = false;
    std::uint64_t failed = 0;  ///< Counts the networks that this node should serve and cannot.
    std::uint64_t dnsmasq_restarts = 0;
    bool mesh_encrypted = false;
    std::string mesh_problem = {};  ///< Probes have found this problem.
    std::string public_ports_problem = {};
    std::string ipv6_problem = {};
  };
  struct Host {
    unsigned cpus = 0;
    double load = 0;
    double memory_bytes = 0;
    double memory_available_bytes = 0;
    std::optional<double> storage_free_bytes = {};  ///< It is unset if the disk cannot be measured.
    double storage_reserve_bytes = 0;
    /// It is true only if KVM does not work, and not if emulation was chosen.
    bool emulated = false;
    bool backup_missing = false;
    double flows = 0;       ///< The kernel tracks this many flows.
    double most_flows = 0;  ///< It is 0 if the kernel tracks no flows.
    unsigned runnable_threads = 0;
    std::chrono::duration<double> cpu_wait = {};  ///< The event loop has waited so long for a CPU.
    double open_files = 0;
    double max_files = 0;
    std::chrono::duration<double> write_latency = {};  ///< See DiskProbe.
  };

  Database database;
  Networks networks;
  Host host;
  CallTotals calls;
  std::uint64_t passes = 0;  ///< Counts the passes of the reconciler that made a plan.
  std::uint64_t blobs_out_of_reach = 0;
  std::uint64_t blobs_lacking_copies = 0;
  std::uint64_t lost_found_entries = 0;
  /// It is set only with HTTPS.
  std::optional<std::chrono::system_clock::time_point> certificate_expires = {};
  std::string expiring_certificate = {};  ///< which one that is; empty: the node's own
  std::vector<Finding> findings = {};
};

/// The function must wait neither for the database nor for libvirt. Thread: any.
using ReadHealthValues = std::function<HealthValues()>;

/// Caches the notices of all nodes, so that tenants who poll their status cause few requests.
struct NodeNotices {
  std::chrono::steady_clock::time_point expires = {};
  std::map<NodeId, std::map<std::string, std::string>> by_node = {};
};

/// Finds the problems and notices of this node.
///
/// Thread: any.
class Health {
 public:
  using Clock = std::chrono::steady_clock;
  explicit Health(ReadHealthValues read) : read_(std::move(read)) {}

  /// Call a few times a minute: some problems show only in how a value changes.
  void Sample(Clock::time_point now = Clock::now());
  /// The report names no object of a user.
  HealthView Report(Clock::time_point now = Clock::now()) const;
  /// This report also has the notices, and the details of the findings.
  HealthView FullReport(Clock::time_point now = Clock::now()) const;
  /// Publishes which conditions hold, so that the alerts agree with the status.
  void AddMetrics(Metrics& metrics);

 private:
  using Causes = std::map<std::string, std::string>;  ///< by condition

  Causes Judge(const HealthValues& is, Clock::time_point now) const;
  bool Holds(const std::string& condition);
  void AddSlowness(const HealthValues& is, Clock::time_point now, Causes& causes) const;
  /// Returns the newest sample that is at least `age` old, or null. The caller holds mutex_.
  const HealthValues* Before(Clock::time_point now, std::chrono::seconds age) const;
  /// Works like Before(), but falls back to the oldest sample. Without samples, all totals are 0.
  /// The caller holds mutex_.
  HealthValues StartOf(Clock::time_point now, std::chrono::seconds window) const;
  /// Adds the problems that show in how the values have changed.
  void AddTrends(const HealthValues& is, Clock::time_point now,
                 std::map<std::string, std::string>& problems) const;

  const ReadHealthValues read_;
  mutable std::mutex mutex_;
  /// The newest sample comes first.
  std::deque<std::pair<Clock::time_point, HealthValues>> samples_;
  std::mutex scrape_mutex_;  // protects the two below
  Causes scraped_;
  Clock::time_point scraped_at_;
};

}  // namespace sf::api
