# SPDX-License-Identifier: Apache-2.0
"""Two clusters on one segment have the same floating addresses, as in a recovery drill."""

from support.cluster import Node, cluster, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
PREFIX = "192.168.79."


class AddressConflicts(ThreeNodes):
    """The two nodes are production. The drill runs on a third host."""

    prefix, port = "conflict", 23910
    hosts = ("h1", "h2")
    options = {"FLOATING_NETWORK": f"{PREFIX}0/29"}  # It has five addresses, so three and four overlap.

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.addresses = cls.make_gateways(cls.nodes[0], 3)

    @classmethod
    def tearDownClass(cls) -> None:
        for node in filter(Node.running, cls.nodes):
            node.stop()

    @staticmethod
    def make_gateways(node: Node, count: int) -> set[str]:
        return {node.client().call("POST", "/networks", {"name": f"n{number}", "netblock": "10.9.0.0/24"})
                ["floating_gateway"] for number in range(count)}

    def answered(self, node: Node) -> set[str]:
        words = self.bed.run(node.host, "ip", "neighbour", "show", "proxy").split()
        return {word for word in words if word.startswith(PREFIX)}

    def wait_answered(self, node: Node, addresses: set[str], seconds: int = 30) -> None:
        wait_for(lambda: self.answered(node) == addresses, seconds, f"{node.name} answers for {addresses}",
                 lambda: f"{self.answered(node)}\n{node.tail()}")

    def conflict(self, node: Node) -> str:
        problems = node.client().call("GET", "/status")["problems"]
        return "".join(str(problem["causes"]) for problem in problems if problem["name"] == "AddressConflict")

    def serving_node(self) -> Node:
        self.wait_well()
        node = self.node_named(self.holder(self.nodes[0])[0])
        self.wait_answered(node, self.addresses)
        return node

    def test_a_takeover_is_no_conflict(self) -> None:
        old = self.serving_node()
        new, = set(self.nodes) - {old}
        self.wait_successors(old)
        probed = 'job_last_success_timestamp_seconds{name="address probes"}'
        before = new.figure(probed)
        old.kill()
        self.wait_answered(new, self.addresses)
        wait_for(lambda: new.figure(probed) != before, 20, "the addresses are probed", new.tail)
        self.assertEqual("", self.conflict(new))

    @slow
    def test_a_recovered_cluster_waits_and_any_other_only_reports(self) -> None:
        production = self.serving_node()
        drill = cluster().begin("h3", name="drill", port=self.port, storage="/srv/drill", **self.options)
        self.addCleanup(drill.stop)
        wanted = self.make_gateways(drill, 4)
        shared, free = wanted & self.addresses, wanted - self.addresses
        drill.wait_problem("another host answers for floating addresses")
        self.assertEqual((wanted, self.addresses), (self.answered(drill), self.answered(production)))

        # These hosts have no systemd for `setup --from`, which stores this setting.
        drill.stop()
        self.bed.sql(drill.database, "REPLACE INTO cluster VALUES ('held_addresses', 'all')")
        for _ in ("the first start", "a restart"):
            drill.start()
            wait_for(lambda: self.assertFalse(self.answered(drill) & shared) or
                     self.conflict(drill).count("not used here") == len(shared), 30, "it reports them", drill.tail)
            self.wait_answered(drill, free)
            self.assertTrue(all(address in self.conflict(drill) for address in shared))
            drill.stop()
        drill.start()
        self.assertEqual("", self.conflict(production))

        for node in self.nodes:
            node.stop()
        self.wait_answered(drill, wanted, 90)
        wait_for(lambda: not self.conflict(drill), 20, "the problem has ended")
        wait_for(lambda: not self.bed.sql(drill.database, "SELECT 1 FROM cluster WHERE name = 'held_addresses'"
                                          " AND value <> ''"), 20, "the recovery has ended")
