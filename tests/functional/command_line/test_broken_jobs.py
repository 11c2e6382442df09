# SPDX-License-Identifier: Apache-2.0
"""Tests that jobs outlive their connections: at any byte with a folder as the guest, and with real failures."""
import hashlib
import os
import pathlib
import random
import select
import signal
import subprocess
import time

from support import breaking_ssh
from support.client import DEADLINE
from support.cluster import SF, gate, slow, wait_for
from support.folder_guest import FolderGuestTest
from support.run_case import FAILED, RunTest

pytestmark = gate
# The cleaning of a build calls this cloud-init, which locks sf out early, and then waits.
HOLD_CLEANING = """mkdir /run/cloud-init; touch /run/cloud-init/result.json
echo 'rm ~/.ssh/authorized_keys; echo cleaning is held >/dev/console
until test -e /run/go; do sleep 1; done' >/bin/cloud-init; chmod +x /bin/cloud-init
"""
NOTE_LOGINS = """mount -t tmpfs -o size=2m tmp /tmp; mkdir -p ~; cd; mkdir -p work
printf '#!/bin/sh\\necho $SSH_CONNECTION >>work/logins; exec sh "$@"' >/bin/noting; chmod +x /bin/noting
echo /bin/noting >/etc/shells; sed -i s,/bin/sh,/bin/noting, /etc/passwd"""


class AtAnyByte(FolderGuestTest):
    def setUp(self) -> None:
        super().setUp()
        self.install("bin/ssh", pathlib.Path(breaking_ssh.__file__).read_text())
        self.spools, self.breaks = self.top / "spools", self.top / "breaks"
        self.empty(self.spools)

    def broken(self, script: str, breaks: list[int], **options: str) -> tuple[int, str]:
        self.breaks.write_text(" ".join(map(str, breaks)))
        outcome = self.shell(script, BREAKS=self.breaks, XDG_RUNTIME_DIR=self.spools, **options)
        self.assertEqual("", self.breaks.read_text(), f"some breaks have not happened: {outcome}")
        return outcome

    def test_the_command_runs_once_and_each_byte_passes_once(self) -> None:
        for guest in self.guests:
            with self.subTest(guest):
                self.for_seeds(1, lambda draw: self.check_streams(draw, guest))

    def check_streams(self, draw: random.Random, guest: str) -> None:
        self.empty(self.here, self.there)
        data = draw.randbytes(9 << 20)
        (self.here / "in").write_bytes(data)
        breaks = [draw.randrange(size) for size in (200, 400, 400, 400, 5 << 20, 400, 9 << 20, 400, 9 << 20)]
        self.assertEqual((255, ""), self.broken(
            "sf run image sh -c 'echo once >>runs; tee /dev/stderr; exit 255' <in >out 2>errors", breaks, guest=guest))
        self.assertEqual([True, True], [(self.here / name).read_bytes() == data for name in ("out", "errors")])
        self.assertEqual("once\n", (self.there / "work/runs").read_text())
        self.assertEqual([], list(self.spools.iterdir()))

    def test_a_spool_whose_greeting_was_lost_ends_with_the_job(self) -> None:
        def processes() -> str:
            return subprocess.run(["find", "/proc", "-maxdepth", "2", "-name", "cwd", "-lname", f"{self.spools}/*"],
                                  capture_output=True, text=True, check=False).stdout

        for guest in self.guests:
            with self.subTest(guest):
                self.assertEqual((0, "once\n"), self.broken("sf run image echo once", [5], guest=guest,
                                                            CUTS_GREETING="1"))
                self.assertEqual([], list(self.spools.iterdir()))
                wait_for(lambda: not processes(), 10, "the processes of both spools end", processes)

    def test_a_variable_has_any_bytes_and_is_in_no_file(self) -> None:
        value = b"secret-1" + bytes(range(1, 256))
        script = """sf run image -e V sh -c '
            find "$XDG_RUNTIME_DIR" .. -type f | xargs grep -ls "secret-[0-9]"; printf %s "$V" | md5sum'"""
        for guest in self.guests:
            self.assertEqual((0, f"{hashlib.md5(value).hexdigest()}  -\n"),
                             self.broken(script, [300], guest=guest, V=os.fsdecode(value)))

    def test_one_file_gets_both_outputs_in_order_and_input_can_be_opened_or_left(self) -> None:
        self.assertEqual((3, "1\n2\n3\n4\n"), self.broken(
            "echo 3 | sf ssh --reconnect box 'echo 1; echo 2 >&2; cat; cat /dev/stdin; echo 4 >&2;' exit 3", [250]))
        self.assertEqual((0, "y\n"), self.broken("yes | sf run image head -1", []))
        self.assertEqual(2, self.shell("sf ssh --reconnect box")[0])

    def test_a_background_process_holds_a_job_unless_the_server_is_dropbear(self) -> None:
        self.assertEqual((0, "late\n"), self.broken("sf run image sh -c '(sleep 1; echo late) &'", []))
        for guest in self.guests:
            self.assertEqual((0, ""), self.broken("""seq 200000 >lines
                sf run image sh -c 'sleep 600 & echo $! >pid; seq 200000' >out
                kill "$(cd "$GUEST" && cat work/pid)"; cmp lines out""", [], guest=guest, SERVER="dropbear"))

    def test_a_lost_spool_gives_its_last_bytes(self) -> None:
        status, said = self.broken("""sf run image sh -c 'echo last
            until grep -q last $XDG_RUNTIME_DIR/.sf*/1.piece; do :; done; kill -9 0'""", [])
        self.assertRegex(f"{status} {said}",
                         rf"\A{FAILED} last\nsf: .*no longer has the command's input and output: it killed")

    def test_a_job_may_fill_or_empty_the_file_system_of_its_spool(self) -> None:
        data = b"".join(b"%d\n" % number for number in range(150_000))
        (self.here / "in").write_bytes(data)
        for guest in self.guests:
            for damage in ("cat /dev/zero >$XDG_RUNTIME_DIR/full", "rm -rf ${XDG_RUNTIME_DIR:?}/.[!.]*"):
                with self.subTest(guest=guest, damage=damage):
                    self.assertEqual((7, ""), self.broken("""unshare -m sh -ec '
                        mount -t tmpfs -o size=2m spools "$XDG_RUNTIME_DIR"
                        sf run image sh -c "$DAMAGE 2>/dev/null; tee /dev/stderr; exit 7" <in >out 2>errors'""",
                                                          [900_000, 900_000], guest=guest, DAMAGE=damage))
                    self.assertEqual([True, True],
                                     [(self.here / name).read_bytes() == data for name in ("out", "errors")])

    def test_a_job_may_print_before_it_fills_that_file_system(self) -> None:
        self.empty(self.top / "uutils")
        for tool in ("cat", "dd", "head"):
            (self.top / "uutils" / tool).symlink_to("/usr/bin/coreutils")
        self.assertTrue((self.top / "uutils/dd").exists(), "the package rust-coreutils is missing")
        self.guests = {**self.guests, "uutils": f"{self.top}/uutils:/usr/bin:/bin"}
        job = """shown() {
              for _ in $(seq 300); do grep -qx $1 $XDG_RUNTIME_DIR/../here/out && return; sleep 0.1; done; exit 9
            }
            echo first; shown first; seq 30000; shown 30000
            cat /dev/zero >$XDG_RUNTIME_DIR/full 2>/dev/null; seq 30001 200000; exit 7"""
        for guest in self.guests:
            with self.subTest(guest):
                self.assertEqual((7, ""), self.broken("""unshare -m sh -ec '
                    mount -t tmpfs -o size=2m spools "$XDG_RUNTIME_DIR"
                    sf run image sh -c "$JOB" >out'""", [], guest=guest, JOB=job))
                self.assertEqual((0, ""), self.shell("(echo first; seq 200000) | cmp - out"))

    @slow
    def test_a_spool_that_cannot_grow_leaves_the_space_to_the_job(self) -> None:
        (self.here / "in").write_bytes(random.Random(0).randbytes(2 << 20))
        for guest in self.guests:
            with self.subTest(guest):
                self.assertEqual((0, ""), self.broken("""unshare -m sh -ec '
                    mount -t tmpfs -o size=3m spools "$XDG_RUNTIME_DIR"
                    sf run image sh -c "cat; head -c 1000000 /dev/zero >$XDG_RUNTIME_DIR/own" <in >out
                    cmp in out'""", [], guest=guest))

    def test_copies_begin_again(self) -> None:
        whole = 1 << 40
        self.assertEqual((0, ""), self.broken("""mkdir in; seq 200000 >in/data
            sf run image --in in --out back cp data back; cmp in/data back""", [500_000, whole, 500_000, 500_000]))

    def test_a_copy_begins_again_if_ssh_hides_the_break(self) -> None:
        self.assertEqual((0, "400\n"), self.broken(
            "sf run image --out many sh -c 'mkdir many; cd many; touch $(seq 400)'; ls many | wc -l",
            [100_000, 0, 20_000, 100_000], HIDES_BREAKS="1"))

    def test_the_results_come_back_in_the_session_of_the_command_which_ends_with_the_job(self) -> None:
        for guest in self.guests:
            with self.subTest(guest):
                self.empty(self.here, self.there)
                self.assertEqual((0, "1\n9000000 b\nbegin\nend\n"), self.broken("""
                    sf run image --out a --out b sh -c 'echo 1 >a; head -c 9000000 /dev/zero >b'
                    cat a; wc -c b; cat sessions""", [], guest=guest, SESSIONS=str(self.here / "sessions")))

    def test_that_session_brings_the_errors_of_a_copy_and_the_next_result_also_after_a_break(self) -> None:
        (self.top / "failing").mkdir()
        self.install("failing/tar", '#!/bin/sh\ntest "$3" = ./a || exec /bin/tar "$@"\necho cannot read a >&2; exit 2')
        for breaks in ([], [1000]):
            self.empty(self.here, self.there)
            status, said = self.broken("sf run image --out a --out b sh -c 'seq 1000; touch a b' >/dev/null", breaks,
                                       GUEST_PATH=f"{self.top}/failing:/usr/bin:/bin")
            self.assertRegex(f"{status} {said}", rf"\A{FAILED} cannot read a\nsf: --out a: the copy is incomplete")
            self.assertEqual(["b"], os.listdir(self.here))

    def test_each_step_logs_in_if_it_cannot_join_the_master(self) -> None:
        self.assertEqual((0, "done\n"), self.broken(
            "sf run image --out result sh -c 'echo done >result'; cat result", [], DEAF_MASTER="1"))

    def test_a_guest_without_the_tools_has_only_one_connection(self) -> None:
        (self.top / "few").mkdir()
        for tool in ("sh", "mkdir", "mkfifo", "cat", "rm", "seq"):
            (self.top / "few" / tool).symlink_to(f"/bin/{tool}")
        few = {"GUEST_PATH": str(self.top / "few")}
        self.assertEqual((7, "1\n"), self.broken("sf run image -e A=1 sh -c 'echo $A; exit 7'", [], **few))
        status, said = self.broken("sf run image seq 99999 >/dev/null", [1000, 1000], **few)
        self.assertRegex(f"{status} {said}", rf"\A{FAILED} sf: connection lost")


class WithRealFailures(RunTest):
    on_victim = True

    def echoes(self, job: subprocess.Popen[bytes], line: bytes) -> None:
        assert job.stdin and job.stdout
        job.stdin.write(line)
        job.stdin.flush()
        self.assertTrue(select.select([job.stdout], [], [], 600)[0], "the job does not answer")
        self.assertEqual(line, job.stdout.readline())

    def test_a_job_outlives_its_daemon_but_not_its_key(self) -> None:
        keys = f"/auth/namespaces/{self.client.namespace}/keys"
        self.admin.call("POST", keys, {"key_name": "job", "key": "of the job"})
        job = self.start(self.tiny, "--memory", "128", "cat", SHAKENFIST_KEY="of the job")
        self.echoes(job, b"before\n")
        self.node.stop()
        self.node.start()
        self.echoes(job, b"after\n")
        self.admin.call("DELETE", f"{keys}/job")
        self.assertEqual(FAILED, job.wait(DEADLINE))
        self.assertRegex(job.communicate()[1], rb"\Asf: (.*\nsf: )?connection lost: the cluster denied access")

    def test_a_job_logs_in_once_and_may_fill_and_empty_tmp(self) -> None:
        logins = self.logins()
        self.assertEqual(logins[:1] * 2, logins)

    @slow
    def test_each_step_logs_in_if_no_socket_fits_into_the_temporary_directory(self) -> None:
        (self.here / ("x" * 100)).mkdir()
        self.assertEqual(2, len(set(self.logins(TMPDIR=str(self.here / ("x" * 100))))))

    def logins(self, **environment: str) -> list[str]:
        """Returns the connection of each session of a job."""
        (self.here / "in").mkdir()
        self.assertEqual((255, b"last\n", ""), self.on_tiny(
            *self.script(NOTE_LOGINS), "--in", "in", "--out", "a", "--out", "logins", "sh", "-c",
            "rm -rf /tmp/.[!.]*; cat /dev/zero >/tmp/full 2>a; echo last; exit 255", **environment))
        self.assertIn("No space left", (self.here / "a").read_text())
        return (self.here / "logins").read_text().splitlines()

    @slow
    def test_a_killed_job_leaves_no_master_and_no_socket(self) -> None:
        job = self.start(self.tiny, "--memory", "128", "cat", TMPDIR=str(self.here))
        self.echoes(job, b"before\n")
        socket, = (path for path in self.here.glob("*/*") if path.is_socket())
        said = subprocess.run(["ssh", "-F/dev/null", "-Ocheck", f"-S{socket}", "127.0.0.1"], capture_output=True,
                              text=True, check=True).stderr
        master = os.pidfd_open(int(said.split("pid=")[1].split(")")[0]))
        self.addCleanup(os.close, master)
        job.kill()
        self.assertTrue(select.select([master], [], [], DEADLINE)[0], "the master still runs")
        wait_for(lambda: not any(self.here.iterdir()), 10, "the socket is deleted")

    @slow
    def test_a_minute_without_answers_and_more_bytes_than_the_guest_holds(self) -> None:
        job = self.start(self.tiny, "--memory", "128", "sh", "-c", "cat; exit 7")
        self.echoes(job, b"before\n")
        self.node.freeze()
        time.sleep(60)  # The outage lasts this long.
        os.kill(self.node.pid, signal.SIGCONT)
        self.node.thaw()
        data = os.urandom(130 << 20)
        output, errors = job.communicate(data, timeout=1200)
        self.assertEqual((7, b"", True), (job.returncode, errors, output == data))

    @slow
    def test_a_reboot_of_the_guest_ends_the_job(self) -> None:
        job = self.start(self.tiny, "--memory", "128", "sh", "-c", "head -1; read line; reboot -f")
        self.echoes(job, b"before\n")
        errors = job.communicate(b"now\n", timeout=600)[1].decode()
        self.assertRegex(f"{job.returncode} {errors}",
                         rf"\A{FAILED} .*the guest no longer has the command's input and output")

    @slow
    def test_a_build_outlives_restarts_in_its_boot_its_cleaning_and_its_snapshot(self) -> None:
        (self.here / "install").write_text(HOLD_CLEANING)
        build = self.enterContext(subprocess.Popen(
            [SF, "build", "ci", self.tiny, "--memory", "128", "--name", "builder", "sh"], env=self.environment(),
            stdin=self.enterContext((self.here / "install").open()), stdout=subprocess.PIPE, text=True))
        self.addCleanup(build.kill)
        uuid = self.wait_created("builder")["uuid"]
        self.node.kill()
        self.node.start()
        self.client.wait_console(uuid, "cleaning is held", 300)
        self.node.kill()
        self.node.start(SF_CRASH_AT="snapshot:copy")
        wait_for(lambda: self.client.show(uuid)["agent_state"].startswith("ready"), 60, "the agent answers")
        self.client.call("POST", f"/instances/{uuid}/agent/execute", {"command_line": "touch /run/go"})
        self.assertEqual(-signal.SIGKILL, self.node.ended(120))
        self.node.start()
        self.assertRegex(build.communicate(timeout=600)[0], r"\ABuilt image ci")
        self.assertEqual(["label"], [one["artifact_type"] for one in self.client.call("GET", "/artifacts")
                                     if one["namespace"] == self.client.namespace and one["artifact_type"] != "image"])
