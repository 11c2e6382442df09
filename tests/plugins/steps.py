# SPDX-License-Identifier: Apache-2.0
"""The mark `steps`: a selected step runs after all earlier ones of its module, and a failure skips the later ones."""

from collections.abc import Generator

import pytest

FAILED_STEP = pytest.StashKey[str]()


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    for module in dict.fromkeys(item.parent for item in session.items if item.get_closest_marker("steps")):
        selected = {item.name for item in session.items if item.parent is module}
        steps = list(module.collect())
        while steps[-1].name not in selected:
            steps.pop()
        session.items[:] = [item for item in session.items if item.parent is not module] + steps


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator:
    if (yield).get_result().failed and item.get_closest_marker("steps"):
        item.parent.stash[FAILED_STEP] = item.name


def pytest_runtest_setup(item: pytest.Item) -> None:
    if FAILED_STEP in item.parent.stash:
        pytest.skip(f"{item.parent.stash[FAILED_STEP]} has failed")
