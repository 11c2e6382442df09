# SPDX-License-Identifier: Apache-2.0
"""The daily jobs of a student, a teacher, an auditor and an administrator, from the first click to the result."""

import datetime

from support import disk_images
from support.case import guest
from support.client import Client
from support.cluster import BOOT, core, gate, wait_for
from support.page_case import JobTest

pytestmark = gate
WHAT = ".events [data-title=What] summary"


class Jobs(JobTest):
    def wait_successor(self, old: dict, name: str = "box") -> dict:
        """Returns the instance that has taken the place of `old`, once the page shows it."""
        shown = self.browser.wait("/^#.instances.([-0-9a-f]+)$/.exec(location.hash)?.[1]"
                                  f".replace('{old['uuid']}', '')")
        new = self.client.wait(shown, "created")
        self.assertEqual(name, new["name"])
        self.browser.wait_text(shown)
        return new

    def make_teacher(self) -> Client:
        route = f"/auth/namespaces/{self.client.namespace}"
        self.admin.call("PUT", f"{route}/budget", {"cpus": 16})
        self.addCleanup(self.admin.request, "DELETE", "/objects", {
            "confirm": True, "namespace": self.client.namespace, "children": True, "with_namespace": True})
        return self.client

    def invite(self, name: str) -> Client:
        made = self.client.call("POST", f"/auth/namespaces/{self.client.namespace}.{name}/invitations",
                                {"limits": {"cpus": 2}})
        return self.node.client(made["namespace"], made["key"])

    def children(self) -> list[str]:
        return [one["name"].rpartition(".")[2] for one in self.admin.call("GET", "/auth/namespaces")
                if one["parent"] == self.client.namespace]

    # ---- a student -------------------------------------------------------------------------------

    @core
    def test_one_click_in_the_message_takes_a_deletion_back(self) -> None:
        box = self.make_box(metadata={"owner": "ann"})
        self.be_user()
        self.browser.pick("Delete", row="box")
        self.finish("Delete")
        self.browser.click("Bring back", "#said button")
        self.assertEqual({"owner": "ann"}, self.wait_successor(box)["metadata"])
        self.assertEqual([], self.client.call("GET", "/kept-disks"))

    def test_the_list_brings_back_earlier_disks_and_an_instance_whose_name_is_taken(self) -> None:
        browser, first = self.browser, self.make_box(memory=96)
        self.client.call("DELETE", "/instances/box")
        self.client.wait(first["uuid"], "deleted")
        second = self.make_box()
        third = self.client.wait(self.client.insist("POST", "/instances/box/rebuild").json["uuid"], "created")
        self.be_user()
        browser.click("Deleted")
        browser.wait_texts(".list .badge", ["Deleted", "Replaced"])
        self.assertRegex(" ".join(browser.texts("[data-title=Erased]")), r"\A(in (1 d|23 h \d+ min) ?){2}\Z")
        self.look_on_both("deleted")
        browser.click("Bring back", f"[data-key='{second['uuid']}'] button")
        browser.wait_text("Bring back the earlier disks of box?")
        self.finish("Bring back")
        self.wait_successor(third)
        self.assertCountEqual([first["uuid"], third["uuid"]],
                              [one["uuid"] for one in self.client.call("GET", "/kept-disks")])
        browser.click("Deleted")
        browser.click("Bring back", f"[data-key='{first['uuid']}'] button")
        browser.fill("name", "older")
        self.look_on_both("deleted-name")
        self.finish("Bring back")
        self.assertEqual(96, self.wait_successor(first, "older")["memory"])

    def test_the_keyboard_alone_creates_with_the_defaults_deletes_and_brings_back(self) -> None:
        def use(*labels: str) -> None:
            for label in labels:
                browser.wait(f"[...document.querySelectorAll('a, button, summary')].some((one) =>"
                             f" one.checkVisibility() && one.textContent === '{label}')")
                browser.tab_to(label)
                browser.press("Enter")

        browser = self.browser
        self.client.insist("PUT", "/images/lesson", {"upload_uuid": self.client.begin_upload(disk_images.raw())})
        self.make_teacher().call("POST", "/artifacts/lesson/share")
        self.client = self.invite("ann")
        for text, key in ((self.client.namespace, "Tab"), (self.client.key, "Enter")):
            browser.type(text)
            browser.press(key)
        use("Create instance")
        browser.wait("document.activeElement.name === 'name'")
        browser.press_keys("box\n")
        browser.wait_texts(".title .badge", ["Running"])
        box = self.client.show("box")
        self.assertEqual((1, 1024, True), (box["cpus"], box["memory"], box["has_password"]))
        self.assertIn("lesson", box["disk_spec"][0]["base"])
        use("More", "Delete")
        browser.wait_text("Delete box?")
        use("Delete")
        browser.wait_texts(".title .badge", ["Deleted"])
        use("Deleted")
        browser.wait_texts(".list tbody th", ["box"])
        use("Bring back")
        self.client.delete(self.wait_successor(box)["uuid"])

    def test_the_node_decides_on_the_sizes_of_a_default_disk_and_of_the_others(self) -> None:
        browser, image = self.browser, self.offer("small", disk_images.raw(b"small"))
        box = self.client.call("POST", "/instances", {"name": "box", "image": image, "memory": 64, "network": [],
                                                      "disk": [{"size": 2}]})
        total = self.client.wait(box["uuid"], "created")["disk_total"]
        self.client.call("POST", "/instances/box/poweroff")
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"disk": total + 4})
        first, second = (disk["device"] for disk in box["disks"][:2])
        self.be_user()
        browser.wait_texts(".list .badge", ["Off"])
        browser.pick("Resize", row="box")
        self.finish("Resize")
        browser.wait_text("Nothing was changed")
        browser.pick("Resize", row="box")
        self.assertEqual(f"{total - 2}G", browser.wait(f"document.querySelector('dialog [name={first}]')?.value"))
        for device, wrong, right in ((second, "1G", "3G"), (first, "4G", f"{total}G")):
            browser.fill(device, wrong)
            self.submit("Resize")
            self.assertRegex(browser.error_at(device), "shrink|only grow")
            browser.fill(device, right)
        self.look_on_both("resize")
        browser.fill("new_disk", "2G")
        self.submit("Resize")
        browser.wait_text("quota exceeded")
        self.assertEqual(box["uuid"], self.client.show("box")["uuid"])
        browser.fill("new_disk", "1G")
        browser.fill("memory", "0.125G")
        self.finish("Resize")
        new = self.wait_successor(box)
        self.assertEqual((128, total + 4, "off"), (new["memory"], new["disk_total"], new["status"]))

    def test_a_running_guest_gets_more_memory_and_keeps_its_password(self) -> None:
        browser = self.browser
        self.be_user()
        browser.click("Create instance")
        browser.click_tile("")
        for name, value in (("name", "box"), ("memory", "128"), ("url", self.offer("tiny", guest("tiny")))):
            browser.fill(name, value)
        self.finish("Create")
        box = self.client.show("box")
        self.client.wait_console(box["uuid"], "TINY BOOTED", BOOT)
        password = browser.wait("document.querySelector('.copyable:has([aria-label$=password]) code')?.textContent")
        browser.pick("Resize")
        browser.wait_text("The guest will be shut down and started again")
        browser.fill("memory", "192")
        self.finish("Resize")
        new = self.wait_successor(box)
        self.assertEqual((192, box["disk_total"], "on"), (new["memory"], new["disk_total"], new["power_state"]))
        browser.wait_text(password)

    def test_a_wrong_time_of_day_is_explained_in_the_words_of_the_form(self) -> None:
        browser = self.browser
        self.be_user("instances", self.make_box()["uuid"], "snapshots")
        browser.click("Schedule")
        for every, at, words in (("24", "25:00", "Enter a time from 00:00 to 23:59"), ("6", "2:30", "needs 24 hours")):
            browser.fill("every", every)
            browser.fill("at", at)
            self.submit("Save")
            self.assertIn(words, browser.error_at("at"))

    def test_the_state_of_a_tpm_is_asked_for_a_windows_guest(self) -> None:
        browser = self.browser
        self.be_user()
        browser.click("Create instance")
        browser.click_tile("")
        browser.click("More options", "summary")
        browser.click("", "[name=windows]")
        for name, value in (("name", "box"), ("size", "1G"), ("tpm_template", "absent")):
            browser.fill(name, value)
        self.submit("Create")
        self.assertRegex(browser.error_at("tpm_template"), "absent.* not found")

    # ---- a teacher -------------------------------------------------------------------------------

    def test_a_refused_invitation_keeps_its_list_and_a_retry_invites_only_the_rest(self) -> None:
        browser, teacher = self.browser, self.make_teacher()
        self.log_in(teacher.namespace, "secret")
        browser.click("Invite people")
        browser.fill("people", "17\tEva\tBerg\t7a")
        browser.click("Eva", "dialog .tick label")
        browser.wait_text("1 namespace.")
        browser.fill("people", "Eva\nFinn")
        browser.fill("days", "9999")
        self.submit("Invite")
        self.assertEqual("Enter at most 3660.", browser.error_at("days"))
        self.assertEqual([], self.children())
        browser.fill("days", "90")
        self.invite("finn")  # A colleague is quicker.
        self.submit("Invite")
        browser.wait_texts(".links dt strong", [f"{teacher.namespace}.eva"])
        self.submit("Close")
        browser.wait_text("1 of 2 failed")
        self.look_on_both("invite-failed")
        browser.fill("people", "Eva\nFinn B")
        self.submit("Invite")
        browser.wait_texts(".links dt strong", [f"{teacher.namespace}.finn-b"])
        self.finish("Close")
        self.assertCountEqual(["eva", "finn", "finn-b"], self.children())

    def test_a_class_is_kept_running_deleted_and_brought_back_at_once(self) -> None:
        browser, teacher = self.browser, self.make_teacher()
        self.admin.call("PUT", f"/auth/namespaces/{teacher.namespace}/stop-after", {"stop_after": 7200})
        students = [self.invite(name) for name in ("ann", "bob")]
        labs = [self.make_box("lab", student) for student in students]
        self.be_user()
        self.select(*(f"{student.namespace}/lab" for student in students))
        browser.click("Keep running", ".chosen button")
        browser.wait_text("Keep running: 2 done")
        self.finish("Close")
        for student, lab in zip(students, labs):
            self.assertGreater(student.show("lab")["stop_at"], lab["stop_at"])
        browser.click("Delete", ".chosen button")
        self.submit("Delete")
        browser.wait_text("Delete: 2 done")
        self.submit("Bring back")
        browser.wait_text("Bring back: 2 done")
        for student in students:
            self.assertEqual("running", student.show("lab")["status"])
            student.delete(student.show("lab")["uuid"])

    # ---- an auditor ------------------------------------------------------------------------------

    def test_a_read_only_key_finds_the_events_of_one_person_and_one_day_on_any_page(self) -> None:
        browser, route = self.browser, f"/auth/namespaces/{self.client.namespace}"
        for name, rights in (("ann", {}), ("audit", {"read_only": True})):
            self.admin.call("POST", f"{route}/keys", {"key_name": name, "key": f"secret of {name}", **rights})
        self.node.client(self.client.namespace, "secret of ann").call("PUT", f"{route}/metadata/old", {"value": 1})
        day = datetime.date.today() - datetime.timedelta(3)  # The node would delete a much older event.
        late = datetime.datetime.combine(day, datetime.time(23, 59)).timestamp()
        self.bed.sql(self.node.database, f"UPDATE events SET timestamp = {late}"
                     f" WHERE object = '{self.client.namespace}' AND message LIKE '%metadata%old%'")
        for number in range(1, 56):
            self.client.call("PUT", f"{route}/metadata/new", {"value": number})
        self.log_in(self.client.namespace, "secret of audit")
        browser.click("Events")
        browser.click("Older")
        wait_for(lambda: "old" in " ".join(browser.texts(WHAT)).split(), 60, "the second page", browser.text)
        ann = f"{self.client.namespace}/ann"
        browser.fill("by", "ann")
        browser.press("Enter")
        wait_for(lambda: {one.split()[0] for one in browser.texts(".events [data-title=By]")} == {ann},
                 60, "only ann's events", browser.text)
        for through, count in ((day - datetime.timedelta(1), 0), (day, 1)):
            browser.set_date("until", through)
            browser.wait(f"document.querySelectorAll('.events tbody tr').length === {count}")
        self.look_on_both("events-filtered")
        browser.set_date("until", None)
        browser.set_date("since", day + datetime.timedelta(1))
        wait_for(lambda: "old" not in " ".join(browser.texts(WHAT)).split(), 60, "only later events", browser.text)

    # ---- an administrator ------------------------------------------------------------------------

    def test_the_reach_and_the_time_limit_of_a_tenant_are_shown_and_changed(self) -> None:
        browser, route = self.browser, f"/auth/namespaces/{self.client.namespace}"
        self.be_admin("namespaces", self.client.namespace)
        for choice, shown, reach in (("everything", "everything", None), ("nothing", "nothing", [])):
            browser.pick("Change reach")
            browser.choose("reach", choice)
            self.finish("Change")
            browser.wait(f"[...document.querySelectorAll('dd')].some((one) => one.textContent === '{shown}')")
            self.assertEqual(reach, self.admin.call("GET", route)["reach"])
        browser.pick("Set a time limit")
        browser.fill("hours", "9999")
        self.submit("Save")
        self.assertEqual("Enter at most 8784.", browser.error_at("hours"))
        browser.fill("hours", "3")
        self.finish("Save")
        browser.wait_text("instances stop 3 h after each start")
        self.assertEqual(3 * 3600, self.admin.call("GET", route)["stop_after"])
        self.look_on_both("tenant")
        browser.pick("Set a time limit")
        browser.fill("hours", "")
        self.admin.call("PUT", f"{route}/stop-after", {"stop_after": 3600})
        self.submit("Save")
        browser.wait_text("was changed in the meantime")
        self.finish("Cancel")

        browser.click("Log out")
        self.be_user("networks")
        browser.click("Create network")
        browser.fill("name", "lab")
        browser.choose("reach", "a list")
        browser.fill("destinations", "10.0.5.0/24")
        self.submit("Create")
        self.assertRegex(browser.error_at("destinations"), r"an administrator can allow it\Z")

    def test_a_teacher_is_deleted_only_together_with_her_class(self) -> None:
        browser, teacher = self.browser, self.make_teacher()
        ann = self.invite("ann")
        self.make_box("lab", ann)
        self.be_admin("namespaces", teacher.namespace)
        browser.pick("Delete")
        browser.wait_text("This deletes 1 instance")
        self.submit("Delete")
        browser.wait("document.activeElement.name === 'class'")
        self.assertEqual(["ann"], self.children())
        self.look_on_both("delete-teacher")
        browser.click(f"Delete the class, too: {ann.namespace}", "dialog label")
        self.finish("Delete")
        self.assertNotIn(teacher.namespace, str(self.admin.call("GET", "/auth/namespaces")))
        self.clients.remove(teacher)
