# SPDX-License-Identifier: Apache-2.0
"""Tests the sf of a release with today's node, and today's sf with the node of that release. SF_RELEASED names a folder
into which the package of 11c2b25 or a later release was unpacked; the stage `upgrade` sets it."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from support import disk_images
from support.cluster import SF, SYSTEM_KEY, cluster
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
            self.assertEqual((1, True), (status, "has an older release" in said), said)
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
