# SPDX-License-Identifier: Apache-2.0
"""What people type every day works, or the answer says what to type instead."""

import contextlib
import json

from support.case import user_data
from support.client import SSH_KEY
from support.cluster import ci, gate, wait_for
from support.run_case import RunTest
from support.sf_program import NOT_FOUND, REFUSED, USAGE
from support.ssh_agent import make_key

pytestmark = gate


class DailyWords(RunTest):
    def setUp(self) -> None:
        super().setUp()
        self.client = self.new_namespace()
        self.enterContext(contextlib.chdir(self.here))

    def apply(self, *flags: str, **fields: object) -> str:
        lab = {"name": "lab", "instances": [{"name": "db", "image": self.empty, "memory": 128, **fields}]}
        done = self.run_sf("apply", "-", *flags, stdin=json.dumps(lab))
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout + done.stderr

    def test_user_data_that_can_never_work_is_refused_unless_it_is_stored_already(self) -> None:
        bad, good = (user_data(f"#cloud-config\npackages:\n{indent}- vim\n") for indent in "\t ")
        for noun, *more in (("instance",), ("group", "--keep", "1")):
            create = (noun, "create", "broken", self.empty, "--memory", "128", *more)
            self.assertIn("line 3, column 1: a tab", self.fails(REFUSED, *create, "-U", bad, "-I", SSH_KEY))
            for flag in (("-U", good), ("-I", SSH_KEY)):
                self.assertIn("configdrive is none", self.fails(REFUSED, *create, *flag, "--configdrive", "none"))
            self.sf(*create, "-U", good, "-I", SSH_KEY)
            self.addCleanup(self.sf, noun, "delete", "broken")
        self.assertIn("a tab", self.fails(REFUSED, "group", "set", "broken", "-U", bad))
        whole = {"name": "broken", "image": self.empty, "memory": 128, "user_data": bad, "replace": True}
        self.assertEqual("user_data", self.client.request("PUT", "/instances/broken", whole).json.get("field"))

        for table, column in (("instances", "spec"), ("instance_groups", "wanted")):
            self.bed.sql(self.node.database, f"UPDATE {table} SET {column} = REPLACE({column}, '{good}', '{bad}'),"
                                             f" version = version + 1 WHERE namespace = '{self.client.namespace}'")
        wait_for(lambda: self.client.show("broken")["user_data"] == bad, 15, "the node has the stored user data")
        self.client.wait(self.client.call("POST", "/instances/broken/rebuild")["uuid"], "created")
        self.client.call("PUT", "/instances/broken", {**whole, "memory": 192})
        self.sf("group", "set", "broken", "--memory", "192")
        self.assertEqual(bad, self.client.show("broken-1")["user_data"])

    def test_a_path_in_place_of_user_data_is_refused(self) -> None:
        lab = {"name": "lab", "instances": [{"name": "db", "image": self.empty, "user_data": "./db.yaml"}]}
        done = self.run_sf("apply", "-", stdin=json.dumps(lab))
        self.assertEqual(USAGE, done.returncode, done)
        self.assertIn("user_data cannot name the file './db.yaml'", done.stderr)

    @ci
    def test_a_plan_that_loses_a_disk_names_the_way_that_keeps_it(self) -> None:
        self.apply(ssh_key=SSH_KEY)
        self.assertRegex(self.apply("--dry-run", ssh_key=SSH_KEY, memory=256), "restart instance db")
        second = make_key(self.here / "second")
        self.assertIn("sf instance add-key db", self.apply("--dry-run", ssh_key=f"{SSH_KEY}\n{second}"))
        self.assertNotIn("keep the data", self.apply("--dry-run", ssh_key=SSH_KEY, memory=256, uefi=True))

    def test_names_stand_for_addresses_and_uuids(self) -> None:
        self.warns("created SSH key", "instance", "create", "box", self.empty, "--memory", "128")
        address = self.client.show("box")["interfaces"][0]["ipv4"]
        self.assertIn(address, self.sf("network", "ping", "default", "box"))
        shown = self.typed("network", "addresses", "default")[1]
        self.assertRegex(shown, rf"{address} +instance +instance box")
        self.assertNotRegex(shown, "[0-9a-f]{8}-")

    def test_cp_takes_an_instance_with_its_namespace_unless_that_is_a_file(self) -> None:
        place = f"{self.client.namespace}/absent:passwd"
        self.assertIn("absent not found", self.fails(NOT_FOUND, "cp", place, "."))
        (self.here / place).parent.mkdir()
        self.assertIn("instance other not found", self.fails(NOT_FOUND, "cp", "other:passwd", place))
        (self.here / place).touch()
        self.assertIn("must be an instance", self.fails(USAGE, "cp", place, "."))

    def test_mistakes_are_explained(self) -> None:
        (self.here / "disk.qcow2").touch()
        for status, words, expected in (
                (REFUSED, "instance create x 1 128 -d disk.qcow2", "write ./disk.qcow2"),
                (USAGE, "help firewall", "unknown topic 'firewall'"),
                (USAGE, "instance list --tag a --tag b", "--tag can be given only once"),
                (REFUSED, "namespace clean", "all groups, instances, kept disks, networks, images and snapshots")):
            self.assertIn(expected, self.fails(status, *words.split()))
