# SPDX-License-Identifier: Apache-2.0
"""A teacher runs a whole term on the page, with a budget and without the key of system."""

import contextlib
import os
import pathlib
import tempfile
from collections.abc import Iterator
from unittest import mock

from support import disk_images
from support.case import guest
from support.client import SSH_KEY, Client
from support.cluster import BOOT, SYSTEM_KEY, Node, logs, slow, wait_for
from support.in_browser import InBrowser
from support.sf_program import SfTest

NAMES = ".list tbody th a"
RESULTS = ".results [data-title=Result]"
BUDGET = {"cpus": 64, "memory": 128 << 10, "disk": 1000, "namespaces": 40}


@slow
class Term(InBrowser, SfTest):
    def asked(self) -> Node:
        return self.node

    def new_teacher(self) -> Client:
        teacher = self.new_namespace()
        self.admin.call("PUT", f"/auth/namespaces/{teacher.namespace}/budget", BUDGET)
        self.addCleanup(self.delete_class, teacher)
        return teacher

    def children_of(self, teacher: Client) -> list:
        return [one["name"] for one in self.admin.call("GET", "/auth/namespaces") if one["parent"] == teacher.namespace]

    def delete_class(self, teacher: Client) -> None:
        for child in self.children_of(teacher):
            self.sf("namespace", "delete", child, "--with-content", client=self.admin)

    def new_student(self, teacher: Client, name: str, *image: str, **fields) -> Client:
        """Invites a student who has an instance called lab."""
        name = f"{teacher.namespace}.{name}"
        limits = {"cpus": 2, "memory": 1024, "disk": 30}
        key = teacher.call("POST", f"/auth/namespaces/{name}/invitations", {"limits": limits})["key"]
        student = self.node.client(name, key)
        student.wait(student.create("lab", *image, **fields)["uuid"], "created")
        return student

    @contextlib.contextmanager
    def ten_clicks(self) -> Iterator[None]:
        with mock.patch.object(self.browser, "click", wraps=self.browser.click) as clicks:
            yield
        self.assertLessEqual(clicks.call_count, 10)

    def begin_for_all(self, action: str, count: int) -> None:
        """Selects the instances of the list, and clicks one of their actions."""
        self.browser.wait(f"document.querySelectorAll('.list tbody tr').length === {count}")
        if not self.browser.js("document.querySelector('.list thead input').checked"):
            self.browser.click("Select all", "input")
        self.browser.click(action, ".chosen button")

    def test_each_step_of_a_term_with_30_students_takes_at_most_ten_clicks(self) -> None:
        browser, teacher = self.browser, self.new_teacher()
        own = teacher.wait(teacher.create("own")["uuid"], "created")["uuid"]
        self.sf("image", "add", "exam", self.offer("exam", disk_images.raw(b"exam")), client=teacher)
        self.log_in(teacher.namespace, "secret")
        browser.wait_text("Nobody is in your class yet")
        self.look_on_both("term-empty")

        def labs() -> list:
            return [one for one in teacher.call("GET", "/instances?children=true") if one["name"] == "lab"]

        with self.ten_clicks():
            browser.click("Invite people")
            browser.fill("people", "".join(f"Ann {number}\n" for number in range(30)))
            browser.fill("cpus", "3")
            browser.click("Invite")
            browser.wait_text("Budget exceeded: 90 CPUs needed, 64 CPUs left")
            self.assertEqual([], self.children_of(teacher))
            self.look_on_both("term-invite")
            browser.fill("cpus", "2")
            browser.click("Invite")
            browser.click("Copy all")
            browser.click("Close")
            browser.wait_text("30 selected")
        self.assertCountEqual([f"{teacher.namespace}.ann-{number}" for number in range(30)], self.children_of(teacher))
        browser.wait_text("60 of 64")
        self.look_on_both("term-class")

        with self.ten_clicks():
            browser.click("Create instances")
            browser.click_tile("")
            for name, value in (("name", "lab"), ("memory", "32M"), ("size", "1G")):
                browser.fill(name, value)
            browser.click("Create")
            browser.wait_texts(".results .badge", ["Running"] * 30, BOOT)
            browser.click("Close")

        with self.ten_clicks():
            browser.click("Instances", "header a")
            browser.click("Class", "select")
            browser.press("Escape")
            browser.choose("class", "Class")
            self.begin_for_all("Power off", 30)
            browser.click("Power off", "dialog button")
            browser.wait_texts(".results .badge", ["Off"] * 30, BOOT)
            browser.click("Close")
        self.assertEqual(["off"] * 30, [one["status"] for one in labs()])
        self.look_on_both("term-instances")

        before = {one["uuid"] for one in labs()}
        with self.ten_clicks():
            self.begin_for_all("Rebuild", 30)
            browser.choose("image", "exam")
            browser.click("Rebuild", "dialog button")
            browser.wait_text("Rebuild: 30 done", BOOT)
            browser.wait_texts(".results .badge", ["Running"] * 30, BOOT)
            self.look_on_both("term-results")
            browser.click("Close")
        wait_for(lambda: before.isdisjoint(one["uuid"] for one in labs()), 60, "the old instances are gone")
        self.assertEqual(["exam"] * 30, [one["disk_spec"][0]["base"].split("/")[-1] for one in labs()])

        with self.ten_clicks():
            browser.click("Class", "header a")
            browser.wait_text("30 namespaces")
            self.begin_for_all("Delete", 30)
            browser.wait_text("This deletes 30 instances")
            browser.click("Delete", "dialog button")
            browser.wait_text("Nobody is in your class yet", BOOT)
        self.assertEqual([], self.children_of(teacher))
        self.assertEqual("running", teacher.show(own)["status"])

    def test_a_file_reaches_two_guests_at_once_and_replaces_none_unasked(self) -> None:
        browser, teacher, task = self.browser, self.new_teacher(), os.urandom(100_000)
        tiny = self.offer("tiny", guest("tiny"))
        ann, bob = (self.new_student(teacher, name, tiny, memory=128, side_channels=["sf-agent"], ssh_key=SSH_KEY,
                                     network=[{"network_uuid": "default"}]) for name in ("ann", "bob"))
        self.new_student(teacher, "cy")
        for student in (ann, bob):
            wait_for(lambda one=student: one.show("lab")["agent_state"].startswith("ready"), BOOT, "the agent is ready")
        self.sf("instance", "execute", "lab", "echo mine >/tmp/task.pdf", client=bob)
        laptop = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=logs())))
        (laptop / "task.pdf").write_bytes(task)

        def task_of(student: Client) -> bytes:
            (laptop / "copy").unlink(missing_ok=True)
            self.sf("instance", "download", "lab", "/tmp/task.pdf", str(laptop / "copy"), client=student)
            return (laptop / "copy").read_bytes()

        self.log_in(teacher.namespace, "secret")
        browser.click("Instances", "header a")
        self.begin_for_all("Upload", 3)
        browser.fill("directory", "/tmp")
        browser.give("files", laptop / "task.pdf")
        browser.click("Upload", "dialog button")
        browser.wait_texts(RESULTS, ["/tmp already contains task.pdf", "done"], BOOT)
        self.assertEqual([task, b"mine\n"], [task_of(ann), task_of(bob)])
        self.look_on_both("term-upload")
        browser.click("Replace files that exist", "dialog label")
        browser.click("Upload", "dialog button")
        browser.wait_text("Upload: 2 done, 1 skipped", BOOT)
        self.assertEqual(task, task_of(bob))
        browser.click("Close")

        self.view("instances", ann.show("lab")["uuid"])
        browser.wait_texts("h1", [f"{ann.namespace}/lab"])
        browser.wait_text(f"sf ssh {ann.namespace}/lab")
        self.look_on_both("term-instance")
        browser.click("Console", "a.main")
        browser.wait_texts("h1, .connection", [f"{ann.namespace}/lab: console", "Connected"])
        self.look_on_both("term-console")

    def test_an_administrator_delegates_and_her_lists_stay_with_one_class(self) -> None:
        browser, teacher, other = self.browser, self.new_namespace(), self.new_teacher()
        self.addCleanup(self.delete_class, teacher)
        stranger = self.new_student(other, "eve")
        self.log_in("system", SYSTEM_KEY)
        self.view("namespaces", teacher.namespace)
        browser.pick("Delegate a budget")
        for name, value in (("cpus", "8"), ("memory", "16G"), ("disk", "100G"), ("namespaces", "3")):
            browser.fill(name, value)
        self.look_on_both("term-budget")
        browser.click("Save")
        browser.wait_text("0 of 3")
        self.look_on_both("term-teacher")
        ann, bob = (self.new_student(teacher, name) for name in ("ann", "bob"))
        browser.click("Show the class")
        browser.wait_texts(NAMES, [ann.namespace, bob.namespace])
        browser.click("Invite people")
        browser.fill("people", "Cy")
        browser.click("Invite")
        browser.click("Close")
        self.assertIn(f"{teacher.namespace}.cy", self.children_of(teacher))

        bob.take_named_snapshot(bob.show("lab")["uuid"], "monday")
        browser.click("Instances", "header a")
        browser.reload()
        self.begin_for_all("Snapshot", 2)
        browser.fill("name", "monday")
        browser.click("Take it")
        browser.wait_text("1 of 2 failed")
        self.assertEqual([f"{bob.namespace}/lab"], browser.texts(".results tr:has(.why) th"))
        browser.fill("name", "tuesday")
        browser.click("Take it")
        browser.wait_texts(".results .badge", ["Ready"] * 2)
        self.assertEqual([["monday"], ["monday", "tuesday"], []],
                         [[one["name"] for one in student.call("GET", "/named-snapshots")]
                          for student in (ann, bob, stranger)])
        browser.click("Close")
        browser.click("Snapshots", "header a")
        browser.fill("filter", "monday")
        self.begin_for_all("Delete", 2)
        browser.click("Delete", "dialog button")
        browser.wait_text("Nothing matches the filter")
        self.assertEqual(["tuesday"], [one["name"] for one in bob.call("GET", "/named-snapshots")])
        browser.click("Events", "header a")
        browser.wait_text(f"{ann.namespace}/lab")
        self.assertNotIn(stranger.namespace, browser.text())
        self.look_on_both("term-events")
        browser.choose("class", "All")
        browser.click("Instances", "header a")
        browser.wait_text(stranger.namespace)

    def test_a_student_gets_the_image_of_her_class_and_reads_who_manages_her(self) -> None:
        browser, teacher = self.browser, self.new_teacher()
        ann = self.new_student(teacher, "ann")
        self.sf("image", "add", "lesson", self.empty, client=teacher)
        self.sf("namespace", "add-key", teacher.namespace, "term", "soon-expired", "--expires", "30d",
                client=self.admin)
        self.log_in(teacher.namespace, "soon-expired")
        browser.pick("New link", row=ann.namespace)
        browser.click("Make link")
        link = browser.wait("document.querySelector('.links code')?.textContent")
        browser.click("Close")
        browser.click("Images")
        browser.pick("Share with the class", row="lesson")
        browser.wait_text("Shared with the class")
        self.assertNotIn("lesson", [one["name"] for one in self.client.call("GET", "/images?all=true")])

        browser.open(link)
        browser.click("Create instance")
        browser.wait_texts(".tile:has(:checked) strong", ["lesson"])
        self.assertIn("Debian 13", browser.texts(".tile strong"))
        self.look_on_both("term-tiles")
        browser.click("Cancel")
        browser.click("Account")
        browser.wait_text(f"This namespace is managed by {teacher.namespace}")
        self.look_on_both("term-account")

    def test_the_deletion_of_a_key_asks_what_becomes_of_those_that_it_has_set(self) -> None:
        browser, team, friend = self.browser, self.new_namespace(), self.new_namespace()
        route = f"/auth/namespaces/{team.namespace}"
        self.admin.call("POST", f"{route}/keys", {"key_name": "ann", "key": "hers"})
        ann = self.node.client(team.namespace, "hers")
        ann.call("POST", f"{route}/keys", {"key_name": "spare", "key": "also hers"})
        ann.call("POST", f"{route}/trust", {"external_namespace": friend.namespace})
        self.log_in(team.namespace, "secret")
        browser.click("Account")
        browser.wait_texts("[data-key=spare] :is([data-title='Set by'], [data-title='Last used'])",
                           [f"{team.namespace}/ann", "not recorded"])
        browser.wait("!!document.querySelector(\"[data-key=ann] [data-title='Last used'] time\")")
        self.look_on_both("keys")
        browser.click("Delete the key ann")
        browser.click("Delete", "dialog button")
        browser.wait_texts("dialog p strong.line", [f"the key spare of {team.namespace}",
                                                    f"the trust of {team.namespace} in {friend.namespace}"])
        self.look_on_both("delete-key")
        browser.click("Delete them, too", "dialog label")
        browser.click("Continue", "dialog button")
        browser.wait_text("Deleted key ann, and deleted the key spare")
        self.assertEqual(["k"], team.call("GET", f"{route}/keys"))
