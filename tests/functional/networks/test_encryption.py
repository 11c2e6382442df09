# SPDX-License-Identifier: Apache-2.0
"""Tests the mesh inside WireGuard. wireguard-go makes the links, because the kernel of a test machine may lack
WireGuard: tests/package/machine has the kernel's own."""

import contextlib
import subprocess

from support import stand_ins
from support.cluster import gate, slow, wait_for
from support.deaf_server import BYTES, deaf_server
from support.three_nodes import ThreeNodes

pytestmark = gate
MARK = "5345435245542121"  # These bytes spell SECRET!!
END = b"THE-END!"


class Encryption(ThreeNodes):
    prefix, port = "wg", 17900
    hosts = ("h1", "h2")
    options = {"FLOATING_NETWORK": "192.168.80.0/24"}
    link = "sf-wg-17903"

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.client = self.nodes[0].client()
        self.addCleanup(self.end)
        network = self.client.call("POST", "/networks", {"name": "front", "netblock": "10.5.0.0/24"})
        self.far = [
            self.enterContext(stand_ins.guest(node, self.client, name, network))
            for node, name in zip(self.nodes, "ab")][1]
        self.links = {node: self.enterContext(contextlib.ExitStack()) for node in self.nodes}
        for node in self.nodes:
            self.bed.run(node.host, "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1")
            self.addCleanup(self.bed.run, node.host, "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=0")
            self.add_link(node)

    def end(self):
        self.bed.sql(self.database, "UPDATE cluster SET value = '0' WHERE name = 'mesh_encryption'")
        self.delete_all()
        for node in self.nodes:
            node.stop()

    def add_link(self, node):
        self.links[node].enter_context(
            stand_ins.running(self.bed, node.host, "wireguard-go", "-f", self.link, stderr=subprocess.DEVNULL))
        wait_for(lambda: self.link in self.bed.run(node.host, "wg", "show", "interfaces"), 20, "the link is there")

    def pings(self, seconds=1):
        """Pings with frames as large as those of guests that were started before the switch."""
        # Each packet has its own ping, because after a first answer, ping waits only for two round trips.
        ping = f"ip netns exec a ping -c 1 -W {seconds} -M dont -s 1422 -p {MARK} {self.far['ipv4']}"
        return self.bed.run("h1", "sh", "-c", f"{ping}; {ping}; {ping}; true").count(" 0% packet loss") == 3

    def line(self, seconds=30):
        """Returns whether the guests reach each other, and whether a capture shows their data."""
        capture = self.bed.dir / "line.txt"

        def has_caught_up():
            self.bed.run("h1", "sh", "-c", f"ping -c 1 -W 1 -p {END.hex()} {self.bed.address('h2')}; true")
            return END in capture.read_bytes()

        tcpdump = "tcpdump -Anl --immediate-mode -i eth0 not tcp".split()
        with open(capture, "wb") as output, stand_ins.running(self.bed, "h1", *tcpdump, stdout=output, stderr=output):
            wait_for(lambda: b"listening" in capture.read_bytes(), 10, "tcpdump listens", capture.read_text)
            answered = self.pings(seconds)
            wait_for(has_caught_up, 10, "tcpdump has printed all packets")  # At its end, it drops the unread ones.
        return answered, b"SECRET!!" in capture.read_bytes()

    def check_large_segments(self):
        """Each guest has an MTU of 1500, as a container does. One is not on the network node. The long header
        makes the request large, too. Offloads would hide its size."""
        with deaf_server(self.bed) as url:
            for host, guest in zip(self.hosts, "ab"):
                fetch = f"""ip -n {guest} link set eth0 mtu 1500 gso_max_segs 1
                    ip netns exec {guest} curl -s -m 5 -H 'Filler: {'x' * 4000}' {url} | wc -c
                    ip -n {guest} link set eth0 mtu 1450"""
                wait_for(lambda: int(self.bed.run(host, "sh", "-ec", fetch)) == BYTES, 30, f"{guest} gets the file")

    def encrypt(self, *words, status=0):
        done = self.nodes[0].tool("encrypt", "mesh", *words)
        self.assertEqual(status, done.returncode, done)
        return done.stdout + done.stderr

    def test_a_running_cluster_is_switched_and_never_falls_back(self):
        wait_for(self.pings, 30, "they reach each other")
        self.assertEqual((True, True), self.line())
        self.check_large_segments()
        self.assertIn("no unencrypted traffic is sent or accepted", self.encrypt())
        self.assertEqual((True, False), self.line())
        link = self.bed.run("h1", "ip", "address", "show", self.link)
        self.assertIn(" mtu 1440 ", link)  # WireGuard pads packets up to it, and adds 60 bytes.
        self.assertNotIn("169.254.", link)
        told = self.bed.run("h1", "sh", "-c",
                            f"ip netns exec a ping -c 1 -W 1 -M do -s 1422 {self.far['ipv4']} 2>&1; true")
        self.assertIn("mtu = 1390", told, "a packet that must not be split teaches its sender the new size")
        self.bed.run("h1", "ip", "netns", "exec", "a", "ip", "route", "flush", "cache")
        self.assertIn("Mesh:       encrypted", self.nodes[0].status()[1])
        self.check_large_segments()

        first = self.nodes[0]
        first.kill()
        self.assertEqual((True, False), self.line())
        self.links[first].close()
        self.add_link(first)  # As after a boot, it has no key and no peers.
        self.bed.hosts("cut", first.host, "infra")
        self.addCleanup(self.bed.hosts, "heal")
        first.start()
        wait_for(self.pings, 60, "the mesh is back without the database", first.tail)
        self.assertEqual((True, False), self.line())
        self.bed.hosts("heal")

        # A restore may lose this row.
        self.bed.sql(self.database, "DELETE FROM cluster WHERE name = 'mesh_encryption'")
        self.links[self.nodes[1]].close()
        self.bed.run("h2", "ip", "link", "add", self.link, "type", "bridge")  # A kernel with WireGuard fails, too.
        self.addCleanup(self.bed.run, "h2", "ip", "link", "del", self.link)
        first.wait_problem(f"{self.nodes[1].name}: wg ")
        self.assertRegex(self.nodes[1].tool("check").stdout, "mesh +FAILED +wg ")
        self.assertEqual((False, False), self.line(seconds=1))
        self.bed.sql(self.database, "INSERT INTO cluster VALUES ('mesh_encryption', '3')")

    @slow
    def test_the_switch_is_refused_without_handshakes_and_can_be_taken_back(self):
        self.bed.run("h2", "nft", "add table inet shut; add chain inet shut in { type filter hook input priority 0; };"
                                  " add rule inet shut in udp dport 17903 drop")
        try:
            self.assertIn(f"no handshake with {self.nodes[1].name}", self.encrypt(status=1))
            self.assertIn("17903/udp", self.nodes[1].tool("check").stdout)
        finally:
            self.bed.run("h2", "nft", "delete table inet shut")
        self.assertEqual((True, True), self.line())
        with stand_ins.running(self.bed, "h1", *f"ip netns exec a ping -q -i 0.1 {self.far['ipv4']}".split()):
            self.encrypt()
            self.encrypt("--off")
        self.assertEqual((True, True), self.line())

        self.encrypt()

        def peers():
            return self.bed.run("h1", "wg", "show", self.link, "peers").split()

        self.assertEqual(1, len(peers()))
        self.nodes[1].stop()
        self.client.call("DELETE", f"/nodes/{self.nodes[1].name}")
        self.nodes[1].lift_refusal()
        wait_for(lambda: not peers(), 30, "a deleted node is no peer")
