# SPDX-License-Identifier: Apache-2.0
"""Tests the short form of a request, whole requests for objects that exist, and dry runs. The nodes have libvirt's test
driver, because no case needs a guest."""

import concurrent.futures
import os
import signal
import uuid

from support import disk_images
from support.cluster import cluster, gate, wait_for
from support.three_nodes import ThreeNodes

BOX = {"name": "box", "cpus": 1, "memory": 64, "disk": [{"size": 1}]}
FRONT = {"name": "front", "netblock": "10.47.0.0/24"}


class Changes(ThreeNodes):
    prefix, port = "changes", 18300
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": str(16 / os.cpu_count())}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = cls.nodes[0].client()
        cls.image = cluster().images.offer("/changes/image", disk_images.qcow2())

    def setUp(self):
        super().setUp()
        self.wait_well()
        self.namespace = f"t-{uuid.uuid4().hex[:6]}"
        self.admin.call("POST", "/auth/namespaces", {"namespace": self.namespace, "key_name": "k", "key": "secret"})
        self.client = self.nodes[0].client(self.namespace, "secret")
        self.addCleanup(self.delete_instances)

    def delete_instances(self):
        for instance in self.client.call("DELETE", "/instances", {"confirm": True}):
            self.admin.wait(instance, "deleted")

    def create(self, request):
        return self.client.wait(self.client.call("POST", "/instances", request)["uuid"], "created")

    def put(self, request, path="/instances/box"):
        return self.client.insist("PUT", path, request)

    def verdict(self, request, path="/instances/box"):
        answer = self.put(request, path)
        self.assertEqual(200, answer.status, answer)
        return answer.json["verdict"], [one["field"] for one in answer.json["differences"]]

    def refusal(self, answer):
        return answer.status, answer.json.get("reason"), answer.json.get("field")

    def set_label(self, data):
        upload = self.client.call("POST", "/upload")["uuid"]
        self.client.request("POST", f"/upload/{upload}", data, {"Content-Type": "application/octet-stream"})
        blob = self.client.call("POST", f"/artifacts/upload/{upload[:8]}", {"upload_uuid": upload})["blob_uuid"]
        self.client.call("POST", "/label/ci", {"blob_uuid": blob})
        return blob

    def test_a_name_and_an_image_are_enough_also_at_the_same_time(self):
        short = {"name": "box", "image": self.image}
        self.assertIn("node", self.client.call("POST", "/instances", {**short, "dry_run": True}))
        self.assertEqual((507, "no_room", None),
                         self.refusal(self.client.request("POST", "/instances", {**short, "cpus": 900})))
        self.assertEqual((404, "not_found", "image"),
                         self.refusal(self.client.request("POST", "/instances", {**short, "image": "label:none"})))
        self.assertEqual([], self.client.call("GET", "/networks"))

        requests = [{**short, "name": f"box{n}", "spare_disk": 1, "memory": 64} for n in range(3)] + [short]
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            box = list(pool.map(self.create, requests))[-1]
        network, = self.client.call("GET", "/networks")
        self.assertEqual(("default", True), (network["name"], network["provide_dns"]))
        self.assertEqual((1, 1024, 8, None, self.image, network["uuid"]),
                         (box["cpus"], box["memory"], box["spare_disk"], box["ssh_key"], box["disk_spec"][0]["base"],
                          box["interfaces"][0]["network_uuid"]))
        self.assertEqual(("unchanged", []), self.verdict(short))

        group = self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": {"image": self.image}})
        self.assertEqual({"cpus": 1, "memory": 1024, "spare_disk": 8, "disk": box["disk_spec"],
                          "network": [{"network_uuid": "default"}]}, group["instance"])

    @gate
    def test_the_agent_is_chosen_once_and_an_unset_field_matches_either_choice(self):
        self.assertEqual((400, "invalid", "agent"), self.refusal(
            self.client.request("POST", "/instances", {**BOX, "agent": True, "side_channels": []})))
        self.assertFalse(self.create({**BOX, "agent": False})["has_agent"])
        self.assertEqual(("unchanged", []), self.verdict(BOX))
        self.assertEqual(("replace", ["agent"]), self.verdict({**BOX, "agent": True, "replace": True, "dry_run": True}))
        self.assertFalse(self.client.call("POST", "/instances/box/rebuild")["has_agent"])

        member = {key: value for key, value in BOX.items() if key != "name"}
        self.client.call("POST", "/groups", {"name": "web", "instance": member})
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 30, "the group is complete")
        before = self.client.show("web-1")
        self.assertTrue(before["has_agent"])
        for agent, verdict in ((True, ("in_place", ["instance.agent"])), (None, ("unchanged", []))):
            request = {"name": "web", "instance": {**member, "agent": agent}}
            self.assertEqual(verdict, self.verdict(request, "/groups/web"))
        self.assertEqual([(before["uuid"], "ready")],
                         [(one["uuid"], one["state"]) for one in self.client.call("GET", "/groups/web")["members"]])
        self.assertEqual((409, "must_replace", "instance.agent"), self.refusal(
            self.put({"name": "web", "instance": {**member, "agent": False}}, "/groups/web")))

    def test_a_dry_run_finds_what_the_real_call_finds(self):
        self.client.call("POST", "/networks", FRONT)
        fixed = {**BOX, "network": [{"network_uuid": "front", "address": "10.47.0.9"}], "ports": [{"port": 80}]}
        self.create(fixed)
        self.admin.call("PUT", f"/auth/namespaces/{self.namespace}/limits", {"cpus": 2})
        for request, expected in (
                (fixed, (409, "address_in_use", "network[0].address")),
                ({**fixed, "network": [{"network_uuid": "front"}]}, (409, "address_in_use", "ports")),
                ({**BOX, "cpus": 2}, (507, "quota_exceeded", None)),
                ({**BOX, "network": [{"network_uuid": "back"}]}, (404, "not_found", "network[0].network_uuid"))):
            for dry_run in (True, False):
                with self.subTest(request=request, dry_run=dry_run):
                    answer = self.client.request("POST", "/instances", {**request, "name": "two", "dry_run": dry_run})
                    self.assertEqual(expected, self.refusal(answer))
        self.assertEqual(["box"], [one["name"] for one in self.client.call("GET", "/instances")])

    @gate
    def test_a_deleted_network_is_not_found_by_its_uuid(self):
        gone = self.client.call("POST", "/networks", FRONT)["uuid"]
        self.client.call("DELETE", f"/networks/{gone}")
        member = {key: value for key, value in BOX.items() if key != "name"}
        self.create(BOX)
        self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": member})
        member["network"] = [{"network_uuid": gone}]
        for method, path, request in (("POST", "/instances", {**member, "name": "two"}),
                                      ("PUT", "/instances/box", {**member, "name": "box"}),
                                      ("POST", "/groups", {"name": "pool", "keep": 0, "instance": member}),
                                      ("POST", "/groups/web", {"instance": member}),
                                      ("PUT", "/groups/web", {"name": "web", "keep": 0, "instance": member})):
            with self.subTest(method=method, path=path):
                field = "instance." * ("instance" in request) + "network[0].network_uuid"
                self.assertEqual((404, "not_found", field), self.refusal(self.client.request(method, path, request)))

    def test_changes_in_place_and_a_replacement_keep_addresses_and_restrictions(self):
        for network in (FRONT, {"name": "back", "netblock": "10.47.1.0/24"}):
            self.client.call("POST", "/networks", network)
        front = {"network_uuid": "front", "float": True}
        old = self.create({**BOX, "network": [{**front, "open_ports": [22]}], "delete_after": 3600})
        request = {**BOX, "network": [front], "ports": [{"port": 443, "to": 8443}], "metadata": {"a": "b"}}
        changes = ("in_place", ["delete_after", "metadata", "ports"])
        self.assertEqual((changes, old), (self.verdict({**request, "dry_run": True}), self.client.show("box")))
        self.assertEqual((changes, ("unchanged", [])), (self.verdict(request), self.verdict(request)))

        request.update(memory=96, network=[{"network_uuid": "back"}, front], ports=[{"port": 443, "network": "front"}])
        self.assertEqual((409, "must_replace", "memory"), self.refusal(self.put(request)))
        change = self.put({**request, "replace": True}).json
        self.assertIn({"field": "memory", "from": 64, "to": 96, "in_place": False}, change["differences"])
        new = self.client.wait(change["uuid"], "created")
        for field in ("uuid", "ipv4", "macaddr", "floating"):
            self.assertEqual(old["interfaces"][0][field], new["interfaces"][1][field])
        self.assertEqual(([22], [{"port": 443, "to": 443}], None),
                         (new["interfaces"][1]["open_ports"], new["interfaces"][1]["published"], new["delete_at"]))

        request.update(network=[{"network_uuid": "back"}, {"network_uuid": "back", "float": True}], ports=[])
        moved = self.client.wait(self.put({**request, "replace": True}).json["uuid"], "created")
        self.assertEqual([22], moved["interfaces"][1]["open_ports"])
        self.assertEqual([], self.client.call("GET", "/networks/front/interfaces"))

    def test_a_restriction_moves_with_the_float_to_an_interface_that_had_none(self):
        for network in (FRONT, {"name": "back", "netblock": "10.47.1.0/24"}):
            self.client.call("POST", "/networks", network)
        back = {"network_uuid": "back"}
        self.create({**BOX, "network": [{"network_uuid": "front", "float": True, "open_ports": [22]}, back]})
        change = self.put({**BOX, "network": [{**back, "float": True}], "replace": True}).json
        self.assertEqual([22], self.client.wait(change["uuid"], "created")["interfaces"][0]["open_ports"])

    @gate
    def test_only_a_rebuild_follows_a_name_that_has_moved(self):
        first = self.set_label(disk_images.qcow2("2M"))
        request = {**BOX, "disk": [{"base": "label:ci"}]}
        self.create(request)
        second = self.set_label(disk_images.qcow2("3M"))
        self.assertEqual(("unchanged", []), self.verdict(request))
        replaced = self.client.wait(self.put({**request, "cpus": 2, "replace": True}).json["uuid"], "created")
        rebuilt = self.client.wait(self.client.insist("POST", "/instances/box/rebuild").json["uuid"], "created")
        self.assertEqual([first, second], [one["disks"][0]["blob_uuid"] for one in (replaced, rebuilt)])

    @gate
    def test_the_successor_of_a_stopped_guest_stays_although_another_node_has_more_room(self):
        node = self.create(BOX)["node"]
        self.create({**BOX, "name": "neighbour", "cpus": 8, "placed_on": node})
        self.client.call("POST", "/instances/box/poweroff")
        change = self.put({**BOX, "memory": 65, "replace": True}).json
        self.assertEqual(node, self.client.wait(change["uuid"], "created")["node"])

    def test_an_answer_that_is_sent_back_does_not_cost_the_disks(self):
        self.client.call("POST", "/networks", FRONT)
        shown = {**self.create({**BOX, "network": [{"network_uuid": "front"}]}), "replace": True}
        self.assertEqual((400, "invalid"), self.refusal(self.put(shown))[:2])
        for field in ("disk_spec", "interfaces"):
            self.assertIn("is a response field", self.put({**BOX, "replace": True, field: shown[field]}).error)

    @gate
    def test_a_mistyped_address_is_called_so(self):
        self.client.call("POST", "/networks", FRONT)
        request = {**BOX, "network": [{"network_uuid": "front", "address": "10.47.5"}]}
        self.assertIn("10.47.5 is not an IPv4 address", self.client.refused(400, "POST", "/instances", request))

    def test_on_another_node_the_successor_waits_for_the_old_guest(self):
        here, there = self.nodes
        old = self.create({**BOX, "placed_on": there.name})
        there.freeze()
        try:
            change = self.client.call("PUT", "/instances/box", {**BOX, "placed_on": here.name, "replace": True})
            # The node has built a later instance, so it has seen the successor.
            self.create({**BOX, "name": "later", "placed_on": here.name})
            waiting = self.client.show(change["uuid"])
        finally:
            os.kill(there.pid, signal.SIGCONT)
            there.thaw()
        self.assertEqual(("initial", there.name), (waiting["state"], waiting["waits_for_node"]))
        self.assertEqual(here.name, self.client.wait(change["uuid"], "created")["node"])
        wait_for(lambda: not there.folder(old["uuid"]).exists(), 30, "the old disks have left")
        self.assertIn(old["uuid"], there.kept())

    def test_the_old_disks_go_to_lost_found_if_the_successor_fails(self):
        node = self.nodes[0]
        old = self.create({**BOX, "placed_on": node.name})
        self.set_label(b"too short")
        # Only the node that builds an instance finds out that this file is not an NVRAM.
        broken = {**BOX, "placed_on": node.name, "uefi": True, "nvram_template": "label:ci", "replace": True}
        change = self.put(broken).json
        self.assertTrue(change["keeps_old_disks"])
        self.assertIn("the old disks go to lost-found", self.client.wait(change["uuid"], "error")["error_message"])
        wait_for(lambda: old["uuid"] in (listed := node.tool("lost-found", "--json").stdout) and "successor" in listed,
                 30, "the old disks are in lost-found", lambda: node.tool("lost-found", "--json").stdout)

    def test_a_replacement_without_space_for_both_needs_purge(self):
        node = self.nodes[0]
        limit = self.admin.call("GET", f"/nodes/{node.name}")["limit"]["disk_gb"]
        request = {**BOX, "placed_on": node.name, "disk": [{"size": limit * 2 // 3}]}
        old = self.create(request)
        for method, path, body in (("POST", "/instances/box/rebuild", {"dry_run": True}),
                                   ("POST", "/instances/box/rebuild", {}),
                                   ("PUT", "/instances/box", {**request, "cpus": 2, "replace": True})):
            answer = self.client.request(method, path, body)
            self.assertEqual((409, "must_purge", old), (answer.status, answer.json["reason"], self.client.show("box")))
        self.client.refused(507, "POST", "/instances/box/rebuild", {"cpus": 1024})
        self.client.wait(self.client.call("POST", "/instances/box/rebuild", {"purge": True})["uuid"], "created")
        self.assertNotIn(old["uuid"], node.kept())
        self.assertFalse(node.folder(old["uuid"]).exists())

    @gate
    def test_a_group_changes_the_metadata_of_its_members_in_place(self):
        request = {"name": "web", "instance": {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "metadata": {"a": "b"}}}
        self.client.call("POST", "/groups", request)
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 30, "the group is complete")
        member = self.client.show("web-1")["uuid"]
        request["instance"].update(metadata={"c": "d"}, disk=[{"size": 1, "type": "disk"}])
        self.assertEqual(("in_place", ["instance.metadata"]), self.verdict(request, "/groups/web"))
        self.assertEqual(({"c": "d"}, True),
                         (self.client.show(member)["metadata"], self.client.call("GET", "/groups/web")["complete"]))
        request["instance"]["cpus"] = 2
        self.assertEqual((409, "must_replace", "instance.cpus"), self.refusal(self.put(request, "/groups/web")))

    def test_steps_are_tried_together_and_only_on_the_callers_objects(self):
        old = self.create(BOX)
        self.admin.call("PUT", f"/auth/namespaces/{self.namespace}/limits", {"instances": 1})
        steps = [{"kind": "network", "request": FRONT},
                 {"kind": "instance", "request": {**BOX, "name": "two", "network": [{"network_uuid": "front"}]}},
                 {"kind": "instance", "uuid": old["uuid"]}]
        self.assertEqual([(0, "create"), (2, "delete"), (1, "create")],
                         [(one["step"], one["verdict"])
                          for one in self.client.call("POST", "/dry-run", {"steps": steps})])
        self.assertEqual((507, "quota_exceeded", "steps[1]"),
                         self.refusal(self.client.request("POST", "/dry-run", {"steps": steps[:2]})))
        self.admin.call("POST", "/auth/namespaces", {"namespace": "stranger", "key_name": "k", "key": "secret"})
        self.nodes[0].client("stranger", "secret").refused(404, "POST", "/dry-run", {"steps": steps[2:]})
        self.assertEqual(([old], []), (self.client.call("GET", "/instances"), self.client.call("GET", "/networks")))

    def test_whoever_asks_for_a_dry_run_never_gets_the_real_call(self):
        box = self.create(BOX)
        for method, path, body in (("POST", "/instances/box/rebuild?dry_run=true", {}),
                                   ("PUT", "/instances/box?dry-run=1", {**BOX, "metadata": {"a": "b"}}),
                                   ("DELETE", "/instances/box", {"dry_run": True}),
                                   ("POST", "/networks", {**FRONT, "dryRun": True})):
            with self.subTest(path):
                self.assertRegex(self.client.refused(400, method, path, body), "(?i)^dry[-_]?run ")
        now = self.client.show("box")
        self.assertEqual((box["uuid"], "created", {}), (now["uuid"], now["state"], now["metadata"]))
        self.assertEqual([], self.client.call("GET", "/networks"))

    @gate
    def test_a_refusal_names_the_field(self):
        self.create(BOX)
        # Only the tags of an instance must be a list.
        self.client.call("POST", "/networks", {**FRONT, "metadata": {"tags": "text"}})
        for method, path, body, expected in (
                ("POST", "/instances", {**BOX, "metadata": {"tags": "text"}}, (400, "invalid", "metadata.tags")),
                ("PUT", "/instances/box", {**BOX, "name": "other", "replace": True}, (400, "invalid", "name")),
                ("PUT", "/networks/front", {**FRONT, "name": "other", "replace": True}, (400, "invalid", "name")),
                ("POST", "/instances", {**BOX, "placed_on": "nowhere"}, (404, "not_found", "placed_on")),
                ("POST", "/instances", {"name": "a", "image": ""}, (400, "invalid", "image"))):
            with self.subTest(body):
                self.assertEqual(expected, self.refusal(self.client.request(method, path, body)))

    @gate
    def test_the_members_of_a_group_must_fit_and_its_health_check_has_a_default(self):
        group = {"name": "web", "keep": 0, "instance": {**BOX, "name": None}}
        self.admin.call("PUT", f"/auth/namespaces/{self.namespace}/limits", {"cpus": 2})
        steps = [{"kind": "group", "request": {**group, "keep": 2}}]
        self.assertEqual("create", self.client.call("POST", "/dry-run", {"steps": steps})[0]["verdict"])
        made = self.client.call("POST", "/groups", {**group, "ready": "agent"})
        steps = [{"kind": "group", "uuid": made["uuid"], "request": {**group, "keep": 3}}]
        self.assertEqual((507, "quota_exceeded", "steps[0].request.keep"),
                         self.refusal(self.client.request("POST", "/dry-run", {"steps": steps})))
        self.assertEqual(("in_place", ["ready"]), self.verdict(group, "/groups/web"))
        self.assertEqual("created", self.client.call("GET", "/groups/web")["ready"])
