# SPDX-License-Identifier: Apache-2.0
"""Setting up single sign-on, and logging in with it, at a mock provider. Each refusal names its step and its node."""

import base64
import concurrent.futures
import json
import time
import urllib.parse

from access.test_auth import decode
from support.client import Answer
from support.cluster import Node, ci, core, gate, slow, wait_for
from support.mock_provider import ABSENT, CLIENT_ID, CLIENT_SECRET, Certificate, MockProvider, as_json, fields_of
from support.sf_program import NOT_ALLOWED, NOT_FOUND, SfCommands
from support.sso_case import SsoTest, account_of

pytestmark = gate
DISCOVERY = ".well-known/openid-configuration"
TABLE = "docs/people.md#providers"
HOUR, DAY = 3600, 86400


class SingleSignOn(SfCommands, SsoTest):
    prefix, port = "sso", 24100
    options = {"LOG_LEVEL": "debug", "LOGIN_FAILURES": "1000"}

    def setUp(self) -> None:
        super().setUp()
        self.node, self.client = self.nodes[0], self.admin
        self.space, self.account = self.invite(self.ann), account_of(self.ann)
        self.addCleanup(self.admin.call, "DELETE", f"/auth/sso/users/{self.ann}")
        self.refusals: list[str] = []

    def tearDown(self) -> None:
        self.assert_has_no_secret(
            *(node.log.read_text(errors="replace") for node in self.nodes), *self.refusals,
            str(self.bed.sql(self.database, "SELECT * FROM events")),
            *(self.admin.bare("GET", path).text for path in ("/metrics", "/auth/sso")))

    def assert_has_no_secret(self, *texts: str) -> None:
        # An encoding would change the ends of these secrets.
        self.assertEqual([], [line for text in texts for line in text.splitlines()
                              if any(secret[:6 if secret == CLIENT_SECRET else 30] in line
                                     for secret in self.provider.secrets)])

    def assert_fails(self, answer: Answer, status: int, step: str, reason: str, node: Node | None = None) -> None:
        self.refusals.append(answer.text)
        self.assertEqual(status, answer.status, answer)
        self.assertRegex(answer.error,
                         f"^single sign-on failed at {step} on node {(node or self.node).name}: .*{reason}")

    def refused(self, account: dict, status: int, step: str, reason: str) -> None:
        self.assert_fails(self.redeem(self.visit(account), self.nodes[1]), status, step, reason, self.nodes[1])

    def other_provider(self, certificate: Certificate) -> MockProvider:
        provider = MockProvider(certificate)
        self.addCleanup(provider.close)
        provider.redirect_uris = self.provider.redirect_uris
        return provider

    # ---- setting it up ---------------------------------------------------------------------------

    def test_the_issuer_may_be_typed_with_or_without_its_slash(self) -> None:
        url = self.provider.url
        for own, typed in ((url, f"{url}/"), (url, f"{url}/{DISCOVERY}"), (f"{url}/", url)):
            with self.subTest(own=own, typed=typed):
                self.provider.issuer = own
                self.assertEqual(own, self.set_provider(issuer=typed)["issuer"])
                self.invite(self.ann, self.space, replace=True)
                self.assertEqual([self.space], list(self.tokens_of(self.account)))

    def test_a_wrong_provider_is_refused_and_the_old_one_stays(self) -> None:
        def ask(issuer: str = self.provider.url) -> Answer:
            return self.admin.request("PUT", "/auth/sso",
                                      {"issuer": issuer, "client_id": "other", "client_secret": CLIENT_SECRET})

        plain = self.provider.url.replace("https:", "http:")
        self.assertIn("must be an https:// URL", ask(plain).error)
        for name in ("issuer", "authorization_endpoint", "token_endpoint", "userinfo_endpoint"):
            with self.subTest(name):
                self.provider.discovery = {name: plain}
                self.assert_fails(ask(), 400, "discovery", f"calls itself '{plain}'" if name == "issuer" else name)
        self.provider.discovery = {"issuer": "https://login.example/{tenantid}/v2.0"}
        self.assert_fails(ask(), 400, "discovery", f"all tenants of Entra.*{TABLE}")
        second = self.other_provider(self.certificate)
        for response, reason in (((302, {"Location": f"{second.url}/{DISCOVERY}"}, b""), "redirects are not followed"),
                                 ((200, {}, b"<html>"), "no JSON object"), (as_json(404, {}), "HTTP 404")):
            with self.subTest(reason):
                self.provider.responses[DISCOVERY] = response
                self.assert_fails(ask(), 400, "discovery", reason)
        stranger = self.other_provider(Certificate(self.directory / "untrusted", self.certificate.address))
        self.assert_fails(ask(stranger.url), 400, "discovery", "certificate.*update-ca-certificates")
        self.assertEqual([], second.requests + stranger.requests)
        self.assertEqual(CLIENT_ID, self.admin.call("GET", "/auth/sso")["client_id"])

    # ---- refusals --------------------------------------------------------------------------------

    @ci
    def test_each_claim_of_the_id_token_is_checked(self) -> None:
        now = int(time.time())
        for claims, reason in (
                ({"iss": f"{self.provider.url}/"}, "iss"), ({"iss": ABSENT}, "iss"),
                ({"aud": "other"}, "aud"), ({"aud": ["other"], "azp": CLIENT_ID}, "aud"), ({"aud": ABSENT}, "aud"),
                ({"azp": "other"}, "azp"), ({"aud": [CLIENT_ID, "other"]}, "azp"),
                ({"exp": now - 600}, "exp"), ({"exp": ABSENT}, "exp, iat"), ({"exp": str(now + 600)}, "exp, iat"),
                ({"iat": now + HOUR}, "iat"), ({"nonce": "of another login"}, "nonce"), ({"nonce": ABSENT}, "nonce"),
                ({"sub": ABSENT}, "sub"), ({"sub": ""}, "sub"), ({"sub": 7}, "sub")):
            with self.subTest(claims):
                self.provider.id_claims = claims
                self.refused(self.account, 401, "the ID token", rf"\({reason}\)")
        self.provider.id_claims = {"nonce": ABSENT}
        self.assertEqual(400, self.redeem(self.visit(self.account), nonce="").status)
        self.provider.id_claims = {"aud": ["other", CLIENT_ID], "azp": CLIENT_ID, "iat": now + 60}
        self.assertEqual([self.space], list(self.tokens_of(self.account)))

    @ci
    def test_a_code_works_once_and_only_with_its_verifier(self) -> None:
        used = self.visit(self.account)
        self.assertEqual(200, self.redeem(used).status)
        for request in (used, {**self.visit(self.account), "code_verifier": "x" * 43},
                        {**self.visit(self.account), "redirect_uri": "https://other.example/ui"}):
            self.assert_fails(self.redeem(request), 401, "the token request", "HTTP 400: invalid_grant")
        self.set_provider(client_secret="a wrong+secret")
        self.refused(self.account, 401, "the token request", "invalid_client; check the client's ID and secret")

    def test_a_provider_that_does_not_decode_the_secret_gets_it_as_it_is(self) -> None:
        self.provider.decodes_secret = False
        self.assertEqual([self.space], list(self.tokens_of(self.account)))

    def test_a_broken_response_is_refused(self) -> None:
        elsewhere = self.other_provider(self.certificate)
        for response, status, step, reason in (
                ((200, {}, b'{"id_token": '), 401, "the token request", "no JSON object"),
                ((200, {}, b"[]"), 401, "the token request", "no JSON object"),
                ((307, {"Location": f"{elsewhere.url}/token"}, b""), 401, "the token request", "redirects are not"),
                ((502, {}, b"<html>"), 503, "the token request", "HTTP 502"),
                *((as_json(200, {"id_token": token}), 401, "the ID token", "not a signed JWT")
                  for token in (ABSENT, 7, "", "a.b", "a.!.c", "e30.W10.x", "a.b.c.d.e"))):
            with self.subTest(response):
                self.provider.responses["token"] = response
                self.refused(self.account, status, step, reason)
        self.assertEqual([], elsewhere.requests)

    @ci
    def test_the_address_must_be_verified_and_may_come_from_userinfo(self) -> None:
        for claims, reason in (({"email_verified": False}, "has not verified"), ({"email": ABSENT}, "no claim email"),
                               ({"email_verified": ABSENT}, f"has not verified.*{TABLE}"),
                               ({"email_verified": "false"}, "has not verified"),
                               ({"email": self.ann.replace("a", "\u0430")}, "not an e-?mail address")):
            with self.subTest(claims):
                self.refused({**self.account, **claims}, 401, "the address", reason)
        # Userinfo vouches only for its own address.
        self.provider.id_claims, self.provider.user_claims = {"email_verified": False}, {"email": "bob@example.edu"}
        self.refused(self.account, 403, "the invitation", "bob@example.edu is not invited")
        self.provider.user_claims = {"email": ABSENT}
        self.refused(self.account, 401, "the address", "has not verified")
        self.provider.id_claims, self.provider.user_claims = {"email": ABSENT, "email_verified": ABSENT}, {"sub": "bob"}
        self.refused(self.account, 401, "the userinfo request", r"\(sub\)")
        self.provider.user_claims = {}
        self.assertEqual([self.space], list(self.tokens_of(self.account)))

    def test_a_named_claim_replaces_the_verified_address(self) -> None:
        self.sf("sso", "set", self.provider.url, "--client-id", CLIENT_ID, "--client-secret", CLIENT_SECRET,
                "--email-claim", "upn")
        self.wait_provider_known()
        self.refused(self.account, 401, "the address", f"no claim upn.*{TABLE}")
        self.refused({**self.account, "upn": "cy@example.edu"}, 403, "the invitation", "cy@example.edu is not invited")
        self.assertEqual([self.space], list(self.tokens_of({"sub": "1", "upn": self.ann.upper()})))
        again = "--json", "sso", "set", self.provider.url, "--client-id", CLIENT_ID, "--client-secret", CLIENT_SECRET
        self.assertEqual(["upn", None], [json.loads(self.sf(*again, *flags))["email_claim"]
                                         for flags in ((), ("--email-claim", ""))])

    def test_at_gitea_a_first_login_needs_a_named_claim(self) -> None:
        bob = f"bob-{self.mark}@example.edu"
        space = self.invite(bob)
        self.addCleanup(self.admin.call, "DELETE", f"/auth/sso/users/{bob}")
        self.tokens_of(self.account)
        self.provider.discovery = {"token_endpoint": f"{self.provider.url}/login/oauth/access_token"}
        self.set_provider()
        for email in (bob, self.ann):
            self.refused(account_of(email, sub="a stranger"), 401, "the address", f"Gitea.*{TABLE}")
        self.assertCountEqual([self.space, self.invite(self.ann)], self.tokens_of(self.account))
        self.warns("first logins will be refused", "sso", "set", self.provider.url, "--client-id", CLIENT_ID,
                   "--client-secret", CLIENT_SECRET)
        self.set_provider(email_claim="email")
        self.assertEqual([space], list(self.tokens_of(account_of(bob))))

    def test_a_login_tells_how_old_it_is_at_the_provider_and_how_to_end_it_there(self) -> None:
        def log_in() -> dict:
            return self.redeem(self.visit(self.account)).json

        now = int(time.time())
        for auth_time, age in ((now - 600, 600), (now + 1, 0), (now + HOUR, None), (ABSENT, None), ("now", None)):
            self.provider.id_claims = {"iat": now, "auth_time": auth_time}
            self.assertEqual(age, log_in()["auth_age"])
        for endpoint in (ABSENT, "javascript:void(0)"):
            self.provider.discovery = {"end_session_endpoint": endpoint}
            self.set_provider()
            self.assertIsNone(log_in()["logout_url"])
        self.provider.discovery = {"end_session_endpoint": f"{self.provider.url}/logout?tenant=uni"}
        self.set_provider()
        query = fields_of(urllib.parse.urlsplit(log_in()["logout_url"]).query)
        self.assertEqual(self.account["sub"], decode(query.pop("id_token_hint").split(".")[1])["sub"])
        self.assertEqual({"tenant": "uni", "client_id": CLIENT_ID}, query)

    @ci
    def test_the_first_login_ties_the_address_to_one_account(self) -> None:
        self.refused(account_of("bob@example.edu"), 403, "the invitation", "bob@example.edu is not invited")
        second = self.invite(self.ann.upper(), read_only=True)
        login = self.redeem(self.visit(account_of(self.ann.title()))).json
        self.assertEqual((self.ann, {self.space: False, second: True}, {"system"}), (
            login["email"], {one["namespace"]: one["read_only"] for one in login["namespaces"]},
            {one["invited_by"]["namespace"] for one in login["namespaces"]}))
        # Neither a further invitation nor a renewed one lets a later owner of the address in.
        third = self.invite(self.ann)
        self.invite(self.ann, self.space, replace=True)
        successor = {**self.account, "sub": "a later owner"}
        self.refused(successor, 403, "the invitation", "linked to another account")
        self.assertCountEqual([self.space, second, third], self.tokens_of(self.account))
        self.admin.call("DELETE", f"/auth/sso/users/{self.ann}")
        self.refused(self.account, 403, "the invitation", "is not invited")
        self.invite(self.ann, self.space)
        self.assertEqual([self.space], list(self.tokens_of(successor)))

    @ci
    def test_a_new_issuer_gets_nobody_who_is_not_invited_again(self) -> None:
        ann, other = self.person(self.ann, self.space, self.nodes[1]), self.other_provider(self.certificate)
        self.set_provider(email_claim="email")
        ann.call("GET", "/instances")
        self.warns("no longer work (1 in all)", "sso", "set", other.url, "--client-id", CLIENT_ID,
                   "--client-secret", CLIENT_SECRET)
        self.wait_provider_known()
        self.assertIn("single sign-on was changed", self.wait_logged_out(ann))
        self.assert_fails(self.redeem(self.visit(self.account, other)), 403, "the invitation", "at another provider")
        self.invite(self.ann, self.space, replace=True)
        ann.key = self.redeem(self.visit(self.account, other), self.nodes[1]).json["namespaces"][0]["token"]
        ann.log_in()
        self.admin.call("DELETE", "/auth/sso")
        self.assertIn("turned off", self.wait_logged_out(ann))
        self.assertEqual(409, self.redeem(self.visit(self.account, other)).status)
        self.admin.refused(409, "POST", f"/auth/namespaces/{self.space}/invitations", {"email": "bob@example.edu"})

    # ---- tokens ----------------------------------------------------------------------------------

    def test_an_address_with_a_misplaced_dot_is_not_invited(self) -> None:
        for address in ("a..b@example.edu", ".a@example.edu", "a.@example.edu", "a@.edu", "a@example..edu", "a@edu."):
            self.assertIn("misplaced dot", self.admin.refused(
                400, "POST", f"/auth/namespaces/{self.space}/invitations", {"email": address}))

    def test_a_login_token_works_as_a_key_and_as_nothing_else(self) -> None:
        other = self.invite(self.ann, expires_in=HOUR)
        for for_cli, lifetime in ((False, 10 * HOUR), (True, 7 * DAY)):
            tokens = self.tokens_of(self.account, for_cli=for_cli)
            for space, left in ((self.space, lifetime), (other, HOUR)):
                self.assertAlmostEqual(time.time() + left, decode(tokens[space].split(".")[1])["exp"], delta=300)
        token = tokens[self.space]
        jwt = token.rpartition(":")[2]
        ann = self.nodes[1].client(self.space, token)
        ann.log_in()
        for authorization, status in ((f"Basic {base64.b64encode(f'{self.space}:{token}'.encode()).decode()}", 200),
                                      (f"Bearer {token}", 401), (f"Bearer {jwt}", 401)):
            self.assertEqual(status, ann.bare("GET", "/instances", None, {"Authorization": authorization}).status)
        for namespace, key in ((self.space, f"sso:{self.space}:{ann.token}"), (self.space, ann.token), (other, token),
                               (other, f"sso:{other}:{jwt}"), ("system", f"sso:system:{jwt}"), (self.space, self.ann)):
            self.assertEqual(401, ann.bare("POST", "/auth", {"namespace": namespace, "key": key}).status)
        # The API refuses to set a secret for a person.
        keys = f"/auth/namespaces/{self.space}/keys"
        for method, path, body in (("POST", keys, {"key_name": self.ann, "key": "secret"}),
                                   ("PUT", f"{keys}/{self.ann}", {"key": "secret"})):
            self.admin.refused(400, method, path, body)

    @core
    def test_sf_sets_it_up_and_logs_in_with_the_token(self) -> None:
        self.sf("sso", "unset")
        self.assertIn("not set up", self.fails(NOT_FOUND, "sso", "show"))
        shown = self.sf("sso", "set", self.provider.url, "--client-id", CLIENT_ID, "--client-secret", "-",
                        stdin=f"{CLIENT_SECRET}\n")
        self.assertIn(f"{self.node.url}/ui", shown)
        self.assertEqual(shown, self.sf("sso", "show"))
        self.assertEqual(self.provider.url, json.loads(self.sf("--json", "sso", "show"))["issuer"])
        bob, space = f"bob-{self.mark}@example.edu", f"bob-{self.mark}"
        self.assertEqual(f"sf login {self.node.url}", self.sf("namespace", "invite", space, "--email", bob.title())
                         .strip().partition(",")[0])
        token = self.tokens_of(account_of(bob), for_cli=True)[space]
        own = {"HOME": str(self.directory), "SHAKENFIST_API_URL": "", "SHAKENFIST_NAMESPACE": "", "SHAKENFIST_KEY": ""}
        done = self.run_sf("login", self.node.url, stdin=f" {token}\r\n", **own)
        self.assertEqual(0, done.returncode, done)
        self.assertIn(f"{self.node.url}/ui#/sso/cli\n", done.stderr)
        self.assertEqual([bob], [key["name"] for key in json.loads(self.sf("--json", "namespace", "keys", **own))])
        self.assertEqual(f"Removed {bob} from {space}\n", self.sf("sso", "remove-user", bob.upper()))
        self.assertIn("run sf login again", self.fails(NOT_ALLOWED, "instance", "list", **own))

    # ---- outages and limits ----------------------------------------------------------------------

    def test_keys_and_sessions_work_while_the_provider_is_down(self) -> None:
        ann = self.person(self.ann, self.space)
        with self.provider.down():
            self.refused(self.account, 503, "the token request", self.certificate.address)
            for client in (ann, self.admin):
                client.log_in()
                client.call("GET", "/instances")
        self.person(self.ann, self.space)

    @slow
    def test_a_provider_that_hangs_leaves_threads_for_keys(self) -> None:
        requests = [self.visit(self.account) for _ in range(40)]
        self.provider.is_responding.clear()
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as threads:
            answers = concurrent.futures.as_completed([threads.submit(self.redeem, one) for one in requests])
            self.assert_fails(next(answers).result(), 503, "the token request", "too many concurrent logins")
            self.admin.log_in()
            self.admin.call("GET", "/instances")
            self.provider.is_responding.set()
            self.assertEqual({200, 503}, {503, *(answer.result().status for answer in answers)})

    @slow
    def test_failed_logins_are_limited_before_the_provider_is_asked(self) -> None:
        node = self.nodes[1]
        node.stop()
        self.addCleanup(node.stop)
        node.start({"LOGIN_FAILURES": "3"})
        for _ in range(5):
            self.tokens_of(self.account, node)
            self.assertEqual(403, self.redeem(self.visit(account_of("stranger@example.edu")), node).status)
        self.provider.requests.clear()
        wrong = {**self.visit(self.account), "code": "wrong"}
        statuses = [self.redeem(wrong, node).status for _ in range(8)]
        self.assertEqual(([401] * 3, 429), (statuses[:3], statuses[-1]))
        self.assertEqual(statuses.count(401), len(self.provider.requests))
        node.client().log_in()

    @slow
    def test_a_known_person_logs_in_without_the_database(self) -> None:
        bob = f"bob-{self.mark}@example.edu"
        self.invite(bob)
        self.person(self.ann, self.space)
        self.bed.hosts("db", "stop")
        try:
            wait_for(lambda: self.admin.request("GET", "/instances").warning, 30, "the node has noticed")
            self.person(self.ann, self.space).call("GET", "/instances")
            for account in (account_of(bob), {**self.account, "sub": "a later owner"}):
                self.assert_fails(self.redeem(self.visit(account)), 503, "the invitation", "database")
        finally:
            self.bed.hosts("db", "start")
            for node in self.nodes:
                wait_for(lambda: node.client().request("GET", "/events").status == 200, 60, "the database is back")

    @slow
    def test_a_report_has_no_secret(self) -> None:
        self.person(self.ann, self.space)
        self.refused({**self.account, "sub": "a later owner"}, 403, "the invitation", "another account")
        report = self.node.tool("report")
        self.assertIn(self.node.name, report.stdout)
        self.assert_has_no_secret(report.stdout, report.stderr)
