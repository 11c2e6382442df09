# SPDX-License-Identifier: Apache-2.0
"""Tests what becomes of TCP connections when the network node restarts, and when the gateways move. The host `infra` is
the outside. tests/package/restarts does the same with systemd and real guests."""

import contextlib
import itertools
import select
import subprocess

from support import dual_stack, stand_ins
from support.client import DEADLINE
from support.cluster import Node, cluster, gate, slow, wait_for
from support.service import Service
from support.three_nodes import ThreeNodes

pytestmark = gate
FLOATING_NETWORK = "192.168.89.0/24"
PORTS = itertools.count(21900)
# This program sends its input to the first client that greets it.
SENDER = """
import contextlib, socket, sys
listener = socket.create_server(("", int(sys.argv[1])), family=socket.AF_INET6, dualstack_ipv6=True)
while not (link := listener.accept()[0]).recv(1):
    pass
with contextlib.suppress(ConnectionError):
    for line in sys.stdin.buffer:
        link.sendall(line)
"""
# This program connects, and then only receives.
RECEIVER = """
import contextlib, socket, sys, time
for attempt in range(600):
    with contextlib.suppress(OSError):
        link = socket.create_connection((sys.argv[1], int(sys.argv[2])), 2)
        break
    time.sleep(0.2)
link.settimeout(None)
link.send(b"!")
try:
    for line in link.makefile():
        print(line, end="", flush=True)
except ConnectionResetError:
    print("reset")
"""
Connection = tuple[subprocess.Popen, subprocess.Popen]


class Connections(ThreeNodes):
    prefix, port = "flows", 19890
    kind = Service
    multihomed = True
    guest = ("h3", "ip", "netns", "exec", "flows")

    @classmethod
    def setUpClass(cls) -> None:
        cls.infra = cluster().bed.settings["BED_INFRA"]
        cls.publish_address = f"{cls.infra.rpartition('.')[0]}.189"
        cls.options = {"FLOATING_NETWORK": FLOATING_NETWORK, "PUBLISH_ADDRESS": cls.publish_address}
        super().setUpClass()
        cls.client = cls.nodes[2].client()
        network = cls.client.call("POST", "/networks", {"name": "front", "netblock": "10.0.0.0/24"})
        cls.nic = cls.enterClassContext(stand_ins.guest(cls.nodes[2], cls.client, "flows", network))

    @classmethod
    def tearDownClass(cls) -> None:
        cls.doClassCleanups()
        super().tearDownClass()
        for node in cls.nodes:
            node.tool("clear-host").check_returncode()

    def network_node(self, but: Node | None = None) -> Service:
        def serving() -> list[Service]:
            found = [node for node in self.nodes if node.running() and node.figure("network_services_serving")]
            return found if len(found) == 1 and found[0] is not but and found[0].services()["networks"] else []

        return wait_for(serving, 60, "one node serves the network", self.nodes[2].tail)[0]

    def move(self) -> None:
        drained = self.network_node()
        self.client.call("POST", f"/nodes/{drained.name}/drain")
        self.network_node(but=drained)
        self.client.call("POST", f"/nodes/{drained.name}/undrain")

    def connect(self, server: tuple[str, ...], port: int, client: tuple[str, ...], *called: str) -> Connection:
        sender = stand_ins.running(self.bed, *server, "python3", "-c", SENDER, str(port),
                                   stdin=subprocess.PIPE, bufsize=0)
        receiver = stand_ins.running(self.bed, *client, "python3", "-c", RECEIVER, *called,
                                     stdout=subprocess.PIPE, bufsize=0)
        connection = self.enterContext(sender), self.enterContext(receiver)
        self.addCleanup(connection[0].stdin.close)
        self.addCleanup(connection[1].stdout.close)
        self.assertEqual("goes on", self.fate(connection))
        return connection

    def download(self) -> Connection:
        port = next(PORTS)
        return self.connect(("infra",), port, self.guest, self.infra, str(port))

    def visit(self) -> Connection:
        port, to = next(PORTS), next(PORTS)
        self.client.call("POST", "/instances/flows/ports", {"port": port, "to": to})
        return self.connect(self.guest, to, ("infra",), self.publish_address, str(port))

    def fate(self, connection: Connection) -> str:
        sender, receiver = connection
        sender.stdin.write(b"goes on\n")
        ready, _, _ = select.select([receiver.stdout], [], [], DEADLINE)
        return receiver.stdout.readline().decode().strip() if ready else "hangs"

    def is_kept(self) -> bool:
        return self.bed.sql(self.database, "SELECT kept_until > 0 FROM roles") == [["1"]]

    def test_connections_outlast_a_restart_and_none_hangs_after_a_drain(self) -> None:
        self.keep_role_from(self.nodes[2])
        holder = self.network_node()
        tenure, download, visit = self.holder(holder), self.download(), self.visit()
        self.assertEqual(0, holder.stop_for_restart())
        self.assertTrue(self.is_kept())
        self.assertEqual(["goes on"] * 2, [self.fate(download), self.fate(visit)])
        holder.start()
        wait_for(lambda: not self.is_kept(), 10, "the restart is over", holder.tail)
        wait_for(lambda: holder.figure("network_services_networks") == 1, 30, "it has made a pass", holder.tail)
        self.assertEqual(tenure, self.holder(holder))
        self.assertEqual(["goes on"] * 2, [self.fate(download), self.fate(visit)])

        self.move()
        self.assertEqual(["reset", "goes on"], [self.fate(download), self.fate(visit)])

    @slow
    def test_none_hangs_behind_the_nat_of_a_guest(self) -> None:
        self.bed.run("h3", "ip", "netns", "add", "container")
        self.addCleanup(self.bed.run, "h3", "ip", "netns", "del", "container")
        self.bed.run(*self.guest, "sh", "-ec", """
            ip link add inner up type veth peer name eth0 netns container
            ip address add 172.17.0.1/24 dev inner
            ip -n container address add 172.17.0.2/24 dev eth0
            ip -n container link set eth0 up
            ip -n container route add default via 172.17.0.1
            sysctl -qw net.ipv4.ip_forward=1
            nft 'table ip own { chain out { type nat hook postrouting priority srcnat; iif inner masquerade; }; }'""")
        self.addCleanup(self.bed.run, *self.guest, "nft", "delete table ip own")
        downloads = [self.connect(("infra",), port, ("h3", "ip", "netns", "exec", "container"), self.infra, str(port))
                     for port in itertools.islice(PORTS, 8)]
        self.move()
        for download in downloads:
            self.assertEqual("reset", self.fate(download))

    @slow
    def test_a_resumed_connection_ends_with_its_port(self) -> None:
        self.bed.sql(self.database, "REPLACE INTO cluster VALUES ('public_ports', '21900-21990')")
        kept, ending = self.visit(), {}
        for public, address in ((False, self.publish_address), (True, self.bed.address("h2"))):
            for count in (1, 3):
                ports = [next(PORTS) for _ in range(count)]
                first, port, last = ports[0], ports[count // 2], ports[-1]
                self.client.call("POST", "/instances/flows/ports", {"port": first, "last_port": last, "public": public})
                ending[f"{first}-{last}"] = self.connect(self.guest, port, ("infra",), address, str(port))
        self.move()
        for port, visit in ending.items():
            self.assertEqual("goes on", self.fate(visit))
            self.client.call("DELETE", f"/instances/flows/ports/{port}")

            def has_ended() -> bool:
                with contextlib.suppress(BrokenPipeError):
                    visit[0].stdin.write(b"more\n")
                return visit[0].poll() is not None

            wait_for(has_ended, 10, f"the guest's end of port {port} is reset")
        self.assertEqual("goes on", self.fate(kept))

    @slow
    def test_a_connection_ends_with_its_source_also_after_a_move(self) -> None:
        """The guests are in an isolated network, where they must still get the keepalives of a takeover."""
        self.bed.sql(self.database, "REPLACE INTO cluster VALUES ('public_ports', '21900-21990')")
        network = self.client.call("POST", "/networks", {"name": "cells", "netblock": "auto", "isolated": True})
        self.addCleanup(self.client.call, "DELETE", "/networks/cells")
        self.addCleanup(self.client.call, "DELETE", "/instances/cell")
        self.enterContext(stand_ins.guest(self.nodes[2], self.client, "cell", network))
        cell = ("h3", "ip", "netns", "exec", "cell")

        def admit(port: int, sources: str, **fields: bool) -> None:
            self.client.call("POST", "/instances/cell/ports", {"port": port, "from": sources, **fields})

        def visits() -> dict[int, Connection]:
            ports = {next(PORTS): address for address in (self.publish_address, self.bed.address("h2"))}
            for port, address in ports.items():
                admit(port, self.infra, public=address != self.publish_address)
            return {port: self.connect(cell, port, ("infra",), address, str(port)) for port, address in ports.items()}

        def end(connections: dict[int, Connection]) -> None:
            for port, connection in connections.items():
                admit(port, f"{self.infra},198.51.100.1")
                self.assertEqual("goes on", self.fate(connection))
                admit(port, "198.51.100.1")
            later = self.visit()  # It works only when the gateways have all earlier changes.
            for sender, _ in connections.values():
                sender.stdin.write(b"too late\n")
            self.assertEqual("goes on", self.fate(later))
            self.assertEqual([], select.select([receiver.stdout for _, receiver in connections.values()], [], [], 0)[0])

        port = next(PORTS)
        download, resumed = self.connect(("infra",), port, cell, self.infra, str(port)), visits()
        end(visits())
        self.move()
        self.assertEqual("reset", self.fate(download))
        end(resumed)

    @slow
    def test_a_public_port_answers_at_a_second_address(self) -> None:
        self.bed.sql(self.database, "REPLACE INTO cluster VALUES ('public_ports', '21900-21990')")
        for host in self.hosts:
            address, port = self.second_address(host), next(PORTS)
            self.bed.run("infra", "ip", "route", "add", address, "via", self.bed.address(host))
            self.addCleanup(self.bed.run, "infra", "ip", "route", "del", address)
            self.client.call("POST", "/instances/flows/ports", {"port": port, "to": port, "public": True})
            self.addCleanup(self.client.call, "DELETE", f"/instances/flows/ports/{port}")
            self.assertEqual("goes on", self.fate(self.connect(self.guest, port, ("infra",), address, str(port))))

    @slow
    def test_only_connections_through_the_gateway_are_noted(self) -> None:
        network, port = self.client.call("GET", "/networks/front"), next(PORTS)
        near = self.enterContext(stand_ins.guest(self.nodes[1], self.client, "near", network))["ipv4"]
        self.connect(("h2", "ip", "netns", "exec", "near"), port, self.guest, near, str(port))
        self.download()
        noted = self.bed.run("h3", "nft", f"list set bridge shakenfist_connections_{self.cluster_id[:8]} open")
        self.assertIn(f"{self.infra} . {port + 1}", noted)
        self.assertNotIn(f"{near} . {port}", noted)

    @slow
    def test_a_restart_that_fails_keeps_the_role_only_for_its_time(self) -> None:
        self.keep_role_from(self.nodes[2])
        holder = self.network_node()
        download = self.download()
        self.assertEqual(0, holder.stop_for_restart())
        until = float(self.bed.sql(self.database, "SELECT kept_until FROM roles")[0][0])
        self.network_node(but=holder)
        self.assertGreater(float(self.bed.sql(self.database, "SELECT changed_at FROM roles")[0][0]), until)
        self.assertFalse(holder.services()["serving"])
        self.assertEqual("reset", self.fate(download))

    @slow
    def test_a_client_with_a_route_to_a_floating_address_gets_a_reset(self) -> None:
        self.bed.run("infra", "ip", "route", "replace", FLOATING_NETWORK, "dev", "under")
        self.addCleanup(self.bed.run, "infra", "ip", "route", "del", FLOATING_NETWORK)
        interface, port = f"/interfaces/{self.nic['uuid']}", next(PORTS)
        self.client.call("POST", f"{interface}/float")
        self.addCleanup(self.client.call, "POST", f"{interface}/defloat")
        visit = self.connect(self.guest, port, ("infra",), self.client.call("GET", interface)["floating"], str(port))
        self.move()
        self.assertEqual("goes on", self.fate(visit))
        self.assertEqual(b"reset\n", visit[1].communicate(timeout=DEADLINE)[0])

    @slow
    def test_none_hangs_by_ipv6(self) -> None:
        self.enterContext(dual_stack.uplink(self.bed, self.hosts))
        network = self.client.call("POST", "/networks", {"name": "six", "netblock": "auto", "ipv6": True})
        self.enterContext(stand_ins.guest(self.nodes[2], self.client, "flows6", network))
        guest, port = ("h3", "ip", "netns", "exec", "flows6"), next(PORTS)
        connections = [self.connect(("infra",), port, guest, dual_stack.SERVER, str(port))]
        self.bed.sql(self.database, "REPLACE INTO cluster VALUES ('public_ports', '21900-21990')")
        for host in self.hosts:
            port, to = next(PORTS), next(PORTS)
            self.client.call("POST", "/instances/flows6/ports", {"port": port, "to": to, "public": True})
            connections.append(self.connect(guest, to, ("infra",), dual_stack.address_of(host), str(port)))
        self.move()
        self.assertEqual(["reset", *["goes on"] * 3], [self.fate(one) for one in connections])
