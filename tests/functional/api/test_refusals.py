# SPDX-License-Identifier: Apache-2.0
"""A request that would do something else than its author meant is refused. No case needs a guest that boots."""

import concurrent.futures
import csv
import json
import os
import tempfile
import urllib.parse
from typing import Any

from support import disk_images
from support.client import SSH_KEY, Client
from support.cluster import ci, cluster, gate, wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

pytestmark = gate
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
SPACES = "/auth/namespaces"
SECRET = "twelve chars"


class Refusals(SfTest):
    @classmethod
    def choose_node(cls):
        node = cluster().begin("h1", name="refusals", port=21480, storage="/srv/refusals",
                               LIBVIRT_URI="test:///default", CPU_OVERCOMMIT_RATIO=str(64 / os.cpu_count()))
        cls.addClassCleanup(node.kill)
        return node

    def setUp(self) -> None:
        self.client = self.new_namespace()
        self.own = self.client.namespace
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        for client in (self.client, self.admin):
            self.addCleanup(client.call, "DELETE", "/objects", {"confirm": True, "namespace": client.namespace})

    def box(self, name: str = "box", client: Client | None = None, **fields: Any) -> str:
        client = client or self.client
        return client.wait(client.call("POST", "/instances", {"name": name, **BLANK, **fields})["uuid"],
                           "created")["uuid"]

    def refusal(self, method: str, path: str, body: dict, client: Client | None = None) -> tuple:
        answer = (client or self.client).request(method, path, body)
        self.assertNotEqual(200, answer.status, (method, path, body))
        return answer.status, answer.json["reason"], answer.json.get("field")

    def sql(self, statement: str) -> None:
        self.bed.sql(self.node.database, statement)

    def add_image(self, client: Client, name: str, content: bytes) -> str:
        upload = client.begin_upload(disk_images.raw(content))
        return client.insist("PUT", f"/images/{name}", {"upload_uuid": upload}).json["url"]

    # ---- names of others

    @ci
    def test_an_administrators_bare_name_changes_nothing_of_a_tenant(self) -> None:
        self.client.call("POST", "/networks", {"name": "front", "netblock": "auto"})
        box = self.box(network=[{"network_uuid": "front"}])
        self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": BLANK})
        self.client.call("POST", "/instances/box/poweroff")
        self.client.take_named_snapshot(box, "first")
        for method, path, body in (
                ("DELETE", "/instances/box", {}), ("POST", "/instances/box/poweron", {}),
                ("POST", "/instances/box/ticket", {"to": "console"}), ("GET", "/instances/box/vdiconsolehelper", {}),
                ("POST", "/instances/box/agent/run", {"command_line": "true"}),
                ("PUT", "/instances/box/metadata/a", {"value": "b"}), ("DELETE", "/networks/front", {}),
                ("POST", "/groups/web", {"keep": 1})):
            self.assertIn(f"not found; did you mean {self.own}/{path.split('/')[2]}?",
                          self.admin.refused(404, method, path, body))
        for line in ("instance delete box", "instance start box", "instance float box --ports 22",
                     "instance restore box first --yes", "instance create copy --snapshot box/first", "ssh box true",
                     "cp box:file .", "network delete front", "group roll web"):
            done = self.run_sf(*line.split(), client=self.admin, HOME=self.home)
            self.assertNotEqual(0, done.returncode, line)
            self.assertRegex(done.stderr, rf"not found.*did you mean {self.own}/\w+\?", line)
        now, = self.client.call("GET", "/instances")
        self.assertEqual((box, "off", None), (now["uuid"], now["power_state"], now["interfaces"][0]["floating"]))

        self.assertEqual(box, self.admin.show("box")["uuid"], "a read still finds it")
        own = self.box(client=self.admin)
        self.assertEqual(own, self.admin.show("box")["uuid"])
        self.sf("instance", "delete", "box", client=self.admin)
        self.sf("instance", "start", f"{self.own}/box", client=self.admin)
        self.assertEqual(("deleted", "on"), (self.admin.show(own)["state"], self.client.show(box)["power_state"]))

    def test_advice_names_the_namespace_for_an_administrator(self) -> None:
        def plan(*flags: str, client: Client, **fields: str) -> str:
            lab = {"name": "lab", "instances": [{"name": "box", **BLANK, "network": [], **fields}]}
            words = ("--namespace", self.own, "apply", "-", *flags)
            return self.run_sf(*words, stdin=json.dumps(lab), client=client).stdout

        plan(client=self.client)
        self.client.call("POST", "/networks", {"name": "front", "netblock": "auto"})
        for client, name in ((self.client, "box"), (self.admin, f"{self.own}/box")):
            self.assertRegex(plan("--dry-run", client=client, ssh_key=SSH_KEY),
                             f"(?s)sf instance add-key {name};.*sf instance restore {name} --undo")
            self.warns(f"sf instance stop {name} ", "instance", "add-interface", name, "-n", "front", client=client)
            self.sf("instance", "delete", name, "--purge", client=client)
            plan(client=self.client)

    @ci
    def test_an_administrators_url_deletes_no_image_of_a_tenant(self) -> None:
        artifact = self.client.call("POST", "/artifacts", {"url": self.empty})["uuid"]
        self.client.wait(artifact, "created", kind="artifacts")
        self.admin.refused(404, "DELETE", f"/artifacts/{urllib.parse.quote(self.empty, safe='')}")
        self.fails(NOT_FOUND, "image", "delete", self.empty, client=self.admin)
        self.sf("image", "delete", self.empty, "--namespace", self.own, client=self.admin)

    @ci
    def test_a_name_that_means_another_image_for_the_caller_is_refused(self) -> None:
        theirs, ours = self.add_image(self.client, "lab", b"trap"), self.add_image(self.admin, "lab", b"meant")
        box = self.box()
        short = {"name": "new", "namespace": self.own, "image": "lab", "network": []}
        group = {"name": "web", "namespace": self.own, "keep": 0}
        for path, body in (("/instances", short), (f"/instances/{box}/rebuild", {"image": "lab"}),
                           ("/groups", {**group, "instance": {"image": "lab"}}),
                           ("/groups", {**group, "instance": {"image": "label:lab"}})):
            self.assertIn(f"lab means {theirs} in namespace {self.own}, but {ours} in yours",
                          self.admin.refused(409, "POST", path, body))
        self.assertEqual(ours, self.admin.call("POST", "/instances", {**short, "image": ours})["disks"][0]["image"])
        self.assertEqual(theirs, self.client.call("POST", "/instances", {**short, "name": "own"})["disks"][0]["image"])

    # ---- twins

    def test_only_the_long_request_makes_a_twin(self) -> None:
        box = self.box()
        self.client.call("POST", "/instances/box/poweroff")
        snapshot = self.client.take_named_snapshot(box, "first")["artifact_uuid"]
        self.sf("group", "create", "pool", "1", "128", "-d", "1")
        for path, body in (("/instances", {"image": self.empty}), ("/instances", {**BLANK, "unique_name": True}),
                           (f"/named-snapshots/{snapshot}/clone", {}), ("/groups/pool/take", {})):
            self.assertEqual((409, "name_in_use", "name"), self.refusal("POST", path, {"name": "box", **body}))
        for line in ("instance create box 1 128 -d 1", f"run {self.empty} --name box -- true"):
            self.assertIn("box already exists", self.run_sf(*line.split(), HOME=self.home).stderr)
        self.assertEqual(box, self.client.show("box")["uuid"])
        self.box()
        self.client.refused(400, "GET", "/instances/box")

    def test_one_of_several_requests_gets_a_name(self) -> None:
        def create(_: int) -> int:
            return self.client.request("POST", "/instances", {"name": "box", **BLANK, "unique_name": True}).status

        with concurrent.futures.ThreadPoolExecutor(6) as threads:
            self.assertEqual([200] + [409] * 5, sorted(threads.map(create, range(6))))

    def test_the_name_of_an_instance_that_is_being_deleted_is_free(self) -> None:
        old = self.box()
        self.sql(f"UPDATE instances SET state = 'delete-wait', node = 'away' WHERE uuid = '{old}'")
        self.addCleanup(self.sql, f"UPDATE instances SET node = '{self.node.name}', version = version + 1"
                                  f" WHERE uuid = '{old}'")
        self.assertEqual(self.box(unique_name=True), self.client.show("box")["uuid"])

    # ---- keys

    def test_a_second_invitation_needs_the_name_of_a_further_key(self) -> None:
        self.assertIn("--keyname", self.fails(REFUSED, "namespace", "invite", self.own, client=self.admin))
        self.assertEqual(["k"], self.client.call("GET", f"{SPACES}/{self.own}/keys"))
        self.sf("namespace", "invite", self.own, "--keyname", "laptop", client=self.admin)
        self.sf("namespace", "invite", self.own)
        self.assertEqual(3, len(self.client.call("GET", f"{SPACES}/{self.own}/keys")))

    @ci
    def test_a_key_is_replaced_only_on_request(self) -> None:
        def logs_in(key: str) -> bool:
            return self.client.bare("POST", "/auth", {"namespace": self.own, "key": key}).status == 200

        self.assertIn("12 characters", self.fails(USAGE, "namespace", "add-key", self.own, "ci", SECRET[:-1]))
        self.sf("namespace", "add-key", self.own, "ci", SECRET)
        self.fails(USAGE, "namespace", "update-key", self.own, "ci", "1")
        for words in (("invite", self.own, "--keyname", "ci"), ("add-key", self.own, "ci", "another secret")):
            self.assertIn("--replace", self.fails(REFUSED, "namespace", *words))
        self.assertEqual((409, "name_in_use", None), self.refusal(
            "POST", SPACES, {"namespace": self.own, "key_name": "ci", "key": "another secret"}, self.admin))
        self.assertTrue(logs_in(SECRET))
        self.sf("namespace", "add-key", self.own, "ci", "another secret", "--replace")
        self.assertEqual([False, True], [logs_in(SECRET), logs_in("another secret")])
        self.client.call("POST", f"{SPACES}/{self.own}/keys", {"key_name": "ci", "key": "1"})  # as sf-client does
        self.assertTrue(logs_in("1"))

    # ---- tags and formulas

    def test_each_way_checks_new_tags_and_keeps_stored_ones(self) -> None:
        box = self.box()
        group = {"name": "web", "keep": 0, "instance": BLANK}
        self.client.call("POST", "/groups", group)
        for tag in ("web,db", "=1+1", " a"):
            tagged = {**BLANK, "metadata": {"tags": [tag]}}
            for method, path, body in (
                    ("POST", "/instances", {"name": "new", **tagged}),
                    ("PUT", "/instances/box", {"name": "box", **tagged}),
                    ("PUT", "/instances/box/metadata/tags", {"value": [tag]}),
                    ("POST", "/instances/box/tags", {"add": [tag]}),
                    ("POST", "/groups", {**group, "name": "new", "instance": tagged}),
                    ("POST", "/groups/web", {"instance": tagged}),
                    ("PUT", "/groups/web", {**group, "instance": tagged})):
                self.assertIn("tag", self.client.refused(400, method, path, body))
            lab = {"name": "lab", "instances": [{"name": "new", **tagged}]}
            self.assertIn("tag", self.run_sf("apply", "-", stdin=json.dumps(lab)).stderr)
        self.assertEqual([{}], [one["metadata"] for one in self.client.call("GET", "/instances")])

        stored = "JSON_OBJECT('tags', JSON_ARRAY('web,db'))"
        self.sql(f"UPDATE instances SET metadata = {stored}, version = version + 1 WHERE uuid = '{box}';"
                 f"UPDATE instance_groups SET wanted = JSON_SET(wanted, '$.metadata', {stored}), version = version + 1"
                 f" WHERE namespace = '{self.own}'")
        self.client.call("PUT", "/instances/box", {"name": "box", **BLANK, "metadata": {"tags": ["web,db", "a"]}})
        self.sf("instance", "rebuild", "box", "--yes")
        self.sf("group", "set", "web", "--keep", "1", "--memory", "128")
        self.assertEqual([["web,db", "a"], ["web,db"]],
                         [self.client.show(name)["metadata"]["tags"] for name in ("box", "web-1")])

    def test_untag_fails_for_a_tag_that_is_not_there(self) -> None:
        self.box(metadata={"tags": ["prod", "web"]})
        self.assertIn("'PROD' not found", self.fails(NOT_FOUND, "instance", "untag", "box", "web", "PROD"))
        self.assertEqual(["prod", "web"], self.client.show("box")["metadata"]["tags"])

    def test_a_spreadsheet_runs_no_name(self) -> None:
        self.add_image(self.client, "disk", b"any")
        blob = self.client.call("GET", "/images/disk")["blob_uuid"]
        for name in ("=1+1", "+1", "-a", "@a"):
            for method, path, body in (("POST", "/networks", {"name": name, "netblock": "auto"}),
                                       ("PUT", f"/images/{name}", {"blob_uuid": blob}),
                                       ("POST", f"/label/{name}", {"blob_uuid": blob}),
                                       ("POST", f"/artifacts/upload/{name}", {"blob_uuid": blob}),
                                       ("POST", f"{SPACES}/{self.own}/keys", {"key_name": name, "key": SECRET})):
                self.client.refused(400, method, path, body)
        network = self.client.call("POST", "/networks", {"name": "old", "netblock": "auto"})["uuid"]
        self.sql(f"UPDATE networks SET name = '=SUM(1,1)', version = version + 1 WHERE uuid = '{network}'")
        self.client.call("PUT", f"/networks/{network}", {"name": "=SUM(1,1)", "netblock": "auto", "provide_dns": True})
        row, = csv.DictReader(self.sf("--simple", "network", "list").splitlines())
        self.assertEqual("'=SUM(1,1)", row["name"])

    # ---- fields that would have no effect

    def test_a_field_without_effect_is_refused(self) -> None:
        for method, path, body, field in (
                ("POST", "/instances", {"name": "a", **BLANK, "configdrive": "none", "ssh_key": SSH_KEY}, "ssh_key"),
                ("POST", "/instances", {"name": "a", **BLANK, "spare_disk": 8}, "spare_disk"),
                ("POST", SPACES, {"namespace": "keyless", "key": SECRET}, "key"),
                ("POST", f"{SPACES}/keyless/invitations", {"replace": True}, "replace"),
                ("POST", "/upload", {"shared": True}, "shared"),
                ("GET", "/events", {"event_type": "adit"}, "event_type")):
            self.assertEqual((400, "invalid", field), self.refusal(method, path, body, self.admin))

    @ci
    def test_a_network_gets_no_reach_beyond_its_namespace(self) -> None:
        network = {"name": "ci", "netblock": "auto", "reach": ["example.com"]}
        self.client.call("POST", "/networks", network)
        self.admin.call("PUT", f"{SPACES}/{self.own}/reach", {"reach": ["192.0.2.0/24"]})
        for entry in ("10.0.5.7", "192.0.0.0/16", "example.org", "internet"):
            wider = {"reach": ["192.0.2.7", entry]}
            for method, path, body in (("POST", "/networks", {**network, **wider, "name": "new"}),
                                       ("PUT", "/networks/ci", {**network, **wider}),
                                       ("PUT", "/networks/ci/reach", wider)):
                self.assertEqual((403, "forbidden", "reach"), self.refusal(method, path, body))
        self.client.call("PUT", "/networks/ci", {**network, "reach": ["example.com", "192.0.2.7"]})
        wait_for(lambda: self.client.call("GET", "/networks/ci")["reachable"] == ["192.0.2.7/32"], 10,
                 "an entry that it had before is no obstacle")
