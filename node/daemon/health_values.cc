// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/health_values.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "compute/system_disks.h"
#include "node/base/file.h"
#include "node/base/fixed_texts.h"
#include "node/cluster/database_hosts.h"
#include "node/daemon/host_metrics.h"
#include "node/daemon/replica_service.h"
#include "node/health/conditions.h"
#include "node/health/judge_rows.h"
#include "node/types/replicas.h"

namespace sf {
namespace {

/// Jobs that stall together mostly have one cause, so they share a line with one error.
void AddStalledJobs(const std::vector<StalledJob>& jobs, health::Findings& findings) {
  std::map<const health::Condition*, std::vector<std::string>> names;
  std::map<const health::Condition*, std::string> errors;
  for (const StalledJob& job : jobs) {
    names[job.condition].push_back('"' + job.name + '"');
    if (!job.last_error.empty()) errors.emplace(job.condition, "last error: " + job.last_error);
  }
  for (const auto& [condition, list] : names) {
    const bool one = list.size() == 1;
    findings.push_back({condition,
                        fmt::format("{} {} {} making no progress", one ? "job" : "jobs",
                                    fmt::join(list, ", "), one ? "is" : "are"),
                        errors[condition]});
  }
}

void AddReplicaFindings(const store::Database& database, const store::Picture& rows,
                        health::Findings& findings) {
  const std::string shortage =
      DescribeReplicaShortage(CountDatabaseHosts(rows.cluster.database_hosts), rows.nodes.size());
  if (!shortage.empty()) findings.push_back({&health::kTooFewReplicas, shortage});
  const std::uint64_t ready = database.replicas();
  if (ready == 0 || ready >= database.host_count()) return;
  health::Finding finding{
      &health::kDatabaseCopyMissing,
      fmt::format("{} of {} database replicas ready{}", ready, database.host_count(),
                  ready == 1 ? ", so new changes are on only one disk" : "")};
  std::vector<std::string> details;
  const auto describe = [&](const char* state, const std::vector<std::string>& hosts) {
    for (const std::string& host : hosts) {
      const auto node = std::ranges::find(rows.nodes, host, &NodeRecord::ip);
      details.push_back(
          fmt::format("{} on {}", state, node == rows.nodes.end() ? host : node->name.value));
      finding.aspects[host] = details.back();
    }
  };
  const auto unready = database.unready_hosts();
  describe("missing", unready.missing);
  describe("behind", unready.behind);
  finding.detail = fmt::to_string(fmt::join(details, "; "));
  findings.push_back(std::move(finding));
}

void AddOwnReplicaFindings(health::Findings& findings) {
  const auto problem = ReadWhole(kReplicaProblem);
  if (!problem) return;
  findings.push_back({&health::kReplicaDegraded, "database replica degraded", *problem});
  if (*problem == kDesyncedProblem) findings.push_back({&health::kReplicaDesynced, *problem});
  if (problem->starts_with(kWaitsForOthers))
    findings.push_back({&health::kReplicaWaits, "database replica waits for the others", *problem});
}

void AddUpdateFindings(const PendingUpdates& updates, health::Findings& findings) {
  std::vector<std::string> uses;
  for (const auto& [unit, file] : updates.replaced_files) {
    if (!file.empty()) uses.push_back(fmt::format("{} still uses the old {}", unit, file));
  }
  if (!uses.empty())
    findings.push_back(
        {&health::kRestartDue, "restart required", fmt::to_string(fmt::join(uses, ", "))});
  if (!updates.reboot_reason.empty())
    findings.push_back({&health::kRebootDue, "reboot required", updates.reboot_reason});
}

void AddNetworkFindings(const NetworkParts& networks, health::Findings& findings) {
  if (const std::string why = networks.meshes.ProbeProblem(); !why.empty())
    findings.push_back({&health::kMeshLosesFrames, why});
  if (const std::string why = networks.public_ports.problem(); !why.empty())
    findings.push_back({&health::kPublicPortClosed, why});
  if (const std::string why = networks.ipv6.problem(); !why.empty())
    findings.push_back({&health::kNoIpv6, why});
  if (const std::string why = networks.meshes.LanProblem(); !why.empty())
    findings.push_back({&health::kLanBridgeMissing, "guests are cut off from a LAN", why});
  if (const std::string why = networks.lans.FilterProblem(); !why.empty())
    findings.push_back({&health::kLanFiltered, "the firewall cuts guests off from a LAN", why});
}

void AddInstanceFindings(const GuestParts& guests, health::Findings& findings) {
  if (const std::string why = guests.build_check.problem(); !why.empty()) {
    findings.push_back({&health::kCannotBuild, "cannot build instances", why});
    if (guests.self_test.found_virtlogd_hung())
      findings.push_back({&health::kVirtlogdHung, "virtlogd is hung, so no instance can start"});
  }
  if (const std::string why = compute::DescribeFullSystemDisks(); !why.empty())
    findings.push_back({&health::kSystemDiskFull, why});
  if (const auto stalls = guests.reconciler.Stalls(); !stalls.empty()) {
    const auto& [object, error] = *stalls.begin();
    findings.push_back({&health::kNoProgress,
                        fmt::format("instances or images making no progress: {}", stalls.size()),
                        fmt::format("{}: {}", object, error)});
  }
}

health::Values::Host ReadHost(const Core& core, const FileParts& files) {
  health::Values::Host host = ReadHostValues(core.config, core.cluster_id, *core.accelerator);
  host.write_latency = core.disk_probe.latency();
  // The node erases kept disks when it needs their space.
  if (host.storage_free_bytes)
    *host.storage_free_bytes += static_cast<double>(files.disposal.KeptContents().bytes);
  return host;
}

}  // namespace

health::Values ReadHealth(const Core& core, const FileParts& files, const NetworkParts& networks,
                          const GuestParts& guests, const ApiParts& front) {
  const auto cluster = core.cluster ? *core.cluster->figures() : ClusterFigures();
  health::Values values{.database = {.up = !core.rows.away(),
                                     .writable = core.database_writable != 0,
                                     .hosts = core.store->database.host_count(),
                                     .replicas = core.store->database.replicas(),
                                     .round_trip = core.store->database.round_trip()},
                        .networks = {.serving = cluster.serving,
                                     .capable = cluster.role.ready,
                                     .failed = networks.services.networks_failed(),
                                     .dnsmasq_restarts = networks.services.dnsmasq_restarts(),
                                     .mesh_encrypted = networks.meshes.IsEncrypted(),
                                     .lossy_peers = networks.meshes.LossyPeers(),
                                     .unreached_peers = networks.meshes.UnreachedPeers()},
                        .host = ReadHost(core, files),
                        .calls = front.api.router.totals(),
                        .passes = guests.reconciler.passes(),
                        .blobs_out_of_reach = files.copies.out_of_reach(),
                        .blobs_lacking_copies = files.copies.overdue(),
                        .lost_found_entries = files.disposal.entries(),
                        .lost_found_bytes = files.disposal.bytes(),
                        .unclean_starts = core.unclean_starts.CountWithinDay(),
                        .findings = health::JudgeRows(*core.rows.Last())};
  if (core.certificates->server() != nullptr) {
    const Certificates::Expiry first = core.certificates->expiry();
    values.certificate_expires = first.time;
    values.expiring_certificate = first.of;
  }
  AddInstanceFindings(guests, values.findings);
  if (const auto damaged = files.repair.failures(); !damaged.empty()) {
    values.findings.push_back(
        {&health::kFilesDamaged,
         fmt::format("damaged files that cannot be repaired: {}", damaged.size()),
         damaged.front()});
  }
  AddNetworkFindings(networks, values.findings);
  if (const std::string which = networks.addresses.conflicts(); cluster.serving && !which.empty())
    values.findings.push_back(
        {&health::kAddressConflict, "another host answers for floating addresses", which});
  const auto reach_notices = core.reach_notices.Read();
  values.findings.insert(values.findings.end(), reach_notices->begin(), reach_notices->end());
  AddUpdateFindings(*core.updates.Read(), values.findings);
  if (const std::string why = front.notifier.problem(); !why.empty())
    values.findings.push_back({&health::kNotificationsFail, "cannot deliver notifications", why});
  if (!notify::DecodeTargets(core.rows.Last()->cluster.notifications).paused_heartbeat.empty())
    values.findings.push_back({&health::kHeartbeatPaused, "the recovery has paused the heartbeat"});
  values.findings.append_range(
      core.database_restarts.Read()->Judge(std::chrono::steady_clock::now()));
  AddStalledJobs(core.jobs.stalled(), values.findings);
  if (IsOwnDatabase(core.config)) AddOwnReplicaFindings(values.findings);
  // Without the database, the numbers are out of date.
  if (values.database.up)
    AddReplicaFindings(core.store->database, *core.rows.Last(), values.findings);
  return values;
}

}  // namespace sf
