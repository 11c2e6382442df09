# SPDX-License-Identifier: Apache-2.0
"""Tests the short form of sf instance create, and sf instance rebuild."""
import json

from support import disk_images
from support.cluster import ci, gate, wait_for
from support.run_case import RunTest
from support.sf_program import REFUSED

pytestmark = gate


class Rebuild(RunTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.sf, "instance", "delete-all", "--confirm")

    def made(self, *words):
        done = self.run_sf("--json", "instance", *words)
        self.assertEqual(0, done.returncode, done.stderr)
        return json.loads(done.stdout)

    def test_a_name_and_an_image_are_enough(self):
        box = self.made("create", "box", self.empty)
        network = self.client.call("GET", "/networks/default")
        self.assertEqual((1, 1024, (self.home / ".ssh/id_ed25519.pub").read_text().strip(), network["uuid"]),
                         (box["cpus"], box["memory"], box["ssh_key"], box["interfaces"][0]["network_uuid"]))
        disk = (self.node.folder(box["uuid"]) / "disk0.qcow2").read_bytes()
        self.assertEqual((8 << 30) + int.from_bytes(disk_images.qcow2()[24:32]), int.from_bytes(disk[24:32]))
        self.assertEqual(["10.160.0.0/24", "10.160.1.0/24"],
                         [network["netblock"], json.loads(self.sf("--json", "network", "create", "lab"))["netblock"]])
        self.assertIn("already", self.fails(REFUSED, "network", "create", "lab"))
        bare = self.made("create", "bare", "1", "128", "-d", "1")
        self.assertEqual((None, []), (bare["ssh_key"], bare["interfaces"]))

    @ci
    def test_a_rebuild_keeps_addresses_and_ports_and_checks_first(self):
        self.made("create", "box", self.empty, "--memory", "128", "--delete-after", "2h", "-m", "a=b")
        self.sf("instance", "float", "box", "--ports", "22")
        self.sf("instance", "publish", "box", "8080:80")
        old = self.client.show("box")
        for words, cause in (((self.empty + "-missing",), "404"), (("--memory", "9000G"), "no node has capacity"),
                             ((self.offer("text", b"no disk" * 999),), "not a disk image")):
            self.assertIn(cause, self.fails(REFUSED, "instance", "rebuild", "box", *words))
        self.assertEqual(REFUSED, self.typed("instance", "rebuild", "box", keys="n\n")[0])
        self.assertEqual(old, self.client.show("box"))

        image = self.offer("next.qcow2", disk_images.qcow2())
        self.assertEqual(0, self.typed("instance", "rebuild", "box", image, "--cpus", "2", "--yes")[0])
        new = self.client.show("box")
        self.assertEqual((2, image), (new["cpus"], new["disk_spec"][0]["base"]))
        for field in ("name", "memory", "ssh_key", "delete_at", "metadata", "spare_disk"):
            self.assertEqual(old[field], new[field])
        for field in ("uuid", "ipv4", "macaddr", "floating", "open_ports", "published"):
            self.assertEqual(old["interfaces"][0][field], new["interfaces"][0][field])
        wait_for(lambda: not self.node.leftovers(old["uuid"]), 30, "the old instance is gone")
        self.assertIn(old["uuid"], [one["uuid"] for one in self.client.call("GET", "/kept-disks")])
