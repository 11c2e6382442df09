# SPDX-License-Identifier: Apache-2.0
"""Tests sf run, which gives one command a fresh machine, with the tiny guest. test_cloud_init does the same with
Debian."""
import os
import signal
import stat
import time

from support import manual
from support.client import DEADLINE
from support.cluster import BOOT, ci, core, gate, slow, wait_for
from support.run_case import FAILED, RunTest
from support.times import check_time, timed

pytestmark = gate
LEASE, RENEWAL = 90, 10  # seconds
ODD = (b"a b", b"-n", b"it's $HOME *", b"line\nbreak", b"\xff\xfe", "größe".encode(), b"x" * 200)
OWN_SERVER = """tar -C / -xf /boot/ssh.tar; mkdir -p ~/.ssh; cut -f2 /run/meta | grep ^ssh- >~/.ssh/authorized_keys
/usr/bin/dropbearkey -t ed25519 -f /run/other >/dev/null; /usr/sbin/dropbear -r /run/other >/dev/null 2>&1"""


def content(folder):
    return {path.relative_to(folder): (path.lstat().st_mode, os.readlink(path) if path.is_symlink() else
                                       path.is_file() and path.read_bytes()) for path in folder.rglob("*")}


class Run(RunTest):
    @core
    def test_a_command_gets_its_words_streams_and_files_and_a_killed_job_leaves_nothing(self):
        secrets = self.here / "secrets"
        secrets.mkdir()
        started_at = time.monotonic()
        killed = self.start(self.empty, "--memory", "128", "--name", "killed", TMPDIR=str(secrets))
        orphan = self.wait_created("killed")
        self.assertEqual([True], [b"PRIVATE KEY" in file.read_bytes() for file in secrets.glob("*/*")])
        waiting = self.start(self.empty, "--memory", "128", "--name", "waiting")
        killed.kill()
        killed_at = time.monotonic()
        wait_for(lambda: not any(secrets.iterdir()), 10, "the key of the killed job is deleted")
        renewed = self.wait_created("waiting")
        events = self.client.events(renewed["uuid"])

        source = self.here / "source"
        (source / "empty").mkdir(parents=True)
        for name in ODD:
            (source / os.fsdecode(name)).write_bytes(name)
        (source / "tool").write_bytes(os.urandom(300_000))
        (source / "tool").chmod(0o751)
        (source / "empty/up").symlink_to("../tool")
        script = """printf "[%s]" "$@"; cat; echo oops >&2
            mkdir -p /tmp/b; cp -a . /tmp/b/report; mv /tmp/b build; sleep 9999 & exit 255"""
        words = ("--json", "", "help", "--", *map(os.fsdecode, ODD))
        self.assertEqual((255, os.fsencode("".join(f"[{word}]" for word in words)) + b"in\0put", "oops\n"),
                         self.on_tiny("--name", "job", "--in", "source", "--out", "build/report/", "--",
                                      "sh", "-c", script, "sh", *words, stdin=b"in\0put"))
        self.assertEqual(content(source), content(self.here / "build/report"))
        self.wait_gone("job")
        self.assertEqual(["sf-jobs"], [one["name"] for one in self.client.call("GET", "/networks")])

        self.wait_gone("killed", 120)
        check_time(time.monotonic() - killed_at, 120, "the instance of a killed job is deleted")
        self.assertGreater(time.monotonic() - max(started_at, killed_at - RENEWAL), LEASE)
        self.assertIn("nobody renewed its lease", self.client.history(orphan["uuid"]))
        self.assertEqual(renewed["version"], self.client.show(renewed["uuid"])["version"])
        self.assertEqual(events, self.client.events(renewed["uuid"]))
        waiting.send_signal(signal.SIGINT)
        self.assertEqual(-signal.SIGINT, waiting.wait(DEADLINE))
        self.wait_gone("waiting")
        kept = {one["instance_name"] for one in self.client.call("GET", "/kept-disks")}
        self.assertEqual(set(), kept & {"job", "killed", "waiting"})

    @slow
    @timed
    def test_the_instance_of_a_killed_job_is_deleted_in_time(self):
        self.test_a_command_gets_its_words_streams_and_files_and_a_killed_job_leaves_nothing()

    def test_a_lost_stream_fails_and_still_brings_only_harmless_files(self):
        status, _, errors = self.on_tiny("--out", "out", "--", "sh", "-c", """
            mkdir -p out; cd out; echo once >>runs; chown 7:7 runs; chmod 6755 runs
            mknod disk b 254 0; ln -s /etc/passwd absolute; ln -s ../.. above
            kill -9 0""")
        self.assertEqual(FAILED, status, errors)
        self.assertRegex(errors, r"skipped .* \(and 2 more not copied\)\n.*connection lost[:,] ")
        self.assertEqual([(stat.S_IFREG | 0o755, b"once\n")], list(content(self.here / "out").values()))
        self.assertEqual(os.geteuid(), (self.here / "out/runs").stat().st_uid)

    def test_reach_makes_a_network_that_ends_with_the_machine(self):
        # sf gives the node only a second to record a refusal, so the command stays until its input ends.
        job = self.start(self.tiny, "--memory", "128", "--name", "shut", "--reach", "good.example", "--",
                         "sh", "-c", "nslookup bad.example.; status=$?; cat; exit $status")
        network = self.wait_created("shut")["interfaces"][0]["network_uuid"]
        wait_for(lambda: job.poll() is not None or "bad.example" in self.client.history(network, "networks"), BOOT,
                 "the node has recorded the refusal", self.node.tail)
        errors = job.communicate(timeout=DEADLINE)[1].decode()
        self.assertEqual(1, job.returncode, errors)
        self.assertRegex(errors, "--reach: names refused.*bad.example")
        wait_for(lambda: "shut" not in self.sf("network", "list"), 30, "the network is deleted")
        self.sf("network", "create", "ci", "10.1.0.0/24", "--reach", "github.com,192.0.2.0/24")
        self.assertEqual(["192.0.2.0/24", "github.com"], self.client.call("GET", "/networks/ci")["reach"])
        self.sf("network", "reach", "ci", "all")
        self.assertIsNone(self.client.call("DELETE", "/networks/ci")["reach"])

    @ci
    def test_a_job_reaches_a_neighbour_only_in_a_network_of_its_choice(self):
        def neighbour(name, network):
            self.run_sf("instance", "create", name, self.tiny, "--memory", "128", "-n", network).check_returncode()
            self.addCleanup(self.sf, "instance", "delete", name)
            return self.client.show(name)["interfaces"][0]["ipv4"]

        team, spare = neighbour("team", "default"), neighbour("spare", "sf-jobs")
        for name in ("team", "spare"):
            self.client.wait_console(name, "built-in shell", BOOT)
        script = f"""for to in {team} {spare} $(ip route | awk '/default/ {{print $3}}'); do
            ping -c 2 -W 3 $to >/dev/null && echo yes || echo no; done"""
        self.assertEqual((0, b"no\nno\nyes\n"), self.on_tiny("--", "sh", "-c", script)[:2])
        self.assertEqual((0, b"yes\nno\nyes\n"), self.on_tiny("-n", "default", "--", "sh", "-c", script)[:2])

    def test_a_wrong_host_key_is_refused(self):
        status, output, errors = self.on_tiny(*self.script(OWN_SERVER), "--", "echo", "ran")
        self.assertEqual((FAILED, b""), (status, output))
        self.assertIn("host key does not match the one it reported", errors)

    def test_a_guest_that_does_not_come_up(self):
        status, _, errors = self.job(self.empty, "--memory", "128", "--name", "silent", "--boot-timeout", "1s")
        self.assertEqual(FAILED, status)
        self.assertIn("--trust-first-key", errors)
        self.wait_gone("silent")
        for words in ((), ("--nonsense",), (self.empty, "--out", "../x"), (self.empty, "--in", "none"),
                      ("label:none",)):
            self.assertEqual(FAILED, self.job(*words)[0], words)

    @slow
    def test_the_console_is_shown_and_the_first_key_can_be_trusted(self):
        self.assertIn("console: last words", self.on_tiny(*self.script("echo last words >/dev/ttyS0; poweroff -f"))[2])
        self.assertEqual((0, b"root\n"), self.on_tiny(*self.script(f"{OWN_SERVER}; sleep 9999"), "--trust-first-key",
                                                      "--keep", "--name", "kept", "--", "id", "-un")[:2])
        self.assertFalse(self.named("kept")[0]["lease"])
        self.client.delete(self.named("kept")[0]["uuid"])


class FromGroup(RunTest):
    def group(self, *words):
        self.assertEqual(0, self.run_sf("group", "create", "ci", *words).returncode)
        self.addCleanup(self.sf, "group", "delete", "ci")

    def test_a_shell_on_a_terminal_with_the_key_of_the_group(self):
        self.group(self.tiny, "--memory", "128", "-n", "sf-jobs", "-s", "")
        (self.here / "stranger").mkdir()
        before = self.client.call("GET", "/groups/ci")["members"]
        status, _, errors = self.job("--from", "ci", HOME=str(self.here / "stranger"))
        self.assertEqual((FAILED, before), (status, self.client.call("GET", "/groups/ci")["members"]))
        self.assertIn("none of your SSH keys", errors)

        status, shown = self.typed("run", "--from", "ci", ahead="test -t 0 && test -t 1 && exit 7\n")
        self.assertEqual(7, status, shown[-2000:])

    def test_the_agent_adds_a_key_and_the_recipe_runs(self):
        create, job = manual.commands("CI jobs")
        self.group("1", "128", "-d", self.tiny, "-n", create[create.index("--network") + 1])
        (self.here / "ci.sh").write_text("mkdir -p build; echo passed >build/report")
        self.assertEqual((0, b""), self.job(*job[2:])[:2])
        self.assertEqual("passed\n", (self.here / "build/report").read_text())


@slow
class Outage(RunTest):
    def test_no_lease_ends_while_the_database_is_away_or_soon_after(self):
        jobs = [self.start(self.empty, "--memory", "128", "--name", name) for name in ("killed", "alive")]
        machines = [self.wait_created(name) for name in ("killed", "alive")]
        jobs[0].kill()
        self.bed.hosts("db", "stop")
        try:
            time.sleep(300)  # The outage lasts this long.
        finally:
            self.bed.hosts("db", "start")
        back = time.monotonic()
        wait_for(lambda: self.client.request("GET", "/instances").status == 200 and not self.named("killed"), 150,
                 "the lease ends")
        self.assertGreater(time.monotonic() - back, 85)
        self.assertEqual((None, "created"), (jobs[1].poll(), self.client.show(machines[1]["uuid"])["state"]))
