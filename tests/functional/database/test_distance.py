# SPDX-License-Identifier: Apache-2.0
"""A node that is far from the database passes changes to the node beside it, and makes none of them twice."""

import concurrent.futures
import urllib.parse

from support.client import Answer
from support.cluster import Node, ci, gate, slow, wait_for
from support.far_line import FarLine
from support.three_nodes import ThreeNodes

pytestmark = gate
DELAY = 0.01
BOX = {"name": "box", "cpus": 1, "memory": 32, "disk": [{"size": 1}], "placed_on": "distance-2"}


class Distance(ThreeNodes):
    """For the second node, the database is on the host of the first."""

    prefix, port = "distance", 21500
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": "100"}

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        node = super().make(host, name)
        if host == "h2":
            url = urllib.parse.urlsplit(node.options["SQL_URL"])
            listener = cls.bed.socket_on("h1")
            listener.bind((cls.bed.address("h1"), 0))
            cls.line = FarLine(listener, (url.hostname, url.port or 3306), DELAY)
            cls.addClassCleanup(cls.line.close)
            node.options["SQL_URL"] = "mysql://{}:{}@{}:{}{}".format(
                url.username, url.password, *listener.getsockname(), url.path)
        return node

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.beside, cls.far = cls.nodes
        cls.team, = cls.others

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        wait_for(lambda: self.far.figure("database_round_trip_seconds") >= DELAY, 20, "the node knows its distance")

    def tearDown(self) -> None:
        for instance in self.team.call("DELETE", "/instances", {"confirm": True}):
            self.team.wait(instance, "deleted")

    def placement(self) -> dict:
        """Creates an instance at the far node, and returns the event of its transaction."""
        made = self.team.call("POST", "/instances", BOX)["uuid"]
        self.assertIn(made, [one["uuid"] for one in self.team.call("GET", "/instances")])
        return next(event for event in self.far.client().events(made) if "placed on" in event["message"])

    def restart_beside(self, **variables: str) -> None:
        self.beside.stop()
        self.wait_state("left", self.beside, [self.far], 10)
        self.beside.start(**variables)
        self.wait_well()

    def test_the_node_beside_the_database_acts_for_the_caller_unless_it_is_off(self) -> None:
        delegated = self.placement()
        self.beside.kill()
        own = self.placement()
        self.assertEqual([self.beside.name, self.far.name], [delegated["fqdn"], own["fqdn"]])
        self.assertEqual(own["by"], delegated["by"])

    def test_a_node_with_another_release_gets_no_change(self) -> None:
        self.addCleanup(setattr, self.beside, "program", self.beside.program)
        self.addCleanup(self.beside.stop)
        self.beside.program = "node/sf-node-next"
        self.restart_beside()
        self.assertEqual(self.far.name, self.placement()["fqdn"])

    def test_a_change_whose_answer_is_lost_is_not_made_twice(self) -> None:
        self.restart_beside(SF_CRASH_AT="create:record")
        lost = self.team.request("POST", "/instances", BOX, {"Idempotency-Key": "once"})
        self.assertEqual(503, lost.status, lost)
        self.assertIn("may or may not have been made", lost.error)
        self.assertIsNone(lost.headers["Retry-After"])
        self.beside.ended()
        again = self.team.request("POST", "/instances", BOX, {"Idempotency-Key": "once"})
        self.assertEqual([again.json["uuid"]], [one["uuid"] for one in self.team.call("GET", "/instances")])

    @ci
    def test_a_key_that_the_far_node_still_knows_changes_nothing(self) -> None:
        self.far.client().call("POST", "/auth/namespaces/team/keys", {"key_name": "old", "key": "old"})
        old = self.far.client("team", "old")
        old.call("GET", "/instances")
        self.admin.call("DELETE", "/auth/namespaces/team/keys/old")
        old.refused(401, "POST", "/instances", BOX)

    def test_a_node_without_the_database_hands_the_change_back(self) -> None:
        self.addCleanup(self.beside.stop)
        self.restart_beside(SHAKENFIST_SQL_URL="mysql://nobody:none@127.0.0.1:1/none")
        self.assertEqual(self.far.name, self.placement()["fqdn"])

    def test_a_dry_run_outlives_a_frozen_node(self) -> None:
        self.addCleanup(self.wait_state, "dead", self.beside, [self.far], 30)
        self.addCleanup(self.beside.kill)
        self.beside.freeze()
        self.team.call("POST", "/dry-run", {"steps": [{"kind": "instance", "request": BOX}]})
        self.assertNotIn("timed out", self.far.tail())

    def test_trust_and_quota_hold_at_once(self) -> None:
        admin, stranger = self.far.client(), self.far.client("strangers", "secret")

        def create(_: int = 0) -> Answer:
            return stranger.request("POST", "/instances", {**BOX, "namespace": "team"})

        refused = create().status
        admin.call("PUT", "/auth/namespaces/team/limits", {"instances": 5})
        admin.call("POST", "/auth/namespaces/team/trust", {"external_namespace": "strangers"})
        with concurrent.futures.ThreadPoolExecutor(12) as threads:
            self.assertEqual([200] * 5 + [507] * 7, sorted(answer.status for answer in threads.map(create, range(12))))
        admin.call("DELETE", "/auth/namespaces/team/trust/strangers")
        self.assertEqual([404, 404], [refused, create().status])

    @slow
    def test_a_wait_never_shows_the_state_before_its_change(self) -> None:
        made = self.team.call("POST", "/instances?wait=600", BOX)
        self.assertEqual("created", made["state"])
        self.line.delay = 2  # A read waits one second for the database.
        try:
            deleted = self.team.call("DELETE", f"/instances/{made['uuid']}?wait=0.1")
        finally:
            self.line.delay = DELAY
        self.team.wait(made["uuid"], "deleted")
        self.assertIn(deleted["state"], ("delete-wait", "deleted"))

    @slow
    def test_status_names_the_distance_as_the_cause_of_slow_calls(self) -> None:
        self.beside.stop()
        self.addCleanup(setattr, self.line, "delay", DELAY)
        self.line.delay = 0.04

        def problems() -> dict:
            self.team.request("POST", "/dry-run", {"steps": [{"kind": "instance", "request": BOX}] * 4})
            found = {one["name"]: one for one in self.far.client().call("GET", "/status")["problems"]}
            self.assertNotIn("ApiSlow", found)
            return found.get("DatabaseFar")

        self.assertRegex(wait_for(problems, 120, "the calls count as slow")["causes"][0], r"round trips of \d+ ms")
