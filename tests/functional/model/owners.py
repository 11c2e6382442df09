# SPDX-License-Identifier: Apache-2.0
"""Plays seeded work of a tenant and of system, whose bytes, names, metadata and user data have marks. It records which
marks are still secret, and what a stranger may know: see stranger.py.

A new verb is a method with @step. It returns False if the history has no object for it.
"""

import collections
import contextlib
import dataclasses
import hashlib
import itertools
import random
import re

from model import marks
from support.case import user_data
from support.cluster import cluster, wait_for

GUESSABLE_NAMES = ("img", "data")
MAX_MACHINES = 4
CLUSTER_BYTES = 64 << 10
MARK = re.compile(rb"m[0-9a-f]{31}")
WEIGHTS = {}


def step(weight):
    def register(method):
        WEIGHTS[method] = weight
        return method
    return register


@dataclasses.dataclass(eq=False)
class File:
    blob: str
    data: bytes
    disk: dict  # the marks that a guest would read, by their place
    is_thin: bool = False

    def digest(self, algorithm):
        return hashlib.new(algorithm, self.data).hexdigest()


@dataclasses.dataclass(eq=False)
class Image:
    owner: str
    name: str
    uuid: str
    file: File  # the newest version
    is_shared: bool = False


@dataclasses.dataclass(eq=False)
class Machine:
    owner: str
    uuid: str
    node: object
    disk: dict


class Owners(contextlib.AbstractContextManager):
    def __init__(self, nodes, seed, counts):
        self.nodes, self.counts, self.seed = nodes, counts, seed
        self.rng = random.Random(seed)
        self.story = [f"SF_SEED={seed}"]
        self.admin = nodes[0].client()
        self.tenant = self.new_namespace("ann")
        self.clients = {"system": self.admin, self.tenant: nodes[0].client(self.tenant, "secret")}
        self.secrets = {}  # what each mark is
        self.disclosed = set()  # the marks of disks that system has shared
        self.notes = collections.defaultdict(list)  # system's marks in the metadata of each blob
        self.shared_blobs = set()
        self.images, self.machines, self.snapshots = {}, [], {}
        # These also have what was deleted.
        self.files, self.public_files = [], []
        self.uuids = collections.defaultdict(list)  # by the first part of their path

    def __exit__(self, *_):
        for owner in self.clients:
            self.empty(owner)
        self.admin.call("DELETE", "/networks", {"confirm": True, "namespace": self.tenant})

    def new_namespace(self, name):
        namespace = f"{name}{self.seed}"
        self.admin.call("POST", "/auth/namespaces", {"namespace": namespace, "key_name": "k", "key": "secret"})
        self.admin.call("PUT", f"/auth/namespaces/{namespace}/limits", {"disk": None})
        return namespace

    def empty(self, namespace):
        everything = {"confirm": True, "namespace": namespace}
        for instance in self.admin.call("DELETE", "/instances", everything):
            self.admin.wait(instance, "deleted")
        self.admin.call("DELETE", "/artifacts", everything)
        for kept in self.admin.call("GET", f"/kept-disks?namespace={namespace}"):
            self.admin.call("DELETE", f"/kept-disks/{kept['uuid']}")

    def play(self, steps):
        chosen = (self.rng.choices(list(WEIGHTS), WEIGHTS.values())[0] for _ in range(100 * steps))
        played = (method for method in chosen if method(self, self.rng.choice(list(self.clients))) is not False)
        for method in itertools.islice(played, steps):
            self.counts[method.__name__] += 1
        self.share_whole_image()

    def make_one_of_everything(self):
        """So that each route has an object with marks, and each attempt a file."""
        owner = self.tenant
        network = self.make("networks", owner, "POST", "/networks", {
            "name": self.mark("name"), "netblock": "10.0.0.0/24", "provide_dns": True, "metadata": self.metadata()})
        self.call(owner, "POST", f"/networks/{network}/dns", {"name": self.mark("name"), "value": "10.0.0.9"})
        self.call(owner, "POST", f"/auth/namespaces/{owner}/metadata", {"key": "owner", "value": self.mark("metadata")})
        self.call(owner, "POST", f"/auth/namespaces/{owner}/keys", {"key_name": self.mark("name"), "key": "another"})
        self.make("groups", owner, "POST", "/groups", {
            "name": self.mark("name"), "keep": 0, "metadata": self.metadata(),
            "instance": {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "user_data": self.user_data()}})
        self.uuids["upload"].append(self.clients[owner].begin_upload(self.mark("disk").encode()))
        self.share_without_secret()
        self.start(owner, self.store(owner, *self.new_disk()), user_data=self.user_data())
        self.rebuild(owner)
        self.delete_machine(owner)
        self.start(owner, self.store(owner, *self.new_disk()), network=[{"network_uuid": network}],
                   user_data=self.user_data())
        self.save(owner, thin=True)
        self.take_snapshot(owner)
        self.call(owner, "POST", f"/instances/{self.machines[-1].uuid}/poweron")
        command = self.mark("command")
        operation = wait_for(lambda: self.ask_agent(self.machines[-1], command), 10, "the command is accepted")
        self.uuids["agentoperations"].append(operation)

    def ask_agent(self, machine, command):
        """No guest runs, so the test writes that its agent is ready. Returns None if the node has corrected that."""
        node, uuid = machine.node, machine.uuid
        node.bed.sql(node.database, f"UPDATE instances SET agent_state = 'ready' WHERE uuid = '{uuid}'")
        return self.call(machine.owner, "POST", f"/instances/{uuid}/agent/execute", {"command_line": command},
                         or_status=400).json.get("uuid")

    def share_whole_image(self):
        """The stranger must find this one, whatever the steps have unshared or deleted."""
        name = self.mark("name")
        self.name("system", self.store("system", *self.new_disk()), name)
        image = self.images["system", name]
        self.call("system", "POST", f"/artifacts/{image.uuid}/share")
        image.is_shared = True
        self.follow_shares()

    def share_without_secret(self):
        """system overwrites the mark of a private image, and shares the thin result under one of two names."""
        self.start("system", self.store("system", *self.new_disk()))
        self.write(self.machines[-1], overwrites=True)
        file = self.copy(self.machines[-1], thin=True)
        self.name("system", file)
        self.share_or_unshare("system")
        self.name("system", file, self.mark("name"))

    # ---- marks

    def mark(self, kind):
        mark = "m" + marks.new_mark(self.rng).decode()[1:]
        self.secrets[mark] = kind
        return mark

    def metadata(self):
        return {"origin": self.mark("metadata")}

    def user_data(self):
        """The API shows it in base64."""
        return user_data(self.mark("user data"))

    def disclose(self, *texts):
        for text in texts:
            self.secrets.pop(text, None)

    def follow_shares(self):
        """A share discloses the name, the newest version, and what system has noted about that file."""
        for image in self.images.values():
            if image.is_shared:
                self.shared_blobs.add(image.file.blob)
                self.disclosed.update(image.file.disk.values())
                self.disclose(image.name, *image.file.disk.values())
        for blob in self.shared_blobs:
            self.disclose(*self.notes[blob])

    # ---- calls

    def call(self, owner, method, path, body=None, or_status=200):
        answer = self.clients[owner].insist(method, path, body)
        self.story.append(f"{owner}: {method} {path} {body}: {answer.status}")
        if answer.status not in (200, or_status):
            raise self.clients[owner].wrong(method, path, answer, 200)
        return answer

    def make(self, kind, *call):
        self.uuids[kind].append(self.call(*call).json["uuid"])
        return self.uuids[kind][-1]

    def any_of(self, owner, objects):
        return self.rng.choice([one for one in objects if one.owner == owner] or [None])

    def new_disk(self):
        """Returns the bytes of an image, and its marks."""
        mark = self.mark("disk")
        return marks.make_image(self.rng.choice(marks.GOOD_KINDS), mark.encode()), {marks.PLACE: mark}

    def store(self, owner, data, disk):
        """Uploads a file under a name that is never shared."""
        artifact = self.clients[owner].upload(self.mark("name"), data)
        self.uuids["artifacts"].append(artifact["uuid"])
        return self.enter_file(File(artifact["blob_uuid"], data, disk))

    def enter_file(self, file):
        self.story.append(f"blob {file.blob}: {file.disk}")
        self.files.append(file)
        return file

    def download(self, machine, blob):
        client = self.clients[machine.owner]
        is_thin = client.call("GET", f"/blobs/{blob}")["depends_on"] is not None
        data = client.request("GET", f"/blobs/{blob}/data").data
        file = self.enter_file(File(blob, data, dict(machine.disk), is_thin))
        if is_thin:  # The stranger has every thin file.
            self.public_files.append(file)
            self.disclose(*(mark.decode() for mark in MARK.findall(file.data)))
        return file

    def name(self, owner, file, name=None):
        name = name or (self.rng.choice(GUESSABLE_NAMES) if self.rng.random() < 0.3 else self.mark("name"))
        former, metadata = self.images.get((owner, name)), self.metadata()
        is_shared = bool(former and former.is_shared)
        # A shared name refuses a version that user data may have written to.
        answer = self.call(owner, "PUT", f"/images/{name}", {"blob_uuid": file.blob, "metadata": metadata},
                           or_status=409 if is_shared else 200)
        if answer.status != 200:
            return
        if owner == "system":
            self.notes[file.blob].append(metadata["origin"])
        self.images[owner, name] = Image(owner, name, answer.json["artifact_uuid"], file, is_shared)
        self.uuids["artifacts"].append(answer.json["artifact_uuid"])
        self.follow_shares()

    def welcome(self, owner, instance, disk):
        view = self.clients[owner].wait(instance, "created")
        self.uuids["interfaces"] += [one["uuid"] for one in view["interfaces"]]
        self.machines.append(Machine(owner, instance, next(one for one in self.nodes if one.name == view["node"]),
                                     dict(disk)))
        # libvirt's test driver cannot copy the disks of a running guest.
        self.call(owner, "POST", f"/instances/{instance}/poweroff")

    def start(self, owner, file, **fields):
        self.welcome(owner, self.make("instances", owner, "POST", "/instances", {
            "name": self.mark("name"), "cpus": 1, "memory": 64, "network": [], "metadata": self.metadata(),
            "disk": [{"base": f"sf://blob/{file.blob}", "size": 1}], "placed_on": self.rng.choice(self.nodes).name,
            **fields}), file.disk)

    def write(self, machine, overwrites):
        """Overwrites the mark of the image, or leaves it to show through."""
        place = marks.PLACE + (0 if overwrites else CLUSTER_BYTES * len(machine.disk))
        machine.disk[place] = self.mark("disk")
        marks.write_mark(machine.node, machine.uuid, machine.disk[place].encode(), place=place)

    def copy(self, machine, thin):
        taken = self.clients[machine.owner].take_unnamed_snapshot(machine.uuid, thin=thin)
        self.uuids["artifacts"].append(taken["uuid"])
        return self.download(machine, taken["blob_uuid"])

    def leave_disks(self, machine):
        """Its disks are about to be kept, with a mark that no other file has."""
        self.write(machine, overwrites=True)
        self.machines.remove(machine)
        self.uuids["kept-disks"].append(machine.uuid)

    def machine_to_copy(self, owner):
        if machine := self.any_of(owner, self.machines):
            self.call(owner, "POST", f"/instances/{machine.uuid}/poweroff")
            self.write(machine, overwrites=self.rng.random() < 0.4)
        return machine

    # ---- steps

    @step(3)
    def upload(self, owner):
        self.name(owner, self.store(owner, *self.new_disk()))

    @step(1)
    def upload_public_file(self, owner):
        data, disk = self.new_disk()
        self.disclose(*disk.values())
        self.public_files.append(self.store(owner, data, disk))
        self.name(owner, self.public_files[-1])

    @step(2)
    def fetch_signed_url(self, owner):
        data, disk = self.new_disk()
        url = cluster().images.offer(f"/owners/disk?signature={self.mark('URL')}", data)
        artifact = self.make("artifacts", owner, "POST", "/artifacts", {"url": url})
        blob = self.clients[owner].wait(artifact, "created", kind="artifacts")["blob_uuid"]
        self.name(owner, self.enter_file(File(blob, data, disk)))

    @step(3)
    def name_again(self, owner):
        if not (image := self.any_of(owner, self.images.values())):
            return False
        self.name(owner, image.file)

    @step(2)
    def upload_file_of_system(self, owner):
        image = self.any_of("system", self.images.values())
        if owner == "system" or not image or image.file.is_thin:
            return False
        self.name(owner, self.store(owner, image.file.data, image.file.disk))

    @step(3)
    def create(self, owner):
        image = self.any_of(owner, self.images.values())
        if not image or len(self.machines) >= MAX_MACHINES:
            return False
        self.start(owner, image.file, user_data=self.rng.choice((None, self.user_data())))

    @step(5)
    def save(self, owner, thin=False):
        if not (machine := self.machine_to_copy(owner)):
            return False
        self.name(owner, self.copy(machine, thin or self.rng.random() < 0.6))

    @step(2)
    def take_snapshot(self, owner):
        if not (machine := self.machine_to_copy(owner)):
            return False
        taken = self.clients[owner].take_named_snapshot(machine.uuid, self.mark("name"))
        uuid = taken["artifact_uuid"]
        self.snapshots[uuid] = Image(owner, taken["name"], uuid, self.download(machine, taken["disks"][0]["blob_uuid"]))
        self.uuids["named-snapshots"].append(uuid)
        self.uuids["artifacts"].append(uuid)

    @step(3)
    def clone(self, owner):
        snapshot = self.any_of(owner, self.snapshots.values())
        if not snapshot or len(self.machines) >= MAX_MACHINES:
            return False
        self.welcome(owner, self.make("instances", owner, "POST", f"/named-snapshots/{snapshot.uuid}/clone", {
            "name": self.mark("name"), "network": [], "placed_on": self.rng.choice(self.nodes).name}),
            snapshot.file.disk)

    @step(8)
    def share_or_unshare(self, owner):
        if owner != "system" or not (image := self.any_of(owner, self.images.values())):
            return False
        verb = "unshare" if image.is_shared else "share"
        if self.call(owner, "POST", f"/artifacts/{image.uuid}/{verb}", or_status=409).status != 200:
            return False  # User data may have written to it.
        image.is_shared = not image.is_shared
        self.follow_shares()

    @step(2)
    def delete_image(self, owner):
        if not (image := self.any_of(owner, self.images.values())):
            return False
        self.call(owner, "DELETE", f"/artifacts/{self.images.pop((owner, image.name)).uuid}")

    @step(1)
    def delete_snapshot(self, owner):
        if not (snapshot := self.any_of(owner, self.snapshots.values())):
            return False
        self.call(owner, "DELETE", f"/named-snapshots/{self.snapshots.pop(snapshot.uuid).uuid}")

    @step(2)
    def delete_machine(self, owner):
        if not (machine := self.any_of(owner, self.machines)):
            return False
        self.leave_disks(machine)
        self.story.append(f"{owner}: deletes {machine.uuid}")
        self.clients[owner].delete(machine.uuid)

    @step(2)
    def rebuild(self, owner):
        if not (machine := self.any_of(owner, self.machines)):
            return False
        self.leave_disks(machine)
        file = self.store(owner, *self.new_disk())
        self.welcome(owner, self.make("instances", owner, "POST", f"/instances/{machine.uuid}/rebuild",
                                      {"image": f"sf://blob/{file.blob}"}), file.disk)
