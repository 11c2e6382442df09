# SPDX-License-Identifier: Apache-2.0
"""Tests which network, disk and memory guests get, and how much one guest can take from the others."""

import contextlib
import json
import pathlib
import re
import subprocess
import time
from xml.etree import ElementTree

from support import disk_images, stand_ins
from support.case import guest, user_data
from support.cluster import BOOT, alone, ci, cluster, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate
FLOWS, MBIT, IOPS = 50, 40, 5000

FLOOD = """
import socket, sys
sockets = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(int(sys.argv[2]))]
for each in sockets:
    each.sendto(b"flow", (sys.argv[1], 9))
"""

# This program sends an ARP request in VXLAN to a host and a VNI.
KNOCK = """
import socket, sys
frame = bytes.fromhex("ffffffffffff 02aaaaaaaaaa 0806 0001 0800 06 04 0001 02aaaaaaaaaa 0a080063 000000000000 0a080001")
header = b"\\x08\\0\\0\\0" + (int(sys.argv[2]) << 8).to_bytes(4, "big")
socket.socket(type=socket.SOCK_DGRAM).sendto(header + frame, (sys.argv[1], 4789))
"""


class Guests(ThreeNodes):
    prefix, port = "guests", 17600
    hosts = ("h1", "h2")
    options = {
        "FLOATING_NETWORK": "192.168.78.0/24", "RAM_OVERCOMMIT_RATIO": None, "GUEST_FLOWS": str(FLOWS),
        "GUEST_IOPS": str(IOPS)}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.nodes[0].client()
        cls.infra = cls.bed.settings["BED_INFRA"]
        cls.network = cls.client.call("POST", "/networks", {"name": "front", "netblock": "10.8.0.0/24"})
        cls.serving = wait_for(lambda: next((node for node in cls.nodes if node.services()["networks"]), None), 60,
                               "it is served")
        cls.other, = set(cls.nodes) - {cls.serving}
        cls.near = cls.enterClassContext(stand_ins.guest(cls.serving, cls.client, "near", cls.network))
        cls.far = cls.enterClassContext(stand_ins.guest(cls.other, cls.client, "far", cls.network))
        for name in ("near", "far"):
            wait_for(lambda name=name: "1 received" in cls.run_in(name, f"ping -c 1 -W 1 {cls.infra} || true"), 30,
                     f"{name} gets out")

    @classmethod
    def tearDownClass(cls):
        cls.doClassCleanups()
        cls.delete_all(cls)
        for node in cls.nodes:
            node.stop()

    @classmethod
    def place(cls, name):
        return (cls.serving if name == "near" else cls.other).host, "ip", "netns", "exec", name

    @classmethod
    def run_in(cls, name, script, *words):
        return cls.bed.run(*cls.place(name), "sh", "-ec", script, "sh", *words)

    def test_a_download_comes_in_large_packets(self):
        size = 50 << 20
        (self.bed.dir / "infra/www/large").write_bytes(bytes(size))
        self.addCleanup((self.bed.dir / "infra/www/large").unlink)
        count = "cat /sys/class/net/eth0/statistics/rx_packets"
        before, got, after = map(
            int,
            self.run_in("far", f"{count}; curl -s --noproxy '*' http://{self.infra}/large | wc -c; {count}").split())
        self.assertEqual(size, got)
        self.assertLess(after - before, size / 1450 / 5)

    def test_answers_of_dhcp_have_their_checksum(self):
        for name, nic in (("near", self.near), ("far", self.far)):
            with stand_ins.running(self.bed, *self.place(name),
                                   *"timeout 30 tcpdump -nvv -c 2 -i eth0 udp src port 67".split(),
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as capture:
                self.assertIn("listening", capture.stdout.readline())
                said = self.run_in(
                    name,
                    "rm -f /run/lease; dhclient -v -1 -sf /bin/true -lf /run/lease -pf /run/dhclient.pid eth0 2>&1;"
                    " until [ -s /run/dhclient.pid ]; do sleep 0.05; done; kill $(cat /run/dhclient.pid);"
                    " rm /run/dhclient.pid")
                self.assertIn(f"bound to {nic['ipv4']}", said)
                self.assertEqual(2, capture.communicate()[0].count("udp sum ok"))

    def test_a_guest_at_its_cap_leaves_room_for_its_neighbour(self):
        self.run_in("far", 'python3 -c "$1" $2 200', FLOOD, self.infra)

        def tracked():
            return self.bed.run(self.serving.host, "cat", "/proc/net/nf_conntrack")

        self.assertIn(tracked().count("dport=9 "), range(FLOWS - 5, FLOWS + 1))  # The guest has some flows already.
        self.assertLess(len(re.findall(r"dport=4789 ", tracked())), FLOWS / 2)
        self.assertIn("1 received", self.run_in("near", f"ping -c 1 -W 5 {self.infra}"))
        # Loading other rules does not reset the count.
        self.client.call("POST", f"/interfaces/{self.near['uuid']}/float")
        self.addCleanup(self.client.call, "POST", f"/interfaces/{self.near['uuid']}/defloat")
        floating = self.client.call("GET", f"/interfaces/{self.near['uuid']}")["floating"]
        wait_for(lambda: floating in self.bed.run(self.serving.host, "ip", "route"), 20, "the rules are loaded")
        self.run_in("far", 'python3 -c "$1" $2 200', FLOOD, self.infra)
        self.assertLessEqual(tracked().count("dport=9 "), FLOWS + 5)
        wait_for(lambda: self.serving.figure("guest_flows_refused_total") >= 300, 30, "the metric counts them")
        wait_for(lambda: "1 received" in self.run_in("far", f"ping -c 1 -W 1 {self.infra} || true"), 60,
                 "its flows have ended")

    @ci
    def test_the_mesh_port_accepts_only_nodes(self):
        host, address = self.other.host, self.bed.address(self.other.host)
        self.bed.run(host, "sh", "-ec", "ip link add theirs type vxlan id 77 dstport 4789; ip link set theirs up")
        self.addCleanup(self.bed.run, host, "ip", "link", "del", "theirs")

        def learned():
            return set(re.findall(r"02:aa:aa:aa:aa:aa dev (\S+)", self.bed.run(host, "bridge", "fdb")))

        for vni in (self.network["vxid"], 77):
            self.bed.run("infra", "python3", "-c", KNOCK, address, str(vni))
        self.assertEqual({"theirs"}, wait_for(learned, 10, "another user of VXLAN gets its frame"))
        wait_for(lambda: self.other.figure("mesh_dropped_packets_total") == 1, 30, "the metric counts it")

    def test_check_finds_a_node_with_another_mtu(self):
        self.assertRegex(self.other.tool("check").stdout, r"MTU +ok +1500")
        self.serving.freeze()  # A running node would correct its row.
        self.addCleanup(self.serving.thaw)
        self.bed.sql(self.database, f"UPDATE nodes SET mtu = 9000 WHERE name = '{self.serving.name}'")
        self.assertRegex(self.other.tool("check").stdout, rf"MTU +note +1500 here, 9000 on {self.serving.name}")

    def test_a_new_cluster_promises_no_more_memory_than_it_has(self):
        total = int(re.search(r"MemTotal: +(\d+)", pathlib.Path("/proc/meminfo").read_text())[1]) // 1024
        node, = (one for one in self.client.call("GET", "/members") if one["name"] == self.other.name)
        self.assertEqual(total - 1024, node["limit"]["memory_mb"])
        free = total - 1024 - (64 + 256)
        cause = f"has {free - 256} of {total - 1024} MB of memory free"
        self.assertIn(cause, self.client.refused(507, "POST", "/instances", {
            "name": "large", "cpus": 1, "memory": free - 255, "disk": [{"size": 1}], "placed_on": self.other.name}))

    @slow
    @alone
    def test_the_bandwidth_of_a_guest_can_be_limited(self):
        self.other.stop()
        self.other.start({"GUEST_BANDWIDTH": str(MBIT)})
        self.addCleanup(self.other.stop)
        wait_for(lambda: "bridge shakenfist_host" in self.bed.run(self.other.host, "nft", "list tables"), 30,
                 "the limit is loaded")
        with stand_ins.running(self.bed, "infra", "iperf3", "-s"):
            wait_for(lambda: "5201" in self.bed.run("infra", "ss", "-lnt"), 10, "iperf3 listens")
            for direction in ("", "-R"):
                result = json.loads(self.run_in("far", f"iperf3 -J -t 6 -O 2 -P 4 -c {self.infra} {direction}"))
                self.assertAlmostEqual(MBIT * 0.85, result["end"]["sum_received"]["bits_per_second"] / 1e6,
                                       delta=MBIT * 0.25)

    def test_a_real_guest_gives_memory_back_and_is_told_why_it_was_killed(self):
        image = cluster().images.offer("/guests/tiny", disk_images.with_compressed_clusters(guest("tiny")))
        uuid = self.client.create("real", image, memory=512, placed_on=self.other.name,
                                  network=[{"network_uuid": "front"}],
                                  user_data=user_data("#!/bin/sh\nnc -ll -p 23 -e sh >/dev/null 2>&1 &\n"))["uuid"]
        self.addCleanup(self.client.delete, uuid)
        address = self.client.wait(uuid, "created")["interfaces"][0]["ipv4"]
        self.client.wait_console(uuid, "TINY BOOTED", BOOT)

        def shell(line):
            return self.run_in("near", f'echo "$1; exit" | socat -t 120 - TCP:{address}:23,shut-none', line)

        status = pathlib.Path(f"/proc/{self.other.qemu(uuid)}/status")

        def resident():
            return int(re.search(r"VmRSS:\s+(\d+)", status.read_text())[1]) // 1024

        self.assertIn("Virtio Tablet", shell("cat /proc/bus/input/devices"))

        fill = "mount -t tmpfs -o size=400m none /www; dd if=/dev/zero of=/www/fill bs=1M count=300 2>&1"
        idle = resident()
        shell(fill)
        full = resident()
        self.assertGreater(full - idle, 200)
        shell("umount -l /www; killall httpd; rm -f /www/fill")
        freed = time.monotonic()
        wait_for(lambda: resident() < full - 0.9 * (full - idle), 60, "the memory is back",
                 lambda: f"{idle} {full} {resident()}")
        print(f"{idle} MiB, then {full}; 90 % back after {time.monotonic() - freed:.1f} s", end=" ", flush=True)

        domain = self.other.domain(uuid)
        wait_for(lambda: list(self.other.storage.glob("images/plain/*")), 120, "its image is unpacked")
        added = self.client.call("POST", f"/instances/{uuid}/interfaces",
                                 {"network": {"network_uuid": "front"}})["macaddr"]
        wait_for(lambda: added in self.other.virsh("domiflist", domain), 30, "it has another NIC")

        def devices():
            return ElementTree.fromstring(self.other.virsh("dumpxml", domain)).find("devices")

        def slots():
            return {(each.tag, each.find("alias").get("name")): each.find("address").attrib
                    for each in devices() if each.find("address") is not None and each.find("alias") is not None}

        before = slots()
        self.other.virsh("memtune", domain, "--live", "--hard-limit", f"{resident() + 150}M", "--swap-hard-limit",
                         f"{resident() + 150}M")
        with contextlib.suppress(RuntimeError):
            self.run_in("near", f'echo "$1" | socat -t 1 - TCP:{address}:23,shut-none',
                        fill.replace("2>&1", ">/dev/null 2>&1"))

        def messages():
            return [event["message"] for event in self.client.events(uuid)]

        wait_for(lambda: "instance started again after its domain had ended" in messages(), 120, "it is killed",
                 messages)
        self.assertIn(f"instance killed by the kernel of node {self.other.name}, for lack of memory", messages())

        self.assertEqual(before, slots())
        disk = devices().find("disk")
        self.assertIn("/images/plain/", disk.find("backingStore/source").get("file"))
        self.assertEqual(("native", str(IOPS)), (disk.find("driver").get("io"), disk.findtext("iotune/total_iops_sec")))
