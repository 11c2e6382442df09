# SPDX-License-Identifier: Apache-2.0
"""sf image save is one request, which the instance's node completes whatever happens to sf."""

import json
import random
import signal
import subprocess

from model import marks
from support.cluster import SF, gate, wait_for
from support.held import libvirt_held
from support.sf_program import SfTest


class Saves(SfTest):
    on_victim = True

    def stopped_box(self, name: str) -> tuple[str, bytes]:
        """Returns the UUID of the instance, and the mark on its disk."""
        uuid = self.client.wait(self.client.create(name, disk=[{"size": 1}])["uuid"], "created")["uuid"]
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        marks.write_mark(self.node, uuid, mark := marks.new_mark(random.Random()))
        return uuid, mark

    def mark_of_image(self, name: str) -> bytes | None:
        image = self.client.request("GET", f"/images/{name}")
        if image.status != 200:
            return None
        return marks.mark_in(self.client.request("GET", f"/blobs/{image.json['blob_uuid']}/data").data)

    def test_an_interrupted_save_gives_its_image_and_leaves_no_snapshot(self) -> None:
        uuid, mark = self.stopped_box("box")
        self.sf("instance", "snapshot", "box", "before")
        with libvirt_held(self.node), subprocess.Popen(
                [str(SF), "image", "save", "half", "box"], env=self.environment(), stderr=subprocess.DEVNULL) as save:
            wait_for(lambda: "snapshot requested" in self.client.history(uuid), 30, "the node has the request")
            save.send_signal(signal.SIGINT)
        self.assertNotEqual(0, save.returncode)
        wait_for(lambda: "snapshot taken of vda" in self.client.history(uuid), 60, "the disk is copied")
        self.assertEqual(mark, self.mark_of_image("half"))
        self.assertEqual(["before"], [one["name"] for one in json.loads(self.sf("--json", "instance", "snapshots"))])
        self.warns("using the newest snapshot, before", "instance", "restore", "box", "--yes")

    def test_a_rebuild_waits_for_the_version_that_is_being_saved(self) -> None:
        uuid, _ = self.stopped_box("slow")
        self.sf("image", "save", "golden", "slow")
        marks.write_mark(self.node, uuid, mark := marks.new_mark(random.Random()))
        with libvirt_held(self.node):
            save = json.loads(self.sf("--json", "--async", "continue", "image", "save", "golden", "slow"))
            self.assertEqual([save], self.client.call("GET", f"/instances/{uuid}/image-saves"))
            self.assertEqual([], self.client.call("GET", f"/instances/{uuid}/snapshot"))
            self.assertIn("in progress",
                          self.client.refused(406, "POST", "/instances/slow/rebuild", {"image": "golden"}))
        self.sf("instance", "rebuild", "slow", "golden", "--yes")
        rebuilt = self.client.show("slow")
        self.assertEqual(save["blob_uuid"], rebuilt["disks"][0]["blob_uuid"])
        self.assertEqual(mark, self.mark_of_image("golden"))

    def test_the_version_that_it_displaces_is_announced(self) -> None:
        self.stopped_box("often")
        self.sf("image", "save", "single", "often")
        self.sf("image", "versions", "single", "--keep", "1")
        self.warns(f"version 1 of sf://label/{self.client.namespace}/single is deleted",
                   "image", "save", "single", "often")

    @gate
    def test_an_administrator_saves_into_the_namespace_that_she_acts_in(self) -> None:
        _, mark = self.stopped_box("theirs")
        self.sf("image", "save", "gift", "theirs", "--namespace", self.client.namespace, client=self.admin)
        self.assertEqual(mark, self.mark_of_image("gift"))
        self.admin.refused(404, "GET", "/label/gift")
        stranger = self.new_namespace().namespace
        self.client.refused(404, "POST", "/instances/theirs/image-saves", {"name": "x", "image_namespace": stranger})
