# SPDX-License-Identifier: Apache-2.0
"""The disks of deleted and replaced instances are kept, and return with their marks. test_endings.py has full nodes."""

import contextlib
import http.client
import signal
import time

from instances import test_restore
from model import marks
from support.cluster import core, gate, slow, wait_for
from support.held import libvirt_held


class KeptCase(test_restore.MarkedBox):
    def kept(self, **query: object) -> list[dict]:
        return self.client.call("GET", "/kept-disks", query)

    def uuids(self, **query: object) -> list[str]:
        return [one["uuid"] for one in self.kept(**query)]

    def create(self, **fields: object) -> dict:
        return self.client.call("POST", "/instances?wait=100", {**self.request, **fields})

    def delete(self, ref: str = "box", **body: object) -> dict:
        return self.client.wait(self.client.call("DELETE", f"/instances/{ref}", body)["uuid"], "deleted")

    def post(self, path: str, **body: object) -> dict:
        return self.client.wait(self.client.call("POST", path, body)["uuid"], "created")

    def marks_of(self, instance: dict) -> list[bytes | None]:
        return [marks.mark_on_disk(self.node_named(instance["node"]), instance["uuid"], disk) for disk in (0, 1)]


class KeptDisks(KeptCase):
    prefix, port = "keeps", 23610

    @core
    def test_a_deletion_is_undone_with_its_addresses_and_ports_and_copies_nothing(self) -> None:
        self.delete(purge=True)
        self.client.call("POST", "/networks", {"name": "front", "netblock": "10.61.0.0/24"})
        self.addCleanup(self.client.request, "DELETE", "/networks/front")
        old = self.create(network=[{"network_uuid": "front", "address": "10.61.0.77"}], cpus=2,
                          ports=[{"port": 80}, {"port": 81}], metadata={"long": "x" * 20_000})
        self.client.call("DELETE", "/instances/box/ports/81")
        written, inode = self.write(), (self.node.folder(old["uuid"]) / "disk0.qcow2").stat().st_ino
        self.assertAlmostEqual(time.time() + 86400, self.delete()["undo_until"], delta=600)
        self.assertEqual([], self.node.leftovers(old["uuid"]))
        self.assertEqual(0, self.client.call("GET", "/auth/namespaces/team")["used"]["disk"])
        listed, = self.kept(instance="box")
        self.assertRegex(listed["name"], r"^deleted-\d{8}-\d{6}$")
        self.assertEqual((old["uuid"], None, old["disk_total"]),
                         (listed["uuid"], listed["current_instance_uuid"], listed["disk_total"]))

        self.assertEqual("create", self.client.call("POST", "/instances/box/undo", {"dry_run": True})["verdict"])
        box = self.post("/instances/box/undo")
        self.assertEqual((written, inode), (self.read(), (self.node.folder(box["uuid"]) / "disk0.qcow2").stat().st_ino))
        for field in ("cpus", "metadata", "created_at", "requested_placement"):
            self.assertEqual(old[field], box[field])
        for field in ("ipv4", "macaddr"):
            self.assertEqual(old["interfaces"][0][field], box["interfaces"][0][field])
        self.assertEqual([80], [one["port"] for one in self.client.call("GET", "/instances/box/ports")])
        self.client.refused(409, "POST", f"/instances/{old['uuid']}/undo")
        self.assertEqual([], self.kept())

        # They hold no network either.
        self.delete()
        self.client.call("DELETE", "/networks/front?wait=100")
        self.assertIn("is missing an interface", self.client.request("POST", "/instances/box/undo").warning)
        self.assertEqual(written, self.read())

    @core
    def test_each_replacement_keeps_its_disks_and_an_older_one_is_restored_or_cloned(self) -> None:
        self.snapshot()
        written = {}
        for replace in (lambda: self.post("/instances/box/rebuild"), lambda: self.change(cpus=2),
                        lambda: self.post("/instances/box/restore", snapshot="before")):
            uuid = self.place()[1]
            written[uuid] = self.write()
            replace()
        self.place()
        present = self.write()
        self.assertEqual(list(written), self.uuids(instance="box"))
        self.assertEqual(3, len({one["name"] for one in self.kept()}))
        first, second, _ = written

        copy = self.post(f"/kept-disks/{second}/clone", name="copy", memory=128)
        self.assertEqual((written[second], 128, []), (self.marks_of(copy), copy["memory"], self.kept(instance="copy")))
        self.client.refused(400, "POST", f"/kept-disks/{second}/clone", {"name": "far", "placed_on": self.other.name})

        self.assertEqual("must_replace", self.client.request("POST", f"/kept-disks/{first}/restore").json["reason"])
        box = self.post(f"/kept-disks/{first}/restore", replace=True, stopped=True)
        self.assertEqual((written[first], "off"), (self.read(), box["power_state"]))
        self.post("/instances/box/rebuild")  # These disks are used, although they have not run since.
        self.post("/instances/box/undo")
        self.assertEqual(written[first], self.read())
        for uuid, expected in ((box["replaces"], present), (second, written[second])):
            self.post(f"/kept-disks/{uuid}/restore", replace=True)
            self.assertEqual(expected, self.read())

    def test_a_new_instance_of_the_same_name_does_not_hide_them(self) -> None:
        first = self.write()
        self.delete()
        newer = self.create()
        second = self.write()
        self.assertEqual([None], [one["current_instance_uuid"] for one in self.kept(instance="box")])
        self.client.refused(409, "POST", f"/instances/{self.first['uuid']}/undo")
        # In the place of the new one, the old guest would get its ports and its deadline.
        restore = f"/kept-disks/{self.first['uuid']}/restore"
        for path, body in (("/instances/box/undo", {}), (restore, {"replace": True})):
            self.assertIn("belong to an earlier instance named box", self.client.refused(409, "POST", path, body))
        self.delete()
        self.post(restore)
        self.assertEqual((first, [newer["uuid"]]), (self.read(), self.uuids()))

        self.delete(purge=True)
        self.create()
        self.assertEqual(second, self.marks_of(self.post(f"/kept-disks/{newer['uuid']}/restore", name="beside")))
        self.assertEqual(None, self.read()[1])

    def test_purge_erases_only_the_present_disks(self) -> None:
        self.post("/instances/box/rebuild")
        self.snapshot()
        self.post("/instances/box/rebuild", purge=True)
        self.post("/instances/box/restore", snapshot="before", purge=True)
        self.place()
        self.assertEqual((False, None), tuple(map(self.change(cpus=2, purge=True).get,
                                                  ("keeps_old_disks", "undo_seconds"))))
        self.place()
        self.assertNotIn("undo_until", self.delete(purge=True))
        self.wait_kept({self.first["uuid"]: True})
        self.assertEqual([self.first["uuid"]], self.uuids())
        wait_for(lambda: not self.node.leftovers(), 30, "the other disks are erased", self.node.leftovers)

        self.client.call("DELETE", f"/kept-disks/{self.first['uuid']}")
        wait_for(lambda: not self.node.kept(), 30, "these are erased, too")
        self.assertIn("their owner has erased them", self.client.history(self.first["uuid"]))
        self.client.refused(404, "POST", "/instances/box/undo")

    def test_jobs_and_members_keep_none_and_a_namespace_takes_its_own_along(self) -> None:
        self.delete(self.create(name="job", lease=True)["uuid"])
        self.client.call("POST", "/groups?wait=100", {"name": "pool", "keep": 1, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}]}})
        for member in self.client.call("DELETE", "/groups/pool"):
            self.client.wait(member, "deleted")
        self.assertEqual([], self.kept())
        self.client.wait(self.client.call("DELETE", "/instances", {"confirm": True})[0], "deleted")
        self.assertEqual([self.first["uuid"]], self.uuids())

        self.admin.call("POST", "/auth/namespaces", {"namespace": "brief"})
        brief = self.admin.call("POST", "/instances?wait=100", {
            "name": "box", "namespace": "brief", "cpus": 1, "memory": 64, "disk": [{"size": 1}]})
        self.admin.call("DELETE", f"/instances/{brief['uuid']}?wait=100")
        self.assertEqual([self.first["uuid"]], self.uuids(instance="box"))
        self.client.refused(404, "POST", "/instances/brief%2Fbox/undo")
        self.admin.refused(404, "POST", "/instances/box/undo")
        self.admin.call("POST", "/instances/brief%2Fbox/undo", {"dry_run": True})
        self.admin.call("DELETE", "/auth/namespaces/brief")

        self.create()
        for uuid in self.client.call("DELETE", "/objects", {"confirm": True})["instances"]:
            self.client.wait(uuid, "deleted")
        self.assertEqual([], self.admin.call("GET", "/kept-disks"))
        self.wait_kept({})

    def test_a_restore_that_is_deleted_before_it_starts_leaves_the_disks_kept(self) -> None:
        written = self.write()
        self.delete()
        with libvirt_held(self.node):
            heir = self.client.call("POST", "/instances/box/undo")["uuid"]
            self.assertEqual([], self.kept())
            self.client.call("DELETE", f"/instances/{heir}")
        self.client.wait(heir, "deleted")
        self.post("/instances/box/undo")
        self.assertEqual(written, self.read())

    def test_a_drained_node_gives_them_back(self) -> None:
        written = self.write()
        self.delete()
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        self.post("/instances/box/undo")
        self.assertEqual(written, self.read())

    @gate
    def test_the_shortest_lived_disks_go_beyond_twenty_and_a_restore_makes_none_young(self) -> None:
        self.bed.sql(self.database, "UPDATE instances SET first_created_at = first_created_at - 86400,"
                                    f" version = version + 1 WHERE uuid = '{self.first['uuid']}'")
        self.snapshot()
        old = self.post("/instances/box/restore", snapshot="before", purge=True)["uuid"]
        written = self.write()
        self.delete()
        for _ in range(20):
            self.delete(self.create(name="brief")["uuid"])
        self.assertGreater(float(self.bed.sql(self.database, "SELECT MAX(lived) FROM kept_disks")[0][0]), 43200)
        self.bed.sql(self.database, "UPDATE kept_disks SET lived = lived + 3600")
        last = self.create(name="brief")["uuid"]
        self.assertIn("are not kept", self.client.request("DELETE", f"/instances/{last}?wait=100").warning)
        self.assertEqual(20, len(self.kept()))
        self.wait_kept({old: True})
        self.assertEqual(2, sum("at most 20 sets" in one["message"]
                                for one in self.client.call("GET", "/events", {"limit": 1000})))
        self.post("/instances/box/undo")
        self.assertEqual(written, self.read())


@slow
class Interruptions(KeptCase):
    prefix, port, hosts, options = "keptback", 23620, ("h1",), {}

    def test_a_killed_daemon_loses_no_mark_of_a_deleted_instance(self) -> None:
        for step, verb in (("remove:libvirt", "DELETE"), ("kept:move_in", "DELETE"), ("remove:record", "DELETE"),
                           ("kept:move_out", "undo"), ("build:record", "undo"), ("build:disks", "clone")):
            written, old = self.write(), self.place()[1]
            if verb != "DELETE":
                self.delete()
            self.node.kill()
            self.node.start(SF_CRASH_AT=step)
            with contextlib.suppress(OSError, http.client.HTTPException):
                self.client.call(*{"DELETE": ("DELETE", "/instances/box"), "undo": ("POST", "/instances/box/undo"),
                                   "clone": ("POST", f"/kept-disks/{old}/clone", {"name": "box"})}[verb])
            self.assertEqual(-signal.SIGKILL, self.node.ended(), step)
            self.node.start()
            if verb == "DELETE":
                self.client.wait(old, "deleted")
                self.client.call("POST", "/instances/box/undo")
            self.assertEqual(written, self.read(), step)
        self.node.tool("lost-found", "delete", "--all").check_returncode()  # It has the interrupted copy.

    def test_a_backup_returns_a_deleted_instance_with_its_disks_and_then_its_kept_disks(self) -> None:
        written = self.write()
        living = self.back_up("living")
        self.delete()
        deleted = self.back_up("deleted")
        self.restore_backup(living)
        wait_for(self.node.folder(self.first["uuid"]).exists, 30, "its disks are back", self.node.tail)
        self.assertEqual((written, []), (self.read(), self.kept()))
        self.restore_backup(deleted)
        self.wait_kept({self.first["uuid"]: True})
        self.post("/instances/box/undo")
        self.assertEqual(written, self.read())
