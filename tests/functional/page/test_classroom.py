# SPDX-License-Identifier: Apache-2.0
"""A class needs only the page: an instance for each student, files, snapshots, and lists of any length."""

import os
import pathlib
import tempfile
import uuid
from unittest import mock

from support.case import guest
from support.cluster import BOOT, SYSTEM_KEY, Node, logs, slow, wait_for
from support.debian_case import BOOT_SECONDS
from support.in_browser import InBrowser
from support.sf_program import SfTest

# The node's real responses, with their first entry repeated.
LARGE_CLUSTER = """{
  const real = window.fetch;
  const repeat = ([first], length) => Array.from({ length }, (_, n) => ({ ...first, name: `n${n}`, uuid: `u${n}` }));
  const changes = { "/instances": (all) => repeat(all, 1000), "/nodes": (all) => repeat(all, 30),
    "/status": (status) => ({ ...status, nodes: repeat(status.nodes, 30), saved_at: Date.now() / 1000 - 3e5 }) };
  window.fetch = async (url, options) => {
    const [response, change] = [await real(url, options), changes[new URL(url).pathname]];
    return change ? Response.json(change(await response.json())) : response;
  };
}"""

# The fields of window.guest replace those of the real instance.
BOOTING_GUEST = """{
  const real = window.fetch;
  window.guest = { has_agent: true };
  window.fetch = async (url, options) => {
    const response = await real(url, options);
    const isInstance = response.ok && /instances.[-0-9a-f]+$/.test(url);
    return isInstance ? Response.json({ ...await response.json(), ...window.guest }) : response;
  };
}"""

# The words of plain letters that begin in one line and end in another.
BROKEN_WORDS = """{
  const texts = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
  const broken = [];
  while (texts.nextNode()) {
    if (texts.currentNode.parentElement.closest("a, caption, .unseen")) continue;
    for (const word of texts.currentNode.data.matchAll(/[A-Za-z]+/g)) {
      const range = new Range();
      range.setStart(texts.currentNode, word.index);
      range.setEnd(texts.currentNode, word.index + word[0].length);
      if (range.getClientRects().length > 1) broken.push(word[0]);
    }
  }
  broken;
}"""


class PageTest(InBrowser, SfTest):
    def asked(self) -> Node:
        return self.node

    def open_box(self, *image, **fields) -> dict:
        """Creates an instance in a new namespace, and opens it as its owner."""
        self.client = self.new_namespace()
        box = self.client.wait(self.client.create("box", *image, **fields)["uuid"], "created", BOOT)
        self.log_in(self.client.namespace, "secret")
        self.browser.click("box")
        self.browser.wait_texts(".title .badge", ["Running"])
        return box

    def take_snapshot(self) -> None:
        self.browser.click("Take a snapshot")
        self.browser.click("Take it")
        self.browser.wait_texts("td .badge", ["Ready"], BOOT_SECONDS)

    def submit_for_instance(self, button: str) -> dict:
        """Confirms a dialog that makes an instance. Returns the instance to which the page then leads."""
        self.browser.click(button, "dialog button")
        made = self.browser.wait("/^#.instances.([-0-9a-f]+)$/.exec(location.hash)?.[1]")
        return self.client.wait(made, "created", BOOT)


@slow
class Teacher(PageTest):
    def invite(self, count: int) -> list:
        mark = uuid.uuid4().hex[:6]
        self.log_in("system", SYSTEM_KEY)
        self.browser.click("Namespaces")
        self.browser.click("Invite people")
        self.browser.fill("people", "".join(f"Ann{number} {mark}\n" for number in range(count)))
        self.browser.click("Invite")
        self.browser.click("Copy all")
        students = [self.node.client(*link.split("/")[-2:]) for link in self.browser.texts(".links code")]
        self.clients += students
        self.browser.click("Close")
        self.browser.wait_text(f"{count} selected")
        return students

    def fill_form(self, image: str) -> None:
        self.browser.click("Create instances")
        self.browser.click_tile(image)
        for name, value in (("name", "lab"), ("memory", "32M"), ("size", "1G")):
            self.browser.fill(name, value)

    def test_ten_clicks_lead_from_30_names_to_30_instances(self) -> None:
        with mock.patch.object(self.browser, "click", wraps=self.browser.click) as clicks:
            students = self.invite(30)
            self.fill_form("")
            self.browser.click("Create")
        self.assertLessEqual(clicks.call_count, 10)
        self.browser.wait_texts(".results .badge", ["Running"] * 30, BOOT)
        for student in students:
            made = student.call("GET", "/instances")
            self.assertEqual([("lab", 32, False)], [(one["name"], one["memory"], one["has_password"]) for one in made])
        self.look_on_both("class")

    def test_a_repeat_makes_only_the_missing_instances(self) -> None:
        browser = self.browser
        self.sf("image", "add", "course", self.empty, client=self.admin)
        self.addCleanup(self.admin.call, "DELETE", "/label/course")
        ann, bob = self.invite(2)
        self.admin.call("PUT", f"/auth/namespaces/{bob.namespace}/limits", {"cpus": 0})
        self.fill_form("course")
        browser.click("Create")
        browser.wait_text("1 of 2 failed")
        self.assertEqual([bob.namespace], browser.texts(".results tr:has(.why) th"))
        self.assertNotIn("course", [one["name"] for one in bob.call("GET", "/images?all=true")])
        self.look_on_both("class-failure")
        self.admin.call("PUT", f"/auth/namespaces/{bob.namespace}/limits", {"cpus": 1})
        browser.click("", "[name=share]")
        browser.click("Create")
        browser.wait_text("Instances: 2 created")
        browser.wait_texts(".results .badge", ["Running"] * 2)
        browser.click("Close")
        self.fill_form("course")
        browser.click("Create")
        browser.wait_text("Instances: 2 already existed")
        self.assertIn("course", [one["name"] for one in bob.call("GET", "/images?all=true")])
        for student in (ann, bob):
            (instance,), (network,) = student.call("GET", "/instances"), student.call("GET", "/networks")
            self.assertEqual(network["uuid"], instance["interfaces"][0]["network_uuid"])
            student.delete(instance["uuid"])


@slow
class Files(PageTest):
    def setUp(self) -> None:
        super().setUp()
        self.laptop = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=logs())))
        self.browser.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(self.laptop / "saved"))
        # Without a graphics card, animations take as much processor time as the guest.
        self.browser.call("Emulation.setEmulatedMedia",
                          features=[{"name": "prefers-reduced-motion", "value": "reduce"}])

    def in_guest(self, command: str) -> str:
        return self.sf("instance", "execute", "box", command, client=self.client).strip()

    def wait_listing(self) -> None:
        self.browser.wait("!!document.querySelector('.files .main:enabled') && !document.querySelector('dialog')",
                          BOOT_SECONDS)

    def upload(self, name: str, content: bytes) -> None:
        self.wait_listing()
        (self.laptop / name).write_bytes(content)
        self.browser.give("files", self.laptop / name)

    def download(self, name: str) -> bytes:
        self.wait_listing()
        self.browser.click(f"Download {name}")
        saved = self.laptop / "saved" / name
        wait_for(lambda: saved.exists() and not list(saved.parent.glob("*.crdownload")), 60, f"{name} is saved",
                 self.browser.text)
        content = saved.read_bytes()
        saved.unlink()
        return content

    def test_files_keep_their_bytes_and_are_replaced_only_after_a_question(self) -> None:
        browser, name = self.browser, "-Zoë's $(id) page.html"
        page = b"<script>window.owned = 1</script>" + os.urandom(100_000)
        self.open_box(self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        browser.click("Files")
        self.wait_listing()
        self.in_guest("mkdir -p '/tmp/a b/taken'; truncate -s 257M '/tmp/a b/large'")
        browser.fill("directory", "/absent")
        browser.press("Enter")
        browser.wait_text("/absent is not a directory")
        browser.fill("directory", "/tmp")
        browser.press("Enter")
        browser.click("a b")
        for file, content in ((name, page), ("empty.txt", b"")):
            self.upload(file, content)
            self.assertEqual(content, self.download(file))
        self.assertIsNone(browser.js("window.owned"))

        self.in_guest("cd '/tmp/a b'; chown 7:8 ./*.html; chmod 600 ./*.html")
        for choice, content in (("Cancel", page), ("Replace", b"new")):
            self.upload(name, b"new")
            browser.click(choice, "dialog form button")
            self.assertEqual(content, self.download(name))
        self.assertEqual("7:8 600", self.in_guest("stat -c '%u:%g %a' '/tmp/a b'/*.html"))
        self.upload("taken", b"new")
        browser.wait_text("taken is a directory")
        browser.click("Download large")
        browser.wait_text("large is larger than 256 MiB")
        self.assertCountEqual([name, "empty.txt", "large", "taken"],
                              self.in_guest("cd '/tmp/a b'; find . -mindepth 1 | cut -c3-").splitlines())
        self.assertNotIn("for-instance", str(self.client.call("GET", "/artifacts")))
        self.look_on_both("files")

    def test_the_question_says_that_a_link_is_replaced_and_not_its_target(self) -> None:
        self.open_box(self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        self.browser.click("Files")
        self.wait_listing()
        self.in_guest("echo old >/tmp/target; ln -s target /tmp/link")
        self.browser.fill("directory", "/tmp")
        self.browser.press("Enter")
        self.upload("link", b"new")
        self.browser.wait_text("link is a symbolic link")
        self.assertNotIn("permissions are kept", self.browser.text())
        self.browser.click("Replace")
        self.wait_listing()
        self.assertEqual("old\nnew", self.in_guest("cat /tmp/target /tmp/link"))

    def test_an_upload_that_fails_midway_says_which_files_have_arrived(self) -> None:
        self.open_box(self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        # A file of this size passes through the cluster, where the quota has no room for it.
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"disk": 0})
        files = {"first": b"1", "large": bytes(100_000), "last": b"3"}
        for name, content in files.items():
            (self.laptop / name).write_bytes(content)
        self.browser.click("Files")
        self.wait_listing()
        self.browser.give("files", *(self.laptop / name for name in files))
        self.browser.wait_text("Uploaded: first. Not uploaded: large, last.", BOOT)
        self.assertNotIn("for-instance", self.browser.text())
        self.browser.wait_texts(".files tbody th", ["first"])

    def test_a_student_breaks_debian_restores_it_and_gets_her_file_back(self) -> None:
        browser, essay = self.browser, os.urandom(5 << 20)
        self.open_box(self.offer("debian13.qcow2", guest("debian13")), memory=512, side_channels=["sf-agent"],
                      network=[{"network_uuid": "default"}])
        browser.wait_text("To log in at the console, click New password", BOOT_SECONDS)
        browser.click("Files")
        self.upload("essay.pdf", essay)
        browser.wait_texts(".files tbody th", ["essay.pdf"], BOOT)
        self.assertEqual("debian:debian 644", self.in_guest("stat -c '%U:%G %a' ~debian/essay.pdf"))
        browser.pick("Snapshots")
        self.take_snapshot()
        self.assertNotIn("Not flushed", browser.text())
        self.in_guest("rm -r ~debian /etc/passwd")
        browser.click("Restore")
        self.submit_for_instance("Restore")
        browser.click("Files")
        self.assertEqual(essay, self.download("essay.pdf"))


@slow
class Snapshots(PageTest):
    def test_a_snapshot_is_cloned_and_brings_back_its_deleted_instance(self) -> None:
        browser, box = self.browser, self.open_box()
        browser.pick("Snapshots")
        self.take_snapshot()
        browser.wait_text("recent writes may be missing")
        self.look_on_both("snapshot-tab")
        browser.click("Clone")
        browser.wait_text("did not flush its file systems")
        clone = self.submit_for_instance("Clone")
        self.assertEqual(("box-copy", True), (clone["name"], clone["has_password"]))
        browser.wait_text("Save this console password now")
        self.client.delete(box["uuid"])
        browser.click("Snapshots", "header a")
        browser.wait_texts(".list tbody th", ["box Deleted"])
        self.look_on_both("snapshots")
        browser.click("Restore")
        browser.wait_text("The deleted instance will be restored")
        self.look_on_both("restore-deleted")
        restored = self.submit_for_instance("Restore")
        self.assertEqual("box", restored["name"])
        self.client.delete(restored["uuid"])
        browser.click("Snapshots", "header a")
        browser.pick("Delete", row="box/snapshot-1")
        browser.wait_text("the last copy of its data")
        browser.click("Delete", "dialog button")
        browser.wait_text("Deleted the snapshot box/snapshot-1, which freed")
        browser.wait_text("No snapshots yet")


@slow
class Views(PageTest):
    def test_a_change_of_tab_keeps_the_heading_while_it_loads(self) -> None:
        self.open_box()
        heading = self.browser.texts(".title")
        self.browser.js("window.fetch = () => new Promise(() => {})")
        self.browser.click("Disks")
        self.browser.wait_texts(".tabs [aria-current], .loading", ["Disks", "Loading …"])
        self.assertEqual(heading, self.browser.texts(".title"))

    def test_a_boot_without_output_and_a_panic_are_named(self) -> None:
        box = self.open_box()["uuid"]
        with open(self.node.folder(box) / "console.log", "a") as log:
            log.write("---[ end Kernel panic - not syncing: test ]---\n")
        self.browser.wait_text("had a kernel panic")
        self.client.call("POST", f"/instances/{box}/reboothard")
        self.browser.wait_text("--- This boot has printed nothing")
        self.browser.wait_text("Take a screenshot to see why")

    def test_no_word_of_a_quota_is_broken(self) -> None:
        name = self.new_namespace().namespace
        self.admin.call("PUT", f"/auth/namespaces/{name}/limits",
                        {"cpus": 64, "memory": 131000, "disk": 2000, "instances": 10, "addresses": 2, "networks": 3})
        self.log_in("system", SYSTEM_KEY)
        self.browser.click("Namespaces")
        self.browser.wait_text("Floating addresses")
        for width in (1024, 1366, 1920):
            self.browser.screen(width)
            self.assertEqual([], self.browser.js(BROKEN_WORDS), width)

    def test_a_console_that_was_opened_during_the_boot_offers_a_password_after_it(self) -> None:
        browser = self.browser
        self.open_box()
        browser.js(BOOTING_GUEST)
        browser.click("Console", "a.main")
        browser.wait_texts(".connection", ["Connected"])
        self.assertEqual([], browser.texts(".help button"))
        browser.js("Object.assign(window.guest, {agent_state: 'ready', login: {boot: 'complete', user: 'debian'}})")
        browser.wait_texts(".help code, .help button", ["debian", "New password"])

    def test_a_user_on_a_phone_finds_her_account_and_reads_no_internal_words(self) -> None:
        browser = self.browser
        self.open_box()
        browser.screen(390)
        self.assertEqual(1, browser.js("new Set([...document.querySelectorAll('header li')]"
                                       ".filter((one) => one.checkVisibility()).map((one) => one.offsetTop)).size"))
        browser.click("Account")
        browser.wait_text("This session")
        browser.click("More views", "summary")
        browser.click("Events")
        browser.wait_text("the cluster")
        self.assertNotRegex(browser.texts("main")[0], "reconciler|mutate|prune")

    def test_30_nodes_and_1000_instances_can_be_read(self) -> None:
        browser = self.browser
        self.client.wait(self.client.create("box")["uuid"], "created")
        browser.js(LARGE_CLUSTER)
        self.log_in("system", SYSTEM_KEY)
        for text in ("30 up", "1 of 1 replica up", "3 days ago", "not managed (external database)"):
            browser.wait_text(text)
        self.assertEqual(30, len(browser.texts(".list tbody tr")))
        self.look_on_both("30-nodes")
        browser.click("Instances", "header a")
        browser.wait_text("1000 instances")
        self.look_on_both("1000-instances")

    def test_only_an_administrator_manages_a_lan_network(self) -> None:
        browser, owner = self.browser, self.new_namespace()
        self.log_in("system", SYSTEM_KEY)
        browser.click("Networks")
        browser.click("Create LAN network")
        browser.choose("namespace", owner.namespace)
        wanted = {"name": "lan", "bridge": "br9", "netblock": "172.29.9.0/24", "range": "172.29.9.200-172.29.9.239"}
        for name, value in wanted.items():
            browser.fill(name, value)
        browser.click("Create")
        browser.wait_text("LAN on br9")
        network = owner.call("GET", "/networks/lan")
        self.addCleanup(self.admin.call, "DELETE", f"/networks/{network['uuid']}")
        self.assertLessEqual(wanted.items(), network.items())
        browser.click("Log out")
        self.log_in(owner.namespace, "secret")
        browser.click("lan")
        browser.wait_text(wanted["range"])
        self.assertEqual([], browser.texts(".title button"))
        self.look_on_both("lan")
