# SPDX-License-Identifier: Apache-2.0
"""A deleted instance returns with its last ports, sources and schedule, whichever release has changed them.

Release 0.7.0 is played by its SQL. tests/package/restarts has the real one.
"""

import contextlib
import json
import re
from collections.abc import Iterator
from typing import Any

from support.cluster import wait_for
from support.sf_program import SfCommands
from support.three_nodes import ThreeNodes

OFFICE = "203.0.113.0/24"
HTTP, SSH = {"port": 80, "to": 80}, {"port": 22, "to": 22, "from": [OFFICE]}
AT_FIRST = {"published": [HTTP, SSH], "open_ports": [443, 8443], "from": [OFFICE], "keep": 2}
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
        self.snapshot = self.client.take_named_snapshot(self.name, "first")["artifact_uuid"]

    def tearDown(self) -> None:
        for uuid in self.client.call("DELETE", "/instances", {"confirm": True, "namespace": "system"}):
            self.client.wait(uuid, "deleted")

    def sql(self, statement: str) -> list[list[str]]:
        return self.bed.sql(self.database, statement)

    def settings(self) -> dict[str, Any]:
        instance = self.client.show(self.name)
        nic, = instance["interfaces"]
        return {"published": nic["published"], "open_ports": nic["open_ports"], "from": nic.get("from"),
                "keep": (instance.get("snapshots") or {}).get("keep")}

    def record(self) -> dict[str, Any]:
        """Returns what the snapshot has recorded of its instance."""
        (text,), = self.sql(f"SELECT HEX(instance_record) FROM named_snapshots WHERE artifact_uuid = '{self.snapshot}'")
        return json.loads(bytes.fromhex(text))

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

    @contextlib.contextmanager
    def as_previous_release(self) -> Iterator[None]:
        """That release leaves the table lineages as it is, and marks the snapshots with `true`."""
        self.sql("CREATE TABLE saved LIKE lineages; INSERT INTO saved SELECT * FROM lineages")
        yield
        self.sql("DELETE FROM lineages; INSERT INTO lineages SELECT * FROM saved; DROP TABLE saved;"
                 " UPDATE named_snapshots SET instance_record ="
                 " JSON_REPLACE(instance_record, '$.has_last_ways_in', TRUE)")

    def test_a_port_stays_closed_if_the_previous_release_has_restored_the_instance_and_closed_it(self) -> None:
        self.delete()
        with self.as_previous_release():
            self.restore()
            self.assertEqual(AT_FIRST, self.settings())
            self.narrow()
            self.delete()
        self.restore()
        self.assertEqual(NARROWED, self.settings())

    def test_changes_of_the_previous_release_to_a_running_instance_count(self) -> None:
        self.sql(f"UPDATE interfaces SET published = '22:22,{OFFICE}', open_ports = '443', version = version + 1"
                 f" WHERE instance_uuid = '{self.lineage}';"
                 " UPDATE instances SET snapshot_schedule = NULL, version = version + 1"
                 f" WHERE uuid = '{self.lineage}'")
        wait_for(lambda: self.settings() == {**NARROWED, "keep": None}, 30, "the node shows them", self.settings)
        self.delete()
        self.restore()
        self.assertEqual({**NARROWED, "keep": None}, self.settings())

    def test_the_previous_release_finds_our_changes(self) -> None:
        self.narrow()
        self.assertEqual([["5"]], self.sql("SELECT JSON_VALUE(snapshot_schedule, '$.keep') FROM instances"
                                           f" WHERE uuid = '{self.lineage}'"))
        self.delete()
        record = self.record()
        nic, = record["interfaces"]
        self.assertEqual((True, 5, [22], [OFFICE]), ("has_last_ways_in" in record, record["snapshots"]["keep"],
                                                     [port["port"] for port in nic["published"]], nic["floating_from"]))
        self.restore()
        self.assertNotIn("has_last_ways_in", self.record())

    def test_a_database_without_lineages_has_them_in_its_snapshots(self) -> None:
        self.sql("DELETE FROM lineages")
        with self.as_previous_release():
            self.narrow()
            self.delete()
        self.restore()
        self.assertEqual(NARROWED, self.settings())

        # Releases before 0.7.0 did not record the last ports.
        self.delete()
        self.sql("DELETE FROM lineages; UPDATE named_snapshots SET instance_record ="
                 " JSON_REMOVE(instance_record, '$.has_last_ways_in')")
        warnings = self.restore()
        self.assertEqual({"published": [], "open_ports": None, "from": None, "keep": 5}, self.settings())
        for command in re.findall(r"(?m): sf (instance .*)$", warnings):
            self.sf(*command.split())
        self.assertEqual(NARROWED, self.settings())

    def test_older_kept_disks_return_with_what_the_lineage_had_last(self) -> None:
        self.client.wait(self.client.call("POST", f"/instances/{self.name}/rebuild", {})["uuid"], "created")
        self.narrow()
        self.delete()
        self.client.wait(self.client.call("POST", f"/kept-disks/{self.lineage}/restore", {})["uuid"], "created")
        self.assertEqual(NARROWED, self.settings())

    def test_after_the_upgrade_only_the_lineage_changes(self) -> None:
        # CheckAllUpgraded() writes this row.
        self.sql("INSERT INTO schema_version VALUES (27, 0)")
        self.addCleanup(self.sql, "DELETE FROM schema_version WHERE version = 27")
        taken = self.record()
        self.assertEqual(AT_FIRST, self.settings())
        self.narrow()
        self.client.wait(self.client.call("POST", f"/instances/{self.name}/rebuild", {})["uuid"], "created")
        self.assertEqual(NARROWED, self.settings())
        self.delete()
        self.restore()
        self.assertEqual((NARROWED, taken), (self.settings(), self.record()))
        self.assertEqual([["NULL"]], self.sql("SELECT snapshot_schedule FROM instances WHERE state = 'created'"))
