# SPDX-License-Identifier: Apache-2.0
"""Plays seeded calls that make, copy and end disks, and enters into the ledger what each one asks for or announces.

A new verb is a method with @step. It returns False if the history has no object for it.
"""

import contextlib
import dataclasses
import itertools
import json
import pathlib
import random
import subprocess
import tempfile

from model import ledger as rules, marks
from model.ledger import Base, Ledger, Machine, Versions, require
from support import damage
from support.client import DEADLINE, SSH_KEY
from support.cluster import wait_for
from support.held import libvirt_held

# All namespaces use the same names.
IMAGES, PLAIN, IN_LAB, GROUP, MEMBER = ("img", "data"), ("box", "db"), ("lab1", "lab2"), "pool", "pool-1"
SNAPSHOTS = ("before", "Before")
WEIGHTS = {}


def step(weight):
    def register(method):
        WEIGHTS[method] = weight
        return method
    return register


class ByteHistory(contextlib.AbstractContextManager):
    weights, tenants = WEIGHTS, "ab"

    def __init__(self, nodes, seed, counts, sf, can_return=True):
        self.can_return = can_return  # whether the release has restores, undos and verify
        self.nodes, self.counts, self.program = {node.name: node for node in nodes}, counts, sf
        self.rng = random.Random(seed)
        self.story = [f"SF_SEED={seed}"]
        self.admin = nodes[0].client()
        self.clients = {"system": self.admin}
        for owner in (f"{letter}{seed}" for letter in self.tenants):
            self.admin.call("POST", "/auth/namespaces", {"namespace": owner, "key_name": "k", "key": "secret"})
            self.clients[owner] = nodes[0].client(owner, "secret")
        self.ledger = Ledger(self.clients, self.rng, counts)
        self.labs = {owner: {} for owner in self.clients}
        self.sizes = itertools.count(64)
        self.under_way = []  # snapshots that were accepted

    def __exit__(self, *_):
        for owner in self.clients:
            everything = {"confirm": True, "namespace": owner}
            for instance in self.admin.call("DELETE", "/instances", everything):
                self.admin.wait(instance, "deleted")
            self.admin.call("DELETE", "/artifacts", everything)
            for kept in self.ledger.listed(owner):
                self.admin.call("DELETE", f"/kept-disks/{kept}")

    def play(self, steps):
        for owner in self.clients:
            self.upload(owner, marks.GOOD_KINDS)
        chosen = (self.rng.choices(list(self.weights), self.weights.values())[0] for _ in range(100 * steps))
        played = (method for method in chosen if method(self, self.any_owner()) is not False)
        for method in itertools.islice(played, steps):
            self.finish_snapshots()
            self.ledger.check()
            self.counts[method.__name__] += 1

    # ---- calls

    def call(self, actor, method, path, body=None):
        answer = self.clients[actor].insist(method, path, body)
        self.story.append(f"{actor}: {method} {path} {json.dumps(body)}: {answer.status} {answer.warning}"
                          f"{'' if answer.status == 200 else answer.text}")
        return answer

    def must(self, *call):
        answer = self.call(*call)
        require(answer.status == 200, rules.GOOD_IS_ACCEPTED)
        return answer

    def environment(self, actor):
        return {"SHAKENFIST_API_URL": self.clients[actor].url.geturl(), "SHAKENFIST_NAMESPACE": actor,
                "SHAKENFIST_KEY": self.clients[actor].key, "HOME": "/nonexistent"}

    def sf(self, actor, *words, stdin=""):
        done = subprocess.run([self.program, *words], input=stdin, text=True, capture_output=True, timeout=2 * DEADLINE,
                              env=self.environment(actor))
        self.story.append(f"{actor}: sf {' '.join(words)} {stdin}: {done.returncode} {done.stderr}")
        return done

    def sf_instance(self, owner, *words):
        done = self.sf(self.actor_for(owner), "--json", "instance", *words)
        require(done.returncode == 0, rules.GOOD_IS_ACCEPTED)
        return json.loads(done.stdout)

    def judge(self, accepted, is_good):
        require(accepted == is_good, rules.GOOD_IS_ACCEPTED if is_good else rules.BAD_IS_REFUSED)
        self.counts["(refused)"] += not accepted

    # ---- choices

    def any_owner(self):
        return self.rng.choice(list(self.clients))

    @staticmethod
    def actor_with(word, actor, owner):
        """A bare name is refused if it means another image for the caller, so only the owner uses one."""
        return actor if not word or word.startswith("sf://") else owner

    def actor_for(self, owner):
        return self.rng.choice((owner, owner, "system"))

    def any_word(self, owner):
        return self.rng.choice(("", "", "", f"sf://upload/{owner}/", f"sf://label/{owner}/")) + self.rng.choice(IMAGES)

    def any_machine(self, owner, names):
        return self.ledger.machines.get((owner, self.rng.choice(names)))

    def any_file(self, kinds=marks.GOOD_KINDS * 2 + marks.BAD_KINDS):
        kind, mark = self.rng.choice(kinds), marks.new_mark(self.rng)
        data = marks.make_image(kind, mark)
        self.story.append(f"a file: {kind}, {mark}")
        return marks.describe(kind, mark, data), data

    def settings(self, word):
        """Each request has another size, so each one replaces the machine."""
        return {"cpus": 1, "memory": next(self.sizes), "disk": [{"base": word, "size": 1}, {"size": 1}],
                "configdrive": "none"}

    def base_of_change(self, actor, owner, machine):
        """In a whole request, the same word means the same bytes."""
        word = self.any_word(owner)
        return machine.base if machine and machine.base.word == word else self.ledger.look_up(actor, owner, word)

    # ---- what follows a call

    def welcome(self, owner, instance, base, is_purged=False):
        """Checks a new disk, and gives it a mark of its own."""
        view = self.clients[owner].wait(instance, ["created", "error"])
        require(view["state"] == "created", rules.BAD_IS_REFUSED, view["error_message"])
        machine = Machine(owner, view["name"], instance, self.nodes[view["node"]], base, base.file.mark, view["memory"])
        found = marks.mark_on_disk(machine.node, instance)
        require(found == machine.mark, rules.IMAGE_IS_MEANT, base, found)
        self.enter(machine, is_purged=is_purged)

    def welcome_back(self, instance, earlier, memory, stopped=False):
        owner, is_undo = earlier.owner, earlier in self.ledger.kept
        name = self.ledger.present_name(earlier) if is_undo else earlier.name
        view = self.clients[owner].wait(instance, "created")
        machine = dataclasses.replace(earlier, name=name, uuid=instance, node=self.nodes[view["node"]], memory=memory,
                                      has_run=not stopped)
        shown = view["disk_spec"][0]["base"], view["memory"], view["disk_total"]
        require(machine.has_its_marks() and shown == (earlier.base.word, memory, 2),
                rules.UNDO_IS_LAST_STARTED if is_undo else rules.RETURN_IS_WHOLE, earlier, view)
        self.enter(machine, earlier)
        if name in IN_LAB:  # Its owner also takes back the changes of the file.
            self.labs[owner][name] = {"name": name, **self.settings(earlier.base.word), "memory": memory,
                                      "side_channels": view["side_channels"]}

    def enter(self, machine, source=None, is_purged=False):
        if machine.name == MEMBER:
            self.ledger.machines[machine.owner, MEMBER] = machine
        else:
            self.ledger.enter(machine, source, keeps_old=not is_purged)
        if machine.has_run:
            self.write(machine)

    def write(self, machine):
        if not machine.has_run:
            self.must(machine.owner, "POST", f"/instances/{machine.uuid}/poweron")
            machine.has_run = True
        machine.mark = marks.new_mark(self.rng)
        marks.write_mark(machine.node, machine.uuid, machine.mark)
        if self.rng.random() < 0.5:
            machine.second_mark = marks.new_mark(self.rng)
            marks.write_mark(machine.node, machine.uuid, machine.second_mark, disk=1)

    def switch_off(self, machine):
        """libvirt's test driver cannot copy the disks of a running guest."""
        self.must(machine.owner, "POST", f"/instances/{machine.uuid}/poweroff")

    def begin_snapshot(self, machine):
        answer = self.must(machine.owner, "POST", f"/instances/{machine.uuid}/snapshot",
                           {"thin": self.rng.random() < 0.3})
        self.under_way.append((dataclasses.replace(machine), answer))

    def finish_snapshots(self):
        """Returns the blob and the file of the last one."""
        last = None
        while self.under_way:
            machine, answer = self.under_way.pop()
            client, asked = self.clients[machine.owner], answer.json["vda"]
            blob = asked["blob_uuid"]
            ended = client.wait_snapshot(machine.uuid, blob)
            require(ended["state"] == "created", rules.SNAPSHOT_IS_DONE, ended)
            data = client.request("GET", f"/blobs/{blob}/data").data
            require(marks.mark_in(data) == machine.mark, rules.SNAPSHOT_IS_DONE, machine)
            file = marks.describe("snapshot", machine.mark, data)
            self.ledger.add_version(machine.owner, asked["source_url"], file, answer.warning)
            last = blob, file
        return last

    @contextlib.contextmanager
    def perhaps_overlapping(self, machine):
        """In one of three cases, the call in this context overtakes a snapshot of `machine`."""
        if not machine or self.rng.random() > 1 / 3:
            yield
            return
        self.counts["(overlaps)"] += 1
        self.switch_off(machine)
        with libvirt_held(machine.node):
            self.begin_snapshot(machine)
            yield

    @contextlib.contextmanager
    def damaged(self, file, node):
        """In this context, the replica on `node` is damaged, and the others are good. Yields the blob."""
        def everywhere():
            return next((blob["uuid"] for blob in self.admin.call("GET", "/blobs")
                         if blob["sha256"] == file.digest and len(blob["locations"]) == len(self.nodes)), None)
        blob = wait_for(everywhere, 60, "each node has a replica")
        path, how = node.storage / "blobs" / file.digest, self.rng.choice(("(changed)", "(truncated)"))
        self.story.append(f"{how}: {path}")
        self.counts[how] += 1
        if how == "(truncated)":
            damage.truncate(path)
        else:  # A blank disk has no mark, and a compressed file does not show it.
            damage.change_byte(path, max(0, path.read_bytes().find(file.mark or b"")))
        yield blob
        done = node.tool("verify")
        require(done.returncode == 0 and damage.is_good(path), rules.VERIFY_REPAIRS, done)

    def call_after_dry_run(self, machine, actor, method, path, body):
        tried = self.call(actor, method, path, {**body, "dry_run": True})
        with self.perhaps_overlapping(machine):
            answer = self.call(actor, method, path, body)
        require(tried.status == answer.status, rules.DRY_RUN_IS_TRUE)
        for field in ("verdict", "loses_disks", "reason"):
            require(answer.json.get(field) in (None, tried.json.get(field)), rules.DRY_RUN_IS_TRUE, tried, answer)
        return answer

    def replace(self, machine, base, actor, method, path, body):
        answer = self.call_after_dry_run(machine, actor, method, path, body)
        self.judge(answer.status == 200, base.fits)
        if base.fits:
            self.welcome(machine.owner, answer.json["uuid"], base)

    # ---- steps

    @step(3)
    def upload(self, owner, *kinds):
        (file, data), name = self.any_file(*kinds), self.rng.choice(IMAGES)
        upload = self.clients[owner].begin_upload(data)
        answer = self.must(owner, "POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})
        self.ledger.add_version(owner, f"sf://upload/{owner}/{name}", file, answer.warning)

    @step(3)
    def add_image(self, owner):
        (file, data), name = self.any_file(), self.rng.choice(IMAGES)
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "disk").write_bytes(data)
            done = self.sf(owner, "image", "add", name, f"{folder}/disk")
        self.judge(done.returncode == 0, file.is_disk)
        if file.is_disk:
            self.ledger.add_version(owner, f"sf://label/{owner}/{name}", file, done.stderr)

    @step(4)
    def delete_or_share_image(self, owner):
        names = [name for name, versions in self.ledger.stored.items() if versions.owner == owner]
        if not names:
            return False
        name = self.rng.choice(names)
        path = f"/artifacts/{name.replace('/', '%2F')}"
        if owner == "system" and not name.startswith("sf://instance/") and self.rng.random() < 0.6:
            self.must(owner, "POST", f"{path}/share")
            self.ledger.stored[name].shared = True
        else:
            self.must(owner, "DELETE", path)
            del self.ledger.stored[name]

    @step(15)
    def create(self, owner):
        actor, name = self.actor_for(owner), self.rng.choice(PLAIN)
        word = self.any_word(owner)
        actor = self.actor_with(word, actor, owner)
        base = self.ledger.look_up(actor, owner, word)
        if (owner, name) in self.ledger.machines or not base.fits:
            return False
        made = self.must(actor, "POST", "/instances", {"name": name, "namespace": owner, **self.settings(base.word)})
        self.welcome(owner, made.json["uuid"], base)

    @step(5)
    def take_snapshots(self, owner):
        if not (machine := self.any_machine(owner, (*PLAIN, *IN_LAB, MEMBER))):
            return False
        self.switch_off(machine)
        for _ in range(self.rng.choice((1, 1, 2, 4))):
            self.begin_snapshot(machine)
            blob, file = self.finish_snapshots()
            self.write(machine)
        if self.rng.random() < 0.6:
            actor, name = self.actor_for(owner), self.rng.choice(IMAGES)
            answer = self.must(actor, "POST", f"/label/{name}", {"blob_uuid": blob})
            self.ledger.add_version(actor, f"sf://label/{actor}/{name}", file, answer.warning)

    @step(9)
    def take_or_delete_named_snapshot(self, owner):
        if not self.can_return or not (machine := self.any_machine(owner, (*PLAIN, MEMBER))):
            return False
        name = self.rng.choice(SNAPSHOTS)
        path = f"/instances/{machine.uuid}/named-snapshots"
        if name in machine.snapshots:
            self.judge(self.call(owner, "POST", path, {"name": name}).status == 200, False)
            uuid, = (one["artifact_uuid"] for one in self.clients[owner].call("GET", path) if one["name"] == name)
            self.must(self.actor_for(owner), "DELETE",
                      f"{path}/{name}" if name == SNAPSHOTS[0] else f"/named-snapshots/{uuid}")
            del self.ledger.named[machine.snapshots.pop(name)[1]]
            return None
        self.switch_off(machine)
        self.enter_snapshot(machine, self.clients[owner].take_named_snapshot(machine.uuid, name))

    @step(5)
    def take_in_series(self, owner):
        if not self.can_return or not (machine := self.any_machine(owner, PLAIN)):
            return False
        self.switch_off(machine)
        series, keep = self.rng.choice(SNAPSHOTS), self.rng.choice((1, 1, 2))
        taken, = self.sf_instance(owner, "snapshot", f"{owner}/{machine.name}", series, "--keep", str(keep))
        self.enter_snapshot(machine, taken)
        for name in [name for name in machine.snapshots if name.startswith(f"{series}-")][:-keep]:
            del self.ledger.named[machine.snapshots.pop(name)[1]]

    def enter_snapshot(self, machine, taken):
        owner, client, name = machine.owner, self.clients[machine.owner], taken["name"]
        self.story.append(f"{owner}: {taken}")
        files = [client.request("GET", f"/blobs/{disk['blob_uuid']}/data").data for disk in taken["disks"]]
        require(list(map(marks.mark_in, files)) == [machine.mark, machine.second_mark], rules.SNAPSHOT_IS_DONE, machine)
        url = client.call("GET", f"/artifacts/{taken['artifact_uuid']}")["source_url"]
        self.ledger.named[url] = Versions(owner, [marks.describe("snapshot", marks.mark_in(one), one) for one in files])
        machine.snapshots[name] = dataclasses.replace(machine), url
        self.write(machine)

    @step(14)
    def restore(self, owner):
        if not (machine := self.any_machine(owner, (*PLAIN, MEMBER))) or not machine.snapshots:
            return False
        name, memory = self.rng.choice((*machine.snapshots, *SNAPSHOTS)), self.rng.choice((None, next(self.sizes)))
        answer = self.call_after_dry_run(
            machine, self.actor_for(owner), "POST", f"/instances/{machine.uuid}/restore",
            {"snapshot": name, "memory": memory, "placed_on": self.rng.choice((None, *self.nodes))})
        self.judge(answer.status == 200, name in machine.snapshots and machine.name != MEMBER)
        if answer.status == 200:
            self.counts["(restored)"] += 1
            self.welcome_back(answer.json["uuid"], machine.snapshots[name][0], memory or machine.memory)

    @step(5)
    def restore_deleted(self, owner):
        gone = [one for one in self.ledger.deleted if one.owner == owner]
        machine = self.rng.choice((*gone, self.any_machine(owner, PLAIN)))
        if not machine or not machine.snapshots:
            return False
        self.delete(owner, [machine.name])
        name = self.rng.choice(list(machine.snapshots))
        earlier = machine.snapshots[name][0]
        made = self.sf_instance(owner, "restore", earlier.uuid, name, "--yes")
        self.welcome_back(made["uuid"], earlier, earlier.memory)

    @step(4)
    def clone(self, owner):
        sources = [one for one in (*self.ledger.machines.values(), *self.ledger.deleted)
                   if one.owner == owner and one.snapshots]
        if not sources:
            return False
        source, name = self.rng.choice(sources), self.rng.choice(PLAIN)
        self.delete(owner, [name])
        snapshot = self.rng.choice(list(source.snapshots))
        earlier = source.snapshots[snapshot][0]
        made = self.sf_instance(owner, "create", name, "--snapshot", f"{earlier.uuid}/{snapshot}", "-I", SSH_KEY)
        self.welcome_back(made["uuid"], earlier.as_clone(name), earlier.memory)

    @step(5)
    def restore_from_damaged_replica(self, owner):
        if not (machine := self.any_machine(owner, PLAIN)) or not machine.snapshots:
            return False
        name, node = self.rng.choice(list(machine.snapshots)), self.rng.choice(list(self.nodes.values()))
        earlier, url = machine.snapshots[name]
        with self.damaged(self.rng.choice(self.ledger.named[url].files), node):
            answer = self.must(owner, "POST", f"/instances/{machine.uuid}/restore",
                               {"snapshot": name, "placed_on": node.name})
            self.welcome_back(answer.json["uuid"], earlier, machine.memory)

    @step(2)
    def damage_and_perhaps_download(self, owner):
        files = [file for versions in (self.ledger.stored | self.ledger.named).values() if versions.owner == owner
                 for file in versions.files]
        if not self.can_return or not files:
            return False
        file, node = self.rng.choice(files), self.rng.choice(list(self.nodes.values()))
        with self.damaged(file, node) as blob:
            if self.rng.random() < 0.7:
                data = damage.download(node.client(), blob)
                require(data is None or marks.describe(file.kind, file.mark, data) == file, rules.DOWNLOAD_IS_RIGHT)

    @step(9)
    def undo(self, owner):
        if not self.can_return or not (machine := self.any_machine(owner, (*PLAIN, *IN_LAB, MEMBER))):
            return False
        earlier = self.ledger.newest_kept(owner, machine.name)
        answer = self.call_after_dry_run(machine, self.actor_for(owner), "POST", f"/instances/{machine.uuid}/undo", {})
        self.judge(answer.status == 200, earlier is not None)
        if earlier:
            self.counts["(undone)"] += 1
            self.welcome_back(answer.json["uuid"], earlier, earlier.memory)

    @step(9)
    def rebuild(self, owner):
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        actor, word = self.actor_for(owner), self.rng.choice((None, self.any_word(owner)))
        actor = self.actor_with(word, actor, owner)
        base = self.ledger.look_up(actor, owner, word) if word else dataclasses.replace(
            machine.base, file=self.ledger.newest(actor, machine.base.full_name) or machine.base.file)
        self.replace(machine, base, actor, "POST", f"/instances/{machine.uuid}/rebuild", {"image": word})

    @step(3)
    def change(self, owner):
        if not (machine := self.any_machine(owner, PLAIN)):
            return False
        actor = self.actor_for(owner)
        base = self.base_of_change(owner, owner, machine)
        actor = self.actor_with(base.word, actor, owner)
        self.replace(machine, base, actor, "PUT", f"/instances/{machine.uuid}",
                     {"name": machine.name, "replace": True, "placed_on": self.rng.choice((None, *self.nodes)),
                      **self.settings(base.word)})

    @step(2)
    def delete(self, owner, names=(*PLAIN, MEMBER)):
        if not (machine := self.any_machine(owner, names)):
            return False
        path = f"/groups/{GROUP}" if machine.name == MEMBER else f"/instances/{machine.name}"
        with self.perhaps_overlapping(machine) if not self.under_way else contextlib.nullcontext():
            self.must(owner, "DELETE", path, {"namespace": owner})
        self.clients[owner].wait(machine.uuid, "deleted")
        self.ledger.remove(machine, can_return=machine.name != MEMBER)
        self.labs[owner].pop(machine.name, None)

    @step(3)
    def make_or_change_group(self, owner):
        member, word = self.ledger.machines.get((owner, MEMBER)), self.any_word(owner)
        base = self.ledger.look_up(owner, owner, word)
        if member and member.base.word == word:
            base = Base(word, member.base.full_name, self.ledger.newest(owner, member.base.full_name))
        request = {"name": GROUP, "namespace": owner, "instance": self.settings(word)}
        if member:
            answer = self.call_after_dry_run(member, owner, "PUT", f"/groups/{GROUP}", {**request, "replace": True})
        elif base.fits:
            answer = self.must(owner, "POST", "/groups", request)
        else:
            return False
        # An unusable image is refused if the request changes the disks. Otherwise the group reports it later.
        is_refused = not base.fits and answer.status == 400
        self.judge(answer.status == 200, base.file is not None and not is_refused)
        if base.file and not is_refused:
            self.follow_group(owner, answer.json["uuid"], base)

    def follow_group(self, owner, uuid, base):
        """A group accepts a bad image, but must keep its member. It would go on at any later time, so it is deleted."""
        def settled():
            group = self.clients[owner].call("GET", f"/groups/{uuid}")
            return (group["complete"] or group["problem"]) and group
        group = wait_for(settled, 60, "the group is complete, or says why not")
        self.story.append(f"its problem: {group['problem']}")
        self.judge(group["complete"], base.fits)
        if base.fits:
            self.welcome(owner, group["members"][0]["uuid"], base)
        else:
            self.ledger.check_disks(owner, self.clients[owner])
            self.delete(owner, [MEMBER])

    @step(2)
    def apply_lab_file(self, owner):
        entries, bases = dict(self.labs[owner]), {}
        for name in self.rng.sample(IN_LAB, self.rng.choice((1, 1, 2))):
            machine = self.ledger.machines.get((owner, name))
            if machine and self.rng.random() < 0.3:
                self.switch_off(machine)
                self.begin_snapshot(machine)
            if machine and self.rng.random() < 0.3:
                del entries[name]
            else:
                bases[name] = self.base_of_change(owner, owner, machine)
                entries[name] = {"name": name, **self.settings(bases[name].word)}
                # Another size alone would only restart it.
                entries[name]["side_channels"] = [f"port{entries[name]['memory']}"]
        text = json.dumps({"name": "lab", "instances": list(entries.values())})
        tried, done = (self.sf(owner, "--simple", "apply", "-", flag, stdin=text) for flag in ("--dry-run", "--yes"))
        self.judge(tried.returncode == 0, all(base.fits for base in bases.values()))
        require((tried.returncode, tried.stdout) == (done.returncode, done.stdout), rules.DRY_RUN_IS_TRUE)
        if done.returncode != 0:
            return
        for name in self.labs[owner].keys() - entries.keys():
            self.ledger.remove(self.ledger.machines[owner, name])
        for name, base in bases.items():
            self.welcome(owner, self.must(owner, "GET", f"/instances/{owner}%2F{name}").json["uuid"], base)
        self.labs[owner] = entries
