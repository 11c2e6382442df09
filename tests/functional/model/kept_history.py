# SPDX-License-Identifier: Apache-2.0
"""Plays each way to end or replace an instance on one small node, with retries, killed daemons and power cuts.

The ledger checks after each step that every disk is still kept with its marks, or that an event says why not.
"""

import contextlib
import dataclasses
import json
import re
import subprocess
import time
from collections.abc import Callable

from model import ledger as rules
from model.byte_history import IN_LAB, PLAIN, ByteHistory
from model.ledger import Machine, require
from support.client import SSH_KEY
from support.cluster import wait_for

NAMES = (*PLAIN, *IN_LAB)
ENDS_A_GUEST = re.compile(r"(DELETE|PUT) /instances(/[^/]+)?|POST /\S+/(rebuild|restore|undo)")
NAMES_A_UUID = re.compile(r"/[0-9a-f-]{36}\b")
DATA_OF_GUEST = "900M"  # so that the node must erase kept disks after about twelve


class KeptHistory(ByteHistory):
    tenants = "k"

    def __init__(self, *arguments, cut_power: Callable[[], None]) -> None:
        super().__init__(*arguments)
        self.node, = self.nodes.values()
        self.cut_power = cut_power
        self.admin.call("PUT", f"/auth/namespaces/{self.any_owner()}/limits", {"disk": None})

    def play(self, steps: int) -> None:
        super().play(steps)
        self.restore_everything()

    def any_owner(self) -> str:
        return list(self.clients)[-1]

    def any_word(self, owner: str) -> str:
        return next(name for name in self.ledger.stored if name.startswith(f"sf://upload/{owner}/"))

    def any_kept(self) -> Machine | None:
        return self.rng.choice(self.ledger.kept or [None])

    def perhaps_overlapping(self, machine: Machine) -> contextlib.AbstractContextManager:
        """A power cut would end the libvirtd that it holds."""
        return contextlib.nullcontext()

    def write(self, machine: Machine) -> None:
        super().write(machine)
        disk = f"{self.node.options['STORAGE_PATH']}/instances/{machine.uuid}/disk1.qcow2"
        command = self.node.bed.inside(self.node.host, "fallocate", "--keep-size", "--length", DATA_OF_GUEST, disk)
        wait_for(lambda: subprocess.run(command, check=False).returncode == 0, 30, "kept disks give way to a guest")

    def call(self, actor, method, path, body=None):
        """A fault may strike while the node works on an accepted call. Its client may then send it again."""
        answer = super().call(actor, method, path, body)
        if answer.status != 200 or (body or {}).get("dry_run") or not ENDS_A_GUEST.fullmatch(f"{method} {path}"):
            return answer
        self.perhaps_fail()
        if NAMES_A_UUID.search(path) and "/named-snapshots/" not in path and self.rng.random() < 0.4:
            self.counts["(retried)"] += 1
            again = self.clients[actor].request(method, path, body)
            self.story.append(f"once more: {again.status}")
            require(again.status != 200 or method == "DELETE", rules.RETRY_CHANGES_NOTHING)
        return answer

    def perhaps_fail(self) -> None:
        fault, = self.rng.choices(("", "(killed)", "(power cut)"), (7, 2, 1))
        if not fault:
            return
        time.sleep(self.rng.choice((0, 0.01, 0.03, 0.1, 0.3)))  # It chooses the moment, and waits for nothing.
        self.story.append(fault)
        self.counts[fault] += 1
        if fault == "(killed)":
            self.node.kill()
        else:
            self.cut_power()
        self.node.start()

    def await_deletion(self, machine: Machine, is_purged: bool = False) -> None:
        self.clients[machine.owner].wait(machine.uuid, "deleted")
        self.ledger.remove(machine, is_purged=is_purged)
        self.labs[machine.owner].pop(machine.name, None)

    def name_of(self, kept: Machine) -> str:
        return self.ledger.listed(kept.owner)[kept.uuid]["name"]

    def restore_everything(self) -> None:
        """The history has looked only at the files of most kept disks."""
        owner = self.any_owner()
        for name in NAMES:
            self.delete(owner, [name])
        while self.ledger.kept:
            earlier = self.ledger.kept[-1]
            self.welcome_back(self.must(owner, "POST", f"/kept-disks/{earlier.uuid}/restore", {}).json["uuid"], earlier,
                              earlier.memory)
            self.delete_with_purge(owner, [earlier.name])
            self.ledger.check()

    # ---- steps

    def delete_with_purge(self, owner, names=NAMES):
        if not (machine := self.any_machine(owner, names)):
            return False
        self.must(owner, "DELETE", f"/instances/{machine.uuid}", {"purge": True})
        self.await_deletion(machine, is_purged=True)

    def delete_all(self, owner):
        self.must(owner, "DELETE", "/instances", {"confirm": True})
        for machine in list(self.ledger.machines.values()):
            self.await_deletion(machine)

    def reach_deadline(self, owner):
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        self.must(owner, "POST", f"/instances/{machine.uuid}/deleteafter", {"delete_after": 1})
        self.await_deletion(machine)

    def delete_lab(self, owner):
        if not self.labs[owner]:
            return False
        done = self.sf(owner, "apply", "--delete", "-", "--yes", stdin=json.dumps({"name": "lab"}))
        require(done.returncode == 0, rules.GOOD_IS_ACCEPTED)
        for name in list(self.labs[owner]):
            self.await_deletion(self.ledger.machines[owner, name])

    def rebuild_twice_by_name(self, owner):
        """A client that has lost the response cannot know that the name means another instance by now."""
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        first = self.must(owner, "POST", f"/instances/{machine.name}/rebuild", {}).json["uuid"]
        second = self.must(owner, "POST", f"/instances/{machine.name}/rebuild", {}).json["uuid"]
        self.ledger.enter(dataclasses.replace(machine, uuid=first, mark=machine.base.file.mark, second_mark=None))
        self.welcome(owner, second, machine.base)

    def undo_by_name(self, owner):
        name = self.rng.choice(NAMES)
        if not (earlier := self.ledger.newest_kept(owner, name)):
            return False
        self.counts["(undeleted)"] += (owner, name) not in self.ledger.machines
        self.welcome_back(self.must(owner, "POST", f"/instances/{name}/undo", {}).json["uuid"], earlier, earlier.memory)

    def restore_kept(self, owner):
        if not (earlier := self.any_kept()):
            return False
        if self.ledger.is_name_taken(earlier):
            self.judge(self.call(owner, "POST", f"/kept-disks/{earlier.uuid}/restore", {"replace": True}).status == 200,
                       False)
            return None
        if self.rng.random() < 0.5:
            made = self.sf_instance(owner, "restore", f"{owner}/{earlier.name}", self.name_of(earlier))
        else:
            made = self.must(owner, "POST", f"/kept-disks/{earlier.uuid}/restore", {"replace": True}).json
        self.welcome_back(made["uuid"], earlier, earlier.memory)

    def clone_kept(self, owner):
        name = self.rng.choice(PLAIN)
        self.delete(owner, [name])
        self.ledger.check()
        if not (source := self.any_kept()):
            return False
        made = self.sf_instance(owner, "create", name, "--snapshot", f"{owner}/{source.name}/{self.name_of(source)}",
                                "-I", SSH_KEY)
        self.welcome_back(made["uuid"], source.as_clone(name), source.memory)

    def erase_kept(self, owner):
        if not (kept := self.any_kept()):
            return False
        done = self.sf(owner, "instance", "delete-snapshot", kept.name, self.name_of(kept))
        require(done.returncode == 0, rules.GOOD_IS_ACCEPTED)
        self.ledger.kept.remove(kept)

    def rebuild_on_full_node(self, owner):
        """Another namespace takes all capacity, of which kept disks use none."""
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        node = self.admin.call("GET", f"/nodes/{self.node.name}")
        size = node["limit"]["disk_gb"] - node["used"]["disk_gb"]
        if size < 1:
            return False
        filler = self.must("system", "POST", "/instances",
                           {"name": "filler", "cpus": 1, "memory": 64, "disk": [{"size": size}]}).json["uuid"]
        self.admin.wait(filler, "created")
        path = f"/instances/{machine.uuid}/rebuild"
        refusal = self.call(owner, "POST", path, {})
        require((refusal.status, refusal.json.get("reason")) == (409, "must_purge"), rules.FULL_NODE_REFUSES)
        self.ledger.check()
        if self.rng.random() < 0.5:
            successor = self.must(owner, "POST", path, {"purge": True}).json["uuid"]
            self.welcome(owner, successor, machine.base, is_purged=True)
        self.must("system", "DELETE", f"/instances/{filler}", {"purge": True})
        self.admin.wait(filler, "deleted")

    weights = {ByteHistory.create: 8, ByteHistory.rebuild: 3, ByteHistory.change: 2, ByteHistory.delete: 3,
               ByteHistory.take_or_delete_named_snapshot: 2, ByteHistory.restore: 4, ByteHistory.undo: 2,
               ByteHistory.apply_lab_file: 2, delete_lab: 1, delete_with_purge: 1, delete_all: 1, reach_deadline: 1,
               rebuild_twice_by_name: 2, undo_by_name: 3, restore_kept: 3, clone_kept: 1, erase_kept: 1,
               rebuild_on_full_node: 3}
