// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/fields.h"
#include "node/model/agent_operation.h"
#include "node/model/artifact.h"
#include "node/model/event.h"
#include "node/model/group.h"
#include "node/model/instance.h"
#include "node/model/kept_disks.h"
#include "node/model/namespace.h"
#include "node/model/network.h"
#include "node/model/node_record.h"
#include "node/model/snapshot.h"
#include "node/model/upload.h"

namespace sf {

// These functions list the fields of the records in the database and in picture.json. See
// node/base/fields.h. A third argument is the column, if that has another name, or an SQL
// expression.

/// Marks a member that comes from other tables.
inline constexpr struct NoColumn {
} kNoColumn;

template <HasNames State>
Result<void> ReadState(std::string_view text, State& state) {
  const auto known = FromName<State>(text);
  if (!known) return Fail(Code::kInternal, "no such state: {}", text);
  state = *known;
  return {};
}
inline Result<void> FromText(std::string_view text, InstanceState& state) {
  return ReadState(text, state);
}
inline Result<void> FromText(std::string_view text, PowerState& state) {
  state = FromName<PowerState>(text).value_or(PowerState::kUnknown);
  return {};
}
inline Result<void> FromText(std::string_view text, RestartState& state) {
  return ReadState(text, state);
}

inline Result<void> FromText(std::string_view text, NetworkState& state) {
  return ReadState(text, state);
}
inline Result<void> FromText(std::string_view text, Inspection& state) {
  return ReadState(text, state);
}
inline Result<void> FromText(std::string_view text, AgentOperationState& state) {
  state = TRY(ParseAgentOperationState(text));
  return {};
}
inline Result<void> FromText(std::string_view text, std::optional<InstanceState>& state) {
  return text.empty() ? Result<void>() : FromText(text, state.emplace());
}
inline std::string_view ToString(const std::optional<InstanceState>& state) {
  return state ? ToString(*state) : "";
}
inline Result<void> FromText(std::string_view text, std::optional<BootState>& state) {
  if (!text.empty()) state = FromName<BootState>(text).value_or(BootState::kUnknown);
  return {};
}
inline std::string_view ToString(const std::optional<BootState>& state) {
  return state ? ToString(*state) : "";
}
inline nlohmann::json Encoded(const InstanceSpec& spec) { return ToJson(spec); }
inline Result<void> DecodeInto(const nlohmann::json& from, InstanceSpec& spec, std::string_view) {
  spec = TRY(ParseInstanceSpecJson(from.dump()));
  return {};
}

void ListFields(PublishedPort& port, auto field) {
  field("port", port.port);
  field("to", port.to);
  field("public", port.is_public);
  field("from", port.from.encoded());
  field("protocol", port.protocol);
  field("last_port", port.last_port);
}

void ListFields(Interface& nic, auto field) {
  field("uuid", nic.uuid);
  field("network", nic.network, "network_uuid");
  field("instance", nic.instance, "instance_uuid");
  field("order", nic.order, "position");
  field("mac", nic.mac);
  // Releases up to 0.7.0 did not record it, but each random address has this prefix.
  field("mac_chosen", nic.is_mac_chosen, "(f.mac_chosen OR f.mac NOT LIKE '02:00:00:%')");
  field("ipv4", nic.ipv4);
  field("floating", nic.floating);
  field("model", nic.model);
  field("state", nic.state);
  field("metadata", nic.metadata);
  field("version", nic.version);
  field("published", nic.published, "IF(LOCATE('|', f.published), f.published_from, f.published)");
  field("open_ports", nic.open_ports);
  field("netblock6", nic.netblock6,
        "(SELECT w.netblock6 FROM networks w WHERE w.uuid = f.network_uuid)");
  field("floating_from", nic.floating_from.encoded());
}

void ListFields(InstanceDisk& disk, auto field) {
  field("device", disk.device);
  field("bus", disk.bus);
  field("type", disk.type);
  field("size_gb", disk.size_gb);
  field("url", disk.url);
  field("artifact", disk.artifact, "artifact_uuid");
  field("blob", disk.blob, "blob_uuid");
}

void ListFields(AgentFacts& agent, auto field) {
  field("state", agent.state, "agent_state");
  field("start_time", agent.start_time, "agent_start_time");
  field("system_boot_time", agent.system_boot_time, "agent_boot_time");
}

void ListFields(LoginFacts& login, auto field) {
  field("boot", login.boot, "boot_state");
  field("user", login.user, "login_user");
  field("host_keys", login.host_keys);
  field("from_agent", login.from_agent, "login_from_agent");
  field("error", login.error, "boot_error");
}

void ListFields(Membership& member, auto field) {
  field("group", member.group, "group_uuid");
  field("made_from", member.made_from);
  field("ready", member.ready, "member_ready");
  field("needs_agent", member.needs_agent, "member_needs_agent");
}

void ListFields(KeptDisks& kept, auto field) {
  field("uuid", kept.uuid);
  field("namespace", kept.name_space);
  field("node", kept.node);
  field("lineage", kept.lineage);
  field("name", kept.name);
  field("lived", kept.lived_s);
  field("kept_at", kept.kept_at);
  field("kept_until", kept.kept_until);
  field("lab_deleted", kept.is_lab_deleted);
  field("seconds_left", kept.seconds_left,
        "CAST(GREATEST(0, k.kept_until - UNIX_TIMESTAMP(NOW(6))) AS SIGNED)");
  field("instance_name", kept.instance_name, "(i.name)");
  field("disk_gb", kept.disk_gb, "(i.disk_gb)");
  field("lab_file", kept.lab_file, R"(JSON_UNQUOTE(JSON_EXTRACT(i.metadata, '$."sf-apply"')))");
}

void ListFields(Creation& creation, auto field) {
  field("at", creation.at, "first_created_at");
  field("by", creation.by, "created_by");
}

void ListFields(SnapshotSchedule& schedule, auto field) {
  field("name", schedule.name);
  field("every", schedule.every_s);
  field("keep", schedule.keep);
  field("at", schedule.at);
  field("is_requested", schedule.is_requested);
  field("due_at", schedule.due_at);
  field("last_at", schedule.last_at);
  field("retry_at", schedule.retry_at);
  field("failures", schedule.failures);
  field("error", schedule.error);
  field("has_no_snapshot", schedule.has_no_snapshot);
  field("trims_to", schedule.trims_to);
}

void ListFields(LabDeadline& deadline, auto field) {
  field("file", deadline.file);
  field("at", deadline.at);
}

void ListFields(DiskSpec& disk, auto field) {
  field("base", disk.base);
  field("bus", disk.bus);
  field("size", disk.size_gb);
  field("type", disk.type);
}

void ListFields(RestartWish& wish, auto field) {
  field("name", wish.name);
  field("cpus", wish.cpus);
  field("memory_mb", wish.memory_mb);
  field("devices", wish.devices);
  field("placed_on", wish.placed_on);
  field("spare_disk_gb", wish.spare_disk_gb);
  field("disk_specs", wish.disk_specs);
  field("disks", wish.disks);
  field("disk_bytes", wish.disk_bytes);
  field("former_disks", wish.former_disks);
  field("disk_gb", wish.disk_gb);
  field("interfaces", wish.interfaces);
}

void ListFields(Restart& restart, auto field) {
  field("id", restart.id);
  field("state", restart.state);
  field("node", restart.node);
  field("moves", restart.moves);
  field("is_for_drain", restart.is_for_drain);
  field("wish", restart.wish);
  field("differences", restart.differences);
  field("purpose", restart.purpose);
  field("interfaces_digest", restart.interfaces_digest);
  field("has_asked", restart.has_asked);
  field("was_on", restart.was_on);
  field("deadline", restart.deadline);
  field("attempts", restart.attempts);
  field("copied_bytes", restart.copied_bytes);
  field("total_bytes", restart.total_bytes);
  field("error", restart.error);
}

/// SQL for the schedule of the instance `i`.
inline constexpr char kScheduleOfInstance[] =
    "(SELECT NULLIF(l.snapshot_schedule, '') FROM lineages l WHERE l.instance_uuid = i.uuid)";

void ListFields(Instance& instance, auto field) {
  field("uuid", instance.uuid);
  field("spec", instance.spec);  // It comes first, because it overwrites the next two.
  field("name", instance.spec.name);
  field("namespace", instance.spec.name_space);
  field("metadata", instance.metadata);
  field("disks", instance.disks, kNoColumn);
  field("interfaces", instance.interfaces, kNoColumn);
  field("node", instance.node);
  field("state", instance.state);
  field("error_message", instance.error_message);
  field("lost_from", instance.lost_from);
  field("power_wanted", instance.power_wanted);
  field("pause_wanted", instance.pause_wanted);
  field("power_state", instance.power_state);
  field("agent", instance.agent);
  field("login", instance.login);
  field("console_port", instance.console_port,
        "(SELECT port FROM ports WHERE instance_uuid = i.uuid AND purpose = 'console')");
  field("has_console_socket", instance.has_console_socket);
  field("vdi_port", instance.vdi_port,
        "(SELECT port FROM ports WHERE instance_uuid = i.uuid AND purpose = 'vdi')");
  field("", instance.request, "request_id");
  field("created_at", instance.created_at);
  field("delete_at", instance.delete_at);
  field("lab_deadline", instance.lab_deadline, kNoColumn);
  field("leased", instance.leased, "(i.lease > 0)");
  field("member", instance.member);
  field("disk_gb", instance.disk_gb);
  field("devices", instance.devices);
  field("memory_surcharge_mb", instance.memory_surcharge_mb);
  field("waits_for_node", instance.waits_for_node);
  field("undo_until", instance.undo_until);
  field("disks_from", instance.disks_from);
  field("power_ons", instance.power_ons);
  field("creation", instance.creation);
  field("stop_at", instance.stop_at);
  field("releases_capacity", instance.releases_capacity);
  field("snapshots", instance.snapshots, kScheduleOfInstance);
  field("nested_virtualization", instance.nested_virtualization,
        "(SELECT s.nested_virtualization FROM namespaces s WHERE s.name = i.namespace)");
  field("restart", instance.restart);
  field("version", instance.version);
}

/// SQL for the derived reach of the network `n`: that of its namespace, or else the cluster's list.
inline constexpr char kDerivedReach[] =
    "COALESCE((SELECT NULLIF(s.reach, '') FROM namespaces s WHERE s.name = n.namespace),"
    " (SELECT NULLIF(c.value, '') FROM cluster c WHERE c.name = 'default_reach'), '@internet')";

inline const char* ReachOfNetwork() {
  static const std::string sql =
      fmt::format("IF(n.reach = n.initial_reach, {}, n.reach)", kDerivedReach);
  return sql.c_str();
}

void ListFields(Sharing& sharing, auto field) {
  field("uuid", sharing.artifact);
  field("shared", sharing.with_all);
  field("shared_with_children", sharing.with_children);
  field("shared_from", sharing.first_version);
}

void ListFields(Network& network, auto field) {
  field("uuid", network.uuid);
  field("name", network.name);
  field("namespace", network.name_space);
  field("netblock", network.netblock);
  field("provide_dhcp", network.provide_dhcp);
  field("provide_nat", network.provide_nat);
  field("provide_dns", network.provide_dns);
  // Releases up to 0.6.0 stored a word there for a network on a LAN.
  field("floating_gateway", network.floating_gateway, "IF(n.lan IS NULL, n.floating_gateway, '')");
  field("routed", network.routed);
  field("vni", network.vni);
  field("state", network.state);
  field("metadata", network.metadata);
  field("created_at", network.created_at);
  field("version", network.version);
  field("reach", network.reach, ReachOfNetwork());
  field("namespace_reach", network.namespace_reach,
        "(SELECT s.reach FROM namespaces s WHERE s.name = n.namespace)");
  field("any_address", network.any_address);
  field("netblock6", network.netblock6);
  field("lan", network.lan);
  field("isolated", network.isolated);
}

void ListFields(Group& group, auto field) {
  field("uuid", group.uuid);
  field("name", group.name);
  field("name_space", group.name_space, "namespace");
  field("keep", group.keep);
  field("wanted", group.wanted);
  field("named_in_full", group.named_in_full);
  field("previous", group.previous);
  field("ready", group.ready);
  field("ready_by", group.ready_by);
  field("completed", group.completed);
  field("surge", group.surge);
  field("predates_job_isolation", group.predates_job_isolation);
  field("published", group.published,
        "IF(LOCATE('|', g.published), g.published_from, g.published)");
  field("problem", group.problem);
  field("metadata", group.metadata);
  field("created_at", group.created_at);
  field("version", group.version);
}

void ListFields(Capacity& room, auto field) {
  field("cpus", room.cpus, "cpu_limit");
  field("memory_mb", room.memory_mb, "memory_limit_mb");
  field("disk_gb", room.disk_gb, "disk_limit_gb");
}

void ListFields(NodeRecord& node, auto field) {
  field("name", node.name);
  field("ip", node.ip);
  field("fqdn", node.fqdn);
  field("zone", node.zone);
  field("release", node.release, "software");
  field("state", node.state);
  field("last_seen", node.last_seen, "heartbeat");
  field("limit", node.limit);
  field("used", node.used, kNoColumn);
  field("gossip_port", node.gossip_port);
  field("key_ring", node.key_ring);
  field("drained", node.drained);
  field("silent_for", node.silent_for, "UNIX_TIMESTAMP(NOW(6)) - heartbeat");
  field("metadata", node.metadata);
  field("virt_type", node.virt_type);
  field("overhead_mb", node.overhead_mb);
  field("mtu", node.mtu);
  field("mesh_key", node.mesh_key);
  field("mesh_stage", node.mesh_stage);
  field("mesh_problem", node.mesh_problem);
  field("public_ip", node.public_ip);
  field("public_ip6", node.public_ip6);
  field("addresses4", node.addresses4);
  field("addresses6", node.addresses6);
  field("public_subnets", node.public_subnets);
  field("hardware", node.hardware);
  field("undo_seconds", node.undo_s);
  field("public_url", node.public_url);
  field("rotation", node.rotation);
}

void ListFields(NamespaceKey& key, auto field) {
  field("name", key.name);
  field("hash", key.hash);
  field("nonce", key.nonce);
}

/// This SQL condition is true if no source can replace the blob `b`: it is stored, or is an image
/// from a URL that has got a name.
inline constexpr const char* kBlobIsKept =
    "(b.stored OR EXISTS (SELECT 1 FROM artifact_versions kv"
    " JOIN artifacts ka ON ka.uuid = kv.artifact_uuid"
    " WHERE kv.blob_uuid = b.uuid AND ka.live = 1 AND ka.source_url LIKE 'sf://%'))";

/// Returns the SQL condition for Blob::is_missing of the row `b`.
inline const char* BlobIsMissing() {
  static const std::string sql =
      "(NOT EXISTS (SELECT 1 FROM blob_locations k WHERE k.blob_uuid = b.uuid)"
      " OR EXISTS (SELECT 1 FROM blob_bases t"
      " LEFT JOIN blob_locations k ON k.blob_uuid = t.base_uuid"
      " WHERE t.blob_uuid = b.uuid AND k.node IS NULL)) AND " +
      std::string(kBlobIsKept);
  return sql.c_str();
}

void ListFields(Blob& blob, auto field) {
  field("uuid", blob.uuid);
  field("sha256", blob.sha256);
  field("sha512", blob.sha512);
  field("size", blob.size);
  field("fetched_size", blob.fetched_size);
  field("virtual_size", blob.virtual_size);
  field("source_format", blob.source_format);
  field("stored", blob.stored);
  field("fetched_at", blob.fetched_at);
  field("last_used", blob.last_used);
  field("depends_on", blob.depends_on,
        "(SELECT t.base_uuid FROM blob_bases t WHERE t.blob_uuid = b.uuid AND t.depth = 1)");
  field("is_difference", blob.is_difference);
  // A fetch converts its image. These two formats are checked in full when they are stored.
  field("inspection", blob.inspection,
        "IF(b.virtual_size > 0 AND (NOT b.stored OR b.source_format IN ('qcow2', 'raw')),"
        " 'disk', b.inspection)");
  field("inspection_error", blob.inspection_error);
  field("is_missing", blob.is_missing, BlobIsMissing());
  field("flushed", blob.flushed);
  field("user_data_of", blob.user_data_of);
}

void ListFields(Artifact& artifact, auto field) {
  field("uuid", artifact.uuid);
  field("namespace", artifact.name_space);
  field("type", artifact.type);
  field("source_url", artifact.source_url);
  field("state", artifact.state);
  field("error_message", artifact.error_message);
  field("shared", artifact.shared);
  field("shared_with_children", artifact.shared_with_children);
  field("shared_from", artifact.shared_from);
  field("max_versions", artifact.max_versions);
  field("last_index", artifact.index);
  field("fetching", artifact.is_fetching, "(a.fetch_node <> '')");
  field("fetched_bytes", artifact.fetched_bytes);
  field("total_bytes", artifact.total_bytes);
  field("metadata", artifact.metadata);
  field("created_at", artifact.created_at);
  field("version", artifact.version);
}

void ListFields(AgentOperation& operation, auto field) {
  field("uuid", operation.uuid);
  field("namespace", operation.name_space);
  field("instance_uuid", operation.instance);
  field("state", operation.state);
  field("commands", operation.commands);
  field("results", operation.results);
  field("error_message", operation.error_message);
  field("age", operation.age_s, "UNIX_TIMESTAMP(NOW(6)) - o.created_at");
  field("version", operation.version);
}

void ListFields(Snapshot& snapshot, auto field) {
  field("blob_uuid", snapshot.blob);
  field("artifact_uuid", snapshot.artifact);
  field("instance_uuid", snapshot.instance);
  field("device", snapshot.device);
  field("state", snapshot.state);
  field("error_message", snapshot.error_message);
  field("bytes", snapshot.bytes);
  field("total_bytes", snapshot.total_bytes);
  field("created_at", snapshot.created_at);
  field("thin", snapshot.thin);
  field("is_named", snapshot.is_named);
  field("image_namespace", snapshot.image_namespace);
  field("image_name", snapshot.image_name);
  field("flushed", snapshot.flushed, "(SELECT flushed FROM blobs WHERE uuid = s.blob_uuid)");
}

void ListFields(Upload& upload, auto field) {
  field("uuid", upload.uuid);
  field("namespace", upload.name_space);
  field("node", upload.node);
  field("created_at", upload.created_at);
  field("counts_for", upload.counts_for);
  field("claimed_bytes", upload.claimed_bytes);
}

void ListFields(Event& event, auto field) {
  field("object_type", event.object_type);
  field("object", event.object);
  field("type", event.type);
  field("message", event.message);
  field("extra", event.extra, "COALESCE(UNCOMPRESS(e.compressed_extra), e.extra)");
  field("duration", event.duration_s);
  field("node", event.node);
  field("timestamp", event.timestamp);
  field("id", event.id);
  field("namespace", event.name_space);
  field("name", event.name);
  field("actor", event.actor);
  field("action", event.action);
  field("position", event.position);
}

}  // namespace sf
