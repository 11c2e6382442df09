# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of the package. They need the target deb in $SF_BUILD, which is build/test by default."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

from bed import why_no_hosts
from disks import MachineWithDisk, why_no_power_cuts
from machines import Machine, booted
from rented import enter_namespace, namespaces_restored
from replicas import Cluster, NewCluster, install, install_next_mariadb
from support.cluster import BUILD, GUESTS, ROOT


@pytest.fixture(scope="session")
def root() -> None:
    if reason := why_no_hosts():
        pytest.skip(reason)


@pytest.fixture(scope="session")
def deb(root: None) -> pathlib.Path:
    return next(BUILD.glob("shakenfist_*.deb"), None) or pytest.fail(f"{BUILD} has no package: build the target deb")


@pytest.fixture(scope="session")
def deb_of(root: None) -> Callable[[str], str]:
    """Builds the package of a commit."""
    return lambda commit: subprocess.check_output([ROOT / "tests/package/of", commit], text=True).strip()


@pytest.fixture(scope="session")
def tiny(root: None) -> pathlib.Path:
    subprocess.run([ROOT / "tests/guests/tiny"], check=True)
    return GUESTS / "tiny.qcow2"


@pytest.fixture(scope="module")
def boot(deb: pathlib.Path) -> Iterator[Callable[..., list[Machine]]]:
    """Boots machines that run until the module ends. Each has the package as /this.deb. See machines.booted."""
    def boot_machines(*names: str, files: dict | None = None, **options: object) -> list[Machine]:
        return stack.enter_context(booted(names, {"this.deb": deb, **(files or {})}, **options))

    with contextlib.ExitStack() as stack:
        yield boot_machines


@pytest.fixture(scope="session")
def power_cuts(root: None) -> None:
    if reason := why_no_power_cuts():
        pytest.skip(reason)


@pytest.fixture
def new_machines(deb: pathlib.Path, power_cuts: None,
                 request: pytest.FixtureRequest) -> Iterator[Callable[..., list[MachineWithDisk]]]:
    """Each case gets new machines with the package, and runs in their network. Their journals remain beside it."""
    def make(size: int, older: str | None = None, next_mariadb: bool = False) -> list[MachineWithDisk]:
        machines = stack.enter_context(booted(("n1", "n2", "n3")[:size], {"this.deb": deb, "first.deb": older or deb},
                                              without=("mariadb.service",), kind=MachineWithDisk))
        journals = (machine.run("journalctl -u sf-node -u sf-database").stdout for machine in machines)
        stack.callback(lambda: deb.with_name(f"{request.node.name}.journal").write_text("".join(journals)))
        for machine in machines:
            install(machine, "/first.deb")
            if next_mariadb:
                install_next_mariadb(machine)
        stack.enter_context(namespaces_restored("net"))
        enter_namespace(machines[0].lan)
        return machines

    with contextlib.ExitStack() as stack:
        yield make


@pytest.fixture
def new_cluster(new_machines: Callable[..., list[MachineWithDisk]]) -> NewCluster:
    return lambda size=3, **options: Cluster(new_machines(size, **options))
