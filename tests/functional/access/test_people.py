# SPDX-License-Identifier: Apache-2.0
"""What happens to people after their first login: the audit, a lost laptop, their removal, and a restored backup."""

import shlex

from instances.test_streams import Stream
from support import disk_images
from support.case import guest, user_data
from support.client import Client
from support.cluster import BOOT, ci, cluster, gate, slow, wait_for
from support.sf_program import NOT_FOUND, SfCommands
from support.ssh_agent import make_key
from support.sso_case import SsoTest, account_of
from support.times import timed, within

pytestmark = gate


class People(SfCommands, SsoTest):
    prefix, port = "people", 24110

    def setUp(self) -> None:
        super().setUp()
        self.node, self.client = self.nodes[0], self.admin
        self.space = self.invite(self.ann)
        self.image = cluster().images.offer("/people/empty.qcow2", disk_images.qcow2())

    def create(self, client: Client, name: str, **fields: object) -> str:
        instance = client.create(name, placed_on=self.node.name, **fields)["uuid"]
        self.addCleanup(self.admin.request, "DELETE", f"/instances/{instance}")
        return client.wait(instance, "created")["uuid"]

    def open_console(self, client: Client, instance: str) -> Stream:
        ticket = client.call("POST", f"/instances/{instance}/ticket", {"to": "console"})["path"]
        stream = Stream(client.url.geturl(), ticket)
        self.addCleanup(stream.close)
        self.assertEqual(101, stream.status, stream.buffer)
        return stream

    def events(self, action: str, namespace: str) -> list[dict]:
        return [one for one in self.admin.call("GET", f"/events?namespace={namespace}") if one["action"] == action]

    @ci
    def test_her_removal_ends_her_tokens_and_streams_on_all_nodes(self) -> None:
        other = self.invite(self.ann)
        clients = [self.person(self.ann, space, node) for space, node in zip((self.space, other), self.nodes)]
        streams = [self.open_console(client, self.create(client, "box")) for client in clients]
        removal = self.admin.call("DELETE", f"/auth/sso/users/{self.ann}")
        self.assertCountEqual([self.space, other], removal["namespaces"])
        with within(10):
            for client, stream in zip(clients, streams):
                self.assertIn("its invitation was removed", self.wait_logged_out(client))
                self.assertIn(self.ann, stream.reason()[1])
        self.admin.refused(404, "DELETE", f"/auth/sso/users/{self.ann}")
        # A new invitation does not revive her tokens.
        self.invite(self.ann, self.space)
        self.person(self.ann, self.space)
        self.wait_logged_out(clients[0])

    @slow
    @timed
    def test_that_takes_at_most_ten_seconds(self) -> None:
        self.test_her_removal_ends_her_tokens_and_streams_on_all_nodes()

    @slow
    def test_a_renewed_invitation_ends_her_sessions_and_keeps_her_rights(self) -> None:
        lesser = self.invite(self.ann, read_only=True, expires_in=3600)
        laptop = self.person(self.ann, self.space, self.nodes[1])
        stream = self.open_console(laptop, self.create(laptop, "box"))
        before, = self.admin.call("GET", f"/auth/namespaces/{lesser}/key-history")
        self.admin.refused(409, "POST", f"/auth/namespaces/{self.space}/invitations", {"email": self.ann})
        for space in (self.space, lesser):
            self.invite(self.ann, space, replace=True)
        self.wait_logged_out(laptop)
        self.assertIn(self.ann, stream.reason()[1])
        self.person(self.ann, self.space).show("box")
        after, = self.admin.call("GET", f"/auth/namespaces/{lesser}/key-history")
        self.assertEqual((True, before["expires_at"]), (after["read_only"], after["expires_at"]))

    def test_her_removal_names_all_that_she_has_made(self) -> None:
        ann, friend = self.person(self.ann, self.space), self.invite(f"bob-{self.mark}@example.edu")
        own = f"/auth/namespaces/{self.space}"
        keys = {name: make_key(self.directory / f"{name}-{self.mark}").strip()
                for name in ("field", "data", "agent", "group", "of the admin")}
        ann.call("POST", f"{own}/keys", {"key_name": "script", "key": self.mark})
        self.node.client(self.space, self.mark).call("POST", f"{own}/keys", {"key_name": "derived", "key": "derived"})
        ann.call("POST", f"{own}/trust", {"external_namespace": friend})
        self.invite("her.other@example.org", self.space, ann)
        self.create(ann, "field", ssh_key=keys["field"])
        self.create(ann, "data", user_data=user_data(f"#cloud-config\nssh_authorized_keys: ['{keys['data']}']\n"))
        shared = self.create(self.admin, "agent", namespace=self.space, ssh_key=keys["of the admin"])
        # This guest has no agent, so its operations wait.
        self.bed.sql(self.database, f"UPDATE instances SET agent_state = 'ready' WHERE uuid = '{shared}'")
        ann.call("POST", f"/instances/{shared}/agent/execute", {"command_line": f"echo '{keys['agent']}' >>keys"})
        group = ann.call("POST", "/groups", {"name": "group", "keep": 0, "instance": {
            "image": self.image, "ssh_key": keys["group"]}})["uuid"]
        for email in (self.ann, "her.other@example.org"):
            self.invite(email, self.space, replace=True)  # This must not hide anything.
        ann = self.person(self.ann, self.space)
        ann.refused(404, "POST", "/instances", {"name": "never", "image": self.image, "ssh_key": keys["of the admin"],
                                                "network": [{"network_uuid": "missing"}]})
        # Nor must an earlier removal.
        self.admin.call("DELETE", f"{own}/keys/{self.ann}", {"keep_added": True})
        self.invite(self.ann, self.space)

        def assert_names(left: dict, *objects: str) -> None:
            self.assertCountEqual(["script", "derived", "her.other@example.org"], [one["name"] for one in left["keys"]])
            self.assertEqual([friend], [one["trusted"] for one in left["trusts"]])
            self.assertCountEqual(
                [("group" if name == "group" else "instance", self.space, name, keys[name].split()[:2])
                 for name in objects],
                [(one["object_type"], one["namespace"], one["object"], one["public_key"].split())
                 for one in left["ssh_keys"]])

        user = f"/auth/sso/users/{self.ann}"
        for path in (f"{own}/keys/{self.ann}", user):
            self.assertIn("the key derived", self.admin.refused(409, "DELETE", path))
            assert_names(self.admin.call("DELETE", path, {"keep_added": True}), "field", "data", "agent", "group")
        self.assertIn(f"sf instance remove-key {self.space}/agent",
                      self.sf("sso", "remove-user", self.ann, "--keep-added"))
        for name in ("field", "agent"):
            self.admin.call("POST", f"/instances/{self.space}%2F{name}/remove-key", {"ssh_key": keys[name]})
        # No agent has removed the keys from these guests.
        assert_names(self.admin.call("DELETE", user, {"keep_added": True}), "field", "data", "agent", "group")
        for path in (f"/groups/{group}", f"{own}/trust/{friend}",
                     *(f"/instances/{self.space}%2F{name}" for name in ("field", "data", "agent")),
                     *(f"{own}/keys/{name}" for name in ("derived", "her.other@example.org", "script"))):
            self.admin.call("DELETE", path)
        self.admin.refused(404, "DELETE", user)

    def test_a_teacher_ends_the_sessions_of_a_student_and_sees_what_she_did(self) -> None:
        self.admin.call("PUT", f"/auth/namespaces/{self.space}/budget", {"namespaces": 2})
        teacher, student = self.person(self.ann, self.space), f"bob-{self.mark}@example.edu"
        child = self.invite(student, f"{self.space}.bob", teacher)
        self.person(student, child).call("POST", f"/auth/namespaces/{child}/keys", {"key_name": "thief", "key": "his"})
        self.assertIn("key thief added", self.sf("events", "--by", student.title(), client=teacher))
        for namespace, email in ((f"{child}b", student), (child, f"x{student}")):
            self.assertIn("leave out replace", self.fails(NOT_FOUND, "namespace", "invite", namespace, "--email", email,
                                                          "--replace", client=teacher))
        self.admin.refused(404, "GET", f"/auth/namespaces/{child}b")

    @slow
    def test_a_key_from_add_key_counts_until_remove_key(self) -> None:
        ann, file = self.person(self.ann, self.space), self.directory / f"{self.mark}.pub"
        key = make_key(file.with_suffix(""))
        self.create(ann, "box", image=cluster().images.offer("/people/tiny.qcow2", guest("tiny")), memory=128,
                    side_channels=["sf-agent"])
        wait_for(lambda: ann.show("box")["agent_state"].startswith("ready"), BOOT, "the agent is ready")
        self.sf("instance", "add-key", "box", str(file), client=ann)
        remedy = self.sf("sso", "remove-user", self.ann).partition("to remove it: sf ")[2]
        self.assertIn(key.split()[1], remedy)
        self.assertEqual(0, self.run_sf(*shlex.split(remedy)).returncode)
        self.admin.refused(404, "DELETE", f"/auth/sso/users/{self.ann}")

    @slow
    def test_logins_are_events_and_failures_are_summed_up(self) -> None:
        ann = self.person(self.ann, self.space)
        login, = wait_for(lambda: self.events("login.succeeded", self.space), 10, "the login is an event")
        self.assertEqual(({"namespace": self.space, "key": self.ann, "address": self.certificate.address},
                          "logged in with single sign-on"), (login["by"], login["message"]))
        for _ in range(20):
            ann.log_in()
            self.assertEqual(401, ann.bare("POST", "/auth", {"namespace": self.space, "key": f"{ann.key}x"}).status)
        self.assertEqual(403, self.redeem(self.visit(account_of("stranger@example.edu"))).status)
        ann.bare("POST", "/auth", {"namespace": self.space, "key": ann.key, "session": True})
        wait_for(lambda: len(self.events("login.succeeded", self.space)) == 2, 10, "each session is an event")
        failures, = wait_for(lambda: self.events("login.failed", self.space), 10, "the failures are one event")
        self.assertIn(failures["extra"]["count"], range(1, 21))
        wait_for(lambda: self.events("login.failed", "system"), 10, "a stranger's attempt is an event of system")
        self.assertEqual(1, len(self.events("person.linked", self.space)))

    @slow
    def test_a_restored_backup_has_the_provider_and_the_links_to_accounts(self) -> None:
        leaver = f"bob-{self.mark}@example.edu"
        ann, bob = self.person(self.ann, self.space), self.person(leaver, self.invite(leaver))
        ann.call("POST", "/groups", {"name": "group", "keep": 0, "instance": {
            "image": self.image, "ssh_key": make_key(self.directory / self.mark)}})
        late = f"fay-{self.mark}@example.edu"
        late_space = self.invite(late)
        backup = f"/srv/{self.prefix}.backup"
        self.assertEqual(0, self.node.tool("backup", backup).returncode)
        self.addCleanup((self.bed.disk(self.node.host) / backup[1:]).unlink)
        self.admin.call("DELETE", f"/auth/sso/users/{leaver}")
        self.person(late, late_space)
        provider = self.set_provider(email_claim="email")
        for node in self.nodes:
            node.stop()
        self.bed.hosts("db", "sql", f"DROP DATABASE `{self.database}`")
        self.bed.hosts("db", "create", self.database)
        done = self.node.tool("restore", backup)
        self.assertEqual(0, done.returncode, done)
        for node in self.nodes:
            node.start()
        self.assertEqual(provider, self.admin.call("GET", "/auth/sso"))
        for email in (self.ann, late):
            self.assertIn("another account", self.redeem(self.visit(account_of(email, sub="a later owner"))).error)
        self.person(self.ann, self.space, self.nodes[1])
        self.wait_logged_out(bob)
        self.assertIn("is not invited", self.redeem(self.visit(account_of(leaver))).error)
        self.assertEqual(1, len(self.admin.call("DELETE", f"/auth/sso/users/{self.ann}")["ssh_keys"]))
