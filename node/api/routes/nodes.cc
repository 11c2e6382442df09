// SPDX-License-Identifier: Apache-2.0
// /nodes, /members and /admin/locks, for administrators.
#include <algorithm>
#include "node/api/resources.h"
#include "node/base/uuid.h"

namespace sf::api::nodes {
namespace {

using nlohmann::json;

/// The capacity and usage of a node, as the event that clients look for. It is not stored, but made
/// from the node's row, which is as new as its last heartbeat.
Event ResourcesOf(const NodeRecord& node) {
  return {.object_type = "node",
          .object = node.name.value,
          .type = "resources",
          .message = "resources",
          .extra = {{"cpus_limit", node.limit.cpus},
                    {"cpus_used", node.used.cpus},
                    {"memory_mb_limit", node.limit.memory_mb},
                    {"memory_mb_used", node.used.memory_mb},
                    {"disk_gb_limit", node.limit.disk_gb},
                    {"disk_gb_used", node.used.disk_gb}},
          .node = node.name.value,
          .timestamp = node.last_seen};
}

Answer List(Context& api, const Call& call) {
  const auto cluster = api.cluster();
  json list = json::array();
  const auto rows = api.rows.Read(store::Heartbeats::kNeeded).picture;
  for (NodeRecord node : rows->nodes) {
    CorrectState(node, *cluster);
    list.push_back(View(node, *cluster, call.rows.picture->cluster));
  }
  return FromRows(call, list);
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

Answer Show(Context& api, const Call& call) {
  const auto cluster = api.cluster();
  NodeRecord node = TRY(Find(api, call));
  CorrectState(node, *cluster);
  return FromRows(call, View(node, *cluster, call.rows.picture->cluster));
}

/// For a node that is gone for good. Also deletes its instances. If it does come back, it counts
/// as a new node, and sets their disks aside.
Answer Delete(Context& api, const Call& call) {
  const auto cluster = api.cluster();
  NodeRecord node = TRY(Find(api, call));
  const MemberView* const member = cluster->Find(node.name);
  if (member != nullptr && member->state < gossip::MemberState::kDead) {
    return Fail(Code::kConflict, "node {} is {}; it can be deleted once it is dead or has left",
                node.name, ToString(member->state));
  }
  TRY(api.store.nodes.Delete(node.name));
  // The node is no longer their peer, and networks may have lost their last interface.
  for (const MemberView& other : cluster->members) api.wake(other.name);
  node.state = "deleted";
  return Json(View(node, *cluster, api.rows.Last()->cluster));
}

/// New instances no longer go there. Returns those that are still there.
Answer Drain(Context& api, const Call& call) {
  const NodeId node = TRY(Find(api, call)).name;
  TRY(api.store.nodes.SetDrained(node, true));
  store::InstanceFilter filter;
  filter.node = node;
  return Json(ViewAll(TRY(api.store.instances.List(filter))));
}

Answer Undrain(Context& api, const Call& call) {
  TRY(api.store.nodes.SetDrained(TRY(Find(api, call)).name, false));
  return Json(View(TRY(Find(api, call)), *api.cluster(), api.rows.Last()->cluster));
}

/// This node's view of the cluster. It comes from gossip alone, so it needs no database.
Answer Members(Context& api, const Call&) {
  const auto cluster = api.cluster();
  json list = json::array();
  for (const MemberView& member : cluster->members) list.push_back(View(member, *cluster));
  return Json(list);
}

Answer Locks(Context& api, const Call&) {
  json locks = json::object();
  for (const store::Work& work : TRY(api.store.work.List())) {
    locks[work.object] = {{"pid", work.pid},
                          {"node", work.node.value},
                          {"operation", work.operation},
                          {"since", work.since}};
  }
  return Json(locks);
}

Answer Events(Context& api, const Call& call) {
  const NodeRecord node = TRY(Find(api, call));
  if (TRY(Fields(call.body).NonEmpty("event_type")) == "resources") {
    return FromRows(call, json::array({View(ResourcesOf(node))}));
  }
  return EventsOf(api.store.events, call, "node", node.name.value);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Find(api, call));
  return Annotated{found.name.value, found.metadata};
}

/// The certificate authorities that clients should trust for this cluster.
Answer Authorities(Context& api, const Call&) {
  const auto authorities = api.authorities();
  if (!authorities->empty())
    return http::Response{.body = *authorities, .content_type = "text/plain"};
  return Fail(Code::kNotFound,
              "API_TLS_CA is not set on this node, so it has no certificate authority to show");
}

}  // namespace

Result<NodeId> Named(Context& api, const Call& call) { return TRY(Find(api, call)).name; }

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/members", Members, Access::kAdmin});
  table.push_back({"GET", "/admin/locks", Locks, Access::kAdmin});
  table.push_back({"GET", "/nodes", List, Access::kAdmin});
  table.push_back({"GET", "/nodes/{name}", Show, Access::kAdmin});
  table.push_back({"DELETE", "/nodes/{name}", Delete, Access::kAdmin});
  table.push_back({"POST", "/nodes/{name}/drain", Drain, Access::kAdmin});
  table.push_back({"POST", "/nodes/{name}/undrain", Undrain, Access::kAdmin});
  table.push_back({"GET", "/nodes/{name}/events", Events, Access::kAdmin});
  table.push_back({"GET", "/admin/cacert", Authorities, Access::kAdmin});
  AddMetadataRoutes(table, "/nodes/{name}", store::kNodeMetadata, FindMetadata, Access::kAdmin);
}

}  // namespace sf::api::nodes
