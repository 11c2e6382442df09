# SPDX-License-Identifier: Apache-2.0
"""A command that would lose something, or may mean something else, says so first. No case needs a guest."""

import base64
import gzip
import json
import os
import pathlib
import random
import re
import tempfile

from model import marks
from support import disk_images, manual
from support.cluster import cluster, gate, wait_for
from support.image_server import Status
from support.sf_program import REFUSED, SfTest

BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}


class NoSurprises(SfTest):
    @classmethod
    def choose_node(cls):
        node = cluster().begin("h1", name="surprises", port=21380, storage="/srv/surprises",
                               LIBVIRT_URI="test:///default", IMAGE_CHECK_INTERVAL="600",
                               CPU_OVERCOMMIT_RATIO=str(64 / os.cpu_count()))
        cls.addClassCleanup(node.kill)
        return node

    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client = self.new_namespace()
        self.own = self.client.namespace
        self.rng = random.Random(self.id())
        self.addCleanup(self.client.call, "DELETE", "/instances", {"confirm": True})

    def file(self, kind="raw"):
        """Its name is its mark."""
        mark = marks.new_mark(self.rng)
        (self.here / mark.decode()).write_bytes(marks.make_image(kind, mark))
        return str(self.here / mark.decode())

    def box(self, **fields):
        made = self.client.call("POST", "/instances", {"name": "box", **BLANK, **fields})
        self.client.wait(made["uuid"], "created")
        self.client.call("POST", f"/instances/{made['uuid']}/poweroff")  # The test driver copies no running disk.
        return made["uuid"]

    def warning(self, *words, **options):
        done = self.run_sf(*words, **options)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stderr

    def question(self, *words, **options):
        status, shown = self.typed(*words, keys="n\n", **options)
        self.assertEqual(REFUSED, status, shown)
        return shown

    def assert_box_has(self, file, disk=0):
        found = marks.mark_on_disk(self.node, self.client.show("box")["uuid"], disk)
        self.assertEqual(os.path.basename(file).encode(), found)

    def limit(self, **limits):
        self.admin.call("PUT", f"/auth/namespaces/{self.own}/limits", limits)

    def apply(self, *words, **lists):
        return self.run_sf("--simple", "apply", "-", "--yes", *words, stdin=json.dumps({"name": "lab", **lists}))

    # ---- images

    @gate
    def test_a_command_with_several_names_acts_on_each_with_any_switch(self):
        usage = r"(?ms)^`sf (\w+ [a-z-]+) (?:\[OPTIONS\] )?[A-Z]+\.\.\.`$(.*?)^#"
        commands = dict(re.findall(usage, manual.page("reference.md")))
        self.assertIn("namespace delete", commands)
        names = ["absent1", "absent2", "absent3"]
        del commands["image delete"]  # It stops at the first failure, so it needs names that exist.
        for name in names:
            self.sf("image", "add", name, self.file())
        self.sf("image", "delete", *names, "--yes")
        self.assertNotIn("absent", self.sf("image", "list"))
        for command, options in commands.items():
            for switch in ("", *re.findall(r"(?m)^\| `(?:-\w, )?(--[a-z-]+)` \|", options)):
                needed = ["--with-content"] if (command, switch) == ("namespace delete", "--children") else []
                needed += ["--ports", "22"] if command.endswith(" float") else []
                done = self.run_sf(*command.split(), *names, *switch.split(), *needed, client=self.admin)
                self.assertEqual(names, re.findall(r"(?m)^(?:sf: )?(absent\d): ", done.stdout + done.stderr), done)

        doomed = {f"{self.own}-{letter}" for letter in "abc"}
        for name in doomed:
            self.admin.call("POST", "/auth/namespaces", {"namespace": name})
        self.sf("namespace", "delete", *doomed, "--with-content", "--yes", client=self.admin)
        self.assertEqual(set(), doomed & {one["name"] for one in self.admin.call("GET", "/auth/namespaces")})

    def test_a_bad_file_ends_no_instance_and_displaces_no_version(self):
        box = self.box()
        self.sf("image", "add", "mine", good := self.file("qcow2.gz"))
        for kind in marks.BAD_KINDS:
            with self.subTest(kind):
                cause = "its image needs" if kind.startswith("large") else "is not a disk image"
                self.assertIn(cause, self.fails(REFUSED, "instance", "rebuild", "box", self.file(kind)))
        (self.here / "cut.gz").write_bytes(gzip.compress(disk_images.qcow2())[:-30])
        for file in (self.file("cut qcow2.gz"), str(self.here / "cut.gz")):
            self.assertIn("is not a disk image", self.fails(REFUSED, "image", "add", "mine", file))
        self.assertEqual(box, self.client.show("box")["uuid"])
        self.sf("instance", "rebuild", "box", "mine")
        self.assert_box_has(good)

    def test_a_file_that_nobody_has_inspected_makes_a_rebuild_wait(self):
        self.box()
        upload = self.client.begin_upload(pathlib.Path(file := self.file("raw.gz")).read_bytes())
        made = self.client.call("POST", "/artifacts/upload/x", {"upload_uuid": upload, "artifact_type": "other"})
        request = {"image": f"sf://blob/{made['blob_uuid']}", "dry_run": True}
        self.assertIn("being inspected", self.client.refused(406, "POST", "/instances/box/rebuild", request))
        self.sf("instance", "rebuild", "box", request["image"])
        self.assert_box_has(file)

    @gate
    def test_an_add_asks_the_source_each_time_and_fails_with_it(self):
        for file in (self.file(), self.file()):
            url = self.offer("disk", pathlib.Path(file).read_bytes())
            self.sf("image", "add", "mine", url)
        # sf build repeats this call. The interval is ten minutes, so no periodic check answers it.
        for _ in range(2):
            path = f"/artifacts/{self.client.call('POST', '/artifacts', {'url': url})['uuid']}"
            wait_for(lambda: not self.client.call("GET", path)["fetching"], 10, "the source has answered")
        self.assertEqual([200, 200, 304, 304], self.images.statuses(self.path("disk")))
        self.offer("disk", Status(404))
        self.assertIn("404", self.fails(REFUSED, "image", "add", "mine", url))
        self.box(disk=[{"base": "mine"}])
        self.assert_box_has(file)

    @gate
    def test_a_roll_checks_the_file_that_its_url_has_now(self):
        self.node.stop()
        self.node.start({"IMAGE_CHECK_INTERVAL": "1"})
        self.addCleanup(self.node.start)
        self.addCleanup(self.node.stop)
        member = {**BLANK, "disk": [{"base": self.offer("disk", disk_images.raw()), "size": 1}]}
        self.assertEqual(0, self.apply(groups=[{"name": "web", "instance": member}]).returncode)
        self.addCleanup(self.client.call, "DELETE", "/groups/web")
        before = self.client.show("web-1")["uuid"]
        self.offer("disk", pathlib.Path(self.file("large qcow2")).read_bytes())
        recent = "SELECT 1 FROM image_sources WHERE checked_at > UNIX_TIMESTAMP(NOW(6)) - 1"
        wait_for(lambda: not self.node.bed.sql(self.node.database, recent), 10, "the interval is over")
        self.assertIn("its image needs", self.fails(REFUSED, "group", "roll", "web"))
        self.assertEqual("created", self.client.show(before)["state"])
        self.sf("image", "add", "large", self.file("large qcow2"))
        self.assertIn("disk vda is 1 GB", self.fails(REFUSED, "group", "set", "web", "--image", "large"))
        self.assertEqual(member["disk"], self.client.call("GET", "/groups/web")["instance"]["disk"])

    def test_a_rebuild_keeps_the_disks_whose_snapshot_has_just_failed(self):
        box = self.box()
        self.client.call("POST", "/instances/box/poweron")  # The test driver then fails to copy its disk.
        blob = self.client.call("POST", "/instances/box/snapshot")["vda"]["blob_uuid"]
        self.assertEqual("error", self.client.wait_snapshot(box, blob)["state"])
        self.assertIn("the last snapshot of box has failed", self.warning("instance", "rebuild", "box"))
        wait_for((self.node.storage / "lost-found" / box / "disk0.qcow2").exists, 30, "the disks are set aside")
        self.assertIs(False, self.node.set_aside()[box])

    def test_the_fourth_unnamed_snapshot_is_announced(self):
        box = self.box()
        oldest, _, _ = (self.client.take_unnamed_snapshot(box)["blob_uuid"] for _ in range(3))
        answer = self.client.request("POST", "/instances/box/snapshot")
        self.assertIn(f"deletes the oldest snapshot of vda, blob {oldest}", answer.warning)
        wait_for(lambda: "oldest snapshot: version 1 of" in self.client.history(box), 10, "an event records it")
        self.assertEqual("not found: box has no disk vdz",
                         self.client.refused(404, "POST", "/instances/box/snapshot", {"device": "vdz"}))

    def test_a_snapshot_without_a_name_gets_the_time_and_all_disks_and_displaces_none(self):
        self.box(disk=[{"size": 1}] * 2)
        taken = [json.loads(self.sf("--json", "instance", "snapshot", "box", *flags))[0]
                 for flags in ([], ["--all"], [], [])]
        for one in taken:
            self.assertRegex(one["name"], r"\A\d{8}-\d{6}\Z")
            self.assertEqual(["vda", "vdc"], [disk["device"] for disk in one["disks"]])
        self.assertEqual(taken, json.loads(self.sf("--json", "instance", "snapshots", "box")))
        self.assertEqual([], self.client.call("GET", "/instances/box/snapshot"))

    @gate
    def test_each_style_lists_the_same_snapshots_and_each_kind_can_be_deleted(self):
        box = self.box()
        named = self.client.take_named_snapshot(box, "monday")
        names = ["monday", f"sf://blob/{self.client.take_unnamed_snapshot(box)['blob_uuid']}"]
        for scope in (["box"], []):
            words = "instance", "snapshots", *scope
            self.assertEqual(names, [one["name"] for one in json.loads(self.sf("--json", *words))])
            for text in (self.sf(*words), self.sf("--simple", *words)):
                self.assertEqual(names, re.findall("monday|sf://blob/[-0-9a-f]{36}", text))
        self.assertEqual(named, json.loads(self.sf("--json", "instance", "snapshots", "box"))[0])
        self.assertEqual("", self.sf("instance", "delete-snapshot", "box", names[1]))
        self.assertEqual({"freed": named["size"]},
                         json.loads(self.sf("--json", "instance", "delete-snapshot", "box", "monday")))
        self.assertEqual([], json.loads(self.sf("--json", "instance", "snapshots")))

    def test_a_snapshot_is_neither_listed_nor_deleted_as_an_image(self):
        box = self.box()
        artifacts = (self.client.take_named_snapshot(box, "monday")["artifact_uuid"],
                     self.client.take_unnamed_snapshot(box)["uuid"])
        self.assertNotIn("snapshot", self.sf("image", "list"))
        self.assertNotIn("snapshot", [one["kind"] for one in self.client.call("GET", "/images?all=true")])
        for artifact in artifacts:
            self.assertIn("sf instance delete-snapshot",
                          self.fails(REFUSED, "image", "delete", f"sf://snapshot/{artifact}", "--yes"))
        self.assertCountEqual(artifacts, [one["uuid"] for one in self.client.call("GET", "/artifacts")])
        self.assertRegex(self.sf("instance", "delete-snapshot", "box", "monday"), r"\AFreed [1-9][\d.]* \w+\.\n\Z")

    def test_a_terminal_asks_before_images_go(self):
        self.sf("image", "add", "mine", self.file())
        self.assertIn(f"also deletes sf://label/{self.own}/mine.",
                      self.question("namespace", "delete", self.own, client=self.admin))
        self.admin.call("POST", "/auth/namespaces", {"namespace": "leaver", "key_name": "k", "key": "secret"})
        self.sf("image", "add", "mine", self.file(), client=self.node.client("leaver", "secret"))
        self.assertEqual(0, self.typed("namespace", "delete", "leaver", "--yes", client=self.admin)[0])

    # ---- names

    @gate
    def test_a_name_that_means_something_else_is_pointed_out(self):
        blob = self.client.take_unnamed_snapshot(self.box())["blob_uuid"]
        self.assertIn(f"none refers to a blank disk; to use this label, specify sf://label/{self.own}/none",
                      self.client.request("POST", "/label/none", {"blob_uuid": blob}).warning)
        self.assertIn(f"none refers to a blank disk here, not to sf://label/{self.own}/none",
                      self.question("instance", "rebuild", "box", "none"))
        self.sf("image", "add", "data", self.file())
        box = f"{self.own}/box"
        self.assertIn(f"data refers to sf://label/{self.own}/data; to use this label, specify sf://label/system/data",
                      self.warning("image", "save", "data", box, client=self.admin))
        for word in ("data", "label:data"):
            self.assertIn("but sf://label/system/data in yours",
                          self.fails(REFUSED, "instance", "rebuild", box, word, client=self.admin))

    def test_a_snapshot_returns_to_its_disk_and_not_into_the_cd_drive(self):
        self.sf("image", "add", "cd", cd := self.file())
        box = self.box(disk=[{"base": "cd", "type": "cdrom"}, {"size": 1}])
        marks.write_mark(self.node, box, mark := marks.new_mark(self.rng), disk=1)
        self.sf("image", "save", "kept", "box")
        self.sf("instance", "rebuild", "box", "kept")
        self.assert_box_has(cd)
        self.assert_box_has(mark.decode(), disk=1)

    @gate
    def test_a_word_keeps_its_meaning_and_a_new_word_gets_its_own(self):
        self.client.upload("img", pathlib.Path(self.file()).read_bytes())
        self.warns("previously referred to sf://upload/", "image", "add", "img", labelled := self.file())
        group = {"name": "web", "keep": 0, "instance": {**BLANK, "disk": [{"base": f"sf://upload/{self.own}/img"}]}}
        self.apply(groups=[group])
        group["instance"]["disk"] = [{"base": "img"}]
        done = self.apply(groups=[group])
        self.assertEqual(("change group web: instance\n", 1),
                         (done.stdout, done.stderr.count("img refers to sf://label")))
        self.box(disk=[{"base": "img"}])
        self.client.call("DELETE", "/label/img")
        self.assertEqual("nothing to change\n", self.apply(groups=[group]).stdout)
        self.assertIn("reuses its previous image", self.warning("instance", "rebuild", "box"))
        self.assert_box_has(labelled)
        box = self.client.show("box")
        self.assertEqual(("img", f"sf://label/{self.own}/img"), (box["disk_spec"][0]["base"], box["disks"][0]["image"]))

    @gate
    def test_two_names_that_may_part_are_told_apart(self):
        self.sf("image", "add", "test", file := self.file())
        self.sf("image", "add", "prod", file)
        self.box(disk=[{"base": "test"}])
        answer = self.client.insist("PUT", "/instances/box", {"name": "box", **BLANK, "disk": [{"base": "prod"}]})
        self.assertEqual(("in_place", False), (answer.json["verdict"], answer.json["loses_disks"]))
        self.sf("image", "add", "prod", newer := self.file())
        self.sf("instance", "rebuild", "box")
        self.assert_box_has(newer)

        self.sf("image", "add", self.own, file, client=self.admin)
        self.sf("image", "share", self.own, client=self.admin)
        group = {"name": "web", "keep": 0, "instance": {**BLANK, "disk": [{"base": f"label:{self.own}"}]}}
        self.assertEqual([{"base": f"sf://label/system/{self.own}"}],
                         self.client.call("POST", "/groups", group)["instance"]["disk"])
        self.assertEqual("unchanged", self.client.call("PUT", "/groups/web", group)["verdict"])

    def test_a_job_of_an_administrator_does_not_run_in_the_group_of_a_tenant(self):
        def refusal(*words):
            return self.run_sf("run", *words, "--", "true", client=self.admin, HOME=str(self.here)).stderr
        group = {"name": "ci", "keep": 0, "instance": BLANK}
        uuid = self.client.call("POST", "/groups", group)["uuid"]
        self.assertIn("group ci not found", refusal("--from", "ci"))
        for words in ((f"{self.own}/ci",), (uuid,), ("ci", "--namespace", self.own)):
            self.assertIn("the group is set to keep 0 members", refusal("--from", *words))
        self.assertIn(f"group ci belongs to the namespace {self.own}",
                      self.typed("group", "events", "ci", client=self.admin)[1])
        self.admin.call("POST", "/groups", group)
        self.assertIn("the group is set to keep 0 members", refusal("--from", "ci"))

    @gate
    def test_a_blank_after_a_name_changes_nothing(self):
        credentials = base64.b64encode(f"{self.own} :secret".encode()).decode()
        made = self.client.bare("POST", "/instances", {"name": "box", **BLANK, "placed_on": f"{self.node.name} "},
                                {"Authorization": f"Basic {credentials}"})
        self.assertEqual(200, made.status, made)
        self.assertEqual([("box", self.own)],
                         [(one["name"], one["namespace"]) for one in self.client.call("GET", "/instances")])

    # ---- changes

    def test_a_file_deletes_early_only_what_a_new_object_needs(self):
        fixed = {**BLANK, "network": [{"network_uuid": "front", "address": "10.49.0.9"}]}
        networks = [{"name": "front", "netblock": "10.49.0.0/24"}]
        others = [{"name": name, **BLANK} for name in ("archive", "web-1")]
        self.apply(networks=networks, instances=[{"name": "olddb", **BLANK}, {"name": "x", **fixed}, *others])
        done = self.apply(networks=networks, instances=[{"name": "y", **fixed}, *others])
        self.assertEqual("delete instance x\ncreate instance y\ndelete instance olddb\n", done.stdout, done.stderr)
        events = [(one["name"], one["message"]) for one in reversed(self.client.call("GET", "/events"))]
        self.assertLess(events.index(("y", "instance created")), events.index(("olddb", "instance deletion requested")))
        done = self.apply(networks=networks, instances=[{"name": "y", **fixed}],
                          groups=[{"name": "web", "instance": BLANK}])
        self.assertEqual("delete instance web-1\ncreate group web\ndelete instance archive\n", done.stdout, done.stderr)

    def test_a_coming_deletion_is_not_silent(self):
        self.box()
        self.sf("instance", "delete-after", "box", "2h")
        box = {"name": "box", **BLANK}
        self.assertIn("box will be deleted at", self.apply("--dry-run", instances=[box]).stderr)
        lasting = self.client.insist("PUT", "/instances/box", {**box, "delete_after": 0})
        self.assertEqual("in_place", lasting.json.get("verdict"), lasting)
        self.assertIsNone(self.client.show("box")["delete_at"])
        self.assertIn("unless it is renewed", self.client.refused(409, "PUT", "/instances/box", {**box, "lease": True}))
        leased = self.client.insist("PUT", "/instances/box", {**box, "lease": True, "replace": True})
        self.assertEqual(("in_place", True), (leased.json["verdict"], leased.json["loses_disks"]))
        self.assertIn("delete_after needs a unit",
                      self.apply("--dry-run", instances=[{"name": "x", **BLANK, "delete_after": 8}]).stderr)

    def test_a_coming_deletion_is_not_silent_beside_another_change(self):
        self.box(delete_after=86400)
        self.sf("instance", "delete-after", "box", "10m")
        self.sf("instance", "rebuild", "box")
        box = {"name": "box", **BLANK, "delete_after": "1d", "metadata": {"a": "1"}}
        self.assertIn("box will be deleted at", self.apply("--dry-run", "--adopt", instances=[box]).stderr)

    def test_image_changes_only_the_image_and_other_flags_say_what_goes(self):
        self.sf("image", "add", "golden", self.file())
        member = {**BLANK, "disk": [{"base": self.empty, "size": 2}, {"size": 3}], "metadata": {"a": "1"}}
        self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": member})
        self.sf("group", "set", "web", "--image", "golden")
        member["disk"][0]["base"] = f"sf://label/{self.own}/golden"
        self.assertEqual(member, self.client.call("GET", "/groups/web")["instance"])
        self.assertIn("the size of disk vda (2 GB), disk vdc, the metadata a;",
                      self.warning("group", "set", "web", "-d", "golden", "-m", "c=3"))

    # ---- bounds

    @gate
    def test_no_file_gets_past_a_quota(self):
        self.limit(disk=0)
        self.assertIn("disk quota exceeded in namespace", self.fails(REFUSED, "image", "add", "u", self.empty))
        script = self.client.call("POST", "/artifacts", {"url": self.offer("script", b"echo")})["uuid"]
        self.assertIn("of 0 GB used", self.client.wait(script, "error", kind="artifacts")["error_message"])
        upload = self.client.call("POST", "/upload")["uuid"]
        self.assertIn("disk quota exceeded in namespace",
                      self.client.refused(507, "POST", f"/upload/{upload}", b"bytes"))
        self.limit(disk=1)
        self.assertEqual(5, self.client.call("POST", f"/upload/{upload}", b"bytes"))
        self.client.refused(507, "POST", "/instances", {"name": "box", **BLANK})
        self.sf("namespace", "clean", "--confirm")
        self.assertEqual([], self.client.call("GET", "/upload"))
        wait_for(lambda: not (self.node.storage / "blobs/uploads" / upload).exists(), 20, "its file is gone")

    def test_failed_instances_do_not_pile_up_and_can_still_be_rebuilt(self):
        self.limit(instances=10)
        broken = {**BLANK, "disk": [{"base": f"{self.empty}.missing"}]}
        for made in [self.client.call("POST", "/instances", {"name": f"f{n}", **broken}) for n in range(10)]:
            self.client.wait(made["uuid"], "error")
        self.assertIn("has 10 failed instances", self.client.refused(507, "POST", "/instances", {"name": "x", **BLANK}))
        self.sf("instance", "rebuild", "f0", self.empty)
        self.box()
