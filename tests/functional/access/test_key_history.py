# SPDX-License-Identifier: Apache-2.0
"""What an administrator learns about keys and their holders: who set a key, its last use, and downloads."""

import concurrent.futures
import json
import time

from support import disk_images
from support.client import Client
from support.cluster import ci, gate, slow, wait_for
from support.sf_program import REFUSED, SfTest

pytestmark = gate


class KeyHistory(SfTest):
    """Ann has a full key of the namespace `self.team`."""

    def setUp(self) -> None:
        self.team = self.new_namespace()
        self.ann = self.add_key(self.team, self.team, "ann")

    def add_key(self, setter: Client, space: Client, name: str, **rights: object) -> Client:
        secret = f"{name} by {setter.key}"[:200]
        setter.call("POST", f"/auth/namespaces/{space.namespace}/keys", {"key_name": name, "key": secret, **rights})
        return self.node.client(space.namespace, secret)

    def trust(self, setter: Client, other: Client) -> None:
        setter.call("POST", f"/auth/namespaces/{setter.namespace}/trust", {"external_namespace": other.namespace})

    def delete_key(self, name: str) -> dict:
        return self.team.call("DELETE", f"/auth/namespaces/{self.team.namespace}/keys/{name}", {"keep_added": True})

    def grants(self, reader: Client, name: str = "ann") -> list[str]:
        found = reader.call("GET", f"/auth/namespaces/{self.team.namespace}/key-history/{name}")
        return sorted(key["name"] for key in found["keys"])

    def history(self, name: str, reader: Client | None = None) -> dict:
        keys = (reader or self.team).call("GET", f"/auth/namespaces/{self.team.namespace}/key-history")
        return next(key for key in keys if key["name"] == name)

    def statuses(self, *clients: Client) -> list[int]:
        logins = ({"namespace": one.namespace, "key": one.key} for one in clients)
        return [self.admin.bare("POST", "/auth", login).status for login in logins]

    @ci
    def test_what_she_has_added_needs_a_decision_and_can_go_with_her(self) -> None:
        hers = self.new_namespace()
        added = self.add_key(self.ann, self.team, "added")
        self.trust(added, hers)
        by_trust, unrelated = self.add_key(hers, self.team, "by-trust"), self.add_key(self.team, self.team, "unrelated")
        delete = ("namespace", "delete-key", self.team.namespace, "ann")
        refusal = self.fails(REFUSED, *delete, "--yes", client=self.team)
        for part in ("the key added of", "the key by-trust of", f"in {hers.namespace}", "--with-added", "--keep-added"):
            self.assertIn(part, refusal)
        route = f"/auth/namespaces/{self.team.namespace}"
        self.assertEqual("has_added", self.team.request("DELETE", f"{route}/keys/ann").json["reason"])
        self.team.refused(400, "DELETE", f"{route}/keys/ann", {"with_added": True, "keep_added": True})
        plan = self.team.call("DELETE", f"{route}/keys/ann", {"with_added": True, "dry_run": True})
        self.assertCountEqual(["added", "by-trust"], [key["name"] for key in plan["deleted_keys"]])
        self.assertNotEqual(0, self.typed(*delete, keys="n\n", then="n\n", client=self.team)[0])
        self.assertEqual([200] * 4, self.statuses(self.ann, added, by_trust, unrelated))

        status, said = self.typed(*delete, keys="y\n", client=self.team)
        self.assertEqual((0, 3), (status, said.count("Also deleted")), said)
        self.assertEqual([401, 401, 401, 200], self.statuses(self.ann, added, by_trust, unrelated))
        self.assertEqual(["system"], self.team.call("GET", route)["trust"]["full"])

    @ci
    def test_a_rotation_locks_nobody_out_whichever_key_sends_it(self) -> None:
        first = self.ann
        for number, (is_sent_by_new, flags) in enumerate(((True, ()), (False, ()), (True, ("--with-added",)))):
            second = self.add_key(first, self.team, f"next{number}")
            delete = ("namespace", "delete-key", self.team.namespace, f"next{number - 1}" if number else "ann")
            self.assertIn("lock everybody out", self.fails(REFUSED, *delete, "--with-added", client=first))
            self.sf(*delete, *flags, client=second if is_sent_by_new else first)
            self.assertEqual([401, 200], self.statuses(first, second))
            first = second

    @ci
    def test_the_callers_own_access_and_what_it_has_added_stay(self) -> None:
        alice, ops = self.add_key(self.ann, self.team, "alice"), self.new_namespace()
        self.add_key(self.ann, self.team, "deploy")
        kept = [alice, self.add_key(alice, self.team, "deploy"), self.add_key(alice, self.team, "alice-ci")]
        keys = f"/auth/namespaces/{self.team.namespace}/keys"
        self.assertEqual([], alice.call("DELETE", f"{keys}/ann")["deleted_keys"])
        self.assertEqual([200] * 3, self.statuses(*kept))
        self.trust(alice, ops)
        ops.call("DELETE", f"{keys}/alice", {"with_added": True})
        self.assertEqual(["k"], ops.call("GET", keys))

    def test_a_key_cannot_hide_what_it_has_added_by_coming_back(self) -> None:
        spare = self.add_key(self.ann, self.team, "spare")
        keys = f"/auth/namespaces/{self.team.namespace}/keys"
        self.ann.call("DELETE", f"{keys}/ann")
        self.add_key(spare, self.team, "ann")
        self.assertIn("the key spare", self.team.refused(409, "DELETE", f"{keys}/ann"))

    def test_no_key_that_she_adds_during_her_removal_outlives_it(self) -> None:
        keys = f"/auth/namespaces/{self.team.namespace}/keys"
        self.add_key(self.ann, self.team, "early")
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            adding = [threads.submit(self.ann.request, "POST", keys, {"key_name": f"late{n}", "key": f"secret {n}"})
                      for n in range(12)]
            adding[0].result()
            self.team.call("DELETE", f"{keys}/ann", {"with_added": True})
        self.assertEqual(["k"], self.team.call("GET", keys))

    def test_keep_added_names_what_she_has_left_behind(self) -> None:
        friend, hers = self.new_namespace(), self.new_namespace()
        self.trust(friend, self.team)
        self.add_key(self.team, self.team, "deploy")
        self.add_key(self.team, self.team, "unrelated")
        kept = [self.add_key(self.ann, self.team, "added"), self.add_key(self.ann, self.team, "deploy"),
                self.add_key(self.ann, friend, "abroad")]
        self.trust(self.ann, hers)
        kept.append(self.add_key(hers, self.team, "by-trust"))
        done = self.run_sf("namespace", "delete-key", self.team.namespace, "ann", "--keep-added", client=self.team)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        commands = [f"delete-key {self.team.namespace} {name}" for name in ("added", "deploy", "by-trust")]
        commands += [f"delete-key {friend.namespace} abroad", f"remove-trust {self.team.namespace} {hers.namespace}"]
        self.assertCountEqual(commands, [line.partition("sf namespace ")[2] for line in done.stdout.splitlines()])
        for client in kept:
            client.log_in()

    def test_the_trail_leads_through_deleted_keys_and_new_secrets(self) -> None:
        holder = self.ann
        for number in range(3):
            holder = self.add_key(holder, self.team, f"link{number}")
        self.delete_key("link0")
        self.delete_key("link1")
        self.ann = self.add_key(self.ann, self.team, "ann")
        self.add_key(self.ann, self.team, "late")
        self.assertEqual(["late", "link2"], self.grants(self.team))
        self.add_key(self.team, self.team, "ann")
        self.add_key(self.team, self.team, "late")
        self.assertEqual(["link2"], self.grants(self.team))
        self.delete_key("ann")
        self.add_key(self.team, self.team, "ann")
        self.assertEqual([], self.grants(self.team))

    @ci
    def test_it_shows_only_namespaces_that_the_reader_manages(self) -> None:
        former = self.new_namespace()
        self.trust(former, self.team)
        abroad = self.add_key(self.ann, former, "abroad")
        former.call("DELETE", f"/auth/namespaces/{former.namespace}/trust/{self.team.namespace}")
        self.trust(self.team, former)
        self.add_key(abroad, self.team, "back")
        self.assertEqual((["back"], ["abroad", "back"]), (self.grants(self.team), self.grants(self.admin)))
        self.assertEqual({"namespace": former.namespace, "key": None}, self.history("back")["set_by"])
        self.assertEqual("abroad", self.history("back", self.admin)["set_by"]["key"])

    def test_keys_of_an_older_release_are_named_as_untraced(self) -> None:
        self.bed.sql(self.node.database, f"DELETE FROM grants WHERE namespace = '{self.team.namespace}'")
        self.add_key(self.ann, self.team, "added")
        self.assertEqual(None, self.history("ann")["set_by"])
        self.add_key(self.team, self.team, "ann")
        found = self.delete_key("ann")
        self.assertEqual((["added"], ["k"]), ([key["name"] for key in found["keys"]], found["untraced_keys"]))

    def test_the_last_use_is_written_once_an_hour(self) -> None:
        visitor = self.add_key(self.ann, self.team, "visitor", read_only=True, expires_in=600)
        shown, = (key for key in json.loads(self.sf("--json", "namespace", "keys", client=self.team))
                  if key["name"] == "visitor")
        self.assertEqual((True, "ann", None), (shown["read_only"], shown["set_by"]["key"], shown["last_used_at"]))
        self.assertRegex(self.typed("namespace", "keys", client=self.team)[1],
                         rf"visitor +read-only +20.* {self.team.namespace}/ann")
        began = int(time.time())
        visitor.log_in()
        first = wait_for(lambda: self.history("visitor")["last_used_at"], 15, "the use is recorded")
        self.assertGreaterEqual(first, began)
        wait_for(lambda: time.time() >= first + 1, 2, "a second has passed")
        visitor.log_in()
        self.add_key(self.team, self.team, "witness").log_in()
        wait_for(lambda: self.history("witness")["last_used_at"], 15, "later uses are recorded")
        self.assertEqual(first, self.history("visitor")["last_used_at"])

    def test_a_login_works_while_its_use_cannot_be_recorded(self) -> None:
        self.bed.sql(self.node.database, "CREATE TRIGGER refuse BEFORE UPDATE ON grants FOR EACH ROW"
                                         " SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'no use is recorded'")
        try:
            self.ann.log_in()
            wait_for(lambda: "no use is recorded" in self.node.tail(), 15, "the record fails")
            self.ann.log_in()
        finally:
            self.bed.sql(self.node.database, "DROP TRIGGER refuse")
        wait_for(lambda: self.history("ann")["last_used_at"], 15, "the use is recorded after all")


class Hashes(SfTest):
    @slow
    def test_wrong_keys_for_one_namespace_leave_slots_for_others(self) -> None:
        """One hash with many passes stands for many keys. It takes longer than a login waits for a slot."""
        self.bed.sql(self.node.database, "UPDATE namespace_keys SET hash = REPLACE(hash, 't=2,', 't=4000,')"
                                         f" WHERE namespace = '{self.client.namespace}'")
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            answers = threads.map(lambda number: self.client.bare(
                "POST", "/auth", {"namespace": self.client.namespace, "key": f"wrong {number}"}), range(4))
        self.assertEqual([401, 401, 503, 503], sorted(answer.status for answer in answers))


class Downloads(SfTest):
    def test_a_download_of_a_snapshot_is_one_event(self) -> None:
        image = self.offer("image", disk_images.qcow2())
        instance = self.client.wait(self.client.create("box", image)["uuid"], "created")["uuid"]
        snapshot = self.client.take_named_snapshot(instance, "kept")
        path = f"/blobs/{snapshot['disks'][0]['blob_uuid']}/data"

        def downloaders() -> list[str]:
            return [event["by"]["namespace"] for event in self.client.events(snapshot["artifact_uuid"], "artifacts")
                    if event["message"].endswith("downloaded")]

        self.assertEqual(200, self.client.request("HEAD", path).status)
        self.assertEqual([], downloaders())
        with concurrent.futures.ThreadPoolExecutor(2) as threads:
            parts = threads.map(lambda at: self.client.request("GET", path, headers={"Range": f"bytes={at}-{at + 9}"}),
                                range(10, 70, 10))
        self.assertEqual({206}, {part.status for part in parts})
        self.assertEqual([self.client.namespace], downloaders())
        for _ in range(2):
            self.assertEqual(200, self.admin.request("GET", path).status)
        self.assertEqual(["system", "system", self.client.namespace], downloaders())
