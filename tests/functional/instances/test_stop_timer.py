# SPDX-License-Identifier: Apache-2.0
"""At its stop time, a real guest is asked to shut down, and is powered off if it does not."""

import time

from support.case import guest
from support.cluster import BOOT, cluster, gate, slow, wait_for
from support.sf_program import NOT_READY, SfTest
from support.stop_times import SECONDS_AFTER_OUTAGE, SHUTDOWN_SECONDS, QuickNode, make_overdue

pytestmark = gate
ASKED = "instance asked to shut down, because its stop time has come"
POWERED_OFF = "instance will be powered off, because it has not shut down in time"
POSTPONED = "stop time postponed, because the node or the database was down"


class StopTimer(SfTest):
    @classmethod
    def choose_node(cls) -> QuickNode:
        node = QuickNode(cls.bed, "h3", name="timer", port=20520, storage="/srv/timer")
        cluster().nodes.append(node)
        node.bootstrap()
        node.start()
        cls.addClassCleanup(node.stop)
        return node

    def setUp(self) -> None:
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/stop-after", {"stop_after": 3600})

    def create(self, name: str, *image: str, **fields) -> str:
        box = self.client.create(name, *image, **fields)["uuid"]
        self.addCleanup(self.client.delete, box)
        return self.client.wait(box, "created")["uuid"]

    def times_of(self, box: str, message: str) -> list[float]:
        return [one["timestamp"] for one in self.client.events(box)
                if one["message"] == message and one["by"] == {"part": "timer"}]

    def used_cpus(self) -> int:
        return self.client.call("GET", f"/auth/namespaces/{self.client.namespace}")["used"]["cpus"]

    def test_a_paused_guest_shuts_down_and_a_deaf_one_is_powered_off(self) -> None:
        """Without an operating system, a guest ignores the power button."""
        tiny = self.create("tiny", self.offer("tiny", guest("tiny")), memory=128)
        deaf, kept = self.create("deaf", self.empty), self.create("kept", self.empty)
        self.client.wait_console(tiny, "TINY BOOTED", BOOT)
        self.client.call("POST", f"/instances/{tiny}/pause")
        stop_at = self.client.show(tiny)["stop_at"]
        self.client.refused(409, "POST", f"/instances/{tiny}/poweron")
        self.assertEqual(stop_at, self.client.show(tiny)["stop_at"], "a refused start changes nothing")
        make_overdue(self.node, tiny, deaf, kept)
        wait_for(lambda: self.times_of(kept, ASKED), 20, "the timer asks the guest")
        self.client.call("POST", f"/instances/{kept}/poweron")

        for box in (tiny, deaf):
            self.wait_power(box, "off", 60)
        self.assertIn("TINY POWERBUTTON", self.client.console(tiny))
        (asked,), (powered_off,) = self.times_of(deaf, ASKED), self.times_of(deaf, POWERED_OFF)
        self.assertGreaterEqual(powered_off - asked, SHUTDOWN_SECONDS)
        self.assertEqual(([], "on"), (self.times_of(kept, POWERED_OFF), self.client.show(kept)["power_state"]))
        wait_for(lambda: self.used_cpus() == 1, 20, "only the running instance uses a CPU")

        self.client.call("POST", f"/instances/{tiny}/poweron")
        self.client.wait_console(tiny, "TINY BOOTS=2", BOOT)

    @slow
    def test_a_guest_that_misses_the_request_gets_it_again(self) -> None:
        self.node.stop()
        super(QuickNode, self.node).start()
        self.addCleanup(self.node.start)
        self.addCleanup(self.node.stop)
        tiny = self.create("tiny", self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        self.sf("instance", "execute", tiny, "killall -STOP acpid", SHAKENFIST_ASYNC="block")
        make_overdue(self.node, tiny)
        wait_for(lambda: self.times_of(tiny, ASKED), 20, "the timer asks the guest")
        self.client.call("POST", f"/instances/{tiny}/reboothard")
        self.wait_power(tiny, "off", BOOT)
        self.assertRegex(self.client.console(tiny), "(?s)TINY BOOTS=2.*TINY POWERBUTTON")
        self.assertEqual([], self.times_of(tiny, POWERED_OFF))

    @slow
    def test_only_a_job_that_is_kept_has_a_stop_time_and_says_so(self) -> None:
        tiny = self.offer("tiny", guest("tiny"))
        for flags, warns in ((["--keep"], True), ([], False)):
            done = self.run_sf("run", "--memory", "128", *flags, tiny, "true", SHAKENFIST_ASYNC="block")
            self.assertEqual((0, warns), (done.returncode, "will be stopped in 1 h" in done.stderr), done.stderr)
        self.sf("instance", "delete-all", "--confirm")

    @slow
    def test_a_stop_by_tag_waits_once_for_all_deaf_guests(self) -> None:
        for name in "abc":
            self.create(name, self.empty, metadata={"tags": ["deaf"]})
        done = self.run_sf("instance", "stop", "--tag", "deaf")  # Three waits of a minute would exceed its deadline.
        self.assertEqual((NOT_READY, 3), (done.returncode, done.stderr.count("is still on after 60 s")), done.stderr)

    @slow
    def test_an_outage_stops_nothing_and_gives_more_time(self) -> None:
        def cut_off_database() -> None:
            self.bed.hosts("cut", self.node.host, "infra", "--port", "3306")
            try:
                wait_for(lambda: self.node.figure("database_writable") == 0, 30, "a heartbeat fails")
                self.assertIn("stop_at", self.client.show(box), "it is read without the database")
                make_overdue(self.node, box)
                time.sleep(SHUTDOWN_SECONDS)
            finally:
                self.bed.hosts("heal")

        def restart_node() -> None:
            self.node.stop()
            make_overdue(self.node, box)
            self.node.start()

        for outage in (cut_off_database, restart_node):
            with self.subTest(outage.__name__):
                box = self.create(outage.__name__.replace("_", "-"), self.empty)
                outage()
                back = time.time()
                wait_for(lambda: self.client.request("GET", f"/instances/{box}/events").status == 200, 30, "it is back")
                self.wait_power(box, "off", SECONDS_AFTER_OUTAGE + 60)
                (postponed,), (asked,) = self.times_of(box, POSTPONED), self.times_of(box, ASKED)
                self.assertGreater(asked, max(back, postponed + SECONDS_AFTER_OUTAGE - 1))
