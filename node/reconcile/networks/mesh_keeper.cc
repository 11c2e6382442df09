// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/mesh_keeper.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "net/lan_bridges.h"
#include "net/mesh.h"
#include "node/base/log.h"
#include "node/reconcile/networks/lan_guests.h"
#include "node/reconcile/networks/mesh_peers.h"

namespace sf::reconcile {
namespace {

using namespace std::chrono_literals;

constexpr int kMeshTicks = 10;
constexpr int kTicksUntilSettled = 2;

/// Guests of a LAN whose bridge is missing get the MTU of Ethernet.
int LanMtu(const Lan& lan, const net::Kernel& kernel) {
  constexpr int kEthernetMtu = 1500;
  const auto bridge = std::ranges::find(kernel.links, lan.bridge, &net::Link::name);
  return bridge == kernel.links.end() ? kEthernetMtu : bridge->mtu;
}

/// Names the first bridge of a LAN that `nics` need and cannot use. It is empty if there is none.
std::string FindLanProblem(const std::vector<net::GuestNic>& nics, const net::Kernel& kernel) {
  std::map<std::string, net::Link> links;
  for (const net::Link& link : kernel.links) links[link.name] = link;
  for (const net::GuestNic& nic : nics) {
    if (nic.lan_bridge.empty()) continue;
    if (const std::string why = net::LanBridgeProblem(links, nic.lan_bridge); !why.empty())
      return fmt::format("guests cannot use the bridge {}, because {}", nic.lan_bridge, why);
  }
  return "";
}

/// The addresses that no guest on `lan` may use. It is empty if `rows` were never read.
std::set<Netblock> ReservedOn(const Lan& lan, const store::Picture& rows) {
  const auto floating = rows.networks.find(kFloatingNetwork);
  if (floating == rows.networks.end()) return {};
  const Netblock& floating_block = floating->second->netblock;
  std::set<Netblock> reserved = {floating_block};
  const auto reserve = [&](const Result<IpAddress>& address) {
    if (address && !floating_block.Contains(*address)) reserved.insert(Netblock::Of(*address));
  };
  const auto reserve_for = [&reserve](const Lan& one) {
    reserve(one.router);
    reserve(one.service_address());
  };
  reserve_for(lan);
  for (const auto& [id, network] : rows.networks) {
    if (network->lan && network->lan->bridge == lan.bridge) reserve_for(*network->lan);
  }
  for (const NodeRecord& node : rows.nodes) {
    reserve(IpAddress::Parse(node.ip));
    reserve(IpAddress::Parse(node.public_ip));
    // These include PUBLISH_ADDRESS.
    for (const std::string& address : node.addresses4) reserve(IpAddress::Parse(address));
  }
  return reserved;
}

Result<net::GuestNic> ToGuestNic(const store::Picture& rows, const Interface& interface,
                                 const Network& network, int mesh_mtu, const net::Kernel& kernel) {
  // The row of the instance may not be known yet.
  const auto instance = rows.instances.find(interface.instance);
  const bool is_member =
      instance != rows.instances.end() && !instance->second->member.group.empty();
  net::GuestNic nic{.interface = interface.uuid,
                    .instance = interface.instance,
                    .vni = network.vni,
                    .mtu = network.lan ? LanMtu(*network.lan, kernel) : mesh_mtu,
                    .mac = interface.mac,
                    .timed = is_member};
  if (network.lan) nic.lan_bridge = network.lan->bridge;
  nic.isolated = network.isolated;
  nic.has_ipv6 = network.netblock6.has_value();
  nic.address6 = Ipv6Of(interface);
  if (network.any_address && network.lan) nic.reserved = ReservedOn(*network.lan, rows);
  if (network.any_address && !network.lan) nic.gateway = network.netblock.gateway();
  if (!interface.ipv4.empty()) nic.addresses.insert(TRY(IpAddress::Parse(interface.ipv4)));
  for (const std::string& routed : network.routed) {
    nic.addresses.insert(TRY(IpAddress::Parse(routed)));
  }
  return nic;
}

std::map<net::Vni, NetworkId> Networks(const store::Picture& rows) {
  std::map<net::Vni, NetworkId> networks;
  for (const auto& [id, network] : rows.networks) {
    if (network->vni != 0 && !network->lan) networks[network->vni] = id;
  }
  return networks;
}

/// Whether a NIC exists that is not among `nics`.
bool HasUnwanted(const std::vector<net::GuestNic>& nics, const net::GuestNics::Present& present) {
  std::set<std::string> wanted;
  for (const net::GuestNic& nic : nics) wanted.insert(net::TapName(nic.interface));
  const auto name = [](const auto& tap) -> const std::string& { return tap.first; };
  return !std::ranges::includes(wanted, present.chains) ||
         !std::ranges::includes(wanted, present.taps, {}, {}, name);
}

/// A member of a group finishes its connections until delete_at.
bool NeedsNics(const Instance& instance, const store::Picture& rows) {
  return instance.state != InstanceState::kDeleteWait || instance.delete_at > rows.as_of;
}

/// All that the NICs of an instance on `node` depend on, apart from their networks.
auto NicFactsOf(const store::Picture& rows, const InstanceId& id, const NodeId& node) {
  std::vector<std::tuple<InterfaceId, std::int64_t, GroupId>> facts;
  for (const Instance* const instance : rows.List(store::InstanceFilter{.uuid = id})) {
    if (instance->node != node || !NeedsNics(*instance, rows)) continue;
    for (const Interface& interface : instance->interfaces)
      facts.emplace_back(interface.uuid, interface.version, instance->member.group);
  }
  return facts;
}

/// Whether an instance on `node` is in one of these networks.
bool HasGuestsOn(const NodeId& node, const store::Picture& rows, const std::set<NetworkId>& among) {
  if (among.empty()) return false;
  return std::ranges::any_of(rows.List({.node = node}), [&among](const Instance* instance) {
    return std::ranges::any_of(instance->interfaces,
                               [&](const Interface& one) { return among.contains(one.network); });
  });
}

/// Whether an instance on `node` is in a network whose row has changed.
bool HasChangedNetworkOn(const NodeId& node, const store::Picture& before,
                         const store::Picture& after) {
  const auto ids = after.networks.ChangedSince(before.networks);
  return HasGuestsOn(node, after, {ids.begin(), ids.end()});
}

bool HasLanGuestsOn(const NodeId& node, const store::Picture& rows) {
  std::set<NetworkId> lans;
  for (const auto& [id, network] : rows.networks) {
    if (network->lan) lans.insert(id);
  }
  return HasGuestsOn(node, rows, lans);
}

/// Members fall silent so long before the grace period ends: the clocks of two nodes may differ,
/// and the kernel needs time to load the rules.
constexpr auto kSafety = 5s;
/// Others need longer than this to find a node dead.
constexpr auto kWithoutDatabase = 5s;
constexpr auto kSoon = 3s;

}  // namespace

MeshKeeper::MeshKeeper(Options options)
    : self_(std::move(options.self)),
      loop_(options.loop),
      rows_(options.rows),
      guard_(options.settings, options.templates),
      lan_guard_(options.settings, options.templates),
      nics_(options.settings.cluster_id, options.templates),
      encryption_(self_, options.settings),
      cluster_(std::move(options.cluster)),
      prober_(options.loop, options.settings, options.metrics),
      mesh_(std::move(options.settings)),
      on_pass_(std::move(options.on_pass)),
      job_(options.loop, options.workers, "meshes", kMeshTicks,
           [this] { return [this, pass = Keep()] { OnKept(pass); }; }),
      nics_job_(options.loop, options.workers, "meshes", kMeshTicks,
                [this] {
                  return [this, kept = KeepOnlyNics()] {
                    if (!kept) job_.Begin();
                  };
                }),
      filters_job_(options.loop, options.workers, "filters", kMeshTicks, [this] {
        return [this, restored = RestoreFilters()] {
          if (!restored) job_.Begin();
          on_pass_();
        };
      }) {
  WatchFilters();
  options.metrics.Counter(
      "shakenfist_mesh_dropped_packets_total",
      "Packets to the mesh port that were dropped, because no node had sent them, or in clear.",
      [this] { return guard_.dropped(); });
  options.metrics.Gauge("shakenfist_mesh_encrypted",
                        "1 if this node sends and accepts only encrypted frames.",
                        [this] { return IsEncrypted(); });
  options.metrics.Gauge("shakenfist_mesh_encryption_problem",
                        "1 if WireGuard does not lead to all living nodes.",
                        [this] { return !encrypted_.Read()->problem.empty(); });
}

void MeshKeeper::FollowRows() {
  const auto rows = rows_.Last();
  const auto before = std::exchange(followed_, rows);
  if (!before || before->global_changes != rows->global_changes) return job_.Begin();
  if (LanGuestsIn(*before, mesh_.settings()) != LanGuestsIn(*rows, mesh_.settings()))
    filters_job_.Begin();
  if (!rows->networks.ChangedSince(before->networks).empty()) {
    // The guard of this host has one table for all meshes.
    if (Networks(*before) != Networks(*rows)) return job_.Begin();
    if (HasChangedNetworkOn(self_, *before, *rows)) nics_job_.Begin();
  }
  for (const InstanceId& id : rows->instances.ChangedSince(before->instances)) {
    if (NicFactsOf(*before, id, self_) == NicFactsOf(*rows, id, self_)) continue;
    nics_job_.Begin();
    break;
  }
  on_pass_();
}

void MeshKeeper::Tick() {
  // A pass repairs what is ours to repair, and looks for the cause of the rest.
  if (prober_.Tick(*cluster_())) job_.Begin();
  job_.Tick();
}

void MeshKeeper::Describe(NodeRecord& node) {
  const auto state = encrypted_.Read();
  const auto key = encryption_.PublicKey();
  node.mesh_key = key.value_or("");
  node.mesh_stage = static_cast<int>(state->stage);
  node.mesh_problem = key ? state->problem : key.error().message;
}

void MeshKeeper::WatchFilters() {
  if (!notices_) return log::Warn("{}", notices_.error().message);
  const auto read = [this] {
    if (notices_->WasTableDeleted()) filters_job_.Begin();
    // libuv stops watching at an error, such as lost notices.
    watch_->Want(false, false);
    watch_->Want(true, false);
  };
  watch_.emplace(loop_, notices_->descriptor(), read, [] {});
  watch_->Want(true, false);
}

Result<void> MeshKeeper::GuardLans() {
  const auto rows = rows_.Last();
  if (!rows->networks.contains(kFloatingNetwork)) return {};  // The rows were never read.
  return lan_guard_.Keep(LanGuestsIn(*rows, mesh_.settings()));
}

Result<void> MeshKeeper::RestoreFilters() {
  const net::Kernel kernel = TRY(mesh_.Read());
  auto guarded = guard_.Keep(Senders(kernel));
  if (const auto lans = GuardLans(); !lans) guarded = lans;
  const std::size_t count = TRY(nics_.RestoreRules(TRY(Nics(*rows_.Last(), kernel))));
  if (count > 0)
    log::Warn("the filters of guests were removed, and are loaded again nics={}", count);
  return guarded;
}

// The taps are read before the rows, for the reason given at RowsFor().
Result<void> MeshKeeper::KeepOnlyNics() {
  const auto present = TRY(nics_.Read());
  const store::FreshRows rows = TRY(rows_.Fresh());
  const net::Kernel kernel =
      TRY(HasLanGuestsOn(self_, *rows) ? mesh_.ReadLinks() : mesh_.ReadNic());
  const auto wanted = TRY(Nics(*rows, kernel));
  ReportLanProblem(FindLanProblem(wanted, kernel));
  return nics_.Keep(wanted, present);
}

Result<MeshKeeper::Pass> MeshKeeper::Keep() {
  const auto nics = nics_.Read();
  const net::Kernel kernel = TRY(mesh_.Read());
  const auto rows = RowsFor(kernel, nics);
  if (!rows) peers_changed_ = true;

  net::WantedMeshes wanted = Meshes(rows ? rows->get() : nullptr, kernel);
  const bool fails = !prober_.problem().empty();
  if (fails) log::IfFailed("reading the packet filter", guard_.ReadFilterAgain());
  const auto state =
      encryption_.Keep(*rows.value_or(rows_.Last()), rows.has_value(), *cluster_(), fails);
  wanted.encrypted = state.stage >= net::Encryption::kSending;
  if (state.problem != encrypted_.Read()->problem && !state.problem.empty())
    log::Warn("{}", state.problem);
  encrypted_.Write({encrypted_.Read()->stage, state.problem, state.broken});
  Pass pass;
  pass.settled = rows.has_value() && state.problem.empty();
  pass.outcome = TRY(mesh_.Keep(wanted, kernel));
  if (const std::size_t changed = pass.outcome.changed; changed > 0) {
    log::Info("meshes changed networks={} all={}", changed, wanted.networks.size());
  }
  if (const auto linked = mesh_.KeepNodeLink(wanted, kernel); !linked) {
    pass.outcome.errors[NetworkId("of the nodes")] = linked.error();
  } else if (!wanted.peers.empty()) {
    const int mtu = TRY(net::MeshMtu(mesh_.settings(), kernel));
    pass.line = {mtu - (wanted.encrypted ? net::kWireGuardOverhead : 0), wanted.encrypted};
  }
  const auto guarded = guard_.Keep(Senders(kernel));
  pass.nics = [&]() -> Result<void> {
    if (!nics) return std::unexpected(nics.error());
    const auto wanted_nics = TRY(Nics(*rows.value_or(rows_.Last()), kernel));
    ReportLanProblem(FindLanProblem(wanted_nics, kernel));
    return rows ? nics_.Keep(wanted_nics, *nics) : nics_.Reconnect(wanted_nics);
  }();
  if (const auto lans = GuardLans(); !lans) pass.nics = lans;
  if (!guarded) pass.nics = guarded;
  if (guarded && pass.outcome.errors.empty()) encrypted_.Write(state);
  return pass;
}

void MeshKeeper::ReportLanProblem(const std::string& problem) {
  if (problem == LanProblem()) return;
  if (!problem.empty()) log::Warn("{}", problem);
  lan_problem_.Write(problem);
}

// A row is written before its links are created. So a link that is missing in rows from after its
// listing belongs to a deleted object, and not to one that Join() has just created.
Result<store::CurrentPicture::Rows> MeshKeeper::RowsFor(
    const net::Kernel& kernel, const Result<net::GuestNics::Present>& nics) {
  // The row of a peer that is gone tells whether it may still have guests. WireGuard needs the key
  // of a new one.
  const bool has_gone = HasGonePeer(*cluster_(), net::FindPeers(mesh_.settings(), kernel));
  if (peers_changed_.exchange(false) && (has_gone || Stage() != net::Encryption::kOff))
    rows_.Invalidate();
  auto rows = TRY(rows_.Known(has_gone ? store::Heartbeats::kNeeded : store::Heartbeats::kUnused));
  if (!HasUnwanted(*rows, kernel, nics)) return rows;
  return TRY(rows_.Fresh()).picture();
}

bool MeshKeeper::HasUnwanted(const store::Picture& rows, const net::Kernel& kernel,
                             const Result<net::GuestNics::Present>& nics) const {
  if (net::HasUnwanted(mesh_.settings(), Networks(rows), kernel)) return true;
  const auto wanted = Nics(rows, kernel);
  return wanted && nics && reconcile::HasUnwanted(*wanted, *nics);
}

net::WantedMeshes MeshKeeper::Meshes(const store::Picture* rows, const net::Kernel& kernel) const {
  net::WantedMeshes wanted{.networks = {}, .peers = Peers(rows, kernel)};
  if (rows == nullptr) {
    wanted.networks = net::FindMeshes(mesh_.settings(), kernel);
    wanted.networks.merge(Networks(*rows_.Last()));  // After a boot there are no links.
  } else {
    wanted.networks = Networks(*rows);
  }
  return wanted;
}

std::set<IpAddress> MeshKeeper::Peers(const store::Picture* rows, const net::Kernel& kernel) const {
  return ChoosePeers(*cluster_(), rows == nullptr ? nullptr : &rows->nodes,
                     net::FindPeers(mesh_.settings(), kernel));
}

// Also nodes that are no peers: one that was cut off must hear that another one serves.
net::HostGuard::Senders MeshKeeper::Senders(const net::Kernel& kernel) const {
  const auto rows = rows_.Last();
  std::set<IpAddress> senders = Peers(rows_.away() ? nullptr : rows.get(), kernel);
  for (const NodeRecord& node : rows->nodes) {
    if (const auto ip = IpAddress::Parse(node.ip)) senders.insert(*ip);
  }
  return {.nodes = senders, .tunnel = Stage() == net::Encryption::kOnly ? encryption_.link() : ""};
}

Result<std::vector<net::GuestNic>> MeshKeeper::Nics(const store::Picture& rows,
                                                    const net::Kernel& kernel) const {
  const int mtu = TRY(net::MeshMtu(mesh_.settings(), kernel));
  std::vector<net::GuestNic> nics;
  for (const Instance* const instance : rows.List({.node = self_})) {
    if (!NeedsNics(*instance, rows)) continue;
    for (const Interface& interface : instance->interfaces) {
      const auto network = rows.networks.find(interface.network);
      // libvirt has refused it, or its network is newer than the list.
      if (interface.state == "error" || network == rows.networks.end()) continue;
      nics.push_back(TRY(ToGuestNic(rows, interface, *network->second, mtu, kernel)));
    }
  }
  return nics;
}

void MeshKeeper::OnKept(const Result<Pass>& pass) {
  job_.NoteResult(pass);
  on_pass_();
  if (!pass) {
    LogNew({{NetworkId("all"), pass.error()}});
    return job_.BeginIn(1);
  }
  prober_.SetLine(pass->line);
  if (!pass->settled) job_.BeginIn(kTicksUntilSettled);
  LogNew(pass->outcome.errors);
  const std::string error = pass->nics ? "" : pass->nics.error().message;
  if (nics_error_.Changes(error)) log::Warn("NICs are not as they should be error={}", error);
}

// Otherwise, permanent errors would fill the log.
void MeshKeeper::LogNew(const std::map<NetworkId, Error>& errors) {
  std::erase_if(errors_, [&](const auto& one) { return !errors.contains(one.first); });
  for (const auto& [network, error] : errors) {
    if (!errors_[network].Changes(error.message)) continue;
    log::Warn("no mesh network={} error={}", network, error.message);
  }
}

Result<MeshEnd> MeshKeeper::Join(const Network& network, const Interface& interface) {
  // A start does not wait for newer rows: if they differ, they wake a pass.
  const auto rows = rows_.Last();
  const bool current = !rows_.away();
  const bool encrypted = Stage() >= net::Encryption::kSending;
  // An instance may start before the first pass has made the link and its rules.
  if (encrypted && encrypted_.Read()->stage < net::Encryption::kSending)
    (void)encryption_.Keep(*rows, current, *cluster_());
  // Without current rows, the other meshes tell who the peers are.
  const net::Kernel kernel =
      TRY(current && !network.lan ? mesh_.ReadMesh(network.vni) : mesh_.Read());
  const int mtu = TRY(net::MeshMtu(mesh_.settings(), kernel));
  if (!network.lan) {
    const net::WantedMeshes wanted{.networks = {{network.vni, network.uuid}},
                                   .peers = Peers(current ? rows.get() : nullptr, kernel),
                                   .all = false,
                                   .encrypted = encrypted};
    const auto outcome = TRY(mesh_.Keep(wanted, kernel));
    const auto error = outcome.errors.find(network.uuid);
    if (error != outcome.errors.end()) return std::unexpected(error->second);
    TRY(guard_.Cover(network.vni, Senders(kernel)));
  } else {
    TRY(GuardLans());
  }
  const net::GuestNic nic = TRY(ToGuestNic(*rows_.Last(), interface, network, mtu, kernel));
  TRY(nics_.Make({&nic, 1}));
  const int overhead = encrypted && !network.lan ? net::kWireGuardOverhead : 0;
  return MeshEnd{net::TapName(interface.uuid), nic.mtu - overhead};
}

Result<void> MeshKeeper::LetMembersSend(const store::Picture& rows,
                                        std::optional<std::chrono::seconds> time) {
  std::set<std::string> taps;
  for (const Instance* const instance : rows.List({.node = self_})) {
    // A member answers its last requests before this node deletes it. Only then is another one
    // made.
    const bool may_send = IsThere(*instance) || instance->state == InstanceState::kDeleteWait;
    if (instance->member.group.empty() || !may_send) continue;
    for (const Interface& interface : instance->interfaces) {
      taps.insert(net::TapName(interface.uuid));
    }
  }
  return taps.empty() ? Result<void>() : nics_.Allow(taps, time);
}

bool SeesHalf(const ClusterView& view) {
  std::size_t all = 0;
  std::size_t alive = 0;
  for (const MemberView& member : view.members) {
    if (member.state == gossip::MemberState::kLeft) continue;
    ++all;
    if (member.state <= gossip::MemberState::kSuspect) ++alive;
  }
  return 2 * alive >= all;
}

// The rows must be newer than the heartbeat: others may have taken the places of members here.
void MemberVoice::OnHeartbeat(Clock::time_point sent, const store::FreshRows& rows) {
  const auto left =
      std::chrono::floor<std::chrono::seconds>(sent + grace_ - kSafety - Clock::now());
  if (left > 0s) Allow(*rows, left);
}

bool MemberVoice::EndsSoon() const {
  const auto left = until_.load() - Clock::now();
  return left > 0s && left < kSoon;
}

void MemberVoice::Prolong(const ClusterView& view) {
  if (EndsSoon() && SeesHalf(view)) Allow(*rows_.Last(), kWithoutDatabase);
}

void MemberVoice::OnStop() { Allow(*rows_.Last(), std::nullopt); }

void MemberVoice::Allow(const store::Picture& rows, std::optional<std::chrono::seconds> time) {
  const auto begun = Clock::now();
  const auto allowed = meshes_.LetMembersSend(rows, time);
  if (!allowed) {
    log::Warn("members of groups may fall silent error={}", allowed.error().message);
  } else if (time) {
    until_ = begun + *time;
  }
}

}  // namespace sf::reconcile
