# SPDX-License-Identifier: Apache-2.0
"""Gives unittest's classes what they have under unittest's own runner."""

import unittest
from collections.abc import Generator

import pytest


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report() -> Generator:
    """Classes share nodes, and run in the order of their names."""
    (yield).get_result().result.sort(key=lambda node: node.name if isinstance(node, pytest.Class) else "")


def pytest_itemcollected(item: pytest.Function) -> None:
    def add_subtest(case: unittest.TestCase, subtest: unittest.TestCase, error: tuple | None) -> None:
        if error:
            error[1].add_note(f"in the subtest{subtest.id().removeprefix(case.id())}")
            item.addFailure(case, error)

    # The item is unittest's result object. With pytest-subtests, --last-failed would forget a failed subtest.
    item.addSubTest, item.failfast = add_subtest, True


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """Cleanups remain only after an interruption. They would call our daemons, which the signal has ended, too."""
    for item in () if session.config.option.against else getattr(session, "items", ()):
        getattr(item.cls, "_class_cleanups", []).clear()


@pytest.fixture(scope="class", autouse=True)
def class_cleanups(request: pytest.FixtureRequest) -> Generator:
    """Before version 8.1, pytest ignores their failures. Ours check that a class has left nothing behind."""
    yield
    if pytest.version_tuple < (8, 1) and (failures := getattr(request.cls, "tearDown_exceptions", [])):
        raise failures.pop(0)[1]
