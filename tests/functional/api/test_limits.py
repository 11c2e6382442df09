# SPDX-License-Identifier: Apache-2.0
"""Clients on one host overload a node, while another client sends it small requests. The node
answers that client, its memory stays within a limit, and afterwards everything is as before. The
other client's waiting times and the daemon's memory are printed."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import threading
import time
import unittest

from support import stand_ins
from support.client import SANITIZED, patience
from support.cluster import SUPPORT, alone, cluster, gate, slow, wait_for
from support.times import timed, within

pytestmark = gate
MEMORY = (4000 if SANITIZED else 500) << 10  # KiB, for the daemon at any time
MEGABYTE = 1 << 20


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = cluster().bed
        cls.node = cluster().begin("h4", name="limits", port=15600, storage="/srv/limits",
                                   UPLOAD_MAX_SIZE="64", API_BUFFERS="8")
        cls.addClassCleanup(cls.node.kill)
        cls.admin = cls.node.client()
        for name in ("greedy", "other"):
            cls.admin.call("POST", "/auth/namespaces",
                           {"namespace": name, "key_name": "k", "key": "secret"})
        cls.greedy = cls.node.client("greedy", "secret")
        cls.other = cls.node.client("other", "secret")
        for client in (cls.greedy, cls.other):
            client.log_in()
        cls.other.call("POST", "/networks", {"name": "front", "netblock": "10.9.0.0/24",
                                             "provide_dhcp": False, "provide_nat": False})

    def setUp(self):
        self.before = self.descriptors()

    # ---- the daemon --------------------------------------------------------------------------------

    def memory(self):
        status = pathlib.Path(f"/proc/{self.node.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1])

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.node.pid}/fd"))

    def figure(self, name):
        """The sum of a metric over all its labels."""
        text = self.other.call("GET", "/metrics")
        return sum(float(value) for value in
                   re.findall(rf"^shakenfist_{name}(?:{{.*}})? (\S+)$", text, re.MULTILINE))

    # ---- greedy clients, and others ------------------------------------------------------------------

    def flood(self, kind, count, seconds=4, port=15600, grows=None, **words):
        """Runs flood.py, and returns its figures. The flood lasts until each metric in `grows` has grown by more
        than its number, and fails otherwise. meanwhile() measures another client."""
        goals = {name: self.figure(name) + growth for name, growth in (grows or {}).items()}
        command = [str(SUPPORT / "flood.py"), kind, self.bed.address("h4"), str(port), str(seconds), str(count)]
        with self.meanwhile(self.id().rpartition(".test_")[2].replace("_", " ")), stand_ins.running(
                self.bed, "h3", *command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as flood:
            print(json.dumps(words), file=flood.stdin, flush=True)
            wait_for(lambda: all(self.figure(name) > goal for name, goal in goals.items()), seconds,
                     f"the metrics exceed {goals}", lambda: {name: self.figure(name) for name in goals})
            output = flood.communicate(timeout=patience(seconds))[0]
        self.assertEqual(0, flood.returncode)
        figures = json.loads(output)
        print(f"    {figures}", flush=True)
        with within(20):  # They must not be left to a timeout.
            wait_for(lambda: self.figure("http_connections") <= 2, 20, "all connections are gone")
        wait_for(lambda: self.descriptors() <= self.before + 8, 20, "all descriptors are free",
                 lambda: f"{self.before} before, {self.descriptors()} now")
        wait_for(lambda: self.figure("http_held_bytes") < MEGABYTE, 20, "all buffers are free",
                 lambda: f"{self.figure('http_held_bytes')} bytes are held")
        return figures

    @contextlib.contextmanager
    def meanwhile(self, what):
        """Sends requests of another client all the time. Checks that they are
        answered, and the node's memory."""
        waits, peaks, over = [], [self.memory()], threading.Event()

        def ask():
            while not over.is_set():
                begin = time.monotonic()
                with contextlib.suppress(OSError):
                    if self.other.request("GET", "/networks").status == 200:
                        waits.append(time.monotonic() - begin)
                        continue
                waits.append(float("inf"))

        def look():
            while not over.wait(0.05):
                peaks.append(self.memory())

        threads = [threading.Thread(target=target) for target in (ask, look)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            over.set()
            for thread in threads:
                thread.join()
        waits.sort()
        slowest = waits[len(waits) * 99 // 100]
        print(f"\n  {what}: others had {len(waits)} answers, p50 {waits[len(waits) // 2] * 1000:.0f} ms,"
              f" p99 {slowest * 1000:.0f} ms; memory {peaks[0] // 1024} MiB, at most "
              f"{max(peaks) // 1024} MiB", flush=True)
        if not SANITIZED:
            self.assertLess(slowest, float("inf"), "1 of 100 calls or more have failed")
        self.assertLess(max(peaks), MEMORY)

    def head(self, line, *headers, client=None):
        token = (client or self.greedy).token
        return "\r\n".join([f"{line} HTTP/1.1", "Host: x", f"Authorization: Bearer {token}", *headers,
                            "", ""])

    # ---- connections ----------------------------------------------------------------------------------

    @slow
    @alone
    def test_connections(self):
        # On a busy machine, the node may not answer for its metrics before this flood has ended.
        turned_out = self.figure("http_connections_turned_out_total")
        figures = self.flood("hold", 10_000, beyond={"opened": 10_000, "closed": 5000})
        self.assertGreater(figures["opened"], 10_000)
        self.assertGreater(self.figure("http_connections_turned_out_total"), turned_out + 5000)

    @slow
    @timed
    def test_heads_that_drip(self):
        with within(20):  # The limit for a head must end them, and no later one.
            self.flood("drip", 500, seconds=12, head=self.head("GET /instances"),
                       grows={"http_requests_refused_total": 499})

    def test_bodies_that_drip(self):
        self.flood("drip", 500, seconds=3, head=self.head("POST /networks", "Content-Length: 500000"))

    @slow
    @timed
    def test_connections_that_their_client_closes_are_gone_in_time(self):
        self.test_bodies_that_drip()

    def test_readers_that_read_nothing(self):
        for i in range(5):
            uuid = self.greedy.call("POST", "/networks", {"name": f"n{i}", "netblock": "10.8.0.0/24",
                                                          "provide_dhcp": False, "provide_nat": False})["uuid"]
            self.greedy.call("POST", f"/networks/{uuid}/metadata",
                             {"key": "large", "value": "x" * (900 * 1024)})
        self.flood("deaf", 100, head=self.head("GET /networks"), grows={"http_connections_turned_out_total": 0})

    # ---- requests -------------------------------------------------------------------------------------

    @slow
    def test_lists(self):
        figures = self.flood("ask", 900, seconds=6, part=self.head("GET /instances"), times=112, beyond={"200": 1000})
        self.assertGreater(figures["statuses"]["200"], 1000)

    @slow
    def test_creates(self):
        # No node has that much memory. The node looks for room each time,
        # and leaves nothing behind.
        body = json.dumps({"name": "x", "cpus": 1, "memory": 1 << 24, "disk": [{"size": 1}]})
        one = self.head("POST /instances", f"Content-Length: {len(body)}") + body
        figures = self.flood("ask", 900, seconds=6, part=one, times=112)
        self.assertEqual({"507"}, set(figures["statuses"]))
        self.assertEqual([], self.greedy.call("GET", "/instances"))

    def test_headers_without_end(self):
        figures = self.flood("pour", 50, head="GET / HTTP/1.1\r\n", part="X: y\r\n", times=10_000)
        self.assertEqual({"431"}, set(figures["statuses"]))

    def test_bodies_that_are_too_long(self):
        line = "POST /networks"
        for headers, part in ((f"Content-Length: {10 << 30}", "x" * (64 << 10)),
                              ("Transfer-Encoding: chunked", "10000\r\n" + "x" * (64 << 10) + "\r\n")):
            with self.subTest(headers):
                figures = self.flood("pour", 20, seconds=2, head=self.head(line, headers), part=part)
                self.assertEqual({"413"}, set(figures["statuses"]))

    # ---- files ----------------------------------------------------------------------------------------

    def test_uploads_that_are_too_long(self):
        for headers, part in ((f"Content-Length: {10 << 30}", "x" * (64 << 10)),
                              ("Transfer-Encoding: chunked", "10000\r\n" + "x" * (64 << 10) + "\r\n")):
            with self.subTest(headers):
                upload = self.greedy.call("POST", "/upload")["uuid"]
                figures = self.flood("pour", 1, head=self.head(f"POST /upload/{upload}", headers),
                                     part=part)
                self.assertLess(set(figures["statuses"]), {"409", "413"})
                self.assertGreater(figures["statuses"].get("413", 0), 0)

    def test_downloads_that_are_not_read(self):
        upload = self.greedy.call("POST", "/upload")["uuid"]
        data = os.urandom(32 * MEGABYTE)
        self.greedy.call("POST", f"/upload/{upload}", data)
        blob = self.greedy.call("POST", "/artifacts/upload/large", {"upload_uuid": upload})["blob_uuid"]
        self.flood("deaf", 100, head=self.head(f"GET /blobs/{blob}/data"), grows={"api_requests_busy_total": 0})
        answer = self.greedy.request("GET", f"/blobs/{blob}/data")
        self.assertTrue(answer.data == data, answer.status)

    # ---- gossip -----------------------------------------------------------------------------------------

    def test_datagrams_of_a_stranger(self):
        figures = self.flood("udp", 1, port=15602, grows={"gossip_datagrams_dropped_total": 1000})
        self.assertGreater(figures["sent"], 1000)

    def test_gossip_connections(self):
        self.flood("hold", 3000, port=15602, grows={"gossip_connections_refused_total": 1000})
