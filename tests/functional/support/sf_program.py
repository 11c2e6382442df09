# SPDX-License-Identifier: Apache-2.0
"""Runs sf, the command line, as people and scripts do."""

import os
import pty
import signal
import subprocess

from support.case import NodeTest
from support.cluster import SF

# Exit statuses.
REFUSED, USAGE, NOT_FOUND, NOT_ALLOWED, UNREACHABLE, NOT_READY = range(1, 7)


class SfTest(NodeTest):

    def environment(self, client=None, **more):
        """An environment with the test's settings only. Files in HOME or /etc/sf have no effect."""
        client = client or self.client
        return {"PATH": f"{SF.parent}:{os.environ['PATH']}", "HOME": "/nonexistent",
                "SHAKENFIST_API_URL": self.node.url, "SHAKENFIST_NAMESPACE": client.namespace,
                "SHAKENFIST_KEY": client.key, **more}

    def run_sf(self, *words, client=None, stdin="", **environment):
        return subprocess.run([str(SF), *words], env=self.environment(client, **environment),
                              input=stdin, text=True, capture_output=True, timeout=120)

    def sf(self, *words, **options):
        """Runs sf, which must succeed. Returns its output."""
        done = self.run_sf(*words, **options)
        self.assertEqual((0, ""), (done.returncode, done.stderr), f"{words}\n{done.stdout}")
        return done.stdout

    def fails(self, status, *words, **options):
        """Runs sf, which must fail with this status and one line on stderr. Returns that line."""
        done = self.run_sf(*words, **options)
        self.assertEqual(status, done.returncode, f"{words}\n{done.stdout}{done.stderr}")
        self.assertRegex(done.stderr, r"\Asf: .*\n\Z")
        return done.stderr

    def typed(self, *words, keys="", client=None, **environment):
        """Runs sf on a terminal, and types `keys` at its prompt. Returns the exit status and
        the text on the terminal."""
        leader, follower = pty.openpty()
        with subprocess.Popen([str(SF), *words], env=self.environment(client, **environment), stdin=follower,
                              stdout=follower, stderr=follower, start_new_session=True) as process:
            os.close(follower)
            shown = b""
            try:
                while piece := os.read(leader, 4096):
                    shown += piece
                    if keys and shown.endswith((b": ", b"] ")):
                        os.write(leader, keys.encode())
                        keys = ""
            except OSError:
                pass  # reading fails when the program has closed the terminal
        os.close(leader)
        return process.returncode, shown.decode()

    def on_terminal(self, *words, interrupt=False):
        """Runs sf with stderr on a terminal. Returns the exit status and the text there.
        `interrupt` sends Ctrl-C after the first text."""
        leader, follower = pty.openpty()
        with subprocess.Popen([str(SF), *words], env=self.environment(),
                              stdout=subprocess.DEVNULL, stderr=follower) as process:
            os.close(follower)
            shown = b""
            try:
                while piece := os.read(leader, 4096):
                    shown += piece
                    if interrupt:
                        process.send_signal(signal.SIGINT)
                        interrupt = False
            except OSError:
                pass  # reading fails when the program has closed the terminal
        os.close(leader)
        return process.returncode, shown.decode()
