# SPDX-License-Identifier: Apache-2.0
"""Records the processor time of each case in the JUnit file: that of pytest, of the programs that it starts, and of
its test hosts and machines."""

import atexit
import os
from collections.abc import Generator

import pytest

import cgroups
import machines
from bed import Bed, why_no_hosts


def pytest_sessionstart(session: pytest.Session) -> None:
    if not session.config.option.against and not why_no_hosts():
        session.config.pluginmanager.register(ProcessorTime())


class ProcessorTime:
    """Moves this process into a cgroup of its own. The kernel's times of children would count a daemon twice,
    because it is both a child and a process of a host."""

    def __init__(self) -> None:
        self.group = f"shakenfist-tests.{os.getpid()}"
        self.used: dict[str, float] = {}
        hierarchy = cgroups.accounting()
        self.origin = cgroups.own_group(hierarchy)
        (hierarchy.mount / self.group).mkdir(exist_ok=True)
        atexit.register(self.leave)
        (hierarchy.mount / self.group / "cgroup.procs").write_text("0")

    def lap(self) -> float:
        groups = (self.group, Bed(os.environ.get("SF_HOSTS_DIR", "/nonexistent")).cgroup, machines.LAN)
        before, self.used = self.used, {group: cgroups.processor_seconds(group) for group in groups}
        return sum(max(self.used[group] - before.get(group, 0), 0) for group in groups)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_teardown(self, item: pytest.Item) -> Generator:
        seconds = self.lap()  # The teardown may remove a cgroup.
        yield
        item.user_properties.append(("processor_seconds", round(seconds + self.lap(), 2)))

    def leave(self) -> None:
        (self.origin / "cgroup.procs").write_text("0")
        cgroups.kill_and_remove(self.group)
