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

/// For Capacity and gossip::Amounts, which have the same fields.
template <class Room>
RoomView RoomOf(const Room& room) {
  return {static_cast<std::int64_t>(room.cpus), static_cast<std::int64_t>(room.memory_mb),
          static_cast<std::int64_t>(room.disk_gb)};
}

std::optional<GrantorView> ViewOfGrantor(const Grantor& by, const Caller& reader) {
  if (by.name_space.empty()) return std::nullopt;
  return GrantorView{by.name_space.value,
                     reader.Manages(by.name_space) ? std::optional(by.key_name) : std::nullopt};
}

/// The findings of a witness, and the paths that it used.
EvidenceView WitnessView(const gossip::Witness& witness) {
  const auto view = [&witness](const char* found, const char* paths) {
    return EvidenceView{witness.name.value, found, paths};
  };
  switch (witness.evidence) {
    case gossip::Evidence::kGone: return view("gone", "the host is up but refused the connection");
    case gossip::Evidence::kFrozen:
      return view(
          "frozen",
          "no response to direct or indirect UDP probes; the host accepted a TCP connection");
    case gossip::Evidence::kSilent: break;
  }
  return view("silent", "no response to direct or indirect UDP probes, or to TCP");
}

/// Records have 0 or an empty text where the API has null.
template <class T>
std::optional<T> IfSet(const T& value) {
  return value == T() ? std::nullopt : std::optional(value);
}

DiskView ToView(const InstanceDisk& disk) {
  return {.device = disk.device,
          .bus = disk.bus,
          .type = disk.type,
          .size_gb = disk.size_gb,
          .blob_uuid = IfSet(disk.blob.value),
          .snapshot_ignores = disk.type == "cdrom"};
}

std::optional<LoginView> ToView(const LoginFacts& login, PowerState power_state) {
  if (!login.boot) return std::nullopt;
  const bool runs = power_state == PowerState::kOn || power_state == PowerState::kPaused;
  return LoginView{
      .user = IfSet(login.user),
      .host_keys = FindHostKeys(login.host_keys),
      .boot = runs ? *login.boot : BootState::kUnknown,
      .from_agent = login.from_agent,
      .error = runs && login.boot == BootState::kComplete ? IfSet(login.error) : std::nullopt};
}

std::optional<RestartView> ViewOfRestart(const Instance& instance) {
  if (!instance.restart || IsEnding(instance.state)) return std::nullopt;
  const Restart& restart = *instance.restart;
  return RestartView{.state = restart.state,
                     .node = restart.node.value,
                     .differences = ReadAnswer<std::vector<Difference>>(restart.differences)
                                        .value_or(std::vector<Difference>()),
                     .copied_bytes = restart.copied_bytes,
                     .total_bytes = restart.total_bytes,
                     .error = IfSet(restart.error)};
}

}  // namespace

InterfaceView View(const Interface& interface) {
  const auto ipv6 = Ipv6Of(interface);
  return {.uuid = interface.uuid.value,
          .network_uuid = interface.network.value,
          .instance_uuid = interface.instance.value,
          .mac = interface.mac,
          .is_mac_chosen = interface.is_mac_chosen,
          .ipv4 = IfSet(interface.ipv4),
          .ipv6 = ipv6 ? std::optional(ToString(*ipv6)) : std::nullopt,
          .order = interface.order,
          .model = interface.model,
          .floating = IfSet(interface.floating),
          .open_ports = ShowOpenPorts(interface.open_ports),
          .from = interface.floating_from,
          .published = interface.published,
          .state = FromName<InterfaceState>(interface.state).value_or(InterfaceState::kError),
          .metadata = interface.metadata,
          .version = interface.version};
}

InstanceView View(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
  InstanceView view;
  static_cast<InstanceSettings&>(view) = static_cast<const InstanceSettings&>(spec);
  view.spare_disk_gb = spec.SpareGbFor(spec.spare_disk_gb);
  view.uuid = instance.uuid.value;
  view.name = spec.name;
  view.name_space = spec.name_space.value;
  // As requested: an Ansible task compares them, and recreates the instance if they differ.
  view.disk_spec = spec.disks;
  for (std::size_t i = 0; i < instance.disks.size(); ++i)
    view.disks.emplace_back(ToView(instance.disks[i])).image = IfSet(spec.ImageNameOf(i));
  view.interfaces = ViewAll(instance.interfaces);
  view.machine_type = control::MachineName(spec);
  view.has_agent = spec.has_agent;
  view.has_password = !spec.password_hash.empty();
  view.disk_total_gb = DiskTotalGb(instance);
  // After a restore, every instance shows its state from the backup until its node reports.
  view.power_state =
      instance.power_state == PowerState::kUnknown ? PowerState::kOn : instance.power_state;
  view.login = ToView(instance.login, view.power_state);
  view.agent_state = instance.agent.state;
  view.agent_start_time = IfSet(instance.agent.start_time);
  view.agent_system_boot_time = IfSet(instance.agent.system_boot_time);
  view.node = instance.node.value;
  view.state = instance.state;
  view.status = StatusOf(view.state, view.power_state, !instance.error_message.empty());
  view.error_message = IfSet(instance.error_message);
  view.delete_after_s = LifetimeOf(instance);
  view.delete_at = IfSet(DeletionTimeOf(instance));
  view.lease = instance.leased;
  view.console_port = instance.has_console_socket ? 0 : IfSet(instance.console_port);
  view.vdi_port = IfSet(instance.vdi_port);
  view.metadata = instance.metadata;
  view.version = instance.version;
  view.requested_placement = IfSet(spec.placed_on.value_or(NodeId()).value);
  view.group_uuid = IfSet(instance.member.group.value);
  view.replaces = IfSet(spec.replaces.value);
  view.undo_until = IfSet(instance.undo_until);
  view.waits_for_node = IfSet(instance.waits_for_node.value);
  const Creation creation = CreationOf(instance);
  view.created_at = IfSet(creation.at);
  view.created_by = IfSet(creation.by);
  view.stop_at = IfSet(StopTimeOf(instance));
  view.restart = ViewOfRestart(instance);
  for (const InstanceId& id : spec.former_uuids) view.former_uuids.push_back(id.value);
  if (const auto& schedule = instance.snapshots; schedule && !IsEnding(instance.state)) {
    view.snapshots = {.name = schedule->name,
                      .every_s = schedule->every_s,
                      .keep = schedule->keep,
                      .at = schedule->TextOfAt(),
                      .last_at = IfSet(schedule->last_at),
                      .next_at = schedule->NextAt(),
                      .error = IfSet(schedule->error)};
  }
  return view;
}

AgentOperationView View(const AgentOperation& operation) {
  return {.uuid = operation.uuid.value,
          .name_space = operation.name_space.value,
          .instance_uuid = operation.instance.value,
          .state = operation.state,
          .commands = operation.commands,
          .results = operation.results,
          .error_message = IfSet(operation.error_message),
          .version = operation.version};
}

GroupView View(const Group& group) {
  GroupView view;
  view.uuid = group.uuid.value;
  view.name = group.name;
  view.name_space = group.name_space.value;
  view.keep = group.keep;
  view.ready = group.ready;
  view.surge = group.surge;
  view.instance = group.wanted;
  view.instance.erase(kRevision);
  view.previous_instance = group.previous;
  if (view.previous_instance.is_object()) view.previous_instance.erase(kRevision);
  view.published = group.published;
  view.problem = IfSet(group.problem);
  view.metadata = group.metadata;
  view.version = group.version;
  return view;
}

NetworkView View(const Network& network) {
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
  view.isolated = IfSet(network.isolated);
  view.ipv6 = network.netblock6.has_value();
  if (network.netblock6) view.netblock6 = ToString(*network.netblock6);
  if (const auto& lan = network.lan) {
    view.bridge = lan->bridge;
    view.range = ToString(lan->range);
    view.router = ToString(lan->router);
    view.dns_server = ToString(lan->dns_server);
  }
  view.floating_gateway = IfSet(network.floating_gateway);
  view.vxid = network.vni;
  view.state = network.state;
  view.metadata = network.metadata;
  view.version = network.version;
  return view;
}

VersionView View(const ArtifactVersion& version) {
  const Blob& blob = version.blob;
  return {.uuid = blob.uuid.value,
          .size = blob.size,
          .sha256 = blob.sha256,
          .sha512 = blob.sha512,
          .virtual_size = blob.virtual_size,
          .inspection = blob.inspection,
          .inspection_error =
              blob.inspection == Inspection::kDisk ? std::nullopt : IfSet(blob.inspection_error),
          .reference_count = version.references + std::ssize(version.instances),
          .depends_on = IfSet(blob.depends_on.value),
          .is_difference = blob.is_difference,
          .instances = version.instances,
          .missing = blob.is_missing,
          .flushed = blob.flushed};
}

ArtifactView View(const Artifact& artifact) {
  ArtifactView view{
      .uuid = artifact.uuid.value,
      .artifact_type = artifact.type,
      .source_url = artifact.source_url,
      .name_space = artifact.name_space.value,
      .state = FromName<ArtifactState>(artifact.state).value_or(ArtifactState::kError),
      .error_message = IfSet(artifact.error_message),
      .shared = artifact.shared,
      .shared_with_children = artifact.shared_with_children,
      .max_versions = artifact.max_versions,
      .index = artifact.index,
      .fetching = artifact.is_fetching,
      .progress = {artifact.fetched_bytes, artifact.total_bytes},
      .metadata = artifact.metadata,
      .version = artifact.version};
  for (const ArtifactVersion& version : artifact.versions) {
    view.blobs[std::to_string(version.index)] = View(version);
    // Clients look it up in `blobs`, and the version with the highest index may be deleted.
    view.index = version.index;
    view.blob_uuid = version.blob.uuid.value;
  }
  return view;
}

BlobView View(const StoredBlob& stored) {
  const Blob& blob = stored.blob;
  BlobView view{.uuid = blob.uuid.value,
                .size = blob.size,
                .modified = blob.fetched_at,
                .fetched_at = blob.fetched_at,
                .last_used = blob.last_used,
                .depends_on = IfSet(blob.depends_on.value),
                .is_difference = blob.is_difference,
                .reference_count = stored.references + std::ssize(stored.instances),
                .sha256 = blob.sha256,
                .sha512 = blob.sha512,
                .instances = stored.instances,
                .virtual_size = blob.virtual_size,
                .file_format = blob.stored ? IfSet(blob.source_format) : "qcow2",
                .metadata = stored.metadata};
  for (const BlobLocation& location : stored.locations)
    view.locations.push_back(location.node.value);
  return view;
}

UploadView View(const Upload& upload) {
  return {.uuid = upload.uuid.value,
          .name_space = upload.name_space.value,
          .node = upload.node.value,
          .created_at = upload.created_at};
}

SnapshotView View(const Snapshot& snapshot) {
  return {.uuid = snapshot.artifact.value,
          .blob_uuid = snapshot.blob.value,
          // For waiting clients, creating is the same as initial.
          .state = FromName<SnapshotState>(snapshot.state).value_or(SnapshotState::kInitial),
          .error_message = IfSet(snapshot.error_message),
          .source_url = SnapshotUrl(snapshot.instance, snapshot.device),
          .device = snapshot.device,
          .created = snapshot.created_at,
          .progress = {snapshot.bytes, snapshot.total_bytes},
          .flushed = snapshot.flushed};
}

NamespaceView View(const Namespace& space) {
  NamespaceView view{.name = space.name.value,
                     .state = space.state,
                     .keys = space.key_names,
                     .keys_created_at = space.keys_created_at,
                     .trust = {{kSystemNamespace.value}},
                     .limits = space.limits,
                     .nested_virtualization = space.nested_virtualization,
                     .reach = ReachView(space.reach),
                     .public_ports = IfSet(space.public_ports),
                     .stop_after = IfSet(space.stop_after_s),
                     .parent = IfSet(space.parent.value),
                     .metadata = space.metadata,
                     .version = space.version};
  if (!space.budget.empty()) view.budget = space.budget;
  for (const NamespaceId& other : space.trusted) view.trust.full.push_back(other.value);
  for (const NamespaceKey& key : space.lesser_keys)
    view.lesser_keys[key.name] = {key.read_only, IfSet(key.expires_at)};
  return view;
}

KeyView View(const KeyHistory& history, const Caller& reader) {
  return {.name_space = history.name_space.value,
          .name = history.key.name,
          .read_only = history.key.read_only,
          .expires_at = IfSet(history.key.expires_at),
          .set_at = IfSet(history.set_at),
          .set_by = ViewOfGrantor(history.set_by, reader),
          .last_used_at = IfSet(history.last_used_at)};
}

KeyGrantsView View(const KeyGrants& grants, const Caller& reader) {
  KeyGrantsView view{.untraced_keys = grants.untraced_keys};
  for (const KeyHistory& key : grants.keys) view.keys.push_back(View(key, reader));
  for (const TrustHistory& trust : grants.trusts) {
    view.trusts.push_back(
        {trust.name_space.value, trust.trusted.value, ViewOfGrantor(trust.set_by, reader)});
  }
  return view;
}

KeyDeletionView View(const DeletedKey& deletion, const Caller& reader) {
  const KeyGrantsView deleted = View(deletion.deleted, reader);
  return {View(deletion.kept, reader), deleted.keys, deleted.trusts};
}

NodeView View(const NodeRecord& node, const ClusterView& cluster, const store::ClusterRows& rows) {
  const MemberView* const member = cluster.Find(node.name);
  return {.name = node.name.value,
          .uuid = NodeUuid(rows.id, node.name),
          .ip = node.ip,
          .fqdn = node.fqdn,
          .zone = node.zone,
          .is_database_node = IsDatabaseNode(node, rows.database_hosts),
          .state = node.state,
          .lastseen = node.last_seen,
          .release = node.release,
          .is_network_node = node.name == cluster.role.holder,
          .limit = RoomOf(node.limit),
          .used = RoomOf(node.used),
          .gossip = member == nullptr ? std::nullopt : std::optional(View(*member, cluster)),
          .drained = node.drained,
          .architecture = std::string(ToString(node.hardware.architecture)),
          .virt_type = node.virt_type,
          .metadata = node.metadata};
}

GossipView View(const MemberView& member, const ClusterView& cluster) {
  GossipView view{.name = member.name.value,
                  .self = member.self,
                  .address = ToString(IpAddress{member.address.ip}),
                  .port = member.address.port,
                  .state = std::string(ToString(member.state)),
                  .since = member.since,
                  .incarnation = member.incarnation,
                  .round_trip_ms = member.round_trip_ms};
  if (member.name == cluster.role.holder) view.role = "network-services";
  if (!member.witnesses.empty()) view.suspected_at = member.suspected_at;
  for (const gossip::Witness& witness : member.witnesses)
    view.evidence.push_back(WitnessView(witness));
  const auto& advert = member.advert;
  if (!advert) return view;
  view.role_term = advert->role.highest.term;
  view.ready_to_serve = advert->role.ready;
  view.release = IfSet(advert->identity.version);
  view.api_port = IfSet(advert->identity.api_port);
  view.api_tls = advert->identity.api_tls;
  view.instances = advert->capacity.instances;
  if (advert->capacity.limit != gossip::Amounts()) {
    view.limit = RoomOf(advert->capacity.limit);
    view.used = RoomOf(advert->capacity.used);
  }
  return view;
}

EventView View(const Event& event) {
  return {.timestamp = event.timestamp,
          .type = event.type,
          .fqdn = event.node,
          .duration = event.duration_s,
          .message = event.message,
          .extra = event.extra,
          .id = event.id,
          .object_type = event.object_type,
          .object = event.object,
          .name = event.name,
          .name_space = event.name_space,
          .by = event.actor.empty() ? json::object() : event.actor,
          .action = event.action};
}

}  // namespace sf::api
