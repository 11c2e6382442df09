# SPDX-License-Identifier: Apache-2.0
"""Boots arm64 guests, which QEMU emulates. The stage arm64 installs what they need."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

from support import viewers
from support.case import guest, user_data
from support.cluster import BOOT, GUESTS, SF, cluster, slow, wait_for
from support.three_nodes import ThreeNodes


@slow
@unittest.skipUnless(shutil.which("qemu-system-aarch64") and (GUESTS / "tiny-arm64.qcow2").exists(),
                     "the stage arm64 runs these")
class Arm64(ThreeNodes):
    prefix, port = "arm64", 19200
    hosts = ("h1", "h2")
    options = {"GUEST_ARCHITECTURE": "arm64"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls("setUp").wait_well()
        cls.home = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.tiny = cluster().images.offer("/arm64/tiny.qcow2", guest("tiny-arm64"))
        cls.here.call("POST", "/networks", {"name": "front", "netblock": "10.64.0.0/24"})
        cls.first = cls.create("first", cls.nodes[0], network=[{"network_uuid": "front", "address": "10.64.0.11"}])
        cls.here.wait_console(cls.first, "TINY BOOTED hostname=first", BOOT)

    @classmethod
    def create(cls, name, node, image=None, **fields):
        """The request is that of a released client, with cirrus and without UEFI."""
        uuid = cls.here.create(name, image or cls.tiny, memory=256, placed_on=node.name, side_channels=["sf-agent"],
                               video={"model": "cirrus", "memory": 16384}, **fields)["uuid"]
        return cls.here.wait(uuid, "created", BOOT)["uuid"]

    def second(self, **fields):
        uuid = self.create("second", self.nodes[1], **fields)
        self.addCleanup(self.here.delete, uuid)
        return uuid

    def sf(self, *words, typed=""):
        done = subprocess.run([SF, *words], input=typed, text=True, capture_output=True, timeout=BOOT, env={
            "PATH": os.environ["PATH"], "HOME": self.home, "SHAKENFIST_API_URL": self.nodes[1].url,
            "SHAKENFIST_NAMESPACE": "team", "SHAKENFIST_KEY": "secret"})
        self.assertEqual(0, done.returncode, done)
        return done.stdout

    def test_the_api_shows_the_request_as_it_was_sent(self):
        shown = self.here.show(self.first)
        self.assertEqual(("virt", False, "cirrus"), (shown["machine_type"], shown["uefi"], shown["video"]["model"]))

    def test_sf_run_runs_a_command(self):
        self.assertEqual("aarch64\n", self.sf("run", self.tiny, "--memory", "256", "uname", "-m"))

    def test_guests_on_two_nodes_reach_each_other_and_have_all_their_disks(self):
        script = "#!/bin/sh\necho DISKS $(ls /sys/block)\nuntil ping -c 1 10.64.0.11; do sleep 1; done; echo REACHED\n"
        uuid = self.second(network=[{"network_uuid": "front"}], user_data=user_data(script), disk=[
            {"base": self.tiny}, {"size": 1, "bus": "scsi"}, {"size": 1, "type": "cdrom"}])
        self.assertEqual(["vda", "sda", "sdb"], [disk["device"] for disk in self.here.show(uuid)["disks"]])
        self.here.wait_console(uuid, "REACHED", BOOT)
        self.assertRegex(self.here.console(uuid), r"TINY IP=10\.64\.0\.\d+/24 .*via=dhcp")
        self.assertIn("DISKS sda sr0 vda vdb", self.here.console(uuid))

    def test_four_nics_can_be_plugged_in(self):
        for _ in range(4):
            self.here.call("POST", f"/instances/{self.first}/interfaces", {"network": {"network_uuid": "front"}})
        wait_for(lambda: "eth4" in self.sf("instance", "execute", "first", "ls /sys/class/net"), BOOT,
                 "the guest has five NICs", lambda: self.here.history(self.first))

    def test_a_snapshot_boots_on_the_other_node_with_the_same_variables(self):
        uuid = self.create("source", self.nodes[0])
        self.addCleanup(self.here.delete, uuid)
        self.here.wait_console(uuid, "TINY BOOTED", BOOT)
        taken = self.here.call("POST", f"/instances/{uuid}/snapshot", {"all": True})
        wait_for(lambda: {one["state"] for one in self.here.call("GET", f"/instances/{uuid}/snapshot")} == {"created"},
                 BOOT, "the snapshots are taken", self.nodes[0].tail)
        self.sf("instance", "stop", "source")
        self.assertIn("TINY POWERBUTTON", self.here.console(uuid))
        disk, variables = (f"sf://blob/{taken[device]['blob_uuid']}" for device in ("vda", "nvram"))
        self.here.wait_console(self.second(image=disk, uefi=True, nvram_template=variables), "TINY BOOTS=2", BOOT)

    def test_the_console_and_the_screen_work(self):
        said = self.sf("instance", "console", "first", typed="echo $((6 * 7)) is the answer\n")
        self.assertIn("42 is the answer", said)
        blob = self.here.call("GET", f"/instances/{self.first}/screenshot")
        self.assertEqual(b"\x89PNG", self.here.request("GET", f"/blobs/{blob}/data").data[:4])
        screen = dict(line.split("=", 1) for line in
                      self.here.call("GET", f"/instances/{self.first}/vdiconsolehelper").splitlines() if "=" in line)
        self.assertTrue(viewers.lets_in(screen["type"], screen["host"], int(screen["port"]), screen["password"]))

    def test_the_firmware_takes_the_keys_of_the_screen(self):
        uuid = self.second(disk=[{"size": 1}])
        self.here.wait_console(uuid, "UEFI Interactive Shell", BOOT)
        node = self.nodes[1]
        domain = node.domain(uuid)

        def has_typed():
            node.virsh("send-key", domain, "KEY_Z")
            return "zzz" in re.sub(r"\x1b\[[0-9;]*[A-Za-z]", "", self.here.console(uuid))
        wait_for(has_typed, BOOT, "the firmware's shell shows the keys", lambda: self.here.console(uuid))

    def test_each_model_of_nic_and_a_usb_disk_can_start(self):
        models = ("e1000", "e1000e", "rtl8139", "ne2k_pci", "pcnet", "vmxnet3")
        uuid = self.second(disk=[{"base": self.tiny}, {"size": 1, "bus": "usb"}],
                           network=[{"network_uuid": "front", "model": model} for model in models])
        self.here.wait_console(uuid, "TINY KERNEL", BOOT)
