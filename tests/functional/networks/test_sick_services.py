# SPDX-License-Identifier: Apache-2.0
"""Guests keep DHCP, DNS and NAT while a part of the network node is sick."""

import contextlib
import resource
import socket
import time

from support import stand_ins
from support.client import DEADLINE
from support.cluster import ROOT, Node, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
GATEWAY, ADDRESS = "10.9.0.1", "10.9.0.10"
HEARTBEAT_SECONDS = 3
GREET_AND_KEEP = """
import socket
listener, kept = socket.create_server(("", 80)), []
for _ in range(1000):
    kept.append(listener.accept()[0])
    kept[-1].send(b"hello")
"""


class ServedGuest(ThreeNodes):
    """Each test has a network with one guest on the first node."""

    options = {"FLOATING_NETWORK": "192.168.123.0/24"}

    @classmethod
    def tearDownClass(cls) -> None:
        super().tearDownClass()
        for node in cls.nodes:
            node.tool("clear-host").check_returncode()

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.delete_all)
        self.client = self.nodes[0].client()
        self.network = self.add_network("first")
        self.guest = self.enterContext(contextlib.ExitStack())
        self.add_guest()

    def add_network(self, name: str) -> dict:
        return self.client.call("POST", "/networks", {"name": name, "netblock": "10.9.0.0/24", "provide_dns": True})

    def add_guest(self) -> None:
        self.guest.enter_context(stand_ins.guest(self.nodes[0], self.client, "patient", self.network, ADDRESS))
        self.wait_guest_is_served()

    def wait_guest_is_served(self) -> None:
        def ask() -> str:
            return self.bed.run("h1", "ip", "netns", "exec", "patient", "sh", "-c", f"""exec 2>&1
                busybox udhcpc -f -n -q -t 1 -T 1 -s /bin/true && busybox nslookup patient.sf.internal {GATEWAY} &&
                ping -c 1 -W 1 {self.bed.settings['BED_INFRA']} && echo SERVED; true""")

        wait_for(lambda: "SERVED" in ask(), 60, "the guest has DHCP, DNS and NAT", lambda: ask() + self.nodes[0].tail())

    def wait_new_network_is_served(self, node: Node) -> None:
        uuid = self.add_network("new")["uuid"]
        wait_for(lambda: uuid in node.services()["networks"], 30, "a new network is served", node.tail)

    def restart_with_dnsmasq_option(self, node: Node, line: str) -> None:
        (node.storage / "templates").mkdir(exist_ok=True)
        (node.storage / "templates/dnsmasq.conf").write_text(f"{(ROOT / 'templates/dnsmasq.conf').read_text()}{line}\n")
        node.stop()
        node.start({"TEMPLATE_PATH": f"{node.options['STORAGE_PATH']}/templates"})
        self.addCleanup(node.start)
        self.addCleanup(node.stop)

    def services_pid(self, node: Node) -> str:
        return self.bed.run(node.host, "docker", "inspect", "-f", "{{.State.Pid}}",
                            f"shakenfist-services-{self.cluster_id[:8]}").strip()


class OneNode(ServedGuest):
    prefix, port, hosts = "ailing", 19710, ("h1",)

    def dnsmasq_pid(self) -> str:
        return self.bed.run("h1", "pgrep", "-f", f"{self.network['uuid']}.conf").strip()

    def assert_dnsmasq_is_confined(self) -> None:
        process = self.bed.proc("h1") / "root/proc" / self.dnsmasq_pid()
        status = {name: words for name, *words in map(str.split, (process / "status").read_text().splitlines())}
        user = status["Uid:"][0]
        self.assertNotEqual("0", user)
        self.assertEqual([user] * 8, status["Uid:"] + status["Gid:"] + status["Groups:"])
        bind_admin_and_raw = "0000000000003400"
        self.assertEqual([bind_admin_and_raw, "1"], status["CapPrm:"] + status["NoNewPrivs:"])
        self.wait_new_network_is_served(self.nodes[0])
        files = [file.name for file in (process / "root/services").iterdir()]

        def accessible(test: str) -> set[str]:
            return set(self.bed.run(
                "h1", "env", "-C", f"/proc/{process.name}/root/services", "setpriv", "--reuid", user, "--regid", user,
                "--clear-groups", "sh", "-c", f'for file; do test {test} "$file" && echo "$file"; done; true',
                "sh", ".", *files).split())

        own = self.network["uuid"]
        self.assertEqual({f"{own}.leases"}, accessible("-w"))
        self.assertEqual({f"{own}.{kind}" for kind in ("conf", "hosts", "names", "local", "leases")},
                         accessible("-r") - {"door"})  # Only a writer can connect to a socket.

    def test_dnsmasq_is_confined(self) -> None:
        self.assert_dnsmasq_is_confined()

    @slow
    def test_dnsmasq_is_confined_with_an_old_template(self) -> None:
        self.restart_with_dnsmasq_option(self.nodes[0], "user=root\ngroup=root")
        self.wait_guest_is_served()
        self.assert_dnsmasq_is_confined()

    def test_the_services_do_not_need_the_disk(self) -> None:
        storage = self.nodes[0].options["STORAGE_PATH"]
        self.bed.run("h1", "mount", "--bind", "-o", "ro", storage, storage)
        self.addCleanup(self.bed.run, "h1", "umount", "--lazy", storage)
        expired = time.monotonic() + HEARTBEAT_SECONDS
        self.wait_new_network_is_served(self.nodes[0])
        wait_for(lambda: time.monotonic() > expired, HEARTBEAT_SECONDS, "each earlier heartbeat has expired")
        self.wait_guest_is_served()

    @slow
    def test_frozen_programs_are_restarted(self) -> None:
        for find in (self.dnsmasq_pid, lambda: self.services_pid(self.nodes[0])):
            frozen = find()
            self.bed.run("h1", "kill", "-STOP", frozen)
            process = self.bed.proc("h1") / "root/proc" / frozen
            wait_for(lambda: not process.exists(), 30, "it is killed", self.nodes[0].tail)
            self.wait_guest_is_served()

    @slow
    def test_changes_arrive_while_docker_is_frozen(self) -> None:
        self.bed.hosts("freeze", "h1", "dockerd")
        self.addCleanup(self.bed.hosts, "thaw", "h1", "dockerd")
        self.wait_new_network_is_served(self.nodes[0])

    @slow
    def test_a_lost_release_is_repeated(self) -> None:
        dnsmasq = self.dnsmasq_pid()
        nft = "h1", "nsenter", "-n", "-t", dnsmasq, "nft"
        self.bed.run(*nft, """table ip lossy { chain out {
            type filter hook output priority 0; udp dport 67 udp length > 300 counter drop; }; }""")
        self.guest.close()
        self.client.delete(self.client.show("patient")["uuid"])
        wait_for(lambda: "packets 0 " not in self.bed.run(*nft, "list table ip lossy"), 30, "a release is lost")
        self.bed.run(*nft, "delete table ip lossy")
        self.add_guest()
        self.assertEqual(dnsmasq, self.dnsmasq_pid())

    @slow
    def test_streams_leave_descriptors_to_the_networks_and_end_with_their_clients(self) -> None:
        pid = self.services_pid(self.nodes[0])
        process = self.bed.proc("h1") / "root/proc" / pid
        self.bed.run("h1", "prlimit", "--pid", pid, "--nofile=128:")
        self.enterContext(stand_ins.running(self.bed, "h1", "ip", "netns", "exec", "patient",
                                            "python3", "-Sc", GREET_AND_KEEP))
        with contextlib.ExitStack() as streams:
            def open_stream() -> bytes:
                stream = streams.enter_context(socket.socket(socket.AF_UNIX))
                stream.settimeout(DEADLINE)
                stream.connect(str(process / "root/services/door"))
                stream.sendall(f"{self.network['uuid']} {int.from_bytes(socket.inet_aton(ADDRESS))} 80\n".encode())
                return stream.recv(1)  # Data follows "+", and an error "-".

            wait_for(lambda: open_stream() == b"+", 30, "the guest listens")
            self.assertEqual({b"+", b"-"}, {open_stream() for _ in range(64)})
            self.wait_new_network_is_served(self.nodes[0])
        wait_for(lambda: len(list((process / "fd").iterdir())) < 32, 30, "the streams have ended")


@slow
class TwoNodes(ServedGuest):
    prefix, port, hosts = "relief", 19720, ("h1", "h2")

    def setUp(self) -> None:
        super().setUp()
        self.keep_role_from(self.nodes[0])
        self.healthy, self.sick = self.nodes
        self.wait_successors(self.sick)
        self.wait_guest_is_served()

    def wait_role_has_moved(self) -> None:
        wait_for(lambda: self.healthy.services()["networks"] and self.healthy.figure("network_services_serving"), 60,
                 "the other node serves", self.sick.tail)
        self.wait_guest_is_served()
        leg = f"sf-leg-{self.network['vxid']:06x}"
        wait_for(lambda: leg not in self.bed.run(self.sick.host, "ip", "link"), 5, "only one node has the gateway")

    def test_the_role_leaves_a_daemon_without_descriptors(self) -> None:
        limits = resource.prlimit(self.sick.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.sick.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        self.addCleanup(resource.prlimit, self.sick.pid, resource.RLIMIT_NOFILE, limits)
        self.wait_role_has_moved()
        self.assertTrue(self.sick.running(), self.sick.tail())

    def test_after_a_reboot_without_the_database_the_saved_rows_are_served(self) -> None:
        self.addCleanup(wait_for, lambda: all(node.figure("database_up") for node in self.nodes), 30, "it is back")
        self.addCleanup(self.bed.hosts, "heal")
        for host in self.hosts:
            self.bed.hosts("cut", host, "infra", "--port", "3306")
        self.sick.stop()
        self.bed.run(self.sick.host, "rm", "-r", f"/run/sf-services/{self.cluster_id[:8]}-{self.sick.name}")
        self.sick.start()
        self.wait_guest_is_served()

    def test_frozen_services_end_although_docker_is_frozen_too(self) -> None:
        self.bed.run(self.sick.host, "kill", "-STOP", self.services_pid(self.sick))
        self.bed.hosts("freeze", self.sick.host, "dockerd")
        self.addCleanup(self.bed.hosts, "thaw", self.sick.host, "dockerd")
        self.wait_role_has_moved()

    def test_the_role_leaves_a_node_whose_dnsmasq_cannot_start(self) -> None:
        self.healthy.stop()
        self.restart_with_dnsmasq_option(self.sick, "no-such-option")
        self.sick.wait_problem("networks without DHCP, DNS or NAT: 1")
        self.healthy.start()
        self.wait_role_has_moved()
