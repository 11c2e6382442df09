# SPDX-License-Identifier: Apache-2.0
"""Nodes are lost, come back, stop and are deleted, with consequences for their instances."""

import os
import signal

from support import disk_images
from support.cluster import Node, cluster, core, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
NETBLOCK, ADDRESS = "10.13.0.0/24", "10.13.0.50"


class NodeLost(ThreeNodes):
    """The third node is lost or deleted. The calls go to the first one."""

    prefix, port = "lost", 13500
    options = {"NODE_LOST_GRACE": "30"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.nodes[0].client()
        cls.image = cluster().images.offer("/lost/empty.qcow2", disk_images.qcow2())
        cls.network = cls.client.call("POST", "/networks", {
            "name": "lost", "netblock": NETBLOCK, "provide_dhcp": False, "provide_nat": False})

    def setUp(self):
        super().setUp()
        self.victim = self.nodes[2]
        self.wait_node("created")
        self.addCleanup(self.delete_all)

    def delete_all(self):
        for node in self.nodes:
            if not node.running():
                node.start()
        self.wait_node("created")
        for uuid in self.client.call("DELETE", "/instances",
                                     {"confirm": True, "namespace": "system"}):
            self.client.wait(uuid, "deleted")

    def create(self, name, node=None, **fields):
        uuid = self.client.create(name, self.image, placed_on=(node or self.victim).name,
                                  **fields)["uuid"]
        self.client.wait(uuid, "created")
        return uuid

    def shown(self, node=None):
        rows = self.client.call("GET", "/nodes")
        return next((row for row in rows if row["name"] == (node or self.victim).name), None)

    def wait_node(self, state, seconds=10):
        wait_for(lambda: (self.shown() or {}).get("state") == state, seconds, f"the node is {state}",
                 lambda: f"{self.shown()}\n{self.victim.tail()}")

    def wait_dead(self):
        wait_for(lambda: self.shown()["gossip"]["state"] == "dead", 15, "it is dead to gossip",
                 self.shown)

    def silent_for_a_minute(self):
        """Moves the node's last heartbeat back in the database, to shorten the grace period."""
        self.bed.sql(self.database, "UPDATE nodes SET heartbeat = heartbeat - 60 WHERE name = "
                     f"'{self.victim.name}'; SELECT 1")

    def thaw(self):
        if not self.victim.running():
            return
        os.kill(self.victim.pid, signal.SIGCONT)
        os.kill(self.victim.process.pid, signal.SIGCONT)  # nsenter stops together with its child

    def wait_lost(self, *instances):
        for uuid in instances:
            lost = wait_for(lambda uuid=uuid: (view := self.client.show(uuid))["state"] == "error"
                            and view, 15, "it is lost", lambda: self.client.history(instances[0]))
            self.assertIn(f"node {self.victim.name} lost: it has been silent", lost["error_message"])
        self.nodes[0].wait_problem(f"node {self.victim.name} lost")

    def messages(self, uuid, kind="instances"):
        return [event["message"] for event in self.client.events(uuid, kind)]

    # ---- lost, and back --------------------------------------------------------------------------

    @core
    def test_what_is_lost_is_in_error_until_the_node_is_back_and_then_as_its_rows_say(self):
        running, failing, unwanted = (self.create(name) for name in ("running", "failing", "no"))
        qemu = self.victim.qemu(running)
        self.victim.kill()
        self.wait_node("missing", 2)
        self.wait_dead()
        self.assertEqual("created", self.client.show(running)["state"])  # during the grace period
        self.silent_for_a_minute()
        self.wait_lost(running, failing, unwanted)
        # Their resources stay reserved, because the instances may still run.
        self.assertEqual(3, self.shown()["used"]["cpus"])
        os.kill(self.victim.qemu(failing), signal.SIGKILL)
        self.client.call("DELETE", f"/instances/{unwanted}")
        self.assertEqual("delete-wait", self.client.show(unwanted)["state"])

        self.victim.start()
        self.client.wait(unwanted, "deleted")
        for uuid in (running, failing):
            back = wait_for(lambda uuid=uuid: (view := self.client.show(uuid))["state"] == "created"
                            and view, 15, "it is taken back", self.victim.tail)
            self.assertIsNone(back["error_message"])
            self.assertIn("its node is back", self.messages(uuid))
        self.assertEqual(qemu, self.victim.qemu(running))
        wait_for(lambda: self.victim.qemu(failing), 15, "the other is started again",
                 self.victim.tail)
        self.assertEqual([], self.victim.leftovers(unwanted))

    @slow
    def test_after_a_crash_of_its_host_what_was_on_is_started_again(self):
        on, off = self.create("on"), self.create("off")
        self.client.call("POST", f"/instances/{off}/poweroff")
        self.bed.hosts("crash", self.victim.host)
        self.victim.ended()
        self.wait_dead()
        self.silent_for_a_minute()
        self.wait_lost(on, off)
        self.bed.hosts("boot", self.victim.host)
        self.victim.start()
        wait_for(lambda: self.victim.qemu(on), 20, "it runs again", self.victim.tail)
        for uuid, power in ((on, "on"), (off, "off")):
            wait_for(lambda uuid=uuid, power=power: (view := self.client.show(uuid))["state"]
                     == "created" and view["power_state"] == power, 10, f"it is {power}",
                     lambda: f"{self.client.show(on)}\n{self.victim.tail()}")
        self.assertIsNone(self.victim.qemu(off))

    # ---- deleted ---------------------------------------------------------------------------------

    @core
    def test_a_dead_node_is_deleted_with_its_instances_and_stays_out(self):
        path = f"/nodes/{self.victim.name}"
        network = [{"network_uuid": "lost", "address": ADDRESS, "macaddress": "02:00:00:aa:bb:cc"}]
        uuid = self.create("held", network=network)
        self.assertIn("it can be deleted once it is dead",
                      self.client.refused(409, "DELETE", path))
        os.kill(self.victim.pid, signal.SIGSTOP)
        self.addCleanup(self.thaw)
        self.wait_dead()
        self.assertIn("sent a heartbeat", self.client.refused(409, "DELETE", path))
        self.silent_for_a_minute()
        self.assertEqual("deleted", self.client.call("DELETE", path)["state"])
        self.client.refused(404, "GET", path)
        self.client.refused(404, "DELETE", path)
        self.assertIsNone(self.shown())
        view = self.client.show(uuid)
        self.assertEqual(("deleted", "deleted"), (view["state"], view["interfaces"][0]["state"]))
        # Other instances can use its address and MAC now.
        self.create("heir", self.nodes[1], network=network)

        self.thaw()  # the node does not know yet that it was deleted
        self.assert_refused()
        self.assertEqual([], self.victim.leftovers(uuid))
        self.assertIs(False, self.victim.set_aside().get(uuid))

        # Neither a namesake nor another name lets it in.
        namesake = Node(self.bed, self.victim.host, name=self.victim.name, database=self.database, port=self.port,
                        storage="/srv/lost-namesake")
        self.addCleanup(namesake.kill)
        namesake.start()
        self.wait_node("created")
        namesake.stop()
        for options in ({}, {"NODE_NAME": "other"}):
            (self.victim.storage / "storage_refused").unlink()
            self.victim.start(options, wait=False)
            self.assertEqual(2, self.victim.ended(), self.victim.tail())
        self.clear_host()

    def assert_refused(self):
        self.assertEqual(2, self.victim.ended(), self.victim.tail())
        self.assertRegex(self.victim.tail(), "which was deleted from the cluster.*sf-node join.*sf-node clear-host")
        self.assertIsNone(self.shown())

    def clear_host(self, **options):
        done = self.victim.tool("clear-host", options=options)
        self.assertEqual(0, done.returncode, done)

    def test_clearing_a_host_lifts_only_a_refusal_that_exists(self):
        self.victim.stop()
        self.clear_host()
        self.client.call("DELETE", f"/nodes/{self.victim.name}")
        self.victim.start(wait=False)
        self.assert_refused()
        self.clear_host(SQL_URL=None)  # A closed database does not answer it.
        self.victim.start()
        self.wait_node("created")

    def test_a_machine_that_was_deleted_under_the_previous_release_stays_out(self):
        wait_for((self.victim.storage / "picture.json").exists, 20, "it has saved its rows")
        self.victim.stop()
        self.client.call("DELETE", f"/nodes/{self.victim.name}")
        (self.victim.storage / "storage_id").unlink()
        self.bed.sql(self.database, f"DELETE FROM node_storage WHERE node = '{self.victim.name}'")
        self.victim.start(wait=False)
        self.assert_refused()
        self.clear_host()

    @core
    def test_only_an_administrator_deletes_nodes(self):
        self.client.call("POST", "/auth/namespaces",
                         {"namespace": "user", "key_name": "k", "key": "secret"})
        user = self.nodes[0].client("user", "secret")
        user.refused(401, "DELETE", f"/nodes/{self.victim.name}")

    # ---- stopped ---------------------------------------------------------------------------------

    def floods_to_victim(self, vxid):
        fdb = self.bed.run(self.nodes[0].host, "sh", "-c",
                           f"bridge fdb show dev vxlan-{vxid:06x} 2>&1 || true")
        return self.bed.address(self.victim.host) in fdb

    def test_a_stopped_nodes_guests_are_reached_until_it_is_deleted(self):
        uuid = self.create("guest", network=[{"network_uuid": "lost"}])
        qemu = self.victim.qemu(uuid)
        self.assertEqual(0, self.victim.stop())
        self.wait_node("stopped")
        # The mesh of a new network also includes the stopped node.
        later = self.client.call("POST", "/networks", {
            "name": "later", "netblock": NETBLOCK, "provide_dhcp": False, "provide_nat": False})
        self.addCleanup(self.client.call, "DELETE", f"/networks/{later['uuid']}")
        wait_for(lambda: self.floods_to_victim(later["vxid"]), 10, "it is flooded to")
        self.assertTrue(self.floods_to_victim(self.network["vxid"]))
        self.assertEqual(qemu, self.victim.qemu(uuid))
        self.assertEqual("created", self.client.show(uuid)["state"])
        messages = self.messages(self.victim.name, "nodes")
        messages = [text for text in messages if "lost-found" not in text]  # of the test before this one
        self.assertEqual(["node stopped", "node stopping", "node started"], messages[:3])

        self.client.call("DELETE", f"/nodes/{self.victim.name}")
        wait_for(lambda: not self.floods_to_victim(self.network["vxid"]), 10, "and no more")
        self.victim.start(wait=False)
        self.assert_refused()
        self.assertEqual(([], False), (self.victim.leftovers(uuid), self.victim.set_aside().get(uuid)))
        self.victim.lift_refusal()

    # ---- metadata --------------------------------------------------------------------------------

    def test_nodes_have_metadata(self):
        path = f"/nodes/{self.victim.name}/metadata"
        self.assertIsNone(self.client.call("PUT", f"{path}/rack", {"value": [1]}))
        self.assertIsNone(self.client.call("POST", path, {"key": "a", "value": "b"}))
        self.assertEqual({"rack": [1], "a": "b"}, self.shown()["metadata"])
        self.assertIsNone(self.client.call("DELETE", f"{path}/a"))
        self.assertEqual({"rack": [1]}, self.client.call("GET", path))
        self.client.refused(400, "POST", path, {"key": "a"})
        self.client.refused(404, "GET", "/nodes/nowhere/metadata")
        self.client.call("DELETE", f"{path}/rack")
