# SPDX-License-Identifier: Apache-2.0
"""The common parts of suites that measure whole nodes: the paths of the build,
and the output of the rows."""

import argparse
import contextlib
import os
import pathlib
import sys
import time

from figures import Figures, now

ROOT = pathlib.Path(__file__).resolve().parents[2]
os.environ.setdefault("SF_BUILD", str(ROOT / "build/release"))
BUILD = pathlib.Path(os.environ["SF_BUILD"])


def run(about, measure):
    """Runs a suite as a program with the argument OUT.json. `measure`
    adds the rows to the figures."""
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("out", type=pathlib.Path)
    options = parser.parse_args()
    figures = Figures()
    measure(figures)
    figures.write(options.out)


def package():
    packages = list(BUILD.glob("shakenfist_*.deb"))
    if len(packages) != 1:
        sys.exit(f"{BUILD} must have one package, but has {len(packages)}: build the target deb")
    return packages[0]


def statements(node):
    """Returns the number of statements that the node has sent to the database."""
    return int(node.figure("database_statement_seconds_count"))


def poll(condition, pause, what, seconds=600):
    """Waits inside a measured time. The waits of the functional tests would round it up by as much as 0.5 s."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"not within {seconds} s: {what}")
        time.sleep(pause)


def await_created(look, pause):
    """Polls the object that `look` returns."""
    def is_created():
        view = look()
        if view["state"] in ("error", "deleted"):
            raise RuntimeError(view)
        return view["state"] == "created"
    poll(is_created, pause, "the object is created")


def start_ms(node):
    """Starts the node, and returns the time until it answers."""
    begun = now()
    node.start(wait=False)
    poll(node.answers, 0.01, f"{node.name} answers")
    return now() - begun


@contextlib.contextmanager
def stopped_afterwards(*nodes):
    try:
        yield
    finally:
        for node in nodes:
            if node.running():
                node.stop()
