# SPDX-License-Identifier: Apache-2.0
"""With --postpone-timeouts, a module ends at a timeout without a failure, so that tests/run can run it once more.

The first failure of a module decides, because later ones may be its consequences. A module with the mark `seeded` is
never postponed: its failures may be races, which a second run would hide.
"""

import pathlib
import subprocess
from collections.abc import Generator

import pytest

from support.client import HostDown, WaitTimeout

TIMEOUTS = (WaitTimeout, HostDown, TimeoutError, subprocess.TimeoutExpired)
IS_POSTPONED = pytest.StashKey[bool]()
REASON = "its module has timed out, and runs again"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--postpone-timeouts", type=pathlib.Path, metavar="DIRECTORY",
                     help="skip the rest of a module after a timeout, and log it in DIRECTORY/MODULE/pytest.log")


def is_timeout(error: BaseException | None) -> bool:
    """A timeout in a `finally` must not hide the wrong value before it."""
    chain = []
    while error:
        chain.append(error)
        error = error.__context__
    others = [each for each in chain if not isinstance(each, TIMEOUTS)]
    return others != chain and not any(isinstance(each, AssertionError) for each in others)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo) -> Generator:
    report = (yield).get_result()
    directory = item.config.option.postpone_timeouts
    if not directory or not report.failed or item.get_closest_marker("seeded"):
        return
    module = item.getparent(pytest.Module)
    if not module.stash.setdefault(IS_POSTPONED, is_timeout(call.excinfo and call.excinfo.value)):
        return
    path = directory / f"{item.path.parent.name}.{item.path.stem}" / "pytest.log"
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a", encoding="utf-8") as log:
        print(item.nodeid, report.longreprtext, report.capstdout, report.capstderr, sep="\n", file=log)
    report.outcome, report.longrepr = "skipped", (str(item.path), 0, REASON)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.getparent(pytest.Module).stash.get(IS_POSTPONED, False):
        pytest.skip(REASON)
