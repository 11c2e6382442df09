# SPDX-License-Identifier: Apache-2.0
"""The cluster reports its problems to a webhook and a real mail server. Five minutes take ten seconds here."""

import contextlib
import re
import subprocess
from collections.abc import Iterator

from support.cluster import FAKETIME, ROOT, Node, cluster, gate, slow, wait_for
from support.image_server import Status
from support.offsite import daily_schedule, offsite_script
from support.receivers import PASSWORD, USER, Receivers
from support.small_disk import full_disk
from support.three_nodes import ThreeNodes
from support.times import timed

pytestmark = gate
SECRET = "s3cr3t-path"
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"


class HastyNode(Node):
    def start(self, **variables: str) -> None:
        super().start(SF_SPEEDUP="30", **variables)

    @contextlib.contextmanager
    def clock_ahead(self, seconds: int) -> Iterator[None]:
        self.stop()
        self.start(LD_PRELOAD=FAKETIME, FAKETIME=f"+{seconds}", FAKETIME_DONT_FAKE_MONOTONIC="1", NO_FAKE_STAT="1",
                   ASAN_OPTIONS="verify_asan_link_order=0")
        try:
            yield
        finally:
            self.stop()
            self.start()


class Notifications(ThreeNodes):
    prefix, port, kind = "notify", 19350, HastyNode

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.first, cls.second, cls.third = cls.nodes
        cls.servers = Receivers(cls.bed.settings["BED_MACHINE"])
        cls.addClassCleanup(cls.servers.close)
        for host in cls.hosts:
            (cls.bed.disk(host) / "srv/receiver.pem").write_text(cls.servers.certificate)
            cls.bed.run(host, "mount", "--bind", "/srv/receiver.pem", SYSTEM_CAS)
            cls.addClassCleanup(cls.bed.run, host, "umount", "--lazy", SYSTEM_CAS)

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        for inbox in (self.servers.posts, self.servers.mails, self.servers.heartbeats, self.servers.refused):
            inbox.clear()
        url = f"{self.servers.url}/{SECRET}"
        self.notify("--webhook", "-", "--mail", "ops@example.org, oncall@example.org", "--smtp", self.servers.smtps,
                    "--heartbeat", url, typed=f"\ufeff{url} \r\n{PASSWORD}\r\n")

    def tearDown(self) -> None:
        self.assertIn("Notifications are off", self.notify("--off"))
        self.wait_all_know(False)
        seen = [node.log.read_text() for node in self.nodes] + [str(self.second.client().call("GET", "/events"))]
        self.assertNotRegex("".join(seen), f"{SECRET}|{PASSWORD}")

    def notify(self, *flags: str, typed: str = "", status: int = 0) -> str:
        done = subprocess.run(self.second.command("notify", *flags), env=self.second.environment(), input=typed,
                              encoding="utf-8", capture_output=True, timeout=120)
        self.assertEqual(status, done.returncode, done)
        self.assertNotRegex(done.stdout + done.stderr, f"{SECRET}|{PASSWORD}")
        return done.stdout + done.stderr

    def wait_all_know(self, is_on: bool = True) -> None:
        for node in filter(Node.running, self.nodes):
            node.client().call("GET", "/nodes")  # An idle node reads the settings only every 10 s.
            wait_for(lambda: (node.storage / "notifications.json").exists() == is_on, 15, "it knows", node.tail)

    def wait_message(self, section: str, line: str) -> str:
        """Waits until the webhook and the mail have this line in this section. Returns the post."""
        def find(texts: list[str]) -> str:
            plain = (re.sub("[`\r]", "", text) for text in texts)
            return next((text for text in plain if re.search(f"{section}:\n(.+\n)*- {line}", text)), "")

        return wait_for(lambda: find([mail.get_content() for mail in self.servers.mails]) and find(self.servers.posts),
                        40, f"{section}: {line}", lambda: "\n".join([*self.servers.posts, self.second.tail()]))

    def wait_heartbeats(self, count: int) -> None:
        self.servers.heartbeats.clear()
        wait_for(lambda: len(self.servers.heartbeats) >= count, 10 * count, f"{count} more heartbeats")

    def test_the_test_message_needs_tls_and_the_password(self) -> None:
        self.assertEqual(3, self.notify("--test").count("delivered"))
        mail = next(mail for mail in self.servers.mails if mail["Subject"] == "Shaken Fist default: test message")
        self.assertEqual((f"Shaken Fist <{USER}>", "ops@example.org, oncall@example.org"), (mail["From"], mail["To"]))
        self.assertIn(mail.get_content().replace("\r", ""), self.servers.posts)
        self.assertIn("refused the login", self.notify("--smtp", self.servers.smtps, "--test", typed="no", status=1))
        self.assertIn("does not offer STARTTLS",
                      self.notify("--smtp", self.servers.without_tls, "--test", typed="no", status=1))
        self.assertIn("550", self.notify("--mail", "ops@example.org,gone@example.org", "--test", status=1))
        self.notify("--test")  # The settings that failed were not saved.
        self.notify("--smtp", self.servers.starttls, "--test", typed=PASSWORD)

        stranger = Receivers(self.servers.address)
        self.addCleanup(stranger.close)
        said = self.notify("--webhook", stranger.url, "--smtp", stranger.starttls, "--test", typed=PASSWORD, status=1)
        self.assertEqual(2, said.count("certificate is untrusted"), said)
        for wrong in (("--webhook", ""), ("--webhook", f"chat/{SECRET}"), ("--mail", "a@example.org\r\nBcc: b"),
                      ("--smtp", self.servers.smtps), ("--heartbeat", f"{self.servers.url}/{'x' * 4000}")):
            self.notify(*wrong, status=1)
        self.notify("--webhook", "none", "--mail", "none")
        self.assertEqual([f"heartbeat  https://{self.servers.address}/..."], re.findall(r"(?m)^\w.*", self.notify()))

    def test_a_dead_sender_is_reported_to_the_remaining_recipients(self) -> None:
        self.notify("--mail", "gone@example.org,ops@example.org")
        self.wait_all_know()
        self.first.kill()
        self.assertIn("sf node delete", self.wait_message("New", f"NodeSilent: {self.first.name}: "))
        self.wait_heartbeats(1)
        self.first.start()
        self.wait_message("Resolved", f"Node(Silent|Down): {self.first.name}: ")

    def test_each_node_names_the_one_with_the_wrong_clock(self) -> None:
        with self.second.clock_ahead(600):
            for node in self.nodes:
                node.wait_problem(f"{self.second.name}: clock is (599|600) s ahead of that of {self.first.name}", 10)
            self.assertNotIn("behind", self.second.status()[1])

    def test_a_failed_restic_is_reported_once(self) -> None:
        node, password = self.first, "two $words"
        restic = ("env", f"RESTIC_PASSWORD={password}", "restic", "--no-cache", "--repo", "/srv/vault")
        self.addCleanup(self.bed.run, node.host, "rm", "-rf", "/srv/vault", "/srv/daily", "/srv/restic-cache",
                        "/etc/restic.env")
        (self.bed.proc(node.host) / "root/etc/restic.env").write_text(
            '# off-site\nRESTIC_REPOSITORY=/srv/vault\nRESTIC_CACHE_DIR=/srv/restic-cache\n'
            f'RESTIC_PASSWORD="{password}"')
        self.enterContext(offsite_script(node, (ROOT / "node/package/libexec/offsite-restic").read_text()))
        node.tool("backup", "--to", "/srv/daily")
        schedule = daily_schedule(node, "/srv/daily")
        self.bed.sql(self.database, f"REPLACE INTO cluster VALUES ('backup_schedule', '{schedule}')")
        self.addCleanup(node.tool, "backup", "--off")
        self.wait_all_know()

        self.assertRegex(node.tool("backup", "--scheduled").stderr, "(?s)the off-site copy failed: .*/srv/vault/config")
        self.assertIn("journalctl -u sf-backup", self.wait_message("New", "OffsiteCopyFails: the last .* failed"))
        self.bed.run(node.host, *restic, "init")
        self.assertIn("The off-site copy is complete.", node.tool("backup", "--scheduled").stdout)
        self.assertIn("/cluster.json\n", self.bed.run(node.host, *restic, "ls", "latest", "--tag",
                                                      f"shakenfist,cluster-{self.cluster_id[:8]}"))
        self.wait_message("Resolved", "OffsiteCopyFails: ")
        self.assertEqual(2, sum("OffsiteCopyFails" in post for post in self.servers.posts), self.servers.posts)

    def test_a_database_that_keeps_crashing_is_reported(self) -> None:
        def has_run_for_a_while() -> bool:
            return int(self.bed.sql(self.database, "SHOW GLOBAL STATUS LIKE 'Uptime'")[0][1]) >= 5

        # The count is in memory, and later cases expect no problem.
        for node in self.nodes:
            self.addCleanup(node.stop)
        self.addCleanup(self.bed.hosts, "db", "start")
        self.wait_successors(self.first)
        self.wait_all_know()
        for _ in range(5):
            wait_for(has_run_for_a_while, 10, "the server has run for 5 s")
            self.bed.hosts("db", "kill")
            self.bed.hosts("db", "start")
        self.first.wait_problem(r"the database keeps restarting; \d restarts on ", 10)
        self.wait_message("New", "DatabaseRestarts: ")

    @slow
    def test_a_wrong_clock_is_reported_and_resolved_once(self) -> None:
        self.wait_all_know()
        with self.second.clock_ahead(600):
            self.wait_message("New", f"ClockWrong: {self.second.name}: ")
            self.wait_heartbeats(3)
        self.wait_message("Resolved", f"ClockWrong: {self.second.name}: ")
        self.assertEqual(2, sum("ClockWrong" in post for post in self.servers.posts), self.servers.posts)

    @slow
    def test_the_heartbeat_pauses_while_no_message_gets_through(self) -> None:
        self.notify("--mail", "gone@example.org", "--webhook", "none")
        self.wait_all_know()
        self.third.kill()
        wait_for(lambda: "the heartbeat is paused" in self.first.status()[1], 60, "it pauses", self.first.tail)
        wait_for(lambda: "PAUSED" in self.first.tool("notify").stdout, 5, "the command shows it")
        self.third.start()
        self.wait_heartbeats(1)

    @slow
    def test_a_stopped_database_is_reported_after_a_restart(self) -> None:
        self.wait_all_know()
        for node in self.nodes:
            node.stop()
        self.bed.hosts("db", "stop")
        try:
            for node in self.nodes:
                node.start()
            self.wait_message("New", "DatabaseAway: ")
            wait_for(lambda: "0 of 1 replicas" in self.first.status()[1], 10, "every node has tried the database")
            self.assertNotRegex(self.first.status()[1], "stopp|GB disk|external database|restart Docker")
            self.assertEqual(3, self.notify("--test").count("delivered"))
        finally:
            self.bed.hosts("db", "start")
        self.wait_message("Resolved", "DatabaseAway: ")

    @slow
    def test_failed_deliveries_are_shown_and_another_node_takes_over(self) -> None:
        self.servers.refused.update(self.bed.address(host) for host in self.hosts)
        self.first.wait_problem(f"{self.third.name}: cannot deliver notifications; .*webhook: .* status 503")
        self.assertNotIn(SECRET, self.first.status()[1])
        wait_for(lambda: "FAILED: webhook" in self.notify(), 5, "the command shows it")
        with full_disk(self.first, "/var/log"):
            self.servers.refused.remove(self.bed.address(self.third.host))
            self.assertIn(f"Sent by node {self.third.name}", self.wait_message("New", "SystemDiskFull"))
        self.servers.refused.clear()
        wait_for(lambda: "cannot deliver" not in self.first.status()[1], 15, "the problem ends")

    @slow
    @timed
    def test_a_rolling_restart_and_a_failed_instance_send_nothing(self) -> None:
        self.addCleanup(self.delete_all)
        self.wait_successors(self.first)
        self.wait_all_know()
        client = self.first.client()
        client.wait(client.create("bad", cluster().images.offer("/notify/bad", Status(404)))["uuid"], "error")
        for node in self.nodes:
            node.stop()
            node.start()
            self.wait_well()
        self.wait_heartbeats(3)
        self.assertEqual(([], []), (self.servers.posts, self.servers.mails))
