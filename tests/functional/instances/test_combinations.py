# SPDX-License-Identifier: Apache-2.0
"""Snapshots and restores lose no data when they meet lab files, quotas, interruptions, or each other."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import signal
import subprocess
import tempfile

from instances import test_after_deletion
from model import marks
from support.client import DEADLINE
from support.cluster import SF, slow, wait_for
from support.held import libvirt_held
from support.sf_program import NOT_FOUND, NOT_READY, REFUSED, USAGE


@slow
class Combinations(test_after_deletion.SnapshotCase):
    prefix, port = "combined", 22750

    def begin(self, line):
        process = subprocess.Popen([SF, "instance", *line.split()], env=self.environment(), text=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def interrupt(self, line, old):
        process = self.begin(line)
        wait_for(lambda: self.client.show("box")["uuid"] != old, 30, "the request is accepted")
        process.send_signal(signal.SIGINT)
        self.assertEqual(-signal.SIGINT, process.wait(DEADLINE))
        return process.stderr.read()

    def apply(self, *flags, **nic):
        box = {"name": "box", "image": self.image, "memory": 64, "spare_disk": 1, "disk": [{"size": 1}],
               "networks": [{"name": "front", **nic}], "metadata": {"tags": ["db"]}}
        return self.sf("apply", "-", "--yes", *flags,
                       stdin=json.dumps({"name": "shop", "networks": ["front"], "instances": [box]}))

    def test_a_lab_file_deletes_neither_a_clone_nor_a_renamed_instance(self):
        self.instance("delete box")
        self.apply()
        self.snapshot()
        self.assertEqual({}, self.clone()[0]["metadata"])
        self.instance("delete box")
        self.instance("restore box before --as old")
        self.apply()
        self.assertCountEqual(["box", "copy", "old"], [one["name"] for one in self.client.call("GET", "/instances")])

    def test_the_advice_after_a_deleted_lab_keeps_the_disks_and_the_mac_address(self):
        self.instance("delete box")
        self.apply()
        written, mac = self.snapshot(), self.client.show("box")["interfaces"][0]["macaddr"]
        self.apply("--delete")
        said = self.warnings("restore box before")
        self.assertIn("belongs to the lab file shop again", said)
        self.apply(macaddress=re.search("macaddress: '(.*?)'", said)[1])
        self.assertEqual((written, mac), (self.read(), self.client.show("box")["interfaces"][0]["macaddr"]))

    def test_a_guest_that_never_ran_passes_its_undo_on(self):
        self.snapshot()
        newest = self.write()
        for line in ("restore box before --stopped", f"restore box before --stopped -p {self.other.name}",
                     "rebuild box", "restore box --undo"):
            self.instance(line)
        self.assertEqual(newest, self.read())

        self.warnings("restore box before --stopped --yes")
        self.instance("poweron box")
        newest = self.write()
        self.instance("restore box before --stopped --yes")
        self.instance("restore box --undo")
        self.assertEqual(newest, self.read())

    def test_an_interrupted_restore_continues_and_its_repeat_is_refused(self):
        self.snapshot()
        old = self.place()[1]
        with libvirt_held(self.node):
            self.assertIn("Stopped waiting", self.interrupt("restore box before --yes", old))
            self.assertIn("already being restored", self.refused(REFUSED, "restore box before"))
        self.wait_kept({old: True})

    def test_an_interrupted_rebuild_or_undo_continues_and_is_not_repeated_silently(self):
        written = self.write()
        for line, status, objection in (("rebuild box", NOT_READY, "is initial"),
                                        ("restore box --undo", REFUSED, "already being restored")):
            old = self.place()[1]
            with libvirt_held(self.node):
                self.assertIn("Stopped waiting", self.interrupt(line, old))
                repeat = self.run_sf("--async", "continue", "instance", *line.split())
                self.assertEqual((status, True), (repeat.returncode, objection in repeat.stderr), repeat)
            self.wait_kept({old: True})
        self.assertEqual(written, self.read())

    def test_only_one_of_several_restores_at_once_is_accepted(self):
        def restore(_):
            client = self.node.client("team", self.client.key)
            return client.request("POST", "/instances/box/restore", {"snapshot": "before"}).status

        self.snapshot()
        with libvirt_held(self.node), concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual([200, 409, 409, 409], sorted(pool.map(restore, range(4))))
        self.wait_kept({self.first["uuid"]: True})

    def test_a_series_waits_for_another_snapshot(self):
        self.write()
        with contextlib.ExitStack() as held:
            held.enter_context(libvirt_held(self.node))
            hourly = self.begin("snapshot box hourly --keep 1")
            wait_for(self.listed, 30, "the first snapshot is accepted")
            status, shown = self.on_terminal(*"instance snapshot box nightly --keep 1".split(), on_output=held.close)
        self.assertEqual((0, 0), (status, hourly.wait(DEADLINE)), shown)
        self.assertEqual(["created"] * 2, [one["state"] for one in self.listed()])

    def test_a_series_deletes_nothing_if_its_snapshot_fails(self):
        self.write()
        self.instance("snapshot box nightly --keep 1")
        with libvirt_held(self.node):
            run = self.begin("snapshot box nightly --keep 1")
            wait_for(lambda: len(self.listed()) == 2, 30, "the snapshot is accepted")
            self.limit(disk=2)
        self.assertEqual(REFUSED, run.wait(DEADLINE))
        self.assertEqual(["created", "error"], [one["state"] for one in self.listed()])

    def test_a_full_quota_refuses_snapshots_at_once_and_allows_restores(self):
        self.limit(disk=2)
        for path, body in (("named-snapshots", {"name": "more"}), ("snapshot", {})):
            self.client.refused(507, "POST", f"/instances/box/{path}", body)
        self.limit(disk=3)
        before = self.snapshot()
        later = self.snapshot("in-the-same-gb")
        self.limit(disk=1, memory=32)
        self.assertIn("quota exceeded", self.refused(REFUSED, "restore box before --disk-size 5"))
        self.instance("restore box before")
        self.assertEqual(before, self.read())
        self.instance("restore box --undo")
        self.assertEqual(later, self.read())

    def test_a_download_names_the_command_for_all_disks(self):
        written = self.snapshot()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        said = self.run_sf("image", "download", f"sf://snapshot/{self.listed()[0]['artifact_uuid']}",
                           folder / "box.qcow2").stderr
        self.assertIn("for all: sf image download INSTANCE/SNAPSHOT DIRECTORY", said)
        self.assertEqual(0, self.run_sf("image", "download", "box/before", folder).returncode)
        self.assertEqual([written[0], *written], [marks.mark_in((folder / f"{name}.qcow2").read_bytes())
                                                  for name in ("box", "box-before-vda", "box-before-vdc")])

    def test_a_restore_names_the_good_snapshot_and_the_deleted_namesake(self):
        self.snapshot()
        self.fail_snapshot("bad")
        self.assertIn("sf instance restore box before", self.refused(REFUSED, "restore box"))
        self.instance("delete box")
        self.create()
        advice = f"restore {self.first['uuid']} before --as box-old"
        self.assertIn(f"sf instance {advice}", self.refused(NOT_FOUND, "restore box"))
        self.assertIn("--as NAME", self.refused(REFUSED, "restore box before"))
        self.instance(advice)

    def test_a_clone_a_snapshot_and_a_restore_wait(self):
        self.snapshot()
        path = f"/named-snapshots/{self.listed()[0]['artifact_uuid']}/clone?wait=120"
        self.assertEqual("created", self.client.call("POST", path, {"name": "copy"})["state"])
        taken = self.client.call("POST", "/instances/box/named-snapshots?wait=120", {"name": "more"})
        self.assertEqual(("more", "created"), (taken["name"], taken["state"]))
        path = f"/named-snapshots/{taken['artifact_uuid']}/restore?wait=120"
        restored = self.client.call("POST", path, {"replace": True})
        self.assertEqual("created", restored["state"])
        self.assertNotEqual(taken["instance_uuid"], restored["uuid"])

    def test_an_empty_name_and_a_guest_that_is_off_are_named(self):
        self.snapshot()
        self.assertIn("empty", self.fails(USAGE, "instance", "delete-snapshot", "box", ""))
        for line in ("password box", "execute box true"):
            self.assertIn("sf instance start box", self.refused(NOT_READY, line))
