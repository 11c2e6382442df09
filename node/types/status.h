// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/limits.h"
#include "node/types/node.h"

namespace sf {

/// Clients and nodes of other releases read these names, and expect numbers.
struct NodeFigures {
  double api_certificate_expiry_timestamp_seconds = 0;
  double api_requests_total = 0;
  double backup_missing = 0;
  double blobs_out_of_reach = 0;
  double database_hosts = 0;
  double database_replicas = 0;
  double database_round_trip_seconds = 0;
  double database_up = 0;
  double database_writable = 0;
  double dnsmasq_restarts_total = 0;
  double emulated = 0;
  double failed_calls = 0;
  double host_cpus = 0;
  double host_load = 0;
  double host_memory_available_bytes = 0;
  double host_memory_bytes = 0;
  double lost_found_entries = 0;
  double mesh_encrypted = 0;
  double network_services_capable = 0;
  double network_services_failed_networks = 0;
  double network_services_serving = 0;
  double passes = 0;
  double quick_calls = 0;
  std::optional<double> storage_free_bytes = {};
  double storage_reserve_bytes = 0;
  double timed_calls = 0;
};

void ListApiFields(NodeFigures& view, auto field) {
  field("api_certificate_expiry_timestamp_seconds", view.api_certificate_expiry_timestamp_seconds,
        {});
  field("api_requests_total", view.api_requests_total, {});
  field("backup_missing", view.backup_missing, {});
  field("blobs_out_of_reach", view.blobs_out_of_reach, {});
  field("database_hosts", view.database_hosts, {});
  field("database_replicas", view.database_replicas, {});
  field("database_round_trip_seconds", view.database_round_trip_seconds, {});
  field("database_up", view.database_up, {});
  field("database_writable", view.database_writable, {});
  field("dnsmasq_restarts_total", view.dnsmasq_restarts_total, {});
  field("emulated", view.emulated, {});
  field("failed_calls", view.failed_calls, {});
  field("host_cpus", view.host_cpus, {});
  field("host_load", view.host_load, {});
  field("host_memory_available_bytes", view.host_memory_available_bytes, {});
  field("host_memory_bytes", view.host_memory_bytes, {});
  field("lost_found_entries", view.lost_found_entries, {});
  field("mesh_encrypted", view.mesh_encrypted, {});
  field("network_services_capable", view.network_services_capable, {});
  field("network_services_failed_networks", view.network_services_failed_networks, {});
  field("network_services_serving", view.network_services_serving, {});
  field("passes", view.passes, {});
  field("quick_calls", view.quick_calls, {});
  field("storage_free_bytes", view.storage_free_bytes, {});
  field("storage_reserve_bytes", view.storage_reserve_bytes, {});
  field("timed_calls", view.timed_calls, {});
}

/// The figures are NodeFigures as plain JSON, because another release may have more.
struct HealthView {
  static constexpr std::string_view kExample = R"({"problems": {}, "figures": {"host_load": 0.4}})";

  std::map<std::string, std::string> problems = {};
  nlohmann::json figures = nlohmann::json::object();
  std::map<std::string, std::string> notices = {};
  std::vector<std::string> lossy_peers = {};
  std::vector<std::string> unreached_peers = {};
  /// Splits problems by Alert::aspect. The inner values are the causes.
  std::map<std::string, std::map<std::string, std::string>> aspects = {};
  std::string notifier = {};  ///< See notify::SenderState.
  std::optional<double> time = {};
};

void ListApiFields(HealthView& view, auto field) {
  field("problems", view.problems, {.about = "Keyed by alert name"});
  field("figures", view.figures, {}, DescribedAs<std::map<std::string, std::optional<double>>>());
  field("notices", view.notices, {.about = "Only for other nodes", .omitted_if_unset = true});
  field("lossy_peers", view.lossy_peers,
        {.about = "Only for other nodes", .omitted_if_unset = true});
  field("unreached_peers", view.unreached_peers,
        {.about = "Only for other nodes", .omitted_if_unset = true});
  field("aspects", view.aspects, {.about = "Only for other nodes", .omitted_if_unset = true});
  field("notifier", view.notifier, {.about = "Only for other nodes", .omitted_if_unset = true});
  field("time", view.time,
        {.about = "The node's clock, in seconds since 1970", .omitted_if_unset = true});
}

struct NodeStatus : NodeView {
  static constexpr std::string_view kSchema = "NodeStatus";

  nlohmann::json figures = nlohmann::json::object();
};

void ListApiFields(NodeStatus& view, auto field) {
  ListApiFields(static_cast<NodeView&>(view), field);
  field("figures", view.figures, {.about = "As in GET /healthz"},
        DescribedAs<std::map<std::string, std::optional<double>>>());
}

struct ProblemView {
  static constexpr std::string_view kSchema = "Problem";
  static constexpr std::string_view kExample =
      R"({"name": "NodeSilent", "causes": ["n3: not responding"],
          "remedy": "Start the machine or its daemon."})";

  std::string name = {};
  std::vector<std::string> causes = {};
  std::string remedy = {};
};

void ListApiFields(ProblemView& view, auto field) {
  field("name", view.name, {.about = "The name of an alert in alerts.yml"});
  field("causes", view.causes, {});
  field("remedy", view.remedy, {});
}

struct StatusView {
  static constexpr std::string_view kExample =
      R"({"problems": [], "instances": 3, "limits": {"cpus": 16}, "used": {"cpus": 4}})";

  std::vector<ProblemView> problems = {};
  std::int64_t instances = 0;
  std::optional<Limits> limits = {};
  std::optional<Limits> used = {};
  std::optional<std::vector<NodeStatus>> nodes = {};
  std::optional<bool> own_database = {};
  std::optional<double> saved_at = {};
  std::optional<std::vector<ProblemView>> notices = {};
};

void ListApiFields(StatusView& view, auto field) {
  field("problems", view.problems, {});
  field("notices", view.notices,
        {.about = "They need attention, but do not make the cluster unhealthy",
         .omitted_if_unset = true});
  field("instances", view.instances, {});
  field("limits", view.limits, {.omitted_if_unset = true});
  field("used", view.used, {.omitted_if_unset = true});
  field("nodes", view.nodes, {.about = "Only for administrators", .omitted_if_unset = true});
  field("own_database", view.own_database,
        {.about = "Whether sf-node setup created the database; absent if the node does not know",
         .omitted_if_unset = true});
  field("saved_at", view.saved_at,
        {.about = "The time of the last complete backup to a directory; 0: never",
         .omitted_if_unset = true});
}

}  // namespace sf
