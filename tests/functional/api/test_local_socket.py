# SPDX-License-Identifier: Apache-2.0
"""Tests the API on the Unix socket of a node: sf --local, and sf-node members. No guest runs: the nodes use libvirt's
test driver."""

import json
import os
import shutil
import socket
import ssl
import subprocess
import sys
import unittest

from support import disk_images
from support.client import DEADLINE
from support.cluster import SF, SYSTEM_KEY, Node, cluster, core, gate, wait_for
from support.sf_program import NOT_ALLOWED, UNREACHABLE, USAGE
from support.three_nodes import ThreeNodes

pytestmark = gate
# This program stands in for the serial console of a guest, at the address and the port in its arguments.
CONSOLE = f"""
import socket, sys
with socket.create_server((sys.argv[1], int(sys.argv[2]))) as server:
    server.settimeout({DEADLINE})
    print(flush=True)
    server.accept()[0].sendall(b"login: ")
"""


def run_on(node, *command):
    """Runs a command on the node's host. Its only setting is the node's STORAGE_PATH."""
    environment = {"PATH": os.environ["PATH"], "HOME": "/nonexistent",
                   "SHAKENFIST_STORAGE_PATH": node.options["STORAGE_PATH"]}
    return subprocess.run(node.bed.inside(node.host, *map(str, command)), env=environment,
                          stdin=subprocess.DEVNULL, text=True, capture_output=True, timeout=120)


def local(node, *words):
    """Returns the output of sf --local, which must succeed."""
    done = run_on(node, SF, "--local", *words)
    if done.returncode != 0:
        raise AssertionError(f"{words}: {done.returncode}\n{done.stdout}{done.stderr}\n{node.tail()}")
    return done.stdout


def local_json(node, *words):
    return json.loads(local(node, "--json", *words))


class LocalSocket(ThreeNodes):
    prefix, port = "local", 18300
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "API_CONNECTIONS": "100"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        cls.first, cls.second = cls.nodes

    def setUp(self):
        super().setUp()
        self.wait_well()

    def refusal(self, status, *command):
        done = run_on(self.first, *command)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr

    @core
    def test_root_needs_no_key_and_can_act_in_a_namespace(self):
        local(self.first, "--namespace", "team", "network", "create", "front", "10.0.0.0/24")
        self.addCleanup(local, self.first, "--namespace", "team", "network", "delete", "front")
        self.assertEqual(["front"], [one["name"] for one in self.here.call("GET", "/networks")])
        self.assertEqual([], local_json(self.first, "--namespace", "strangers", "network", "list"))
        self.assertRegex(local(self.first, "events", "front"), r"(?m)^.* team .* root on local-1\b")

    def test_forwarded_calls_and_streams_name_root_on_the_first_node(self):
        image = cluster().images.offer("/local/empty.qcow2", disk_images.qcow2())
        uuid = self.here.create("web1", image, placed_on=self.second.name)["uuid"]
        self.addCleanup(self.here.delete, uuid)
        port = self.here.wait(uuid, "created")["console_port"]
        before = {event["id"] for event in self.here.events(uuid)}
        local(self.first, "instance", "reboot", uuid, "--hard")
        self.assertIn((self.second.name, {"part": "root on local-1"}),
                      [(event["fqdn"], event["by"]) for event in self.here.events(uuid) if event["id"] not in before])

        listener = self.bed.inside("h2", sys.executable, "-c", CONSOLE, self.bed.address("h2"), str(port))
        with subprocess.Popen(listener, stdout=subprocess.PIPE) as console:
            console.stdout.readline()
            self.assertIn("login: ", run_on(self.first, SF, "--local", "instance", "console", uuid).stdout)
        wait_for(lambda: "its console opened by root on local-1" in self.here.history(uuid), 10,
                 "the stream has an event", lambda: self.here.history(uuid))

    def test_a_file_goes_up_at_one_node_and_comes_down_at_both(self):
        data = disk_images.raw(os.urandom(4 << 20), 5 << 20)
        (self.first.storage / "up").write_bytes(data)
        local(self.first, "image", "add", "notes", "/srv/local-1/up")
        for node in self.nodes:
            local(node, "image", "download", "notes", f"/srv/{node.name}/down")
            self.assertTrue(data == (node.storage / "down").read_bytes(), node.name)

    def test_reads_with_fields_print_the_same_as_on_the_public_port(self):
        public = ("--apiurl", self.first.url, "--namespace", "system", "--key", SYSTEM_KEY)
        # The event of the team's own login may be stored between the two reads.
        events = "events", "team", "--by", "system", "--since", "1h", "--limit", "1"
        self.assertEqual(2, len(local(self.first, *events).splitlines()))
        for words in (("instance", "list", "--all"), ("network", "list", "--all"), ("namespace", "list"), events):
            self.assertEqual(run_on(self.first, SF, *public, *words).stdout, local(self.first, *words), words)

    def test_an_invitation_names_the_public_addresses(self):
        words = local(self.first, "namespace", "invite", "ann").split()
        self.assertEqual({node.url for node in self.nodes}, set(words[2].split(",")))

    @core
    def test_the_public_port_still_needs_a_key(self):
        self.assertEqual(400, self.admin.bare("POST", "/auth", {"namespace": "system", "key": ""}).status)
        self.assertEqual(401, self.admin.bare("GET", "/nodes", headers={"Authorization": "Bearer none"}).status)

    def test_errors_say_what_to_do(self):
        self.assertIn("sudo sf --local needs no settings", self.refusal(USAGE, SF, "node", "list"))
        self.assertIn("cannot be combined with a URL or key",
                      self.refusal(USAGE, SF, "--local", "--key", SYSTEM_KEY, "node", "list"))
        shutil.copy(SF, self.first.storage / "sf")  # The build may be in a folder that only root can enter.
        nobody = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/srv/local-1/sf")
        self.assertIn("only root may open /srv/local-1/api.sock: run the command with sudo",
                      self.refusal(NOT_ALLOWED, *nobody, "--local", "node", "list"))

    def test_it_answers_while_the_public_port_is_full(self):
        for _ in range(300):
            client = socket.create_connection((self.bed.address("h1"), self.port), DEADLINE)
            self.addCleanup(client.close)
            client.sendall(b"GET / HTTP/1.1\r\n")
        self.assertEqual(2, len(local_json(self.first, "node", "list")))
        self.assertEqual(2, len(self.members(self.first)))

    def test_it_answers_while_the_database_is_away(self):
        def healthy():
            return all(node.client().bare("GET", "/healthz").status == 200 for node in self.nodes)

        self.addCleanup(wait_for, healthy, 60, "the nodes have the database again")
        self.addCleanup(self.bed.hosts, "db", "start")
        self.bed.hosts("db", "stop")
        self.assertEqual(2, len(local_json(self.first, "node", "list")))
        self.assertEqual(2, len(self.members(self.first)))

    def test_the_socket_belongs_to_the_running_daemon(self):
        path = self.first.storage / "api.sock"
        other = self.first.tool("run", options={"API_PORT": str(self.port + 10), "GOSSIP_PORT": str(self.port + 12)})
        self.assertIn("another sf-node is using", other.stderr)
        local(self.first, "node", "list")

        self.first.kill()
        self.assertIn("no node is listening on", self.refusal(UNREACHABLE, SF, "--local", "node", "list"))
        self.first.start()
        local(self.first, "node", "list")

        self.assertEqual(0, self.first.stop())
        self.assertFalse(path.exists())
        self.assertIn("start sf-node", self.refusal(UNREACHABLE, SF, "--local", "node", "list"))


class ExpiredCertificate(unittest.TestCase):

    def test_it_answers_also_below_a_long_storage_path(self):
        node = Node(cluster().bed, "h3", name="lapsed", port=18320, storage=f"/srv/{'long' * 30}",
                    LIBVIRT_URI="test:///default", API_TLS_CERT="/srv/expired.pem", API_TLS_KEY="/srv/expired.key")
        cluster().nodes.append(node)
        self.addCleanup(node.kill)
        node.bed.run("h3", "sh", "-ec", f"""
            umask 077
            openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=expired \\
              -addext subjectAltName=IP:{node.bed.address("h3")} -keyout /srv/expired.key |
              openssl x509 -req -days 0 -copy_extensions copy -key /srv/expired.key -out /srv/expired.pem""")
        node.trust = ssl._create_unverified_context()
        node.bootstrap()
        node.start()
        public = ("--apiurl", node.url, "--namespace", "system", "--key", SYSTEM_KEY, "--cacert", "/srv/expired.pem")
        wait_for(lambda: "has expired" in run_on(node, SF, *public, "node", "list").stderr, 10,
                 "the public port is refused for its certificate")
        self.assertEqual(["lapsed"], [one["name"] for one in local_json(node, "node", "list")])
