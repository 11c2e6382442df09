# SPDX-License-Identifier: Apache-2.0
"""Three nodes on three hosts with one database: members join and leave, and all nodes notice."""

import re
import time

from support.cluster import Node, alone, core, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
LOADED = time.time()


class Trio(ThreeNodes):
    """Each test begins with three healthy nodes. A test that breaks a
    node repairs it at its end."""

    prefix, port = "trio", 13100

    def setUp(self):
        super().setUp()
        self.wait_well()
        for node in self.nodes:
            self.wait_successors(node)

    def rows(self, node):
        return {row["name"]: row for row in node.client().call("GET", "/nodes")}

    # ---- members ---------------------------------------------------------------------------------

    @core
    def test_with_sql_url_alone_nodes_find_each_other_and_each_answers_for_all(self):
        for node in self.nodes:
            rows = self.rows(node)
            self.assertEqual({n.name for n in self.nodes}, set(rows))
            for name, row in rows.items():
                self.assertEqual("created", row["state"])
                self.assertEqual("alive", row["gossip"]["state"])
                self.assertEqual(name == node.name, row["gossip"]["self"])
                self.assertEqual(self.port, row["gossip"]["api_port"])
            self.assertEqual(1, sum(row["is_network_node"] for row in rows.values()))

    @core
    def test_members_is_a_table_for_people_and_needs_no_key(self):
        done = self.nodes[1].tool("members")
        self.assertEqual(0, done.returncode, done.stderr)
        lines = done.stdout.splitlines()
        self.assertTrue(lines[0].startswith("NAME"), done.stdout)
        self.assertEqual(1 + len(self.nodes), len(lines), done.stdout)
        self.assertRegex(done.stdout, r"(?m)^trio-2 \* .* alive ")
        own = self.members(self.nodes[1])[self.nodes[1].name]
        self.assertGreater(own["since"], LOADED, "the daemon has started after this module was loaded")
        self.assertEqual(401, self.nodes[1].client().bare("GET", "/members").status)

    def test_figures_of_the_protocol_are_metrics(self):
        text = self.nodes[0].client().bare("GET", "/metrics").text
        figures = dict(re.findall(r"^shakenfist_gossip_(\S+) (\S+)$", text, re.M))
        self.assertEqual(3, float(figures['members{state="alive"}']))
        self.assertGreater(float(figures["datagrams_sent_total"]), 0)
        self.assertIn("probes_failed_total", figures)
        self.assertIn('datagrams_dropped_total{reason="wrong_key"}', figures)

    @alone
    def test_no_probe_fails_while_all_are_well(self):
        node = self.nodes[0]
        failed, sent = node.figure("gossip_probes_failed_total"), node.figure("gossip_probes_total")
        wait_for(lambda: node.figure("gossip_probes_total") > sent + 2, 10, "it has probed the others")
        self.assertEqual(failed, node.figure("gossip_probes_failed_total"))

    # ---- lost members ----------------------------------------------------------------------------

    def wait_unreachable(self, victim, marks):
        """Reads the logs from these positions on. A poll could miss the state, which lasts only two seconds."""
        for node, mark in marks.items():
            wait_for(lambda: f"a node is unreachable node={victim.name} " in node.log.read_text()[mark:], 5,
                     "it is unreachable", node.tail)

    def test_a_killed_daemon_is_unreachable_at_once_by_its_kernels_word(self):
        victim, others = self.nodes[2], self.nodes[:2]
        before = self.members(others[0])[victim.name]["incarnation"]
        marks = {node: len(node.log.read_text()) for node in others}
        with within(2):
            victim.kill()
            self.wait_unreachable(victim, marks)
        # A node logs a change before it publishes its list of members.
        wait_for(lambda: self.states(others[0])[victim.name] in ("unreachable", "dead"), 2, "the list shows it",
                 others[0].tail)
        seen = self.members(others[0])[victim.name]
        self.assertIn("gone", {one["found"] for one in seen["evidence"]}, seen)
        self.assertEqual("missing", self.rows(others[0])[victim.name]["state"])
        self.wait_state("dead", victim, others, 8)
        self.assertIn("refused the connection", others[0].tool("members").stdout)
        victim.start()
        self.wait_well()
        self.assertGreater(self.members(others[0])[victim.name]["incarnation"], before)
        self.assertEqual("created", self.rows(others[0])[victim.name]["state"])

    @timed
    def test_a_killed_daemon_is_noticed_in_time(self):
        self.test_a_killed_daemon_is_unreachable_at_once_by_its_kernels_word()

    def test_a_silent_host_is_unreachable_then_dead_and_comes_back_by_itself(self):
        victim, others = self.nodes[1], [self.nodes[0], self.nodes[2]]
        self.addCleanup(self.bed.hosts, "heal")
        before = {node: len(node.log.read_text()) for node in others}
        self.bed.hosts("cut", victim.host)
        with within(5):
            self.wait_unreachable(victim, before)
        evidence = wait_for(lambda: len(said := self.members(others[0])[victim.name]["evidence"]) >= 2 and said, 2,
                            "it has the word of both witnesses", others[0].tail)
        self.assertEqual({"silent"}, {one["found"] for one in evidence})
        others[0].wait_problem(f"{victim.name}: not responding")
        self.wait_state("dead", victim, others, 10)
        self.bed.hosts("heal")
        self.wait_well()

    @timed
    def test_a_silent_host_is_noticed_in_time(self):
        self.test_a_silent_host_is_unreachable_then_dead_and_comes_back_by_itself()

    @core
    def test_a_daemon_that_is_stopped_says_goodbye(self):
        victim, others = self.nodes[2], self.nodes[:2]
        self.assertEqual(0, victim.stop())
        self.wait_state("left", victim, others, 2)
        self.assertEqual("stopped", self.rows(others[1])[victim.name]["state"])
        others[0].wait_problem(f"{victim.name}: stopped")
        # When it is back, it says at once what it has, and not with its first heartbeat.
        victim.start()
        with within(8):
            self.wait_well(seconds=8)

    @timed
    def test_a_stop_and_a_start_are_noticed_in_time(self):
        self.test_a_daemon_that_is_stopped_says_goodbye()

    def test_after_a_total_stop_they_find_each_other_again(self):
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            wait_for(node.answers, 20, f"{node.name} answers", node.tail)
        self.wait_well()

    # ---- names and keys --------------------------------------------------------------------------

    def test_a_second_node_of_the_same_name_is_refused_and_told_who_the_first_is(self):
        twin = Node(self.bed, "h2", name=self.nodes[0].name, database="sf_trio", port=self.port + 10,
                    storage="/srv/twin")
        done = twin.tool("run")
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertIn(f"another node has the name {self.nodes[0].name}", done.stderr)
        self.assertIn(self.bed.address("h1"), done.stderr)
        self.wait_well()

    def test_the_key_is_rotated_while_all_go_on(self):
        def ring():
            return self.bed.sql("sf_trio",
                                "SELECT value FROM cluster WHERE name = 'gossip_keys'")[0][0]

        before = ring()
        done = self.nodes[0].tool("rotate-cluster-key")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn("Rotated the cluster key.", done.stdout)
        after = ring()
        self.assertEqual(64, len(after))
        self.assertNotIn(after, before)
        for node in self.nodes:
            self.assertEqual({"alive"}, set(self.states(node).values()))
            metrics = node.client().bare("GET", "/metrics").text
            self.assertIn('shakenfist_gossip_datagrams_dropped_total{reason="wrong_key"} 0\n', metrics)

    # ---- the role --------------------------------------------------------------------------------

    @core
    def test_a_killed_holder_is_replaced_in_the_next_term_and_does_not_take_the_role_back(self):
        name, term = self.holder(self.nodes[0])
        victim = self.node_named(name)
        others = [node for node in self.nodes if node is not victim]
        victim.kill()
        for node in others:
            with within(15):
                wait_for(lambda node=node: self.holder(node)[1] > term, 15, "the role is taken over",
                         node.tail)
        taken = self.holder(others[0])
        self.assertEqual(taken, self.holder(others[1]))
        self.assertEqual(term + 1, taken[1])
        victim.start()
        self.wait_well()
        self.assertEqual(taken, self.holder(victim))

    def test_a_holder_that_is_stopped_hands_the_role_over_first(self):
        name, term = self.holder(self.nodes[0])
        victim = self.node_named(name)
        others = [node for node in self.nodes if node is not victim]
        self.assertEqual(0, victim.stop())
        row = self.bed.sql("sf_trio", "SELECT holder, term FROM roles")[0]
        self.assertIn(row[0], [node.name for node in others])
        self.assertEqual(term + 1, int(row[1]))
        for node in others:
            with within(3):
                wait_for(lambda node=node: self.holder(node) == (row[0], term + 1), 3,
                         "all know who has the role", node.tail)

    @timed
    def test_a_handover_is_known_in_time(self):
        self.test_a_holder_that_is_stopped_hands_the_role_over_first()


class OwnKeys(ThreeNodes):
    """Two nodes that read the cluster's keys from files, and know each other's address."""

    prefix, port, hosts = "ownkeys", 16200, ("h1", "h2")
    OLD, NEW = "ab" * 32, "cd" * 32

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.options["GOSSIP_KEY_FILE"] = f"/srv/{name}.keys"
        node.options["GOSSIP_SEEDS"] = ",".join(f"{cls.bed.address(one)}:{cls.port + 2}"
                                                for one in cls.hosts if one != host)
        cls.write(node, cls.OLD)
        return node

    @classmethod
    def write(cls, node, *keys):
        file = cls.bed.disk(node.host) / f"srv/{node.name}.keys"
        file.write_text("# of the cluster\n" + "".join(f"{key}\n" for key in keys))
        file.chmod(0o600)

    @slow
    def test_keys_are_replaced_by_hand_as_the_command_says(self):
        self.wait_well()
        done = self.nodes[0].tool("rotate-cluster-key")
        self.assertEqual(1, done.returncode, done)
        self.assertIn("add a new key at the end of this file on all nodes", done.stderr)
        for keys in ((self.OLD, self.NEW), (self.NEW, self.OLD), (self.NEW,)):
            marks = [node.log.stat().st_size for node in self.nodes]
            for node in self.nodes:
                self.write(node, *keys)
            for node, mark in zip(self.nodes, marks):
                wait_for(lambda node=node, mark=mark: f"key ring changed keys={len(keys)}"
                         in node.log.read_text()[mark:], 20, "it has read the file", node.tail)
        self.wait_well()
        for node in self.nodes:
            self.assertIn('shakenfist_gossip_datagrams_dropped_total{reason="wrong_key"} 0\n',
                          node.client().bare("GET", "/metrics").text)

    def test_seeds_lead_to_the_others_when_neither_database_nor_disk_does(self):
        self.wait_well()
        self.addCleanup(self.bed.hosts, "heal")
        for node in self.nodes:
            node.stop()
            for name in ("peers", "picture.json"):
                (node.storage / name).unlink()
            self.bed.hosts("cut", node.host, "infra", "--port", "3306")
        for node in self.nodes:
            node.start()
        for node, other in zip(self.nodes, reversed(self.nodes)):
            self.wait_state("alive", other, [node], 10)
