# SPDX-License-Identifier: Apache-2.0
"""The control groups of test hosts: BED/HOST in every hierarchy the machine has, version 1 or 2.

`down` also uses them to find every process of a host, because a process cannot leave its cgroup by
forking.
"""

import os
import pathlib
import signal
import time
from typing import NamedTuple

# A version 2 cgroup either contains processes or passes controllers on to its children. A host's
# cgroup must pass them on to those of libvirt and Docker, so its own processes are in this leaf.
LEAF = "init"


class Hierarchy(NamedTuple):
    mount: pathlib.Path
    version: int
    options: str  # what mount(8) needs to mount it a second time

    @property
    def type(self):
        return "cgroup" if self.version == 1 else "cgroup2"


def hierarchies():
    found = []
    for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines():
        fields, _, rest = line.partition(" - ")
        mount, (kind, _, options) = fields.split()[4], rest.split()
        if not mount.startswith("/sys/fs/cgroup") or kind not in ("cgroup", "cgroup2"):
            continue
        if kind == "cgroup2":
            found.append(Hierarchy(pathlib.Path(mount), 2, ""))
            continue
        common = ("rw", "ro", "xattr", "noprefix", "clone_children", "cpuset_v2_mode")
        own = [o for o in options.split(",") if o not in common and not o.startswith("release_")]
        named = own[0].startswith("name=")
        found.append(Hierarchy(pathlib.Path(mount), 1, ",".join(["none"] * named + own)))
    if not found:
        raise RuntimeError("no cgroup file system below /sys/fs/cgroup: hosts cannot be kept apart")
    return found


def make(group):
    """Makes BED/HOST in every hierarchy."""
    for hierarchy in hierarchies():
        path = hierarchy.mount
        for part in pathlib.Path(group).parts:
            if hierarchy.version == 2:
                pass_controllers_on(path)
            path = path / part
            path.mkdir(exist_ok=True)
            # A new version 1 cpuset refuses tasks until it has processors and memory nodes.
            for file in ("cpuset.cpus", "cpuset.mems"):
                if hierarchy.version == 1 and (path / file).exists():
                    (path / file).write_text((path.parent / file).read_text())
        # New groups below it copy these. Otherwise, if libvirt starts two domains together, one can
        # fail with "No space left on device", because its cpuset is still empty.
        if (path / "cpuset.cpus").exists() and hierarchy.version == 1:
            (path / "cgroup.clone_children").write_text("1")


def pass_controllers_on(path):
    for controller in (path / "cgroup.controllers").read_text().split():
        try:
            (path / "cgroup.subtree_control").write_text("+" + controller)
        except OSError:
            pass  # In use by version 1, or not available here. The host works without it.


def weigh(group, times):
    """Gives the group as much of busy processors as this many other groups get together, up to 100."""
    for hierarchy in hierarchies():
        file, default = ("cpu.shares", 1024) if hierarchy.version == 1 else ("cpu.weight", 100)
        if (path := hierarchy.mount / group / file).exists():
            path.write_text(str(default * min(times, 100)))


def limit_processor(group, percent):
    """Limits the group to this share of one core. None lifts the limit."""
    microseconds = percent and percent * 1000
    write_limit(group, {"cpu.cfs_quota_us": microseconds or -1, "cpu.max": microseconds or "max"})


def limit_writes(group, device, rate, unit="iops"):
    """Limits the group's writes to the block device with this number, in iops or bps. None lifts the limit."""
    disk = f"{os.major(device)}:{os.minor(device)}"
    write_limit(group, {f"blkio.throttle.write_{unit}_device": f"{disk} {rate or 0}",
                        "io.max": f"{disk} w{unit}={rate or 'max'}"})


def freeze(group):
    """No process of the group returns from the kernel any more, but each can be killed. Needs version 2."""
    write_limit(group, {"cgroup.freeze": 1})


def write_limit(group, values):
    """`values` has the file of each cgroup version, with its text."""
    for hierarchy in hierarchies():
        for file, value in values.items():
            if (path := hierarchy.mount / group / file).exists():
                path.write_text(str(value))
                return
    raise RuntimeError(f"the cgroups of this machine have none of {list(values)}")


def enter(group):
    """Moves the calling process into the group."""
    for path in entrances(group):
        path.write_text("0")


def entrances(group):
    """The files to which a process writes 0 to enter the group."""
    for hierarchy in hierarchies():
        top = hierarchy.mount / group
        leaf = top / LEAF
        yield (leaf if leaf.exists() else top) / "cgroup.procs"


def settle(group):
    """Moves the group's processes to its leaf, once it is the root of a cgroup namespace."""
    for hierarchy in hierarchies():
        if hierarchy.version == 2:
            top = hierarchy.mount / group
            (top / LEAF).mkdir()
            for pid in (top / "cgroup.procs").read_text().split():
                (top / LEAF / "cgroup.procs").write_text(pid)
            pass_controllers_on(top)


def holds(group, pid):
    try:
        return f"/{group}/" in pathlib.Path(f"/proc/{pid}/cgroup").read_text().replace("\n", "/\n")
    except OSError:
        return False


def processes(group):
    found = set()
    for hierarchy in hierarchies():
        # Groups can disappear during the walk. os.walk tolerates this, rglob does not.
        for folder, _, _ in os.walk(hierarchy.mount / group):
            try:
                text = pathlib.Path(folder, "cgroup.procs").read_text()
            except OSError:
                continue
            found.update(int(pid) for pid in text.split())
    return found


def accounting():
    """The hierarchy that counts processor time."""
    found = hierarchies()
    return next((h for h in found if h.version == 2), None) or next(h for h in found if "cpuacct" in h.options)


def own_group(hierarchy):
    """The folder of the calling process's group."""
    lines = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    controllers = set(hierarchy.options.split(","))
    return next(hierarchy.mount / path.lstrip("/") for _, names, path in lines if controllers & set(names.split(",")))


def processor_seconds(group):
    """The processor time that the group and all groups below it have used. 0 if it does not exist."""
    hierarchy = accounting()
    path = hierarchy.mount / group
    if not path.exists():
        return 0
    if hierarchy.version == 1:
        return int((path / "cpuacct.usage").read_text()) / 1e9
    return int((path / "cpu.stat").read_text().split()[1]) / 1e6


def kill_and_remove(group, seconds=20):
    """Ends every process of the group and removes it, with all groups below it."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for pid in processes(group):
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        if remove(group):
            return
        time.sleep(0.02)
    raise RuntimeError(f"processes {sorted(processes(group))} of {group} do not end")


def remove(group):
    gone = True
    for hierarchy in hierarchies():
        top = hierarchy.mount / group
        for path in sorted((top, *top.rglob("*/")), reverse=True):  # children before their parents
            try:
                path.rmdir()
            except FileNotFoundError:
                pass
            except OSError:
                gone = False
    return gone
