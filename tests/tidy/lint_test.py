# SPDX-License-Identifier: Apache-2.0
"""Each real linter finds a mistake in a new file, and none looks at an old or a moved one."""

import contextlib
import io
import os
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
    def setUp(self):
        self.cache = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        for settings in (".clang-tidy", ".flake8", ".eslintrc.json"):
            shutil.copy(ROOT / settings, ".")
        pathlib.Path("compile_flags.txt").write_text("-xc++\n")
        pathlib.Path(".gitignore").write_text("lint/\n")

    def failures(self, passed=frozenset()):
        """The files with findings, and how many files were checked."""
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            found = lint.lint("old", ".", self.cache, passed)
        return {path for path, text in found.items() if text}, int(printed.getvalue().split()[1])

    def test_a_commit_that_has_passed_vouches_for_unchanged_files_under_the_same_settings(self):
        commit("git init -q -b main")
        subprocess.run(["git", "tag", "old"], check=True)
        commit("echo 'import os' | tee same.py edited.py moved.py")
        subprocess.run("echo 'import re' | tee -a edited.py new.py; git mv moved.py there.py", shell=True, check=True)
        self.assertEqual(({"edited.py", "new.py", "there.py"}, 3), self.failures(lint.unchanged_since("HEAD")))
        subprocess.run("echo >>.flake8", shell=True, check=True)
        self.assertIn("same.py", self.failures(lint.unchanged_since("HEAD"))[0])

    def test_a_pass_holds_until_the_file_a_header_or_the_rules_change(self):
        pathlib.Path("inner.h").write_text("constexpr int kParts = 2;\n")
        pathlib.Path("outer.h").write_text('#include "inner.h"\n')
        commit("git init -q -b main")
        subprocess.run(["git", "tag", "old"], check=True)
        pathlib.Path("a.cc").write_text('#include "outer.h"\nint Part() { return 8 / kParts; }\n')
        pathlib.Path("a.py").write_text("print(12345)\n")
        self.assertEqual((set(), 2), self.failures())
        os.chdir(shutil.copytree(".", self.enterContext(tempfile.TemporaryDirectory()) + "/other"))
        self.assertEqual((set(), 0), self.failures())

        pathlib.Path("inner.h").write_text("constexpr int kParts = 0;\n")
        for _ in range(2):
            self.assertEqual(({"a.cc"}, 1), self.failures())
        pathlib.Path("a.py").write_text("print(54321)\n")
        self.assertEqual(({"a.cc"}, 2), self.failures())
        pathlib.Path(".flake8").write_text("[flake8]\nmax-line-length = 10\n")
        self.assertEqual(({"a.cc", "a.py"}, 2), self.failures())

    def test_only_new_files_are_checked(self):
        pathlib.Path("net").mkdir()
        for name, (text, _) in MISTAKES.items():
            pathlib.Path("net", name).write_text(text)
        commit("git init -q -b main")
        commit("git tag old && git mv net images")
        commit("git mv images node")
        commit("cp -r node tests && echo 'import sys' >node/a.py")
        pathlib.Path("good.cc").write_text('#include "node/a.h"\n')

        found = lint.lint("old", ".", self.cache)
        self.assertEqual("", found.pop("good.cc"))
        self.assertEqual({f"tests/{name}" for name in MISTAKES}, set(found))
        for name, (_, rule) in MISTAKES.items():
            self.assertIn(rule, found[f"tests/{name}"])

        # A unit that missed a kind of mistake would hide it, because its files are then not checked alone.
        for name in ("a.cc", "b.cc", "a.h"):
            self.assertIn(MISTAKES[name][1], lint.unit_findings([f"tests/{name}"], "."))

    def test_small_directories_share_a_unit(self):
        large = [f"node/large/{number}.h" for number in range(lint.MIN_UNIT_FILES)]
        small = ["node/a/a.h", "node/b/c/c.h"]
        self.assertEqual([large, small, ["net/d.h"]], lint.units(["net/d.h", *small, *large]))

    def test_a_colliding_name_hides_no_mistake(self):
        for name, text in {"a.cc": "int same;\n", "b.cc": MISTAKES["b.cc"][0], "c.cc": "int same;\n"}.items():
            pathlib.Path(name).write_text(text)
        self.assertEqual(["a.cc", "c.cc"], lint.passed_together(["a.cc", "b.cc", "c.cc"], "."))
