# SPDX-License-Identifier: Apache-2.0
"""Messages reach each kind of target, and a refusal says why. Chat services are mocks, but ntfy is real."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import urllib.request

from support.chat_services import TOKEN, ChatServices
from support.cluster import Node, cluster, core, gate, slow, wait_for
from support.receivers import LOCAL, PASSWORD, Receivers

pytestmark = core
FORMATS = ("slack", "discord", "teams", "gotify", "text")
TEST_MESSAGE = r"^Shaken Fist default: test message\n+Sent by node targets\. `sf status` shows the current state\.$"
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"


class Targets(unittest.TestCase):
    """The daemon is stopped, unless a case starts it."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cluster().bed
        cls.node = Node(cls.bed, "h3", name="targets", port=19360, storage="/srv/targets",
                        LIBVIRT_URI="test:///default")
        cluster().nodes.append(cls.node)
        cls.node.bootstrap()
        cls.address = cls.bed.settings["BED_MACHINE"]

    def setUp(self) -> None:
        self.chat = ChatServices(self.address)
        self.addCleanup(self.chat.close)
        self.addCleanup(self.notify, "--off")

    def notify(self, *flags: str, typed: str = "", status: int = 0) -> str:
        done = subprocess.run(self.node.command("notify", *flags), env=self.node.environment(), input=typed,
                              encoding="utf-8", capture_output=True, timeout=120, check=False)
        self.assertEqual(status, done.returncode, done)
        self.assertNotRegex(done.stdout + done.stderr, f"{TOKEN[:6]}|{PASSWORD}")
        return done.stdout + done.stderr

    def test_each_format_is_shown(self) -> None:
        for name in FORMATS:
            self.notify("--webhook", self.chat.url_of(name), "--format", name, "--test")
            self.assertRegex(self.chat.shown.pop(), TEST_MESSAGE)
        stored, = self.bed.sql(self.node.database, "SELECT value FROM cluster WHERE name = 'notifications'")[0]
        self.assertNotIn("webhook", json.loads(stored), "an older node would post to it in the format of Slack")
        self.assertIn("(text)", self.notify("--webhook", self.chat.url_of("text") + "2"))
        self.notify("--webhook", "none")
        self.assertIn("(slack)", self.notify("--webhook", self.chat.url_of("discord")))
        self.assertIn("status 400: {\"message\": \"Cannot send an empty", self.notify("--test", status=1))
        self.notify("--format", "discord", "--test")
        self.assertIn("must be slack, discord", self.notify("--format", "irc", status=1))

    def test_a_refusal_is_quoted_without_secrets(self) -> None:
        self.assertIn("status 403:  [2Jno hook ***, token ***\n",
                      self.notify("--webhook", self.chat.url_of("rude"), "--test", status=1))
        url = self.chat.url_of("curious").replace("//", "//me:pw@").replace(TOKEN, "topic")
        self.assertIn("status 404: no *** for Basic ***\n", self.notify("--webhook", url, "--test", status=1))
        self.assertIn("FAILED: the monitor does not know this URL: OK (not found)",
                      self.notify("--heartbeat", self.chat.url_of("healthchecks"), "--test", status=1))

    @gate
    def test_only_a_relay_without_a_login_may_have_any_certificate(self) -> None:
        servers = Receivers(self.address)
        self.addCleanup(servers.close)
        for url in (servers.broken_relay, servers.relay):
            self.notify("--mail", LOCAL, "--smtp", url, "--test")
        self.assertEqual([(LOCAL, False), (LOCAL, True)], servers.envelopes)
        self.assertIn("status 550: 550 No such user", self.notify("--mail", "gone@example.org", "--test", status=1))
        for url in (servers.exchange, f"smtps://{servers.smtps.rpartition('@')[2]}"):
            self.assertIn("certificate is untrusted", self.notify("--smtp", url, "--test", typed=PASSWORD, status=1))

        (self.bed.disk("h3") / "srv/exchange.pem").write_text(servers.certificate)
        self.bed.run("h3", "mount", "--bind", "/srv/exchange.pem", SYSTEM_CAS)
        self.addCleanup(self.bed.run, "h3", "umount", "--lazy", SYSTEM_CAS)
        self.notify("--mail", "ops@example.org", "--smtp", servers.exchange, "--from", "cloud@school.example",
                    "--test", typed=PASSWORD)
        self.assertEqual(("cloud@school.example", "Shaken Fist <cloud@school.example>"),
                         (servers.envelopes[-1][0], servers.mails[-1]["From"]))
        self.assertIn("must look like", self.notify("--from", "a@example.org\r\nBcc: b", status=1))

    def resolve_nine_problems(self) -> str:
        """Has the daemon believe that it has reported them, and returns the message about their end."""
        path = self.node.storage / "notifications.json"
        path.unlink(missing_ok=True)
        self.node.start(SF_SPEEDUP="30")
        wait_for(path.exists, 15, "the node has saved its state", self.node.tail)
        self.node.stop()
        state = json.loads(path.read_text())
        log, = state["ledger"]["channels"].values()
        log["reported"] = {f"Fault{number} n1": {"name": f"Fault{number}", "subject": "n1", "cause": "é" * 300}
                           for number in range(9)}
        path.write_text(json.dumps(state))
        self.chat.shown.clear()
        self.node.start(SF_SPEEDUP="30")
        try:
            return wait_for(lambda: next((text for text in self.chat.shown if "9 resolved" in text), ""), 20,
                            "the message arrives", self.node.tail)
        finally:
            self.node.stop()

    @slow
    def test_a_long_message_names_all_problems_at_any_target(self) -> None:
        for service, name in (("small", "slack"), *zip(FORMATS, FORMATS)):
            with self.subTest(service):
                self.notify("--webhook", self.chat.url_of(service), "--format", name)
                text = self.resolve_nine_problems()
                self.assertEqual(9, text.count("- Fault"), text)
                if service == "small":
                    self.assertLess(len(text), 1900)
                    self.assertEqual(1, self.chat.refusals)

    @slow
    @unittest.skipUnless(shutil.which("micromamba"), "needs micromamba, to install ntfy from conda-forge")
    def test_ntfy_shows_the_text(self) -> None:
        prefix = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "conda")
        subprocess.run(["micromamba", "create", "-qy", "-p", prefix, "-c", "conda-forge", "ntfy"], check=True)
        server = self.enterContext(subprocess.Popen(
            [prefix / "bin/ntfy", "serve", "--listen-http", f"{self.address}:19361"], stderr=subprocess.PIPE))
        self.addCleanup(server.kill)
        self.assertIn(b"Listening on", server.stderr.readline())
        topic = f"http://{self.address}:19361/cloud"
        wait_for(lambda: self.node.tool("notify", "--webhook", topic, "--format", "text", "--test").returncode == 0,
                 10, "ntfy takes the message")
        with urllib.request.urlopen(f"{topic}/json?poll=1", timeout=60) as response:
            self.assertRegex(json.load(response)["message"], TEST_MESSAGE)
