// SPDX-License-Identifier: Apache-2.0
#include "node/api/views.h"

#include <string>

#include "node/base/netblock.h"
#include "node/control/instances/architecture_fit.h"
#include "node/types/codec.h"
#include "node/types/instance_view.h"

namespace sf::api {
namespace {

using nlohmann::json;

template <class T>
json OrNull(const std::optional<T>& value) {
  return value ? json(*value) : json(nullptr);
}

json OrNull(const std::string& text) { return text.empty() ? json(nullptr) : json(text); }
json OrNull(int port) { return port == 0 ? json(nullptr) : json(port); }

/// For Capacity and gossip::Amounts, which have the same fields.
template <class Room>
json RoomView(const Room& room) {
  return {{"cpus", room.cpus}, {"memory_mb", room.memory_mb}, {"disk_gb", room.disk_gb}};
}

/// The findings of a witness, and the paths that it used.
json WitnessView(const gossip::Witness& witness) {
  const auto view = [&witness](const char* found, const char* paths) -> json {
    return {{"witness", witness.name.value}, {"found", found}, {"paths", paths}};
  };
  switch (witness.evidence) {
    case gossip::Evidence::kGone:
      return view("gone", "its kernel is there and refused the connection");
    case gossip::Evidence::kFrozen:
      return view("frozen", "UDP and its helpers' had no answer; its kernel took a TCP connection");
    case gossip::Evidence::kSilent: break;
  }
  return view("silent", "UDP, its helpers' and TCP had no answer");
}

/// Records have 0 or an empty text where the API has null.
template <class T>
std::optional<T> IfSet(const T& value) {
  return value == T() ? std::nullopt : std::optional(value);
}

InterfaceView ToView(const Interface& interface) {
  return {.uuid = interface.uuid.value,
          .network_uuid = interface.network.value,
          .instance_uuid = interface.instance.value,
          .mac = interface.mac,
          .ipv4 = IfSet(interface.ipv4),
          .order = interface.order,
          .model = interface.model,
          .floating = IfSet(interface.floating),
          .open_ports = IfSet(interface.open_ports),
          .published = interface.published,
          .state = FromName<InterfaceState>(interface.state).value_or(InterfaceState::kError),
          .metadata = interface.metadata,
          .version = interface.version};
}

DiskView ToView(const InstanceDisk& disk) {
  return {.device = disk.device,
          .bus = disk.bus,
          .type = disk.type,
          .size_gb = disk.size_gb,
          .blob_uuid = IfSet(disk.blob.value),
          .snapshot_ignores = disk.type == "cdrom"};
}

std::optional<LoginView> ToView(const LoginFacts& login, const std::string& power_state) {
  if (!login.boot) return std::nullopt;
  const bool runs = power_state == "on" || power_state == "paused";
  return LoginView{.user = IfSet(login.user),
                   .host_keys = FindHostKeys(login.host_keys),
                   .boot = runs ? *login.boot : BootState::kUnknown,
                   .from_agent = login.from_agent};
}

json VersionView(const ArtifactVersion& version) {
  return {
      {"uuid", version.blob.uuid.value},
      {"size", version.blob.size},
      {"sha256", version.blob.sha256},
      {"sha512", version.blob.sha512},
      {"virtual size", version.blob.virtual_size},
      {"inspection", ToString(version.blob.inspection)},
      {"inspection_error", version.blob.inspection == Inspection::kDisk
                               ? json()
                               : OrNull(version.blob.inspection_error)},
      {"reference_count", version.references + static_cast<std::int64_t>(version.instances.size())},
      {"depends_on", OrNull(version.blob.depends_on.value)},
      {"instances", version.instances}};
}

}  // namespace

json View(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
  InstanceView view;
  static_cast<InstanceSettings&>(view) = static_cast<const InstanceSettings&>(spec);
  view.uuid = instance.uuid.value;
  view.name = spec.name;
  view.name_space = spec.name_space.value;
  // As requested: an Ansible task compares them, and recreates the instance if they differ.
  view.disk_spec = spec.disks;
  for (std::size_t i = 0; i < instance.disks.size(); ++i)
    view.disks.emplace_back(ToView(instance.disks[i])).image = IfSet(spec.ImageNameOf(i));
  for (const Interface& interface : instance.interfaces)
    view.interfaces.push_back(ToView(interface));
  view.machine_type = control::MachineName(spec);
  view.has_agent = spec.has_agent;
  view.has_password = !spec.password_hash.empty();
  view.disk_total_gb = DiskTotalGb(instance);
  view.login = ToView(instance.login, instance.power_state);
  view.agent_state = instance.agent.state;
  view.agent_start_time = IfSet(instance.agent.start_time);
  view.agent_system_boot_time = IfSet(instance.agent.system_boot_time);
  view.node = instance.node.value;
  view.power_state = FromName<PowerState>(instance.power_state).value_or(PowerState::kOff);
  view.state = instance.state;
  view.status = StatusOf(view.state, view.power_state, !instance.error_message.empty());
  view.error_message = IfSet(instance.error_message);
  view.delete_after_s = LifetimeOf(instance);
  view.delete_at = IfSet(instance.delete_at);
  view.lease = instance.leased;
  view.console_port = IfSet(instance.console_port);
  view.vdi_port = IfSet(instance.vdi_port);
  view.metadata = instance.metadata;
  view.version = instance.version;
  view.requested_placement = IfSet(spec.placed_on.value_or(NodeId()).value);
  view.group_uuid = IfSet(instance.member.group.value);
  view.replaces = IfSet(spec.replaces.value);
  view.waits_for_node = IfSet(instance.waits_for_node.value);
  return ToApi(view);
}

json View(const AgentOperation& operation) {
  return {{"uuid", operation.uuid.value},
          {"namespace", operation.name_space.value},
          {"instance_uuid", operation.instance.value},
          {"state", ToString(operation.state)},
          {"commands", operation.commands},
          {"results", operation.results},
          {"error_message", OrNull(operation.error_message)},
          {"metadata", json::object()},
          {"version", operation.version}};
}

GroupView ToView(const Group& group) {
  GroupView view;
  view.uuid = group.uuid.value;
  view.name = group.name;
  view.name_space = group.name_space.value;
  view.keep = group.keep;
  view.ready = group.ready;
  view.surge = group.surge;
  view.instance = group.wanted;
  view.instance.erase(kRevision);
  view.published = group.published;
  view.problem = IfSet(group.problem);
  view.metadata = group.metadata;
  view.version = group.version;
  return view;
}

NetworkView ToView(const Network& network) {
  NetworkView view;
  view.uuid = network.uuid.value;
  view.name = network.name;
  view.name_space = network.name_space.value;
  view.netblock = ToString(network.netblock);
  view.provide_dhcp = network.provide_dhcp;
  view.provide_nat = network.provide_nat;
  view.provide_dns = network.provide_dns;
  view.reach = ReachView(network.reach);
  view.reachable = ReachView(network.Reachable());
  view.any_address = network.any_address;
  view.floating_gateway = IfSet(network.floating_gateway);
  view.vxid = network.vni;
  view.state = network.state;
  view.metadata = network.metadata;
  view.version = network.version;
  return view;
}

json View(const Network& network) { return ToApi(ToView(network)); }

json View(const Interface& interface) { return ToApi(ToView(interface)); }

json View(const Artifact& artifact) {
  json blobs = json::object();
  for (const ArtifactVersion& version : artifact.versions) {
    blobs[std::to_string(version.index)] = VersionView(version);
  }
  return {
      {"uuid", artifact.uuid.value},
      {"artifact_type", artifact.type},
      {"source_url", artifact.source_url},
      {"namespace", artifact.name_space.value},
      {"state", artifact.state},
      {"error_message", OrNull(artifact.error_message)},
      {"shared", artifact.shared},
      {"max_versions", artifact.max_versions},
      // Clients look it up in `blobs`, and the version with the highest index may be deleted.
      {"index", artifact.versions.empty() ? artifact.index : artifact.versions.back().index},
      {"blob_uuid",
       artifact.versions.empty() ? json(nullptr) : json(artifact.versions.back().blob.uuid.value)},
      {"blobs", std::move(blobs)},
      {"fetching", artifact.is_fetching},
      {"progress", {{"bytes", artifact.fetched_bytes}, {"total_bytes", artifact.total_bytes}}},
      {"metadata", artifact.metadata},
      {"version", artifact.version},
  };
}

json VersionsOf(const Artifact& artifact) {
  json versions = json::array();
  for (const ArtifactVersion& version : artifact.versions) {
    versions.push_back(VersionView(version));
    versions.back()["index"] = version.index;
  }
  return versions;
}

json View(const StoredBlob& stored) {
  json locations = json::array();
  for (const BlobLocation& location : stored.locations) locations.push_back(location.node.value);
  const Blob& blob = stored.blob;
  return {
      {"uuid", blob.uuid.value},
      {"state", "created"},
      {"size", blob.size},
      {"modified", blob.fetched_at},
      {"fetched_at", blob.fetched_at},
      {"last_used", blob.last_used},
      {"depends_on", OrNull(blob.depends_on.value)},
      {"transcodes", json::object()},
      {"locations", std::move(locations)},
      {"reference_count", stored.references + static_cast<std::int64_t>(stored.instances.size())},
      {"sha256", blob.sha256},
      {"sha512", blob.sha512},
      {"instances", stored.instances},
      {"virtual size", blob.virtual_size},
      {"file format", blob.stored ? OrNull(blob.source_format) : json("qcow2")},
      {"mime type", "application/octet-stream"},
      {"metadata", stored.metadata}};
}

json View(const Upload& upload) {
  return {{"uuid", upload.uuid.value},
          {"namespace", upload.name_space.value},
          {"node", upload.node.value},
          {"created_at", upload.created_at},
          {"state", "created"}};
}

json View(const Snapshot& snapshot) {
  return {{"uuid", snapshot.artifact.value},
          {"blob_uuid", snapshot.blob.value},
          // For waiting clients, both states are the same.
          {"state", snapshot.state == "creating" ? "initial" : snapshot.state},
          {"error_message", OrNull(snapshot.error_message)},
          {"source_url", SnapshotUrl(snapshot.instance, snapshot.device)},
          {"device", snapshot.device},
          {"created", snapshot.created_at},
          {"progress", {{"bytes", snapshot.bytes}, {"total_bytes", snapshot.total_bytes}}}};
}

json View(const Namespace& space) {
  json trusted = json::array({kSystemNamespace.value});
  for (const NamespaceId& other : space.trusted) trusted.push_back(other.value);
  json lesser_keys = json::object();
  for (const NamespaceKey& key : space.lesser_keys) {
    lesser_keys[key.name] = {{"read_only", key.read_only},
                             {"expires_at", key.expires_at == 0 ? json() : json(key.expires_at)}};
  }
  return {{"name", space.name.value},
          {"state", space.state},
          {"keys", space.key_names},
          {"lesser_keys", std::move(lesser_keys)},
          {"trust", {{"full", std::move(trusted)}}},
          {"limits", space.limits},
          {"reach", ReachView(space.reach)},
          {"public_ports", space.public_ports.empty() ? json() : json(space.public_ports)},
          {"metadata", space.metadata},
          {"version", space.version}};
}

json View(const NodeRecord& node, const ClusterView& cluster, const store::ClusterRows& rows) {
  const MemberView* const member = cluster.Find(node.name);
  return {{"name", node.name.value},
          {"uuid", NodeUuid(rows.id, node.name)},
          {"ip", node.ip},
          {"fqdn", node.fqdn},
          {"zone", node.zone},
          {"state", node.state},
          {"lastseen", node.last_seen},
          {"version", "1"},
          {"release", node.release},
          {"is_hypervisor", true},
          // Names of roles are fixed by the client; those without a meaning here are false.
          {"is_network_node", node.name == cluster.role.holder},
          {"is_database_node", IsDatabaseNode(node, rows.database_hosts)},
          {"is_etcd_master", false},
          {"is_eventlog_node", false},
          {"is_cluster_maintainer", false},
          {"limit", RoomView(node.limit)},
          {"used", RoomView(node.used)},
          {"gossip", member == nullptr ? json(nullptr) : View(*member, cluster)},
          {"drained", node.drained},
          {"architecture", ToString(node.hardware.architecture)},
          {"virt_type", node.virt_type},
          {"metadata", node.metadata}};
}

json View(const MemberView& member, const ClusterView& cluster) {
  const auto& advert = member.advert;
  const bool told = advert && advert->capacity.limit != gossip::Amounts();
  json evidence = json::array();
  for (const gossip::Witness& witness : member.witnesses) evidence.push_back(WitnessView(witness));
  return {{"name", member.name.value},
          {"self", member.self},
          {"address", ToString(IpAddress{member.address.ip})},
          {"port", member.address.port},
          {"state", ToString(member.state)},
          {"since", member.since},
          {"incarnation", member.incarnation},
          {"role", member.name == cluster.role.holder ? json("network-services") : json(nullptr)},
          {"role_term", advert ? json(advert->role.highest.term) : json(nullptr)},
          {"ready_to_serve", advert && advert->role.ready},
          {"release", advert ? OrNull(advert->identity.version) : json(nullptr)},
          {"api_port", advert ? OrNull(int{advert->identity.api_port}) : json(nullptr)},
          {"round_trip_ms", OrNull(member.round_trip_ms)},
          {"limit", told ? RoomView(advert->capacity.limit) : json(nullptr)},
          {"used", told ? RoomView(advert->capacity.used) : json(nullptr)},
          {"instances", advert ? json(advert->capacity.instances) : json(nullptr)},
          {"suspected_at", member.witnesses.empty() ? json(nullptr) : json(member.suspected_at)},
          {"evidence", std::move(evidence)}};
}

json View(const Event& event) {
  return {{"timestamp", event.timestamp},
          {"type", event.type},
          {"fqdn", event.node},
          {"duration", OrNull(event.duration_s)},
          {"message", event.message},
          {"extra", event.extra},
          {"id", event.id},
          {"object_type", event.object_type},
          {"object", event.object},
          {"name", event.name},
          {"namespace", event.name_space},
          {"by", event.actor.empty() ? json::object() : event.actor}};
}

}  // namespace sf::api
