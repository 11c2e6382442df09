# SPDX-License-Identifier: Apache-2.0
"""Tests the choice of the firmware, with descriptors as other systems have them, and its certificates."""

import json
import pathlib

from support.case import NodeTest
from support.cluster import gate

pytestmark = gate
OLD, NEW = b"Microsoft Windows Production PCA 2011", b"Windows UEFI CA 2023"
PROBLEM = "lacks Microsoft's certificates of 2023"


class Firmware(NodeTest):
    on_victim = True

    def add_to_host(self, path: str, content: bytes) -> None:
        file = self.bed.proc(self.node.host) / "root" / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        self.addCleanup(file.unlink, missing_ok=True)

    def describe_first(self, mapping: dict, features: list[str]) -> None:
        self.add_to_host("/etc/qemu/firmware/00-first.json", json.dumps({
            "description": "first", "interface-types": ["uefi"], "mapping": mapping, "features": features, "tags": [],
            "targets": [{"architecture": "x86_64", "machines": ["pc-q35-*"]}]}).encode())

    def create(self, name: str, secure_boot: bool = True) -> str:
        uuid = self.client.create(name, memory=128, windows=True, uefi=True, secure_boot=secure_boot)["uuid"]
        self.client.wait(uuid, "created")
        self.client.call("POST", f"/instances/{uuid}/poweroff")
        return uuid

    def test_a_firmware_without_variables_is_passed_over(self) -> None:
        if int(self.node.virsh("--version").split(".")[0]) < 11:
            self.skipTest("the node asks only libvirt 11 and later for a type of loader")
        self.describe_first({"device": "memory", "filename": "/usr/share/ovmf/OVMF.fd"}, ["amd-sev", "amd-sev-es"])
        uuid = self.create("plain", secure_boot=False)
        self.assertTrue((self.node.folder(uuid) / "nvram.fd").exists())
        self.assertNotIn(PROBLEM, self.client.history(uuid))

    def test_the_check_and_the_events_name_old_certificates(self) -> None:
        shipped = pathlib.Path("/usr/share/OVMF/OVMF_VARS_4M.ms.fd").read_bytes()
        self.assertIn(OLD, shipped)
        self.describe_first(
            {"device": "flash", "executable": {"filename": "/usr/share/OVMF/OVMF_CODE_4M.ms.fd", "format": "raw"},
             "nvram-template": {"filename": "/srv/variables.fd", "format": "raw"}},
            ["enrolled-keys", "requires-smm", "secure-boot"])
        # Only the names are changed, so that the test has both kinds with any release of the firmware.
        for name, variables in (("old", shipped.replace(NEW, NEW.upper())),
                                ("new", shipped.replace(b"Microsoft Corporation", NEW + b" ", 1))):
            with self.subTest(name):
                self.add_to_host("/srv/variables.fd", variables)
                for said in (self.node.tool("check").stdout, self.client.history(self.create(name))):
                    self.assertEqual(name == "old", PROBLEM in said, said)
