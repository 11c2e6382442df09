// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/health.h"

#include <fmt/format.h>

#include <ctime>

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
    {"NoNetworkServices",
     "Bring the database back if it is away. Otherwise start Docker on a node."},
    {"TwoNetworkServices",
     "Mend the network between the nodes; `sf-node members` shows whom each one sees."},
    {"MeshBroken",
     "Guests on these nodes cannot reach each other. Run `sudo sf-node check` on both: is the port "
     "of WireGuard open?"},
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
    {"BlobsOutOfReach", "Bring back a node that has them; `sf blob show` names the nodes."},
    {"NearlyFull", "New instances will soon be refused. Delete some, or add room."},
    {"DiskReserve", "Make room there, or delete instances. They stop when the disk is full."},
    {"FilesSetAside",
     "They are deleted after seven days. `sudo sf-node lost-found` there lists, exports and "
     "deletes them."},
    {"BackupMissing", "`journalctl -u sf-node` there says why the daily backup failed."},
    {"GuestsEmulated", "`sudo sf-node check` there says why. Set VIRT_TYPE=qemu if you accept it."},
    {"CertificateExpires", "Replace the file of API_TLS_CERT; it is read within a minute."},
    {"ApiErrors",
     "`journalctl -u sf-node` there has each internal error; a 503 names what is away."},
    {"ApiSlow", "Look at the load of the node, and at that of the database."},
};

auto With(const char* label, const char* value) {
  return [=](const Labels& labels) { return labels.at(label) == value; };
}

/// Transfers take as long as their bytes do.
bool IsQuickRoute(const Labels& labels) {
  const std::string& route = labels.at("route");
  return !route.starts_with("/upload/") && !route.starts_with("/blobs/") &&
         route.find("/ping/") == std::string::npos;
}

bool IsFailure(const Labels& labels) {
  return labels.at("status").starts_with('5') && labels.at("status") != "507";
}

}  // namespace

std::span<const Condition> Conditions() { return kConditions; }

Health::Figures Health::Read() const {
  Figures figures;
  const auto read = [&](const char* key, const std::string& name, const auto&... how) {
    figures[key] = metrics_.Sum("shakenfist_" + name, how...).value_or(0);
  };
  for (const char* const name : {"database_up",
                                 "database_writable",
                                 "database_hosts",
                                 "database_replicas",
                                 "network_services_serving",
                                 "network_services_capable",
                                 "network_services_failed_networks",
                                 "dnsmasq_restarts_total",
                                 "storage_free_bytes",
                                 "storage_reserve_bytes",
                                 "blobs_out_of_reach",
                                 "lost_found_entries",
                                 "backup_missing",
                                 "api_certificate_expiry_timestamp_seconds",
                                 "host_cpus",
                                 "host_load",
                                 "host_memory_bytes",
                                 "host_memory_available_bytes",
                                 "mesh_encrypted",
                                 "api_requests_total"}) {
    read(name, name);
  }
  read("emulated", "emulation", With("reason", "no_kvm"));
  read("passes", "reconcile_passes_total", With("result", "planned"));
  read("failed_calls", "api_requests_total", IsFailure);
  read("timed_calls", "api_request_seconds", IsQuickRoute);
  read("quick_calls", "api_request_seconds", IsQuickRoute, 1.0);
  return figures;
}

void Health::Sample(Clock::time_point now) {
  Figures figures = Read();
  const std::lock_guard lock(mutex_);
  samples_.emplace_front(now, std::move(figures));
  while (now - samples_.back().first > 15min) samples_.pop_back();
}

const Health::Figures* Health::Before(Clock::time_point now, std::chrono::seconds age) const {
  for (const auto& [time, figures] : samples_) {
    if (now - time >= age) return &figures;
  }
  return nullptr;
}

nlohmann::json Health::Report(Clock::time_point now) const {
  constexpr double kDay = 86400, kGib = 1 << 30;
  Figures is = Read();
  const std::lock_guard lock(mutex_);
  const auto growth = [&](const char* figure, std::chrono::seconds time) {
    const Figures* const then = Before(now, time);
    return is[figure] - (then != nullptr    ? then->at(figure)
                         : samples_.empty() ? 0
                                            : samples_.back().second.at(figure));
  };
  auto problems = nlohmann::json::object();
  const auto note = [&](bool holds, const char* name, std::string text) {
    if (holds) problems[name] = std::move(text);
  };
  const bool settled = Before(now, 30s) != nullptr;  // A node that has just started knows little.
  note(is["database_writable"] == 0, "DatabaseAway", "the database takes no changes");
  note(is["database_up"] == 0, "DatabaseAway", "the database does not answer");
  note(is["database_replicas"] > 0 && is["database_replicas"] < is["database_hosts"],
       "DatabaseCopyMissing",
       fmt::format("{} of {} copies of the database are connected", is["database_replicas"],
                   is["database_hosts"]));
  note(settled && is["network_services_capable"] == 0, "CannotServeNetworks",
       "it cannot serve the networks");
  note(
      is["network_services_failed_networks"] > 0, "NetworksNotServed",
      fmt::format("networks without DHCP, DNS or NAT: {}", is["network_services_failed_networks"]));
  note(growth("dnsmasq_restarts_total", 15min) > 3, "DnsmasqRestarts", "a dnsmasq keeps dying");
  note(settled && growth("passes", 30s) == 0 && is["database_up"] == 1, "NothingReconciled",
       "it neither makes nor removes instances");
  note(is["blobs_out_of_reach"] > 0, "BlobsOutOfReach",
       fmt::format("uploads or snapshots whose nodes are all away: {}", is["blobs_out_of_reach"]));
  note(is["storage_free_bytes"] < is["storage_reserve_bytes"], "DiskReserve",
       fmt::format("{:.1f} GB of disk are free, less than DISK_RESERVE",
                   is["storage_free_bytes"] / kGib));
  note(is["lost_found_entries"] > 0, "FilesSetAside",
       fmt::format("disks or files in lost-found: {}", is["lost_found_entries"]));
  const Figures* const earlier = Before(now, 2min);
  note(is["backup_missing"] > 0 && earlier != nullptr && earlier->at("backup_missing") > 0,
       "BackupMissing", "there is no backup of the database from today");
  note(is["emulated"] > 0, "GuestsEmulated", "KVM does not work, so guests are emulated");
  const double expiry = is["api_certificate_expiry_timestamp_seconds"],
               days = (expiry - static_cast<double>(std::time(nullptr))) / kDay;
  note(expiry > 0 && days < 14, "CertificateExpires",
       days < 0 ? "its certificate has expired"
                : fmt::format("its certificate expires in {:.0f} days", days));
  const auto is_often = [&](double calls, const char* all) {
    return calls > 6 && calls > 0.05 * growth(all, 5min);
  };
  note(is_often(growth("failed_calls", 5min), "api_requests_total"), "ApiErrors",
       "more than one call in twenty has failed in five minutes");
  note(is_often(growth("timed_calls", 5min) - growth("quick_calls", 5min), "timed_calls"),
       "ApiSlow", "more than one call in twenty takes over a second");
  return {{"problems", std::move(problems)}, {"figures", is}};
}

}  // namespace sf::api
