# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of the manual as they are printed there, except for the URL of the image.
test_manual_sessions.py runs the examples that show output."""

import json
import os
import pathlib
import re
import subprocess
import tempfile

from support.case import NodeTest, guest
from support.cluster import SF, SUPPORT, gate
from support.manual import examples

pytestmark = gate
IMAGE = "http://example.com/debian.qcow2"
STAND_IN = SUPPORT / "sf_client_stand_in.py"


class Manual(NodeTest):
    def run_shell(self, script, client):
        """Runs a script of the manual in an empty folder, with the settings of `client`. Returns its output."""
        url = self.images.offer(self.path("debian.qcow2"), guest("tiny"))
        with tempfile.TemporaryDirectory() as folder:
            (pathlib.Path(folder) / "sf-client").symlink_to(STAND_IN)
            done = subprocess.run(
                ["bash", "-eo", "pipefail", "-c", script.replace(IMAGE, url)], cwd=folder,
                env={"PATH": f"{folder}:{SF.parent}:{os.environ['PATH']}",
                     "PYTHONPATH": SUPPORT.parent, "HOME": folder, "SHAKENFIST_API_URL": self.node.url,
                     "SHAKENFIST_NAMESPACE": client.namespace, "SHAKENFIST_KEY": client.key},
                stdin=subprocess.DEVNULL, text=True, capture_output=True, timeout=960)
        self.assertEqual(0, done.returncode, f"{done.stdout}{done.stderr}\n{self.node.tail()}")
        return done.stdout

    def test_a_first_instance_with_curl(self):
        settings, *script = "".join(examples("A first instance with curl")).splitlines(True)
        self.assertEqual(". build/quickstart/env\n", settings)
        shown = self.run_shell("".join(script), self.admin)
        made, executed, deleted = json.loads("[" + re.sub(r"\}\s*\{", "},{", shown) + "]")
        self.assertEqual(("created", "on"), (made["state"], made["power_state"]))
        self.assertEqual("Linux\n", executed["results"]["0"]["stdout"])
        self.assertEqual("deleted", deleted["state"])

    def test_an_imitated_sf_client(self):
        shown = self.run_shell("".join(examples("sf-client")), self.client)
        for expected in (",web1,", "10.0.0.20", "instance created", f"sf://label/{self.client.namespace}/golden"):
            self.assertIn(expected, shown)
        self.assertEqual([], self.client.call("GET", "/instances"))

    def test_imitated_ansible_verbs(self):
        client = self.new_namespace()
        shown = self.run_shell("".join(examples("Its modules for Ansible")), client)
        self.assertEqual(["true", "true", "false", "true"],
                         re.findall(r'"changed": (\w+)', shown))
        self.assertEqual([], client.call("GET", "/instances"))
        client.call("DELETE", "/networks/front")
