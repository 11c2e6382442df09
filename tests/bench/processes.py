# SPDX-License-Identifier: Apache-2.0
"""The resources that processes use: memory in MB, and processor time."""

import pathlib
import re
import time


class Memory:
    """The memory of one or several processes, from the texts of their smaps_rollup."""

    def __init__(self, *rollups):
        self.rollups = rollups

    def sum(self, kind):
        return sum(int(kilobytes) for text in self.rollups
                   for kilobytes in re.findall(rf"^{kind}: +(\d+) kB", text, re.MULTILINE)) / 1024

    @property
    def rss(self):
        return self.sum("Rss")

    @property
    def pss(self):
        """Shared memory is divided by the number of its users."""
        return self.sum("Pss")

    @property
    def private(self):
        return self.sum("Private_Clean") + self.sum("Private_Dirty")


def memory_of(*pids):
    return Memory(*(pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="ascii")
                    for pid in pids))


def cpu_seconds(pid):
    """The processor time of all threads of a process. It is read from the process's clock, whose
    number is made as in clock_getcpuclockid(). /proc only counts in steps of 10 ms, which is too
    coarse for a daemon at rest."""
    return time.clock_gettime(~pid << 3 | 2)


def busy_seconds():
    """The time of all processors of this machine, because the kernel handles packets outside of the programs that
    send them."""
    user, nice, system, _, _, irq, softirq = map(int, pathlib.Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / 100
