# SPDX-License-Identifier: Apache-2.0
"""Tests lab files as people write them, their plans, and their owners. The node has libvirt's test driver, because no
case needs a guest."""

import json
import os
import pty
import random
import re
import subprocess
import tempfile
import uuid

import yaml

from model import marks
from support import disk_images, manual
from support.client import SSH_KEY
from support.cluster import SF, ci, cluster, core, gate, wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE
from support.three_nodes import ThreeNodes

pytestmark = gate
NOTHING = "nothing to change\n"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}


class LabFileTest(ThreeNodes):
    hosts = ("h1",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = cls.nodes[0].client()
        cls.image = cluster().images.offer("/lab-files/image", disk_images.qcow2())

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.client = self.new_namespace()

    def new_namespace(self):
        client = self.nodes[0].client(f"t-{uuid.uuid4().hex[:6]}", "secret")
        self.admin.call("POST", "/auth/namespaces", {"namespace": client.namespace, "key_name": "k", "key": "secret"})
        self.addCleanup(client.call, "DELETE", "/instances", {"confirm": True})
        return client

    def environment(self, client):
        return {"HOME": "/nonexistent", "SHAKENFIST_API_URL": self.nodes[0].url, "SHAKENFIST_KEY": client.key,
                "SHAKENFIST_NAMESPACE": client.namespace}

    def run_sf(self, *words, lab="", client=None):
        return subprocess.run([SF, *words], input=lab if isinstance(lab, str) else json.dumps(lab), encoding="utf-8",
                              env=self.environment(client or self.client), capture_output=True, timeout=3000,
                              check=False)

    def sf(self, *words, **options):
        done = self.run_sf(*words, **options)
        self.assertEqual((0, ""), (done.returncode, done.stderr), done.stdout)
        return done.stdout

    def apply(self, lab, *words, **options):
        return self.sf("apply", "-", *words, lab=lab, **options)

    def refusal(self, lab, *words):
        done = self.run_sf("apply", "-", *words, lab=lab)
        self.assertNotEqual(0, done.returncode, done.stdout)
        return done.stderr

    def uuids(self):
        return {one["name"]: one["uuid"] for one in self.client.call("GET", "/instances")}


class LabFiles(LabFileTest):
    prefix, port = "labfiles", 18600
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": str(32 / os.cpu_count()),
               "RAM_OVERCOMMIT_RATIO": "10"}

    @core
    def test_the_first_file_of_the_manual(self):
        def without_addresses(text):
            return re.sub(r"\d+(\.\d+){3}", "ADDRESS", text)

        lab, _, made, replaced = (text.replace("debian:13", self.image) for text in manual.examples("A first file"))
        self.assertEqual(without_addresses(made), without_addresses(self.apply(lab)))
        self.assertEqual(replaced, self.apply(lab.replace("2G", "4G"), "--dry-run"))
        nic, = self.client.show("db")["interfaces"]
        self.assertEqual({"name": "db", "image": self.image, "memory": "2G", "ports": [22, "443:8443"],
                          "networks": [{"name": "front", "address": nic["ipv4"]}]},
                         yaml.safe_load(self.sf("export"))["instances"][0])

    def test_only_a_new_network_gets_dns_by_default(self):
        def with_dns(client):
            return sorted(one["name"] for one in client.call("GET", "/networks") if one["provide_dns"])

        self.client.call("POST", "/networks", {"name": "stored", "netblock": "10.1.0.0/24"})
        lab = {"name": "lab", "networks": ["stored", "new", {"name": "plain", "provide_dns": False}]}
        self.apply(lab, "--adopt")
        self.assertEqual((["new"], NOTHING), (with_dns(self.client), self.apply(lab)))
        other = self.new_namespace()
        self.apply(self.sf("export"), client=other)
        self.assertEqual(["new"], with_dns(other))
        lab["networks"] = [{"name": name, "provide_nat": False} for name in ("stored", "new", "plain")]
        self.assertEqual(3, self.apply(lab, "--yes").count("replace network"))
        self.assertEqual(["new"], with_dns(self.client))

    @core
    def test_an_export_makes_a_copy(self):
        notes = {"end": "abc\r", "two": "a\rb", "csi": "a\u009b31m", "emoji": "😀", ".": "no", "..": "007"}
        lab = {"name": "lab", "x-common": 1,
               "networks": [{"name": "front", "metadata": notes, "dns": [{"name": "db", "value": "10.0.0.9"}]}],
               "instances": [{**BLANK, "name": "one", "ssh_key": SSH_KEY, "user_data": "#!/bin/sh\necho hi\n",
                              "delete_after": "2h",
                              "networks": [{"name": "front", "float": True, "open_ports": [22]}]}],
               "groups": [{"name": "web", "ports": ["80:8080"], "instance": {"image": self.image, "memory": "64M"}}]}
        self.apply(lab)
        exported = self.sf("export")
        self.assertEqual(NOTHING, self.apply(exported))
        read = yaml.safe_load(exported)
        self.assertEqual((notes, "#!/bin/sh\necho hi\n", "2h", [22], lab["groups"]),
                         (read["networks"][0]["metadata"], read["instances"][0]["user_data"],
                          read["instances"][0]["delete_after"], read["instances"][0]["networks"][0]["open_ports"],
                          read["groups"]))
        other = self.new_namespace()
        self.apply(exported, client=other)
        copied = yaml.safe_load(self.sf("export", client=other))
        self.assertEqual(read, copied)

        lab["networks"][0]["metadata"] = {}
        lab["instances"][0]["networks"][0]["open_ports"] = [80, 443]
        self.assertIn("    open_ports: 22 -> 80, 443\n", self.apply(lab))
        self.assertRegex(self.client.history("one"), "open ports of [0-9.]+: 80, 443")
        self.assertEqual({"sf-apply": "lab"}, self.client.call("GET", "/networks/front/metadata"))

    @core
    def test_the_plan_has_values_and_disks(self):
        lab = {"name": "lab", "instances": [{**BLANK, "name": "db", "disk": [{"size": 1}, {"size": 2}]},
                                            {**BLANK, "name": "job", "delete_after": "2h"}],
               "groups": [{"name": "web", "keep": 2, "instance": BLANK}]}
        self.apply(lab)
        lab["instances"] = [{**BLANK, "name": "job", "delete_after": "20s"}]
        lab["groups"][0]["instance"] = {**BLANK, "memory": "96M"}
        self.assertEqual(["change instance job: delete_after",
                          "    delete_after: 2h -> 20s, so its disks are deleted 20s from now",
                          "    loses disk vda of job (1G)",
                          "change group web: instance", "    instance.memory: 64M -> 96M",
                          "    loses disk vda of web-1 (1G)", "    loses disk vda of web-2 (1G)",
                          "delete instance db", "    loses disk vda of db (1G)", "    loses disk vdc of db (2G)",
                          "    to go back within 1d: sf instance restore db --undo"],
                         self.apply(lab, "--dry-run").splitlines())

    @ci
    def test_a_successor_that_fails_saves_the_other_disks(self):
        lab = {"name": "lab", "instances": [{**BLANK, "name": name} for name in ("one", "two", "dropped")]}
        self.apply(lab)
        before = self.uuids()
        upload = self.client.call("POST", "/upload")["uuid"]
        self.client.request("POST", f"/upload/{upload}", b"too short", {"Content-Type": "application/octet-stream"})
        blob = self.client.call("POST", "/artifacts/upload/nvram", {"upload_uuid": upload})["blob_uuid"]
        # Only the node that builds an instance finds out that this file is not an NVRAM.
        lab["instances"] = [{**BLANK, "name": "one", "uefi": True, "nvram_template": f"sf://blob/{blob}"},
                            {**BLANK, "name": "two", "side_channels": ["other"]}]
        self.assertIn("stopped after 1 of 3 steps", self.refusal(lab, "--yes", "--async", "continue"))
        self.assertLessEqual({before["two"], before["dropped"]}, set(self.uuids().values()))

    def test_the_image_of_a_new_instance_is_checked_each_time(self):
        self.apply({"name": "lab", "instances": [{**BLANK, "name": "old"}]})
        lab = {"name": "lab", "instances": [{"name": "new", "image": self.image + "-late"}]}
        for _ in range(2):
            self.assertIn("404", self.refusal(lab, "--yes"))
        self.assertEqual(["old"], list(self.uuids()))
        cluster().images.offer("/lab-files/image-late", disk_images.qcow2())
        self.apply(lab, "--yes")
        self.assertEqual(["new"], list(self.uuids()))

    def test_a_group_grows_before_its_members_shrink(self):
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"memory": 512})
        self.apply({"name": "lab", "groups": [{"name": "web", "instance": {**BLANK, "memory": 512}}]})
        for size, keep in ((128, 2), (640, 1)):
            lab = {"name": "lab", "groups": [{"name": "web", "keep": keep, "instance": {**BLANK, "memory": size}}]}
            self.assertIn("memory quota exceeded", self.refusal(lab, "--dry-run"))

    @ci
    def test_a_network_that_is_in_use_stays(self):
        infra = {"name": "infra", "networks": [{"name": "shared", "netblock": "10.3.0.0/24"}]}
        app = {"name": "app", "networks": ["own"],
               "instances": [{**BLANK, "name": "db", "networks": ["shared", "own"]}]}
        self.apply(infra)
        self.apply(app)
        infra["networks"][0]["netblock"] = "10.4.0.0/24"
        self.assertIn("would be replaced, but instances outside this file use it: db", self.refusal(infra, "--yes"))
        self.assertIn("would be deleted, but instances outside this file use it: db", self.refusal(infra, "--delete"))
        self.assertIn("db uses network own, which is no longer in the file", self.refusal({**app, "networks": []}))
        self.assertEqual(NOTHING, self.apply(app))

    @ci
    def test_owners(self):
        lab = {"name": "old", "instances": [{**BLANK, "name": "db"}]}
        self.apply(lab)
        self.apply({"name": "infra", "networks": ["shared"]})
        self.client.wait(self.client.call("POST", "/instances", {**BLANK, "name": "hand"})["uuid"], "created")
        exported = self.sf("export")
        self.assertEqual(["# network shared belongs to the file infra", "# instance db belongs to the file old",
                          "# instance hand was not created by a lab file"], exported.splitlines()[:3])
        read = yaml.safe_load(exported)
        self.assertIn("instance db belongs to the file old", self.refusal(exported))
        del read["instances"][0]
        self.assertEqual((self.client.namespace, NOTHING), (read["name"], self.apply(read)))
        self.assertEqual(["db"], [one["name"] for one in yaml.safe_load(self.sf("export", "old"))["instances"]])

        lab["name"] = "new"
        self.assertIn("keeping instance db because it belongs to the file old",
                      self.run_sf("apply", "-", "--delete", lab=lab).stderr)
        lab["instances"].append({**BLANK, "name": "hand", "metadata": {"a": "b"}})
        self.assertIn("take it over with --adopt", self.refusal(lab))
        self.assertIn("add --adopt", self.refusal({**lab, "instances": lab["instances"][1:]}))
        before = self.uuids()
        self.assertIn("    belongs to the file: old -> new\n", self.apply(lab, "--adopt"))
        self.assertEqual((before, NOTHING), (self.uuids(), self.apply(lab)))
        self.apply(lab, "--delete", "--yes")
        self.assertEqual({}, self.uuids())

    @ci
    def test_a_copy_of_a_file_shares_its_network_but_not_its_machines(self):
        lab = {"name": "pr-1", "delete_after": "2h", "networks": ["front"]}
        machines = {"instances": [{**BLANK, "name": "db"}], "groups": [{"name": "web", "keep": 0, "instance": BLANK}]}
        self.apply({**lab, **machines})
        lab["name"] = "pr-2"
        for kind, name in (("instances", "instance db"), ("groups", "group web")):
            self.assertIn(f"{name} belongs to the file pr-1; give it another name",
                          self.refusal({**lab, kind: machines[kind]}, "--yes"))
        self.assertEqual(["pr-1"], [one["name"] for one in self.client.call("GET", "/lab-deadlines")])
        self.assertIn("deleted 2h after the last sf apply, except network front\n", self.apply(lab))

    def test_the_dry_run_refuses_a_name_or_a_lifetime_that_the_run_would(self):
        for lab, cause in (({"name": "x" * 256, "delete_after": "2h"}, "name must have at most 255 bytes"),
                           ({"name": "lab", "delete_after": "4000d"}, "at most ten years")):
            self.assertIn(cause, self.refusal(lab, "--dry-run"))
        self.apply({"name": "x" * 255, "delete_after": "2h"})

    def test_an_export_keeps_chosen_mac_addresses_and_applies_as_json(self):
        def macs(exported):
            return [nic.get("macaddress") for nic in yaml.safe_load(exported)["instances"][0]["networks"]]

        chosen = ["52:54:00:12:34:56", "02:00:00:5e:10:01", None]
        self.apply({"name": "lab", "delete_after": "2h", "networks": ["front"]})
        box = self.client.call("POST", "/instances", {
            **BLANK, "name": "box", "disk": [{"size": 1, "base": "", "bus": ""}], "delete_after": 3600,
            "snapshots": {"every": 86400}, "network": [{"network_uuid": "front", "macaddress": mac} for mac in chosen]})
        self.client.wait(box["uuid"], "created")
        self.sf("instance", "rebuild", "box", "--yes")
        self.assertEqual(chosen, macs(self.sf("export")))
        self.assertIn(NOTHING, self.apply(self.sf("--json", "export")))
        other = self.new_namespace()
        self.apply(self.sf("export"), client=other)
        self.assertEqual(chosen[:2], [nic["macaddr"] for nic in other.show("box")["interfaces"][:2]])

    def test_an_instance_shows_the_earlier_deadline_and_cannot_outlast_its_file(self):
        def deadlines():
            return {one["name"]: one["delete_at"] for one in self.client.call("GET", "/instances")}

        def of_file(name="preview"):
            return {one["name"]: one["delete_at"] for one in self.client.call("GET", "/lab-deadlines")}[name]

        lab = {"name": "preview", "delete_after": "2h", "groups": [{"name": "web", "instance": BLANK}],
               "instances": [{**BLANK, "name": "db"}, {**BLANK, "name": "late", "delete_after": "1d"}]}
        self.client.create("other", disk=BLANK["disk"])
        for _ in range(2):  # The second run changes nothing but the deadline.
            self.apply(lab)
            self.assertEqual({"other": None, **dict.fromkeys(("db", "late", "web-1"), of_file())}, deadlines())
        before = deadlines()
        for name, time in (("db", "7d"), ("late", "never"), ("web-1", "7d")):
            done = self.run_sf("instance", "delete-after", name, time)
            self.assertEqual((REFUSED, True), (done.returncode, "with the lab file preview" in done.stderr), done)
        self.client.refused(409, "POST", "/instances/db/deleteafter", {"delete_after": 7300})
        self.assertEqual(before, deadlines())
        sooner = self.client.call("POST", "/instances/db/deleteafter", {"delete_after": 600})["delete_at"]
        self.assertEqual((sooner, True), (deadlines()["db"], sooner < of_file() - 3600))

        self.client.call("PUT", "/groups/web/metadata/sf-apply", {"value": "lasting"})
        self.assertIsNone(deadlines()["web-1"])
        self.client.call("PUT", "/lab-deadlines", {"name": "preview", "delete_after": 0})
        self.assertGreater(deadlines()["late"], before["late"] + 20 * 3600)

    def test_the_export_of_system_leaves_out_the_floating_network(self):
        self.assertNotIn("floating", self.sf("export", client=self.admin))

    @ci
    def test_only_an_answer_to_the_present_plan_counts(self):
        lab = {"name": "lab", "instances": [{**BLANK, "name": "db"}]}
        self.apply(lab)
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        file.write("name: lab")
        file.flush()
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"y\n")  # This is typed too early.
        with subprocess.Popen([SF, "apply", file.name], env=self.environment(self.client), stdin=terminal, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            self.addCleanup(process.kill)
            question = "This deletes the disks of db. Continue? [y/N]: "
            self.assertEqual(question, process.stderr.read(len(question)))
            lab["instances"].append({**BLANK, "name": "new"})
            self.apply(lab)
            os.write(keyboard, b"y\n")
            self.assertIn("has changed since this plan", process.stderr.read())
        self.assertEqual({"db", "new"}, set(self.uuids()))

    @ci
    def test_new_members_need_no_yes_and_other_losses_do(self):
        web = {"name": "web", "instance": {**BLANK, "user_data": "#!/bin/sh\necho 1\n"}}
        lab = {"name": "lab", "instances": [{**BLANK, "name": "db"}], "groups": [web]}
        self.apply(lab)
        before = self.uuids()
        web["instance"]["user_data"] = "#!/bin/sh\necho 2\n"
        for loss in ({"instances": [{**BLANK, "name": "db", "uefi": True}]}, {"instances": []}, {"groups": []}):
            self.assertIn("this would delete disks; pass --yes", self.refusal({**lab, **loss}))
        self.assertEqual(before, self.uuids())
        self.assertIn("change group web: instance\n", self.apply(lab))
        self.assertEqual((NOTHING, {("db", before["db"])}), (self.apply(lab), self.uuids().items() & before.items()))

    @ci
    def test_an_instance_that_can_be_restored_is_not_created_empty_without_a_yes(self):
        def snapshot_and_delete(name):
            self.client.call("POST", "/instances/db/poweroff")  # The test driver copies no running disk.
            self.client.take_named_snapshot("db", name)
            self.sf("instance", "delete", "db", "--purge")

        lab = {"name": "lab", "instances": [{**BLANK, "name": "db"}]}
        self.apply(lab)
        marks.write_mark(self.nodes[0], self.uuids()["db"], mark := marks.new_mark(random))
        snapshot_and_delete("monday")
        offer = "first run sf instance restore db monday."
        self.assertRegex(self.refusal(lab), f"nothing was changed; pass --yes.*creates db with empty disks.*{offer}")
        tried = self.run_sf("apply", "-", "--dry-run", lab=lab)
        self.assertEqual((0, True, {}), (tried.returncode, offer in tried.stderr, self.uuids()))
        self.apply(lab, "--yes")
        self.assertIsNone(marks.mark_on_disk(self.nodes[0], self.uuids()["db"]))

        snapshot_and_delete("tuesday")
        restored = self.run_sf("instance", "restore", "db", "monday")
        self.assertEqual(0, restored.returncode, restored)
        self.assertEqual((NOTHING, mark), (self.apply(lab), marks.mark_on_disk(self.nodes[0], self.uuids()["db"])))

        last = self.uuids()["db"]
        snapshot_and_delete("tuesday")
        self.assertIn(f"first run sf instance restore {last} tuesday.", self.refusal(lab))

    @core
    def test_a_file_expires_with_all_its_objects_some_time_after_its_last_apply(self):
        def let_pass(seconds):
            self.bed.sql(self.database, f"UPDATE lab_deadlines SET delete_at = delete_at - {seconds}"
                         f" WHERE namespace = '{self.client.namespace}'")

        def restart(**variables):
            self.nodes[0].stop()
            self.nodes[0].start(**variables)

        def names():
            return {one["name"] for kind in ("instances", "groups", "networks")
                    for one in self.client.call("GET", f"/{kind}")}

        preview = {"name": "preview", "delete_after": "2h", "networks": ["front"],
                   "instances": [{**BLANK, "name": "db", "networks": ["front"]}],
                   "groups": [{"name": "web", "instance": {**BLANK, "networks": ["front"]}}]}
        renewed = {"name": "renewed", "delete_after": "2h", "networks": ["back"]}
        self.assertIn("at least a minute", self.refusal({**preview, "delete_after": "59s"}))
        self.assertIn("all of this is deleted 2h after the last sf apply", self.apply(preview))
        self.apply(renewed)
        self.apply({"name": "lasting", "instances": [{**BLANK, "name": "box"}]})
        self.assertEqual("2h", yaml.safe_load(self.sf("export", "preview"))["delete_after"])
        let_pass(3600)
        self.assertIn(NOTHING, self.apply(renewed))
        let_pass(3600)
        self.addCleanup(restart)
        restart(SF_SPEEDUP="30")  # Otherwise it looks for deadlines only once a minute.
        wait_for(lambda: names() == {"back", "box"}, 60, "only the preview goes", lambda: str(names()))
        left, = self.client.call("GET", "/lab-deadlines")
        self.assertEqual(("renewed", 7200), (left["name"], left["delete_after"]))
        del renewed["delete_after"]
        self.assertIn("delete_after: 2h -> never", self.apply(renewed))
        self.assertEqual([], self.client.call("GET", "/lab-deadlines"))
        self.assertEqual(["db"], [one["instance_name"] for one in self.client.call("GET", "/kept-disks")])
        self.assertIn("create instance db", self.apply(preview))

    @ci
    def test_an_existing_instance_gets_no_deadline_without_a_yes(self):
        lab = {"name": "lab", "instances": [{**BLANK, "name": "db"}]}
        self.apply(lab)
        self.assertIn("delete_after will delete db, 2h after", self.refusal({**lab, "delete_after": "2h"}))
        preview = {"name": "preview", "delete_after": "2h", "instances": [{**BLANK, "name": "web"}]}
        self.apply(preview)
        self.client.create("prod", disk=BLANK["disk"])
        done = self.run_sf("apply", "-", "--adopt", lab={**yaml.safe_load(self.sf("export")), "name": "preview",
                                                         "delete_after": "2h"})
        self.assertEqual(REFUSED, done.returncode, done)
        self.assertRegex(done.stderr, "will delete (db, prod|prod, db), 2h after")

    @ci
    def test_applied_files_are_listed_and_deleted_by_their_names(self):
        self.apply({"name": "shop", "delete_after": "1d", "networks": ["front", "back"],
                    "instances": [{**BLANK, "name": "db"}], "groups": [{"name": "web", "instance": BLANK}]})
        self.apply({"name": "infra", "networks": ["shared"]})
        deadline, = self.client.call("GET", "/lab-deadlines")
        infra = {"name": "infra", "networks": 1, "instances": 0, "groups": 0, "delete_at": None}
        shop = {"name": "shop", "networks": 2, "instances": 1, "groups": 1, "delete_at": deadline["delete_at"]}
        self.assertEqual([infra, shop], json.loads(self.sf("--json", "apply", "--list")))
        for words, status, text in ((["shopp", "--yes"], NOT_FOUND, "see sf apply --list"),
                                    (["shop"], REFUSED, "pass --yes"), (["--list"], USAGE, "cannot be used with")):
            done = self.run_sf("apply", "--delete", *words)
            self.assertEqual((status, True), (done.returncode, text in done.stderr), done)
        self.sf("apply", "--delete", "shop", "--yes")
        self.assertEqual(([infra], {}, []), (json.loads(self.sf("--json", "apply", "--list")), self.uuids(),
                                             self.client.call("GET", "/lab-deadlines")))

    def test_a_schedule_of_snapshots_changes_in_place_and_is_exported(self):
        def schedule():
            found = self.client.show("db").get("snapshots")
            return found and (found["name"], found["every"], found["keep"])

        db = {**BLANK, "name": "db", "snapshots": {"every": "1d", "keep": 3}}
        lab = {"name": "lab", "instances": [db]}
        self.assertIn("at least an hour", self.refusal({**lab, "instances": [{**db, "snapshots": {"every": "5m"}}]}))
        self.apply(lab)
        before, exported = self.uuids(), self.sf("export")
        self.assertEqual({"name": "auto", "every": "1d", "keep": 3},
                         yaml.safe_load(exported)["instances"][0]["snapshots"])
        self.assertEqual((("auto", 86400, 3), NOTHING, NOTHING), (schedule(), self.apply(lab), self.apply(exported)))
        self.assertIn("offset from UTC", self.refusal(
            {**lab, "instances": [{**db, "snapshots": {"every": "1d", "at": "02:30"}}]}))
        db["snapshots"]["at"] = "02:30+01:00"
        self.assertIn("keeping 3 -> auto, every 1d at 02:30+01:00, keeping 3\n", self.apply(lab))
        exported = self.sf("export")
        self.assertEqual("02:30+01:00", yaml.safe_load(exported)["instances"][0]["snapshots"]["at"])
        self.assertEqual((NOTHING, NOTHING), (self.apply(lab), self.apply(exported)))
        db["snapshots"] = {"every": "2h", "keep": 5}
        self.assertIn("snapshots: auto, every 1d at 02:30+01:00, keeping 3 -> auto, every 2h, keeping 5\n",
                      self.apply(lab))
        self.assertEqual(("auto", 7200, 5), schedule())
        del db["snapshots"]
        self.assertIn("change instance db: snapshots\n", self.apply(lab))
        self.assertEqual((None, before), (schedule(), self.uuids()))
        lab["instances"].append({**BLANK, "name": "new", "snapshots": {"every": "1d", "at": "02:30+01:00"}})
        self.apply(lab)
        self.assertEqual(1.5 * 3600, self.client.show("new")["snapshots"]["next_at"] % 86400)

    def test_the_lock_has_one_holder(self):
        first, second = ({"holder": str(uuid.uuid4())} for _ in range(2))
        self.client.call("POST", "/apply-lock", first)
        self.client.call("DELETE", "/apply-lock", second)
        self.assertEqual("locked", self.client.call("POST", "/apply-lock", second, expect=409)["reason"])
        stranger = self.new_namespace()
        stranger.refused(404, "DELETE", "/apply-lock", {**first, "namespace": self.client.namespace})
        stranger.call("POST", "/apply-lock", second)

        def end_its_time():
            self.bed.sql(self.database, "UPDATE apply_locks SET expires_at = 1")

        end_its_time()
        self.client.call("PUT", "/apply-lock", first)
        end_its_time()
        self.client.call("POST", "/apply-lock", second)
        self.client.call("DELETE", "/apply-lock", second)
        self.client.refused(409, "PUT", "/apply-lock", first)
