# SPDX-License-Identifier: Apache-2.0
"""sf goes on with another node, and sf status says what is wrong."""
import json
import re
import subprocess
import tempfile
import threading
import time

from support.cluster import SF, SYSTEM_KEY, alone, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate


class Failover(ThreeNodes):
    prefix, port = "failover", 17500

    def sf(self, *words):
        done = subprocess.run([SF, *words], env={"HOME": self.home}, text=True, capture_output=True, timeout=120)
        self.assertEqual((0, ""), (done.returncode, done.stderr), f"{words}\n{done.stdout}")
        return done.stdout

    def setUp(self):
        super().setUp()
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.victim = self.nodes[2]
        self.keep_role_from(self.victim)
        self.sf("login", self.victim.url, "--key", SYSTEM_KEY)

    def test_creates_and_lists_go_on_while_the_node_of_the_login_goes_dark(self):
        self.sf("node", "drain", self.victim.name)  # Instances that are placed on it would wait for it.
        self.addCleanup(self.delete_all)
        self.addCleanup(self.bed.hosts, "heal")
        # The node commits a create, but its long answer does not leave it. Then it falls silent.
        self.bed.run(self.victim.host, "nft", "add table inet mute; add chain inet mute out { type filter hook output"
                     f" priority 0; }}; add rule inet mute out tcp sport {self.port} meta length > 900 drop")
        self.addCleanup(self.bed.run, self.victim.host, "nft", "delete table inet mute")

        def go_dark():
            wait_for(lambda: self.nodes[0].client().call("GET", "/instances"), 60, "the first create has arrived")
            self.bed.hosts("cut", self.victim.host)

        dark = threading.Thread(target=go_dark)
        dark.start()
        self.addCleanup(dark.join)
        for count in range(1, 4):
            self.sf("instance", "create", f"box{count}", "1", "128", "-d", "1")
            self.assertEqual(count, len(json.loads(self.sf("--json", "instance", "list"))))
        self.nodes[0].wait_problem(f"{self.victim.name}: not responding")

    @slow
    def test_a_node_without_peers_and_database_is_asked_last(self):
        self.addCleanup(self.bed.hosts, "heal")
        for other in ("h1", "h2", "infra"):
            self.bed.hosts("cut", self.victim.host, other)
        for node in self.nodes[:2]:
            self.wait_state("dead", node, [self.victim], 60)
        self.sf("namespace", "create", "elsewhere")
        self.assertIn("elsewhere", self.sf("namespace", "list"))
        for node in self.nodes[:2]:
            node.kill()
        self.assertIn(self.victim.name, self.sf("node", "list"))

    @slow
    @alone
    def test_status_is_quick_and_names_each_cause(self):
        node = self.nodes[0]
        self.victim.kill()  # It reports the errors of earlier tests for some minutes.
        self.victim.start()
        wait_for(lambda: node.status()[0] == 0, 60, "all is well", lambda: node.status()[1])
        for cause, fail, mend in (
                (f"{self.victim.name}: (API )?not responding", self.victim.freeze, self.victim.kill),
                ("the database is unavailable", lambda: self.bed.hosts("cut", node.host, "infra"),
                 lambda: self.bed.hosts("heal"))):
            fail()
            time.sleep(0.3)  # Wait until the cached rows are too old.
            try:
                status, text, seconds = node.status()
            finally:
                mend()
            self.assertEqual((1, True, True), (status, bool(re.search(cause, text)), seconds < 2), f"{text}{seconds}")
        self.bed.hosts("kill", node.host, "dockerd")
        self.addCleanup(self.bed.hosts, "start", node.host, "dockerd")
        node.wait_problem(f"{node.name}: cannot run the network services")
