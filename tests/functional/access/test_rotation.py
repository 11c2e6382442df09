# SPDX-License-Identifier: Apache-2.0
"""`sf-node rotate-secrets` beside a database of the operator. tests/package/rotation has the clusters of `setup`."""

import subprocess

from support.cluster import SYSTEM_KEY, gate, slow, wait_for
from support.three_nodes import ThreeNodes

pytestmark = gate


class Rotation(ThreeNodes):
    prefix, port, hosts = "rotation", 15270, ("h1", "h2")

    def settings(self) -> dict[str, str]:
        return dict(self.bed.sql(self.database, "SELECT name, value FROM cluster"))

    def log_in(self) -> str:
        login = {"namespace": "system", "key": SYSTEM_KEY, "session": True}
        return self.nodes[0].client().bare("POST", "/auth", login).json["access_token"]

    def statuses(self, token: str) -> set[int]:
        return {node.client().bare("GET", "/nodes", headers={"Authorization": f"Bearer {token}"}).status
                for node in self.nodes}

    def test_nothing_changes_unless_all_nodes_can_follow(self) -> None:
        first, second = self.nodes
        before = self.settings()

        def refusal(*flags: str) -> str:
            done = first.tool("rotate-secrets", *flags)
            self.assertEqual(1, done.returncode, done)
            return done.stderr

        self.assertIn("omit --authority", refusal("--authority"))
        second.stop()
        self.assertIn(f"node {second.name} is down", refusal())
        self.assertEqual(before, self.settings())

    def test_old_tokens_and_the_keys_of_deleted_machines_end(self) -> None:
        first = self.nodes[0]
        # This name is also the end of the name of a node that stays.
        gone = self.make("h3", "1")
        gone.start()
        gone.stop()
        wait_for(lambda: first.client().request("DELETE", "/nodes/1").status == 200, 30, "the node is deleted")
        keys = "/auth/namespaces/system/keys"
        for name in ("root-1", "ann-marie-1", f"root-{first.name}", "ci-11", "deploy-1"):
            first.client().call("POST", keys, {"key_name": name, "key": f"the key {name}"})
        self.bed.sql(self.database, "UPDATE namespace_keys SET made_on = NULL WHERE name <> 'deploy-1'")
        asked = first.tool("rotate-secrets")
        self.assertEqual(1, asked.returncode, "only the names tell where an older release has made its keys")
        self.assertIn("named after deleted machines: ann-marie-1, root-1\n", asked.stdout)
        before, token = self.settings(), self.log_in()
        self.assertEqual({200}, self.statuses(token))

        said = subprocess.check_output(first.command("rotate-secrets", "--yes"), env=first.environment(None),
                                       text=True, timeout=600)

        self.assertIn("Revoked key ann-marie-1 of a deleted machine", said)
        self.assertIn("The password of the external database", said)
        self.assertEqual({"bootstrap", f"root-{first.name}", "ci-11", "deploy-1"},
                         set(first.client().call("GET", keys)))
        self.assertEqual({401}, self.statuses(token))
        self.assertEqual({200}, self.statuses(self.log_in()))
        after = self.settings()
        self.assertEqual({"gossip_keys", "token_secret", "rotation"},
                         {name for name in after if after[name] != before.get(name)})
        for node in self.nodes:
            self.assertIn(after["token_secret"], self.bed.run(node.host, "cat", f"/srv/{node.name}/secrets.json"))

    @slow
    def test_the_status_names_a_node_that_has_missed_the_last_step(self) -> None:
        first, second = self.nodes

        def write_step(step: str) -> None:
            self.bed.sql(self.database, f"REPLACE INTO cluster (name, value) VALUES ('rotation', '{step}')")

        write_step("second")
        wait_for(lambda: not self.bed.sql(self.database, "SELECT name FROM nodes WHERE rotation <> 'second'"), 30,
                 "both nodes have taken the step")
        second.stop()
        write_step("last")  # Like the real one, it leaves no spare secret in the database.
        first.wait_problem(f"{second.name}: .*still accepts the old secrets")
        wait_for(lambda: first.figure("rotation_unfinished") == 1, 60, "the alert agrees")
        second.start()
        wait_for(lambda: "old secrets" not in first.status()[1] and first.figure("rotation_unfinished") == 0, 60,
                 "the node has caught up")
