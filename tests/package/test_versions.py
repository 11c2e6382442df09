# SPDX-License-Identifier: Apache-2.0
"""Tests the names that node/package/version.cmake gives to commits, with git, CMake and dpkg, and the cheap steps of
node/package/release."""

import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(versions VERSION 0.2.0 LANGUAGES NONE)
include(node/package/version.cmake)
file(WRITE ${CMAKE_BINARY_DIR}/names "${SF_RELEASE} ${SF_PACKAGE_VERSION}")
"""


class Versions(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "node/package", self.folder / "node/package")
        shutil.copy(ROOT / ".gitattributes", self.folder)
        # These sources may come from an archive themselves.
        (self.folder / "node/package/archived_commit").write_text("$Format:%ct %H$\n")
        (self.folder / "CMakeLists.txt").write_text(PROJECT)

    def shell(self, command):
        return subprocess.check_output(["sh", "-ec", command], cwd=self.folder, text=True,
                                       env={"PATH": os.environ["PATH"]}).strip()

    def commit(self, time):
        return self.shell(f"""[ -d .git ] || {{ git init -q -b main; git add .; }}
            GIT_COMMITTER_DATE={time} git -c user.name=t -c user.email=t@localhost commit -qm t --allow-empty
            git rev-parse --short=7 HEAD""")

    def names(self, sources="."):
        """Configures only once: the build itself must notice a new commit."""
        return self.shell(f"""cd {sources}; [ -d out ] || cmake -G Ninja -B out >/dev/null
            ninja -C out >/dev/null; cat out/names""").split()

    def assert_ascending(self, *versions):
        for earlier, later in zip(versions, versions[1:]):
            self.assertEqual(0, subprocess.call(["dpkg", "--compare-versions", earlier, "lt", later]), versions)

    def test_a_later_commit_sorts_higher_also_within_a_second_and_in_another_time_zone(self):
        release, plain = self.names()
        self.assertEqual("0.2.0", release)
        shutil.rmtree(self.folder / "out")
        versions = ["0.1.0", plain]
        for time in (*["2024-12-25T12:00:00+09:00"] * 4, "2024-12-25T01:00:00-08:00"):
            commit = self.commit(time)
            release, version = self.names()
            self.assertEqual(f"0.2.0+g{commit}", release)
            versions.append(version)
        self.assert_ascending(*versions, "0.2.1")

    def test_an_archive_and_a_shallow_clone_name_their_commit(self):
        self.commit("2024-12-25T03:00:00Z")
        _, before = self.names()
        commit = self.commit("2024-12-25T03:12:44Z")
        self.shell('git archive --prefix=archive/ HEAD | tar -x; git clone -q --depth 1 "file://$PWD" shallow')
        self.commit("2024-12-25T04:00:00Z")
        for sources in ("archive", "shallow"):
            release, version = self.names(sources)
            self.assertEqual(f"0.2.0+g{commit}", release)
            self.assertRegex(version, rf"^0\.2\.0\+20241225031244\.\d\.g{commit}~")
            self.assert_ascending(before, version, self.names()[1])


def release(*arguments: object) -> subprocess.CompletedProcess:
    return subprocess.run([ROOT / "node/package/release", *arguments], capture_output=True, text=True, check=False)


def test_a_release_needs_the_tag_of_its_version(tmp_path: pathlib.Path) -> None:
    done = release("build", "v0.0.1", tmp_path)
    assert done.returncode == 1
    assert re.search(r"the tag is v0\.0\.1, but CMakeLists\.txt has version \d+\.\d+\.\d+:", done.stderr)


def test_the_checksums_of_a_release_name_no_directory(tmp_path: pathlib.Path) -> None:
    (tmp_path / "one.deb").write_bytes(b"package")
    assert release("checksum", tmp_path).returncode == 0
    assert (tmp_path / "SHA256SUMS").read_text() == f"{hashlib.sha256(b'package').hexdigest()}  one.deb\n"


@pytest.mark.parametrize("answer", ["echo false", "echo HTTP 502 >&2; exit 1"])
def test_a_release_changes_only_a_draft(answer: str, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "one.deb").write_bytes(b"package")
    (tmp_path / "gh").write_text(f'#!/bin/sh\necho "$2" >>{tmp_path}/calls\n{answer}\n')
    (tmp_path / "gh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    release("checksum", tmp_path)
    assert release("draft", "v1.0.0", tmp_path).returncode == 1
    assert (tmp_path / "calls").read_text() == "view\n"
