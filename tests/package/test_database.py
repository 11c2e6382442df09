# SPDX-License-Identifier: Apache-2.0
"""Tests the copies of the database that `setup` and `join` make, as administrators use them. See machines.py.

Machines lose their power and get it back, while one of them writes. Each write that was acknowledged
must be there at the end. With SF_LONG=1, all of them are off at once, and machines leave.
"""

import json
import os
import time
from random import Random

import pytest

from machines import SQL, check, comes, does, have_equal_copies, log_of, refuses, token_in, wait_for
from support import manual
from support.cluster import slow

pytestmark = pytest.mark.steps
WRITE = """while :; do key=$(hostname)-$(date +%s.%N)
  timeout 20 sf namespace set-metadata system $key 1 && echo $key >>/acknowledged; sleep 0.1; done"""
ROUNDS = 8
GALERA = "/usr/lib/galera/libgalera_smm.so"
FAILOVER = 20  # maximum seconds without an acknowledged write, on a busy machine


@pytest.fixture(scope="module")
def machines(boot):
    machines = boot("first", "second", "third")
    for machine in machines:
        does(f"{machine.name} has the package", machine,
             "rm -rf /etc/shakenfist; DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb")
    return machines


def acknowledged(machine):
    return machine.run("cat /acknowledged 2>/dev/null").stdout.split()


def wait_ready(machines, copies, hosts=None):
    for machine in machines:
        wait_for(lambda machine=machine: machine.run("sf-node database").stdout.count(" ready ") == copies, 90,
                 f"{machine.name} sees {copies} copies that are ready", lambda: log_of(machines))
        metrics = f"curl -sk https://{machine.address}:13000/metrics"
        wait_for(lambda machine=machine, metrics=metrics: f"\nshakenfist_database_hosts {hosts or copies}\n" in machine.run(metrics).stdout,
                 90, f"the daemon of {machine.name} knows all copies", lambda: log_of(machines))
    check(f"{copies} copies are ready", True)


def begin_to_write(machine):
    machine.run(f"setsid bash -c '{WRITE}' >/dev/null 2>&1 &")


def goes_on(machine, others, what):
    before, began = len(acknowledged(machine)), time.monotonic()
    wait_for(lambda: len(acknowledged(machine)) > before + 3, FAILOVER, what, lambda: log_of([machine, *others]))
    check(f"{what}, after {time.monotonic() - began:.1f} s", True)


def check_writes(*machines):
    written = [key for machine in machines for key in acknowledged(machine)]
    kept = json.loads(does("the metadata can be read", machines[0], "sf namespace get-metadata system"))
    lost = set(written) - set(kept)
    check(f"none of {len(written)} acknowledged writes is lost", written and not lost, str(lost))


def test_the_database_moves_from_a_server_of_the_operator(machines):
    first, second, _ = machines
    own = ("mariadb-install-db --user=mysql --datadir=/srv/mysql --skip-test-db >/dev/null && mkdir -p /run/mysqld && chown mysql /run/mysqld && "
           "(setsid mariadbd --no-defaults --user=mysql --datadir=/srv/mysql --port=3306 --bind-address=0.0.0.0 --skip-name-resolve --socket=/run/own >/dev/null 2>&1 &) && "
           "timeout 60 bash -c 'until mariadb --socket=/run/own -e \"CREATE DATABASE own; CREATE USER own IDENTIFIED BY \\\"secret\\\"; "
           "GRANT ALL ON own.* TO own\" 2>/dev/null; do sleep 0.2; done'")
    does("an operator has a MariaDB", first, own)
    first.run(f"umask 077; echo 'mysql://own:secret@{first.address}/own' >/sql-url")
    second.run(f"umask 077; echo 'mysql://own:secret@{first.address}/own' >/sql-url")
    remote = "sf-node setup --allow-plain-mesh --sql-url /sql-url"
    refuses("another machine sends it no secrets in clear text", second, f"{remote} --yes", "--allow-plain-sql")
    does("unless the operator accepts that", second, f"{remote} --dry-run --allow-plain-sql")
    setup = does("a cluster uses it", first, "sf-node setup --yes --allow-plain-mesh --sql-url /sql-url")
    does("with a second node", second, f"sf-node join {token_in(setup)}")
    begin_to_write(second)
    goes_on(second, [first], "which writes")
    does("its database moves to the first node", first, "sf-node database move")
    goes_on(second, [first], "the second node follows")
    tables = first.run("mariadb --socket=/run/own own -Ne 'SHOW TABLES'").stdout.split()
    check("nothing is used in the old one", tables and all(name.startswith("moved_") for name in tables if name != "new_address"), str(tables))
    does("the second node can have a copy", second, "sf-node database add")
    wait_ready((first, second), 2)
    check_writes(second)
    for machine in (second, first):
        does(f"{machine.name} leaves", machine, "pkill -f 'while :; d[o]'; rm /acknowledged; echo default | sf-node clear-host --all")


def test_a_second_replica_joins(machines):
    first, second, _ = machines
    first.run(f"mv {GALERA} {GALERA}.away")
    does("the link of the mesh exists, but wg cannot configure it", first, "ip link add sf-wg-13003 type bridge")
    refuses("setup stops without encryption", first, "sf-node setup --yes", "add --allow-plain-mesh")
    said = does("a machine becomes the first node, with a database without copies", first,
                "sf-node setup --yes --allow-plain-mesh 2>&1")
    check("and without an encryption that would not work", "is not encrypted: wg " in said, said)
    first.run("ip link delete sf-wg-13003")
    does("the database is used", first, "sf namespace set-metadata system before copies")
    writable = "runuser -u sf-database -- test -w /srv/shakenfist/database/*upgrade_info"
    wait_for(lambda: not first.run(writable).returncode, 60, "its service could upgrade it for a new MariaDB",
             lambda: log_of([first]))
    first.run(f"mv {GALERA}.away {GALERA}")
    first.run(r"""sed -i 's/"key": "/&of-an-earlier-cluster/; s/https:/http:/' ~/.shakenfist""")
    setup = does("with galera-4, setup allows copies of it", first, "sf-node setup --yes --allow-plain-mesh")
    does("and replaces a key for sf that is no longer valid", first, "sf node list")
    said = does("the second machine joins", second, f"sf-node join {token_in(setup)}")
    check("and has a copy of the database", "replica 2 of the database" in said, said)
    wait_ready((first, second), 2)
    check("with all that was there", '"before"' in second.run("sf namespace get-metadata system").stdout)
    begin_to_write(second)
    goes_on(second, [first], "a machine writes")


def test_the_second_replica_goes_on_alone_only_on_request(machines):
    first, second, _ = machines
    first.cut_power()
    time.sleep(5)
    refuses("without the first one, nothing can be changed", second, "timeout 20 sf namespace set-metadata system a b", "")
    does("until somebody says so", second, "sf-node database recover --yes")
    goes_on(second, [], "the second one goes on alone")
    first.boot()
    wait_ready((first, second), 2)


def test_a_replica_without_its_state_is_copied_again(machines):
    first, second, _ = machines
    # As Galera's users do when they do not trust a copy.
    second.run("systemctl stop sf-database; rm /srv/shakenfist/database/grastate.dat; systemctl start sf-database")
    wait_ready((first, second), 2)
    does("a copy without its state is made again", first, "sf namespace set-metadata system copied again")
    for machine in (first, second):
        wait_for(lambda machine=machine: '"copied"' in machine.run(f"{SQL} -Ne 'SELECT metadata FROM namespaces'").stdout,
                 30, f"{machine.name} has a later change, too", lambda: log_of((first, second)))


def test_three_replicas_survive_the_loss_of_one(machines):
    first, second, third = machines
    said = does("a third machine joins", third, f"sf-node join {token_in(does('a token', first, 'sf-node setup'))}")
    check("and has the last copy", "replica 3 of the database" in said, said)
    wait_ready(machines, 3)
    (_, shown), = manual.session(manual.section("Replicas"))
    wait_for(lambda: not manual.misfits(shown, first.run("sf-node database").stdout, figures=False), 90,
             "the list of copies is as the manual shows it", lambda: log_of(machines))
    for lost in (first, third):
        lost.cut_power()
        goes_on(second, machines, f"the others go on without {lost.name}")
        lost.boot()
        wait_ready(machines, 3)


def test_no_acknowledged_write_is_lost(machines):
    check_writes(machines[1])


def test_there_is_a_daily_backup(machines):
    wait_for(lambda: machines[1].run("ls /srv/shakenfist/backups/*-daily.backup").returncode == 0, 90, "there is a daily backup")


@slow
def test_seven_daily_backups_are_kept(machines):
    machine = machines[1]
    folder = "/srv/shakenfist/backups"
    today, = wait_for(lambda: machine.run(f"ls {folder} | grep $(date -u +%F)-daily.backup$").stdout.split()[-1:], 90, "there is a backup")
    cluster = does("the cluster has an id", machine, f"""{SQL} -Ne 'SELECT LEFT(value, 8) FROM cluster WHERE name = "id"'""").strip()
    machine.run(f"cd {folder}; rm *; touch {cluster}-2020-01-0{{1..9}}-daily.backup")
    kept = [f"{cluster}-2020-01-0{day}-daily.backup" for day in range(4, 10)] + [cluster + today[8:]]
    wait_for(lambda: machine.run(f"ls {folder}").stdout.split() == kept, 90, "the last seven are kept", lambda: machine.run(f"ls {folder}").stdout)


@slow
def test_a_transfer_without_space_does_not_hold_up_the_others(machines):
    first, second, third = machines
    third.run("systemctl stop sf-database; rm /srv/shakenfist/database/grastate.dat")
    third.leave_room(20 << 20)
    third.run("systemctl start --no-block sf-database")
    wait_for(lambda: "MB of free space" in log_of([third]), 30, "a copy without room says so", lambda: log_of([third]))
    goes_on(second, machines, "and does not hold up the others")
    since = int(time.time())
    third.leave_room(100 << 30)
    wait_ready(machines, 3)
    does("the writer has not given the whole copy", first, f"! journalctl -u sf-database -S @{since} | grep 'Flushing tables for SST'")
    does("a question for the position does not end a transfer", first, """set -e; cd $(mktemp -d); mkdir to
        script="timeout 60 /usr/libexec/shakenfist/wsrep_sst_shakenfist --address 127.0.0.1:14000"
        $script --role joiner --datadir to >said &
        timeout 30 sh -c 'until socat -u /dev/null TCP:127.0.0.1:14000; do sleep 0.1; done'
        $script --role donor --bypass --gtid history:7; wait $!; grep history:7 said""")
    refuses("a transfer ends if the tables cannot be locked", first, "cd /tmp; set -o pipefail; timeout 60 "
            "/usr/libexec/shakenfist/wsrep_sst_shakenfist --role donor --address 127.0.0.1:1 | { read; touch sst_error; }", "could not lock")


@slow
def test_a_full_replica_stops_only_if_two_others_have_space(machines):
    first, second, third = machines
    has_space = f"{SQL} -Ne 'SELECT SUM(replica_has_space) FROM nodes'"
    third.leave_room(200 << 20)
    comes("one replica is short of space", first, f"{has_space} | grep -x 2")
    first.leave_room(40 << 20)
    time.sleep(10)  # It looks at its disk every 4 s.
    does("so a full one stays", first, "! journalctl -u sf-database | grep 'two others can go on'")
    third.leave_room(100 << 30)
    comes("it stops when two others have space", second, f"sf-node database | grep '{first.address} *waiting'")
    comes("the status names it", second, "sf status | grep 'missing on first'")
    goes_on(second, machines, "the others go on")
    first.leave_room(100 << 30)
    wait_ready(machines, 3)


@slow
def test_replicas_follow_the_one_that_was_recovered(machines):
    """The copy that goes on lacks changes, and then gets more of them than the others have."""
    first, second, third = machines
    second.run("pkill -f 'while :; d[o]'")
    third.run("systemctl stop sf-database")
    does("two copies go on", first, "for i in $(seq 5); do sf namespace create lost$i || exit; done")
    for machine in (first, second):
        machine.cut_power()
    third.run("systemctl start --no-block sf-database")
    wait_for(lambda: "will be lost" in third.run("sf-node database recover --yes").stdout, 90, "the third goes on", lambda: log_of(machines))
    wait_ready([third], 1, hosts=3)
    does("and gets changes", third, "for i in $(seq 60); do sf namespace create kept$i || exit; done")
    for machine in (first, second):
        machine.boot()
    wait_ready(machines, 3)
    wait_for(lambda: have_equal_copies(machines), 30, "all copies are equal", lambda: log_of(machines))
    check("all copies are equal", True)


def try_closed_port(machine):
    """The machine is alone after a power cut. Other copies would try to join it if its port were open."""
    take_port = (f"import os, socket, sys; taken = socket.create_server(('{machine.address}', 13306)); "
                 "sys.exit(os.system(sys.stdin.read()) != 0)")
    does("a copy finds its last change without opening its port", machine,
         f'systemctl stop sf-database; python3 -c "{take_port}"', typed="""systemctl start sf-database
         export run=_SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID sf-database)
         timeout 60 sh -c 'until journalctl $run | grep "database waits: it has change [0-9]"; do sleep 1; done'""")


@slow
def test_the_replicas_find_each_other_after_a_power_cut(machines):
    """All machines are off, in several ways."""
    first, second, third = machines
    for machine in machines:
        machine.cut_power()
    for machine in (third, first, second):
        machine.boot()
    wait_ready(machines, 3)
    for machine in (second, first, third):
        machine.run("systemctl stop sf-node sf-database")
        machine.cut_power()
    for machine in (second, first, third):
        machine.boot()
        time.sleep(5)
    wait_ready(machines, 3)
    for machine in machines:
        machine.cut_power()
    first.boot()
    try_closed_port(first)
    second.boot()
    wait_for(lambda: "waiting for the others" in first.run("sf-node database").stdout, 60,
             "two machines wait for the third", lambda: log_of(machines))
    for machine in (first, second):
        does(f"{machine.name} answers reads meanwhile", machine, "sf node list")
    comes("the status has the cause and its remedy", second, """sf status >/said; grep -E '^third +missing' /said &&
          grep -A1 'replica waits for the others' /said | grep 'Start all machines' && ! grep 'disk space is low' /said""")
    comes("the daemon has noticed the power cut", first, "journalctl -u sf-node | grep 'not stopped cleanly'")
    done = [machine.run("sf-node database recover --yes") for machine in (first, second)]
    check("one of them can go on without it", any(not each.returncode for each in done), str(done))
    wait_ready((first, second), 2, hosts=3)
    third.boot()
    wait_ready(machines, 3)


@slow
def test_a_replica_is_replaced(machines):
    first, second, third = machines
    does("a machine leaves", first, "sf-node clear-host --all")
    wait_ready((second, third), 2)
    wait_for(lambda: second.run(f"{SQL} -Ne 'SHOW STATUS' | grep cluster_weight").stdout.split()[1:] == ["5"], 30, "the next one has its votes")
    third.cut_power()
    begin_to_write(second)
    goes_on(second, [], "and goes on alone")
    third.boot()
    wait_ready((second, third), 2)
    does("it joins again, without a copy", first, f"sf-node join --no-database {token_in(does('a token', second, 'sf-node setup'))}")
    wait_ready((first, second, third), 2)
    comes("the status misses it", second, "sf status | grep 'only 2 of 3 replicas'")
    does("but may have one", first, "sf-node database add")
    wait_ready((first, second, third), 3)


@slow
def test_a_deleted_machine_gives_up_its_replica_until_it_joins_again(machines):
    first, second, third = machines
    does("a machine stops", third, "systemctl stop sf-node sf-database")
    comes("and is deleted", second, f"sf node delete {third.name}")
    does("it returns", third, "systemctl start --no-block sf-database sf-node")
    comes("its daemon is refused", third, "test -e /srv/shakenfist/storage_refused")
    comes("and its replica is removed", third, "! test -e /srv/shakenfist/database/shakenfist", 120)
    wait_ready((first, second), 2)
    said = does("it joins again", third, f"sf-node join {token_in(does('a token', second, 'sf-node setup'))}")
    check("as the third replica", "replica 3 " in said, said)
    wait_ready(machines, 3)


@slow
@pytest.mark.timeout(3600)
def test_random_power_cuts_lose_no_write(machines):
    """Machines lose their power or are switched off, in any number and order, while all of them write."""
    seed = int(os.environ.get("SF_SEED", "1"))
    random = Random(seed)
    print(f"         SF_SEED={seed}")
    for _ in range(ROUNDS):
        for machine in machines:
            begin_to_write(machine)
        time.sleep(random.uniform(0, 5))
        off = random.sample(machines, random.randint(1, 3))
        told = []
        for machine in off:
            orderly = random.random() < 0.5
            if orderly:
                machine.run("systemctl stop sf-node sf-database")
            machine.cut_power()
            told.append(f"{machine.name} {'stops' if orderly else 'loses its power'}")
            time.sleep(random.choice((0, 0, 3, 8)))
        for machine in random.sample(off, len(off)):
            machine.boot()
            told.append(f"{machine.name} is back")
            time.sleep(random.choice((0, 3, 8)))
        print("         " + ", ".join(told))
        wait_ready(machines, 3)
        check_writes(*machines)


