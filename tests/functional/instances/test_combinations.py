# SPDX-License-Identifier: Apache-2.0
"""Snapshots and restores lose no data when they meet lab files, quotas, interruptions, or each other."""

import json
import re

from instances import test_after_deletion
from support.cluster import slow


@slow
class Combinations(test_after_deletion.SnapshotCase):
    prefix, port = "combined", 22750

    def apply(self, *flags, **nic):
        box = {"name": "box", "image": self.image, "memory": 64, "spare_disk": 1, "disk": [{"size": 1}],
               "networks": [{"name": "front", **nic}], "metadata": {"tags": ["db"]}}
        return self.sf("apply", "-", "--yes", *flags,
                       stdin=json.dumps({"name": "shop", "networks": ["front"], "instances": [box]}))

    def test_a_lab_file_deletes_neither_a_clone_nor_a_renamed_instance(self):
        self.instance("delete box")
        self.apply()
        self.snapshot()
        self.assertEqual({"tags": ["db"]}, self.clone()[0]["metadata"])
        self.instance("delete box")
        self.instance("restore box before --as old")
        self.apply()
        self.assertCountEqual(["box", "copy", "old"], [one["name"] for one in self.client.call("GET", "/instances")])

    def test_the_advice_after_a_deleted_lab_keeps_the_disks_and_the_mac_address(self):
        self.instance("delete box")
        self.apply()
        written, mac = self.snapshot(), self.client.show("box")["interfaces"][0]["macaddr"]
        self.apply("--delete")
        said = self.warnings("restore box before")
        self.assertIn("belongs to the lab file shop again", said)
        self.apply(macaddress=re.search("macaddress: '(.*?)'", said)[1])
        self.assertEqual((written, mac), (self.read(), self.client.show("box")["interfaces"][0]["macaddr"]))
