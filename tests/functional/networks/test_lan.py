# SPDX-License-Identifier: Apache-2.0
"""Networks on a bridge of the operator: rights, refusals, the filter, and the bridge itself. No guest boots."""

import contextlib
import json
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from support import lan_frames, remedies, stand_ins
from support.cluster import gate, slow, wait_for
from support.lan import LAN, MTU, REQUEST, ROUTER, LanNodes, address_of, tap_of
from support.sf_program import REFUSED, SfCommands

pytestmark = gate
MAC = "02:00:91:00:00:07"
MACHINE = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}


def instance(name: str = "box", **nic: object) -> dict:
    return {"name": name, **MACHINE, "network": [{"network_uuid": "lan", **nic}]}


class Lan(SfCommands, LanNodes):
    prefix, port = "lan", 19820
    options = {"FLOATING_NETWORK": f"{LAN}.224/28"}

    def assert_bridge_is_unchanged(self) -> None:
        bridge, = json.loads(self.on("h1", "ip -j address show br0"))
        self.assertEqual((MTU, "fe:ff:ff:00:00:01", [address_of("h1")]),
                         (bridge["mtu"], bridge["address"], [one["local"] for one in bridge["addr_info"]]))

    def test_the_lan_and_the_bridge_are_unharmed(self) -> None:
        self.give_role_to(self.node)
        vxid = f"{self.network()['vxid']:06x}"
        interface = self.free_tap()
        wait_for(lambda: self.ports("h1") == {"lan0", tap_of(interface), f"sf-leg-{vxid}"}, 30, "br0 has its ports",
                 self.node.services)
        self.assert_bridge_is_unchanged()
        self.assertNotIn(f"vxlan-{vxid}", self.on("h1", "ip link"))

        frames = lan_frames.frames_of(interface, f"{LAN}.99")
        with stand_ins.running(self.bed, "h1", "python3", "-Sc", lan_frames.SEND, tap_of(interface),
                               *(frame.hex() for frame in frames.values())):
            def heard() -> set[str]:
                return set(self.bed.run("infra", "python3", "-Sc", lan_frames.HEAR, "lan-h1").split())

            self.assertEqual({name for name in frames if name.startswith("own_")}, heard())
            # Nothing but the filter has stopped the others.
            self.on("h1", f"nft insert rule netdev shakenfist_{self.cluster_id[:8]} {tap_of(interface)} accept")
            self.assertEqual(set(frames), heard())
        self.clean()
        wait_for(lambda: self.ports("h1") == {"lan0"}, 30, "our ports are gone")
        self.assert_bridge_is_unchanged()

    def test_any_address_allows_only_the_addresses_of_other_hosts(self) -> None:
        self.network(any_address=True)
        self.network(namespace="strangers", range=f"{LAN}.20-{LAN}.30", router=f"{LAN}.254")
        interface = self.free_tap()
        frames = lan_frames.frames_of(interface, f"{LAN}.99") | lan_frames.claims_of(interface, {
            name: f"{LAN}.{number}" for name, number in (
                ("leased", 120), ("later", 77), ("router", 1), ("second_router", 254), ("node", 11), ("far_node", 13),
                ("service", 219), ("floating", 230))})
        allowed = {name for name in frames if name.startswith(("own_", "leased_")) and not name.endswith("_offer")}
        allowed |= {"other_udp", "other_tcp", "other_arp"}
        later = {"later_udp", "later_tcp", "later_arp", "later_renewal"}
        with stand_ins.running(self.bed, "h1", "python3", "-Sc", lan_frames.SEND, tap_of(interface),
                               *(frame.hex() for frame in frames.values())):
            def heard() -> set[str]:
                return set(self.bed.run("infra", "python3", "-Sc", lan_frames.HEAR, "lan-h1").split())

            self.assertEqual(allowed | later, heard())
            third = self.nodes[2]
            third.stop()
            third.start({"PUBLISH_ADDRESS": f"{LAN}.77"})
            self.addCleanup(third.stop)
            wait_for(lambda: heard() == allowed, 30, "the filter knows PUBLISH_ADDRESS", heard)

    def test_a_guest_that_will_ask_dhcp_gets_a_warning(self) -> None:
        self.network()
        self.network(name="open", range=f"{LAN}.20-{LAN}.30", any_address=True)
        cd = {"disk": [{"size": 1}, {"size": 1, "type": "cdrom"}]}
        bare = {"configdrive": "none"}
        for name, network, fields, is_warned in (("cd", "lan", cd, True), ("bare", "lan", bare, True),
                                                 ("cloud", "lan", {}, False), ("free", "open", cd, False)):
            answer = self.client.request("POST", "/instances", {**instance(name, network_uuid=network), **fields})
            nic, = answer.json["interfaces"]
            remedies = f"--any-address, or reserve {nic['ipv4']} for {nic['macaddr']}"
            self.assertEqual(is_warned, remedies in answer.warning, name)
            self.client.wait(name, "created")
            self.assertEqual(is_warned, remedies in str(self.client.events(name)), name)
        self.assertIn("--any-address", self.client.request("POST", "/instances/free/interfaces",
                                                           {"network": {"network_uuid": "lan"}}).warning)

    def test_a_job_on_a_lan_still_detects_duplicate_addresses(self) -> None:
        self.network()
        self.client.call("POST", "/instances", {**instance("job"), "lease": True})
        job = self.client.wait("job", "created")
        node, = (node for node in self.nodes if node.name == job["node"])
        self.assertNotIn("accept_dad", (node.folder(job["uuid"]) / "domain.xml").read_text())

    def test_sf_warns_of_a_cd_that_only_the_node_recognises(self) -> None:
        self.network()
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(["genisoimage", "-quiet", "-o", f"{folder}/installer.iso", __file__], check=True)
        self.warns("--any-address, or reserve", "instance", "create", "box", "-d", "1", "-d", f"{folder}/installer.iso",
                   "-n", "lan", "--memory", "128", HOME=folder)

    def test_an_address_of_another_host_and_a_wrong_netblock_are_reported(self) -> None:
        self.give_role_to(self.node)
        for number in (201, 219):
            self.on("infra", f"ip address add {LAN}.{number}/32 dev lan")
            self.addCleanup(self.on, "infra", f"ip address del {LAN}.{number}/32 dev lan")
        made = self.admin.request("POST", "/networks", {**REQUEST, "namespace": "team"})
        self.assertNotIn("may be wrong", made.warning)
        warning = f"warning: another host on the LAN (02:00:91:00:00:01) already uses {LAN}."
        wait_for(lambda: f"{warning}219" in str(self.client.events("lan", "networks")), 20, "the network is warned")
        for name in ("alone", "twin"):
            self.client.call("POST", "/instances", {**instance(name), "placed_on": self.node.name})
        wait_for(lambda: f"{warning}201" in str(self.client.events("twin")), 20, "the instance is warned")
        self.assertNotIn("warning", str(self.client.events("alone")))
        typo = {"name": "typo", "netblock": "192.168.19.0/24", "bridge": "br0", "range": "192.168.19.8-192.168.19.9"}
        self.assertIn(f"192.168.19.0/24 may be wrong: the address of node lan-1 on br0 is {address_of('h1')}",
                      self.admin.request("POST", "/networks", typo).warning)

    @contextlib.contextmanager
    def vlan(self) -> Iterator[None]:
        """Gives h1 the bridge br20 without an address. The namespace `guest` is a host behind it."""
        self.on("h1", """ip link add br20 up address 02:00:91:00:00:20 type bridge; ip netns add guest
            ip link add port20 up master br20 type veth peer eth0 netns guest
            ip -n guest address add 192.168.20.9/24 dev eth0; ip -n guest link set eth0 up""")
        try:
            yield
        finally:
            self.on("h1", "ip link del br20; ip link del port20; ip netns del guest")

    def test_a_network_node_without_bridge_and_route_is_named(self) -> None:
        self.give_role_to(self.nodes[2])
        self.enterContext(self.vlan())
        self.addCleanup(self.clean)
        self.on("h3", "ip route add unreachable 192.168.20.0/24")
        self.addCleanup(self.on, "h3", "ip route del unreachable 192.168.20.0/24")
        self.network(bridge="br20", netblock="192.168.20.0/24", range="192.168.20.100-192.168.20.110")
        wait_for(lambda: self.client.request("POST", "/instances", instance()).status == 200, 20, "it can be used")
        cause = "the network node has neither the LAN's bridge nor a route to it"
        self.assertIn(cause, self.fails(255, "ssh", "box", "true"))
        self.client.call("POST", "/groups", {"name": "web", "keep": 1, "ready": "tcp/80",
                                             "instance": {**MACHINE, "network": [{"network_uuid": "lan"}]}})
        self.addCleanup(self.client.call, "DELETE", "/groups/web")
        wait_for(lambda: cause in (self.client.call("GET", "/groups/web")["problem"] or ""), 30, "the group names it",
                 lambda: self.client.call("GET", "/groups/web"))

    def test_a_firewall_that_sees_bridged_packets_is_a_problem(self) -> None:
        if not pathlib.Path("/proc/sys/net/bridge").exists():
            self.skipTest("the kernel has no br_netfilter")
        setting = "sysctl -qw net.bridge.bridge-nf-call-iptables"
        self.network()
        self.free_tap()
        self.addCleanup(self.on, "h1", f"{setting}=0; iptables -P FORWARD ACCEPT")
        self.on("h1", f"{setting}=1; iptables -P FORWARD DROP")  # Docker does both.
        self.node.wait_problem("bridge-nf-call-iptables is 1, so ip filter FORWARD drops their packets on br0")
        bridged = "FORWARD -m physdev --physdev-is-bridged -j ACCEPT"
        self.on("h1", f"iptables -I {bridged}")
        wait_for(lambda: "LAN" not in self.node.status()[1], 30, "the rule ends the problem")
        self.on("h1", f"iptables -D {bridged}")
        self.node.wait_problem("drops their packets on br0")
        remedies.type_on(self.node, remedies.wait_remedy(self.node, "LanFiltered"),
                         "sudo sysctl net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0")
        remedies.wait_end(self.node, "LanFiltered")

    def test_a_bridge_follows_the_mtu_of_its_port_and_its_loss_is_a_problem(self) -> None:
        self.give_role_to(self.node)
        self.on("h1", "ip link add br1 up type bridge; ip link add port1 up master br1 type veth peer end1")
        self.addCleanup(self.on, "h1", "ip link del br1; ip link del port1")
        leg = f"sf-leg-{self.network(bridge='br1')['vxid']:06x}"
        wait_for(lambda: self.client.request("POST", "/instances", instance()).status == 200, 20, "it can be used")
        tap = tap_of(self.client.wait("box", "created")["interfaces"][0])
        for mtu in (1400, 9000):
            self.on("h1", f"ip link set port1 mtu {mtu}")
            wait_for(lambda mtu=mtu: {link["ifname"] for link in json.loads(self.on("h1", "ip -j link"))
                                      if link["mtu"] == mtu} >= {"br1", tap, leg}, 30, f"all have the MTU {mtu}")
        self.on("h1", "ip link set br1 down")
        self.node.wait_problem("cut off from a LAN.*br1, because it is down")
        self.on("h1", "ip link set br1 up")
        wait_for(lambda: "LAN" not in self.node.status()[1], 30, "the problem ends")

    @slow
    def test_ports_return_to_a_new_bridge_also_without_the_database(self) -> None:
        self.give_role_to(self.node)
        leg = f"sf-leg-{self.network()['vxid']:06x}"
        tap = tap_of(self.free_tap())

        def recreate(*ports: str) -> None:
            self.on("h1", "ip link del br0")
            self.configure("h1")
            wait_for(lambda: self.ports("h1") >= set(ports), 30, f"{ports} return", self.node.tail)
            self.assert_bridge_is_unchanged()

        recreate(tap, leg)
        self.bed.hosts("cut", "h1", "infra", "--port", "3306")
        try:
            wait_for(lambda: self.client.bare("GET", "/readyz").status == 503, 60, "the database is down")
            recreate(tap)
        finally:
            self.bed.hosts("heal")
            wait_for(lambda: self.client.bare("GET", "/readyz").status == 200, 60, "the database is back")

    @slow
    def test_a_bridge_without_ports_needs_a_fixed_address_and_may_come_after_its_guest(self) -> None:
        self.on("h1", "ip link add br2 up type bridge")
        self.addCleanup(self.on, "h1", "ip link del br2")
        self.network(bridge="br2")
        wait_for(lambda: "neither a port nor a fixed MAC" in self.client.refused(507, "POST", "/instances", instance()),
                 20, "the node reports the bridge")
        self.on("h1", f"ip link set br2 address {MAC}")
        wait_for(lambda: self.client.request("POST", "/instances", instance()).status == 200, 20, "it can be used")
        tap = tap_of(self.client.wait("box", "created")["interfaces"][0])
        self.client.call("POST", "/instances/box/poweroff")
        self.on("h1", f"ip link del br2; ip link del {tap}")
        self.client.call("POST", "/instances/box/poweron")
        self.on("h1", f"ip link add br2 up address {MAC} type bridge")
        wait_for(lambda: tap in self.on("h1", "ip link show master br2"), 20, "the tap joins it", self.node.tail)

    def test_only_an_administrator_changes_it_or_chooses_a_mac(self) -> None:
        self.client.refused(403, "POST", "/networks", REQUEST)
        self.client.call("POST", "/networks", {"name": "mesh", "netblock": "10.0.0.0/24"})
        self.client.refused(403, "PUT", "/networks/mesh", {**REQUEST, "name": "mesh", "replace": True})
        self.network()
        self.client.refused(403, "DELETE", "/networks/lan")
        for change in ({"range": f"{LAN}.20-{LAN}.30"}, {"any_address": True},
                       {"netblock": "192.168.0.0/16", "router": ROUTER, "dns_server": ROUTER}):
            self.client.refused(403, "PUT", "/networks/lan", {**REQUEST, **change, "replace": True})
        self.client.call("DELETE", "/networks", {"confirm": True})
        self.assertEqual(["lan"], [one["name"] for one in self.client.call("GET", "/networks")])

        chosen, other = instance(macaddress=MAC), instance(macaddress="02:00:91:00:00:01")
        self.client.refused(403, "POST", "/instances", chosen)
        self.client.refused(403, "POST", "/groups",
                            {"name": "web", "keep": 1, "instance": {**MACHINE, "network": chosen["network"]}})
        self.admin.call("POST", "/instances", {**chosen, "namespace": "team"})
        self.client.wait("box", "created")
        self.assertEqual("unchanged", self.client.call("PUT", "/instances/box", chosen)["verdict"])
        self.client.refused(403, "PUT", "/instances/box", {**other, "replace": True})
        self.client.refused(403, "POST", "/instances/box/interfaces", {"network": other["network"][0]})
        snapshot = self.client.take_named_snapshot("box", "good")["artifact_uuid"]
        self.client.refused(403, "POST", f"/named-snapshots/{snapshot}/clone",
                            {"name": "copy", "network": other["network"]})
        self.network(namespace="system", range=f"{LAN}.20-{LAN}.30")
        self.assertIn("in use on a LAN", self.admin.refused(409, "POST", "/instances", chosen))

    def test_what_cannot_hold_is_refused(self) -> None:
        self.network(range=f"{LAN}.200-{LAN}.201")
        for first, last, why in ((190, 200, "of network lan"), (220, 224, "floating"), (13, 20, "of a node"),
                                 (1, 5, "the router of network lan")):
            self.assertIn(why, self.admin.refused(409, "POST", "/networks", {
                **REQUEST, "range": f"{LAN}.{first}-{LAN}.{last}", "router": f"{LAN}.254"}))
        others = {**REQUEST, "namespace": "strangers", "range": f"{LAN}.20-{LAN}.30"}
        self.assertIn("in the range of network lan",
                      self.admin.refused(409, "POST", "/networks", {**others, "dns_server": f"{LAN}.200"}))
        self.assertIn("loopback", self.admin.refused(400, "POST", "/networks", {**others, "dns_server": "127.0.0.53"}))
        self.admin.call("PUT", "/networks/team%2Flan",
                        {**REQUEST, "range": f"{LAN}.200-{LAN}.201", "dns_server": f"{LAN}.25"})
        self.assertIn("the name server of network lan", self.admin.refused(409, "POST", "/networks", others))
        self.admin.call("PUT", "/networks/team%2Flan", {**REQUEST, "range": f"{LAN}.200-{LAN}.201"})
        reach = {"reach": ["example.com"]}
        self.assertIn("LAN", self.admin.refused(409, "PUT", "/networks/team%2Flan/reach", reach))
        self.assertIn("LAN", self.admin.refused(409, "PUT", "/auth/namespaces/team/reach", reach))
        self.admin.call("PUT", "/auth/namespaces/team/reach", {"reach": ["internet", "10.0.5.7"]})
        self.admin.call("PUT", "/auth/namespaces/strangers/reach", reach)
        self.assertIn("reach", self.admin.refused(409, "POST", "/networks", others))
        self.assertIn("LAN", self.admin.refused(400, "POST", "/networks/team%2Flan/route"))
        for status, request, why in ((400, instance(address=f"{LAN}.199"), "outside"),
                                     (400, instance(address=f"{LAN}.201"), "outside"),
                                     (400, instance(float=True), "LAN"),
                                     (400, {**instance(), "ports": [{"port": 80}]}, "NAT"),
                                     (507, {**instance(), "placed_on": "lan-3"}, "lan-3 has no bridge br0")):
            self.assertIn(why, self.client.refused(status, "POST", "/instances", request))
        self.client.wait(self.client.create("far", placed_on="lan-3")["uuid"], "created")
        self.assertIn("has no bridge br0", self.client.refused(409, "POST", "/instances/far/interfaces",
                                                               {"network": {"network_uuid": "lan"}}))
        self.client.call("POST", "/instances", instance())
        self.assertIn("no free address", self.client.refused(507, "POST", "/instances", instance("second")))
        self.assertIn(f"an instance has the address {LAN}.200",
                      self.admin.refused(409, "PUT", "/networks/team%2Flan",
                                         {**REQUEST, "range": f"{LAN}.190-{LAN}.200"}))
        self.admin.call("PUT", "/networks/team%2Flan", {**REQUEST, "dns_server": f"{LAN}.201"})
        self.assertEqual(f"{LAN}.202", self.client.call("POST", "/instances", instance("two"))["interfaces"][0]["ipv4"])

    @slow
    def test_no_guest_gets_the_publish_address(self) -> None:
        self.network()
        third = self.nodes[2]
        third.stop()
        third.start({"PUBLISH_ADDRESS": f"{LAN}.200"})
        self.addCleanup(third.stop)
        self.wait_well()
        self.assertIn("PUBLISH_ADDRESS", self.admin.refused(409, "PUT", "/networks/team%2Flan",
                                                            {**REQUEST, "range": f"{LAN}.190-{LAN}.219"}))
        self.assertIn("PUBLISH_ADDRESS", self.client.refused(409, "POST", "/instances", instance(address=f"{LAN}.200")))
        self.assertEqual(f"{LAN}.201", self.client.call("POST", "/instances", instance())["interfaces"][0]["ipv4"])

    def test_sf_and_lab_files_keep_the_bridge(self) -> None:
        create = ("network", "create", "lan", f"{LAN}.0/24", "--bridge", "br0", "--range", REQUEST["range"],
                  "--router", f"{LAN}.254", "--namespace", "team")
        self.assertIn("LAN's router", self.fails(REFUSED, *create, "--nat", client=self.admin))
        self.assertIn("--bridge is empty", self.fails(2, "network", "create", "lan", "--bridge", "", client=self.admin))
        self.warns("lan-3 cannot run instances on this network: it has no bridge br0", *create, client=self.admin)
        made = self.client.call("GET", "/networks/lan")
        expected = {**REQUEST, "router": f"{LAN}.254", "dns_server": ROUTER, "provide_dhcp": False,
                    "provide_nat": False, "floating_gateway": None}
        self.assertEqual(expected, {key: made[key] for key in expected})
        self.assertRegex(self.sf("network", "addresses", "lan"), rf"(?s){LAN}.254\s+gateway.*{LAN}.219\s+network")

        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "lab.yaml"
        file.write_text(self.run_sf("export").stdout)
        self.sf("apply", "--adopt", str(file))
        self.assertEqual(made["uuid"], self.client.call("GET", "/networks/lan")["uuid"])
        without_bridge = {key: made[key] for key in ("name", "netblock", "provide_dhcp", "provide_nat")}
        self.assertIn("bridge br0",
                      self.admin.refused(409, "PUT", "/networks/team%2Flan", {**without_bridge, "replace": True}))
