// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/health.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include "node/types/codec.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

constexpr Condition kConditions[] = {
    {"NodeDown",
     "Look at `journalctl -u sf-node` there, and start it. If it is gone for good: `sf node "
     "delete`."},
    {"NodeSilent",
     "Start the machine or its daemon, or mend the network. If it is gone for good: `sf node "
     "delete`."},
    {"DatabaseAway",
     "Instances keep running. Start the database, or make room for it; `sudo sf-node database` "
     "shows its copies."},
    {"DatabaseCopyMissing",
     "`sudo sf-node database` names the machine. Start it, or run `sudo sf-node database add` on "
     "another one."},
    {"DatabaseFar",
     "The cause is the distance between the machines, unless they are overloaded. Keep them within "
     "50 ms of each other and of the database."},
    {"NoNetworkServices",
     "Bring the database back if it is away. Otherwise start Docker on a node."},
    {"TwoNetworkServices",
     "Mend the network between the nodes; `sf-node members` shows whom each one sees."},
    {"MeshBroken",
     "Guests on these nodes cannot reach each other. Run `sudo sf-node check` on both: is the port "
     "of WireGuard open?"},
    {"MeshLosesFrames",
     "Guests on these nodes lose packets. Run `sudo sf-node check` on both: it names closed ports, "
     "and compares the MTUs."},
    {"PublicPortClosed",
     "The other nodes still answer. Stop the program there (`ss -tulpn` names it), or publish "
     "another port."},
    {"NoIpv6",
     "Guests still get out by IPv4. Give each node an IPv6 address and a default route on "
     "NODE_EGRESS_NIC."},
    {"FlowTableFull",
     "New connections will soon be dropped. Raise net.netfilter.nf_conntrack_max there, or lower "
     "GUEST_FLOWS."},
    {"CannotServeNetworks", "Start Docker there; `sudo sf-node check` names other causes."},
    {"NetworksNotServed",
     "`docker logs` of the container shakenfist-services-… there says which, and why."},
    {"DnsmasqRestarts",
     "`docker logs` of the container shakenfist-services-… there says why. Check your copy of "
     "dnsmasq.conf."},
    {"NothingReconciled",
     "Start libvirtd there; `journalctl -u sf-node` says what does not answer."},
    {"InstancesInError",
     "Instances of a lost node return with it. Start, rebuild or delete the others."},
    {"GroupIncomplete", "The cluster tries again. After a change: `sf group undo`."},
    {"BlobsOutOfReach",
     "Bring back a node that has them; `sf blob show` names the nodes. `sf artifact list` names "
     "the files that no node has."},
    {"BlobsLackCopies",
     "Start, undrain or add a node with room. `sf node locks` shows the copies under way."},
    {"NearlyFull", "New instances will soon be refused. Delete some, or add room."},
    {"DiskReserve", "Make room there, or delete instances. They stop when the disk is full."},
    {"FilesSetAside",
     "They are deleted after seven days. `sudo sf-node lost-found` there lists, exports and "
     "deletes them."},
    {"BackupMissing", "`journalctl -u sf-node` there says why the daily backup failed."},
    {"GuestsEmulated", "`sudo sf-node check` there says why. Set VIRT_TYPE=qemu if you accept it."},
    {"CertificateExpires",
     "Renew it; the files are read within a minute. For the cluster's own authority, run `sudo "
     "sf-node rotate-secrets --authority`."},
    {"RotationUnfinished", "Repeat `sudo sf-node rotate-secrets`, unless it still runs."},
    {"ApiErrors",
     "`journalctl -u sf-node` there has each internal error; a 503 names what is away."},
    {"ApiSlow", "Look at the load of the node, and at that of the database."},
};

/// Transfers and pings are slow by nature, so their duration shows no problem.
bool IsQuickRoute(const Labels& labels) {
  const std::string& route = labels.at("route");
  return !route.starts_with("/upload/") && !route.starts_with("/blobs/") &&
         route.find("/ping/") == std::string::npos;
}

bool IsFailure(const Labels& labels) {
  return labels.at("status").starts_with('5') && labels.at("status") != "507";
}

bool IsOften(std::uint64_t bad_calls, std::uint64_t calls) {
  return bad_calls > thresholds::kBadCalls &&
         static_cast<double>(bad_calls) > thresholds::kBadCallShare * static_cast<double>(calls);
}

/// Returns the problems that show in the present values.
std::map<std::string, std::string> ProblemsOf(const HealthValues& is) {
  constexpr double kGib = 1 << 30;
  std::map<std::string, std::string> problems;
  if (!is.database.up) {
    problems["DatabaseAway"] = "the database does not answer";
  } else if (!is.database.writable) {
    problems["DatabaseAway"] = "the database takes no changes";
  }
  if (is.database.replicas > 0 && is.database.replicas < is.database.hosts) {
    problems["DatabaseCopyMissing"] = fmt::format("{} of {} copies of the database are connected",
                                                  is.database.replicas, is.database.hosts);
  }
  if (is.networks.failed > 0) {
    problems["NetworksNotServed"] =
        fmt::format("networks without DHCP, DNS or NAT: {}", is.networks.failed);
  }
  if (!is.networks.mesh_problem.empty()) problems["MeshLosesFrames"] = is.networks.mesh_problem;
  if (!is.networks.public_ports_problem.empty())
    problems["PublicPortClosed"] = is.networks.public_ports_problem;
  if (!is.networks.ipv6_problem.empty()) problems["NoIpv6"] = is.networks.ipv6_problem;
  if (is.host.flows * 100 > is.host.most_flows * thresholds::kFullPercent)
    problems["FlowTableFull"] =
        fmt::format("it tracks {} of at most {} connections", is.host.flows, is.host.most_flows);
  if (is.blobs_lacking_copies > 0) {
    problems["BlobsLackCopies"] =
        fmt::format("uploads or snapshots with too few copies: {}", is.blobs_lacking_copies);
  }
  if (is.blobs_out_of_reach > 0) {
    problems["BlobsOutOfReach"] =
        fmt::format("uploads or snapshots whose nodes are all away: {}", is.blobs_out_of_reach);
  }
  const std::optional<double> free_bytes = is.host.storage_free_bytes;
  if (free_bytes && *free_bytes < is.host.storage_reserve_bytes) {
    problems["DiskReserve"] =
        fmt::format("{:.1f} GB of disk are free, less than DISK_RESERVE", *free_bytes / kGib);
  }
  if (is.lost_found_entries > 0) {
    problems["FilesSetAside"] =
        fmt::format("disks or files in lost-found: {}", is.lost_found_entries);
  }
  if (is.host.emulated) problems["GuestsEmulated"] = "KVM does not work, so guests are emulated";
  if (is.certificate_expires) {
    const auto left = *is.certificate_expires - std::chrono::system_clock::now();
    const std::string which =
        is.expiring_certificate.empty() ? "its certificate" : is.expiring_certificate;
    if (left < 0s) {
      problems["CertificateExpires"] = which + " has expired";
    } else if (left < thresholds::kCertificateLeft) {
      problems["CertificateExpires"] = fmt::format(
          "{} expires in {} days", which, std::chrono::round<std::chrono::days>(left).count());
    }
  }
  return problems;
}

NodeFigures FiguresOf(const HealthValues& is) {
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

/// Returns the growth of a total. Another thread may have taken `then` just after `now` was read.
std::uint64_t Growth(std::uint64_t then, std::uint64_t now) { return now - std::min(then, now); }

}  // namespace

std::span<const Condition> Conditions() { return kConditions; }

CallTotals CountCalls(const ByLabels<Count>& answers, const ByLabels<Durations>& took) {
  static_assert(std::ranges::count(Durations::kBounds, thresholds::kSlowCallSeconds) == 1);
  CallTotals calls;
  answers.ForEach([&calls](const Labels& labels, const Count& count) {
    calls.all += count;
    if (IsFailure(labels)) calls.failed += count;
  });
  took.ForEach([&calls](const Labels& labels, const Durations& durations) {
    if (!IsQuickRoute(labels)) return;
    for (std::size_t i = 0; i <= Durations::kBounds.size(); ++i) {
      const std::uint64_t count = durations.count(i);
      calls.timed += count;
      if (i > 0 && Durations::kBounds[i - 1] >= thresholds::kSlowCallSeconds) calls.slow += count;
    }
  });
  return calls;
}

void Health::Sample(Clock::time_point now) {
  const HealthValues values = read_();
  const std::lock_guard lock(mutex_);
  samples_.emplace_front(now, values);
  while (now - samples_.back().first > thresholds::kRestartWindow) samples_.pop_back();
}

const HealthValues* Health::Before(Clock::time_point now, std::chrono::seconds age) const {
  for (const auto& [time, values] : samples_) {
    if (now - time >= age) return &values;
  }
  return nullptr;
}

HealthValues Health::StartOf(Clock::time_point now, std::chrono::seconds window) const {
  if (const HealthValues* const then = Before(now, window)) return *then;
  return samples_.empty() ? HealthValues() : samples_.back().second;
}

void Health::AddTrends(const HealthValues& is, Clock::time_point now,
                       std::map<std::string, std::string>& problems) const {
  const std::lock_guard lock(mutex_);
  // A node that has just started knows too little for these checks.
  if (const HealthValues* const then = Before(now, 30s)) {
    if (!is.networks.capable) problems["CannotServeNetworks"] = "it cannot serve the networks";
    if (is.database.up && is.passes == then->passes)
      problems["NothingReconciled"] = "it neither makes nor removes instances";
    const auto round_trip = std::min(is.database.round_trip, then->database.round_trip);
    if (round_trip > thresholds::kLongestRoundTrip)
      problems["DatabaseFar"] =
          fmt::format("a round trip to the database takes {:.0f} ms", 1000 * round_trip.count());
  }
  const HealthValues* const earlier = Before(now, 2min);
  if (is.host.backup_missing && earlier != nullptr && earlier->host.backup_missing)
    problems["BackupMissing"] = "there is no backup of the database from today";
  const auto restarts = StartOf(now, thresholds::kRestartWindow).networks.dnsmasq_restarts;
  if (Growth(restarts, is.networks.dnsmasq_restarts) > thresholds::kDnsmasqRestarts)
    problems["DnsmasqRestarts"] = "a dnsmasq keeps dying";
  const CallTotals calls = StartOf(now, thresholds::kCallWindow).calls;
  if (IsOften(Growth(calls.failed, is.calls.failed), Growth(calls.all, is.calls.all)))
    problems["ApiErrors"] = "more than one call in twenty has failed in five minutes";
  if (IsOften(Growth(calls.slow, is.calls.slow), Growth(calls.timed, is.calls.timed)))
    problems["ApiSlow"] = "more than one call in twenty takes over a second";
}

HealthView Health::Report(Clock::time_point now) const {
  const HealthValues is = read_();
  auto problems = ProblemsOf(is);
  AddTrends(is, now, problems);
  return {std::move(problems), ToApi(FiguresOf(is))};
}

}  // namespace sf::api
