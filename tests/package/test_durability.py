# SPDX-License-Identifier: Apache-2.0
"""Power cuts and slow disks lose nothing that was acknowledged, and repeating a command completes what was not.

acknowledged.py has the kinds of work. SF_SEED chooses other moments.
"""

import concurrent.futures
import contextlib
import functools
import os
import pathlib
import random
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest

from acknowledged import WORKS, User
from disks import MachineWithDisk
from machines import SQL, cgroups, comes, does, have_equal_copies, storing, token_in
from replicas import DATA, Cluster, NewCluster, cut_power, galera, has_logged, is_synced, is_well, status_of, unwatched
from sick_faults import full_disk, repeated, slow_disk
from sick_probes import KEY
from support.cluster import wait_for

pytestmark = pytest.mark.timeout(3600)
SEED = int(os.environ.get("SF_SEED", "1"))
NewMachines = Callable[..., list[MachineWithDisk]]
WITH_GUESTS = {"guest_write", "stop"}  # Their work takes too little of their time for a cut to meet it.


@contextlib.contextmanager
def in_background(*tasks: Callable[[], object]) -> Iterator[list[concurrent.futures.Future]]:
    with concurrent.futures.ThreadPoolExecutor(len(tasks)) as pool:
        yield [pool.submit(task) for task in tasks]


class History:
    """Each round ends with a power cut of all machines, and with a cluster that is healthy without help."""

    def __init__(self, cluster: Cluster, tiny: pathlib.Path) -> None:
        self.cluster, self.draw, self.cuts = cluster, random.Random(SEED), 0
        self.users = [User(node) for node in cluster.machines]
        self.users[0].add_images(tiny.read_bytes())

    def prepare(self, kind: str) -> tuple[Callable[[], subprocess.CompletedProcess], Iterator[str]]:
        """Returns the work, and the generator that has yet to check it."""
        user = self.draw.choice(self.users)
        check = WORKS[kind](user, f"{kind.replace('_', '-')}-{self.cuts}")
        return functools.partial(user.node.run, next(check)), check

    def cut(self, when: str) -> None:
        cut_power(*self.cluster.machines)
        self.cuts += 1
        self.cluster.wait(lambda: all(map(self.is_back, self.cluster.machines)),
                          f"all nodes are back from cut {self.cuts}, {when}", 300)

    def is_back(self, node: MachineWithDisk) -> bool:
        return bool(is_synced(node) and self.cluster.ledger.change(node)
                    and node.run("sf-node members").stdout.count(" alive ") == len(self.users))

    def cut_after(self, kind: str) -> None:
        work, check = self.prepare(kind)
        done = work()
        assert done.returncode == 0, done
        self.cut(f"after {kind}")
        next(check, None)
        self.check_all()

    def cut_during(self, kinds: list[str]) -> None:
        works, checks = zip(*map(self.prepare, kinds))
        delay = self.draw.expovariate(1 / 0.7)
        writer = self.draw.choice(self.cluster.machines)
        with repeated(lambda: self.cluster.ledger.change(writer), 0.1), in_background(*works) as results:
            time.sleep(delay)
            self.cut(f"{delay:.2f} s into {', '.join(kinds)}")
        for kind, work, check, result in zip(kinds, works, checks, results):
            if result.result().returncode != 0:
                # The repeat is refused if the first attempt was whole. In either case, the check must pass.
                print(f"{kind} is repeated: {work().stderr}")
            next(check, None)
        self.check_all()

    def check_all(self) -> None:
        cluster, first = self.cluster, self.users[0]
        assert not cluster.ledger.lost(first.node), "acknowledged changes are lost"
        for image in first.sf("image list"):
            if image["name"].startswith(("upload-", "backup-")):
                first.check_upload(image["name"])
        for instance in first.sf("instance list"):
            first.run(f"sf instance delete {instance['uuid']}")
        first.run("sf-node notify --off")
        for user in self.users:
            user.run("sf-node verify; sf-node lost-found delete --all")
        cluster.wait(cluster.works, "the cluster has no problem", 300)
        cluster.wait(lambda: have_equal_copies(cluster.machines), "the replicas are equal")


@pytest.mark.parametrize(("size", "after", "during"), [
    pytest.param(1, list(WORKS), 8, id="one"),
    pytest.param(3, ["row", "upload", "snapshot", "backup", "rotate_secrets"], 5, id="three")])
def test_nothing_acknowledged_is_lost(new_cluster: NewCluster, tiny: pathlib.Path, size: int, after: list[str],
                                      during: int) -> None:
    history = History(new_cluster(size), tiny)
    for kind in after:
        history.cut_after(kind)
    for _ in range(during):
        history.cut_during(history.draw.sample(sorted(WORKS.keys() - WITH_GUESTS), 4))


def test_a_table_survives_a_power_cut_right_after_its_migration(new_cluster: NewCluster) -> None:
    cluster = new_cluster(size=1)
    node, = cluster.machines
    does("there is a table", node, f"{SQL} -e 'CREATE TABLE probe (id INT PRIMARY KEY); INSERT INTO probe VALUES (1)'")
    node.flush()
    # Galera would flush a file of its own a moment later, and so shorten the time that the cut must hit.
    does("it gets a column", node, f"{SQL} -e 'SET wsrep_on = OFF; ALTER TABLE probe ADD added INT DEFAULT 7'")
    cut_power(node)
    cluster.wait(lambda: is_synced(node), "the replica is back")
    assert does("the table is readable", node, f"{SQL} -Ne 'SELECT * FROM probe'").split() == ["1", "7"]


def cut_until_complete(machine: MachineWithDisk, command: Callable[[], str]) -> None:
    """Each attempt gets more time than the one before. The last cut follows its success."""
    draw = random.Random(SEED)
    for attempt in range(30):
        text = command()
        with in_background(lambda: machine.run(text)) as (result,):
            ended = concurrent.futures.wait([result], draw.uniform(0.2, 1) * 1.4 ** attempt).done
            cut_power(machine)
        print(f"attempt {attempt}: {result.result().stdout}{result.result().stderr}")
        if ended:
            return result.result().check_returncode()
    pytest.fail(f"{text} does not end")


def test_setup_and_join_are_completed_by_repeating_them(new_machines: NewMachines) -> None:
    first, second = machines = new_machines(2)
    cut_until_complete(first, lambda: "sf-node setup --yes --allow-plain-mesh")
    comes("the first node starts by itself, and sf has its key", first, "sf namespace create first")
    does("the test has a key, too", first, f"SHAKENFIST_SYSTEM_KEY={KEY} sf-node bootstrap-system-key")

    def join() -> str:
        """The operator follows the messages: a token works once, and a node completes its setup."""
        # After a cut, the first replica may be paused, while it sends a full copy.
        comes("there is a token", first, "sf-node setup >/tmp/setup && grep -q 'sf-node join' /tmp/setup")
        token = token_in(first.run("cat /tmp/setup").stdout)
        return f"""sf-node join {token} 2>/tmp/said || {{ cat /tmp/said; grep -q 'already a node' /tmp/said &&
                   sf-node setup && {{ sf-node database | grep {second.address} || sf-node database add; }}; }}"""

    cut_until_complete(second, join)
    comes("so does the second one", second, "sf namespace create second")
    comes("it has a replica", second, "[ $(sf-node database | grep -c ' ready ') = 2 ]")
    wait_for(lambda: is_well(second), 60, "the cluster has no problem", lambda: str(status_of(second)))
    assert have_equal_copies(machines)
    comes("which flushes its renames, too", second, f"lsattr -d {DATA}/shakenfist | grep -q '^[^ ]*D'")


@pytest.mark.parametrize(("logged", "seconds"), [("initiates vote", 0), ("Winner: ", 0), ("Winner: ", 0.25)])
def test_power_cut_at_a_vote(new_cluster: NewCluster, logged: str, seconds: float) -> None:
    """The two full replicas have counted a change that only the first one has stored."""
    cluster = new_cluster()
    n1, n2, n3 = cluster.machines
    with unwatched(n2), unwatched(n3), full_disk(n2), full_disk(n3):
        with in_background(lambda: cluster.ledger.grow(n1)):
            does("the replicas vote", n1, f"grep -m 1 '{logged}' <(timeout 120 journalctl -fu sf-database 2>&1)")
            time.sleep(seconds)
            cut_power(n1, n2, n3)
        cluster.wait(lambda: cluster.ledger.change(n1), "the first replica starts")
    cluster.await_healing()
    assert not cluster.ledger.lost(n1)
    cluster.wait(lambda: have_equal_copies(cluster.machines), "the replicas are equal")


def test_a_moderately_slow_writer_is_named_and_desynced(new_cluster: NewCluster) -> None:
    cluster = new_cluster()
    n1, n2, _ = cluster.machines
    with cluster.in_use(), slow_disk(n1, queue=64):
        cluster.wait(lambda: galera(n1, "desync_count") == "1", "n1 is desynced")
        cluster.wait_for_problem(n2, "n1: .*desynced")
        cluster.wait(lambda: "n1: slow disk" in str(status_of(n2, "notices")), "its disk is named")


def test_equally_slow_disks_only_get_a_notice(new_cluster: NewCluster) -> None:
    cluster = new_cluster()

    def named() -> bool:
        notice = (status_of(cluster.machines[0], "notices") or {}).get("DiskSlow", "")
        return all(machine.name in notice for machine in cluster.machines)

    with contextlib.ExitStack() as disks:
        for machine in cluster.machines:
            disks.enter_context(slow_disk(machine, queue=64))
        # The notice takes a minute, which is more than twice the time for a verdict on a replica.
        cluster.wait(named, "all disks are named", 240)
    assert not [machine.name for machine in cluster.machines if has_logged(machine, "is desynced")]


def test_changes_pass_beside_our_own_bulk_writes(new_cluster: NewCluster) -> None:
    cluster = new_cluster(size=1)
    node, = cluster.machines
    does("there is a large file", node, "head -c 300M /dev/urandom >/tmp/large")
    cgroups.limit_writes(node.cgroup, node.disk.stat().st_dev, 10_000_000, "bps")
    begun = len(cluster.ledger.attempts)
    with repeated(lambda: cluster.ledger.change(node), 1):
        does("it is uploaded", node, f"sf {storing('/tmp/large', 'large')}")
        # Only services are in the machine's cgroup.
        does("and backed up to the same disk", node, "systemd-run --wait --pipe sf-node backup --to /srv/backup")
    results = [attempt.passed for attempt in cluster.ledger.attempts[begun:]]
    print(f"{sum(results)} of {len(results)} changes have passed")
    assert results and all(results)
