# SPDX-License-Identifier: Apache-2.0
"""The common parts of suites that measure whole nodes: the paths of the build,
and the output of the rows."""

import argparse
import contextlib
import os
import pathlib
import sys

from figures import Figures

ROOT = pathlib.Path(__file__).resolve().parents[2]
os.environ.setdefault("SF_BUILD", str(ROOT / "build/release"))
BUILD = pathlib.Path(os.environ["SF_BUILD"])
sys.path.insert(1, str(ROOT / "tests/functional"))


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


@contextlib.contextmanager
def stopped_afterwards(*nodes):
    try:
        yield
    finally:
        for node in nodes:
            if node.running():
                node.stop()
