# SPDX-License-Identifier: Apache-2.0
"""Tests the agents without a guest: a pair of sockets is their port. images/agent/guest_agent.py runs in this process,
and test_cloud_init runs it in Debian. The agent of the tiny guest must pass the same cases for its commands."""

import base64
import contextlib
import importlib.util
import json
import os
import pathlib
import pwd
import signal
import socket
import subprocess
import tempfile
import threading
import unittest

from support.client import DEADLINE
from support.cluster import BUILD, ROOT, core, gate, wait_for

pytestmark = gate
KEY = "ssh-ed25519 AAAAdrive me@laptop"
REFUSAL = f'no-port-forwarding,command="echo Log in as somebody else" {KEY}'


class Accounts:
    """Stands in for the module pwd."""
    getpwuid = staticmethod(pwd.getpwuid)
    struct_passwd = pwd.struct_passwd

    def __init__(self):
        self.all = []

    def getpwall(self):
        return self.all


class Commands:
    """The cases for both agents. A class adds `start`, which starts its agent on the port that `connect` returns."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def connect(self):
        self.node, port = map(self.enterContext, socket.socketpair())
        self.node.settimeout(DEADLINE)
        self.answers = self.enterContext(self.node.makefile("rb"))
        return port

    def tune(self, **constants):
        """Changes times of the agent, if it allows that."""

    def send(self, command, **fields):
        body = json.dumps({"command": command, "unique": "u", **fields}).encode()
        self.node.sendall(b"*SFv001*[%08d]%s" % (len(body), body))

    def receive(self):
        return json.loads(self.answers.read(int(self.answers.read(18)[9:17])))

    def ask(self, command, **fields):
        self.send(command, **fields)
        return self.receive()

    def execute(self, line):
        return self.ask("execute", **{"command-line": line})

    def test_commands_end_with_their_shell_whatever_they_leave_or_print(self):
        self.start()
        self.node.sendall(b"noise*SFv001*[garbage!]*SFv001*[00000003]{{{")
        answer = self.execute("printf 'gr\\303\\266\\377'; echo oops >&2; cat; kill -9 $$")
        self.assertEqual(("grö\ufffd", "oops\n", 137), (answer["stdout"], answer["stderr"], answer["return-code"]))
        daemon = int(self.execute("sleep 600 & echo $!")["stdout"])
        os.kill(daemon, signal.SIGKILL)

        os.mkfifo(self.folder / "gate")
        self.send("execute", **{"command-line": f"cat {self.folder}/gate"})
        self.assertEqual("second\n", self.execute("echo second")["stdout"])
        (self.folder / "gate").write_text("first")
        self.assertEqual("first", self.receive()["stdout"])

    def test_a_filter_may_finish_after_the_shell_but_a_daemon_does_not_hold_up_the_result(self):
        self.start()
        answer = self.execute("""bash -c 'exec > >(while read l; do echo "$(date +x) $l"; done); seq 20'""")
        self.assertEqual([f"x {number}" for number in range(1, 21)], answer["stdout"].splitlines())
        self.tune(PIPE_WAIT_SECONDS=0.5)
        output, end = self.run_command("(for i in $(seq 3000); do echo; sleep 0.1; done) 2>&- & echo $! >&2")
        os.kill(int(output["stderr"]), signal.SIGKILL)
        self.assertEqual((0, True), (end["return-code"], end["output-open"]))
        self.assertFalse(answer["output-open"])

    def begin_command(self, line, stdin=b"", timeout=600, most=1000):
        self.send("run", stdin=base64.b64encode(stdin).decode(), timeout=timeout,
                  **{"command-line": line, "max-output": most})

    def end_of_command(self):
        output = {"stdout": b"", "stderr": b""}
        end = None
        answer = {}
        while not answer.pop("done", False):
            answer = self.receive()
            end = answer if "return-code" in answer else end
            for stream in output:
                output[stream] += base64.b64decode(answer.get(stream, ""))
        return output, end

    def run_command(self, line, **options):
        self.begin_command(line, **options)
        return self.end_of_command()

    @core
    def test_run_passes_any_bytes_and_cuts_long_output(self):
        self.start()
        data = os.urandom(65536)
        output, end = self.run_command("cat; head -c 900000 /dev/zero >&2; exit 3", stdin=data, most=200_000)
        self.assertEqual({"stdout": data, "stderr": bytes(200_001)}, output)
        self.assertEqual({"command": "run-response", "unique": "u", "return-code": 3, "killed": False,
                          "output-open": False}, end)

    def test_run_is_killed_with_its_children_at_its_time_limit_or_on_request(self):
        self.start()
        # Only the end of the child closes the pipe, and so ends the wait for it.
        self.tune(PIPE_SILENCE_SECONDS=2 * DEADLINE)
        for line in ("sleep 900 & sleep 900", "timeout 900 sleep 900; true", "exec >&- 2>&-; sleep 900"):
            _, end = self.run_command(line, timeout=0.2)
            self.assertEqual((137, True), (end["return-code"], end["killed"]))
        self.begin_command("sleep 900")
        self.send("kill")
        self.assertTrue(self.end_of_command()[1]["killed"])
        self.begin_command("sleep 0.2")
        self.send("kill", unique="another")
        self.assertEqual(0, self.end_of_command()[1]["return-code"])

    def test_files_travel_both_ways_and_errors_name_their_cause(self):
        self.start()
        data, path = os.urandom(100_000), str(self.folder / "größe")
        for place in ("/nowhere/file", path):
            self.send("put-file", path=place, stat_result={})
            self.send("put-file", path=place, chunk=base64.b64encode(data).decode())
            self.send("put-file", path=place, chunk=None)
        self.assertIn("/nowhere/file: No such file", self.receive()["message"])
        self.assertEqual(path, self.receive()["path"])
        for mode, expected in ((0o100640, 0o640), ("u+x,g=", 0o700)):
            self.ask("chmod", path=path, mode=mode)
            self.assertEqual(expected, os.stat(path).st_mode & 0o777)
        self.send("put-file", path=path, stat_result={})
        self.assertIn("padding", self.ask("put-file", path=path, chunk="cut")["message"])
        self.assertEqual("unknown-command", self.ask("anything")["command"])  # The upload has been given up by now.
        self.assertEqual(["größe"], os.listdir(self.folder))
        head = self.ask("get-file", path=path)
        self.assertEqual(0o100700, head.get("stat_result", head)["mode"])
        self.assertEqual(data, b"".join(map(base64.b64decode, iter(lambda: self.receive()["chunk"], None))))
        self.assertIn("is not a file", self.ask("get-file", path="/dev/zero")["message"])

    def test_the_next_operation_removes_a_cancelled_upload_but_a_flush_does_not(self):
        self.start()
        path = self.folder / "essay"
        self.send("put-file", path=str(path), stat_result={})
        self.ask("execute", unique="flush 1", **{"command-line": "true"})
        self.send("put-file", path=str(path), chunk=base64.b64encode(b"whole").decode())
        self.ask("put-file", path=str(path), chunk=None)
        self.send("put-file", path=str(path), stat_result={})
        self.send("put-file", path=str(path), chunk=base64.b64encode(b"half").decode())
        self.assertEqual("essay\n", self.execute(f"ls -A {self.folder}")["stdout"])
        self.assertEqual(b"whole", path.read_bytes())

    def test_a_new_file_is_private_and_a_replaced_one_keeps_its_mode(self):
        self.start()
        path = self.folder / "script"
        for mode in (0o600, 0o640):
            self.send("put-file", path=str(path), stat_result={"mode": 0o100644})
            self.ask("put-file", path=str(path), chunk=None)
            self.assertEqual(mode, path.stat().st_mode & 0o777)
            path.chmod(0o640)


class TinyAgent(Commands, unittest.TestCase):
    """It differs from ours where it stands in for an agent that is installed in an image, which nodes must also serve:

    * It reports no user and no host keys, and no mode of a file besides stat_result.
    * It refuses with command-error, and not with a response whose result is false.
    * It sends all output at once, without a limit for a packet, so the node's own limits are tested."""

    def start(self):
        agent = self.enterContext(subprocess.Popen([BUILD / "tests/tiny_agent"], stdin=self.connect()))
        self.addCleanup(agent.kill)
        self.assertEqual("agent-start", self.receive()["command"])


class GuestAgent(Commands, unittest.TestCase):
    def setUp(self):
        super().setUp()
        specification = importlib.util.spec_from_file_location("guest_agent", ROOT / "images/agent/guest_agent.py")
        self.module = importlib.util.module_from_spec(specification)
        specification.loader.exec_module(self.module)
        self.module.CLOUD_INIT = str(self.folder)
        self.module.LOGIN_USER = str(self.folder / "login-user")
        self.module.HOST_KEYS = str(self.folder / "host_*.pub")
        self.module.START_USER_MANAGER = str(self.folder / "start-user-manager")
        self.module.PAM_SYSTEMD = (str(self.folder / "pam_systemd.so"),)
        self.module.INSTALLED_AGENTS = (str(self.installed),)
        self.module.pwd = Accounts()

    @property
    def installed(self):
        return self.folder / "sf-agent.service"

    def start(self):
        port = self.connect()
        self.thread = threading.Thread(target=self.module.Agent(port.fileno()).serve, args=(True,), daemon=True)
        self.thread.start()
        self.addCleanup(self.install_another_agent)
        self.assertEqual("agent-start", self.receive()["command"])

    def tune(self, **constants):
        vars(self.module).update(constants)

    def install_another_agent(self):
        self.installed.touch()
        self.send("pong")
        self.thread.join(DEADLINE)
        self.assertFalse(self.thread.is_alive(), "the agent does not give way")

    def cloud_init_writes(self, name, **fields):
        (self.folder / "new").write_text(json.dumps({"v1": fields}))
        (self.folder / "new").rename(self.folder / name)

    def account(self, name, uid, keys=None, shell="/bin/sh"):
        home = self.folder / name
        (home / ".ssh").mkdir(parents=True)
        if keys:
            (home / ".ssh/authorized_keys").write_text(keys + "\n")
        self.module.pwd.all.append(pwd.struct_passwd((name, "x", uid, uid, "", str(home), shell)))

    def test_it_reports_no_keys_of_a_snapshot_and_tells_the_end_of_the_boot_unasked(self):
        (self.folder / "host_a.pub").write_text("ssh-ed25519 AAAAparent\n")
        self.start()
        self.assertNotIn("host_keys", self.ask("is-system-running"))
        (self.folder / "host_a.pub").write_text("ssh-ed25519 AAAAown\n")
        self.cloud_init_writes("status.json", init={"finished": 31.5})
        answer = self.ask("is-system-running")
        self.assertEqual(("starting", "ssh-ed25519 AAAAown"), (answer["message"], answer["host_keys"]))
        self.cloud_init_writes("result.json", errors=["runcmd has failed"])
        self.assertEqual("degraded", self.receive()["message"])

    def test_the_user_is_the_one_whom_the_key_lets_in(self):
        self.cloud_init_writes("instance-data.json", public_ssh_keys=[KEY])
        self.account("root", 0, REFUSAL)
        self.account("sync", 4)
        self.account("service", 999, KEY, "/usr/sbin/nologin")
        self.assertEqual("root", self.module.login_user())
        for name, uid, keys in (("first", 1000, None), ("alice", 1002, "ssh-rsa AAAAhers"), ("debian", 1003, KEY)):
            self.account(name, uid, keys)
            self.assertEqual(name, self.module.login_user())

    def test_without_a_key_the_user_of_the_first_boot_stays(self):
        self.account("debian", 1000)
        self.cloud_init_writes("result.json", errors=[])
        self.assertEqual("debian", self.module.report()["login_user"])
        self.account("git", 1001, "ssh-rsa AAAAother")
        self.assertEqual("debian", self.module.report()["login_user"])
        self.module.settled.clear()  # as after a reboot
        self.assertEqual("debian", self.module.report()["login_user"])
        del self.module.pwd.all[0]
        self.assertEqual("git", self.module.report()["login_user"])

    def test_the_boot_stays_complete_when_cloud_init_is_cleaned(self):
        self.cloud_init_writes("result.json", errors=[])
        before = self.module.report()
        (self.folder / "result.json").unlink()
        self.assertEqual(before, self.module.report())

    def test_a_boot_has_failed_if_cloud_init_ends_without_a_result(self):
        self.account("debian", 1000)
        (self.folder / "systemctl").write_text("#!/bin/sh\necho failed\n")
        (self.folder / "systemctl").chmod(0o755)
        self.module.COMMAND_PATH, self.module.WATCH_SECONDS = str(self.folder), 0.01
        self.start()
        self.assertEqual("starting", self.ask("is-system-running")["message"])
        threading.Thread(target=self.module.watch_cloud_init, daemon=True).start()
        answer = self.receive()
        self.assertEqual(("degraded", "debian"), (answer["message"], answer["login_user"]))

    def fake_systemctl(self, then):
        """Returns a function that lists the calls so far."""
        calls = self.folder / "calls"
        calls.touch()
        (self.folder / "systemctl").write_text(f'#!/bin/sh\necho "$*" >>{calls}\n{then}\n')
        (self.folder / "systemctl").chmod(0o755)
        self.module.COMMAND_PATH = str(self.folder)
        return lambda: calls.read_text().splitlines()

    def test_a_member_starts_the_manager_of_its_user_after_the_boot_and_answers_meanwhile(self):
        self.account("alice", 1002)
        os.mkfifo(self.folder / "gate")
        calls = self.fake_systemctl(f"read line <{self.folder}/gate")
        for name in ("start-user-manager", "pam_systemd.so"):
            (self.folder / name).touch()
        self.start()
        self.assertEqual("starting", self.ask("is-system-running")["message"])
        self.assertTrue((self.folder / "start-user-manager").exists())
        self.cloud_init_writes("result.json", errors=[])
        self.assertEqual("running", self.receive()["message"])
        wait_for(calls, 10, "systemctl runs")
        self.assertEqual("running", self.ask("is-system-running")["message"])
        (self.folder / "gate").write_text("started\n")
        self.assertEqual(["start user@1002.service"], calls())

    def test_a_member_starts_the_programs_of_a_job_even_if_some_are_missing(self):
        calls = self.fake_systemctl("exit 1")
        for program in ("dd", "rm"):
            (self.folder / program).symlink_to("systemctl")
        self.module.prepare_for_job("nobody")
        self.assertEqual(["if=/dev/zero count=1", "--help"], calls())

    def test_the_manager_needs_pam_systemd_and_a_failed_start_leaves_no_failed_unit(self):
        self.account("alice", 1002)
        calls = self.fake_systemctl("exit 1")
        self.module.start_user_manager("alice")
        self.assertEqual([], calls())
        (self.folder / "pam_systemd.so").touch()
        self.module.start_user_manager("alice")
        self.assertEqual(["start user@1002.service", "reset-failed user@1002.service"], calls())

    def test_output_that_fits_no_packet_is_an_error(self):
        self.start()
        answer = self.execute("head -c 9000000 /dev/zero | tr '\\0' x")
        self.assertNotIn("return-code", answer)
        self.assertIn("larger than 8 MiB", answer["message"])

    def test_a_command_that_has_ended_is_not_killed_for_its_background_process(self):
        self.start()
        self.module.POLL_SECONDS = 3  # The time limit passes before the agent sees the end of the shell.
        output, end = self.run_command("sleep 900 & echo $!; sleep 0.1", timeout=2)
        with contextlib.suppress(ProcessLookupError, ValueError):  # On a slow machine, the shell is still running.
            os.kill(int(output["stdout"]), signal.SIGKILL)
        self.assertEqual(end["return-code"] == 137, end["killed"])

    def test_a_node_that_reads_slowly_does_not_use_up_the_time_of_a_command(self):
        self.start()
        self.begin_command(f"head -c 8000000 /dev/zero; touch {self.folder}/ended", most=8 << 20)
        wait_for((self.folder / "ended").exists, 10, "the command ends while nobody reads")
        self.assertEqual(8_000_000, len(self.end_of_command()[0]["stdout"]))
