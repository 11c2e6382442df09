# SPDX-License-Identifier: Apache-2.0
"""Types the remedies of sf status that need systemd, in the states that they are for."""

import re
from collections.abc import Callable

import pytest

from disks import MachineWithDisk
from machines import SQL, Machine, check, does, storing, wait_for
from replicas import form_cluster, install
from sick_faults import STORAGE
from support import remedies, saved_directory
from support.cluster import ROOT, slow

pytestmark = [slow, pytest.mark.timeout(1800)]
LOG = "sudo journalctl -u sf-node"
RESTART = "sudo systemctl restart sf-node"
SERVICES_LOG = "sudo docker logs $(sudo docker ps -aqf name=shakenfist-services)"


class Problem:
    """A problem or a notice in the status of `machine`. The constructor waits for it."""

    def __init__(self, machine: Machine, name: str) -> None:
        self.machine, self.name = machine, name
        self.remedy = wait_for(lambda: remedies.find_remedy(self.status(), name), 240, f"the status has {name}",
                               self.status)

    def status(self) -> str:
        return self.machine.run("sf --local status").stdout

    def type(self, command: str, **values: str) -> str:
        return does(f"{self.name}: {command}", self.machine,
                    remedies.as_typed(self.remedy, command, **values) + " 2>&1")

    def shows(self, command: str, pattern: str) -> None:
        shown = self.type(command)
        check(f"it shows {pattern}", re.search(pattern, shown), shown[-4000:])

    def ends(self) -> None:
        wait_for(lambda: remedies.has_ended(self.status(), self.name), 180, f"{self.name} ends", self.status)


@pytest.fixture(scope="module")
def node(boot: Callable[..., list[Machine]]) -> Machine:
    machine, = boot("n1", without=("mariadb.service",), kind=MachineWithDisk)
    install(machine)
    form_cluster(machine)
    return machine


def test_unclean_starts(node: Machine) -> None:
    for _ in range(3):
        does("the daemon crashes", node, "systemctl kill -s KILL sf-node; systemctl restart sf-node")
    problem = Problem(node, "UncleanStarts")
    problem.shows(LOG, "status=9/KILL")
    problem.shows("sudo journalctl --list-boots", r"\b0 [0-9a-f]{32}")
    problem.type(RESTART)
    problem.ends()


def test_few_descriptors(node: Machine) -> None:
    does("few descriptors are left", node, """pid=$(systemctl show -P MainPID sf-node)
        prlimit --pid $pid --nofile=$(($(ls /proc/$pid/fd | wc -l) + 8)):""")
    problem = Problem(node, "OutOfDescriptors")
    problem.type(RESTART)
    problem.ends()


def test_a_nearly_full_backup_disk(node: Machine) -> None:
    directory = "/mnt/small/shakenfist"
    does("a small disk has a backup with a large file", node, f"""set -e
        mount --mkdir -t tmpfs -o size=20M small /mnt/small
        head -c 18M /dev/urandom >/large; sf {storing("/large", "large")}
        sf-node backup --to {directory} --daily; sf image delete large --yes""")
    does("the backup gets older", node, f"mv {directory}/*.backup /srv")
    saved_directory.backdate(next(node.disk.glob("*.backup")), 5)
    does("by five days", node, f"mv /srv/*.backup {directory}")
    problem = Problem(node, "BackupNearlyFull")
    problem.type("sudo sf-node backup --to DIR --daily --keep-days DAYS", DIR=directory, DAYS="3")
    problem.ends()


def test_a_ca_that_expires(node: Machine) -> None:
    does("the CA has two days left", node, f"""set -e; cd {STORAGE}/certificates
        {SQL} -Nre "SELECT value FROM cluster WHERE name = 'authority'" >/ca.pem
        openssl x509 -in /ca.pem -key /ca.pem -days 2 -out authority.pem
        {SQL} -e "UPDATE cluster SET value = '$(openssl pkey -in /ca.pem; cat authority.pem)\n'
                  WHERE name = 'authority'"
        systemctl restart sf-node""")
    problem = Problem(node, "CertificateExpires")
    problem.type("sudo sf-node rotate-secrets --authority")
    problem.ends()
    does("sf trusts the new CA", node, "sf node list")


def test_stopped_docker(node: Machine) -> None:
    does("a node starts without Docker", node, """systemctl stop sf-node
        systemctl stop docker.socket docker; systemctl start sf-node""")
    problem = Problem(node, "NoNetworkServices")
    problem.type("sudo systemctl start docker")
    problem.ends()


def test_a_wrong_copy_of_dnsmasq_conf(node: Machine) -> None:
    does("dnsmasq gets an unknown option", node, """set -e; mkdir /srv/templates; cat >/srv/templates/dnsmasq.conf
        echo TEMPLATE_PATH=/srv/templates >>/etc/shakenfist/node.conf; systemctl restart sf-node
        sf network create front""", typed=(ROOT / "templates/dnsmasq.conf").read_text() + "no-such-option\n")
    problems = [Problem(node, name) for name in ("NetworksNotServed", "DnsmasqRestarts")]
    for problem in problems:
        problem.shows(SERVICES_LOG, "bad option at line")
    does("the operator corrects the file", node, "sed -i /no-such-option/d /srv/templates/dnsmasq.conf")
    problems[1].type(RESTART)
    for problem in problems:
        problem.ends()
