// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/parts.h"

#include "compute/process_usage.h"
#include "images/integrity.h"
#include "node/api/forwarding/peer_health.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/cluster/database_hosts.h"
#include "node/control/groups/group_members.h"
#include "node/control/instances/restart.h"
#include "node/daemon/health_values.h"
#include "node/options/config.h"
#include "node/options/host_facts.h"

namespace sf {
namespace {

/// Gossip knows a node before its row exists, but only one of its addresses.
std::set<std::string> AddressesOfNodes(const Core& core) {
  std::set<std::string> addresses = ReadOwnAddresses();
  const auto view = core.view();
  for (const MemberView& member : view->members)
    addresses.insert(ToString(IpAddress{member.address.ip}));
  const auto rows = core.rows.Last();
  for (const NodeRecord& node : rows->nodes) {
    addresses.insert(node.addresses4.begin(), node.addresses4.end());
    addresses.insert(node.addresses6.begin(), node.addresses6.end());
  }
  return addresses;
}

notify::Notifier::Options NotifierOptions(Core& core, api::Context& context) {
  return {.self = core.self,
          .saved = notify::LoadState(core.config.storage_path),
          .now = &notify::WallClock,
          .rows = [&core] { return core.rows.Last(); },
          .ask = std::bind_front(api::AskForHealth, std::ref(context)),
          .check_cluster = std::bind_front(api::CheckCluster, std::ref(context)),
          .deliver =
              [&core](const auto& targets, auto kind, const auto& message) {
                return notify::Deliver(targets, kind, message, {core.config.zone, core.self.value},
                                       core.jobs.stop_token());
              }};
}

/// The file was checked at the start.
images::ShortNames ShortNamesOf(const Core& core) {
  return *images::ReadShortNames(core.templates, core.config.guest_architecture);
}

control::Context ControlOf(Core& core, FileParts& files, const api::Wake& wake) {
  return {.store = *core.store,
          .rows = core.rows,
          .short_names = ShortNamesOf(core),
          .cluster = core.view,
          .wake = wake,
          .fetch_image =
              [&core, wake](const NamespaceId& owner, const std::string& url) {
                return control::RequestImage(*core.store, NodeForImages(*core.view(), core.self),
                                             wake, owner, url);
              },
          .check_image =
              [&files](const store::Store& store, const NamespaceId& owner,
                       const std::string& url) { return files.access.Check(store, owner, url); },
          .shares_ports = core.config.publish_address.has_value(),
          .gives_agent = core.config.guest_agent,
          .architecture = core.config.guest_architecture,
          .lost_grace = core.config.node_lost_grace};
}

reconcile::RestartSteps RestartStepsOf(control::Context& context) {
  return {.complete = std::bind_front(control::CompleteRestart, std::ref(context)),
          .wake = context.wake};
}

Result<http::BodyStream> OpenMovingFile(const reconcile::MoveSender& sender, const NodeId& reader,
                                        const InstanceId& id, const std::string& move,
                                        const std::string& file) {
  auto stream = TRY(sender.Open(reader, id, move, file));
  return http::BodyStream{stream.bytes, std::move(stream.write)};
}

}  // namespace

FileParts::FileParts(Core& core, const api::Wake& wake)
    : blobs(core.config.storage_path / "blobs"),
      cache(core.config.storage_path / "images",
            ToImageLimits(
                core.config, [&core] { return AddressesOfNodes(core); },
                [this](std::uint64_t bytes) { return shelf.EnsureRoom(bytes); }),
            &blobs),
      access({.self = core.self,
              .rows = core.rows,
              .allowed = core.config.image_rules.allow,
              .short_names = ShortNamesOf(core),
              .publish_address = core.config.publish_address}),
      uploads(core.config.storage_path / "blobs/uploads",
              {core.config.upload_max_bytes, [this] { return shelf.KeptFree(); }},
              [this, &core](const std::string& uuid, std::uint64_t bytes) {
                const auto upload = core.store->uploads.Find(UploadId(uuid));
                (void)shelf.MakeRoom(bytes, upload ? upload->name_space : NamespaceId());
              }),
      peers(core.self, core.read_keys, core.view, core.authorities),
      copier({.can_reach = std::bind_front(&api::PeerBlobs::CanReach, &peers),
              .read = std::bind_front(&api::PeerBlobs::Read, &peers)},
             arriving, core.metrics),
      disposal(core.self, core.config.storage_path, *core.store, core.rows, core.expiry, blobs,
               core.metrics),
      shelf({.settings = ToShelfSettings(core.config),
             .store = *core.store,
             .rows = core.rows,
             .cache = cache,
             .files = blobs,
             .copier = copier,
             .disposal = disposal,
             .cluster = core.view,
             .wake_other = wake}),
      fetcher({.self = core.self,
               .store = *core.store,
               .cache = cache,
               .access = access,
               .shelf = shelf,
               .copier = copier,
               .cluster = core.view,
               .metrics = core.metrics}),
      scrub(core.config.storage_path / "scrub.json", std::chrono::days(30),
            [&core] { return images::FilesToVerify(core.config.storage_path); }),
      base_scrub(core.config.storage_path / "scrub-bases.json", std::chrono::weeks(1),
                 [this] { return shelf.BasesInUse(); }),
      repair({.storage = core.config.storage_path,
              .loop = core.loop,
              .workers = core.workers,
              .store = *core.store,
              .rows = core.rows,
              .cache = cache,
              .files = blobs,
              .shelf = shelf,
              .fetcher = fetcher}),
      copies({.loop = core.loop,
              .workers = core.workers,
              .store = *core.store,
              .shelf = shelf,
              .fetcher = fetcher,
              .most_copies = core.limits.copies,
              .on_plan = [this] { repair.LookForRequests(); },
              .metrics = core.metrics}) {}

NetworkParts::NetworkParts(Core& core, const api::Wake& wake)
    : public_ports({.self = core.self,
                    .loop = core.loop,
                    .workers = core.workers,
                    .rows = core.rows,
                    .cluster = core.view,
                    .uplink = core.uplink,
                    .ports = {ToMeshSettings(core.config, core.cluster_id), core.templates},
                    .metrics = core.metrics,
                    .wake = wake}),
      ipv6({.self = core.self,
            .loop = core.loop,
            .workers = core.workers,
            .rows = core.rows,
            .cluster = core.view,
            .forwarding = {core.cluster_id, core.templates},
            .uplink = core.uplink,
            .metrics = core.metrics}),
      database(core.config, core.loop, core.workers, core.rows, core.view),
      lans(core.loop, core.workers, core.rows, core.store->events, core.self),
      meshes({.self = core.self,
              .loop = core.loop,
              .workers = core.workers,
              .rows = core.rows,
              .templates = core.templates,
              .cluster = core.view,
              .settings = ToMeshSettings(core.config, core.cluster_id),
              .metrics = core.metrics,
              .on_pass =
                  [this] {
                    public_ports.Wake();
                    ipv6.Wake();
                    database.Wake();
                    lans.Wake();
                  }}),
      voice(meshes, core.rows, core.config.node_lost_grace),
      connections(core.loop, core.workers, core.rows, core.self, core.cluster_id),
      addresses(core.store->cluster, [this] { services.Wake(); }),
      services({.loop = core.loop,
                .workers = core.workers,
                .rows = core.rows,
                .cluster = core.view,
                .templates = core.templates,
                .uplink = core.uplink,
                .settings = ToServicesSettings(core.config, core.first.secrets),
                .metrics = core.metrics,
                .events = core.store->events,
                .addresses = addresses,
                .on_capable = [this, &core](bool capable) {
                  core.cluster->SetCapable(capable && meshes.CanSend() &&
                                           !core.config.node_mesh_nic.empty());
                }}) {}

GuestParts::GuestParts(Core& core, FileParts& files, NetworkParts& networks, const api::Wake& wake,
                       reconcile::Reconciler::Report report)
    : hypervisor(core.config.libvirt_uri, core.cluster_id),
      hardware(core.templates, core.config.guest_architecture),
      host{.self = core.self,
           .cluster_id = core.cluster_id,
           .zone = core.config.zone,
           .instances_folder = core.config.storage_path / "instances",
           .virt_type = [&core] { return core.accelerator->Choose(); },
           .console_address = core.config.console_address,
           .has_console_ports = core.config.has_console_ports,
           .dns_servers = [&core] { return core.uplink.Read()->dns_servers; },
           .iops = core.config.guest_iops,
           .pci_devices = [this] { return hardware.Describe(1).devices; }},
      control(ControlOf(core, files, wake)),
      agents({.workers = core.workers,
              .store = *core.store,
              .rows = core.rows,
              .blobs = files.blobs,
              .shelf = files.shelf,
              .settings = ToAgentSettings(core.config)}),
      builder({.settings = host,
               .store = *core.store,
               .rows = core.rows,
               .cache = files.cache,
               .access = files.access,
               .shelf = files.shelf,
               .disposal = files.disposal,
               .hypervisor = hypervisor,
               .plugs = {.join = std::bind_front(&reconcile::MeshKeeper::Join, &networks.meshes),
                         .leave = std::bind_front(&reconcile::MeshKeeper::Leave, &networks.meshes)},
               .flush = std::bind_front(&reconcile::Agents::Flush, &agents),
               .give_way = std::bind_front(control::GiveWay, std::ref(control)),
               .templates = core.templates,
               .metrics = core.metrics}),
      power(
          {.settings = host,
           .requests_directory = fmt::format("/run/sf-power/{:.8}-{}", core.cluster_id, core.self),
           .store = *core.store,
           .rows = core.rows,
           .hypervisor = hypervisor,
           .builder = builder,
           .shelf = files.shelf,
           .workers = core.workers,
           .metrics = core.metrics,
           .boot_ends = std::bind_front(&reconcile::Agents::EndBoot, &agents)}),
      restarts({.settings = host,
                .store = *core.store,
                .rows = core.rows,
                .hypervisor = hypervisor,
                .power = power,
                .steps = RestartStepsOf(control)}),
      move_sender(host, *core.store, files.cache),
      move_receiver({.settings = host,
                     .store = *core.store,
                     .rows = core.rows,
                     .cache = files.cache,
                     .shelf = files.shelf,
                     .read = std::bind_front(&api::PeerBlobs::ReadMovingFile, &files.peers),
                     .steps = RestartStepsOf(control)}),
      snapshot_taker({.settings = host,
                      .shelf = files.shelf,
                      .store = *core.store,
                      .hypervisor = hypervisor,
                      .blobs = files.blobs,
                      .flush = std::bind_front(&reconcile::Agents::Flush, &agents),
                      .templates = core.templates,
                      .metrics = core.metrics}),
      self_test(core.config.libvirt_uri, core.config.guest_architecture, core.templates),
      build_check(
          core.loop, core.workers, core.config.storage_path,
          [this] { return self_test.Run(host.virt_type()); },
          [&core](bool can_build) { core.cluster->SetCanBuild(can_build); }),
      reconciler({.loop = core.loop,
                  .workers = core.workers,
                  .store = *core.store,
                  .rows = core.rows,
                  .expiry = core.expiry,
                  .hypervisor = hypervisor,
                  .cache = files.cache,
                  .builder = builder,
                  .power = power,
                  .restarts = restarts,
                  .moves = move_receiver,
                  .disposal = files.disposal,
                  .fetcher = files.fetcher,
                  .snapshot_taker = snapshot_taker,
                  .build_check = build_check,
                  .settings = host,
                  .limits = core.limits,
                  .metrics = core.metrics,
                  .report = std::move(report),
                  .on_snapshot = [&files] { files.copies.OnSnapshotTaken(); }}),
      local({.self = core.self,
             .instances_folder = host.instances_folder,
             .screen_host = ScreenHost(core.config),
             .store = *core.store,
             .hypervisor = hypervisor,
             .blobs = files.blobs,
             .workers = core.workers,
             .request_power = std::bind_front(&reconcile::PowerKeeper::Request, &power),
             .own_addresses = &ReadOwnAddresses}) {
  hypervisor.OnStart(std::bind_front(&reconcile::BuildCheck::NoteStart, &build_check));
}

ApiParts::ApiParts(Core& core, FileParts& files, NetworkParts& networks, GuestParts& guests,
                   const api::Wake& wake)
    : control(guests.control),
      api({.store = *core.store,
           .rows = core.rows,
           .control = control,
           .local = guests.local,
           .metrics = core.metrics,
           .self = core.self,
           .token_secret = core.first.secrets.token_secret,
           .zone = core.config.zone,
           .login_failures = core.config.login_failures,
           .keys = core.read_keys,
           .forwards = static_cast<std::ptrdiff_t>(core.config.api_threads + 1) / 2,
           .images = files.cache,
           .blobs = files.blobs,
           .arriving = files.arriving,
           .uploads = files.uploads,
           .cluster = core.view,
           .authorities = core.authorities,
           .https = core.certificates->server() != nullptr,
           .public_key = [&core] { return core.certificates->public_key(); },
           .is_public_name =
               [&core](const std::string& name) {
                 return core.certificates->server()->IsPublicName(name);
               },
           .join_options =
               [&core] {
                 Config now = core.config;
                 now.sql.password = DatabasePassword(now);
                 return SharedOptions(now);
               },
           .publish_address = core.config.publish_address,
           .wake = wake,
           .ping = std::bind_front(&reconcile::NetworkServices::Ping, &networks.services),
           .connect = std::bind_front(&reconcile::NetworkServices::Connect, &networks.services),
           .moving_file = std::bind_front(OpenMovingFile, std::cref(guests.move_sender)),
           .usage = guests.usage,
           .processes = [&core] { return compute::MeasureProcesses(core.cluster_id); },
           .health_report = [this] { return monitor.Report(); },
           .full_health_report =
               [this] {
                 HealthView report = monitor.FullReport();
                 report.notifier = notifier.Report();
                 return report;
               }}),
      notifier(NotifierOptions(core, api.context)),
      monitor([this, &core, &files, &networks, &guests] {
        return ReadHealth(core, files, networks, guests, *this);
      }),
      groups({.loop = core.loop,
              .workers = core.workers,
              .store = *core.store,
              .rows = core.rows,
              .expiry = core.expiry,
              .steps = {.make = std::bind_front(control::MakeMember, std::ref(control)),
                        .rehearse = std::bind_front(control::RehearseMember, std::ref(control)),
                        .wake = wake,
                        .redirect = std::bind_front(wake, core.self),
                        .are_open = std::bind_front(&reconcile::NetworkServices::AreOpen,
                                                    &networks.services)},
              .metrics = core.metrics}),
      server(ToHttpOptions(core.config, core.certificates->server(),
                           std::bind_front(&api::Router::StreamsBody, &api.router), tunnels),
             std::bind_front(&api::Api::Handle, &api)) {}

}  // namespace sf
