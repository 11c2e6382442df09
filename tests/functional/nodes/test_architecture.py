# SPDX-License-Identifier: Apache-2.0
"""A cluster has one architecture. No guest runs here; test_arm64 boots some."""

import json
import pathlib
import tempfile

from support.cluster import cluster, gate
from support.three_nodes import ThreeNodes

pytestmark = gate
MIXED = "the cluster runs {} guests, but this node would run {} guests"
AMD64 = {"GUEST_ARCHITECTURE": "amd64"}


class Arm64Cluster(ThreeNodes):
    prefix, port = "arch", 19100
    hosts = ("h1",)
    options = {"GUEST_ARCHITECTURE": "aarch64"}

    def setUp(self):
        super().setUp()
        self.node, = self.nodes
        self.admin = self.node.client()

    def test_the_node_and_the_short_names_are_of_arm64(self):
        self.assertEqual([("arm64", "qemu")], [(node["architecture"], node["virt_type"])
                                               for node in self.admin.call("GET", "/nodes")])
        images = json.dumps(self.admin.call("GET", "/images"))
        self.assertIn("debian-13-generic-arm64.qcow2", images)
        self.assertNotRegex(images, "amd64|x86_64")

    def test_instances_and_groups_are_refused_what_only_a_pc_has(self):
        member = {"cpus": 1, "memory": 128, "disk": [{"size": 1}], "windows": True}
        for path, body, field in (("/instances", {"name": "pc", **member}, "windows"),
                                  ("/groups", {"name": "pcs", "keep": 1, "instance": member}, "instance.windows")):
            answer = self.admin.request("POST", path, body)
            self.assertEqual((400, field), (answer.status, answer.json["field"]), answer)
            self.assertIn("windows cannot be true on arm64, because", answer.error)

    def test_a_node_of_the_other_architecture_does_not_start_and_check_says_why(self):
        other = self.make("h2", "arch-other")
        for command in ("run", "check"):
            done = other.tool(command, options=AMD64)
            self.assertNotEqual(0, done.returncode)
            self.assertIn(MIXED.format("arm64", "amd64"), done.stdout + done.stderr)
        self.assertEqual([self.node.name], [node["name"] for node in self.admin.call("GET", "/nodes")])

    def test_a_cluster_of_an_older_release_counts_as_amd64(self):
        old = self.kind(self.bed, "h2", name="arch-old", port=self.port + 10, storage="/srv/arch-old", **AMD64)
        old.bootstrap()
        cluster().nodes.append(old)
        old.start()
        old.stop()
        self.bed.sql(old.database, "DELETE FROM cluster WHERE name = 'architecture'")
        done = old.tool("run", options=self.options)
        self.assertIn(MIXED.format("amd64", "arm64"), done.stderr)
        old.start()
        old.stop()

    def test_a_backup_is_not_restored_for_the_other_architecture(self):
        backup = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "backup"
        self.assertEqual(0, self.node.tool("backup", backup).returncode)
        spare = self.kind(self.bed, "h2", name="arch-spare", storage="/srv/arch-spare", **self.options)
        done = spare.tool("restore", "--replace", backup, options=AMD64)
        self.assertIn("the backup is from a cluster with arm64 guests", done.stderr)
        self.assertEqual([], self.bed.sql(spare.database, "SHOW TABLES"))
        done = spare.tool("restore", "--replace", backup)
        self.assertEqual(0, done.returncode, done.stderr)
