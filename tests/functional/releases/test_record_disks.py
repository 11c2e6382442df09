# SPDX-License-Identifier: Apache-2.0
"""Records the archive of a release for test_stored_disks.py: the STORAGE_PATH of two nodes, and a backup directory.

    SF_RECORD=COMMIT SF_BUILD=ITS_BUILD pytest tests/functional/releases/test_record_disks.py
"""

import json
import tarfile
import unittest

from releases.test_released import RECORD, RELEASED, apply
from support import disk_images
from support.cluster import cluster, gate, wait_for
from support.held import libvirt_held
from support.live_disks import CLUSTER, run_io
from support.sso_case import SsoTest

PREFIX, PORT, HOSTS = "stored", 17350, ("h3", "h2")
SAVED = "/srv/stored-saved"
DATA_BYTES = 64 * CLUSTER
# The byte with which the data of each disk begins.
MARKS = {"full": 1, "first": 2, "second": 3, "unsaved": 4, "replaced": 5, "expired": 6, "deleted": 7, "resized": 8,
         "left": 9, "moved": 10, "committed": 11, "pending": 12}
PERSON = "ann@example.edu"
OFFICE = "203.0.113.0/24"
YEARS = 9 * 365 * 86400  # Nothing may expire while releases still open the archive.
LAB = {"name": "course", "delete_after": f"{YEARS}s",
       "instances": [{"name": "desk", "cpus": 1, "memory": 64, "disk": [{"size": 1}],
                      "snapshots": {"every": "7d", "keep": 2}}]}
VIEWS = ("/lab-deadlines", "/auth/sso", "/auth/namespaces/ann/key-history", "/instances/db/named-snapshots",
         "/instances/renamed/ports", "/instances/renamed/interfaces")


@gate
@unittest.skipUnless(RECORD, "SF_RECORD names the release to record")
class Recording(SsoTest):
    prefix, port, hosts = PREFIX, PORT, HOSTS

    def write(self, name: str, mark: str, size: int = CLUSTER) -> None:
        instance = self.admin.show(name)
        node = self.node_named(instance["node"])
        run_io(node, node.domain(instance["uuid"]), "vda", f"write -q -P {MARKS[mark]} {CLUSTER} {size}")

    def create(self, name: str, mark: str, **fields: object) -> str:
        image = cluster().images.offer("/stored/image", disk_images.raw())
        request = {"disk": [{"base": image, "size": 1}], "placed_on": self.nodes[0].name, **fields}
        uuid = self.admin.wait(self.admin.create(name, **request)["uuid"], "created")["uuid"]
        self.write(name, mark, DATA_BYTES)
        return uuid

    def power_off(self, *names: str) -> None:
        for name in names:
            self.admin.call("POST", f"/instances/{name}/poweroff")

    def change(self, ref: str, **fields: object) -> str:
        self.admin.call("POST", f"/instances/{ref}/set", fields)
        return self.admin.call("GET", f"/instances/{ref}?wait=100")["uuid"]

    def take_series(self) -> None:
        self.create("db", "full")
        for name in ("full", "first", "second"):
            self.write("db", name)
            taken = self.admin.take_named_snapshot("db", name)
            self.assertEqual(name != "full", taken["base_size"] > 0, taken)
        self.write("db", "unsaved")

    def delete_with_closed_port(self) -> None:
        """Its snapshot has the port 80, and another schedule."""
        uuid = self.create("deleted", "deleted", network=[{"network_uuid": "front"}],
                           ports=[{"port": 80}, {"port": 22, "from": [OFFICE]}], snapshots={"every": "300d", "keep": 2})
        self.admin.take_named_snapshot("deleted", "open")
        self.admin.call("DELETE", "/instances/deleted/ports/80")
        self.admin.call("PUT", "/instances/deleted/snapshot-schedule", {"every": "300d", "keep": 5})
        self.admin.call("DELETE", "/instances/deleted")
        self.admin.wait(uuid, "deleted")

    def resize_twice_and_rename(self) -> list[str]:
        """Returns its UUIDs."""
        nic = {"network_uuid": "front", "macaddress": "02:11:22:33:44:55"}
        uuids = [self.create("resized", "resized", network=[nic], ports=[{"port": 8000, "last_port": 8009}])]
        self.power_off("resized")
        for fields in ({"cpus": 2}, {"memory": 128, "add_disks": [{"size": 1}]}, {"name": "renamed"}):
            uuids.append(self.change(uuids[-1], **fields))
        return uuids

    def move(self) -> None:
        self.create("moved", "left")
        self.power_off("moved")
        self.change("moved", placed_on=self.nodes[1].name)
        self.admin.call("POST", "/instances/moved/poweron")
        self.write("moved", "moved")
        self.power_off("moved")

    def interrupt_a_move_and_a_resize(self) -> None:
        """The second node dies between the commit of the move and its build, and the first one during the resize."""
        first, second = self.nodes
        self.create("committed", "committed")
        self.create("pending", "pending")
        self.power_off("committed", "pending")
        second.stop()
        second.start(SF_CRASH_AT="build:claim")
        self.wait_well()
        self.admin.call("POST", "/instances/committed/set", {"placed_on": second.name})
        second.ended()
        with libvirt_held(first):
            self.admin.call("POST", "/instances/pending/set", {"cpus": 2})
            first.kill()

    def test_record(self) -> None:
        first, second = self.nodes
        self.wait_well()
        self.admin.call("POST", "/networks", {"name": "front", "netblock": "10.38.0.0/24"})
        self.take_series()
        self.delete_with_closed_port()
        self.create("rebuilt", "replaced")
        self.admin.wait(self.admin.call("POST", "/instances/rebuilt/rebuild", {})["uuid"], "created")
        apply(first, {**LAB, "instances": [{**LAB["instances"][0], "placed_on": first.name}]}, "--async", "block")
        self.person(PERSON, self.invite(PERSON, "ann"))
        uuids = self.resize_twice_and_rename()
        self.move()
        self.power_off("db", "rebuilt", "desk")
        wait_for(lambda: len(first.kept()) == 3, 60, "the disks of a deletion, a rebuild and a move are kept")
        first.tool("backup", "--to", SAVED).check_returncode()
        wait_for(lambda: self.admin.call("GET", "/auth/namespaces/ann/key-history")[0]["last_used_at"], 30,
                 "her login is recorded")
        views = {path: self.admin.call("GET", path) for path in VIEWS}
        self.interrupt_a_move_and_a_resize()

        self.bed.sql(self.database, f"UPDATE instances SET undo_until = undo_until + {YEARS} WHERE undo_until > 0;"
                                    f" UPDATE kept_disks SET kept_until = kept_until + {YEARS}")
        first.tool("backup", f"{first.options['STORAGE_PATH']}/backup").check_returncode()
        (first.storage / "views.json").write_text(json.dumps(views))
        (first.storage / "uuids.json").write_text(json.dumps(uuids))
        with tarfile.open(RELEASED / f"{RECORD}.tar.xz", "w:xz") as archive:
            for directory in (first.storage, second.storage, first.storage.with_name("stored-saved")):
                archive.add(directory, directory.name)
