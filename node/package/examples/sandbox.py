#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs an untrusted script in a VM from a warm pool, and prints the result as JSON. See docs/sandboxes.md.

It needs SHAKENFIST_API_URL, SHAKENFIST_NAMESPACE and SHAKENFIST_KEY, and for a private CA SHAKENFIST_CACERT."""

import argparse
import base64
import contextlib
import http.client
import json
import os
import pathlib
import secrets
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

MAX_SETUP_SECONDS = 600  # for a free VM, and again for a file
WAIT_SECONDS = 30  # of one request
RENEW_SECONDS = 20  # A lease lasts 90 s.


class ApiError(OSError):
    def __init__(self, response: urllib.error.HTTPError) -> None:
        is_ours = response.headers.get_content_type() == "application/json"  # A proxy has its own errors.
        body = json.load(response) if is_ours else {}
        super().__init__(body.get("error", response))
        self.reason = body.get("reason")


def request(method: str, path: str, body: Any = None) -> Any:
    """Sends bytes or JSON, and returns bytes or JSON."""
    url = os.environ["SHAKENFIST_API_URL"].split(",")[0].rstrip("/") + path
    login = f"{os.environ['SHAKENFIST_NAMESPACE']}:{os.environ['SHAKENFIST_KEY']}"
    headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()}
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    trust = ssl.create_default_context(cafile=os.environ.get("SHAKENFIST_CACERT"))
    try:
        with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method),
                                    timeout=2 * WAIT_SECONDS, context=trust) as response:
            is_json = response.headers.get_content_type() == "application/json"
            return json.load(response) if is_json else response.read()
    except urllib.error.HTTPError as response:
        raise ApiError(response) from None


def take(pool: str) -> str:
    wanted = {"name": f"sandbox-{secrets.token_hex(6)}", "lease": True}
    for _ in range(MAX_SETUP_SECONDS):
        try:
            return request("POST", f"/groups/{pool}/take", wanted)["uuid"]
        except ApiError as error:
            if error.reason != "no_member_ready":
                raise
        time.sleep(1)
    raise TimeoutError(f"the pool {pool} has no VM that is ready")


@contextlib.contextmanager
def sandbox(pool: str) -> Iterator[str]:
    """Yields the path of a fresh VM, and then deletes it. If that fails, or this program dies, its lease ends it."""
    vm = f"/instances/{take(pool)}"
    ended = threading.Event()

    def renew() -> None:
        while not ended.wait(RENEW_SECONDS):
            with contextlib.suppress(OSError, http.client.HTTPException):
                request("POST", f"{vm}/lease")

    threading.Thread(target=renew, daemon=True).start()
    try:
        yield vm
    finally:
        ended.set()
        with contextlib.suppress(OSError, http.client.HTTPException):
            request("DELETE", vm)


def finish(operation: dict, seconds: float) -> dict:
    """Returns the results of an agent operation. The time is measured here, where the guest cannot change it."""
    deadline = time.monotonic() + seconds
    while operation["state"] not in ("complete", "error", "deleted"):
        left = deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError(f"the time limit of {seconds:g} s is over")
        operation = request("GET", f"/agentoperations/{operation['uuid']}?wait={min(left, WAIT_SECONDS):.3f}")
    if operation["state"] != "complete":
        raise OSError(f"the agent has failed: {operation['error_message']!r}")
    return operation["results"]


def put(vm: str, path: str, content: bytes) -> None:
    upload = request("POST", "/upload")["uuid"]
    request("POST", f"/upload/{upload}", content)
    artifact = request("POST", f"/artifacts/upload/sandbox-{upload}", {"upload_uuid": upload, "artifact_type": "other"})
    try:
        operation = request("POST", f"{vm}/agent/put",
                            {"blob_uuid": artifact["blob_uuid"], "path": path, "mode": "0755"})
    finally:
        request("DELETE", f"/artifacts/{artifact['uuid']}")  # The operation keeps the content.
    finish(operation, MAX_SETUP_SECONDS)


def run(vm: str, command: str, seconds: float) -> dict:
    result = finish(request("POST", f"{vm}/agent/execute", {"command_line": command}), seconds)["0"]
    for stream in ("stdout", "stderr"):
        if blob := result.get(f"{stream}_blob"):  # Long output is a blob.
            result[stream] = request("GET", f"/blobs/{blob}/data").decode(errors="replace")
    return {key: result.get(key) for key in ("return-code", "stdout", "stderr")}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pool", help="the name of a group")
    parser.add_argument("script", type=pathlib.Path, help="a shell script, or a file that begins with #!")
    parser.add_argument("--seconds", type=float, default=60, help="the time limit (default: 60)")
    options = parser.parse_args()
    for name in ("SHAKENFIST_API_URL", "SHAKENFIST_NAMESPACE", "SHAKENFIST_KEY"):
        if not os.environ.get(name):
            parser.error(f"{name} is not set")
    try:
        script = options.script.read_bytes()
        with sandbox(options.pool) as vm:
            put(vm, "/tmp/script", script)
            print(json.dumps(run(vm, "/tmp/script", options.seconds)))
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"sandbox: {error}")


if __name__ == "__main__":
    main()
