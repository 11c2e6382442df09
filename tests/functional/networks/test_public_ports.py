# SPDX-License-Identifier: Apache-2.0
"""Tests ports that every node answers at its own address, and the probes of the mesh. The host `infra` is the client.
tests/package/provider does the same behind a provider's router, with `sf-node setup`."""

import contextlib
import json
import subprocess

from support import stand_ins
from support.client import DEADLINE
from support.cluster import SF, SYSTEM_KEY, core, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
# This program answers on TCP and UDP with its name and the address of its caller.
SERVER = """
import socket, sys, threading
name, port = sys.argv[1], int(sys.argv[2])
def datagrams():
    link = socket.socket(type=socket.SOCK_DGRAM)
    link.bind(("", port))
    while True:
        data, caller = link.recvfrom(65536)
        link.sendto(f"{name} {caller[0]} ".encode() + data, caller)
threading.Thread(target=datagrams, daemon=True).start()
listener = socket.create_server(("", port))
while True:
    link, caller = listener.accept()
    with link:
        link.sendall(f"{name} {caller[0]} ".encode() + link.makefile("rb").read())
"""
# This program calls each address, with UDP from one port, and prints the answer if its bytes have come back.
CLIENT = """
import socket, sys
kind, port, size, *addresses = sys.argv[1:]
data = b"x" * int(size)
datagrams = socket.socket(type=socket.SOCK_DGRAM)
datagrams.settimeout(3)
datagrams.bind(("", 21999))
for address in addresses:
    try:
        if kind == "udp":
            datagrams.sendto(data, (address, int(port)))
            answer, sender = datagrams.recvfrom(65536)
            assert sender == (address, int(port)), sender
        else:
            with socket.create_connection((address, int(port)), 3) as link:
                link.settimeout(20)
                link.sendall(data)
                link.shutdown(socket.SHUT_WR)
                answer = link.makefile("rb").read()
        print(answer.removesuffix(data).decode().strip() if answer.endswith(data) else "damaged")
    except OSError:
        print("closed")
"""
# This program sends a segment far outside the window of its own connection, as a late duplicate would be.
STRAY = """
import socket, struct, sys, time
watch = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)
watch.settimeout(10)
link = socket.create_connection((sys.argv[1], int(sys.argv[2])), 10)
(here, own), (there, port) = link.getsockname(), link.getpeername()
while (accepted := struct.unpack("!HHII", watch.recv(64)[20:32]))[:2] != (port, own):
    pass
segment = struct.pack("!HHIIBBHHH", own, port, (accepted[3] + 2**30) % 2**32, (accepted[2] + 1) % 2**32,
                      0x50, 0x10, 512, 0, 0)
summed = socket.inet_aton(here) + socket.inet_aton(there) + struct.pack("!HH", 6, 20) + segment
total = sum(struct.unpack("!16H", summed)) % 0xffff
watch.sendto(segment[:16] + struct.pack("!H", 0xffff - total) + segment[18:], (there, 0))
time.sleep(0.2)
link.shutdown(socket.SHUT_WR)
print(link.recv(100).decode().strip())
"""
PUBLIC, PRIVATE, NOT_GRANTED, NOT_OFFERED = 21080, 21081, 21090, 21100


class PublicPorts(ThreeNodes):
    prefix, port = "public", 18700
    options = {"FLOATING_NETWORK": "192.168.87.0/24"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.addresses = [cls.bed.address(host) for host in cls.hosts]
        cls.infra = cls.bed.settings["BED_INFRA"]
        cls.bed.sql(cls.database, "INSERT INTO cluster VALUES ('public_ports', '21080-21099')")
        cls.admin.call("PUT", "/auth/namespaces/team/public-ports", {"ports": "21081, 21080"})
        for host in cls.hosts:  # Many hosts check source addresses strictly.
            cls.bed.run(host, "sh", "-c", f"ip route add default via {cls.infra} metric 87")
            cls.addClassCleanup(cls.bed.run, host, "sh", "-c", f"ip route del default via {cls.infra} metric 87")
            cls.bed.run(host, "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1")
            cls.addClassCleanup(cls.bed.run, host, "sysctl", "-qw", "net.ipv4.conf.all.rp_filter=0")
        cls.networks = [cls.here.call("POST", "/networks", {"name": name, "netblock": "10.0.0.0/24"})
                        for name in ("front", "other")]
        for name, network in (("web", 0), ("near", 0), ("far", 1)):
            cls.enterClassContext(stand_ins.guest(cls.nodes[0], cls.here, name, cls.networks[network]))
        cls.enterClassContext(stand_ins.running(cls.bed, *cls.inside("web"), "python3", "-c", SERVER, "web", "80"))

    @classmethod
    def tearDownClass(cls):
        cls.doClassCleanups()
        super().tearDownClass()
        for node in cls.nodes:
            node.tool("clear-host").check_returncode()
            left = cls.bed.run(node.host, "sh", "-c", "nft list ruleset; ip -o link; ip rule")
            assert f"public_{cls.cluster_id[:8]}" not in left and "fwmark 0xf5" not in left, left

    @classmethod
    def inside(cls, guest):
        return cls.hosts[0], "ip", "netns", "exec", guest

    def setUp(self):
        super().setUp()
        self.keep_role_from(self.nodes[0])
        self.here.call("POST", "/instances/web/ports", {"port": PUBLIC, "to": 80, "public": True})
        self.wait_answers(self.addresses)

    def ask(self, addresses, kind="tcp", port=PUBLIC, size=1, place=("infra",)):
        return self.bed.run(*place, "python3", "-c", CLIENT, kind, str(port), str(size), *addresses).splitlines()

    def wait_answers(self, addresses, seconds=60, port=PUBLIC):
        wait_for(lambda: self.ask(addresses, port=port) == [f"web {self.infra}"] * len(addresses), seconds,
                 f"{addresses} answer", lambda: f"{self.ask(addresses, port=port)}\n{self.nodes[0].tail()}")

    def sf(self, *words):
        login = ["--apiurl", self.nodes[2].url, "--namespace", "system", "--key", SYSTEM_KEY]
        return subprocess.run([SF, *words, *login], text=True, capture_output=True, timeout=DEADLINE, check=True).stdout

    @contextlib.contextmanager
    def filtered(self, host, rule):
        self.bed.run(host, "nft", "add table inet theirs; add chain inet theirs in"
                                  f" {{ type filter hook input priority 0; }}; add rule inet theirs in {rule}")
        try:
            yield
        finally:
            self.bed.run(host, "nft", "delete table inet theirs")

    def wait_mesh_is_well(self):
        wait_for(lambda: not any(node.figure("mesh_failing_peers") for node in self.nodes), 30, "the mesh is well")

    def test_each_node_answers_and_the_guest_sees_the_client(self):
        expected = [f"web {self.infra}"] * 3
        self.assertEqual(expected, self.ask(self.addresses, size=3_000_000))
        self.assertEqual(expected * 2, self.ask(self.addresses * 2, "udp"), "one port of a client calls all nodes")
        # The first datagram of this size may only teach the client the path's MTU.
        wait_for(lambda: self.ask(self.addresses, "udp", size=4000) == expected, 30, "fragments pass")

    def test_a_stray_segment_does_not_reset_a_connection(self):
        for address in self.addresses:
            self.assertEqual(f"web {self.infra}\n", self.bed.run("infra", "python3", "-c", STRAY, address, str(PUBLIC)))

    def test_a_lab_file_and_an_export_have_the_flag(self):
        file = self.bed.dir / "public.yaml"
        self.addCleanup(file.unlink)
        lab = ("name: shop\nnetworks: [shop]\ngroups:\n  - {name: shop, keep: 0, ports: [PORT],"
               " instance: {cpus: 1, memory: 64, disk: [{size: 1}], networks: [shop]}}\n")
        file.write_text(lab.replace("PORT", str(NOT_GRANTED)))
        self.sf("apply", file)
        file.write_text(lab.replace("PORT", f"{{port: {NOT_GRANTED}, public: true}}"))
        self.assertIn(f"ports: {NOT_GRANTED} -> {NOT_GRANTED} (public)", self.sf("apply", file))
        shown = wait_for(lambda: self.admin.call("GET", "/groups/shop").get("public_addresses"), 10,
                         "this node has read the change")
        self.assertEqual(self.addresses, [one["address"] for one in shown])
        file.write_text(self.sf("export", "shop"))
        self.assertIn("nothing to change", self.sf("apply", file))
        self.sf("apply", file, "--delete", "--yes")

    def test_guests_and_the_nodes_themselves_reach_it(self):
        for place in (self.inside("web"), self.inside("near"), self.inside("far"), *zip(self.hosts)):
            with self.subTest(place):
                wait_for(lambda place=place: all(answer.startswith("web ")
                                                 for answer in self.ask(self.addresses, place=place)),
                         20, "all nodes answer", lambda place=place: self.ask(self.addresses, place=place))
        self.here.call("PUT", "/networks/other/reach", {"reach": [self.addresses[1]]})
        self.addCleanup(self.here.call, "PUT", "/networks/other/reach", {"reach": None})
        wait_for(lambda: [answer == "closed" for answer in self.ask(self.addresses, place=self.inside("far"))]
                 == [True, False, True], 20, "a list still limits the guest")

    @core
    def test_a_port_is_private_until_it_is_made_public_and_can_be_closed(self):
        self.here.call("POST", "/instances/web/ports", {"port": PRIVATE, "to": 80})
        gateway = self.networks[0]["floating_gateway"]
        wait_for(lambda: self.ask([gateway], port=PRIVATE, place=self.inside("near")) != ["closed"], 20, "it is open")
        for place in (("infra",), self.inside("near")):
            self.assertEqual(["closed"], self.ask(self.addresses[1:2], port=PRIVATE, place=place))
        self.assertEqual(["closed"], self.ask(self.addresses[:1], "udp", PRIVATE))
        uuid = self.here.show("web")["uuid"]
        said = self.sf("instance", "publish", uuid, f"{PRIVATE}:80", "--public")
        for node, address in zip(self.nodes, self.addresses):
            self.assertRegex(said, f"{node.name} +{address}\n")
        with within(8):
            self.wait_answers(self.addresses, 8, PRIVATE)  # The change does not wait for a heartbeat.
        # A node forgets old flows just after it has loaded its rules. Each try keeps the old flow from expiring.
        wait_for(lambda: self.ask(self.addresses[:1], "udp", PRIVATE) == [f"web {self.infra}"], 10, "an old flow works")
        self.assertEqual([{"port": port, "to": 80, "public": True} for port in (PUBLIC, PRIVATE)],
                         self.here.show("web")["interfaces"][0]["published"])
        self.sf("instance", "unpublish", uuid, str(PRIVATE))
        wait_for(lambda: self.ask(self.addresses, port=PRIVATE) == ["closed"] * 3, 20, "it is closed")

    @slow
    @timed
    def test_a_port_is_published_in_time(self):
        self.test_a_port_is_private_until_it_is_made_public_and_can_be_closed()

    @core
    def test_a_port_must_be_offered_granted_and_free(self):
        for status, port, cause in ((409, NOT_OFFERED, "offer: 21080-21099"),
                                    (403, NOT_GRANTED, "granted ports: 21080-21081"),
                                    (409, PUBLIC, f"public port {PUBLIC} is already in use")):
            answer = self.here.request("POST", "/instances/far/ports", {"port": port, "public": True})
            self.assertEqual(status, answer.status)
            self.assertIn(cause, answer.json["error"])
        self.here.refused(403, "POST", "/instances/far/ports", {"port": NOT_GRANTED, "public": True})
        self.here.refused(409, "POST", "/groups", {"name": "shop", "keep": 0, "ports": [
            {"port": PUBLIC, "public": True}], "instance": {"cpus": 1, "memory": 64, "disk": [{"size": 1}],
                                                            "network": [{"network_uuid": "other"}]}})
        self.here.refused(401, "PUT", "/auth/namespaces/team/public-ports", {"ports": "1-65535"})
        self.admin.refused(400, "PUT", "/auth/namespaces/team/public-ports", {"ports": "80/tcp"})
        shown = json.loads(self.sf("--json", "namespace", "public-ports", "strangers", "443,80"))
        self.assertEqual("80,443", shown["public_ports"])

    def test_a_program_of_a_node_keeps_its_port(self):
        with stand_ins.running(self.bed, self.hosts[0], "python3", "-c", SERVER, "node", str(PUBLIC)):
            self.nodes[1].wait_problem(f"{self.nodes[0].name}: another program .* public port {PUBLIC}")
            self.assertEqual([f"{name} {self.infra}" for name in ("node", "web", "web")], self.ask(self.addresses))

    def test_it_outlives_the_daemon_and_the_node_that_serves_the_networks(self):
        self.nodes[0].kill()
        self.assertEqual([f"web {self.infra}"] * 3, self.ask(self.addresses))
        self.nodes[0].start()
        self.wait_well()
        self.bed.run(self.hosts[0], "nft", f"delete table netdev shakenfist_public_{self.cluster_id[:8]}")
        with within(8):  # sooner than the periodic pass
            self.wait_answers(self.addresses, 8)
        self.bed.run(self.hosts[0], "nft", f"flush table ip shakenfist_public_{self.cluster_id[:8]}")
        self.wait_answers(self.addresses, 30)
        holder = self.node_named(self.holder(self.nodes[0])[0])
        holder.kill()
        wait_for(lambda: self.holder(self.nodes[0])[0] not in ("", holder.name), 30, "another node takes over")
        self.wait_answers([self.bed.address(node.host) for node in self.nodes if node is not holder], 30)

    @slow
    @timed
    def test_removed_rules_return_in_time(self):
        self.test_it_outlives_the_daemon_and_the_node_that_serves_the_networks()

    def test_probes_name_a_closed_port_and_a_low_mtu(self):
        first, second, third = self.nodes
        between = f"ip saddr {self.addresses[0]} udp dport 4789"
        with self.filtered(second.host, f"{between} drop"):
            third.wait_problem(f"{first.name}: no reply to mesh probes from {second.name}; .* 4789/udp", 20)
            self.assertEqual((1, 0), (first.figure("mesh_failing_peers"), third.figure("mesh_failing_peers")))
        self.wait_mesh_is_well()
        with self.filtered(second.host, f"{between} ip length 1500 drop"):
            third.wait_problem(
                f"{first.name}: only small mesh probes get a reply from {second.name}; .* eth0 .1500", 20)
        self.wait_mesh_is_well()

    def test_a_later_firewall_that_needs_tracking_does_not_stop_the_mesh(self):
        node = self.nodes[1]
        with self.filtered(node.host, "udp dport 4789 ct state { new, established } accept; "
                                      "add rule inet theirs in udp dport 4789 drop"):
            guard = f"list table inet shakenfist_host_{self.cluster_id[:8]}"
            wait_for(lambda: "notrack" not in self.bed.run(node.host, "nft", guard), 30, "it is tracked", node.tail)
            self.wait_answers(self.addresses)
