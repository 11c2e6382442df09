# SPDX-License-Identifier: Apache-2.0
"""Skips the slow cases unless they are wanted, and selects functional cases by name and by tier."""

import os

import pytest

TIERS = ("core", "ci", "gate")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--only", action="append", metavar="NAME",
                     help="only these functional cases: networks, test_nat, test_nat.Nat; ~NAME leaves some out")
    parser.addoption("--module", help="of the chosen cases, only those of this module: networks.test_nat")
    parser.addoption("--tier", action="append", choices=TIERS, help="only the cases of these tiers")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """A mark from the collection would not do, because the plugin `steps` collects its cases again."""
    if item.get_closest_marker("slow") and not os.environ.get("SF_LONG"):
        pytest.skip("a slow case: SF_LONG=1")


def covers(name: str, item: pytest.Item) -> bool:
    path = item.nodeid.removeprefix("tests/functional/").replace(".py::", ".").replace("::", ".")
    return any(f"{each}.".startswith(f"{name}.") for each in (path.replace("/", "."), path.partition("/")[2]))


def tier_of(item: pytest.Item) -> str:
    if item.get_closest_marker("slow"):
        return "slow"
    if item.get_closest_marker("alone"):
        return "gate"
    return next((mark.name for mark in item.iter_markers() if mark.name in TIERS), "ci")


def named(config: pytest.Config, items: list[pytest.Item]) -> list[pytest.Item]:
    chosen: dict[pytest.Item, None] = {}
    left_out: set[pytest.Item] = set()
    for name in config.option.only:
        cases = [item for item in items if covers(name.removeprefix("~"), item)]
        if not cases:
            report = pytest.CollectReport(name, "failed", f"there is no test {name}", [])
            config.hook.pytest_collectreport(report=report)
        if name.startswith("~"):
            left_out.update(cases)
        else:
            chosen |= dict.fromkeys(cases)
    return [item for item in chosen if item not in left_out]


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.option.only:
        items[:] = named(config, items)
    if config.option.module:
        items[:] = [item for item in items if covers(config.option.module, item)]
    if config.option.tier:
        items[:] = [item for item in items if tier_of(item) in config.option.tier]
