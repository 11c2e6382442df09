# SPDX-License-Identifier: Apache-2.0
"""Single sign-on in the browser: the page's part at a mock provider, and whole logins at two real ones. Both nodes are
behind one address with HTTPS, as behind a load balancer."""

import json
import re
import time
import urllib.parse
from subprocess import PIPE, Popen

from support import real_providers
from support.client import DEADLINE, SSH_KEY
from support.cluster import SF, SYSTEM_KEY, slow, wait_for
from support.in_browser import InBrowser
from support.page_proxy import PageProxy
from support.sso_case import SsoTest, account_of

BUTTON = "Log in with single sign-on"
STILL_LOGGED_IN = "You are still logged in at the provider"
STORED = "JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie, location.href, history.state])"


@slow
class SsoPage(InBrowser, SsoTest):
    prefix, port = "ssopage", 24130

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.balancer = PageProxy(cls.nodes[0], cls.certificate.tls)
        cls.addClassCleanup(cls.balancer.close)
        cls.page = f"{cls.balancer.url}/ui"
        cls.provider.redirect_uris.add(cls.page)

    def page_url(self) -> str:
        return self.balancer.url

    def open_page(self) -> None:
        self.balancer.client = self.nodes[0].client()
        self.browser.call("Security.setIgnoreCertificateErrors", ignore=True)
        super().open_page()

    def tearDown(self) -> None:
        at_provider = (f"https://{self.certificate.address}:", "data:")
        self.browser.requests = [url for url in self.browser.requests if not url.startswith(at_provider)]
        super().tearDown()

    def log_in_as(self, email: str) -> None:
        self.provider.account = account_of(email)
        self.browser.click(BUTTON)

    def assert_keeps_no(self, *secrets: str) -> None:
        history = self.browser.call("Page.getNavigationHistory")["entries"]
        kept = self.browser.js(STORED) + " ".join(entry["url"] for entry in history)
        self.assertEqual([], [secret for secret in secrets if secret in kept])

    # ---- logging in ------------------------------------------------------------------------------

    def test_one_namespace_opens_at_once_at_the_view_that_she_had_opened(self) -> None:
        browser, space = self.browser, self.invite(self.ann)
        self.view("networks")
        browser.wait_text(f"at {urllib.parse.urlsplit(self.provider.url).netloc}")
        self.look_on_both("sso-login")
        self.log_in_as(self.ann)
        browser.wait_text("No networks yet")
        self.assertEqual(([space], f"{self.page}#/networks"), (browser.texts(".who span"), browser.js("location.href")))
        self.assert_keeps_no("code=", "verifier", "sso:")
        browser.click("Get sf")
        browser.wait_text("sf prints a link")
        self.assertEqual(f"./sf login {self.balancer.url}", browser.texts(".view > section code")[1])
        browser.click("Networks")
        self.admin.call("DELETE", f"/auth/sso/users/{self.ann}")
        browser.wait_text("its invitation was removed")
        browser.click(BUTTON)
        browser.wait_text(f"failed at the invitation on node {self.nodes[0].name}: {self.ann} is not invited")

    def test_several_namespaces_give_a_choice_that_shows_who_invited_her(self) -> None:
        browser, bob = self.browser, f"bob-{self.mark}@example.edu"
        own, shared = self.invite(self.ann, f"a-{self.mark}"), self.invite(bob, f"b-{self.mark}")
        self.invite(self.ann, shared, self.person(bob, shared), read_only=True)
        self.log_in_as(self.ann)
        browser.wait_texts(".log-in button", [own, shared])
        by_system, by_bob = browser.texts(".log-in .hint")
        self.assertRegex(by_system, "^invited by .*system$")
        self.assertEqual(f"invited by {bob} of {shared}, read-only", by_bob)
        self.look_on_both("sso-choice")
        browser.click(shared)
        browser.wait_texts(".who span", [f"{shared} (read-only)"])

    def test_after_a_logout_only_a_fresh_login_needs_no_click(self) -> None:
        browser, space, question = self.browser, self.invite(self.ann), f"You would log in as {self.ann}"
        self.log_in_as(self.ann)
        browser.click("Log out")
        self.assertEqual([], [url for url in browser.requests if "prompt=" in url or "max_age=" in url])
        # This provider ignores both parameters, and sends no auth_time.
        browser.click(BUTTON)
        wait_for(lambda: question in browser.text() or browser.texts(".who span") == [space], 10, "she is back")
        self.assertIn(question, browser.text())
        self.assertEqual(1, len([url for url in browser.requests if "prompt=login&max_age=0" in url]))
        self.assert_keeps_no("token")
        self.look_on_both("sso-question")
        browser.click("That is not me")
        browser.wait_text(f"{self.ann} is still logged in at the provider")

        now = int(time.time())
        self.provider.id_claims = {"iat": now, "auth_time": now - 600}
        self.view("sso", "cli")
        browser.wait_text("Log in to get a token")
        browser.click(BUTTON)
        browser.wait_text(question)
        self.view("instances")
        browser.wait_text("Or with a key")
        browser.click(BUTTON)
        browser.click("Continue")
        browser.click("Log out")
        browser.wait_text(STILL_LOGGED_IN)

        self.provider.id_claims = {"iat": now, "auth_time": now}
        browser.click(BUTTON)
        browser.wait_texts(".who span", [space])

    def test_a_refusal_is_shown_and_a_reply_to_another_login_is_not_redeemed(self) -> None:
        browser = self.browser
        self.invite(self.ann)
        browser.reload()
        browser.click(BUTTON)
        browser.wait_text("The provider has refused the login: access_denied: The user has cancelled")
        self.provider.responses["authorize"] = (200, {"Content-Type": "text/plain"}, b"The provider's form")
        browser.click(BUTTON)
        browser.wait_text("The provider's form")
        code = urllib.parse.quote(self.visit(account_of(self.ann))["code"])
        for query in (f"code={code}&state=wrong", f"code={code}", "error=Call+this+number"):
            browser.open(f"{self.page}?{query}")
            browser.wait_text("This login was not started in this tab")
            self.assertEqual(self.page, browser.js("location.href"))
        self.assertNotIn("token", self.provider.requests)
        self.provider.responses.clear()
        self.provider.id_claims = self.provider.user_claims = {"email_verified": False}
        self.log_in_as(self.ann)
        browser.wait_text("docs/people.md#providers")

    def test_the_token_for_sf_needs_a_click_and_is_kept_nowhere(self) -> None:
        browser, space = self.browser, self.invite(self.ann)
        self.log_in("system", SYSTEM_KEY)
        self.provider.account = account_of(self.ann)
        self.view("sso", "cli")
        browser.wait_text(BUTTON)
        self.assertNotIn("authorize", self.provider.requests)
        browser.click(BUTTON)
        browser.wait_text("for up to 7 days")
        self.look_on_both("sso-token")
        token, = browser.texts(".copyable code")
        self.nodes[1].client(space, token).log_in()
        self.assert_keeps_no(token.rpartition(".")[2], "code=")
        browser.reload()
        browser.wait_text(BUTTON)
        self.view("instances")
        browser.wait_texts(".who span", ["system"])

    def test_without_https_the_page_says_why_there_is_no_button(self) -> None:
        self.browser.open(f"{self.nodes[0].url}/ui")
        self.browser.wait_text("Single sign-on works only if you open this page with HTTPS")
        self.browser.requests.clear()

    # ---- inviting and removing -------------------------------------------------------------------

    def keys_of(self, namespace: str) -> list[str]:
        return self.admin.call("GET", f"/auth/namespaces/{namespace}/keys")

    def test_a_teacher_invites_her_class_by_its_addresses(self) -> None:
        browser, course = self.browser, self.invite(self.ann)
        self.admin.call("PUT", f"/auth/namespaces/{course}/budget", {"namespaces": 10})
        self.log_in_as(self.ann)
        lists = {'"Day, Bob" <Bob.Day@Example.EDU>; \'cy@example.edu\'': {"bob.day": "bob.day", "cy": "cy"},
                 "E-Mail\nDee@example.edu\ndee@example.edu\n\nEd+x@example.edu.\n": {"dee": "dee", "ed-x": "ed+x"}}
        for text, people in lists.items():
            browser.click("Invite people")
            browser.fill("people", text)
            browser.wait_text("2 with single sign-on, 0 with a link")
            self.look("sso-invite", "light", 1280)
            browser.click("Invite")
            browser.wait_texts(".links dt strong", [f"{course}.{name}" for name in people])
            self.assertEqual([f"{self.nodes[0].url}/ui"], browser.texts("dialog code"))
            self.look("sso-invited", "light", 1280)
            browser.click("Close")
            for name, user in people.items():
                self.assertEqual([f"{course}.{name}"], list(self.tokens_of(account_of(f"{user}@example.edu"))))
        browser.click("Invite people")
        browser.fill("people", "Fay\nguest@example.org")
        browser.wait_text("1 with single sign-on, 1 with a link")
        browser.click("Invite addresses for single sign-on, instead of with a link", "dialog label")
        browser.wait_text("0 with single sign-on, 2 with a link")
        browser.click("Invite")
        browser.wait_text("Treat each link like a password")
        self.assertEqual(2, len([link for link in browser.texts(".links code") if "#/login/" in link]))
        browser.click("Close")

    def test_a_person_is_invited_logged_out_and_removed(self) -> None:
        browser, space, other = self.browser, self.invite(f"bob-{self.mark}@example.edu"), self.invite(self.ann)
        self.log_in("system", SYSTEM_KEY)
        self.view("namespaces", space)
        browser.click("Invite a person")
        browser.fill("email", self.ann.title())
        browser.click("Invite")
        browser.click("Close")
        ann = self.person(self.ann, space)
        ann.call("POST", "/groups", {"name": "herd", "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "ssh_key": f"{SSH_KEY} laptop"}})
        self.person(self.ann, other).call("POST", f"/auth/namespaces/{other}/keys", {"key_name": "ci", "key": "ci"})
        browser.wait_text(self.ann)
        self.look_on_both("sso-keys")
        browser.click(f"End the sessions of {self.ann}")
        browser.click("End", "dialog button")
        self.wait_logged_out(ann)
        self.person(self.ann, space)
        browser.click(f"Remove {self.ann}")
        browser.wait_text(f"laptop in the group {space}/herd")
        browser.click("Remove from all namespaces", "dialog label")
        self.look("sso-remove", "light", 1440)
        browser.click("Remove", "dialog button")
        browser.wait_text(f"the key ci of {other}")
        browser.click("Close")
        self.assertEqual(["ci"], self.keys_of(other))

        # A dialog that was left open must not invite a removed person again.
        browser.click(f"End the sessions of bob-{self.mark}@example.edu")
        self.admin.call("DELETE", f"/auth/sso/users/bob-{self.mark}@example.edu")
        browser.click("End", "dialog button")
        browser.wait_text("not found")
        self.assertEqual([], self.keys_of(space))

    # ---- real providers --------------------------------------------------------------------------

    def start(self, provider, *arguments: str) -> str:
        directory = self.directory / provider.__name__
        directory.mkdir()
        return self.enterContext(provider(directory, self.certificate, self.page, *arguments))

    def log_in_and_use_sf(self, use_form, confirm=lambda: None) -> None:
        """`use_form` logs in at the provider. At a second visit, the provider may want her to `confirm`."""
        browser, space = self.browser, self.invite(self.ann)
        browser.reload()
        browser.click(BUTTON)
        browser.wait(f"location.hostname === '{self.certificate.address}'")
        self.balancer.client = self.nodes[1].client()
        use_form()
        browser.wait_texts(".who span", [space])
        browser.complaints.clear()  # They are about the provider's pages.
        logins = wait_for(lambda: [one for one in self.admin.call("GET", f"/events?by={self.ann}")
                                   if one["action"] == "login.succeeded"], 10, "the login is an event")
        self.assertEqual([self.nodes[1].name], [one["fqdn"] for one in logins])

        home = f"/srv/{self.mark}"
        (self.bed.disk("infra") / home[1:]).mkdir(parents=True)
        (self.bed.disk("infra") / home[1:] / "ca.pem").write_bytes(self.certificate.file.read_bytes())
        sf = ("env", "-i", f"HOME={home}", str(SF))
        with Popen(self.bed.inside("infra", *sf, "login", self.balancer.url, "--cacert", f"{home}/ca.pem"),
                   text=True, stdin=PIPE, stdout=PIPE, stderr=PIPE) as login:
            browser.open(re.search(r"https:\S+", login.stderr.readline() + login.stderr.readline())[0])
            browser.click(BUTTON)
            confirm()
            token = browser.wait("document.querySelector('.copyable code')?.textContent")
            output = login.communicate(f"{token}\n", DEADLINE)
        self.assertEqual(0, login.returncode, output)
        keys = json.loads(self.bed.run("infra", *sf, "--json", "namespace", "keys"))
        self.assertEqual([(space, self.ann)], [(key["namespace"], key["name"]) for key in keys])

    def test_a_login_at_glewlwyd(self) -> None:
        browser, user = self.browser, self.ann.partition("@")[0]
        self.set_provider(issuer=self.start(real_providers.glewlwyd, user), client_secret=real_providers.CLIENT_SECRET,
                          email_claim="email")

        def use_form() -> None:
            browser.fill("username", user)
            browser.fill("password", real_providers.PASSWORD)
            browser.press("Enter")
            browser.click("Grant access")
            browser.click("Continue")

        self.log_in_and_use_sf(use_form, lambda: browser.click("Continue"))
        # It has no end_session_endpoint by default.
        self.view("instances")
        browser.click("Log out")
        browser.wait_text(STILL_LOGGED_IN)
        browser.click(BUTTON)
        browser.wait("document.querySelector('input[type=password]') && location.pathname === '/login.html'")
        browser.complaints.clear()

    def test_a_login_at_oidc_provider(self) -> None:
        browser = self.browser
        self.set_provider(issuer=self.start(real_providers.oidc_provider), client_secret=real_providers.CLIENT_SECRET)

        def use_form() -> None:
            browser.fill("login", self.ann.partition("@")[0])
            browser.fill("password", real_providers.PASSWORD)
            browser.click("Sign-in")
            browser.click("Continue")

        self.log_in_and_use_sf(use_form)
        self.view("instances")
        browser.click("Log out")
        browser.click("Yes, sign me out")
        browser.wait_text("Sign-out Success")
        # Her session there has ended, so the provider shows its form even if the page does not ask for it.
        self.open_page()
        browser.js("localStorage.clear()")
        browser.click(BUTTON)
        use_form()
        # If she keeps that session, the next login needs her password, and then no further click.
        browser.click("Log out")
        browser.click("No, stay signed in")
        browser.wait_text("Sign-out Success")
        self.open_page()
        browser.click(BUTTON)
        use_form()
        browser.wait_text("Log out")
        browser.complaints.clear()
