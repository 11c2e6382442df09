# SPDX-License-Identifier: Apache-2.0
"""Plays a random history of one lab file with sf, and checks each run against the model in lab.py."""

import collections
import copy
import os
import random
import subprocess
import time
import uuid

import yaml

from model import lab as model
from support import disk_images
from support.client import SLOW, SSH_KEY
from support.cluster import SF, cluster, wait_for
from support.saboteur import Saboteur

NOTHING = "nothing to change\n"
REFUSAL_KEEPS_DISKS = "no disk goes for a change that cannot work"
DEADLINE_FOLLOWS_FILE = "a deadline changes if its value in the file has changed, and only then"
DISK_STAYS = "a disk stays if its instance can change in place"
NO_TWINS = "no two objects have one name"
REFUSAL_CHANGES_NOTHING = "a refused file changes nothing"
IS_APPLIED = "a file that can work is applied"
SAME_VERDICT = "the dry run gives the real run's verdict"

Run = collections.namedtuple("Run", "status output errors")


def has_disks_of(new: dict | None, old: dict) -> bool:
    return bool(new) and old["uuid"] in (new["uuid"], *new.get("former_uuids", ()))


class LabHistory:
    """`counts` has the steps: edits, changes by hand, and runs of sf. `broken` has the rules that did not hold."""

    def __init__(self, nodes, seed, counts):
        self.nodes, self.counts = nodes, counts
        self.rng = random.Random(seed)
        images = cluster().images
        good = images.offer("/labs/good", disk_images.qcow2())
        self.speller = model.Speller(self.rng, {"good": good, "missing": good + "-missing"})
        self.admin = nodes[0].client()
        self.client = nodes[0].client(f"lab-{uuid.uuid4().hex[:8]}", "secret")
        self.applied = {"networks": {}, "instances": {}, "groups": {}}
        self.strangers_network = None
        self.log, self.broken = [f"SF_SEED={seed}"], {}

    def __enter__(self):
        self.admin.call("POST", "/auth/namespaces",
                        {"namespace": self.client.namespace, "key_name": "k", "key": "secret"})
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"cpus": model.MOST_CPUS})
        return self

    def __exit__(self, *_):
        self.client.call("DELETE", "/instances", {"confirm": True})
        wait_for(lambda: not self.instances(), 60, "the instances are gone")
        self.client.call("DELETE", "/networks", {"confirm": True})

    def story(self):
        broken = (f"BROKEN: {rule}: {facts}" for rule, facts in self.broken.items())
        return "\n".join((self.log[0], *self.log[1:][-30:], *broken))

    def is_lost(self):
        """Returns whether the namespace no longer matches the model."""
        return any(rule in self.broken
                   for rule in (NO_TWINS, REFUSAL_KEEPS_DISKS, REFUSAL_CHANGES_NOTHING, IS_APPLIED, SAME_VERDICT))

    def check(self, holds, rule, *facts):
        if not holds:
            self.broken.setdefault(rule, facts)

    # ---- the cluster -----------------------------------------------------------------------------

    def instances(self):
        # A node shows the changes of other nodes after any change of its own.
        self.client.request("DELETE", "/groups/none")
        return self.client.call("GET", "/instances")

    def look(self):
        """Returns the instances that are not being deleted, by name."""
        found = [one for one in self.instances() if one["state"] not in ("delete-wait", "deleted")]
        networks = [one["name"] for one in self.client.call("GET", "/networks") if one["state"] == "created"]
        by_name = {one["name"]: one for one in found}
        self.check(len(by_name) == len(found) and len(set(networks)) == len(networks), NO_TWINS, networks,
                   [one["name"] for one in found])
        return by_name

    def start(self, text, *words, url=None):
        self.counts["runs of sf"] += 1
        environment = {"PATH": os.environ["PATH"], "HOME": "/nonexistent", "SHAKENFIST_KEY": "secret",
                       "SHAKENFIST_API_URL": url or self.nodes[0].url, "SHAKENFIST_NAMESPACE": self.client.namespace}
        reading, writing = os.pipe()
        with open(writing, "w", encoding="utf-8") as pipe:
            pipe.write(text)
        with open(reading, encoding="utf-8") as pipe:
            return subprocess.Popen([SF, *words], env=environment, encoding="utf-8", stdin=pipe,
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def finish(self, process):
        try:
            output, errors = process.communicate(timeout=120 * SLOW)
        finally:
            process.kill()
        self.log.append(f"sf {' '.join(process.args[1:])}: {process.returncode}\n{output}{errors}")
        return Run(process.returncode, output, errors)

    def apply(self, text, flag="--yes"):
        return self.finish(self.start(text, "apply", "-", flag))

    # ---- changes by hand -------------------------------------------------------------------------

    def toggle_stranger(self, present):
        if self.strangers_network:
            self.client.delete(present["stranger"]["uuid"])
            self.strangers_network = None
            return
        taken = {nic["network"] for one in self.applied["instances"].values() for nic in one["nics"]
                 if nic["host"] == model.STRANGERS_HOST}
        taken |= {name for name in self.applied["networks"] for one in present.values() for nic in one["interfaces"]
                  if nic["ipv4"] == model.address(self.applied, name, model.STRANGERS_HOST)}
        free = sorted(set(self.applied["networks"]) - taken)
        if free and sum(one["cpus"] for one in present.values()) < model.MOST_CPUS:
            self.strangers_network = self.rng.choice(free)
            nic = {"network_uuid": self.strangers_network,
                   "address": model.address(self.applied, self.strangers_network, model.STRANGERS_HOST)}
            self.client.wait(self.client.create("stranger", network=[nic])["uuid"], "created")

    def change_by_hand(self):
        present = self.look()
        own = sorted(set(present) & set(self.applied["instances"]))
        what = self.rng.choice(("stranger", "delete", "metadata", "restrict", "restrict", "deadline", "poweroff"))
        self.counts["changes by hand"] += 1
        if what == "stranger" or not own:
            self.log.append("by hand: the stranger comes or goes")
            return self.toggle_stranger(present)
        instance = present[self.rng.choice(own)]
        self.log.append(f"by hand: {what} {instance['name']}")
        path = f"/instances/{instance['uuid']}"
        if what == "delete":
            self.client.delete(instance["uuid"])
        elif what == "metadata":
            self.client.call("PUT", f"{path}/metadata/note", {"value": "by hand"})
        elif what == "deadline":
            self.client.call("POST", f"{path}/deleteafter", {"delete_after": 90000})
        elif what == "poweroff":
            self.client.call("POST", f"{path}/poweroff")
        elif instance["interfaces"] and instance["interfaces"][0]["floating"]:
            self.client.call("POST", f"/interfaces/{instance['interfaces'][0]['uuid']}/float", {"ports": [22]})
        return None

    # ---- runs ------------------------------------------------------------------------------------

    def run_disturbed(self, text, lab, before, kills):
        """Starts a run, and kills it at one of its changes, or makes that change fail."""
        started = []
        with Saboteur(self.nodes[0].client(), self.rng.randrange(3), lambda: kills and started[0].kill()) as saboteur:
            started.append(self.start(text, "apply", "-", "--yes", url=saboteur.url))
            run = self.finish(started[0])
        if not saboteur.has_struck():
            return
        self.counts["(interrupted)" if kills else "(with a failed step)"] += 1
        self.check(run.status != 0 and len(saboteur.changes) == saboteur.survivors + 1,
                   "a run changes nothing after a step has failed", saboteur.changes)
        if kills:  # This saves the time after which the lock would end by itself.
            self.client.call("DELETE", "/apply-lock", saboteur.lock_request)
        self.check_disks(lab, before, self.look())

    def run_twice_at_once(self, text):
        self.counts["(two at once)"] += 1
        runs = [self.finish(process) for process in [self.start(text, "apply", "-", "--yes", url=node.url)
                                                     for node in (self.nodes[0], self.nodes[-1])]]
        self.check(NOTHING in (run.output for run in runs), "of two runs at once, only one acts", runs)
        return max(runs, key=lambda run: run.status)

    def play_round(self):
        """Returns whether all rules have held."""
        if self.rng.random() < 0.3:
            self.change_by_hand()
        lab = copy.deepcopy(self.applied)
        for _ in range(self.rng.randint(1, 4)):
            model.edit(self.rng, lab)
            self.counts["edits"] += 1
        text = self.speller.text(lab)
        obstacle = model.obstacle(self.applied, lab, self.strangers_network)
        before, began = self.look(), time.time()
        if any(model.shrinks_disk(self.applied, lab, name) for name in lab["instances"].keys() & before.keys()):
            obstacle = "a disk would shrink"
        self.log.append(f"---- {obstacle or 'a file that works'}\n{text}")
        dry_run = self.apply(text, "--dry-run")
        self.check(self.versions(before) == self.versions(self.look()), "a dry run changes nothing")
        if model.may_lack_room(self.applied, lab) and "CPU quota exceeded" in dry_run.errors:
            obstacle = "the old members take the room"
        addresses = {name: [nic["ipv4"] for nic in one["interfaces"]] for name, one in before.items()}
        if any(f"the address {kept} is in use" in dry_run.errors
               for kept in model.kept_addresses_asked_for(self.applied, lab, addresses)):
            obstacle = "another instance keeps the address"
        self.check((dry_run.status != 0) == bool(obstacle), "the dry run refuses what cannot work, and only that")
        if obstacle:
            self.refuse(text, before, dry_run)
        else:
            self.accept(text, lab, before, dry_run, began)
        return not self.broken

    @staticmethod
    def versions(instances):
        return {one["uuid"]: (one["metadata"], one["delete_at"], [(nic["floating"], nic["published"])
                                                                  for nic in one["interfaces"]])
                for one in instances.values()}

    def refuse(self, text, before, dry_run):
        self.counts["(refused)"] += 1
        run, after = self.apply(text), self.look()
        self.check(run.status != 0 and run.status == dry_run.status, SAME_VERDICT)
        self.check({one["uuid"] for one in before.values()} <= {one["uuid"] for one in after.values()},
                   REFUSAL_KEEPS_DISKS)
        self.check(self.versions(before) == self.versions(after), REFUSAL_CHANGES_NOTHING)

    def accept(self, text, lab, before, dry_run, began):
        how = self.rng.choice(("plain", "plain", "plain", "twice", "killed", "failed"))
        if how in ("killed", "failed"):
            self.run_disturbed(text, lab, before, kills=how == "killed")
        run = self.run_twice_at_once(text) if how == "twice" else self.apply(text)
        self.check(run.status == 0, IS_APPLIED, run)
        if how == "plain":
            self.check(run.output.startswith(dry_run.output), "the dry run gives the real run's plan")
        after = self.look()
        self.check_disks(lab, before, after)
        lost = {name for name, one in before.items() if not has_disks_of(after.get(name), one)}
        named = {line.split()[4] for line in dry_run.output.splitlines() if line.startswith("    loses disk ")}
        self.check(named == lost, "the plan names each disk that is lost", named, lost)
        if run.status == 0:
            self.check_result(lab, before, after, began)
        self.applied = lab
        self.check(self.apply(self.speller.text(lab)).output == NOTHING, "a second run changes nothing")
        exported = self.finish(self.start("", "export")).output
        self.check(self.apply(exported).output == NOTHING, "the export changes nothing")
        self.check({one["name"] for one in yaml.safe_load(exported).get("instances", [])} - {"stranger"}
                   == set(lab["instances"]), "another reader accepts the export")

    # ---- rules -----------------------------------------------------------------------------------

    def check_disks(self, lab, before, after):
        staying_members = model.members_that_stay(self.applied, lab)
        for name, old in before.items():
            new = after.get(name, {})
            if name in lab["instances"]:
                addresses = [nic["ipv4"] for nic in old["interfaces"]]
                stays = not model.needs_successor(self.applied, lab, name, addresses)
                self.check(new, "a disk goes only if the successor exists", name)
                self.check(model.loses_disk(self.applied, lab, name) or has_disks_of(new, old),
                           "a disk stays if a restart is enough", name)
            else:
                stays = name == "stranger" or name in staying_members
            self.check(not stays or new.get("uuid") == old["uuid"], DISK_STAYS, name)

    def check_result(self, lab, before, after, began):
        members = {f"web-{number + 1}": group for group in lab["groups"].values() for number in range(group["keep"])}
        self.check(set(after) - {"stranger"} == set(lab["instances"]) | set(members), "the objects are the file's")
        for name, wanted in {**members, **lab["instances"]}.items():
            if has := after.get(name):
                self.check((has["state"], has["cpus"], has["metadata"].get("note"))
                           == ("created", wanted["cpus"], wanted["note"]), "an instance is as the file says", has)
        for name in set(after) & set(lab["instances"]):
            self.check_instance(lab, lab["instances"][name], before.get(name), after[name])
            self.check_deadline(lab["instances"][name]["lifetime"], before.get(name), after[name], began)

    def check_instance(self, lab, wanted, old, new):
        nics = new["interfaces"]
        names = {one["uuid"]: one["name"] for one in self.client.call("GET", "/networks") if one["state"] == "created"}
        has = {"memory": new["memory"], "key": (new["ssh_key"] or "").strip() == SSH_KEY,
               "ports": sorted(port["port"] for nic in nics for port in nic["published"]),
               "networks": [names.get(nic["network_uuid"]) for nic in nics],
               "floats": [bool(nic["floating"]) for nic in nics]}
        self.check(has == {"memory": wanted["memory"], "key": wanted["key"], "ports": sorted(wanted["ports"]),
                           "networks": [nic["network"] for nic in wanted["nics"]],
                           "floats": [wanted["float"] and not position for position in range(len(wanted["nics"]))]},
                   "an instance is as the file says", new["name"], has)
        for nic, asked in zip(nics, wanted["nics"]):
            self.check(not asked["host"] or nic["ipv4"] == model.address(lab, asked["network"], asked["host"]),
                       "an instance has its fixed address", nic)
        if nics and nics[0]["floating"]:
            self.check(nics[0]["open_ports"] == [22, "53-60/udp"], "a floating address has the ports of the file", nics)

    def check_deadline(self, lifetime, old, new, began):
        if old and self.applied["instances"][new["name"]]["lifetime"] == lifetime:
            holds = new["delete_at"] == old["delete_at"]
        elif lifetime:
            holds = began - 1 < (new["delete_at"] or 0) - lifetime < time.time() + 1
        else:
            holds = not new["delete_at"]
        self.check(holds, DEADLINE_FOLLOWS_FILE, new["name"], new["delete_at"])
