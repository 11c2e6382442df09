# SPDX-License-Identifier: Apache-2.0
"""Tests the machine that Windows needs, with real QEMU and swtpm. No Windows runs here."""

import re

from support.case import guest, user_data
from support.cluster import BOOT, wait_for
from support.sf_program import SfTest

# This script sends the command TPM2_ReadClock. Its answer has the number of the TPM's starts, which is a part of its
# lasting state.
COUNT_STARTS = r"""#!/bin/sh
exec 3<>/dev/tpm0
printf '\200\001\000\000\000\012\000\000\001\201' >&3
echo STARTS=$(dd bs=64 count=1 <&3 2>/dev/null | od -An -tu1 -j 29 -N 1).
"""


class LinuxInPlaceOfWindows(SfTest):
    def has_tpm_state(self, uuid):
        return uuid in self.bed.run("h1", "ls", "/var/lib/libvirt/swtpm")

    def starts(self, uuid, boot):
        def found():
            return re.findall(r"STARTS= *(\d+)\.", self.client.console(uuid))[boot - 1:]
        return int(wait_for(found, BOOT, "the guest has asked its TPM", lambda: self.client.console(uuid))[0])

    def test_it_has_devices_that_windows_knows_and_its_tpm_ends_with_it(self):
        self.sf("instance", "create", "win", self.empty, "--memory", "256", "--windows", "-I", "")
        instance = self.client.show("win")
        self.assertEqual((True, True, True, False, "sata", "e1000e"), (
            instance["uefi"], instance["secure_boot"], instance["hyperv"], instance["has_agent"],
            instance["disks"][0]["bus"], instance["interfaces"][0]["model"]))
        domain, = (name for name in self.node.domains() if instance["uuid"] in name)
        for text in ("<tpm model='tpm-crb'>", "<input type='tablet' bus='usb'>", "secure='yes'", "<model type='vga'"):
            self.assertIn(text, self.bed.run("h1", "virsh", "dumpxml", domain))
        self.assertTrue(self.has_tpm_state(instance["uuid"]))
        self.client.delete(instance["uuid"])
        self.assertFalse(self.has_tpm_state(instance["uuid"]))

    def test_a_linux_guest_finds_its_tpm_again_after_a_stop_and_after_its_disks_were_set_aside(self):
        # The tiny guest boots only by BIOS, from virtio.
        uuid = self.client.create("linux", memory=128, windows=True, uefi=False, user_data=user_data(COUNT_STARTS),
                                  disk=[{"base": self.offer("tiny", guest("tiny")), "bus": "virtio"}])["uuid"]
        self.addCleanup(self.client.delete, uuid)
        first = self.starts(uuid, 1)
        self.sf("instance", "stop", "linux")
        self.sf("instance", "poweron", "linux")
        self.assertEqual(first + 1, self.starts(uuid, 2))

        # The node sets aside the disks of an instance that a restored database does not know, and takes them back.
        change = f"UPDATE instances SET state = '{{}}', version = version + 1 WHERE uuid = '{uuid}'"
        self.bed.sql(self.node.database, change.format("deleted"))
        try:
            wait_for(lambda: not self.node.folder(uuid).exists(), 60, "its disks are set aside", self.node.tail)
            self.assertFalse(self.has_tpm_state(uuid))
        finally:
            self.bed.sql(self.node.database, change.format("created"))
        wait_for(self.node.folder(uuid).exists, 120, "its disks are back", self.node.tail)
        self.assertEqual(first + 2, self.starts(uuid, 3))
