# SPDX-License-Identifier: Apache-2.0
"""Lives through a cluster's years on four machines, in an order that SF_SEED decides, under writes.
See machines.py.

After each step all copies of the database are equal, each acknowledged write is there unless a command
announced its loss, and each disk that nobody deleted is in its instance or set aside. The operator types only
what docs/failures.md names.
"""

import itertools
import json
import os
import threading
from random import Random

import pytest

from machines import SQL, check, have_equal_copies, log_of, token_in, wait_for

pytestmark = [pytest.mark.steps, pytest.mark.timeout(3600)]
SEED = int(os.environ.get("SF_SEED", "1"))
STEPS = 10
PATIENCE = 240
SF = "SHAKENFIST_KEY=for-all-machines timeout 60 sf"  # A restore takes away the keys of newer machines.


class Life:
    def __init__(self, machines, seed):
        self.machines, self.seed, self.random = machines, seed, Random(seed)
        self.members = []
        self.acknowledged, self.announced = [], set()
        self.disks = {}  # Maps each instance to its machine and the inode of its disk.
        self.names = (f"box{number}" for number in itertools.count())
        self.backup = None  # Holds the backup's text, and the number of writes that it must have.
        self.writing, self.ended = threading.Lock(), threading.Event()

    def wait(self, condition, what):
        return wait_for(condition, PATIENCE, f"seed {self.seed}: {what}", lambda: log_of(self.machines))

    def type(self, machine, command, patient=False, **more):
        """Returns the output. With `patient`, the command may refuse at first."""
        tries = []

        def succeeds():
            tries.append(machine.run(command, **more))
            return tries[-1].returncode == 0 or self.ended.wait(2)

        wait_for(succeeds, PATIENCE if patient else 0, f"seed {self.seed}: {machine.name}: {command}",
                 lambda: f"{tries[-1]}\n{log_of(self.machines)}")
        return tries[-1].stdout

    def sf(self, words):
        return self.type(next(each for each in self.members if each.is_on()), f"{SF} {words}", patient=True)

    def write(self):
        for number in itertools.count():
            if self.ended.wait(1.5):
                return
            with self.writing:
                members = list(self.members)
                done = members[number % len(members)].run(f"{SF} namespace set-metadata system w{number} 1")
                if done.returncode == 0:
                    self.acknowledged.append(f"w{number}")

    def await_writes(self):
        before = len(self.acknowledged)
        self.wait(lambda: len(self.acknowledged) > before + 1, "writes go on")

    def copies(self):
        """Waits until all copies are ready, and returns their machines."""
        table = self.type(self.members[0], "sf-node database", patient=True)
        return [each for each in self.machines if each.address in table]

    def add_instance(self):
        machine = self.random.choice(self.members)
        name = next(self.names)
        # A create that times out may have worked, and its repeat would be refused.
        self.sf(f"instance show {name} || {SF} --async continue instance create {name} 1 128 -d 1 -p {machine.name}")
        uuid = json.loads(self.sf(f"--json instance show {name}"))["uuid"]
        self.wait(lambda: json.loads(self.sf(f"--json instance show {uuid}"))["state"] == "created", "it is created")
        self.disks[uuid] = machine, (machine.disk / f"shakenfist/instances/{uuid}/disk0.qcow2").stat().st_ino
        if self.random.random() < 0.7:
            self.sf(f"instance poweroff {uuid}")

    # ---- steps -----------------------------------------------------------------------------------

    def join(self):
        machine = self.random.choice([each for each in self.machines if each not in self.members])
        token = token_in(self.type(next(each for each in self.members if each.is_on()), "sf-node setup", patient=True))
        self.type(machine, f"sf-node join {token}")
        self.members.append(machine)

    def leave(self):
        machine = self.random.choice(self.members)
        for instance in json.loads(self.sf("--json instance list")):
            if instance["node"] == machine.name:
                self.disks.pop(instance["uuid"], None)
                self.sf(f"instance delete {instance['uuid']}")
        self.type(machine, "sf-node clear-host --all")
        self.members.remove(machine)
        self.add_copy(self.members)

    def add_copy(self, candidates):
        table = self.type(candidates[0], "sf-node database", patient=True)
        spare = [each for each in candidates if each.address not in table]
        if spare and table.count("ready") < 3:
            self.type(spare[0], "sf-node database add")

    def replace(self):
        """A machine is given up, and returns nevertheless."""
        lost = self.random.choice(self.copies())
        lost.cut_power()
        self.sf(f"node delete {lost.name} --force")
        if len(self.members) < len(self.machines):
            self.join()
        self.add_copy([each for each in self.members if each is not lost])
        lost.boot()
        self.wait(lambda: not (lost.disk / "shakenfist/database/ibdata1").exists(), "its copy is removed")
        self.wait(lambda: (lost.disk / "shakenfist/storage_refused").exists(), "its daemon is refused")
        self.type(lost, "sf-node clear-host && systemctl start sf-node", patient=True)

    def switch_off(self, how):
        off = self.random.sample(self.members, self.random.randint(1, len(self.members)))
        for machine in off:
            how(machine)
        self.boot(off)

    def boot(self, machines):
        for machine in self.random.sample(machines, len(machines)):
            machine.boot(until=("starting", "running", "degraded"))

    def reboot(self):
        self.switch_off(lambda machine: machine.shut_down())

    def power_cut(self):
        self.switch_off(lambda machine: machine.cut_power())

    def full_disk(self):
        machine = self.random.choice(self.copies())
        machine.leave_room(0)
        for _ in range(3):  # These need new room, and may fail.
            self.members[0].run(f"{SF} node set-metadata {machine.name} k$RANDOM $(printf x%.0s {{1..90000}})")
        machine.leave_room(100 << 30)

    def recover(self):
        """The copy that goes on has missed changes."""
        copies = self.copies()
        survivor = copies.pop(self.random.randrange(len(copies)))
        with self.writing:
            self.wait(lambda: have_equal_copies([survivor, *copies]), "the copy has all writes so far")
            known = len(self.acknowledged)
        self.type(survivor, "systemctl stop sf-database")
        self.await_writes()
        self.add_instance()
        with self.writing:
            for machine in copies:
                machine.cut_power()
            missed = self.acknowledged[known:]
        self.type(survivor, "systemctl start sf-database")
        if "will be lost" in self.type(survivor, "sf-node database recover --yes", patient=True):
            self.announced.update(missed)
        self.await_writes()
        if self.random.random() < 0.3:
            survivor.cut_power()
            self.boot([survivor])
        self.boot(copies)

    def restore(self):
        text, known = self.backup
        self.add_instance()
        for machine in self.members:
            self.type(machine, "systemctl stop sf-node")
        with self.writing:
            if "Restored cluster" in self.type(self.members[0], "sf-node restore --replace -", True, typed=text):
                self.announced.update(self.acknowledged[known:])
        for machine in self.members:
            self.type(machine, "systemctl start sf-node")
        for name in self.nodes().keys() - {each.name for each in self.members}:
            self.sf(f"node delete {name} --force")

    # ---- rules -----------------------------------------------------------------------------------

    def nodes(self):
        return {node["name"]: node["state"] for node in json.loads(self.sf("--json node list"))}

    def disks_are_kept(self):
        rows = {row["uuid"]: row for row in json.loads(self.sf("--json instance list"))}
        for uuid, (machine, inode) in self.disks.items():
            disk = machine.disk / "shakenfist" / ("instances" if uuid in rows else "lost-found") / uuid / "disk0.qcow2"
            if not disk.exists() or disk.stat().st_ino != inode or (uuid in rows and rows[uuid]["state"] != "created"):
                return False
        return True

    def settle(self):
        copies = self.copies()
        self.wait(lambda: self.nodes() == {each.name: "created" for each in self.members}, "all nodes are well")
        hosts = {f"{each.address}:13306" for each in copies}
        for machine in self.members:
            file = machine.disk / "shakenfist/database_hosts"
            self.wait(file.exists, "it has the list of copies")
            self.wait(lambda file=file: set(file.read_text().strip().split(",")) == hosts, "it knows the copies")
        self.await_writes()
        self.wait(self.disks_are_kept, "each disk is in its instance or set aside")
        with self.writing:
            self.wait(lambda: have_equal_copies(copies), "all copies are equal")
            stored = self.type(copies[0], f"""{SQL} -Ne 'SELECT metadata FROM namespaces WHERE name = "system"'""")
            return set(self.acknowledged) - self.announced - set(json.loads(stored))

    def choose(self):
        steps = [self.join] * (len(self.members) < 4) + [self.leave] * (len(self.members) > 2)
        steps += [self.replace] * (len(self.members) > 2)
        return self.random.choice([*steps, self.reboot, self.power_cut, self.full_disk, self.recover, self.restore])


@pytest.fixture(scope="module")
def life(boot):
    made = Life(boot("first", "second", "third", "fourth",
                     without=("mariadb.service", "containerd.service", "docker.service", "docker.socket")), SEED)
    yield made
    made.ended.set()


def test_setup_makes_the_first_node(life):
    for machine in life.machines:
        life.type(machine, "echo SHUTDOWN_TIMEOUT=1 >/etc/default/libvirt-guests;"
                  "rm -rf /etc/shakenfist; dpkg -i /this.deb")
    first = life.machines[0]
    life.type(first, "sf-node setup --yes --allow-plain-mesh &&"
              " SHAKENFIST_SYSTEM_KEY=for-all-machines sf-node bootstrap-system-key")
    life.members.append(first)
    threading.Thread(target=life.write, daemon=True).start()


@pytest.mark.parametrize("number", range(STEPS))
def test_a_step_loses_nothing(life, number):
    if not life.backup or life.random.random() < 0.3:
        life.add_instance()
        known = len(life.acknowledged)
        life.backup = life.type(life.members[0], "sf-node backup -"), known
    step = life.join if number < 2 else life.choose()
    print(f"seed {SEED}: {step.__name__}", flush=True)
    step()
    lost = life.settle()
    check(f"{len(life.acknowledged)} writes, {len(life.disks)} disks", not lost, f"lost: {lost}")


def test_all_tables_end_up_equal(life):
    life.ended.set()
    copies = life.copies()
    for machine in life.members:
        life.type(machine, "systemctl stop sf-node")
    life.wait(lambda: have_equal_copies(copies, but=""), "all tables are equal")
