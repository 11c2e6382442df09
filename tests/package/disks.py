# SPDX-License-Identifier: Apache-2.0
"""Machines whose disks can be slow, and forget in a power cut whatever was not flushed."""

import fcntl
import os
import pathlib
import struct
import subprocess
import tempfile
import threading

from machines import Machine, cgroups, wait_for

EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
LOOP_MAJOR = 7


def backing_file_of(device: int) -> pathlib.Path | None:
    """Returns None unless the number is that of a loop device in use."""
    if os.major(device) != LOOP_MAJOR:
        return None
    try:
        name = pathlib.Path(f"/sys/dev/block/{LOOP_MAJOR}:{os.minor(device)}/loop/backing_file").read_text()
    except OSError:
        return None
    return pathlib.Path(name.removesuffix("\n"))


class Disk:
    """An ext4 on a loop device."""

    def __init__(self, image: pathlib.Path, mount_point: pathlib.Path, size: str, *options: str) -> None:
        self.image, self.mount_point = image.resolve(), mount_point
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-J", "size=32", *options, image, size],
                       check=True, stdout=subprocess.DEVNULL)
        self.mount()

    def mount(self) -> None:
        subprocess.run(["mount", "--mkdir", "-o", "loop,noinit_itable", self.image, self.mount_point], check=True)

    def lose_power(self) -> None:
        """The ioctl stops whichever file system the descriptor is in. Without our mount, that would be this
        machine's own. So the descriptor itself is checked, and the path is not used again."""
        descriptor = os.open(self.mount_point, os.O_RDONLY | os.O_DIRECTORY)
        try:
            if backing_file_of(os.fstat(descriptor).st_dev) != self.image:
                raise RuntimeError(f"{self.image} is not mounted at {self.mount_point}")
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def unmount(self) -> None:
        """Returns when the kernel has dropped its cache. Until then, a mount would get the stopped file system."""
        device = self.mount_point.stat().st_dev
        subprocess.run(["umount", "--lazy", self.mount_point], check=True)
        wait_for(lambda: backing_file_of(device) != self.image, 120, f"{self.image} is no longer in use")


def why_no_power_cuts() -> str:
    if all(hierarchy.version == 1 for hierarchy in cgroups.hierarchies()):
        return "freezing a machine needs cgroups of version 2"
    with tempfile.TemporaryDirectory(prefix="shakenfist-disk.", dir="/var/tmp") as folder:
        try:
            disk = Disk(pathlib.Path(folder, "image"), pathlib.Path(folder, "mounted"), "256M")
        except subprocess.CalledProcessError as error:
            return f"this kernel cannot mount ext4 on a loop device: {error}"
        try:
            disk.lose_power()
        except OSError as error:
            return f"this kernel cannot shut down an ext4: {error}"
        finally:
            disk.unmount()
    return ""


class MachineWithDisk(Machine):
    """It has one disk for /srv, and one for all else, such as /etc and the backups. So a full /srv spares the system,
    and the database's flushes do not save the other disk's files by accident."""

    def make_disks(self) -> None:
        self.mounted = threading.Lock()  # Other threads hold it while they write to self.disk.
        self.disks = [Disk(self.folder.with_suffix(".system"), self.folder, "20G"),
                      Disk(self.folder.with_suffix(".srv"), self.disk, "100G", "-T", "largefile")]

    def flush(self) -> None:
        """Saves what the test has prepared."""
        subprocess.run(["sync", "--file-system", self.folder, self.disk], check=True)

    def freeze(self) -> None:
        if self.is_on():
            cgroups.freeze(self.cgroup)

    def cut_power(self) -> None:
        self.freeze()
        with self.mounted:
            for disk in reversed(self.disks):
                disk.lose_power()
            self.kill()
            for disk in reversed(self.disks):
                disk.unmount()
            for disk in self.disks:
                disk.mount()
