// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_from_snapshot.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "images/ssh_keys.h"
#include "node/base/json_text.h"
#include "node/base/uuid.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/password.h"
#include "node/control/instances/ranking.h"
#include "node/control/instances/successor.h"
#include "node/control/instances/upgrade_check.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/store/features.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"
#include "node/types/lab_owner.h"

namespace sf::control {
namespace {

/// Returns the guest of `then` without a predecessor, and not yet reachable from outside.
Result<Instance> AsNewInstance(const Context& context, const Instance& then,
                               const std::string& name) {
  TRY(CheckInstanceName(name, "name"));
  Instance wanted = AsEarlierGuest(context, then, then);
  wanted.uuid = InstanceId(MakeUuid());
  wanted.leased = false;
  InstanceSpec& spec = wanted.spec;
  spec.name = name;
  spec.replaces = {};
  spec.keeps_old_disks = false;
  spec.lifetime_s = 0;
  spec.placed_on.reset();
  for (InterfaceSpec& nic : spec.interfaces) {
    nic.floating = false;
    nic.open_ports.reset();
    nic.published.clear();
  }
  return wanted;
}

void LeaveLabFile(Instance& wanted) {
  if (wanted.metadata.contains(kLabOwner)) wanted.metadata.erase(kLabOwner);
}

void WarnOfLabFile(const Instance& wanted, Warnings& warnings) {
  if (!wanted.metadata.contains(kLabOwner)) return;
  warnings.push_back(fmt::format(
      "{} belongs to the lab file {:.100} again; sf apply deletes it unless the file lists it",
      wanted.spec.name, TextAt(wanted.metadata, kLabOwner)));
}

/// The guest's network settings name the MAC address, and `sf apply` would choose a new one.
std::string HowToAddInterface(const Instance& wanted, const InterfaceSpec& nic) {
  if (wanted.metadata.contains(kLabOwner)) {
    return fmt::format(
        "first give it the network {{name: NETWORK, macaddress: '{}'}} in its lab file, then run "
        "sf "
        "apply, then sf instance reboot {}",
        nic.mac, wanted.spec.name);
  }
  return fmt::format("sf instance add-interface {} -N network_uuid=NETWORK{}", wanted.spec.name,
                     nic.mac.empty() ? "" : ",macaddress=" + nic.mac);
}

/// No other network takes the place of a deleted one, because it might isolate the guest less.
Result<void> DropDeletedNetworks(Context& context, Instance& wanted, Warnings& warnings) {
  InstanceSpec& spec = wanted.spec;
  for (const InterfaceSpec& nic : std::exchange(spec.interfaces, {})) {
    const auto found = TRY(context.store.networks.List({.uuid = nic.network}));
    if (!found.empty() && found[0].state == NetworkState::kCreated) {
      spec.interfaces.push_back(nic);
      continue;
    }
    warnings.push_back(
        fmt::format("{} lacks an interface, because network {} was deleted; to add one: {}",
                    spec.name, nic.network, HowToAddInterface(wanted, nic)));
  }
  return {};
}

/// Clears the address that `error` has refused. Returns false if it is about something else.
bool GiveUpAddress(const Error& error, std::vector<InterfaceSpec>& interfaces) {
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    if (error.field == fmt::format("network[{}].address", i))
      return !std::exchange(interfaces[i].address, "").empty();
    if (error.field == fmt::format("network[{}]", i) && error.reason == Reason::kAddressInUse)
      return !std::exchange(interfaces[i].mac, "").empty();
  }
  return false;
}

// Each further attempt asks for one address less.
Result<Instance> CreateWithFreeAddresses(Context& context, Instance wanted,
                                         const Placement& placement, Warnings& warnings) {
  auto made = context.store.instances.Create(wanted, placement);
  while (!made && GiveUpAddress(made.error(), wanted.spec.interfaces)) {
    warnings.push_back(fmt::format("{}, so {} gets another one, and may need new network settings",
                                   made.error().message, wanted.spec.name));
    made = context.store.instances.Create(wanted, placement);
  }
  return made;
}

Result<void> ExposeAsBefore(Context& context, const Interface& before, const InterfaceId& id,
                            Warnings& warnings) {
  store::InterfaceStore& interfaces = context.store.interfaces;
  for (const PublishedPort& port : before.published) {
    TRY(WarnIfRefused(interfaces.Publish(id, port, context.shares_ports),
                      fmt::format("the published port {}", port.port), warnings));
  }
  if (before.floating.empty()) return {};
  const std::string what = "the floating address " + before.floating;
  if (!TRY(WarnIfRefused(interfaces.Float(id, before.open_ports, before.floating), what, warnings)))
    return {};
  if (const std::string now = TRY(interfaces.Find(id)).floating; now != before.floating)
    warnings.push_back(fmt::format("{} is not free; the new one is {}", what, now));
  return {};
}

/// One guest must never run twice, and a name must not become ambiguous.
Result<void> CheckIsGone(Context& context, const Instance& wanted) {
  const InstanceSpec& spec = wanted.spec;
  if (const auto current = TRY(FindCurrentInstance(context, wanted))) {
    if (IsEnding(current->state)) {
      return Fail(Code::kNotReady, "instance {} is still being deleted on node {}",
                  current->spec.name, current->node);
    }
    return Because(
        Reason::kMustReplace,
        Fail(Code::kConflict, "instance {} exists; send replace to allow the loss of disks",
             current->spec.name));
  }
  if (TRY(context.store.instances.List({.name_space = spec.name_space, .name = spec.name})).empty())
    return {};
  return Because(
      Reason::kNameInUse,
      InField("name", Fail(Code::kConflict,
                           "another instance is called {} now; choose a new name (sf: --as NAME)",
                           spec.name)));
}

Result<Instance> Announce(Context& context, const Request& request, const InstanceId& id,
                          std::string message) {
  TRY(context.store.events.Add(
      {.object_type = "instance", .object = id.value, .message = std::move(message)}));
  Instance made = TRY(context.store.instances.Find(id));
  WarnOfFewCpus(context, request, made);
  WakeFor(context, made);
  return made;
}

Result<void> AddSshKeys(const std::string& keys, InstanceSpec& spec) {
  const auto added = images::ReadSshKeys(keys);
  if (!added) return InField("ssh_key", tl::unexpected(added.error()));
  // Older releases accepted any text, which would make the whole list unreadable.
  auto all = images::ReadSshKeys(spec.ssh_key.value_or("")).value_or(std::vector<std::string>());
  for (const std::string& key : *added) {
    if (std::ranges::count(all, key) == 0) all.push_back(key);
  }
  if (!all.empty()) spec.ssh_key = fmt::to_string(fmt::join(all, "\n"));
  return {};
}

Result<Instance> DescribeClone(Context& context, const Request& request,
                               const NamedSnapshot& snapshot, const SnapshotClone& asked) {
  Instance wanted = TRY(AsNewInstance(context, snapshot.instance, asked.name));
  InstanceSpec& spec = wanted.spec;
  wanted.login = {};
  LeaveLabFile(wanted);
  spec.lineage = spec.guest_id = {};
  spec.user_data.reset();  // cloud-init would run it again.
  spec.lifetime_s = asked.delete_after_s;
  if (asked.ssh_key) TRY(AddSshKeys(*asked.ssh_key, spec));
  if (!spec.has_config_drive()) {
    request.warnings.push_back(fmt::format(
        "{} keeps the host name and keys of its source, because configdrive is none", spec.name));
  }
  for (InterfaceSpec& nic : spec.interfaces) nic.address = nic.mac = "";
  if (IsGiven(request.body, "network")) spec.interfaces.clear();
  TRY(DropDeletedNetworks(context, wanted, request.warnings));
  for (InterfaceCreate nic : asked.interfaces) {
    const std::size_t position = spec.interfaces.size();
    if (spec.windows && !IsGiven(request.body.at("network").at(position), "model"))
      nic.model = kWindowsNic;
    spec.interfaces.push_back(TRY(ToInterfaceSpec(nic, fmt::format("network[{}]", position))));
  }
  TRY(UseSnapshot(context, request, snapshot, asked, wanted));
  return TRY(Successor::Admit(context, std::move(wanted))).instance();
}

/// Runs `body` in one transaction. That may be repeated, so only its last warnings count.
Result<Instance> CommitWithWarnings(Context& context, Warnings& warnings,
                                    const std::function<Result<Instance>(Context&)>& body) {
  const std::size_t earlier = warnings.size();
  return Together<Instance>(context, store::Finish::kCommit, [&](Context& within) {
    warnings.resize(earlier);
    return body(within);
  });
}

}  // namespace

Result<Instance> RestoreDeletedInstance(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked) {
  const Instance& then = snapshot.instance;
  Warnings& warnings = request.warnings;
  if (snapshot.is_from_older_release())
    warnings.emplace_back("its metadata is not restored: an older release has taken the snapshot");
  return CommitWithWarnings(context, warnings, [&](Context& within) -> Result<Instance> {
    Instance wanted = TRY(AsNewInstance(within, then, asked.name.value_or(then.spec.name)));
    wanted.spec.lineage = LineageOf(then);
    wanted.power_wanted = !asked.stopped;
    wanted.devices = then.devices;
    if (wanted.spec.name != then.spec.name) LeaveLabFile(wanted);
    WarnOfLabFile(wanted, warnings);
    TRY(within.store.named_snapshots.LockLineage(snapshot));
    TRY(CheckIsGone(within, wanted));
    TRY(UseSnapshot(within, request, snapshot, asked, wanted));
    TRY(DropDeletedNetworks(within, wanted, warnings));
    wanted = TRY(Successor::Admit(within, wanted)).instance();
    TRY(CheckNodesUnderstand(within.store.nodes, wanted));
    const Placement placement =
        TRY(RankWithWhatFits(within, wanted, then.spec.placed_on, warnings));
    if (wanted.spec.devices.empty()) wanted.devices = {};
    const Instance made = TRY(CreateWithFreeAddresses(within, wanted, placement, warnings));
    const auto former = MatchInterfaces(then.interfaces, wanted.spec.interfaces);
    for (std::size_t i = 0; i < former.size(); ++i) {
      if (former[i] != nullptr)
        TRY(ExposeAsBefore(within, *former[i], made.interfaces.at(i).uuid, warnings));
    }
    return Announce(within, request, made.uuid, "instance restored from snapshot " + snapshot.name);
  });
}

Result<PlacedInstance> CloneSnapshot(Context& context, const Request& request,
                                     const NamedSnapshot& snapshot, const SnapshotClone& asked) {
  TRY(context.store.nodes.CheckAllKnow(store::kRestoreSchema));
  WarnIfNotFlushed(request, snapshot);
  Instance clone = TRY(DescribeClone(context, request, snapshot, asked));
  PlacedInstance placed;
  if (asked.password) placed.password = TRY(GivePassword(clone.spec));
  const auto create = [&](Context& within) -> Result<Instance> {
    Instance wanted = clone;
    TRY(FindNetworks(within, wanted.spec));
    TRY(CheckMayChooseMacs(within, request.caller, wanted.spec));
    TRY(CheckNodesUnderstand(within.store.nodes, wanted));
    placed.placement = TRY(RankWithWhatFits(within, wanted, std::nullopt, request.warnings));
    TRY(within.store.instances.Create(wanted, placed.placement));
    TRY(Expose(within, wanted.uuid, wanted.spec.interfaces));
    return Announce(within, request, wanted.uuid,
                    fmt::format("instance cloned from snapshot {} of {}", snapshot.name,
                                snapshot.instance.spec.name));
  };
  TRY(WithDefaultNetwork(context, request.caller, clone.spec, [&](Context& within) -> Result<void> {
    placed.instance = TRY(CommitWithWarnings(within, request.warnings, create));
    return {};
  }));
  return placed;
}

}  // namespace sf::control
