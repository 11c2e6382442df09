# SPDX-License-Identifier: Apache-2.0
"""Runs sf, the command line, as people and scripts do."""

import os
import pty
import select
import signal
import subprocess
import time

from support.case import NodeTest
from support.client import WaitTimeout
from support.cluster import SF

# Exit statuses.
REFUSED, USAGE, NOT_FOUND, NOT_ALLOWED, UNREACHABLE, NOT_READY = range(1, 7)
LONGEST_ON_TERMINAL = 900  # seconds; sf gives up on a silent guest before that


def screens(leader, process):
    """Yields all that a terminal has shown so far, whenever there is more, until the program closes it. A terminal
    that nobody reads is full after some hundred lines of progress, and then stops the program."""
    shown = b""
    end = time.monotonic() + LONGEST_ON_TERMINAL
    while (left := end - time.monotonic()) > 0 and select.select([leader], [], [], left)[0]:
        try:
            piece = os.read(leader, 4096)
        except OSError:  # The program has closed the terminal.
            return
        shown += piece
        yield shown
    process.kill()
    raise WaitTimeout(f"{process.args} does not end. Its terminal shows {shown[-2000:]!r}")


class SfCommands:
    """Runs sf for a test case that has a `node` and a `client`."""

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

    def warns(self, warning, *words, **options):
        done = self.run_sf(*words, **options)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn(warning, done.stderr)

    def fails(self, status, *words, **options):
        """Runs sf, which must fail with this status and one line on stderr. Returns that line."""
        done = self.run_sf(*words, **options)
        self.assertEqual(status, done.returncode, f"{words}\n{done.stdout}{done.stderr}")
        self.assertRegex(done.stderr, r"\Asf: .*\n\Z")
        return done.stderr

    def typed(self, *words, keys="", then="", ahead="", client=None, **environment):
        """Runs sf on a terminal. Types `ahead` at once, and `keys` at its prompt, and `then` at a second one. Returns
        the exit status and the text on the terminal."""
        leader, follower = pty.openpty()
        os.write(leader, ahead.encode())
        with subprocess.Popen([str(SF), *words], env=self.environment(client, **environment), stdin=follower,
                              stdout=follower, stderr=follower, start_new_session=True) as process:
            os.close(follower)
            shown = b""
            for shown in screens(leader, process):
                if keys and shown.endswith((b": ", b"] ")):
                    os.write(leader, keys.encode())
                    keys, then = then, ""
        os.close(leader)
        return process.returncode, shown.decode()

    def on_terminal(self, *words, interrupt=False, on_output=lambda: None):
        """Runs sf with stderr on a terminal. Returns the exit status and the text there.
        `interrupt` sends Ctrl-C after the first text."""
        leader, follower = pty.openpty()
        with subprocess.Popen([str(SF), *words], env=self.environment(),
                              stdout=subprocess.DEVNULL, stderr=follower) as process:
            os.close(follower)
            shown = b""
            for shown in screens(leader, process):
                on_output()
                if interrupt:
                    process.send_signal(signal.SIGINT)
                    interrupt = False
        os.close(leader)
        return process.returncode, shown.decode()


class SfTest(SfCommands, NodeTest):
    """Tests of sf with one node."""
