# SPDX-License-Identifier: Apache-2.0
"""sf-upgrade refuses nodes that are too old for a rolling upgrade. A fake ssh plays the nodes.
test_stopped_upgrade.py gets the same refusal with a real 0.1.0."""

import os
import pathlib
import subprocess

import pytest

SF_UPGRADE = pathlib.Path(__file__).resolve().parents[2] / "node/package/sf-upgrade"
HEADER = "NAME  ADDRESS  STATE  FOR  INC  ROLE  RELEASE  RTT  CPUS  MEMORY MB  DISK GB\n"
# The remote command ends with the name of a function and its arguments.
FAKES = {"dpkg-deb": 'if [ "$3" = Package ]; then echo shakenfist; else echo 0.9.0; fi',
         "ssh": """case "$*" in
             *"; list_members "*) cat members ;;
             *"; list_nodes "*) echo n1 192.0.2.1 ;;
             *"; hold_lock "*) echo locked ;;
             *"; install_package "*) touch installed ;;
             *"; runs_version "*) test -e installed ;;
           esac"""}


def upgrade(folder: pathlib.Path, own: str, other: str, state: str = "alive") -> subprocess.CompletedProcess[str]:
    """Upgrades a cluster whose two members have these releases."""
    for name, script in FAKES.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    (folder / "new.deb").touch()
    (folder / "members").write_text(f"{HEADER}n1 *  192.0.2.1:13002  alive  20h  0  network-services  {own}  -\n"
                                    f"n2  192.0.2.2:13002  {state}  84s  0  -  {other}  0.28 ms\n")
    return subprocess.run([SF_UPGRADE, "new.deb", "n1"], cwd=folder, env={"PATH": f"{folder}:{os.environ['PATH']}"},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.parametrize("own, other, named", [("0.1.0", "0.5.0+g57e6b11", "n1 (0.1.0), n2 (0.5.0+g57e6b11)"),
                                               ("0.8.0", "0.7.0", "n2 (0.7.0)")])
def test_old_nodes_are_named_and_nothing_changes(tmp_path: pathlib.Path, own: str, other: str, named: str) -> None:
    done = upgrade(tmp_path, own, other)
    assert done.returncode == 1
    assert f"these nodes are older: {named}\n" in done.stderr
    assert "sudo apt install ./new.deb" in done.stderr
    assert not (tmp_path / "installed").exists()


@pytest.mark.parametrize("other, state", [("0.10.0", "alive"), ("1.0.0", "alive"), ("0.4.0", "left")])
def test_newer_and_deleted_nodes_do_not_count(tmp_path: pathlib.Path, other: str, state: str) -> None:
    done = upgrade(tmp_path, "0.8.0+ge84c7ae", other, state)
    assert (done.returncode, done.stderr) == (0, "")
    assert "n1: installing 0.9.0\nAll nodes run 0.9.0." in done.stdout
