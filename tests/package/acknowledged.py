# SPDX-License-Identifier: Apache-2.0
"""All kinds of work that a cluster acknowledges, each with what must be true after a power cut.

A kind is a generator in WORKS. It prepares, yields the command that does the work, and then checks the result.
"""

import hashlib
import json
import random
import uuid
from collections.abc import Callable, Iterator

from disks import MachineWithDisk
from machines import SQL, storing, wait_for
from support import disk_images

Work = Callable[["User", str], Iterator[str]]
WORKS: dict[str, Work] = {}
INSTANCES = "/srv/shakenfist/instances"
BACKUPS = "/var/backups"


def work(function: Work) -> Work:
    WORKS[function.__name__] = function
    return function


def content_of(name: str) -> bytes:
    """Each upload follows from its name, so it can be checked again after each later cut."""
    draw = random.Random(name)
    return draw.randbytes(draw.randrange(4096, 20 << 20))


class User:
    """Types commands on one node, with the key that `setup` or `join` has saved there."""

    def __init__(self, node: MachineWithDisk) -> None:
        self.node = node

    def run(self, command: str) -> str:
        done = self.node.run(f"set -eo pipefail; {command}", seconds=900)
        assert done.returncode == 0, f"{self.node.name}: {command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def sf(self, arguments: str):
        return json.loads(self.run(f"sf --json {arguments}"))

    def offer(self, name: str, content: bytes) -> str:
        """Returns the path of a new file, which survives a power cut."""
        (self.node.disk / name).write_bytes(content)
        self.run(f"sync --data /srv/{name} /srv")
        return f"/srv/{name}"

    def creation(self, name: str, image: str = "halts", second_disk: str = "1") -> str:
        return f"sf --json instance create {name} {image} --memory 128M -d {second_disk} -p {self.node.name}"

    def create_marked(self, name: str) -> str:
        """Returns an instance that is off, and has its name on its second disk."""
        instance = json.loads(self.run(self.creation(name)))["uuid"]
        self.run(f"""sf instance poweroff {name}; echo {name} >/tmp/{name}; truncate -s 512 /tmp/{name}
                     qemu-io -c 'write -s /tmp/{name} 0 512' -c flush {INSTANCES}/{instance}/disk1.qcow2""")
        return instance

    def mark_on(self, disk: str) -> str:
        return self.run(f"""head=$(mktemp); qemu-img dd --force-share if={disk} of=$head bs=512 count=1
                            tr -d '\\0' <$head""").strip()

    def check_instance(self, name: str, power: str = "on", *, mark: str) -> None:
        def settled() -> dict | None:
            found = self.sf(f"instance show {name}")
            runs = self.node.run(f"pgrep -f 'qemu-system.*{found['uuid'][:-1]}[{found['uuid'][-1]}]'").returncode == 0
            return found if (found["state"], found["power_state"], runs) == ("created", power, power == "on") else None

        found = wait_for(settled, 180, f"{name} is {power}", lambda: self.run(f"sf instance events {name}"))
        folder = f"{INSTANCES}/{found['uuid']}"
        # Status 3 means leaked clusters, which only waste space.
        self.run(f"for disk in {folder}/disk[01].qcow2; do qemu-img check --force-share $disk || [ $? = 3 ]; done")
        self.run(f"grep -qa {name} {folder}/config.iso")
        assert self.mark_on(f"{folder}/disk1.qcow2") == mark

    def check_upload(self, name: str) -> None:
        found = self.run(f"sf image download {name} /tmp/got-{name} >&2; sha256sum </tmp/got-{name}; rm /tmp/got-*")
        assert found.split()[0] == hashlib.sha256(content_of(name)).hexdigest(), name

    def add_images(self, tiny: bytes) -> None:
        for name, content in (("halts", disk_images.qcow2()), ("tiny", tiny)):
            self.run(f"sf image add {name} {self.offer(name, content)}")


@work
def row(user: User, name: str) -> Iterator[str]:
    yield f"sf namespace set-metadata system {name} kept"
    assert user.sf("namespace get-metadata system")[name] == "kept"


@work
def upload(user: User, name: str) -> Iterator[str]:
    yield f"sf {storing(user.offer(name, content_of(name)), name)}"
    user.check_upload(name)


@work
def label(user: User, name: str) -> Iterator[str]:
    user.create_marked(name)
    yield f"sf image save {name} {name} --device vdc"
    user.run(f"sf instance delete {name}; {user.creation(name, second_disk=name)}")
    user.check_instance(name, mark=name)


@work
def snapshot(user: User, name: str) -> Iterator[str]:
    user.create_marked(name)
    yield f"sf instance snapshot {name} before"
    user.run(f"sf instance delete {name}; sf instance restore {name} before --yes -p {user.node.name}")
    user.check_instance(name, mark=name)


@work
def create(user: User, name: str) -> Iterator[str]:
    yield user.creation(name)
    user.run("ssh-keygen -y -f ~/.ssh/id_ed25519 | cmp - ~/.ssh/id_ed25519.pub")
    user.check_instance(name, mark="")


def marking_by_guest(name: str) -> str:
    return f"sf instance execute {name} 'echo {name} | dd of=/dev/vdc conv=sync,fsync'"


@work
def guest_write(user: User, name: str) -> Iterator[str]:
    user.run(user.creation(name, "tiny"))
    yield marking_by_guest(name)
    user.check_instance(name, mark=name)


@work
def stop(user: User, name: str) -> Iterator[str]:
    user.run(user.creation(name, "tiny"))
    user.run(marking_by_guest(name))
    yield f"sf instance poweroff {name}"
    user.check_instance(name, "off", mark=name)


@work
def undo(user: User, name: str) -> Iterator[str]:
    yield f"sf instance rebuild {user.create_marked(name)} --yes"  # By its UUID, so that it is not rebuilt twice.
    user.check_instance(name, mark="")
    user.run(f"sf instance rebuild {name} --undo --yes; sf instance poweroff {name}")
    user.check_instance(name, "off", mark=name)


@work
def lost_found(user: User, name: str) -> Iterator[str]:
    """A directory without a row is set aside, as after the restore of an old backup."""
    stray, exported = uuid.uuid4(), f"{BACKUPS}/{name}.qcow2"
    user.run(f"""cp -a {INSTANCES}/{user.create_marked(name)} /srv/{stray}; sync --data /srv/{stray}/* /srv/{stray}
                 mv /srv/{stray} {INSTANCES}""")
    wait_for(lambda: str(stray) in user.run("sf-node lost-found"), 120, "the directory is set aside")
    yield f"sf-node lost-found export {stray} {exported} --disk 1"
    assert user.mark_on(exported) == name
    user.run(f"rm {exported}; sf-node lost-found export {stray} {exported} --disk 1")
    assert user.mark_on(exported) == name


@work
def backup(user: User, name: str) -> Iterator[str]:
    user.run(f"sf {storing(user.offer(name, content_of(name)), name)}")
    yield f"sf-node backup --to {BACKUPS}/shakenfist && sf-node backup {BACKUPS}/{name}.backup"
    digest = hashlib.sha256(content_of(name)).hexdigest()
    assert user.run(f"sha256sum <{BACKUPS}/shakenfist/blobs/{digest}").split()[0] == digest
    assert name in user.run(f"sf-node backup --list {BACKUPS}/shakenfist")
    user.run(f"grep -q {name} {BACKUPS}/{name}.backup")
    assert "(0 damaged)" in user.run(f"sf-node backup --to {BACKUPS}/shakenfist --verify")


@work
def notify(user: User, _name: str) -> Iterator[str]:
    yield "sf-node notify --heartbeat http://127.0.0.1:8000/"
    assert "127.0.0.1" in user.run("sf-node notify")


@work
def rotate_secrets(user: User, _name: str) -> Iterator[str]:
    def secrets() -> set[str]:
        names = "'token_secret', 'database_identity'"
        return {*user.run(f'''{SQL} -Ne "SELECT SHA1(value) FROM cluster WHERE name IN ({names})"
                              sha1sum </etc/shakenfist/database.pem''').splitlines()}

    before = secrets()
    yield "sf-node rotate-secrets --yes"
    assert len(before) == 3 and not before & secrets()
