# SPDX-License-Identifier: Apache-2.0
"""Knows which marks each namespace must be able to read, and what the manual says that a name means."""

import dataclasses
import hashlib
import json

from model import marks
from support.cluster import wait_for

DISK_STAYS = "a disk keeps its mark until a call asks for its end"
IMAGE_STAYS = "a version of an image stays, unless a call announces its end"
SNAPSHOT_STAYS = "a snapshot stays, unless a call announces its end"
SNAPSHOT_IS_DONE = "an accepted snapshot has the mark of its disk"
BAD_IS_REFUSED = "nothing ends for the sake of a bad image"
GOOD_IS_ACCEPTED = "a call with good images succeeds"
IMAGE_IS_MEANT = "a new disk has the mark of the image that the user meant"
RETURN_IS_WHOLE = "a restore and a clone bring back the marks of all disks, and the image's name"
UNDO_IS_LAST_STARTED = "an undo brings back all disks of the last predecessor that had started"
LAB_KEEPS_OTHERS = "an unchanged lab file changes nothing, and deletes no instance that it did not create"
OLD_DISK_IS_KEPT = "a deleted or replaced disk keeps its mark, or an event says why the node had to erase it"
NO_OTHER_IS_KEPT = "no disk is kept after a purge, or of a group's member"
RETRY_CHANGES_NOTHING = "a repeated replacement of one UUID is refused"
FULL_NODE_REFUSES = "a replacement without space for both disks needs purge"
DOWNLOAD_IS_RIGHT = "a download of a damaged replica does not complete with wrong bytes"
VERIFY_REPAIRS = "verify repairs each replica while one is good"
DRY_RUN_IS_TRUE = "the dry run gives the verdict of the real call"


class RuleBroken(AssertionError):
    """Its first argument is the rule."""


def require(holds, rule, *evidence):
    if not holds:
        raise RuleBroken(rule, *evidence)


@dataclasses.dataclass
class Base:
    """What a disk is made from. A word that means nothing has no full name, and a deleted name no file."""
    word: str
    full_name: str | None
    file: marks.File | None

    @property
    def fits(self):
        return bool(self.file and self.file.fits)


@dataclasses.dataclass(eq=False)
class Machine:
    owner: str
    name: str
    uuid: str
    node: object
    base: Base
    mark: bytes
    memory: int
    second_mark: bytes | None = None  # of its second disk, which begins blank
    has_run: bool = True
    lineage: object = dataclasses.field(default_factory=object, repr=False)  # It survives replacements.
    snapshots: dict = dataclasses.field(default_factory=dict, repr=False)  # by name: the machine then, and the URL

    def has_its_marks(self, directory="instances"):
        return [self.mark, self.second_mark] == [marks.mark_on_disk(self.node, self.uuid, disk, directory)
                                                 for disk in (0, 1)]

    def as_clone(self, name):
        return dataclasses.replace(self, name=name, uuid="", lineage=object(), snapshots={})


@dataclasses.dataclass
class Versions:
    """The files of an upload, a label, or the snapshots of a disk, the oldest first."""
    owner: str
    files: list[marks.File] = dataclasses.field(default_factory=list)
    shared: bool = False


class Ledger:
    def __init__(self, clients, rng, counts):
        self.clients, self.rng, self.counts = clients, rng, counts
        self.kept = []  # the machines whose disks are kept, in the order of their ends
        self.machines = {}  # by owner and name
        self.deleted = []  # machines that have left named snapshots
        self.stored = {}  # by full name
        self.named = {}  # the disks of named snapshots, by the URL of their artifact
        self.downloaded = set()
        self.evicted = dict.fromkeys(clients, 0)  # how many kept disks the nodes have erased by themselves

    def add_version(self, owner, full_name, file, warning):
        files = self.stored.setdefault(full_name, Versions(owner)).files
        files.append(file)
        if "max_versions" in warning:
            del files[0]

    def listed(self, owner):
        kept = self.clients[owner].call("GET", "/kept-disks", {"namespace": owner})
        return {one["uuid"]: one for one in kept}

    def present_name(self, kept):
        """Disks go by the name that their instance has now, if it was restored under another one."""
        return next((one.name for one in self.machines.values() if one.lineage is kept.lineage), kept.name)

    def newest_kept(self, owner, name):
        """Returns what an undo brings back, or None if it is refused."""
        newest = next((one for one in reversed(self.kept)
                       if (one.owner, self.present_name(one)) == (owner, name)), None)
        return None if newest and self.is_name_taken(newest) else newest

    def is_name_taken(self, kept):
        living = self.machines.get((kept.owner, self.present_name(kept)))
        return bool(living) and living.lineage is not kept.lineage

    def keep(self, machine):
        """A node may also keep a copy of a snapshot that has never run."""
        if machine.has_run or machine.uuid in self.listed(machine.owner):
            self.kept.append(machine)

    def enter(self, machine, source=None, keeps_old=True):
        """`source` is the earlier machine whose disks it has."""
        is_undo = source in self.kept
        if is_undo:
            self.kept.remove(source)
        if old := self.machines.get((machine.owner, machine.name)):
            machine.lineage, machine.snapshots = old.lineage, old.snapshots
            # An unused copy of a snapshot must not become what an undo brings back.
            is_unused = not old.has_run and not is_undo and any(one.lineage is old.lineage for one in self.kept)
            self.counts["(passed on)"] += is_unused
            if keeps_old and not is_unused:
                self.keep(old)
        self.deleted = [one for one in self.deleted if one.lineage is not machine.lineage]
        self.machines[machine.owner, machine.name] = machine

    def remove(self, machine, can_return=True, is_purged=False):
        del self.machines[machine.owner, machine.name]
        if machine.snapshots and can_return:
            self.deleted.append(machine)
        if can_return and not is_purged:
            self.keep(machine)

    def newest(self, actor, full_name):
        found = self.stored.get(full_name)
        return found.files[-1] if found and (found.shared or actor in (found.owner, "system")) else None

    def look_up(self, actor, owner, word):
        """A name means what it means to the owner of the instance, or else to the caller."""
        names = [word] if word.startswith("sf://") else [
            f"sf://{kind}/{space}/{word}" for space in (owner, "system") for kind in ("label", "upload")]
        full_name = next((name for reader in (owner, actor) for name in names if self.newest(reader, name)), None)
        return Base(word, full_name, self.newest(actor, full_name))

    def check(self):
        for owner, client in self.clients.items():
            self.check_disks(owner, client)
            self.check_files(owner, client)
            self.check_kept(owner)

    def check_kept(self, owner):
        def is_settled(machine):
            """Its node moves the files after the deletion, and erases them after their row."""
            try:
                require(machine.has_its_marks("kept"), OLD_DISK_IS_KEPT, machine)
            except FileNotFoundError:
                return machine.uuid not in self.listed(owner)
            return True

        expected = [one for one in self.kept if one.owner == owner]
        for machine in expected:
            wait_for(lambda one=machine: is_settled(one), 30, f"{OLD_DISK_IS_KEPT}: {machine}")
        listed = self.listed(owner)
        require(listed.keys() <= {one.uuid for one in expected}, NO_OTHER_IS_KEPT, listed)
        if erased := [one for one in expected if one.uuid not in listed]:
            self.require_events(owner, len(erased))
            self.kept = [one for one in self.kept if one not in erased]

    def require_events(self, owner, erased):
        """Within a history, a node may erase disks only for their space, or for the limit of sets."""
        self.counts["(evicted)"] += erased
        self.evicted[owner] += erased
        events = self.clients[owner].call("GET", "/events", {"namespace": owner, "limit": 10000})
        reasons = [json.dumps(event["extra"]) for event in events if event["action"] == "undo.withdrawn"]
        require(sum("needed their space" in one or "at most 20 sets" in one for one in reasons) == self.evicted[owner],
                OLD_DISK_IS_KEPT, erased, reasons)

    def check_disks(self, owner, client):
        states = {one["uuid"]: one["state"] for one in client.call("GET", "/instances", {"namespace": owner})}
        for machine in self.machines.values():
            if machine.owner == owner:
                require(states.get(machine.uuid) == "created", DISK_STAYS, machine, states)
                require(machine.has_its_marks(), DISK_STAYS, machine)
                if machine.snapshots:
                    listed = client.call("GET", f"/instances/{machine.uuid}/named-snapshots")
                    require([one["name"] for one in listed] == list(machine.snapshots), SNAPSHOT_STAYS, machine, listed)

    def check_files(self, owner, client):
        """Each file must be listed. It is downloaded when it is new, and later by chance."""
        listed = {(artifact["source_url"], blob["sha256"]): blob["uuid"]
                  for artifact in client.call("GET", "/artifacts", {"namespace": owner})
                  for blob in artifact["blobs"].values()}
        for full_name, versions in (self.stored | self.named).items():
            rule = SNAPSHOT_STAYS if full_name.startswith(("sf://instance/", "sf://snapshots/")) else IMAGE_STAYS
            for file in versions.files if versions.owner == owner else ():
                require((full_name, file.digest) in listed, rule, full_name, file)
                if self.rng.random() < 0.05 or (owner, file) not in self.downloaded:
                    data = client.request("GET", f"/blobs/{listed[full_name, file.digest]}/data").data
                    require(hashlib.sha256(data).hexdigest() == file.digest, rule, full_name, data[:200])
                    self.downloaded.add((owner, file))
