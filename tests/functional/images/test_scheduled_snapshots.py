# SPDX-License-Identifier: Apache-2.0
"""The cluster takes snapshots by a schedule. Time passes by changes of the schedule's row."""

import json
import time

from support import disk_images
from support.client import SSH_KEY
from support.cluster import cluster, slow, wait_for
from support.live_disks import run_io
from support.sf_program import REFUSED, SfCommands
from support.three_nodes import ThreeNodes

HOUR = 3600


class ScheduledSnapshots(SfCommands, ThreeNodes):
    prefix, port = "scheduled", 15950
    hosts = ("h1",)

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here
        cls.image = cluster().images.offer("/scheduled/image", disk_images.raw())

    def setUp(self) -> None:
        super().setUp()
        self.client.wait(self.client.create("db", disk=[{"base": self.image, "size": 1}])["uuid"], "created")
        self.sf("instance", "snapshot", "db", "nightly", "--every", "1h", "--keep", "2")

    def tearDown(self) -> None:
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True}):
            self.client.wait(uuid, "deleted")
        self.client.call("DELETE", "/artifacts", {"confirm": True})
        self.limit_disk(None)

    def limit_disk(self, gigabytes: int | None) -> None:
        self.admin.call("PUT", "/auth/namespaces/team/limits", {"disk": gigabytes})

    def schedule(self, name: str = "db") -> dict | None:
        return self.client.show(name).get("snapshots")

    def snapshots(self) -> list[dict]:
        return json.loads(self.sf("--json", "instance", "snapshots", "db"))

    def names(self) -> list[str]:
        return [one["name"] for one in self.snapshots()]

    def set_due(self, seconds_from_now: float) -> None:
        # A name has the time in seconds, so the last one must be a second old.
        last = self.schedule()["last_at"]
        wait_for(lambda: time.time() > last + 1, 2, "a second has passed")
        self.bed.sql(self.database, "UPDATE instances SET version = version + 1, snapshot_schedule = JSON_SET("
                     f"snapshot_schedule, '$.due_at', UNIX_TIMESTAMP() + {seconds_from_now}, '$.retry_at', 0)"
                     " WHERE name = 'db' AND state = 'created'")

    def pass_hours(self, hours: float = 1) -> None:
        self.set_due((1 - hours) * HOUR - 1)
        wait_for(lambda: time.time() < self.schedule()["next_at"] <= time.time() + HOUR and
                 self.bed.sql(self.database, "SELECT 1 FROM instances WHERE name = 'db' AND state = 'created' AND"
                              " JSON_VALUE(snapshot_schedule, '$.due_at') > UNIX_TIMESTAMP()"),
                 60, "the next one is planned", lambda: f"{self.schedule()}\n{self.node.tail()}")

    def test_only_scheduled_ones_are_displaced_and_an_outage_is_made_up_once(self) -> None:
        first, = self.names()
        self.assertRegex(first, r"^nightly-\d{8}-\d{6}$")
        self.assertAlmostEqual(time.time() + HOUR, self.schedule()["next_at"], delta=300)
        by_hand = "nightly-20200101-000000"
        self.client.take_named_snapshot("db", by_hand)
        self.pass_hours(5.5)
        self.assertAlmostEqual(time.time() + HOUR / 2, self.schedule()["next_at"], delta=300)
        *older, second = self.names()
        self.assertEqual([first, by_hand], older)
        self.pass_hours()
        self.assertEqual([by_hand, second], self.names()[:-1])

        self.sf("instance", "snapshot", "db", "--every", "never")
        self.assertEqual((None, 3), (self.schedule(), len(self.names())))
        self.sf("instance", "snapshot", "db", "--every", "1d", "--keep", "1")
        self.assertEqual([False, False, False, True], [one["in_series"] for one in self.snapshots()])
        self.assertIn("at least an hour", self.fails(REFUSED, "instance", "snapshot", "db", "--every", "59m"))

    def test_the_last_one_before_a_rebuild_leaves_the_series(self) -> None:
        with_data, = self.names()
        self.sf("instance", "rebuild", "db", "--yes")
        for _ in range(3):
            self.pass_hours()
        self.assertEqual([(True, False), (False, True), (False, True)],
                         [(one["name"] == with_data, one["in_series"]) for one in self.snapshots()])
        self.warns("no agent", "instance", "restore", "db", with_data, "--yes")
        self.warns("no agent", "instance", "create", "copy", "--snapshot", f"db/{with_data}", "-I", SSH_KEY)
        self.assertEqual((2, None), (self.schedule()["keep"], self.schedule("copy")))

    def test_an_instance_that_stays_off_needs_only_one_more(self) -> None:
        self.client.call("POST", "/instances/db/poweroff")
        self.pass_hours()
        names = self.names()
        self.pass_hours()
        self.assertEqual((2, names), (len(names), self.names()))

    def test_a_late_one_is_a_problem_with_its_cause_and_displaces_none(self) -> None:
        def problems(client) -> str:
            return str(client.call("GET", "/status")["problems"])

        good, = self.names()
        self.limit_disk(1)
        self.set_due(-HOUR - 60)
        error = wait_for(lambda: self.schedule()["error"], 60, "it has failed", self.node.tail)
        self.assertIn("quota exceeded", error)
        self.assertAlmostEqual(time.time() + 60, self.schedule()["next_at"], delta=55)
        wait_for(lambda: "snapshot is late: " + error in problems(self.client), 60, "the owner is told",
                 lambda: problems(self.client))
        wait_for(lambda: "scheduled snapshot is late: 1" in problems(self.admin), 60, "the operator is told",
                 lambda: problems(self.admin))
        self.assertEqual([good], [one["name"] for one in self.snapshots() if one["state"] == "created"])

        self.assertIn(f"using the newest snapshot, {good}", self.typed("instance", "restore", "db", keys="n\n")[1])
        self.limit_disk(None)
        self.pass_hours()
        self.assertEqual((None, ["created"] * 2),
                         (self.schedule()["error"], [one["state"] for one in self.snapshots()]))
        wait_for(lambda: "late" not in problems(self.client), 60, "the problem has ended")

    def test_a_plan_of_a_clock_that_was_ahead_is_corrected_without_a_snapshot(self) -> None:
        names = self.names()
        self.set_due(1000 * HOUR)
        wait_for(lambda: self.bed.sql(self.database, "SELECT 1 FROM instances WHERE state = 'created' AND JSON_VALUE("
                                      f"snapshot_schedule, '$.due_at') <= UNIX_TIMESTAMP() + {HOUR + 1}"),
                 60, "it is planned again", self.node.tail)
        self.assertEqual(names, self.names())

    @slow
    def test_the_quota_gives_credit_for_what_is_displaced(self) -> None:
        self.sf("instance", "snapshot", "db", "--every", "1h", "--keep", "1")
        self.limit_disk(2)
        domain = self.node.domain(self.client.show("db")["uuid"])
        for pattern in (1, 2):
            run_io(self.node, domain, "vda", f"write -q -P {pattern} 1M 600M")
            self.pass_hours()
            only, = self.snapshots()
            self.assertGreater(only["size"], 600 << 20)
        run_io(self.node, domain, "vda", "write -q -P 3 1M 600M")
        self.assertIn("quota exceeded", self.fails(REFUSED, "instance", "snapshot", "db", "by-hand"))
