# SPDX-License-Identifier: Apache-2.0
"""Removing a node restores its host as it was before, except for the node's own folder."""

import re
import unittest

from support import disk_images
from support.cluster import Node, cluster, gate, wait_for

pytestmark = gate


class ClearHost(unittest.TestCase):
    def setUp(self):
        self.bed = cluster().bed
        self.image = cluster().images.offer("/clear-host/empty.qcow2", disk_images.qcow2())
        self.node = Node(self.bed, "h3", name="parting", database="sf_parting", port=16900,
                         storage="/srv/parting", SERVICES_IMAGE="parting:1", MESH_PORT="4790")

    def host(self):
        """The state of the host that only a daemon changes."""
        see = lambda *words: sorted(self.bed.run(self.node.host, *words).splitlines())
        return {"links": see("sh", "-c", "ip -br link | cut -d' ' -f1"),
                "rules": see("nft", "list", "tables"),
                "containers": see("docker", "ps", "-aq"), "images": see("docker", "images", "-q"),
                "in memory": see("find", "/run", "-maxdepth", "2", "-name", "*-parting"),
                "domains": see("virsh", "list", "--all", "--name"),
                "answers": see("ip", "neigh", "show", "proxy"), "routes": see("ip", "route")}

    def wait_no_gateways(self):
        """Those of a killed daemon run on for seconds. The kernel removes their links later still."""
        def links():
            return self.bed.run(self.node.host, "ip", "-br", "link")

        wait_for(lambda: not re.search("sf-(leg|out)-[0-9a-f]{6}", links()), 10, "no gateway is left", links)

    def clear(self):
        """Runs clear-host as the removal of the package does: the unit has stopped, so its
        credentials no longer exist."""
        return self.node.tool("clear-host", options={"SQL_URL": "/run/credentials/sf-node.service/sql-url"})

    def test_the_host_is_as_it_was(self):
        self.wait_no_gateways()
        before = self.host()
        self.assertIn("Nothing of node parting is left on this host", self.clear().stdout)  # it is no node yet
        self.node.bootstrap()
        self.node.start()
        self.addCleanup(lambda: self.node.running() and self.node.stop())
        client = self.node.client()
        network = client.call("POST", "/networks", {"name": "n", "netblock": "10.77.0.0/24",
                                                    "provide_dhcp": True, "provide_nat": True})
        made = client.create("last", self.image, network=[{"network_uuid": network["uuid"]}])
        client.wait(made["uuid"], "created")
        wait_for(lambda: network["uuid"] in self.node.services()["networks"], 60, "it is served",
                 self.node.tail)

        self.assertRegex(self.clear().stderr, "another sf-node is using")
        self.node.stop()
        kept = self.clear()
        self.assertNotEqual(0, kept.returncode)
        self.assertIn(made["uuid"], kept.stderr)
        self.assertIn(made["uuid"], "".join(self.node.domains()))

        self.node.start({"SERVICES_IMAGE": "parting:2"})  # as after an upgrade
        wait_for(lambda: "parting:2" in self.bed.run("h3", "docker", "ps"), 60, "the new image runs", self.node.tail)
        wait_for(lambda: not self.bed.run("h3", "docker", "images", "-q", "parting:1"), 60, "the old one is removed")
        client.call("DELETE", f"/instances/{made['uuid']}")
        client.wait(made["uuid"], "deleted")
        self.node.stop()
        self.assertNotEqual(before, self.host())  # otherwise the test would prove nothing
        cleared = self.clear()
        self.assertEqual(0, cleared.returncode, cleared)
        self.assertIn(f"removed: mesh {network['vxid']} of network {network['uuid']}", cleared.stdout)
        self.assertIn("removed: image parting:2", cleared.stdout)
        self.wait_no_gateways()
        self.assertEqual(before, self.host())
        self.assertNotIn("removed", self.clear().stdout)
