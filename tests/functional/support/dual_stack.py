# SPDX-License-Identifier: Apache-2.0
"""Gives the test hosts IPv6, with the host `infra` as their router and as the outside."""

import contextlib
import ipaddress
import subprocess
from collections.abc import Iterator
from typing import Any

from support import stand_ins
from support.client import DEADLINE
from support.cluster import SF, SYSTEM_KEY, Bed, Node, cluster, wait_for
from support.three_nodes import ThreeNodes

LAN, ROUTER = "2001:db8:1:", "fe80::254"
SERVER, OTHER_SERVER = "2001:db8:ff::1", "2001:db8:ff::2"
# This program advertises a router to one host. The machine of the tests is on the same link, and must not hear it.
ADVERTISE = f"""
import socket, struct, sys
link = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
link.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, 255)
link.bind(("{ROUTER}", 0, 0, socket.if_nametoindex("under")))
link.sendto(struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 9000, 0, 0), (sys.argv[1], 0))
"""
# This program answers in both families, on TCP and UDP, with the address of its caller and the size of its data.
ANSWER = """
import contextlib, socket, sys, threading
port = int(sys.argv[1])
def said(caller, data):
    return f"{caller[0].removeprefix('::ffff:')} {len(data)}".encode()
def datagrams():
    link = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    link.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    link.bind(("", port))
    while True:
        data, called, _, caller = link.recvmsg(65536, 99)
        link.sendmsg([said(caller, data)], called, 0, caller)
def answer(link, caller):
    with link, contextlib.suppress(OSError):
        link.sendall(said(caller, link.makefile("rb").read()))
threading.Thread(target=datagrams, daemon=True).start()
listener = socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
while True:
    threading.Thread(target=answer, args=listener.accept(), daemon=True).start()
"""
# This program prints as whom each address has seen it. UDP always comes from the same port.
CALL = """
import socket, sys
kind, port, size, *addresses = sys.argv[1:]
for address in addresses:
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET,
                       socket.SOCK_DGRAM if kind == "udp" else socket.SOCK_STREAM) as link:
        try:
            link.settimeout(2)
            link.bind(("", 21998 if kind == "udp" else 0))
            link.connect((address, int(port)))
            link.settimeout(2 if kind == "udp" else 60)
            link.sendall(b"x" * int(size))
            link.shutdown(socket.SHUT_WR)
            caller, _, got = link.recv(99).decode().partition(" ")
            print(caller if got == size else "damaged")
        except ConnectionRefusedError:
            print("refused")
        except OSError:
            print("silent")
"""
PORT = 21600
Place = tuple[str, ...]


def address_of(host: str) -> str:
    return f"{LAN}:{host[1:]}"


def advertise(bed: Bed, host: str) -> None:
    def has_route() -> bool:
        bed.run("infra", "python3", "-Sc", ADVERTISE, address_of(host))
        return "proto ra" in bed.run(host, "ip", "-6", "route", "show", "default")

    wait_for(has_route, 10, f"{host} takes the advertised route")


@contextlib.contextmanager
def uplink(bed: Bed, hosts: tuple[str, ...], rented: bool = False) -> Iterator[None]:
    """On a LAN, the hosts share a /64, and have an advertised route. Rented ones have one address each and a fixed
    route. The router drops and counts packets with any other source."""
    with contextlib.ExitStack() as undo:
        def change(host: str, do: str, back: str) -> None:
            undo.callback(bed.run, host, "sh", "-c", f"{back}; true")
            bed.run(host, "sh", "-ec", do)

        change("infra", "sysctl -qw net.ipv6.conf.all.forwarding=1", "sysctl -qw net.ipv6.conf.all.forwarding=0")
        for address in (f"{ROUTER}/64", f"{LAN}:254/64", SERVER, OTHER_SERVER):
            change("infra", f"ip address add {address} dev under nodad", f"ip address del {address} dev under")
        change("infra", "nft 'add table netdev line; add counter netdev line foreign'", "nft delete table netdev line")
        for host in hosts:
            bed.run("infra", "nft", f"""table netdev line {{ chain {host} {{
                type filter hook ingress device u-{host} priority 0
                ip6 saddr != {{ ::, fe80::/10, {address_of(host)}, {LAN}:{host[1:]}:0/112 }} counter name foreign drop
                }}; }}""")
            change(host, f"ip address add {address_of(host)}/{128 if rented else 64} dev eth0 nodad",
                   "ip -6 address flush dev eth0 scope global; ip -6 route del default")
            if rented:
                bed.run(host, "ip", "route", "add", "default", "via", ROUTER, "dev", "eth0")
            else:
                advertise(bed, host)
        yield


class DualStack(ThreeNodes):
    """The server at PORT of `infra` has the name six.example, and no IPv4 address by that name."""

    rented = False

    @classmethod
    def setUpClass(cls) -> None:
        bed = cluster().bed
        cls.infra = bed.settings["BED_INFRA"]
        cls.options = {"FLOATING_NETWORK": "192.168.96.0/24", "DNS_SERVER": cls.infra, **cls.options}
        cls.enterClassContext(uplink(bed, cls.hosts, cls.rented))
        cls.enterClassContext(stand_ins.running(bed, "infra", "python3", "-Sc", ANSWER, str(PORT)))
        cls.enterClassContext(stand_ins.running(
            bed, "infra", *"dnsmasq -k -C /dev/null -u root --pid-file= --no-resolv --no-hosts".split(),
            "--bind-interfaces", f"--listen-address={cls.infra}", "--local=/example/",
            f"--host-record=six.example,{SERVER}", f"--host-record=lan.six.example,{LAN}:254"))
        super().setUpClass()
        cls.addClassCleanup(cls.clear_hosts)
        cls.client = cls.nodes[0].client()
        cls.addresses = [address_of(host) for host in cls.hosts]

    @classmethod
    def clear_hosts(cls) -> None:
        for node in cls.nodes:
            node.tool("clear-host").check_returncode()
            left = cls.bed.run(node.host, "sh", "-c", "nft list tables ip6; ip -6 rule;"
                                                      "sysctl net.ipv6.conf.all.forwarding")
            assert cls.cluster_id[:8] not in left and "fwmark" not in left and "forwarding = 0" in left, left

    @classmethod
    def network(cls, name: str, **fields: Any) -> dict:
        return cls.client.call("POST", "/networks", {"name": name, "netblock": "10.0.0.0/24", "ipv6": True, **fields})

    @classmethod
    def inside(cls, guest: str) -> Place:
        return cls.hosts[0], "ip", "netns", "exec", guest

    @staticmethod
    def ipv6_of(network: dict, ipv4: str) -> str:
        return str(ipaddress.ip_network(network["netblock6"])[int(ipaddress.ip_address(ipv4))])

    def sf(self, *words: str) -> str:
        login = ["--apiurl", self.nodes[0].url, "--namespace", "system", "--key", SYSTEM_KEY]
        return subprocess.check_output([SF, *login, *words], text=True, timeout=DEADLINE)

    def network_node(self) -> Node:
        return wait_for(lambda: [node for node in self.nodes if node.figure("network_services_serving")], 60,
                        "a node serves the networks")[0]

    def call(self, place: Place, *addresses: str, kind: str = "tcp", port: int = PORT, size: int = 1) -> list[str]:
        return self.bed.run(*place, "python3", "-Sc", CALL, kind, str(port), str(size), *addresses).split()

    def wait_seen(self, expected: list[str], place: Place, *addresses: str, **how: Any) -> None:
        wait_for(lambda: self.call(place, *addresses, **how) == expected, 30, f"{addresses} answer {expected}",
                 lambda: f"{self.call(place, *addresses, **how)}\n{self.network_node().services()}")

    def wait_way_out(self, guest: str) -> None:
        self.wait_seen([address_of(self.network_node().host)], self.inside(guest), SERVER)
