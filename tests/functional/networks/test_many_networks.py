# SPDX-License-Identifier: Apache-2.0
"""Two hundred networks, or a thousand: another node serves them when their holder is lost.
After they are deleted, nothing of them is left on any host."""

import time

from support.cluster import LONG, alone, slow, wait_for
from support.oracle import wait_agreed
from support.three_nodes import ThreeNodes

NETWORKS, TAKEOVER = (1000, 40) if LONG else (200, 15)
WITH_NAT = 200  # of the first ones, every other: each needs a floating address
AT_REST = 2.2  # statements a second of the node that serves


@slow
@alone
class ManyNetworks(ThreeNodes):
    prefix, port = "many", 14100
    hosts = ("h2", "h3", "h4")  # not h1: its node is shared, and a host loses its power here

    def test_they_are_taken_over_and_nothing_of_them_is_left(self):
        home = self.nodes[0]
        client = home.client()
        self.keep_role_from(home)
        networks = {client.call("POST", "/networks", {
            "name": f"net-{i}", "netblock": "10.15.0.0/24", "provide_dhcp": True,
            "provide_nat": i % 2 == 0 and i < WITH_NAT})["uuid"] for i in range(NETWORKS)}
        wait_agreed(self.nodes, 60)

        victim = self.node_named(self.holder(home)[0])
        self.wait_served(victim, networks, 60)
        others = [node for node in self.nodes if node is not victim]
        began, before = time.monotonic(), {node: self.statements(node) for node in others}
        self.bed.hosts("crash", victim.host)
        successor = wait_for(lambda: next((node for node in others if self.serves(node, networks)), None),
                             TAKEOVER, "all networks are served again", home.tail)
        sent = self.statements(successor) - before[successor] - AT_REST * (time.monotonic() - began)
        print(f"{sent:.0f} statements for the takeover,", end=" ", flush=True)
        with self.subTest("the successor sends no statement for each network"):
            self.assertLess(sent, NETWORKS)
        self.bed.hosts("boot", victim.host)
        victim.ended()
        victim.start()
        wait_agreed(self.nodes, 60)
        self.wait_served(successor, networks, 1)

        client.call("DELETE", "/networks", {"confirm": True, "namespace": "system"})
        wait_agreed(self.nodes, 60)
        self.wait_served(successor, set(), 1)
        self.assertEqual([], self.bed.sql(self.database, "SELECT * FROM addresses"))

    @staticmethod
    def statements(node):
        return node.figure("database_statement_seconds_count")

    def wait_served(self, node, networks, seconds):
        wait_for(lambda: self.serves(node, networks), seconds, f"{node.name} serves all of them",
                 node.tail)

    @staticmethod
    def serves(node, networks):
        """Whether the node serves exactly these networks, each with a dnsmasq."""
        status = node.services()
        served = {uuid for uuid, one in status["networks"].items() if one["dnsmasq"]}
        return status["serving"] and served == networks
