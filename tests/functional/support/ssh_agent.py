# SPDX-License-Identifier: Apache-2.0
"""Makes SSH keys, and runs an ssh-agent for a test."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from support.cluster import wait_for

MAX_AUTH_TRIES = 6  # sshd's default


def make_key(path: pathlib.Path) -> str:
    """Returns the public key."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return path.with_suffix(".pub").read_text()


@contextlib.contextmanager
def ssh_agent(others: int, *keys: pathlib.Path) -> Iterator[dict]:
    """Yields the variables of an agent that has `others` keys that fit nowhere, and then `keys`."""
    with tempfile.TemporaryDirectory() as name:
        socket, *files = (pathlib.Path(name, str(number)) for number in range(others + 1))
        for file in files:
            make_key(file)
        with subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.DEVNULL) as agent:
            try:
                wait_for(socket.exists, 10, "the ssh-agent listens")
                variables = {"SSH_AUTH_SOCK": str(socket)}
                subprocess.run(["/usr/bin/ssh-add", "-q", *files, *keys], env=variables, check=True)
                yield variables
            finally:
                agent.terminate()
