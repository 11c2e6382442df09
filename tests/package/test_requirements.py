# SPDX-License-Identifier: Apache-2.0
"""Runs copies of vagrant/quickstart and tests/run where they cannot work, and tests/run with made-up stages.
Needs root, to take things away."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import pytest

pytestmark = pytest.mark.usefixtures("root")
ROOT = pathlib.Path(__file__).resolve().parents[2]
NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups"


class Copies(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o777)
        shutil.copytree(ROOT / "vagrant", self.folder / "vagrant")
        for name in ("node", "gossip", "compute", "net", "images", "templates", "tests"):
            (self.folder / name).mkdir()
        for name in ("tests/run", "tests/isolated", "tests/stages.sh", "tests/tiers", "tests/results.py"):
            shutil.copy(ROOT / name, self.folder / name)
        shutil.copytree(ROOT / "tests/hosts", self.folder / "tests/hosts")

    def shell(self, command):
        return subprocess.run(["unshare", "--mount", "sh", "-ec", command], cwd=self.folder, text=True, timeout=600,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Requirements(Copies):
    def assert_explained(self, prefix, reason):
        done = self.shell(f"{prefix} vagrant/quickstart")
        self.assertRegex(done.stdout, rf"\Aquickstart: .*{reason}.*\n\Z")
        self.assertEqual(1, done.returncode)

        done = self.shell(f"{prefix} tests/run --only format,host")
        self.assertRegex(done.stdout.partition("\nformat ")[0], f"Skipping host: .*{reason}")
        self.assertRegex(done.stdout, rf"\nhost .*skipped: .*{reason}.*\n.*\n1 passed, 0 failed, 1 skipped\n\Z")
        self.assertEqual(0, done.returncode)
        for words in ("--only host", "--only format,host --no-skips"):
            self.assertEqual(1, self.shell(f"{prefix} tests/run {words}").returncode)

    def test_without_root(self):
        self.assert_explained(NOBODY, "root: run it with sudo")

    def test_help_needs_no_root(self):
        for command in ("vagrant/quickstart", "vagrant/provision.sh", "tests/run"):
            done = self.shell(f"{NOBODY} {command} --help")
            self.assertEqual(0, done.returncode, done.stdout)
            self.assertIn(command.partition("/")[2], done.stdout)

    def test_a_skipped_stage_installs_nothing(self):
        (self.folder / "vagrant/provision.sh").write_text('#!/bin/sh\necho "$@" >>asked; echo a-package\n')
        self.shell("setpriv --bounding-set=-sys_admin --inh-caps=-all tests/run --only format,functional")
        self.assertEqual("install format\n", self.shell("grep ^install asked").stdout)

    def test_without_the_right_to_make_namespaces(self):
        self.assert_explained("setpriv --bounding-set=-sys_admin --inh-caps=-all", "cannot be made.*--privileged")

    def test_with_too_little_disk(self):
        self.assert_explained("mkdir -p build; mount -t tmpfs -o size=9m tmpfs build;", "0 GB free.*free some room")

    def test_without_apt(self):
        self.shell("mkdir bin; ln -s /usr/bin/* bin; rm bin/apt* bin/dpkg*")
        self.assert_explained("PATH=$PWD/bin", "no apt: use Debian")


class Runner(Copies):
    def define(self, stages):
        (self.folder / "tests/stages.sh").write_text(f"stage_table() {{ echo one -; echo two -; }}\n{stages}\n")
        (self.folder / "tests/tiers").write_text(
            "tier run 9\none.a.x 1\ntwo 1\ntier ci 9\none.a 1\none.b 1\ntier long.all 9\none 1\n")

    def test_a_row_takes_its_cases_out_of_a_wider_row(self):
        self.define('stage_one() { echo "$* ${SF_LONG-}" >>ran; }; stage_two() { true; }')
        self.shell("unset SF_LONG; for words in '' --ci '--long all' --long '--only one.b'; do tests/run $words; done")
        self.assertEqual("a.x \na b ~a.x \n 1\n 1\nb \n", (self.folder / "ran").read_text())

    def test_a_choice_that_runs_nothing_is_no_pass(self):
        self.define("stage_one() { true; }; stage_two() { echo '<testsuite/>' >build/tests/two.1.xml; }")
        for words in ("--only three", "--ci --only one,tow", "--only two.a", "--only ~one", "--long other"):
            self.assertEqual(2, self.shell(f"tests/run {words}").returncode, words)
        self.assertEqual(1, self.shell("tests/run --only two").returncode)

    def test_a_part_that_cannot_run_is_named_in_the_last_lines(self):
        cases = '<a><testcase/><testcase><skipped message="the tests of the page need it"/></testcase></a>'
        self.define(f"stage_one() {{ echo '{cases}' >build/tests/one.1.xml; }}; stage_two() {{ true; }}")
        done = self.shell("tests/run")
        self.assertRegex(done.stdout, r"\npage +skipped: .* need it\n.*\n2 passed, 0 failed, 1 skipped\n\Z")
        self.assertEqual((0, 1), (done.returncode, self.shell("tests/run --no-skips").returncode))

    def test_a_failure_comes_last_with_its_command(self):
        self.define("stage_one() { echo 'FAILED: the cause'; echo failed: one.a; false; }; stage_two() { seq 999; }")
        done = self.shell("unset SF_WERROR; tests/run")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"(?s)\n1 passed, 1 failed\n.*the cause.*: sudo tests/run --only one.a\n\Z")
        self.assertNotIn("\n999\n", done.stdout)

    def test_stages_see_nothing_of_the_caller(self):
        self.define("stage_one() { { env; cat ~/.shakenfist; sf; } >seen 2>&1 || true; echo other >~/.shakenfist; }")
        done = self.shell("""mkdir home bin; echo private-file >home/.shakenfist
            echo 'echo private-program' >bin/sf; chmod +x bin/sf; unset SF_ISOLATED SF_OFFLINE
            HOME=$PWD/home PATH=$PWD/bin:$PATH SHAKENFIST_KEY=private-key tests/run --only one""")
        self.assertEqual(0, done.returncode, done.stdout)
        seen = (self.folder / "seen").read_text()
        self.assertIn("SF_OFFLINE=1\n", seen)
        self.assertNotRegex(seen, "private-(file|program|key)")
        self.assertEqual("private-file\n", (self.folder / "home/.shakenfist").read_text())
