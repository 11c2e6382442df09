// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/node_subnets.h"

#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "node/base/netblock.h"
#include "node/base/text.h"
#include "node/model/network.h"
#include "node/types/action.h"
#include "node/types/reach.h"

namespace sf::store {
namespace {

constexpr int kStepOfSubnets = 63;

/// Returns the subnets of `node` that no other node has reported, without the addresses that
/// "internet" never included: a netblock in a list would open them.
Result<Reach> NewSubnets(Session& session, const NodeRecord& node) {
  std::vector<Netblock> closed;
  if (node.publish_address) closed.push_back(Netblock::Of(*node.publish_address));
  for (const Row& row : TRY(session.Query(
           "SELECT public_subnets FROM nodes UNION SELECT netblock FROM networks WHERE uuid = ?",
           kFloatingNetwork))) {
    for (const std::string& text : SplitWords(row.Text(0)))
      closed.push_back(TRY(Netblock::Parse(text)));
  }
  Reach subnets;
  for (const std::string& text : node.public_subnets) {
    for (const Netblock& part : TRY(Netblock::Parse(text)).Without(closed))
      subnets.push_back(ToString(part));
  }
  return subnets;
}

}  // namespace

Result<void> KeepSubnetsReachable(Session& session, EventStore& events, const NodeRecord& node) {
  const auto upgraded = TRY(session.Query(
      "SELECT 1 FROM nodes WHERE name = ? AND state <> 'deleted' AND public_subnets IS NULL",
      node.name));
  if (upgraded.empty()) return {};
  const Reach subnets = TRY(NewSubnets(session, node));
  if (subnets.empty()) return {};

  // `update` sets the list of the object whose key and list are in `row`.
  const auto widen = [&]<class Id>(std::string_view update, const Id& id,
                                   const Row& row) -> Result<void> {
    const Reach before = SplitWords(row.Text(1));
    if (!std::ranges::contains(before, kInternet)) return {};
    const Reach after = Widened(before, subnets);
    if (after == before) return {};
    TRY(session.Execute(update, fmt::to_string(fmt::join(after, " ")), id));
    return events.Add(session, {Action::kReachSet, id, {{"reach", ReachView(after).dump()}}});
  };
  // A child has the list of its parent, however new it is.
  for (const Row& space : TRY(session.Query(
           "SELECT n.name, n.reach FROM namespaces n"
           " LEFT JOIN namespace_children c ON c.namespace = n.name"
           " JOIN namespaces t ON t.name = COALESCE(c.parent, n.name) WHERE n.state = 'created'"
           " AND UNIX_TIMESTAMP(t.born) < (SELECT applied_at FROM schema_steps WHERE step = ?)"
           " ORDER BY n.name FOR UPDATE",
           kStepOfSubnets))) {
    const NamespaceId name(space.Text(0));
    TRY(widen("UPDATE namespaces SET reach = ?, version = version + 1 WHERE name = ?", name,
              space));
    // All nodes must read its networks again, because their records include that list.
    TRY(session.Execute(
        "UPDATE networks SET version = version + 1 WHERE namespace = ? AND state <> 'deleted'",
        name));
    // A list that equals initial_reach is derived from that of the namespace.
    for (const Row& network :
         TRY(session.Query("SELECT uuid, reach FROM networks WHERE namespace = ?"
                           " AND state <> 'deleted' AND NOT reach <=> initial_reach",
                           name))) {
      TRY(widen("UPDATE networks SET reach = ? WHERE uuid = ?", NetworkId(network.Text(0)),
                network));
    }
  }
  return {};
}

}  // namespace sf::store
