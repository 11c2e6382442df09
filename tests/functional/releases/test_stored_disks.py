# SPDX-License-Identifier: Apache-2.0
"""The disks and snapshots that a release has left in its STORAGE_PATH still have their contents.

Each archive in released/ has that directory, with a backup of the database. A build of the commit in its name made it:

    SF_RECORD=COMMIT SF_BUILD=ITS_BUILD pytest -k Recording tests/functional/releases/test_stored_disks.py
"""

import json
import pathlib
import subprocess
import tarfile
import tempfile
import unittest

from releases.test_released import RECORD, RELEASED, apply, assert_has
from support import disk_images
from support.cluster import Node, cluster, gate, wait_for
from support.live_disks import CLUSTER, run_io
from support.sf_program import SfCommands
from support.sso_case import SsoTest

NAME, PORT, STORAGE = "stored-3", 17350, "/srv/stored-3"
DATA_BYTES = 64 * CLUSTER
# The byte with which the data of each disk begins.
MARKS = {"full": 1, "first": 2, "second": 3, "unsaved": 4, "replaced": 5, "expired": 6}
PERSON = "ann@example.edu"
YEARS = 9 * 365 * 86400  # Nothing may expire while releases still open the archive.
LAB = {"name": "course", "delete_after": f"{YEARS}s",
       "instances": [{"name": "desk", "cpus": 1, "memory": 64, "disk": [{"size": 1}],
                      "snapshots": {"every": "7d", "keep": 2}}]}
VIEWS = ("/lab-deadlines", "/auth/sso", "/auth/namespaces/ann/key-history", "/instances/db/named-snapshots")


@gate
@unittest.skipUnless(RECORD, "SF_RECORD names the release to record")
class Recording(SsoTest):
    prefix, port, hosts = "stored", PORT, ("h3",)

    def write(self, name: str, mark: str, size: int = CLUSTER) -> None:
        node, = self.nodes
        run_io(node, node.domain(self.admin.show(name)["uuid"]), "vda", f"write -q -P {MARKS[mark]} {CLUSTER} {size}")

    def create(self, name: str, mark: str) -> str:
        image = cluster().images.offer("/stored/image", disk_images.raw())
        uuid = self.admin.wait(self.admin.create(name, disk=[{"base": image, "size": 1}])["uuid"], "created")["uuid"]
        self.write(name, mark, DATA_BYTES)
        return uuid

    def take_series(self) -> None:
        self.create("db", "full")
        for name in ("full", "first", "second"):
            self.write("db", name)
            taken = self.admin.take_named_snapshot("db", name)
            self.assertEqual(name != "full", taken["base_size"] > 0, taken)
        self.write("db", "unsaved")

    def postpone_expiry(self, node: Node) -> None:
        self.bed.sql(self.database, f"UPDATE instances SET undo_until = undo_until + {YEARS} WHERE undo_until > 0")
        for path in node.storage.glob("lost-found/*/lost.json"):
            record = json.loads(path.read_text())
            if "undo_until" in record:
                path.write_text(json.dumps({**record, "undo_until": record["undo_until"] + YEARS}))

    def test_record(self) -> None:
        node, = self.nodes
        self.take_series()
        replaced = self.create("rebuilt", "replaced")
        self.admin.wait(self.admin.call("POST", "/instances/rebuilt/rebuild", {})["uuid"], "created")
        expired = self.create("expired", "expired")
        self.admin.call("POST", "/instances/expired/deleteafter", {"delete_after": 1})
        wait_for(lambda: node.set_aside() == {replaced: True, expired: False}, 60, "both disks are kept", node.tail)
        apply(node, LAB, "--async", "block")
        self.person(PERSON, self.invite(PERSON, "ann"))
        for name in ("db", "rebuilt", "desk"):
            self.admin.call("POST", f"/instances/{name}/poweroff")
        views = {path: self.admin.call("GET", path) for path in VIEWS}
        node.stop()

        self.postpone_expiry(node)
        node.tool("backup", f"{STORAGE}/backup")
        (node.storage / "views.json").write_text(json.dumps(views))
        with tarfile.open(RELEASED / f"{RECORD}.tar.xz", "w:xz") as archive:
            archive.add(node.storage, ".")


@unittest.skipIf(RECORD, "it would use the build that is being recorded")
class StoredBy9dfdefdf(SfCommands, unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.node = Node(cluster().bed, "h3", name=NAME, database="sf_stored", storage=STORAGE, port=PORT)
        cluster().nodes.append(cls.node)
        cls.node.storage.mkdir()
        subprocess.run(["tar", "-C", cls.node.storage, "-xf", RELEASED / "9dfdefdf.tar.xz"], check=True)
        (cls.node.storage / "node_ip").unlink()  # The node would wait for its old address.
        cls.views = json.loads((cls.node.storage / "views.json").read_text())
        cls.node.tool("restore", f"{STORAGE}/backup").check_returncode()
        cls.node.start()
        cls.client = cls.node.client()
        cls.opened = {path: cls.client.call("GET", path) for path in cls.views}

    @classmethod
    def tearDownClass(cls) -> None:
        for uuid in cls.client.call("DELETE", "/instances", {"confirm": True, "namespace": "system"}):
            cls.client.wait(uuid, "deleted")
        cls.node.stop()

    def assert_marked(self, disk: pathlib.Path | str, mark: str, rest: str) -> None:
        """The first cluster of the data has `mark`, and the others have `rest`."""
        reads = ("-c", f"read -q -P {MARKS[mark]} {CLUSTER} {CLUSTER}",
                 "-c", f"read -q -P {MARKS[rest]} {2 * CLUSTER} {DATA_BYTES - CLUSTER}")
        self.assertEqual("", self.node.bed.run("h3", "qemu-io", "-r", "-U", *reads, str(disk)))

    def assert_snapshot(self, name: str, mark: str) -> None:
        with tempfile.TemporaryDirectory(dir=self.node.storage.parent) as folder:
            self.assertEqual(0, self.run_sf("image", "download", f"db/{name}", f"{folder}/disk").returncode)
            self.assert_marked(f"/srv/{pathlib.Path(folder).name}/disk", mark, "full")

    def give_libvirt_its_checkpoint(self, uuid: str) -> None:
        """libvirt keeps its record of the checkpoint outside STORAGE_PATH, so the archive lacks it."""
        name = json.loads((self.node.folder(uuid) / "checkpoint.json").read_text())["name"]
        (self.node.storage / "checkpoint.xml").write_text(
            f"<domaincheckpoint><name>{name}</name><creationTime>1</creationTime><disks>"
            f"<disk name='vda' checkpoint='bitmap' bitmap='{name}'/></disks></domaincheckpoint>")
        self.node.virsh("checkpoint-create", "--redefine", self.node.domain(uuid), f"{STORAGE}/checkpoint.xml")

    def test_the_series_has_its_bytes_and_goes_on_with_a_difference(self) -> None:
        for name in ("full", "first", "second"):
            self.assert_snapshot(name, name)
        self.client.insist("POST", "/instances/db/poweron")
        wait_for(lambda: self.client.show("db")["power_state"] == "on", 60, "db runs", self.node.tail)
        self.give_libvirt_its_checkpoint(self.client.show("db")["uuid"])
        self.assertGreater(self.client.take_named_snapshot("db", "third")["base_size"], 0, self.node.tail())
        self.assert_snapshot("third", "unsaved")

    def test_the_undo_brings_back_the_replaced_disk(self) -> None:
        done = self.run_sf("instance", "restore", "rebuilt", "--undo", "--yes")
        self.assertEqual(0, done.returncode, done.stderr)
        uuid = self.client.wait("rebuilt", "created")["uuid"]
        self.assert_marked(f"{STORAGE}/instances/{uuid}/disk0.qcow2", "replaced", "replaced")

    def test_a_schedule_outlasts_a_deletion(self) -> None:
        self.client.take_named_snapshot("desk", "last")
        self.client.delete(self.client.show("desk")["uuid"])
        done = self.run_sf("instance", "restore", "desk", "last")
        self.assertEqual(0, done.returncode, done.stderr)
        schedule = self.client.show("desk")["snapshots"]
        self.assertEqual((7 * 86400, 2), (schedule["every"], schedule["keep"]))

    def test_the_expired_instance_is_restored_from_its_entry_in_lost_found(self) -> None:
        kept, = wait_for(lambda: self.client.call("GET", "/kept-disks", {"instance": "expired"}), 30, "it is listed",
                         self.node.tail)
        self.assertGreater(kept["seconds_left"], 80_000)
        uuid = self.client.wait(self.client.call("POST", "/instances/expired/undo")["uuid"], "created")["uuid"]
        self.assert_marked(f"{STORAGE}/instances/{uuid}/disk0.qcow2", "expired", "expired")
        wait_for(lambda: not self.node.set_aside(), 30, "the entry for the undo has moved as well", self.node.tail)

    def test_the_deadline_of_a_lab_a_person_and_the_list_of_snapshots_are_as_they_were(self) -> None:
        self.assertIn(PERSON, json.dumps(self.views["/auth/namespaces/ann/key-history"]))
        self.assertIn("course", json.dumps(self.views["/lab-deadlines"]))
        assert_has(self, self.views, self.opened)
        self.assertEqual(2, self.client.show("desk")["snapshots"]["keep"])
