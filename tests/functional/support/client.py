# SPDX-License-Identifier: Apache-2.0
"""A small client of the HTTP API that hides little of the protocol: one connection per request,
JSON bodies on every method, and an exception that shows the whole of an unexpected answer."""

import http.client
import json
import os
import pathlib
import re
import socket
import time
import urllib.parse

TOKEN_LIFETIME = 600  # of the 900 s for which a token is valid
SANITIZED = pathlib.Path(os.environ.get("SF_BUILD", "")).name in ("asan", "tsan")
SLOW = 4 if SANITIZED else 1  # factor for all timeouts
DEADLINE = 120 * SLOW  # seconds for a step that an idle machine does at once, such as a request
SSH_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELmegp7ELkkFNLkNxJP8CSgZw7GIqIDS7K0XNV5xoz3"  # nobody's


def patience(seconds):
    """The deadline of every wait, for something that takes an idle machine at most `seconds`.
    It only ends a test that hangs. times.py has the limits that assert something."""
    return seconds * SLOW + DEADLINE


def pause_after(began, shortest=0.1):
    """Sleeps between two polls. A long wait polls less often, which leaves the processors to others."""
    time.sleep(min(max(shortest, (time.monotonic() - began) / 10), 0.5))


class WrongAnswer(AssertionError):
    """An unexpected answer, with all details."""


class WaitTimeout(AssertionError):
    """A wait has reached its deadline. tests/run gives its module a second run: see tests/plugins/timeouts.py."""


class HostDown(RuntimeError):
    """A test host has not come up, which counts like a timeout."""


class Answer:
    def __init__(self, status, headers, data):
        self.status = status
        self.headers = headers
        self.data = data

    @property
    def text(self):
        return self.data.decode(errors="replace")

    @property
    def json(self):
        return json.loads(self.data)

    @property
    def warning(self):
        return self.headers.get("Warning", "")

    @property
    def error(self):
        """The text of an error. All errors must have the same shape."""
        body = self.json
        if body.get("status") != self.status or not isinstance(body.get("error"), str):
            raise WrongAnswer(f"an error in the wrong shape: {self.status} {self.text[:500]}")
        return body["error"]

    def __repr__(self):
        return f"{self.status} {self.text[:2000]}"


class Client:
    """Calls the API as one namespace. `explain` returns the end of the daemon's log, for failures.
    `trust`, an ssl.SSLContext, says which certificates to accept with HTTPS."""

    def __init__(self, url, namespace, key, explain=lambda: "", trust=None):
        self.url = urllib.parse.urlsplit(url)
        self.trust = trust
        self.namespace = namespace
        self.key = key
        self.explain = explain
        self.token = None
        self.token_made = 0

    # ---- calls -----------------------------------------------------------------------------------

    def bare(self, method, path, body=None, headers=None):
        """Sends one request on one connection, without a token. `body`:
        bytes, or an object for JSON."""
        headers = dict(headers or {})
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body, indent=4, sort_keys=True).encode()
            headers.setdefault("Content-Type", "application/json")
        connection = self.connect()
        try:
            try:
                connection.request(method, self.url.path.rstrip("/") + path, body, headers)
            except BrokenPipeError:
                pass  # the server refused a body that is too large: read its answer
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            connection.close()

    def connect(self):
        if self.url.scheme == "http":
            return http.client.HTTPConnection(self.url.hostname, self.url.port, timeout=DEADLINE)
        return http.client.HTTPSConnection(self.url.hostname, self.url.port, timeout=DEADLINE,
                                           context=self.trust)

    def log_in(self):
        answer = self.bare("POST", "/auth", {"namespace": self.namespace, "key": self.key})
        if answer.status != 200:
            raise self.wrong("POST", "/auth", answer, 200)
        self.token, self.token_made = answer.json["access_token"], time.monotonic()

    def request(self, method, path, body=None, headers=None):
        """Like `call`, but returns any answer, whatever its status."""
        if not self.token or time.monotonic() - self.token_made > TOKEN_LIFETIME:
            self.log_in()
        return self.bare(method, path, body,
                         {"Authorization": f"Bearer {self.token}", **(headers or {})})

    def call(self, method, path, body=None, expect=200):
        """Returns the JSON of the expected answer, or its text if it is not JSON."""
        answer = self.request(method, path, body)
        # A node may report on an instance between a request's read and its change. The API then asks for a retry.
        if answer.status == 406 != expect and "was modified concurrently" in answer.error:
            answer = self.insist(method, path, body)
        if answer.status != expect:
            raise self.wrong(method, path, answer, expect)
        if answer.headers.get_content_type() == "application/json":
            return answer.json
        return answer.text

    def insist(self, method, path, body=None):
        """Like `request`, but asks again while the answer is "not yet" (406), as clients do."""
        began = time.monotonic()
        while (answer := self.request(method, path, body)).status == 406:
            if time.monotonic() - began > patience(60):
                raise WaitTimeout(self.wrong(method, path, answer, "a final answer"))
            pause_after(began)
        return answer

    def refused(self, status, method, path, body=None):
        """Makes a call that must fail with this status, and returns its error text."""
        answer = self.request(method, path, body)
        if answer.status != status:
            raise self.wrong(method, path, answer, status)
        return answer.error

    def wrong(self, method, path, answer, expected):
        return WrongAnswer(f"{method} {path} as {self.namespace}: {answer!r}, and not {expected}\n"
                           f"{self.explain()}")

    def raw(self, data):
        """Sends exactly these bytes. Returns everything that the server sends until it closes the
        connection, which it must do."""
        with socket.create_connection((self.url.hostname, self.url.port), DEADLINE) as connection:
            connection.sendall(data)
            pieces = []
            while piece := connection.recv(65536):
                pieces.append(piece)
            return b"".join(pieces)

    # ---- instances -------------------------------------------------------------------------------

    def create(self, name, image=None, **fields):
        """Creates a small instance with one disk. `fields` replace defaults of the request."""
        body = {
            "name": name, "cpus": 1, "memory": 64, "network": [],
            "disk": [{"base": image, "size": None if image else 1, "bus": None, "type": "disk"}],
            "ssh_key": None, "user_data": None, "namespace": None, "video": None,
            "configdrive": None, "metadata": {}, "side_channels": [], "uefi": False,
            "secure_boot": False, "nvram_template": None
        }
        return self.call("POST", "/instances", {**body, **fields})

    def show(self, uuid):
        return self.call("GET", f"/instances/{uuid}")

    def events(self, uuid, kind="instances", **body):
        return self.call("GET", f"/{kind}/{uuid}/events", body)

    def wait(self, uuid, states, seconds=60, kind="instances"):
        """Waits until the object's state is one of `states` (a list or a text). Returns it."""
        states = [states] if isinstance(states, str) else states
        began = time.monotonic()
        deadline = began + patience(seconds)
        while True:
            view = self.call("GET", f"/{kind}/{uuid}")
            if view["state"] in states:
                return view
            is_final = view["state"] in ("error", "deleted")
            if is_final or time.monotonic() > deadline:
                raise (WrongAnswer if is_final else WaitTimeout)(
                    f"{kind}/{uuid} did not become {' or '.join(states)} within {patience(seconds)} s\n"
                    f"{json.dumps(view, indent=1)}\n{self.history(uuid, kind)}\n{self.explain()}")
            pause_after(began)

    def history(self, uuid, kind="instances"):
        answer = self.request("GET", f"/{kind}/{uuid}/events")
        if answer.status != 200:
            return f"no events: {answer!r}"
        return "\n".join(f"  {e['timestamp']:.3f} {e['message']} {json.dumps(e['extra'])}"
                         for e in reversed(answer.json))

    def delete(self, uuid, seconds=60):
        """Cleans up, so it keeps no disks."""
        self.call("DELETE", f"/instances/{uuid}", {"purge": True})
        return self.wait(uuid, "deleted", seconds)

    def erase_kept_disks(self):
        for kept in self.call("GET", "/kept-disks", {"namespace": self.namespace}):
            self.request("DELETE", f"/kept-disks/{kept['uuid']}")  # They may just have expired.

    def wait_snapshot(self, uuid, blob, seconds=60):
        """Returns the snapshot when it is done or has failed."""
        began = time.monotonic()
        while time.monotonic() < began + patience(seconds):
            for snapshot in self.call("GET", f"/instances/{uuid}/snapshot"):
                if snapshot["blob_uuid"] == blob and snapshot["state"] != "initial":
                    return snapshot
            pause_after(began)
        raise WaitTimeout(f"the snapshot {blob} does not end\n{self.history(uuid)}\n{self.explain()}")

    def take_unnamed_snapshot(self, uuid, **fields):
        """Takes it of one disk, as the original's clients do. Returns it when it is done or has failed."""
        asked, = self.call("POST", f"/instances/{uuid}/snapshot", fields).values()
        return self.wait_snapshot(uuid, asked["blob_uuid"])

    def take_named_snapshot(self, uuid, name, seconds=60):
        """Returns the snapshot when it is done or has failed."""
        path, began = f"/instances/{uuid}/named-snapshots", time.monotonic()
        snapshot = self.call("POST", path, {"name": name})
        while snapshot["state"] == "initial":
            if time.monotonic() - began > patience(seconds):
                raise WaitTimeout(f"not done: {snapshot}\n{self.history(uuid)}\n{self.explain()}")
            pause_after(began)
            snapshot, = (one for one in self.call("GET", path) if one["name"] == name)
        return snapshot

    def begin_upload(self, data):
        """Returns the UUID of an upload that has these bytes."""
        uuid = self.call("POST", "/upload")["uuid"]
        self.call("POST", f"/upload/{uuid}", data)
        return uuid

    def upload(self, name, data, **fields):
        """Stores these bytes as sf://upload/NAMESPACE/NAME. Returns the artifact."""
        return self.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": self.begin_upload(data), **fields})

    def console(self, uuid, length=-1):
        return self.call("GET", f"/instances/{uuid}/consoledata", {"length": length})

    def wait_console(self, uuid, pattern, seconds, after=0):
        """Returns the first match of `pattern` on the console, from character `after` on. A line counts when it is
        whole, because a slow guest writes it in pieces."""
        began = time.monotonic()
        deadline = began + patience(seconds)
        while True:
            text = self.console(uuid)[after:]
            if found := re.search(pattern, text[:text.rfind("\n") + 1]):
                return found
            if time.monotonic() > deadline:
                raise WaitTimeout(
                    f"{pattern!r} was not on the console of {uuid} within {patience(seconds)} s\n"
                    f"{text[-2000:]}\n{self.history(uuid)}")
            pause_after(began, 0.2)
