# SPDX-License-Identifier: Apache-2.0
"""Gives three hosts a LAN of their own. The host `infra` is its router, with DHCP, DNS and IPv6."""

import json
from typing import Any

from support import stand_ins
from support.cluster import Node, cluster, wait_for
from support.three_nodes import ThreeNodes

LAN, LAN6 = "192.168.91", "2001:db8:91:"
ROUTER = f"{LAN}.1"
REQUEST = {"name": "lan", "netblock": f"{LAN}.0/24", "bridge": "br0", "range": f"{LAN}.200-{LAN}.219"}
MTU = 4000
# The LAN's DHCP server has a reservation for this interface.
RESERVED = {"macaddress": "02:00:91:00:00:77", "address": f"{LAN}.215"}


def address_of(host: str) -> str:
    return f"{LAN}.1{host[1:]}"


def tap_of(interface: dict) -> str:
    return f"sf-{interface['uuid'].replace('-', '')[:12]}"


class LanNodes(ThreeNodes):
    """The link br0 is NODE_MESH_NIC. It is a bridge on the hosts in `bridged`, and a plain NIC on the others."""

    bridged = ("h1", "h2")

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cluster().bed
        cls.addClassCleanup(cls.bed.run, "infra", "ip", "link", "del", "lan")
        cls.on("infra", f"""ip link add lan up address 02:00:91:00:00:01 type bridge
                            sysctl -qw net.ipv4.conf.lan.forwarding=0
                            ip address add {ROUTER}/24 dev lan; ip address add {LAN6}:1/64 dev lan nodad""")
        for host in ("h1", "h2", "h3"):
            cls.addClassCleanup(cls.on, host, "ip link del br0; ip link del lan0 || true")
            cls.plug_in(host)
        cls.enterClassContext(stand_ins.running(
            cls.bed, "infra", *"dnsmasq -k -C /dev/null -u root --pid-file= --no-resolv --no-hosts".split(),
            "--bind-dynamic", "--interface=lan", "--except-interface=lo", "--leasefile-ro", "--local=/example/",
            f"--dhcp-range={LAN}.100,{LAN}.150", f"--dhcp-range={LAN6}:,ra-only",
            f"--dhcp-host={RESERVED['macaddress']},{RESERVED['address']}",
            f"--host-record=router.example,{ROUTER}"))
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        node = super().make(host, name)
        node.options.update(NODE_MESH_NIC="br0", NODE_IP=address_of(host), API_ADDRESS="0.0.0.0")
        return node

    @classmethod
    def on(cls, host: str, script: str) -> str:
        return cls.bed.run(host, "sh", "-ec", script)

    @classmethod
    def plug_in(cls, host: str) -> None:
        """The NIC's MAC address is so high that a bridge would prefer that of an ordinary tap."""
        cls.bed.checked(["nsenter", f"--net={cls.bed.proc('infra')}/ns/net", "sh", "-ec", f"""
            ip link del lan-{host} || true
            ip link add lan-{host} up mtu {MTU} master lan type veth \
                peer lan0 mtu {MTU} address fe:ff:ff:00:00:0{host[1:]} netns {cls.bed.proc(host).name}"""])
        cls.configure(host)

    @classmethod
    def configure(cls, host: str) -> None:
        bridge = "ip link add br0 type bridge; ip link set lan0 up master br0"
        cls.on(host, f"""{bridge if host in cls.bridged else 'ip link set lan0 name br0'}
                         sysctl -qw net.ipv6.conf.br0.disable_ipv6=1
                         ip address add {address_of(host)}/24 dev br0; ip link set br0 up""")

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.addCleanup(self.clean)

    def clean(self) -> None:
        for name in ("team", "strangers", "system"):
            everything = {"confirm": True, "namespace": name}
            for uuid in self.admin.call("DELETE", "/instances", everything):
                self.admin.wait(uuid, "deleted")
            self.admin.call("DELETE", "/networks", everything)

    def network(self, **fields: Any) -> dict:
        return self.admin.call("POST", "/networks", {**REQUEST, "namespace": "team", **fields})

    def free_tap(self) -> dict:
        """Returns the interface of an instance on h1 that is off, so that another program can open its tap."""
        made = self.client.create("off", placed_on=self.node.name, network=[{"network_uuid": "lan"}])
        interface, = self.client.wait(made["uuid"], "created")["interfaces"]
        self.client.call("POST", "/instances/off/poweroff")
        return interface

    def ports(self, host: str) -> set[str]:
        return {link["ifname"] for link in json.loads(self.on(host, "ip -j link show master br0"))}

    def give_role_to(self, node: Node) -> None:
        if self.holder(node)[0] == node.name:
            return
        others = [other for other in self.nodes if other is not node]
        for other in others:
            other.stop()
        wait_for(lambda: self.holder(node)[0] == node.name, 60, f"{node.name} serves the networks", node.tail)
        for other in others:
            other.start()
        self.wait_well()
