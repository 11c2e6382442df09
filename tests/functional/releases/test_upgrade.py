# SPDX-License-Identifier: Apache-2.0
"""A cluster is upgraded node by node while clients use it. Daemons of two successive
releases work on the same schema, and no read fails. The next release is built from the
same sources with additions: two steps of the schema (next_release/), a version, and one more
value that each node announces."""

import fnmatch
import http.client
import itertools
import json
import os
import subprocess
import time
import unittest

from support.background import Background
from support.client import DEADLINE
from support.cluster import BUILD, HOSTS, LONG, gate, slow, wait_for
from support.manual import commands
from support.three_nodes import ThreeNodes

pytestmark = gate
NOW, NEXT = "node/sf-node", "node/sf-node-next"
PAUSE = 0.02 if LONG else 0.15  # seconds between two reads of a client
# Commands of the manual: one to run once, some for each node, and one to return to the old release.
ONCE, *EACH = commands("Upgrading by hand")
BACK, = commands("Going back")


class Usage(Background):
    """Reads and writes through each node while the context is entered. Like any client with a
    list of nodes, it asks the next node only if one refuses the connection. Any other problem
    with a read is a failure."""

    def __init__(self, nodes, paths):
        super().__init__()
        self.nodes, self.paths = nodes, paths
        self.client = nodes[0].client()
        self.client.log_in()
        self.reads, self.failed = 0, []
        self.made, self.unmade, self.unsure = set(), set(), []
        for i in range(len(nodes)):
            self.add(self.read, nodes[i:] + nodes[:i])
            self.add(self.write, nodes[i:] + nodes[:i])

    def read(self, nodes):
        kept = http.client.HTTPConnection(nodes[0].address, timeout=DEADLINE)
        for path in itertools.cycle(self.paths):
            if self.over.wait(PAUSE):
                break
            try:
                answer = self.ask(kept, nodes[1:], "GET", path)
                self.reads += 1
                if answer[0] != 200:
                    self.failed.append(f"{path}: {answer}")
            except (OSError, http.client.HTTPException) as error:
                kept.close()
                self.failed.append(f"{path} at {nodes[0].name}: {error!r}")
        kept.close()

    def write(self, nodes):
        for number in itertools.count():
            # Writes slow the upgrade down. Growing pauses keep a busy machine from adding ever more of them.
            if self.over.wait(PAUSE * (10 if LONG else 10 + 2 * number)):
                return
            body = {"name": f"{nodes[0].name}-{number}", "netblock": "10.18.0.0/24",
                    "provide_dhcp": False, "provide_nat": False}
            made = self.try_write(nodes, "POST", "/networks", body)
            if made and number % 4 == 0:
                self.made.add(made["uuid"])
            elif made and self.try_write(nodes, "DELETE", f"/networks/{made['uuid']}"):
                self.unmade.add(made["uuid"])

    def try_write(self, nodes, method, path, body=None):
        connection = http.client.HTTPConnection(nodes[0].address, timeout=DEADLINE)
        try:
            status, data = self.ask(connection, nodes[1:], method, path, body)
            if status == 200:
                return json.loads(data) or True
            self.unsure.append(f"{method} {path}: {status} {data}")
        except (OSError, http.client.HTTPException) as error:
            self.unsure.append(f"{method} {path}: {error!r}")
        finally:
            connection.close()
        return None

    def ask(self, connection, others, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.client.token}"}
        text = json.dumps(body) if body else None
        try:
            connection.request(method, path, text, headers)
            answer = connection.getresponse()
            return answer.status, answer.read()
        except ConnectionRefusedError:
            connection.close()
            if not others:
                raise
        other = http.client.HTTPConnection(others[0].address, timeout=DEADLINE)
        try:
            return self.ask(other, others[1:], method, path, body)
        finally:
            other.close()


class TwoReleases(ThreeNodes):
    """A cluster with a network and an instance, whose nodes change their programs."""

    backup = f"/srv/upgrade-{os.getpid()}.backup"

    @classmethod
    def setUpClass(cls):
        if not (BUILD / NEXT).exists():
            raise unittest.SkipTest(f"{BUILD / NEXT} is not built")
        super().setUpClass()
        client = cls.nodes[0].client()
        cls.network = client.call("POST", "/networks", {
            "name": "kept", "netblock": "10.19.0.0/24", "provide_dhcp": True,
            "provide_nat": True})["uuid"]
        cls.instance = client.call("POST", "/instances", {
            "name": "kept", "cpus": 1, "memory": 64, "disk": [{"size": 1}],
            "placed_on": cls.nodes[1].name, "network": [{"network_uuid": cls.network}]})["uuid"]
        client.wait(cls.instance, "created", 60)

    def version(self):
        return int(self.bed.sql(self.database, "SELECT MAX(version) FROM schema_version")[0][0])

    def steps(self):
        return len(self.bed.sql(self.database, "SELECT step FROM schema_steps"))

    def restart(self, node, program):
        node.stop()
        node.program = program
        node.start()

    def follow(self, words, node):
        """Executes a command of the manual on a node, with a program of
        this build as the package."""
        line = " ".join(words)
        if fnmatch.fnmatch(line, "sudo apt install*./shakenfist_*_amd64.deb"):
            self.restart(node, NOW if "--allow-downgrades" in words else NEXT)
        elif line.startswith("sf-node backup "):
            self.assertEqual(0, node.tool("backup", self.backup).returncode)
        elif line == "sf-node members":
            self.wait_well()
            done = node.tool("members")
            self.assertEqual(0, done.returncode, done)
            self.assertEqual(3, done.stdout.count(" alive "), done.stdout)
            row, = [row for row in done.stdout.splitlines() if row.startswith(f"{node.name} *")]
            self.assertEqual(node.program == NEXT, "-next" in row, row)
        else:
            self.fail(f"nobody knows how to follow '{line}'")

    def assert_served(self):
        """Checks that the holder of the role, of either release, serves the network."""
        def served():
            for node in self.nodes:
                status = node.services()
                if status["serving"] and self.network in status["networks"]:
                    # Errors of other networks do not count: they come and go.
                    return self.network not in status.get("errors", {})
            return False
        wait_for(served, 30, "the network is served",
                 lambda: "\n".join(f"{n.services()}\n{n.tail(8)}" for n in self.nodes))

    def assert_all_work(self):
        """Checks that nodes read the rows of other nodes, and that each node builds an instance."""
        for node, other in zip(self.nodes, self.nodes[1:] + self.nodes[:1]):
            made = node.client().call("POST", "/instances", {
                "name": "both", "cpus": 1, "memory": 64, "placed_on": other.name,
                "disk": [{"size": 1}], "network": [{"network_uuid": self.network}]})["uuid"]
            other.client().wait(made, "created", 60)
            other.client().delete(made)


class Upgrade(TwoReleases):
    # Each run has a new database: an older one may already have the schema of the next release.
    prefix, port = f"upgr{os.getpid()}", 15500

    def test_node_by_node_to_the_next_release_under_load_without_a_failed_read(self):
        before, qemu = self.version(), self.nodes[1].qemu(self.instance)
        steps = self.steps()
        self.wait_well()
        paths = ("/instances", "/networks", "/nodes", f"/instances/{self.instance}",
                 f"/networks/{self.network}", f"/networks/{self.network}/interfaces",
                 f"/instances/{self.instance}/events")
        with Usage(self.nodes, paths) as usage:
            self.follow(ONCE, self.nodes[0])
            for words in EACH:
                self.follow(words, self.nodes[0])
            self.assertEqual((27, steps + 2), (self.version(), self.steps()))
            self.assert_served()
            self.restart(self.nodes[1], NOW)  # the old release also starts on the new schema
            self.wait_well()
            self.assert_all_work()
            self.follow(BACK, self.nodes[0])  # an upgraded node can return to the old release
            self.wait_well()
            self.assert_all_work()
            for words in EACH:
                self.follow(words, self.nodes[0])
            releases = {one["release"] for one in self.members(self.nodes[2]).values()}
            self.assertEqual(2, len(releases), releases)
            for node in self.nodes[1:]:
                for words in EACH:
                    self.follow(words, node)
                self.assert_served()
        print(f"{usage.reads} reads, {len(usage.made) + 2 * len(usage.unmade)} writes,"
              f" {len(usage.unsure)} of them unsure", end=" ", flush=True)
        self.assertEqual([], usage.failed)
        self.assertGreater(usage.reads, 100)
        client = self.nodes[0].client()
        listed = lambda: {one["uuid"] for one in client.call("GET", "/networks")}
        # A node sees changes of other nodes up to a second later.
        wait_for(lambda: not usage.made - listed(), 2, "what was made is there", self.nodes[0].tail)
        wait_for(lambda: not usage.unmade & listed(), 2, "what was deleted is not", self.nodes[0].tail)
        self.assertEqual([], [said for said in usage.unsure if "database" not in said])
        self.assertEqual(qemu, self.nodes[1].qemu(self.instance))
        self.assert_all_work()

        # The next release has stored something that this one would misread.
        self.bed.sql(self.database, "INSERT INTO schema_version VALUES (28, 0); SELECT 1")
        self.addCleanup(self.bed.sql, self.database, "DELETE FROM schema_version WHERE version = 28; SELECT 1")
        last = self.nodes[2]
        last.stop()
        last.program = NOW
        last.start(wait=False)
        self.assertEqual(1, last.ended())
        self.assertIn("schema version 28 is too new", last.tail())
        self.assertIn("upgrade this sf-node", last.tail())
        last.program = NEXT

        # The backup has the old schema, so the old release can restore it.
        for node in self.nodes:
            node.stop()
        first = self.nodes[0]
        first.program = NOW
        done = first.tool("restore", "--replace", self.backup)
        self.assertEqual(0, done.returncode, done)
        self.assertEqual((before, steps), (self.version(), self.steps()))
        for node in self.nodes:
            node.program = NOW
            node.start()
        self.wait_well()
        self.assertEqual("created", first.client().show(self.instance)["state"])
        self.assertEqual(qemu, self.nodes[1].qemu(self.instance))


@slow
class LargeTable(ThreeNodes):
    """One of two nodes is upgraded. There are many events, and a client of the
    database reads them for a minute."""

    prefix, port = f"large{os.getpid()}", 15600
    hosts = ("h1", "h2")
    EVENTS, READING = 1_500_000, 60

    def test_the_next_release_waits_for_its_reader_and_says_so_while_the_other_node_works(self):
        upgraded, other = self.nodes
        network = other.client().call("POST", "/networks", {
            "name": "busy", "netblock": "10.19.0.0/24", "provide_nat": False})["uuid"]
        self.bed.sql(self.database, "INSERT INTO events (position, object_type, object, timestamp, type, node, message,"
                     f" extra) SELECT -1, 'network', '{network}', UNIX_TIMESTAMP(NOW(6)), 'status', 'h1',"
                     f" CONCAT('event ', seq), '{{}}' FROM seq_1_to_{self.EVENTS}; SELECT 1")
        self.wait_well()
        upgraded.stop()
        upgraded.program = NEXT
        with Usage([other], ("/networks", f"/networks/{network}/events")) as usage, subprocess.Popen(
                [HOSTS, "db", "sql", f"USE `{self.database}`; START TRANSACTION; SELECT COUNT(*) FROM events;"
                                     f" SELECT 'reads', SLEEP({self.READING}); COMMIT"],
                stdout=subprocess.DEVNULL) as reader:
            wait_for(lambda: self.bed.sql("information_schema", "SELECT id FROM processlist WHERE"
                                          " info LIKE 'SELECT ''reads''%'"), 60, "somebody reads")
            upgraded.start(wait=False)
            wait_for(lambda: "waits for a table that somebody uses table=events" in upgraded.log.read_text(),
                     30, "it says what it waits for", upgraded.tail)
            self.assertIn("run SHOW PROCESSLIST as root", upgraded.log.read_text())
            self.assertEqual(0, reader.wait())
            free = time.monotonic()
            wait_for(upgraded.answers, 300, "it has started", upgraded.tail)
            print(f"started {time.monotonic() - free:.1f} s after the reader had gone;"
                  f" {usage.reads} reads and {len(usage.made) + 2 * len(usage.unmade)} writes meanwhile",
                  end=" ", flush=True)
        self.assertEqual(([], []), (usage.failed, usage.unsure))
        self.wait_well()
        count, = self.bed.sql(self.database, "SELECT COUNT(*) FROM events WHERE next_release = 'new'")
        self.assertGreater(int(count[0]), self.EVENTS)
