# SPDX-License-Identifier: Apache-2.0
"""Keeps a run of pytest apart from the user's clusters, and removes the test hosts of each module however it ends."""

import os
import pathlib
import signal
import subprocess
import sys
from collections.abc import Iterator

import pytest

from support.against import settings

pytest_plugins = ("load_limit", "processor_time", "selection", "steps", "timeouts", "unittest_cases")
TESTS = pathlib.Path(__file__).resolve().parent
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--against", action="store_true",
                     help="run the functional tests on the cluster for which sf has the system key")


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if config.option.against:
        settings()  # Without them, it ends the run with one message.
        os.environ["SF_AGAINST"] = "1"
    elif not os.environ.get("SF_ISOLATED"):
        config.pluginmanager.getplugin("capturemanager").stop_global_capturing()
        os.execv(TESTS / "isolated", ["isolated", sys.executable, *sys.orig_argv[1:]])
    if hasattr(config, "workerinput"):  # Each worker of xdist has its own hosts.
        os.environ.pop("SF_HOSTS_DIR", None)
    for number in SIGNALS:
        signal.signal(number, interrupt)


@pytest.hookimpl(optionalhook=True, trylast=True)
def pytest_xdist_setupnodes(config: pytest.Config) -> None:
    """With -v, this plugin asks each worker for its platform. If that still occupies the worker's main thread,
    xdist 3.1 runs the tests in another one, which no signal or time limit can interrupt."""
    config.pluginmanager.unregister(name="terminaldistreporter")


def interrupt(*_: object) -> None:
    """Further signals do nothing, so that they cannot interrupt the cleanup."""
    for number in SIGNALS:
        signal.signal(number, lambda *_: None)
    raise KeyboardInterrupt


@pytest.fixture(scope="module", autouse=True)
def new_hosts() -> Iterator[None]:
    from support.cluster import LEFTOVERS  # It reads SF_AGAINST, which is not set when this file is loaded.
    with LEFTOVERS:
        yield


def pytest_unconfigure(config: pytest.Config) -> None:
    # A worker may have crashed, and xdist kills one whose cleanup takes over ten seconds.
    if config.pluginmanager.hasplugin("dsession") and os.geteuid() == 0:
        subprocess.run([TESTS / "hosts/hosts", "prune"], check=True)
