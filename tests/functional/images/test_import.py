# SPDX-License-Identifier: Apache-2.0
"""Imports the disks of other hypervisors, and checks which firmware they get."""

import json
import pathlib
import subprocess
import tempfile
from xml.etree import ElementTree

from support import disk_images
from support.cluster import GUESTS, gate
from support.manual import examples
from support.sf_program import SfTest

pytestmark = gate
MB = 1 << 20


class Import(SfTest):
    def setUp(self):
        super().setUp()
        self.client = self.new_namespace()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def shell(self, script):
        done = subprocess.run(["bash", "-ec", script], cwd=self.folder, env=self.environment(HOME=str(self.folder)),
                              stdin=subprocess.DEVNULL, text=True, capture_output=True, timeout=600)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def partitioned(self, label="gpt", kind="uefi", boot_code=b"", size=4 * MB):
        """Writes disk.raw with one partition from 1 MiB on, and returns its bytes."""
        disk = self.folder / "disk.raw"
        with disk.open("wb") as file:
            file.truncate(size)
        self.shell(f"echo 'start=2048,type={kind}' | sfdisk -q --label {label} disk.raw")
        with disk.open("r+b") as file:
            file.write(boot_code)
        return disk.read_bytes()

    def request(self, name, data, **fields):
        return {"name": name, "image": self.offer(name, data), "memory": 128, "network": [], "spare_disk": 0, **fields}

    def has_uefi(self, instance):
        """Waits for the instance, and returns what its node has given it. The API must show the same."""
        shown = self.client.wait(instance["uuid"], "created")
        domain = ElementTree.parse(self.node.storage / "instances" / shown["uuid"] / "domain.xml")
        given = domain.find("os").get("firmware") == "efi"
        self.assertEqual(given, shown["uefi"])
        return given

    def test_only_a_disk_that_needs_uefi_gets_it(self):
        efi = self.partitioned()
        self.shell("qemu-img convert -c -O qcow2 -o cluster_size=4k disk.raw packed")
        for name, data, fields, expected in (
                ("compressed", (self.folder / "packed").read_bytes(), {}, True),
                ("mbr", self.partitioned("dos"), {}, True),
                ("both", self.partitioned(boot_code=disk_images.HALT), {}, False),
                ("data", self.partitioned(kind="linux"), {}, False),
                ("declined", efi, {"uefi": False}, False)):
            with self.subTest(name):
                made = self.client.call("POST", "/instances", self.request(name, data, **fields))
                self.assertEqual(expected, self.has_uefi(made))
                self.client.delete(made["uuid"])

    def test_the_firmware_survives_a_repeated_request_and_a_restore_and_follows_the_image(self):
        request = self.request("box", self.partitioned())
        uuid = self.client.call("POST", "/instances", request)["uuid"]
        self.assertTrue(self.has_uefi({"uuid": uuid}))
        self.client.call("POST", "/instances/box/poweroff")
        self.assertEqual([], self.client.call("PUT", "/instances/box", request)["differences"])
        self.assertTrue(self.client.take_named_snapshot(uuid, "efi")["has_nvram"])
        self.sf("image", "fetch", self.empty)
        for path, body, expected in (("rebuild", {"image": self.empty}, False), ("restore", {"snapshot": "efi"}, True),
                                     ("rebuild", {}, True)):
            self.assertEqual(expected, self.has_uefi(self.client.call("POST", f"/instances/box/{path}?wait=600", body)))
        self.client.delete(self.client.show("box")["uuid"])

    def test_an_instance_of_an_older_release_keeps_its_bios(self):
        # That release has stored the same as for this request.
        request = self.request("old", self.partitioned(), uefi=False)
        self.assertFalse(self.has_uefi(self.client.call("POST", "/instances", request)))
        del request["uefi"]
        self.assertEqual([], self.client.call("PUT", "/instances/old", request)["differences"])
        self.assertFalse(self.has_uefi(self.client.call("POST", "/instances/old/rebuild?wait=600")))
        self.client.call("PUT", "/instances/old", {**request, "memory": 129, "replace": True})
        self.assertFalse(self.has_uefi(self.client.show("old")))
        self.client.delete(self.client.show("old")["uuid"])

    def test_a_lab_and_its_group_get_uefi_and_count_as_unchanged(self):
        box = self.request("box", self.partitioned())
        member = {key: value for key, value in box.items() if key != "name"}
        group = {"name": "web", "keep": 1, "instance": member}
        lab = json.dumps({"name": "lab", "instances": [box], "groups": [group]})
        self.assertEqual(0, self.run_sf("apply", "-", "--yes", stdin=lab).returncode)
        made = self.client.call("GET", "/instances")
        self.assertEqual([True, True], [self.has_uefi(one) for one in made])
        plan = self.run_sf("apply", "-", "--dry-run", stdin=lab)
        self.assertEqual(0, plan.returncode, plan.stderr)
        self.assertNotRegex(plan.stdout, "replace|uefi")
        self.client.call("DELETE", "/groups/web")
        self.client.delete(self.client.show("box")["uuid"])

    def test_the_recipe_of_the_manual_boots_a_uefi_guest_with_its_addresses(self):
        self.partitioned(size=64 * MB)
        # The firmware's shell starts the kernel of the tiny guest.
        (self.folder / "startup.nsh").write_text(r"fs0:\vmlinuz.efi initrd=\initrd quiet console=ttyS0 net.ifnames=0")
        (self.folder / "app-sdb").write_bytes(disk_images.raw(b"data"))
        self.shell(f"""qemu-img convert '{GUESTS}/tiny.qcow2' tiny.raw
                       mcopy -i tiny.raw ::vmlinuz ::initrd .; mv vmlinuz vmlinuz.efi
                       truncate -s 60M fat; mformat -i fat ::
                       mcopy -i fat vmlinuz.efi initrd startup.nsh ::
                       dd if=fat of=disk.raw bs=1M seek=1 conv=notrunc status=none
                       qemu-img convert -O vmdk -o subformat=streamOptimized disk.raw app-sda""")
        self.shell(examples("Importing a VM")[-1])
        made = self.client.show("app")
        self.assertTrue(self.has_uefi(made))
        self.assertEqual(["vda", "vdb"], [disk["device"] for disk in made["disks"]])
        self.assertEqual([("00:50:56:12:34:56", "10.20.0.15")],
                         [(nic["macaddr"], nic["ipv4"]) for nic in made["interfaces"]])
        self.client.wait_console(made["uuid"], r"TINY IP=10\.20\.0\.15", 180)
        self.client.delete(made["uuid"])
