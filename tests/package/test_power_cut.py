# SPDX-License-Identifier: Apache-2.0
"""A power cut forgets what was not flushed, but no acknowledged change. test_durability.py has the long cases."""

import contextlib
import os
import pathlib
from collections.abc import Iterator

import pytest

from disks import Disk
from machines import does
from replicas import NewCluster, cut_power
from support.cluster import LONG

pytestmark = pytest.mark.usefixtures("power_cuts")


@pytest.fixture
def disk(tmp_path: pathlib.Path) -> Iterator[Disk]:
    made = Disk(tmp_path / "image", tmp_path / "mounted", "256M")
    yield made
    if made.mount_point.is_mount():
        made.unmount()


def test_only_a_flushed_file_stays(disk: Disk) -> None:
    with open(disk.mount_point / "flushed", "wb", buffering=0) as file:
        file.write(b"kept")
        os.fsync(file.fileno())
    (disk.mount_point / "unflushed").write_bytes(b"lost")
    disk.lose_power()
    disk.unmount()
    disk.mount()
    assert (disk.mount_point / "flushed").read_bytes() == b"kept"
    with contextlib.suppress(FileNotFoundError):  # The journal's timer may have saved its name.
        assert (disk.mount_point / "unflushed").read_bytes() == b""


def test_no_other_file_system_is_stopped(disk: Disk, tmp_path: pathlib.Path) -> None:
    """The wrong file system is one of this test, too."""
    inner = Disk(tmp_path / "inner", disk.mount_point / "inner", "256M")
    inner.unmount()
    with pytest.raises(RuntimeError, match="is not mounted"):
        inner.lose_power()
    (disk.mount_point / "file").write_text("it still takes writes")


@pytest.mark.parametrize("next_mariadb", [False, True] if LONG else [False],
                         ids=lambda is_next: "debian13" if is_next else "installed")
def test_a_single_node_keeps_its_last_change(new_cluster: NewCluster, next_mariadb: bool) -> None:
    cluster = new_cluster(size=1, next_mariadb=next_mariadb)
    node, = cluster.machines
    for _ in range(6 if LONG else 2):
        for _ in range(5):
            assert cluster.ledger.change(node)
        cut_power(node)
        cluster.wait(lambda: cluster.ledger.change(node), "the node is back")
        assert not cluster.ledger.lost(node)
    does("the key that setup has saved for sf is there", node, "sf namespace list")
