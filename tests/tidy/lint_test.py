#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Each real linter finds a mistake in a new file, and none looks at an old or a moved one."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import lint

ROOT = pathlib.Path(__file__).resolve().parents[2]
MISTAKES = {"a.cc": ("int BadName = 0;\n", "readability-identifier-naming"),
            "b.cc": ("int Half() {\n  int zero = 0;\n  return 1 / zero;\n}\n", "core.DivideZero"),
            "a.h": ("#pragma once\nstruct bad_name {};\n", "readability-identifier-naming"),
            "a.py": ("import os\n", "F401"),
            "program": ("#!/usr/bin/python3\nprint(unknown)\n", "F821"),
            "script": ("#!/bin/bash\nrm $1\n", "SC2086"),
            "a.js": ("export const a = unknown?.b ?? 1;\n", "no-undef")}


def commit(command):
    subprocess.run(f"{command} && git add . && git -c user.name=t -c user.email=t@localhost commit -qm t",
                   shell=True, check=True)


class Lint(unittest.TestCase):
    def test_only_new_files_are_checked(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        for settings in (".clang-tidy", ".flake8", ".eslintrc.json"):
            shutil.copy(ROOT / settings, ".")
        pathlib.Path("compile_flags.txt").write_text("-xc++\n")
        pathlib.Path("net").mkdir()
        for name, (text, _) in MISTAKES.items():
            pathlib.Path("net", name).write_text(text)
        commit("git init -q -b main")
        commit("git tag old && git mv net images")
        commit("git mv images node")
        commit("cp -r node tests && echo 'import sys' >node/a.py")
        pathlib.Path("good.cc").write_text('#include "node/a.h"\n')

        found = lint.lint("old", ".")
        self.assertEqual("", found.pop("good.cc"))
        self.assertEqual({f"tests/{name}" for name in MISTAKES}, set(found))
        for name, (_, rule) in MISTAKES.items():
            self.assertIn(rule, found[f"tests/{name}"])

        # A batch that missed a kind of mistake would hide it, because its files are then not checked alone.
        for name in ("a.cc", "b.cc", "a.h"):
            (_, command), = lint.batches([f"tests/{name}"], ".")
            self.assertIn(MISTAKES[name][1], lint.findings(command))


if __name__ == "__main__":
    unittest.main()
