# SPDX-License-Identifier: Apache-2.0
"""The dashboard in a browser: what users can see and do there, and that text of other users does no
harm. Screenshots of all views are saved in ui/, next to the daemons' logs."""

import json
import uuid

from support.case import NodeTest, guest, user_data
from support.client import SSH_KEY
from support.cluster import BOOT, GUESTS, SYSTEM_KEY, gate, logs, slow, wait_for
from support.image_server import Held
from support.in_browser import InBrowser
from support.three_nodes import ThreeNodes

pytestmark = gate
# Markup, quotes, characters that change the direction of text, and a control character.
EVIL = "<script>window.owned=1</script><img src=x onerror=window.owned=1>'\"&amp;\u202e\u2066x"
SEEN = "<script>window.owned=1</script><img src=x onerror=window.owned=1>'\"&amp;\u27e8202e\u27e9\u27e82066\u27e9x"


class Dashboard(InBrowser, NodeTest):
    def asked(self):
        return self.node

    def be_user(self):
        self.log_in(self.client.namespace, "secret")
        self.browser.click("Instances")

    def with_network(self, name, **fields):
        network = self.client.call("POST", "/networks",
                                   {"name": name, "netblock": "10.0.0.0/24", **fields})["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/networks/{network}")
        return network

    # ---- login -----------------------------------------------------------------------------------

    def test_a_wrong_key_is_refused_in_words_and_the_right_one_is_kept_nowhere(self):
        browser = self.browser
        browser.fill("namespace", self.client.namespace)
        browser.fill("key", "wrong")
        browser.click("Log in")
        browser.wait_text("Unknown namespace or wrong key")
        browser.fill("key", "secret")
        browser.click("Log in")
        browser.wait_text("No instances yet")
        browser.click("Status")
        browser.wait("!!document.querySelector('.view time')")  # the latest events
        browser.wait("!!document.querySelector('.well, .problem')")
        self.assertNotIn("Network node", browser.text())  # only administrators see it
        kept = browser.js("JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie])")
        self.assertNotIn("secret", kept)
        self.assertIn("token", kept)
        self.view("instances")
        browser.reload()
        browser.wait_text("Create instance")
        browser.click("Log out")
        browser.wait_text("Or paste your invitation")
        self.assertNotIn("token", browser.js("JSON.stringify([{...sessionStorage}, {...localStorage}])"))

    @slow
    def test_an_overloaded_node_is_a_notice_and_explains_a_slow_boot(self):
        box = self.client.wait(self.client.create("slow", side_channels=["sf-agent"])["uuid"], "created")["uuid"]
        self.log_in(self.client.namespace, "secret")
        self.browser.js("""{
          const real = window.fetch;
          const notices = [{ name: "Overloaded", causes: ["h0, h1: it is overloaded"], remedy: "Wait." }];
          window.fetch = async (url, options) => (String(url).includes("/status")
            ? Response.json({ problems: [], notices, instances: 1 }) : real(url, options));
        }""")
        self.view("instances", box)
        self.browser.wait_text("Node h1 is overloaded")
        self.assertNotIn("Images without cloud-init", self.browser.text())
        self.browser.click("Status")
        self.browser.wait_text("Notice: h0, h1: it is overloaded")
        self.browser.wait_text("All else is well")

    def test_a_token_that_has_ended_leads_to_the_form_and_then_back(self):
        browser, keys = self.browser, f"/auth/namespaces/{self.client.namespace}/keys"
        self.admin.call("POST", keys, {"key_name": "page", "key": "first"})
        self.log_in(self.client.namespace, "first")
        browser.click("Networks")
        browser.wait_text("Create network")
        self.admin.call("POST", keys, {"key_name": "page", "key": "second"})
        browser.wait_text("its key was deleted or replaced")
        browser.fill("key", "second")
        browser.press("Enter")
        browser.wait_text("Create network")  # the view that was open before

    # ---- objects ---------------------------------------------------------------------------------

    def test_a_group_from_the_form_to_its_end(self):
        browser = self.browser
        self.with_network("herd")
        self.be_user()
        browser.click("Groups")
        browser.click("Create group")
        browser.click_tile("")
        for name, value in (("name", "web"), ("keep", "1"), ("cpus", "1"), ("memory", "64"), ("url", self.empty)):
            browser.fill(name, value)
        browser.click("Create")
        browser.wait_text("1 of 1", BOOT)
        browser.wait_text("web-1")
        browser.click("Scale")
        browser.fill("keep", "2")
        browser.click("Save")
        browser.wait_text("2 of 2", BOOT)
        browser.pick("Publish a port")
        browser.fill("port", "80")
        browser.click("Publish", "dialog button")
        browser.wait_text(f"{self.client.call('GET', '/networks/herd')['floating_gateway']}:80 to 80")
        browser.pick("Change the instances")
        browser.fill("memory", "96")
        browser.click("Replace", "dialog button")
        browser.wait_text("96 MiB")
        browser.pick("Undo the last change")
        browser.wait_text("Undo the last change of web?")
        browser.click("Cancel")
        browser.pick("Delete")
        browser.click("Delete", "dialog button")
        browser.wait_text("No groups yet")
        self.assertEqual([], self.client.call("GET", "/groups"))

    @slow
    def test_an_instance_from_the_form_to_its_end(self):
        browser = self.browser
        self.with_network("front")
        held = self.enterContext(Held(guest("like-cirros")))
        url = self.offer("like-cirros", held)  # It has neither cloud-init nor an agent.
        self.be_user()
        browser.click("Create instance")
        browser.click_tile("")
        browser.click("More options", "summary")
        for name, value in (("name", "web1"), ("cpus", "1"), ("memory", "128"), ("url", url),
                            ("user_data", "#!/bin/sh\necho hello from ä user\n")):
            browser.fill(name, value)
        browser.choose("network", "front")
        browser.click("Create")
        browser.wait("!!document.querySelector('progress')")
        browser.wait_texts("[aria-current=step]", ["Getting the image"])
        held.release()
        browser.wait_text("TINY BOOTED", BOOT)
        browser.wait_text("TINY USERDATA hello from ä user")
        instance = self.client.show("web1")
        for text in (instance["uuid"], instance["interfaces"][0]["ipv4"], "The image has no cloud-init"):
            browser.wait_text(text)
        self.assertNotIn("Getting the image", browser.text())
        browser.click("Events", ".tabs a")
        browser.wait_text("instance created")
        self.assertEqual("web1", browser.js("document.querySelector('h1').textContent"))
        self.share(browser)
        self.press_all(browser)
        browser.pick("Delete")
        browser.wait_text("Delete web1?")
        browser.click("Delete", "dialog button")
        self.client.wait(instance["uuid"], "deleted")
        browser.wait_texts(".title .badge", ["Deleted"])
        self.assertEqual([], browser.texts(".title button"))

    def share(self, browser):
        """Publishes a port, opens another one, and sets an end."""
        gateway = self.client.call("GET", "/networks/front")["floating_gateway"]
        browser.click("Network")
        browser.wait_text("front")
        browser.click("Publish a port")
        browser.fill("port", "443")
        browser.fill("to", "8443")
        browser.click("Publish")
        browser.wait_text(f"{gateway}:443")
        browser.click("Sources of port 443")
        browser.fill("from", "203.0.113.0/24")
        browser.click("Save")
        browser.wait_text("203.0.113.0/24")
        browser.click("Close port 443")
        browser.click("Close", "dialog button")
        browser.wait_text("Closed port 443")
        browser.click("Publish a port")
        browser.fill("port", "443")
        browser.click("Public: each node forwards it from its own address", "dialog label")
        browser.click("Publish")
        browser.wait_text("port 443 cannot be public")
        browser.click("Cancel")
        browser.click("Publish a port")
        browser.fill("port", "53")
        browser.choose("protocol", "UDP")
        browser.click("Publish")
        browser.wait_text(f"{gateway}:53/udp")
        browser.click("Publish a port")
        browser.fill("port", "60000")
        browser.fill("last_port", "61000")
        browser.click("Publish")
        browser.click("Sources of port 60000-61000")
        browser.fill("from", "192.0.2.0/24")
        browser.click("Save")
        browser.wait_text("192.0.2.0/24")
        browser.click("Close port 60000-61000")
        browser.click("Close", "dialog button")
        browser.wait_text("Closed port 60000-61000")
        browser.click("Add floating address")
        browser.click("Add", "dialog button")
        browser.wait_text("for example 22,443, or all")
        self.assertIsNone(self.client.show("web1")["interfaces"][0]["floating"])
        browser.fill("ports", "22, 443")
        browser.fill("from", "198.51.100.7")
        browser.click("Add", "dialog button")
        browser.wait_text("ports 22, 443 from 198.51.100.7/32")
        browser.click("Open ports")
        browser.fill("ports", "all")
        browser.fill("from", "all")
        browser.click("Save")
        browser.wait_text("all ports from anybody")
        browser.click("Remove floating address")
        browser.click("Remove", "dialog button")
        browser.click("Overview")
        browser.pick("Delete later")
        browser.fill("hours", "0.5")
        browser.click("Save")
        browser.wait_text("Will be deleted")
        self.assertTrue(self.client.show("web1")["delete_at"])

    def press_all(self, browser):
        browser.click("Take a screenshot")
        browser.wait("document.querySelector('.screen img')?.naturalWidth > 300")
        browser.pick("Power off")
        browser.wait_text("Power off web1?")
        browser.click("Cancel")
        self.assertEqual("on", self.client.show("web1")["power_state"])
        browser.pick("Power off")
        browser.click("Power off", "dialog button")
        browser.wait_texts(".title .badge", ["Off"])
        self.assertEqual("off", self.client.show("web1")["power_state"])
        browser.click("Start")
        browser.pick("Pause")
        browser.wait_texts(".title .badge", ["Paused"])
        browser.click("Resume")
        browser.wait_texts(".title .badge", ["Running"])

    def test_a_file_becomes_an_instance_that_one_can_log_in_to_watch_and_copy(self):
        browser = self.browser
        self.with_network("front")
        key = f"{SSH_KEY} ops@example.com"
        before = self.client.create("before", self.empty, ssh_key=key)["uuid"]
        self.addCleanup(self.client.delete, before)
        self.be_user()
        browser.click("Images")
        browser.click("Upload a file")
        browser.give("file", GUESTS / "tiny.qcow2")
        self.assertEqual("tiny", browser.js("document.querySelector('[name=name]').value"))
        browser.click("Upload")
        browser.wait_text("Uploaded tiny")
        browser.click("tiny")
        browser.click("Give it a name: version 1")
        browser.fill("label", "debian")
        browser.click("Save")
        browser.wait_text("Saved image debian")

        browser.click("Instances")
        browser.click("Create instance")
        browser.click_tile("debian")
        # The form has selected the only network, and offers the only key.
        self.assertEqual(["front (10.0.0.0/24)", key], browser.js(
            "[document.querySelector('[name=network]').selectedOptions[0].label, document.querySelector('#keys option').value]"))
        for name, value in (("name", "web1"), ("memory", "128"), ("ssh_key", key)):
            browser.fill(name, value)
        browser.click("More options", "summary")
        browser.click("Add a floating address, which is reached from outside", "dialog label")
        browser.choose("network", "none")
        browser.click("Create")
        browser.wait_text("Select a network to assign an address")
        browser.choose("network", "front")
        browser.click("Create")
        browser.wait_text("for example 22,443, or all")
        browser.fill("ports", "22")
        browser.click("Create")
        browser.wait_texts(".title .badge", ["Running"])
        browser.wait_text("port 22 from anybody")
        instance = self.client.show("web1")
        self.addCleanup(self.client.delete, instance["uuid"])
        self.assertEqual((key, False, "debian"), (instance["ssh_key"], instance["has_password"], instance["disk_spec"][0]["base"]))
        # The account is the one that the guest reports, whatever its image is called.
        login = f"ssh root@{instance['interfaces'][0]['floating']}"
        self.client.wait_console(instance["uuid"], "TINY BOOTED", BOOT)
        browser.wait_text(login)
        browser.wait_text("sf ssh web1")
        browser.call("Browser.grantPermissions", permissions=["clipboardReadWrite"])
        browser.click(f"Copy {login}")
        browser.wait_text("Copied")

        browser.click("Metadata")
        browser.click("Add metadata")
        browser.fill("key", "tags")
        browser.fill("value", "web")
        browser.click("Save")
        browser.wait_text("The value of tags must be JSON")
        browser.fill("value", '["web"]')
        browser.click("Save")
        browser.wait_text("Added metadata tags")
        self.assertEqual({"tags": ["web"]}, self.client.show("web1")["metadata"])
        browser.click("Snapshots", ".tabs a")
        browser.click("Take a snapshot")
        browser.click("Take it")
        browser.wait("[...document.querySelectorAll('button')].some((one) => one.textContent === 'Make an image')")
        self.assertEqual(["snapshot-1"],
                         [one["name"] for one in self.client.call("GET", "/instances/web1/named-snapshots")])
        browser.click("Usage")
        browser.wait("!!document.querySelector('canvas[aria-label^=CPU]')")
        self.view("instances")
        browser.reload()
        browser.click("Create instance")
        self.assertEqual(key, browser.wait("document.querySelector('[name=ssh_key]')?.value"))

    def test_what_is_refused_is_said_in_the_form_which_keeps_what_was_typed(self):
        browser = self.browser
        self.be_user()
        browser.click("Networks")
        browser.click("Create network")
        browser.fill("name", "large")
        browser.fill("netblock", "0.0.0.0/4")
        browser.click("Create")
        browser.wait_text("must have a prefix length from /8 to /29")
        browser.fill("netblock", "10.0.0.0/24")
        browser.click("Create")
        browser.wait("!!document.querySelector('tbody th a')")
        browser.click("large")
        browser.wait_text("the router")
        browser.pick("Delete")
        browser.click("Delete", "dialog button")
        browser.wait_text("No networks yet")

    def test_a_network_in_use_says_for_whom_its_deletion_waits_and_is_kept(self):
        browser = self.browser
        network = self.with_network("front")
        user = self.client.create("web1", self.empty, network=[{"network_uuid": network}])
        self.addCleanup(self.client.delete, user["uuid"])
        self.be_user()
        browser.click("Networks")
        browser.click("front")
        browser.wait_text("the router")
        browser.pick("Delete")
        browser.click("Delete", "dialog button")
        browser.wait_text("Network front will be deleted after web1")
        browser.click("Keep this network")
        browser.wait_text("Cancelled the deletion of network front")
        self.assertEqual("created", self.client.call("GET", f"/networks/{network}")["state"])

    @slow
    def test_an_isolated_network_and_the_sources_of_a_group(self):
        browser = self.browser
        self.addCleanup(self.client.call, "DELETE", "/objects", {"confirm": True})
        self.be_user()
        browser.click("Networks")
        browser.click("Create network")
        browser.fill("name", "jobs")
        browser.choose("reach", "the internet")
        browser.click("", "[name=isolated]")
        browser.click("Create", "dialog button")
        browser.click("jobs")
        browser.wait_text("guests cannot reach each other")
        own_reach = f"/auth/namespaces/{self.client.namespace}/reach"
        self.admin.call("PUT", own_reach, {"reach": ["internet", "10.0.5.0/24"]})
        browser.pick("Change reach")
        browser.choose("reach", "a list")
        browser.fill("destinations", "Internet, 10.0.5.7")
        browser.click("Change", "dialog button")
        browser.wait_text("10.0.5.7/32, internet")
        self.admin.call("PUT", own_reach, {"reach": ["internet"]})
        browser.wait_text("its namespace's reach, which an administrator can change")

        self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [{"network_uuid": "jobs"}]}})
        self.view("groups", "web")
        browser.pick("Publish a port")
        for name, value in (("port", "443"), ("to", "8443"), ("from", "203.0.113.1/24")):
            browser.fill(name, value)
        browser.click("Publish", "dialog button")
        browser.wait_text("did you mean 203.0.113.0/24")
        browser.fill("from", "203.0.113.0/24")
        browser.click("Publish", "dialog button")
        browser.wait_text("to 8443 only from 203.0.113.0/24")
        browser.click("Sources of port 443")
        browser.fill("from", "0.0.0.0/0")
        browser.click("Save")
        browser.wait_text("overlaps the floating network")
        browser.wait_text("to 8443 only from 0.0.0.0/0")
        browser.click("Sources of port 443")
        browser.fill("from", "all")
        browser.click("Save")
        browser.wait("!document.body.innerText.includes('only from')")
        self.assertEqual([{"port": 443, "to": 8443}], self.client.call("GET", "/groups/web")["published"])

    def test_an_unfinished_upload_is_listed_and_deleted(self):
        browser = self.browser
        upload = self.client.call("POST", "/upload")["uuid"]
        self.be_user()
        browser.click("Images")
        browser.wait_text(upload)
        browser.click(f"Delete upload {upload}")
        browser.click("Delete", "dialog button")
        browser.wait_text(f"Deleted upload {upload}")
        self.assertEqual([], self.client.call("GET", "/upload"))

    def test_dns_records_of_a_network(self):
        browser = self.browser
        network = self.with_network("named", provide_dns=True)
        self.be_user()
        browser.click("Networks")
        browser.click("named")
        browser.click("Add DNS record")
        browser.fill("name", "db.internal")
        browser.fill("value", "10.0.0.9")
        browser.click("Add")
        browser.wait_text("db.internal")
        self.assertEqual([{"name": "db.internal", "value": "10.0.0.9"}],
                         self.client.call("GET", f"/networks/{network}/dns"))
        browser.click("Delete the DNS record db.internal")
        browser.click("Delete", "dialog button")
        browser.wait_text("Deleted DNS record db.internal")

    def test_an_artifact_is_fetched_and_events_are_chosen_by_kind(self):
        browser = self.browser
        held = self.enterContext(Held(guest("tiny")))
        url = self.offer("disk", held)
        self.be_user()
        browser.click("Images")
        browser.click("Fetch a URL")
        browser.fill("url", url)
        browser.click("Fetch")
        browser.wait("!!document.querySelector('progress')")
        held.release()
        browser.click(url, ".list a")
        browser.wait_text("SHA-256")
        browser.wait("!!document.querySelector('.events tbody tr')")
        browser.choose("event_type", "cleanup")
        browser.wait_text("No matching events.")

    def test_a_namespace_and_its_keys(self):
        browser = self.browser
        name = f"t-ui-{uuid.uuid4().hex[:6]}"
        self.log_in("system", SYSTEM_KEY)
        browser.click("Namespaces")
        browser.click("Create namespace")
        browser.fill("namespace", name)
        browser.click("Create")
        browser.click(name)
        browser.click("Add key")
        for field, value in (("key_name", "first"), ("key", "a long secret")):
            browser.fill(field, value)
        browser.click("Add")
        browser.click("Delete the key first")
        browser.wait_text("This is the last key")
        browser.click("Cancel")
        browser.click("Add key")
        browser.fill("key_name", "second")
        browser.fill("key", "another secret")
        browser.click("It can only read", "dialog label")
        browser.fill("days", "30")
        browser.click("Add")
        browser.wait("document.querySelector('[data-key=second]:has([data-title=Expires] time)')?.innerText.includes('read-only')")
        browser.wait("document.querySelectorAll('[data-title=Set] time').length === 2")
        browser.click("Set quota")
        browser.fill("cpus", "16")
        browser.click("Save")
        browser.wait_text("0 of 16")
        browser.click("Delete the key first")
        browser.click("Delete", "dialog button")
        browser.wait_text("Deleted key first")
        self.assertEqual(["second"], self.admin.call("GET", f"/auth/namespaces/{name}/keys"))
        browser.pick("Delete")
        browser.wait_text(f"Delete namespace {name}?")
        browser.click("Delete", "dialog button")
        browser.wait_text(f"Deleted {name}")

    # ---- text of other users ---------------------------------------------------------------------

    def test_what_strangers_write_is_text_and_runs_nothing(self):
        browser = self.browser
        network = self.with_network(EVIL)
        says = EVIL.replace("'", "'\\''")
        instance = self.client.create(
            "named", self.offer("tiny", guest("tiny")), memory=128, network=[{"network_uuid": network}],
            user_data=user_data(f"#!/bin/sh\nprintf '%s\\n' '{says}'\nprintf '\\033[31mred\\033[0m\\007\\n'\n"),
            metadata={EVIL.replace("/", ""): EVIL})["uuid"]
        self.addCleanup(self.client.delete, instance)
        self.client.wait(instance, "created")
        self.bed.sql(self.node.database, "UPDATE events SET message = CONCAT(message, FROM_BASE64('"
                     f"{user_data(EVIL)}')), extra = JSON_OBJECT('x', FROM_BASE64('{user_data(EVIL)}'))"
                     f" WHERE object = '{instance}'")
        self.be_user()
        self.view("networks")
        browser.wait_text(SEEN)
        self.view("networks", network)
        browser.wait(f"document.querySelector('h1').textContent === {json.dumps(SEEN)}")
        self.view("instances", instance, "metadata")
        browser.wait(f"[...document.querySelectorAll('td')].some((one) => one.textContent === {json.dumps(SEEN)})")
        self.view("instances", instance, "events")
        browser.wait(f"document.querySelector('.events')?.innerText.includes({json.dumps(SEEN)})")
        browser.wait("document.querySelector('.events code.more').textContent.includes('window.owned')")
        self.view("instances", instance)
        browser.wait(f"document.querySelector('.console')?.innerText.includes({json.dumps(SEEN)})", BOOT)
        browser.wait("document.querySelector('.console').innerText.includes('red\\u2407')")
        for kind in ("events", "instances", "images"):
            self.view(kind)
            browser.wait(f"document.querySelector('h1').textContent === '{kind.title()}'"
                         " && !!document.querySelector('.view tbody tr')")
        self.view(EVIL)  # a link may contain such text as well
        self.view("events", "instances", instance)
        browser.wait_text(SEEN)
        self.assertEqual(1, browser.js("document.scripts.length"))
        self.assertIsNone(browser.js("window.owned"))
        self.assertEqual(0, browser.js("document.images.length"))

    # ---- accessibility ---------------------------------------------------------------------------

    def test_everything_by_keyboard(self):
        browser = self.browser
        browser.type(self.client.namespace)  # this field has the focus
        browser.press("Tab")
        browser.type("secret")
        browser.press("Enter")
        browser.wait_text("Log out")
        browser.reload()
        browser.wait_text("Log out")
        browser.tab_to("Skip to content")
        browser.wait("document.activeElement.getBoundingClientRect().top >= 0")
        browser.press("Enter")
        self.assertEqual("main", browser.js("document.activeElement.id"))
        browser.reload()
        browser.wait_text("Log out")
        browser.tab_to("Networks")
        browser.press("Enter")
        browser.wait_text("Create network")
        browser.tab_to("Create network")
        browser.press("Enter")
        browser.wait("document.activeElement.name === 'name'")
        browser.press("Escape")
        browser.wait("!document.querySelector('dialog')")
        self.assertEqual("Create network", browser.js("document.activeElement.textContent"))
        browser.press("Enter")
        browser.wait("document.activeElement.name === 'name'")
        browser.type("keyed")
        browser.tab_to("Subnet")
        browser.type("10.0.0.0/24")
        browser.tab_to("Create")
        browser.press("Enter")
        browser.wait("!!document.querySelector('tbody th a')")
        browser.tab_to("keyed")
        # Updates of the list must not move the focus.
        before = len(browser.requests)
        wait_for(lambda: browser.js("1") and len(browser.requests) > before + 2, 60, "the list again")
        self.assertEqual("keyed", browser.js("document.activeElement.textContent"))
        browser.press("Enter")
        browser.wait_text("the router")
        browser.wait("!!document.querySelector('.title .menu')")
        browser.tab_to("More")
        browser.press("Enter")
        browser.tab_to("Delete")
        browser.press("Enter")
        browser.wait_text("Delete keyed?")
        browser.tab_to("Delete")
        browser.press("Enter")
        browser.wait_text("No networks yet")

    @slow
    def test_every_view_on_any_screen_in_light_and_dark_can_be_read(self):
        browser = self.browser
        network = self.with_network("front")
        artifact = self.client.call("POST", "/artifacts", {"url": self.empty})["uuid"]
        instance = self.client.create("web1", self.empty, network=[{"network_uuid": network}])["uuid"]
        failed = self.client.create("large", disk=[
            {"base": self.offer("none", b"no image"), "size": 1, "bus": None, "type": "disk"}])["uuid"]
        for one in (instance, failed):
            self.addCleanup(self.client.delete, one)
        self.client.wait(instance, "created")
        wait_for(lambda: self.client.show(failed)["state"] == "error", 30, "the other fails")
        for scheme in ("light", "dark"):
            browser.screen(1280, scheme=scheme)
            self.look("log-in", scheme, 1280)
        self.log_in("system", SYSTEM_KEY)
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"cpus": 2, "memory": 4096, "disk": 30})
        self.addCleanup(self.admin.call, "PUT", f"/auth/namespaces/{self.client.namespace}/limits",
                        {"cpus": None, "memory": None, "disk": None})
        group = self.client.call("POST", "/groups", {"name": "herd", "keep": 0, "instance": {"image": self.empty, "network": []}})["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/groups/{group}")
        # Each view is complete when it has this element.
        views = {"instances": ((), ".badge"), "cluster": ((), "time"), "instances-one": ((instance,), ".console"),
                 "instances-failed": ((failed,), ".problem"), "instances-network": ((instance, "network"), "td"),
                 "instances-disks": ((instance, "disks"), "td"), "groups": ((), "td"), "groups-one": ((group,), "dd"),
                 "networks": ((), ".badge"), "networks-one": ((network,), "td code"), "images": ((), "td"),
                 "images-one": ((artifact,), "dd"), "namespaces": ((), "meter"),
                 "namespaces-one": ((self.client.namespace,), ".badge"), "events": ((), "time")}
        for scheme, width in (("light", 1440), ("dark", 1440), ("light", 360), ("dark", 360)):
            browser.screen(width, scheme=scheme)
            for name, (rest, element) in views.items():
                browser.js("document.querySelector('.view').replaceChildren()")
                self.view(name.split("-")[0], *rest)
                browser.wait(f"!!document.querySelector('.view {element}')")
                self.look(name, scheme, width)
            self.view("instances", instance)
            browser.wait("!!document.querySelector('.console')")
            self.assertTrue(width < 1000 or browser.js("document.documentElement.scrollHeight") <= 900)
            for view, opener in (("instances", "Create instance"), ("namespaces", "Invite people")):
                self.view(view)
                browser.click(opener)
                browser.wait("!!document.querySelector('dialog')")
                self.look(opener.split()[0].lower(), scheme, width)
                browser.press("Escape")


class Outages(InBrowser, ThreeNodes):
    """What the page shows when nodes or the database are lost, and when they are back."""

    prefix, port = "ui", 15400

    def asked(self):
        return self.nodes[0]

    def row(self, node):
        """The text in the row of that node."""
        rows = self.browser.js("[...document.querySelectorAll('.list tr')].map((one) => one.innerText)")
        return next((row for row in rows if row.startswith(node.name)), "")

    def wait_row(self, node, text, seconds=30):
        wait_for(lambda: text in self.row(node), seconds, f"{node.name} is said to be {text}",
                 self.browser.text)

    def test_the_cluster_as_gossip_sees_it(self):
        self.wait_well()
        self.log_in("system", SYSTEM_KEY)
        self.browser.wait_text("3 up")
        holder = self.holder(self.nodes[0])[0]
        self.assertIn("Network node", self.row(self.node_named(holder)))
        last = self.nodes[2]
        self.browser.pick("Drain", row=last.name)
        self.browser.click("Drain", "dialog button")
        self.browser.click("Undrain")
        self.browser.wait_texts(".title button", ["Drain"])
        last.kill()
        self.browser.wait_text("Dead")
        self.assertRegex(self.browser.text(), rf"{self.prefix}-[12] found it \w+: ")
        self.browser.click("Status")
        self.wait_row(last, "Dead")
        self.browser.picture(logs() / "ui" / "cluster-with-a-dead-node.png")
        last.start()
        self.wait_row(last, "Up")

    def test_a_banner_says_who_is_away_and_how_old_the_picture_is(self):
        browser = self.browser
        self.log_in("system", SYSTEM_KEY)
        browser.wait_text("Network node")
        self.wait_row(self.nodes[0], "Up")
        self.addCleanup(self.bed.hosts, "db", "start")
        self.bed.hosts("db", "stop")
        browser.wait_text("The database is unavailable. This page shows the state as of ")
        self.assertIn("Up", self.row(self.nodes[0]))
        browser.picture(logs() / "ui" / "cluster-without-a-database.png")
        self.bed.hosts("db", "start")
        browser.wait("document.getElementById('banner').textContent === ''")
        self.nodes[0].stop()
        browser.wait_text("This node is not responding. Retrying.")
        self.nodes[0].start()
        browser.wait("document.getElementById('banner').textContent === ''")
