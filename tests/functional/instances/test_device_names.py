# SPDX-License-Identifier: Apache-2.0
"""The disks of an instance with a CD have the names that its guest gives them."""

from support.case import guest, user_data
from support.cluster import BOOT, gate
from support.sf_program import SfTest

pytestmark = gate


class WithCd(SfTest):
    def create(self, name: str, *disks: dict, **fields: object) -> dict:
        return self.client.wait(self.client.create(name, disk=disks, **fields)["uuid"], "created")

    def devices(self, name: str) -> list[str]:
        return [disk["device"] for disk in self.client.show(name)["disks"]]

    def saved_gb(self, name: str, device: str) -> int:
        self.warns("may be missing recent writes", "image", "save", "saved", name, "--device", device)
        self.addCleanup(self.client.request, "DELETE", "/label/saved")
        return self.client.call("GET", "/images/saved")["disk_size"] >> 30

    def test_the_guest_has_the_same_names(self) -> None:
        script = "#!/bin/sh\nfor disk in vdc vdd; do echo SECTORS $disk $(cat /sys/block/$disk/size).; done\n"
        box = self.create("box", {"base": self.offer("tiny", guest("tiny"))}, {"size": 1, "type": "cdrom"},
                          {"size": 1}, {"size": 2}, memory=128, user_data=user_data(script))
        self.assertEqual(["vda", "hda", "vdc", "vdd"], self.devices("box"))
        self.client.wait_console(box["uuid"], rf"SECTORS vdc {1 << 21}\.[\s\S]*SECTORS vdd {2 << 21}\.", BOOT)

    def test_a_name_selects_that_disk_and_show_lists_it(self) -> None:
        self.create("new", {"size": 1, "type": "cdrom"}, {"size": 1}, {"size": 2})
        self.assertRegex(self.typed("instance", "show", "new")[1],
                         r"DEVICE .*\s+hda +1 GB +ide +cdrom .*\s+vdb +1 GB +virtio +disk .*\s+vdc +2 GB ")
        self.assertEqual(2, self.saved_gb("new", "vdc"))
        self.client.take_named_snapshot("new", "before")
        self.run_sf("instance", "restore", "new", "before", "--yes")
        self.assertIn("replaces", self.client.show("new"))
        self.assertEqual((["hda", "vdb", "vdc"], 1), (self.devices("new"), self.saved_gb("new", "vdb")))

    def test_an_instance_of_an_older_release_keeps_its_names_but_its_clone_does_not(self) -> None:
        uuid = self.create("old", {"size": 1, "type": "cdrom"}, {"size": 1}, {"size": 2})["uuid"]
        self.sf("instance", "poweroff", "old")
        self.bed.sql(self.node.database, f"""
            UPDATE instance_disks SET device = ELT(position + 1, 'hda', 'vdc', 'vdd') WHERE instance_uuid = '{uuid}';
            UPDATE instances SET version = version + 1 WHERE uuid = '{uuid}'""")
        self.sf("instance", "snapshot", "old", "before")
        self.run_sf("instance", "restore", "old", "before", "--yes")
        self.assertIn("replaces", self.client.show("old"))
        self.assertEqual((["hda", "vdc", "vdd"], 1), (self.devices("old"), self.saved_gb("old", "vdc")))
        self.run_sf("instance", "create", "copy", "--snapshot", "old/before", "-I", "")
        self.assertEqual((["hda", "vdb", "vdc"], 2), (self.devices("copy"), self.saved_gb("copy", "vdc")))
