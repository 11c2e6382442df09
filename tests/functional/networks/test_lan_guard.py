# SPDX-License-Identifier: Apache-2.0
"""A tenant's guest on a LAN reaches only the API and the published ports of the nodes. A network namespace with the
guest's MAC address sends the packets."""

import contextlib
from collections.abc import Iterator

from support import stand_ins
from support.cluster import ci, gate, wait_for
from support.lan import LAN, LAN6, ROUTER, LanNodes, address_of

pytestmark = gate
SERVICE, PUBLIC = 2222, 21180
BEYOND = "198.18.91.1"
# This program answers on TCP and UDP, with both families.
SERVER = """
import socket, sys, threading
datagrams = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
datagrams.bind(("", int(sys.argv[1])))
def echo():
    while True:
        datagrams.sendto(*datagrams.recvfrom(100))
threading.Thread(target=echo, daemon=True).start()
listener = socket.create_server(("", int(sys.argv[1])), family=socket.AF_INET6, dualstack_ipv6=True)
while True:
    listener.accept()[0].close()
"""
# This program calls each PROTOCOL,ADDRESS,PORT at the same time, and prints those that answer.
CLIENT = """
import concurrent.futures, socket, sys
def answers(target):
    protocol, address, port = target.split(",")
    family, kind, _, _, where = socket.getaddrinfo(
        address, port, type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)[0]
    with socket.socket(family, kind) as link:
        link.settimeout(2)
        try:
            link.connect(where)
            return protocol == "tcp" or (link.send(b"x") and link.recv(1))
        except OSError:
            return False
with concurrent.futures.ThreadPoolExecutor(len(sys.argv)) as threads:
    print(*(target for target, answer in zip(sys.argv[1:], threads.map(answers, sys.argv[1:])) if answer))
"""
GUEST = ("h1", "ip", "netns", "exec", "guest")


class LanGuard(LanNodes):
    prefix, port = "languard", 19840
    options = {"FLOATING_NETWORK": "192.168.92.0/24", "NODE_EGRESS_NIC": "br0"}

    @classmethod
    def configure(cls, host: str) -> None:
        super().configure(host)
        cls.on(host, f"""sysctl -qw net.ipv6.conf.br0.disable_ipv6=0 net.ipv6.conf.br0.accept_ra=0
            ip address add {LAN6}:1{host[1:]}/64 dev br0 nodad; ip address add fe80::1{host[1:]}/64 dev br0 nodad""")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for host in ("infra", *cls.hosts):
            cls.enterClassContext(stand_ins.running(cls.bed, host, "python3", "-c", SERVER, str(SERVICE)))

    @contextlib.contextmanager
    def guest(self, namespace: str = "team", address: str = "", **fields: object) -> Iterator[str]:
        """Yields its address. It has no filter of a NIC, so only the guard of the nodes can stop it."""
        network = self.network(namespace=namespace, **fields)
        made = self.admin.create("off", placed_on=self.node.name, namespace=namespace,
                                 network=[{"network_uuid": network["uuid"]}])
        nic, = self.admin.wait(made["uuid"], "created")["interfaces"]
        self.admin.call("POST", f"/instances/{made['uuid']}/poweroff")
        self.on("h1", f"""ip netns add guest
            ip link add sf-guest up master br0 type veth peer eth0 address {nic['macaddr']} netns guest
            ip -n guest address add {address or nic['ipv4']}/24 dev eth0; ip -n guest link set eth0 up
            ip -n guest address add {LAN6}:99/64 dev eth0 nodad; ip -n guest address add fe80::99/64 dev eth0 nodad""")
        try:
            yield address or nic["ipv4"]
        finally:
            self.on("h1", "ip link del sf-guest; ip netns del guest")

    def tune(self, host: str, name: str, value: int) -> None:
        before = self.on(host, f"sysctl -n {name}").strip()
        self.addCleanup(self.on, host, f"sysctl -qw {name}={before}")
        self.on(host, f"sysctl -qw {name}={value}")

    def assert_reaches(self, wanted: set[str], closed: set[str], place: tuple[str, ...] = GUEST) -> None:
        def answering() -> set[str]:
            return set(self.bed.run(*place, "python3", "-Sc", CLIENT, *wanted, *closed).split())
        wait_for(lambda: answering() == wanted, 30, f"only {wanted} answer", answering)

    def services(self) -> set[str]:
        return {f"{protocol},{address},{SERVICE}" for protocol in ("tcp", "udp") for host in self.hosts
                for address in (address_of(host), f"{LAN6}:1{host[1:]}", f"fe80::1{host[1:]}%eth0")}

    def apis(self) -> set[str]:
        return {f"tcp,{address_of(host)},{self.port}" for host in self.hosts}

    @ci
    def test_a_tenant_reaches_the_lan_and_the_api_and_the_nodes_reach_it(self) -> None:
        with self.guest() as address, stand_ins.running(self.bed, *GUEST, "python3", "-c", SERVER, str(SERVICE)):
            allowed = {*self.apis(), f"tcp,{ROUTER},{SERVICE}", f"tcp,{LAN6}:1,{SERVICE}"}
            self.assert_reaches(allowed, self.services())
            self.assert_reaches({f"udp,{address},{SERVICE}", f"tcp,{LAN6}:99,{SERVICE}"}, set(), ("h2",))
            self.assert_reaches({one for one in self.services() if "%" not in one}, set(), ("infra",))
            table = f"shakenfist_host_{self.cluster_id[:8]}_lans"
            self.on("h2", f"nft delete table inet {table}")
            self.assert_reaches(allowed, self.services())
        self.clean()
        wait_for(lambda: not any(table in self.on(host, "nft list tables") for host in self.hosts), 30,
                 "no rule is left")

    def test_no_node_routes_for_a_tenant_and_the_operators_own_guests_are_free(self) -> None:
        self.on("infra", f"ip address add {BEYOND}/32 dev lo")
        self.addCleanup(self.on, "infra", f"ip address del {BEYOND}/32 dev lo")
        self.on("h2", f"ip route add {BEYOND} via {self.bed.settings['BED_INFRA']}")
        self.addCleanup(self.on, "h2", f"ip route del {BEYOND}")
        self.tune("h2", "net.ipv4.conf.br0.forwarding", 1)
        self.on("h2", "iptables -I FORWARD -i br0 -j ACCEPT")
        self.addCleanup(self.on, "h2", "iptables -D FORWARD -i br0 -j ACCEPT")
        beyond = {f"tcp,{BEYOND},{SERVICE}"}
        for namespace, wanted, closed in (("system", beyond | self.services(), set()), ("team", self.apis(), beyond)):
            with self.guest(namespace):
                self.on("h1", f"ip -n guest route add {BEYOND} via {address_of('h2')}")
                self.assert_reaches(wanted, closed)
            self.clean()

    def test_the_way_through_the_router_is_closed_too(self) -> None:
        self.tune("infra", "net.ipv4.conf.lan.forwarding", 1)
        self.tune("infra", "net.ipv6.conf.all.forwarding", 1)
        node, node6 = address_of("h2"), f"{LAN6}:12"
        for fields, protocols in (({}, ("tcp", "udp")), ({"any_address": True, "address": f"{LAN}.120"}, ("tcp",))):
            with self.guest(**fields):
                self.on("h1", f"""ip netns exec guest sysctl -qw net.ipv4.conf.all.accept_redirects=0 \
                    net.ipv4.conf.eth0.accept_redirects=0 net.ipv6.conf.eth0.accept_redirects=0
                    ip -n guest route add {node} via {ROUTER}; ip -n guest route add {node6} via {LAN6}:1""")
                self.assert_reaches({f"tcp,{node},{self.port}"},
                                    {f"tcp,{node6},{SERVICE}", *(f"{one},{node},{SERVICE}" for one in protocols)})
            self.clean()

    def test_each_node_answers_a_public_port(self) -> None:
        self.bed.sql(self.database, f"REPLACE INTO cluster VALUES ('public_ports', '{PUBLIC}-{PUBLIC + 1}')")
        self.admin.call("PUT", "/auth/namespaces/strangers/public-ports", {"ports": str(PUBLIC)})
        strangers = self.node.client("strangers", "secret")
        front = strangers.call("POST", "/networks", {"name": "front", "netblock": "10.0.0.0/24"})
        with (stand_ins.guest(self.node, strangers, "web", front), self.guest(),
              stand_ins.running(self.bed, "h1", "ip", "netns", "exec", "web", "python3", "-c", SERVER, "80")):
            strangers.call("POST", "/instances/web/ports", {"port": PUBLIC, "to": 80, "public": True})
            self.assert_reaches({f"tcp,{address_of(host)},{PUBLIC}" for host in self.hosts}, self.services())
