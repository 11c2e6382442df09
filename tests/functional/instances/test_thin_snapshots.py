# SPDX-License-Identifier: Apache-2.0
"""Thin snapshots: files that have only what a disk has besides its image."""

import pathlib
import subprocess
import tempfile

from support import disk_images
from support.case import guest
from support.cluster import BOOT, cluster, gate, slow, wait_for
from support.live_disks import run_io
from support.sf_program import SfTest
from support.three_nodes import ThreeNodes

pytestmark = gate
MOST_BASES = 3  # below one file


class ThinSnapshots(ThreeNodes, SfTest):
    prefix, port = "thin", 15900

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here

    @classmethod
    def tearDownClass(cls):
        cls.admin.call("DELETE", "/instances", {"confirm": True, "namespace": "team"})
        wait_for(lambda: not any(node.leftovers() for node in cls.nodes), 60, "all instances are gone")
        super().tearDownClass()

    def create(self, name, base, node=0, **fields):
        uuid = self.here.create(name, base, placed_on=self.nodes[node].name, **fields)["uuid"]
        self.here.wait(uuid, "created")
        return uuid

    def snapshot(self, uuid, **body):
        """The blobs of new snapshots, by device."""
        asked = self.here.call("POST", f"/instances/{uuid}/snapshot", {"thin": True, **body})
        wanted = {one["blob_uuid"] for one in asked.values()}
        done = wait_for(
            lambda: [one for one in self.here.call("GET", f"/instances/{uuid}/snapshot")
                     if one["blob_uuid"] in wanted and one["state"] != "initial"][len(wanted) - 1:],
            60, "the snapshots are there", lambda: self.here.history(uuid))
        self.assertEqual("created", done[0]["state"], done)
        return {device: self.here.call("GET", f"/blobs/{one['blob_uuid']}") for device, one in asked.items()}

    @slow
    def test_of_a_running_guest_it_is_small_and_a_disk_on_any_node(self):
        image = cluster().images.offer("/thin/tiny.qcow2", guest("tiny"))
        uuid = self.create("first", image, memory=128)
        self.here.wait_console(uuid, "TINY BOOTS=1[^$]*TINY BOOTED", BOOT)
        thin = self.snapshot(uuid)["vda"]
        base = self.here.call("GET", f"/blobs/{thin['depends_on']}")
        self.assertEqual((None, base["virtual size"]), (base["depends_on"], thin["virtual size"]))
        self.assertLess(thin["size"], base["size"] / 4)
        self.assertEqual("on", self.here.show(uuid)["power_state"])
        self.here.delete(uuid)
        again = self.create("second", f"sf://blob/{thin['uuid']}", node=1, memory=128)
        self.here.wait_console(again, "TINY BOOTS=2[^$]*TINY BOOTED", BOOT)
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual("", self.sf("image", "download", f"sf://blob/{thin['uuid']}", f"{folder}/thin"))
            subprocess.run(["qemu-img", "convert", "-O", "raw", "thin", "disk"], cwd=folder, check=True)
            self.assertEqual({"thin", "disk", base["uuid"]}, {path.name for path in pathlib.Path(folder).iterdir()})
            self.assertEqual(thin["virtual size"], pathlib.Path(folder, "disk").stat().st_size)

    def test_a_chain_ends_with_a_complete_copy(self):
        base = cluster().images.offer("/thin/empty.raw.gz",
                                      disk_images.compressed(disk_images.raw(b"thin"))["gz"])
        below = None
        for step in range(MOST_BASES + 1):
            uuid = self.create(f"step-{step}", base, node=step % 2)
            if step % 2:
                self.here.call("POST", f"/instances/{uuid}/poweroff")
            blob = self.snapshot(uuid)["vda"]
            if below:
                self.assertEqual(below if step < MOST_BASES else None, blob["depends_on"])
            below, base = blob["uuid"], f"sf://blob/{blob['uuid']}"
            self.here.delete(uuid)
        uuid = self.create("end", base, node=2)
        disk = self.nodes[2].folder(uuid) / "disk0.qcow2"
        content = self.nodes[2].bed.run("h3", "qemu-io", "-U", "-r", "-f", "qcow2", "-c", "read -v 700 4", str(disk))
        self.assertIn("thin", content)

    def test_a_saved_image_is_thin_on_request(self):
        uuid = self.create("saved", cluster().images.offer("/thin/saved.qcow2", disk_images.qcow2("2M")))
        self.here.call("POST", f"/instances/{uuid}/poweroff")
        base = self.here.show(uuid)["disks"][0]["blob_uuid"]
        for name, flags, below in (("full", [], None), ("thin", ["--thin"], base)):
            self.sf("image", "save", name, "saved", *flags)
            blob = self.here.call("GET", f"/images/{name}")["blob_uuid"]
            self.assertEqual(below, self.here.call("GET", f"/blobs/{blob}")["depends_on"])

    def test_running_disks_keep_only_what_differs_from_their_images(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "image").write_bytes(disk_images.qcow2("8M"))
        subprocess.run(["qemu-io", "-c", "write -q -P 1 1M 7M", folder / "image"], check=True)
        image = cluster().images.offer("/thin/filled.qcow2", (folder / "image").read_bytes())
        uuid = self.create("two", None, disk=[{"base": image, "size": 1}, {"base": image}, {"size": 1}])
        node = self.nodes[0]
        changes = {"vda": ("write -q -P 2 1025k 4k", "discard -q 2M 4M", "write -q -P 3 500M 64k"),
                   "vdc": ("write -q -P 0 7M 512",)}
        for device, commands in changes.items():
            run_io(node, node.domain(uuid), device, *commands)
        blobs = self.snapshot(uuid, all=True)
        self.assertIsNone(blobs["vdd"]["depends_on"])
        self.assertEqual([], list(node.folder(uuid).glob("copy-*")))
        for device, size in (("vda", "1G"), ("vdc", "8M")):
            self.assertLess(blobs[device]["size"], 1 << 20)
            self.sf("image", "download", f"sf://blob/{blobs[device]['uuid']}", f"{folder}/{device}/")
            expected = folder / f"{device}.expected"
            subprocess.run(["qemu-img", "create", "-q", "-fqcow2", "-Fqcow2", "-bimage", expected, size], check=True)
            subprocess.run(["qemu-io", "-d", "unmap", *(f"-c{one}" for one in changes[device]), expected], check=True)
            thin, = (one for one in (folder / device).iterdir() if one.name != blobs[device]["depends_on"])
            subprocess.run(["qemu-img", "compare", "-q", expected, thin], check=True)

    def test_nodes_that_have_the_image_need_no_copy_of_it(self):
        image = cluster().images.offer("/thin/known.qcow2", disk_images.qcow2("3M"))
        uuid = self.create("known", image)
        below = self.here.show(uuid)["disks"][0]["blob_uuid"]
        nodes = lambda: self.here.call("GET", f"/blobs/{below}")["locations"]
        # One at a time, because an artifact is fetched by the node that was asked last.
        for node, client in zip(self.nodes[1:], self.others):
            client.call("POST", "/artifacts", {"url": image})
            wait_for(lambda node=node: node.name in nodes(), 60, f"{node.name} has it", lambda: str(nodes()))
        self.assertEqual(below, self.snapshot(uuid)["vda"]["depends_on"])
        wait_for(lambda: len(nodes()) == 2, 60, "a second node keeps it", lambda: str(nodes()))
        for node in self.nodes:
            self.assertNotIn(f"blob copied blob={below}", node.log.read_text())
