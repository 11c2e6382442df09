# SPDX-License-Identifier: Apache-2.0
"""The scripts of this directory, each judged by its exit status. Each begins with what it tests."""

import platform
import subprocess

import pytest

from support.cluster import PREVIOUS, ROOT, SF

pytestmark = [pytest.mark.usefixtures("root"), pytest.mark.timeout(4 * 3600)]


def run(script: str, *arguments: object) -> None:
    with subprocess.Popen([ROOT / "tests/package" / script, *arguments], cwd=ROOT) as process:
        try:
            assert process.wait() == 0, f"{script} has failed"
        except pytest.fail.Exception:  # The time limit. An interruption has reached the script by itself.
            process.terminate()
            raise
        finally:
            process.wait()  # It removes its machines.


@pytest.mark.parametrize("script", ["busy", "generations", "line", "machine", "provider", "revival", "servers",
                                    "vagrant"])
def test_script(script, deb, tiny):
    run(script, deb)


@pytest.mark.parametrize("network", ["lan", "rented"])
def test_restarts(network, deb, tiny):
    run("restarts", deb, network)


def test_rolling_upgrade(deb, deb_of, tiny):
    run("restarts", deb, "lan", "--first", deb_of(PREVIOUS), "--steps", "go_back", "upgrade")


def test_line_after_an_upgrade(deb, deb_of, tiny):
    run("line", deb, deb_of("ebc1711"))


def test_rotation(deb):
    run("rotation", deb)


@pytest.mark.skipif(platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm", reason="needs Debian 12")
def test_next_debian(deb):
    run("next_debian", deb)


def test_client_roots(tiny):
    run("client", "roots", SF)


def test_client_compilers():
    run("client", "compilers")


def test_installation():
    run("installation")
