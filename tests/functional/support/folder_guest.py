# SPDX-License-Identifier: Apache-2.0
"""A shell on a folder stands in for the guest `box`, so that the real sf can run thousands of times.

A small server answers for the cluster, and a script takes the place of ssh. The guest's commands run on this machine,
so tests give them only paths in their own folder."""

import base64
import hashlib
import http.server
import json
import os
import pathlib
import random
import shutil
import subprocess
import tempfile
import threading
import unittest

from support.client import DEADLINE
from support.cluster import LONG, SF

NOBODY = 65534
INSTANCE = {"uuid": "0" * 32, "name": "box", "namespace": "me", "state": "created", "power_state": "on", "lease": True,
            "login": {"user": "me", "host_keys": ["ssh-ed25519 AAAA"], "boot": "complete", "from_agent": True}}

# With CUT_INPUT or CUT_OUTPUT, the connection of a copy breaks after this number of bytes. It cannot multiplex.
# With CUT_OUTPUT, a job's session ends with its spool, so that each copy has a connection of its own.
SSH = """#!/bin/dash
test "$1" != -M || exit 255
log=/dev/null
for word; do case $word in -E*) log=${word#-E} ;; -i*) test -e "${word#-i}" || exit 255 ;; esac; done
echo "debug1: Entering interactive session." >"$log"
guest() { setsid env --default-signal -C "$GUEST" PATH="$GUEST_PATH" sh -c "$word"; }
case $word in *.sf-spool-*)
  if [ -n "$CUT_OUTPUT" ]; then sed -u '/ close_spool$/q' | guest; exit 255; fi
  unset CUT_INPUT ;;
esac
if [ -n "$CUT_INPUT" ]; then stdbuf -o0 head -c "$CUT_INPUT" | tee "$PASSED" | guest; exit 255; fi
if [ -n "$CUT_OUTPUT" ]; then guest | head -c "$CUT_OUTPUT" | tee "$PASSED"; exit 255; fi
guest
status=$?
echo "debug1: Exit status $status" >"$log"
exit $status
"""


class Cluster(http.server.BaseHTTPRequestHandler):
    def answer(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if key := self.headers.get("Sec-WebSocket-Key"):
            accept = base64.b64encode(hashlib.sha1(f"{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode()).digest())
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                             b"Sec-WebSocket-Accept: %s\r\n\r\n" % accept)
            greeting = self.server.greet()
            self.wfile.write(bytes([0x82, len(greeting)]) + greeting)
        elif self.path.endswith("/data"):  # A download that never ends.
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 200000\r\n\r\n" + bytes(100_000))
            self.rfile.read(1)
        else:
            answers = {"auth": {"access_token": "token", "release": "99"}, "ticket": {"path": "/stream"}}
            body = json.dumps(answers.get(self.path.split("/")[-1], self.server.instance)).encode()
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    do_GET = do_POST = do_DELETE = answer


class FolderGuestTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0:
            raise unittest.SkipTest("only root can act as several users")
        cls.top = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        cls.top.chmod(0o755)
        cls.addClassCleanup(os.umask, os.umask(0o022))
        for name in ("bin", "busybox", "bare"):
            (cls.top / name).mkdir()
        shutil.copyfile(SF, cls.top / "bin/sf")  # Another user may not reach the build.
        (cls.top / "bin/sf").chmod(0o755)
        cls.install("bin/ssh", SSH)
        cls.install("bare/stat", "#!/bin/sh\nexit 127\n")
        (cls.top / "bare/sh").symlink_to("/bin/bash")
        subprocess.run([shutil.which("busybox"), "--install", "-s", cls.top / "busybox"], check=True)
        cls.guests = {"GNU": "/usr/bin:/bin", "BusyBox": f"{cls.top}/busybox",
                      "bash without stat": f"{cls.top}/bare:/usr/bin:/bin"}
        cls.server = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Cluster))
        threading.Thread(target=cls.server.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.server.shutdown)

    @classmethod
    def install(cls, name, script):
        (cls.top / name).write_text(script)
        (cls.top / name).chmod(0o755)

    def setUp(self):
        self.server.instance = INSTANCE
        self.server.greet = lambda: b"SSH-"
        self.here, self.there = self.top / "here", self.top / "there"
        self.empty(self.here, self.there)

    @staticmethod
    def empty(*folders):
        for folder in folders:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()

    def for_seeds(self, count, check):
        """Calls `check` with `count` seeded generators. SF_SEEDS=FIRST:END chooses other seeds."""
        first, end = map(int, os.environ.get("SF_SEEDS", f"0:{count * (20 if LONG else 1)}").split(":"))
        for seed in range(first, end):
            with self.subTest(seed=seed):
                check(random.Random(seed))

    def start(self, *words, user=0, umask=0o022, guest="GNU", **more):
        environment = {"PATH": f"{self.top}/bin:/usr/bin:/bin", "HOME": "/nonexistent", "GUEST": self.there,
                       "GUEST_PATH": self.guests[guest], "SHAKENFIST_NAMESPACE": "me", "SHAKENFIST_KEY": "key",
                       "SHAKENFIST_API_URL": f"http://127.0.0.1:{self.server.server_port}", **more}
        return subprocess.Popen(words, env=environment, cwd=self.here, user=user, group=user, extra_groups=[],
                                umask=umask, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                start_new_session=True, errors="surrogateescape")

    @staticmethod
    def finish(process):
        """Returns the exit status, and output and errors together."""
        try:
            said = process.communicate(timeout=DEADLINE)[0]
        finally:
            process.kill()
        return process.returncode, said

    def outcome(self, *words, **options):
        return self.finish(self.start(*words, **options))

    def shell(self, script, **options):
        return self.outcome("sh", "-ec", script, **options)
