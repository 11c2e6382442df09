# SPDX-License-Identifier: Apache-2.0
"""An instance ends while its snapshot is under way, or finds the disk of its node full. The guests are real QEMUs."""

import os
import pathlib

from model import marks
from support import disk_images
from support.cluster import cluster, wait_for
from support.held import libvirt_held
from support.three_nodes import ThreeNodes

MARK = b"m" * marks.LENGTH
# This boot sector waits for a key (int 16h), writes a sector of the next cylinder (int 13h), and repeats that.
WRITER = bytes.fromhex("31c9 31c0 cd16 b80103 fec5 b101 ba8000 bb007c cd13 ebeb")


class SnapshotsComeFirst(ThreeNodes):
    prefix, port, hosts = "endings", 21340, ("h1", "h2")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.node, cls.absent = cls.nodes
        cls.image = cluster().images.offer("/endings/marked", disk_images.raw(MARK))
        cls.here.call("POST", "/networks", {"name": "front", "netblock": "10.48.0.0/24"})

    def setUp(self):
        self.absent.stop()
        self.name = f"box{len(self.here.call('GET', '/instances', {'all': True}))}"
        self.uuid = self.here.create(self.name, self.image, placed_on=self.node.name,
                                     network=[{"network_uuid": "front"}])["uuid"]
        self.here.wait(self.uuid, "created")
        with libvirt_held(self.node):
            snapshot = self.here.call("POST", f"/instances/{self.uuid}/snapshot")["vda"]
            self.blob, self.artifact = snapshot["blob_uuid"], snapshot["artifact_uuid"]
            self.give_snapshot_to(self.absent)

    def give_snapshot_to(self, node):
        """The snapshot stays under way for as long as it is the task of a stopped node."""
        self.bed.sql(self.database, f"UPDATE snapshots SET node = '{node.name}' WHERE blob_uuid = '{self.blob}'")
        self.here.call("PUT", "/networks/front/metadata/read-the-rows", {"value": node.name})

    def end_and_resume_snapshot(self, method, path):
        self.assertIn(self.uuid, self.bed.run("h1", "ip", "link"))
        answer = self.here.call(method, path)
        wait_for(lambda: "it ends when its snapshot is done" in self.here.history(self.uuid), 30, "the guest waits")
        self.assertEqual("paused", self.node.virsh("domstate", self.node.domain(self.uuid)).strip())
        self.assertNotIn(self.uuid, self.bed.run("h1", "ip", "link"))
        self.give_snapshot_to(self.node)
        return answer["uuid"], self.here.wait_snapshot(self.uuid, self.blob)

    def assert_snapshot_and_disks_are_kept(self, snapshot):
        self.assertEqual("created", snapshot["state"], snapshot)
        self.assertEqual(MARK, marks.mark_in(self.here.request("GET", f"/blobs/{self.blob}/data").data))
        wait_for(lambda: not self.node.leftovers(self.uuid), 30, "the old instance is gone")
        self.assertIn(self.uuid, self.node.kept())

    def test_a_rebuild_silences_the_guest_and_waits(self):
        self.assertIn("in progress", self.here.refused(406, "POST", f"/instances/{self.uuid}/rebuild",
                                                       {"image": f"sf://snapshot/{self.artifact}"}))
        successor, snapshot = self.end_and_resume_snapshot("POST", f"/instances/{self.name}/rebuild")
        self.here.wait(successor, "created")
        self.assert_snapshot_and_disks_are_kept(snapshot)

    def test_a_deletion_silences_the_guest_and_waits(self):
        _, snapshot = self.end_and_resume_snapshot("DELETE", f"/instances/{self.name}")
        self.assert_snapshot_and_disks_are_kept(snapshot)

    def test_if_it_fails_the_disks_go_to_lost_found_and_their_owner_is_told(self):
        self.admin.call("PUT", "/auth/namespaces/team/limits", {"disk": 0})
        self.addCleanup(self.admin.call, "PUT", "/auth/namespaces/team/limits", {"disk": None})
        successor, snapshot = self.end_and_resume_snapshot("POST", f"/instances/{self.name}/rebuild")
        self.assertRegex(snapshot["error_message"], "quota exceeded .*; the disks go to lost-found")
        wait_for(lambda: "lost-found, because its last snapshot has failed" in self.here.history(self.name), 60,
                 "the owner has an event", lambda: self.here.history(successor))
        self.assertTrue((self.node.storage / "lost-found" / self.uuid / "disk0.qcow2").exists())
        self.assertIs(False, self.node.set_aside()[self.uuid])

        # The namespace has no room for more of that.
        def refusal():
            answer = self.here.request("POST", f"/instances/{self.name}/rebuild", {"dry_run": True})
            return answer.status == 507 and answer.error
        self.assertIn("disks in lost-found", wait_for(refusal, 30, "a further rebuild is refused"))


class SmallNode(ThreeNodes):
    """The node has a tmpfs, with room for one disk of 1 GB."""

    hosts = ("h1",)
    options = {"DISK_RESERVE": "0"}
    ROOMY = 1100 << 20

    @classmethod
    def make(cls, host, name):
        cls.mount = f"/srv/{name}"
        cls.bed.run(host, "mount", "--mkdir", "-t", "tmpfs", "-o", f"size={cls.ROOMY},mode=755", "none", cls.mount)
        cls.addClassCleanup(cls.bed.run, host, "umount", "--lazy", cls.mount)
        return super().make(host, name)

    def setUp(self):
        self.node, = self.nodes
        self.client = self.node.client()
        self.folder = pathlib.Path(f"{self.bed.proc('h1')}/root{self.mount}")
        try:
            os.close(os.open(self.folder / "probe", os.O_CREAT | os.O_DIRECT))
        except OSError:
            self.skipTest("a tmpfs has direct I/O only since Linux 6.6")
        self.wait_well()


class NoRoomForBoth(SmallNode):
    prefix, port = "tight", 21370
    options = {**SmallNode.options, "UNDO_TIME": "0"}

    def test_without_an_undo_time_a_successor_is_not_refused_and_does_not_fail_for_its_own_room(self):
        upload = self.client.begin_upload(disk_images.raw(MARK) + b"x" * (45 << 20))
        big = self.client.call("POST", "/artifacts/upload/big", {"upload_uuid": upload})
        wait_for(lambda: self.client.call("GET", f"/artifacts/{big['uuid']}")["blobs"]["1"]["inspection"] == "disk",
                 30, "the upload is inspected", self.node.tail)
        self.client.wait(self.client.create("box", disk=[{"size": 1}])["uuid"], "created")
        answer = self.client.request("POST", "/instances/box/rebuild", {"image": big["source_url"]})
        self.assertIn("not enough capacity for both", answer.warning)
        self.client.wait(answer.json["uuid"], "created")


class UndoGivesWay(SmallNode):
    prefix, port = "yield", 22730

    def test_old_disks_refuse_nobody_room_but_stay_if_their_room_would_not_help(self):
        image = cluster().images.offer("/endings/small", disk_images.raw(MARK))
        old = self.client.wait(self.client.create("box", image)["uuid"], "created")["uuid"]
        self.client.call("POST", "/instances/box/poweroff")
        self.bed.run("h1", "fallocate", "-l", "200M", f"{self.mount}/instances/{old}/disk0.qcow2")
        self.client.wait(self.client.call("POST", "/instances/box/rebuild")["uuid"], "created")
        entry = self.folder / "kept" / old
        wait_for(entry.exists, 30, "the old disks are kept")
        self.node.stop()  # A new daemon measures its room at once.
        self.node.start()
        self.assertEqual(1, self.client.call("GET", f"/nodes/{self.node.name}")["limit"]["disk_gb"])

        self.client.refused(507, "POST", "/upload", {"size": 2 << 30})
        self.assertTrue(entry.exists())
        self.client.call("POST", "/upload", {"size": 1000 << 20})
        self.assertFalse(entry.exists())
        self.assertIn("needed their space", self.client.history("box"))
        self.client.refused(409, "POST", "/instances/box/undo")


class OrderOfEviction(SmallNode):
    prefix, port = "evicted", 22740

    def keep(self, client, name, days):
        """Deletes an instance with 200 MB that has lived for so many days."""
        uuid = client.wait(client.create(name)["uuid"], "created")["uuid"]
        client.call("POST", f"/instances/{uuid}/poweroff")
        self.bed.run("h1", "fallocate", "-l", "200M", f"{self.mount}/instances/{uuid}/disk0.qcow2")
        self.bed.sql(self.database, f"UPDATE instances SET created_at = created_at - {days} * 86400"
                                    f" WHERE uuid = '{uuid}'")
        client.wait(client.call("DELETE", f"/instances/{uuid}")["uuid"], "deleted")
        return uuid

    def test_the_namespace_that_needs_space_loses_its_own_disks_first_and_then_the_shortest_lived_go(self):
        self.make_team()
        self.admin.call("PUT", "/auth/namespaces/team/limits", {"disk": None})
        self.bed.run("h1", "mount", "-o", "remount,size=4G", self.mount)  # Only a promise needs this.
        old, young = self.keep(self.client, "old", 9), self.keep(self.client, "young", 1)
        own = self.keep(self.here, "own", 30)
        self.bed.run("h1", "mount", "-o", f"remount,size={self.ROOMY}", self.mount)
        for size, left, gone, client in ((600, {old, young}, own, self.here), (800, {old}, young, self.client)):
            self.here.call("DELETE", f"/upload/{self.here.call('POST', '/upload', {'size': size << 20})['uuid']}")
            self.assertEqual(left, {path.name for path in (self.folder / "kept").iterdir()})
            self.assertIn("needed their space", client.history(gone))


class PromiseEvictsNothing(SmallNode):
    prefix, port = "promise", 22760
    ROOMY = 4200 << 20

    def test_kept_disks_stay_until_a_guest_really_needs_their_space(self):
        def create(name, gb):
            uuid = self.client.wait(self.client.create(name, disk=[{"size": gb}])["uuid"], "created")["uuid"]
            self.client.call("POST", f"/instances/{uuid}/poweroff")
            return uuid
        old = create("old", 1)
        self.bed.run("h1", "fallocate", "-l", "200M", f"{self.mount}/instances/{old}/disk0.qcow2")
        self.client.wait(self.client.call("DELETE", "/instances/old")["uuid"], "deleted")
        self.node.stop()  # A new daemon measures its room at once.
        self.node.start(SF_SPEEDUP="30")
        create("large", 4)
        self.node.await_passes()
        self.assertTrue((self.folder / "kept" / old).exists())
        # A smaller file system stands for the writes of that guest.
        self.bed.run("h1", "mount", "-o", "remount,size=2100M", self.mount)
        wait_for(lambda: not (self.folder / "kept" / old).exists(), 30, "they give way", self.node.tail)
        self.assertIn("needed their space", self.client.history(old))


class FullDisk(SmallNode):
    prefix, port = "full", 21360

    def resize(self, size):
        self.bed.run("h1", "mount", "-o", f"remount,size={size}", self.mount)

    def stall(self, uuid):
        def is_paused():
            if self.node.virsh("domstate", domain).strip() == "paused":
                return True
            self.bed.run("h1", "sh", "-c", f"virsh -c qemu:///system send-key {domain} KEY_A; sleep 0.3")
        domain, room = self.node.domain(uuid), os.statvfs(self.folder)
        self.resize((room.f_blocks - room.f_bfree) * room.f_frsize + (256 << 10))
        wait_for(is_paused, 60, "QEMU pauses the guest")
        self.node.wait_problem("instance system/writer: paused because the disk of node full-1 is full")

    def test_promised_room_stays_and_a_stalled_guest_goes_on_unless_its_owner_has_paused_it(self):
        image = cluster().images.offer("/endings/writer", WRITER + disk_images.raw()[len(WRITER):])
        self.client.call("DELETE", f"/upload/{self.client.call('POST', '/upload', {'size': 200 << 20})['uuid']}")
        uuid = self.client.wait(self.client.create("writer", disk=[{"base": image, "size": 1}])["uuid"],
                                "created")["uuid"]
        self.assertIn("not enough disk space", self.client.refused(507, "POST", "/upload", {"size": 200 << 20}))

        self.stall(uuid)
        self.resize(self.ROOMY)
        wait_for(lambda: "instance resumed" in self.client.history(uuid), 30, "the guest goes on")
        self.assertEqual(("on", None), tuple(map(self.client.show(uuid).get, ("power_state", "error_message"))))

        self.stall(uuid)
        self.client.call("POST", f"/instances/{uuid}/pause")
        self.resize(self.ROOMY)
        self.node.stop()  # A new daemon has no attempt to rest from.
        self.node.start()
        self.client.wait(self.client.create("later", image)["uuid"], "created")
        self.assertEqual("paused", self.node.virsh("domstate", self.node.domain(uuid)).strip())
        self.assertIsNone(self.client.show(uuid)["error_message"])
