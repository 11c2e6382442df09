# SPDX-License-Identifier: Apache-2.0
"""Three nodes without their database: which reads they answer, which writes they
refuse, what continues to run, and how they recover by themselves. Before that: how
soon all nodes know a change."""

import json
import time

from support import disk_images
from support.case import guest
from support.cluster import BOOT, LONG, ci, cluster, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import check_time, timed, within

pytestmark = gate
READ = 2.5        # maximum seconds for a read, which must not wait as a write does
PATIENCE = 5      # maximum seconds that a write waits for the database
NETBLOCK, ADDRESS = "10.8.0.0/24", "10.8.0.10"


class Picture(ThreeNodes):
    prefix, port = "pict", 13500

    def lists(self, node):
        client = node.client()
        return {kind: {(one["uuid"], one["state"], one["version"])
                       for one in client.call("GET", f"/{kind}")}
                for kind in ("instances", "networks")}

    def wait_agreed(self, seconds):
        with within(seconds):
            wait_for(lambda: len({str(sorted(map(str, self.lists(node).items())))
                                  for node in self.nodes}) == 1, seconds,
                     "all nodes list the same", lambda: str([self.lists(node) for node in self.nodes]))

    def test_all_nodes_list_the_same_soon_after_a_change_and_its_own_node_at_once(self):
        for step in range(3):
            node = self.nodes[step]
            made = node.client().call("POST", "/networks", {
                "name": f"seen-{step}", "netblock": "10.7.0.0/24", "provide_dhcp": False,
                "provide_nat": False})["uuid"]
            self.assertIn(made, {one["uuid"] for one in node.client().call("GET", "/networks")})
            for other in self.nodes:  # a node looks up objects that its cache lacks
                self.assertEqual(made, other.client().call("GET", f"/networks/{made}")["uuid"])
            self.wait_agreed(2)
            node.client().call("DELETE", f"/networks/{made}")
            self.assertNotIn(made, {one["uuid"] for one in node.client().call("GET", "/networks")})
            self.wait_agreed(2)

    @timed
    def test_all_nodes_list_a_change_in_time(self):
        self.test_all_nodes_list_the_same_soon_after_a_change_and_its_own_node_at_once()

    def test_an_unchanged_list_is_not_sent_again(self):
        self.wait_well()  # The election of the network node changes all tags.
        admin = self.nodes[0].client()
        admin.call("POST", "/auth/namespaces", {"namespace": "looker", "key_name": "k", "key": "secret"})
        for client in (admin, self.nodes[0].client("looker", "secret")):
            first = client.request("GET", "/networks")
            tag = {"If-None-Match": first.headers["ETag"]}
            again = client.request("GET", "/networks", headers=tag)
            self.assertEqual((304, b""), (again.status, again.data))
            self.assertEqual(200, client.request("GET", "/networks?all=true", headers=tag).status)
        self.assertEqual(200, admin.request("GET", "/networks", headers=tag).status)  # that of another namespace
        self.assertEqual(200, self.nodes[1].client().request("GET", "/networks", headers=tag).status)
        tag = {"If-None-Match": admin.request("GET", "/networks").headers["ETag"]}
        made = self.nodes[1].client().call("POST", "/networks", {"name": "news", "netblock": "10.7.0.0/24"})["uuid"]
        changed = wait_for(lambda: (answer := admin.request("GET", "/networks", headers=tag)).status == 200 and answer,
                           2, "the list is sent")
        self.assertIn(made, {one["uuid"] for one in changed.json})
        admin.call("DELETE", f"/networks/{made}")

    @ci
    def test_a_revoked_key_is_refused_by_all_nodes(self):
        admin = self.nodes[0].client()
        admin.call("POST", "/auth/namespaces",
                   {"namespace": "leaver", "key_name": "k", "key": "secret"})
        clients = [node.client("leaver", "secret") for node in self.nodes]
        for client in clients:
            client.call("GET", "/instances")
        admin.call("DELETE", "/auth/namespaces/leaver/keys/k")
        revoked = time.monotonic()
        self.assertEqual(401, clients[0].request("GET", "/instances").status)
        for client in clients:
            wait_for(lambda client=client: client.request("GET", "/instances").status == 401, 2,
                     "the key is refused")
        check_time(time.monotonic() - revoked, 1.5, "all nodes refuse the key")
        admin.call("DELETE", "/auth/namespaces/leaver")

    @timed
    def test_a_revoked_key_is_refused_by_all_nodes_within_a_second(self):
        self.test_a_revoked_key_is_refused_by_all_nodes()


class WithoutDatabase(ThreeNodes):
    prefix, port = "nodb", 13600

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        client = cls.nodes[0].client()
        # Only the slow case looks inside the guest.
        cls.image = cluster().images.offer("/nodb/tiny.qcow2", guest("tiny") if LONG else disk_images.qcow2())
        cls.network = client.call("POST", "/networks", {
            "name": "kept", "netblock": NETBLOCK, "provide_dhcp": True,
            "provide_nat": False})["uuid"]
        cls.host = cls.nodes[2]
        cls.guest = client.call("POST", "/instances", {
            "name": "kept", "cpus": 1, "memory": 128, "placed_on": cls.host.name,
            "disk": [{"base": cls.image, "size": 1}],
            "network": [{"network_uuid": cls.network, "address": ADDRESS}]})["uuid"]
        if LONG:
            cls.host.client().wait_console(cls.guest, rf"TINY IP={ADDRESS}/24 .*via=dhcp", BOOT)
            cls.host.client().wait_console(cls.guest, "TINY BOOTED", BOOT)  # The next such line is of a reboot.
        client.wait(cls.guest, "created", 30)
        cls.host.domain(cls.guest)  # caches the cluster's ID, which is in the database

    @classmethod
    def tearDownClass(cls):
        client = cls.nodes[0].client()
        client.delete(cls.guest)
        client.call("DELETE", f"/networks/{cls.network}")
        for node in cls.nodes:
            node.stop()
        super().tearDownClass()

    def setUp(self):
        super().setUp()
        self.clients = [node.client() for node in self.nodes]
        for client in self.clients:
            client.log_in()

    def assert_reads_are_answered(self, clients=None):
        for client in clients or self.clients:
            # At first the cached rows count as current, and the answers have no warning.
            with within(READ):
                wait_for(lambda client=client: client.request("GET", "/nodes").headers["Warning"],
                         READ, "reads say that they are stale")
            for path in ("/instances", "/networks", "/nodes", f"/instances/{self.guest}",
                         "/instances/kept", f"/networks/{self.network}",
                         f"/networks/{self.network}/interfaces", "/nodes/nodb-1"):
                with within(READ, path):
                    answer = client.request("GET", path)
                self.assertEqual(200, answer.status, f"{path}: {answer!r}")
                self.assertTrue(answer.headers["Warning"].startswith("110 "), path)
            listed = client.call("GET", "/instances")
            self.assertEqual([self.guest], [one["uuid"] for one in listed])
            interface = listed[0]["interfaces"][0]["uuid"]
            self.assertEqual(ADDRESS, client.call("GET", f"/interfaces/{interface}")["ipv4"])

    def assert_writes_are_refused(self):
        for method, path, body in (
                ("POST", "/networks", {"name": "never", "netblock": "10.6.0.0/24"}),
                ("DELETE", f"/instances/{self.guest}", None)):
            with within(PATIENCE + 2, path):
                answer = self.clients[0].request(method, path, body)
            self.assertEqual(503, answer.status, answer)
            self.assertIn("database", answer.error)
            self.assertGreater(int(answer.headers["Retry-After"]), 0)

    def assert_all_is_well_again(self):
        for client in self.clients:
            with within(15):
                wait_for(lambda client=client: not client.request("GET", "/nodes").headers["Warning"], 15,
                         "reads are answered from the rows again",
                         lambda: "\n".join(node.tail(8) for node in self.nodes))
        self.assertEqual(["created"], [one["state"] for one in self.clients[1].call(
            "GET", "/instances")])
        made = self.clients[2].call("POST", "/networks", {
            "name": "after", "netblock": "10.6.0.0/24", "provide_dhcp": False,
            "provide_nat": False})["uuid"]
        names = {one["name"] for one in self.clients[2].call("GET", "/networks")}
        self.assertLessEqual({"kept", "after"}, names)
        self.assertNotIn("never", names)
        self.clients[1].call("DELETE", f"/networks/{made}")
        for client in self.clients:
            wait_for(lambda client=client: {node["state"] for node in client.call("GET", "/nodes")}
                     == {"created"}, 15, "all nodes are there")

    def test_a_frozen_database_and_a_daemon_started_meanwhile(self):
        restarted = self.nodes[1]
        self.keep_role_from(restarted)
        self.bed.hosts("db", "freeze")
        self.addCleanup(self.bed.hosts, "db", "thaw")
        self.assert_reads_are_answered()
        self.assert_writes_are_refused()
        begun = len(restarted.log.read_text())
        restarted.kill()
        restarted.start()
        self.assert_reads_are_answered([restarted.client()])
        self.bed.hosts("db", "thaw")
        self.assert_all_is_well_again()
        # The node may still wait for the answer to a query that it sent to the frozen database.
        wait_for(lambda: "knows this node again" in restarted.log.read_text()[begun:], 30,
                 "the node is registered", lambda: restarted.tail(20))

    @slow
    @timed
    def test_with_a_frozen_database_calls_are_answered_in_time(self):
        self.test_a_frozen_database_and_a_daemon_started_meanwhile()

    @slow
    @timed
    def test_a_killed_database_a_daemon_started_meanwhile_and_a_guest_that_reboots(self):
        restarted = self.nodes[1]
        self.keep_role_from(restarted)
        qemu = self.host.qemu(self.guest)
        console = len(self.host.client().console(self.guest))
        self.bed.hosts("db", "kill")
        self.addCleanup(self.bed.hosts, "db", "start")
        self.assert_reads_are_answered()
        self.assert_writes_are_refused()

        restarted.kill()
        restarted.start()
        self.assertEqual(0o600, (restarted.storage / "picture.json").stat().st_mode & 0o777)
        self.assertEqual(0o600, (restarted.storage / "secrets.json").stat().st_mode & 0o777)
        self.assert_reads_are_answered([self.clients[1]])
        self.assert_reads_are_answered([restarted.client()])  # this client must log in
        wait_for(lambda: {one["state"] for one in json.loads(
            restarted.tool("members", "--json").stdout)} == {"alive"}, 15,
            "it has found the others", restarted.tail)

        # The owner cannot do that through the API now, because the database has the rights.
        self.host.virsh("reset", self.host.domain(self.guest))
        wait_for(lambda: self.console_file(console).count("TINY BOOTED") >= 1, BOOT,
                 "the guest has booted again")
        self.assertRegex(self.console_file(console), rf"TINY IP={ADDRESS}/24 .*via=dhcp")
        self.assertEqual(qemu, self.host.qemu(self.guest))

        self.bed.hosts("db", "start")
        self.assert_all_is_well_again()
        self.assertEqual(qemu, self.host.qemu(self.guest))

    def test_a_node_that_is_off_is_missing_for_nodes_that_start_without_the_database(self):
        off, *others = self.nodes
        self.wait_well()
        off.kill()
        for node in others:
            node.stop()
        self.bed.hosts("db", "stop")
        self.addCleanup(self.assert_all_is_well_again)
        self.addCleanup(off.start)
        self.addCleanup(self.bed.hosts, "db", "start")
        for node in others:
            node.start()
        self.wait_state("alive", others[1], others[:1], 20)
        others[0].wait_problem(f"{off.name}: not responding", 10)
        self.assertRegex(others[0].status()[1], f"(?m)^{off.name} +missing")
        self.assertEqual({node.name: "missing" if node is off else "created" for node in self.nodes},
                         {one["name"]: one["state"] for one in others[0].client().call("GET", "/status")["nodes"]})
        self.assertEqual("missing", others[0].client().call("GET", f"/nodes/{off.name}")["state"])

    def console_file(self, after):
        return (self.host.folder(self.guest) / "console.log").read_text(errors="replace")[after:]
