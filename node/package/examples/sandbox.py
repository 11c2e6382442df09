#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs an untrusted script in a VM from a warm pool, and prints the result as JSON. See docs/ci.md.

It needs SHAKENFIST_API_URL, SHAKENFIST_NAMESPACE and SHAKENFIST_KEY, and for a private CA SHAKENFIST_CACERT."""

import argparse
import base64
import contextlib
import http.client
import json
import math
import os
import pathlib
import secrets
import ssl
import sys
import time
import urllib.error
import urllib.request
from typing import Any

MAX_RETRY_SECONDS = 600  # such as the wait for a free VM
WAIT_SECONDS = 20  # of one request; a lease lasts 90 s
MAX_INLINE_BYTES = 64 << 10


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def request(method: str, path: str, body: Any = None) -> Any:
    """Sends bytes or JSON, and returns bytes or JSON. A 503 is repeated unless it may have changed something."""
    url = os.environ["SHAKENFIST_API_URL"].split(",")[0].rstrip("/") + path
    login = f"{os.environ['SHAKENFIST_NAMESPACE']}:{os.environ['SHAKENFIST_KEY']}"
    headers = {"Authorization": "Basic " + to_base64(login.encode())}
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    trust = ssl.create_default_context(cafile=os.environ.get("SHAKENFIST_CACERT"))
    deadline = time.monotonic() + MAX_RETRY_SECONDS
    while True:
        try:
            with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method),
                                        timeout=3 * WAIT_SECONDS, context=trust) as response:
                return json.load(response) if response.headers.get_content_subtype() == "json" else response.read()
        except urllib.error.HTTPError as error:
            is_safe = method == "GET" or "Retry-After" in error.headers
            if error.code != 503 or not is_safe or time.monotonic() > deadline:
                is_ours = error.headers.get_content_subtype() == "json"  # A proxy has its own errors.
                refusal = json.load(error) if is_ours else {"error": str(error)}
                raise OSError(refusal["error"]) from None
        time.sleep(1)


def ask_agent(vm: str, action: str, body: dict, seconds: float = math.inf) -> dict:
    """Returns the result of an agent operation, and renews the VM's lease while that lasts."""
    deadline = time.monotonic() + seconds
    operation = request("POST", f"{vm}/agent/{action}?wait={min(seconds, WAIT_SECONDS)}", body)
    while operation["state"] not in ("complete", "error", "deleted"):
        if (left := deadline - time.monotonic()) <= 0:
            return {"timed_out": True}
        request("POST", f"{vm}/lease")
        operation = request("GET", f"/agentoperations/{operation['uuid']}?wait={min(left, WAIT_SECONDS):.3f}")
    if operation["state"] != "complete":
        raise OSError(f"the agent has failed: {operation['error_message']!r}")
    return operation["results"]["0"]


def put(vm: str, path: str, content: bytes) -> dict:
    if len(content) <= MAX_INLINE_BYTES:
        return ask_agent(vm, "write", {"path": path, "mode": "0755", "content": to_base64(content)})
    upload = request("POST", "/upload")["uuid"]
    request("POST", f"/upload/{upload}", content)
    artifact = request("POST", f"/artifacts/upload/sandbox-{upload}", {"upload_uuid": upload, "artifact_type": "other"})
    try:
        return ask_agent(vm, "put", {"path": path, "mode": "0755", "blob_uuid": artifact["blob_uuid"]})
    finally:
        request("DELETE", f"/artifacts/{artifact['uuid']}")


def run(pool: str, script: bytes, seconds: float) -> dict:
    """Uses a fresh VM, and then deletes it. If that fails, or this program dies, its lease ends it."""
    taken = request("POST", f"/groups/{pool}/take", {"name": f"sandbox-{secrets.token_hex(6)}", "lease": True})
    vm = f"/instances/{taken['uuid']}"
    try:
        put(vm, "/tmp/script", script)
        result = ask_agent(vm, "run", {"command_line": "/tmp/script", "timeout": math.ceil(seconds)})
    finally:
        with contextlib.suppress(OSError, http.client.HTTPException):
            request("DELETE", vm)
    for stream in ("stdout", "stderr"):
        if blob := result.pop(f"{stream}_blob", None):  # Long output is a blob.
            result[stream] = request("GET", f"/blobs/{blob}/data").decode(errors="replace")
    marks = {key: True for key in ("timed_out", "stdout_truncated", "stderr_truncated") if result.get(key)}
    return {key: result.get(key) for key in ("return-code", "stdout", "stderr")} | marks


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
        result = run(options.pool, options.script.read_bytes(), options.seconds)
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"sandbox: {error}")
    print(json.dumps(result), flush=True)
    if result.get("timed_out"):
        sys.exit(f"sandbox: the time limit of {options.seconds:g} s is over")


if __name__ == "__main__":
    main()
