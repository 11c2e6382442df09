# SPDX-License-Identifier: Apache-2.0
"""The example of sandboxes in docs/ci.md, with real guests."""

import json
import pathlib
import shutil
import subprocess
import tempfile

from support.case import guest
from support.cluster import BOOT, ROOT, Node, cluster, slow, wait_for
from support.manual import examples
from support.sf_program import SfTest


@slow
class Sandbox(SfTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = cluster().begin("h3", name="sandbox", port=21750, storage="/srv/sandbox",
                               FLOATING_NETWORK="192.168.175.0/24")
        cls.addClassCleanup(node.tool, "clear-host")
        cls.addClassCleanup(node.stop)
        return node

    def start(self, *words: str) -> subprocess.Popen:
        process = self.enterContext(subprocess.Popen(
            words, cwd=self.directory, env=self.environment(), text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        return process

    def start_script(self, script: str, seconds: int = 600) -> subprocess.Popen:
        (self.directory / "job.sh").write_text(script)
        return self.start("/usr/bin/python3", "-S", "sandbox.py", "pool", "job.sh", "--seconds", str(seconds))

    def output(self, process: subprocess.Popen, status: int = 0) -> str:
        printed = process.communicate(timeout=1200)[0]
        self.assertEqual(status, process.returncode, printed)
        self.assertEqual([], self.sandboxes())
        return printed

    def sandboxes(self) -> list[str]:
        return [one["uuid"] for one in self.client.call("GET", "/instances")
                if one["name"].startswith("sandbox-") and one["state"] != "delete-wait"]

    def test_scripts_run_isolated_and_their_vms_end(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(ROOT / "node/package/examples/sandbox.py", self.directory)
        pool, job, result = examples("A pool of sandboxes")
        self.addCleanup(self.client.request, "DELETE", "/groups/pool")
        pool = pool.replace("debian:13", self.offer("tiny", guest("tiny")) + " --memory 128")
        self.output(self.start("bash", "-ec", pool.replace("--keep 2", "--keep 1")))
        self.assertEqual(result.strip(), self.output(self.start("bash", "-ec", job)).strip())
        self.assertEqual([], [one for one in self.client.call("GET", "/artifacts") if one["artifact_type"] == "other"])

        printed, message = self.output(self.start_script("echo begun; sleep 900", 5), 1).splitlines()
        self.assertEqual({"return-code": 137, "stdout": "begun\n", "stderr": "", "timed_out": True},
                         json.loads(printed))
        self.assertEqual("sandbox: the time limit of 5 s is over", message)

        (pathlib.Path(self.bed.settings["BED_WWW_DIR"]) / "sandbox").write_text("outside\n")
        fetch = f"wget -qO- {self.bed.settings['BED_WWW_URL']}/sandbox"
        refused = json.loads(self.output(self.start_script(f"seq 5000; {fetch} #{'x' * 70_000}")))
        self.assertEqual((1, [str(n) for n in range(1, 5001)]), (refused["return-code"], refused["stdout"].split()))
        self.assertIn("refused", refused["stderr"])

        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/reach", {"reach": None})
        self.sf("network", "reach", "isolated", "all")
        process = self.start_script(f"for i in $(seq 300); do {fetch} >/dev/console && break; sleep 1; done; sleep 900")
        uuid, = wait_for(self.sandboxes, BOOT, "a VM is taken")
        self.client.call("DELETE", "/groups/pool")
        self.client.wait_console(uuid, "outside", 30)
        process.kill()
        self.client.wait(uuid, "deleted", 120)
