# SPDX-License-Identifier: Apache-2.0
"""Consoles, screens and ports of instances, through any node. Four hosts take part: the client, the
node that is asked, the instance's node, and the one that serves the networks."""

import base64
import contextlib
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
import urllib.parse

from support.case import guest
from support.client import DEADLINE, WaitTimeout, patience
from support.cluster import BOOT, SF, cluster, core, gate, slow, wait_for
from support.three_nodes import ThreeNodes
from support.times import timed, within

pytestmark = gate
CLIENT = "h4"


def ended(key: str) -> str:
    return f"the key {key} was deleted or replaced, or has expired"


class Stream:
    """A WebSocket connection, as RFC 6455 describes it, without `sf`."""

    def __init__(self, url, path, **headers):
        where = urllib.parse.urlsplit(url)
        self.socket = socket.create_connection((where.hostname, where.port), DEADLINE)
        lines = [f"GET {path} HTTP/1.1", f"Host: {where.netloc}", "Upgrade: websocket",
                 "Connection: Upgrade", "Sec-WebSocket-Version: 13",
                 f"Sec-WebSocket-Key: {base64.b64encode(os.urandom(16)).decode()}",
                 *(f"{name}: {value}" for name, value in headers.items()), "", ""]
        self.socket.sendall("\r\n".join(lines).encode())
        self.buffer = b""
        self.head = self.until(b"\r\n\r\n").decode()
        self.status = int(self.head.split()[1])

    def close(self):
        self.socket.close()

    def more(self):
        piece = self.socket.recv(65536)
        if not piece:
            raise EOFError(self.buffer)
        self.buffer += piece

    def until(self, end):
        while end not in self.buffer:
            self.more()
        found, _, self.buffer = self.buffer.partition(end)
        return found

    def take(self, size):
        while len(self.buffer) < size:
            self.more()
        found, self.buffer = self.buffer[:size], self.buffer[size:]
        return found

    def send(self, data):
        self.socket.sendall(bytes([0x82, 0x80 | len(data), 0, 0, 0, 0]) + data)  # masked with zeros

    def frame(self):
        """The opcode and payload of the next frame."""
        first, size = self.take(2)
        if size == 126:
            size = int.from_bytes(self.take(2), "big")
        elif size == 127:
            size = int.from_bytes(self.take(8), "big")
        return first & 15, self.take(size)

    def read(self, pattern, seconds=30):
        """Reads data until it matches `pattern`."""
        text, deadline = b"", time.monotonic() + patience(seconds)
        while not re.search(pattern, text):
            if time.monotonic() > deadline:
                raise WaitTimeout(f"no {pattern} in {text}")
            kind, data = self.frame()
            if kind == 8:
                raise AssertionError(f"closed: {data[2:].decode()}; before: {text}")
            text += data
        return text

    def reason(self):
        """Reads to the close frame, and returns its code and reason."""
        while True:
            kind, data = self.frame()
            if kind == 8:
                return int.from_bytes(data[:2], "big"), data[2:].decode()


class Streams(ThreeNodes):
    """web1 of the namespace team is on the first node, and the second one serves the networks. The
    third one is asked. `strangers` have networks with the same netblocks."""

    prefix, port = "streams", 16400

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.make_team()
        image = cluster().images.offer("/streams/tiny.qcow2", guest("tiny"))
        cls.instances = {}
        for name in ("team", "strangers"):
            client = cls.nodes[0].client(name, "secret")
            for network, netblock in (("front", "10.0.0.0/24"), ("back", "10.0.1.0/24")):
                client.call("POST", "/networks", {"name": network, "netblock": netblock,
                                                  "provide_dhcp": True, "provide_nat": False})
            made = client.create("web1", image, placed_on=cls.nodes[0].name, memory=96, network=[
                {"network_uuid": "front", "address": "10.0.0.20"},
                {"network_uuid": "back", "address": "10.0.1.20"}])
            cls.instances[name] = made["uuid"]
        for name, uuid in cls.instances.items():
            cls.nodes[0].client(name, "secret").wait_console(uuid, "TINY BOOTED", BOOT)

    def setUp(self):
        super().setUp()
        self.keep_role_from(self.nodes[0])
        self.asked = next(node for node in self.nodes[1:] if node.name != self.holder(self.nodes[0])[0])
        self.client = self.asked.client("team", "secret")
        self.uuid = self.instances["team"]
        # A node that has just got the role does not serve the networks yet.
        wait_for(self.fetch_page, 60, "the network is served")

    def fetch_page(self):
        """Returns the page of web1, or None while its network is not served."""
        answer = self.client.request("POST", "/instances/web1/ticket", {"to": "tcp/80"})
        if answer.status != 200:
            return None
        with contextlib.closing(Stream(self.asked.url, answer.json["path"])) as stream:
            if stream.status != 101:
                return None
            stream.send(b"GET /index.html HTTP/1.0\r\n\r\n")
            try:
                return stream.read(rb"uuid=\S+\n")
            except AssertionError as closed:
                self.assertIn("currently unavailable", str(closed))
                return None

    def ticket(self, to, client=None, ref="web1", **fields):
        return (client or self.client).call("POST", f"/instances/{ref}/ticket", {"to": to, **fields})["path"]

    def open(self, to, node=None, **fields):
        stream = Stream((node or self.asked).url, self.ticket(to, **fields))
        self.addCleanup(stream.close)
        self.assertEqual(101, stream.status, stream.head + str(stream.buffer))
        return stream

    def sf(self, *words, namespace="team"):
        """Starts sf on a host that is no node."""
        environment = {"PATH": os.environ["PATH"], "HOME": "/nonexistent",
                       "SHAKENFIST_API_URL": self.asked.url, "SHAKENFIST_NAMESPACE": namespace,
                       "SHAKENFIST_KEY": "secret"}
        process = subprocess.Popen(self.bed.inside(CLIENT, str(SF), *words), env=environment,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(self.end, process)
        return process

    @staticmethod
    def end(process):
        children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
        if process.poll() is None:
            os.kill(int(children.read_text().split()[0]), signal.SIGTERM)
        process.communicate(timeout=DEADLINE)

    # ---- the console -----------------------------------------------------------------------------

    @core
    def test_a_command_runs_on_the_console(self):
        console = self.sf("instance", "console", "web1")
        output, errors = console.communicate(b"echo $((6 * 7)) is the answer\n", timeout=DEADLINE)
        self.assertIn(b"42 is the answer", output, errors)
        self.assertIn(b"TINY BOOTED", output, "the end of the log comes first")
        self.assertEqual(0, console.returncode, errors)
        said = [event["message"] for event in self.client.events(self.uuid)]
        self.assertTrue(any(re.fullmatch(r"its console opened by team/k from [0-9.]+", one) for one in said), said)
        wait_for(lambda: any(re.fullmatch(r"its console closed after \d+ s", event["message"])
                             for event in self.client.events(self.uuid)), 10, "the end is noted")

    @core
    def test_the_owner_does_not_learn_the_key_or_the_address_of_an_administrator(self):
        self.open("screen", client=self.asked.client(), ref=self.uuid)
        event, = wait_for(lambda: [one for one in self.client.events(self.uuid) if "by system" in one["message"]],
                          10, "the visit is noted")
        self.assertEqual(("its screen opened by system", {"namespace": "system"}), (event["message"], event["by"]))

    def test_one_person_uses_a_console_and_the_next_one_can_take_over(self):
        first = self.open("console")
        first.send(b"echo first $((1 + 1))\n")
        first.read(rb"first 2")
        for node in self.nodes:
            refused = node.client("team", "secret").refused(
                409, "POST", "/instances/web1/ticket", {"to": "console"})
            self.assertRegex(refused, r"^team/k from [0-9.]+ is using the console")
        done = self.sf("instance", "console", "web1")
        self.assertIn(b"is using the console", done.communicate(b"", timeout=DEADLINE)[1])
        self.assertEqual(1, done.returncode)

        second = self.open("console", take=True)
        code, reason = first.reason()
        self.assertEqual(1011, code)
        self.assertRegex(reason, r"^team/k from [0-9.]+ has taken over the console$")
        second.send(b"echo second $((1 + 2))\n")
        second.read(rb"second 3")

    # ---- ports -----------------------------------------------------------------------------------

    def fetch(self, to, client):
        stream = Stream(self.asked.url, self.ticket(to, client))
        self.addCleanup(stream.close)
        self.assertEqual(101, stream.status, stream.buffer)
        stream.send(b"GET /index.html HTTP/1.0\r\n\r\n")
        return stream.read(rb"uuid=\S+\n")

    @core
    def test_two_networks_with_the_same_netblock_are_reached_at_once(self):
        for name, uuid in self.instances.items():
            for to in ("tcp/80", "tcp/80@front", "tcp/80@back"):
                self.assertIn(f"uuid={uuid}".encode(), self.fetch(to, self.asked.client(name, "secret")))

    @core
    def test_a_local_port_leads_to_the_instance(self):
        forward = self.sf("instance", "forward", "web1", "8080:80")
        self.assertEqual(b"127.0.0.1:8080 forwards to port 80 of web1; press Ctrl-C to stop\n",
                         forward.stdout.readline())
        for _ in range(3):
            page = self.bed.run(CLIENT, "curl", "-sf", "http://127.0.0.1:8080/index.html")
            self.assertIn(f"uuid={self.uuid}", page)

    def test_standard_input_and_output_lead_to_the_instance(self):
        forward = self.sf("instance", "forward", "web1", "80", "-")
        page, errors = forward.communicate(b"GET /index.html HTTP/1.0\r\n\r\n", timeout=DEADLINE)
        self.assertIn(f"uuid={self.uuid}".encode(), page, errors)
        self.assertEqual(0, forward.returncode, errors)

    def test_an_upload_goes_on_after_the_guest_has_closed_its_half(self):
        console = self.open("console", take=True)
        console.send(b"\n(nc -l -p 99 </dev/null | wc -c | sed s/^/GOT=/) & ")
        console.send(b"until netstat -ltn | grep -q ':99 '; do sleep 0.2; done; echo LISTENS$?\n")
        console.read(b"LISTENS0")
        upload = self.sf("instance", "forward", "web1", "99", "-")
        for pause in (0, 12):  # longer than a node waits for a client whose guest has hung up
            time.sleep(pause)
            upload.stdin.write(bytes(100_000))
            upload.stdin.flush()
        self.assertEqual(((b"", b""), 0), (upload.communicate(timeout=DEADLINE), upload.returncode))
        console.read(b"GOT=200000")

    def test_a_closed_port_is_named(self):
        stream = self.open("tcp/81")
        self.assertEqual((1011, "web1: port 81: Connection refused"), stream.reason())
        forward = self.sf("instance", "forward", "web1", "81", "-")
        _, errors = forward.communicate(b"x", timeout=DEADLINE)
        self.assertEqual((1, b"sf: web1: port 81: Connection refused\n"), (forward.returncode, errors))

    def test_after_a_take_over_of_the_network_services_the_next_try_works(self):
        stream = self.open("tcp/80")
        holder = self.node_named(self.holder(self.asked)[0])
        holder.kill()
        # The node that passes the stream on only sees that the connection ends.
        with within(10), self.assertRaises((EOFError, AssertionError, ConnectionError)):
            stream.read(rb"never")
        self.assertIn(self.uuid.encode(), wait_for(self.fetch_page, 60, "the next holder connects"))

    @slow
    @timed
    def test_a_stream_ends_with_its_node_and_not_by_a_timeout(self):
        self.test_after_a_take_over_of_the_network_services_the_next_try_works()

    def test_an_open_stream_does_not_keep_a_second_gateway(self):
        """The sockets of a stream would keep the network's namespace, and the gateway's address."""
        self.open("tcp/80")
        holder = self.node_named(self.holder(self.asked)[0])
        legs = lambda: [line for line in self.bed.run(holder.host, "ip", "-o", "link").splitlines() if "sf-leg-" in line]
        self.assertNotEqual([], legs())
        holder.freeze()
        self.addCleanup(holder.thaw)
        with within(15):  # The stream must not end by itself first.
            wait_for(lambda: not legs(), 15, "the frozen node has left the networks", lambda: "\n".join(legs()))

    @slow
    @timed
    def test_an_open_stream_does_not_delay_the_end_of_a_gateway(self):
        self.test_an_open_stream_does_not_keep_a_second_gateway()

    # ---- the screen ------------------------------------------------------------------------------

    @core
    def test_the_screen_speaks_vnc_without_a_password(self):
        screen = self.open("screen")
        self.assertEqual(b"RFB 003.008\n", screen.read(rb"\n"))
        screen.send(b"RFB 003.008\n")
        self.assertEqual(b"\x01\x01", screen.read(rb"(?s)..")[:2], "the only kind of security is none")

    def test_a_domain_of_an_older_release_gets_its_screen_when_it_is_switched_on(self):
        node = self.nodes[0]
        client = node.client("team", "secret")
        made = client.create("older", placed_on=node.name)["uuid"]
        client.wait(made, "created")
        self.addCleanup(client.delete, made)
        domain = node.domain(made)
        described = node.virsh("dumpxml", "--security-info", "--inactive", domain)
        older = re.sub(r"<graphics type='vnc'.*?</graphics>", "", described, flags=re.DOTALL)
        self.assertNotEqual(described, older)
        (node.storage / "older.xml").write_text(older)
        node.virsh("define", f"{node.options['STORAGE_PATH']}/older.xml")
        node.stop()  # A daemon that sees the destroyed domain keeps the instance off.
        self.bed.run(node.host, "sh", "-ec", f"virsh destroy {domain}; virsh start {domain}")
        node.start()
        self.wait_well()
        path = client.call("POST", "/instances/older/ticket", {"to": "screen"})["path"]
        refused = Stream(self.asked.url, path)
        self.addCleanup(refused.close)
        code, reason = refused.reason()
        self.assertEqual(1011, code)
        self.assertIn("power it off and on again", reason)
        client.call("POST", "/instances/older/poweroff")
        client.call("POST", "/instances/older/poweron")
        path = client.call("POST", "/instances/older/ticket", {"to": "screen"})["path"]
        screen = Stream(self.asked.url, path)
        self.addCleanup(screen.close)
        self.assertEqual(b"RFB 003.008\n", screen.read(rb"\n"))

    # ---- tickets ---------------------------------------------------------------------------------

    def open_with_key(self, key, to, **rights):
        self.here.call("POST", "/auth/namespaces/team/keys", {"key_name": key, "key": f"secret of {key}", **rights})
        client = self.nodes[2].client("team", f"secret of {key}")
        return self.open(to, client=client), client

    @core
    def test_a_stream_ends_if_its_key_is_replaced_or_deleted_or_expires(self):
        keys = "/auth/namespaces/team/keys"
        console, _ = self.open_with_key("job", "console")
        screen, _ = self.open_with_key("laptop", "screen")
        port, _ = self.open_with_key("visitor", "tcp/80", expires_in=6)
        self.here.call("DELETE", f"{keys}/laptop")
        self.here.call("POST", keys, {"key_name": "laptop", "key": "of another laptop"})
        self.assertEqual(ended("laptop"), screen.reason()[1])
        console.send(b"\necho $((6 * 7))x\n")
        console.read(rb"42x")
        self.here.call("POST", keys, {"key_name": "job", "key": "a new secret"})
        self.assertEqual(ended("job"), console.reason()[1])
        self.assertEqual(ended("visitor"), port.reason()[1])

    @timed
    def test_a_deleted_key_loses_its_port_in_ten_seconds_and_its_tickets(self):
        port, client = self.open_with_key("leaked", "tcp/80")
        spare = self.ticket("tcp/80", client)
        self.here.call("DELETE", "/auth/namespaces/team/keys/leaked")
        with within(10):
            self.assertEqual(ended("leaked"), port.reason()[1])
        with contextlib.closing(Stream(self.nodes[2].url, spare)) as late:
            self.assertEqual(ended("leaked"), late.reason()[1])

    def test_a_ticket_opens_one_stream_at_any_node(self):
        for node in self.nodes:
            for to in ("tcp/80", "screen"):
                with self.subTest(node.name, to=to):
                    path = self.ticket(to)
                    first, second = Stream(node.url, path), Stream(node.url, path)
                    self.assertEqual((101, 401), (first.status, second.status), second.buffer)
                    first.close()
                    second.close()

    @core
    def test_wrong_tickets_are_refused(self):
        path = self.ticket("tcp/80")
        claims, _, seal = path.removeprefix("/streams/").partition(".")
        plain = base64.urlsafe_b64decode(claims + "=" * (-len(claims) % 4))
        other_port = base64.urlsafe_b64encode(plain.replace(b'"port":80', b'"port":22')).rstrip(b"=").decode()
        self.assertNotEqual(claims, other_port)
        for name, wrong in {"another port": f"/streams/{other_port}.{seal}", "no ticket": "/streams/x",
                            "without its seal": f"/streams/{claims}."}.items():
            with self.subTest(name):
                stream = Stream(self.asked.url, wrong)
                self.assertEqual(401, stream.status, stream.buffer)
                stream.close()
        self.assertEqual(426, self.client.bare("GET", path).status)

    @core
    def test_wrong_targets_are_refused(self):
        for to, status in (("", 400), ("tcp/", 400), ("tcp/0", 400), ("tcp/65536", 400), ("tcp/ssh", 400),
                           ("floppy", 400), ("tcp/80@nowhere", 404)):
            with self.subTest(to):
                self.client.refused(status, "POST", "/instances/web1/ticket", {"to": to})
        self.client.refused(400, "POST", "/instances/web1/ticket", {})
        self.client.call("POST", "/instances/web1/pause")  # a paused one has a console
        self.ticket("console")
        self.client.call("POST", "/instances/web1/unpause")

    def test_consoles_work_while_the_database_is_away(self):
        self.open("console").close()
        self.bed.hosts("db", "stop")
        self.addCleanup(self.bed.hosts, "db", "start")
        stream = self.open("console", take=True)
        stream.send(b"echo away $((2 + 2))\n")
        stream.read(rb"away 4")
