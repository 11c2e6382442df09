# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of the package. They need the target deb in $SF_BUILD, which is build/test by default."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

from bed import why_no_hosts
from machines import Machine, booted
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
