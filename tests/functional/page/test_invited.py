# SPDX-License-Identifier: Apache-2.0
"""Tests the page as a class uses it: a teacher invites people, and each of them follows a link to a machine."""

import base64
import json
import math
import tempfile
import time
import uuid

from support.case import guest
from support.cluster import SYSTEM_KEY, ci, gate, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.in_browser import TERMINAL_ROWS, InBrowser
from support.sf_program import SfTest

pytestmark = gate
PASSWORD = r"[a-x2-9]{4}(?:-[a-x2-9]{4}){3}"
NAMES = ".list tbody th"


def console_ends_with(text):
    """Returns an expression for the browser."""
    return f"{TERMINAL_ROWS}.map((one) => one.textContent).join(' ').trim().endsWith({json.dumps(text)})"


class Invited(InBrowser, SfTest):
    def asked(self):
        return self.node

    def invite(self, client, *flags):
        name = () if "--keyname" in flags else ("--keyname", "invited", "--replace")
        return self.sf("namespace", "invite", client.namespace, *name, *flags, client=self.admin).strip()

    def follow(self, link):
        self.browser.open(link)
        self.browser.wait_text("Log out")

    def add_image(self, name, url):
        """Gives the teacher an image of this name."""
        self.sf("image", "add", name, url, client=self.admin)
        self.addCleanup(self.admin.call, "DELETE", f"/label/{name}")

    def create(self, client, *names):
        for name in names:
            client.wait(client.create(name, self.empty)["uuid"], "created")

    # ---- the link ------------------------------------------------------------------------------------------------

    @ci
    def test_the_link_logs_in_for_ten_hours_and_its_key_is_kept_nowhere(self):
        browser, student = self.browser, self.new_namespace()
        link = self.invite(student, "--link", "--keyname", "link")
        key = link.rpartition("/")[2]
        self.follow(link)
        browser.wait_text("No instances yet")
        history = browser.call("Page.getNavigationHistory")["entries"]
        kept = browser.js("JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie, location.href])")
        self.assertNotIn(key, kept + " ".join(entry["url"] for entry in history))
        token = json.loads(browser.js("localStorage.getItem('shakenfist.session')"))["token"]
        claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
        self.assertAlmostEqual(time.time() + 10 * 3600, claims["exp"], delta=300)

        browser.new_page()
        self.view("networks")
        browser.wait_text("No networks yet")
        self.admin.call("DELETE", f"/auth/namespaces/{student.namespace}/keys/link")
        browser.wait_text("its key was deleted or replaced")
        browser.open(link)
        browser.wait_text("This invitation has expired")
        self.assertNotIn(key, browser.js("location.href"))

    def test_the_form_takes_a_pasted_invitation(self):
        def command():
            return f"Hello Ann, run this: {self.invite(self.client).replace('--key ', '--key=')} Regards"

        def link():
            return f"<{self.invite(self.client, '--link')}>."

        # Each invitation replaces the key of the last one.
        for field, invitation in (("namespace", command), ("key", link)):
            with self.subTest(field):
                self.browser.fill(field, invitation())
                self.browser.press("Enter")
                self.browser.wait_texts(".who span", [self.client.namespace])
                self.browser.click("Log out")

    def test_without_https_the_command_for_sf_pins_nothing_and_the_page_warns(self):
        self.follow(self.invite(self.client, "--link"))
        self.browser.click("Get sf")
        self.browser.wait_text("This address does not use HTTPS")
        self.assertEqual([f"curl -f -o sf {self.node.url}/client/sf && chmod +x sf",
                          f"./sf login {self.node.url} --namespace {self.client.namespace}"],
                         self.browser.texts(".view > section code"))

    def test_a_read_only_key_sees_no_button_that_it_cannot_use(self):
        browser, student = self.browser, self.new_namespace()
        network = student.call("POST", "/networks", {"name": "lan", "netblock": "auto", "provide_dns": True})["uuid"]
        instance = student.create("web1", self.empty, network=[{"network_uuid": network}], metadata={"a": "b"})["uuid"]
        student.wait(instance, "created")
        group = student.call("POST", "/groups", {"name": "herd", "keep": 0, "instance": {"image": self.empty}})["uuid"]
        self.create(student, "gone")
        student.call("DELETE", "/instances/gone")
        self.follow(self.invite(student, "--link", "--read-only"))
        views = {("instances",): "web1", ("instances", instance): "Memory",
                 ("instances", instance, "network"): "Published ports",
                 ("instances", instance, "snapshots"): "a copy of all", ("instances", instance, "files"): "No access",
                 ("instances", instance, "metadata"): "Value", ("groups",): "herd", ("groups", group): "Members",
                 ("networks",): "lan", ("networks", network): "DNS records", ("images",): "empty.qcow2",
                 ("deleted",): "gone",
                 ("namespaces",): "No limits are set", ("namespaces", student.namespace): "Rights"}
        for path, text in views.items():
            with self.subTest(path):
                self.view(*path)
                browser.wait(f"document.querySelector('main').innerText.includes('{text}')")
                offered = browser.texts("main :is(button:not(thead *), .button, .choice, a[href$=console])")
                self.assertLessEqual(set(offered), {"Copy"})
                self.assertNotIn("Console output", browser.texts("main h2"))

    # ---- lists -----------------------------------------------------------------------------------------------------

    @ci
    def test_a_list_is_filtered_and_sorted_and_an_action_reaches_only_the_rows_that_are_shown(self):
        browser, student = self.browser, self.new_namespace()
        self.create(student, "web10", "web2", "db")
        self.follow(self.invite(student, "--link"))
        browser.wait_texts(NAMES, ["db", "web2", "web10"])
        browser.click("Sort by Name")
        browser.wait_texts(NAMES, ["web10", "web2", "db"])
        browser.pick("Power off", row="db")
        browser.click("Power off", "dialog button")
        browser.wait_texts(".list .badge", ["Running", "Running", "Off"])
        browser.click("Select all", "input")
        browser.wait_text("3 selected")
        browser.fill("filter", "RUN")
        browser.wait_text("2 of 3 instances")
        browser.click("Delete", ".chosen button")
        browser.wait_text("Delete web10 and web2?")
        browser.click("Delete", "dialog button")
        browser.wait_text("Delete: 2 done")
        browser.click("Close")
        wait_for(lambda: [one["name"] for one in student.call("GET", "/instances")] == ["db"], 60, "only db is left")
        browser.click("Events")
        browser.click("db")
        browser.wait_texts(".title .badge", ["Off"])

    # ---- the teacher -------------------------------------------------------------------------------------------------

    def test_a_teacher_invites_people_shares_an_image_and_resets_a_machine(self):
        browser, mark = self.browser, uuid.uuid4().hex[:6]
        zoe, bob, cy = f"zoe-smith-{mark}", f"bob.{mark}", f"cy{mark}"
        self.add_image("lesson", self.empty)
        self.log_in("system", SYSTEM_KEY)
        browser.click("Images")
        browser.pick("Share with everybody", row="lesson")
        browser.wait_text("Shared lesson with everybody")
        browser.click("Namespaces")
        browser.click("Invite people")
        browser.fill("people", "Ann, System")
        browser.click("Invite")
        browser.wait_text("The namespace system already exists")
        browser.fill("people",
                     f'Name\tEmail\n1. Zoë Smith {mark}\n\n"Day, Bob" <Bob.{mark}@example.com>; {cy}@example.com\n')
        browser.fill("cpus", "1")
        browser.fill("memory", "128")
        browser.click("Invite")
        browser.wait_texts(".links dt strong", [zoe, bob, cy])
        links = browser.texts(".links code")
        students = [self.node.client(*link.split("/")[-2:]) for link in links]
        self.clients += students
        self.assertEqual({"cpus": 1, "memory": 128, "disk": 30},
                         students[1].call("GET", f"/auth/namespaces/{bob}")["limits"])

        self.follow(links[0])
        browser.click("Create instance")
        browser.wait_text("Remaining quota: 1 CPU, 128 MiB of memory, 30 GB of disk")
        browser.type("mine")
        browser.click("Create")
        browser.wait_texts(".title .badge", ["Running"])
        self.assertRegex(browser.text(), PASSWORD)
        first = students[0].show("mine")
        self.assertEqual(("lesson", 128, True, 1), (first["disk_spec"][0]["base"], first["memory"],
                                                    first["has_password"], len(first["interfaces"])))
        browser.reload()
        browser.wait_text("The password is no longer available")
        self.assertNotRegex(browser.text().replace(first["uuid"], ""), PASSWORD)
        browser.click("Status")
        browser.wait("document.querySelectorAll('.share.full').length === 2")
        self.assertIn("1 of 1", browser.text())
        self.assertNotIn("has used", browser.text())

        browser.click("Log out")
        self.log_in("system", SYSTEM_KEY)
        browser.click("Namespaces")
        browser.click(zoe)
        browser.pick("Rebuild", row=f"{zoe}/mine")
        browser.wait_text(f"Rebuild {zoe}/mine?")
        browser.click("Rebuild", "dialog button")
        self.admin.wait(first["uuid"], "deleted")
        self.assertTrue(students[0].wait(students[0].show("mine")["uuid"], "created")["has_password"])
        self.view("instances", first["uuid"])
        browser.wait_text(students[0].show("mine")["uuid"])

        browser.click("Namespaces")
        browser.fill("filter", mark)
        browser.wait_texts(NAMES, [bob, cy, zoe])
        browser.click("Select all", "input")
        browser.click("Delete", ".chosen button")
        browser.wait_text("This deletes 1 instance")
        browser.click("Delete", "dialog button")
        browser.wait_text("Deleted 3 namespaces", 120)
        self.assertNotIn(mark, str(self.admin.call("GET", "/auth/namespaces")))
        del self.clients[-3:]

    # ---- a real guest ------------------------------------------------------------------------------------------------

    def log_in_at_console(self, host="box"):
        """Types the user and the password that the page shows beside the console. Returns the password."""
        browser = self.browser
        browser.wait_texts(".connection", ["Connected"])
        user, password = browser.texts(".help code")
        self.ask_for_prompt(host)
        for keys, answer in ((f"{user}\n", "Password:"), (f"{password}\n", f"debian@{host}:~$")):
            browser.press_keys(keys)
            browser.wait(console_ends_with(answer), 180)
        return password

    def check_long_command(self, word):
        """Types 200 characters. The shell draws them while they are typed, and the program prints them again."""
        text = "".join(f"{word}{number:08}" for number in range(15))
        self.browser.wait(console_ends_with("debian@box:~$"), 180)
        self.browser.press_keys(f"echo {text}\n")
        shown = f"{TERMINAL_ROWS}.map((one) => one.textContent).join('').replace(/\\s/g, '')"
        self.browser.wait(f"{shown}.endsWith('debian@box:~$echo{text}{text}debian@box:~$')", 180)

    def ask_for_prompt(self, host):
        """Presses Enter every ten seconds until the prompt is there. cloud-init's last output may bury the first."""
        pressed = -math.inf

        def prompts():
            nonlocal pressed
            if self.browser.js(console_ends_with(f"{host} login:")):
                return True
            if time.monotonic() - pressed > 10:
                self.browser.press_keys("\n")
                pressed = time.monotonic()
            return False

        wait_for(prompts, 180, "the console asks for a user", self.browser.text)

    @slow
    def test_four_clicks_lead_from_the_link_to_a_shell_of_debian(self):
        browser, student = self.browser, self.new_namespace()
        self.add_image("debian13", self.offer("debian13.qcow2", guest("debian13")))
        self.sf("image", "share", "debian13", client=self.admin)
        link = self.invite(student, "--link")
        # Without a graphics card, the animation of the boot takes as much processor time as the guest.
        browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-reduced-motion", "value": "reduce"}])

        self.follow(link)  # This is the first click.
        browser.click("Create instance")
        browser.wait("document.activeElement.name === 'name'")
        browser.type("box")
        browser.click("Create")
        browser.wait_text("cloud-init is setting up", BOOT_SECONDS)
        self.look("booting", "light", 1280)
        browser.wait("!document.querySelector('.steps')", BOOT_SECONDS)
        self.look("booted", "light", 1280)
        browser.click("Console", "a.main")
        first = self.log_in_at_console()
        self.check_long_command("abcde")
        self.look_on_both("shell")
        browser.click("Fit")
        browser.click("Type it")
        browser.wait("!document.querySelector('dialog')")
        browser.press_keys("factor 77\n")
        browser.wait(f"{TERMINAL_ROWS}.some((one) => one.textContent.startsWith('77:'))", 180)
        self.check_long_command("vwxyz")
        self.look("shell-fitted", "light", 1440)
        home = self.enterContext(tempfile.TemporaryDirectory())
        status, shown = self.typed("ssh", "box", "id", keys="y\n", client=student, HOME=home)
        self.assertRegex(f"{status} {shown}", r"(?s)\A0 .*sf can add your key through the agent.*uid=1000")
        self.assertEqual("ready", student.show("box")["agent_state"])

        browser.press_keys("exit\n")
        browser.wait(console_ends_with("box login:"), 180)
        browser.click("Close")
        browser.click("New password", "section button")
        browser.click("Set password")
        browser.click("Close", "dialog button")
        browser.click("Console", "a.main")
        self.assertNotEqual(first, self.log_in_at_console())
        stored = str(self.bed.sql(self.node.database, "SELECT spec FROM instances"))
        self.assertNotIn(first, stored + self.node.tail())
        self.assertRegex(stored, r'"password_hash": ?"\$6\$')

    @slow
    def test_the_password_that_the_page_shows_works_after_a_create_a_restore_and_a_clone(self):
        browser, student = self.browser, self.new_namespace()
        self.add_image("debian13", self.offer("debian13.qcow2", guest("debian13")))
        self.sf("image", "share", "debian13", client=self.admin)
        browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-reduced-motion", "value": "reduce"}])
        self.follow(self.invite(student, "--link"))

        def confirm_and_log_in(button, host):
            browser.click(button, "dialog button")
            browser.wait("!!document.querySelector('.steps')")
            browser.wait("!document.querySelector('.steps')", BOOT_SECONDS)
            browser.click("Console", "a.main")
            password = self.log_in_at_console(host)
            browser.click("Close")
            browser.click("Snapshots", ".tabs a")
            return password

        browser.click("Create instance")
        browser.fill("name", "box")
        first = confirm_and_log_in("Create", "box")
        browser.click("Take a snapshot")
        browser.click("Take it")
        browser.wait_texts("td .badge", ["Ready"], BOOT_SECONDS)
        browser.click("Restore")
        self.assertEqual(first, confirm_and_log_in("Restore", "box"))
        browser.click("Clone")
        self.assertNotEqual(first, confirm_and_log_in("Clone", "box-copy"))
