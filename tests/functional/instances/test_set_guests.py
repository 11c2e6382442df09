# SPDX-License-Identifier: Apache-2.0
"""Running guests keep their last writes through a resize or a move, whatever is killed meanwhile."""

import contextlib
import hashlib
import os
import pathlib
import random
import re
import signal
import subprocess
import tempfile

from instances import test_nvram, test_set, test_windows
from support import live_disks
from support.case import guest
from support.cluster import BOOT, ROOT, Node, cluster, gate, seeded, slow, wait_for
from support.debian_case import DebianTest
from support.sf_program import REFUSED

pytestmark = gate
# Each step of a move, and whether the old node takes it.
STEPS = (("move:track", True), ("move:send", True), ("move:copy", False), ("restart:record_shutdown", True),
         ("restart:ask", True), ("restart:off", True), ("move:fence", True), ("move:send_changes", True),
         ("move:changes", False), ("move:finish", False), ("kept:move_in", True), ("build:take_over", False),
         ("build:record", False))
STEPS_OF_RESIZE = ("restart:off", "replace:record", "kept:move_in", "kept:move_out", "build:grow", "build:record")
# The firmware's shell runs this if a disk has no boot loader for UEFI. Its variables are UEFI variables.
STARTUP = r"""set starts x%starts%
fs0:\vmlinuz initrd=\initrd quiet console=ttyS0 net.ifnames=0 habits=tiny starts=%starts%
"""


def tiny_for_uefi() -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        image, disk = pathlib.Path(folder, "tiny.qcow2"), pathlib.Path(folder, "tiny.raw")
        image.write_bytes(guest("tiny"))
        subprocess.run(["qemu-img", "convert", image, disk], check=True)
        subprocess.run(["mcopy", "-i", disk, "-", "::/startup.nsh"], input=STARTUP, text=True, check=True)
        return disk.read_bytes()


class GuestCase(test_set.SetCase):
    options = {}

    def setUp(self) -> None:
        super().setUp()
        self.delete(purge=True)
        self.first = self.create(image=cluster().images.offer("/set/tiny", guest("tiny")), memory=128)
        self.clusters = b""

    def execute(self, line: str) -> str:
        wait_for(lambda: self.client.show("box")["agent_state"] == "ready", BOOT, "the agent is ready",
                 lambda: self.client.history("box"))
        return self.sf("instance", "execute", "box", line)

    def scribble(self, node: Node, uuid: str) -> None:
        """Writes one more cluster of the second disk, also while the daemon is dead."""
        pattern = len(self.clusters) // live_disks.CLUSTER + 1
        live_disks.run_io(node, node.domain(uuid), "vdc", f"write -q -P {pattern} {len(self.clusters)} 64k")
        self.clusters += bytes([pattern]) * live_disks.CLUSTER

    def check_scribbles(self, step: str = "") -> None:
        digest = self.execute(f"head -c {len(self.clusters)} /dev/vdc | md5sum").split()[0]
        self.assertEqual(hashlib.md5(self.clusters).hexdigest(), digest, step)
        self.assertEqual(1, sum(len(node.domains("--state-running")) for node in self.nodes), step)


class Guests(GuestCase):
    prefix, port = "setguest", 23730
    options = {"UNDO_TIME": "0"}  # A move must still keep the old disks until its guest has started.

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        """With this template, libvirt refuses a guest with more than two CPUs."""
        node = super().make(host, name)
        template = (ROOT / "templates/domain.xml").read_text().replace("cores='{{cpus}}'", "cores='2'")
        folder = cls.bed.disk(host) / "srv/setguest-templates"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "domain.xml").write_text(template.replace("<vcpu>{{cpus}}<", "<vcpu current='{{cpus}}'>2<"))
        node.options["TEMPLATE_PATH"] = "/srv/setguest-templates"
        return node

    def test_a_guest_is_resized_and_moved_and_returns_if_it_cannot_start(self) -> None:
        machine = self.execute("echo precious >/boot/note; cat /sys/class/dmi/id/product_uuid")
        self.scribble(*self.place())
        self.assertEqual("on", self.set("--cpus", "2", "--disk-size", "vdc=2G")["power_state"])
        self.assertEqual(f"2\n{4 << 20}\n", self.execute("nproc; cat /sys/block/vdc/size"))
        self.assertEqual(self.other.name, self.set("-p", self.other.name)["node"])
        self.assertEqual("precious\n" + machine, self.execute("cat /boot/note /sys/class/dmi/id/product_uuid"))
        self.check_scribbles()

        for flags in ((), ("-p", self.node.name)):
            done = self.run_sf("instance", "set", "box", "--cpus", "3", *flags)
            self.assertEqual((REFUSED, True), (done.returncode, "could not start" in done.stderr), done)
            box = self.settled()
            self.assertEqual((2, self.other.name), (box["cpus"], box["node"]))
            self.check_scribbles()

    def test_the_copy_of_a_busy_disk_is_exact(self) -> None:
        """The instance stays off afterwards, so nothing changes the copy."""
        self.delete(purge=True)
        uuid = self.create(disk=[{"size": 2}])["uuid"]
        domain = self.node.domain(uuid)
        live_disks.run_io(self.node, domain, "vdc", "write -q -P 1 0 8M")
        original = self.node.storage / "original.qcow2"
        original.hardlink_to(self.node.folder(uuid) / "disk1.qcow2")
        self.addCleanup(original.unlink)
        self.ask(placed_on=self.other.name)
        wait_for(lambda: self.client.show("box")["restart"]["state"] == "stopping", 30, "the first copy is done")
        live_disks.run_io(self.node, domain, "vdc", "discard -q 1M 2M", "write -q -P 2 1500M 1M",
                          "write -q -P 3 4M 4k", "discard -q 6M 1M", "write -q -P 4 700M 3M")
        self.client.call("POST", "/instances/box/poweroff")
        copy = self.other.folder(self.settled()["uuid"]) / "disk1.qcow2"
        subprocess.run(["qemu-img", "compare", original, copy], check=True)
        subprocess.run(["qemu-img", "check", copy], check=True)
        self.assertLess(int(re.findall(rf"move is here instance={uuid} bytes=(\d+)", self.other.tail(200))[0]), 7 << 20)

    def test_a_guest_that_does_not_shut_down_runs_on(self) -> None:
        self.delete(purge=True)
        self.node.stop()
        self.node.start(SF_SPEEDUP="100")
        self.addCleanup(self.node.stop)
        self.wait_well()
        uuid = self.create()["uuid"]
        self.scribble(self.node, uuid)
        qemu = self.node.qemu(uuid)
        done = self.run_sf("instance", "set", "box", "-p", self.other.name)
        self.assertEqual((REFUSED, True), (done.returncode, "did not shut down" in done.stderr), done)
        self.assertEqual((uuid, qemu), (self.client.show("box")["uuid"], self.node.qemu(uuid)))
        wait_for(lambda: not list((self.other.storage / "instances").glob("incoming-*")), 30, "the copy is removed")

    def test_the_uefi_variables_of_a_stopped_guest_move(self) -> None:
        self.delete(purge=True)
        uuid = self.create(uefi=True, memory=128)["uuid"]
        self.sf("instance", "poweroff", "box")
        variables = test_nvram.VARIABLES.read_bytes()[:-4] + b"mine"
        (self.node.folder(uuid) / "nvram.fd").write_bytes(variables)
        moved = self.set("-p", self.other.name)["uuid"]
        self.assertEqual(variables, (self.other.folder(moved) / "nvram.fd").read_bytes())
        self.sf("instance", "poweron", "box")

    def test_the_uefi_variables_and_the_tpm_move(self) -> None:
        def starts() -> tuple[int, int]:
            """Returns how many starts the firmware and the TPM have counted."""
            shown = self.execute(test_windows.COUNT_STARTS + "cat /proc/cmdline")
            return len(re.findall(r"starts=(x+)", shown)[0]), int(re.findall(r"STARTS= *(\d+)", shown)[0])

        self.delete(purge=True)
        self.create(image=None, disk=[{"base": cluster().images.offer("/set/uefi", tiny_for_uefi()), "bus": "virtio"}],
                    windows=True, secure_boot=False, side_channels=["sf-agent"], cpus=1, memory=256, spare_disk=None)
        by_firmware, by_tpm = starts()
        self.set("-p", self.other.name)
        self.assertEqual((by_firmware + 1, by_tpm + 1), starts())
        self.set("--cpus", "2")
        self.assertEqual((by_firmware + 2, by_tpm + 2), starts())


@slow
class Kills(GuestCase):
    """SF_SEED chooses what dies together with the daemon at each step: nothing, the guest, or the daemon's machine."""

    prefix, port = "setkill", 23735

    def interrupt(self, step: str, victim: Node, also_dies: str | None, **change: object) -> None:
        self.execute("true")
        source, uuid = self.place()
        self.scribble(source, uuid)
        victim.kill()
        victim.start(SF_CRASH_AT=step)
        self.wait_well()
        survivor = next(node for node in self.nodes if node is not victim)
        survivor.client("team", "secret").call("POST", "/instances/box/set", change)
        self.assertEqual(-signal.SIGKILL, victim.ended(), step)
        if step in ("move:track", "move:send", "move:copy", "restart:record_shutdown"):
            self.scribble(source, uuid)
        if also_dies == "machine":
            self.bed.hosts("crash", victim.host)
            self.bed.hosts("boot", victim.host)
        if also_dies == "guest" and (qemu := source.qemu(uuid)):
            with contextlib.suppress(ProcessLookupError):
                os.kill(qemu, signal.SIGKILL)
        victim.start()
        box = self.settled()
        self.assertEqual(([uuid], None), (box["former_uuids"][-1:], box.get("restart")), step)
        self.check_scribbles(step)

    @seeded
    def test_a_move_survives_a_kill_at_each_step(self) -> None:
        choices = random.Random(os.environ.get("SF_SEED", "1"))
        for step, is_of_source in STEPS:
            source = self.place()[0]
            target = next(node for node in self.nodes if node is not source)
            also_dies = choices.choice((None, "guest", "machine"))
            self.interrupt(step, source if is_of_source else target, also_dies, placed_on=target.name)

    def test_a_resize_survives_a_kill_at_each_step(self) -> None:
        for size, step in enumerate(STEPS_OF_RESIZE, 2):
            self.interrupt(step, self.node, None, disk_sizes=[{"device": "vdc", "size": size}])
            self.assertEqual(f"{size << 21}\n", self.execute("cat /sys/block/vdc/size"), step)


@slow
class Debian13(DebianTest):
    def test_the_guest_uses_its_grown_disk_and_its_new_interface(self) -> None:
        self.shell(f"""sf network create back 10.63.0.0/24
            sf instance create box --disk 4G@{self.debian} --memory 512""")
        keys = self.wait_login("box", boot="complete")["host_keys"]
        self.shell("""sf ssh box 'echo precious >note'
            sf instance set box --disk-size 8G -n default -n back@10.63.0.9""")
        self.assertEqual(keys, self.wait_login("box", boot="complete")["host_keys"])
        self.assertRegex(self.shell("sf ssh box 'cat note; df -BG --output=size / | tail -1; ip -br address'"),
                         r"(?s)precious\n +8G\n.*10\.63\.0\.9/24")
        self.shell("sf instance delete box")
