# SPDX-License-Identifier: Apache-2.0
"""Inline files, input and time limits, in the API and in sf. The real agent runs on a socket, without a guest."""

import base64
import json
import os
import pathlib
import random
import signal
import subprocess
import tempfile
from unittest import TestCase, mock

from support.client import DEADLINE
from support.cluster import LONG, SF, Node, cluster, gate, slow, wait_for
from support.farm import OPTIONS, TENANT, Tenant
from support.run_case import FAILED
from support.sf_program import NOT_READY, REFUSED, USAGE, SfCommands

pytestmark = gate
LIMIT = 64 << 10


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Inline(SfCommands, TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.node = Node(cluster().bed, "h4", name="inline", port=14680, storage="/srv/inline", **OPTIONS)
        cluster().nodes.append(cls.node)
        cls.node.bootstrap()
        cls.node.start()
        cls.addClassCleanup(lambda: cls.node.tool("clear-host").check_returncode())
        cls.addClassCleanup(cls.node.stop)
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.tenant = Tenant([cls.node], cluster().images, cls.directory)
        cls.client = cls.tenant.client
        cls.box = cls.tenant.create()
        cls.tenant.agents.start(cls.node, cls.box)

    def setUp(self) -> None:
        self.files = pathlib.Path(tempfile.mkdtemp(dir=self.directory))

    def ask(self, action: str, **body: object) -> dict:
        return self.client.call("POST", f"/instances/{self.box}/agent/{action}?wait=100", body)

    def result(self, action: str, **body: object) -> dict:
        operation = self.ask(action, **body)
        self.assertEqual("complete", operation["state"], operation)
        return operation["results"]["0"]

    def sql(self, statement: str) -> list[list[str]]:
        return self.node.bed.sql(self.node.database, statement)

    def limit_disk(self, gigabytes: int) -> None:
        path = f"/auth/namespaces/{TENANT}/limits"
        self.node.client().call("PUT", path, {"disk": gigabytes})
        self.addCleanup(self.node.client().call, "PUT", path, {"disk": 1000})

    def test_files_of_any_bytes_need_no_blob_and_no_quota(self) -> None:
        self.limit_disk(0)
        blobs = self.sql("SELECT COUNT(*) FROM blobs")
        path = self.files / "größe"
        for data in (b"", b"\0\xff\r\n", os.urandom(LIMIT)):
            written = self.ask("write", path=str(path), content=encoded(data), mode="0640")
            self.assertEqual([{"command": "write-file", "path": str(path), "input_size": len(data)},
                              {"command": "chmod", "path": str(path), "mode": 0o640}], written["commands"])
            self.assertEqual(data, path.read_bytes())
            self.assertEqual({"path": str(path), "size": len(data), "mode": 0o640, "content": encoded(data)},
                             self.result("read", path=str(path)))
        self.assertEqual(blobs, self.sql("SELECT COUNT(*) FROM blobs"))
        self.assertEqual([["0"]], self.sql("SELECT COUNT(input) FROM agent_operations"))
        path.write_bytes(bytes(LIMIT + 1))
        self.assertIn("exceeds the disk quota", self.ask("read", path=str(path))["error_message"])
        self.assertIn("counts against the disk quota",
                      self.fails(REFUSED, "instance", "upload", self.box, path, f"{path}2"))

    def test_a_file_is_a_blob_if_it_is_large_or_unasked_or_past_the_bound(self) -> None:
        def fetched_blob(action: str, data: bytes) -> bytes:
            path.write_bytes(data)
            result = self.result(action, path=str(path))
            self.assertEqual(set(), {"content", "content_expired"} & set(result))
            return self.client.request("GET", f"/blobs/{result['content_blob']}/data").data

        path, large = self.files / "file", os.urandom(LIMIT + 1)
        self.assertEqual(large, fetched_blob("read", large))
        self.assertEqual(b"unasked", fetched_blob("get", b"unasked"))
        self.result("read", path=str(path))
        self.sql("UPDATE agent_inline_files SET bytes = 16 << 20")
        self.addCleanup(self.sql, "DELETE FROM agent_inline_files")
        self.assertEqual(b"past the bound", fetched_blob("read", b"past the bound"))

    def test_wrong_requests_are_refused_at_once(self) -> None:
        path = f"/instances/{self.box}/agent"
        file, command = {"path": str(self.files / "file"), "mode": "644"}, {"command_line": "true"}
        for status, action, body, cause in (
                (413, "write", {**file, "content": encoded(bytes(LIMIT + 1))}, "content is larger than 64 KiB"),
                (413, "run", {**command, "stdin": encoded(bytes(LIMIT + 1))}, "stdin is larger than 64 KiB"),
                (400, "write", {**file, "content": "plain text!"}, "content is not valid base64"),
                (400, "write", {**file, "content": "", "mode": 400}, "mode must be a string"),
                (400, "write", {**file, "content": "", "mode": "999"}, "mode must be octal"),
                (400, "write", {**file, "content": "", "mode": "bad"}, "mode must be octal"),
                (400, "write", file, "content"), (400, "run", {**command, "timeout": 0}, "timeout")):
            self.assertIn(cause, self.client.refused(status, "POST", f"{path}/{action}", body))
        self.assertIn("AGENT_DEADLINE of 3600 s", self.ask("run", **command, timeout=3601)["error_message"])

    def test_execute_refuses_the_fields_of_run(self) -> None:
        self.assertIn("timeout", self.client.refused(400, "POST", f"/instances/{self.box}/agent/execute",
                                                     {"command_line": "true", "timeout": 1}))

    def test_sf_keeps_the_mode_of_a_file(self) -> None:
        for size, mode in ((0, 0o600), (14, 0o750), (LIMIT + 1, 0o600)):
            source, inside, back = (self.files / f"{name}-{size}" for name in ("a", "b", "c"))
            source.write_bytes(os.urandom(size))
            source.chmod(mode)
            self.sf("instance", "upload", self.box, source, inside)
            self.sf("instance", "download", self.box, inside, back)
            self.assertEqual((source.read_bytes(), mode), (back.read_bytes(), back.stat().st_mode & 0o777))

    def test_sf_passes_input_and_exits_with_124_at_the_time_limit(self) -> None:
        self.assertEqual("HELLO", self.sf("instance", "execute", "--stdin", self.box, "tr a-z A-Z", stdin="hello"))
        self.assertEqual("--stdin --timeout 1\n", self.sf("instance", "execute", self.box, "echo", "--stdin",
                                                          "--timeout", "1"))
        self.assertIn("larger than 64 KiB", self.fails(USAGE, "instance", "execute", "--stdin", self.box, "cat",
                                                       stdin="x" * (LIMIT + 1)))
        done = self.run_sf("instance", "execute", "--timeout", "2s", self.box, "echo begun; sleep 900")
        self.assertEqual((124, "begun\n", "sf: warning: timed out; the command was killed\n"),
                         (done.returncode, done.stdout, done.stderr))

    def test_sf_passes_random_bytes_and_the_status_unchanged(self) -> None:
        pieces = (b"\0", b"\xff", b"\r\n", b"text", "größe".encode(), "\ufffd".encode(), b"\xe2\x82", b'"\\',
                  b"*SFv001*[00000002]{}")
        for seed in range(200 if LONG else 10):
            draw = random.Random(seed)
            # The sizes lie around the limits of a row and of the agent's first piece.
            sizes = (size + draw.randrange(2) for size in draw.choices((0, 1000, 10 << 10, LIMIT, 200_000), k=2))
            streams = [draw.choice((draw.randbytes(size), b"".join(draw.choices(pieces, k=draw.randrange(9)))))
                       for size in sizes]
            for name, data in zip(("out", "err"), streams):
                (self.files / name).write_bytes(data)
            flags, status = draw.choice(((), (), ("--timeout", "10m"))), draw.randrange(256)
            done = subprocess.run([SF, "instance", "execute", *flags, self.box,
                                   f"cd {self.files}; cat out; cat err >&2; exit {status}"], env=self.environment(),
                                  stdin=subprocess.DEVNULL, capture_output=True, timeout=DEADLINE, check=False)
            self.assertEqual((status, *streams), (done.returncode, done.stdout, done.stderr), f"seed {seed}")

    def test_sf_exits_with_the_status_of_the_command_also_with_json(self) -> None:
        done = self.run_sf("--json", "instance", "execute", self.box, "exit 7")
        self.assertEqual((7, 7), (done.returncode, json.loads(done.stdout)["results"]["0"]["return-code"]))

    def test_sf_exits_with_125_unless_it_has_all_output(self) -> None:
        for flags in ((), ("--timeout", "10m")):
            done = self.run_sf("instance", "execute", *flags, self.box, "head -c 9000000 /dev/zero; exit 7")
            self.assertEqual((FAILED, 8 << 20), (done.returncode, len(done.stdout)))
            self.assertIn("exited with status 7, but its output was truncated", done.stderr)
            done = self.run_sf("instance", "execute", *flags, self.box, "sleep 900 & echo $!")
            os.kill(int(done.stdout), signal.SIGKILL)
            self.assertEqual((FAILED, True), (done.returncode, "still has the output open" in done.stderr))

    def test_an_agent_that_sends_only_text_works_until_it_loses_output(self) -> None:
        agent = self.tenant.agents.module.Agent
        obey = agent.obey

        def obey_like_earlier_agents(itself: object, request: dict) -> None:
            obey(itself, {name: value for name, value in request.items() if name != "max-output"})
        self.enterContext(mock.patch.object(agent, "obey", obey_like_earlier_agents))
        self.assertEqual("größe\n", self.sf("instance", "execute", self.box, "echo größe"))
        for line, why in (("printf '\\377'", "replaced other bytes"), ("yes | head -c 9000000", "larger than 8 MiB")):
            self.assertIn(why, self.fails(FAILED, "instance", "execute", self.box, line))

    def test_a_replacement_is_ready_when_its_agent_answers_if_the_old_one_did(self) -> None:
        def members() -> list[dict]:
            return sorted(self.client.call("GET", "/groups/web")["members"], key=lambda member: member["name"])

        def keep(name: str, count: int) -> None:
            self.client.call("POST", "/groups", {"name": name, "keep": count, "instance": self.tenant.machine})
            self.addCleanup(self.client.call, "DELETE", f"/groups/{name}")
            wait_for(lambda: self.client.call("GET", f"/groups/{name}")["complete"], 30, f"{name} is complete")

        keep("web", 2)
        first, second = (member["uuid"] for member in members())
        self.tenant.agents.start(self.node, first)
        wait_for(lambda: self.client.show(first)["agent_state"] == "ready", 10, "the agent answers")
        self.client.call("POST", "/groups/web/roll")
        wait_for(lambda: "agent is not responding" in str(members()), 30, "the replacement runs", members)
        keep("other", 1)  # So the keeper has seen it run.
        replacement, untouched = members()
        self.assertEqual(("starting", second), (replacement["state"], untouched["uuid"]))
        self.tenant.agents.start(self.node, replacement["uuid"])
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 30, "the second needs no agent", members)

    def test_symbols_change_the_mode_of_the_target_or_else_of_the_source(self) -> None:
        source, target = self.files / "source", self.files / "target"
        source.touch()
        source.chmod(0o644)
        self.addCleanup(os.umask, os.umask(0o022))
        for expected in (0o755, 0o751):
            self.sf("instance", "upload", self.box, source, target, "--mode", "+x")
            self.assertEqual(expected, target.stat().st_mode & 0o777)
            target.chmod(0o640)
        self.run_sf("--async", "continue", "instance", "upload", self.box, source, target, "--mode", "u+x")
        self.result("execute", command_line="true")
        self.assertEqual(0o740, target.stat().st_mode & 0o777)

    def test_up_to_four_digits_are_an_octal_mode(self) -> None:
        path = self.files / "file"
        for digits, mode in (("400", 0o400), ("420", 0o420), ("2750", 0o2750), ("0644", 0o644), ("60", 0o60)):
            self.ask("write", path=str(path), content="", mode=digits)
            self.assertEqual(mode, path.stat().st_mode & 0o7777, digits)

    def test_sf_uploads_a_pipe(self) -> None:
        target = self.files / "piped"
        for text, mode in (("x\n", 0o644), ("x" * (LIMIT + 1), 0o640)):
            self.sf("instance", "upload", self.box, "/dev/stdin", target, stdin=text)
            self.assertEqual((text, mode), (target.read_text(), target.stat().st_mode & 0o777))
            target.chmod(0o640)

    def test_sf_refuses_a_wrong_mode_at_once(self) -> None:
        path = self.files / "file"
        for size, mode, status in ((1, "888", USAGE), (1, "bad", REFUSED), (LIMIT + 1, "bad", NOT_READY)):
            path.write_bytes(bytes(size))
            self.assertIn("mode", self.fails(status, "instance", "upload", self.box, path, f"{path}2", "--mode", mode,
                                             SHAKENFIST_ASYNC="block"))

    def test_ctrl_c_kills_the_command_and_its_children(self) -> None:
        pipe = self.files / "pipe"
        os.mkfifo(pipe)
        reader = self.enterContext(subprocess.Popen(["cat", pipe]))
        self.addCleanup(reader.kill)
        line = f"exec >{pipe}; sleep 900 & touch {self.files}/begun; wait"
        process = self.enterContext(subprocess.Popen([SF, "instance", "execute", "--timeout", "1h", self.box, line],
                                                     env=self.environment(), stdin=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        wait_for((self.files / "begun").exists, 10, "the command has begun")
        process.send_signal(signal.SIGINT)
        self.assertEqual(-signal.SIGINT, process.wait(DEADLINE))
        self.assertEqual(0, reader.wait(DEADLINE), "the pipe ends with its last writer")

    @slow
    def test_the_node_ends_a_command_whose_agent_does_not(self) -> None:
        with mock.patch.object(self.tenant.agents.module.Command, "kill", autospec=True) as ignored:
            done = self.run_sf("instance", "execute", "--timeout", "1s", self.box, "echo begun; sleep 900")
        command, = ignored.call_args.args
        command.kill()
        wait_for(lambda: command.shell.returncode is not None, 10, "the command has ended")
        self.assertEqual((124, "begun\n"), (done.returncode, done.stdout))
        self.assertIn("the agent is not responding", done.stderr)
