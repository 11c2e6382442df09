# SPDX-License-Identifier: Apache-2.0
"""The page says what has happened, in its own words: also after Cancel, a lost response or a retry."""

from support.client import DEADLINE
from support.cluster import gate
from support.page_case import JobTest
from support.page_proxy import PageProxy

pytestmark = gate


class Reports(JobTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.proxy = PageProxy(cls.node)
        cls.addClassCleanup(cls.proxy.close)

    def page_url(self) -> str:
        return self.proxy.url

    def names(self) -> list:
        return sorted(one["name"] for one in self.client.call("GET", "/instances"))

    def fill_instance(self, memory: str = "64M") -> None:
        self.browser.click("Create instance")
        self.browser.click_tile("")
        for name, value in (("name", "box"), ("memory", memory), ("size", "1G")):
            self.browser.fill(name, value)

    def test_a_create_that_is_cancelled_too_late_is_reported(self) -> None:
        self.be_user()
        self.fill_instance()
        with self.proxy.holding("POST /instances") as answered:
            self.submit("Create")
            self.assertTrue(answered.wait(DEADLINE))
            self.finish("Cancel")
        self.browser.wait_text("It was too late to cancel", 10)
        self.browser.wait_text("Created box")
        self.browser.wait_text("Save this console password")
        self.assertEqual(["box"], self.names())

    def test_a_retry_after_a_lost_response_makes_no_twin(self) -> None:
        browser = self.browser
        self.be_user()
        self.fill_instance()
        with self.proxy.losing("POST /instances"):
            self.submit("Create")
            error = browser.wait("document.querySelector('dialog .error')?.textContent")
        self.finish("Create")
        browser.wait_text("The password is no longer available")
        self.assertEqual(["box"], self.names())
        self.assertIn("It is not known whether the change was made", error)

        browser.wait_texts(".title .badge", ["Running"])
        browser.click("Snapshots", ".tabs a")
        browser.click("Take a snapshot")
        with self.proxy.losing("POST .*/named-snapshots"):
            self.submit("Take it")
            browser.wait_text("It is not known")
        self.submit("Take it")
        browser.wait_text("Your earlier attempt may have succeeded")
        self.finish("Cancel")
        browser.click("Clone")
        with self.proxy.losing("POST .*/clone"):
            self.submit("Clone")
            browser.wait("!!document.querySelector('dialog .error')?.textContent")
        self.finish("Clone")
        browser.wait_texts("h1", ["box-copy"])
        self.assertEqual(["box", "box-copy"], self.names())

    def test_the_table_says_what_each_row_has_got(self) -> None:
        browser, (ann, bob) = self.browser, (self.make_box(name)["uuid"] for name in ("ann", "bob"))
        self.client.take_named_snapshot(bob, "monday")
        self.be_user()
        self.select("ann", "bob")
        browser.click("Snapshot", ".chosen button")
        browser.fill("name", "monday")
        self.submit("Take it")
        browser.wait_text("1 of 2 failed")
        browser.fill("name", "tuesday")
        self.submit("Take it")
        browser.wait_texts(".results .badge", ["Ready"] * 2)
        self.assertEqual([["monday"], ["monday", "tuesday"]], [
            [one["name"] for one in self.client.call("GET", f"/instances/{uuid}/named-snapshots")]
            for uuid in (ann, bob)])
        self.assertEqual(["ann", "monday", "bob", "tuesday"],
                         browser.texts(".results tbody :is(th, [data-title=Received])"))

    def test_cancel_stops_before_the_next_row(self) -> None:
        names = ["one", "three", "two"]
        for name in names:
            self.client.call("POST", "/networks", {"name": name, "netblock": "auto"})
        self.be_user("networks")
        self.select(*names)
        self.browser.click("Delete", ".chosen button")
        with self.proxy.holding("DELETE /networks/.*") as answered:
            self.submit("Delete")
            self.assertTrue(answered.wait(DEADLINE))
            self.finish("Cancel")
        self.browser.wait_text("Cancelled after 1 of 3. Done: one.")
        self.assertCountEqual(names[1:], [one["name"] for one in self.client.call("GET", "/networks")])

    def test_the_html_of_a_proxy_becomes_words(self) -> None:
        browser = self.browser
        self.be_user("networks")
        browser.click("Create network")
        browser.fill("name", "lab")
        for status, words in ((413, "too large for a proxy"), (502, "A proxy cannot reach the node (HTTP 502)"),
                              (200, "not from the node")):
            with self.proxy.refusing("POST /networks", status):
                self.submit("Create")
                browser.wait_text(words)
        self.finish("Create")
        self.assertTrue(self.client.call("GET", "/networks/lab")["provide_dns"])
        with self.proxy.refusing("GET /networks", 404):
            browser.wait_text("(HTTP 404). Retrying.")
        browser.wait_texts("#banner p", [])
        self.assertEqual(1, len(self.client.call("GET", "/networks")))

    def test_a_second_click_while_the_form_loads_opens_no_second_dialog(self) -> None:
        self.be_user()
        with self.proxy.holding("GET /devices"):
            for _ in range(2):
                self.browser.click("Create instance")
        own = f"{self.proxy.url}/auth/namespaces/{self.client.namespace}"
        self.browser.wait(f"performance.getEntriesByName('{self.proxy.url}/devices').length === 2 &&"
                          f" performance.getEntriesByName('{own}').filter(({{ startTime }}) => startTime >"
                          f" performance.getEntriesByName('{self.proxy.url}/devices')[0].startTime).length === 2")
        self.browser.fill("name", "box")
        self.assertEqual(["Create an instance"], self.browser.texts("dialog h2"))

    def test_an_error_is_at_its_field_and_names_no_flag_or_key(self) -> None:
        browser = self.browser
        self.be_user()
        self.fill_instance(memory="2")
        self.submit("Create")
        self.assertEqual("Memory is 2 MB, too little for a guest (the unit is MB)", browser.error_at("memory"))
        self.look_on_both("error-at-field")
        browser.fill("memory", "64")
        browser.fill("ssh_key", "ssh-ed25519")
        self.submit("Create")
        self.assertNotIn("ssh_key", browser.error_at("ssh_key"))
        self.finish("Cancel")
        browser.click("Networks")
        browser.click("Create network")
        browser.fill("name", "lab")
        for control in ("provide_dhcp", "ipv6"):
            browser.click("", f"[name={control}]")
        self.submit("Create")
        self.assertIn("requires “DHCP assigns addresses to guests”", browser.error_at("ipv6"))
        self.finish("Cancel")

        old = self.make_box()["uuid"]
        self.client.take_named_snapshot(old, "last")
        self.client.delete(old)
        self.make_box()
        browser.click("Snapshots")
        browser.click("Restore")
        self.submit("Restore")
        self.assertEqual("another instance is now named box; delete it, or choose a new name",
                         browser.error_at("name"))
        self.assertNotIn("--as", browser.text())

    def test_a_user_is_told_what_is_only_for_administrators_and_stays_logged_in(self) -> None:
        self.be_user("cluster", self.node.name)
        self.browser.wait_text("only for administrators")
        self.view("events", "nodes", self.node.name)
        self.browser.wait_text("This is only for administrators")
        self.browser.click("Instances")
        self.browser.wait_text("No instances yet")

    def test_an_administrator_is_told_why_her_expiring_key_invites_nobody(self) -> None:
        keys = "/auth/namespaces/system/keys"
        self.admin.call("POST", keys, {"key_name": "brief", "key": "a brief secret", "expires_in": 3600})
        self.addCleanup(self.admin.call, "DELETE", f"{keys}/brief")
        self.log_in("system", "a brief secret")
        self.browser.click("Namespaces")
        self.browser.wait_text("Your key brief expires")

    def test_back_asks_before_the_links_are_lost(self) -> None:
        browser = self.browser
        self.be_admin("instances")
        browser.click("Namespaces")
        browser.pick("New link", row=self.client.namespace)
        self.submit("Make link")
        link = browser.wait("document.querySelector('.links code')?.textContent")
        browser.back()
        browser.wait_text("Discard the links?")
        self.submit("Cancel")
        browser.wait_texts("dialog h2", ["1 invitation"])
        self.assertEqual([link], browser.texts(".links code"))
        self.node.client(*link.split("/")[-2:]).log_in()
        self.finish("Close")
