# SPDX-License-Identifier: Apache-2.0
"""A large cluster on one MariaDB with the default limit of connections. Every node is a real
sf-node on a separate host. Three hosts have Docker and libvirtd. The others use libvirt's test
driver, so they have no guests."""

import concurrent.futures
import functools
import json
import os
import re
import statistics
import time
import unittest

from support.cluster import LONG, Bed, Node, alone, slow, wait_for

WHOLE = 3
COUNT = 200 if LONG else 20
NETWORKS = 20 if LONG else 3
DEFAULT_CONNECTIONS = 151
STATEMENTS_PER_NETWORK = 25  # of one node, however many there are; a run with 21 nodes had 12
AT_REST = 0.2  # statements a second; see test_quiet


@slow
@alone
class ManyNodes(unittest.TestCase):
    """One sequence of events: all nodes start at once, one more joins, networks are created and
    deleted, a key is revoked, and a fifth of the nodes die."""

    @classmethod
    def setUpClass(cls):
        cls.bed = Bed(WHOLE, COUNT + 1 - WHOLE, f"/var/tmp/shakenfist-tests.many.{os.getpid()}")
        cls.addClassCleanup(cls.bed.hosts, "down")
        cls.bed.hosts("db", "sql", f"SET GLOBAL max_connections = {DEFAULT_CONNECTIONS}")
        # All hosts share the processors. With the share of one host, the database could not greet its clients in time.
        cls.bed.weigh("infra", COUNT)
        # On the whole hosts, Docker and libvirtd would use up that share, and their nodes would be taken for dead.
        for number in range(1, WHOLE + 1):
            cls.bed.weigh(f"h{number}", COUNT // 10)
        cls.nodes = [cls.make(number) for number in range(1, COUNT + 2)]
        cls.nodes[0].bootstrap()
        cls.pool = concurrent.futures.ThreadPoolExecutor(16)
        cls.addClassCleanup(cls.pool.shutdown)

    @classmethod
    def make(cls, number):
        driver = {} if number <= WHOLE else {"LIBVIRT_URI": "test:///default"}
        return Node(cls.bed, f"h{number}", name=f"many-{number}", database="sf_many", port=14400,
                    storage="/srv/many", **driver)

    def test_they_agree_and_keep_the_promises(self):
        *first, last = self.nodes
        self.each(first, functools.partial(Node.start, wait=False))
        self.wait_alive(first, len(first), 1200)
        last.start(wait=False)
        self.wait_alive(self.nodes, len(self.nodes), 60)
        self.check_networks()
        self.check_revoked_key()
        self.check_deaths()

    def check_networks(self):
        client = self.nodes[0].client()
        began, before = time.monotonic(), self.statements()
        for number in range(1, NETWORKS + 1):
            client.call("POST", "/networks", {"name": f"net-{number}", "netblock": "10.1.0.0/24",
                                              "provide_dhcp": False, "provide_nat": False})
            self.each(self.nodes, lambda node: self.joined(node, number))
        # The median leaves out the nodes that answer the calls and serve the networks.
        sent = statistics.median(now - then for now, then in zip(self.statements(), before))
        each = (sent - AT_REST * (time.monotonic() - began)) / NETWORKS
        print(f"{each:.1f} statements for each node and network,", end=" ", flush=True)
        with self.subTest("statements"):  # The sequence goes on, so that a failure hides no later fault.
            self.assertLessEqual(each, STATEMENTS_PER_NETWORK)
        client.call("DELETE", "/networks", {"confirm": True, "namespace": "system"})
        self.wait_until_all_have_left()

    def wait_until_all_have_left(self):
        """All hosts share one kernel, which removes the links of only one host at a time. So the time for all of them
        says nothing about the nodes, and the limit is on the wait for the next one."""
        staying = set(self.nodes)
        while staying:
            staying -= wait_for(lambda: {node for node in staying if self.meshes(node) == 0}, 60,
                                f"one of {len(staying)} nodes leaves its meshes", next(iter(staying)).tail)

    def joined(self, node, count):
        wait_for(lambda: self.meshes(node) == count, 60, f"{node.name} is in {count} meshes", node.tail)

    def meshes(self, node):
        """The number of meshes that the node has logged last."""
        logged = re.findall(r"meshes changed .*all=(\d+)$", node.log.read_text(), re.MULTILINE)
        return int(logged[-1]) if logged else None

    def check_revoked_key(self):
        admin = self.nodes[0].client()
        admin.call("POST", "/auth/namespaces", {"namespace": "team", "key_name": "k", "key": "secret"})
        clients = [node.client("team", "secret") for node in self.nodes]
        self.each(clients, lambda client: client.call("GET", "/instances"))
        admin.call("DELETE", "/auth/namespaces/team/keys/k")
        time.sleep(1)
        statuses = self.each(clients, lambda client: client.bare("GET", "/instances", headers={
            "Authorization": f"Bearer {client.token}"}).status)
        self.assertEqual({401}, set(statuses))

    def check_deaths(self):
        holder = self.holder()
        dead = [holder, *self.nodes[WHOLE:WHOLE + len(self.nodes) // 5 - 1]]
        left = [node for node in self.nodes if node not in dead]
        self.each(dead, Node.kill)
        wait_for(lambda: self.holder(left[-1]) not in (None, holder), 60, "another node serves", left[-1].tail)
        self.wait_alive(left, len(left), 60)

    def holder(self, asked=None):
        members = json.loads((asked or self.nodes[0]).tool("members", "--json").stdout)
        name = next((one["name"] for one in members if one["role"]), None)
        return next((node for node in self.nodes if node.name == name), None)

    def wait_alive(self, nodes, count, seconds):
        alive = 'gossip_members{state="alive"}'
        self.each(nodes, lambda node: wait_for(
            lambda: node.answers() and node.figure(alive) == count, seconds,
            f"{node.name} knows {count} nodes", node.tail))

    def each(self, things, act):
        return list(self.pool.map(act, things))

    def statements(self):
        return self.each(self.nodes, lambda node: node.figure("database_statement_seconds_count"))
