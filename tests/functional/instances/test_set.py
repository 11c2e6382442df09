# SPDX-License-Identifier: Apache-2.0
"""Resizes, moves, drains and recoveries keep the marks on the disks. test_set_guests.py has running guests."""

import json

from instances import test_kept_disks
from support.cluster import ci, core, gate, wait_for
from support.held import libvirt_held
from support.sf_program import REFUSED, USAGE

pytestmark = gate


class SetCase(test_kept_disks.KeptCase):
    def set(self, *flags: str, name: str = "box") -> dict:
        return json.loads(self.sf("--json", "instance", "set", name, *flags))

    def ask(self, **body: object) -> dict:
        return self.client.call("POST", "/instances/box/set", body)

    def move_until_other_node_crashes(self, step: str, target: str) -> None:
        self.other.kill()
        self.other.start(SF_CRASH_AT=step)
        self.wait_well()
        self.ask(placed_on=target)
        self.other.ended()

    def settled(self) -> dict:
        def ended() -> dict | bool:
            box = self.client.show("box")
            return box["state"] == "created" and box.get("restart", {"state": "failed"})["state"] == "failed" and box
        return wait_for(ended, 60, "the restart has ended", lambda: self.client.history("box"))


@ci
class Sets(SetCase):
    prefix, port = "sets", 23710

    @core
    def test_a_resize_keeps_the_files_and_the_old_uuid_finds_it(self) -> None:
        written, old = self.write(), self.first["uuid"]
        inode = (self.node.folder(old) / "disk0.qcow2").stat().st_ino
        box = self.set("--cpus", "2", "--memory", "128", "--disk-size", "3G", "--disk-size", "vdc=2G",
                       "--add-disk", "1G")
        self.assertEqual((2, 128, "off", [old]), (box["cpus"], box["memory"], box["power_state"], box["former_uuids"]))
        self.assertEqual((written, [3 << 30, 2 << 30]), (self.read(), self.sizes()))
        self.assertEqual(inode, (self.node.folder(box["uuid"]) / "disk0.qcow2").stat().st_ino)
        self.assertEqual(["vda", "vdc", "vdd"], [disk["device"] for disk in box["disks"]])
        self.assertEqual(6, self.client.call("GET", "/auth/namespaces/team")["used"]["disk"])
        self.assertEqual([], self.kept())

        self.assertEqual("crate", self.set("--name", "crate", name=old)["name"])
        self.assertEqual("crate", self.client.show(old)["name"])
        history = self.client.call("GET", "/instances/crate/events")
        self.assertEqual(3, sum(event["message"].startswith("instance created") for event in history), history)
        self.assertEqual(history[2:4], self.client.call("GET", "/instances/crate/events",
                                                        {"limit": 2, "before": history[1]["id"]}))
        stranger = self.node.client("strangers", "secret")
        stranger.refused(404, "GET", f"/instances/{old}")
        stranger.refused(404, "POST", f"/instances/{old}/set", {"cpus": 1})
        self.client.refused(409, "POST", "/instances/crate/undo")

    @gate
    def test_a_read_waits_for_the_end_of_a_move(self) -> None:
        self.write()
        self.ask(placed_on=self.other.name)
        box = self.client.call("GET", f"/instances/{self.first['uuid']}?wait=100")
        self.assertEqual(("created", self.other.name, None), (box["state"], box["node"], box.get("restart")))

    @gate
    def test_a_guest_without_a_system_need_not_shut_down(self) -> None:
        status, shown = self.typed("instance", "set", "box", "--cpus", "2", "--yes")
        self.assertEqual((0, False), (status, "Continue?" in shown), shown)
        self.assertEqual((2, "on"), tuple(map(self.client.show("box").get, ("cpus", "power_state"))))

    @core
    def test_a_move_takes_the_disks_and_their_image_along(self) -> None:
        written = self.write()
        box = self.set("-p", self.other.name, "--disk-size", "vdc=2G")
        self.assertEqual((self.other.name, written, 2 << 30), (box["node"], self.read(), self.sizes()[1]))
        left, = self.kept()
        self.assertRegex(left["name"], "^moved-")
        self.assertEqual(self.node.name, left["node"])
        self.client.refused(409, "POST", "/instances/box/undo")
        self.assertEqual((box["uuid"], None), tuple(map(self.set("-p", "any").get, ("uuid", "requested_placement"))))
        later = self.write()
        self.assertEqual((self.node.name, later), (self.set("-p", self.node.name)["node"], self.read()))

    @gate
    def test_the_disks_that_a_move_leaves_push_out_no_others(self) -> None:
        written = self.write()
        deleted = [self.delete(self.create(name="brief")["uuid"])["uuid"] for _ in range(20)]
        self.set("-p", self.other.name)
        self.assertEqual((deleted, written), (self.uuids(), self.read()))

    def test_a_deletion_in_the_last_step_of_a_move_can_be_undone(self) -> None:
        written = self.write()
        self.move_until_other_node_crashes("build:take_over", self.other.name)
        successor = self.client.call("DELETE", "/instances/box")["uuid"]
        self.assertNotEqual(self.first["uuid"], successor)
        self.other.start()
        self.client.wait(successor, "deleted")
        self.sf("instance", "restore", "box", "--undo")
        self.assertEqual(written, self.read())

    def test_refusals_and_dry_runs_change_nothing(self) -> None:
        self.limit(memory=100)
        for status, words, text in ((REFUSED, "--memory 128", "memory quota exceeded"),
                                    (REFUSED, "--memory 128", "all of box counts as requested"),
                                    (REFUSED, "--disk-size vdz=2G", "it has vda, vdc"),
                                    (REFUSED, "--name a/b", "name"),
                                    (USAGE, "", "specify what to change")):
            self.assertIn(text, self.fails(status, "instance", "set", "box", *words.split()))
        self.assertIn("sf instance set INSTANCE -p NODE", self.fails(USAGE, "instance", "move", "box"))
        self.assertEqual(("restart", True), tuple(map(self.ask(cpus=2, dry_run=True).get,
                                                      ("verdict", "restarts_guest"))))
        self.assertIn("will be shut down", self.typed("instance", "set", "box", "--cpus", "2", keys="n\n")[1])
        self.assertRegex(self.typed("instance", "set", "box", "--cpus", "2", "--add-disk", "7G", "--dry-run")[1],
                         r"(?s)(?=.*cpus: 1 -> 2)(?=.*disk: [^{]+ -> [^{]+, 7G\s)")
        self.sf("network", "create", "side", "10.77.0.0/24", "--no-nat")
        self.addCleanup(self.sf, "network", "delete", "side")
        self.assertRegex(self.typed("instance", "set", "box", "-n", "side", "--dry-run")[1], "network: .* -> side")
        self.assertEqual("unchanged", self.ask(cpus=1)["verdict"])
        box = self.client.show("box")
        self.assertEqual((self.first["uuid"], None), (box["uuid"], box.get("restart")))
        self.write()
        self.set("--disk-size", "vdc=2G")
        self.assertIn("cannot shrink", self.fails(REFUSED, "instance", "set", "box", "--disk-size", "vdc=1G"))

    @gate
    def test_a_pending_change_holds_its_quota_and_its_name_and_ends_with_the_instance(self) -> None:
        self.write()
        self.limit(memory=200)
        with libvirt_held(self.node):
            for _ in range(2):
                self.assertEqual("restart", self.ask(memory=192, name="crate", placed_on=self.other.name)["verdict"])
            self.assertIn("already being", self.client.refused(409, "POST", "/instances/box/set", {"cpus": 2}))
            move = json.loads(self.bed.sql(self.database, "SELECT restart FROM instances WHERE name = 'box'"
                                                          " AND state = 'created'")[0][0])["id"]
            for client in (self.client, self.admin, self.node.client("strangers", "secret")):
                self.assertIn(client.request("GET", f"/moves/{self.first['uuid']}/{move}/disk0").status, (401, 403))
            more = {**self.request, "placed_on": self.other.name}
            self.assertIn("quota", self.client.request("POST", "/instances", {**more, "name": "more"}).error)
            self.limit(memory=None)
            self.client.refused(409, "POST", "/instances", {**more, "name": "crate"})
            self.client.call("DELETE", "/instances/box")
        self.client.wait(self.first["uuid"], "deleted")
        self.assertEqual(0, self.client.call("GET", "/auth/namespaces/team")["used"]["memory"])
        self.create(name="crate")

    def test_a_restore_keeps_grown_disks(self) -> None:
        written = self.snapshot()
        self.set("--disk-size", "3G", "--disk-size", "vdc=2G", "--add-disk", "1G")
        self.warns("loses its disk vdd", "instance", "restore", "box", "before", "--yes")
        self.assertEqual((written, [3 << 30, 2 << 30]), (self.read(), self.sizes()))

    def test_interfaces_that_stay_keep_their_addresses_and_ports(self) -> None:
        for name, netblock in (("front", "10.62.0.0/24"), ("back", "10.62.1.0/24")):
            self.client.call("POST", "/networks", {"name": name, "netblock": netblock})
            self.addCleanup(self.client.request, "DELETE", f"/networks/{name}")
        written = self.write()
        self.warns("might not configure", "instance", "set", "box", "-n", "front")
        self.client.call("POST", "/instances/box/ports", {"port": 80})
        front, = self.client.show("box")["interfaces"]
        self.warns("might not configure", "instance", "set", "box", "-n", "front", "-n", "back@10.62.1.9")
        stays, new = self.client.show("box")["interfaces"]
        for field in ("ipv4", "macaddr", "published"):
            self.assertEqual(front[field], stays[field])
        self.assertEqual("10.62.1.9", new["ipv4"])
        self.warns("loses its interface 10.62.1.9", "instance", "set", "box", "-n", "none")
        self.assertEqual(([], written), (self.client.show("box")["interfaces"], self.read()))

    def test_a_put_and_a_lab_file_restart_instead_of_replacing(self) -> None:
        def apply(*flags: str, **fields: object) -> tuple[int, str]:
            lab = {"name": "lab", "instances": [{**self.request, **fields}]}
            done = self.run_sf("--simple", "apply", "-", "--adopt", *flags, stdin=json.dumps(lab))
            return done.returncode, done.stdout + done.stderr

        self.assertIn("pass --yes to confirm: This restarts box", apply(cpus=2)[1])
        written = self.write()
        self.assertIn("or restart", self.client.refused(409, "PUT", "/instances/box", {**self.request, "cpus": 2}))
        self.assertEqual("restart", self.change(cpus=2, restart=True)["verdict"])
        self.assertEqual((2, written), (self.settled()["cpus"], self.read()))
        wanted = {"memory": 128, "disk": [{"size": 2}, {"size": 1}], "placed_on": self.other.name}
        self.assertEqual((0, "restart instance box: cpus, disk, memory, metadata, placed_on\n"), apply(**wanted))
        self.assertEqual((self.other, written), (self.place()[0], self.read()))
        self.assertEqual((0, "nothing to change\n"), apply(**wanted))
        self.assertRegex(apply("--yes", disk=[{"size": 1}, {"size": 1}])[1], "cannot shrink.*size: 2")


class Evacuations(SetCase):
    prefix, port = "evacuate", 23720

    def await_replicas(self) -> None:
        blobs = [disk["blob_uuid"] for disk in self.client.call("GET", "/named-snapshots")[0]["disks"]]
        wait_for(lambda: all(self.node.name in self.client.call("GET", f"/blobs/{blob}")["locations"]
                             for blob in blobs), 60, "the snapshot has its replica")

    @core
    def test_a_drain_moves_what_is_not_pinned(self) -> None:
        written, pinned = self.write(), self.create(name="pinned")["uuid"]
        self.set("-p", "any")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        drain = "--json", "node", "drain", self.node.name, "--move"
        planned = json.loads(self.sf(*drain, "--dry-run", client=self.admin))
        self.assertEqual({("box", self.other.name, None), ("pinned", None, "it is pinned to this node")},
                         {(one["name"], one["node"], one["reason"]) for one in planned})
        self.assertFalse(self.admin.call("GET", f"/nodes/{self.node.name}")["drained"])
        self.assertRegex(self.run_sf(*drain, client=self.admin).stderr, "(?s)NAME -p any.*some instances stay")
        self.assertRegex(self.typed("instance", "show", "pinned")[1], f"Pinned to: +{self.node.name}")
        box = self.client.show("box")
        self.assertEqual((self.other.name, None, written), (box["node"], box.get("requested_placement"), self.read()))
        self.assertIn(f"because {self.node.name} is drained", self.client.history("box"))
        self.delete(pinned, purge=True)
        self.admin.call("POST", f"/nodes/{self.node.name}/undrain")
        self.create(name="running")
        self.set("-p", "any", name="running")
        status, shown = self.typed(*drain[1:], "--yes", client=self.admin)
        self.assertEqual((0, False), (status, "Continue?" in shown), shown)
        self.assertEqual((self.other.name, "on"), tuple(map(self.client.show("running").get, ("node", "power_state"))))

    def test_a_guest_that_a_move_has_shut_down_is_recovered_running(self) -> None:
        self.delete(purge=True)
        self.create(placed_on=self.other.name)
        self.sf("instance", "poweroff", "box")
        self.sf("instance", "snapshot", "box", "before")
        self.await_replicas()
        self.sf("instance", "poweron", "box")
        self.keep_role_from(self.other)
        self.move_until_other_node_crashes("move:send_changes", self.node.name)
        self.wait_state("dead", self.other, [self.node], 30)
        self.sf("node", "recover", self.other.name, "--yes", client=self.admin)
        self.assertEqual("on", self.client.wait("box", "created")["power_state"])
        self.other.start()
        self.wait_well()

    def test_a_lost_node_is_recovered_from_snapshots(self) -> None:
        self.keep_role_from(self.other)
        self.write()
        self.set("-p", self.other.name)
        written = self.snapshot()
        self.create(name="plain", placed_on=self.other.name)
        self.client.call("POST", f"/instances/{self.create(name='moved')['uuid']}/poweroff")
        self.set("-p", self.other.name, "--memory", "96", "--add-disk", "1G", name="moved")
        self.await_replicas()
        recover = "--json", "node", "recover", self.other.name
        self.assertIn("is responding", self.fails(REFUSED, *recover, client=self.admin))
        self.other.kill()
        self.addCleanup(self.other.start)
        self.wait_state("dead", self.other, [self.node], 30)

        planned = json.loads(self.run_sf(*recover, "--dry-run", client=self.admin).stdout)
        self.assertEqual({("box", "restore", "before"), ("plain", "rebuild", None)},
                         {(one["name"], one["action"], one["snapshot"]) for one in planned if one["name"] != "moved"})
        self.assertIn("must be off", self.run_sf(*recover, client=self.admin).stderr)
        self.assertRegex(self.run_sf(*recover, "--yes", client=self.admin).stderr,
                         "(?s)moved gets the disks from before its move.*add --rebuild")
        self.assertEqual((96, None), tuple(map(self.client.show("moved").get, ("memory", "requested_placement"))))
        self.assertEqual((self.node, written), (self.place()[0], self.read()))
        self.sf(*recover, "--yes", "--rebuild", client=self.admin)
        self.assertEqual(self.node.name, self.client.wait("plain", "created")["node"])
        self.doCleanups()
        self.wait_well()
