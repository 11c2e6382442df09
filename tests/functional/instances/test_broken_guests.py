# SPDX-License-Identifier: Apache-2.0
"""A guest that cannot boot, has panicked, or has lost its address does not look like one that works."""

from support.case import guest
from support.client import DEADLINE
from support.cluster import BOOT, gate, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.run_case import FAILED, RunTest
from support.sf_program import NOT_READY, REFUSED
from support.ssh_agent import make_key

pytestmark = gate
PANIC = "echo {seconds} >/proc/sys/kernel/panic; (sleep 1; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &"
PANIC_NOW = "echo {seconds} >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger"
ZERO_BOOT_SECTOR = "dd if=/dev/zero of=/dev/vda bs=512 count=1 conv=fsync 2>&1"


class BrokenGuest(RunTest):
    guest_name, memory, boot_seconds = "tiny", 128, BOOT

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.image = cls.images.offer(f"/broken/{cls.guest_name}.qcow2", guest(cls.guest_name))
        (cls.home / ".ssh").mkdir()
        make_key(cls.home / ".ssh/id_ed25519")

    def setUp(self) -> None:
        super().setUp()
        self.sf("instance", "create", "box", self.image, "--memory", str(self.memory))
        self.box = self.client.show("box")["uuid"]
        self.addCleanup(self.client.delete, self.box)

    def wait_boot(self, state: str) -> None:
        wait_for(lambda: self.client.show(self.box)["login"]["boot"] == state, self.boot_seconds,
                 f"the boot is {state}", lambda: f"{self.client.show(self.box)}\n{self.client.console(self.box)}")

    def execute(self, line: str) -> str:
        return self.sf("instance", "execute", "box", line)

    def shown(self, *words: str) -> str:
        return self.typed(*words, SHAKENFIST_ASYNC="pause")[1].replace("\r", "")

    def check_wrong_address(self) -> None:
        self.execute("for nic in $(ls /sys/class/net | grep -v lo); do ip address flush dev $nic; done")
        self.assertRegex(self.fails(255, "ssh", "box", "true", SHAKENFIST_ASYNC="pause"),
                         "box has booted, but does not answer at its address.* execute box")

    def check_panic(self) -> None:
        self.execute(PANIC.format(seconds=0))
        self.wait_boot("panicked")
        self.assertRegex(self.shown("instance", "show", "box"), "Boot: +panicked: .*kernel panic")
        self.assertRegex(self.shown("instance", "list"), "box +Panicked")
        self.assertIn("kernel panic", self.fails(255, "ssh", "box", "true", SHAKENFIST_ASYNC="pause"))
        self.assertIn("kernel panic", self.fails(NOT_READY, "instance", "execute", "box", "true",
                                                 SHAKENFIST_ASYNC="pause"))
        self.warns("will not obey", "instance", "reboot", "box")
        self.assertEqual(1, self.client.history(self.box).count("console shows a kernel panic"))

    def check_silent_boot(self) -> None:
        self.sf("instance", "reboot", "--hard", "box")
        self.assertRegex(self.shown("instance", "consoledata", "box"),
                         r"--- This boot has printed nothing.*\n.*sf instance screenshot box")
        self.assertNotIn("This boot", self.client.console(self.box) + self.sf("instance", "consoledata", "box"))
        self.wait_boot("silent")
        self.assertRegex(self.shown("instance", "show", "box"), "Boot: +silent: .*screenshot")
        self.assertIn("printed nothing", self.fails(255, "ssh", "box", "true", SHAKENFIST_ASYNC="pause"))


class Tiny(BrokenGuest):
    def setUp(self) -> None:
        super().setUp()
        self.wait_boot("complete")

    def test_a_panic_is_named_until_a_reset(self) -> None:
        self.check_panic()
        self.sf("instance", "reboot", "--hard", "box")
        self.wait_boot("complete")
        self.assertRegex(self.shown("instance", "consoledata", "box", "--", "-1"),
                         r"(?s)end Kernel panic[^\n]*\n+--- This boot begins here")

    @slow
    def test_a_lost_address_and_a_lost_boot_sector_are_named(self) -> None:
        self.check_wrong_address()
        self.execute(ZERO_BOOT_SECTOR)
        self.check_silent_boot()

    @slow
    def test_a_guest_that_reboots_itself_is_not_broken_and_runs_a_waiting_command_once(self) -> None:
        for reboot in (PANIC.format(seconds=1), "(sleep 1; reboot -f) >/dev/null 2>&1 &"):
            seen = len(self.client.console(self.box))
            self.execute(reboot)
            self.client.wait_console(self.box, "Rebooting in|Restarting system", 30, after=seen)
            self.assertEqual("once\n", self.execute("echo once >>/tmp/mark; cat /tmp/mark"))
        self.assertNotIn("kernel panic", self.client.history(self.box))

    @slow
    def test_a_faked_panic_stops_no_login(self) -> None:
        self.execute("(sleep 1; echo '---[ end Kernel panic - not syncing ]---' >/dev/console) >/dev/null 2>&1 &")
        self.client.wait_console(self.box, "end Kernel panic", 30)
        self.assertEqual("box\n", self.sf("ssh", "box", "hostname", SHAKENFIST_ASYNC="pause"))
        self.assertEqual("box\n", self.execute("hostname"))
        self.wait_boot("complete")


@slow
class Waits(RunTest):
    """Without the verdict, each of these waits would last ten minutes or more."""

    def test_a_job_fails_after_a_panic_in_its_boot_or_its_command(self) -> None:
        for words in ((*self.script(PANIC_NOW.format(seconds=0)), "true"), ("sh", "-c", PANIC_NOW.format(seconds=0))):
            status, _, said = self.on_tiny(*words)
            self.assertEqual((FAILED, True), (status, "had a kernel panic" in said), said)

    def test_a_guest_that_panics_at_each_boot_fails_a_login_its_group_and_a_job(self) -> None:
        self.script(PANIC_NOW.format(seconds=1))
        self.addCleanup(self.sf, "group", "delete", "pool")
        self.assertIn("pool-1 had a kernel panic", self.fails(
            REFUSED, "group", "create", "pool", self.tiny, "--memory", "128", "--ready", "agent", "-n", "sf-jobs",
            "-u", str(self.here / "script")))
        job = self.start("--from", "pool", "true")
        self.assertIn("had a kernel panic", self.fails(255, "ssh", "pool-1", "true"))
        self.assertIn(b"had a kernel panic\n", job.communicate(timeout=DEADLINE)[1])
        self.assertEqual(FAILED, job.returncode)

    def test_a_command_of_the_agent_fails_if_the_guest_halts(self) -> None:
        self.client.create("box", self.tiny, memory=128, side_channels=["sf-agent"])
        self.addCleanup(self.client.delete, self.client.show("box")["uuid"])
        self.assertIn("had a kernel panic", self.fails(NOT_READY, "instance", "execute", "box",
                                                       PANIC_NOW.format(seconds=0)))


@slow
class Restarts(BrokenGuest):
    on_victim = True

    def test_a_panic_while_the_daemon_is_down_is_noticed(self) -> None:
        self.wait_boot("complete")
        self.execute(f"(sleep 10; {PANIC.format(seconds=0)}) >/dev/null 2>&1 &")
        self.node.stop()
        log = self.node.folder(self.box) / "console.log"
        try:
            wait_for(lambda: b"end Kernel panic" in log.read_bytes(), 30, "the guest panics")
        finally:
            self.node.start()
        self.wait_boot("panicked")


@slow
class Debian(BrokenGuest):
    guest_name, memory, boot_seconds = "debian13", 768, BOOT_SECONDS

    def test_requests_that_the_firmware_misses_reach_systemd(self) -> None:
        self.sf("--async", "continue", "instance", "stop", "box")
        self.wait_power(self.box, "off", self.boot_seconds)
        seen = len(self.client.console(self.box))
        self.sf("instance", "start", "box")
        self.sf("instance", "reboot", "box")
        self.client.wait_console(self.box, "(?s)reboot: Power down.*Cloud-init", self.boot_seconds, after=seen)
