# SPDX-License-Identifier: Apache-2.0
"""The disks and snapshots that a release has left in its STORAGE_PATH still have their contents.

Each archive in released/ is from the commit in its name, and has a backup of the database. See test_record_disks.py.
"""

import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from releases.test_record_disks import DATA_BYTES, HOSTS, MARKS, OFFICE, PERSON, PORT, PREFIX, SAVED
from releases.test_released import RELEASED, assert_has
from support.cluster import Node, cluster, wait_for
from support.live_disks import CLUSTER
from support.sf_program import SfCommands

STORAGE = f"/srv/{PREFIX}-3"


class StoredByAnyRelease(SfCommands):
    maxDiff = None
    hosts: tuple[str, ...]

    @classmethod
    def unpack(cls) -> None:
        raise NotImplementedError

    @classmethod
    def setUpClass(cls) -> None:
        cls.nodes = [Node(cluster().bed, host, name=f"{PREFIX}-{host[1:]}", database=f"sf_{cls.__name__}",
                          storage=f"/srv/{PREFIX}-{host[1:]}", port=PORT) for host in cls.hosts]
        cluster().nodes += cls.nodes
        cls.node = cls.nodes[0]
        cls.unpack()
        cls.views = json.loads((cls.node.storage / "views.json").read_text())
        done = cls.node.tool("restore", f"{STORAGE}/backup")
        assert done.returncode == 0, done.stderr
        for node in cls.nodes:
            (node.storage / "node_ip").unlink()  # The node would wait for its old address.
            node.start()
        cls.client = cls.node.client()
        cls.opened = {path: cls.client.call("GET", path) for path in cls.views}

    @classmethod
    def tearDownClass(cls) -> None:
        for uuid in cls.client.call("DELETE", "/instances", {"confirm": True, "namespace": "system"}):
            cls.client.wait(uuid, "deleted")
        for node in cls.nodes:
            node.stop()
            node.tool("clear-host")
            subprocess.run(["rm", "-rf", node.storage], check=True)

    def assert_marked(self, disk: pathlib.Path | str, mark: str, rest: str, host: str = "h3") -> None:
        """The first cluster of the data has `mark`, and the others have `rest`."""
        reads = ("-c", f"read -q -P {MARKS[mark]} {CLUSTER} {CLUSTER}",
                 "-c", f"read -q -P {MARKS[rest]} {2 * CLUSTER} {DATA_BYTES - CLUSTER}")
        self.assertEqual("", self.node.bed.run(host, "qemu-io", "-r", "-U", *reads, str(disk)))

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

    def test_the_deadline_of_a_lab_a_person_and_the_list_of_snapshots_are_as_they_were(self) -> None:
        self.assertIn(PERSON, json.dumps(self.views["/auth/namespaces/ann/key-history"]))
        self.assertIn("course", json.dumps(self.views["/lab-deadlines"]))
        assert_has(self, self.views, self.opened)
        self.assertEqual(2, self.client.show("desk")["snapshots"]["keep"])


class StoredBy9dfdefdf(StoredByAnyRelease, unittest.TestCase):
    hosts = ("h3",)

    @classmethod
    def unpack(cls) -> None:
        cls.node.storage.mkdir()
        subprocess.run(["tar", "-C", cls.node.storage, "-xf", RELEASED / "9dfdefdf.tar.xz"], check=True)

    def test_the_expired_instance_is_restored_from_its_entry_in_lost_found(self) -> None:
        kept, = wait_for(lambda: self.client.call("GET", "/kept-disks", {"instance": "expired"}), 30, "it is listed",
                         self.node.tail)
        self.assertGreater(kept["seconds_left"], 80_000)
        uuid = self.client.wait(self.client.call("POST", "/instances/expired/undo")["uuid"], "created")["uuid"]
        self.assert_marked(f"{STORAGE}/instances/{uuid}/disk0.qcow2", "expired", "expired")
        wait_for(lambda: not self.node.set_aside(), 30, "the entry for the undo has moved as well", self.node.tail)


class StoredByE84c7aec(StoredByAnyRelease, unittest.TestCase):
    hosts = HOSTS

    @classmethod
    def unpack(cls) -> None:
        for node, name in (*((node, node.name) for node in cls.nodes), (cls.node, pathlib.Path(SAVED).name)):
            subprocess.run(["tar", "-C", node.storage.parent, "-xf", RELEASED / "e84c7aec.tar.xz", name], check=True)

    def settled(self, ref: str) -> dict:
        instance = self.client.call("GET", f"/instances/{ref}?wait=100")
        self.assertEqual("created", instance["state"], instance)
        return instance

    def assert_disk(self, ref: str, mark: str, rest: str = "") -> None:
        instance = self.settled(ref)
        node, = (one for one in self.nodes if one.name == instance["node"])
        self.assert_marked(f"/srv/{node.name}/instances/{instance['uuid']}/disk0.qcow2", mark, rest or mark, node.host)

    def test_the_deleted_instance_returns_with_its_disks_and_without_the_port_that_was_closed(self) -> None:
        for source in ("--undo", "open"):
            done = self.run_sf("--async", "block", "instance", "restore", "deleted", source, "--yes")
            self.assertEqual(0, done.returncode, done.stderr)  # It warns that another instance has its address by now.
            self.assert_disk("deleted", "deleted")
            instance = self.client.show("deleted")
            self.assertEqual(([{"port": 22, "to": 22, "from": [OFFICE]}], 5),
                             (instance["interfaces"][0]["published"], instance["snapshots"]["keep"]))
            self.client.delete(instance["uuid"])

    def test_each_former_uuid_finds_the_resized_and_renamed_instance(self) -> None:
        uuids = json.loads((self.node.storage / "uuids.json").read_text())
        self.assertEqual(4, len(set(uuids)))
        for ref in (*uuids, f"current:{uuids[0]}"):
            instance = self.client.show(ref)
            self.assertEqual(("renamed", 2, 128, 2),
                             (instance["name"], instance["cpus"], instance["memory"], len(instance["disks"])))
        self.client.insist("POST", "/instances/renamed/poweron")
        self.assert_disk("renamed", "resized")

    def test_the_moved_instance_has_its_disks_and_those_that_the_move_has_left(self) -> None:
        self.assertEqual(self.nodes[1].name, self.client.show("moved")["node"])
        self.assert_disk("moved", "moved", "left")
        left, = self.client.call("GET", "/kept-disks", {"instance": "moved"})
        self.assertRegex(left["name"], "^moved-")
        self.client.call("POST", f"/kept-disks/{left['uuid']}/clone", {"name": "copy"})
        self.assert_disk("copy", "left")

    def test_a_committed_move_and_a_resize_that_was_under_way_lose_nothing(self) -> None:
        self.assertEqual(self.nodes[1].name, self.settled("committed")["node"])
        for name in ("committed", "pending"):
            self.assert_disk(name, name)

    def test_the_backup_directory_has_a_difference_with_its_base(self) -> None:
        listed = self.node.tool("backup", "--list", SAVED).stdout
        rows = re.search(r"(?m)^.* snapshot +db/second .*\n(.* base .*\n)+", listed)[0].splitlines()
        self.assertEqual(2, len(rows), listed)
        with tempfile.TemporaryDirectory(dir=self.node.storage.parent) as folder:
            inside = f"/srv/{pathlib.Path(folder).name}"
            names = ["thin.qcow2", *(re.search(r" base +(\S+)", row)[1] for row in rows[1:])]
            for name, row in zip(names, rows):
                self.node.bed.run("h3", "cp", row.split()[-1], f"{inside}/{name}")
            self.assert_marked(f"{inside}/thin.qcow2", "second", "full")
