# SPDX-License-Identifier: Apache-2.0
"""Snapshots that are differences. Each one is compared with a full copy of the same moment."""

import contextlib
import fcntl
import json
import os
import pathlib
import random
import signal
import subprocess
import tempfile
import threading
import time

from support import damage, disk_images
from support.case import guest
from support.cluster import BOOT, Node, cluster, core, gate, slow, wait_for
from support.live_disks import CLUSTER, run_io
from support.sf_program import REFUSED, SfCommands
from support.three_nodes import ThreeNodes

pytestmark = gate
DEVICES = ("vda", "vdc")
CLUSTERS = 128  # with data, on each disk
SNAPSHOTS = "/instances/box/named-snapshots"


class RunningBox(SfCommands, ThreeNodes):
    hosts = ("h1", "h2")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here
        cls.image = cluster().images.offer(f"/{cls.prefix}/image", disk_images.raw())

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.random = random.Random(1)
        self.copies = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client.create("box", disk=[{"base": self.image, "size": 1}, {"size": 1}], placed_on=self.nodes[1].name)
        self.find_box()
        for device in DEVICES:
            run_io(self.host, self.domain, device, f"write -q -P 1 {CLUSTER} {CLUSTERS * CLUSTER}")

    def tearDown(self) -> None:
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True}):
            self.client.wait(uuid, "deleted")
        self.client.call("DELETE", "/artifacts", {"confirm": True})

    def find_box(self) -> None:
        """Waits until it runs."""
        box = self.client.wait("box", "created")
        self.host: Node = self.node_named(box["node"])
        self.uuid = box["uuid"]
        wait_for(lambda: self.host.qemu(self.uuid) and self.client.show("box")["power_state"] == "on", 60,
                 "box runs", self.host.tail)
        self.domain = self.host.domain(self.uuid)
        wait_for(lambda: self.domain in self.host.domains("--state-running"), 30, "its domain runs")

    def disk(self, device: str) -> str:
        return f"{self.host.options['STORAGE_PATH']}/instances/{self.uuid}/disk{DEVICES.index(device)}.qcow2"

    def new_change(self) -> str:
        start = self.random.randint(1, CLUSTERS + 8) * CLUSTER
        return self.random.choice((f"write -q -P {self.random.randint(2, 255)} {start + 512} 4096",
                                   f"write -q -P {self.random.randint(2, 255)} {start} {CLUSTER}",
                                   f"write -q -P 0 {start} {CLUSTER}", f"discard -q {start} {CLUSTER}"))

    def change(self) -> None:
        for device in DEVICES:
            run_io(self.host, self.domain, device, self.new_change(), self.new_change())

    def copy_in_full(self, name: str) -> None:
        for device in DEVICES:
            self.bed.run(self.host.host, "qemu-img", "convert", "-U", "-O", "qcow2", self.disk(device), "/srv/full")
            made = self.bed.disk(self.host.host) / "srv/full"
            (self.copies / f"{name}-{device}").write_bytes(made.read_bytes())
            made.unlink()

    def assert_same(self, one: pathlib.Path, other: pathlib.Path) -> None:
        done = subprocess.run(["qemu-img", "compare", one, other], capture_output=True, text=True)
        self.assertEqual(0, done.returncode, f"{one.name}: {done.stdout}{done.stderr}\n{self.host.tail()}")

    def assert_intact(self, name: str) -> None:
        with tempfile.TemporaryDirectory() as folder:
            done = self.run_sf("image", "download", f"box/{name}", folder)
            self.assertEqual(0, done.returncode, done.stderr)
            self.assertCountEqual([f"box-{name}-{device}.qcow2" for device in DEVICES], os.listdir(folder))
            for device in DEVICES:
                self.assert_same(pathlib.Path(folder, f"box-{name}-{device}.qcow2"), self.copies / f"{name}-{device}")

    def take(self, name: str) -> bool:
        """Returns whether the new snapshot is a difference."""
        taken = self.client.take_named_snapshot("box", name)
        self.assertEqual("created", taken["state"], f"{taken}\n{self.host.tail()}")
        self.copy_in_full(name)
        self.assert_intact(name)
        return taken["base_size"] > 0

    def restore(self, name: str, *flags: str, devices: tuple[str, ...] = DEVICES) -> None:
        done = self.run_sf("instance", "restore", "box", name, "--yes", *flags)
        self.assertEqual(0, done.returncode, done.stderr)
        self.find_box()
        self.copy_in_full("restored")
        for device in devices:
            self.assert_same(self.copies / f"restored-{device}", self.copies / f"{name}-{device}")

    def undo(self) -> None:
        done = self.run_sf("instance", "restore", "box", "--undo", "--yes")
        self.assertEqual(0, done.returncode, done.stderr)
        self.find_box()

    def power_cycle(self, offline_write: bool = False) -> None:
        self.client.call("POST", "/instances/box/poweroff")
        if offline_write:
            self.bed.run(self.host.host, "qemu-io", "-c", f"write -q -P {self.random.randint(2, 255)} {CLUSTER} 512",
                         self.disk(self.random.choice(DEVICES)))
        self.client.call("POST", "/instances/box/poweron")
        self.find_box()

    def kill_qemu(self) -> None:
        pid = self.host.qemu(self.uuid)
        os.kill(pid, signal.SIGKILL)
        wait_for(lambda: self.host.qemu(self.uuid) != pid, 30, "QEMU has ended")
        self.client.insist("POST", "/instances/box/poweron")
        self.find_box()

    def restart_daemon(self, **variables: str) -> None:
        self.host.kill()
        self.host.start(**variables)
        self.wait_well()

    def await_failure(self, name: str) -> None:
        wait_for(lambda: self.client.call("GET", SNAPSHOTS)[-1]["state"] == "error", 60, f"{name} has failed",
                 self.host.tail)

    def crash_after_copy(self, name: str) -> None:
        self.restart_daemon(SF_CRASH_AT="snapshot:copy")
        self.client.request("POST", SNAPSHOTS, {"name": name})
        self.host.ended()
        self.host.start()
        self.wait_well()
        self.await_failure(name)

    def fail_copy(self, name: str) -> None:
        obstacle = self.host.folder(self.uuid) / "copy-vdc.qcow2/obstacle"
        obstacle.mkdir(parents=True)
        self.client.call("POST", SNAPSHOTS, {"name": name})
        self.await_failure(name)
        obstacle.rmdir()
        obstacle.parent.rmdir()

    def checkpoints(self) -> list[str]:
        return self.host.virsh("checkpoint-list", "--name", self.domain).split()


class Differences(RunningBox):
    prefix, port = "differences", 15930

    def freed_by(self, name: str) -> int:
        return self.client.call("DELETE", f"{SNAPSHOTS}/{name}")["freed"]

    @core
    def test_a_difference_outlives_the_snapshot_that_it_adds_to(self) -> None:
        self.assertFalse(self.take("full"))
        self.change()
        self.assertTrue(self.take("first"))
        self.power_cycle()
        self.change()
        self.assertTrue(self.take("second"))
        full, first, second = self.client.call("GET", SNAPSHOTS)
        self.assertEqual([full["size"]] * 2, [first["base_size"], second["base_size"]])
        self.assertLess(second["size"], full["size"] / 5)

        self.assertEqual([0, first["size"]], [self.freed_by("full"), self.freed_by("first")])
        self.restore("second", "-p", self.node.name)
        self.assertFalse(self.take("after-the-restore"))
        self.assertEqual(second["size"] + full["size"], self.freed_by("second"))

    def test_discarded_ranges_count_as_no_data(self) -> None:
        def execute(line: str) -> None:
            self.assertEqual("done\n", self.sf("instance", "execute", "box", f"{line} && sync && echo done"))
            run_io(self.host, self.domain, "vdc")  # sync flushes no disk without a file system.

        self.client.delete(self.uuid)
        tiny = cluster().images.offer("/differences/tiny", guest("tiny"))
        self.client.create("box", disk=[{"base": tiny}, {"size": 1}], memory=128, side_channels=["sf-agent"],
                           placed_on=self.host.name)
        self.find_box()
        wait_for(lambda: self.client.show("box")["agent_state"] == "ready", BOOT, "the agent is ready")
        execute("yes old | head -c 2097152 >/dev/vdc")
        self.assertFalse(self.take("full"))
        execute("blkdiscard -o 1048576 -l 524288000 /dev/vdc && echo new | dd of=/dev/vdc bs=1M seek=100 2>/dev/null")
        self.assertTrue(self.take("trimmed"), self.host.tail())
        self.assertLess(self.client.call("GET", SNAPSHOTS)[-1]["size"], 2 << 20)
        self.restore("trimmed", devices=("vdc",))  # The guest writes to vda as it boots.
        read = f"-cread -q -P {ord('o')} 0 1", "-cread -q -P 0 1M 1M", f"-cread -q -P {ord('n')} 100M 1"
        subprocess.run(["qemu-io", "-r", *read, self.copies / "restored-vdc"], check=True)

    def test_a_difference_that_outgrows_a_fifth_becomes_a_full_copy(self) -> None:
        self.assertFalse(self.take("full"))
        run_io(self.host, self.domain, "vdc", "discard -q 64M 512M", "write -q -P 9 0 48M")
        self.assertFalse(self.take("large"))
        self.change()
        self.assertTrue(self.take("small"))
        self.assertEqual(1, len(self.checkpoints()))

    def replicas_of_base(self) -> list[pathlib.Path]:
        """Takes a full copy and a difference. Returns the files of the first disk's base, once both nodes have it."""
        self.take("full")
        self.change()
        self.assertTrue(self.take("difference"))
        path = f"/blobs/{self.client.call('GET', SNAPSHOTS)[0]['disks'][0]['blob_uuid']}"
        wait_for(lambda: len(self.client.call("GET", path)["locations"]) == 2, 45, "both nodes have the base")
        return [node.storage / "blobs" / self.client.call("GET", path)["sha256"] for node in self.nodes]

    @core
    def test_a_restore_from_a_damaged_base_leaves_the_guest_running(self) -> None:
        qemu = self.host.qemu(self.uuid)
        for file in self.replicas_of_base():
            damage.change_byte(file, file.stat().st_size // 2)
        self.assertIn("is damaged", self.fails(REFUSED, "instance", "restore", "box", "difference", "--yes"))
        box = self.client.show("box")
        self.assertEqual((self.uuid, "created", qemu), (box["uuid"], box["state"], self.host.qemu(self.uuid)))
        self.assertEqual([True, True], [bool(one["error_message"]) for one in self.client.call("GET", SNAPSHOTS)])
        self.assertFalse(self.take("next"))
        for name in ("difference", "full"):
            self.freed_by(name)
        # A damaged file stays a problem until it is removed.
        for node in self.nodes:
            for file in (node.storage / "blobs").glob("?" * 64):
                if not damage.is_good(file):
                    file.unlink(missing_ok=True)

    def test_a_restore_waits_for_a_slow_verification(self) -> None:
        files = self.replicas_of_base()
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        with contextlib.ExitStack() as leases:
            for file in files:  # Nobody else can open a file with a lease.
                fcntl.fcntl(leases.enter_context(file.open("rb")), fcntl.F_SETLEASE, fcntl.F_WRLCK)
            answer = self.client.request("POST", "/instances/box/restore", {"snapshot": "difference"})
            self.assertEqual((406, "verifying"), (answer.status, answer.json["reason"]))
            self.assertEqual(self.uuid, self.client.show("box")["uuid"])
            threading.Timer(12, leases.close).start()  # By then, sf has got a 406, too.
            self.restore("difference", "--async", "continue")

    def test_a_base_is_scrubbed_each_week(self) -> None:
        _, file = self.replicas_of_base()
        self.host.stop()
        damage.change_byte(file, file.stat().st_size // 2)
        for name in ("scrub.json", "scrub-bases.json"):
            (self.host.storage / name).write_text(json.dumps({"began_at": time.time() - 8 * 86400}))
        self.host.start()
        wait_for(lambda: damage.is_good(file), 60, "the base is repaired", self.host.tail)

    @slow
    def test_any_doubt_leads_to_one_full_copy(self) -> None:
        def delete_base() -> None:
            for snapshot in self.client.call("GET", SNAPSHOTS):
                self.freed_by(snapshot["name"])

        def lose_base() -> None:
            for file in (self.host.storage / "blobs").glob("?" * 64):
                file.write_bytes(b"")

        doubts = {"crash": self.kill_qemu, "offline": lambda: self.power_cycle(offline_write=True),
                  "failed": lambda: self.fail_copy("failure"), "unpublished": lambda: self.crash_after_copy("lost"),
                  "undo": lambda: (self.restore("first"), self.undo()),
                  "much": lambda: run_io(self.host, self.domain, "vdc", f"write -q -P 9 0 {CLUSTERS * CLUSTER // 2}"),
                  "deleted": delete_base, "damaged": lose_base}
        self.take("first")
        for name, doubt in doubts.items():
            self.change()
            doubt()
            self.change()
            self.assertFalse(self.take(name), name)
            self.change()
            self.assertTrue(self.take(f"after-{name}"), f"{name}\n{self.host.tail()}")
            self.assertEqual(1, len(self.checkpoints()), name)

    @slow
    def test_every_thirtieth_is_a_full_copy(self) -> None:
        sizes = [self.client.take_named_snapshot("box", f"s{number}")["base_size"] for number in range(32)]
        self.assertEqual([0, 30], [number for number, size in enumerate(sizes) if size == 0])


@slow
class RandomHistory(RunningBox):
    """SF_SEED chooses another history."""

    prefix, port = "diffhistory", 15940

    def cut_power(self) -> None:
        self.bed.hosts("crash", self.host.host)
        self.host.ended()
        self.bed.hosts("boot", self.host.host)
        self.host.start()
        self.wait_well()
        self.find_box()

    def test_each_snapshot_equals_a_full_copy_of_its_moment(self) -> None:
        self.random.seed(int(os.environ.get("SF_SEED", 1)))
        kept, differences = [], 0

        def restore() -> None:
            self.restore(self.random.choice(kept), "-p", self.nodes[1].name)
            if self.random.random() < 0.5:
                self.change()
                self.undo()

        def delete() -> None:
            self.client.call("DELETE", f"{SNAPSHOTS}/{kept.pop(self.random.randrange(len(kept)))}")

        events = [self.kill_qemu, self.restart_daemon, self.cut_power, self.power_cycle, self.power_cycle,
                  lambda: self.power_cycle(offline_write=True), lambda: self.fail_copy(f"failed{step}"),
                  lambda: self.crash_after_copy(f"lost{step}"),
                  restore, restore, delete, delete, delete, *[self.change] * 12]
        for step, event in enumerate([self.change, self.change, *self.random.sample(events, len(events))]):
            self.change()
            if kept or event not in (restore, delete):
                event()
            self.change()
            differences += self.take(f"s{step}")
            kept.append(f"s{step}")
        for name in kept:
            self.assert_intact(name)
        self.assertGreater(differences, 8)
