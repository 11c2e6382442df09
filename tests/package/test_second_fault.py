# SPDX-License-Identifier: Apache-2.0
"""The database of `sf-node setup` meets two faults at once. replicas.py has the rules that all cases check."""

import contextlib
import itertools
import os
import random
import re
import time
from collections.abc import Callable, Iterator

import pytest

from machines import SQL, Machine, comes, does
from replicas import (DATA, Cluster, NewCluster, boot, cut_power, galera, has_logged, is_synced, reboot, status_of,
                      unwatched)
from sick_faults import FAULTS, between, fill, full_disk, slow_disk

pytestmark = pytest.mark.timeout(1800)
RESERVE = "shakenfist/database.reserve"


@pytest.fixture
def cluster(new_cluster: NewCluster) -> Cluster:
    return new_cluster()


@contextlib.contextmanager
def full_followers(cluster: Cluster) -> Iterator[None]:
    n1, n2, n3 = cluster.machines
    with contextlib.ExitStack() as disks:
        with unwatched(n2), unwatched(n3):
            for machine in (n2, n3):
                disks.enter_context(full_disk(machine))
            cluster.ledger.grow(n1)
            cluster.wait(lambda: has_logged(n1, "Winner: "), "the replicas vote on a change")
        yield


def await_step_back(cluster: Cluster, machine: Machine) -> None:
    cluster.wait(lambda: has_logged(machine, "the database waits: the replica needs"),
                 f"{machine.name} steps back")


def await_failed_change(cluster: Cluster, machine: Machine) -> None:
    def fails() -> bool:
        cluster.ledger.grow(machine)
        return not (is_synced(machine) and cluster.ledger.change(machine))

    cluster.wait(fails, f"the replica of {machine.name} fails even a small change")


def stop_with_last_change_on_first(cluster: Cluster) -> None:
    for machine in reversed(cluster.machines):
        cluster.wait(lambda: cluster.ledger.change(cluster.machines[0]), "a change passes")
        does(f"{machine.name} stops its replica", machine, "systemctl stop sf-database")


def await_desync(cluster: Cluster, machine: Machine) -> None:
    cluster.wait(lambda: galera(machine, "desync_count") == "1", f"{machine.name} is desynced")


def test_two_full_followers_do_not_outvote_the_writer(new_cluster: NewCluster) -> None:
    """With the MariaDB of Debian 13. The other cases with full followers have the installed one."""
    cluster = new_cluster(next_mariadb=True)
    with cluster.in_use(), full_followers(cluster):
        cluster.ledger.grow(cluster.machines[0])


def test_power_cut_while_the_writer_is_alone(cluster: Cluster) -> None:
    n1 = cluster.machines[0]
    with cluster.in_use(), full_followers(cluster):
        cluster.wait_for_problem(n1, "1 of 3 database replicas.* only one disk")
        cluster.wait(lambda: cluster.ledger.change(n1), "the writer goes on alone")
        cut_power(*cluster.machines)
        cluster.wait(lambda: cluster.ledger.change(n1), "it does so after the power cut, too")


def test_full_transfer_from_a_full_donor(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.machines
    does("a replica loses its state", n2, f"systemctl stop sf-database && rm {DATA}/grastate.dat")
    with unwatched(n3), full_disk(n3):
        does("it asks for a full transfer", n2, "systemctl start sf-database")
        cluster.wait(lambda: has_logged(n2, "tries again"), "the transfer fails")
        cluster.wait_for_problem(n1, "[12] of 3 database replicas.* n2")
    with cluster.in_use():
        cluster.wait(lambda: is_synced(n2), "the transfer is repeated", 300)


def test_power_cut_after_a_full_node_has_rebooted(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.machines
    with contextlib.ExitStack() as disk:
        disk.enter_context(full_disk(n3))
        await_step_back(cluster, n3)
        with cluster.in_use(), disk:
            reboot(n3)
            comes("its replica has looked at the disk", n3,
                  "journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID sf-database)"
                  " | grep 'the replica needs'")
            cut_power(n1, n2, n3)
            cluster.wait(lambda: is_synced(n1) and is_synced(n2) and cluster.ledger.change(n1), "the others start")


def test_full_replica_with_the_last_changes_is_awaited(cluster: Cluster) -> None:
    """Galera erases the position in its state file during a migration, and a full disk fails the recovery."""
    n1, n2, n3 = cluster.machines
    with cluster.in_use():
        stop_with_last_change_on_first(cluster)
        does("its position is erased", n1, f"""truncate -cs 0 /srv/{RESERVE} &&
             sed -i '/^uuid/s/[0-9a-f]\\{{4\\}}/0000/g; /^seqno/s/ .*/ -1/' {DATA}/grastate.dat""")
        n1.flush()
        with full_disk(n1):
            cut_power(n1, n2, n3)
            cluster.wait_for_problem(n2, f"{n1.address} cannot find its last change")
            cluster.wait_for_problem(n2, "n1: .*MB of free space")
            assert not is_synced(n2) and not is_synced(n3)


def test_empty_state_file_loses_no_change(cluster: Cluster) -> None:
    n1 = cluster.machines[0]
    with cluster.in_use():
        stop_with_last_change_on_first(cluster)
        does("its state file is emptied", n1, f": >{DATA}/grastate.dat")
        n1.flush()
        cut_power(*cluster.machines)


@pytest.mark.parametrize("freed", ["n1", "n2"])
def test_second_disk_fills_after_the_first(cluster: Cluster, freed: str) -> None:
    n1, n2, n3 = cluster.machines
    with cluster.in_use(), contextlib.ExitStack() as first, contextlib.ExitStack() as second:
        first.enter_context(full_disk(n1))
        await_step_back(cluster, n1)
        cluster.wait(lambda: cluster.ledger.change(n3), "the others go on")
        second.enter_context(full_disk(n2))
        await_failed_change(cluster, n2)
        does("MariaDB aborts, as it does when InnoDB's own files must grow", n2, "systemctl kill -s KILL sf-database")
        cluster.wait(lambda: not is_synced(n3), "the quorum is lost")
        disk, machine, other = (first, n1, n2) if freed == "n1" else (second, n2, n1)
        disk.close()
        blame = re.compile(f"{other.address} (cannot find its last change|must start first)")
        cluster.wait(lambda: is_synced(machine) and cluster.ledger.change(n3) or blame.search(str(status_of(n3))),
                     "changes pass, or the status names the other machine", 300)
        cluster.wait_for_problem(n3, f"{other.name}: .*MB of free space")


def test_deleting_frees_a_full_single_node(new_cluster: NewCluster) -> None:
    cluster = new_cluster(size=1)
    node, = cluster.machines
    does("an instance takes 600 MB", node, """set -e; sf instance create big 1 128 -d 1; sf instance poweroff big
         fallocate -l 600M "$(echo /srv/shakenfist/instances/*/)ballast" """)
    with cluster.in_use():
        fill(node.disk / "filler")
        cluster.wait_for_problem(node, "delete instances")
        # Other events use up the free pages of their table.
        for _ in range(300):
            cluster.ledger.change(node)
        comes("the instance can be deleted", node, "sf instance delete big", seconds=30)
        comes("that frees its space", node, "test $(df -m --output=avail /srv | tail -1) -gt 500")
        cluster.wait(lambda: (node.disk / RESERVE).stat().st_blocks * 512 >= 128 << 20, "the reserve is back")
        (node.disk / "filler").unlink()


@pytest.mark.parametrize("size", [1, 3])
def test_daemon_restarts_on_a_full_disk(new_cluster: NewCluster, size: int) -> None:
    cluster = new_cluster(size=size)
    node = cluster.machines[-1]
    with cluster.in_use(), full_disk(node):
        await_failed_change(cluster, node)
        does("the daemon starts", node, "timeout 120 systemctl restart sf-node")
        comes("it names the disk on its socket", node,
              f"sf --local status | grep '{node.name}: .*GB of disk space free'")
        does("it has started only once", node, "systemctl show -P NRestarts sf-node | grep -x 0")


def test_slow_writer_is_desynced_and_keeps_its_vote(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.machines
    with cluster.in_use(), slow_disk(n1):
        await_desync(cluster, n1)
        cluster.wait_for_problem(n2, "2 of 3 database replicas.* behind on n1")
        cluster.wait_for_problem(n2, "n1: .*desynced")
        assert cluster.ledger.share_of_next(150) >= 0.95
        assert n2.run("sf-node database").returncode != 0, "sf-upgrade would go on"
        does("a new process uses a synced replica", n3, "timeout 60 systemctl restart sf-node")
        fill(n3.disk / "filler", left=40 << 20)
        cluster.wait(lambda: has_logged(n3, "released its reserve"), "n3 notices that it is nearly full")
        assert not has_logged(n3, "two others can go on")
        n3.cut_power()
        (n3.disk / "filler").unlink()
        cluster.wait(lambda: galera(n2, "cluster_size") == "2" and cluster.ledger.change(n2), "n1 and n2 have a quorum")
        assert galera(n1, "desync_count") == "1"
        boot(n3)


def test_slow_replica_stops_when_it_is_far_behind(cluster: Cluster) -> None:
    n1, _, n3 = cluster.machines
    with cluster.in_use(), slow_disk(n3):
        await_desync(cluster, n3)
        does("many changes follow", n1, SQL, typed="".join(
            f"""UPDATE namespaces SET metadata = '{{"n": {n}}}' WHERE name = 'system';\n""" for n in range(12000)))
        cluster.wait(lambda: has_logged(n3, "too far behind"), "the replica stops")
        cluster.wait(lambda: galera(n1, "cluster_size") == "2" and cluster.ledger.change(n1), "the others go on")


def test_upgraded_replicas_get_the_new_options(new_cluster: NewCluster, deb_of: Callable[[str], str]) -> None:
    cluster = new_cluster(older=deb_of("57e6b11d"))
    n1, n2, n3 = cluster.machines
    key = does("the operator has a key", n1, """set -e; ssh-keygen -qt ed25519 -N '' -f ~/.ssh/id_ed25519
               echo StrictHostKeyChecking accept-new >~/.ssh/config; cat ~/.ssh/id_ed25519.pub""")
    does("and her own option", n3, r"""cd /etc/shakenfist; line=$(grep ^wsrep_provider_options database.cnf)
         sed 's/^[a-z_]*=/loose-wsrep-provider-options = /; s/"$/; gcs.fc_factor = 0.75;" # mine/' \
           <<<$line >>database.cnf""")

    def due() -> set[str]:
        return set(re.findall(r"\bn\d\b", (status_of(n1, "notices") or {}).get("RestartDue", "")))

    for machine in cluster.machines:
        does(f"{machine.name} stops, and is upgraded", machine, """set -e; mkdir -p /etc/dropbear ~/.ssh
             cat >~/.ssh/authorized_keys; systemd-run dropbear -FRs
             systemctl stop sf-node; dpkg --force-confold -i /this.deb""", typed=key)
    for machine in cluster.machines:
        does(f"{machine.name} starts", machine, "systemctl start sf-node")
    with cluster.in_use():
        cluster.wait(lambda: due() == {"n1", "n2", "n3"}, "all replicas are due for a restart")
        does("one restarts", n3, "systemctl restart sf-database")
        cluster.wait(lambda: cluster.works() and due() == {"n1", "n2"}, "the mixed group works, and the notice stays")
        options = n3.run(f"{SQL} -Ne 'SELECT @@wsrep_provider_options'").stdout
        assert {"gcs.vote_policy = 1", "gcs.fc_factor = 0.75", "socket.ssl = YES"} <= set(options.split("; "))
        does("it flushes each commit", n3, f"{SQL} -Ne 'SELECT @@innodb_flush_log_at_trx_commit' | grep -x 3")
        with full_disk(n3):
            await_step_back(cluster, n3)
        does("the others restart", n1, f"sf-upgrade --restart {n1.address}")
        cluster.wait(lambda: cluster.works() and not due(), "the notice ends")
        with full_followers(cluster):
            cluster.ledger.grow(n1)


def test_remedy_for_a_link_that_drops_packets(cluster: Cluster) -> None:
    """Follows docs/database.md."""
    n1, n2, n3 = cluster.machines
    large = "meta length gt 1400"
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority -10; {link} eth0 {large} drop; }}; "
                     for hook, link in (("input", "iif"), ("output", "oif")))

    def others_work() -> bool:
        for node in (n1, n2):
            if node.run("sf-node database").stdout.count("waiting for the others") == 2:
                print(node.run("sf-node database recover --yes"))
        return all(cluster.ledger.change(node) for node in (n1, n2) * 25)

    with cluster.in_use():
        with between(n3, f"nft 'table inet bad {{ {chains} }}'", "nft delete table inet bad"):
            cluster.ledger.grow(n1)
            cluster.ledger.share_of_next(30)
            does("the operator stops the replica", n3, "systemctl stop --no-block sf-database")
            n3.run("systemctl kill -s KILL sf-database")
            cluster.wait(others_work, "50 changes in a row pass", 300)
        does("and starts it after the repair", n3, "systemctl start sf-database")


SECOND_FAULTS: dict[str, Callable[[Machine], object]] = {
    "restart": lambda machine: machine.run("systemctl restart --no-block sf-database sf-node").check_returncode(),
    "reboot": reboot,
    "power-cut": cut_power,
}


def seeded_pairs() -> list[tuple[str, int, str, int]]:
    """Returns six faults with their machine, and a second one on another. Each that harms a replica is among them."""
    draw = random.Random(int(os.environ.get("SF_SEED", "1")))
    firsts = [name for name, fault in FAULTS.items() if fault.costs_replica or fault.is_slowness]
    firsts.append(draw.choice(sorted(FAULTS.keys() - {*firsts, "sf-services"})))  # That runs on only one machine.
    seconds = itertools.cycle(draw.sample([*SECOND_FAULTS, "same"], len(SECOND_FAULTS) + 1))
    places = [draw.sample(range(3), 2) for _ in firsts]
    return [(first, one, second, other) for first, second, (one, other) in zip(firsts, seconds, places)]


@pytest.mark.parametrize(("first", "one", "second", "other"), seeded_pairs())
def test_seeded_pair(cluster: Cluster, first: str, one: int, second: str, other: int) -> None:
    def let_it_last(seconds: int) -> None:
        cluster.ledger.grow(cluster.machines[3 - one - other])
        time.sleep(seconds)

    with cluster.in_use(), contextlib.ExitStack() as faults:
        faults.enter_context(FAULTS[first].on(cluster.machines[one]))
        let_it_last(45)
        if second == "same":
            faults.enter_context(FAULTS[first].on(cluster.machines[other]))
        else:
            SECOND_FAULTS[second](cluster.machines[other])
        let_it_last(90)  # Together, that is long enough for the rule about the status.
