# SPDX-License-Identifier: Apache-2.0
"""A node shows its own changes at once, also if it needs longer to read the database than a request usually waits."""

import json

from support.cluster import Node, cluster
from support.sf_program import SfTest

BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}


class SlowReadings(SfTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = Node(cluster().bed, "h1", LIBVIRT_URI="test:///default")
        cluster().nodes.append(node)
        node.bootstrap()
        node.start(SF_HOLD_AT="picture:read")
        return node

    def test_a_group_lists_the_port_that_was_just_published(self) -> None:
        network = self.client.call("POST", "/networks", {"name": "front", "netblock": "10.1.0.0/24"})
        group = self.client.call("POST", "/groups", {
            "name": "web", "keep": 0, "instance": {**BLANK, "network": [{"network_uuid": network["uuid"]}]}})
        self.addCleanup(self.client.call, "DELETE", f"/groups/{group['uuid']}")
        self.client.call("POST", f"/groups/{group['uuid']}/ports", {"port": 80})
        self.assertEqual([[{"port": 80, "to": 80}]], [one["published"] for one in self.client.call("GET", "/groups")])

    def test_apply_waits_for_the_instance_that_it_has_created(self) -> None:
        self.sf("apply", "-", stdin=json.dumps({"name": "lab", "instances": [{**BLANK, "name": "late"}]}))
        self.assertEqual([["created"]], self.bed.sql(self.node.database, "SELECT state FROM instances"))
