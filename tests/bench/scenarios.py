# SPDX-License-Identifier: Apache-2.0
"""Runs functional tests as benchmarks. Their rows and aims come from `measured` and `report` of support/times.py."""

import os
import sys
import unittest


def measure(figures, cases):
    os.environ["SF_LONG"] = "1"
    os.environ.pop("SF_HOSTS_DIR", None)  # The tests need more hosts than the other suites, and crash some.
    from support import times  # It reads the environment.
    result = unittest.TextTestRunner(verbosity=2).run(unittest.defaultTestLoader.loadTestsFromNames(cases))
    if not result.wasSuccessful() or result.skipped:
        sys.exit("cannot measure, because a test has failed or was skipped")
    for (name, aim), seconds in times.SAMPLES.items():
        figures.add(name, "s", seconds, target=aim)
