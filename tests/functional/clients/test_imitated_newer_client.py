# SPDX-License-Identifier: Apache-2.0
"""Tests what version 0.8 of the Python client sends and expects, beyond version 0.7. No guest is started."""

import hashlib
import time
import uuid

from support import disk_images
from support.cluster import ci, cluster, gate, wait_for
from support.image_server import Stall
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
KEYS = "/auth/namespaces/team/keys"


class NewerClient(ThreeNodes):
    prefix, port = "newer", 15650
    hosts = ("h1", "h2")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.never = cluster().images.offer("/newer/never", Stall(b"never"))

    def log_in(self, namespace, key):
        return self.here.bare("POST", "/auth", {"namespace": namespace, "key": key}).status

    def test_a_key_has_the_expiry_that_was_sent(self):
        expiry = int(time.time()) + 3600
        self.here.call("POST", KEYS, {"key_name": "hour", "key": "hour", "expiry": expiry})
        self.addCleanup(self.here.call, "DELETE", f"{KEYS}/hour")
        self.assertEqual(200, self.log_in("team", "hour"))
        self.assertEqual(expiry, self.here.call("GET", "/auth/namespaces/team")["lesser_keys"]["hour"]["expires_at"])

    @timed
    def test_a_key_ends_at_its_expiry(self):
        expiry = time.time() + 6
        self.here.call("POST", KEYS, {"key_name": "brief", "key": "brief", "expiry": expiry})
        self.assertEqual(200, self.log_in("team", "brief"))
        self.admin.call("POST", "/auth/namespaces",
                        {"namespace": "brief", "key_name": "k", "key": "first", "expiry": expiry})
        self.assertEqual(200, self.log_in("brief", "first"))
        with within(15):
            wait_for(lambda: self.log_in("team", "brief") == 401, 15, "the key has ended")
        self.assertGreaterEqual(time.time(), int(expiry))
        self.assertEqual(401, self.log_in("brief", "first"))

    @ci
    def test_a_restriction_that_cannot_be_obeyed_makes_no_key(self):
        soon = time.time() + 600
        for fields, field, words in (({"expiry": time.time() - 1}, "expiry", "in the past"),
                                     ({"expiry": 0}, "expiry", "in the past"),
                                     ({"expiry": soon * 1000}, "expiry", "ten years"),
                                     ({"expiry": "tomorrow"}, "expiry", "not a number"),
                                     ({"expiry": soon, "expires_in": 5}, "expiry", "cannot be combined"),
                                     ({"expires_at": soon}, "expires_at", "did you mean expires_in?"),
                                     ({"expiresIn": 5}, "expiresIn", "did you mean expires_in?"),
                                     ({"scopes": ["instance.read"]}, "scopes", "read_only"),
                                     ({"scopes": []}, "scopes", "read_only")):
            with self.subTest(fields):
                refused = self.here.call("POST", KEYS, {"key_name": "no", "key": "no", **fields}, 400)
                self.assertEqual(field, refused["field"])
                self.assertIn(words, refused["error"])
        self.assertNotIn("no", self.here.call("GET", KEYS))

    def upload(self, name, data):
        upload = self.here.call("POST", "/upload")["uuid"]
        self.assertEqual(len(data), self.here.request("POST", f"/upload/{upload}", data).json)
        return self.here.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})

    @ci
    def test_a_blob_tells_its_checksums_to_its_owner(self):
        path = f"/blobs/{self.upload('summed', b'some bytes')['blob_uuid']}/checksum"
        for algorithm in ("sha256", "sha512"):
            self.assertEqual(hashlib.new(algorithm, b"some bytes").hexdigest(),
                             self.here.call("GET", f"{path}/{algorithm}"))
        self.assertIsNone(self.here.call("GET", f"{path}/sha1"))
        self.assertEqual("algorithm", self.here.call("GET", f"{path}/crc", None, 400)["field"])
        self.nodes[0].client("strangers", "secret").refused(404, "GET", f"{path}/sha512")

    def test_all_nodes_give_a_node_the_same_uuid_and_find_it_by_that(self):
        def uuids(node):
            return {row["uuid"]: row["name"] for row in node.client().call("GET", "/nodes")}

        wait_for(lambda: all(len(uuids(node)) == 2 for node in self.nodes), 15, "both nodes are listed")
        self.assertEqual(*map(uuids, self.nodes))
        for text, name in uuids(self.nodes[0]).items():
            self.assertEqual(text, str(uuid.UUID(text)))
            row = self.admin.call("GET", f"/nodes/{text}")
            self.assertEqual((name, False), (row["name"], row["is_database_node"]))

    def member(self, **fields):
        return {"cpus": 1, "memory": 64, "disk": [{"base": self.never, "size": 1}], "network": [], **fields}

    def create(self, name, status=200, **fields):
        return self.here.call("POST", "/instances", self.member(name=name, **fields), status)

    def test_instances_that_require_it_get_a_node_each(self):
        self.addCleanup(self.here.call, "DELETE", "/instances", {"confirm": True})
        wait_for(lambda: len(self.create("plan", dry_run=True)["ranked"]) == 2, 30, "both nodes may be chosen")
        apart = {"tags": ["web"], "affinity": {"require_without_tag": ["web"]}}
        nodes = {self.create(name, metadata=apart)["node"] for name in ("web1", "web2")}
        self.assertEqual({node.name for node in self.nodes}, nodes)
        self.assertEqual("metadata.affinity", self.create("web3", 409, metadata=apart)["field"])
        mixed = {"affinity": {"prefer_with_tag": ["web"], "db": 1}}
        self.assertEqual("metadata.affinity", self.create("web3", 400, metadata=mixed)["field"])

    def test_a_disk_from_an_artifact_has_its_newest_version(self):
        artifact = self.upload("base", disk_images.qcow2())["uuid"]
        disk = [{"base": f"sf://artifact/{artifact}"}]
        self.assertIn("node", self.create("plan", dry_run=True, disk=disk))
        self.assertEqual(artifact, self.upload("base", disk_images.qcow2("2000G"))["uuid"])
        self.assertIn("2000 GB of disk", self.create("plan", 507, dry_run=True, disk=disk)["error"])
        self.nodes[0].client("strangers", "secret").refused(
            404, "POST", "/instances", self.member(name="plan", dry_run=True, disk=disk))
