# SPDX-License-Identifier: Apache-2.0
"""Mixes lab files, clones, restores and undos through sf. It uses one namespace, so that they often meet."""

import dataclasses
import json
import signal
import subprocess

from model import ledger as rules
from model.byte_history import IN_LAB, PLAIN, ByteHistory
from model.ledger import require
from support.client import DEADLINE
from support.cluster import wait_for
from support.held import libvirt_held

NAMES = (*PLAIN, *IN_LAB)


class MixedHistory(ByteHistory):
    tenants = "m"

    def any_owner(self):
        return list(self.clients)[-1]

    def any_word(self, owner):
        return next(name for name in self.ledger.stored if name.startswith(f"sf://upload/{owner}/"))

    def interrupt(self, machine, *words):
        """Presses Ctrl-C while sf waits for the successor of `machine`. Returns its UUID."""
        def successor():
            uuid = self.clients[machine.owner].show(machine.name)["uuid"]
            return uuid != machine.uuid and uuid

        self.story.append(f"{machine.owner}: sf instance {' '.join(words)}: interrupted")
        self.counts["(interrupted)"] += 1
        with libvirt_held(machine.node):
            process = subprocess.Popen([self.program, "instance", *words], env=self.environment(machine.owner),
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            uuid = wait_for(successor, 30, "the restore is accepted")
            process.send_signal(signal.SIGINT)
        process.communicate(timeout=DEADLINE)
        return uuid

    # ---- steps

    def snapshot_with_sf(self, owner):
        if not (machine := self.any_machine(owner, NAMES)):
            return False
        self.switch_off(machine)
        self.enter_snapshot(machine, *self.sf_instance(owner, "snapshot", machine.uuid, f"s{len(self.story)}"))

    def restore_with_sf(self, owner):
        if not (machine := self.any_machine(owner, NAMES)) or not machine.snapshots:
            return False
        name, stopped = self.rng.choice(list(machine.snapshots)), self.rng.random() < 0.6
        earlier = dataclasses.replace(machine.snapshots[name][0], name=machine.name)
        words = "restore", f"{owner}/{machine.name}", name, "--yes", *["--stopped"] * stopped
        for _ in range(self.rng.choice((1, 2))):
            is_interrupted = self.rng.random() < 0.3
            uuid = self.interrupt(machine, *words) if is_interrupted else self.sf_instance(owner, *words)["uuid"]
            self.welcome_back(uuid, earlier, machine.memory, stopped)
            machine = self.ledger.machines[owner, machine.name]

    def restore_deleted_with_sf(self, owner):
        machine = self.rng.choice((*self.ledger.deleted, self.any_machine(owner, NAMES)))
        if not machine or not machine.snapshots:
            return False
        snapshot, stopped = self.rng.choice(list(machine.snapshots)), self.rng.random() < 0.3
        earlier = machine.snapshots[snapshot][0]
        name = self.rng.choice((earlier.name, *PLAIN))
        self.counts["(renamed)"] += name != earlier.name
        for taken in (machine.name, name):
            self.delete(owner, [taken])
        made = self.sf_instance(owner, "restore", earlier.uuid, snapshot, "--as", name, *["--stopped"] * stopped)
        self.welcome_back(made["uuid"], dataclasses.replace(earlier, name=name), earlier.memory, stopped)

    def undo_with_sf(self, owner):
        machine = self.any_machine(owner, NAMES)
        if not machine or not (earlier := self.ledger.newest_kept(owner, machine.name)):
            return False
        self.welcome_back(self.sf_instance(owner, "restore", machine.uuid, "--undo")["uuid"], earlier, earlier.memory)

    def apply_unchanged_lab_file(self, owner):
        text = json.dumps({"name": "lab", "instances": list(self.labs[owner].values())})
        done = self.sf(owner, "apply", "-", "--yes", stdin=text)
        require((done.returncode, done.stdout) == (0, "nothing to change\n"), rules.LAB_KEEPS_OTHERS, done.stdout)

    weights = {snapshot_with_sf: 4, restore_with_sf: 8, restore_deleted_with_sf: 2, undo_with_sf: 6,
               apply_unchanged_lab_file: 2, ByteHistory.apply_lab_file: 1, ByteHistory.clone: 1, ByteHistory.rebuild: 1}
