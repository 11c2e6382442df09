# SPDX-License-Identifier: Apache-2.0
"""Tests sf status, sf events, logins and invitations. The tests of failures check what sf status says about those."""
import csv
import json
import pathlib
import shlex
import subprocess
import tempfile
import time

from support.cluster import SF, SYSTEM_KEY, core, gate, slow, wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

pytestmark = gate


def is_change(event):
    """The event of a login is written some seconds later, so it may be anywhere in a list."""
    return not event["action"].startswith("login.")


class Status(SfTest):
    def as_admin(self, *words):
        return self.sf(*words, client=self.admin)

    def events(self, *words, **options):
        return list(filter(is_change, json.loads(self.sf("--json", "events", *words, **options))))

    @core
    def test_a_namespace_sees_its_own_problems_and_quota(self):
        ann, bob = self.new_namespace(), self.new_namespace()
        self.as_admin("namespace", "limit", ann.namespace, "--cpus", "16")
        wait_for(lambda: self.run_sf("status", client=ann).returncode == 0, 30, "the node serves the networks")
        self.assertRegex(self.sf("status", client=ann), r"Quota: +cpus 0 of 16\n\nAll is well")
        self.as_admin("namespace", "limit", ann.namespace, "--instances", "1")
        ann.wait(ann.create("only")["uuid"], "created")
        # The machine that runs the tests may really be overloaded.
        self.assertRegex(self.sf("status", client=ann), r"Quota: +instances 1 of 1\n\n(All is well|Notice: h1: )")
        self.as_admin("namespace", "limit", ann.namespace, "--instances", "none")
        ann.wait(ann.create("broken", self.empty + "-missing")["uuid"], "error")
        done = self.run_sf("status", client=ann)
        self.assertEqual(REFUSED, done.returncode)
        self.assertRegex(done.stdout, r"! instance broken: .*404.*\n  .*delete")
        self.assertIn("All is well", self.sf("status", client=bob))
        self.assertRegex(self.run_sf("status", client=self.admin).stdout,
                         rf"(?s)h1 +up, network node +\d.*Database: +1 of 1.*instance {ann.namespace}/broken")
        for path in ("/livez", "/readyz", "/healthz"):
            self.assertEqual(200, bob.bare("GET", path).status)

    def test_a_job_that_waits_for_a_member_is_no_failure_of_the_node(self):
        ann = self.new_namespace()
        member = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
        ann.call("POST", "/groups", {"name": "pool", "keep": 0, "instance": member})
        self.addCleanup(ann.call, "DELETE", "/groups/pool")
        before = ann.bare("GET", "/healthz").json["figures"]["failed_calls"]
        for _ in range(10):
            self.assertEqual(503, ann.request("POST", "/groups/pool/take", {"name": "job"}).status)
        self.assertEqual(before, ann.bare("GET", "/healthz").json["figures"]["failed_calls"])

    def test_what_the_list_of_events_shows_works_as_a_filter(self):
        ann = self.new_namespace()
        uuid = ann.wait(ann.create("box")["uuid"], "created")["uuid"]
        ann.call("POST", "/instances/box/deleteafter", {"delete_after": 1})
        ann.wait(uuid, "deleted")

        def found(*words, client=ann):
            return {event["action"] for event in self.events(*words, client=client) if event["object"] == uuid}

        shown = {row["by"] for row in csv.DictReader(self.sf("--simple", "events", "box", client=ann).splitlines())}
        hers, = (by for by in shown if by.startswith(ann.namespace))
        self.assertLessEqual({"timer", "reconciler"}, shown)
        for by in shown:
            with self.subTest(by):
                listed = self.sf("--simple", "events", "box", "--by", by, client=ann)
                self.assertEqual({by}, {row["by"] for row in csv.DictReader(listed.splitlines())})
        key = hers.split()[0].split("/")[1]
        self.assertEqual(found("--by", ann.namespace), found("--by", key))
        self.assertEqual(set(), found("--by", f"{ann.namespace}/{key} from 192.0.2.99"))

        everything = found("box")
        tomorrow = time.strftime("%Y%m%d", time.gmtime(time.time() + 2 * 86400))
        self.assertEqual(everything, found("--until", tomorrow))
        self.assertEqual(everything, found("--until", "now"))
        self.assertEqual(everything, found(f"{ann.namespace}/box", client=self.admin))
        self.fails(NOT_FOUND, "events", f"{ann.namespace}/box")
        for words in (("--by", ""), ("",), ("--type", ""), ("--until", "20271340")):
            self.fails(USAGE, "events", *words)

    @core
    def test_events_say_who_acted_and_outlive_their_objects(self):
        ann = self.new_namespace()
        uuid = ann.wait(ann.create("box")["uuid"], "created")["uuid"]
        self.as_admin("namespace", "limit", ann.namespace, "--cpus", "4")
        self.sf("namespace", "add-key", ann.namespace, "second", "a second secret", client=ann)
        self.sf("instance", "delete", "box", client=ann, SHAKENFIST_KEY="a second secret")
        # The cluster itself would delete the row an hour later.
        self.bed.sql(self.node.database, f"DELETE FROM instances WHERE uuid = '{uuid}'")
        by = {event["message"].partition(":")[0]: event["by"] for event in self.events(client=ann)}
        address = self.bed.settings["BED_MACHINE"]
        self.assertEqual({"namespace": ann.namespace, "key": "second", "address": address},
                         by["instance deletion requested"])
        self.assertEqual(({"part": "reconciler"}, {"namespace": "system"}, "k"),
                         (by["instance deleted"], by["limits set"], by["key second added"]["key"]))
        self.assertEqual({uuid}, {event["object"] for event in self.events("box", "--since", "1h", client=ann)})
        self.assertEqual([], self.events("--since", "2999-01-01", client=ann) + self.events(uuid) + self.events("box"))

        self.assertEqual(self.events(client=ann), self.events("--since", "2020-01-01T06:47:00Z", client=ann))
        self.assertIn("must be audit, mutate", self.fails(REFUSED, "events", "-t", "nosuch", client=ann))

        self.as_admin("namespace", "delete", ann.namespace)
        self.assertIn(f"{ann.namespace}/second from {address}", self.as_admin("--namespace", ann.namespace, "events"))
        self.admin.call("POST", "/auth/namespaces", {"namespace": ann.namespace, "key_name": "k", "key": "secret"})
        self.assertEqual(["namespace created, with the key k"], [one["message"] for one in self.events(client=ann)])
        ann.log_in()

    def test_follow_prints_each_event_once(self):
        client = self.new_namespace(has_default_quota=True)
        with subprocess.Popen([SF, "--json", "events", "-f"], env=self.environment(client),
                              stdout=subprocess.PIPE) as sf:
            self.addCleanup(sf.kill)
            changes = filter(is_change, map(json.loads, sf.stdout))
            seen = [next(changes)["message"]]
            for key in "ab":
                client.call("PUT", f"/auth/namespaces/{client.namespace}/metadata/{key}", {"value": "x"})
                seen.append(next(changes)["message"])
            sf.kill()
        self.assertEqual(["namespace created, with the key k", "metadata a set", "metadata b set"], seen)

    def test_an_administrator_acts_in_a_namespace(self):
        ann, name = self.new_namespace(), ("--namespace", self.client.namespace)
        uuids = [client.create("twin")["uuid"] for client in (self.client, ann)]
        for words in ((*name, "instance", "show", "twin"), ("instance", "show", f"{name[1]}/twin")):
            self.assertEqual(uuids[0], json.loads(self.as_admin("--json", *words))["uuid"])
        self.assertEqual(uuids[:1],
                         [one["uuid"] for one in json.loads(self.as_admin("--json", "instance", "list", *name))])
        self.fails(NOT_FOUND, "instance", "show", f"{name[1]}/twin", client=ann)
        self.as_admin("namespace", "clean", name[1], "--confirm")
        self.assertEqual((0, 1), tuple(len(client.call("GET", "/instances")) for client in (self.client, ann)))

    def test_everybody_uses_a_label_once_it_is_shared(self):
        artifact = self.admin.call("POST", "/artifacts",
                                   {"url": self.offer("shared", b"\0" * 510 + b"\x55\xaa" + b"s" * 512)})
        blob = self.admin.wait(artifact["uuid"], "created", kind="artifacts")["blob_uuid"]
        self.admin.call("POST", "/label/for-all", {"blob_uuid": blob})
        self.addCleanup(self.admin.call, "DELETE", "/label/for-all")
        self.addCleanup(self.admin.call, "DELETE", f"/artifacts/{artifact['uuid']}")
        request = {"name": "a", "cpus": 1, "memory": 64, "disk": [{"base": "label:for-all"}], "dry_run": True}
        self.client.refused(404, "POST", "/instances", request)
        self.admin.call("POST", f"/artifacts/{artifact['uuid']}/share")
        self.client.refused(404, "POST", "/instances", request)
        label = self.admin.call("GET", "/label/for-all")
        self.admin.call("POST", f"/artifacts/{label['uuid']}/share")
        self.client.call("POST", "/instances", request)

    @core
    def test_an_invitation_is_one_line_and_logins_are_kept(self):
        home = self.enterContext(tempfile.TemporaryDirectory())

        def at_home(*words):
            return subprocess.check_output([SF, *words], env={"HOME": home}, text=True)

        line = self.as_admin("namespace", "invite", "invited")
        self.addCleanup(self.as_admin, "namespace", "delete", "invited")
        at_home("login", self.node.url, "--key", SYSTEM_KEY)
        at_home(*shlex.split(line)[1:])
        self.assertEqual(f"* invited@{self.node.address}\n  system@{self.node.address}\n", at_home("use"))
        self.assertEqual(["invited"], [one["name"] for one in json.loads(at_home("--json", "namespace", "list"))])
        at_home("use", "system")
        settings = json.loads(pathlib.Path(home, ".shakenfist").read_text())
        self.assertEqual((self.node.url, "system"), (settings["apiurl"], settings["namespace"]))
        at_home("login", self.as_admin("namespace", "invite", "invited", "--keyname", "link", "--link").strip())
        at_home("use", "system")
        at_home("logout")
        self.assertEqual(f"  invited@{self.node.address}\n", at_home("use"))
        self.assertNotIn(SYSTEM_KEY, pathlib.Path(home, ".shakenfist").read_text())
        self.assertRegex(self.typed("namespace", "invite", "invited", "--keyname", "shown", client=self.admin)[1],
                         rf"(?s){self.node.url}/ui#/login/invited/(\w+).*sf login .* --key \1")

    def test_logins_at_once_all_stay_in_a_linked_file(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "dotfiles").mkdir()
        (home / ".shakenfist").symlink_to("dotfiles/sf.json")
        names = sorted(self.new_namespace().namespace for _ in range(5))

        def log_in(url, name):
            return subprocess.Popen([SF, "login", url, "--namespace", name, "--key", "secret"], env={"HOME": home},
                                    stdout=subprocess.DEVNULL)

        # The first login has another name for the same node.
        self.assertEqual(0, log_in(f"{self.node.url.replace(':13000', ':013000')},{self.node.url}", names[0]).wait())
        self.assertEqual([0] * 5, [login.wait() for login in [log_in(self.node.url, name) for name in names]])
        self.assertTrue((home / ".shakenfist").is_symlink())
        self.assertEqual([f"{name}@{self.node.address}" for name in names],
                         sorted(json.loads((home / "dotfiles/sf.json").read_text())["logins"]))


@slow
class ManyEvents(SfTest):
    on_victim = True

    def test_pages_of_a_million_events_and_the_room_of_a_namespace(self):
        def sql(statement):
            return self.bed.sql(self.node.database, statement)

        quiet, name = self.new_namespace(), self.client.namespace
        self.addCleanup(sql, "TRUNCATE events")
        self.node.freeze()  # A running node would trim the events.
        for part in range(10):
            sql("INSERT INTO events (position, object_type, object, timestamp, type, node, message, extra, namespace,"
                " namespace_born, name) SELECT -1, 'instance', UUID(), UNIX_TIMESTAMP() - 1000000 + seq, 'audit', 'h2',"
                " 'filler', '{}', name, born, CONCAT('box', seq % 5000)"
                f" FROM seq_{part}00000_to_{part}99999, namespaces WHERE name = '{name}'")
        self.node.kill()
        self.node.start()
        for client in (self.admin, self.client, quiet):
            for query in ({}, {"name": "box7"}, {"name": "none"}, {"since": int(time.time()) - 500_000},
                          {"before": 500_000}):
                began = time.monotonic()
                for _ in range(10):
                    client.call("GET", "/events", query)
                print(f"\n{client.namespace} {query}: {(time.monotonic() - began) * 100:.0f} ms", end=" ")
        wait_for(lambda: sql(f"SELECT COUNT(*) FROM events WHERE namespace = '{name}'"
                             " AND COALESCE(action, '') NOT LIKE 'login.%' GROUP BY object_type ORDER BY 1")
                 == [["1"], ["100000"]], 600, "a namespace keeps 100,000 events, and that of its creation")
        self.assertEqual(1, sum(map(is_change, quiet.call("GET", "/events"))))
