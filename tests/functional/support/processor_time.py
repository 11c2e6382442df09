# SPDX-License-Identifier: Apache-2.0
"""Measures the processor time of tests: of this process, of the programs that it starts, and of its test hosts."""

import atexit
import os
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "hosts"))
import cgroups  # noqa: E402
from bed import Bed  # noqa: E402


class ProcessorTime:
    """Moves this process into a cgroup of its own. The kernel's times of children would count a daemon twice,
    because it is both a child and a process of a host."""

    def __init__(self):
        self.group = f"shakenfist-tests-{os.getpid()}"
        hierarchy = cgroups.accounting()
        self.path = hierarchy.mount / self.group
        self.origin = cgroups.own_group(hierarchy)
        self.path.mkdir(exist_ok=True)
        atexit.register(self.leave)
        (self.path / "cgroup.procs").write_text("0")

    def seconds(self):
        bed = Bed(os.environ.get("SF_HOSTS_DIR", "/nonexistent"))
        return cgroups.processor_seconds(self.group) + cgroups.processor_seconds(bed.cgroup)

    def leave(self):
        (self.origin / "cgroup.procs").write_text("0")
        cgroups.kill_and_remove(self.group)
