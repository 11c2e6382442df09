# SPDX-License-Identifier: Apache-2.0
"""An interrupted sf says what goes on, and blocks no later command. The real agent runs on a socket."""

import json
import pathlib
import signal
import subprocess
import tempfile
from unittest import TestCase

from support import disk_images
from support.client import DEADLINE, SSH_KEY
from support.cluster import SF, Node, cluster, gate, wait_for
from support.farm import OPTIONS, Tenant
from support.image_server import Held
from support.sf_program import NOT_FOUND, NOT_READY, SfCommands, SfTest

pytestmark = gate
SIGNALS = (signal.SIGINT, signal.SIGTERM)


class Interrupting(SfCommands):
    def start(self, *words: str) -> subprocess.Popen:
        process = self.enterContext(subprocess.Popen([SF, *words], env=self.environment(), stdin=subprocess.DEVNULL,
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def interrupt(self, process: subprocess.Popen, number: int) -> str:
        """Sends the signal twice, as timeout(1) does, once sf is between two looks. Returns what it then says."""
        sleeps = pathlib.Path(f"/proc/{process.pid}/wchan")
        wait_for(lambda: process.poll() is not None or "nanosleep" in sleeps.read_text(), 10, f"{process.args} waits")
        process.send_signal(number)
        process.send_signal(number)
        said = process.communicate(timeout=DEADLINE)[1]
        self.assertEqual(-number, process.returncode, f"{process.args}: {said}")
        return said


class AgentCommands(Interrupting, TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.node = Node(cluster().bed, "h4", name="signals", port=14690, storage="/srv/signals", **OPTIONS)
        cluster().nodes.append(cls.node)
        cls.node.bootstrap()
        cls.node.start()
        cls.addClassCleanup(lambda: cls.node.tool("clear-host").check_returncode())
        cls.addClassCleanup(cls.node.stop)
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.tenant = Tenant([cls.node], cluster().images, cls.directory)
        cls.client = cls.tenant.client

    def setUp(self) -> None:
        self.files = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        self.box = self.tenant.create()
        self.tenant.agents.start(self.node, self.box)
        self.addCleanup(self.client.delete, self.box)
        wait_for(lambda: self.client.show(self.box)["agent_state"] == "ready", 10, "the agent is ready")
        self.addCleanup((self.files / "end").touch)
        # The agent is a thread of this test, so the command must end by itself.
        self.long = (f"cd {self.files}; touch begun; for i in $(seq 3000); do test -e end && break; sleep 0.1; done; "
                     "touch ended")

    def queue(self) -> list[dict]:
        return self.client.call("GET", f"/instances/{self.box}/agentoperations")

    def block_agent(self) -> None:
        self.client.call("POST", f"/instances/{self.box}/agent/execute", {"command_line": self.long})
        wait_for((self.files / "begun").exists, 10, "the command has begun")

    def start_queued(self, verb: str, *words: str) -> subprocess.Popen:
        process = self.start("instance", verb, self.box, *words)
        wait_for(lambda: len(self.queue()) == 2, 10, f"{verb} is queued")
        return process

    def test_a_command_that_has_begun_goes_on_and_blocks_no_other(self) -> None:
        for number in SIGNALS:
            process = self.start("instance", "execute", self.box, self.long)
            wait_for((self.files / "begun").exists, 10, "the command has begun")
            (self.files / "begun").unlink()
            said = self.interrupt(process, number)
            self.assertEqual([], self.queue())
            self.assertIn("it had begun, and the command goes on in the guest", said)
            self.assertEqual("next\n", self.sf("instance", "execute", self.box, "echo next"))
        (self.files / "end").touch()
        wait_for((self.files / "ended").exists, 10, "the command ends by itself")

    def test_what_has_not_begun_never_runs(self) -> None:
        self.block_agent()
        mark = self.files / "mark"
        for number in SIGNALS:
            for words in (("execute", f"touch {mark}"), ("upload", __file__, f"{self.files}/"),
                          ("download", __file__, str(mark))):
                self.assertIn("it had not begun", self.interrupt(self.start_queued(*words), number))
                self.assertEqual(1, len(self.queue()))

    def test_the_operation_ahead_is_named_and_can_be_cancelled(self) -> None:
        self.block_agent()
        waiting = self.start_queued("execute", "true")
        line = waiting.stderr.readline()
        self.assertIn(f"waiting for 'execute cd {self.files}", line)
        self.assertIn("goes on in the guest", self.sf(*line.rpartition(": sf ")[2].split()))
        self.assertEqual(0, waiting.wait(DEADLINE))
        self.fails(NOT_FOUND, "instance", "cancel", self.box)

    def test_without_a_wait_nothing_is_deleted(self) -> None:
        self.fails(NOT_READY, "--async", "continue", "instance", "execute", self.box, self.long)
        self.assertEqual(1, len(self.queue()))

    def test_a_paused_guest_refuses_and_runs_nothing_later(self) -> None:
        self.block_agent()
        waiting = self.start_queued("execute", "true")
        self.sf("instance", "pause", self.box)
        self.assertIn("is paused", self.fails(NOT_READY, "instance", "execute", "--timeout", "5s", self.box, "true"))
        self.assertIn("it is paused", waiting.communicate(timeout=DEADLINE)[1])
        self.assertEqual(1, len(self.queue()))


class OtherCommands(Interrupting, SfTest):
    def check(self, expected: str, *words: str) -> None:
        for number in SIGNALS:
            with self.subTest(words=words, signal=number):
                self.assertIn(expected, self.interrupt(self.start(*words), number))

    def test_waits_for_an_instance_that_is_being_created(self) -> None:
        url = self.offer("slow.qcow2", self.enterContext(Held(disk_images.qcow2())))
        self.client.create("slow", url, side_channels=["sf-agent"], ssh_key=SSH_KEY,
                           network=[{"network_uuid": "default"}])
        self.check("continues in the background", "instance", "await", "slow")
        for number in SIGNALS:
            creating = self.start("instance", "create", f"other{number.value}", "1", "128", "-d", url)
            self.assertIn("continues in the background", self.interrupt(creating, number))
        self.check("if the cluster has accepted it", "instance", "pause", "slow")
        self.check("cancelling the request", "instance", "execute", "slow", "true")
        self.check("may still have the key", "instance", "remove-key", "slow", SSH_KEY)
        self.check("the guest is not affected", "ssh", "slow", "true")
        self.check("the guest is not affected", "cp", "slow:/etc/passwd", "/nonexistent")

    def test_a_stop_goes_on(self) -> None:
        self.client.wait(self.client.create("deaf", self.empty)["uuid"], "created")
        self.check("keeps asking the guest", "instance", "stop", "deaf")

    def test_apply_leaves_no_lock_behind(self) -> None:
        url = self.offer("slow.qcow2", self.enterContext(Held(disk_images.qcow2())))
        lab = self.enterContext(tempfile.NamedTemporaryFile("w", suffix=".json"))
        json.dump({"name": "lab", "instances": [{"name": "web", "image": url, "memory": 128}]}, lab)
        lab.flush()
        lock = {"holder": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "namespace": self.client.namespace}
        self.check("run sf apply again", "apply", lab.name)
        self.client.call("POST", "/apply-lock", lock)
