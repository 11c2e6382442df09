// SPDX-License-Identifier: Apache-2.0
// /nodes, /members and /admin/locks, for administrators.
#include "node/types/endpoints/nodes.h"
#include <algorithm>
#include "node/api/forwarding/peer_blobs.h"
#include "node/api/resources.h"
#include "node/base/uuid.h"
#include "node/control/nodes/evacuation.h"
#include "node/control/nodes/nodes.h"
#include "node/types/action.h"

namespace sf::api::nodes {
namespace {

/// The capacity and usage of a node, as the event that clients look for. It is not stored, but made
/// from the node's row, which is as new as its last heartbeat.
Event ResourcesOf(const NodeRecord& node) {
  const ActionSpec& action = SpecOf(Action::kNodeResources);
  return {
      .object_type = "node",
      .object = node.name.value,
      .type = std::string(action.type),
      .message = std::string(action.text),
      .extra = ToApi(ResourcesExtra{node.limit.cpus, node.used.cpus, node.limit.memory_mb,
                                    node.used.memory_mb, node.limit.disk_gb, node.used.disk_gb}),
      .node = node.name.value,
      .timestamp = node.last_seen,
      .action = std::string(action.name)};
}

Result<std::vector<NodeView>> List(Context& api, const Call& call) {
  const auto cluster = api.cluster();
  std::vector<NodeView> list;
  const auto rows = api.rows.Read(store::Heartbeats::kNeeded).picture;
  for (NodeRecord node : rows->nodes) {
    CorrectState(node, *cluster, call.rows.stale);
    list.push_back(View(node, *cluster, call.rows.picture->cluster));
  }
  return list;
}

/// The name of the node that has `reference` as its UUID, or else `reference` itself.
NodeId NameOf(const std::string& reference, const store::Picture& rows) {
  if (!IsUuid(reference)) return NodeId(reference);
  for (const NodeRecord& node : rows.nodes) {
    if (NodeUuid(rows.cluster.id, node.name) == reference) return node.name;
  }
  return NodeId(reference);
}

/// The node in the path, or kNotFound.
Result<NodeRecord> Find(Context& api, const Call& call) {
  const std::string& reference = call.names.at(0);
  if (call.request.method == "GET") {
    const auto rows = api.rows.Read(store::Heartbeats::kNeeded).picture;
    const auto known = std::ranges::find(rows->nodes, NameOf(reference, *rows), &NodeRecord::name);
    if (known != rows->nodes.end()) return *known;
  }
  if (!IsUuid(reference)) return api.store.nodes.Find(NodeId(reference));
  const store::FreshRows rows = TRY(api.rows.Fresh());
  return api.store.nodes.Find(NameOf(reference, *rows));
}

Result<NodeView> Show(Context& api, const Call& call) {
  const auto cluster = api.cluster();
  NodeRecord node = TRY(Find(api, call));
  CorrectState(node, *cluster, call.rows.stale);
  return View(node, *cluster, call.rows.picture->cluster);
}

Result<NodeView> Delete(Context& api, const Call& call, const NodeDeletion& request) {
  const auto cluster = api.cluster();
  NodeRecord node = TRY(Find(api, call));
  TRY(control::DeleteNode(api.control, node.name, request.force));
  node.state = "deleted";
  return View(node, *cluster, api.rows.Last()->cluster);
}

/// New instances no longer go there. Returns those that are still there.
Result<std::vector<InstanceView>> Drain(Context& api, const Call& call) {
  const NodeId node = TRY(Find(api, call)).name;
  TRY(control::SetDrained(api.control, node, true));
  store::InstanceFilter filter;
  filter.node = node;
  return ViewAll(TRY(api.store.instances.List(filter)));
}

Result<std::vector<MoveView>> Evacuate(Context& api, const Call& call,
                                       const NodeEvacuation& request) {
  const NodeId node = TRY(Find(api, call)).name;
  return RunOrTry<std::vector<MoveView>>(api, request.dry_run, [&](control::Context& context) {
    return control::EvacuateNode(context, node);
  });
}

/// A disaster recovery has deleted the node, so it is not looked up here.
Result<std::vector<RecoveryView>> Recover(Context& api, const Call& call,
                                          const NodeRecovery& request) {
  const NodeId node = NameOf(call.names.at(0), *api.rows.Last());
  return RunOrTry<std::vector<RecoveryView>>(api, request.dry_run, [&](control::Context& context) {
    return control::RecoverNode(context, node, request.rebuild, call.warnings);
  });
}

/// Unlike those of blobs, these streams have no limit here, because a node begins few moves at
/// once.
Answer SendMovingFile(Context& api, const Call& call) {
  if (!IsPeer(call.caller))
    return Fail(Code::kForbidden, "only a node may read the files of a move");
  http::Response response;
  response.content_type = "application/octet-stream";
  response.stream = TRY(api.moving_file(call.caller.via, InstanceId(call.names.at(0)),
                                        call.names.at(1), call.names.at(2)));
  return response;
}

Result<NodeContentsView> ShowContents(Context& api, const Call& call) {
  const NodeId node = TRY(Find(api, call)).name;
  NodeContentsView contents;
  contents.instances = ViewAll(TRY(api.store.instances.List({.node = node})));
  for (const StrandedFile& file : TRY(api.store.blob_copies.StrandedOn(node)))
    contents.files.push_back(
        {file.blob.value, file.name, file.bytes, file.is_last_copy, file.is_verifying});
  return contents;
}

Result<NodeView> Undrain(Context& api, const Call& call) {
  TRY(control::SetDrained(api.control, TRY(Find(api, call)).name, false));
  return View(TRY(Find(api, call)), *api.cluster(), api.rows.Last()->cluster);
}

/// This node's view of the cluster. It comes from gossip alone, so it needs no database.
Result<std::vector<GossipView>> Members(Context& api, const Call&) {
  const auto cluster = api.cluster();
  std::vector<GossipView> list;
  for (const MemberView& member : cluster->members) list.push_back(View(member, *cluster));
  return list;
}

Result<std::map<std::string, WorkView>> Locks(Context& api, const Call&) {
  std::map<std::string, WorkView> locks;
  for (const store::Work& work : TRY(api.store.work.List())) {
    locks[work.object] = {work.pid, work.node.value, work.operation, work.since};
  }
  return locks;
}

Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  const NodeRecord node = TRY(Find(api, call));
  if (query.event_type == "resources") return std::vector{View(ResourcesOf(node))};
  return EventsOf(api.store.events, call, query, "node", node.name.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Find(api, call));
  return Annotated{store::kNodeMetadata, found.name.value, found.metadata};
}

/// The certificate authorities that clients should trust for this cluster.
Answer Authorities(Context& api, const Call&) {
  const auto authorities = api.authorities();
  if (!authorities->empty())
    return http::Response{.body = *authorities, .content_type = "text/plain"};
  return Fail(Code::kNotFound, "this node has no CA certificate: API_TLS_CA is not set");
}

}  // namespace

Result<NodeId> Named(Context& api, const Call& call) { return TRY(Find(api, call)).name; }

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListMembers, Members);
  table.Add(endpoints::kListWork, Locks);
  table.Add(endpoints::kListNodes, List);
  table.Add(endpoints::kGetNode, Show);
  table.Add(endpoints::kGetNodeContents, ShowContents);
  table.Add(endpoints::kDeleteNode, Delete);
  table.Add(endpoints::kDrainNode, Drain);
  table.AddDelegable(endpoints::kEvacuateNode, Evacuate);
  table.AddDelegable(endpoints::kRecoverNode, Recover);
  table.Add(endpoints::kGetMovingFile, SendMovingFile);
  table.Add(endpoints::kUndrainNode, Undrain);
  table.Add(endpoints::kListNodeEvents, Events);
  table.Add(endpoints::kGetTrustedAuthorities, Authorities);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kNodeMetadata);
}

}  // namespace sf::api::nodes
