// SPDX-License-Identifier: Apache-2.0
#include "node/api/views.h"
#include "node/base/uuid.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

NodeView ViewOfNode(const char* name, const char* ip, const char* cluster_id) {
  NodeRecord node;
  node.name = NodeId(name);
  node.ip = ip;
  store::ClusterRows rows;
  rows.id = cluster_id;
  rows.database_hosts = "192.0.2.11:13306,192.0.2.2:13306";
  return View(node, ClusterView(), rows);
}

TEST_CASE("View of a node: its UUID depends only on its name and its cluster") {
  const auto uuid = ViewOfNode("n1", "192.0.2.1", "a").uuid;
  CHECK(IsUuid(uuid));
  CHECK(uuid == ViewOfNode("n1", "192.0.2.2", "a").uuid);
  CHECK(uuid != ViewOfNode("n2", "192.0.2.1", "a").uuid);
  CHECK(uuid != ViewOfNode("n1", "192.0.2.1", "b").uuid);
}

TEST_CASE("View of a node: it is a database node if its whole address is among the hosts") {
  CHECK(ViewOfNode("n1", "192.0.2.11", "a").is_database_node == true);
  CHECK(ViewOfNode("n1", "192.0.2.2", "a").is_database_node == true);
  CHECK(ViewOfNode("n1", "192.0.2.1", "a").is_database_node == false);
  CHECK(ViewOfNode("n1", "92.0.2.2", "a").is_database_node == false);
}

}  // namespace
}  // namespace sf::api
