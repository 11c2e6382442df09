# SPDX-License-Identifier: Apache-2.0
"""Deleted files leave their owner's quota at once, so they must not take a node's space from others."""

import pathlib
import random

from support import disk_images
from support.cluster import Node, cluster, gate, wait_for
from support.three_nodes import ThreeNodes

DATA = 40 << 20


class DeletedFiles(ThreeNodes):
    prefix, port = "deleted", 19730
    hosts = ("h4",)
    options = {"DISK_RESERVE": "0"}

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        cls.mount_xfs(host, f"/srv/{name}", "400m")
        return super().make(host, name)

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.admin.call("PUT", "/auth/namespaces/team/limits", {"disk": 2})
        cls.node = cls.nodes[0]
        disk = disk_images.raw() + random.Random(1).randbytes(DATA)
        cls.image = cluster().images.offer("/deleted/disk.raw", disk)

    def setUp(self) -> None:
        super().setUp()
        self.here.wait(self.here.create("db", self.image, spare_disk=0)["uuid"], "created")
        self.addCleanup(lambda: self.here.delete(self.here.show("db")["uuid"]))

    def files(self, directory: str) -> set[str]:
        root = pathlib.Path(f"{self.bed.proc('h4')}/root/srv/{self.node.name}/{directory}")
        return {path.stem for path in root.iterdir() if path.is_file()}

    def take(self, name: str) -> dict:
        """Returns the blob of a new, full snapshot."""
        snapshot = self.here.take_named_snapshot("db", name)
        self.assertEqual("created", snapshot["state"], snapshot)
        artifact = self.here.call("GET", f"/artifacts/{snapshot['artifact_uuid']}")
        return self.here.call("GET", f"/blobs/{artifact['blob_uuid']}")

    def delete(self, name: str) -> None:
        self.here.call("DELETE", f"/instances/db/named-snapshots/{name}")

    def test_a_full_node_removes_deleted_snapshots_and_no_others(self) -> None:
        self.here.call("POST", "/instances/db/poweroff")
        kept, held = self.take("kept"), self.take("held")
        self.delete("held")
        self.bed.sql(self.database, "UPDATE blobs SET backup_until_us = (UNIX_TIMESTAMP() + 3600) * 1000000"
                                    f" WHERE uuid = '{held['uuid']}'")
        unknown = "0" * 64
        self.bed.run("h4", "sh", "-c", f"echo data >/srv/{self.node.name}/blobs/{unknown}")
        deleted = []
        for number in range(10):  # The node has space for fewer than half of them.
            deleted.append(self.take(f"s{number}")["sha256"])
            self.delete(f"s{number}")
        self.assertNotIn(deleted[0], self.files("blobs"))
        self.assertLessEqual({kept["sha256"], held["sha256"], unknown}, self.files("blobs"))
        self.delete("kept")

    @gate
    def test_placement_counts_deleted_files_as_free_space(self) -> None:
        blob = self.take("large")
        self.delete("large")
        self.bed.sql(self.database, f"UPDATE blob_locations SET bytes = 5 << 30 WHERE blob_uuid = '{blob['uuid']}'")
        self.here.upload("small", b"small")  # A new file makes the node count again.
        wait_for(lambda: self.bed.sql(self.database, "SELECT disk_limit_gb FROM nodes") == [["5"]], 30,
                 "the node offers the space")

    def test_the_cached_image_of_a_snapshot_goes_with_its_blob(self) -> None:
        blob = self.take("restored")
        self.here.delete(self.here.show("db")["uuid"])
        self.here.wait(self.here.create("db", f"sf://blob/{blob['uuid']}", spare_disk=0)["uuid"], "created")
        self.here.delete(self.here.show("db")["uuid"])
        self.here.wait(self.here.create("db", self.image, spare_disk=0)["uuid"], "created")
        self.assertIn(blob["sha256"], self.files("images"))
        for artifact in self.here.call("GET", "/artifacts"):
            if artifact["blob_uuid"] == blob["uuid"]:
                self.here.call("DELETE", f"/artifacts/{artifact['uuid']}")

        self.bed.sql(self.database, "UPDATE artifacts SET updated_at = 1 WHERE state = 'deleted';"
                                    "UPDATE instances SET updated_at = 1 WHERE state = 'deleted';"
                                    f"UPDATE blobs SET last_used = 1 WHERE uuid = '{blob['uuid']}'")
        self.node.stop()
        self.node.start(SF_SPEEDUP="30")
        wait_for(lambda: blob["sha256"] not in self.files("images") | self.files("blobs"), 30,
                 "the file and the image are gone", self.node.tail)
        self.assertEqual(1, len(self.files("images")), "the image of the URL stays")
