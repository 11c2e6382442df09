# SPDX-License-Identifier: Apache-2.0
"""Compares the words that reach a guest: by sf ssh with ssh, and by sf run with env. Also tests how sf run treats
variables, signals and results. A folder stands in for the guest; test_ssh has a real one."""

import os
import re
import signal
import socket
import socketserver
import struct
import threading

from support.cluster import ci, gate, wait_for
from support.folder_guest import INSTANCE, FolderGuestTest

pytestmark = gate
ODD = ("", " ", "-", "--", "help", "box", "ssh", "run", "ls", "a b", "it's", '"$HOME" `id` *', "\\n%s!", "line\nbreak",
       "A=1", "-it", "-tt", "--json=false", "--namespace=ci", "größe", os.fsdecode(b"\xff"))
OF_SF = (["--json"], ["--simple"], ["--namespace", "me"], ["--namespace=me"], ["--async", "block"], ["--key", "help"])
OF_SSH = (["-t"], ["-l", "me"], ["-lme"], ["-tl", "help"], ["-i", "/dev/null"], ["-ti", "/dev/null"])
OF_RUN = (["-it"], ["--rm"], ["-e", "A=1"], ["-te", "A=1"], ["--name", "help"], ["--memory=128"], ["-l", "run"])


class SharedConnection(socketserver.BaseRequestHandler):
    """Answers as the master of a shared connection (PROTOCOL.mux of OpenSSH). It prints the command that the real ssh
    would send to the server."""

    def receive(self):
        length, = struct.unpack(">I", self.request.recv(4, socket.MSG_WAITALL))
        return self.request.recv(length, socket.MSG_WAITALL)

    def send(self, *numbers):
        self.request.sendall(struct.pack(f">{len(numbers) + 1}I", 4 * len(numbers), *numbers))

    def handle(self):
        hello, exited, alive, opened, terminal_name_at = 1, 0x80000004, 0x80000005, 0x80000006, 32
        self.receive()
        self.send(hello, 4)
        self.send(alive, int.from_bytes(self.receive()[4:8]), os.getpid())
        session = self.receive()
        rest = session[terminal_name_at:]
        rest = rest[4 + int.from_bytes(rest[:4]):]
        streams = [socket.recv_fds(self.request, 1, 1)[1][0] for _ in range(3)]
        os.write(streams[1], b"command: " + rest[4:4 + int.from_bytes(rest[:4])])
        for stream in streams:
            os.close(stream)
        self.send(opened, int.from_bytes(session[4:8]), 1)
        self.send(exited, 1, 0)


class WordsTest(FolderGuestTest):
    def setUp(self):
        super().setUp()
        helps = self.shell("sf --help; sf ssh --help; sf build --help")[1]
        self.flags = sorted(set(re.findall(r"(?<![\w-])--?[a-zA-Z][\w-]*", helps)))
        self.assertLessEqual({"--json", "--namespace", "--login", "-e", "--from"}, set(self.flags))

    def arguments(self, random):
        return [random.choice(random.choice((ODD, self.flags))) for _ in range(random.randrange(7))]

    @staticmethod
    def around(random, *kinds):
        """Draws a flag of each kind, or none. Returns those before an object, and those after it."""
        before, after = [], []
        for kind in random.sample(kinds, len(kinds)):
            random.choice((before, after, [])).append(random.choice(kind))
        return before, after


class BesideSsh(WordsTest):
    def test_the_guest_gets_the_same_command(self):
        master = self.enterContext(socketserver.UnixStreamServer(str(self.top / "master"), SharedConnection))
        threading.Thread(target=master.serve_forever, daemon=True).start()
        self.addCleanup(master.shutdown)
        self.install("bin/ssh", f"""#!/bin/sh
            exec /usr/bin/ssh -q -F /dev/null -oControlPath={self.top}/master -oProxyCommand=false "$@" """)
        self.for_seeds(50, self.compare)

    def compare(self, random):
        before, after = self.around(random, OF_SF, OF_SSH)
        command = self.arguments(random)
        if random.random() < 0.1:
            parts = [*before, ["--", "box"], command]
        else:
            parts = [*before, ["box"], *after, [random.choice(("lsblk", "lsblk", "--", "help", "", "-")), *command]]
        ours = [*random.choice((["ssh"], ["instance", "ssh"], ["--uuid", "ssh"])), *sum(parts, [])]
        expected = self.outcome("ssh", *sum((part for part in parts[:-1] if part not in OF_SF), []), *parts[-1])
        self.assertRegex(expected[1], "^command: ")
        self.assertEqual(expected, self.outcome("sf", *ours), ascii(ours))


class BesideEnv(WordsTest):
    def test_the_program_gets_the_same_words(self):
        self.install("bin/words", """#!/bin/sh\nprintf '[%s]' "$V" "$@"; exit $#""")
        self.for_seeds(30, self.compare)

    def compare(self, random):
        guest = random.choice(list(self.guests))
        command = [random.choice((f"{self.top}/bin/words",) * 3 + ("echo",)), *self.arguments(random)]
        variables = [f"V={random.choice(ODD)}"] if random.random() < 0.3 else []
        before, after = self.around(random, OF_SF, OF_RUN)
        ours = ["run", *sum(before, []), "image", *(f"--env={one}" for one in variables), *sum(after, []),
                *random.choice(([], ["--"])), *command]
        self.assertEqual(self.outcome("env", f"PATH={self.guests[guest]}", *variables, *command),
                         self.outcome("sf", *ours, guest=guest), ascii(ours))

    def test_the_differences_that_the_manual_lists(self):
        self.assertEqual([7, 127], [self.shell(f"sf run image {words}")[0] for words in ("exit 7", "A=1 true")])


class Job(FolderGuestTest):
    def test_variables_apply_only_to_the_command(self):
        self.assertEqual((0, "/opt/bin\n"), self.shell("sf run image -e PATH=/opt/bin /usr/bin/printenv PATH"))
        (self.here / "env").write_text('A="k1=v1\nk2=v2"\n')
        self.assertEqual((125, "sf: line 1 of env: unterminated quote; use -e NAME for a multi-line value\n"),
                         self.shell("sf run image --env-file env printenv A"))

    def test_one_file_arrives_under_its_name(self):
        self.assertEqual((0, "it ran\n750 ./-job\nit ran\nlink\n"), self.shell("""mkdir deep
            echo 'echo it ran' >deep/-job; chmod 750 deep/-job; touch deep/other; ln -s deep/-job link
            sf run image --in deep/-job -- sh -c './-job; stat -c "%a %n" ./*; rm ./*'
            sf run image --in link -- sh -c 'test ! -h link && ./link && ls'"""))
        self.assertEqual((125, "sf: --in /dev/null is not a directory or a regular file\n"),
                         self.shell("sf run image --in /dev/null true"))

    def test_a_signal_runs_the_trap_whose_results_come_back(self):
        for guest in self.guests:
            self.empty(self.here, self.there)
            job = self.start("sf", "run", "image", "--out", "last", "sh", "-c", """exec 2>/dev/null
                trap 'echo words | tee last; exit 3' TERM; sh -c 'echo ready; exec sleep 100'""", guest=guest)
            self.assertEqual("ready\n", job.stdout.readline())
            job.send_signal(signal.SIGTERM)
            self.assertEqual((3, "\nInterrupted: deleting the machine.\nwords\n"), self.finish(job))
            self.assertEqual("words\n", (self.here / "last").read_text())

    def test_a_signal_reaches_a_command_with_its_own_process_group(self):
        job = self.start("sf", "run", "image", "timeout", "100", "sh", "-c",
                         "trap 'exit 3' TERM; sh -c 'echo ready; exec sleep 100'")
        self.assertEqual("ready\n", job.stdout.readline())
        job.send_signal(signal.SIGTERM)
        self.assertEqual(3, self.finish(job)[0])

    def test_the_status_is_all_that_tells_of_a_killed_command(self):
        for guest in self.guests:
            self.assertEqual((137, ""), self.outcome("sf", "run", "image", "sh", "-c", "kill -9 $$", guest=guest))

    @ci
    def test_what_has_changed_on_both_sides_is_kept_twice(self):
        status, said = self.shell("""mkdir gone; echo old | tee both alike mine theirs deleted kind tool >gone/a
            sf run image --in . --out . sh -c 'echo job | tee both alike theirs deleted >new; chmod +x tool
                rm kind; mkdir kind; echo job >kind/a
                cd ../../here; echo own | tee both mine new kind >tool; echo job >alike; rm -r deleted gone'""")
        self.assertEqual((125, ["both", "deleted", "kind", "new"]),
                         (status, sorted(re.findall(r"(\w+) changed both locally and in the guest", said))), said)
        self.assertEqual({**dict.fromkeys(("both", "mine", "new", "kind", "tool"), "own\n"),
                          **dict.fromkeys(("alike", "theirs", "both.from-guest", "deleted.from-guest", "new.from-guest",
                                           "kind.from-guest/a"), "job\n")},
                         {str(path.relative_to(self.here)): path.read_text()
                          for path in self.here.rglob("*") if path.is_file()})
        self.assertTrue(os.access(self.here / "tool", os.X_OK))

    def test_one_file_that_the_guest_has_not_changed_does_not_come_back(self):
        self.assertEqual((0, "own\n"), self.shell("""echo old >a
            sf run image --in a --out a sh -c 'echo own >../../here/a'; cat a"""))

    def test_results_replace_those_of_an_earlier_job(self):
        self.assertEqual((0, "a\nb\nc\n400\n"), self.shell("""mkdir out; touch out/a; chmod 400 out/a; ln out/a out/b
            ln -s a out/c; sf run image --out out sh -c 'mkdir out; for one in a b c; do echo $one >out/$one; done'
            cat out/*; stat -c %a out/a"""))

    def test_links_that_point_into_the_copy_become_relative(self):
        for guest in self.guests:
            self.empty(self.here, self.there)
            self.assertEqual((0, "1\n..\n1\n" * 3), self.shell("""
                sf run image --out b sh -c 'mkdir -p b/1; ln -s b alias
                    ln -s $PWD/b/1 b/last; ln -s $PWD/b b/1/top; ln -s ../b/1 b/around'
                sf cp box:work/b c; sf cp box:work/alias d
                for copy in b c d; do readlink $copy/last $copy/1/top $copy/around; done""", guest=guest))

    def test_a_job_leaves_the_terminal_to_the_foreground_and_warns_before_it_stops(self):
        leader, follower = os.openpty()
        self.addCleanup(os.close, leader)
        self.addCleanup(os.close, follower)
        os.write(leader, b"typed\n")
        (self.here / "session").write_text("""set -m
            sf run image sh -c 'sleep 1; echo behind' >log 2>&1 &
            wait $!; echo $? >>log
            sf run image sh -c 'head -1; head -1' >>log 2>&1; echo $? >>log
            fg; echo $? >>log""")
        (self.here / "log").touch()
        shell = self.start("sh", "-c", f"exec bash session <>{os.ttyname(follower)} >&0 2>&0")
        self.addCleanup(shell.kill)
        log = (self.here / "log").read_text
        wait_for(lambda: "typed" in log(), 30, "the job in the foreground has its input", log)
        os.write(leader, b"\x1a")
        wait_for(lambda: "148" in log(), 30, "Ctrl-Z has stopped it", log)
        os.write(leader, b"more\n")
        self.assertEqual((0, ""), self.finish(shell))
        self.assertEqual("behind\n0\ntyped\n148\nmore\n0\n", log())
        self.assertIn(b"a suspended job loses its machine", os.read(leader, 4096))

    def test_a_failed_boot_is_named_at_once(self):
        self.server.instance = {**INSTANCE, "login": {**INSTANCE["login"], "host_keys": [], "error": "no keys"}}
        status, said = self.shell("sf run image --boot-timeout 5s true")
        self.assertEqual(125, status)
        self.assertIn("sf: cloud-init failed in box: no keys", said)

    def test_a_job_does_not_run_if_its_user_data_has_failed(self):
        self.server.instance = {**INSTANCE, "login": {**INSTANCE["login"], "error": "no such package"}}
        self.assertEqual((0, "sf: warning: cloud-init failed in box: no such package\nran\n"),
                         self.shell("sf run image echo ran"))
        self.server.instance["user_data"] = "IyE="
        status, said = self.shell("sf run image touch ../ran")
        self.assertEqual((125, "sf: cloud-init failed in box: no such package", False),
                         (status, said.splitlines()[-1], (self.there / "ran").exists()))
