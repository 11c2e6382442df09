# SPDX-License-Identifier: Apache-2.0
"""Tests the I/O thread, suspend to RAM, CPU shares, guests with more CPUs than their node, and which guests are asked
to take shortcuts at their boot."""

import contextlib
import os
import re
import shutil

from support.case import NodeTest, guest, user_data
from support.cluster import ROOT, gate, slow, wait_for

pytestmark = gate
BOOT = 120
# The guest prints its kinds of sleep, and a checksum of its PCI devices.
DESCRIBE = """#!/bin/sh
echo SLEEP=$(cat /sys/power/mem_sleep) PCI=$(cd /sys/bus; cat pci/devices/*/uevent virtio/devices/*/features | md5sum)
"""


class VirtualHardware(NodeTest):
    on_victim = True

    def use_older_template(self, cleanup):
        path = self.bed.disk(self.node.host) / "srv/older/domain.xml"
        path.parent.mkdir()
        cleanup.callback(shutil.rmtree, path.parent)
        newer = r"<iothreads>.*|<pm>[\s\S]*</pm>|{{#(virtio|cpu_shares|skips_dad)}}[\s\S]*?{{/\1}}"
        path.write_text(re.sub(newer, "", (ROOT / "templates/domain.xml").read_text()))
        self.node.stop()
        cleanup.callback(self.node.start)
        self.node.start({"TEMPLATE_PATH": "/srv/older"})
        cleanup.callback(self.node.stop)

    def start(self, name, **fields):
        return self.client.wait(self.client.create(name, **fields)["uuid"], "created")["uuid"]

    def cpu_weight(self, uuid):
        """libvirt reads it from the guest's cgroup."""
        return int(re.search(r"cpu_shares *: (\d+)", self.node.virsh("schedinfo", self.node.domain(uuid)))[1])

    def test_each_cpu_weighs_as_much_as_a_guest_without_shares(self):
        with contextlib.ExitStack() as older:
            self.use_older_template(older)
            usual = self.cpu_weight(self.start("old", cpus=2))
        guests = [self.start("one"), self.start("four", cpus=4)]
        self.assertEqual([usual, 4 * usual], [self.cpu_weight(uuid) for uuid in guests])

    @slow
    def test_a_large_guest_starts_on_a_host_without_the_cgroup_for_cpus(self):
        settings = self.bed.proc(self.node.host) / "root/etc/libvirt/qemu.conf"
        self.addCleanup(self.bed.hosts, "restart", self.node.host, "libvirtd")
        self.addCleanup(settings.write_text, settings.read_text())
        others = '"blkio", "cpuacct", "cpuset", "devices", "memory"'
        settings.write_text(f"{settings.read_text()}cgroup_controllers = [ {others} ]\n")
        self.bed.hosts("restart", self.node.host, "libvirtd")
        uuid = self.start("unweighed", cpus=2)
        self.assertNotIn("<shares>", self.node.virsh("dumpxml", self.node.domain(uuid)))
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        self.client.call("POST", f"/instances/{uuid}/poweron")
        self.wait_power(uuid, "on")
        self.client.delete(uuid)

    def shortcuts(self, name):
        uuid = self.client.wait(name, "created")["uuid"]
        given = self.node.virsh("dumpxml", self.node.domain(uuid))
        given += (self.node.folder(uuid) / "config.iso").read_text(errors="replace")
        marks = {"dad": "accept_dad=0", "keys": "ssh_genkeytypes", "manager": ">/run/sf-start-user-manager"}
        return {shortcut for shortcut, mark in marks.items() if mark in given}

    def test_only_jobs_and_members_are_asked_to_take_shortcuts(self):
        for name in ("filtered", "free"):
            self.client.call("POST", "/networks", {"name": name, "netblock": "auto", "any_address": name == "free"})
        filtered, free = {"network_uuid": "filtered"}, {"network_uuid": "free"}
        box = {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [filtered], "agent": True}
        self.client.call("POST", "/groups", {"name": "pool", "keep": 1, "instance": box})
        self.addCleanup(self.client.call, "DELETE", "/groups/pool")
        for name, fields, expected in (("plain", {}, set()), ("job", {"lease": True}, {"dad", "keys"}),
                                       ("router", {"lease": True, "network": [filtered, free]}, {"keys"})):
            self.client.call("POST", "/instances", {**box, "name": name, **fields})
            self.assertEqual(expected, self.shortcuts(name), name)
        wait_for(lambda: self.client.call("GET", "/groups/pool")["members"], 30, "the member exists")
        self.assertEqual({"dad", "manager"}, self.shortcuts("pool-1"))

        self.use_older_template(self.enterContext(contextlib.ExitStack()))
        self.client.call("POST", "/instances", {**box, "name": "older", "lease": True})
        self.assertEqual({"keys"}, self.shortcuts("older"))

    @slow
    def test_a_guest_cannot_suspend_and_keeps_the_devices_of_an_older_template(self):
        uuid = self.client.create("sleeper", self.offer("tiny", guest("tiny")), memory=128,
                                  user_data=user_data(DESCRIBE))["uuid"]
        self.client.wait(uuid, "created")
        domain = self.node.domain(uuid)
        described = r"SLEEP=(.*) PCI=(\w+)[\s\S]*TINY BOOTED"
        new = self.client.wait_console(uuid, described, BOOT)
        self.assertNotIn("deep", new[1])
        self.assertIn("iothread='1'", self.node.virsh("dumpxml", domain))

        self.client.call("POST", f"/instances/{uuid}/poweroff")
        self.use_older_template(self.enterContext(contextlib.ExitStack()))
        self.client.call("POST", f"/instances/{uuid}/poweron")
        old = self.client.wait_console(uuid, described, BOOT, after=new.end())
        self.assertIn("[deep]", old[1])
        self.assertEqual(new[2], old[2])

    def test_the_io_thread_does_not_poll(self):
        uuid = self.client.create("quiet")["uuid"]
        self.client.wait(uuid, "created")
        for calls in ((), ("poweroff", "poweron")):
            for call in calls:
                self.client.call("POST", f"/instances/{uuid}/{call}")
            figures = self.node.virsh("domstats", "--iothread", self.node.domain(uuid))
            self.assertIn("iothread.1.poll-max-ns=0\n", figures)

    def test_more_cpus_than_the_node_has_get_a_warning(self):
        real = os.cpu_count()
        box = {"memory": 64, "disk": [{"size": 1}], "network": []}
        self.client.wait(self.client.create("small")["uuid"], "created")
        for cpus in (real, real + 1):
            for path, body in (("/instances", {**box, "name": "wide", "cpus": cpus, "dry_run": True}),
                               ("/groups", {"name": f"wide{cpus}", "keep": 0, "instance": {**box, "cpus": cpus}}),
                               ("/instances/small/rebuild", {"cpus": cpus, "dry_run": True})):
                with self.subTest(path=path, cpus=cpus):
                    answer = self.client.request("POST", path, body)
                    self.assertEqual(200, answer.status, answer.text)
                    self.assertEqual(cpus > real, f"only {real}," in answer.headers.get("Warning", ""))
            self.client.call("DELETE", f"/groups/wide{cpus}")
