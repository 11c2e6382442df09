# SPDX-License-Identifier: Apache-2.0
"""Tests each guard of a network with IPv6. test_guards and test_reach have those of other networks."""

import contextlib
import re
from collections.abc import Iterator

from support import stand_ins
from support.cluster import Node, gate, slow, wait_for
from support.dual_stack import ANSWER, LAN, OTHER_SERVER, PORT, SERVER, DualStack, address_of

FLOWS = 60
# This program sends ICMPv6 messages, each given as SOURCE,TYPE,TARGET[,MAC...], to the neighbours.
DISCOVER = """
import socket, sys
for source, kind, target, *macs in (word.split(",") for word in sys.argv[1:]):
    link = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
    link.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 77)
    link.bind((source, 0, 0, socket.if_nametoindex("eth0")))
    options = b"".join(bytes.fromhex("0201" + mac.replace(":", "")) for mac in macs)
    link.sendto(bytes([int(kind)] + [0] * 7) + socket.inet_pton(socket.AF_INET6, target) + options, ("ff02::1", 0))
"""
# This program opens connections until one fails, and prints how many it has.
HOLD = f"""
import contextlib, socket, sys
links = []
with contextlib.suppress(OSError):
    while len(links) < 200:
        links.append(socket.create_connection((sys.argv[1], {PORT}), 5))
print(len(links))
"""


class Guards(DualStack):
    prefix, port = "guards6", 19640
    hosts = ("h1", "h2")
    multihomed = True
    options = {"GUEST_FLOWS": str(FLOWS)}

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.delete_all)
        self.lab = self.network("lab")
        self.nic, self.here = self.guest("one", self.lab), self.inside("one")
        holder = self.network_node().host
        self.outside, self.seen = [self.infra, SERVER], [self.bed.address(holder), address_of(holder)]
        self.wait_seen(self.seen, self.here, *self.outside)

    def guest(self, name: str, network: dict) -> dict:
        return self.enterContext(stand_ins.guest(self.nodes[0], self.client, name, network))

    @contextlib.contextmanager
    def counting(self, place: tuple[str, ...], *rules: str) -> Iterator[list[int]]:
        """Yields a list that has, afterwards, how many packets have arrived for each rule."""
        self.bed.run(*place, "nft", "table inet heard { chain heard { type filter hook prerouting priority raw; "
                     + "".join(f"{rule} counter; " for rule in rules) + "}; }")
        counts: list[int] = []
        try:
            yield counts
            counts += map(int, re.findall(r"packets (\d+)", self.bed.run(*place, "nft", "list table inet heard")))
        finally:
            self.bed.run(*place, "nft", "delete table inet heard")

    def test_nodes_the_database_and_other_networks_are_closed(self) -> None:
        other = self.network("other", netblock="10.1.0.0/24", provide_dns=True)
        far = self.guest("far", other)
        self.wait_way_out("far")
        closed = [*map(self.bed.address, self.hosts), *map(self.second_address, self.hosts), *self.addresses,
                  far["ipv6"], self.ipv6_of(other, "10.1.0.1")]
        self.assertEqual(["silent"] * len(closed), self.call(self.here, *closed))
        with self.counting(("infra",), "meta nfproto ipv6 tcp dport 3306") as heard:
            self.call(self.here, SERVER, port=3306)
        self.assertEqual([0], heard)
        self.bed.run("infra", "ip", "route", "add", self.lab["netblock6"], "via", self.seen[1])
        self.addCleanup(self.bed.run, "infra", "ip", "route", "del", self.lab["netblock6"])
        self.assertEqual(["silent"], self.call(("infra",), self.nic["ipv6"]))

    @slow
    def test_a_new_address_of_a_node_is_closed(self) -> None:
        host, = set(self.hosts) - {self.network_node().host}
        address = f"{LAN}:{host[1:]}:7"
        self.bed.run(host, "ip", "address", "add", address, "dev", "eth0", "nodad")
        self.addCleanup(self.bed.run, host, "ip", "address", "del", f"{address}/128", "dev", "eth0")
        ipv4 = self.second_address("h77")
        self.bed.run(host, "ip", "address", "add", ipv4, "dev", "lo")
        self.addCleanup(self.bed.run, host, "ip", "address", "del", f"{ipv4}/32", "dev", "lo")
        self.wait_seen(["refused"] * 2, (self.network_node().host,), address, ipv4)
        self.wait_seen(["silent"] * 2, self.here, address, ipv4)

    def test_a_guest_is_heard_as_itself_alone(self) -> None:
        near, own = self.guest("near", self.lab), self.nic["ipv6"]
        self.enterContext(stand_ins.running(self.bed, *self.inside("near"), "python3", "-Sc", ANSWER, str(PORT)))
        forged, router = self.ipv6_of(self.lab, "10.0.0.77"), self.ipv6_of(self.lab, "10.0.0.1")
        self.bed.run(*self.here, "sh", "-ec", f"for own in {forged} {router} fe80::1 fe80::77; do"
                                              " ip address add $own dev eth0 nodad preferred_lft 0; done")
        claim = f"{own},136,{own},{self.nic['macaddr']}"
        forbidden = (f"{forged},129,::", "fe80::1,129,::", "fe80::77,134,::", "fe80::77,137,::",
                     f"{router},129,::", f"{own},136,{router}", f"fe80::1,135,{near['ipv6']}", "fe80::77,136,fe80::1",
                     f"{own},136,fe80::1", f"{own},136,{near['ipv6']}",
                     f"{own},136,{own},{near['macaddr']}", f"{claim},{near['macaddr']}")
        for messages, expected in ((forbidden, 0), ((claim, "fe80::77,136,fe80::77"), 2)):
            with self.counting(self.inside("near"), "ip6 hoplimit 77") as heard:
                self.bed.run(*self.here, "python3", "-Sc", DISCOVER, *messages)
                self.wait_seen([self.nic["ipv4"], own], self.here, near["ipv4"], near["ipv6"], kind="udp", size=3000)
            self.assertEqual([expected], heard)
        self.assertEqual(["silent"], self.call(self.here, near["ipv6"], kind="udp", port=546))

    def test_only_what_is_listed_can_be_reached(self) -> None:
        self.client.call("PUT", "/networks/lab/reach", {"reach": ["six.example"]})
        self.wait_seen(["refused"] * 2, self.here, *self.outside)
        wait_for(lambda: SERVER in self.bed.run(
            *self.here, "sh", "-c", "busybox nslookup -type=aaaa six.example 10.0.0.1; true"), 20, "it resolves")
        wait_for(lambda: LAN in self.bed.run(
            *self.here, "sh", "-c", "busybox nslookup -type=aaaa lan.six.example 10.0.0.1; true"), 20, "it resolves")
        self.wait_seen([self.seen[1], "refused", "refused"], self.here, SERVER, OTHER_SERVER, f"{LAN}:254")
        self.client.call("PUT", "/networks/lab/reach", {"reach": [self.infra, OTHER_SERVER]})
        self.wait_seen([*self.seen, "refused"], self.here, self.infra, OTHER_SERVER, SERVER)

    @gate
    def test_the_segment_size_is_lowered(self) -> None:
        self.bed.run(*self.here, "sh", "-ec", f"ip route add {self.infra} via 10.0.0.1 advmss 1460;"
                                              f"ip route add {SERVER} via fe80::1 dev eth0 advmss 1440")
        sizes = (f"meta nfproto {family} tcp dport {PORT} tcp option maxseg size {size}"
                 for family, size in (("ipv4", 1410), ("ipv6", 1390)))
        with self.counting(("infra",), *sizes) as heard:
            self.wait_seen(self.seen, self.here, *self.outside)
        self.assertEqual([True, True], [count > 0 for count in heard])

    @slow
    def test_the_flows_of_a_guest_are_limited(self) -> None:
        for address in self.outside:
            self.assertIn(int(self.bed.run(*self.here, "python3", "-Sc", HOLD, address)), range(FLOWS // 2, FLOWS + 1))


@slow
class WithCopiesThatGuardNothing(Guards):
    """An operator's templates know no IPv6. These ones pass everything, and only translate."""

    prefix, port = "copies6", 19650
    options = {**Guards.options, "TEMPLATE_PATH": "/srv/copies6"}
    COPIES = {
        "guest.nft": 'add table netdev {{table}}\nadd chain netdev {{table}} {{tap}}\n'
                     'delete chain netdev {{table}} {{tap}}\ntable netdev {{table}} { chain {{tap}} {\n'
                     'comment "{{mark}}"\ntype filter hook ingress device "{{tap}}" priority 0; accept; }; }\n',
        "gateway.nft": "table ip shakenfist { chain out { type nat hook postrouting priority srcnat\n"
                       "oifname out0 snat to {{floating_gateway}}; }; }\n",
        "egress.nft": "table ip {{table}} {\nflags owner\nchain out { type nat hook postrouting priority srcnat\n"
                      "ip saddr {{floating}} masquerade; }; }\n"}

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        folder = cls.bed.disk(host) / "srv/copies6"
        folder.mkdir(parents=True, exist_ok=True)
        for file, text in cls.COPIES.items():
            (folder / file).write_text(text)
        return super().make(host, name)
