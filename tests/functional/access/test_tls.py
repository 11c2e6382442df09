# SPDX-License-Identifier: Apache-2.0
"""HTTPS: three nodes with certificates that were made by the commands of the manual. All calls
between these nodes use HTTPS."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading

from support import disk_images
from support.client import DEADLINE
from support.cluster import SF, SYSTEM_KEY, cluster, core, gate, wait_for
from support.manual import examples
from support.three_nodes import ThreeNodes

pytestmark = gate
FOLDER = "/srv/tls-files"  # on each host
UNREACHABLE = 5  # sf's exit status


def manual_commands():
    """The commands that make the authority, and those for the certificate of n1 at 192.0.2.11."""
    authority, node = re.split(r"(?m)^(?=openssl .* -CA )", examples("Certificates of your own")[0])
    return authority, node


class Authority:
    """Signs certificates in a folder of its own."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir()
        self.run(manual_commands()[0])
        self.file = self.folder / "ca.pem"

    def run(self, script):
        done = subprocess.run(["bash", "-euc", script], cwd=self.folder, text=True,
                              capture_output=True)
        if done.returncode != 0:
            raise AssertionError(f"{script}\n{done.stderr}")

    def sign(self, name, address):
        """Makes a certificate and its key. Returns both files."""
        script = manual_commands()[1].replace("192.0.2.11", address)
        self.run(re.sub(r"\bn1\b", name, script))
        return self.folder / f"{name}.pem", self.folder / f"{name}.key"

    def trust(self):
        return ssl.create_default_context(cafile=str(self.file))


class Https(ThreeNodes):
    """The first node hosts the instance of namespace team. Most calls go to the other nodes."""

    prefix, port = "tls", 15200
    options = {"IMAGE_CHECK_INTERVAL": "600",
               "API_TLS_CERT": f"{FOLDER}/node.pem", "API_TLS_KEY": f"{FOLDER}/node.key",
               "API_TLS_CA": f"{FOLDER}/ca.pem"}

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.authority = Authority(f"{folder.name}/ours")
        cls.stranger = Authority(f"{folder.name}/theirs")
        super().setUpClass()
        cls.make_team()
        cls("setUp").wait_well()
        cls.uuid = cls.here.create("web1", cluster().images.offer(
            "/tls/empty.qcow2", disk_images.qcow2()), placed_on=cls.nodes[0].name)["uuid"]
        cls.here.wait(cls.uuid, "created")
        cls.log = cls.nodes[0].folder(cls.uuid) / "console.log"

    @classmethod
    def make(cls, host, name):
        node = super().make(host, name)
        node.trust = cls.authority.trust()
        cls.give(node, cls.authority)
        return node

    @classmethod
    def files(cls, node):
        return cls.bed.disk(node.host) / FOLDER.lstrip("/")

    @classmethod
    def give(cls, node, authority):
        """Installs a new certificate on the node, and the authority that the node trusts."""
        files = cls.files(node)
        files.mkdir(exist_ok=True)
        certificate, key = authority.sign(node.name, cls.bed.address(node.host))
        (files / "node.pem").write_bytes(certificate.read_bytes())
        (files / "node.key").write_bytes(key.read_bytes())
        (files / "node.key").chmod(0o600)
        (files / "ca.pem").write_bytes(authority.file.read_bytes())

    def restart(self, node, **options):
        """Restarts the node with these options. None removes an option."""
        node.stop()
        node.options.update(options)
        node.start()

    def shown(self, node, name=None):
        """The certificate that the node shows to new connections that ask for `name`."""
        host, port = node.address.split(":")
        anybody = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        anybody.check_hostname, anybody.verify_mode = False, ssl.CERT_NONE
        with (socket.create_connection((host, int(port)), DEADLINE) as tcp,
              anybody.wrap_socket(tcp, server_hostname=name) as connection):
            return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True))

    def wait_logged(self, node, text, seconds=10):
        wait_for(lambda: text in node.log.read_text(errors="replace"), seconds, text, node.tail)

    def reads_console(self, node):
        """Asks this node for the console of the instance on the first node. Returns the answer."""
        self.log.write_bytes(b"said on the console\n")
        return node.client("team", "secret").request("GET", f"/instances/{self.uuid}/consoledata")

    def wait_console(self, *nodes):
        """Waits until each of these nodes can read the console, by a call to the first node."""
        for node in nodes:
            wait_for(lambda node=node: self.reads_console(node).status == 200, 20,
                     f"{node.name} passes it on",
                     lambda node=node: f"{self.reads_console(node)!r}\n{node.tail()}")

    # ---- calls between nodes ---------------------------------------------------------------------

    def test_what_one_node_knows_every_node_tells(self):
        for node in self.nodes:
            self.assertEqual("https", node.client().url.scheme)
            self.assertEqual("said on the console\n", self.reads_console(node).text)
            for verb, state in (("pause", "paused"), ("unpause", "on")):
                node.client("team", "secret").call("POST", f"/instances/{self.uuid}/{verb}")
                self.assertEqual(state, self.here.show(self.uuid)["power_state"])
        self.log.write_bytes(b"x" * (17 << 20))
        self.assertEqual(16 << 20, len(self.others[0].console(self.uuid)))
        self.here.call("DELETE", f"/instances/{self.uuid}/consoledata")

    def test_a_console_passes_through_any_node(self):
        self.log.write_text("the last line\n")
        for node in self.nodes:
            done = self.sf("instance", "console", "team/web1", SHAKENFIST_API_URL=node.url,
                           SHAKENFIST_CACERT=str(self.authority.file))
            self.assertEqual((0, "the last line\n"), (done.returncode, done.stdout), done.stderr)

    def test_an_upload_goes_up_through_any_node_and_down_from_any(self):
        data = os.urandom(5 << 20)
        there, further = self.others
        upload = self.here.call("POST", "/upload")["uuid"]
        for begin in range(0, len(data), 1 << 20):
            there.request("POST", f"/upload/{upload}", data[begin:begin + (1 << 20)],
                          {"Content-Type": "application/octet-stream"})
        blob = there.call("POST", "/artifacts/upload/random", {"upload_uuid": upload})["blob_uuid"]
        for client in (self.here, there, further):
            self.assertEqual(data, client.request("GET", f"/blobs/{blob}/data").data)
        self.assertEqual(data[7:12], further.request(
            "GET", f"/blobs/{blob}/data?offset=7&limit=5").data)

    def test_images_are_copied_from_node_to_node(self):
        url = cluster().images.offer("/tls/once", disk_images.raw(b"once"))
        for node in self.nodes:
            made = self.here.create(f"i-{node.host}", url, placed_on=node.name)["uuid"]
            self.here.wait(made, "created", 30)
            self.here.delete(made)
        self.assertEqual([200], cluster().images.statuses("/tls/once"))

    def test_commands_on_the_host_know_their_node(self):
        for node in self.nodes:
            self.assertEqual(3, len(self.members(node)), node.tool("members").stderr)

    # ---- trusted certificates --------------------------------------------------------------------

    def test_plain_http_is_refused_with_what_to_do(self):
        host, port = self.nodes[0].address.split(":")
        with socket.create_connection((host, int(port)), DEADLINE) as connection:
            connection.sendall(b"DELETE /instances HTTP/1.1\r\nHost: x\r\n\r\n")
            answer = b"".join(iter(lambda: connection.recv(65536), b"")).decode()
        self.assertTrue(answer.startswith("HTTP/1.1 400 "), answer)
        self.assertIn("https://", answer)

    def test_old_protocols_are_refused(self):
        old = self.authority.trust()
        old.minimum_version = ssl.TLSVersion.TLSv1
        old.maximum_version = ssl.TLSVersion.TLSv1_1
        old.set_ciphers("ALL:@SECLEVEL=0")
        host, port = self.nodes[0].address.split(":")
        with socket.create_connection((host, int(port)), DEADLINE) as connection:
            with self.assertRaises(ssl.SSLError):
                old.wrap_socket(connection, server_hostname=host)

    def test_a_session_is_resumed_and_a_connection_ends_with_a_goodbye(self):
        trust, session = self.authority.trust(), None
        host, port = self.nodes[0].address.split(":")
        for resumed in (False, True):
            with socket.create_connection((host, int(port)), DEADLINE) as tcp, trust.wrap_socket(
                    tcp, server_hostname=host, session=session,
                    suppress_ragged_eofs=False) as connection:
                connection.sendall(b"GET / HTTP/1.1\r\nConnection: close\r\n\r\n")
                answer = b"".join(iter(lambda: connection.recv(65536), b""))
                self.assertTrue(answer.endswith(b"</html>\n"), answer[-200:])
                self.assertEqual(resumed, connection.session_reused)
                session = connection.session

    def test_an_older_release_cannot_join(self):
        def refusal(schema):
            return self.admin.request("POST", "/join", {
                "secret": "0" * 32, "name": "older", "address": "192.0.2.9", "schema": schema}).error

        newest = int(self.bed.sql(self.database, "SELECT MAX(step) FROM schema_steps")[0][0])
        self.assertIn("this machine runs an older release", refusal(newest - 1))
        self.assertIn("token was not issued", refusal(newest))

    def test_administrators_are_given_the_authority(self):
        ours = self.authority.file.read_text()
        for node in self.nodes:
            answer = node.client().request("GET", "/admin/cacert")
            self.assertEqual((200, ours), (answer.status, answer.text))
            self.assertEqual("text/plain", answer.headers.get_content_type())
            self.assertIn(">cluster-cacert<", node.client().bare("GET", "/").text)
        self.here.refused(401, "GET", "/admin/cacert")

    def sf(self, *words, **environment):
        return subprocess.run([str(SF), *words], text=True, capture_output=True, timeout=DEADLINE, env={
            "HOME": "/nonexistent", "SHAKENFIST_API_URL": self.nodes[1].url,
            "SHAKENFIST_NAMESPACE": "system", "SHAKENFIST_KEY": SYSTEM_KEY, **environment})

    def test_sf_uses_https_proxy(self):
        asked, node = [], self.nodes[1]

        class Proxy(socketserver.BaseRequestHandler):
            def handle(self):
                asked.append(self.request.recv(4096).split()[:2])
                self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                subprocess.run(["socat", "-", f"TCP:{node.address}"], stdin=self.request, stdout=self.request,
                               timeout=DEADLINE)

        proxy = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy))
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        done = self.sf("--cacert", str(self.authority.file), "node", "list",
                       https_proxy=f"http://127.0.0.1:{proxy.server_address[1]}")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertEqual([b"CONNECT", node.address.encode()], asked[0])

    def test_an_invitation_carries_the_authority(self):
        line = self.sf("--cacert", str(self.authority.file), "namespace", "invite", "guest", "--keyname", "visit",
                       "--read-only", "--expires", "1h").stdout.split()
        self.assertEqual(sorted(node.url for node in self.nodes), sorted(line[2].split(",")))
        home = {"HOME": self.enterContext(tempfile.TemporaryDirectory())}
        wrong = subprocess.run([SF, *line[1:-1], "0" * 64], env=home, text=True, capture_output=True)
        self.assertIn("your key was not sent", wrong.stderr)
        subprocess.check_output([SF, *line[1:]], env=home)
        self.assertIn("guest", subprocess.check_output([SF, "namespace", "list"], env=home, text=True))
        self.assertRegex(subprocess.check_output([SF, "namespace", "show", "guest"], env=home, text=True),
                         r'"visit":{"expires_at":\d+,"read_only":true}')

    def test_a_login_names_an_untrusted_certificate_before_it_asks_for_a_key(self):
        done = subprocess.run([SF, "login", self.nodes[1].url], input="", text=True, capture_output=True,
                              env={"HOME": self.enterContext(tempfile.TemporaryDirectory())}, timeout=DEADLINE)
        self.assertEqual(5, done.returncode, done.stderr)
        self.assertIn("certificate", done.stderr)

    def test_a_login_learns_new_nodes_and_keeps_what_was_typed(self):
        self.wait_well()
        home = self.enterContext(tempfile.TemporaryDirectory())
        file = pathlib.Path(home, ".shakenfist")
        typed, (known, *new) = "https://127.0.0.1:1", (node.url for node in self.nodes)
        login = {"apiurl": typed, "nodes": known, "namespace": "team", "key": "secret",
                 "cacert": str(self.authority.file), "theirs": 1}
        file.write_text(json.dumps(login))
        for mode, nodes in ((0o400, [known]), (0o600, [*new, known]), (0o600, [*new, known])):
            file.chmod(mode)
            subprocess.check_output([SF, "instance", "list"], env={"HOME": home}, timeout=DEADLINE)
            self.assertEqual({**login, "nodes": ",".join(nodes)}, json.loads(file.read_text()))

    def give_public(self, node):
        """Installs a certificate for cloud.test, with the links that certbot makes. Returns it."""
        folder = self.files(node) / "public"
        folder.mkdir(exist_ok=True)
        for name, source in zip(("fullchain", "privkey"), self.stranger.sign("cloud.test", "192.0.2.1")):
            shutil.copy(source, folder / f"{name}1.pem")
            (folder / f"{name}.pem").unlink(missing_ok=True)
            (folder / f"{name}.pem").symlink_to(f"{name}1.pem")
        os.kill(node.pid, signal.SIGHUP)
        return (folder / "fullchain.pem").read_text()

    def test_a_public_name_has_its_own_certificate_and_is_in_invitations(self):
        node = self.nodes[2]
        own = self.shown(node)
        self.addCleanup(self.wait_well)
        self.addCleanup(self.restart, node, API_PUBLIC_CERT=None)
        self.restart(node, API_PUBLIC_CERT=f"{FOLDER}/public")
        self.assertRegex(node.tool("check").stdout, r"(?m)^HTTPS +FAILED .*fullchain.pem")
        for what in ("the first certificate", "the renewed one"):
            public = self.give_public(node)
            wait_for(lambda public=public: self.shown(node, "Cloud.test") == public, 10, f"{what} is shown", node.tail)
        self.assertEqual([own, own], [self.shown(node), self.shown(node, node.name)])
        host = f"cloud.test:{self.port}"
        self.assertIsNone(node.client().request("GET", "/client", headers={"Host": host}).json["public_key"])
        again = {"key_name": "k", "replace": True}
        wait_for(lambda: self.admin.call("POST", "/auth/namespaces/probe/invitations", again)["public_url"],
                 20, "another node knows the name")
        made = json.loads(self.sf("--json", "--cacert", str(self.authority.file), "namespace", "invite", "named").stdout)
        self.assertTrue(made["link"].startswith(f"https://{host}/ui#"), made)
        self.assertRegex(made["command"], rf"^sf login https://{host},https://.* --fingerprint ")

    def test_the_end_of_the_authority_is_announced(self):
        node = self.nodes[2]
        self.authority.run("openssl x509 -in ca.pem -key ca.key -days 2 -out ending.pem")
        ending = (self.authority.folder / "ending.pem").read_text()
        trusted = self.files(node) / "ca.pem"
        self.addCleanup(self.wait_well)
        self.addCleanup(self.restart, node)
        self.addCleanup(trusted.write_text, trusted.read_text())
        trusted.write_text(ending)
        os.kill(node.pid, signal.SIGHUP)
        wait_for(lambda: "the CA /CN=our cloud expires in 2 days" in self.admin.request("GET", "/status").text,
                 20, "the status names it", node.tail)
        self.assertIn("the CA /CN=our cloud expires soon", node.tool("check").stdout)
        trusted.write_text(ending + self.authority.file.read_text())
        self.assertRegex(node.tool("check").stdout, r"(?m)^HTTPS +ok ")

    def test_sf_believes_the_authority_that_it_is_told_of_and_no_other(self):
        done = self.sf("--cacert", str(self.authority.file), "node", "list")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertIn(self.nodes[2].name, done.stdout)
        self.assertEqual(0, self.sf(
            "node", "list", SHAKENFIST_CACERT=str(self.authority.file)).returncode)
        for environment in ({}, {"SHAKENFIST_CACERT": str(self.stranger.file)}):
            done = self.sf("node", "list", **environment)
            self.assertEqual(UNREACHABLE, done.returncode)
            self.assertRegex(done.stderr, r"\Asf: .*its certificate is not trusted here: .*\n\Z")
        port = self.nodes[1].address.split(":")[1]
        forwarded = self.bed.run(self.nodes[1].host, "env", "-i", f"SHAKENFIST_KEY={SYSTEM_KEY}",
                                 "bash", "-c", f"{SF} --apiurl https://127.0.0.1:{port} --namespace"
                                 f" system --cacert {FOLDER}/ca.pem node list 2>&1 || true")
        self.assertIn("its certificate is not trusted here", forwarded)
        self.assertIn("127.0.0.1", forwarded)
        done = self.sf("--apiurl", self.nodes[1].url.replace("https", "http"), "node", "list")
        self.assertIn("https://", done.stderr)

    def test_a_node_that_is_off_does_not_hide_a_rejected_certificate(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        urls = [self.nodes[1].url, f"https://127.0.0.1:{closed.getsockname()[1]}"]
        for order in (urls, urls[::-1]):
            done = self.sf("--apiurl", ",".join(order), "--cacert", str(self.stranger.file), "node", "list")
            self.assertEqual(UNREACHABLE, done.returncode)
            self.assertIn("its certificate is not trusted here", done.stderr)

    def test_a_node_that_believes_another_authority_is_told_so(self):
        node = self.nodes[2]
        (self.files(node) / "ca.pem").write_bytes(self.stranger.file.read_bytes())
        self.restart(node)
        answer = wait_for(lambda: "certificate" in (a := self.reads_console(node)).text and a, 20,
                          "it says why not", lambda: f"{self.reads_console(node)!r}\n{node.tail()}")
        self.assertEqual(503, answer.status, answer)
        self.assertIn(self.nodes[0].name, answer.error)
        self.assertIn("its certificate is not trusted here", answer.error)
        (self.files(node) / "ca.pem").write_bytes(self.authority.file.read_bytes())
        os.kill(node.pid, signal.SIGHUP)
        self.wait_console(node)

    # ---- changes of running nodes ----------------------------------------------------------------

    def test_a_certificate_is_renewed_without_a_restart(self):
        node = self.nodes[0]
        before = self.shown(node)
        kept = node.client().connect()
        kept.request("GET", "/")
        self.assertEqual(200, (answer := kept.getresponse()).status, answer.read())
        (self.files(node) / "node.pem").write_text("half a certificate")
        os.kill(node.pid, signal.SIGHUP)
        self.wait_logged(node, "the API keeps its certificate error=")
        self.assertEqual(before, self.shown(node))
        self.give(node, self.authority)
        os.kill(node.pid, signal.SIGHUP)
        wait_for(lambda: self.shown(node) != before, 10, "the new one is shown", node.tail)
        kept.request("GET", "/")
        self.assertEqual(200, kept.getresponse().status)
        kept.close()
        self.assertEqual(3, len(self.members(node)))
        self.wait_console(self.nodes[1])
        metrics = node.client().bare("GET", "/metrics").text
        self.assertRegex(metrics, r"(?m)^shakenfist_api_certificate_expiry_timestamp_seconds \d")
        self.assertNotIn("PRIVATE", node.log.read_text(errors="replace"))

    @core
    def test_a_cluster_may_be_half_plain_and_half_tls(self):
        plain = {"API_TLS_CERT": None, "API_TLS_KEY": None}
        secret = {key: self.options[key] for key in plain}
        self.restart(self.nodes[1], **plain)  # it calls a node with HTTPS
        self.assertEqual("http", self.nodes[1].client().url.scheme)
        self.wait_console(self.nodes[1])
        self.assertEqual(3, len(self.members(self.nodes[1])))
        self.restart(self.nodes[0], **plain)  # a node with HTTPS calls it
        self.wait_console(self.nodes[2])
        for node in self.nodes[:2]:
            self.restart(node, **secret)
        self.wait_console(*self.nodes)

    def test_a_node_that_cannot_do_it_right_does_not_start(self):
        node = self.nodes[2]
        done = node.tool("run", options={"API_TLS_KEY": None})
        self.assertEqual(2, done.returncode)
        self.assertIn("API_TLS_CERT is set without API_TLS_KEY", done.stderr)
        node.stop()
        key = self.files(node) / "node.key"
        key.chmod(0o644)
        done = node.tool("run")
        self.assertEqual(1, done.returncode)
        self.assertIn("is accessible by other users", done.stderr)
        self.assertRegex(node.tool("check").stdout, r"(?m)^HTTPS +FAILED .* accessible by other users")
        key.chmod(0o600)
        self.assertRegex(node.tool("check").stdout, r"(?m)^HTTPS +ok ")
        node.start()
        self.wait_console(node)
