# SPDX-License-Identifier: Apache-2.0
"""Tests a node with a second link: a VPN's, with the resolver behind it, or a NIC that gets its lease late.
A network namespace on the host is the far end of that link."""

from support import stand_ins
from support.cluster import gate, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
HOST = "h4"
FAR, RESOLVER, OTHER_RESOLVER = "203.0.113.1", "203.0.113.53", "203.0.113.54"
NAME, ADDRESS = "wiki.example", "192.0.2.80"
DNSMASQ = "ip netns exec far dnsmasq -k -C /dev/null -u root --pid-file= --no-resolv --no-hosts".split()
CONNECTS = """
import socket, sys
socket.setdefaulttimeout(1)
print(socket.socket().connect_ex((sys.argv[1], int(sys.argv[2]))) == 0)
"""


class Uplink(ThreeNodes):
    prefix, port = "uplink", 19870
    hosts = (HOST,)
    options = {"FLOATING_NETWORK": "192.168.83.0/24"}

    def setUp(self) -> None:
        self.node, = self.nodes
        self.node.stop()
        self.on_host(f"""ip netns add far; ip link add eth1 type veth peer name eth0 netns far; ip link set eth1 up
            for one in {FAR} {RESOLVER} {OTHER_RESOLVER}; do ip -n far address add $one/24 dev eth0; done
            ip -n far link set eth0 up; cp /etc/resolv.conf /run/resolv.before""")
        self.addCleanup(self.on_host, f"""ip link del eth1; ip netns del far; cp /run/resolv.before /etc/resolv.conf
            ip route replace default via {self.bed.settings['BED_INFRA']}""")
        for port in (53, 54):
            self.enterContext(stand_ins.running(self.bed, HOST, *DNSMASQ, f"--port={port}",
                                                f"--host-record={NAME},{ADDRESS}"))
        self.addCleanup(self.node.stop)

    def on_host(self, script: str) -> str:
        return self.bed.run(HOST, "sh", "-ec", script).strip()

    def start_with_guest(self, options: dict[str, str]) -> None:
        self.node.start(options)
        client = self.node.client()
        network = client.call("POST", "/networks", {"name": "lab", "netblock": "10.7.0.0/24", "provide_dns": True})
        self.addCleanup(self.delete_all)
        self.enterContext(stand_ins.guest(self.node, client, "box", network))

    def in_guest(self, script: str) -> str:
        return self.on_host(f"ip netns exec box {script} || true")

    def wait_resolved_by(self, server: str) -> None:
        wait_for(lambda: ADDRESS in self.in_guest(f"busybox nslookup -type=a -timeout=2 -retry=1 {NAME} {server}"), 30,
                 f"{server} resolves a name", self.node.tail)

    def connects(self, address: str, port: int) -> bool:
        return self.in_guest(f"python3 -c '{CONNECTS}' {address} {port}") == "True"

    def pings(self, address: str) -> bool:
        return "1 received" in self.in_guest(f"ping -c 1 -W 1 {address}")

    def test_a_resolver_behind_a_vpn_answers_and_nothing_else_there(self) -> None:
        self.on_host(f"ip address add 203.0.113.2/24 dev eth1; echo nameserver {RESOLVER} >/etc/resolv.conf")
        self.start_with_guest({})
        self.wait_resolved_by("10.7.0.1")
        self.wait_resolved_by(RESOLVER)
        self.assertTrue(self.connects(RESOLVER, 53))
        self.assertEqual([False] * 3,
                         [self.connects(RESOLVER, 54), self.connects(OTHER_RESOLVER, 53), self.pings(RESOLVER)])

        # The host must not become a router for the VPN, also when the node's rules are gone.
        infra = self.bed.settings["BED_INFRA"]
        self.bed.run("infra", "ip", "route", "add", FAR, "via", self.bed.address(HOST))
        self.addCleanup(self.bed.run, "infra", "ip", "route", "del", FAR)
        self.on_host("ip -n far route add default via 203.0.113.2")
        self.assertIn(" 0 received", self.on_host(f"ip netns exec far ping -c 1 -W 1 {infra} || true"))
        self.node.stop()
        self.addCleanup(self.node.start)
        self.assertEqual("0", self.on_host("sysctl -n net.ipv4.conf.eth1.forwarding"))

    def test_the_name_servers_of_the_host_are_asked_in_their_order(self) -> None:
        """The first is silent, the second knows the name, and the third, which is behind another link, has another
        address for it."""
        silent, last, other_address = "203.0.113.9", "198.19.53.53", "192.0.2.81"
        self.on_host(f"""ip address add 203.0.113.2/24 dev eth1; ip netns add farther
            ip link add eth2 type veth peer name eth0 netns farther
            ip address add 198.19.53.2/24 dev eth2; ip link set eth2 up
            ip -n farther address add {last}/24 dev eth0; ip -n farther link set eth0 up
            printf 'nameserver %s\\n' {silent} {RESOLVER} {last} >/etc/resolv.conf""")
        self.addCleanup(self.on_host, "ip link del eth2; ip netns del farther")
        self.enterContext(stand_ins.running(self.bed, HOST, *DNSMASQ[:3], "farther", *DNSMASQ[4:],
                                            f"--host-record={NAME},{other_address}"))
        self.start_with_guest({})

        def ask() -> str:  # It repeats its query each second, and each repeat goes to the next server.
            return self.in_guest(f"busybox nslookup -type=a -timeout=4 -retry=4 {NAME} 10.7.0.1")
        wait_for(lambda: ADDRESS in ask(), 30, "the second server answers", self.node.tail)
        self.on_host(f"ip -n far address del {RESOLVER}/24 dev eth0")
        wait_for(lambda: other_address in ask(), 30, "the third server answers", self.node.tail)

    def test_the_floating_addresses_stay_when_a_vpn_takes_the_default_route(self) -> None:
        self.start_with_guest({})
        answered = wait_for(lambda: self.on_host("ip neighbour show proxy"), 30, "the gateway is answered for")
        self.on_host(f"""ip address add 203.0.113.2/24 dev eth1; ip route add 128.0.0.0/1 via {FAR}
            echo nameserver {RESOLVER} >/etc/resolv.conf""")
        self.wait_resolved_by("10.7.0.1")
        self.assertEqual(answered, self.on_host("ip neighbour show proxy"))

    def test_a_late_lease_brings_the_way_out_and_the_resolver(self) -> None:
        self.on_host("ip route del default; : >/etc/resolv.conf")
        self.start_with_guest({"NODE_IP": self.bed.address(HOST)})
        self.assertFalse(self.pings(FAR))
        self.enterContext(stand_ins.running(
            self.bed, HOST, *DNSMASQ, "--port=0", "--leasefile-ro", "--no-ping", "--dhcp-range=203.0.113.2,203.0.113.2",
            f"--dhcp-option=option:router,{FAR}", f"--dhcp-option=option:dns-server,{RESOLVER}"))
        self.enterContext(stand_ins.running(self.bed, HOST, *"dhclient -d --no-pid -lf /run/eth1.leases eth1".split()))
        wait_for(lambda: self.pings(FAR), 30, "the guest gets out", self.node.tail)
        self.wait_resolved_by("10.7.0.1")
        wait_for(lambda: self.bed.sql(self.database, "SELECT public_ip FROM nodes") == [["203.0.113.2"]], 20,
                 "the node's row has the new address")
