# SPDX-License-Identifier: Apache-2.0
"""Runs made-up cases in a copy of the tests: tests/run must notice each kind of failure."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from support.cluster import ROOT

STAGES = """
stage_table() { echo functional run,ci - hosts; }
needs() { echo hosts; }
prepare() { true; }
build() { true; }
make_guests() { true; }
lanes() { echo 2; }
"""
CASE = "import os, time, unittest, pytest\npytestmark = pytest.mark.core\nclass A(unittest.TestCase):\n  {}\n"
GOOD = CASE.format("def test(self): pass")
MODULE = "tests/functional/api/test_b.py"
STEPS = """import pytest
pytestmark = pytest.mark.steps
def test_one(): pass
def test_two(): pass
def test_three(): assert False
def test_four(): pass
"""
TIERS = """import pathlib
from support.cluster import alone, ci, core, gate, slow
def test_plain(): pathlib.Path("ran-plain").touch()
@gate
class TestGate:
    @ci
    def test_ci(self): pathlib.Path("ran-ci").touch()
@core
class TestCore:
    def test_core(self): pathlib.Path("ran-core").touch()
    @gate
    def test_gate(self): pathlib.Path("ran-gate").touch()
    @slow
    def test_slow(self): pathlib.Path("ran-slow").touch()
    @alone
    def test_alone(self): pathlib.Path("ran-alone").touch()
"""
# Unless `always` is set, its second case runs the code only at the first try.
ONCE = """import subprocess, unittest
from support import client
from support.cluster import Bed, ci, core, seeded, wait_for
pytestmark = [{marks}]
client.DEADLINE = 0
class A(unittest.TestCase):
    def test_a(self): pass
    def test_b(self):
        with open(f"{{__file__}}.tries", "a") as tries:
            is_first = tries.tell() == 0
            tries.write("x")
        if is_first or {always}:
            {code}
    def test_c(self): pass
"""
TIMEOUT = "wait_for(lambda: False, 0, 'the planted condition')"
UNTIDY = """from support.cluster import cluster
def test_hosts():
    bed = cluster().bed
    assert "left" not in bed.run("h1", "sh", "-ec", "ip link; nft list ruleset; virsh list --all; ls /srv /etc/libvirt")
    assert ["left"] not in bed.sql("mysql", "SHOW DATABASES")
    assert "file" == bed.run("h1", "curl", "-sSm60", cluster().images.offer("/file", b"file"))
    bed.run("h1", "sh", "-ec", '''ip link add left type bridge; nft add table left; touch /etc/libvirt/left
        echo "<domain type='qemu'><name>left</name><memory>65536</memory><os><type>hvm</type></os></domain>" >/srv/left
        virsh define /srv/left''')
    bed.hosts("db", "create", "left")
    bed.hosts("cut", "h1")
    bed.hosts("crash", "h1")
"""


@pytest.fixture(autouse=True)
def checkout(root, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copytree(ROOT / "tests", "tests", ignore=shutil.ignore_patterns("test_*", "*.cc", "*.json"))
    for directory in ("vagrant", "node/package/libexec"):
        shutil.copytree(ROOT / directory, directory)
    shutil.copy(ROOT / ".pytest.ini", ".")
    runner = pathlib.Path("tests/run")
    runner.write_text(runner.read_text().replace('\nmain "$@"', f'{STAGES}main "$@"'))
    pathlib.Path("tests/functional/api/test_a.py").write_text(GOOD)


def run(module: str, command: str = "tests/run") -> tuple[int, str]:
    pathlib.Path(MODULE).write_text(module)
    done = subprocess.run(command, shell=True, env={"PATH": os.environ["PATH"], "SHAKENFIST_KEY": "private"}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


def test_a_run_counts_its_cases_and_writes_their_durations():
    status, said = run(GOOD)
    assert (status, said.splitlines()[-1]) == (0, "2 passed, 0 failed")
    assert re.fullmatch(r"(functional\.api\.test_[ab] +\d+\n){2}", pathlib.Path("build/tests/durations").read_text())
    assert re.search(r"The slowest.*\n  functional\.api\.test_[ab] ", said)


def test_the_marks_of_a_case_decide_where_it_runs():
    for words, expected in (("", "core"), ("--ci", "ci plain"), ("--only functional --gate", "alone core gate"),
                            ("--only functional", "alone ci core gate plain")):
        status, said = run(TIERS, f"rm -f ran-*; tests/run {words}")
        assert (status, sorted(path.name[4:] for path in pathlib.Path().glob("ran-*"))) == (0, expected.split()), said


@pytest.mark.parametrize("code, cause", [
    pytest.param("def test(self): self.assertEqual(1, 2)", "1 != 2", id="failure"),
    pytest.param("def test(self):\n    with self.subTest(n=3 + 4): self.fail()", "(n=7)", id="subtest"),
    pytest.param("def test(self): self.addClassCleanup(int, 'x')", "invalid literal", id="class-cleanup"),
    pytest.param("def test(self): os._exit(0)", "crashed while running", id="crash"),
    pytest.param("@pytest.mark.timeout(1)\n  def test(self): time.sleep(600)", "Timeout", id="hang"),
    pytest.param("import missing", "No module named", id="import-error")])
def test_a_run_fails_with_the_cause_and_the_module(code, cause):
    status, said = run(CASE.format(code))
    assert status == 1 and cause in said and said.endswith("--only functional.api.test_b\n"), said


def once(code: str, marks: str = "core", always: bool = False) -> str:
    return ONCE.format(code=code, marks=marks, always=always)


def tries() -> int:
    return len(pathlib.Path(f"{MODULE}.tries").read_text())


@pytest.mark.parametrize("code, cause", [
    pytest.param(TIMEOUT, "the planted condition", id="wait"),
    pytest.param("subprocess.run(['sleep', '600'], timeout=0.1)", "TimeoutExpired", id="program"),
    pytest.param("Bed(251)", "there can be 250 hosts", id="host")])
def test_a_module_that_passes_after_a_timeout_is_named_as_flaky(code, cause):
    status, said = run(once(code))
    flaky, _, counts = said.splitlines()[-3:]
    assert (status, counts, tries()) == (0, "4 passed, 0 failed", 2), said
    first, second = re.fullmatch(rf"flaky: {MODULE}::A::test_b; logs: (\S+) and (\S+)", flaky).groups()
    assert cause in pathlib.Path(first, "pytest.log").read_text()
    assert " 3 passed" in pathlib.Path(second, "pytest.log").read_text()


@pytest.mark.parametrize("module, expected_tries", [
    pytest.param(once("assert 1 == 2"), 1, id="wrong-value"),
    pytest.param(once(f"try: assert 1 == 2\n            finally: {TIMEOUT}"), 1, id="wrong-value-before-a-timeout"),
    pytest.param(once(TIMEOUT).replace("test_a(self): pass", "test_a(self): assert 1 == 2"), 1, id="earlier-case"),
    pytest.param(once(TIMEOUT, "core, seeded"), 1, id="seeded"),
    pytest.param(once(TIMEOUT, always=True), 2, id="second-timeout")])
def test_other_failures_fail_the_run(module, expected_tries):
    status, said = run(module)
    assert (status, tries(), "\nflaky: " in said) == (1, expected_tries, False), said
    assert said.endswith("--only functional.api.test_b\n")


def test_three_flaky_modules_fail_runs_that_share_their_list():
    pathlib.Path("tests/functional/api/test_c.py").write_text(once(TIMEOUT))
    pathlib.Path("tests/functional/api/test_d.py").write_text(once(TIMEOUT, "ci"))
    for words, expected in (("", (0, 2)), ("--ci", (1, 3))):
        status, said = run(once(TIMEOUT), f"SF_FLAKY=$PWD/list tests/run {words}")
        assert (status, said.count("\nflaky: ")) == expected, said
    assert "three modules or more are flaky" in said


def test_a_module_leaves_nothing_to_the_next_one():
    pathlib.Path("tests/functional/api/test_a.py").write_text(UNTIDY)
    status, said = run(UNTIDY, "pytest-3 tests/functional")
    assert status == 0 and " 2 passed" in said, said


def test_an_empty_selection_fails():
    status, said = run("", "tests/run --only functional.api.test_b")
    assert status == 1 and "there is no test api.test_b" in said, said
    status, said = run(CASE.format("def test(self): self.skipTest('')"), "tests/run --only functional.test_b")
    assert status == 1 and "none of the chosen cases has run" in said, said


def test_pytest_sees_nothing_of_the_caller():
    status, said = run(CASE.format("def test(self): assert 'SHAKENFIST_KEY' not in os.environ"), f"pytest-3 {MODULE}")
    assert status == 0 and "1 passed" in said, said


def test_a_step_follows_the_earlier_ones_and_a_failure_ends_them():
    for choice, outcome in (("::test_two", " 2 passed in"), ("", " 1 failed, 2 passed, 1 skipped in"),
                            (" --last-failed", " 1 failed, 2 passed")):
        assert outcome in run(STEPS, f"pytest-3 {MODULE}{choice}")[1]


def test_a_slow_step_runs_only_on_request():
    steps = STEPS.replace("def test_three", "@pytest.mark.slow\ndef test_three")
    assert " 3 passed, 1 skipped in" in run(steps, f"pytest-3 {MODULE}")[1]
    assert " 1 failed, 2 passed, 1 skipped in" in run(steps, f"SF_LONG=1 pytest-3 {MODULE}")[1]
