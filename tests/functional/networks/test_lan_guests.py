# SPDX-License-Identifier: Apache-2.0
"""Real guests on a LAN that has its own DHCP server."""

import subprocess
import tempfile

from support import stand_ins
from support.case import guest
from support.cluster import BOOT, SF, cluster, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.lan import LAN, LAN6, MTU, REQUEST, RESERVED, ROUTER, LanNodes
from support.sf_program import SfCommands

# This program sends one echo request at a time to each address, until its input ends. It fails if one is lost.
PING = """
import select, subprocess, sys
while not select.select([sys.stdin], [], [], 0.1)[0]:
    for address in sys.argv[1:]:
        subprocess.run(["ping", "-c1", "-W60", address], check=True, stdout=subprocess.DEVNULL)
    print(flush=True)
"""


@slow
class LanGuests(SfCommands, LanNodes):
    prefix, port = "langu", 19830
    options = {"NODE_LOST_GRACE": "30"}

    def setUp(self) -> None:
        super().setUp()
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.tiny = cluster().images.offer("/lan/tiny.qcow2", guest("tiny"))
        self.network()

    def output(self, *words: str) -> str:
        environment = self.environment(HOME=self.home, SHAKENFIST_ASYNC="block")
        done = subprocess.run([SF, *words], env=environment, stdin=subprocess.DEVNULL, text=True,
                              capture_output=True, timeout=BOOT_SECONDS, check=False)
        self.assertEqual(0, done.returncode, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout

    def answers(self, address: str) -> bool:
        return " 1 received" in self.on("infra", f"ping -c1 -W2 {address} || true")

    def assert_is_on_lan(self, name: str, address: str) -> None:
        self.assertEqual(address, self.client.show(name)["interfaces"][0]["ipv4"])
        shown = wait_for(lambda: LAN6 in (text := self.output("ssh", name, "ip address; ip route")) and text, 30,
                         f"{name} has an IPv6 address")
        self.assertEqual(1, shown.count(f"inet {LAN}."), shown)
        for part in (f"inet {address}/24", f"mtu {MTU}", f"default via {ROUTER}"):
            self.assertIn(part, shown)
        for own in (address, LAN6 + shown.partition(LAN6)[2].partition("/")[0]):
            wait_for(lambda own=own: self.answers(own), 10, f"the LAN reaches {own}")

    def test_guests_need_no_network_node(self) -> None:
        third = self.nodes[2]
        self.give_role_to(third)  # It has no bridge, so sf ssh takes its routes.
        guests = {"one": f"{LAN}.200", "two": f"{LAN}.201"}
        self.output("network", "create", "back", "10.7.0.0/24", "--no-nat")
        for name, node in zip(guests, self.nodes):
            self.output("instance", "create", name, self.tiny, "--memory", "128", "-n", "lan", "-n", "back",
                        "-p", node.name)
        for name, address in guests.items():
            self.assert_is_on_lan(name, address)
            self.assertIn(self.client.show(name)["uuid"], self.output("inventory"))
            with stand_ins.running(self.bed, "infra", "tcpdump", "-nc1", "-ilan", f"src {address} and dst 224.0.0.251",
                                   stderr=subprocess.DEVNULL) as listener:
                wait_for(lambda name=name: self.output("ssh", name, "ping -c1 -W1 224.0.0.251; true")
                         and listener.poll() == 0, 20, "the LAN hears its multicast")
        self.output("ssh", "one", f"ping -c1 -W60 {guests['two']} && ping -c1 -W60 10.7.0.3")

        with stand_ins.running(self.bed, "infra", "python3", "-Sc", PING, *guests.values(), stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE) as pings:
            pings.stdout.readline()
            self.bed.hosts("crash", "h3")
            self.addCleanup(self.plug_in, "h3")
            self.addCleanup(self.bed.hosts, "boot", "h3")
            wait_for(lambda: self.answers(f"{LAN}.219"), 60, "another node serves the networks", self.node.tail)
            self.assertIn(f"{LAN}.219", self.output("ssh", "two", "echo $SSH_CONNECTION"))
            pings.communicate()
            self.assertEqual(0, pings.returncode, "a packet was lost")

    def test_jobs_and_groups(self) -> None:
        self.give_role_to(self.node)
        self.assertIn(f"Address: {ROUTER}\n",
                      self.output("run", self.tiny, "--memory", "128", "-n", "lan", "--", "nslookup",
                                  "router.example"))
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        self.client.call("POST", "/groups", {"name": "web", "keep": 1, "ready": "tcp/80", "instance": {
            "cpus": 1, "memory": 128, "disk": [{"base": self.tiny}],
            "network": [{"network_uuid": "lan", "address": f"{LAN}.210"}]}})
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], BOOT, "the health check passes")
        wait_for(lambda: self.answers(f"{LAN}.210"), 10, "the member answers")
        self.nodes[1].freeze()
        self.addCleanup(self.nodes[1].thaw)
        wait_for(lambda: not any(self.answers(f"{LAN}.210") for _ in range(3)), 40, "the member falls silent")

    def test_a_guest_without_a_config_drive_needs_any_address_or_a_reservation(self) -> None:
        def lease(name: str, **nic: str) -> str:
            made = self.admin.create(name, self.tiny, namespace="team", memory=128, configdrive="none", network=[nic])
            return self.client.wait_console(made["uuid"], r"TINY IP=([\d.]+)/24 .* via=dhcp", BOOT)[1]

        self.admin.call("POST", "/networks", {**REQUEST, "namespace": "team", "name": "appliances",
                                              "range": f"{LAN}.20-{LAN}.30", "any_address": True})
        leased = lease("free", network_uuid="appliances")
        self.assertIn(int(leased.rpartition(".")[2]), range(100, 151))
        wait_for(lambda: "hostname=tiny" in self.on("infra", f"curl -s -m5 http://{leased}/ || true"), BOOT,
                 "it answers at its lease")
        self.assertEqual(RESERVED["address"], lease("reserved", network_uuid="lan", **RESERVED))
        wait_for(lambda: self.answers(RESERVED["address"]), 10, "it answers at its reservation")
        self.assertFalse(self.answers(lease("cut-off", network_uuid="lan")))

    def test_debian_has_the_address_of_the_api(self) -> None:
        debian = cluster().images.offer("/lan/debian13.qcow2", guest("debian13"))
        self.output("instance", "create", "nas", debian, "-n", "lan")
        self.assert_is_on_lan("nas", f"{LAN}.200")
        self.assertEqual([ROUTER, "router.example"], self.output("ssh", "nas", "getent hosts router.example").split())
