// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/metadata.h"

namespace sf {

struct RoomView {
  static constexpr std::string_view kSchema = "Room";
  static constexpr std::string_view kExample = R"({"cpus": 4, "memory_mb": 8192, "disk_gb": 96})";

  std::int64_t cpus = 0;
  std::int64_t memory_mb = 0;
  std::int64_t disk_gb = 0;
};

void ListApiFields(RoomView& view, auto field) {
  field("cpus", view.cpus, {});
  field("memory_mb", view.memory_mb, {});
  field("disk_gb", view.disk_gb, {});
}

struct EvidenceView {
  static constexpr std::string_view kSchema = "Evidence";
  static constexpr std::string_view kExample = R"({"witness": "n1", "found": "silent",
          "paths": "no response to direct or indirect UDP probes, or to TCP"})";
  static constexpr std::array<std::string_view, 3> kFoundValues = {"silent", "frozen", "gone"};

  std::string witness = {};
  std::string found = {};
  std::string paths = {};
};

void ListApiFields(EvidenceView& view, auto field) {
  field("witness", view.witness, {});
  field("found", view.found, {.one_of = EvidenceView::kFoundValues});
  field("paths", view.paths, {});
}

struct GossipView {
  static constexpr std::string_view kSchema = "Member";
  static constexpr std::string_view kExample =
      R"({"name": "n3", "address": "192.0.2.13", "port": 13002, "state": "unreachable",
          "since": 1700000000.5, "incarnation": 0, "role_term": 4, "ready_to_serve": true,
          "release": "0.2.0+g1a2b3c4", "api_port": 13000, "round_trip_ms": 0.25,
          "limit": {"cpus": 32, "memory_mb": 47104, "disk_gb": 900}, "used": {"cpus": 2,
          "memory_mb": 2048, "disk_gb": 40}, "instances": 1, "suspected_at": 1699999999.5,
          "evidence": [{"witness": "n1", "found": "silent",
          "paths": "no response to direct or indirect UDP probes, or to TCP"}]})";
  static constexpr std::array<std::string_view, 5> kStateValues = {"alive", "suspect",
                                                                   "unreachable", "dead", "left"};

  std::string name = {};
  bool self = false;
  std::string address = {};
  std::int64_t port = 0;
  std::string state = {};
  double since = 0;
  std::uint64_t incarnation = 0;
  std::optional<std::string> role = {};
  std::optional<std::int64_t> role_term = {};
  bool ready_to_serve = false;
  std::optional<std::string> release = {};
  std::optional<std::int64_t> api_port = {};
  std::optional<bool> api_tls = {};
  std::optional<double> round_trip_ms = {};
  std::optional<RoomView> limit = {};
  std::optional<RoomView> used = {};
  std::optional<std::int64_t> instances = {};
  std::optional<double> suspected_at = {};
  std::vector<EvidenceView> evidence = {};
};

void ListApiFields(GossipView& view, auto field) {
  field("name", view.name, {});
  field("self", view.self, {});
  field("address", view.address, {});
  field("port", view.port, {});
  field("state", view.state, {.one_of = GossipView::kStateValues});
  field("since", view.since, {});
  field("incarnation", view.incarnation, {});
  field("role", view.role, {.about = "network-services, or none"});
  field("role_term", view.role_term, {});
  field("ready_to_serve", view.ready_to_serve, {});
  field("release", view.release, {});
  field("api_port", view.api_port, {});
  field("api_tls", view.api_tls, {.about = "Whether its API uses HTTPS"});
  field("round_trip_ms", view.round_trip_ms, {});
  field("limit", view.limit, {});
  field("used", view.used, {});
  field("instances", view.instances, {.about = "Number of instances"});
  field("suspected_at", view.suspected_at, {});
  field("evidence", view.evidence, {.about = "The members that get no response from it"});
}

struct NodeView {
  static constexpr std::string_view kSchema = "Node";
  static constexpr std::string_view kExample =
      R"({"name": "n1", "ip": "192.0.2.11", "fqdn": "n1", "zone": "default", "state": "created",
          "uuid": "3d1f0c52-7a4e-8b19-8c07-5e2a9f6d41b3", "is_database_node": true,
          "lastseen": 1700000000.5, "version": "1", "release": "0.2.0+g1a2b3c4",
          "is_hypervisor": true, "is_network_node": true, "limit": {"cpus": 32,
          "memory_mb": 47104, "disk_gb": 900}, "used": {"cpus": 4, "memory_mb": 8192,
          "disk_gb": 96}, "virt_type": "kvm", "architecture": "amd64"})";
  static constexpr std::array<std::string_view, 6> kStateValues = {"created", "missing", "stopping",
                                                                   "stopped", "error",   "deleted"};

  std::string name = {};
  std::string uuid = {};
  std::string ip = {};
  std::string fqdn = {};
  std::string zone = {};
  bool is_database_node = false;
  std::string state = {};
  double lastseen = 0;
  std::string version = "1";
  std::string release = {};
  bool is_hypervisor = true;
  bool is_network_node = false;
  bool is_etcd_master = false;
  bool is_eventlog_node = false;
  bool is_cluster_maintainer = false;
  RoomView limit = {};
  RoomView used = {};
  std::optional<GossipView> gossip = {};
  bool drained = false;
  std::string architecture = {};
  std::string virt_type = {};
  nlohmann::json metadata = nlohmann::json::object();
};

void ListApiFields(NodeView& view, auto field) {
  field("name", view.name, {});
  field("uuid", view.uuid, {.about = "Can be used instead of the name in a path"});
  field("ip", view.ip, {});
  field("fqdn", view.fqdn, {});
  field("zone", view.zone, {});
  field("is_database_node", view.is_database_node,
        {.about = "Has a replica of the database that sf-node setup created"});
  field("state", view.state, {.one_of = NodeView::kStateValues});
  field("lastseen", view.lastseen, {});
  field("version", view.version, {.about = "The API version"});
  field("release", view.release, {});
  field("is_hypervisor", view.is_hypervisor, {});
  field("is_network_node", view.is_network_node, {.about = "Runs the network services"});
  field("is_etcd_master", view.is_etcd_master, {.about = "false"});
  field("is_eventlog_node", view.is_eventlog_node, {.about = "false"});
  field("is_cluster_maintainer", view.is_cluster_maintainer, {.about = "false"});
  field("limit", view.limit, {.about = "Its capacity"});
  field("used", view.used, {});
  field("gossip", view.gossip, {});
  field("drained", view.drained, {.about = "Gets no new instances"});
  field("architecture", view.architecture,
        {.about = "The architecture of its guests: amd64 or arm64"});
  field("virt_type", view.virt_type,
        {.about = "kvm, or qemu if the node emulates its guests. Empty if it is unknown"});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
}

struct WorkView {
  static constexpr std::string_view kSchema = "Work";
  static constexpr std::string_view kExample =
      R"({"pid": 4711, "node": "n1", "operation": "build", "since": 1700000000.5})";
  static constexpr std::array<std::string_view, 5> kOperationValues = {"build", "delete", "fetch",
                                                                       "copy", "serve"};

  std::int64_t pid = 0;
  std::string node = {};
  std::string operation = {};
  double since = 0;
};

void ListApiFields(WorkView& view, auto field) {
  field("pid", view.pid, {.about = "The pid of sf-node; 0 if unknown"});
  field("node", view.node, {});
  field("operation", view.operation, {.one_of = WorkView::kOperationValues});
  field("since", view.since, {});
}

struct JoinRequest {
  static constexpr std::string_view kExample =
      R"({"secret": "2b7e151628aed2a6abf7158809cf4f3c", "name": "n2", "address": "192.0.2.12"})";

  std::string secret = {};
  std::string name = {};
  std::string address = {};
  std::string architecture = {};
  int schema = 0;
};

void ListApiFields(JoinRequest& request, auto field) {
  field("secret", request.secret,
        {.about = "The part of the token before the @", .required = true});
  field("name", request.name, {.required = true});
  field("address", request.address, {.required = true});
  field("architecture", request.architecture,
        {.about = "The architecture of its guests: amd64 (default) or arm64"});
  field("schema", request.schema,
        {.about = "The newest database schema that the machine supports",
         .least = 0,
         .most = INT32_MAX});
}

struct ClientView {
  static constexpr std::string_view kExample =
      R"({"architecture": "amd64", "oldest_system": "Debian 12", "public_key": null,
          "fingerprint": null})";

  std::string architecture = {};
  std::string oldest_system = {};
  std::optional<std::string> public_key = {};
  std::optional<std::string> fingerprint = {};
};

void ListApiFields(ClientView& view, auto field) {
  field("architecture", view.architecture, {.about = "As Debian names it: amd64 or arm64"});
  field("oldest_system", view.oldest_system,
        {.about = "The system that it was built on. It also runs on later ones."});
  field("public_key", view.public_key,
        {.about =
             "For curl --pinnedpubkey. Null without HTTPS, behind a proxy, and at a public name."});
  field("fingerprint", view.fingerprint,
        {.about = "For sf login --fingerprint. Also null without API_TLS_CA."});
}

}  // namespace sf
