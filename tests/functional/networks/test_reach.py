# SPDX-License-Identifier: Apache-2.0
"""Tests what the guests of a network may reach outside, and which addresses they may use inside. The host `infra` is
the outside, with its resolver."""

import contextlib
import ipaddress
import subprocess

from support import stand_ins
from support.cluster import cluster, gate, wait_for
from support.three_nodes import ThreeNodes

OUTSIDE = "198.51.100"
NAMES = {"good.example": f"{OUTSIDE}.1", "cdn.elsewhere": f"{OUTSIDE}.2", "bad.example": f"{OUTSIDE}.3",
         "more.example": f"{OUTSIDE}.4", "floating.good.example": "203.0.113.3"}
LISTED = f"{OUTSIDE}.9"

KNOCK = """
import socket, sys
socket.setdefaulttimeout(0.9)
print(*(socket.socket().connect_ex((sys.argv[1], 443)) for _ in range(20)))
"""
FILL = """
import sys
addresses = ", ".join(f"198.18.{i // 256}.{i % 256}" for i in range(16384))
print(f"flush set ip guard {sys.argv[1]}; add element ip guard {sys.argv[1]} {{ {addresses} }}")
"""
SEND = """
import socket, sys
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
link.bind(("eth0", 0))
for frame in sys.argv[1:]:
    link.send(bytes.fromhex(frame).ljust(64, b"\\0"))
"""


class Guarded(ThreeNodes):
    hosts = ("h1", "h2")

    @classmethod
    def tearDownClass(cls):
        cls.delete_all(cls)
        for node in cls.nodes:
            node.stop()

    def guest(self, node, client, name, network):
        self.places = {**getattr(self, "places", {}), name: (node.host, "ip", "netns", "exec", name)}
        return self.enterContext(stand_ins.guest(node, client, name, network))

    def said(self, name, script):
        return self.bed.run(*self.places[name], "sh", "-c", f"({script}) 2>&1; true").strip()

    def pings(self, name, address):
        return "1 received" in self.said(name, f"ping -c 1 -W 1 {address}")

    def serving(self, network):
        return wait_for(lambda: next((node for node in self.nodes if node.running() and node.services()["serving"]
                                      and network["uuid"] in node.services()["networks"]), None), 60, "it is served")


class Reach(Guarded):
    prefix, port = "reach", 17700
    multihomed = True

    @classmethod
    def setUpClass(cls):
        bed = cluster().bed
        cls.infra = bed.settings["BED_INFRA"]
        cls.options = {"FLOATING_NETWORK": "203.0.113.0/24", "DNS_SERVER": cls.infra}
        for host in cls.hosts:
            bed.run(host, "ip", "route", "replace", f"{OUTSIDE}.0/24", "via", cls.infra)
        bed.run("infra", "sh", "-ec",
                f"ip route replace local {OUTSIDE}.0/24 dev lo; ip route replace 203.0.113.0/24 dev under")
        cls.addClassCleanup(bed.run, "infra", "sh", "-c",
                            f"ip route del local {OUTSIDE}.0/24 dev lo; ip route del 203.0.113.0/24")
        cls.asked = bed.dir / "infra/asked"
        cls.enterClassContext(stand_ins.running(
            bed, "infra", *"dnsmasq -k -C /dev/null -u root --pid-file= --no-resolv --no-hosts --log-queries".split(),
            "--bind-interfaces", f"--listen-address={cls.infra},{LISTED}", f"--log-facility={cls.asked}",
            "--local-ttl=3600", "--cname=www.good.example,cdn.elsewhere",
            f"--host-record=private.good.example,{cls.infra}",
            *(f"--host-record={name},{address}" for name, address in NAMES.items())))
        super().setUpClass()
        cls.make_team()

    def look_up(self, name, server="10.7.0.1"):
        return self.said("job", f"busybox nslookup -type=a -timeout=2 -retry=1 {name} {server} 2>&1"
                                r" | sed -n 's/^Address: \([0-9.]*\)$/\1/p'")

    def answers_outside(self, address):
        return "1 received" in self.bed.run("infra", "sh", "-c", f"ping -c 1 -W 1 {address}; true")

    def reaches(self, name):
        address = self.look_up(name)
        return bool(address) and self.pings("job", address)

    def test_the_public_subnet_of_the_nodes_is_closed_unless_a_list_from_before_the_upgrade_had_the_internet(self):
        campus, neighbour = "198.18.7.0/24", self.second_address("h200")
        self.bed.run("infra", "ip", "address", "add", f"{neighbour}/24", "dev", "under")
        self.addCleanup(self.bed.run, "infra", "ip", "address", "del", f"{neighbour}/24", "dev", "under")
        for name, reach in (("old", ["internet"]), ("named", ["good.example"])):
            self.admin.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "secret"})
            self.admin.call("PUT", f"/auth/namespaces/{name}/reach", {"reach": reach})
        client = self.nodes[0].client("old", "secret")
        network = client.call("POST", "/networks", {"name": "lab", "netblock": "10.7.0.0/24", "reach": ["internet"]})
        self.addCleanup(client.call, "DELETE", "/networks/lab")
        self.addCleanup(client.call, "DELETE", "/instances", {"confirm": True})
        self.serving(network)
        self.guest(self.nodes[0], client, "student", network)
        wait_for(lambda: self.pings("student", LISTED), 30, "the internet answers")
        self.assertFalse(self.pings("student", neighbour))

        # The rows now look as if the nodes last ran release 0.7.0, and the schema has just been migrated.
        self.bed.sql(self.database, "UPDATE nodes SET public_subnets = NULL;"
                                    " UPDATE schema_steps SET applied_at = UNIX_TIMESTAMP(NOW(6)) WHERE step = 63")
        self.admin.call("POST", "/auth/namespaces", {"namespace": "new"})
        for node in self.nodes:
            node.stop()
            node.start({"PUBLISH_ADDRESS": "198.18.7.255"})
            self.addCleanup(node.start)
            self.addCleanup(node.stop)
        kept = sorted(map(str, ipaddress.ip_network(campus).address_exclude(ipaddress.ip_network("198.18.7.255"))))
        reaches = {one["name"]: one["reach"] for one in self.admin.call("GET", "/auth/namespaces")}
        self.assertEqual([[*kept, "internet"], ["good.example"], ["internet"], None],
                         [reaches[name] for name in ("old", "named", "new", "system")])
        wait_for(lambda: self.pings("student", neighbour), 30, "the guest has kept the subnet")

    def test_only_what_is_listed_can_be_reached(self):
        client = self.here
        network = client.call("POST", "/networks",
                              {"name": "ci", "netblock": "10.7.0.0/24", "reach": ["Good.Example", LISTED]})
        self.addCleanup(client.call, "DELETE", "/networks/ci")
        self.addCleanup(client.call, "DELETE", "/instances", {"confirm": True, "namespace": "team"})
        self.assertEqual((True, [f"{LISTED}/32", "good.example"]), (network["provide_dns"], network["reach"]))
        holder = self.serving(network)
        other, = set(self.nodes) - {holder}
        client = other.client("team", "secret")
        nic = self.guest(other, client, "job", network)
        wait_for(lambda: self.pings("job", LISTED), 30, "a listed address answers")

        self.assertFalse(self.pings("job", NAMES["good.example"]))
        self.assertTrue(self.reaches("good.example") and self.reaches("www.good.example"))
        self.assertEqual("", self.look_up("secret.bad.example") + self.look_up("bad.example", self.infra))
        self.assertEqual("", self.look_up("good.example", LISTED))
        self.assertEqual(NAMES["good.example"], self.look_up("good.example", self.infra))
        self.assertNotIn("bad.example from", self.asked.read_text())
        open_one = client.call("POST", "/networks", {"name": "open", "netblock": "10.7.0.0/24"})
        self.addCleanup(client.call, "DELETE", "/networks/open")
        wait_for(lambda: self.answers_outside(open_one["floating_gateway"]), 20, "another gateway answers")
        self.assertEqual((self.infra, open_one["floating_gateway"]),
                         (self.look_up("private.good.example"), self.look_up("floating.good.example")))
        self.assertFalse(self.reaches("private.good.example") or self.reaches("floating.good.example"))

        def refused():
            return " ".join(event["message"] for event in client.events("ci", "networks"))

        wait_for(lambda: "secret.bad.example" in refused(), 20, "the owner is told", refused)

        self.assertEqual("111 " * 20, self.said("job", f"python3 -c '{KNOCK}' {NAMES['bad.example']}") + " ",
                         "each connection is refused at once")
        gateway = f"nsenter --net=/proc/$(pgrep -f '^[^ ]*dnsmasq.*{network['uuid']}')/ns/net"
        self.bed.run(holder.host, "sh", "-ec", f"""
            set=$({gateway} nft list sets | grep -o 'name_[0-9a-f]*')
            python3 -c '{FILL}' $set | {gateway} nft -f -""")
        self.assertFalse(self.reaches("good.example"))
        wait_for(lambda: "good.example has more addresses than" in refused(), 20, "the owner is told", refused)
        self.bed.run(holder.host, "sh", "-ec",
                     f"{gateway} nft flush set ip guard $({gateway} nft list sets | grep -o 'name_[0-9a-f]*')")
        self.assertTrue(self.reaches("good.example"))

        client.call("POST", f"/interfaces/{nic['uuid']}/float")
        floating = client.call("GET", f"/interfaces/{nic['uuid']}")["floating"]
        wait_for(lambda: self.answers_outside(floating), 20, "it answers outside")
        self.assertFalse(self.pings("job", NAMES["bad.example"]))
        client.call("PUT", "/networks/ci/reach", {"reach": ["good.example", "more.example"]})
        wait_for(lambda: self.reaches("more.example"), 20, "a new name works")
        self.assertEqual((True, False), (self.pings("job", NAMES["good.example"]), self.pings("job", LISTED)))

        client.refused(401, "PUT", "/auth/namespaces/team/reach", {"reach": None})
        other.client().call("PUT", "/auth/namespaces/team/reach", {"reach": ["more.example"]})
        self.assertEqual(["more.example"], client.call("PUT", "/networks/ci/reach", {"reach": None})["reachable"])
        wait_for(lambda: not self.pings("job", NAMES["good.example"]), 20, "the namespace binds it")
        holder.kill()
        self.addCleanup(holder.start)
        wait_for(lambda: self.serving(network) is other and self.reaches("more.example"), 30, "another node serves")
        self.assertFalse(self.reaches("good.example") or self.pings("job", NAMES["bad.example"]))
        other.client().call("PUT", "/auth/namespaces/team/reach", {"reach": ["internet"]})
        wait_for(lambda: self.look_up("good.example", LISTED) == NAMES["good.example"], 20,
                 "a public name server answers")
        self.assertFalse(self.reaches("private.good.example"))
        other.client().call("PUT", "/auth/namespaces/team/reach", {"reach": None})
        wait_for(lambda: self.reaches("bad.example"), 20, "all is open again")


class AnyAddress(Guarded):
    prefix, port = "any", 17800
    options = {"FLOATING_NETWORK": "192.168.79.0/24"}

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.addCleanup(self.delete_all)
        self.client = self.nodes[0].client()
        self.network = self.client.call("POST", "/networks",
                                        {"name": "k8s", "netblock": "10.6.0.0/24", "any_address": True})
        self.one, self.two = (self.guest(node, self.client, name, self.network)
                              for node, name in zip(self.nodes, ("one", "two")))
        wait_for(lambda: self.pings("one", self.bed.settings["BED_INFRA"]) and self.pings("two", "10.6.0.1"), 60,
                 "they get out")

    @contextlib.contextmanager
    def keepalived(self, name, priority):
        node = self.nodes[name == "two"]
        (node.storage / "keepalived.conf").write_text(
            f"vrrp_instance web {{\n interface eth0\n use_vmac\n virtual_router_id 7\n priority {priority}\n"
            " version 3\n advert_int 0.2\n virtual_ipaddress {\n 10.6.0.200/32\n }\n}\n")
        at = node.options["STORAGE_PATH"]
        with stand_ins.running(self.bed, *self.places[name], "keepalived", "-nP", "-f", f"{at}/keepalived.conf", "-p",
                               f"{at}/k.pid", "-r", f"{at}/v.pid", stderr=subprocess.DEVNULL):
            yield

    @gate
    def test_keepalived_pods_and_ipv6_work_across_hosts(self):

        def has_it(name):
            return "10.6.0.200" in self.said(name, "ip address")

        with self.keepalived("two", 50):
            with self.keepalived("one", 100):
                wait_for(lambda: has_it("one") and not has_it("two") and self.pings("two", "10.6.0.200"), 30,
                         "one is the master")
            wait_for(lambda: has_it("two") and self.pings("one", "10.6.0.200"), 30, "two has taken over")

        for name, own, other, via in (("one", 1, 2, self.two), ("two", 2, 1, self.one)):
            self.assertEqual("", self.said(name, f"""sysctl -qw net.ipv4.ip_forward=1; ip netns add pod{own}
                ip link add cni type veth peer name eth0 netns pod{own}
                ip addr add 10.244.{own}.1/24 dev cni; ip link set cni up
                ip -n pod{own} addr add 10.244.{own}.2/24 dev eth0; ip -n pod{own} link set eth0 up
                ip -n pod{own} route add default via 10.244.{own}.1; ip route add 10.244.{other}.0/24 via {via['ipv4']}
                ip addr add fd00::{own}/64 dev eth0 nodad
                setsid ip netns exec pod{own} timeout 20 sleep 20 >/dev/null 2>&1 &
                [ {own} = 1 ] || ip netns exec pod2 ping -q -c 1 -W 5 10.244.1.2 >/dev/null || echo no pod"""))
        self.assertTrue(self.pings("one", "fd00::2"))

    def test_the_gateway_the_nodes_and_the_bridges_stay_protected(self):
        infra, host = self.bed.settings["BED_INFRA"], self.nodes[0].host
        self.said("one", "ip addr add 10.6.0.77/24 dev eth0")
        self.assertTrue(self.pings("two", "10.6.0.77"))
        self.assertFalse(self.pings("one", f"-I 10.6.0.77 {infra}") or self.pings("one", self.bed.address(host)))

        source, gateway, arp = "02aaaaaaaa01", "025346475701", "0806 0001 0800 06 04 0002 02aaaaaaaa01 0a060001"
        forbidden = [
            f"{source} 88b5", f"{source} 81000000 88b5", f"{source} 88a80000 81000000 88b5", f"{gateway} 88b6",
            f"{source} {arp}", f"{source} 81000000 {arp}", f"{source} 0800 45000014 00000000 40110000 0a060001"]
        with stand_ins.running(self.bed, *self.places["two"],
                               *"timeout 30 tcpdump -enl -c 1 -i eth0 ether dst 02:bb:00:00:00:01".split(),
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as capture:
            while "listening" not in capture.stdout.readline():
                self.assertIsNone(capture.poll())
            self.bed.run(*self.places["one"], "python3", "-c", SEND,
                         *(f"02bb00000001 {frame}" for frame in (*forbidden, f"{source} 81000005 88b6")))
            self.assertIn("vlan 5", capture.communicate()[0])

        self.bed.run(*self.places["one"], "python3", "-c", SEND,
                     *(f"ffffffffffff 02cc0000{n:04x} 88b6" for n in range(1000)))
        self.assertIn(self.bed.run(host, "bridge", "fdb").count("02:cc:00:00"), range(200, 257))
        self.assertTrue(self.pings("one", infra))
