# SPDX-License-Identifier: Apache-2.0
"""The buttons of a row act on that row, an action has one dialog, and its question names what goes."""

import pathlib
import tempfile

from support import disk_images
from support.case import guest
from support.cluster import BOOT, ci, gate, logs, wait_for
from support.page_case import JobTest
from support.sf_program import SfTest

pytestmark = gate
OFFICE, HOME = "203.0.113.0/24", "198.51.100.0/24"


class Rows(JobTest, SfTest):
    def make_networks(self, *names: str) -> list[dict]:
        made = [self.client.call("POST", "/networks", {"name": name, "netblock": "auto"}) for name in names]
        return [{"network_uuid": self.client.wait(one["uuid"], "created", kind="networks")["uuid"]} for one in made]

    def make_group(self, keep: int = 0, **instance) -> str:
        group = self.client.call("POST", "/groups", {"name": "web", "keep": keep, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": [], **instance}})
        route = f"/groups/{group['uuid']}"
        self.addCleanup(self.client.call, "DELETE", route)
        wait_for(lambda: self.client.call("GET", route)["complete"], 60, "the group is complete")
        return route

    def add_version(self, name: str, content: bytes) -> dict:
        upload = self.client.begin_upload(disk_images.raw(content))
        return self.client.insist("PUT", f"/images/{name}", {"upload_uuid": upload}).json

    def file_of(self, name: str, content: bytes) -> pathlib.Path:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=logs())), name)
        file.write_bytes(content)
        return file

    def question(self) -> str:
        return self.browser.wait("document.querySelector('dialog')?.innerText")

    @ci
    def test_one_port_on_two_networks_is_published_limited_and_closed_row_by_row(self) -> None:
        browser, (front, back) = self.browser, self.make_networks("front", "back")
        box = self.make_box(network=[front, back])["uuid"]

        def published() -> list:
            return [(one["network_uuid"], one.get("from")) for one in self.client.call("GET", "/instances/box/ports")]

        self.client.call("POST", "/instances/box/ports", {"port": 9000, "from": [OFFICE]})
        self.be_user("instances", box, "network")
        browser.click("Publish a port")
        browser.fill("port", "9000")
        browser.fill("from", OFFICE)
        browser.choose("network", "back")
        self.finish("Publish")
        browser.click("Sources of port 9000 on back")
        browser.fill("from", HOME)
        self.finish("Save")
        self.assertEqual([(front["network_uuid"], [OFFICE]), (back["network_uuid"], [HOME])], published())
        browser.wait_texts("[data-title='Allowed sources']", [OFFICE, HOME])
        self.look_on_both("two-ports")
        browser.click("Close port 9000 on back")
        self.assertIn(f"allowed sources will be deleted: {HOME}", self.question())
        self.finish("Close")
        self.assertEqual([(front["network_uuid"], [OFFICE])], published())

    def test_an_upload_goes_where_the_field_says(self) -> None:
        browser = self.browser
        box = self.make_box(image=self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        self.be_user("instances", box["uuid"], "files")
        for directory, outcome in (("/absent", "absent is not a directory"), ("/tmp", "Uploaded essay.txt")):
            browser.wait("!!document.querySelector('.files .main:enabled')", BOOT)
            browser.fill("directory", directory)
            browser.give("files", self.file_of("essay.txt", b"mine"))
            browser.wait(f"/Uploaded|{outcome}/.test(document.body.innerText)", BOOT)
            self.assertIn(outcome, browser.text())
        found = self.sf("instance", "execute", "box", "find / -path /proc -prune -o -name essay.txt -print")
        self.assertEqual("/tmp/essay.txt", found.strip())

    def test_the_list_and_the_view_of_an_image_ask_the_same_question(self) -> None:
        browser = self.browser
        self.add_version("lesson", b"one")
        self.make_box(image="lesson")
        image = self.add_version("lesson", b"two")
        self.make_group(disk=[{"base": "lesson"}])
        self.be_user("images")
        browser.pick("Delete", row="lesson")
        question = self.question()
        self.finish("Cancel")
        browser.click("lesson")
        browser.pick("Delete")
        self.assertEqual(question, self.question())
        self.assertRegex(question, "All 2 versions of lesson .* unable to create new members: web")
        self.finish("Cancel")
        self.assertEqual(["", "box"], browser.texts("[data-title='Used by']"))
        self.assertEqual(2, len(browser.texts("[data-title=Created] time")))
        self.look_on_both("versions")
        browser.click("Delete version 2")
        self.assertIn("New ones will get version 1", self.question())
        self.finish("Delete")
        self.assertEqual(["1"], list(self.client.call("GET", f"/artifacts/{image['artifact_uuid']}")["blobs"]))
        browser.wait_texts("td button", ["Give it a name"])

    def test_an_upload_says_that_its_file_is_known_or_is_no_image(self) -> None:
        browser = self.browser
        self.add_version("lesson", b"one")
        self.be_user("images")
        browser.click("Upload a file")
        browser.give("file", self.file_of("notes.raw", b"no disk" * 1000))
        self.submit("Upload")
        error = browser.wait("document.querySelector('dialog .error:not(:empty)')?.textContent")
        self.assertEqual(1, error.count("not a disk image"), error)
        browser.give("file", self.file_of("lesson.raw", disk_images.raw(b"one")))
        self.submit("Upload")
        self.finish("Replace")
        browser.wait_text("The image lesson is unchanged")
        self.assertEqual(1, self.client.call("GET", "/images/lesson")["versions"])

    def test_a_group_shows_and_changes_what_is_open_and_keeps_its_member(self) -> None:
        browser, (front,) = self.browser, self.make_networks("front")
        self.add_version("lesson", b"one")
        route = self.make_group(1, disk=[{"base": "lesson"}], network=[{**front, "float": True, "open_ports": "22"}])
        self.client.call("POST", f"{route}/ports", {"port": 8080})
        member, = self.client.call("GET", route)["members"]
        self.add_version("lesson", b"a version that would replace the member")
        self.be_user("groups", "web")
        browser.wait_text("port 22 from anybody")
        browser.click("Open ports")
        browser.fill("ports", "22, 443")
        browser.fill("from", OFFICE)
        self.finish("Save")
        browser.wait_text(f"ports 22, 443 from {OFFICE}")
        self.look_on_both("group-ports")
        group = self.client.call("GET", route)
        self.assertEqual([(member["uuid"], "ready")], [(one["uuid"], one["state"]) for one in group["members"]])
        nic, = self.client.show(member["uuid"])["interfaces"]
        self.assertEqual(([22, 443], [OFFICE]), (nic["open_ports"], nic["from"]))
        browser.click("web-1")
        browser.wait_text(":8080 to 8080")
        browser.click("Network")
        browser.wait_texts("td .actions > *", ["Set by its group", "Published by its group"])
        browser.click("front")
        browser.wait_text("published 8080 from anybody")

    def test_the_undo_of_a_group_says_what_it_undoes(self) -> None:
        browser, route = self.browser, self.make_group()
        self.be_user("groups", "web")
        browser.pick("Change the instances")
        self.assertNotIn("Undo the last change", browser.texts(".menu button"))
        browser.fill("memory", "96")
        self.finish("Replace")
        browser.wait_text("96 MiB")
        browser.pick("Undo the last change")
        self.assertIn("memory: from 96 MiB back to 64 MiB", self.question())
        self.finish("Undo")
        self.assertEqual(64, self.client.call("GET", route)["instance"]["memory"])

    def test_questions_name_the_sources_of_an_address_and_the_instances_of_a_network(self) -> None:
        browser, (front, _) = self.browser, self.make_networks("front", "back")
        box = self.make_box(network=[{**front, "float": True, "open_ports": [22], "from": [OFFICE]}])
        self.be_user("networks")
        browser.pick("Delete", row="front")
        self.assertIn("front is used by box", self.question())
        self.finish("Delete")
        self.view("instances", box["uuid"], "network")
        browser.click("Add an interface")
        browser.wait_texts("dialog option", ["back"])
        self.finish("Cancel")
        browser.click("Remove floating address")
        self.assertIn(f"allowed sources will be deleted: {OFFICE}", self.question())
        self.finish("Remove")
        self.assertIsNone(self.client.show("box")["interfaces"][0]["floating"])

    def test_a_shutdown_of_several_is_done_only_when_they_are_off(self) -> None:
        browser = self.browser
        for name in ("ann", "bob"):  # Their empty disks have no system that could shut down.
            self.make_box(name)
        self.be_user()
        self.select("ann", "bob")
        browser.click("Shut down", ".chosen button")
        browser.wait_text("Shut down: 2 still running")
        self.client.call("POST", "/instances/ann/poweroff")
        browser.wait_text("Shut down: 1 done, 1 still running")
