# SPDX-License-Identifier: Apache-2.0
"""Tests the machine that Windows needs, with real QEMU and swtpm. No Windows runs here."""

import json
import pathlib
import re
import stat
import tempfile

from support.case import guest, user_data
from support.cluster import BOOT, core, gate, wait_for
from support.held import libvirt_held
from support.sf_program import NOT_FOUND, USAGE, SfTest

pytestmark = core
# This script sends the command TPM2_ReadClock. Its answer has the number of the TPM's starts, which is a part of its
# lasting state.
COUNT_STARTS = r"""#!/bin/sh
exec 3<>/dev/tpm0
printf '\200\001\000\000\000\012\000\000\001\201' >&3
echo STARTS=$(dd bs=64 count=1 <&3 2>/dev/null | od -An -tu1 -j 29 -N 1).
"""


@gate
class LinuxInPlaceOfWindows(SfTest):
    def has_tpm_state(self, uuid):
        return uuid in self.bed.run("h1", "ls", "/var/lib/libvirt/swtpm")

    def starts(self, uuid, boot, client=None):
        client = client or self.client

        def found():
            return re.findall(r"STARTS= *(\d+)\.", client.console(uuid))[boot - 1:]
        return int(wait_for(found, BOOT, "the guest has asked its TPM", lambda: client.console(uuid))[0])

    @core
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

    def test_the_tpm_of_a_running_guest_returns_from_its_snapshot_and_from_a_download(self):
        machine = {"memory": 128, "windows": True, "uefi": False, "user_data": user_data(COUNT_STARTS)}
        uuid = self.client.create("origin", **machine,
                                  disk=[{"base": self.offer("tiny", guest("tiny")), "bus": "virtio"}])["uuid"]
        self.starts(uuid, 1)
        self.sf("instance", "stop", "origin")
        self.sf("instance", "poweron", "origin")
        second = self.starts(uuid, 2)  # A new TPM would count fewer.
        self.client.take_named_snapshot(uuid, "running")
        self.assertNotIn("TPM", self.run_sf("instance", "restore", "origin", "running", "--yes").stderr)
        self.assertEqual(second + 1, self.starts(self.client.show("origin")["uuid"], 1))

        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.sf("image", "download", "origin/running", f"{folder}/vm.qcow2")
        self.sf("instance", "delete", "origin")
        elsewhere = self.new_namespace()
        self.sf("image", "add", "disk", f"{folder}/vm.qcow2", client=elsewhere)
        self.sf("image", "add", "keys", f"{folder}/vm-tpm.state", "--tpm", client=elsewhere)
        uuid = elsewhere.create("imported", **machine, tpm_template="label:keys",
                                disk=[{"base": "disk", "bus": "virtio"}])["uuid"]
        self.addCleanup(elsewhere.delete, uuid)
        self.assertEqual(second + 1, self.starts(uuid, 1, elsewhere))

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


class FirmwareFiles(SfTest):
    """The guests are idle, so the test reads their UEFI variables and their TPMs on the node."""

    on_victim = True

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def create(self, name, *flags, client=None):
        made = json.loads(self.sf("--json", "instance", "create", name, "1", "128", "-d", "1", "--windows", *flags,
                                  client=client))
        self.addCleanup((client or self.client).delete, made["uuid"])
        return made["uuid"]

    def variables(self, uuid):
        return (self.node.folder(uuid) / "nvram.fd").read_bytes()

    def tpm(self, uuid):
        return (self.bed.proc(self.node.host) / f"root/var/lib/libvirt/swtpm/{uuid}/tpm2/tpm2-00.permall").read_bytes()

    def test_a_download_has_the_files_as_they_were_and_an_import_takes_them(self):
        uuid = self.create("win")
        self.assertTrue(self.client.take_named_snapshot(uuid, "running")["has_tpm"])
        self.sf("instance", "poweroff", "win")
        self.sf("instance", "snapshot", "win", "off")
        self.sf("image", "download", "win/off", str(self.folder))
        nvram, _, tpm = files = sorted(self.folder.iterdir())
        self.assertEqual(["win-off-nvram.fd", "win-off-sda.qcow2", "win-off-tpm.state"], [one.name for one in files])
        self.assertEqual((self.variables(uuid), self.tpm(uuid)), (nvram.read_bytes(), tpm.read_bytes()))
        self.assertEqual(0o600, stat.S_IMODE(tpm.stat().st_mode))
        self.sf("image", "download", "win/off", str(self.folder / "alone"), "--device", "tpm")
        self.assertEqual(self.tpm(uuid), (self.folder / "alone").read_bytes())

        self.assertIn("is not the state of a TPM", self.fails(USAGE, "image", "add", "keys", str(nvram), "--tpm"))
        self.sf("image", "add", "vars", str(nvram), "--nvram")
        self.sf("image", "add", "keys", str(tpm), "--tpm")
        self.assertIn("tpm_template requires windows", self.client.refused(
            400, "POST", "/instances", {"name": "plain", "image": self.empty, "tpm_template": "label:keys"}))
        twin = self.create("twin", "--nvram-template", "label:vars", "--tpm-template", "label:keys")
        # The TPM's seeds are secret and random, and so are the only long runs that two TPMs do not share.
        other = self.tpm(self.create("other"))
        own = {self.tpm(uuid)[at:at + 32] for at in range(0, len(self.tpm(uuid)), 32)}
        self.assertGreater(sum(part in self.tpm(twin) for part in own if part not in other), 10)

        wrong = ("instance", "create", "wrong", "1", "128", "-d", "1", "--windows", "--tpm-template", "label:vars")
        self.assertIn("is not a state file of swtpm", self.run_sf(*wrong).stderr)

    def test_a_shared_snapshot_gives_others_only_its_first_disk(self):
        teacher = self.new_namespace()
        self.admin.call("PUT", f"/auth/namespaces/{teacher.namespace}/budget", {"instances": 1})
        name = f"{teacher.namespace}.pupil"
        teacher.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "secret"})
        self.addCleanup(teacher.call, "DELETE", f"/auth/namespaces/{name}")
        pupil = self.node.client(name, "secret")
        uuid = self.create("model", client=teacher)
        with libvirt_held(self.node):
            early = teacher.call("POST", f"/instances/{uuid}/named-snapshots", {"name": "early"})
            teacher.call("POST", f"/artifacts/{early['artifact_uuid']}/share")
        teacher.call("GET", f"/instances/{uuid}/named-snapshots?wait=60")
        teacher.call("POST", f"/artifacts/{teacher.take_named_snapshot(uuid, 'late')['artifact_uuid']}/share")
        early, late = teacher.call("GET", f"/instances/{uuid}/named-snapshots")
        for snapshot in (early, late):
            blobs = snapshot["disks"][0]["blob_uuid"], snapshot["nvram_blob_uuid"], snapshot["tpm_blob_uuid"]
            self.assertEqual([200, 404, 404], [pupil.request("GET", f"/blobs/{one}/data").status for one in blobs])
            self.fails(NOT_FOUND, "instance", "create", "thief", "1", "128", "-d", "1", "--windows",
                       "--tpm-template", f"sf://blob/{blobs[2]}", client=pupil)
