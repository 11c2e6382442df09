# SPDX-License-Identifier: Apache-2.0
"""A power request takes effect or fails with the reason, also in a guest that boots, is paused or shuts down."""

import os
import signal

from support.case import guest
from support.cluster import BOOT, gate, slow, wait_for
from support.sf_program import REFUSED, SfTest

pytestmark = gate
DEAF = "killall acpid"
LISTEN = "acpid -f -l /dev/null >/dev/null 2>&1 &"


class PowerTest(SfTest):
    def setUp(self) -> None:
        tiny = self.images.offer("/power/tiny.qcow2", guest("tiny"))
        self.box = self.client.create("box", tiny, memory=128, side_channels=["sf-agent"])["uuid"]
        self.addCleanup(self.client.delete, self.box)
        self.client.wait(self.box, "created")

    def instance(self, verb: str, *words: str) -> str:
        return self.sf("instance", verb, "box", *words, SHAKENFIST_ASYNC="block")

    def request(self, name: str) -> None:
        self.client.call("POST", f"/instances/{self.box}/{name}")

    def wait_boot(self, number: int) -> None:
        self.client.wait_console(self.box, f"(?s)TINY BOOTS={number}.*TINY BOOTED", BOOT)

    def check_own_power_off_lasts(self, boots: int) -> None:
        self.instance("execute", "(sleep 1; poweroff -f) >/dev/null 2>&1 &")
        self.wait_power(self.box, "off")
        self.assertEqual(boots, self.client.console(self.box).count("TINY BOOTS="))


class Booting(PowerTest):
    def test_a_shutdown_that_the_firmware_misses_is_repeated(self) -> None:
        self.request("poweroffsoft")
        self.wait_power(self.box, "off", BOOT)
        self.assertIn("TINY POWERBUTTON", self.client.console(self.box))

    def test_a_missed_reboot_is_repeated_until_it_has_happened_once(self) -> None:
        self.instance("reboot")
        self.instance("pause")
        for verb in ("stop", "reboot", "start"):
            self.assertIn("is paused", self.fails(REFUSED, "instance", verb, "box"))
        self.instance("unpause")
        self.wait_boot(2)
        self.instance("execute", "sleep 12")  # Another press would come meanwhile.
        self.check_own_power_off_lasts(boots=2)

    @slow
    def test_a_start_ends_the_repeats_of_a_shutdown(self) -> None:
        self.request("poweroffsoft")
        self.warns("was asked to shut down", "instance", "start", "box")
        self.instance("execute", "sleep 12")
        self.assertNotIn("TINY POWERBUTTON", self.client.console(self.box))


@slow
class DaemonRestart(PowerTest):
    on_victim = True

    def test_a_pending_reboot_and_a_pending_stop_survive(self) -> None:
        def ask_deaf_guest(name: str) -> None:
            self.instance("execute", DEAF)
            self.request(name)
            self.node.kill()
            self.node.start()
            self.instance("execute", LISTEN)

        ask_deaf_guest("rebootsoft")
        self.wait_boot(2)
        ask_deaf_guest("poweroffsoft")
        self.wait_power(self.box, "off", 60)
        self.assertEqual(2, self.client.console(self.box).count("TINY BOOTS="))

    def test_a_guest_that_dies_during_its_shutdown_is_not_started_again(self) -> None:
        self.instance("execute", DEAF)
        self.request("poweroffsoft")
        os.kill(self.node.qemu(self.box), signal.SIGKILL)
        wanted = f"SELECT power_wanted FROM instances WHERE uuid = '{self.box}'"
        wait_for(lambda: self.bed.sql(self.node.database, wanted) == [["0"]], 30, "the stop is recorded")
        self.assertFalse(self.node.qemu(self.box))

    def test_a_pending_stop_needs_no_database(self) -> None:
        self.instance("execute", DEAF)
        self.request("poweroffsoft")
        self.instance("execute", LISTEN)
        self.node.stop()
        self.bed.hosts("cut", self.node.host, "infra", "--port", "3306")
        try:
            self.node.start()
            wait_for(lambda: not self.node.qemu(self.box), 60, "the guest shuts down", self.node.tail)
        finally:
            self.bed.hosts("heal")
        wait_for(lambda: self.node.figure("database_up") == 1, 30, "the database is back")
        self.wait_power(self.box, "off")


@slow
class Deaf(PowerTest):
    """The node presses the button every second, so it gives up soon."""

    @classmethod
    def choose_node(cls):
        node = cls.cluster.victim
        node.stop()
        node.start(SF_SPEEDUP="10")
        cls.addClassCleanup(node.start)
        cls.addClassCleanup(node.stop)
        return node

    def test_an_ignored_request_is_reported_and_does_not_linger(self) -> None:
        self.instance("execute", DEAF)
        for name, wish in (("poweroffsoft", "shut down"), ("rebootsoft", "reboot")):
            self.request(name)
            wait_for(lambda: f"ignored the request to {wish}" in self.client.history(self.box), 90, "the node gives up")
        self.check_own_power_off_lasts(boots=1)
