# SPDX-License-Identifier: Apache-2.0
"""Tests ctest's list and `cmake --install` in a finished build."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from support.cluster import BUILD, ROOT


def absolute_library_paths(program: pathlib.Path) -> list[str]:
    """Somebody who can write there could replace a library of a program that root runs."""
    facts = subprocess.check_output(["env", "LC_ALL=C", "readelf", "--dynamic", program], text=True)
    paths = ":".join(re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", facts))
    return [path for path in paths.split(":") if path and not path.startswith("$ORIGIN")]


class PlainCommands(unittest.TestCase):
    def test_ctest_lists_each_directory_of_tests(self) -> None:
        listed = re.findall(r"#\d+: (\w+)", subprocess.check_output(["ctest", "--test-dir", BUILD, "-N"], text=True))
        directories = {path.parent.name for path in ROOT.glob("tests/**/*_test.cc")}
        self.assertEqual({*directories, "sim_seeds", "functional", "package"},
                         {name.removesuffix("_tests_NOT_BUILT") for name in listed})

    def test_an_installation_stays_below_its_prefix_and_names_its_own_programs(self) -> None:
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        subprocess.run(["cmake", "--install", BUILD, "--prefix", "/cloud"], env={**os.environ, "DESTDIR": str(top)},
                       stdout=subprocess.DEVNULL, check=True)
        prefix = top / "cloud"
        self.assertEqual([prefix], list(top.iterdir()))
        for name in ("sf", "sf-node"):
            self.assertEqual(name, subprocess.check_output([prefix / "bin" / name, "--version"], text=True).split()[0])
        self.assertTrue(os.access(prefix / "libexec/shakenfist/sf-services", os.X_OK))
        for program in ("bin/sf", "bin/sf-node", "libexec/shakenfist/sf-services"):
            self.assertEqual([], absolute_library_paths(prefix / program))
        units = "".join(path.read_text() for path in (prefix / "lib/systemd").rglob("*") if path.is_file())
        named = set(re.findall(r"/(\w+/(?:bin/sf|libexec/shakenfist)[\w/-]*)", units))
        self.assertIn("cloud/bin/sf-node", named)
        self.assertEqual([], [path for path in named if not (top / path).exists()])
