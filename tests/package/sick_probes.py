# SPDX-License-Identifier: Apache-2.0
"""Probes that use a cluster as its users do: by HTTP, and from inside guests. They share no code with the product."""

import base64
import concurrent.futures
import http.client
import http.server
import itertools
import json
import pathlib
import re
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from machines import Machine
from rented import ROUTER
from support import disk_images

KEY = "key-of-the-probes"
PORT = 8000
OUTSIDE = f"http://{ROUTER}:{PORT}"
BLOCK = 65536  # Each block of this size makes a guest's disk grow.
VALUE = "x" * 30000  # Each change makes the database grow.
WATCHER = f"""#!/bin/sh
while sleep 4; do
  udhcpc -n -q -t 2 -T 1 -s /bin/true >/dev/null && echo DHCP works
  nslookup -type=a -timeout=2 probe.internal 10.20.0.1
  ping -c 1 -W 2 {ROUTER} >/dev/null && echo NAT works
done >/dev/console 2>/dev/null &
"""
WRITER = f"""#!/bin/sh
n=1
while sleep 4; do
  echo $n | dd of=/dev/vdc bs={BLOCK} seek=$n conv=sync,fsync || continue
  timeout 4 wget -O - {OUTSIDE}/wrote/$n
  n=$((n + 1))
done >/dev/null 2>&1 &
"""
Probe = Callable[[float], object]  # It gets its deadline, and raises Failure.


class Failure(Exception):
    pass


def request(node: Machine, method: str, path: str, body: Any = None, seconds: float = 10) -> tuple[int, bytes]:
    """The status is 0 if there is no response."""
    try:
        trust = ssl.create_default_context(cafile=node.disk / "shakenfist/certificates/authority.pem")
    except OSError as error:  # Its disk is gone for a moment in a power cut.
        return 0, repr(error).encode()
    connection = http.client.HTTPSConnection(node.address, 13000, timeout=seconds, context=trust)
    login = base64.b64encode(f"system:{KEY}".encode()).decode()
    try:
        connection.request(method, path, body and json.dumps(body), {"Authorization": f"Basic {login}"})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error).encode()
    finally:
        connection.close()


def call(node: Machine, deadline: float, method: str, path: str, body: Any = None) -> Any:
    """Repeats the request while the node is unavailable, as clients do."""
    while True:
        status, text = request(node, method, path, body, max(deadline - time.monotonic(), 5))
        if status == 200:
            return json.loads(text)
        if status not in (0, 503) or time.monotonic() + 5 > deadline:
            raise Failure(f"{method} {path}: {status} {text.decode()}")
        time.sleep(5)


def until(deadline: float, complaint: Callable[[], object]) -> None:
    """Waits until there is no complaint."""
    while found := complaint():
        if time.monotonic() > deadline:
            raise Failure(found)
        time.sleep(2)


def failures_of(probes: dict[str, Probe], seconds: float) -> dict[str, str]:
    """Runs all probes at once."""
    with concurrent.futures.ThreadPoolExecutor(len(probes)) as pool:
        runs = {name: pool.submit(probe, time.monotonic() + seconds) for name, probe in probes.items()}
    failures = {}
    for name, run in runs.items():
        try:
            run.result()
        except Failure as failure:
            failures[name] = str(failure)
    return failures


def await_created(node: Machine, deadline: float, path: str) -> None:
    def complaint() -> str:
        found = call(node, deadline, "GET", path)
        text = " ".join(str(found.get(field) or "") for field in ("state", "node", "error_message"))
        if "error" in found["state"]:
            raise Failure(text)
        return "" if found["state"] == "created" else text

    until(deadline, complaint)


class Outside(http.server.BaseHTTPRequestHandler):
    """Offers images whose guests halt at once, and notes the blocks that the writer reports."""

    written: list[int] = []

    def do_GET(self) -> None:
        _, kind, name = self.path.split("/")
        if kind == "wrote":
            self.written.append(int(name))
        body = disk_images.raw(name.encode(), BLOCK) if kind == "image" else b"This is no image."
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_) -> None:
        pass


class Users:
    """A guest on a healthy node watches the network's services, and a guest on the sick node writes to its disk."""

    def __init__(self, sick: Machine, healthy: list[Machine]) -> None:
        self.sick, self.healthy, self.home = sick, healthy, healthy[0]
        self.numbers = itertools.count(1)
        self.acknowledged: list[str] = []
        server = http.server.ThreadingHTTPServer((ROUTER, PORT), Outside)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        deadline = time.monotonic() + 300
        call(self.home, deadline, "POST", "/networks", {"name": "lab", "netblock": "10.20.0.0/24", "provide_dns": True})
        self.console = self.boot(deadline, "watcher", self.home, WATCHER) / "console.log"
        self.written_disk = self.boot(deadline, "writer", sick, WRITER) / "disk1.qcow2"
        for node in healthy:  # The sick node is the emptiest, so it attracts new instances.
            self.create(deadline, name=f"hung-{node.name}", placed_on=node.name, cpus=4, memory=1024,
                        side_channels=["sf-agent"])

    def create(self, deadline: float, **fields: Any) -> str:
        uuid = call(self.home, deadline, "POST", "/instances", {
            "name": f"probe-{next(self.numbers)}", "cpus": 1, "memory": 128, "network": [{"network_uuid": "lab"}],
            "disk": [{"base": f"{OUTSIDE}/image/halts"}], **fields})["uuid"]
        await_created(self.home, deadline, f"/instances/{uuid}")
        return uuid

    def boot(self, deadline: float, name: str, node: Machine, script: str) -> pathlib.Path:
        uuid = self.create(deadline, name=name, placed_on=node.name, disk=[{"base": "tiny"}, {"size": 1}],
                           user_data=base64.b64encode(script.encode()).decode())
        return node.disk / "shakenfist/instances" / uuid

    def create_and_delete(self, deadline: float, **fields: Any) -> None:
        call(self.home, deadline, "DELETE", f"/instances/{self.create(deadline, **fields)}")

    def change(self, node: Machine, deadline: float) -> None:
        key = f"change-{next(self.numbers)}"
        call(node, deadline, "PUT", f"/auth/namespaces/system/metadata/{key}", {"value": VALUE})
        self.acknowledged.append(key)

    def download(self, node: Machine, deadline: float) -> None:
        uuid = call(node, deadline, "POST", "/artifacts", {"url": f"{OUTSIDE}/image/{next(self.numbers)}"})["uuid"]
        await_created(node, deadline, f"/artifacts/{uuid}")

    def watcher_prints(self, pattern: str, deadline: float) -> None:
        seen = self.console.stat().st_size
        until(deadline, lambda: not re.search(pattern.encode(), self.console.read_bytes()[seen:]) and "no response")

    def new_record(self, deadline: float) -> None:
        address = f"192.0.2.{next(self.numbers) % 250 + 1}"
        call(self.home, deadline, "POST", "/networks/lab/dns", {"name": "probe.internal", "value": address})
        self.watcher_prints(rf"{address}\s", deadline)

    def writer_writes(self, deadline: float) -> None:
        before = len(Outside.written)
        until(deadline, lambda: len(Outside.written) == before and "it reports no write")

    def of_healthy_nodes(self) -> dict[str, Probe]:
        return {**{f"a change on {node.name}": partial(self.change, node) for node in self.healthy},
                **{f"a download on {node.name}": partial(self.download, node) for node in self.healthy},
                "a new instance": self.create_and_delete,
                "DHCP": partial(self.watcher_prints, "DHCP works"),
                "DNS": partial(self.watcher_prints, r"192\.0\.2\."),
                "NAT": partial(self.watcher_prints, "NAT works"),
                "a new DNS record": self.new_record}

    def of_all_nodes(self) -> dict[str, Probe]:
        name = self.sick.name
        return {**self.of_healthy_nodes(),
                f"a change on {name}": partial(self.change, self.sick),
                f"a download on {name}": partial(self.download, self.sick),
                f"a new instance on {name}": partial(self.create_and_delete, placed_on=name),
                f"the guest on {name}": self.writer_writes}

    def delete_leftovers(self, deadline: float) -> None:
        def left() -> list[str]:
            return [one["uuid"] for one in call(self.home, deadline, "GET", "/instances")
                    if one["name"].startswith("probe-")]

        until(deadline, lambda: [(uuid, request(self.home, "DELETE", f"/instances/{uuid}")[0]) for uuid in left()])

    def find_changes(self, deadline: float) -> None:
        """Also deletes them, because the size of metadata is limited."""
        stored = call(self.home, deadline, "GET", "/auth/namespaces/system/metadata")
        lost = [key for key in self.acknowledged if stored.get(key) != VALUE]
        self.acknowledged.clear()
        for key in stored:
            request(self.home, "DELETE", f"/auth/namespaces/system/metadata/{key}")
        if lost:
            raise Failure(f"lost: {lost}")

    def find_blocks(self, _deadline: float) -> None:
        last, copy = max(Outside.written), self.sick.folder / "written.raw"
        subprocess.run(["qemu-img", "convert", "--force-share", self.written_disk, copy], check=True)
        with open(copy, "rb") as disk:
            blocks = [disk.read(BLOCK).rstrip(b"\0") for _ in range(last + 1)]
        if lost := [n for n in range(1, last + 1) if blocks[n] != b"%d\n" % n]:
            raise Failure(f"lost: {lost}")
