# SPDX-License-Identifier: Apache-2.0
"""Makes disk images that each have a mark of their own, and finds the marks again without the product's code."""

import gzip
import hashlib
import pathlib
import struct
import subprocess
import tempfile
from typing import NamedTuple

from support import disk_images

PLACE, LENGTH = 700, 32  # of the mark on a disk
OFFSET_BITS = 0x00fffffffffffe00
GOOD_KINDS = ("raw", "qcow2", "vmdk", "vdi", "raw.gz", "qcow2.gz")
BAD_KINDS = ("text", "cut qcow2", "cut qcow2.gz", "cut vmdk", "large qcow2", "large qcow2.gz")


class File(NamedTuple):
    kind: str
    mark: bytes
    digest: str

    @property
    def is_disk(self):
        return self.kind != "text" and not self.kind.startswith("cut")

    @property
    def fits(self):
        """Whether a disk of 1 GB can be made from it."""
        return self.is_disk and not self.kind.startswith("large")


def new_mark(rng):
    return rng.randbytes(LENGTH // 2).hex().encode()


def describe(kind, mark, data):
    return File(kind, mark, hashlib.sha256(data).hexdigest())


def make_image(kind, mark):
    if kind == "text":
        return mark
    flaw, _, name = kind.rpartition(" ")
    data = disk_images.raw(mark, 128 << 10)
    if not name.startswith("raw"):
        with tempfile.TemporaryDirectory() as folder:
            source, target = pathlib.Path(folder, "source"), pathlib.Path(folder, "target")
            with source.open("wb") as file:
                file.write(data)
                file.truncate(2 << 30 if flaw == "large" else len(data))
            subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", name.removesuffix(".gz"), source, target],
                           check=True)
            data = target.read_bytes()
    if flaw == "cut":  # It lacks the block with the boot sector. The mark still makes it unique.
        data = data[:data.index(mark) - PLACE - 2 * LENGTH] + mark
    return gzip.compress(data, 1) if name.endswith(".gz") else data


def mark_in(qcow2):
    """Returns None if the file leaves its first cluster to the image below it. See QEMU's docs/interop/qcow2."""
    at, = struct.unpack_from(">Q", qcow2, 40)
    for _ in ("L1", "L2"):
        at = struct.unpack_from(">Q", qcow2, at)[0] & OFFSET_BITS
        if not at:
            return None
    return qcow2[at + PLACE:at + PLACE + LENGTH]


def layers_of_disk(node, instance, disk=0, directory="instances"):
    """Yields the file of a disk, and then that of its image, if it has one."""
    root = node.bed.proc(node.host) / "root"  # It also has what the host has mounted.
    storage = root / node.options["STORAGE_PATH"].lstrip("/")
    qcow2 = (storage / directory / instance / f"disk{disk}.qcow2").read_bytes()
    yield qcow2
    at, length = struct.unpack_from(">QI", qcow2, 8)
    if at:
        yield (root / qcow2[at:at + length].decode().lstrip("/")).read_bytes()


def mark_on_disk(node, instance, disk=0, directory="instances"):
    """Returns what the guest would read. A blank disk has None."""
    return next(filter(None, map(mark_in, layers_of_disk(node, instance, disk, directory))), None)


def write_mark(node, instance, mark, disk=0, place=PLACE):
    """Does what a guest would do. No QEMU may have the disk open."""
    path = f"{node.options['STORAGE_PATH']}/instances/{instance}/disk{disk}.qcow2"
    subprocess.run(node.bed.inside(node.host, "qemu-io", "-f", "qcow2", "-t", "unsafe", "-c",
                                   f"write -q -s /dev/stdin {place} {LENGTH}", path), input=mark, check=True)
