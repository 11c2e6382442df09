# SPDX-License-Identifier: Apache-2.0
"""Disks and uploads whose rows a restore has taken away are set aside, and return with their rows."""

import json
import os
import subprocess

from support import disk_images
from support.cluster import cluster, slow, wait_for
from support.three_nodes import ThreeNodes


class LostFound(ThreeNodes):
    prefix, port = "found", 17100
    hosts = ("h3",)

    def setUp(self):
        super().setUp()
        self.node, = self.nodes
        self.client = self.node.client()
        self.image = cluster().images.offer("/found/base.raw", disk_images.raw(b"in the base"))
        self.addCleanup(self.node.tool, "lost-found", "delete", "--all")
        self.addCleanup(self.delete_all)

    def tool(self, *words):
        done = self.node.tool(*words)
        self.assertEqual(0, done.returncode, done)
        return done.stdout

    def restore(self, name, change=None, **variables):
        self.node.stop()
        wait_for(lambda: self.node.tool("restore", "--replace", name).returncode == 0, 10, "the backup is restored")
        if change:
            self.bed.sql(self.database, change)
        self.node.start(**variables)

    def used_instance(self, name, **fields):
        """Returns an instance that is off, with data on its disk."""
        uuid = self.client.create(name, self.image, **fields)["uuid"]
        self.client.wait(uuid, "created")
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        self.bed.run(self.node.host, "qemu-io", "-c", "write -P 0x5a 512k 4k",
                     f"/srv/{self.node.name}/instances/{uuid}/disk0.qcow2")
        return uuid

    def wait_entries(self, *names, seconds=30):
        def listed():
            return sorted(entry["name"] for entry in json.loads(self.tool("lost-found", "--json")))
        wait_for(lambda: listed() == sorted(names), seconds, f"lost-found has {names}",
                 lambda: f"{listed()}\n{self.node.tail()}")

    def exported(self, name):
        path = self.bed.disk(self.node.host) / "srv/exported"
        path.unlink(missing_ok=True)
        self.tool("lost-found", "export", name, "/srv/exported")
        return path

    def assert_whole(self, name):
        raw = self.node.storage / "exported.raw"
        subprocess.run(["qemu-img", "convert", "-f", "qcow2", self.exported(name), raw], check=True)
        expected = bytearray(disk_images.raw(b"in the base"))
        expected[512 << 10:516 << 10] = b"\x5a" * 4096
        self.assertTrue(expected == raw.read_bytes(), "the file has the base and the guest's data")

    def test_a_newer_instance_is_set_aside_and_returns_with_its_row(self):
        self.tool("backup", "/srv/before")
        uuid = self.used_instance("newer")
        self.client.call("POST", f"/instances/{uuid}/poweron")
        self.client.delete(self.used_instance("unwanted"))
        self.tool("backup", "/srv/after")
        self.restore("/srv/before")
        self.wait_entries("system/newer")
        self.assertIsNone(self.node.qemu(uuid))
        wait_for(lambda: self.node.figure("lost_found_entries") == 1, 15, "the metric counts it")
        self.node.wait_problem(r"in lost-found: 1 \(\d+ MB\)")
        self.assertIsNone(json.loads(self.tool("lost-found", "--json"))[0]["seconds_left"])
        self.assertIn("system/newer were set aside", self.client.history(self.node.name, "nodes"))
        for image in (self.node.storage / "images").glob("*.*"):
            image.unlink()
        self.assert_whole("system/newer")

        self.restore("/srv/after")
        self.wait_entries()
        wait_for(lambda: self.node.qemu(uuid), 30, "it runs again", self.node.tail)
        self.assertIn(b"\x5a" * 4096, (self.node.folder(uuid) / "disk0.qcow2").read_bytes())

    def test_a_restored_row_neither_overwrites_nor_expires_a_disk(self):
        rebuilt, expired = self.used_instance("rebuilt"), self.used_instance("expired", delete_after=3600)
        (self.node.folder(rebuilt) / "name.json").unlink(missing_ok=True)  # An older release wrote no such file.
        self.bed.sql(self.database, "UPDATE instances SET state = 'error', power_state = 'initial'"
                     f" WHERE uuid = '{rebuilt}'")
        self.tool("backup", "/srv/before")
        self.restore("/srv/before", f"UPDATE instances SET state = 'creating' WHERE uuid = '{rebuilt}';"
                     f"UPDATE instances SET delete_at = 1 WHERE uuid = '{expired}'")
        timely = self.client.create("timely", delete_after=3)["uuid"]
        self.client.wait(rebuilt, "created")
        for uuid in (expired, timely):
            self.client.wait(uuid, "deleted")
            wait_for(lambda uuid=uuid: not self.node.folder(uuid).exists(), 30, "its folder has gone")
        stays = {entry["id"]: entry["seconds_left"] is None for entry in json.loads(self.tool("lost-found", "--json"))}
        self.assertEqual({rebuilt: True, expired: True}, stays)
        self.assertEqual({timely}, self.node.kept() & {rebuilt, expired, timely})
        self.assert_whole(rebuilt[:8])
        self.assert_whole("system/expired")

    def make_desks(self):
        """Creates a group, and returns its only member."""
        self.client.call("POST", "/groups", {"name": "desks", "keep": 1, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"base": self.image}]}})
        self.addCleanup(self.client.call, "DELETE", "/groups/desks")
        wait_for(lambda: self.client.call("GET", "/groups/desks")["complete"], 60, "the group is complete")
        return self.client.show("desks-1")["uuid"]

    def test_a_restore_neither_returns_a_taken_instance_to_its_group_nor_ends_encryption(self):
        self.make_desks()
        self.bed.sql(self.database, "INSERT INTO cluster VALUES ('mesh_encryption', '0')")
        self.tool("backup", "/srv/before")
        taken = self.client.call("POST", "/groups/desks/take", {"name": "ada"})["uuid"]
        self.restore("/srv/before", SF_HOLD_AT="daemon:serve")  # The node answers before it begins its own work.
        self.assertEqual("ada", self.client.show(taken)["name"])
        self.assertNotIn(taken, str(self.client.call("GET", "/groups/desks")["members"]))
        wait_for(lambda: self.client.show(taken)["power_state"] == "on", 30, "it is shown as running")
        reported = f"SELECT 1 FROM instances WHERE uuid = '{taken}' AND power_state = 'on'"
        wait_for(lambda: self.bed.sql(self.database, reported), 30, "its node reports on it")
        self.assertNotIn(["mesh_encryption"], self.bed.sql(self.database, "SELECT name FROM cluster"))

    def test_a_node_that_stops_before_it_hears_of_a_take_still_knows_the_owner(self):
        member = self.make_desks()
        self.tool("backup", "/srv/before")
        # This imitates a take on another node, whose hint has not arrived.
        self.bed.sql(self.database, "UPDATE instances SET name = 'ada', group_uuid = '', member_ready = FALSE,"
                     f" version = version + 1 WHERE uuid = '{member}'")
        self.restore("/srv/before")
        self.assertEqual("ada", self.client.show(member)["name"])

    def test_a_node_that_outlasts_a_restore_never_offers_a_taken_instance(self):
        member = self.make_desks()
        self.tool("backup", "/srv/before")
        self.client.call("POST", "/groups/desks/take", {"name": "ada"})
        wait_for(lambda: self.client.call("GET", "/groups/desks")["complete"], 60, "the place is filled again")
        self.bed.sql(self.database, f"DROP DATABASE {self.database}; CREATE DATABASE {self.database}")
        wait_for(lambda: self.node.figure("database_up") == 0, 30, "the node misses its database")
        self.node.freeze()  # A restore only begins while no node reaches the database.
        try:
            self.bed.sql(self.database, "KILL USER sf")
            wait_for(lambda: self.node.tool("restore", "/srv/before").returncode == 0, 10, "the backup is restored")
        finally:
            self.node.thaw()
        reported = f"SELECT name FROM instances WHERE uuid = '{member}' AND power_state = 'on'"
        rows = wait_for(lambda: self.bed.sql(self.database, reported), 30, "its node reports on it")
        self.assertEqual([["ada"]], rows)
        self.wait_entries("system/desks-1")  # The backup does not know the member that filled the place.

    def upload(self, name):
        upload = self.client.call("POST", "/upload")["uuid"]
        self.client.request("POST", f"/upload/{upload}", name.encode(), {"Content-Type": "application/octet-stream"})
        return self.client.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})

    @slow
    def test_newer_files_are_set_aside_and_deleted_ones_are_not(self):
        uuid = self.used_instance("source")
        self.client.call("DELETE", f"/artifacts/{self.upload('unwanted')['uuid']}")
        self.tool("backup", "/srv/before")
        newer = self.upload("newer")
        thin = self.client.call("POST", f"/instances/{uuid}/snapshot", {"thin": True})["vda"]
        wait_for(lambda: "snapshot taken" in self.client.history(uuid), 30, "the snapshot is there")
        self.tool("backup", "/srv/after")
        for file in (self.node.storage / "blobs").glob("?" * 64):
            os.utime(file, (1e9, 1e9))
        self.restore("/srv/before", "UPDATE artifacts SET updated_at = 1; UPDATE blobs SET last_used = 1")
        self.wait_entries(newer["source_url"], thin["source_url"], "", seconds=90)  # The base has no name.
        wait_for(lambda: not list((self.node.storage / "blobs").glob("?" * 64)), 10, "no other file is left")
        self.assertEqual(b"newer", self.exported(newer["source_url"]).read_bytes())
        self.assert_whole(thin["source_url"])
        self.restore("/srv/after")
        self.wait_entries()
        self.assertEqual(b"newer", self.client.request("GET", f"/blobs/{newer['blob_uuid']}/data").data)
