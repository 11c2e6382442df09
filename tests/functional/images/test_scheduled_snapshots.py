# SPDX-License-Identifier: Apache-2.0
"""The cluster takes snapshots by a schedule. Time passes by changes of the schedule's row."""

import concurrent.futures
import json
import os
import signal
import threading
import time

from support import disk_images, schedules
from support.client import SSH_KEY, Client
from support.cluster import ci, cluster, core, gate, slow, wait_for
from support.live_disks import run_io
from support.sf_program import REFUSED, USAGE, SfCommands
from support.three_nodes import ThreeNodes

pytestmark = gate
HOUR = 3600


class WithSchedule(SfCommands, ThreeNodes):
    """Each test begins with the instance db on the first node, and the first snapshot of its schedule."""

    keep = 2

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here
        cls.image = cluster().images.offer("/scheduled/image", disk_images.raw())

    def setUp(self) -> None:
        super().setUp()
        self.create("db")
        self.sf("instance", "snapshot", "db", "nightly", "--every", "1h", "--keep", str(self.keep))

    def tearDown(self) -> None:
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True}):
            self.client.wait(uuid, "deleted")
        self.client.call("DELETE", "/artifacts", {"confirm": True})
        self.limit_disk(None)

    def create(self, name: str) -> None:
        made = self.client.create(name, disk=[{"base": self.image, "size": 1}], placed_on=self.node.name)
        self.client.wait(made["uuid"], "created")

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
        schedules.set_due(self.node, ["db"], seconds_from_now)

    def pass_hours(self, hours: float = 1) -> None:
        def is_planned(schedule: dict) -> bool:
            return time.time() < schedule["next_at"] <= time.time() + HOUR and not schedule["error"]

        before = self.schedule()["next_at"]
        self.set_due((1 - hours) * HOUR - 1)
        wait_for(lambda: (now := self.schedule())["next_at"] != before and is_planned(now),
                 60, "the next one is planned", lambda: f"{self.schedule()}\n{self.node.tail()}")


class ScheduledSnapshots(WithSchedule):
    prefix, port = "scheduled", 15950
    hosts = ("h1",)

    def restart(self, **options: str) -> None:
        self.node.stop()
        self.node.start(options=options)

    def problems(self, client: Client | None = None) -> str:
        return str((client or self.client).call("GET", "/status")["problems"])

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

    @core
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

    @ci
    def test_a_guest_that_is_off_before_its_stop_is_answered_has_not_run_since_a_snapshot(self) -> None:
        self.node.virsh("destroy", self.node.domain(self.client.show("db")["uuid"]))
        self.client.call("POST", "/instances/db/poweroffsoft")
        self.assertFalse(self.client.take_named_snapshot("db", "off")["has_run_since"])

    def test_a_renamed_schedule_takes_one_of_an_instance_that_is_off(self) -> None:
        self.client.call("POST", "/instances/db/poweroff")
        self.pass_hours()
        self.sf("instance", "snapshot", "db", "weekly", "--every", "1h")
        self.pass_hours()
        self.assertEqual([("nightly", False), ("nightly", False), ("weekly", True)],
                         [(one["name"].split("-")[0], one["in_series"]) for one in self.snapshots()])

    def test_over_the_quota_a_series_goes_on_but_does_not_grow(self) -> None:
        first, = self.names()
        self.limit_disk(1)
        self.pass_hours()
        second, = self.names()
        self.assertLess(first, second)
        self.assertIn("quota exceeded", self.fails(REFUSED, "instance", "snapshot", "db", "by-hand"))
        self.limit_disk(None)
        self.pass_hours()
        self.assertEqual([second], self.names()[:-1])

    def test_over_the_quota_an_empty_series_is_a_problem_at_once(self) -> None:
        self.sf("instance", "delete-snapshot", "db", *self.names())
        self.limit_disk(1)
        self.set_due(-1)
        error = wait_for(lambda: self.schedule()["error"], 60, "it has failed", self.node.tail)
        self.assertIn("quota exceeded", error)
        self.assertIn("snapshot is late: " + error, self.problems())
        self.assertIn(error, self.sf("instance", "show", "team/db", client=self.admin))
        self.limit_disk(None)
        self.pass_hours()
        self.assertEqual((1, None), (len(self.names()), self.schedule()["error"]))
        self.assertNotIn("late", self.problems())

    def test_a_second_failure_in_a_row_is_a_problem_and_displaces_none(self) -> None:
        def fail() -> None:
            def failures() -> int:
                return self.client.history(uuid).count("disk space")

            before = failures()
            self.set_due(-1)
            wait_for(lambda: failures() > before and self.schedule()["next_at"] > time.time(), 60, "it has failed",
                     self.node.tail)

        uuid, (good,) = self.client.show("db")["uuid"], self.names()
        self.addCleanup(self.restart)
        self.restart(DISK_RESERVE=str(1 << 20))
        fail()
        self.assertAlmostEqual(time.time() + 60, self.schedule()["next_at"], delta=55)
        self.assertNotIn("snapshot is late", self.problems())
        fail()
        self.assertRegex(self.problems(), "snapshot is late: .*not enough disk space")
        wait_for(lambda: "scheduled snapshot is late: 1" in self.problems(self.admin), 60, "the operator is told",
                 lambda: self.problems(self.admin))
        self.assertEqual([good], [one["name"] for one in self.snapshots() if one["state"] == "created"])
        self.restart()
        self.assertIn(f"using the newest snapshot, {good}", self.typed("instance", "restore", "db", keys="n\n")[1])
        self.pass_hours()
        self.assertEqual((None, ["created"] * 2),
                         (self.schedule()["error"], [one["state"] for one in self.snapshots()]))
        self.assertNotIn("snapshot is late", self.problems())

    def test_a_due_one_gets_its_turn_among_loops_of_manual_ones(self) -> None:
        def loop(name: str) -> bool:
            """Returns whether the scheduled snapshot was taken before this loop ran out."""
            client = self.node.client("team", "secret")
            for number in range(40):
                self.assertEqual("created", client.take_named_snapshot(name, f"s{number}")["state"])
                is_busy.set()
                if client.show("db")["snapshots"]["last_at"] != last:
                    return True
            return False

        names, is_busy, last = ("one", "two", "three"), threading.Event(), self.schedule()["last_at"]
        for name in names:
            self.create(name)
        with concurrent.futures.ThreadPoolExecutor(len(names)) as threads:
            outcomes = threads.map(loop, names)
            wait_for(is_busy.is_set, 60, "the loops run")
            self.set_due(-1)
            self.assertEqual([True] * len(names), list(outcomes))

    def test_a_daily_one_is_due_at_the_time_of_day_that_the_caller_means(self) -> None:
        def set_at(*words: str, **environment: str) -> tuple[str | None, float]:
            self.sf("instance", "snapshot", "db", *words, **environment)
            return self.schedule()["at"], self.schedule()["next_at"] % (24 * HOUR) / HOUR

        # Six hours from now, so that no run crosses the time.
        utc = (time.gmtime().tm_hour + 6) % 24
        local = f"{(utc + 5) % 24:02}:30"
        self.assertEqual((f"{local}+05:30", utc), set_at("--every", "1d", "--at", local, TZ="IST-5:30"))
        self.assertIn(f"every 1 d at {local}+05:30, keeping 2", self.typed("instance", "show", "db")[1])
        self.assertEqual((f"{local}+05:30", utc), set_at("--every", "7d"))
        self.assertAlmostEqual(time.time() + (6 * 24 + 5.5) * HOUR, self.schedule()["next_at"], delta=HOUR)
        self.assertIn("whole days", self.fails(REFUSED, "instance", "snapshot", "db", "--every", "36h", "--at", "2:30"))
        self.assertIn("such as 02:30", self.fails(USAGE, *"instance snapshot db --every 1d --at 25:00".split()))
        self.assertIn("requires --every", self.fails(USAGE, "instance", "snapshot", "db", "--at", "02:30"))
        refused = self.client.request("PUT", "/instances/db/snapshot-schedule", {"every": 24 * HOUR, "at": "02:30"})
        self.assertEqual(400, refused.status)
        self.assertIn("offset from UTC", refused.text)
        self.assertIsNone(set_at("--every", "7d", "--at", "any")[0])

    def test_a_plan_of_a_clock_that_was_ahead_is_corrected_without_a_snapshot(self) -> None:
        names = self.names()
        before = self.schedule()["next_at"]
        self.set_due(1000 * HOUR)
        wait_for(lambda: before != self.schedule()["next_at"] <= time.time() + HOUR + 1,
                 60, "it is planned again", self.node.tail)
        self.assertEqual(names, self.names())

    @slow
    def test_a_series_ends_at_twice_the_quota(self) -> None:
        first, = self.names()
        self.sf("instance", "snapshot", "db", "--every", "1h", "--keep", "100")
        self.create("other")
        self.limit_disk(1)
        self.client.call("POST", "/instances/db/poweroff")
        self.bed.run(self.node.host, "qemu-io", "-c", "write -q -P 1 1M 20M",
                     f"/srv/{self.node.name}/instances/{self.client.show('db')['uuid']}/disk0.qcow2")
        self.set_due(-1)
        error = wait_for(lambda: self.schedule()["error"], 60, "it has failed", self.node.tail)
        self.assertIn("more than twice its 1 GB", error)
        self.assertEqual([first], [one["name"] for one in self.snapshots() if one["state"] == "created"])

    def test_a_snapshot_that_is_stuck_holds_no_other_schedule_back(self) -> None:
        def is_under_way() -> bool:
            # Failed snapshots of earlier cases keep their rows.
            return bool(self.bed.sql(self.database, f"SELECT 1 FROM snapshots WHERE instance_uuid = '{uuid}'"))

        self.create("stuck")
        self.sf("instance", "snapshot", "stuck", "--every", "1h")
        uuid = self.client.show("stuck")["uuid"]
        wait_for(lambda: not is_under_way(), 60, "its first snapshot is done")
        qemu = self.node.qemu(uuid)
        os.kill(qemu, signal.SIGSTOP)
        try:
            schedules.set_due(self.node, ["stuck"], -1)
            wait_for(is_under_way, 60, "its snapshot is requested")
            self.bed.sql(self.database, "UPDATE snapshots SET created_at = created_at - 600")
            self.pass_hours()
        finally:
            os.kill(qemu, signal.SIGCONT)
        self.assertEqual(2, len(self.names()))

    def test_a_series_needs_no_quota_for_what_it_displaces(self) -> None:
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


@ci
class OnTwoNodes(WithSchedule):
    prefix, port = "replicated", 15955
    hosts = ("h1", "h2")
    keep = 1

    def setUp(self) -> None:
        self.wait_well()
        super().setUp()
        self.other = self.nodes[1]
        newest = self.snapshots()[-1]["disks"][0]["blob_uuid"]
        wait_for(lambda: len(self.client.call("GET", f"/blobs/{newest}")["locations"]) == 2, 30, "it has two replicas")

    def tearDown(self) -> None:
        ThreeNodes.setUp(self)
        super().tearDown()

    def test_the_old_one_goes_when_the_new_one_has_its_replica_or_with_the_next(self) -> None:
        first, = self.names()
        self.other.stop()
        self.pass_hours()
        self.assertEqual([first], self.names()[:-1])
        second = self.names()[-1]
        self.pass_hours()
        self.assertEqual([(True, False), (False, False)],
                         [(one["name"] == second, one["replicated"]) for one in self.snapshots()])
        third = self.names()[-1]
        self.other.start()
        wait_for(lambda: self.names() == [third], 60, "only the newest is left", self.other.tail)
        self.assertTrue(self.snapshots()[0]["replicated"])

    def test_a_node_that_is_lost_just_after_a_snapshot_leaves_the_one_before(self) -> None:
        def listed() -> list[tuple[str, str | None]]:
            found = survivor.call("GET", "/instances/db/named-snapshots")
            return [(one["name"], one["error_message"]) for one in found]

        good, = self.names()
        self.other.stop()
        self.pass_hours()
        lost, survivor = self.names()[-1], self.others[0]
        self.node.kill()
        self.other.start()
        self.assertEqual([(good, None), (lost, f"its file is only on nodes that are down: {self.node.name}")], listed())
        refusal = self.fails(REFUSED, "instance", "restore", "db", SHAKENFIST_API_URL=self.other.url)
        self.assertIn(f"sf instance restore db {good}", refusal)

    def test_a_series_by_hand_waits_for_the_replica_before_it_deletes(self) -> None:
        def take() -> str:
            done = self.run_sf("--json", "instance", "snapshot", "db", "mine", "--keep", "1")
            self.assertEqual(0, done.returncode, done.stderr)
            return json.loads(done.stdout)[0]["name"]

        scheduled, = self.names()
        first = take()
        self.other.stop()
        with concurrent.futures.ThreadPoolExecutor(1) as threads:
            second = threads.submit(take)
            wait_for(lambda: [one["state"] for one in self.snapshots()] == ["created"] * 3, 60, "it is taken")
            self.assertEqual([scheduled, first], self.names()[:2])
            self.other.start()
        self.assertEqual([scheduled, second.result()], self.names())
