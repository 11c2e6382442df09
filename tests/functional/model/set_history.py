# SPDX-License-Identifier: Apache-2.0
"""Mixes resizes and moves with all other steps that make, copy or end a disk."""

import dataclasses

from model import ledger as rules
from model.byte_history import PLAIN, WEIGHTS, ByteHistory
from model.ledger import Machine, require


class SetHistory(ByteHistory):
    tenants = "st"

    def restart(self, machine: Machine, *flags: str) -> None:
        self.switch_off(machine)
        view = self.sf_instance(machine.owner, "set", machine.uuid, *flags)
        successor = dataclasses.replace(machine, uuid=view["uuid"], node=self.nodes[view["node"]],
                                        memory=view["memory"])
        require(successor.has_its_marks(), rules.DISK_STAYS, machine, view)
        self.ledger.enter(successor, keeps_old=False)

    def resize(self, owner: str) -> bool:
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        self.restart(machine, "--memory", str(next(self.sizes)))
        return True

    def move(self, owner: str) -> bool:
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        self.restart(machine, "-p", next(name for name in self.nodes if name != machine.node.name))
        self.sf_instance(owner, "set", machine.uuid, "-p", "any")
        self.must(owner, "DELETE", f"/kept-disks/{machine.uuid}")
        return True

    weights = {**WEIGHTS, resize: 20, move: 20}
