# SPDX-License-Identifier: Apache-2.0
"""A cluster that is set up by hand is encrypted, unless its operator says otherwise."""

import ssl
import subprocess
import tempfile
import unittest

from support import stand_ins
from support.cluster import SF, SYSTEM_KEY, Node, cluster, gate, wait_for

pytestmark = gate


class HttpsNode(Node):
    """It speaks HTTPS without an option for that."""

    @property
    def url(self) -> str:
        return f"https://{self.address}"


class ByHand(unittest.TestCase):
    def setUp(self) -> None:
        self.bed = cluster().bed

    def node(self, host: str, name: str, port: int, kind: type[Node] = Node) -> Node:
        node = kind(self.bed, host, name=f"{name}-{host}", database=f"sf_{name}", port=port, storage=f"/srv/{name}")
        cluster().nodes.append(node)
        self.addCleanup(lambda: node.running() and node.stop())
        return node

    def bootstrap(self, node: Node, *flags: str, status: int = 0) -> str:
        done = node.tool("bootstrap-system-key", *flags, SHAKENFIST_SYSTEM_KEY=SYSTEM_KEY)
        self.assertEqual(status, done.returncode, done)
        return done.stderr

    def test_the_first_key_encrypts_and_daemons_join_by_starting(self) -> None:
        nodes = [self.node(host, "byhand", 24700, HttpsNode) for host in ("h1", "h2")]
        link = "sf-wg-24703"
        for node in nodes:  # The kernel of a test machine may lack WireGuard.
            self.enterContext(stand_ins.running(self.bed, node.host, "wireguard-go", "-f", link,
                                                stderr=subprocess.DEVNULL))
            wait_for(lambda node=node: link in self.bed.run(node.host, "wg", "show", "interfaces"), 20, "it has a link")
        login = self.bootstrap(nodes[0]).splitlines()[-1].split()
        for node in nodes:
            node.trust = ssl.create_default_context(cafile=nodes[0].storage / "certificates/authority.pem")
            node.start()
        home = {"HOME": self.enterContext(tempfile.TemporaryDirectory())}
        done = subprocess.run([SF, *login[1:], "--key", SYSTEM_KEY], env=home, capture_output=True)
        self.assertEqual(0, done.returncode, done.stderr)

        def status() -> subprocess.CompletedProcess[str]:
            return subprocess.run([SF, "status"], env=home, text=True, capture_output=True)

        wait_for(lambda: status().returncode == 0, 60, "all is well", lambda: str(status()))
        self.assertRegex(status().stdout, "Mesh: +encrypted")
        self.assertRegex(nodes[1].tool("check").stdout, "HTTPS +ok +certificate is usable")

        # It remembers its certificate, because a start must not need the database.
        nodes[1].stop()
        nodes[1].start({"SQL_URL": "mysql://nobody:nothing@127.0.0.1:1/none"})
        nodes[1].kill()

    def test_a_host_without_wireguard_needs_a_flag(self) -> None:
        node = self.node("h1", "nowg", 24710, HttpsNode)
        self.bed.run("h1", "ip", "link", "add", "sf-wg-24713", "type", "bridge")  # wg cannot configure this.
        self.addCleanup(self.bed.run, "h1", "ip", "link", "delete", "sf-wg-24713")
        self.assertIn("add --allow-plain-mesh", self.bootstrap(node, status=1))
        self.assertEqual([], self.bed.sql(node.database, "SELECT name FROM namespace_keys"))
        self.assertRegex(self.bootstrap(node, "--allow-plain-mesh"), "(?s)is not encrypted.*sf login https://")

    def test_a_plain_cluster_stays_plain_and_check_says_so(self) -> None:
        node = self.node("h1", "plain", 24720)
        self.assertEqual(["", ""], [self.bootstrap(node, "--plain"), self.bootstrap(node)])
        node.start()
        self.bed.sql(node.database, "DELETE FROM namespace_keys")
        self.assertEqual("", self.bootstrap(node))
        checked = node.tool("check").stdout
        self.assertRegex(checked, "HTTPS +note +plain HTTP")
        self.assertRegex(checked, "mesh +note +not encrypted")
