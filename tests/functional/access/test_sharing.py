# SPDX-License-Identifier: Apache-2.0
"""Limits of a namespace, keys that end, and instances that are deleted after a time, in a cluster of
three nodes."""

import concurrent.futures
import time

from support import disk_images
from support.cluster import ci, cluster, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate


class Sharing(ThreeNodes):
    prefix, port = "sharing", 15600

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.image = cluster().images.offer("/sharing/image", disk_images.qcow2())

    def create(self, client, name="box", **fields):
        return client.request("POST", "/instances", {
            "name": name, "cpus": 1, "memory": 64, "disk": [{"base": self.image, "size": 1}], "network": [],
            **fields})

    def test_of_fifty_creates_at_once_exactly_ten_succeed(self):
        path = "/auth/namespaces/team/limits"
        self.assertEqual({"instances": 10}, self.admin.call("PUT", path, {"instances": 10})["limits"])
        clients = [self.here, *self.others]
        for client in clients:
            client.log_in()
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            answers = list(pool.map(lambda i: self.create(clients[i % 3], f"box-{i}"), range(50)))
        refused = [answer for answer in answers if answer.status != 200]
        self.assertEqual(40, len(refused))
        self.assertEqual({507}, {answer.status for answer in refused})
        self.assertIn("instance quota exceeded in namespace team: 10 of 10 used, 1 more requested; "
                      "used by box-", refused[0].error)
        self.assertEqual(10, self.here.call("GET", "/auth/namespaces/team")["used"]["instances"])
        self.assertEqual({}, self.admin.call("PUT", path, {"instances": None})["limits"])
        for uuid in self.here.call("DELETE", "/instances", {"confirm": True}):
            self.here.wait(uuid, "deleted", 120)

    @ci
    def test_an_instance_is_deleted_when_its_time_is_over_and_another_one_stays(self):
        self.end_one_and_prolong_another(lifetime=500)

    @slow
    @timed
    def test_a_prolonged_instance_outlives_its_first_time(self):
        self.end_one_and_prolong_another(lifetime=5)

    def end_one_and_prolong_another(self, lifetime):
        began = time.time()
        short, longer = (self.create(self.here, name, delete_after=seconds).json
                         for name, seconds in (("short", 5), ("longer", lifetime)))
        self.assertTrue(began - 1 <= short["delete_at"] - 5 <= time.time() + 1, short)
        view = self.others[0].call("POST", f"/instances/{longer['uuid']}/deleteafter", {"delete_after": 3600})
        self.assertGreater(view["delete_at"], longer["delete_at"] + 3000)
        with within(40):
            self.here.wait(short["uuid"], "deleted", 40)
        self.assertIn("instance deleted because its time is over", self.here.history(short["uuid"]))
        self.assertNotEqual("deleted", self.here.show(longer["uuid"])["state"])
        self.assertIsNone(self.here.call(
            "POST", f"/instances/{longer['uuid']}/deleteafter", {"delete_after": None})["delete_at"])
        self.here.call("DELETE", f"/instances/{longer['uuid']}")
        self.here.wait(longer["uuid"], "deleted", 60)

    def test_an_upload_that_a_limit_refuses_is_published_when_there_is_room(self):
        path = "/auth/namespaces/team/limits"
        upload = self.here.call("POST", "/upload")["uuid"]
        self.assertEqual(6, self.here.request("POST", f"/upload/{upload}", b"sent 1").json)
        self.admin.call("PUT", path, {"disk": 0})
        self.assertEqual(507, self.here.request("POST", "/upload", {"size": 1}).status)
        publish = ("POST", "/artifacts/upload/late", {"upload_uuid": upload})
        self.assertIn("disk quota exceeded", self.here.call(*publish, 507)["error"])
        self.here.refused(409, "POST", f"/upload/{upload}", b"more")
        self.admin.call("PUT", path, {"disk": None})
        blob = self.here.call(*publish)["blob_uuid"]
        self.assertEqual(b"sent 1", self.here.request("GET", f"/blobs/{blob}/data").data)
        self.assertEqual([], self.here.call("GET", "/upload"))

    @timed
    def test_a_key_ends_when_its_time_is_over_and_so_do_its_tokens(self):
        self.here.call("POST", "/auth/namespaces/team/keys", {"key_name": "guest", "key": "guest",
                                                              "expires_in": 4})
        guests = [node.client("team", "guest") for node in self.nodes]
        for guest in guests:
            self.assertEqual(200, guest.request("GET", "/instances").status)
        for guest in guests:
            with within(10):
                wait_for(lambda: guest.request("GET", "/instances").status == 401, 10, "the token has ended")
            self.assertEqual(401, guest.bare("POST", "/auth", {"namespace": "team", "key": "guest"}).status)

    @ci
    def test_a_key_that_has_ended_is_refused_until_it_gets_more_time(self):
        self.here.call("POST", "/auth/namespaces/team/keys", {"key_name": "brief", "key": "brief", "expires_in": 1})
        time.sleep(2)  # The end is a whole second.
        for client in (self.here, *self.others):
            self.assertEqual(401, client.bare("POST", "/auth", {"namespace": "team", "key": "brief"}).status)
        key = "/auth/namespaces/team/keys/brief"
        self.here.refused(400, "PUT", key, {"key": "again"})  # It would have ended, too.
        self.here.call("PUT", key, {"key": "again", "expires_in": 3600})
        self.assertEqual(200, self.here.bare("POST", "/auth", {"namespace": "team", "key": "again"}).status)
