# SPDX-License-Identifier: Apache-2.0
"""The suites share modules with the tests, but CI runs no suite. So a moved module would go unnoticed."""

import os
import pathlib
import subprocess

import pytest

SUITES = sorted(path for path in pathlib.Path(__file__).parent.iterdir() if path.is_file() and os.access(path, os.X_OK))


@pytest.mark.parametrize("suite", SUITES, ids=lambda path: path.name)
def test_a_suite_finds_its_modules(suite):
    done = subprocess.run([suite, "--help"], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(f"usage: {suite.name} ")
