# SPDX-License-Identifier: Apache-2.0
"""The real programs of the previous release beside today's: the rules of docs/upgrades.md."""

import itertools
import json
import pathlib
import random
import subprocess

from model import marks
from support import disk_images
from support.cluster import PREVIOUS, ROOT, Node, cluster, slow, wait_for
from support.sf_program import REFUSED, SfCommands
from support.three_nodes import ThreeNodes

TODAY = "node/sf-node"
OFFICE = "203.0.113.0/24"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [{"network_uuid": "front"}]}
RESTRICTED = {"port": 22, "from": [OFFICE]}


class OldCluster(SfCommands, ThreeNodes):
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test+unix:///default", "CPU_OVERCOMMIT_RATIO": "16"}
    commit = PREVIOUS

    @staticmethod
    def programs_of(commit: str) -> pathlib.Path:
        unpacked = ROOT / "build" / commit / "unpacked"
        package = subprocess.check_output([ROOT / "tests/package/of", commit], text=True).strip()
        subprocess.check_call(["dpkg-deb", "-x", package, unpacked])
        return unpacked / "usr/bin"

    @classmethod
    def setUpClass(cls) -> None:
        cls.programs = cls.programs_of(cls.commit)
        super().setUpClass()

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        node = super().make(host, name)
        node.program = cls.programs / "sf-node"
        return node

    def restart_as(self, node: Node, program: str | pathlib.Path) -> None:
        node.stop()
        node.program = program
        node.start()
        self.wait_well()

    def old_sf(self, *words: str, stdin: str = "") -> str:
        return subprocess.check_output([self.programs / "sf", *words], env=self.environment(), input=stdin, text=True,
                                       timeout=300)


@slow
class PreviousRelease(OldCluster):
    prefix, port = "previous", 18400

    def sources(self, node: Node) -> dict[int, list[str]]:
        client = node.client()
        ports = client.call("GET", "/instances/box/ports") + client.call("GET", "/groups/web")["published"]
        return {one["port"]: one.get("from") or [] for one in ports}

    def expect_sources(self, expected: dict[int, list[str]]) -> None:
        for node in self.nodes:
            wait_for(lambda node=node: self.sources(node) == expected, 10, f"{node.name} shows {expected}",
                     lambda node=node: str(self.sources(node)))

    def test_an_upgrade_and_both_ways_back(self) -> None:
        self.node, other = self.nodes
        self.client = self.node.client()
        old_node = self.programs / "sf-node"
        image = cluster().images.offer("/previous/image", disk_images.qcow2())
        lab = json.dumps({
            "name": "lab", "networks": [{"name": "front", "netblock": "10.8.0.0/24"}],
            "instances": [{**BLANK, "name": "box", "disk": [{"base": image}], "ports": [80, RESTRICTED],
                           "network": [{"network_uuid": "front", "float": True, "open_ports": [443],
                                        "from": [OFFICE]}]}],
            "groups": [{"name": "web", "instance": BLANK, "ports": [{**RESTRICTED, "port": 2222}]}]})
        self.old_sf("apply", "-", stdin=lab)
        self.assertEqual(0, self.node.tool("backup", "/srv/previous.backup").returncode)
        sources = {80: [], 22: [OFFICE], 2222: [OFFICE]}

        self.assertIn("box", self.sf("instance", "list"))
        self.assertIn("get the cluster's own sf", self.fails(REFUSED, "instance", "delete", "box"))

        self.restart_as(other, TODAY)
        self.expect_sources(sources)
        both = {"SHAKENFIST_API_URL": f"{self.node.url},{other.url}"}
        self.assertEqual("nothing to change\n", self.sf("apply", "-", stdin=lab, **both))
        self.sf("instance", "publish", "box", "443", "--from", OFFICE, **both)
        self.sf("group", "publish", "web", "8443", "--from", OFFICE, **both)
        self.old_sf("instance", "publish", "box", "444", "--from", OFFICE)
        self.sf("instance", "unpublish", "box", "22", **both)
        sources = {80: [], **dict.fromkeys((443, 444, 2222, 8443), [OFFICE])}
        self.expect_sources(sources)

        self.restart_as(other, old_node)
        self.expect_sources(sources)

        for node in self.nodes:
            self.restart_as(node, TODAY)
        self.old_sf("apply", "-", stdin=lab)
        self.assertEqual("nothing to change\n", self.sf("apply", "-", stdin=lab))
        self.expect_sources({80: [], 22: [OFFICE], 2222: [OFFICE]})

        # CheckAllUpgraded() writes this row.
        self.bed.sql(self.database, "INSERT IGNORE INTO schema_version VALUES (28, 0)")
        for node in self.nodes:
            node.stop()
            node.program = old_node
        other.start(wait=False)
        self.assertEqual(1, other.ended())
        self.assertIn("schema version 28 is too new", other.tail())
        done = self.node.tool("restore", "--replace", "/srv/previous.backup")
        self.assertEqual(0, done.returncode, done)
        for node in self.nodes:
            node.start()
        self.assertEqual("created", self.client.show("box")["state"])


@slow
class UndosDuringAnUpgrade(OldCluster):
    prefix, port = "undos", 18470

    def mark(self, name: str) -> bytes:
        box = self.client.wait(name, "created")
        self.client.call("POST", f"/instances/{name}/poweroff")
        mark = marks.new_mark(random)
        marks.write_mark(self.node_named(box["node"]), box["uuid"], mark)
        return mark

    def post(self, via: Node, name: str, verb: str) -> bytes | None:
        """Returns the mark of the successor."""
        uuid = via.client().call("POST", f"/instances/{name}/{verb}")["uuid"]
        return marks.mark_on_disk(self.node_named(self.client.wait(uuid, "created")["node"]), uuid)

    def test_none_is_lost_whichever_release_has_the_disks_or_the_request(self) -> None:
        old, new = self.nodes
        self.client = old.client()
        before = {}
        for node in self.nodes:
            self.client.create(node.name, placed_on=node.name)
            before[node.name] = self.mark(node.name)
            self.post(old, node.name, "rebuild")
        self.restart_as(new, TODAY)

        for name, via in itertools.product(before, self.nodes):
            present = self.mark(name)
            self.assertEqual(before[name], self.post(via, name, "undo"), (name, via.name))
            before[name] = self.mark(name)
            self.assertEqual(present, self.post(via, name, "undo"), (name, via.name))
            before[name] = self.mark(name)
            self.post(via, name, "rebuild")

        self.restart_as(old, TODAY)
        for name, mark in before.items():
            self.assertEqual(mark, self.post(new, name, "undo"), name)
        listed = {one["uuid"] for one in self.client.call("GET", "/kept-disks")}
        wait_for(lambda: old.kept() | new.kept() == listed and not old.set_aside() and not new.set_aside(), 30,
                 "the nodes have exactly the listed disks", lambda: f"{listed} {old.kept()} {new.kept()}")


@slow
class CopiesOfLineages(OldCluster):
    """Release 0.7.0 kept the last ports and the schedule in snapshots, and 0.8.0 in both places."""

    prefix, port, commit, hosts = "copies", 18490, "9dfdefdf", ("h1",)
    options = {}

    def test_a_port_stays_closed_whichever_of_them_has_closed_it(self) -> None:
        self.node, = self.nodes
        self.client = self.node.client()
        names = ("by-070", "by-080", "by-both")

        def narrow_and_delete(name: str) -> None:
            self.client.call("DELETE", f"/instances/{name}/ports/80")
            self.client.call("PUT", f"/instances/{name}/snapshot-schedule", {"every": 86400, "keep": 5})
            self.client.wait(self.client.call("DELETE", f"/instances/{name}")["uuid"], "deleted")

        for name in (*names, "running"):
            self.client.call("POST", "/networks", {"name": name, "netblock": "10.8.0.0/24"})
            fields = {**BLANK, "network": [{"network_uuid": name}], "ports": [{"port": 80}, RESTRICTED]}
            made = self.client.create(name, **fields, snapshots={"every": 86400, "keep": 2})
            self.client.wait(made["uuid"], "created")
            self.client.take_named_snapshot(name, "first")
        narrow_and_delete("by-070")
        self.restart_as(self.node, self.programs_of(PREVIOUS) / "sf-node")
        narrow_and_delete("by-080")
        self.client.delete(self.client.show("by-both")["uuid"])
        self.restart_as(self.node, self.programs / "sf-node")
        self.old_sf("--async", "block", "instance", "restore", "by-both", "first")
        narrow_and_delete("by-both")

        self.restart_as(self.node, TODAY)
        self.assertEqual(2, self.client.show("running")["snapshots"]["keep"])
        for name in names:
            self.warns("no agent flushed", "--async", "block", "instance", "restore", name, "first")
            instance = self.client.show(name)
            self.assertEqual(([{**RESTRICTED, "to": 22}], 5),
                             (instance["interfaces"][0]["published"], instance["snapshots"]["keep"]), name)


@slow
class WhatIsKept(OldCluster):
    """Release 0.6.0 had other defaults. It is upgraded with all daemons stopped."""

    prefix, port, commit = "kept", 18450, "b8dc2f5a"

    def add_versions(self, name: str) -> list[str]:
        def add(mark: str) -> str:
            upload = self.client.begin_upload(disk_images.raw(f"{name} {mark}".encode()))
            return self.client.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})["blob_uuid"]
        return [add("first"), add("second")]

    def test_pools_shared_versions_and_plain_http_stay(self) -> None:
        self.node, other = self.nodes
        self.client = self.node.client()
        member = {**BLANK, "network": [{"network_uuid": "default"}]}
        self.client.call("POST", "/groups", {"name": "pool", "keep": 1, "instance": member})
        self.client.call("POST", "/auth/namespaces", {"namespace": "team", "key_name": "k", "key": "secret"})
        shared, private = self.add_versions("shared"), self.add_versions("private")
        self.client.call("POST", "/artifacts/shared/share")

        for node in self.nodes:
            node.stop()
        self.node.program = TODAY
        self.node.start()
        other.start(wait=False)
        self.assertEqual(1, other.ended())
        self.assertIn("schema version 27 is too new", other.tail())
        self.restart_as(other, TODAY)

        self.client.call("POST", "/artifacts/private/share")
        team = self.node.client("team", "secret")
        self.assertEqual([200, 200, 404, 200],
                         [team.request("GET", f"/blobs/{one}").status for one in shared + private])
        wait_for(lambda: self.client.call("GET", "/groups/pool")["complete"], 60, "the group is complete")
        self.client.call("POST", "/groups/pool/take", {"name": "taken", "lease": True})
