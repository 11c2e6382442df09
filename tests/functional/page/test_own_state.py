# SPDX-License-Identifier: Apache-2.0
"""What the page shows follows from its own state, too: open dialogs, passwords and bookmarks."""

from support import disk_images
from support.case import guest
from support.cluster import BOOT, gate, slow, wait_for
from support.page_case import JobTest

PASSWORD = "[aria-label='Copy the password']"


class OwnState(JobTest):
    def take_snapshot(self) -> None:
        self.browser.click("Snapshots", ".tabs a")
        self.browser.click("Take a snapshot")
        self.finish("Take it")
        self.browser.wait_texts("td .badge", ["Ready"], BOOT)

    def replace(self, button: str) -> dict:
        """Confirms a dialog that replaces box. Returns the successor, once the page shows it."""
        old = self.client.show("box")["uuid"]
        self.finish(button)
        self.client.wait(old, "deleted")
        new = self.client.wait("box", "created")
        self.browser.wait_text(new["uuid"])
        return new

    def test_a_restore_says_that_the_guest_has_run_while_its_dialog_was_open(self) -> None:
        browser, box = self.browser, self.make_box()
        self.client.call("POST", "/instances/box/poweroff")
        self.be_user("instances", box["uuid"])
        self.take_snapshot()
        browser.click("Restore")
        browser.wait_text("The guest has not run since then")
        for request in ("poweron", "poweroff"):  # Somebody else does this.
            self.client.call("POST", f"/instances/box/{request}")
        self.submit("Restore")
        browser.wait_text("The guest was started meanwhile")
        self.assertEqual(box["uuid"], self.client.show("box")["uuid"])
        self.replace("Restore")

    def test_a_restore_takes_the_size_that_is_shown(self) -> None:
        browser = self.browser
        image = self.offer("small", disk_images.raw(b"small"))
        box = self.client.call("POST", "/instances", {"name": "box", "image": image, "memory": 64, "network": []})
        self.client.wait(box["uuid"], "created")
        self.be_user("instances", box["uuid"])
        self.take_snapshot()
        browser.click("Restore")
        self.assertEqual("8.0 GiB", browser.wait("document.querySelector('[name=disk_size]')?.placeholder"))
        browser.fill("disk_size", "8G")
        self.assertEqual(box["name"], self.replace("Restore")["name"])

    @gate
    def test_the_bookmark_of_a_console_leads_to_the_successor(self) -> None:
        browser, box = self.browser, self.make_box()
        self.be_user("instances", box["uuid"])
        browser.click("Console", "a.main")
        browser.wait_texts(".connection", ["Connected"])
        bookmark = browser.js("location.href")
        browser.click("Close")
        for _ in range(2):
            browser.pick("Rebuild")
            last = self.replace("Rebuild")["uuid"]
            browser.wait_texts(".title .badge", ["Running"])
        # An hour later, the node no longer knows the UUID.
        for url in (bookmark, bookmark.replace(box["uuid"], "0" * 8 + box["uuid"][8:])):
            browser.open(url)
            browser.wait_texts(".connection", ["Connected"])
            self.assertIn(last, browser.js("location.href"))
            browser.click("Close")

    @slow
    def test_a_stopped_machine_has_no_current_usage(self) -> None:
        browser, box = self.browser, self.make_box()
        self.be_user("instances", box["uuid"], "usage")
        browser.wait_text("Busy: ")
        browser.pick("Power off")
        self.finish("Power off")
        browser.wait_text("There are no current figures")
        self.assertNotIn("Busy: ", browser.text())

    @slow
    def test_a_restore_shows_no_password_that_is_newer_than_its_snapshot(self) -> None:
        browser = self.browser
        box = self.client.create("box", self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        wait_for(lambda: self.client.show("box")["agent_state"].startswith("ready"), BOOT, "the agent is ready")
        self.be_user("instances", box["uuid"])
        self.take_snapshot()
        browser.pick("New password")
        self.submit("Set password")
        browser.wait_text("The new password of box")
        self.finish("Close")
        browser.click("Overview")
        browser.wait_texts(PASSWORD, ["Copy"])
        browser.click("Snapshots", ".tabs a")
        browser.click("Restore")
        self.replace("Restore")
        self.assertEqual([], browser.texts(PASSWORD))
