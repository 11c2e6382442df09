# SPDX-License-Identifier: Apache-2.0
"""Jobs and connections that last while something happens to a cluster. No connection has keepalive, and each has one
end that only receives. That end connects again after a reset."""

import contextlib
import fcntl
import socket
import termios
import threading
import time
from collections.abc import Callable

from machines import Machine, wait_for
from rented import CLIENT, enter_namespace

GOES_ON, RESET, HANGS = "goes on", "is reset", "hangs"
SERVER_PORT, GUEST_PORT = 7000, 7001
USER_DATA = f"""#!/bin/sh
exec >/dev/null 2>&1
while sleep 1; do nc -w 2 {CLIENT} {SERVER_PORT} -e dd of=/dev/null; done &
nc -ll -p {GUEST_PORT} -e sh -c 'while echo; do sleep 1; done' &
"""
# It prints numbered lines until it reads one, and then says how many it has printed.
JOB = "n=0; until read -t 1 _; do n=$((n + 1)); echo $n; done; echo $n lines; exit 7"


class Connection:
    """The outside end, which runs in a thread in the network namespace `netns`."""

    def __init__(self, netns: str, work: Callable[[], None]):
        self.connections = self.bytes = 0
        self.ended = threading.Event()

        def run() -> None:
            enter_namespace(netns)
            work()

        threading.Thread(target=run, daemon=True).start()

    def flows(self, seconds: float) -> bool:
        before, end = self.bytes, time.monotonic() + seconds
        while self.bytes < before + 2 and time.monotonic() < end:
            time.sleep(0.1)
        return self.bytes >= before + 2

    def fate(self, connections_before: int, seconds: float) -> str:
        if not self.flows(seconds):
            return HANGS
        return GOES_ON if self.connections == connections_before else RESET


class Download(Connection):
    """The server from which the guest downloads. It counts the bytes that the guest has acknowledged."""

    def __init__(self, netns: str):
        super().__init__(netns, self.serve)

    def serve(self) -> None:
        with socket.create_server((CLIENT, SERVER_PORT)) as server, contextlib.ExitStack() as links:
            server.settimeout(0.5)
            link = None
            while not self.ended.is_set():
                with contextlib.suppress(TimeoutError):
                    link = links.enter_context(server.accept()[0])
                    self.connections += 1
                with contextlib.suppress(OSError):
                    if link and not any(fcntl.ioctl(link, termios.TIOCOUTQ, bytes(4))):
                        self.bytes += link.send(b".")


class Visitor(Connection):
    """A client of a published port."""

    def __init__(self, netns: str, address: tuple[str, int]):
        self.address = address
        super().__init__(netns, self.receive)

    def receive(self) -> None:
        while not self.ended.wait(0.5):
            with contextlib.suppress(OSError), socket.create_connection(self.address, timeout=2) as link:
                self.connections += 1
                while not self.ended.is_set():
                    with contextlib.suppress(TimeoutError):
                        if not link.recv(100):
                            break
                        self.bytes += 1


class Job:
    """An `sf run` that is typed on `client`, with its guest on `node`."""

    def __init__(self, client: Machine, node: Machine):
        self.client, self.node = client, node
        self.path = client.run("mktemp -d /srv/job.XXXX").stdout.strip()
        self.folder = client.disk / self.path.removeprefix("/srv/")
        (self.folder / "run").write_text(f"""cd {self.path}; mkfifo in
            sf run tiny --memory 128 -p {node.name} -- sh -c '{JOB}' <>in >out 2>errors; echo $? >status""")
        client.run(f"systemd-run -E HOME=/root sh {self.path}/run").check_returncode()

    def read(self, name: str) -> str:
        return (self.folder / name).read_text() if (self.folder / name).exists() else ""

    def runs(self) -> bool:
        """Waits for another line, or for the end."""
        before = self.read("out")
        wait_for(lambda: self.read("status") or self.read("out") != before, 400,
                 f"the job on {self.node.name} prints or ends", lambda: self.read("errors"))
        return not self.read("status")

    def ends_whole(self) -> bool:
        self.client.run(f"echo 1<>{self.path}/in")
        status = wait_for(lambda: self.read("status"), 240, "the job ends", lambda: self.read("errors"))
        *lines, last = self.read("out").splitlines()
        return (status, lines, last) == ("7\n", [str(n + 1) for n in range(len(lines))], f"{len(lines)} lines")
