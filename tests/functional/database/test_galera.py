# SPDX-License-Identifier: Apache-2.0
"""The database is a Galera cluster. Its servers are killed, frozen and started again, one after the
other, while nodes write. All nodes use the same server, and no acknowledged write is lost."""

import concurrent.futures
import re
import threading
import time

from support.cluster import Node, ci, cluster, gate, slow, wait_for
from support.galera import SERVERS, GaleraBed, Load
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
FAILOVER = 15  # maximum seconds without an acknowledged write, on a busy machine
RETURN = 20    # maximum seconds until all nodes are back on the first server, on a busy machine
RACES = 6


class Galera(ThreeNodes):
    prefix, port = "gal", 15400

    @classmethod
    def make_bed(cls):
        bed = GaleraBed(cluster().bed)
        cls.addClassCleanup(bed.end)
        bed.server("create", f"sf_{cls.prefix}")
        return bed

    @classmethod
    def make(cls, host, name):
        url = cls.bed.sql_url(cls.database)
        node = Node(cls.bed, host, name=name, database=cls.database, port=cls.port,
                    storage=f"/srv/{name}", SQL_URL=url)
        # The cluster is new, but its hosts may be older: delete the secrets of an earlier cluster.
        (node.storage / "secrets.json").unlink(missing_ok=True)
        return node

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.wait_all_on(1)

    # ---- which server is in use ------------------------------------------------------------------

    def servers_in_use(self):
        return [self.server_of(node) for node in self.nodes]

    @staticmethod
    def server_of(node):
        """The server that the node uses, by the node's own metrics: 1, 2 or 3."""
        text = node.client().bare("GET", "/metrics").text
        found = re.findall(r'(?m)^shakenfist_database_host_in_use\{host="\S+?(\d):3306"\} 1$', text)
        return int(found[0]) if len(found) == 1 else f"{text[-2000:]}"

    def wait_all_on(self, server, seconds=RETURN):
        with within(seconds):
            wait_for(lambda: set(self.servers_in_use()) == {server}, seconds,
                     f"all nodes are on server {server}", self.explain)

    def explain(self):
        states = {n: self.bed.server("state", n) for n in SERVERS}
        return f"{self.servers_in_use()} {states}\n" + "\n".join(n.tail(12) for n in self.nodes)

    # ---- the tests -------------------------------------------------------------------------------

    def test_check_advises_to_flush_each_commit(self):
        self.assertIn("set innodb_flush_log_at_trx_commit=3", self.nodes[0].tool("check").stdout)

    @slow
    @timed
    def test_servers_die_and_return_one_after_the_other_and_nothing_acknowledged_is_lost(self):
        costs = {}
        with Load(self.nodes) as load:
            for server in SERVERS:
                load.wait_acknowledged(time.monotonic(), FAILOVER, self.explain)
                costs[f"{server} killed"] = self.broken(load, "kill", server)
                self.bed.server("start", server)  # returns when the server is synced
                self.wait_all_on(1)
                costs[f"{server} back"] = load.outage(self.since)
            costs["1 frozen"] = self.broken(load, "freeze", 1)
            self.nodes[0].wait_problem("2 of 3 database replicas")
            self.bed.server("thaw", 1)
            wait_for(lambda: self.bed.server("state", 1) == "Synced", 60, "1 is synced", self.explain)
            self.wait_all_on(1)
        print(f"{len(load.times)} writes; longest without one:",
              ", ".join(f"{what} {cost:.1f} s" for what, cost in costs.items()), end=" ", flush=True)
        self.assertEqual([], load.wrong)
        self.assertLess(max(costs.values()), FAILOVER)
        self.assert_kept(load)

    def broken(self, load, verb, server):
        """Breaks a server. Returns the longest time without an acknowledged write."""
        self.since = time.monotonic()
        self.bed.server(verb, server)
        done = time.monotonic()
        load.wait_acknowledged(done + 0.3, 30, self.explain)
        if server == 1:
            with within(RETURN):
                wait_for(lambda: set(self.servers_in_use()) in ({2}, {3}), RETURN,
                         "all nodes have left server 1 for the same server", self.explain)
        return load.outage(self.since)

    def assert_kept(self, load):
        self.assertGreater(len(load.made), 10)
        for node in self.nodes:
            client = node.client()

            def lists(client=client):
                return {f"/{kind}/{one['uuid']}" for kind in ("networks", "instances")
                        for one in client.call("GET", f"/{kind}") if one["state"] != "deleted"}
            # A node answers from rows that may be 300 ms old.
            wait_for(lambda: not load.made - lists(), 5, "nothing is lost",
                     lambda: f"{node.name}: {load.made - lists()}")
            wait_for(lambda: not load.deleted & lists(), 60, "what was deleted is gone", node.tail)
        for server in SERVERS:  # also those that no node uses
            rows = {uuid for (uuid,) in self.bed.sql(
                self.database, "SELECT uuid FROM networks WHERE state <> 'deleted' UNION ALL"
                " SELECT uuid FROM instances WHERE state <> 'deleted'", server)}
            self.assertEqual(set(), {path.split("/")[2] for path in load.made} - rows, server)
        self.delete_all()

    def use_two_servers(self):
        other = self.nodes[1]
        other.stop()
        other.start({"SQL_URL": self.bed.sql_url(self.database, (2, 1, 3))})
        self.addCleanup(other.start)
        self.addCleanup(other.stop)
        self.assertEqual([1, 2, 1], self.servers_in_use())

    def race(self, path, bodies):
        """Sends a request through each of two servers at once, in several rounds. Returns the pairs of statuses."""
        clients = [node.client() for node in self.nodes[:2]]
        for client in clients:
            client.log_in()
        outcomes = set()
        for turn in range(RACES):
            wanted = bodies(turn)
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                answers = list(pool.map(lambda client, body: client.request("POST", path, body), clients, wanted))
            outcomes.add(tuple(sorted(answer.status for answer in answers)))
            # The other server may not have the winner's row yet.
            for client, answer in zip(clients, answers):
                if answer.status == 200 and path == "/instances":
                    client.delete(answer.json["uuid"])
                elif answer.status == 200:
                    client.call("DELETE", f"{path}/{answer.json['uuid']}")
        return outcomes

    def test_writers_on_two_servers_cannot_both_take_a_name_a_quota_or_a_node(self):
        self.use_two_servers()
        self.wait_well()
        admin = self.nodes[0].client()
        for name in ("ann", "bob"):
            admin.call("POST", "/auth/namespaces", {"namespace": name})
            admin.call("PUT", f"/auth/namespaces/{name}/limits", {"disk": None, "networks": 1})
        first, second = (node.name for node in self.nodes[:2])
        most = admin.call("GET", f"/nodes/{first}")["limit"]["disk_gb"] * 2 // 3

        def box(name, namespace, node, size=1):
            return {"name": name, "namespace": namespace, "placed_on": node, "cpus": 1, "memory": 64,
                    "disk": [{"size": size}], "network": [], "unique_name": True}

        def network(name):
            return {"name": name, "namespace": "bob", "netblock": "10.17.0.0/24", "provide_dhcp": False,
                    "provide_nat": False}

        self.assertEqual({"name": {(200, 409)}, "quota": {(200, 507)}, "node": {(200, 507)}}, {
            "name": self.race("/instances", lambda turn: [box(f"n{turn}", "ann", node) for node in (first, second)]),
            "quota": self.race("/networks", lambda turn: [network(f"{side}{turn}") for side in "ab"]),
            "node": self.race("/instances",
                              lambda turn: [box(f"c{turn}", name, first, most) for name in ("ann", "bob")])})

    @ci
    def test_writers_on_two_servers_who_change_one_row_lose_nothing(self):
        """Galera finds some conflicts only at the commit. The node then
        repeats the change unnoticed."""
        self.use_two_servers()
        network = self.nodes[0].client().call("POST", "/networks", {
            "name": "contended", "netblock": "10.16.0.0/24", "provide_dhcp": False,
            "provide_nat": False})["uuid"]
        before = self.conflicts()
        wrong = []

        def write(node):
            client = node.client()
            for number in range(60):
                answer = client.request("PUT", f"/networks/{network}/metadata/{node.name}-{number}",
                                        {"value": "x"})
                if answer.status != 200:
                    wrong.append(repr(answer))

        writers = [threading.Thread(target=write, args=(node,)) for node in self.nodes[:2]]
        for thread in writers:
            thread.start()
        for thread in writers:
            thread.join()
        self.assertEqual([], wrong)

        def found():
            return self.nodes[0].client().call("GET", f"/networks/{network}/metadata")

        # The first node answers from rows that may lack the last writes of the second one.
        wait_for(lambda: len(found()) == 120, 5, "all 120 keys are there", found)
        conflicts = self.conflicts() - before
        print(f"{conflicts} conflicts", end=" ", flush=True)
        self.assertGreater(conflicts, 0)
        self.delete_all()

    def test_followers_on_two_servers_get_no_error_for_a_conflict(self):
        """Each follower numbers the new events, and so writes the same row as the other."""
        self.use_two_servers()
        before = self.conflicts()

        def follow(node):
            client, wrong = node.client(), []
            for number in range(40):
                client.call("POST", "/auth/namespaces", {"namespace": f"{node.name}-{number}"})
                if (answer := client.request("GET", "/events?after=now")).status != 200:
                    wrong.append(repr(answer))
            return wrong

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            self.assertEqual([[], []], list(pool.map(follow, self.nodes[:2])))
        self.assertGreater(self.conflicts(), before)

    def conflicts(self):
        return sum(self.bed.counted(variable, server) for server in (1, 2)
                   for variable in ("wsrep_local_cert_failures", "wsrep_local_bf_aborts"))
