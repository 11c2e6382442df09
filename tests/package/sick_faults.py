# SPDX-License-Identifier: Apache-2.0
"""Faults that leave a machine alive. Each lasts as long as its context."""

import contextlib
import functools
import threading
from collections.abc import Callable, Iterator
from typing import NamedTuple

from disks import MachineWithDisk
from machines import Machine, cgroups
from full_disk import fill

STORAGE = "/srv/shakenfist"


@contextlib.contextmanager
def repeated(work: Callable[[], object], seconds: float) -> Iterator[None]:
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(seconds):
            work()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def between(machine: Machine, begin: str, end: str) -> Iterator[None]:
    """`end` may fail, because the node may have replaced what `begin` has broken."""
    machine.run(begin).check_returncode()
    try:
        yield
    finally:
        machine.run(end)


@contextlib.contextmanager
def full_disk(machine: MachineWithDisk) -> Iterator[None]:
    """The disk is still full after a power cut."""
    filler = machine.disk / "filler"

    def take_free_space() -> None:
        with machine.mounted:
            fill(filler)

    take_free_space()
    machine.run("sync --data /srv/filler /srv")
    with repeated(take_free_space, 0.5):
        yield
    filler.unlink()


@contextlib.contextmanager
def slow_disk(machine: Machine, queue: int = 256) -> Iterator[None]:
    """One writer keeps requests in the queue of a rotating disk. With 256, each write waits for almost 2 s."""
    device = machine.disk.stat().st_dev
    machine.run("dd if=/dev/zero of=/srv/busy bs=1M count=16 conv=fsync").check_returncode()
    cgroups.limit_writes(machine.cgroup, device, 150)
    writer = f"qemu-img bench -w -f raw -t none -i native -d {queue} -c 1000000 -S 8192 /srv/busy"
    with between(machine, f"systemd-run -u busy {writer}", "systemctl stop busy; rm /srv/busy"):
        yield
        machine.run("systemctl is-active busy").check_returncode()
        cgroups.limit_writes(machine.cgroup, device, None)


@contextlib.contextmanager
def no_cpu(machine: Machine) -> Iterator[None]:
    cgroups.limit_processor(machine.cgroup, 2)
    try:
        yield
    finally:
        cgroups.limit_processor(machine.cgroup, None)


def unwritable_disk(machine: Machine) -> contextlib.AbstractContextManager:
    """ext4 also refuses writes to immutable files that are open. Directories come first, so that no file vanishes."""
    each = f"for type in d f; do find {STORAGE} -xdev -type $type -print0 | xargs -0 chattr {{}}; done"
    return between(machine, each.format("+i"), each.format("-i"))


def unwritable_instances(machine: Machine) -> contextlib.AbstractContextManager:
    return between(machine, f"chattr +i {STORAGE}/instances", f"chattr -i {STORAGE}/instances")


def frozen(program: str, machine: Machine) -> contextlib.AbstractContextManager:
    pids = machine.run(f"pidof {program}").stdout.strip()
    return between(machine, f"kill -STOP {pids}", f"kill -CONT {pids}")


def no_descriptors(machine: Machine) -> contextlib.AbstractContextManager:
    """Like a leak, it ends with the process. So a restart by systemd's watchdog heals it."""
    limit = "prlimit --pid " + machine.run("systemctl show -P MainPID sf-node").stdout.strip()
    before = machine.run(f"{limit} --nofile --noheadings -o SOFT").stdout.strip()
    return between(machine, f"{limit} --nofile=16:", f"{limit} --nofile={before}:")


class Fault(NamedTuple):
    on: Callable[[Machine], contextlib.AbstractContextManager]
    is_slowness: bool = False  # Users may have to wait, and a notice is enough.
    costs_replica: bool = False  # The status must say so, even if no user notices.


FAULTS = {
    "full-disk": Fault(full_disk, costs_replica=True),
    "unwritable-instances": Fault(unwritable_instances),
    "unwritable-disk": Fault(unwritable_disk, costs_replica=True),
    "libvirtd": Fault(functools.partial(frozen, "libvirtd")),
    "dockerd": Fault(functools.partial(frozen, "dockerd")),
    "mariadbd": Fault(functools.partial(frozen, "mariadbd"), costs_replica=True),
    "sf-services": Fault(functools.partial(frozen, "sf-services")),
    "no-descriptors": Fault(no_descriptors),
    "slow-disk": Fault(slow_disk, is_slowness=True, costs_replica=True),
    "no-cpu": Fault(no_cpu, is_slowness=True),
}
