# SPDX-License-Identifier: Apache-2.0
"""Keeps a run of pytest apart from the user's clusters, and removes its test hosts however it ends."""

import os
import pathlib
import signal
import subprocess
import sys
import threading

import pytest

from support.against import settings

pytest_plugins = ("processor_time", "rows", "steps", "unittest_cases")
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
    if hasattr(config, "workerinput"):  # Each worker of xdist has its own hosts and logs.
        os.environ.pop("SF_HOSTS_DIR", None)
        os.environ["SF_LANE"] = config.workerinput["workerid"]
    if threading.current_thread() is threading.main_thread():
        for number in SIGNALS:
            signal.signal(number, interrupt)


def interrupt(*_: object) -> None:
    """Further signals do nothing, so that they cannot interrupt the cleanup."""
    for number in SIGNALS:
        signal.signal(number, lambda *_: None)
    raise KeyboardInterrupt


def pytest_unconfigure(config: pytest.Config) -> None:
    # A worker may have crashed, and xdist kills one whose cleanup takes over ten seconds.
    if config.pluginmanager.hasplugin("dsession") and os.geteuid() == 0:
        subprocess.run([TESTS / "hosts/hosts", "prune"], check=True)
