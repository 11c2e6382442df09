# SPDX-License-Identifier: Apache-2.0
"""Tests named snapshots, restores and undos by the marks on the disks. test_restore_guests.py has real guests."""

import contextlib
import http.client
import json
import random
import re
import shutil
import signal
import time

from model import marks
from support import disk_images
from support.cluster import cluster, core, gate, slow, wait_for
from support.held import libvirt_held
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfCommands
from support.three_nodes import ThreeNodes

pytestmark = core


class MarkedBox(SfCommands, ThreeNodes):
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test+unix:///default", "NODE_LOST_GRACE": "30"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.node, cls.other, cls.client = cls.nodes[0], cls.nodes[-1], cls.here
        cls.image = cluster().images.offer(f"/{cls.prefix}/image", disk_images.raw())

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.request = {"name": "box", "image": self.image, "memory": 64, "spare_disk": 1, "disk": [{"size": 1}],
                        "network": [], "placed_on": self.node.name}
        self.first = self.client.wait(self.client.call("POST", "/instances", self.request)["uuid"], "created")

    def tearDown(self):
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True, "purge": True}):
            self.client.wait(uuid, "deleted")
        self.client.erase_kept_disks()
        self.client.call("DELETE", "/artifacts", {"confirm": True})
        self.limit(disk=None, memory=None)
        self.wait_kept({})

    def limit(self, **limits):
        self.admin.call("PUT", "/auth/namespaces/team/limits", limits)

    def wait_kept(self, expected):
        """`expected` maps a UUID to True for kept disks, and to False for those in lost-found. The nodes may keep
        earlier disks as well, if the API lists them."""
        def found():
            return dict.fromkeys(self.node.kept() | self.other.kept(), True) | self.node.set_aside() | \
                self.other.set_aside()

        def wanted():
            return {one["uuid"]: True for one in self.client.call("GET", "/kept-disks")} | expected
        wait_for(lambda: found() == wanted(), 30, f"the nodes have {expected}",
                 lambda: f"{found()} {wanted()}\n{self.node.tail()}")

    def back_up(self, name):
        self.node.tool("backup", f"/srv/{self.prefix}-{name}").check_returncode()
        return f"/srv/{self.prefix}-{name}"

    def restore_backup(self, file):
        self.node.stop()
        wait_for(lambda: self.node.tool("restore", "--replace", file).returncode == 0, 10, "the backup is restored")
        self.node.start()
        self.wait_well()

    def place(self):
        box = self.client.wait("box", "created")
        return self.node_named(box["node"]), box["uuid"]

    def write(self):
        self.client.call("POST", "/instances/box/poweroff")
        written = [marks.new_mark(random), marks.new_mark(random)]
        for disk, mark in enumerate(written):
            marks.write_mark(*self.place(), mark, disk)
        return written

    def read(self):
        return [marks.mark_on_disk(*self.place(), disk) for disk in (0, 1)]

    def sizes(self):
        node, uuid = self.place()
        return [int.from_bytes((node.folder(uuid) / f"disk{disk}.qcow2").read_bytes()[24:32]) for disk in (0, 1)]

    def snapshot(self, name="before"):
        written = self.write()
        self.assertRegex(self.sf("instance", "snapshot", "box", name), f"{name} +created .* vda, ?vdc")
        return written

    def fail_snapshot(self, name):
        path = "/instances/box/named-snapshots"
        with libvirt_held(self.node):
            self.client.call("POST", path, {"name": name})
            self.limit(disk=2)
        self.assertIn("quota exceeded",
                      wait_for(lambda: self.client.call("GET", path)[-1]["error_message"], 30, "it fails"))
        self.limit(disk=None)

    def rebuild(self, *flags):
        return json.loads(self.sf("--json", "instance", "rebuild", "box", *flags, "--yes"))

    def return_to(self, *words):
        return json.loads(self.sf("--json", "instance", "restore", "box", *words, "--yes"))

    def change(self, **fields):
        answer = self.client.insist("PUT", "/instances/box", {**self.request, "replace": True, **fields})
        self.assertEqual(200, answer.status, answer)
        return answer.json


class Returns(MarkedBox):
    prefix, port = "returns", 22700

    @gate
    def test_ten_returns_leave_sizes_and_quota_as_they_were(self):
        written, sizes = self.snapshot(), self.sizes()
        used = self.client.call("GET", "/auth/namespaces/team")["used"]
        self.assertEqual(3, used["disk"])
        self.limit(disk=3)
        for _ in range(10):
            box = self.return_to("before")
            self.assertEqual((written, sizes, used),
                             (self.read(), self.sizes(), self.client.call("GET", "/auth/namespaces/team")["used"]))
        self.wait_kept({box["replaces"]: True})
        self.assertEqual(0, self.node.figure("lost_found_entries"))
        self.assertEqual(("unchanged", self.first["disks"]), (self.change(dry_run=True)["verdict"], box["disks"]))
        self.rebuild()
        self.assertEqual((None, sizes), (self.read()[1], self.sizes()))
        taken, = json.loads(self.sf("--json", "instance", "snapshots", "box"))
        self.assertIn("before", self.sf("instance", "snapshots", "box"))
        self.limit(disk=None)
        self.warns("sf instance restore box before", "instance", "rebuild", "box",
                   f"sf://snapshot/{taken['artifact_uuid']}", "--yes")
        self.sf("instance", "delete", "box")
        self.assertRegex(self.sf("image", "show", f"sf://snapshot/{taken['artifact_uuid']}"),
                         r"snapshot before of box, \d{4}-\d\d-\d\d")

    def test_a_larger_machine_on_another_node_and_two_undos(self):
        before, later, sizes = self.snapshot(), self.write(), self.sizes()
        box = self.return_to("before", "--memory", "128", "--disk-size", "3G", "-p", self.other.name)
        self.assertEqual((before, [3 << 30, 1 << 30], self.other.name), (self.read(), self.sizes(), box["node"]))
        self.assertAlmostEqual(time.time() + 86400, box["undo_until"], delta=600)
        self.assertIn(self.first["uuid"].encode(), (self.other.folder(box["uuid"]) / "config.iso").read_bytes())
        self.sf("instance", "delete-snapshot", "box", "before")

        box = self.rebuild("--undo")
        self.assertEqual((later, sizes, 64, self.node.name), (self.read(), self.sizes(), box["memory"], box["node"]))
        self.limit(memory=100)
        self.assertIn("memory quota exceeded", self.fails(REFUSED, "instance", "rebuild", "box", "--undo"))
        self.limit(memory=None)
        self.assertEqual((128, before), (self.rebuild("--undo")["memory"], self.read()))

    def test_questions_and_refusals_change_nothing(self):
        def question(verb, *words):
            return self.typed("instance", verb, "box", *words, keys="n\n")[1]

        self.snapshot()
        self.assertRegex(question("restore", "before"), r"taken \d+ \w+ ago. The guest has not run since")
        for verb in ("poweron", "poweroff"):
            self.client.call("POST", f"/instances/box/{verb}")
        self.assertIn("The guest has run since", question("restore", "before"))
        self.assertRegex(question("rebuild"), "snapshot box NAME.* for up to 1 day")
        for status, words, text in ((USAGE, "resize box", "sf instance set INSTANCE"),
                                    (USAGE, "rebuild box --undo --cpus 2", "cannot be used with --undo"),
                                    (USAGE, "rebuild box other --undo", "either an image"),
                                    (NOT_FOUND, "restore box after", "the instance has before"),
                                    (NOT_FOUND, "restore fox before", "instance fox not found"),
                                    (REFUSED, "rebuild box --undo", "no rebuild or deletion to undo"),
                                    (REFUSED, "snapshot box before", "already"),
                                    (REFUSED, "snapshot box a/b", "letters")):
            self.assertIn(text, self.fails(status, "instance", *words.split()))
        self.assertNotEqual(0, self.run_sf("instance", "restore", "box", "").returncode)
        self.client.refused(400, "POST", "/instances/box/rebuild", {"snapshot": "before"})
        taken, = json.loads(self.sf("--json", "instance", "snapshots", "box"))
        self.client.refused(409, "POST", f"/artifacts/{taken['artifact_uuid']}/versions", {"max_versions": 1})
        self.client.refused(409, "DELETE", f"/artifacts/{taken['artifact_uuid']}/versions/1")

        self.fail_snapshot("more")
        self.assertIn("more failed", self.fails(REFUSED, "instance", "restore", "box", "more"))
        self.assertEqual([], self.client.call("GET", "/instances/box/snapshot"))
        self.snapshot("more")
        self.assertEqual(self.first["uuid"], self.place()[1])

    def test_an_undo_passes_over_successors_that_have_failed(self):
        written = self.write()
        short = self.client.call("POST", "/artifacts/upload/short", {"upload_uuid": self.client.begin_upload(b"short")})
        for _ in range(2):
            failed = self.change(uefi=True, nvram_template=f"sf://blob/{short['blob_uuid']}")
            self.assertGreater(self.client.wait(failed["uuid"], "error")["undo_until"], time.time() + 6 * 86400)
        self.wait_kept({self.first["uuid"]: False})
        box = self.rebuild("--undo")
        self.assertEqual((written, False, None), (self.read(), box["uefi"], box.get("undo_until")))

    @slow
    def test_an_undo_that_cannot_start_keeps_both_sets_of_disks(self):
        self.rebuild()
        written = self.write()
        self.wait_kept({self.first["uuid"]: True})
        (self.node.storage / "kept" / self.first["uuid"] / "disk1.qcow2").unlink()
        self.assertIn("an undo of the rebuild", self.fails(REFUSED, "instance", "rebuild", "box", "--undo"))
        self.wait_kept({self.rebuild("--undo")["replaces"]: True})
        self.assertEqual(written, self.read())

    @slow
    def test_an_undo_brings_back_the_interfaces(self):
        def move_to(name):
            self.sf("network", "create", name)
            uuid = self.change(network=[{"network_uuid": name}], cpus=2)["uuid"]
            return self.client.wait(uuid, "created")["interfaces"][0]

        old, _ = move_to("front"), move_to("back")
        new, = self.rebuild("--undo")["interfaces"]
        for field in ("network_uuid", "macaddr", "ipv4"):
            self.assertEqual(old[field], new[field])

        self.rebuild("--undo")
        taken = [{"network_uuid": "front", "address": old["ipv4"]}]
        self.client.call("POST", "/instances", {**self.request, "name": "other", "network": taken})
        self.warns("keeps its current interfaces", "instance", "rebuild", "box", "--undo")

    def interrupt_undo(self, step):
        """Returns the marks that the undo was to bring back, and those that it was to replace."""
        self.change(placed_on=self.other.name)
        kept = self.place()[1]
        wanted = self.write()
        self.change()
        self.wait_kept({kept: True})
        present = self.write()
        self.other.stop()
        self.other.start(SF_CRASH_AT=step)
        self.wait_well()
        self.client.call("POST", "/instances/box/undo")
        self.other.ended()
        self.client.wait("box", "error", 120)
        return wanted, present

    @slow
    def test_the_undo_of_an_interrupted_undo_can_be_undone(self):
        wanted, present = self.interrupt_undo("build:claim")
        self.warns("are still kept", "instance", "rebuild", "box", "--undo")
        self.assertEqual(present, self.read())
        self.other.start()
        self.wait_well()
        self.rebuild("--undo")
        self.assertEqual(wanted, self.read())

    @slow
    def test_a_replacement_keeps_the_disks_of_an_interrupted_undo(self):
        self.snapshot()
        for step in ("build:claim", "build:take_over"):
            wanted, _ = self.interrupt_undo(step)
            kept = self.bed.sql(self.database, "SELECT disks_from FROM instances WHERE state = 'error'")[0][0]
            self.warns("are still kept", "instance", "restore", "box", "before", "-p", self.node.name, "--yes")
            self.other.start()
            self.wait_well()
            self.wait_kept({kept: True})
            self.client.call("POST", f"/kept-disks/{kept}/restore", {"replace": True})
            self.assertEqual(wanted, self.read(), step)

    @slow
    def test_a_row_ends_with_its_time_or_its_disks(self):
        self.rebuild()
        self.wait_kept({self.first["uuid"]: True})
        shutil.rmtree(self.node.storage / "kept" / self.first["uuid"])
        wait_for(lambda: "no longer has them" in self.client.history("box"), 60, "the owner is told")
        self.addCleanup(self.node.stop)
        for seconds in (3, 0):
            self.node.stop()
            self.node.start({"UNDO_TIME": str(seconds)})
            box = self.client.call("POST", "/instances/box/rebuild")
            self.assertEqual(seconds > 0, "undo_until" in box)
            wait_for(lambda box=box: not self.node.folder(box["replaces"]).exists(), 30, "the old disks have left")
            wait_for(lambda: not self.node.kept(), 30, "they are erased")
            self.wait_kept({})
            self.client.refused(409, "POST", "/instances/box/undo")

    @slow
    def test_the_instance_of_a_lost_node_returns_elsewhere(self):
        before = self.snapshot()
        self.return_to("before", "-p", self.other.name)
        later = self.write()
        self.client.call("POST", "/instances/box/poweron")
        self.other.kill()
        self.client.wait("box", "error", 120)
        self.assertIn("specify another node", self.fails(REFUSED, "instance", "restore", "box", "before"))
        done = self.run_sf("instance", "restore", "box", "before", "-p", self.node.name)
        self.assertIn("cannot stop the old guest until it is back", done.stderr)
        self.assertEqual(before, self.read())
        self.assertIn("is not responding", self.fails(REFUSED, "instance", "rebuild", "box", "--undo"))
        self.other.start()
        self.wait_well()
        self.rebuild("--undo")
        self.assertEqual(later, self.read())

    @slow
    def test_a_lost_node_that_returns_too_late_for_an_undo_keeps_the_newest_data(self):
        self.other.stop()
        self.other.start({"UNDO_TIME": "1"})
        self.wait_well()
        self.snapshot()
        old = self.return_to("before", "-p", self.other.name)["uuid"]
        later = self.write()
        self.other.kill()
        self.client.wait("box", "error", 120)
        self.return_to("before", "-p", self.node.name)
        self.other.start()
        wait_for(lambda: not self.other.folder(old).exists(), 30, "the old disks have left", self.other.tail)
        self.assertIn(old, self.other.set_aside())
        wait_for(lambda: any("set aside in lost-found" in one["message"] for one in self.client.events("box")), 30,
                 "its owner is told", self.other.tail)
        self.wait_kept({old: False})
        self.assertEqual(later[0], marks.mark_in((self.other.storage / f"lost-found/{old}/disk0.qcow2").read_bytes()))
        self.other.tool("lost-found", "delete", old).check_returncode()


@slow
class Backups(MarkedBox):
    prefix, port, hosts, options = "undone", 22790, ("h1",), {}

    def test_a_guest_that_started_after_the_backup_keeps_its_disks_for_an_undo(self):
        self.snapshot()
        self.sf("instance", "restore", "box", "before", "--stopped")
        stopped = self.back_up("stopped")
        self.sf("instance", "poweron", "box")
        written = self.write()
        self.restore_backup(stopped)
        self.rebuild()
        self.rebuild("--undo")
        self.assertEqual(written, self.read())

    def test_an_older_backup_deletes_no_disks_of_an_undo(self):
        before = self.snapshot()
        older = self.back_up("older")
        kept = self.rebuild()["uuid"]
        written = self.write()
        last = self.rebuild()["uuid"]
        self.wait_kept({kept: True})
        newer = self.back_up("newer")
        self.restore_backup(older)
        self.wait_kept({kept: False, last: False})
        self.restore_backup(newer)
        self.wait_kept({kept: False})
        self.rebuild("--undo")
        self.assertEqual(written, self.read())
        self.return_to("before")
        self.assertEqual(before, self.read())


@slow
class Kills(MarkedBox):
    """The guests are real QEMUs, which outlive the daemon."""

    prefix, port, hosts, options = "kills", 22710, ("h1",), {}

    def steps_of(self, replace):
        """The metrics name the steps, so that a new one is not forgotten. libvirt_* are parts of one step."""
        self.node.stop()
        self.node.start()
        self.wait_kept({replace()["replaces"]: True})
        text = wait_for(lambda: 'step="files"' in (text := self.client.bare("GET", "/metrics").text) and text, 30,
                        "the last step is counted")
        steps = re.findall(r'_count{operation="(retire|build|remove)",step="(?!libvirt_)(\w+)"', text)
        self.assertGreater(len(steps), 12, steps)
        return ["replace:record", "kept:move_in", *map(":".join, steps)]

    def crash_at(self, step, verb, body):
        old = self.place()[1]
        self.client.call("POST", "/instances/box/poweron")
        self.node.kill()
        self.node.start(SF_CRASH_AT=step)
        with contextlib.suppress(OSError, http.client.HTTPException):
            self.client.call("POST", f"/instances/{old}/{verb}", body)
        self.assertEqual(-signal.SIGKILL, self.node.ended(), step)
        self.node.start()
        self.wait_kept({old: True})
        self.assertEqual([self.node.domain(self.place()[1])], self.node.domains(), step)

    def test_a_restore_loses_no_mark(self):
        before = self.snapshot()
        for step in self.steps_of(lambda: self.return_to("before")):
            later = self.write()
            self.crash_at(step, "restore", {"snapshot": "before"})
            self.assertEqual(before, self.read(), step)
            self.wait_kept({self.rebuild("--undo")["replaces"]: True})
            self.assertEqual(later, self.read(), step)

    def test_an_undo_loses_no_mark(self):
        self.rebuild()
        kept = self.write()
        for step in ("kept:move_out", *self.steps_of(lambda: self.rebuild("--undo"))):
            present = self.write()
            self.crash_at(step, "undo", {})
            self.assertEqual(kept, self.read(), step)
            kept = present
        self.rebuild("--undo")
        self.assertEqual(kept, self.read())
