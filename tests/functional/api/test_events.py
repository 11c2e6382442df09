# SPDX-License-Identifier: Apache-2.0
"""The actions of events, their filters, and following them on any of three nodes. No case needs a guest."""

import concurrent.futures
import json
import subprocess
import time

from support.client import Client
from support.cluster import gate, slow
from support.openapi import Description
from support.sf_program import SF, SfCommands
from support.three_nodes import ThreeNodes
from support.waiting import Pending, await_waiting

pytestmark = gate
SPACES = "/auth/namespaces"


def note(client: Client, key: str) -> None:
    """Causes one event, with `key` in its extra."""
    client.call("DELETE", f"{SPACES}/{client.namespace}/metadata/{key}")


def keys(events: list[dict]) -> list[str]:
    return [event["extra"]["key"] for event in events]


class Events(SfCommands, ThreeNodes):
    prefix, port = "events", 23300
    options = {"LIBVIRT_URI": "test:///default"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[1], cls.others[0]

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.start = self.here.call("GET", "/events?after=now")["cursor"]

    def new_events(self, client: Client | None = None, **query: object) -> list[dict]:
        return (client or self.client).call("GET", "/events", {"after": self.start, "limit": 1000, **query})["events"]

    def told(self, prefix: str, **query: object) -> list[tuple[str, str]]:
        return [(one["action"], one["message"]) for one in self.new_events(**query) if one["action"].startswith(prefix)]

    def test_a_key_is_added_and_replaced(self) -> None:
        self.client.call("POST", f"{SPACES}/team/keys", {"key_name": "ci", "key": "one", "read_only": True})
        self.client.call("PUT", f"{SPACES}/team/keys/ci", {"key": "two", "read_only": True})
        self.assertEqual([("key.added", "key ci added, read-only"), ("key.replaced", "key ci replaced, read-only")],
                         self.told("key."))

    def test_a_group_is_scaled_rolled_and_changed(self) -> None:
        member = {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": []}
        self.client.call("POST", "/groups", {"name": "web", "keep": 1, "instance": member})
        self.addCleanup(self.client.call, "DELETE", "/groups/web")
        self.client.call("POST", "/groups/web", {"keep": 0})
        self.client.call("POST", "/groups/web/roll")
        self.client.call("POST", "/groups/web", {"instance": {"memory": 128}})
        told = self.told("group.", by="team")
        self.assertEqual(["group.created", "group.scaled", "group.rolled", "group.changed"], [one[0] for one in told])
        self.assertEqual("group scaled from 1 to 0", told[1][1])

    def test_a_rebuild_is_no_deletion_and_a_command_shows_only_its_program(self) -> None:
        old = self.client.wait(self.client.create("box")["uuid"], "created")["uuid"]
        self.addCleanup(self.client.call, "DELETE", "/instances/box")
        self.bed.sql(self.database, f"UPDATE instances SET agent_state = 'ready' WHERE uuid = '{old}'")
        for line in ("/usr/bin/mysql -phunter2", "TOKEN=hunter2 deploy"):
            self.client.call("POST", "/instances/box/agent/execute", {"command_line": line})
        new = self.client.call("POST", "/instances/box/rebuild?wait=600")
        self.assertEqual("created", new["state"])
        self.assertEqual(["agent operation requested: /usr/bin/mysql", "agent operation requested"],
                         [message for _, message in self.told("agent.requested")])
        self.assertNotIn("hunter2", json.dumps(self.new_events()))
        self.assertEqual([("instance.rebuilt", f"instance rebuilt as {new['uuid']}")],
                         self.told("instance.", name=old)[2:])

    def test_by_finds_a_key_only_for_those_who_may_see_it(self) -> None:
        for name in ("team", "strangers"):
            self.admin.call("POST", f"{SPACES}/{name}/keys", {"key_name": "ann", "key": "hers"})
            note(self.node.client(name, "hers"), f"ann-in-{name}")
        note(self.client, "other")
        self.client.call("POST", f"{SPACES}/team/trust", {"external_namespace": "strangers"})
        self.addCleanup(self.client.call, "DELETE", f"{SPACES}/team/trust/strangers")
        self.node.client("strangers", "hers").call("DELETE", f"{SPACES}/team/metadata/as-a-stranger")
        # Only single sign-on makes a key with such a name.
        self.bed.sql(self.database, """UPDATE events SET actor = REPLACE(actor, '"ann"', '"ann@example.edu"')""")

        def found(client: Client, by: str) -> list[str]:
            events = self.new_events(client, by=by, event_type="mutate")
            listed = client.call("GET", "/events", {"by": by, "event_type": "mutate", "limit": len(events) or 1})
            self.assertEqual(events, listed[::-1])
            return keys(events)

        self.assertEqual(["ann-in-team", "ann-in-strangers", "as-a-stranger"], found(self.admin, "Ann@example.edu"))
        self.assertEqual(["ann-in-team"], found(self.client, "ann@example.edu"))
        self.assertEqual(["ann-in-team", "other"], found(self.client, "team"))
        self.assertEqual(["other"], found(self.client, "team/k"))
        self.assertEqual(["as-a-stranger"], found(self.client, "strangers"))
        self.assertEqual([], found(self.client, "strangers/ann@example.edu"))
        shown = json.loads(self.sf("--json", "events", "--by", "ann@example.edu", "--type", "mutate"))
        self.assertEqual([("metadata.deleted", "ann-in-team")], [(one["action"], one["extra"]["key"]) for one in shown])

    def test_the_key_of_another_namespace_is_hidden_whatever_the_message_says(self) -> None:
        user = "system/bootstrap from 192.0.2.1"
        for key, action, message, extra in (
                ("reworded", "'stream.opened'", f"{user} has opened port 22", {"target": "port 22", "user": user}),
                ("of-0.6.0", "NULL", f"its console opened by {user}", {})):
            self.admin.call("DELETE", f"{SPACES}/team/metadata/{key}")
            self.bed.sql(self.database, f"UPDATE events SET action = {action}, extra = '{json.dumps(extra)}',"
                                        f" message = '{message}' WHERE message = 'metadata {key} deleted'")
        self.admin.call("POST", f"{SPACES}/team/metadata", {"key": "opened by system/ops", "value": "today"})
        events = self.new_events(event_type="mutate")
        self.assertEqual(["port 22 opened by system", "its console opened by system",
                          "metadata opened by system/ops set"], [one["message"] for one in events])
        self.assertNotIn("bootstrap", json.dumps(events))

    def test_until_leaves_out_later_events(self) -> None:
        self.bed.sql(self.database, "UPDATE events SET timestamp = 1700000000"
                                    " WHERE object = 'team' AND action = 'namespace.created'")
        for until, actions in (("1700000001", ["namespace.created"]), ("1700000000", [])):
            shown = json.loads(self.sf("--json", "events", "--until", until))
            self.assertEqual(actions, [event["action"] for event in shown])

    def test_pages_continue_on_any_node(self) -> None:
        for key in "abcde":
            note(self.here, key)
        cursor, pages = self.start, []
        for client in (self.here, *self.others):
            page = client.call("GET", f"/events?after={cursor}&limit=2&event_type=mutate")
            cursor = page["cursor"]
            pages.append(("".join(keys(page["events"])), page["more"]))
        self.assertEqual([("ab", True), ("cd", True), ("e", False)], pages)
        description = Description(self.client.call("GET", "/openapi.json"))
        route, = (one for one in description.routes if one.path == "/events")
        self.assertEqual("", description.wrong_answer(route, self.client.request("GET", f"/events?after={self.start}")))
        self.assertIn("`key.added`", json.dumps(description.document))
        for query in ("after=", "after=7", "after=p7fffffffffffffff", "wait=1"):
            self.assertEqual(query.partition("=")[0], self.client.call("GET", f"/events?{query}", None, 400)["field"])

    def test_a_wait_ends_only_for_an_event_that_the_caller_selects(self) -> None:
        with Pending(self.client, "GET", "/events?after=now&wait=600&event_type=mutate") as pending:
            await_waiting(self.node, 1)
            note(self.node.client("strangers", "secret"), "foreign")
            timed_out = self.client.call("GET", f"/events?after={self.start}&wait=0.5&event_type=mutate")
            self.assertEqual([], timed_out["events"])
            note(self.here, "mine")
            self.assertEqual(["mine"], keys(pending.response().json["events"]))

    def test_a_follower_with_a_filter_gets_past_many_events_of_others(self) -> None:
        self.bed.sql(self.database, "INSERT INTO events (object_type, object, timestamp, type, node, message, extra)"
                                    " SELECT 'node', 'n', UNIX_TIMESTAMP(), 'status', 'n', 'filler', '{}'"
                                    " FROM seq_1_to_25000")
        note(self.here, "late")
        page = self.client.call("GET", f"/events?after={self.start}&event_type=mutate")
        self.assertEqual(([], True), (page["events"], page["more"]))
        page = self.client.call("GET", "/events?wait=600", {"after": page["cursor"], "event_type": "mutate"})
        self.assertEqual(["late"], keys(page["events"]))

    def test_sf_follows_across_a_restart(self) -> None:
        note(self.here, "before")
        with subprocess.Popen([SF, "--json", "events", "--follow", "--limit", "1", "--type", "mutate"],
                              env=self.environment(), stdout=subprocess.PIPE) as sf:
            try:
                seen = [json.loads(sf.stdout.readline())]
                await_waiting(self.node, 1)
                self.node.kill()
                note(self.here, "meanwhile")
                self.node.start()
                note(self.here, "after")
                seen += [json.loads(sf.stdout.readline()) for _ in range(2)]
            finally:
                sf.kill()
        self.assertEqual(["before", "meanwhile", "after"], keys(seen))

    @slow
    def test_a_follower_gets_each_of_10000_events_from_three_writers_once(self) -> None:
        wanted = [f"k{number}" for number in range(10_000)]
        sent, arrivals = {}, []

        def write(first: int) -> None:
            client = self.nodes[first].client("team", "secret")
            for key in wanted[first::3]:
                sent[key] = time.monotonic()
                note(client, key)

        clients, cursor = (self.here, *self.others), self.start
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(write, first) for first in range(3)]
            for turn in range(2 * len(wanted)):
                is_written = all(writer.done() for writer in writers)
                page = clients[turn % 3].call("GET", f"/events?after={cursor}&wait=2&limit=1000&event_type=mutate")
                cursor = page["cursor"]
                arrivals += [(key, time.monotonic()) for key in keys(page["events"])]
                if is_written and not page["events"]:
                    break
        for writer in writers:
            writer.result()
        self.assertEqual(sorted(wanted), sorted(key for key, _ in arrivals))
        delays = sorted(arrived - sent[key] for key, arrived in arrivals)
        print(f"\n{sum(delay <= 0.5 for delay in delays) / len(delays):.2%} within 0.5 s of their requests (aim: 99%); "
              f"median {delays[len(delays) // 2]:.3f} s, longest {delays[-1]:.3f} s")
