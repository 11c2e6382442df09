# SPDX-License-Identifier: Apache-2.0
"""The base of tests of groups: three nodes, a network, and an image that does not boot."""

from support import disk_images
from support.cluster import cluster, wait_for
from support.three_nodes import ThreeNodes


class GroupNodes(ThreeNodes):
    """The calls go to the first node."""

    netblock = ""
    complete_within = 40  # seconds
    deleted_within = 60

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.nodes[0].client()
        cls.image = cluster().images.offer(f"/{cls.prefix}/empty.qcow2", disk_images.qcow2())
        cls.client.call("POST", "/networks", {
            "name": "herd", "netblock": cls.netblock, "provide_dhcp": False, "provide_nat": False})

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.addCleanup(self.delete_instances)

    def delete_instances(self):
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True, "namespace": "system"}):
            self.client.wait(uuid, "deleted", self.deleted_within)
        self.assertEqual([], self.client.call("GET", "/groups"))
        self.assertEqual([], self.bed.sql(self.database, "SELECT * FROM interfaces WHERE live = 1"))

    def create(self, name="web", keep=3, **fields):
        return self.client.call("POST", "/groups", {"name": name, "keep": keep, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"base": self.image}], "network": [{"network_uuid": "herd"}]}, **fields})

    def show(self, name="web"):
        return self.client.call("GET", f"/groups/{name}")

    def wait_complete(self, name="web", seconds=None):
        return wait_for(lambda: (group := self.show(name))["complete"] and group, seconds or self.complete_within,
                        f"group {name} is complete",
                        lambda: f"{self.show(name)}\n{self.client.history(name, 'groups')}\n{self.nodes[0].tail()}")
