# SPDX-License-Identifier: Apache-2.0
"""Tags select instances, and lists show how old an instance is and who uses what."""

import concurrent.futures
import re
import time

from support.client import Client
from support.cluster import Node, core, gate, wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

pytestmark = gate
BLANK = ("--disk", "1", "--force", "1", "64")


class Tags(SfTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = cls.cluster.begin("h4", name="tags", port=20530, storage="/srv/tags", LIBVIRT_URI="test:///default",
                                 CPU_OVERCOMMIT_RATIO="16")
        cls.addClassCleanup(node.stop)
        return node

    def setUp(self) -> None:
        self.client = self.new_namespace()

    def create(self, name: str, *tags: str, client: Client | None = None) -> str:
        client = client or self.client
        return client.wait(client.create(name, metadata={"tags": tags} if tags else {})["uuid"], "created")["uuid"]

    def invite(self, child: str) -> Client:
        path = f"/auth/namespaces/{self.client.namespace}"
        self.admin.call("PUT", f"{path}/budget", {"cpus": 8})
        made = self.client.call("POST", f"{path}.{child}/invitations", {"limits": {"cpus": 2}})
        self.clients.insert(0, self.node.client(made["namespace"], made["key"]))
        return self.clients[0]

    def take_snapshot(self, instance: str, name: str) -> str:
        """libvirt's test driver cannot copy the disks of a running guest."""
        self.client.call("POST", f"/instances/{instance}/poweroff")
        return self.client.take_named_snapshot(instance, name)["artifact_uuid"]

    def powered_on(self) -> set[str]:
        instances = self.client.call("GET", "/instances?children=true")
        return {one["name"] for one in instances if one["power_state"] == "on"}

    def test_a_tag_is_added_and_removed_without_losing_others(self) -> None:
        self.sf("instance", "create", "web", *BLANK, "--tag", "a", "--tag", "Zoë's lab\r", "--tag", "a", "-m", "k=v")
        web = self.client.show("web")["uuid"]
        self.assertEqual("a\nZoë's lab\nb\nc\n", self.sf("instance", "tag", "web", "b", "c", "a"))
        self.assertEqual("b\nc\n", self.sf("instance", "untag", "web", "a", "Zoë's lab"))
        self.assertIn("comma", self.fails(USAGE, "instance", "tag", "web", "d,e"))
        self.fails(USAGE, "instance", "tag", "web", "")
        self.fails(USAGE, "instance", "create", "other", *BLANK, "--tag", "")
        self.client.refused(400, "POST", "/instances/web/tags", {"add": ["fine", "two\nlines"]})

        many = [f"t{number}" for number in range(16)]
        with concurrent.futures.ThreadPoolExecutor(len(many)) as pool:
            list(pool.map(lambda tag: self.client.call("POST", "/instances/web/tags", {"add": [tag]}), many))
        self.assertCountEqual(["b", "c", *many], self.client.show(web)["metadata"]["tags"])
        self.assertEqual("", self.sf("instance", "untag", "web", "b", "c", *many))
        self.assertEqual({"k": "v"}, self.client.show(web)["metadata"])

    def test_a_tag_that_meets_a_rebuild_is_not_lost(self) -> None:
        old = self.create("box")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            # The row stays locked until the request waits for it, and then looks as a rebuild leaves it.
            rebuild = pool.submit(self.bed.sql, self.node.database, f"""
                BEGIN; UPDATE instances SET state = 'deleted' WHERE uuid = '{old}';
                SELECT GET_LOCK('rebuilt', 0); DO SLEEP(2); COMMIT""")
            wait_for(lambda: self.bed.sql(self.node.database, "SELECT IS_FREE_LOCK('rebuilt')") == [["0"]]
                     or rebuild.done(), 10, "the row is locked")
            self.assertIn(self.client.request("POST", f"/instances/{old}/tags", {"add": ["x"]}).status, (406, 409))

    def test_blanks_around_a_stored_tag_do_not_count(self) -> None:
        self.bed.sql(self.node.database, f"""UPDATE instances SET metadata = '{{"tags": [" s ", ""]}}'
                                             WHERE uuid = '{self.create("odd", "old")}'""")
        self.sf("instance", "set-metadata", "odd", "k", "v")  # The node then reads the row again.
        for tag, listed in (("s\r", 1), (" s ", 1), ("t", 0)):
            self.assertEqual(listed, self.sf("instance", "list", "--tag", tag).count("odd"), repr(tag))
        self.assertEqual([], self.client.call("GET", "/instances", {"tag": ""}))
        self.assertEqual("", self.sf("instance", "untag", "odd", "s", ""))

    def test_a_clone_has_only_its_own_tags_and_a_lab_file_is_warned_of(self) -> None:
        lab = "name: lab\ninstances:\n- {name: db, cpus: 1, memory: 128, disk: [{size: 1}], network: []}\n"
        self.sf("apply", "-", stdin=lab)
        db = self.client.show("db")["uuid"]
        self.warns("the next sf apply resets its tags", "instance", "tag", "db", "old")
        self.take_snapshot(db, "now")
        self.sf("instance", "create", "copy", "--snapshot", "db/now", "--tag", "new", "-I", "")
        self.assertEqual(["new"], self.client.show("copy")["metadata"]["tags"])
        self.sf("apply", "-", stdin=lab)
        self.assertNotIn("tags", self.client.show(db)["metadata"])
        self.assertEqual("created", self.client.show(db)["state"])

    @core
    def test_a_selection_covers_one_namespace_and_skips_members(self) -> None:
        ann, stranger = self.invite("ann"), self.new_namespace()
        for name, tag, client in (("a", "lesson4", None), ("b", "lesson4", None), ("longer", "lesson40", None),
                                  ("blank", "old", None), ("hers", "lesson4", ann), ("his", "lesson4", stranger)):
            self.create(name, tag, client=client)
        self.bed.sql(self.node.database, """UPDATE instances SET metadata = '{"tags": [""]}', version = version + 1
                                            WHERE name = 'blank'""")
        self.client.call("POST", "/groups", {"name": "web", "keep": 1, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "metadata": {"tags": ["lesson4"]}}})
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 60, "the group has its member")
        everything = self.powered_on()

        for verb in ("start", "stop", "poweroff", "reboot", "delete"):
            for tag in ("", " "):
                self.assertIn("--tag is empty", self.fails(USAGE, "instance", verb, "--tag", tag))
            self.assertIn("no instance", self.fails(NOT_FOUND, "instance", verb, "--tag", "lesson"))
            self.assertIn("instance is required", self.fails(USAGE, "instance", verb))
            self.fails(USAGE, "instance", verb, "a", "--tag", "lesson4")
            self.fails(USAGE, "instance", verb, "a", "--children")
        self.fails(NOT_FOUND, "instance", "poweroff", "--tag", "lesson4", client=self.admin)
        self.assertIn("namespace typo not found",
                      self.fails(USAGE, "instance", "stop", "--tag", "x", "--namespace", "typo", client=self.admin))
        self.sf("instance", "tag", f"{ann.namespace}/hers", "only")
        self.assertIn("add --children", self.fails(NOT_FOUND, "instance", "poweroff", "--tag", "only"))
        self.assertEqual(everything, self.powered_on())

        done = self.run_sf("instance", "poweroff", "--tag", "lesson4")
        self.assertEqual((0, "a: done\nb: done\n", "Skipping web-1: it is a member of a group\nSelected a, b\n"),
                         (done.returncode, done.stdout, done.stderr))
        self.assertEqual(everything - {"a", "b"}, self.powered_on())
        self.warns("Skipping a: it is off", "instance", "reboot", "--tag", "lesson4")
        self.warns(f"Selected a, b, {ann.namespace}/hers", "instance", "poweroff", "--tag", "lesson4", "--children",
                   "--namespace", self.client.namespace, client=self.admin)
        self.assertEqual(everything - {"a", "b", "hers"}, self.powered_on())
        self.warns("Selected", "instance", "start", "--tag", "lesson4", "--children")
        self.assertEqual((everything, "on"), (self.powered_on(), stranger.show("his")["power_state"]))

    def test_one_failure_does_not_stop_the_others(self) -> None:
        self.client.call("POST", f"/instances/{self.create('a', 'x')}/pause")
        self.client.call("POST", f"/instances/{self.create('b', 'x')}/poweroff")
        done = self.run_sf("instance", "start", "--tag", "x")
        self.assertEqual((REFUSED, "b: done\n"), (done.returncode, done.stdout))
        self.assertRegex(done.stderr, "sf: a: .*paused")

    @core
    def test_a_deletion_by_tag_asks_or_needs_yes(self) -> None:
        for name, tag in (("a", "x"), ("b", "x"), ("c", "y"), ("d", "z")):
            self.create(name, tag)
        refusal = self.fails(REFUSED, "instance", "delete", "--tag", "x")
        self.assertIn("pass --yes to confirm: This deletes a, b, with all disks.", refusal)
        status, shown = self.typed("instance", "delete", "--tag", "x", keys="n\n")
        self.assertEqual((REFUSED, True), (status, "This deletes a, b, with all disks." in shown), shown)
        self.assertEqual({"a", "b", "c", "d"}, self.powered_on())
        self.assertEqual(0, self.typed("instance", "delete", "--tag", "x", keys="y\n")[0])
        self.warns("Selected c", "instance", "delete", "--tag", "y", "--yes")
        self.assertEqual(["d"], [one["name"] for one in self.client.call("GET", "/instances")])

    def test_the_creation_outlasts_each_replacement_but_not_a_clone(self) -> None:
        began = time.time()
        first = self.client.show(self.create("box"))
        creation = first["created_at"], f"{self.client.namespace}/k"
        self.assertTrue(began <= first["created_at"] <= time.time())
        snapshot = f"/named-snapshots/{self.take_snapshot(first['uuid'], 'then')}"

        def by_admin(path: str, **body) -> tuple:
            answer = self.admin.insist("POST", path, body)
            self.assertEqual(200, answer.status, answer)
            made = self.admin.wait(answer.json["uuid"], "created")
            return made["created_at"], made["created_by"]

        for verb, body in (("rebuild", {}), ("undo", {}), ("restore", {"snapshot": "then"})):
            self.assertEqual(creation, by_admin(f"/instances/{self.client.show('box')['uuid']}/{verb}", **body), verb)
        self.client.delete(self.client.show("box")["uuid"])
        self.assertEqual(creation, by_admin(f"{snapshot}/restore"))
        at, by = by_admin(f"{snapshot}/clone", name="copy")
        self.assertEqual((True, "system/bootstrap"), (at > creation[0], by))

    def test_a_terminal_shows_age_tags_and_the_use_of_namespaces(self) -> None:
        ann, name = self.invite("ann"), self.client.namespace
        old = self.create("old")
        self.assertRegex(self.typed("instance", "list")[1], r"NODE +AGE +ADDRESSES")
        self.bed.sql(self.node.database, "UPDATE instances SET first_created_at = first_created_at - 3 * 86400"
                     f" WHERE uuid = '{old}'")
        self.admin.call("PUT", f"/auth/namespaces/{name}/stop-after", {"stop_after": 9000})
        self.create("hers", "a", "b", client=ann)
        self.assertRegex(self.typed("instance", "list", "--children")[1],
                         r"AGE +STOPS IN +TAGS +ADDRESSES\s+old .* 3 days +2 h \d+ min +- .*\s+hers .* min +a,b ")
        self.assertRegex(self.typed("instance", "show", "hers", client=ann)[1],
                         rf"(?s)Tags: +a, b\s+Will be stopped: +\d.*Created by: +{ann.namespace}/invited-")
        single_reads = r'(?m)^shakenfist_api_requests_total\{method="GET",route="/auth/namespaces/\{\w+\}".*'
        before = re.findall(single_reads, self.admin.call("GET", "/metrics"))
        self.assertRegex(self.typed("namespace", "list")[1],
                         rf"NAME +PARENT +INSTANCES +CPUS +MEMORY +DISK +STOP AFTER .*\s+"
                         rf"{name} +- +1 +1 +64 MiB +1 GB +2 h 30 min .*\s+{name}.ann +{name} +1 +1 of 2 +64 MiB")
        self.assertEqual(before, re.findall(single_reads, self.admin.call("GET", "/metrics")))
        self.assertEqual(["NAME", "STATE", "KEYS", "TRUSTS"], self.sf("namespace", "list").splitlines()[0].split())
