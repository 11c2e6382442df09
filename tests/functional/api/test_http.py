# SPDX-License-Identifier: Apache-2.0
"""Tests ranges, compression and conditional requests against RFC 9110."""

import email.utils
import gzip
import hashlib
import pathlib
import random
import socket
import socketserver
import tempfile
import threading
import time

from support.cluster import gate
from support.sf_program import SfTest
from support.three_nodes import ThreeNodes

pytestmark = gate
DATA = random.Random(1).randbytes(1_000_000)


class BreakingProxy(socketserver.BaseRequestHandler):
    """Ends each connection after a part of DATA."""

    def handle(self):
        with socket.create_connection(self.server.target) as node:
            threading.Thread(target=self.pass_on, args=(self.request, node), daemon=True).start()
            self.pass_on(node, self.request)

    @staticmethod
    def pass_on(source, target):
        left = 400_000
        try:
            while left and (piece := source.recv(left)):
                target.sendall(piece)
                left -= len(piece)
            target.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass  # The other direction has ended first.


class Http(ThreeNodes, SfTest):
    prefix, port = "http", 17400
    hosts = ("h1", "h2")
    options = {"BLOB_COPIES": "1"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here
        cls("setUp").wait_well()
        upload = cls.here.call("POST", "/upload")["uuid"]
        cls.here.request("POST", f"/upload/{upload}", DATA, {"Content-Type": "application/octet-stream"})
        blob = cls.here.call("POST", "/artifacts/upload/data", {"upload_uuid": upload})["blob_uuid"]
        cls.data = f"/blobs/{blob}/data"

    def test_any_node_answers_a_range_after_authentication(self):
        tag = f'"{hashlib.sha256(DATA).hexdigest()}"'
        for client in (self.here, *self.others):
            def get(text, if_range=tag, client=client):
                answer = client.request("GET", self.data, headers={"Range": text, "If-Range": if_range})
                return answer.status, answer.headers["Content-Range"], answer.data

            self.assertEqual((206, "bytes 5-9/1000000", DATA[5:10]), get("bytes=5-9"))
            for end in ("999990-", "-10", "999990-9223372036854775807"):
                self.assertEqual((206, "bytes 999990-999999/1000000", DATA[-10:]), get(f"bytes={end}"))
            for outside in ("bytes=1000000-", "bytes=-0"):
                self.assertEqual((416, "bytes */1000000"), get(outside)[:2])
            for ignored in ("bytes=9-5", "bytes=-", "bytes=0-1,3-4", "lines=1-2", f"bytes={'9' * 30}-", "1" * 5000):
                self.assertTrue((200, None, DATA) == get(ignored), ignored)
            self.assertTrue((200, None, DATA) == get("bytes=5-9", '"another"'))
            self.assertEqual(401, client.bare("GET", self.data, headers={"Range": "bytes=1000000-"}).status)

    def test_sf_resumes_a_download(self):
        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), BreakingProxy) as proxy, \
                tempfile.TemporaryDirectory() as folder:
            proxy.target = (self.bed.address("h2"), self.port)
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            try:
                self.sf("image", "download", "data", f"{folder}/data",
                        SHAKENFIST_API_URL=f"http://127.0.0.1:{proxy.server_address[1]}")
            finally:
                proxy.shutdown()
            self.assertTrue(DATA == pathlib.Path(folder, "data").read_bytes())

    def test_the_page_is_compressed_for_those_who_ask(self):
        plain = self.here.bare("GET", "/ui/app.js", headers={"Accept-Encoding": "gzip;q=0, br"})
        packed = self.here.bare("GET", "/ui/app.js", headers={"Accept-Encoding": "br, gzip"})
        self.assertEqual(plain.data, gzip.decompress(packed.data))
        self.assertEqual(("gzip", "Accept-Encoding"), (packed.headers["Content-Encoding"], plain.headers["Vary"]))

    def test_date_allow_and_weak_tags(self):
        headers = self.here.request("PUT", "/instances").headers
        self.assertEqual("DELETE, GET, HEAD, POST", headers["Allow"])
        self.assertAlmostEqual(time.time(), email.utils.parsedate_to_datetime(headers["Date"]).timestamp(), delta=60)
        tag = self.here.request("HEAD", self.data).headers["ETag"]
        self.assertEqual(304, self.here.request("GET", self.data, headers={"If-None-Match": f'"a", W/{tag}'}).status)
