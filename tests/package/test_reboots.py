# SPDX-License-Identifier: Apache-2.0
"""Restarts and reboots three nodes with sf-upgrade, from a fourth machine.

A reboot can hit only the machines of machines.py. sf-upgrade runs only inside them, their network has no way out, and
none of their processes has the capability to reboot the kernel. The test verifies that first."""

import ctypes
import json
import os
import re

import pytest

from machines import LINK, Machine, cgroups, check, comes, does, log_of, refuses, token_in, wait_for
from rented import in_namespace
from traffic import Job

pytestmark = pytest.mark.steps
PR_CAPBSET_DROP, CAP_SYS_BOOT = 24, 22
INSTALL = """set -e; rm -rf /etc/shakenfist /boot/vmlinuz-*; cat >/etc/systemd/system/sf-link.service
    systemctl enable --now sf-link; dpkg -i /this.deb; mkdir -p /etc/dropbear"""
# The machines share a kernel, so each boot needs an id of its own.
START_SSH = """set -e; cd /proc/sys/kernel/random; cat uuid >/run/boot_id; mount --bind /run/boot_id boot_id
    systemd-run dropbear -FRs"""
SSH_CONFIG = "StrictHostKeyChecking accept-new\nLogLevel ERROR\nIdentityFile ~/.ssh/operator\n"
REPLACE = "cp -p {0} {0}.new; mv {0}.new {0}"


class Farm:
    def __init__(self, machines: list[Machine]):
        self.desk, *self.nodes = machines
        self.first, self.second, self.third = self.nodes
        self.reboot = f"sf-upgrade --reboot {self.first.address}"
        self.rebooted: list[str] = []

    def set_up_ssh(self) -> None:
        key = self.desk.run("ssh-keygen -qt ed25519 -N '' -f /key; cat /key").stdout
        for machine in (self.desk, *self.nodes):
            does(f"{machine.name} has the package", machine, INSTALL, typed=LINK)
            does("and SSH", machine, f"""set -e; umask 077; mkdir -p ~/.ssh; cd ~/.ssh; cat >operator
                ssh-keygen -yf operator >authorized_keys; echo '{SSH_CONFIG}' >config; {START_SSH}""", typed=key)

    def services(self) -> dict[str, str]:
        return {f"{node.name} {unit}": node.run(f"systemctl show -P InvocationID {unit}").stdout
                for node in self.nodes for unit in ("sf-node", "sf-database")}

    def drained(self) -> set[str]:
        return {node["name"] for node in json.loads(self.desk.run("sf --json node list").stdout) if node["drained"]}

    def start_reboot(self, patience: int = 300) -> None:
        self.desk.run(f""": >/srv/said; systemd-run --collect -u rolling -E HOME=/root -E PATIENCE={patience} \\
            sh -c '{self.reboot} >/srv/said 2>&1 && echo ENDED WELL >>/srv/said || echo ENDED >>/srv/said'""")

    def follow_until(self, text: str) -> str:
        """Plays the firmware: a machine that has shut down boots again."""
        said = (self.desk.disk / "said").read_text

        def has_said() -> bool:
            for node in self.nodes:
                if not node.is_on():
                    self.rebooted.append(node.name)
                    cgroups.kill_and_remove(node.cgroup)
                    node.boot()
                    does(f"{node.name} has rebooted", node, START_SSH)
            return text in said() or "ENDED" in said()

        wait_for(has_said, 900, text, lambda: said() + log_of(self.nodes))
        check(f"it says '{text}'", text in said(), said())
        return said()


@pytest.fixture(scope="module")
def farm(boot, tiny) -> Farm:
    check("no child may reboot the kernel", ctypes.CDLL(None).prctl(PR_CAPBSET_DROP, CAP_SYS_BOOT, 0, 0, 0) == 0)
    made = Farm(boot("desk", "first", "second", "third", files={"tiny.qcow2": tiny}, without=("mariadb.service",)))
    made.set_up_ssh()
    return made


@pytest.fixture(scope="module")
def job(farm: Farm) -> Job:
    return Job(farm.desk, farm.third)


def test_no_machine_can_reboot_this_one(farm: Farm) -> None:
    links = {re.split("[@ ]", line)[0] for line in in_namespace(farm.desk.lan, "ip -br link show up").splitlines()}
    check("the network has only these machines", links == {"lan", "desk", "first", "second", "third"}, str(links))
    for node in farm.nodes:
        name, space, *masks = does(f"{node.name} answers", farm.desk, f"""ssh {node.address} '
            hostname; readlink /proc/1/ns/pid; grep -h ^Cap /proc/1/status /proc/self/status | cut -f2'""").split()
        own = os.readlink(f"/proc/{node.unshare.pid}/ns/pid_for_children")
        check("from its own namespace", name == node.name and space == own != os.readlink("/proc/self/ns/pid"))
        check("and cannot reboot the kernel", {int(mask, 16) >> CAP_SYS_BOOT & 1 for mask in masks} == {0})


def test_a_single_node_restarts_and_others_join(farm: Farm) -> None:
    # The overlay file system shows a file as deleted only if it was in the upper layer.
    farm.second.run(REPLACE.format("/usr/sbin/mariadbd"))
    token = token_in(does("there is a first node", farm.first, "sf-node setup --yes"))
    # File times are compared in whole seconds.
    said = does("a single node can be restarted", farm.first,
                f"sleep 1; touch /usr/sbin/dnsmasq; sf-upgrade --restart {farm.first.address} 2>&1")
    check("without noise", "first: restarting sf-node" in said and "unbound" not in said, said)
    farm.first.run("touch /run/reboot-required")
    said = farm.desk.run(f"script -qec '{farm.reboot}' /dev/null", typed="n\n").stdout
    check("a terminal is warned of a pause, and can decline",
          "database will pause" in said and "Continue?" in said and "draining" not in said, said)
    does("the second joins", farm.second, f"sf-node join {token}")
    does("the third joins", farm.third, f"sf-node join {token_in(farm.first.run('sf-node setup').stdout)}")
    login = json.loads(farm.first.run("cat ~/.shakenfist").stdout)
    farm.desk.run("cat >/ca.pem", typed=farm.first.run(f"cat {login['cacert']}").stdout)
    login.update(cacert="/ca.pem", apiurl=",".join(f"https://{node.address}:13000" for node in farm.nodes))
    farm.desk.run("umask 077; cat >~/.shakenfist", typed=json.dumps(login))
    does("there are a guest and a group", farm.desk, """set -e; sf image add tiny /tiny.qcow2
        sf instance create box tiny --memory 128 -p second
        sf group create pool tiny --memory 128 -n sf-jobs --keep 1""")


def test_a_job_runs(job: Job) -> None:
    assert job.runs(), job.read("errors")


def test_only_due_services_restart(farm: Farm) -> None:
    farm.second.run(REPLACE.format("/usr/sbin/mariadbd"))
    farm.third.run(f"{REPLACE.format('/usr/bin/sf-node')}; touch /boot/vmlinuz-next")
    for notice in ("second.*restart required.*mariadbd", "third.*restart required.*sf-node", "third.*vmlinuz-next"):
        comes(f"the status says: {notice}", farm.desk, f"sf status | grep 'Notice: .*{notice}'")
    farm.third.run("rm /boot/vmlinuz-next")  # The shared kernel keeps its time of boot.
    before = farm.services()
    print(does("the services restart", farm.desk, f"sf-upgrade --restart {farm.first.address}"))
    restarted = {name for name, run in farm.services().items() if run != before[name]}
    check("but only those that were due", restarted == {"second sf-database", "third sf-node"}, str(restarted))


def test_a_refused_reboot_changes_nothing(farm: Farm) -> None:
    farm.third.run("touch /run/reboot-required")
    refuses("it does not reboot its own machine", farm.first, farm.reboot, "first needs a reboot.*runs on it")
    refuses("it names a job that stays", farm.desk, f"JOB_PATIENCE=1 {farm.reboot}", "third still has.*system/")
    check("and undoes its drain", farm.drained() == set() and all(node.is_on() for node in farm.nodes))


def test_an_interrupted_reboot_is_repeated_and_spares_jobs(farm: Farm, job: Job) -> None:
    comes("the guest writes to its disk", farm.desk, "sf instance execute box 'echo precious >/boot/note'")
    does("the operator drains a node", farm.second, "sf node drain second && touch /run/reboot-required")
    farm.start_reboot()
    said = farm.follow_until("third: waiting for")
    check("it has named the guest beforehand", "will restart: system/box" in said.split("draining")[0], said)
    refuses("a second run does not interfere", farm.desk, farm.reboot, "another sf-upgrade is running")
    check("and leaves the drain", farm.drained() == {"second", "third"})
    check("the job has its status, and each line once", job.runs() and job.ends_whole(), job.read("errors"))
    wait_for(lambda: not farm.third.is_on(), 600, "third shuts down", (farm.desk.disk / "said").read_text)
    does("the command is killed", farm.desk, "systemctl kill -s KILL rolling")
    print(farm.follow_until("third: rebooting"))
    check("which leaves its drain", farm.drained() == {"second", "third"})
    job = Job(farm.desk, farm.first)
    check("another job runs", job.runs(), job.read("errors"))
    farm.start_reboot()
    farm.follow_until("first: waiting for")
    check("it ends whole, too", job.runs() and job.ends_whole(), job.read("errors"))
    print(farm.follow_until("ENDED WELL"))
    check("each has rebooted once, the network node last", farm.rebooted == ["second", "third", "first"],
          str(farm.rebooted))
    check("only the operator's drain remains", farm.drained() == {"second"})
    comes("the guest has its disk", farm.desk, "sf instance execute box 'cat /boot/note' | grep precious")
    comes("the group has its member", farm.desk, "sf node instances third | grep 'pool.* on '")
    comes("nothing is due", farm.desk,
          "sf status >/said; grep Database /said && ! grep -E '(restart|reboot) required' /said")


def test_a_later_drain_of_the_operator_remains(farm: Farm) -> None:
    mark = "/var/lib/shakenfist-drained-for-reboot"
    does("an interrupted run has left its mark, and the operator has drained the node again", farm.second,
         f"""set -e; sf --local --simple node events second | grep -m1 ',node drained' >{mark}
         sf node undrain second; sf node drain second""")
    does("nothing needs a reboot", farm.desk, f"{farm.reboot} | grep 'No node needs'")
    check("that drain remains", farm.drained() == {"second"})


def test_a_node_that_cannot_start_its_guests_stops_the_reboots(farm: Farm) -> None:
    does("there are more guests", farm.desk, """set -e; sf node undrain second
        for name in stopped deleted; do sf instance create $name 1 128 -d 1 -p second; done""")
    farm.first.run("rm -f /run/reboot-required")
    farm.second.run("echo SHUTDOWN_TIMEOUT=5 >>/etc/default/libvirt-guests")  # Blank guests ignore their power button.
    does("an update breaks QEMU", farm.second, "mv /usr/share/seabios /usr/share/seabios.old")
    for node in (farm.second, farm.third):
        node.run("touch /run/reboot-required")
    farm.rebooted.clear()
    farm.start_reboot(patience=90)
    said = farm.follow_until("second does not work as it did before")
    check("it names the test and the guest", bool(re.search("(?s)self-test +FAILED.*system/box", said)), said)
    check("no later node has rebooted", farm.rebooted == ["second"], str(farm.rebooted))
    does("owners give up guests", farm.desk, "sf instance poweroff stopped && sf instance delete deleted")
    farm.second.run("echo kvm >>/var/lib/shakenfist-before-upgrade")  # These machines have no KVM.
    said = does("a repeat stops there, too", farm.desk, f"! PATIENCE=15 {farm.reboot} 2>&1")
    check("for KVM, and for the one guest", "\nKVM " in said and re.findall(r"instance system/(\w+)", said) == ["box"],
          said)
    does("the node is repaired", farm.second,
         "mv /usr/share/seabios.old /usr/share/seabios; sed -i /kvm/d /var/lib/shakenfist-before-upgrade")
    farm.third.run("rm /run/reboot-required")
    does("the command succeeds", farm.desk, farm.reboot)
    check("and undrains it", farm.drained() == set())


def test_a_qemu_that_does_not_run_stops_the_restarts(farm: Farm) -> None:
    does("an update breaks QEMU itself", farm.first, """set -e; touch /usr/sbin/dnsmasq
        for qemu in /usr/bin/qemu-system-*; do mount --bind /bin/false $qemu; done""")
    refuses("the restart fails", farm.desk, f"PATIENCE=40 sf-upgrade --restart {farm.first.address}",
            "(?s)first does not work.*(libvirt|self-test) +FAILED")
