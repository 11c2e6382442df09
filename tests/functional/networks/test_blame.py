# SPDX-License-Identifier: Apache-2.0
"""The status blames a fault of the network on the right node, and a tenant's wish on none."""

from support.cluster import gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate


class Blame(ThreeNodes):
    prefix, port = "blame", 19360
    options = {"LIBVIRT_URI": "test:///default"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()

    def causes(self, kind: str = "problems") -> dict[str, list[str]]:
        return {one["name"]: one["causes"] for one in self.nodes[1].client().call("GET", "/status")[kind]}

    def forwarding_hosts(self) -> list[str]:
        table = f"shakenfist_forwarding_{self.cluster_id[:8]}"
        return [host for host in self.hosts if table in self.bed.run(host, "nft", "list tables ip6")]

    def test_ipv6_is_missed_only_if_another_node_has_it(self) -> None:
        self.wait_well()
        stranger = self.nodes[0].client("strangers", "secret")
        self.addCleanup(stranger.delete, stranger.create("box")["uuid"])
        # Later tests share the hosts, and a killed daemon would leave forwarding on.
        self.addCleanup(wait_for, lambda: not self.forwarding_hosts(), 30, "no host forwards", self.forwarding_hosts)
        made = self.here.request("POST", "/networks", {"name": "dual", "netblock": "10.6.0.0/24", "ipv6": True})
        self.addCleanup(self.here.call, "DELETE", "/networks/dual")
        self.assertIn("no node has IPv6, so guests of dual", str(made.headers))
        wait_for(lambda: "team/dual" in str(self.causes("notices").get("Ipv4Only")), 15, "a notice names it")
        self.assertNotIn("NoIpv6", self.causes())
        self.assertIn("dual: the network node has no outbound", str(self.here.call("GET", "/status")["notices"]))
        self.assertNotIn("dual", str(stranger.call("GET", "/status")))

        other = next(node for node in self.nodes if node.name != self.holder(node)[0])
        for kind, *words in (("address", "2001:db8:6::2/64", "nodad"), ("route", "default", "via", "2001:db8:6::1")):
            self.bed.run(other.host, "ip", "-6", kind, "add", *words, "dev", "eth0")
            self.addCleanup(self.bed.run, other.host, "ip", "-6", kind, "del", *words, "dev", "eth0")
        other.wait_problem("is missing an IPv6 address or default route on 'eth0'")

    @slow
    def test_the_node_that_loses_a_tenth_of_its_packets_is_named(self) -> None:
        self.wait_well()
        self.bed.run("h1", "nft", "table ip lossy { chain in { type filter hook prerouting priority -500;"
                                  " iif eth0 numgen random mod 10 0 drop; }; }")
        try:
            wait_for(lambda: self.causes() == {
                "PacketLoss": ["blame-1: packets to or from blame-2, blame-3 are being lost"]},
                120, "only that node is blamed", self.causes)
        finally:
            self.bed.run("h1", "nft", "delete table ip lossy")
        wait_for(lambda: "PacketLoss" not in self.causes(), 60, "the problem ends", self.causes)
