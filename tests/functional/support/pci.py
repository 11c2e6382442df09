# SPDX-License-Identifier: Apache-2.0
"""Provides a made-up /sys/bus/pci/devices in a test host. tests/package/machine has a real one."""

import shutil
import struct

CARD, SOUND = "10de:2684", "10de:22ba"
MOUNT = "/sys/bus/pci/devices"


class MadeUpPci:
    def __init__(self, bed, host):
        self.bed, self.host = bed, host
        self.folder = bed.disk(host) / "srv/pci"
        (self.folder / "devices").mkdir(parents=True)
        bed.run(host, "mount", "--bind", "/srv/pci/devices", MOUNT)

    def close(self):
        self.bed.run(self.host, "umount", MOUNT)
        shutil.rmtree(self.folder)

    def add(self, slot, model, group, *, driver="vfio-pci", serial=0, resets=True, gigabytes=1, kind="0x030000"):
        """Adds a function. Bus 00 is the root, and each other bus has a bridge."""
        bus = slot.split(":")[1]
        path = f"pci0000:00/{'' if bus == '00' else f'0000:00:{bus}.0/'}{slot}"
        folder = self.folder / path
        folder.mkdir(parents=True)
        vendor, product = model.split(":")
        start = 1 << 40
        for name, text in {"vendor": f"0x{vendor}", "device": f"0x{product}", "class": kind,
                           "resource": f"{start:#018x} {start + (gigabytes << 30) - 1:#018x} 0x14220c"}.items():
            (folder / name).write_text(text + "\n")
        # The serial number is the second capability of PCI Express.
        config = bytearray(4096)
        struct.pack_into("<I", config, 0x100, 0x148 << 20 | 0x10001)
        struct.pack_into("<IQ", config, 0x148, 0x10003, serial)
        (folder / "config").write_bytes(config)
        (folder / "driver").symlink_to(f"../drivers/{driver}")
        (folder / "iommu_group").symlink_to(f"../iommu_groups/{group}")
        if resets:
            (folder / "reset").touch()
        (self.folder / "devices" / slot).symlink_to(f"/srv/pci/{path}")

    def add_card(self, bus, **options):
        """Adds a graphics card with its sound, which has no reset of its own."""
        self.add(f"0000:{bus}:00.0", CARD, int(bus, 16), **options)
        self.add(f"0000:{bus}:00.1", SOUND, int(bus, 16), resets=False, gigabytes=0, kind="0x040300")

    def clear(self):
        for link in (self.folder / "devices").iterdir():
            link.unlink()
        shutil.rmtree(self.folder / "pci0000:00", ignore_errors=True)
