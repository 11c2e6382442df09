# SPDX-License-Identifier: Apache-2.0
"""Nodes at rest send few statements to the database, and remove no instance
whose row they read late."""

import time

from support import disk_images
from support.cluster import LONG, cluster, gate, slow, wait_for
from support.image_server import Slow
from support.three_nodes import ThreeNodes
from support.times import check_time, timed

pytestmark = gate
STATEMENTS = "database_statement_seconds_count"
PERIOD = 10  # seconds between two reads of the rows by a node
COUNT = 200 if LONG else 5


class Quiet(ThreeNodes):
    prefix, port = "quiet", 14100
    options = {"CPU_OVERCOMMIT_RATIO": "100"}  # Two cores have room for all instances.

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.nodes[0].client()
        cls.image = cluster().images.offer("/quiet.qcow2", disk_images.qcow2())

    def setUp(self):
        super().setUp()
        self.network = self.client.call("POST", "/networks", {
            "name": "quiet", "netblock": "10.7.0.0/20", "provide_dhcp": True,
            "provide_nat": False})["uuid"]
        self.addCleanup(self.delete_all)

    def create(self, node, name):
        return node.client().call("POST", "/instances", {
            "name": name, "cpus": 1, "memory": 32, "placed_on": node.name,
            "disk": [{"base": self.image}],
            "network": [{"network_uuid": self.network}]})["uuid"]

    @slow
    def test_a_node_at_rest_sends_a_heartbeat_and_one_query_a_period(self):
        instance = self.create(self.nodes[0], "at-rest")
        self.client.wait(instance, "created", 60)
        self.wait_well()
        idle = [node for node in self.nodes if node.name != self.holder(node)[0]]
        # Now and then a node sends more: when it compares its records, or hears of a change.
        wait_for(lambda: self.rest(idle), 240, "the nodes rest")

    def rest(self, nodes):
        """Whether each node sent only the statements of a node at rest, and at
        times none was connected."""
        before = [node.figure(STATEMENTS) for node in nodes]
        began = time.monotonic()
        apart = False
        while time.monotonic() - began < 2 * PERIOD:
            apart = apart or self.connections(nodes) == 0
            time.sleep(0.5)
        return apart and max(node.figure(STATEMENTS) - then for node, then in zip(nodes, before)) <= 2 * 3

    def connections(self, nodes):
        hosts = ", ".join(f"'{self.bed.address(node.host)}'" for node in nodes)
        return int(self.bed.sql(self.database, "SELECT COUNT(*) FROM information_schema.processlist"
                                f" WHERE db = '{self.database}' AND SUBSTRING_INDEX(host, ':', 1) IN ({hosts})")[0][0])

    def test_a_change_that_nobody_told_of_is_seen_after_a_period(self):
        node = self.nodes[2]
        instance = self.create(node, "untold")
        self.client.wait(instance, "created", 60)
        began = time.monotonic()
        self.bed.sql(self.database, f"UPDATE instances SET power_wanted = 0 WHERE uuid = '{instance}'")
        wait_for(lambda: not node.domains("--state-running"), 60, "it is switched off", node.tail)
        print(f"after {time.monotonic() - began:.1f} s", end=" ", flush=True)
        check_time(time.monotonic() - began, 2 * PERIOD, "it is switched off")

    @slow
    @timed
    def test_a_change_without_a_hint_is_seen_in_time(self):
        self.test_a_change_that_nobody_told_of_is_seen_after_a_period()

    @slow
    def test_nothing_is_removed_while_rows_come_late(self):
        self.create_slowly("picture:read")

    @slow
    def test_nothing_is_started_twice_while_passes_are_slow(self):
        self.create_slowly("reconcile:look")

    @slow
    def test_a_bad_image_is_downloaded_once_while_rows_come_late(self):
        node, images = self.nodes[1], cluster().images
        self.hold(node, "picture:read")
        self.wait_well()

        def create(name, url):
            return self.client.call("POST", "/instances", {
                "name": name, "cpus": 1, "memory": 32, "placed_on": node.name, "disk": [{"base": url}]})["uuid"]

        bad = create("bad", images.offer("/quiet.html", Slow(b"<html>Not found</html>\n", 1)))
        wait_for(lambda: images.statuses("/quiet.html"), 60, "the download begins", node.tail)
        # This request makes the node read the rows during the download, and get them after it.
        good = create("good", self.image)
        self.client.wait(bad, "error", 60)
        self.client.wait(good, "created", 60)
        self.assertEqual([200], images.statuses("/quiet.html"))

    def hold(self, node, point):
        """Starts the node again, so that it waits for two seconds at this point."""
        node.stop()
        node.start(SF_HOLD_AT=point)
        self.addCleanup(node.start)
        self.addCleanup(node.stop)

    def create_slowly(self, held):
        """Creates instances on a node that waits for two seconds at this point."""
        node = self.nodes[1]
        before = len(node.log.read_bytes())
        self.hold(node, held)
        made = [self.create(node, "alone")]  # No other request wakes the node meanwhile.
        node.client().wait(made[0], "created", 60)
        made += [self.create(node, f"late-{i}") for i in range(1, COUNT)]
        for instance in made:
            node.client().wait(instance, "created", 60 + COUNT)
        running = {name[-36:] for name in node.domains("--state-running")}
        self.assertEqual(set(made), running)
        log = node.log.read_bytes()[before:].decode()
        self.assertNotRegex(log, "instance (removed|started again)")
