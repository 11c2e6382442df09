// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/metrics.h"
#include "node/types/status.h"

namespace sf::api {

/// Describes a kind of problem. Each kind is an alert of node/package/monitoring/alerts.yml, and a
/// test keeps the two lists equal.
struct Condition {
  std::string_view name;  ///< This is the alert's name without "ShakenFist".
  std::string_view remedy;
};
std::span<const Condition> Conditions();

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
}  // namespace thresholds

/// Counts the calls that the API has answered since the start.
struct CallTotals {
  std::uint64_t all = 0;
  std::uint64_t failed = 0;  ///< These failed by a fault of the node.
  std::uint64_t timed = 0;  ///< Transfers and pings are not timed, because they are slow by nature.
  std::uint64_t slow = 0;   ///< Only timed calls count as slow.
};

/// Sums up the figures of the router.
CallTotals CountCalls(const ByLabels<Count>& answers, const ByLabels<Durations>& took);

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
};

/// The function must wait neither for the database nor for libvirt. Thread: any.
using ReadHealthValues = std::function<HealthValues()>;

/// Finds the problems of this node.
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

 private:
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
};

}  // namespace sf::api
