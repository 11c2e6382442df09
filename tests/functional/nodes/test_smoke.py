# SPDX-License-Identifier: Apache-2.0
"""sf-smoke passes on a healthy cluster, names the right check for a fault, and leaves nothing behind."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile

from support import disk_images, manual
from support.case import guest
from support.cluster import ROOT, SF, SYSTEM_KEY, Node, cluster, gate, slow, wait_for
from support.image_server import Held
from support.three_nodes import ThreeNodes

pytestmark = gate


class Run:
    """A finished run of sf-smoke."""

    def __init__(self, process: subprocess.Popen) -> None:
        self.output = process.communicate(timeout=1500)[0]
        self.status = process.returncode

    def checks(self, result: str) -> dict[str, str]:
        """Maps "CHECK NODE" to the detail and the next step, for the lines with this result."""
        lines = re.findall(rf"(?m)^(\w+) +(\S+) +{result} +\d+ s  (.*(?:\n    .*)*)", self.output)
        return {f"{check} {node}": detail for check, node, detail in lines}


class Smoke(ThreeNodes):
    prefix, port = "smoke", 19380

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.blank = cluster().images.offer("/smoke-blank.qcow2", disk_images.qcow2())

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        serving = self.node_named(self.holder(self.nodes[0])[0])
        self.serving, self.second, self.third = serving, *(node for node in self.nodes if node is not serving)
        self.admin = serving.client()
        self.wait_listed_as("created", *self.nodes)

    def tearDown(self) -> None:
        self.assertEqual([], self.namespaces())
        self.assertEqual([], list(self.directory.iterdir()))
        for node in self.nodes:
            wait_for(lambda: not node.leftovers() and not node.set_aside(), 30, "nothing is left", node.leftovers)

    def environment(self) -> dict[str, str]:
        return {"PATH": f"{SF.parent}:{os.environ['PATH']}", "HOME": str(self.directory), "TMPDIR": str(self.directory),
                "SHAKENFIST_API_URL": self.serving.url, "SHAKENFIST_NAMESPACE": "system", "SHAKENFIST_KEY": SYSTEM_KEY}

    def sf(self, *words: str) -> None:
        subprocess.run([SF, *words], env=self.environment(), check=True, timeout=120)

    def start(self, image: str, patience: int = 600) -> subprocess.Popen:
        process = subprocess.Popen([ROOT / "node/package/sf-smoke", image], text=True, start_new_session=True,
                                   env={**self.environment(), "PATIENCE": str(patience)}, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.terminate)
        return process

    def tiny(self) -> str:
        return cluster().images.offer("/smoke-tiny.qcow2", guest("tiny"))

    def drain(self, *nodes: Node) -> None:
        for node in nodes:
            self.sf("node", "drain", node.name)
            self.addCleanup(self.sf, "node", "undrain", node.name)

    def namespaces(self) -> list[str]:
        return [one["name"] for one in self.admin.call("GET", "/auth/namespaces") if one["name"] != "system"]

    def wait_listed_as(self, state: str, *nodes: Node) -> None:
        for node in nodes:
            wait_for(lambda: self.admin.call("GET", f"/nodes/{node.name}")["state"] == state, 20, f"a node is {state}")

    def wait_able_to_build(self) -> None:
        wait_for(lambda: "cannot build instances" not in self.serving.status()[1], 60, "all nodes can build")

    def wait_guest(self) -> dict:
        return wait_for(lambda: [one for one in self.admin.call("GET", "/instances") if one["state"] == "created"], 60,
                        "a guest runs")[0]

    def assert_fails(self, run: Run, expected: dict[str, str]) -> None:
        """Exactly these checks have failed, each with a detail that matches its pattern."""
        failed = run.checks("FAILED")
        self.assertEqual((1, set(expected)), (run.status, set(failed)), run.output)
        for check, pattern in expected.items():
            self.assertRegex(failed[check], f"(?s){pattern}")

    @slow
    def test_a_healthy_cluster_passes_as_the_manual_shows(self) -> None:
        self.sf("image", "add", "tiny", self.tiny())
        self.addCleanup(self.sf, "image", "delete", "tiny")
        run = Run(self.start("tiny"))
        self.assertEqual((0, 28, {}), (run.status, len(run.checks("ok")), run.checks("skipped")), run.output)
        (_, shown), = manual.session(manual.section("Testing all nodes"))
        printed = re.sub(r"\bsmoke-(\d)\b", r"h\1", run.output)
        self.assertEqual([], manual.misfits(shown, printed, figures=False))

    @slow
    def test_one_node_passes_and_the_others_are_named_as_untested(self) -> None:
        self.drain(self.second, self.third)
        run = Run(self.start(self.tiny()))
        self.assertEqual(0, run.status, run.output)
        self.assertIn(f"restore {self.serving.name}", run.checks("skipped"))
        self.assertIn(f"untested: {self.second.name}, {self.third.name}\n", run.output)

    @slow
    def test_a_blocked_mesh_port_fails_dhcp(self) -> None:
        self.drain(self.third)
        self.bed.hosts("cut", self.second.host, "--port", "4789")
        self.addCleanup(self.bed.hosts, "heal")
        run = Run(self.start(self.tiny(), patience=300))
        self.assert_fails(run, {f"DHCP {self.second.name}": "no address.*-> open the mesh port"})
        self.assertIn("no other node", run.checks("skipped")[f"packets {self.serving.name}"])

    @slow
    def test_a_link_with_a_smaller_mtu_fails_packets(self) -> None:
        self.drain(self.third)
        self.bed.run(self.second.host, "ip", "link", "set", "eth0", "mtu", "1400")
        self.addCleanup(self.bed.run, self.second.host, "ip", "link", "set", "eth0", "mtu", "1500")
        # That node gives its own guest a smaller MTU, so only the other guest's packets are too large.
        self.assert_fails(Run(self.start(self.tiny())), {
            f"packets {self.serving.name}":
                f"small packets reach {self.second.name}, but those of 1450 bytes do not.*-> set the same MTU"})

    @slow
    def test_an_unbootable_image_fails_the_boot(self) -> None:
        self.drain(self.second, self.third)
        run = Run(self.start(self.blank, patience=45))
        self.assert_fails(run, {f"boot {self.serving.name}": "did not finish booting.*-> check that the image"})
        self.assertEqual("the boot check failed", run.checks("skipped")[f"agent {self.serving.name}"])

    @slow
    def test_a_slow_download_names_the_patience(self) -> None:
        self.drain(self.second, self.third)
        with Held(guest("tiny")) as image:
            run = Run(self.start(cluster().images.offer("/smoke-held.qcow2", image), patience=10))
        self.assert_fails(run, {f"boot {self.serving.name}": "timed out.*-> if .* slow to fetch.*raise PATIENCE"})

    def test_full_and_drained_nodes_are_skipped_and_that_is_no_pass(self) -> None:
        def memory() -> int:
            return self.admin.call("GET", f"/nodes/{self.third.name}")["limit"]["memory_mb"]

        self.drain(self.serving, self.second)
        reserve = 1024 + memory() // int(self.third.options["RAM_OVERCOMMIT_RATIO"]) - 128
        self.third.stop()
        self.third.start({"RAM_RESERVE": str(reserve)})
        self.addCleanup(self.third.stop)
        self.wait_listed_as("created", self.third)
        wait_for(lambda: memory() < 1024, 20, "the node has too little memory for a guest", memory)
        self.assert_fails(Run(self.start(self.blank)), {f"boot {self.third.name}": "has no instances.*RAM_RESERVE"})

        self.sf("instance", "create", "other", "1", "128", "-d", "1")
        run = Run(self.start(self.blank))
        self.sf("instance", "delete", "other")
        self.assert_fails(run, {})
        self.assertRegex(run.checks("skipped")[f"agent {self.third.name}"], "the node is full: .* MB of memory free")
        self.assertEqual("the node is drained", run.checks("skipped")[f"agent {self.second.name}"])
        self.assertIn("nothing was tested", run.output)

    def test_a_node_that_is_down_and_a_missing_image_fail(self) -> None:
        self.drain(self.second)
        self.third.stop()
        self.wait_listed_as("stopped", self.third)
        self.assert_fails(Run(self.start("nonesuch")), {f"node {self.third.name}": "the node is stopped",
                                                        f"boot {self.serving.name}": "image 'nonesuch' not found"})

    @slow
    def test_a_node_without_libvirt_fails_at_once(self) -> None:
        self.drain(self.serving, self.second)
        self.bed.hosts("kill", self.third.host, "libvirtd")
        self.addCleanup(self.wait_able_to_build)
        try:
            self.serving.wait_problem("cannot build instances")
            run = Run(self.start(self.blank))
        finally:
            self.bed.hosts("start", self.third.host, "libvirtd")
        self.assert_fails(run, {f"node {self.third.name}": "cannot build instances.*libvirt"})

    def test_ctrl_c_leaves_nothing(self) -> None:
        self.drain(self.second, self.third)
        process = self.start(self.blank)
        self.wait_guest()
        os.killpg(process.pid, signal.SIGINT)
        run = Run(process)
        self.assertEqual((130, {}), (run.status, run.checks("FAILED")), run.output)

    def test_the_next_run_deletes_only_what_a_dead_run_left(self) -> None:
        self.drain(self.second, self.third)
        process = self.start(self.blank)
        instance = self.wait_guest()
        self.assertIsNotNone(instance["delete_at"])
        look_alike, expired = "sf-smoke-0123abcd", "sf-smoke-4567abcd"
        for name in (look_alike, expired):
            self.sf("namespace", "create", name)
        self.sf("namespace", "set-metadata", expired, "sf-smoke-expires", "1")

        Run(self.start("nonesuch"))
        self.assertCountEqual([instance["namespace"], look_alike], self.namespaces())
        process.kill()
        process.wait()
        self.assertIn(f"Deleting namespace {instance['namespace']}", Run(self.start("nonesuch")).output)
        self.assertEqual([look_alike], self.namespaces())
        self.sf("namespace", "delete", look_alike)
