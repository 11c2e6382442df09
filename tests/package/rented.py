# SPDX-License-Identifier: Apache-2.0
"""Imitates machines as a provider rents them. Each has one address, a /32, behind a router that drops foreign source
addresses, foreign MAC addresses and fragments. The router and an outside client are network namespaces of the test."""

import contextlib
import ctypes
import json
import subprocess

from machines import Machine

CLONE_NEWNET = 0x40000000
ROUTER, CLIENT = "10.98.0.1", "198.18.0.2"
SUBNETS = ("203.0.113", "198.51.100", "192.0.2")
FILTER = """add table netdev {name}; delete table netdev {name}
table netdev {name} {{
  counter foreign {{}}
  counter fragments {{}}
  chain line {{
    type filter hook ingress device {name} priority 0
    ether saddr != {mac} counter name foreign drop
    ip saddr != {address} counter name foreign drop
    arp saddr ip != {address} counter name foreign drop
    ip frag-off & 0x3fff != 0 counter name fragments drop
  }}
}}"""


def in_namespace(name, script, typed=None):
    return subprocess.run(["ip", "netns", "exec", name, "sh", "-ec", script], input=typed, text=True, check=True,
                          stdout=subprocess.PIPE, timeout=300).stdout


def enter_namespace(name):
    """Moves the calling thread to a network namespace. Its later threads and processes begin there."""
    with open(f"/run/netns/{name}", "rb") as space:
        if ctypes.CDLL(None).setns(space.fileno(), CLONE_NEWNET) != 0:
            raise OSError(f"cannot enter {name}")


@contextlib.contextmanager
def namespaces_restored(*kinds):
    """Returns the calling thread to its present namespaces of these kinds, such as "net"."""
    with contextlib.chdir("."), contextlib.ExitStack() as stack:
        spaces = [stack.enter_context(open(f"/proc/thread-self/ns/{kind}", "rb")) for kind in kinds]
        try:
            yield
        finally:
            if any(ctypes.CDLL(None).setns(space.fileno(), 0) for space in spaces):
                raise OSError(f"cannot return to the namespaces {kinds}")


class RentedMachine(Machine):
    def connect(self):
        in_namespace(self.lan, f"sysctl -qw net.ipv4.ip_forward=1; ip address add {ROUTER}/32 dev {self.name}")
        self.move_to(f"{SUBNETS[self.number % len(SUBNETS)]}.{self.number}")

    def move_to(self, address):
        self.address = address
        mac = json.loads(in_namespace(self.netns, "ip -j link show eth0"))[0]["address"]
        in_namespace(self.lan, f"ip route flush dev {self.name}; ip route add {address} dev {self.name}; nft -f -",
                     FILTER.format(name=self.name, mac=mac, address=address))
        self.lose_address()
        self.get_address()

    def get_address(self):
        in_namespace(self.netns, f"ip address add {self.address}/32 dev eth0; "
                                 f"ip route add default via {ROUTER} dev eth0 onlink")

    def set_mtu(self, mtu):
        in_namespace(self.lan, f"ip link set {self.name} mtu {mtu}")
        in_namespace(self.netns, f"ip link set eth0 mtu {mtu}")

    def add_private_network(self, mtu):
        """Gives the machine a second NIC, like one in a VLAN of the provider, and returns its address there."""
        address = f"10.98.0.{self.number}"
        in_namespace(self.lan, f"ip link add v{self.name} mtu {mtu} type veth peer eth1 mtu {mtu} netns {self.netns}; "
                               f"ip link set v{self.name} master lan up")
        in_namespace(self.netns, f"ip address add {address}/24 dev eth1; ip link set eth1 up")
        return address

    def set_line(self, is_up):
        """The kernel of a machine without power is still there, so its line must be cut as well."""
        in_namespace(self.lan, f"ip route {'replace' if is_up else 'del'} {self.address} dev {self.name}")

    def dropped(self, counter):
        listed = json.loads(in_namespace(self.lan, f"nft -j list counter netdev {self.name} {counter}"))
        return listed["nftables"][1]["counter"]["packets"]


@contextlib.contextmanager
def outside(lan):
    """Yields a function that runs a script on a client behind the router, and returns its output."""
    name = f"{lan}-client"
    subprocess.run(["ip", "netns", "add", name], check=True)
    try:
        in_namespace(lan, f"ip link add client type veth peer eth0 netns {name}; "
                          "ip address add 198.18.0.1/24 dev client; ip link set client up")
        in_namespace(name, f"ip address add {CLIENT}/24 dev eth0; ip link set eth0 up; "
                           "ip route add default via 198.18.0.1")
        yield lambda script, typed=None: in_namespace(name, script, typed)
    finally:
        subprocess.run(["ip", "netns", "delete", name], check=False)
