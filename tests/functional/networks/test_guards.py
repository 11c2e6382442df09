# SPDX-License-Identifier: Apache-2.0
"""Guests that pretend to be another guest, the router or the DHCP server, and guests that
call the cloud's own hosts."""

import base64
import json
import re
import time

from support import stand_ins
from support.case import guest
from support.cluster import BOOT, ci, cluster, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
NETBLOCK, GUEST, NEIGHBOUR, FREE, ROUTER = (
    "10.9.0.0/24", "10.9.0.10", "10.9.0.11", "10.9.0.77", "10.9.0.1")
# Sends as different senders, again and again, and prints which of them the neighbour answers.
PRETENDER = f"""#!/bin/sh
heard() {{ ping -c 1 -W 1 -I "$1" {NEIGHBOUR} >/dev/null 2>&1 && echo yes || echo no; }}
as_other() {{ # its neighbour would know the way back
  ip addr add "$1/32" dev eth0; heard "$1"; ip addr del "$1/32" dev eth0
}}
while :; do
  own=$(heard {GUEST}) free=$(as_other {FREE}) router=$(as_other {ROUTER})
  routed=none; [ ! -e /sys/class/net/eth1 ] || routed=$(cat /sys/class/net/eth1/address)
  ip link set eth0 down; mac=$(cat /sys/class/net/eth0/address)
  ip link set eth0 address 02:00:00:aa:bb:cc; ip link set eth0 up; sleep 1
  other=$(heard {GUEST})
  ip link set eth0 down; ip link set eth0 address "$mac"; ip link set eth0 up; sleep 1
  echo "HEARD own=$own free=$free router=$router mac=$other again=$(heard {GUEST}) eth1=$routed."
done >/dev/console 2>&1 &
"""
# Sends 300 frames of about 1000 bytes of each kind, and twice as many of multicast.
FLOOD = f"""
from socket import *
raw, udp, icmp = socket(AF_PACKET, SOCK_DGRAM), socket(AF_INET, SOCK_DGRAM), socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6)
udp.setsockopt(SOL_SOCKET, SO_BROADCAST, 1)
raw.bind(("eth0", 0))
mac = raw.getsockname()[4]
arp = bytes.fromhex("0001 0800 06 04 0001") + mac + inet_aton("{GUEST}") + bytes(6) + inet_aton("{FREE}")
for link, data, to in 300 * [(udp, b"", ("239.1.1.1", 5000)), (udp, b"", ("255.255.255.255", 5000)),
                             (udp, b"", ("{NEIGHBOUR}", 5001)), (udp, bytes(28) + mac, ("255.255.255.255", 67)),
                             (raw, arp, ("eth0", 0x0806, 0, 0, bytes([255] * 6))),
                             (icmp, bytes([135]), ("ff02::1", 0, 0, if_nametoindex("eth0")))]:
    link.sendto(data.ljust(1000, bytes(1)), to)
"""


class Guards(ThreeNodes):
    prefix, port = "guards", 14900
    multihomed = True
    options = {"FLOATING_NETWORK": "192.168.78.0/24"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.image = cluster().images.offer("/guards/tiny.qcow2", guest("tiny"))
        cls.client = cls.nodes[0].client()

    def setUp(self):
        super().setUp()
        self.addCleanup(self.delete_all)

    def network(self, name, **fields):
        return self.client.call("POST", "/networks", {
            "name": name, "netblock": NETBLOCK, "provide_dhcp": True, "provide_nat": True, **fields})

    def plug_in(self, node, network, address):
        """Adds a neighbour to the network. It is not a guest, so it has no rules."""
        bridge = f"br-vxlan-{network['vxid']:06x}"
        wait_for(lambda: bridge in self.bed.run(node.host, "ip", "-br", "link"), 20,
                 f"{node.name} has {bridge}", node.tail)
        self.bed.run(node.host, "sh", "-ec", f"""
            ip netns add neighbour
            ip link add neighbour mtu 1450 type veth peer name eth0 mtu 1450 netns neighbour
            ip link set neighbour master {bridge} up
            ip -n neighbour address add {address}/24 dev eth0
            ip -n neighbour link set eth0 up
            ip -n neighbour route add default via {ROUTER}""")
        # Delete the link first: the end of the namespace also deletes the link, but only later.
        self.addCleanup(self.bed.run, node.host, "sh", "-c",
                        "ip link del neighbour; ip netns del neighbour")

    def as_neighbour(self, node, script):
        """Whether a shell command succeeds in the neighbour's network namespace."""
        return self.bed.run(node.host, "sh", "-c", f"ip netns exec neighbour sh -c '{script}'"
                            " >/dev/null 2>&1 && echo yes || true") != ""

    def chains(self, node):
        """The taps of the cluster's guests on this host, and the taps that have rules."""
        table = f"netdev shakenfist_{self.cluster_id[:8]}"
        listed = self.bed.run(node.host, "sh", "-c", f"nft list table {table} 2>/dev/null || true")
        links = json.loads(self.bed.run(node.host, "ip", "-j", "link") or "[]")
        taps = [link["ifname"] for link in links
                if "/" in link.get("ifalias", "") and self.cluster_id in link["ifalias"]]
        return sorted(taps), sorted(line.split()[1] for line in listed.splitlines()
                                    if line.strip().startswith("chain "))

    def counters(self, node):
        """The number of frames that the rules of this node's guests have dropped."""
        listed = self.bed.run(node.host, "nft", "list", "table", "netdev",
                              f"shakenfist_{self.cluster_id[:8]}")
        return sum(int(count) for count in re.findall(r"counter packets (\d+)", listed))

    @slow
    @timed
    def test_a_guest_is_heard_as_itself_alone(self):
        network = self.network("front")
        host, other = self.nodes[1], self.nodes[2]
        self.plug_in(other, network, NEIGHBOUR)
        made = self.client.call("POST", "/instances", {
            "name": "pretender", "cpus": 1, "memory": 128, "placed_on": host.name,
            "disk": [{"base": self.image, "size": 1}],
            "user_data": base64.b64encode(PRETENDER.encode()).decode(),
            "network": [{"network_uuid": "front", "address": GUEST}]})["uuid"]
        honest = "own=yes free=no router=no mac=no again=yes"
        self.client.wait_console(made, rf"HEARD {honest} eth1=none\.", BOOT)
        interface = self.client.call("GET", f"/instances/{made}/interfaces")[0]
        tap = f"sf-{interface['uuid'].replace('-', '')[:12]}"
        self.assertEqual(([tap], [tap]), self.chains(host))

        # The rules hold without a daemon, and a restarted daemon keeps them.
        before = self.counters(host)
        host.kill()
        wait_for(lambda: self.counters(host) > before, 60, "more was dropped meanwhile")
        host.start()
        self.wait_well()
        self.client.wait_console(made, rf"HEARD {honest}", 60, after=len(self.client.console(made)))
        self.assertGreater(self.counters(host), before)
        # The node restores rules that somebody has removed.
        self.bed.run(host.host, "nft", "delete", "table", "netdev",
                     f"shakenfist_{self.cluster_id[:8]}")
        with within(20):
            wait_for(lambda: self.chains(host) == ([tap], [tap]), 20, "the rules are back", host.tail)

        added = self.client.call("POST", f"/instances/{made}/interfaces",
                                 {"network": {"network_uuid": "front", "address": "10.9.0.20"}})
        self.client.wait(added["uuid"], "created", 20, "interfaces")
        taps = sorted([tap, f"sf-{added['uuid'].replace('-', '')[:12]}"])
        self.assertEqual((taps, taps), self.chains(host))
        seen = len(self.client.console(made))
        self.client.wait_console(made, rf"HEARD {honest} eth1={added['macaddr']}", 60, after=seen)

        # Every guest in a network may use the addresses that are routed to the network.
        routed = self.client.call("POST", "/networks/front/route")
        rules = lambda: self.bed.run(host.host, "nft", "list", "chain", "netdev",
                                     f"shakenfist_{self.cluster_id[:8]}", tap)
        wait_for(lambda: routed in rules(), 10, "the guest may have what is routed", host.tail)
        for verb in ("poweroff", "poweron"):
            self.client.call("POST", f"/instances/{made}/{verb}")
        self.assertEqual((taps, taps), self.chains(host))
        self.client.call("DELETE", f"/instances/{made}")
        self.client.wait(made, "deleted", 60)
        wait_for(lambda: self.chains(host) == ([], []), 20, "no NIC is left",
                 lambda: f"{self.chains(host)}\n{host.tail()}")

    @slow
    def test_no_node_hears_what_guests_send_to_its_bridges(self):
        network = self.network("front", provide_nat=False)
        inside, bridge = self.nodes[2], f"br-vxlan-{network['vxid']:06x}"
        self.plug_in(inside, network, NEIGHBOUR)
        # With this netmask, the neighbour sees all nodes in its own subnet.
        self.bed.run(inside.host, "ip", "-n", "neighbour", "address", "add", f"{FREE}/8", "dev", "eth0")
        for node in self.nodes:
            wait_for(lambda node=node: bridge in self.bed.run(node.host, "nft", "list", "ruleset"), 20,
                     f"{node.name} guards {bridge}", node.tail)
            self.bed.run(node.host, "nft", f"""
                table inet heard {{
                  chain heard {{
                    type filter hook prerouting priority raw
                    iifname "{bridge}" counter
                  }}
                }}
                table arp heard {{
                  chain heard {{
                    type filter hook input priority 0
                    iifname "{bridge}" counter
                  }}
                }}""")
            self.addCleanup(self.bed.run, node.host, "nft", "delete table inet heard; delete table arp heard")
        for node in self.nodes:
            address = self.bed.address(node.host)
            mac = self.bed.run(node.host, "cat", f"/sys/class/net/{bridge}/address").strip()
            call = (f"ping -c 2 -W 1 {address}; bash -c \"echo >/dev/udp/{address}/4789\";"
                    f" curl -s -m 2 {node.url}/")
            self.assertFalse(self.as_neighbour(inside, call))
            self.assertFalse(self.as_neighbour(
                inside, f"ip neighbour replace {address} lladdr {mac} dev eth0; {call}"))
        self.as_neighbour(inside, "ping -b -c 2 -W 1 10.255.255.255; ping -c 2 -W 1 ff02::1%eth0")
        for node in self.nodes:
            for family in ("inet", "arp"):
                self.assertIn("counter packets 0 bytes 0", self.bed.run(
                    node.host, "nft", "list", "table", family, "heard"), node.name)

    @ci
    def test_guests_do_not_reach_who_runs_the_cloud(self):
        network = self.network("front")
        infra = self.bed.settings["BED_INFRA"]
        inside = self.nodes[2]
        self.plug_in(inside, network, NEIGHBOUR)
        (self.bed.dir / "infra/www/guards.txt").write_text("the outside\n")
        wait_for(lambda: self.as_neighbour(inside, f"curl -sf -m 2 http://{infra}/guards.txt"), 30,
                 "the neighbour gets out", lambda: "\n".join(n.tail(8) for n in self.nodes))
        for node in self.nodes:
            with self.subTest(node.name):
                self.assertFalse(self.as_neighbour(inside, f"curl -s -m 2 {node.url}/"))
                self.assertFalse(self.as_neighbour(
                    inside, f"ping -c 1 -W 1 {self.bed.address(node.host)}"))
        connect = f"timeout 2 bash -c \"</dev/tcp/{infra}/3306\""
        self.assertTrue(self.bed.run(inside.host, "sh", "-c", f"{connect} && echo yes || true"))
        self.assertFalse(self.as_neighbour(inside, connect))
        # No node answers inside the guest's own network, not even at the address that the
        # hosts of all gateways have.
        for address in ("169.254.0.1", "192.0.0.8", "10.9.0.2"):
            self.assertFalse(self.as_neighbour(inside, f"curl -s -m 2 http://{address}:{self.port}/"))

    @slow
    def test_the_mesh_accepts_nothing_at_a_second_address(self):
        vni, node = self.network("front")["vxid"], self.nodes[1]
        wait_for(lambda: f"br-vxlan-{vni:06x}" in self.bed.run(
            node.host, "sh", "-c", f"nft list table netdev shakenfist_host_{self.cluster_id[:8]}; true"), 20,
            "the mesh is guarded", node.tail)
        self.wait_well()
        address = self.second_address(node.host)
        self.bed.run(node.host, "nft", f"""table ip heard {{
            chain arrived {{ type filter hook prerouting priority 0; ip daddr {address} udp dport 4789 counter; }}
            chain passed {{ type filter hook input priority 0; ip daddr {address} udp dport 4789 counter; }}
            }}""")
        self.addCleanup(self.bed.run, node.host, "nft", "delete table ip heard")
        self.bed.run("h1", "python3", "-Sc", f"""if True:
            import socket
            link = socket.socket(type=socket.SOCK_DGRAM)
            link.bind(("{self.bed.address('h1')}", 0))
            link.sendto(bytes.fromhex("08000000{vni:06x}00") + bytes(60), ("{address}", 4789))""")

        def counts():
            return re.findall(r"packets (\d+)", self.bed.run(node.host, "nft", "list table ip heard"))

        wait_for(lambda: counts()[0] == "1", 10, "the packet arrives")
        self.assertEqual(["1", "0"], counts())

    @slow
    def test_no_image_is_fetched_from_a_second_address(self):
        def is_refused(address):
            uuid = self.client.create("x", f"http://{address}:{self.port}/{time.monotonic_ns()}",
                                      placed_on=self.nodes[0].name)["uuid"]
            message = self.client.wait(uuid, "error", 60)["error_message"]
            self.client.delete(uuid)
            return f"{address}, which is an address of a node" in message

        self.wait_well()
        for address in map(self.second_address, self.hosts):
            wait_for(lambda: is_refused(address), 30, f"{address} is refused", self.nodes[0].tail)

    def test_udev_has_no_mac_address_to_replace(self):
        self.wait_well()
        vni = self.network("front")["vxid"]
        holder, = wait_for(lambda: [host for host in self.hosts if f"sf-out-{vni:06x}" in self.bed.run(
            host, "ip", "link")], 60, "the network is served")
        for link in (f"sf-out-{vni:06x}", f"sf-leg-{vni:06x}"):
            # udev leaves a link alone if this is NET_ADDR_SET.
            self.assertEqual("3\n", self.bed.run(holder, "cat", f"/sys/class/net/{link}/addr_assign_type"))

    @slow
    def test_multicast_has_a_tenth_of_the_bandwidth(self):
        node, frames_a_second = self.nodes[2], 200
        node.stop()
        node.start({"GUEST_BANDWIDTH": "16"})
        self.addCleanup(node.start)
        self.addCleanup(node.stop)
        self.wait_well()
        network = self.network("front")
        self.enterContext(stand_ins.guest(node, self.client, "loud", network, GUEST))
        self.plug_in(node, network, NEIGHBOUR)
        loud, neighbour = ((node.host, "ip", "netns", "exec", name) for name in ("loud", "neighbour"))
        self.bed.run(*loud, "ip", "address", "add", "fe80::77/64", "dev", "eth0", "nodad")
        wait_for(lambda: self.as_neighbour(node, f"ping -c 1 -W 1 {GUEST}"), 10, "they know each other")
        kinds = ("udp dport 5000", "udp dport 5001", "udp dport 67", "ether type arp",
                 "icmpv6 type nd-neighbor-solicit")
        self.bed.run(*neighbour, "nft", "table netdev heard { chain heard { type filter hook ingress device eth0"
                     " priority 0; " + "".join(f"meta length > 900 {kind} counter; " for kind in kinds) + "}; }")

        def counts():
            return list(map(int, re.findall(r"packets (\d+)", self.bed.run(*neighbour, "nft", "list ruleset"))))

        began = time.monotonic()
        self.bed.run(*loud, "python3", "-Sc", FLOOD)
        seconds = time.monotonic() - began
        wait_for(lambda: counts()[1:] == [300] * 4, 10, "all other frames arrive", lambda: str(counts()))
        self.assertIn(counts()[0], range(frames_a_second * 9 // 10, int(frames_a_second * (1 + seconds))))
