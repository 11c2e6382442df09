# SPDX-License-Identifier: Apache-2.0
"""Tests `sf-node setup` and `sf-node join` as administrators use them. See machines.py.

One of the machines has another MariaDB, which setup must not touch.
"""

import os
import pathlib
import shutil
import time
import types

import pytest

from machines import SQL, check, comes, does, log_of, refuses, storing, token_in, wait_for
from support import manual
from support.cluster import slow

pytestmark = pytest.mark.steps
# A firewall that lets nobody in.
CLOSE = """echo 'flush ruleset
  add table inet theirs
  add chain inet theirs input { type filter hook input priority 0; policy drop; }
  add rule inet theirs input ct state established accept
  add rule inet theirs input iifname lo accept' >/etc/nftables.conf; systemctl enable --now nftables"""


@pytest.fixture(scope="module")
def machines(boot):
    machines = boot("first", "second")
    for machine in machines:
        does(f"{machine.name} has the package", machine,
             "rm -rf /etc/shakenfist; DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb")
    return machines


@pytest.fixture
def first(machines):
    return machines[0]


@pytest.fixture
def second(machines):
    return machines[1]


@pytest.fixture(scope="module")
def noted():
    """Values for later steps."""
    return types.SimpleNamespace()


def sf(machine, words):
    """Runs sf with the settings of the user who set the machine up."""
    return machine.run(f"HOME={'/srv/ada' if machine.name == 'first' else '/root'} sf {words}")


def others_database(machine):
    """Everything that would show a change of the MariaDB that was there before."""
    return machine.run("systemctl is-active mariadb; find /etc/mysql -type f -exec sha256sum {} +; "
                       "mariadb -e 'SHOW DATABASES; SELECT user, host FROM mysql.user; CHECKSUM TABLE theirs.t'").stdout


def test_setup_makes_the_first_node(first, noted):
    first.run("systemctl stop mariadb; chown mysql: /var/lib/mysql; mariadb-install-db --user=mysql; systemctl start mariadb; "
              "useradd --create-home --home-dir /srv/ada ada")
    does("another MariaDB runs", first, "mariadb -e 'CREATE DATABASE theirs; CREATE TABLE theirs.t (a INT)'")
    process = "systemctl show -p MainPID mariadb"
    before, pid = others_database(first), first.run(process).stdout
    plan = does("it says what it would do", first, "sf-node setup --dry-run")
    check("with the facts of the host", first.address in plan and "eth0" in plan, plan)
    refuses("it does nothing without an answer", first, "sf-node setup", "nothing was changed")
    does("and has done nothing", first, "! test -e /srv/shakenfist && ! systemctl is-active sf-node sf-database")

    began = time.monotonic()
    said = does("a machine becomes the first node", first, "sf-node setup --yes --allow-plain-mesh", user="ada")
    print(f"         in {time.monotonic() - began:.0f} s\n{said}")
    (_, shown), = manual.session(manual.section("What setup does"))
    check("it prints what the manual shows", not (misfits := manual.misfits(shown, said)), misfits)
    does("its user lists the nodes", first, "runuser -u ada -- env HOME=/srv/ada sf node list | grep first")
    # pidof would also list a child of sf-node that has not executed its program yet.
    state = ("sha256sum /etc/shakenfist/* /srv/shakenfist/certificates/* /srv/ada/.shakenfist; "
             "systemctl show -p MainPID sf-node sf-database; pidof mariadbd")
    as_it_was = first.run(state).stdout
    again = does("setup can be repeated", first, "sf-node setup", user="ada")
    check("and changes nothing then", first.run(state).stdout == as_it_was, as_it_was)
    check("but has another token", token_in(again) != token_in(said), again)
    check("the other MariaDB is untouched, and still the same process",
          (others_database(first), first.run(process).stdout) == (before, pid), before)
    noted.token, noted.spare, noted.others = token_in(said), token_in(again), before


def test_a_node_renews_its_certificate(first):
    """Gives the node a certificate that ends in 20 days."""
    certificate = f"openssl s_client -connect {first.address}:13000 </dev/null 2>/dev/null | openssl x509 -noout"
    old = first.run(f"{certificate} -fingerprint").stdout
    does("a certificate will end soon", first, f"""set -e; umask 077; node=/srv/shakenfist/certificates; cd $(mktemp -d)
        {SQL} --raw -N -e "SELECT value FROM cluster WHERE name = 'authority'" >authority
        openssl req -new -newkey rsa:2048 -nodes -keyout key -subj /CN=node -out request
        openssl x509 -req -in request -CA authority -CAkey authority -days 20 -out certificate \\
          -extfile <(echo subjectAltName=IP:{first.address})
        cat key certificate $node/authority.pem >$node/node.pem
        systemctl reload sf-node""")
    month = 30 * 24 * 3600
    wait_for(lambda: first.run(f"{certificate} -fingerprint").stdout not in (old, "")
             and first.run(f"{certificate} -checkend {month}").returncode == 0, 60,
             "the node renews it", lambda: first.run("journalctl -u sf-node -n 20").stdout)


def test_wrong_tokens_are_refused(first, second, noted):
    token, spare = noted.token, noted.spare
    refuses("half a token is refused", second, f"sf-node join {token[:60]}", "invalid or incomplete token")
    stranger = token[:-4] + ("0000" if token[-4:] != "0000" else "1111")
    refuses("a token of another cluster is refused", second, f"sf-node join {stranger}", "for another cluster")
    refuses("one that was never made is refused", second, f"sf-node join {'0' * 32}{token[32:]}",
            "token was not issued by this cluster")
    does("an hour passes", first, f"{SQL} -e 'UPDATE join_tokens SET expires_at = expires_at - 3600 ORDER BY expires_at DESC LIMIT 1'")
    refuses("a late token is refused", second, f"sf-node join {spare}", "has expired")
    other = "arm64" if os.uname().machine == "x86_64" else "amd64"
    refuses("a machine of another architecture is refused, and its token stays valid", second,
            f"sf-node join --guest-architecture {other} {token}", f"would run {other} guests: a cluster cannot mix")


def test_a_machine_joins_through_its_firewall(first, second, noted):
    token = noted.token
    does("a firewall closes all ports", second, CLOSE)
    began = time.monotonic()
    print(does("a machine joins, and opens them", second, f"sf-node join --open-ports {token}"))
    print(f"         in {time.monotonic() - began:.0f} s")
    for machine in (first, second):
        wait_for(lambda machine=machine: machine.run("sf-node members").stdout.count(" alive ") == 2, 60,
                 f"{machine.name} sees both nodes", lambda: machine.run("sf-node members").stdout)
    refuses("it does not join twice", second, f"sf-node join {token}", "is already a node of cluster")


def test_instances_run_on_both_nodes(first, second):
    does("a network is made by one node", second, "sf network create front 10.0.0.0/24")
    for name in ("first", "second"):
        does(f"an instance is made on {name}", second, f"sf instance create on-{name} 1 128 -d 1 -n front -p {name}")
        wait_for(lambda name=name: sf(first, f"--simple instance show on-{name}").stdout.count("\nstate:created"), 60,
                 f"the other node shows it on {name}", lambda name=name: sf(first, f"instance show on-{name}").stdout)


def test_services_outweigh_guests(first):
    """Weights count only among siblings, so this compares the top-level units that have the processes."""
    def weights(unit):
        shown = first.run(f"systemctl show --value -p CPUWeight -p IOWeight {unit}").stdout
        return [int(value) if value.isdigit() else 100 for value in shown.splitlines()]

    def top_unit(program):
        find = f"sed -n 's,^0::/,,p' /proc/$(pgrep -n {program})/cgroup"
        return wait_for(lambda: first.run(find).stdout.strip(), 60, f"{program} runs").split("/")[0]

    guests = top_unit("qemu-system")
    check("guests are in machine.slice", guests == "machine.slice", guests)
    for program in ("-x sf-node", "-x sf-services", "-u sf-database mariadbd"):
        unit = top_unit(program)
        ratios = [ours // theirs for ours, theirs in zip(weights(unit), weights(guests))]
        check(f"{program.split()[-1]} has ten times the weights of all guests", ratios == [10, 10], f"{unit}: {ratios}")


def test_an_interrupted_start_is_repeated(first):
    """Leaves what a libvirtd leaves if it dies just before it runs QEMU. A kill would hit that moment too rarely."""
    does("libvirtd dies while it starts an instance", first, """
        qemu=$(pgrep qemu-system) && pkill -STOP -x libvirtd && kill -KILL $qemu &&
        sed -i -e "s/^<domstatus .*/<domstatus state='paused' reason='starting up' pid='0'>/" \\
          -e "/<monitor /a <job type='none' async='start' flags='0x0'/>" /run/libvirt/qemu/sf-*.xml &&
        pkill -KILL -x libvirtd""")
    comes("the instance is started again", first, "virsh -c qemu:///system list --state-running | grep sf-", 90)


def test_a_node_and_its_instance_return_after_a_power_cut(first, second):
    second.cut_power()
    second.boot()
    # The row says "on" from before the power cut, so only a process shows that the instance is back.
    wait_for(lambda: second.run("pgrep qemu-system").returncode == 0
             and sf(second, "--simple instance show on-second").stdout.count("\npower_state:on"), 120,
             "its instance runs after a power cut", lambda: second.run("journalctl -u sf-node -n 30").stdout)
    for command in ("true", "systemctl restart nftables", "systemctl reload nftables"):
        second.run(command)
        wait_for(lambda: first.run(f"curl -skm 2 https://{second.address}:13000").returncode == 0, 30, f"its ports are open: {command}")


def test_a_node_waits_for_a_late_address(first):
    first.cut_power()
    first.lose_address()
    first.boot(until=("starting",))
    time.sleep(5)
    first.get_address()
    wait_for(lambda: "first" in sf(first, "node list").stdout, 120, "the API answers with the address that came late",
             lambda: first.run("journalctl -u sf-node -u sf-database -n 40 --no-pager").stdout)
    # That list may come from the cache. The copies start again if they have not found each other.
    comes("database and node are back though the address came late", first,
          "sf-node database && HOME=/srv/ada sf namespace create after-the-power-cut")


def test_an_upgrade_leaves_settings_and_database_alone(first):
    before = first.run("sha256sum /etc/shakenfist/*; systemctl show -p MainPID sf-database").stdout
    pid = first.run("pidof sf-node").stdout
    does("the package is upgraded", first, "DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb")
    check("another daemon runs", first.run("pidof sf-node").stdout not in (pid, ""),
          first.run("journalctl -u sf-node -u sf-database -n 200 --no-pager").stdout)
    check("a token can still be made", token_in(does("it is a node as before", first, "sf-node setup")))
    after = first.run("sha256sum /etc/shakenfist/*; systemctl show -p MainPID sf-database").stdout
    check("settings and database were left alone", before == after, before + after + log_of([first]))


def test_nodes_leave_without_losing_data(first, second, noted):
    refuses("a machine with an instance does not leave", second, "sf-node clear-host --all", "delete them first")
    does("the instances are deleted", second, "sf instance delete on-first on-second")
    does("the first node is drained", first, "sf --local node drain first && sf --local node list")
    does("so only the second one gets a file", second, f"yes second | head -n 1000 >/only; sf --local {storing('/only', 'only')}")
    refuses("a machine with a last copy does not leave", second, "sf-node clear-host --all", "last copy of sf://label/system/only")
    refuses("nor if that is damaged", second, """
        truncate -s 1 /srv/shakenfist/blobs/$(sha256sum </only | head -c 64)
        sf-node verify; sf-node clear-host --all""", "Repair or salvage it")
    does("an upload repairs it", second, f"sf --local {storing('/only', 'only')}")
    does("the node still runs", second, "systemctl is-active sf-node && sf node undrain first")
    comes("it gives the file away", second, 'test "$(sf --json node drain second 2>&1)" = "[]"')
    does("then it leaves", second, "sf-node clear-host --all")
    does("and the file stays", first, "sf --local image download only /only && grep second /only")
    wait_for(lambda: sf(first, "node list").stdout.count("second") == 0, 60, "the other node has forgotten it")
    refuses("a token that was used is refused", second, f"sf-node join {noted.token}",
            "was already used by node second")
    token = token_in(does("another is made", first, "sf-node setup"))
    does("by which it joins again", second, f"sf-node join --no-database {token}")
    refuses("the database is not deleted by mistake", first, "sf-node clear-host --all", "nothing was changed", typed="yes\n")
    does("but by its name", first, "sf-node clear-host --all", typed="default\n", user="ada")
    does("and nothing is left of it", first, "! test -e /srv/shakenfist/database && ! test -e /srv/ada/.shakenfist && "
         "! systemctl is-active sf-node sf-database && ! grep -q ^SQL_URL /etc/shakenfist/node.conf")


def test_the_package_is_removed_with_its_rules(first, second, noted):
    does("the package is removed and purged", first, "dpkg -r shakenfist && dpkg -P shakenfist && ! test -e /etc/shakenfist")
    does("the other node has the rules for the database", second, "nft list table inet shakenfist_database")
    does("they go with the package", second, "dpkg -r shakenfist && ! nft list tables | grep shakenfist")
    check("the other MariaDB is untouched to the end", others_database(first) == noted.others, noted.others)


@slow
def test_the_last_node_leaves(second):
    does("another machine leaves as well", second, "dpkg -i /this.deb && sf-node clear-host --all; dpkg -P shakenfist")


@slow
@pytest.mark.timeout(3600)
def test_a_node_of_the_first_release_is_upgraded(second, deb_of):
    """Installs that release by hand, as its manual says, and then this one."""
    shutil.copy(deb_of("9911278"), second.disk / "old.deb")
    settings = f"export SHAKENFIST_API_URL=http://{second.address}:13000 SHAKENFIST_NAMESPACE=system SHAKENFIST_KEY=k3y;"
    qemu = "pgrep -f qemu-system.*guest="
    does("an old release runs, set up by hand", second, """set -e
        rm -rf /etc/shakenfist /srv/shakenfist ~/.shakenfist; DEBIAN_FRONTEND=noninteractive dpkg -i /srv/old.deb
        systemctl stop mariadb; chown mysql: /var/lib/mysql; mariadb-install-db --user=mysql --skip-test-db; systemctl start mariadb
        mariadb -e "CREATE DATABASE old; CREATE USER old IDENTIFIED BY 'secret'; GRANT ALL ON old.* TO old"
        echo SQL_URL=mysql://old:secret@127.0.0.1/old >>/etc/shakenfist/node.conf
        SHAKENFIST_SYSTEM_KEY=k3y sf-node bootstrap-system-key; systemctl enable --now sf-node""")
    wait_for(lambda: second.run(f"{settings} sf node list").returncode == 0, 60, "it answers",
             lambda: second.run("journalctl -u sf-node -n 40 --no-pager").stdout)
    does("it has a network, an instance and a file", second, f"""set -e; {settings}
        qemu-img create -q -f qcow2 /file 1M; sf artifact upload /file kept; sf network create front 10.0.0.0/24
        sf instance create web1 1 128 -d 1 -n front""")
    shown = f"{settings} sf --simple instance show web1"
    wait_for(lambda: second.run(shown).stdout.count("\nstate:created"), 60, "it runs", lambda: second.run(shown).stdout)
    pid = second.run(qemu).stdout

    does("this release takes its place", second, "DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb")
    wait_for(lambda: second.run(f"{settings} sf node list").returncode == 0, 60, "it answers as before",
             lambda: second.run("journalctl -u sf-node -n 40 --no-pager").stdout)
    check("the instance has run all the time", pid and second.run(qemu).stdout == pid, second.run(shown).stdout)
    does("the file is there", second, f"{settings} sf image download kept /again && cmp /file /again")
    said = does("setup leaves the cluster as it is", second, f"sf-node setup && {settings} sf instance list | grep web1")
    check("and says where to read on", "docs/installation.md" in said, said)
    does("a port is published, which is new", second, f"{settings} sf instance publish web1 443")
    does("the instance can be deleted", second, f"{settings} sf instance delete web1 && sf network delete front")
    does("and the package", second, "dpkg -P shakenfist; systemctl stop mariadb; rm -rf /srv/shakenfist /var/lib/mysql/*")


@slow
def test_the_scripts_of_vagrant_make_a_cluster(machines, tiny):
    """What Vagrant does on its virtual machines: see vagrant/Vagrantfile."""
    vagrant = "/srv/vagrant"  # The checkout may be in a home folder, which the machines do not see.
    without_lists = "/usr/local/sbin/apt-get"  # no package list can be fetched here, and apt tries for minutes
    for machine in machines:
        machine.run(f"cat >{without_lists} && chmod +x {without_lists}",
                    typed='#!/bin/sh\ncase " $* " in *" update "*) ;; *) exec /usr/bin/apt-get "$@" ;; esac\n')
        machine.run("rm -f ~/.shakenfist")
        shutil.copytree(pathlib.Path(__file__).resolve().parents[2] / "vagrant", machine.disk / "vagrant")
        # Without an upload, the first machine would compile the package. The others fetch it from the first.
        for uploads in (True, machine is machines[0]):
            if uploads:
                machine.run("cp /this.deb /tmp/shakenfist.deb")
            does(f"Vagrant makes {machine.name} a node", machine,
                 f"PATH=/usr/local/sbin:$PATH {vagrant}/node {machine.address} {machines[0].address}")
    shutil.copy(tiny, machines[0].disk)
    print(does("the cluster works", machines[0], f"{vagrant}/smoke {len(machines)} /srv/{tiny.name}", seconds=1500))
