# SPDX-License-Identifier: Apache-2.0
"""Namespaces with a budget, and their children. test_family_rights.py tries every route for them."""

import collections
import concurrent.futures
import json
import tempfile
import uuid

from support import disk_images
from support.client import Client
from support.cluster import Node, core, gate, wait_for
from support.sf_program import NOT_ALLOWED, NOT_FOUND, REFUSED, SfCommands
from support.three_nodes import ThreeNodes

SPACES = "/auth/namespaces"


class Delegation(SfCommands, ThreeNodes):
    """Each test has a parent of its own, whose client is `self.client`."""

    prefix, port = "delegation", 23200
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": "16"}

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.node, self.admin = self.nodes[0], self.nodes[0].client()
        self.name = f"net{uuid.uuid4().hex[:6]}"
        self.client = self.make_namespace(self.name)
        self.delegate(cpus=10, namespaces=20)

    def make_namespace(self, name: str) -> Client:
        self.admin.call("POST", SPACES, {"namespace": name, "key_name": "k", "key": "secret"})
        return self.node.client(name, "secret")

    def delegate(self, expect: int = 200, **budget: int | None) -> dict:
        return self.admin.call("PUT", f"{SPACES}/{self.name}/budget", budget, expect)

    def space(self, child: str) -> str:
        return f"{SPACES}/{self.name}.{child}"

    def invite(self, child: str, **limits: int) -> Client:
        made = self.client.call("POST", f"{self.space(child)}/invitations", {"limits": limits or {"cpus": 2}})
        return self.node.client(made["namespace"], made["key"])

    def limit(self, child: str, expect: int = 200, **limits: int | None) -> dict:
        return self.client.call("PUT", f"{self.space(child)}/limits", limits, expect)

    def assigned(self) -> dict:
        return self.client.call("GET", f"{SPACES}/{self.name}")["assigned"]

    def add_image(self, owner: Client, name: str, size: str) -> dict:
        upload = owner.begin_upload(disk_images.qcow2(size))
        answer = owner.insist("PUT", f"/images/{name}", {"upload_uuid": upload})
        self.assertEqual(200, answer.status, answer)
        return answer.json

    def in_parallel(self, calls: list[tuple[str, str, dict]]) -> collections.Counter:
        """Sends the calls to both nodes in turn, and counts their statuses."""
        clients = [node.client(self.name, "secret") for node in self.nodes]
        for client in clients:
            client.log_in()
        with concurrent.futures.ThreadPoolExecutor(len(calls)) as threads:
            answers = [threads.submit(clients[i % 2].request, *call) for i, call in enumerate(calls)]
        return collections.Counter(answer.result().status for answer in answers)

    # ---- the budget ------------------------------------------------------------------------------

    @gate
    def test_parallel_invitations_fill_the_budget_and_no_more(self) -> None:
        calls = [("POST", f"{self.space(f's{i}')}/invitations", {"limits": {"cpus": 2}}) for i in range(12)]
        self.assertEqual({200: 5, 507: 7}, self.in_parallel(calls))
        self.assertEqual(1 + 5, sum(one["name"].startswith(self.name) for one in self.admin.call("GET", SPACES)))
        self.assertEqual((10, 5), (self.assigned()["cpus"], self.assigned()["namespaces"]))

    @gate
    def test_parallel_changes_of_quotas_and_of_the_number_of_children_fit(self) -> None:
        self.delegate(namespaces=8)
        calls = [("POST", SPACES, {"namespace": f"{self.name}.s{i}"}) for i in range(12)]
        self.assertEqual({200: 8, 507: 4}, self.in_parallel(calls))
        calls = [("PUT", f"{SPACES}/{one['name']}/limits", {"cpus": 3}) for one in self.admin.call("GET", SPACES)
                 if one["parent"] == self.name]
        self.assertEqual({200: 3, 507: 5}, self.in_parallel(calls))

    @gate
    def test_one_of_several_invitations_gets_a_name(self) -> None:
        call = ("POST", f"{self.space('ann')}/invitations", {"limits": {"cpus": 1}})
        self.assertEqual({200: 1, 409: 5}, self.in_parallel([call] * 6))

    @gate
    def test_a_child_counts_with_its_use_until_its_content_is_gone(self) -> None:
        ann = self.invite("ann", cpus=8)
        self.invite("bob", cpus=0)
        instance = ann.wait(ann.create("big", cpus=8)["uuid"], "created")["uuid"]
        self.limit("ann", cpus=0)
        self.assertEqual(8, self.assigned()["cpus"])
        refusal = self.limit("bob", 507, cpus=3)
        self.assertEqual("quota_exceeded", refusal["reason"])
        self.assertIn(f"11 needed, 10 allowed; {self.name}.ann is over its quota, so its usage of 8 is counted",
                      refusal["error"])
        self.client.refused(507, "POST", f"{self.space('cat')}/invitations", {"limits": {"cpus": 3}})
        self.client.refused(404, "GET", self.space("cat"))
        self.client.refused(400, "DELETE", self.space("ann"))
        ann.delete(instance)
        self.limit("bob", cpus=10)

    def test_a_child_with_the_disks_of_a_failed_instance_stays(self) -> None:
        ann = self.invite("ann")
        instance = ann.wait(ann.create("box")["uuid"], "created")["uuid"]
        self.bed.sql(self.database, f"UPDATE instances SET state = 'error' WHERE uuid = '{instance}'")
        self.assertIn("still has 1 instance", self.client.refused(400, "DELETE", self.space("ann")))

    @gate
    def test_no_child_is_without_a_limit_that_the_budget_has(self) -> None:
        self.invite("ann")
        self.limit("ann", 507, cpus=None)
        self.admin.refused(507, "PUT", f"{self.space('ann')}/limits", {"cpus": 11})
        self.assertIn(f"{self.name}.ann would have none", self.delegate(507, memory=1024)["error"])
        self.limit("ann", memory=512)
        self.delegate(memory=1024)
        self.delegate(507, memory=511)
        answer = self.client.request("POST", f"{self.space('bob')}/invitations", {"limits": {"cpus": 1}})
        self.assertIn("limit of 0 for memory", answer.warning)
        self.assertEqual({"cpus": 1, "memory": 0}, self.client.call("GET", self.space("bob"))["limits"])

    @gate
    def test_the_limit_of_the_parent_stands_in_for_a_missing_budget(self) -> None:
        own = f"{SPACES}/{self.name}/limits"
        view = self.admin.call("PUT", own, {"cpus": 1, "networks": 3, "devices": 1})
        self.assertEqual({"cpus": 10, "networks": 3, "namespaces": 20}, view["effective_budget"])
        self.invite("ann", cpus=10, networks=3)
        self.limit("ann", 507, networks=4)
        self.admin.refused(507, "PUT", own, {"networks": 2})

    def test_devices_ports_and_lans_are_the_administrators_to_give(self) -> None:
        self.admin.call("PUT", f"{SPACES}/{self.name}/limits", {"devices": 2})
        self.admin.call("PUT", f"{SPACES}/{self.name}/public-ports", {"ports": "80"})
        self.client.refused(403, "POST", f"{self.space('ann')}/invitations", {"limits": {"devices": 1}})
        self.invite("ann")
        view = self.client.call("GET", self.space("ann"))
        self.assertEqual(({"cpus": 2}, None), (view["limits"], view["public_ports"]))
        self.admin.call("PUT", f"{self.space('ann')}/limits", {"devices": 1})
        for devices in (2, None):
            self.limit("ann", 403, devices=devices)
        self.assertEqual({"cpus": 3, "devices": 1}, self.limit("ann", cpus=3)["limits"])
        self.client.refused(403, "POST", "/networks", {
            "name": "lan", "namespace": f"{self.name}.ann", "netblock": "10.2.0.0/24", "bridge": "br0",
            "range": "10.2.0.8-10.2.0.9"})

    def test_a_parent_cannot_delete_a_child_that_has_a_lan(self) -> None:
        ann = self.invite("ann")
        instance = ann.create("box")["uuid"]
        self.admin.call("POST", "/networks", {"name": "lan", "namespace": ann.namespace, "netblock": "10.2.0.0/24",
                                              "bridge": "br0", "range": "10.2.0.8-10.2.0.9"})
        self.assertIn("on a LAN", self.fails(REFUSED, "namespace", "delete", ann.namespace, "--with-content"))
        ann.wait(instance, "created")

    # ---- the relation ----------------------------------------------------------------------------

    def test_there_is_one_level_and_a_parent_outlives_its_children(self) -> None:
        ann = self.invite("ann")
        for name in (ann.namespace, "system"):
            self.admin.refused(409, "PUT", f"{SPACES}/{name}/budget", {"namespaces": 1})
        self.admin.refused(400, "POST", SPACES, {"namespace": f"{ann.namespace}.x", "parent": ann.namespace})
        self.delegate(409, cpus=None, namespaces=None)
        kept = self.client.create("kept")["uuid"]
        whole = {"confirm": True, "namespace": self.name, "with_namespace": True}
        self.assertIn("1 child", self.admin.refused(400, "DELETE", f"{SPACES}/{self.name}"))
        self.assertIn("children", self.admin.refused(400, "DELETE", "/objects", whole))
        self.client.refused(403, "DELETE", "/objects", {**whole, "children": True})
        self.client.wait(kept, "created")
        ann.create("box")
        self.sf("namespace", "delete", self.name, "--with-content", "--children", client=self.admin)
        self.assertNotIn(self.name, self.sf("namespace", "list", client=self.admin))

        again = self.make_namespace(self.name)
        self.make_namespace(ann.namespace)
        self.assertEqual([None], [one["budget"] for one in again.call("GET", SPACES)])

    def test_a_namesake_is_no_child(self) -> None:
        for name in ("other", f"{self.name}x.ann", f"{self.name}.", "system"):
            self.assertIn("must begin with", self.client.refused(400, "POST", SPACES, {"namespace": name}))
        self.client.refused(403, "POST", SPACES, {"namespace": "other.ann", "parent": "other"})
        self.invite("ann")
        self.client.call("DELETE", self.space("ann"))
        made = self.admin.request("POST", SPACES, {"namespace": f"{self.name}.ann"})
        self.assertEqual(None, made.json["parent"])
        self.assertIn("is not a child", made.warning)
        self.client.refused(404, "GET", self.space("ann"))
        self.client.refused(409, "POST", SPACES, {"namespace": f"{self.name}.ann", "key_name": "k", "key": "k"})
        self.client.refused(409, "POST", f"{self.space('ann')}/invitations")
        self.admin.refused(409, "POST", f"{self.space('ann')}/invitations", {"parent": self.name})
        self.assertEqual([], self.admin.call("GET", f"{self.space('ann')}/keys"))

    @gate
    def test_a_child_cannot_lock_its_parent_out(self) -> None:
        ann = self.invite("ann")
        self.assertEqual(self.name, ann.call("GET", self.space("ann"))["parent"])
        self.assertIn("always manages", ann.refused(403, "DELETE", f"{self.space('ann')}/trust/{self.name}"))

    def test_children_inherit_the_reach(self) -> None:
        reach = f"{SPACES}/{self.name}/reach"
        self.admin.call("PUT", reach, {"reach": ["192.0.2.0/24"]})
        ann = self.invite("ann")
        ann.call("POST", "/networks", {"name": "front", "netblock": "10.1.0.0/24"})
        self.assertEqual(["192.0.2.0/24"], ann.call("GET", self.space("ann"))["reach"])
        for wanted in ([], None):
            version = ann.call("GET", "/networks/front")["version"]
            self.admin.call("PUT", reach, {"reach": wanted})
            self.assertEqual(wanted, ann.call("GET", self.space("ann"))["reach"])
            self.assertGreater(ann.call("GET", "/networks/front")["version"], version, "the nodes read it again")
        self.admin.refused(409, "PUT", f"{self.space('ann')}/reach", {"reach": []})

    @gate
    def test_an_expiring_key_invites_but_nothing_outlasts_it(self) -> None:
        own = f"{SPACES}/{self.name}"
        self.invite("ann")
        self.client.call("POST", f"{self.space('ann')}/keys", {"key_name": "old", "key": "x"})
        end = self.client.call("POST", f"{own}/invitations", {"expires_in": 3600})
        teacher = self.node.client(self.name, end["key"])
        teacher.call("POST", f"{self.space('bob')}/invitations", {"key_name": "new", "limits": {"cpus": 1}})
        teacher.call("POST", SPACES, {"namespace": f"{self.name}.cat", "key_name": "new", "key": "x"})
        teacher.refused(403, "POST", f"{self.space('ann')}/keys", {"key_name": "long", "key": "x", "expires_in": 9000})
        teacher.call("PUT", f"{self.space('ann')}/keys/old", {"key": "y"})
        for child, key in (("bob", "new"), ("cat", "new"), ("ann", "old")):
            self.assertEqual(end["expires_at"],
                             teacher.call("GET", self.space(child))["lesser_keys"][key]["expires_at"])
        short = teacher.call("POST", f"{self.space('ann')}/invitations", {"key_name": "short", "expires_in": 60})
        self.assertLess(short["expires_at"], end["expires_at"])
        teacher.refused(403, "POST", f"{own}/invitations")
        teacher.refused(403, "DELETE", f"{own}/keys/k")
        for space in (own, self.space("ann")):
            teacher.refused(403, "POST", f"{space}/trust", {"external_namespace": f"{self.name}.bob"})
            teacher.refused(403, "DELETE", f"{space}/trust/{self.name}.bob")
        teacher.call("DELETE", f"{self.space('ann')}/keys/old")
        teacher.call("DELETE", self.space("ann"))

    # ---- images ----------------------------------------------------------------------------------

    def test_an_image_is_shared_with_the_children_alone(self) -> None:
        ann, bob, stranger = self.invite("ann", cpus=6), self.invite("bob"), self.make_namespace(f"{self.name}.x")
        image = self.add_image(self.client, "lab", "16M")
        paths = (f"/artifacts/{image['artifact_uuid']}", f"/blobs/{image['blob_uuid']}", "/images/lab",
                 f"/label/{self.name}/lab")

        def statuses(client: Client) -> set[int]:
            return {client.request("GET", path).status for path in paths}

        self.assertEqual({404}, statuses(ann))
        self.sf("image", "share", "lab")
        self.assertEqual(({200}, {404}), (statuses(ann), statuses(stranger)))
        self.assertEqual([], self.bed.sql(self.database, "SELECT uuid FROM artifacts WHERE shared"))
        for name, base in (("a", "lab"), ("b", "label:lab"), ("c", image["url"])):
            ann.wait(ann.create(name, base)["uuid"], "created")
        ann.wait(ann.call("POST", "/instances/a/rebuild")["uuid"], "created")
        ann.call("POST", "/groups", {"name": "pool", "keep": 1, "instance": {
            "image": "lab", "memory": 64, "network": []}})
        wait_for(lambda: ann.call("GET", "/groups/pool")["members"], 30, "the group makes a member")
        self.assertIn(f"{ann.namespace}/b", self.client.call("GET", "/images/lab")["instances"])
        self.assertEqual([], bob.call("GET", "/images/lab")["instances"])
        ann.request("GET", f"{paths[1]}/data")
        for path in (*paths, f"{paths[0]}/events"):
            self.assertNotIn(ann.namespace, bob.request("GET", path).text)
        for method, path in (("DELETE", paths[0]), ("POST", f"{paths[0]}/unshare"), ("DELETE", paths[3]),
                             ("PUT", f"{paths[1]}/metadata/a")):
            ann.refused(404, method, path, {"value": 1} if method == "PUT" else None)
        self.sf("image", "unshare", "lab")
        self.assertEqual({404}, statuses(bob))

    def test_a_parent_does_not_get_a_childs_image_with_the_same_name(self) -> None:
        ann = self.invite("ann")
        self.add_image(self.client, "lab", "16M")
        self.add_image(ann, "lab", "24M")
        refusal = self.fails(REFUSED, *"instance create client 1 128 -d lab --namespace".split(), ann.namespace)
        self.assertRegex(refusal, f"sf://label/{ann.namespace}/lab .* but sf://label/{self.name}/lab in yours")

    def test_a_parents_rebuild_finds_the_image_that_the_child_would_find(self) -> None:
        ann, friend = self.invite("ann"), self.make_namespace(f"{self.name}-friend")
        friend.call("POST", f"{SPACES}/{friend.namespace}/trust", {"external_namespace": ann.namespace})
        made = ann.wait(ann.create("box", self.add_image(friend, "lab", "16M")["url"])["uuid"], "created")
        newer = self.add_image(friend, "lab", "24M")
        rebuilt = ann.wait(self.client.call("POST", f"/instances/{made['uuid']}/rebuild")["uuid"], "created")
        self.assertEqual(newer["blob_uuid"], rebuilt["disks"][0]["blob_uuid"])

    def test_a_child_cannot_pass_an_artifact_off_as_its_parents(self) -> None:
        ann = self.invite("ann")
        ann.call("POST", "/artifacts/upload/x", {"upload_uuid": ann.begin_upload(b"trap"),
                                                 "source_url": f"sf://upload/{self.name}/lab"})
        self.client.refused(404, "GET", "/artifacts/lab")

    # ---- sf --------------------------------------------------------------------------------------

    @core
    def test_a_term_with_sf(self) -> None:
        ann = f"{self.name}.ann"
        self.sf("namespace", "delegate", self.name, "--memory", "120G", "--disk", "1000G", client=self.admin)
        self.fails(NOT_ALLOWED, "namespace", "delegate", self.name, "--cpus", "99")
        self.assertIn(f"--namespace {ann} --key",
                      self.sf("namespace", "invite", ann, "--cpus", "2", "--memory", "4G", "--disk", "30G"))
        self.fails(REFUSED, "namespace", "invite", f"{self.name}.bob", "--cpus", "9", "--memory", "1G", "--disk", "1")
        self.assertIn("must begin with", self.fails(REFUSED, "namespace", "invite", "bob"))
        self.assertRegex(self.typed("namespace", "show")[1], r"Memory +4 GiB +120 GiB")

        image = self.enterContext(tempfile.NamedTemporaryFile())
        image.write(disk_images.qcow2("24M"))
        image.flush()
        self.sf("image", "add", "private", image.name)
        self.sf("--namespace", ann, "image", "add", "hers", image.name)
        self.warns("created SSH key", "instance", "create", "client", "private", "--namespace", ann,
                   HOME=self.enterContext(tempfile.TemporaryDirectory()))
        self.fails(NOT_FOUND, "instance", "show", "client")
        lab = json.dumps({"name": "lab", "networks": [{"name": "front"}]})
        self.assertIn("create network front", self.sf("apply", "-", "--namespace", ann, stdin=lab))
        self.assertNotIn("front", self.sf("export"))
        self.assertEqual([[], ["client"], ["client"]], [
            [one["name"] for one in json.loads(self.sf("--json", *words))]
            for words in (("instance", "list"), ("instance", "list", "--children"),
                          ("--namespace", ann, "instance", "list"))])
        self.sf("instance", "poweroff", f"{ann}/client")
        self.assertIn(ann, self.sf("events", "--children"))
        self.sf("--async", "block", "--namespace", self.name, "namespace", "clean", "--children", "--confirm")
        self.assertEqual([], self.client.call("GET", "/instances?children=true"))
        self.sf("namespace", "delete", ann, "--with-content")
        self.assertEqual(0, self.assigned()["namespaces"])

    @gate
    def test_a_parent_sees_the_unnamed_snapshots_of_a_child_and_is_advised_with_its_name(self) -> None:
        ann = self.invite("ann")
        image = self.add_image(ann, "lab", "16M")
        ann.wait(ann.create("box", image["url"])["uuid"], "created")
        box = f"{ann.namespace}/box"
        self.sf("instance", "poweroff", box)
        self.sf("instance", "snapshot", box, "monday")
        self.assertIn(f"sf instance restore {box} monday", self.fails(REFUSED, "instance", "rebuild", box, "monday"))
        blob = ann.take_unnamed_snapshot("box")["blob_uuid"]
        self.assertIn("is unnamed", self.fails(REFUSED, "instance", "restore", box))
        self.assertRegex(self.sf("instance", "snapshots", "--children"),
                         f"{ann.namespace} +box +sf://blob/{blob} .* only usable as an image")

    def test_sf_still_logs_in_to_a_namespace_that_only_looks_like_a_child(self) -> None:
        plain, dotted = self.make_namespace(f"x{self.name}"), self.make_namespace(f"x{self.name}.dev")
        dotted.create("box")
        self.assertIn("box", self.sf("--namespace", dotted.namespace, "instance", "list", client=plain))

    # ---- other features --------------------------------------------------------------------------

    @gate
    def test_a_restarted_node_knows_the_children_without_the_database(self) -> None:
        ann, bob = self.invite("ann"), self.invite("bob")
        instance = ann.wait(ann.create("box", placed_on=self.nodes[1].name)["uuid"], "created")["uuid"]
        self.node.stop()
        self.bed.hosts("db", "freeze")
        try:
            self.node.start()
            answer = self.client.request("GET", "/instances?children=true")
            self.assertEqual(([instance], "110"), ([one["uuid"] for one in answer.json], answer.warning[:3]))
            self.assertEqual("box", self.client.show(instance)["name"])
            self.assertEqual([], bob.call("GET", "/instances?children=true"))
        finally:
            self.bed.hosts("db", "thaw")
        wait_for(lambda: not self.admin.request("GET", "/nodes").warning, 30, "the database answers again")

    def test_a_backup_has_the_budget_the_children_and_the_history(self) -> None:
        self.invite("ann")
        file, database = f"/srv/{self.name}.backup", f"sf_{self.name}"
        self.addCleanup(self.bed.run, "h1", "rm", "-f", file)
        self.addCleanup(self.bed.hosts, "db", "sql", f"DROP DATABASE `{database}`")
        other = Node(self.bed, "h1", name=self.name, database=database)
        for done in (self.node.tool("backup", file), other.tool("restore", file)):
            self.assertEqual(0, done.returncode, done)
        for rows in ("* FROM namespace_budgets", "* FROM namespace_children", "id, by_id, by_key FROM grants"):
            query = f"SELECT {rows} ORDER BY 1, 2"
            self.assertEqual(self.bed.sql(self.database, query), self.bed.sql(database, query))
