# SPDX-License-Identifier: Apache-2.0
"""Disk images to offer, as bytes: small ones that do not boot, and malicious ones."""

import bz2
import functools
import gzip
import lzma
import pathlib
import struct
import subprocess
import tempfile


HALT = b"\xfa\xf4\xeb\xfc"  # cli; hlt; and again


@functools.lru_cache(maxsize=None)
def qcow2(size="1M", *options):
    """An image made by qemu-img with these options. Its domain starts in half a second and idles: a guest
    without a boot sector would ask the network for one, and keep a processor busy."""
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder) / "image.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", *options, str(path), size],
                       check=True, cwd=folder)
        if not options:
            sector = pathlib.Path(folder) / "sector"
            sector.write_bytes(HALT.ljust(510, b"\0") + b"\x55\xaa")
            subprocess.run(["qemu-io", "-f", "qcow2", "-c", f"write -q -s {sector} 0 512", str(path)], check=True)
        return path.read_bytes()


def with_compressed_clusters(image):
    """A qcow2 image like those that vendors publish, which a node unpacks."""
    with tempfile.TemporaryDirectory() as folder:
        plain, packed = pathlib.Path(folder, "plain"), pathlib.Path(folder, "packed")
        plain.write_bytes(image)
        subprocess.run(["qemu-img", "convert", "-c", "-f", "qcow2", "-O", "qcow2", plain, packed], check=True)
        return packed.read_bytes()


def raw(mark=b"", size=1 << 20):
    """A raw disk with the signature of a partition table. `mark` makes its content unique."""
    disk = bytearray(size)
    disk[:len(HALT)] = HALT  # A guest that executes zeros keeps a processor busy.
    disk[510:512] = b"\x55\xaa"
    disk[700:700 + len(mark)] = mark
    return bytes(disk)


def compressed(data):
    """The data in each compression that nodes can unpack, by file name extension."""
    zstd = subprocess.run(["zstd", "-q", "-c"], input=data, stdout=subprocess.PIPE, check=True)
    return {"gz": gzip.compress(data), "xz": lzma.compress(data), "bz2": bz2.compress(data),
            "zst": zstd.stdout}


def gzip_bomb(gigabytes):
    """A small gzip file that unpacks to this size. It repeats a compressed block of zeros."""
    return gzip.compress(bytes(64 << 20)) * (gigabytes * 16)


def backing_file(path):
    return qcow2("1M", "-u", "-F", "raw", "-b", path)


def external_data_file():
    """An image that claims to have its data in another file, here /etc/passwd."""
    with tempfile.TemporaryDirectory() as folder:
        path, data = pathlib.Path(folder) / "image.qcow2", pathlib.Path(folder) / "data.raw"
        command = ["qemu-img", "create", "-q", "-f", "qcow2", "-o", f"data_file={data}"]
        subprocess.run([*command, str(path), "1M"], check=True)
        # The name is in a header extension: its length, the text, padding to 8 bytes.
        image, name = path.read_bytes(), str(data).encode()
        at = image.index(name)
        padded = len(name) + -len(name) % 8
        return (image[:at - 4] + struct.pack(">I", len(b"/etc/passwd"))
                + b"/etc/passwd".ljust(padded, b"\0") + image[at + padded:])
