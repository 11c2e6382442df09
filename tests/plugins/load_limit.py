# SPDX-License-Identifier: Apache-2.0
"""Runs fewer modules side by side while the machine is overloaded, because daemons then miss their deadlines."""

import os
import time

import pytest

MAX_LOAD = 4 * len(os.sched_getaffinity(0))  # The load follows with a delay, and must stay below six for each core.
MAX_PAUSE_SECONDS = 120  # The load may be somebody else's.


@pytest.fixture(scope="module", autouse=True)
def wait_for_capacity() -> None:
    """The first worker never waits, so that a run always advances. The others have different limits, so that they do
    not all go on at once."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    deadline = time.monotonic() + MAX_PAUSE_SECONDS
    while worker and os.getloadavg()[0] + worker > MAX_LOAD and time.monotonic() < deadline:
        time.sleep(1)
