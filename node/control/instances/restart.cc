// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/restart.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "node/base/reference.h"
#include "node/base/uuid.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/ranking.h"
#include "node/control/instances/restart_wish.h"
#include "node/model/lineage.h"
#include "node/model/network_advice.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// The interfaces of a successor. Unset: those of its predecessor.
using NewInterfaces = std::optional<std::vector<InterfaceSpec>>;

NewInterfaces SpecsOf(const std::optional<std::vector<Interface>>& interfaces) {
  if (!interfaces) return std::nullopt;
  std::vector<InterfaceSpec> specs;
  for (const Interface& nic : *interfaces) {
    specs.push_back(SpecOf(nic));
    if (!nic.is_mac_chosen) specs.back().mac.clear();
  }
  return specs;
}

WantedInstance WithWish(const Context& context, const Instance& old, const Restart& restart,
                        const NewInterfaces& interfaces) {
  const RestartWish& wish = restart.wish;
  WantedInstance wanted = AsEarlierGuest(context, old, old);
  InstanceSpec& spec = wanted.spec;
  spec.name = wish.name;
  spec.cpus = wish.cpus;
  spec.memory_mb = wish.memory_mb;
  spec.devices = wish.devices;
  spec.placed_on = wish.placed_on;
  spec.spare_disk_gb = wish.spare_disk_gb;
  spec.disks = wish.disk_specs;
  if (interfaces) spec.interfaces = *interfaces;
  wanted.disks = wish.disks;
  for (InstanceDisk& disk : wanted.disks) disk.artifact = {};
  wanted.disk_gb = wish.disk_gb;
  wanted.power_wanted = restart.has_asked ? restart.was_on : old.power_wanted;
  return wanted;
}

/// The successor has `restart` as it is.
Result<Instance> Succeed(Context& context, const Instance& old, const Restart& restart,
                         const NewInterfaces& interfaces, const Origin& origin,
                         Warnings& warnings) {
  const WantedInstance wanted = WithWish(context, old, restart, interfaces);
  ChangeView unused;
  NewInstance successor{wanted, origin, SameGuest{old}, Predecessor{old, unused}};
  successor.restart = restart;
  return TRY(MakeInstance(context, successor, warnings)).instance;
}

Restart AsStarting(Restart restart) {
  restart.state = RestartState::kStarting;
  return restart;
}

std::string PurposeOf(const Instance& old, const Restart& restart) {
  if (restart.is_for_drain)
    return fmt::format("a move to {}, because {} is drained", restart.node, old.node);
  std::vector<std::string> fields;
  for (const nlohmann::json& difference : restart.differences) {
    if (difference["field"] != "placed_on") fields.push_back(difference["field"]);
  }
  std::string change = fmt::format("a change of {}", fmt::join(fields, ", "));
  if (!restart.moves) return change;
  return fmt::format("a move from {} to {}{}", old.node, restart.node,
                     fields.empty() ? "" : " and " + change);
}

/// Returns the restart as it was recorded.
Result<Restart> ReserveOn(Context& context, const NodeId& node, const Instance& old, Restart asked,
                          const NewInterfaces& interfaces, Warnings& warnings) {
  asked.node = node;
  asked.moves = node != old.node;
  asked.purpose = PurposeOf(old, asked);
  Warnings of_successor;
  auto recorded =
      Together<Restart>(context, store::Finish::kCommit, [&](Context& within) -> Result<Restart> {
        TRY(within.store.instances.Lock(old));
        TRY(within.store.restarts.LockResources(old, node));
        of_successor.clear();
        const Instance successor =
            TRY(Together<Instance>(within, store::Finish::kRollBack, [&](Context& trial) {
              return Succeed(trial, old, AsStarting(asked), interfaces, FromPredecessor(),
                             of_successor);
            }));
        Restart restart = asked;
        if (interfaces) {
          restart.wish.interfaces = successor.interfaces;
          restart.interfaces_digest = store::DigestOfInterfaces(old);
        }
        TRY(within.store.restarts.Begin(old, successor, restart));
        within.wake(old.node);
        return restart;
      });
  if (recorded) warnings.append_range(of_successor);
  return recorded;
}

bool MayFitElsewhere(const Result<Restart>& refused) {
  if (refused) return false;
  const Error& error = refused.error();
  return error.code == Code::kNoCapacity && error.reason != Reason::kQuotaExceeded &&
         error.shortage != Shortage::kAddress;
}

Result<Restart> Reserve(Context& context, const Instance& old, const Restart& restart,
                        const NewInterfaces& interfaces, Warnings& warnings) {
  const std::optional<NodeId>& pinned = restart.wish.placed_on;
  Result<Restart> reserved = Fail(Code::kNoCapacity, "no other node can take it");
  if (!restart.is_for_drain && pinned.value_or(old.node) == old.node) {
    reserved = ReserveOn(context, old.node, old, restart, interfaces, warnings);
    if (pinned || !MayFitElsewhere(reserved)) return reserved;
  }
  Instance moved{WithWish(context, old, restart, interfaces)};
  moved.uuid = old.uuid;
  moved.releases_capacity = old.releases_capacity;
  auto placement = Rank(context, moved, &old);
  if (!placement) {
    if (placement.error().code == Code::kNotFound) placement.error().code = Code::kConflict;
    return std::unexpected(placement.error());
  }
  for (const Placement::Choice& choice : placement->ranked) {
    if (choice.node == old.node) continue;
    reserved = ReserveOn(context, choice.node, old, restart, interfaces, warnings);
    if (!MayFitElsewhere(reserved)) break;
  }
  return reserved;
}

Result<void> CheckMayRestart(const Context& context, const Instance& old) {
  const std::string& name = old.spec.name;
  if (!old.member.group.empty())
    return Fail(Code::kConflict, "instance {} is a member of a group; change the group instead",
                name);
  if (old.leased)
    return Fail(Code::kConflict, "instance {} has a lease, so it ends with its job", name);
  if (IsEnding(old.state))
    return Fail(Code::kConflict, "instance {} has already been replaced or deleted", old.uuid);
  TRY(CheckIsCreated(old));
  if (old.power_state == PowerState::kPaused)
    return Fail(Code::kConflict, "instance {} is paused, so it cannot shut down; unpause it first",
                name);
  if (Answers(*context.cluster(), old.node)) return {};
  return Fail(Code::kConflict, "the disks of {} are on node {}, which is not responding", name,
              old.node);
}

void Describe(const Instance& old, const Restart& restart, ChangeView& change) {
  change.verdict = ChangeVerdict::kRestart;
  change.restarts_guest = restart.has_asked ? restart.was_on : old.power_wanted;
  if (restart.moves) change.node = restart.node.value;
}

/// Before the shutdown, the node asks the agent to have cloud-init read its settings again.
void WarnOfNetworkSettings(const Instance& old, Warnings& warnings) {
  if (old.spec.has_config_drive() && old.power_wanted && old.agent.ready()) return;
  warnings.push_back(
      fmt::format("{} might not configure its new interfaces, because no agent is running in it; "
                  "afterwards, {}",
                  old.spec.name, HowToRenewNetworkSettings(old.spec)));
}

/// Returns the settings of `then`, with the disks of `failed` that have grown or were added.
InstanceSpec WithGrownDisks(const Instance& then, const Instance& failed, const RestartWish& wish,
                            const std::vector<std::uint64_t>& disk_bytes) {
  InstanceSpec spec = then.spec;
  spec.disks.resize(std::max(spec.disks.size(), disk_bytes.size()));
  for (std::size_t i = 0; i < disk_bytes.size(); ++i) {
    if (wish.disk_bytes.at(i) == 0 || disk_bytes[i] < wish.disk_bytes[i]) continue;
    spec.disks[i] = failed.spec.disks.at(i);
    if (i == 0) spec.spare_disk_gb = failed.spec.spare_disk_gb;
  }
  return spec;
}

Result<void> GiveWayWithin(Context& context, const InstanceId& id, const std::string& error,
                           const std::vector<std::uint64_t>& disk_bytes) {
  store::Store& store = context.store;
  const Instance starting = TRY(store.instances.Find(id));
  TRY(store.instances.Lock(starting));
  if (!starting.restart || !starting.restart_is(RestartState::kStarting) ||
      !IsUnderConstruction(starting.state))
    return Fail(Code::kConflict, "instance {} is no longer starting", id);
  const Restart& tried = *starting.restart;
  const Instance then = TRY(store.kept_disks.FindInstance(starting.spec.replaces));
  TRY(store.instances.Fail(id, error, /*has_used_disks=*/!tried.moves));
  const Instance failed = TRY(store.instances.Find(id));

  Restart back{.id = MakeUuid(),
               .state = RestartState::kFailed,
               .node = then.node,
               .differences = tried.differences,
               .has_asked = true,
               .was_on = starting.power_wanted};
  back.wish = TRY(WishFor(context, then, WithGrownDisks(then, failed, tried.wish, disk_bytes)));
  back.error =
      store::Storable(fmt::format("it could not start on node {}: {}{}", failed.node, error,
                                  GrowsDisks(back.wish) ? "; its disks keep their new sizes" : ""));
  const Origin origin = tried.moves ? Origin(FromEarlierDisks{then}) : Origin(FromPredecessor());
  NewInterfaces former;
  if (tried.wish.interfaces)
    former = ReturningInterfaces(failed.interfaces, then.interfaces) |
             std::views::transform([](const Interface& nic) { return SpecOf(nic); }) |
             std::ranges::to<std::vector>();
  Warnings unused;
  auto made = Succeed(context, failed, back, former, origin, unused);
  // Another instance may have taken an address that it had given up.
  if (!made && former) made = Succeed(context, failed, back, std::nullopt, origin, unused);
  const InstanceId returned = TRY(std::move(made)).uuid;
  return store.events.Add({Action::kRestartFailed, returned, {{"error", back.error}}});
}

}  // namespace

Result<void> RequestRestart(Context& context, const Instance& old, const InstanceSpec& wanted,
                            ChangeView& change, Warnings& warnings, Departure departure) {
  Restart restart{.id = MakeUuid(), .is_for_drain = departure == Departure::kForDrain};
  NewInterfaces interfaces;
  for (Difference& difference : change.differences) {
    if (!IsForRestart(difference)) continue;
    difference.in_place = false;
    restart.differences.push_back(ToApi(difference));
    if (difference.field == "network") interfaces = wanted.interfaces;
  }
  TRY(CheckMayRestart(context, old));
  if (old.restart && (old.awaits_restart() || old.restart_is(RestartState::kReverting))) {
    const bool is_same =
        restart.is_for_drain ? old.restart->moves : old.restart->differences == restart.differences;
    if (!is_same || !old.awaits_restart()) {
      return Because(
          Reason::kLocked,
          Fail(Code::kConflict,
               "{0} is already being resized or moved; to see the progress: sf instance show {0}",
               ReferenceTo(old.spec.name_space.value, old.spec.name)));
    }
    Describe(old, *old.restart, change);
    return {};
  }
  restart.wish = TRY(WishFor(context, old, wanted));
  Describe(old, TRY(Reserve(context, old, restart, interfaces, warnings)), change);
  if (interfaces && !interfaces->empty()) WarnOfNetworkSettings(old, warnings);
  return {};
}

Result<void> CompleteRestart(Context& context, const Instance& seen, store::Finish finish) {
  return Together(context, finish, [&](Context& within) -> Result<void> {
    const Instance old = TRY(within.store.restarts.Finish(seen));
    const Restart restart = AsStarting(old.restart.value_or(Restart()));
    // Otherwise, a port that its owner has closed would open again.
    if (restart.wish.interfaces && restart.interfaces_digest != store::DigestOfInterfaces(old))
      return Fail(Code::kInvalid, "its addresses or ports were changed meanwhile");
    Warnings unused;
    const Instance successor = TRY(
        Succeed(within, old, restart, SpecsOf(restart.wish.interfaces), FromPredecessor(), unused));
    return within.store.events.Add({Action::kRestartCompleted,
                                    successor.uuid,
                                    {{"instance", old.uuid.value}, {"purpose", restart.purpose}}});
  });
}

Result<void> GiveWay(Context& context, const InstanceId& id, const std::string& error,
                     const std::vector<std::uint64_t>& disk_bytes) {
  return Together(context, store::Finish::kCommit,
                  [&](Context& within) { return GiveWayWithin(within, id, error, disk_bytes); });
}

}  // namespace sf::control
