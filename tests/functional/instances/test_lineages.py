# SPDX-License-Identifier: Apache-2.0
"""A deleted instance returns with its last ports, sources and schedule."""

import re
from typing import Any

from support.sf_program import SfCommands
from support.three_nodes import ThreeNodes

OFFICE = "203.0.113.0/24"
HTTP, SSH = {"port": 80, "to": 80}, {"port": 22, "to": 22, "from": [OFFICE]}
NARROWED = {"published": [SSH], "open_ports": [443], "from": [OFFICE], "keep": 5}


class Lineages(SfCommands, ThreeNodes):
    prefix, port, hosts = "lineages", 26350, ("h3",)
    instances = 0

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.node, cls.client = cls.nodes[0], cls.nodes[0].client()
        cls.client.call("POST", "/networks", {"name": "front", "netblock": "10.37.0.0/24"})

    @classmethod
    def tearDownClass(cls) -> None:
        cls.node.stop()
        cls.node.tool("clear-host")
        super().tearDownClass()

    def setUp(self) -> None:
        super().setUp()
        Lineages.instances += 1
        self.name = f"db{self.instances}"
        nic = {"network_uuid": "front", "float": True, "open_ports": [443, 8443], "from": [OFFICE]}
        self.lineage = self.client.create(self.name, network=[nic], ports=[HTTP, SSH],
                                          snapshots={"every": 86400, "keep": 2})["uuid"]
        self.client.wait(self.lineage, "created")
        self.client.take_named_snapshot(self.name, "first")

    def tearDown(self) -> None:
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True, "namespace": "system"}):
            self.client.wait(uuid, "deleted")

    def settings(self) -> dict[str, Any]:
        instance = self.client.show(self.name)
        nic, = instance["interfaces"]
        return {"published": nic["published"], "open_ports": nic["open_ports"], "from": nic.get("from"),
                "keep": (instance.get("snapshots") or {}).get("keep")}

    def narrow(self) -> None:
        self.sf("instance", "unpublish", self.name, "80")
        self.sf("instance", "float", self.name, "--ports", "443")
        self.client.call("PUT", f"/instances/{self.name}/snapshot-schedule", {"every": 86400, "keep": 5})

    def delete(self) -> None:
        self.client.delete(self.client.show(self.name)["uuid"])

    def restore(self) -> str:
        """Returns the warnings."""
        done = self.run_sf("--async", "block", "instance", "restore", self.name, "first")
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stderr

    def test_a_port_that_was_closed_after_the_snapshot_stays_closed(self) -> None:
        self.narrow()
        self.client.wait(self.client.call("POST", f"/instances/{self.name}/rebuild", {})["uuid"], "created")
        self.assertEqual(NARROWED, self.settings())
        self.delete()
        self.restore()
        self.assertEqual(NARROWED, self.settings())

    def test_without_a_record_of_its_last_ports_it_returns_closed_and_sf_says_how_to_open_them(self) -> None:
        self.delete()
        self.bed.sql(self.database, "UPDATE lineages SET last_interfaces = '[]'")  # as before release 0.7.0
        warnings = self.restore()
        self.assertEqual({"published": [], "open_ports": None, "from": None, "keep": 2}, self.settings())
        for command in re.findall(r"(?m): sf (instance .*)$", warnings):
            self.sf(*command.split())
        self.assertEqual({"published": [HTTP, SSH], "open_ports": [443, 8443], "from": [OFFICE], "keep": 2},
                         self.settings())

    def test_older_kept_disks_return_with_what_the_lineage_had_last(self) -> None:
        self.client.wait(self.client.call("POST", f"/instances/{self.name}/rebuild", {})["uuid"], "created")
        self.narrow()
        self.delete()
        self.client.wait(self.client.call("POST", f"/kept-disks/{self.lineage}/restore", {})["uuid"], "created")
        self.assertEqual(NARROWED, self.settings())
