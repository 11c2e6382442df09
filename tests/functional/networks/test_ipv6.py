# SPDX-License-Identifier: Apache-2.0
"""Tests networks with IPv6: addresses, the way out, public ports, and what becomes of the hosts.
test_ipv6_guards has the guards, and test_connections the connections through a takeover."""

import base64
import json
import re
import subprocess

from support import stand_ins
from support.case import guest
from support.cluster import BUILD, cluster, core, gate, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.dual_stack import ANSWER, LAN, PORT, SERVER, DualStack, address_of, advertise

pytestmark = gate
PUBLIC = 21680
REPORT = f"""#!/bin/bash
for attempt in $(seq 120); do (: </dev/tcp/six.example/{PORT}) && out=yes && break; sleep 1; done
echo "REPORT out=$out failed=$(systemctl --failed --plain --no-legend | wc -l)" \\
  $(ip -6 -o address show scope global | awk '{{print $4}}') >/dev/ttyS0
"""
IFUPDOWN_REPORT = """#!/bin/sh
systemd-analyze blame | grep networking >/dev/ttyS0
echo REPORT $(systemctl is-active networking) $(ip -4 -o address show eth0 | awk '{print $4}') >/dev/ttyS0
"""


class OnALan(DualStack):
    prefix, port = "six", 19610

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.bed.sql(cls.database, f"INSERT INTO cluster VALUES ('public_ports', '{PUBLIC}')")
        cls.lab = cls.network("lab", provide_dns=True)
        cls.nic = cls.enterClassContext(stand_ins.guest(cls.nodes[0], cls.client, "six", cls.lab))
        cls.enterClassContext(stand_ins.running(cls.bed, *cls.inside("six"), "python3", "-Sc", ANSWER, "80"))

    def setUp(self) -> None:
        super().setUp()
        self.wait_way_out("six")

    def tearDown(self) -> None:
        self.assertIn("packets 0 ", self.bed.run("infra", "nft", "list counter netdev line foreign"))

    def lease(self, name: str, duid: str = "LL") -> list[str]:
        said = self.bed.run(*self.inside(name), "sh", "-c", f"""
            : >/run/lease6; dhclient -6 -d -D {duid} -sf /bin/true -lf /run/lease6 --no-pid eth0 &
            for attempt in $(seq 50); do grep iaaddr /run/lease6 && break; sleep 0.2; done; kill $!; wait""")
        return re.findall(r"iaaddr (\S+)", said)

    def publish(self) -> dict:
        self.addCleanup(self.client.request, "DELETE", f"/instances/six/ports/{PUBLIC}")
        return self.client.call("POST", "/instances/six/ports", {"port": PUBLIC, "to": 80, "public": True})

    @core
    def test_a_guest_gets_its_address_its_router_and_its_name(self) -> None:
        self.assertEqual(self.ipv6_of(self.lab, self.nic["ipv4"]), self.nic["ipv6"])
        wait_for(lambda: self.lease("six") == [self.nic["ipv6"]], 30, "DHCPv6 gives the address")
        wait_for(lambda: re.search("default via fe80::1 .*proto ra",
                                   self.bed.run(*self.inside("six"), "ip", "-6", "route")), 30, "it has a router")
        self.assertIn(self.nic["ipv6"], self.bed.run(
            *self.inside("six"), *"busybox nslookup -type=aaaa six.sf.internal 10.0.0.1".split()))
        self.wait_seen([address_of(self.network_node().host)], self.inside("six"), SERVER, kind="udp", size=3000)

    def test_a_guest_is_pinged(self) -> None:
        self.assertIn(f"bytes from {self.nic['ipv6']}", self.sf("network", "ping", "lab", self.nic["ipv6"]))
        self.assertIn(self.lab["netblock6"], self.client.refused(400, "GET", f"/networks/lab/ping/{SERVER}"))

    def test_a_public_port_answers_at_each_node(self) -> None:
        client, outside = [f"{LAN}:254"] * 3, ("infra",)
        self.call(outside, *self.addresses, port=PUBLIC, kind="udp")  # These flows must not stay untranslated.
        self.assertEqual(self.addresses, [one["address"] for one in self.publish()["public_addresses"][3:]])
        self.wait_seen(client, outside, *self.addresses, port=PUBLIC, size=3_000_000)
        self.wait_seen(client, outside, *self.addresses, port=PUBLIC, kind="udp", size=4000)
        self.wait_seen([self.ipv6_of(self.lab, "10.0.0.1")] * 3, self.inside("six"), *self.addresses, port=PUBLIC)
        for host in self.hosts:
            self.wait_seen([address_of(host)] * 3, (host,), *self.addresses, port=PUBLIC)
        self.client.call("DELETE", f"/instances/six/ports/{PUBLIC}")
        self.wait_seen(["refused"] * 3, outside, *self.addresses, port=PUBLIC, kind="udp")

    @slow
    def test_another_network_reaches_a_public_port(self) -> None:
        self.publish()
        far = self.enterContext(stand_ins.guest(self.nodes[0], self.client, "far", self.network("far")))
        self.wait_seen([far["ipv6"]] * 3, self.inside("far"), *self.addresses, port=PUBLIC)

    @slow
    def test_a_rebuilt_guest_gets_its_address_again(self) -> None:
        nic = self.enterContext(stand_ins.guest(self.nodes[0], self.client, "again", self.lab))
        wait_for(lambda: self.lease("again") == [nic["ipv6"]], 30, "it has a lease")
        served = self.network_node().services()["networks"][self.lab["uuid"]]
        self.sf("instance", "rebuild", "again", "--yes")
        self.assertEqual(nic["ipv6"], self.client.show("again")["interfaces"][0]["ipv6"])
        wait_for(lambda: self.lease("again", duid="LLT") == [nic["ipv6"]], 30, "its new system has the lease")
        self.assertEqual(served["dnsmasq"], self.network_node().services()["networks"][self.lab["uuid"]]["dnsmasq"])

    @slow
    def test_without_nat_there_is_an_address_and_no_router(self) -> None:
        network = self.network("closed", provide_nat=False)
        nic = self.enterContext(stand_ins.guest(self.nodes[0], self.client, "closed", network))
        wait_for(lambda: self.lease("closed") == [nic["ipv6"]], 30, "it has a lease")
        routes = (*self.inside("closed"), "ip", "-6", "route")
        self.bed.run(*routes, "del", network["netblock6"])
        wait_for(lambda: network["netblock6"] in self.bed.run(*routes), 600, "it hears that its neighbours are near")
        self.assertNotIn("proto ra", self.bed.run(*self.inside("closed"), "ip", "-6", "route", "show", "default"))
        self.assertEqual(["silent"], self.call(self.inside("closed"), SERVER))

    @slow
    def test_another_node_takes_over(self) -> None:
        self.publish()
        self.keep_role_from(self.nodes[0])
        lost = self.network_node()
        lost.kill()
        left = [address_of(node.host) for node in self.nodes if node is not lost]
        wait_for(lambda: self.call(self.inside("six"), SERVER)[0] in left, 30, "it gets out by another node")
        self.wait_seen([f"{LAN}:254"] * 2, ("infra",), *left, port=PUBLIC)

    @slow
    def test_ifupdown_is_not_held_up(self) -> None:
        image = cluster().images.offer("/six/debian12.qcow2", guest("debian12"))
        made = self.client.create("ifupdown", image, memory=512, network=[{"network_uuid": "lab"}],
                                  user_data=base64.b64encode(IFUPDOWN_REPORT.encode()).decode())
        self.addCleanup(self.client.call, "DELETE", "/instances/ifupdown")
        self.assertEqual(f"active {made['interfaces'][0]['ipv4']}/24",
                         self.client.wait_console(made["uuid"], "REPORT (.*)", BOOT_SECONDS)[1].strip())

    @slow
    def test_debian_needs_no_setting(self) -> None:
        image = cluster().images.offer("/six/debian13.qcow2", guest("debian13"))
        made = self.client.create("debian", image, memory=512, network=[{"network_uuid": "lab"}],
                                  user_data=base64.b64encode(REPORT.encode()).decode())
        self.addCleanup(self.client.call, "DELETE", "/instances/debian")
        self.assertEqual(f"out=yes failed=0 {made['interfaces'][0]['ipv6']}/128",
                         self.client.wait_console(made["uuid"], "REPORT (.*)", BOOT_SECONDS)[1].strip())


@slow
class OnRentedServers(OnALan):
    prefix, port = "rented6", 19620
    rented = True
    # These cases are about the guest's own network, which does not depend on the uplink.
    test_a_rebuilt_guest_gets_its_address_again = test_without_nat_there_is_an_address_and_no_router = None
    test_debian_needs_no_setting = test_ifupdown_is_not_held_up = None


class OneHost(DualStack):
    prefix, port = "host6", 19630
    hosts = ("h1",)

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.delete_all)

    def settings(self) -> set[str]:
        script = "cd /proc/sys/net/ipv6/conf; grep . {all,default,eth0}/{forwarding,accept_ra}; nft list tables ip6"
        return set(self.bed.run("h1", "bash", "-c", script).splitlines())

    def wait_forwarding(self) -> None:
        wait_for(lambda: {"all/forwarding:1", "eth0/forwarding:0", "eth0/accept_ra:1"} <= self.settings(), 20,
                 "the host forwards", self.settings)

    def add_stranger(self) -> tuple[str, ...]:
        """Adds a namespace behind the host, which reaches the outside if the host routes for it."""
        self.addCleanup(self.bed.run, "h1", "sh", "-c", "ip link del stranger; ip netns del stranger")
        self.bed.run("h1", "sh", "-ec", f"""
            ip netns add stranger; ip link add stranger up type veth peer eth0 netns stranger
            ip -n stranger link set eth0 up; ip -n stranger address add {LAN}:1:2/112 dev eth0 nodad
            ip address add {LAN}:1:1/112 dev stranger nodad; ip -n stranger route add default via {LAN}:1:1""")
        self.bed.run("infra", "ip", "route", "add", f"{LAN}:1:0/112", "via", address_of("h1"))
        self.addCleanup(self.bed.run, "infra", "ip", "route", "del", f"{LAN}:1:0/112")
        self.wait_seen(["refused"], self.inside("stranger"), address_of("h1"))
        return self.inside("stranger")

    def test_the_host_keeps_its_route_and_gets_its_settings_back(self) -> None:
        plain = self.network("plain", ipv6=False)
        wait_for(lambda: list(self.nodes[0].services()["networks"]) == [plain["uuid"]], 30, "it is served")
        before = {"all/forwarding:0", "default/forwarding:0", "eth0/forwarding:0",
                  "all/accept_ra:1", "default/accept_ra:1", "eth0/accept_ra:1"}
        wait_for(lambda: self.settings() == before, 20, "nothing is changed", self.settings)
        self.network("lab")
        self.wait_forwarding()
        self.assertEqual({"all/forwarding:0"}, before - self.settings())
        self.bed.run("h1", "ip", "-6", "route", "del", "default", "proto", "ra")  # It fails without such a route.
        advertise(self.bed, "h1")
        self.client.call("DELETE", "/networks/lab")
        wait_for(lambda: self.settings() == before, 20, "all is as before", self.settings)

    @slow
    def test_the_host_routes_for_strangers_only_if_its_operator_says_so(self) -> None:
        stranger = self.add_stranger()
        self.network("lab")
        self.wait_forwarding()
        self.nodes[0].kill()
        self.assertEqual(["silent"], self.call(stranger, SERVER))
        self.bed.run("h1", "nft", f"delete table ip6 shakenfist_forwarding_{self.cluster_id[:8]}")
        self.nodes[0].start()
        self.wait_seen(["silent"], stranger, SERVER)
        self.addCleanup(self.bed.run, "h1", "sysctl", "net.ipv6.conf.all.forwarding=0",
                        "net.ipv6.conf.eth0.accept_ra=1")
        self.bed.run("h1", "sysctl", "net.ipv6.conf.eth0.accept_ra=2", "net.ipv6.conf.all.forwarding=1")
        self.wait_seen([f"{LAN}:1:2"], stranger, SERVER)
        self.client.call("DELETE", "/networks/lab")
        wait_for(lambda: "table" not in str(self.settings()), 20, "the rules are gone")
        self.assertIn("all/forwarding:1", self.settings())

    @slow
    def test_guests_pass_the_policy_of_docker(self) -> None:
        self.bed.run("h1", "nft", "table ip6 filter { chain DOCKER-USER {}; chain FORWARD {"
                                  " type filter hook forward priority 0; policy drop; jump DOCKER-USER; }; }")
        self.addCleanup(self.bed.run, "h1", "nft", "delete table ip6 filter")
        self.enterContext(stand_ins.guest(self.nodes[0], self.client, "six", self.network("lab")))
        self.wait_way_out("six")

    @slow
    def test_without_ipv6_at_the_node_connections_fail_at_once(self) -> None:
        self.bed.run("h1", "ip", "-6", "route", "del", "default")
        self.addCleanup(advertise, self.bed, "h1")
        self.enterContext(stand_ins.guest(self.nodes[0], self.client, "six", self.network("lab")))
        self.wait_seen(["refused"] * 20 + [self.bed.address("h1")], self.inside("six"), *[SERVER] * 20, self.infra)
        wait_for(lambda: "although no node has it: 1; system/lab" in self.nodes[0].status()[1], 15,
                 "a notice names it")
        wait_for(lambda: "lab: the network node has no outbound IPv6" in str(
            self.client.call("GET", "/status?namespace=system")), 30, "its users are told")
        advertise(self.bed, "h1")
        self.wait_way_out("six")

    @slow
    def test_the_api_answers_only_where_it_is_told_and_its_certificate_follows(self) -> None:
        node, address = self.nodes[0], address_of("h1")
        self.assertEqual(["refused"], self.call(("infra",), address, port=self.port))
        authority = self.bed.run("infra", *"openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=six"
                                           " -keyout - -days 400".split())
        self.bed.sql(self.database, f"INSERT INTO cluster VALUES ('authority', '{authority}')")
        folder = f"{node.options['STORAGE_PATH']}/certificates"
        self.bed.run("h1", "sh", "-ec", f"umask 77; mkdir -p {folder}; echo '{authority}' >{folder}/node.pem")
        node.stop()
        self.addCleanup(node.start)
        for more, called in (("", "127.0.0.1"), (",::1", "[::1]"), (",::", f"[{address}]")):
            options = {"API_ADDRESS": f"{self.bed.address('h1')},127.0.0.1{more}",
                       "API_TLS_CERT": f"{folder}/node.pem", "API_TLS_KEY": f"{folder}/node.pem"}
            curl = f"curl -s --noproxy '*' --cacert {folder}/authority.pem 'https://{called}:{self.port}/livez'; true"
            with stand_ins.running(self.bed, "h1", str(BUILD / node.program), "run", env=node.environment(options),
                                   stderr=subprocess.DEVNULL):
                wait_for(lambda curl=curl: "ok" in self.bed.run("h1", "sh", "-c", curl), 30, f"{called} is trusted")

    def test_sf_and_lab_files_have_the_flag(self) -> None:
        made = json.loads(self.sf("--json", "network", "create", "lab", "--ipv6"))
        self.assertIn(made["netblock6"], self.sf("network", "show", "lab"))
        file = self.bed.dir / "six.yaml"
        self.addCleanup(file.unlink)
        file.write_text("name: shop\nnetworks: [{name: shop, ipv6: true}]\n")
        self.sf("apply", str(file))
        file.write_text(self.sf("export", "shop"))
        self.assertIn("ipv6: true", file.read_text())
        self.assertIn("nothing to change", self.sf("apply", str(file)))

    def test_other_flags_and_a_small_mtu_are_refused(self) -> None:
        wanted = {"name": "lab", "netblock": "auto"}
        for field, value in (("any_address", True), ("provide_dhcp", False)):
            answer = self.client.request("POST", "/networks", {**wanted, "ipv6": True, field: value})
            self.assertEqual(400, answer.status)
            self.assertIn(field, answer.error)
        self.bed.sql(self.database, "CREATE TEMPORARY TABLE narrow SELECT * FROM nodes;"
                                    "UPDATE narrow SET name = 'narrow', mtu = 1280, state = 'stopped';"
                                    "INSERT INTO nodes SELECT * FROM narrow")
        self.addCleanup(self.bed.sql, self.database, "DELETE FROM nodes WHERE name = 'narrow'")
        self.assertIn("needs an MTU of 1330", self.client.request("POST", "/networks", {**wanted, "ipv6": True}).error)
