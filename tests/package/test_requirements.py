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
# A machine with only Debian's programs, whose user has the home ./home and has run sudo.
DEBIAN = """for path in /opt /usr/local/bin; do mount -t tmpfs tmpfs $path; done
    mkdir -p home/.local/bin; (cat /etc/passwd; echo caller:x:4711:4711::$PWD/home:) >passwd
    mount --bind passwd /etc/passwd; export PATH=/usr/local/bin:/usr/bin SUDO_USER=caller SF_CALLER=caller;"""


class Copies(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o777)
        shutil.copytree(ROOT / "vagrant", self.folder / "vagrant")
        for name in ("node", "gossip", "compute", "net", "images", "templates", "tests"):
            (self.folder / name).mkdir()
        for name in ("tests/run", "tests/isolated", "tests/stages.sh", "tests/gate", "tests/gate_parts",
                     "tests/results.py"):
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
        self.assert_refused("mkdir -p build; mount -t tmpfs -o size=9m tmpfs build;", "0 GB free.*free some room")

    def assert_refused(self, prefix, reason):
        """Both commands fail with one message, before they install anything."""
        (self.folder / "vagrant/provision.sh").write_text("#!/bin/sh\ntouch installed\n")
        for command in ("vagrant/quickstart", "tests/run --only format,unit"):
            done = self.shell(f"{prefix} {command}")
            self.assertRegex(done.stdout, rf"\A(quickstart|tests/run): .*{reason}.*\n\Z")
            self.assertEqual(1, done.returncode)
        self.assertFalse((self.folder / "installed").exists())

    def test_without_a_compiler_or_the_means_to_fetch_one(self):
        self.assert_refused(DEBIAN, r"needs GCC 16 and CMake 4.4, .*https://.* ~/.local/bin")

    def test_on_ubuntu_24_04_only_a_release_build_begins(self):
        ubuntu = """printf 'ID=ubuntu\\nVERSION_ID="24.04"\\n' >os-release; mount --bind os-release /etc/os-release
            [ -d bin ] || { mkdir bin; ln -s /usr/bin/* bin; rm -f bin/clang*; }
            mount -t tmpfs tmpfs /var/tmp -o size=99g; PATH=/usr/local/bin:$PWD/bin"""
        self.assert_refused(ubuntu, "Ubuntu 24.04 has no clang 22")
        (self.folder / "vagrant/provision.sh").write_text('#!/bin/sh\necho "$@"; false\n')
        self.assertIn("\ninstall build package run page quickstart\n",
                      self.shell(f"{ubuntu} vagrant/quickstart --release").stdout)
        self.assertNotIn("clang", self.shell(f"{ROOT}/vagrant/provision.sh packages build package quickstart").stdout)

    def test_a_box_that_could_not_build_is_not_made(self):
        done = self.shell(f"{DEBIAN} vagrant/box")
        self.assertRegex(done.stdout, r"\Abox: .*micromamba.*SF_DEB\n\Z")
        self.assertEqual(1, done.returncode)

    def test_without_apt(self):
        self.shell("mkdir bin; ln -s /usr/bin/* bin; rm bin/apt* bin/dpkg*")
        self.assert_explained("PATH=$PWD/bin", "no apt: use Debian")


class Toolchain(Copies):
    """The programs in the caller's home are fakes. tests/fresh and tests/trixie fetch real ones."""

    def add_programs(self, outputs):
        for name, output in {"micromamba": '"$@" >>fetched', **outputs}.items():
            path = self.folder / "home/.local/bin" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"#!/bin/sh\necho {output}\n")
            path.chmod(0o755)

    def install(self, outputs):
        """Returns what /usr/local/bin has and what the presets' compiler prints, and the calls of micromamba."""
        self.add_programs(outputs)
        done = self.shell(f"""{DEBIAN} vagrant/toolchain >/dev/null; ls /usr/local/bin | xargs
            /opt/shakenfist-toolchain/bin/c++ 2>/dev/null || true""")
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout.splitlines(), (self.folder / "fetched").read_text().splitlines()

    def test_only_what_is_too_old_is_fetched(self):
        (_, compiler), (fetched,) = self.install({"g++-16": "g++ 16.1.0"})
        self.assertEqual("g++ 16.1.0", compiler)
        self.assertTrue(fetched.endswith(" cmake=4.4"), fetched)

    def test_the_machine_keeps_its_compiler(self):
        (commands,), (fetched,) = self.install(dict.fromkeys(("cmake", "ctest", "cpack"), "version 4.4.1"))
        self.assertEqual("cmake cpack ctest", commands)
        self.assertIn("gxx_impl", fetched)

    def test_an_old_cmake_that_would_hide_the_new_one_is_named(self):
        self.add_programs({"cmake": "cmake version 3.31.6"})
        done = self.shell(f"{DEBIAN} PATH=$PWD/home/.local/bin:$PATH vagrant/toolchain")
        self.assertRegex(done.stdout, r"\A\S+/.local/bin/cmake is older than CMake 4.4, and would hide")
        self.assertEqual(1, done.returncode)


class Runner(Copies):
    def define(self, stages):
        (self.folder / "tests/stages.sh").write_text(
            f"stage_table() {{ echo one run,ci -; echo two run -; }}\n"
            f"has_modules() {{ [ $1 = one ]; }}\n{stages}\n")

    def test_a_stage_learns_its_tier_and_its_modules(self):
        self.define('stage_one() { echo "$tier/$*/$preset/${SF_LONG-}" >>ran; }; stage_two() { echo two >>ran; }')
        self.shell("""unset SF_LONG
            for words in '' --ci '--only one.a,~one.a.x' '--only one --optimised' '--only one --slow'; do
              tests/run $words; done""")
        self.assertEqual(["run//test/", "two", "ci//test/", "/a ~a.x/test/", "//release/", "//release/1"],
                         (self.folder / "ran").read_text().splitlines())

    def test_the_gate_repeats_only_what_has_not_passed(self):
        self.define("stage_one() { echo one >>ran; test -e fixed; }; stage_two() { echo two >>ran; }")
        (self.folder / "CMakeLists.txt").write_text("project(shakenfist VERSION 1.0.0)\n")
        (self.folder / "tests/gate_parts").write_text(
            "first: fails\n  run --only one\n  echo more >>ran\nsecond: passes\n  run --only two\n"
            "[by name]\nthird: waits\n  echo three >>ran\n")
        steps = (("", 1, "one two"), ("touch fixed;", 0, "one more"), ("", 0, ""),
                 ("sed -i s/1.0/1.1/ CMakeLists.txt;", 0, "one more two"))
        for before, status, ran in steps:
            done = self.shell(f": >ran; {before} tests/run --release")
            self.assertEqual((status, ran.split()), (done.returncode, (self.folder / "ran").read_text().split()))
        self.shell(": >ran; tests/run --release third second")
        self.assertEqual(["three", "two"], (self.folder / "ran").read_text().split())

    def test_a_choice_that_runs_nothing_is_no_pass(self):
        self.define("stage_one() { true; }; stage_two() { echo '<testsuite/>' >build/tests/two.1.xml; }")
        for words in ("--only three", "--ci --only one,tow", "--only two.a", "--only ~one", "--release other"):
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
