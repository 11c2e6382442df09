// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/refused_start.h"

#include <fmt/format.h>

#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/control/instances/ranking.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns a node that could start the instance.
std::optional<NodeId> FindOtherNode(Context& context, const Instance& instance) {
  Instance moved = AsRequested(instance);
  moved.state = InstanceState::kInitial;
  moved.power_wanted = true;
  moved.spec.placed_on.reset();
  for (const Placement::Choice& choice :
       Rank(context, moved, &instance).value_or(Placement()).ranked) {
    if (choice.node != instance.node) return choice.node;
  }
  return std::nullopt;
}

}  // namespace

Error AdviseOnRefusedStart(Context& context, const Instance& instance, Error refusal) {
  if (refusal.code != Code::kNoCapacity || refusal.reason == Reason::kQuotaExceeded ||
      !instance.releases_capacity || ClaimsCpus(instance))
    return refusal;
  refusal.shortage = Shortage::kCapacity;
  const auto other = FindOtherNode(context, instance);
  if (!other) {
    refusal.message +=
        "; no other node has capacity either, so a move would not help: try again when "
        "other instances have stopped";
    return refusal;
  }
  const std::string name = ReferenceTo(instance.spec.name_space.value, instance.spec.name);
  const std::string unpin =
      instance.spec.placed_on ? "" : fmt::format(" && sf instance set {} -p any", name);
  refusal.message += fmt::format(
      "; to start it on another node: sf instance set {0} -p {1}{2} && sf instance start {0}", name,
      *other, unpin);
  return refusal;
}

}  // namespace sf::control
