# SPDX-License-Identifier: Apache-2.0
"""Selects and orders functional cases by the names that tests/tiers gives them."""

import pytest

from tiers import is_part


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--row", action="append", dest="rows", metavar="NAME",
                     help="only these functional cases: networks, test_nat, test_nat.Nat; ~NAME leaves some out")


def covers(row: str, item: pytest.Item) -> bool:
    name = item.nodeid.removeprefix("tests/functional/").replace(".py::", ".").replace("::", ".")
    return is_part(name.replace("/", "."), row) or is_part(name.partition("/")[2], row)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.option.rows:
        return
    chosen: dict[pytest.Item, str] = {}
    left_out: set[pytest.Item] = set()
    for row in config.option.rows:
        cases = [item for item in items if covers(row.removeprefix("~"), item)]
        if not cases:
            config.hook.pytest_collectreport(report=pytest.CollectReport(row, "failed", f"there is no test {row}", []))
        if row.startswith("~"):
            left_out.update(cases)
        else:
            chosen |= {item: max(row, chosen.get(item, ""), key=len) for item in cases}
    items[:] = [item for item in chosen if item not in left_out]
    for item in items:
        item.user_properties.append(("row", f"functional.{chosen[item]}"))
