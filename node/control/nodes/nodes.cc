// SPDX-License-Identifier: Apache-2.0
#include "node/control/nodes/nodes.h"

#include "node/base/architecture.h"
#include "node/base/release.h"
#include "node/store/nodes/shared_secrets.h"
#include "node/store/schema.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Two machines that were copied from one often have the same name.
Result<void> CheckIsNewNode(const store::NodeStore& nodes, const NodeId& name,
                            const std::string& address) {
  for (const NodeRecord& known : TRY(nodes.List())) {
    if (known.name == name && known.ip != address) {
      return Fail(Code::kConflict,
                  "node {} already exists, at {}: rename this machine (hostnamectl hostname NAME), "
                  "or delete that node (sf node delete {})",
                  name, known.ip, name);
    }
    if (known.name != name && known.ip == address) {
      return Fail(Code::kConflict,
                  "node {0} already has the address {1}. If this machine was that node, delete it "
                  "first: sf node delete {0}",
                  known.name, address);
    }
  }
  return {};
}

}  // namespace

Result<std::string> AdmitNode(Context& context, const JoinRequest& request,
                              const std::string& source) {
  const NodeId name(request.name);
  const auto architecture = ReadArchitecture(request.architecture);
  if (!architecture) return WrongField("architecture", "must be amd64 or arm64");
  TRY(CheckSameArchitecture(context.architecture, *architecture));
  TRY(CheckIsNewNode(context.store.nodes, name, request.address));
  if (request.schema < store::NewestStep()) {
    return Because(
        Reason::kUpgradeNeeded,
        Fail(Code::kConflict, "this machine runs an older release; install {}", ThisRelease()));
  }
  const bool is_closed = !TRY(context.store.cluster.GetOrEmpty(store::kDatabaseClients)).empty();
  TRY(store::CheckNoRotation(context.store.database));
  TRY(context.store.join_tokens.Use(request.secret, name));
  if (!is_closed) return "";
  for (const std::string& each : {request.address, source}) {
    if (IpAddress::Parse(each)) TRY(context.store.cluster.AddToList(store::kDatabaseClients, each));
  }
  WakeAll(context);
  return context.store.cluster.Get(store::kDatabaseClients);
}

Result<void> SetDrained(Context& context, const NodeId& name, bool drained) {
  TRY(context.store.nodes.SetDrained(name, drained));
  if (!drained) TRY(context.store.restarts.CancelDrain(name));
  WakeAll(context);
  return {};
}

Result<void> DeleteNode(Context& context, const NodeId& name, bool force) {
  const auto cluster = context.cluster();
  const MemberView* const member = cluster->Find(name);
  if (member != nullptr && member->state < gossip::MemberState::kDead) {
    return Fail(Code::kConflict, "node {} is {}; it can be deleted once it is dead or has left",
                name, ToString(member->state));
  }
  TRY(force ? context.store.nodes.Delete(name)
            : context.store.nodes.Retire(name, context.lost_grace));
  // The node is no longer their peer, and networks may have lost their last interface.
  WakeAll(context);
  return {};
}

}  // namespace sf::control
