# SPDX-License-Identifier: Apache-2.0
"""Damaged replicas are found before anything relies on them, and are repaired from good ones."""

import hashlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

from instances.test_restore import MarkedBox
from model import marks
from support import damage, disk_images
from support.cluster import cluster, slow, wait_for
from support.sf_program import REFUSED


class DamageCase(MarkedBox):
    def holders(self, blob):
        return self.client.call("GET", f"/blobs/{blob}")["locations"]

    def replicas(self, blob):
        """Returns the blob's file on each node, once all have it."""
        wait_for(lambda: len(self.holders(blob)) == len(self.nodes), 45, "all nodes have it", self.other.tail)
        return [node.storage / "blobs" / self.client.call("GET", f"/blobs/{blob}")["sha256"] for node in self.nodes]

    def first_disk(self):
        return self.client.call("GET", "/instances/box/named-snapshots")[0]["disks"][0]["blob_uuid"]

    def backing_file(self):
        disk = (self.node.folder(self.first["uuid"]) / "disk0.qcow2").read_bytes()
        return next(image for image in self.node.storage.glob("images/*.qcow2") if image.name.encode() in disk)

    def upload(self, data):
        upload = self.client.begin_upload(data)
        return self.client.call("POST", "/artifacts/upload/file", {"upload_uuid": upload})["blob_uuid"]

    def verify(self, status=0):
        done = self.node.tool("verify")
        self.assertEqual(status, done.returncode, f"{done}\n{self.node.tail()}")
        return done.stdout

    def wait_event(self, text):
        wait_for(lambda: any(text in one["message"] for one in self.client.events("box")), 30, f"an event says {text}",
                 self.node.tail)


class Damage(DamageCase):
    prefix, port = "damage", 26100

    def test_a_restore_gets_the_right_bytes_and_verify_repairs_a_backing_file(self):
        written = self.snapshot()
        here, _ = self.replicas(self.first_disk())
        for _ in ("only stored", "also cached"):
            damage.change_mark(here, written[0])
            self.return_to("before")
            self.assertEqual(written, self.read())
        damage.change_mark(self.node.storage / f"images/{here.name}.qcow2", written[0])
        self.assertNotEqual(written, self.read())
        self.assertRegex(self.verify(), f"Damaged: 1.\nrepaired: .*{here.name}")
        self.assertEqual(written, self.read())
        self.wait_event("may have read wrong data")
        self.wait_event("was repaired")

    @slow
    def test_a_download_is_neither_completed_nor_resumed(self):
        data = os.urandom(1 << 20)
        blob = self.upload(data)
        here, _ = self.replicas(blob)
        damage.change_byte(here, 5)
        with tempfile.TemporaryDirectory() as directory:
            self.assertIn("from the start", self.fails(REFUSED, "image", "download", "file", f"{directory}/file"))
            self.assertEqual([], os.listdir(directory))
        self.assertEqual(data, damage.download(self.client, blob))
        wait_for(lambda: damage.is_good(here), 30, "it is repaired", self.node.tail)

    @slow
    def test_a_drain_relies_on_no_damaged_replica(self):
        for spoil in (damage.truncate, lambda path: damage.change_byte(path, 5), os.unlink):
            here, _ = self.replicas(self.upload(os.urandom(5000)))
            spoil(here)
            self.admin.call("POST", f"/nodes/{self.other.name}/drain")
            try:
                wait_for(lambda: not self.admin.call("GET", f"/nodes/{self.other.name}/contents")["files"], 60,
                         "no file is left", self.node.tail)
                self.assertTrue(damage.is_good(here))
            finally:
                self.admin.call("POST", f"/nodes/{self.other.name}/undrain")

    @slow
    def test_an_eviction_relies_on_no_damaged_replica(self):
        here, there = self.replicas(self.upload(os.urandom(5000)))
        damage.change_byte(here, 5)
        os.utime(there, (0, 0))
        self.other.stop()
        self.other.start({"BLOB_COPIES": "1", "DISK_RESERVE": str(1 << 20)})
        self.addCleanup(self.other.stop)
        self.wait_well()
        wait_for(lambda: self.other.client().refused(507, "POST", "/upload") and not there.exists(), 60,
                 "the surplus replica is deleted", self.other.tail)
        self.assertTrue(damage.is_good(here))

    @slow
    def test_the_scrub_repairs_an_image_from_its_source(self):
        image = self.backing_file()
        before = self.read()
        self.node.stop()
        damage.change_byte(image, image.read_bytes().index(b"\x55\xaa") - 510 + marks.PLACE)
        self.assertNotEqual(before[0], marks.mark_on_disk(self.node, self.first["uuid"]))
        (self.node.storage / "scrub.json").write_text(json.dumps({"began_at": time.time() - 31 * 86400}))
        self.node.start()
        self.wait_event("was repaired")
        self.assertEqual(before, self.read())

    @slow
    def test_a_backing_file_outlives_its_damaged_sidecar(self):
        written, image = self.write(), self.backing_file()
        self.node.stop()
        damage.change_byte(image.with_suffix(".json"), 0)
        self.node.start()
        self.assertTrue(image.exists())
        self.wait_well()
        self.sf("instance", "start", "box")
        self.assertEqual(written, self.read())
        self.rebuild()
        self.assertEqual(image.stem, json.loads(image.with_suffix(".json").read_text())["sha256"])

    @slow
    def test_the_last_replicas_stay_and_can_be_salvaged(self):
        written, later, blob = self.snapshot(), self.write(), self.first_disk()
        files = self.replicas(blob)
        whole = files[0].read_bytes()
        for file in files:
            damage.change_byte(file, whole.index(written[0]) - 1)
        failed = self.client.call("POST", "/instances/box/restore", {"snapshot": "before"})["uuid"]
        self.assertIn("is damaged", self.client.wait(failed, "error")["error_message"])
        self.rebuild("--undo")
        self.assertEqual(later, self.read())
        self.assertIn("not repaired", self.verify(status=1))
        self.node.wait_problem("damaged files that cannot be repaired")
        wait_for(lambda: not self.holders(blob), 30, "no replica counts", self.other.tail)

        with tempfile.TemporaryDirectory() as directory:
            salvaged = pathlib.Path(directory, "salvaged.qcow2")
            subprocess.run(["qemu-img", "convert", "--salvage", "-f", "qcow2", "-O", "qcow2", files[0], salvaged],
                           check=True)
            self.sf("image", "add", "salvaged", str(salvaged))
        self.rebuild("salvaged")
        self.assertEqual(written[0], self.read()[0])

        self.upload(whole)
        wait_for(lambda: all(map(damage.is_good, files)) and "cannot be repaired" not in self.node.status()[1], 60,
                 "the same bytes repair all replicas", self.other.tail)


@slow
class OnlyReplica(DamageCase):
    prefix, port = "onlyreplica", 26110
    options = {**DamageCase.options, "BLOB_COPIES": "1"}

    def drain(self):
        self.sf("instance", "delete", "box")
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        wait_for(lambda: not self.admin.call("GET", f"/nodes/{self.node.name}/contents")["files"], 90,
                 "no file is left", self.other.tail)

    def test_a_drain_gets_a_damaged_image_repaired_from_its_source(self):
        data = disk_images.qcow2()
        name = f"images/{hashlib.sha256(data).hexdigest()}.qcow2"
        self.sf("image", "add", "web", cluster().images.offer("/onlyreplica/web", data))
        damage.change_byte(self.node.storage / name, len(data) - 1)
        self.drain()
        self.assertEqual(data, (self.other.storage / name).read_bytes())

    def test_a_drain_warns_of_a_damaged_last_replica(self):
        data = os.urandom(5000)
        self.upload(data)
        damage.change_byte(self.node.storage / "blobs" / hashlib.sha256(data).hexdigest(), 5)
        self.drain()
        self.node.wait_problem("damaged files that cannot be repaired")
        self.warns(f"{self.node.name} has damaged files", "node", "drain", self.node.name, client=self.admin)
