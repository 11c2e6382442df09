# SPDX-License-Identifier: Apache-2.0
"""A node that can be broken in more ways than those of the functional tests: its small disk can be
filled, and its clock can be changed."""

import os
import pathlib
import shutil
import subprocess
import threading

from full_disk import fill
from support.cluster import HOSTS, Node, confined

DISK_MIB = 8192  # almost nothing is ever written
RESERVE_GIB = 1
FAKETIME = f"/usr/lib/{os.uname().machine}-linux-gnu/faketime/libfaketimeMT.so.1"


class BreakableNode(Node):
    """Its storage is a separate file system, in a file on the host's disk. It survives a power
    failure, and the machine's own disk is not filled.

    `wanted` says whether the daemon should run, as systemd would know it (see keep_up)."""

    def __init__(self, bed, host, **options):
        super().__init__(bed, host, DISK_RESERVE=str(RESERVE_GIB), **options)
        self.folder_there = "/" + str(self.storage.relative_to(bed.disk(host)))
        self.disk = bed.disk(host) / "srv" / f"{self.name}.ext4"
        self.clock = bed.dir / host / "clock"
        self.wanted = False
        self.lock = threading.RLock()  # for `wanted` and the process
        self.set_clock(0)
        with open(self.disk, "wb") as file:
            file.truncate(DISK_MIB << 20)
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-O", "^has_journal", str(self.disk)],
                       check=True)
        self.plug_in_disk()

    def plug_in_disk(self):
        """Must be called after each boot. The end of the host unmounts the disk, and
        so removes the loop device."""
        device = subprocess.run(["losetup", "--find", "--show", str(self.disk)], check=True,
                                text=True, capture_output=True).stdout.strip()
        minor = os.minor(os.stat(device).st_rdev)
        try:
            self.bed.run(self.host, "sh", "-ec", f"""
                rm -f {device}
                mknod -m 600 {device} b 7 {minor}
                mkdir -p {self.folder_there}
                mount {device} {self.folder_there}
                chmod 711 {self.folder_there}""")
        finally:
            subprocess.run(["losetup", "--detach", device], check=True)
        pid = (self.bed.dir / self.host / "pid").read_text().strip()
        self.storage = pathlib.Path(f"/proc/{pid}/root{self.folder_there}")

    def command(self, *words, program=None):
        """Runs a program with the changed clock. Its children inherit the clock,
        which the test does not check."""
        return [str(HOSTS), "exec", self.host, "--", *confined(), "env", f"LD_PRELOAD={FAKETIME}",
                f"FAKETIME_TIMESTAMP_FILE={self.clock}", "FAKETIME_CACHE_DURATION=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1",
                *super().command(*words, program=program)[-1 - len(words):]]

    def environment(self, options=None, **variables):
        """AddressSanitizer wants to be loaded first, but it also works when it
        is loaded after the clock."""
        made = super().environment(options, **variables)
        made["ASAN_OPTIONS"] = ":".join(filter(None, [made.get("ASAN_OPTIONS"),
                                                      "verify_asan_link_order=0"]))
        return made

    # ---- systemd's part --------------------------------------------------------------------------

    def bring_up(self):
        with self.lock:
            self.wanted = True
            if not self.running():
                self.start(wait=False)

    def bring_down(self, how):
        """Ends the daemon by `how`. It does not start again before bring_up()."""
        with self.lock:
            self.wanted = False
            if self.running():
                how()

    def keep_up(self):
        """Starts the daemon again if it has ended by itself, and returns its exit status."""
        with self.lock:
            if not self.wanted or self.running():
                return None
            status = self.process.returncode
            self.start(wait=False)
            return status

    def stop(self, seconds=30):
        try:
            return super().stop(seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.stacks()}") from None

    def stacks(self):
        """What the daemon's threads are doing. Their stacks are included if gdb is installed."""
        pids = f"{self.process.pid},{self.pid}"
        said = [["ps", "-o", "pid,stat,wchan:30,args", "-p", pids]]
        if shutil.which("gdb"):
            said.append(["gdb", "-p", str(self.pid), "-batch", "-ex", "thread apply all bt 25"])
        return "".join(subprocess.run(command, text=True, stdin=subprocess.DEVNULL, check=False,
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
                       for command in said)

    # ---- clock and disk --------------------------------------------------------------------------

    def set_clock(self, seconds):
        """Sets the difference between the daemon's and the host's clock. The file is replaced at
        once, because the daemon reads it all the time."""
        new = self.clock.with_suffix(".new")
        new.write_text(f"{seconds:+d}\n")
        new.rename(self.clock)

    def fill_disk(self, to_reserve):
        fill(self.filler, (RESERVE_GIB << 30) + (8 << 20) if to_reserve else 0)

    def empty_disk(self):
        self.filler.unlink(missing_ok=True)

    @property
    def filler(self):
        return self.storage / "filler"
