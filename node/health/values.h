// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/health/call_totals.h"
#include "node/health/condition.h"

namespace sf::health {

/// A node's health is judged by these values. Totals count since the start.
struct Values {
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
    std::vector<std::string> lossy_peers = {};  ///< Only JudgeCluster() can tell who is at fault.
    std::vector<std::string> unreached_peers = {};  ///< No full-size frame returns from these.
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
  std::uint64_t lost_found_bytes = 0;
  std::uint64_t unclean_starts = 0;  ///< within the last day
  /// It is set only with HTTPS.
  std::optional<std::chrono::system_clock::time_point> certificate_expires = {};
  std::string expiring_certificate = {};  ///< which one that is; empty: the node's own
  Findings findings = {};                 ///< of the parts that judge themselves
};

}  // namespace sf::health
