# SPDX-License-Identifier: Apache-2.0
"""Tests the sf of a release with today's node, and today's sf with the node of that release. SF_RELEASED names a folder
into which the package of 11c2b25 or a later release was unpacked; the stage `upgrade` sets it."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from support import disk_images, farm
from support.cluster import SF, SYSTEM_KEY, cluster
from support.sf_program import NOT_FOUND, REFUSED, SfCommands
from support.three_nodes import ThreeNodes

RELEASED = pathlib.Path(os.environ.get("SF_RELEASED", "")) / "usr/bin"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [{"network_uuid": "front"}]}


@unittest.skipUnless("SF_RELEASED" in os.environ, "a slow variant: tests/run --only upgrade")
class ReleasedPrograms(ThreeNodes):
    prefix, port = "programs", 18400
    hosts = ("h1",)
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": "16"}

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = RELEASED / "sf-node"
        return node

    def run_sf(self, program, *words, lab=None):
        environment = {"PATH": os.environ["PATH"], "HOME": self.home, "SHAKENFIST_API_URL": self.nodes[0].url,
                       "SHAKENFIST_NAMESPACE": "system", "SHAKENFIST_KEY": SYSTEM_KEY}
        done = subprocess.run([program, *words], input=json.dumps(lab), env=environment, text=True,
                              capture_output=True, timeout=300, check=False)
        return done.returncode, done.stdout + done.stderr

    def succeed(self, *words, **options):
        status, said = self.run_sf(*words, **options)
        self.assertEqual(0, status, said)
        return said

    def test_a_lab_outlives_the_upgrade(self):
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        node, = self.nodes
        old_sf = RELEASED / "sf"
        is_early = "11c2b25" in self.succeed(old_sf, "--version")
        image = cluster().images.offer("/programs/image", disk_images.qcow2())
        lab = {"name": "lab",
               "networks": [{"name": "front", "netblock": "10.8.0.0/24", "dns": [{"name": "db", "value": "10.8.0.9"}]}],
               "instances": [{**BLANK, "name": "one", "ports": [{"port": 22}], "user_data": "#!/bin/sh\n"},
                             {**BLANK, "name": "two", "disk": [{"base": image}], "delete_after": "2h"}],
               "groups": [{"name": "web", "instance": BLANK, "ports": [{"port": 80, "to": 8080}]}]}
        self.succeed(old_sf, "apply", "-", lab=lab)

        self.succeed(SF, "instance", "create", "box", image)
        self.succeed(SF, "instance", "rebuild", "box")
        self.assertIn("default", self.succeed(SF, "network", "list"))
        self.assertIn("front", self.succeed(SF, "export"))
        status, said = self.run_sf(SF, "apply", "-", lab=lab)
        if is_early:
            self.assertEqual((1, True), (status, "runs an older release" in said), said)
        else:
            self.assertEqual((0, "nothing to change\n"), (status, said))

        node.stop()
        node.program = "node/sf-node"
        node.start()
        for program in (old_sf, SF):
            self.assertEqual("nothing to change\n", self.succeed(program, "apply", "-", "--dry-run", lab=lab))
        lab["instances"].append({"name": "short", "image": image})
        status, said = self.run_sf(old_sf, "apply", "-", lab=lab)
        if is_early:
            self.assertEqual((2, True), (status, "the field image is unknown" in said), said)
            self.assertEqual("create instance short\n", self.succeed(SF, "apply", "-", "--dry-run", lab=lab))
        else:
            self.assertEqual(0, status, said)
            for program in (old_sf, SF):
                self.assertEqual("nothing to change\n", self.succeed(program, "apply", "-", "--dry-run", lab=lab))


@unittest.skipUnless("SF_RELEASED" in os.environ, "a slow variant: tests/run --only upgrade")
class ReleasedAgentOperations(SfCommands, ThreeNodes):
    prefix, port = "operations", 18410
    hosts = ("h1",)
    options = farm.OPTIONS

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = RELEASED / "sf-node"
        return node

    def restart_as(self, program):
        self.node.stop()
        self.node.program = program
        self.node.start()

    def test_files_pass_and_nothing_new_is_ignored_also_after_a_downgrade(self):
        self.node, = self.nodes
        if " 0.4." not in self.node.tool("--version").stdout:
            self.skipTest("new work is tested beside 0.4 only")
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        tenant = farm.Tenant(self.nodes, cluster().images, directory)
        self.client, box = tenant.client, tenant.create()
        tenant.agents.start(self.node, box)
        (directory / "source").write_text("private")
        (directory / "source").chmod(0o600)
        self.sf("instance", "upload", box, directory / "source", directory / "inside")
        self.sf("instance", "download", box, directory / "inside", directory / "back")
        self.assertEqual(("private", 0o100600), ((directory / "back").read_text(), (directory / "back").stat().st_mode))
        command = f"touch {directory}/ran"
        self.assertIn("older release", self.fails(REFUSED, "instance", "execute", "--timeout", "5s", box, command))

        # Without its agent, the instance stays ready, and operations wait.
        self.restart_as("node/sf-node")
        waiting = self.client.call("POST", f"/instances/{box}/agent/run", {"command_line": command})
        self.restart_as(RELEASED / "sf-node")
        (self.node.folder(box) / "sf-agent.sock").unlink()
        tenant.agents.start(self.node, box)
        ended = self.client.call("GET", f"/agentoperations/{waiting['uuid']}?wait=100")
        self.assertIn("needs a newer node", ended["error_message"])
        self.assertFalse((directory / "ran").exists())


@unittest.skipUnless("SF_RELEASED" in os.environ, "a slow variant: tests/run --only upgrade")
class ReleasedRestrictions(SfCommands, ThreeNodes):
    prefix, port = "restrictions", 18420
    hosts = ("h1", "h2")
    options = ReleasedPrograms.options
    OFFICE = "203.0.113.0/24"

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = RELEASED / "sf-node"
        return node

    def restart_as(self, node, program):
        node.stop()
        node.program = program
        node.start()

    def old_sf(self, *words, stdin=""):
        return subprocess.check_output([RELEASED / "sf", *words], env=self.environment(), input=stdin, text=True,
                                       timeout=300)

    def test_an_older_node_refuses_them_and_an_older_export_lifts_none(self):
        self.node, other = self.nodes
        self.client = self.node.client()
        if "/instances/{ref}/restricted-ports" in (paths := self.client.call("GET", "/openapi.json")["paths"]):
            self.skipTest("this release knows them")
        if "/dry-run" not in paths or "/instances/{ref}/public-ports" not in paths:
            self.skipTest("this release is too old for the lab file")
        self.old_sf("apply", "-", stdin=json.dumps({
            "name": "lab", "networks": [{"name": "front", "netblock": "10.8.0.0/24", "reach": ["internet"]}],
            "instances": [{**BLANK, "name": "box", "ports": [80]}],
            "groups": [{"name": "web", "keep": 0, "instance": BLANK}]}))
        commands = ("network create jobs --isolated", "network create out --reach internet",
                    f"instance publish box 443 --from {self.OFFICE}", f"group publish web 8443 --from {self.OFFICE}",
                    f"instance float box --from {self.OFFICE}",
                    f"instance create two 1 128 -d 1 -N network_uuid=front,float=true,from={self.OFFICE}")
        before = self.old_sf("export")
        for node in self.nodes:
            for command in (*commands, "namespace reach system internet"):
                self.assertIn("older release", self.fails(REFUSED, *command.split()), command)
            self.assertEqual(before.replace("internet", "internet.", node is other), self.old_sf("export"))
            self.restart_as(node, "node/sf-node")

        self.assertEqual(["internet."], self.client.call("GET", "/networks/front")["reach"], "it is still a name")
        for command in commands:
            self.sf(*command.split())
        self.sf("apply", "-", "--adopt", stdin=self.sf("export"))
        older_export = self.old_sf("export")
        self.assertEqual((4, 0), (self.sf("export").count(self.OFFICE), older_export.count(self.OFFICE)))
        for program in (self.old_sf, self.sf):
            self.assertEqual("nothing to change\n", program("apply", "-", stdin=older_export))

        self.restart_as(self.node, RELEASED / "sf-node")
        self.assertEqual([80], [one["port"] for one in self.client.call("GET", "/instances/box/ports")],
                         "after a downgrade, a restricted port is closed")


@unittest.skipUnless("SF_RELEASED" in os.environ, "a slow variant: tests/run --only upgrade")
class ReleasedStopTimes(SfCommands, ThreeNodes):
    prefix, port = "stoptimes", 18430
    hosts = ("h1", "h2")
    options = ReleasedPrograms.options
    restart_as, old_sf = ReleasedRestrictions.restart_as, ReleasedRestrictions.old_sf

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.program = RELEASED / "sf-node"
        return node

    def test_stop_after_waits_for_all_nodes_and_tags_select_through_an_older_one(self):
        self.node, other = self.nodes
        if " 0.5." not in self.node.tool("--version").stdout:
            self.skipTest("new work is tested beside 0.5 only")
        self.client = self.node.client()
        for name in ("tagged", "plain"):
            self.sf("instance", "create", name, "1", "128", "--disk", "1", *["--tag", "x"] * (name == "tagged"))
        self.sf("instance", "rebuild", "plain", "--yes")
        self.restart_as(other, "node/sf-node")

        for tag in ("", "y"):
            self.fails(NOT_FOUND, "instance", "delete", "--yes", "--tag", tag)
        self.warns("Selected tagged\n", "instance", "poweroff", "--tag", "x")
        self.assertIn("older release", self.fails(REFUSED, "instance", "tag", "plain", "x"))
        for node in self.nodes:
            self.assertIn("older release", self.fails(REFUSED, "namespace", "stop-after", "system", "1h",
                                                      SHAKENFIST_API_URL=node.url))

        self.restart_as(self.node, "node/sf-node")
        tagged, plain = map(self.client.show, ("tagged", "plain"))
        self.assertEqual((True, None), (tagged["created_at"] > 0, tagged["created_by"]))
        self.assertIsNone(plain["created_at"], "the older rebuild has lost it")
        self.sf("namespace", "stop-after", "system", "1h")
        self.assertEqual(1, self.client.call("GET", "/auth/namespaces/system")["used"]["cpus"])
        self.old_sf("instance", "start", "tagged")
        self.assertIn("stop_at", self.client.show("tagged"))
