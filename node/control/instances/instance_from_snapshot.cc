// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_from_snapshot.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "images/ssh_keys.h"
#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/control/instances/clone_fields.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/kept_disks.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/not_restored.h"
#include "node/control/instances/password.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/ways_in.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"
#include "node/types/lab_owner.h"
#include "node/types/tags.h"

namespace sf::control {
namespace {

/// Returns the guest of `then` without a predecessor, and not yet reachable from outside.
Result<WantedInstance> AsReturningGuest(const Context& context, const Instance& then,
                                        const std::string& name) {
  TRY(CheckInstanceName(name, "name"));
  WantedInstance wanted = AsEarlierGuest(context, then, then);
  wanted.leased = false;
  InstanceSpec& spec = wanted.spec;
  spec.name = name;
  spec.lifetime_s = 0;
  spec.placed_on.reset();
  for (InterfaceSpec& nic : spec.interfaces) nic.ingress() = {};
  return wanted;
}

void LeaveLabFile(WantedInstance& wanted) {
  if (wanted.metadata.contains(kLabOwner)) wanted.metadata.erase(kLabOwner);
}

void WarnOfLabFile(const WantedInstance& wanted, Warnings& warnings) {
  if (!wanted.metadata.contains(kLabOwner)) return;
  warnings.push_back(
      fmt::format("{} belongs to the lab file {:.100} again; sf apply deletes its disks unless the "
                  "file lists it with the restored settings, so check with --dry-run",
                  wanted.spec.name, TextAt(wanted.metadata, kLabOwner)));
}

/// The guest's network settings name the MAC address, and `sf apply` would choose a new one.
std::string HowToAddInterface(const WantedInstance& wanted, const InterfaceSpec& nic) {
  const std::string name = ReferenceTo(wanted.spec.name_space.value, wanted.spec.name);
  if (wanted.metadata.contains(kLabOwner)) {
    return fmt::format(
        "add the network {{name: NETWORK, macaddress: '{}'}} to it in its lab file, then run sf "
        "apply, then sf instance reboot {}",
        nic.mac, name);
  }
  return fmt::format("sf instance add-interface {} -N network_uuid=NETWORK{}", name,
                     nic.mac.empty() ? "" : ",macaddress=" + nic.mac);
}

/// No other network takes the place of a deleted one, because it might isolate the guest less.
Result<void> DropDeletedNetworks(Context& context, WantedInstance& wanted, Warnings& warnings) {
  InstanceSpec& spec = wanted.spec;
  for (const InterfaceSpec& nic : std::exchange(spec.interfaces, {})) {
    const auto found = TRY(context.store.networks.List({.uuid = nic.network}));
    if (!found.empty() && found[0].state == NetworkState::kCreated) {
      spec.interfaces.push_back(nic);
      continue;
    }
    warnings.push_back(
        fmt::format("{} is missing an interface, because network {} was deleted; to add one: {}",
                    spec.name, nic.network, HowToAddInterface(wanted, nic)));
  }
  return {};
}

/// One guest must never run twice, and a name must not become ambiguous.
Result<void> CheckIsGone(Context& context, const Instance& then, const InstanceSpec& spec) {
  if (const auto current = TRY(FindCurrentInstance(context, then))) {
    if (IsEnding(current->state)) {
      return Fail(Code::kNotReady, "instance {} is still being deleted on node {}",
                  current->spec.name, current->node);
    }
    return Because(
        Reason::kMustReplace,
        Fail(Code::kConflict, "instance {} already exists; set replace to allow the loss of disks",
             current->spec.name));
  }
  if (TRY(context.store.instances.List({.name_space = spec.name_space, .name = spec.name})).empty())
    return {};
  return Because(
      Reason::kNameInUse,
      InField(
          "name",
          Fail(Code::kConflict,
               "another instance is now named {}; delete it, or choose a new name (sf: --as NAME)",
               spec.name)));
}

Result<void> AddSshKeys(const std::string& keys, InstanceSpec& spec) {
  const auto added = images::ReadSshKeys(keys);
  if (!added) return InField("ssh_key", std::unexpected(added.error()));
  // Older releases accepted any text, which would make the whole list unreadable.
  auto all = images::ReadSshKeys(spec.ssh_key.value_or("")).value_or(std::vector<std::string>());
  for (const std::string& key : *added) {
    if (!std::ranges::contains(all, key)) all.push_back(key);
  }
  if (!all.empty()) spec.ssh_key = fmt::to_string(fmt::join(all, "\n"));
  return {};
}

/// Returns a record that has only the `fields` of `source`.
template <class Record, class Fields>
Record CopyFields(const Record& source, const Fields& fields) {
  Record copy;
  std::apply([&](auto... field) { ((copy.*field = source.*field), ...); }, fields);
  return copy;
}

WantedInstance CopyForClone(const WantedInstance& source) {
  WantedInstance clone;
  clone.spec = CopyFields(source.spec, kClonedOfSpec);
  for (const InterfaceSpec& nic : source.spec.interfaces)
    clone.spec.interfaces.push_back(CopyFields(nic, kClonedOfInterface));
  clone.disks = source.disks;
  clone.metadata = source.metadata;
  // Commands and playbooks select by tags, and are meant for the source.
  clone.metadata.erase(kTagsKey);
  LeaveLabFile(clone);
  return clone;
}

Result<WantedInstance> DescribeClone(Context& context, const Request& request,
                                     const Instance& source, const SnapshotClone& asked) {
  TRY(CheckInstanceName(asked.name, "name"));
  WantedInstance wanted = CopyForClone(AsEarlierGuest(context, source, source));
  InstanceSpec& spec = wanted.spec;
  spec.name = asked.name;
  spec.lifetime_s = asked.delete_after_s;
  if (asked.ssh_key) TRY(AddSshKeys(*asked.ssh_key, spec));
  if (!spec.has_config_drive()) {
    request.warnings.push_back(fmt::format(
        "{} keeps the host name and keys of its source, because configdrive is none", spec.name));
  }
  if (IsGiven(request.body, "network")) spec.interfaces.clear();
  TRY(DropDeletedNetworks(context, wanted, request.warnings));
  for (InterfaceCreate nic : asked.interfaces) {
    const std::size_t position = spec.interfaces.size();
    if (spec.windows && !IsGiven(request.body.at("network").at(position), "model"))
      nic.model = kWindowsNic;
    spec.interfaces.push_back(TRY(ToInterfaceSpec(nic, fmt::format("network[{}]", position))));
  }
  TRY(CheckNamesPorts(spec.interfaces));
  TRY(CheckSourcesHold({}, spec.interfaces));
  return wanted;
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

/// Finds the disks for `wanted`, and fits it to them.
using FindOrigin = std::function<Result<Origin>(Context&, WantedInstance& wanted)>;

Result<Instance> BringBack(Context& context, const Request& request, const Instance& then,
                           const std::optional<std::string>& name, const FindOrigin& find_origin) {
  Warnings& warnings = request.warnings;
  return CommitWithWarnings(context, warnings, [&](Context& within) -> Result<Instance> {
    WantedInstance wanted = TRY(AsReturningGuest(within, then, name.value_or(then.spec.name)));
    if (wanted.spec.name != then.spec.name) LeaveLabFile(wanted);
    WarnOfLabFile(wanted, warnings);
    TRY(within.store.lineages.Lock(then));
    TRY(CheckIsGone(within, then, wanted.spec));
    const Origin origin = TRY(find_origin(within, wanted));
    TRY(DropDeletedNetworks(within, wanted, warnings));
    const NewInstance restore{wanted, origin, SameGuest{then}};
    return TRY(MakeInstance(within, restore, warnings)).instance;
  });
}

Result<PlacedInstance> Clone(Context& context, const Request& request, const Instance& source,
                             const SnapshotClone& asked, const Repeatable& repeatable,
                             const FindOrigin& find_origin) {
  WantedInstance clone = TRY(DescribeClone(context, request, source, asked));
  const Origin origin = TRY(find_origin(context, clone));
  PlacedInstance placed;
  if (asked.password) placed.password = TRY(GivePassword(clone.spec));
  const auto create = [&](Context& within) -> Result<Instance> {
    WantedInstance wanted = clone;
    TRY(FindNetworks(within, wanted.spec));
    TRY(CheckMayChooseMacs(within, request.caller, wanted.spec));
    NewInstance copy{wanted, origin, NewGuest()};
    copy.repeatable = repeatable;
    copy.needs_free_name = true;
    return TRY(MakeInstance(within, copy, request.warnings)).instance;
  };
  TRY(WithDefaultNetwork(context, request.caller, clone.spec, [&](Context& within) -> Result<void> {
    placed.instance = TRY(CommitWithWarnings(within, request.warnings, create));
    return {};
  }));
  return placed;
}

}  // namespace

Result<Instance> RestoreDeletedInstance(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked) {
  if (snapshot.is_from_older_release())
    request.warnings.emplace_back(
        "its metadata is not restored: the snapshot was taken by an older release");
  const auto find_origin = [&](Context& within, WantedInstance& wanted) -> Result<Origin> {
    TRY(within.store.named_snapshots.Lock(snapshot));
    wanted.power_wanted = !asked.stopped;
    return TRY(UseSnapshot(within, request, snapshot, SameGuest{snapshot.instance}, asked, wanted));
  };
  return BringBack(context, request, snapshot.instance, asked.name, find_origin);
}

Result<Instance> RestoreDeletedInstance(Context& context, const Request& request,
                                        const Instance& then, const KeptDisksRestore& asked) {
  const auto find_origin = [&](Context& /*within*/, WantedInstance& wanted) -> Result<Origin> {
    ApplyOverrides(asked, wanted);
    return FromEarlierDisks{then};
  };
  return BringBack(context, request, then, asked.name, find_origin);
}

Result<PlacedInstance> CloneSnapshot(Context& context, const Request& request,
                                     const NamedSnapshot& snapshot, const SnapshotClone& asked,
                                     const Repeatable& repeatable) {
  WarnIfNotFlushed(request, snapshot);
  const auto find_origin = [&](Context& within, WantedInstance& wanted) -> Result<Origin> {
    return TRY(UseSnapshot(within, request, snapshot, NewGuest(), asked, wanted));
  };
  return Clone(context, request, snapshot.instance, asked, repeatable, find_origin);
}

Result<PlacedInstance> CloneKeptDisks(Context& context, const Request& request,
                                      const KeptDisks& kept, const SnapshotClone& asked,
                                      const Repeatable& repeatable) {
  if (asked.disk_size_gb)
    return WrongField("disk_size", "cannot be set, because kept disks keep their size");
  if (asked.placed_on.value_or(kept.node.value) != kept.node.value)
    return WrongField("placed_on", "must be {}, because that node has the kept disks", kept.node);
  const Instance source = TRY(FormerOwnerOf(context, kept));
  const auto find_origin = [&](Context& /*within*/, WantedInstance& wanted) -> Result<Origin> {
    ApplyOverrides(asked, wanted);
    if (wanted.spec.windows) {
      request.warnings.push_back(
          fmt::format("{} gets a new TPM, because it is a clone", wanted.spec.name));
    }
    return FromEarlierDisks{source};
  };
  return Clone(context, request, source, asked, repeatable, find_origin);
}

}  // namespace sf::control
