# SPDX-License-Identifier: Apache-2.0
"""A call may build on the one before it at once, and at any node.

The other histories read the whole cluster between two calls, which gives every cache the time to catch up.
SF_STEPS=N takes N steps with a new seed. SF_SEED=N repeats a seed.
"""

import os
import random
import time

from support import disk_images
from support.client import DEADLINE, Client
from support.cluster import cluster, gate, seeded
from support.three_nodes import ThreeNodes

pytestmark = [gate, seeded]
STEPS = int(os.environ.get("SF_STEPS", 0))
SEED = int(os.environ.get("SF_SEED", random.randrange(10**9) if STEPS else 1))


class NextCall(ThreeNodes):
    """In each step, `second` has just read its rows when `first` changes them."""

    prefix, port = "next-call", 21520
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": "100", "IMAGE_CHECK_INTERVAL": "600"}

    def create(self, client: Client, disk: dict, becomes: str = "created", **fields: object) -> None:
        made = client.call("POST", "/instances", {
            "name": "box", "cpus": 1, "memory": 32, "disk": [disk], "placed_on": self.second_node.name, **fields})
        self.second.wait(made["uuid"], becomes)
        self.second.delete(made["uuid"])

    def use_undrained_node(self, _: str) -> None:
        self.second.call("POST", f"/nodes/{self.second_node.name}/drain")
        self.second.call("GET", "/nodes")
        self.first.call("POST", f"/nodes/{self.second_node.name}/undrain")
        self.create(self.second, {"size": 1})

    def use_new_network(self, name: str) -> None:
        network = self.first.call("POST", "/networks", {"name": name, "netblock": "10.1.0.0/24", "provide_dhcp": False})
        self.create(self.second, {"size": 1}, network=[{"network_uuid": network["uuid"]}])
        self.first.call("DELETE", f"/networks/{network['uuid']}")

    def use_new_trust(self, _: str) -> None:
        stranger = self.second_node.client("strangers", "secret")
        stranger.call("GET", "/instances")
        self.first.call("POST", "/auth/namespaces/team/trust", {"external_namespace": "strangers"})
        self.create(stranger, {"size": 1}, namespace="team")
        self.first.call("DELETE", "/auth/namespaces/team/trust/strangers")

    def use_new_and_deleted_key(self, name: str) -> None:
        self.first.call("POST", "/auth/namespaces/team/keys", {"key_name": name, "key": name})
        client = self.second_node.client("team", name)
        client.call("PUT", "/auth/namespaces/team/metadata/step", {"value": name})
        client.call("GET", "/instances")
        self.first.call("DELETE", f"/auth/namespaces/team/keys/{name}")
        client.refused(401, "DELETE", "/auth/namespaces/team/metadata/step")

    def use_fetched_image(self, name: str) -> None:
        url = cluster().images.offer(f"/{name}", disk_images.qcow2() + name.encode())
        path = "/artifacts/" + self.first.call("POST", "/artifacts", {"url": url})["uuid"]
        deadline = time.monotonic() + DEADLINE
        while (image := self.second.call("GET", path))["state"] != "created":  # A pause would miss the moment.
            self.assertLess(time.monotonic(), deadline, image)
        self.create(self.second, {"base": f"sf://blob/{image['blob_uuid']}"})

    def use_bad_image(self, name: str) -> None:
        self.create(self.first, {"base": cluster().images.offer(f"/{name}", b"<html>Not found</html>\n")}, "error")
        self.assertEqual([200], cluster().images.statuses(f"/{name}"))

    def test_histories(self) -> None:
        self.make_team()
        self.wait_well()
        chance = random.Random(SEED)
        steps = [getattr(self, name) for name in dir(self) if name.startswith("use_")]
        for number, step in enumerate(steps + chance.choices(steps, k=STEPS)):
            first_node, self.second_node = chance.sample(self.nodes, 2)
            self.first, self.second = first_node.client(), self.second_node.client()
            with self.subTest(step.__name__, number=number, SF_SEED=SEED):
                self.first.log_in()
                self.second.call("GET", "/nodes")
                step(f"step-{number}")
