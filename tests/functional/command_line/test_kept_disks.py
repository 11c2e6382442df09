# SPDX-License-Identifier: Apache-2.0
"""sf takes back a deletion or a replacement. The node has libvirt's test driver, and the tests write the disks."""

import json
import random
import re
import uuid

from model import marks
from support.client import SSH_KEY
from support.cluster import wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfCommands
from support.three_nodes import ThreeNodes

DB = {"name": "db", "cpus": 1, "memory": 64, "disk": [{"size": 1}]}
LAB = {"name": "lab", "instances": [DB]}


class KeptDisks(SfCommands, ThreeNodes):
    prefix, port, hosts = "keptsf", 25710, ("h1",)
    options = {"LIBVIRT_URI": "test:///default"}

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.node, = self.nodes
        self.admin, self.client = self.node.client(), self.node.client(f"t-{uuid.uuid4().hex[:6]}", "secret")
        name = self.client.namespace
        self.admin.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "secret"})
        self.admin.call("PUT", f"/auth/namespaces/{name}/limits", {"disk": None})
        self.addCleanup(self.run_sf, "namespace", "clean", "--confirm")

    def create(self, **fields) -> bytes:
        self.client.wait(self.client.create("db", **fields)["uuid"], "created")
        return self.write()

    def write(self) -> bytes:
        marks.write_mark(self.node, self.client.show("db")["uuid"], mark := marks.new_mark(random))
        return mark

    def read(self, name: str = "db") -> bytes | None:
        return marks.mark_on_disk(self.node, self.client.show(name)["uuid"])

    def kept(self) -> list[str]:
        return [one["name"] for one in json.loads(self.sf("--json", "instance", "snapshots", "db", "--kept"))]

    def apply(self, lab: dict, *words: str) -> str:
        return self.sf("apply", "-", *words, stdin=json.dumps(lab))

    def test_a_deletion_says_how_to_go_back(self) -> None:
        mark = self.create()
        status, shown = self.typed("instance", "delete", "db")
        self.assertEqual(0, status, shown)
        command = re.search(r"to go back: sf (.*)\r", shown)[1].split()
        self.assertEqual(["instance", "restore", "db", "--undo"], command)
        self.assertIn("sf instance restore db --undo", self.fails(NOT_FOUND, "instance", "restore", "db"))
        self.assertIn("sf instance snapshots db --kept", self.typed("instance", "snapshots", "db")[1])
        status, shown = self.typed(*command)
        self.assertEqual((0, False, mark, []), (status, "Continue?" in shown, self.read(), self.kept()), shown)

        self.assertNotIn("--undo", self.typed("instance", "delete", "db", "--purge")[1])
        self.assertEqual([], self.kept())
        self.fails(NOT_FOUND, *command)

    def test_disks_are_found_if_release_0_7_0_has_written_the_rows_of_their_instances(self) -> None:
        mark = self.create()
        self.sf("instance", "rebuild", "db")
        self.client.wait(self.client.create("other")["uuid"], "created")
        self.bed.sql(self.database, "UPDATE instances SET lineage = ''; DELETE FROM schema_steps WHERE step >= 73")
        self.nodes[0].tool("migrate").check_returncode()
        kept, = self.client.call("GET", "/kept-disks?instance=db")
        self.assertEqual(self.client.show("db")["uuid"], kept["current_instance_uuid"])
        self.assertEqual([], self.client.call("GET", "/kept-disks?instance=other"))
        self.sf("instance", "restore", "db", "--undo")
        self.assertEqual(mark, self.read())

    def test_each_replaced_disk_can_be_restored_cloned_or_erased_by_its_name(self) -> None:
        written = [self.create()]
        for _ in range(3):
            self.sf("instance", "rebuild", "db")
            written.append(self.write())
        first, second, third = self.kept()
        self.assertRegex(first, r"\Areplaced-\d{8}-\d{6}\Z")
        self.assertNotIn("replaced", self.sf("instance", "snapshots", "db"))
        self.assertIn("3 sets of deleted or replaced disks are kept", self.typed("instance", "snapshots", "db")[1])
        self.assertEqual([first, second, third], self.sf("complete", "--", "instance", "restore", "db", "rep").split())

        self.sf("instance", "create", "copy", "--snapshot", f"db/{second}", "-I", SSH_KEY)
        self.assertEqual((written[1], written[3]), (self.read("copy"), self.read()))
        self.sf("instance", "delete-snapshot", "db", second)
        self.assertIn(f"are {first}, {third}", self.fails(NOT_FOUND, "instance", "restore", "db", second))
        self.fails(USAGE, "instance", "restore", "db", first, "--disk-size", "2G")

        status, shown = self.typed("instance", "restore", "db", first, keys="n\n")
        self.assertEqual((REFUSED, written[3]), (status, self.read()))
        self.assertIn("--undo can restore the current disks", shown)
        self.sf("instance", "restore", "db", first)
        self.assertEqual(written[0], self.read())
        self.sf("instance", "restore", "db", "--undo")
        self.assertEqual(written[3], self.read())

        self.assertIn("erases only the current disks; 2 sets", self.typed("instance", "delete", "db", "--purge")[1])
        status, shown = self.typed("instance", "restore", "db", "--undo", keys="n\n")
        self.assertEqual(REFUSED, status, shown)
        self.assertIn(f"will revert to the disks {self.kept()[-1]}, from", shown)
        self.warns("so it gets the older disks replaced-", "instance", "restore", "db", "--undo")
        self.assertEqual(written[0], self.read())

    def test_a_deleted_instance_returns_beside_a_new_one_of_its_name(self) -> None:
        old = self.create()
        self.sf("instance", "delete", "db")
        new = self.create()
        self.assertIn("add --as NAME", self.fails(REFUSED, "instance", "restore", "db", "--undo"))
        self.sf("instance", "restore", "db", *self.kept(), "--as", "old")
        self.assertEqual((old, new), (self.read("old"), self.read()))

    def test_an_administrator_learns_whose_they_are(self) -> None:
        self.create()
        self.sf("instance", "delete", "db")
        self.assertIn(self.client.namespace, self.sf("instance", "snapshots", "db", "--kept", client=self.admin))
        self.assertIn(f"did you mean {self.client.namespace}/db?",
                      self.fails(NOT_FOUND, "instance", "restore", "db", *self.kept(), client=self.admin))

    def test_without_space_for_both_only_purge_replaces(self) -> None:
        large = [{"size": self.admin.call("GET", f"/nodes/{self.node.name}")["limit"]["disk_gb"] * 2 // 3}]
        self.apply({**LAB, "instances": [{**DB, "disk": large}]})
        self.client.call("POST", "/instances/db/poweroff")
        changed = json.dumps({**LAB, "instances": [{**DB, "disk": large, "side_channels": ["other"]}]})
        for words in (("instance", "rebuild", "db"), ("apply", "-")):
            mark = self.write()
            self.assertIn("--purge", self.fails(REFUSED, *words, "--yes", stdin=changed))
            self.assertEqual(mark, self.read())
            done = self.run_sf(*words, "--yes", "--purge", stdin=changed)
            self.assertEqual((0, None, []), (done.returncode, self.read(), self.kept()), done.stderr)
        self.assertIn("this cannot be undone", done.stdout)

    def test_purge_keeps_nothing_of_a_restore_or_a_lab(self) -> None:
        self.apply(LAB)
        self.client.call("POST", "/instances/db/poweroff")
        self.client.take_named_snapshot("db", "before")
        self.assertIn("This cannot be undone", self.typed("instance", "restore", "db", "--purge", keys="y\n")[1])
        self.apply(LAB, "--delete", "--yes", "--purge")
        self.assertEqual([], self.kept())

    def test_apply_brings_back_no_empty_instance_unless_its_whole_lab_was_deleted(self) -> None:
        self.apply(LAB)
        mark = self.write()
        self.sf("instance", "delete", "db")
        done = self.run_sf("apply", "-", stdin=json.dumps(LAB))
        self.assertEqual((REFUSED, []), (done.returncode, self.client.call("GET", "/instances")))
        command = re.search(r"creates db with empty disks.* first run sf (.*)\.$", done.stderr)[1].split()
        self.warns("belongs to the lab file lab again", *command)
        self.assertEqual(("nothing to change\n", mark), (self.apply(LAB), self.read()))

        self.assertIn("to go back within 1d: sf instance restore db --undo", self.apply(LAB, "--delete", "--yes"))
        self.apply(LAB)
        self.assertIsNone(self.read())
        self.sf("instance", "delete", "db")
        self.assertIn("creates db with empty disks", self.run_sf("apply", "-", stdin=json.dumps(LAB)).stderr)
        self.warns("belongs to the lab file lab again", "instance", "restore", "db", self.kept()[0])
        self.assertEqual(mark, self.read())

    def test_a_namespace_says_that_it_takes_its_kept_disks_along(self) -> None:
        self.create()
        self.sf("instance", "delete", "db")
        files = self.node.storage / "kept" / self.client.call("GET", "/kept-disks")[0]["uuid"]
        self.assertTrue(files.exists())
        status, shown = self.typed("namespace", "delete", self.client.namespace, keys="n\n", client=self.admin)
        self.assertEqual(REFUSED, status)
        self.assertIn(f"the kept disks db/{self.kept()[0]}", shown)
        self.assertIn("kept disks", self.run_sf("namespace", "clean").stderr)
        self.sf("namespace", "clean", "--confirm")
        self.assertEqual([], self.kept())
        wait_for(lambda: not files.exists(), 30, "the node erases them")
