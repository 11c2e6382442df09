# SPDX-License-Identifier: Apache-2.0
"""Knows which marks each namespace must be able to read, and what the manual says that a name means."""

import dataclasses
import hashlib

from model import marks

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
ONE_UNDO_IS_KEPT = "the nodes keep the last predecessor of each instance outside groups, and nothing else"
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


@dataclasses.dataclass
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
    predecessor: "Machine | None" = dataclasses.field(default=None, repr=False)
    snapshots: dict = dataclasses.field(default_factory=dict, repr=False)  # by name: the machine then, and the URL

    def has_its_marks(self):
        return [self.mark, self.second_mark] == [marks.mark_on_disk(self.node, self.uuid, disk) for disk in (0, 1)]


@dataclasses.dataclass
class Versions:
    """The files of an upload, a label, or the snapshots of a disk, the oldest first."""
    owner: str
    files: list[marks.File] = dataclasses.field(default_factory=list)
    shared: bool = False


class Ledger:
    def __init__(self, clients, rng):
        self.clients, self.rng = clients, rng
        self.machines = {}  # by owner and name
        self.deleted = []  # machines that have left named snapshots
        self.stored = {}  # by full name
        self.named = {}  # the disks of named snapshots, by the URL of their artifact
        self.downloaded = set()

    def add_version(self, owner, full_name, file, warning):
        files = self.stored.setdefault(full_name, Versions(owner)).files
        files.append(file)
        if "max_versions" in warning:
            del files[0]

    def remove(self, machine, can_return=True):
        del self.machines[machine.owner, machine.name]
        if machine.snapshots and can_return:
            self.deleted.append(machine)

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
