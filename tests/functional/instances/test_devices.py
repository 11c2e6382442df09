# SPDX-License-Identifier: Apache-2.0
"""Tests PCI devices with a made-up sysfs and libvirt's test driver."""

import collections
import concurrent.futures
import os
import re
import subprocess

from support.cluster import ROOT, SF, cluster, core, gate, wait_for
from support import disk_images
from support.pci import CARD, SOUND, MadeUpPci
from support.three_nodes import ThreeNodes

pytestmark = gate
BRIDGE = "0000:00:01.0"
DRIVER = "test+unix:///default"


class DevicesInAMadeUpSysfs(ThreeNodes):
    """Only the first node has devices."""

    prefix, port = "pci", 18800
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": DRIVER}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.node = cls.nodes[0]
        cls.pci = MadeUpPci(cls.bed, "h1")
        cls.addClassCleanup(cls.pci.close)
        # The driver forgets its domains when its last client leaves.
        holder = subprocess.Popen(cls.bed.inside("h1", "virsh", "-c", DRIVER), stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL)
        cls.addClassCleanup(holder.communicate)
        cls.image = cluster().images.offer("/devices/empty.qcow2", disk_images.qcow2())

    def setUp(self):
        super().setUp()
        self.addCleanup(self.empty)
        self.limit(8)

    def empty(self):
        for uuid in self.admin.call("DELETE", "/instances", {"confirm": True, "namespace": "team"}):
            self.admin.wait(uuid, "deleted")

    def limit(self, count):
        self.admin.call("PUT", "/auth/namespaces/team/limits", {"devices": count})

    def reboot_with(self, **cards):
        """Restarts the daemon on a host with these cards, such as bus01={"serial": 7}."""
        self.pci.clear()
        for name, options in cards.items():
            self.pci.add_card(name.removeprefix("bus"), **options)
        self.restart()

    def restart(self):
        self.node.stop()
        self.node.start()
        self.wait_well()
        slots = sorted(link.name for link in (self.pci.folder / "devices").iterdir() if link.name != BRIDGE)
        for client in (self.here, *self.others):
            wait_for(lambda: slots == sorted(slot for one in client.call("GET", "/devices") for slot in one["slots"]
                                             if one["state"] != "gone"), 30, "the nodes know the devices")

    def request(self, name="job", **fields):
        return {"name": name, "image": self.image, "network": [], "memory": 64, "devices": [CARD], **fields}

    def create(self, name="job", **fields):
        return self.here.wait(self.here.call("POST", "/instances", self.request(name, **fields))["uuid"], "created")

    def refusal(self, **fields):
        answer = self.here.request("POST", "/instances", self.request("refused", **fields))
        return answer.status, answer.json["reason"], answer.json["error"]

    def xml(self, instance):
        return (self.node.folder(instance["uuid"]) / "domain.xml").read_text()

    def buses(self, instance):
        return re.findall(r"<address domain=.0x0000. bus=.0x(..)", self.xml(instance))

    def states(self):
        return [(one["slots"][0], one["state"]) for one in self.here.call("GET", "/devices")]

    def sf(self, *words):
        environment = {"PATH": os.environ["PATH"], "HOME": "/nonexistent", "SHAKENFIST_API_URL": self.node.url,
                       "SHAKENFIST_NAMESPACE": "team", "SHAKENFIST_KEY": self.here.key}
        return subprocess.Popen([SF, *words], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True)

    @core
    def test_of_sixteen_creates_one_gets_the_device_and_it_is_free_after_a_delete(self):
        self.reboot_with(bus01={})
        clients = [self.nodes[number % 2].client("team", self.here.key) for number in range(16)]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            answers = list(pool.map(lambda client, number: client.request(
                "POST", "/instances", self.request(f"job{number}")), clients, range(16)))
        self.assertEqual({(200, None): 1, (507, "device_busy"): 15},
                         collections.Counter((one.status, one.json.get("reason")) for one in answers))
        winner = self.here.wait(next(one.json["uuid"] for one in answers if one.status == 200), "created")
        self.assertEqual((["01", "01"], "q35"), (self.buses(winner), winner["machine_type"]))
        self.check_real_libvirt_takes(winner)
        self.here.call("POST", f"/instances/{winner['uuid']}/poweroff")
        (self.pci.folder / "devices/0000:01:00.1").unlink()
        self.restart()
        self.assertEqual("device_busy", self.refusal()[1])
        self.assertRegex(self.sf("node", "devices").communicate()[0], rf"{CARD} +pci-1 +\S+ +taken +{winner['uuid']}")
        self.here.delete(winner["uuid"])
        self.create()

    def check_real_libvirt_takes(self, instance):
        """The driver for QEMU gives both functions one slot of the guest."""
        path = f"/srv/{self.node.name}/instances/{instance['uuid']}/domain.xml"
        self.bed.run("h1", "virsh", "define", "--validate", path)
        xml = self.bed.run("h1", "virsh", "dumpxml", instance["uuid"])
        self.bed.run("h1", "virsh", "undefine", "--nvram", instance["uuid"])
        self.assertEqual(["bus='0x01' slot='0x00' function='0x0' multifunction='on'",
                          "bus='0x01' slot='0x00' function='0x1' multifunction='off'"],
                         re.findall(r"<address type='pci' domain='0x0000' (.*)/>\s*</hostdev>", xml))
        return xml

    def test_a_namespace_has_none_without_a_limit_and_locked_memory_is_not_overcommitted(self):
        self.reboot_with(bus01={}, bus02={"gigabytes": 64})
        self.limit(None)
        self.assertRegex(str(self.refusal()), "quota_exceeded.*sf namespace limit team --devices 1")
        self.limit(1)
        self.assertEqual("quota_exceeded", self.refusal(devices=[CARD, CARD])[1])
        self.assertIn("no node provides the requested device", self.refusal(devices=["1002:744c"])[2])
        self.assertIn("like 10de:2684", self.refusal(devices=["01:00.0"])[2])
        # People also name the card's sound function, because other products require that.
        first = self.create(devices=["[10DE:22BA]", CARD], uefi=True)
        self.assertEqual(([SOUND, CARD], ["01", "01"]), (first["devices"], self.buses(first)))
        self.assertNotIn("X-PciMmio64Mb", self.xml(first))
        self.assertEqual("device_busy", self.refusal()[1])
        self.assertEqual({"devices": 1, "memory": 64}, {name: amount for name, amount in self.here.call(
            "GET", "/auth/namespaces/team")["used"].items() if name in ("devices", "memory")})
        # The tests' nodes offer four times their memory.
        wait_for(lambda: self.admin.call("GET", "/nodes/pci-1")["used"]["memory_mb"] == 4 * 64, 30, "it counts 4 times")
        self.limit(2)
        self.assertIn("X-PciMmio64Mb,string=131072", self.check_real_libvirt_takes(self.create("large", uefi=True)))

    def test_an_instance_keeps_its_card_also_in_another_slot_and_stays_off_without_it(self):
        self.reboot_with(bus01={"serial": 7}, bus02={"serial": 8})
        other, job = self.create("other"), self.create()
        self.here.delete(other["uuid"])
        job = self.here.wait(self.here.call("POST", "/instances/job/rebuild")["uuid"], "created")
        self.assertEqual(["02", "02"], self.buses(job))

        self.here.call("POST", "/instances/job/poweroff")
        self.reboot_with(bus02={"serial": 7}, bus03={"serial": 8})
        self.here.call("POST", "/instances/job/poweron")
        self.assertEqual(["03", "03"], self.buses(job))
        self.assertEqual([("0000:02:00.0", "free"), ("0000:03:00.0", "taken")], self.states())

        self.reboot_with(bus02={"serial": 9})
        # A reboot of the host ends the guest, too.
        domain = self.bed.run("h1", "virsh", "-c", DRIVER, "domname", job["uuid"]).strip()
        self.bed.run("h1", "virsh", "-c", DRIVER, f"undefine {domain}; destroy {domain}")
        wait_for(lambda: "may have been replaced" in (self.here.show("job")["error_message"] or ""), 60,
                 "it says why it is off")
        self.assertIn("may have been replaced", self.here.refused(409, "POST", "/instances/job/poweron"))
        self.assertEqual([("0000:02:00.0", "free"), ("0000:02:00.0", "gone")], self.states())
        self.reboot_with(bus03={"serial": 8})
        wait_for(lambda: self.here.show("job")["status"] == "running", 60, "it starts when its card is back")

    def test_what_cannot_be_given_is_listed_with_the_reason(self):
        self.pci.clear()
        self.pci.add("0000:00:1f.3", "8086:a348", 9, resets=False)
        self.pci.add("0000:04:00.0", CARD, 4)
        self.pci.add("0000:04:00.1", SOUND, 5, driver="snd_hda_intel", kind="0x040300")
        self.pci.add(BRIDGE, "1022:1482", 4, driver="none", kind="0x060000")
        self.pci.add("10000:e1:00.0", "144d:a80a", 6)
        self.restart()
        self.assertEqual(["0000:00:1f.3 cannot be reset",
                          "0000:04:00.1 belongs to it, but is not bound to vfio-pci",
                          "QEMU cannot pass through a device behind Intel VMD; disable VMD in the firmware"],
                         [one["problem"] for one in self.here.call("GET", "/devices")])
        self.assertIn("is not bound to vfio-pci", self.refusal()[2])
        self.assertRegex(self.node.tool("check").stdout, r"devices +note +8086:a348 in slot \S+ is not offered")

    def test_a_node_with_an_older_copy_of_the_template_is_not_chosen(self):
        folder = self.bed.disk("h1") / "srv/pci/templates"
        folder.mkdir()
        text = (ROOT / "templates/domain.xml").read_text()
        (folder / "domain.xml").write_text(re.sub(r"(?s)\{\{#(pci_functions|windows)}}.*?\{\{/\1}}", "", text))
        self.node.options["TEMPLATE_PATH"] = "/srv/pci/templates"
        self.addCleanup(self.node.options.pop, "TEMPLATE_PATH")
        self.reboot_with(bus05={})
        self.assertIn("is missing the sections {{#pci_functions}}", self.refusal()[2])
        self.assertEqual("pci-2", self.here.call("POST", "/instances",
                                                 self.request(devices=[], windows=True, dry_run=True))["node"])
        self.assertRegex(self.node.tool("check").stdout, r"(?s)\{\{#pci_functions}}.*\{\{#windows}}")

    def test_groups_and_lab_files_take_devices_and_sf_run_waits_for_one(self):
        self.reboot_with(bus01={})
        lab = self.pci.folder / "lab.yaml"
        lab.write_text(f"name: lab\ngroups:\n  - name: cuda\n    keep: 1\n"
                       f"    instance: {{image: '{self.image}', memory: 64, networks: [], devices: {CARD}}}\n")
        for _ in range(2):
            said = self.sf("apply", lab).communicate()[0]
            self.assertEqual([("0000:01:00.0", "taken")], self.states(), said)
        self.here.call("POST", "/networks", {"name": "lan", "netblock": "auto"})
        self.create("win", devices=[], windows=True, secure_boot=False, video={"model": "cirrus", "memory": 16384},
                    image=None, cpus=1, disk=[{"size": 1, "bus": "virtio"}],
                    network=[{"network_uuid": "lan", "model": "virtio"}])
        lab.write_text(self.sf("export").communicate()[0])
        self.assertIn(CARD, lab.read_text())
        self.assertNotRegex(self.sf("apply", lab, "--adopt", "--dry-run").communicate()[0], "replace|sf: ")
        with self.sf("run", self.image, "--memory", "128", "--name", "waits", "--device", CARD, "true") as run:
            self.addCleanup(run.kill)
            self.assertRegex(run.stdout.readline(), f"the device is busy: .*has no free {CARD}.*; waiting")
            self.here.call("DELETE", "/groups/cuda")
            wait_for(lambda: self.here.request("GET", "/instances/waits").json.get("state") == "created", 60,
                     "the job has got the device")
            self.assertNotIn("accept_dad", self.xml(self.here.show("waits")), "the device may be a NIC on a LAN")
            run.terminate()
            run.communicate()
        wait_for(lambda: self.states() == [("0000:01:00.0", "free")], 60, "the device is free again")
