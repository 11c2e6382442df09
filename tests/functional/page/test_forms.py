# SPDX-License-Identifier: Apache-2.0
"""The page takes what a newcomer gives it, and refuses in the form what cannot work."""

import time

from support import disk_images
from support.case import NodeTest
from support.cluster import SYSTEM_KEY, Node, ci, gate
from support.image_server import Held
from support.in_browser import InBrowser

pytestmark = gate
# Each list of people has the namespaces that it gives.
LISTS = {
    "eva@example.org, finn, gus": "eva, finn, gus",
    "Eva Berg; Finn Dahl": "eva-berg, finn-dahl",
    "Berg, Eva <eb@example.org>": "eb",
    "Berg, Eva <eb@example.org>; Dahl, Finn <fd@example.org>; gus": "eb, fd, gus",
    "Students\n1. Eva\n2. Finn": "eva, finn",
    "Tuesday's course:\n- Eva\n- Finn": "eva, finn",
    "Ismail\nstudent1\nstudent2": "ismail, student1, student2",
    "Berg, Eva <eb@example.org>, Dahl, Finn <fd@example.org>": "eb, fd",
    'Eva "Evi Berg\nFinn\nGus "G" Lee': "eva-evi-berg, finn, gus-g-lee",
    "Eva\nFinn\nNumber of students: 2": "eva, finn",
    "Monday:\nEva\nTuesday:\nFinn": "eva, finn",
    "Eva\nFinn\neva": "eva, finn",
}
# Each table has the columns that the teacher ticks, what she must say of its first row, and its namespaces.
TABLES = {
    "Berg;Eva\r\nDahl;Finn\r\n;\r\n": (["Berg", "Eva"], "a person", "berg-eva, dahl-finn"),
    "Berg, Eva\nFinn Dahl": (["Berg", "Eva"], "a person", "berg-eva, finn-dahl"),
    "\ufeffsep=;\nCourse 7;;\n\nNachname;Vorname;Raum\nBerg;Eva;Nord\nDahl;Finn;":
        (["Nachname", "Vorname"], None, "berg-eva, dahl-finn"),
    'ID,Full name\n17,"Berg,\nEva"': (["Full name"], None, "berg-eva"),
    "17\tEva\tBerg\n18\tFinn\tDahl": (["Eva", "Berg"], "a person", "eva-berg, finn-dahl"),
    "First name,Last name,Email\nEva,Berg,eb@example.org\nFinn,Dahl,": (["Email"], None, "eb"),
    "Eva,Berg,eberg@example.org\nFinn,Dahl,fdahl@example.org,late": (["eberg@example.org"], None, "eberg, fdahl"),
    "Name,Parent email,Student email\nEva,parent@example.org,eb@example.org": (["Student email"], None, "eb"),
    "Pupil, Class\nEva, 7a\nFinn, 7a\nEva, 7a": (["Pupil"], "a heading", "eva, finn"),
    "Surname;First name\nBerg;Eva\nDahl;Finn\nTotal;24": (["Surname"], None, "berg, dahl"),
    "Nimi;Osoite\nEva;eb@example.org\nNimi;Osoite\nFinn;fd@example.org\n;2 students": (["Osoite"], None, "eb, fd"),
    "Name;Room\nEva;1\nPage 1 of 2\nNAME;ROOM\nFinn;2": (["Name"], None, "eva, finn"),
    "Course 7\nName;Desk\nEva;1\nCourse 8\nName;Desk\nFinn;2": (["Name"], None, "eva, finn"),
    "17\tEva\tBerg\t7a": (["Eva", "Berg"], None, "eva-berg"),
    "Sum;Wei\nTotal;Eva\nSummer;17": (["Sum", "Wei"], "a person", "sum-wei, total-eva, summer-17"),
}
TICKED_NAMES = "[...document.querySelectorAll('.people span input:enabled')].map((one) => one.value)"


class Forms(InBrowser, NodeTest):
    def asked(self) -> Node:
        return self.node

    def test_the_bare_address_leads_a_browser_to_the_page(self) -> None:
        self.browser.call("Page.navigate", url=self.node.url)
        self.browser.wait("location.pathname === '/ui' && !!document.querySelector('[name=key]')", 10)
        answer = self.client.bare("GET", "/", headers={"Accept": "text/html"})
        self.assertEqual((200, True), (answer.status, "instance-execute" in answer.text))

    def test_the_filter_needs_eight_digits_of_a_uuid_and_a_question_names_snapshots(self) -> None:
        uuid = self.client.wait(self.client.create("box")["uuid"], "created")["uuid"]
        self.client.take_named_snapshot(uuid, "last")
        self.log_in("system", SYSTEM_KEY)
        self.view("instances")
        for word, found in ((uuid[:7], []), (uuid[:8], ["box"]), (uuid[-12:], []), (uuid, ["box"])):
            self.browser.fill("filter", word)
            self.browser.wait_texts("tbody th", found)
        self.view("namespaces", self.client.namespace)
        self.browser.pick("Delete")
        self.browser.wait_text(f"These snapshots will be deleted: {self.client.namespace}/box/last")

    def test_a_schedule_of_snapshots_is_set_changed_and_ended(self) -> None:
        def save(notice: str, **fields: str) -> tuple[int, int] | None:
            for name, value in fields.items():
                browser.fill(name, value)
            browser.click("Save", "dialog button")
            browser.wait_text(notice)
            schedule = client.show(uuid).get("snapshots")
            return schedule and (schedule["every"], schedule["keep"])

        browser, client = self.browser, self.new_namespace()
        uuid = client.wait(client.create("box")["uuid"], "created")["uuid"]
        self.addCleanup(client.delete, uuid)
        self.log_in(client.namespace, "secret")
        self.view("instances", uuid, "snapshots")
        browser.click("Schedule")
        self.assertEqual("7", browser.value("keep"))
        browser.fill("keep", "5")
        browser.click("Save", "dialog button")
        self.assertEqual("Enter the hours, such as 24.", browser.error_at("every"))
        self.assertEqual((86400, 5), save("box gets a snapshot every 1 day, keeping 5", every="24"))
        browser.wait("!!document.querySelector('tbody')?.innerText.match(/auto-\\d{8}-\\d{6}\\s+scheduled/)")
        browser.wait("[...document.querySelectorAll('dt')].some((one) => one.textContent === 'Last')")
        browser.click("Schedule")
        self.assertEqual("24", browser.value("every"))
        self.assertEqual((86400, 3), save("box gets a snapshot every 1 day, keeping 3", keep="3"))
        browser.wait("[...document.querySelectorAll('dd')].some((one) => one.textContent.endsWith('keeping 3'))")
        browser.click("Schedule")
        offset = time.strftime("%z")
        at = f"02:30{offset[:3]}:{offset[3:]}"
        self.assertEqual((86400, 3), save(f"box gets a snapshot every 1 day at {at}, keeping 3", at="2:30"))
        browser.wait(f"[...document.querySelectorAll('dd')].some((one) => one.textContent.includes('{at}'))")
        browser.click("Schedule")
        self.assertIsNone(save("box gets no more scheduled snapshots", every=""))

    def test_a_refresh_leaves_the_answer_of_a_copy_button(self) -> None:
        self.log_in("system", SYSTEM_KEY)
        self.browser.js("""import("/ui/dom.js").then(async ({ copyButton, h, morph }) => {
          const view = () => [copyButton("Copy", "one"), copyButton("Copy", "another")];
          const place = h("p", null, view());
          await place.firstChild.onclick({ target: place.firstChild });
          morph(place, view());
          window.labels = [...place.children].map((one) => one.textContent);
        })""")
        self.assertEqual(["Copied", "Copy"], self.browser.wait("window.labels"))

    def test_a_late_call_after_a_logout_leaves_the_form_alone(self) -> None:
        self.log_in("system", SYSTEM_KEY)
        self.browser.click("Log out")
        self.browser.fill("key", "half")
        self.browser.js("""import("/ui/api.js").then(({ call }) => call("GET", "/instances"))
          .catch((error) => { window.refusal = error.status; })""")
        self.assertEqual(401, self.browser.wait("window.refusal"))
        self.assertEqual("half", self.browser.js("document.querySelector('[name=key]').value"))

    def test_lists_of_people_are_read_as_they_are_typed_and_saved(self) -> None:
        self.log_in("system", SYSTEM_KEY)
        self.browser.click("Namespaces")
        self.browser.click("Invite people")
        read = {}
        for text in LISTS:
            self.browser.fill("people", text)
            read[text] = ", ".join(self.browser.js(TICKED_NAMES))
        self.assertEqual(LISTS, read)

    def test_the_teacher_picks_the_column_of_a_table(self) -> None:
        browser = self.browser
        self.log_in("system", SYSTEM_KEY)
        browser.click("Namespaces")
        browser.click("Invite people")
        for text, (columns, first_row, names) in TABLES.items():
            with self.subTest(text):
                browser.fill("people", "")
                browser.fill("people", text)
                self.assertEqual([], browser.js(TICKED_NAMES))
                for column in columns:
                    browser.click(column, "dialog .tick label")
                if first_row:
                    browser.click("Invite")
                    self.assertEqual("Choose what the first row is.", browser.error_at("heading"))
                    browser.choose("heading", first_row)
                self.assertEqual(names, ", ".join(browser.js(TICKED_NAMES)))

    def test_rows_of_the_preview_are_unticked_and_renamed(self) -> None:
        browser, text = self.browser, "Kurssi;Syksy\nSukunimi;Etunimi\nBerg;Eva\nИванов;Иван\n王;芳 2\nBerg;Eva;2"
        self.log_in("system", SYSTEM_KEY)
        browser.click("Namespaces")
        browser.click("Invite people")
        browser.fill("people", text)
        for column in ("Kurssi", "Syksy"):
            browser.click(column, "dialog .tick label")
        browser.choose("heading", "a heading")
        browser.click("Invite Sukunimi Etunimi", "input")
        browser.click("Namespace of Иванов Иван", "input")
        browser.js("document.activeElement.select()")
        browser.type("ivan")
        browser.fill("people", f"{text}\nDahl;Finn")
        self.assertEqual(["berg-eva", "ivan", "student-2", "berg-eva", "dahl-finn"], browser.js(TICKED_NAMES))
        browser.click("Invite")
        browser.wait_text("Two people would share the namespace berg-eva")
        self.look_on_both("people")
        browser.js("document.querySelector('[aria-invalid]').select()")
        browser.type("berg-eva2")
        browser.click("Invite")
        names = ["berg-eva", "ivan", "student-2", "berg-eva2", "dahl-finn"]
        browser.wait_texts(".links dt strong", names)
        self.clients += [self.node.client(*link.split("/")[-2:]) for link in browser.texts(".links code")]
        self.assertIn("student-2 王 芳 2", browser.texts(".links dt"))
        self.assertNotIn("kurssi", str(self.admin.call("GET", "/auth/namespaces")))

    def test_sizes_take_units(self) -> None:
        sizes = {"4G": 4096, " 1.5 gib": 1536, "1,5GB": 1536, "512": 512, "512m": 512, "1T": 1 << 20, "0": 0, "": None,
                 "1,024": "refused", "0.5M": "refused", "-1": "refused", "4X": "refused"}
        self.browser.js(f"""import("/ui/sizes.js").then(({{ readSize, sizeField }}) => {{
          const control = document.body.appendChild(sizeField("Memory", "refused", "M")).lastChild;
          window.sizes = {list(sizes)}.map((text) => {{
            control.value = text;
            try {{ return readSize(control); }} catch (error) {{ return error.field.name; }}
          }});
        }})""")
        self.assertEqual(sizes, dict(zip(sizes, self.browser.wait("window.sizes"))))

    @ci
    def test_a_restore_an_undo_a_rebuild_without_space_and_a_deletion(self) -> None:
        browser, client = self.browser, self.new_namespace()

        def successor_of(old):
            client.wait(old["uuid"], "deleted")
            new = client.wait("box", "created")
            browser.wait_text(new["uuid"])
            browser.wait_text("Running")
            return new

        box = client.wait(client.create("box")["uuid"], "created")
        self.log_in(client.namespace, "secret")
        self.view("instances", box["uuid"], "snapshots")
        browser.click("Take a snapshot")
        browser.fill("name", "no name")
        browser.click("Take it")
        browser.wait("document.querySelector('[name=name]').ariaInvalid === 'true'")
        browser.fill("name", "before")
        browser.click("Take it")
        browser.click("Restore")
        browser.wait_text("The guest has run since")
        self.assertEqual(["CPUs", "Memory", "Disk"], browser.texts("dialog label"))
        self.look_on_both("restore")
        browser.fill("memory", "96")
        browser.click("Restore", "dialog button")
        box = successor_of(box)
        self.assertEqual(96, box["memory"])
        browser.wait_text("Undo until")
        browser.pick("Undo the rebuild")
        browser.click("Undo", "dialog button")
        box = successor_of(box)
        self.assertEqual(64, box["memory"])

        # The node has room for only one disk of this size.
        size = self.admin.call("GET", f"/nodes/{self.node.name}")["limit"]["disk_gb"] * 2 // 3
        client.call("POST", "/instances/box/restore", {"snapshot": "before", "disk_size": size})
        box = successor_of(box)
        self.addCleanup(client.call, "DELETE", "/instances", {"confirm": True, "purge": True})
        browser.pick("Rebuild")
        browser.wait_text("To keep the data, take a snapshot")
        self.assertIn("for both", " ".join(browser.texts("dialog .problem")))
        self.look_on_both("rebuild")
        browser.click("Rebuild", "dialog button")
        browser.wait("document.querySelector('dialog .error').textContent.includes('for both')")
        self.assertEqual("created", client.show(box["uuid"])["state"])
        browser.click("", "dialog input[name=purge]")
        browser.click("Rebuild", "dialog button")
        box = successor_of(box)

        browser.pick("Delete")
        browser.wait_text("you can bring them back")
        browser.click("Delete", "dialog button")
        browser.wait_texts(".view .notice button", ["Bring back"])

    def test_a_group_fits_its_quota_and_has_a_health_check(self) -> None:
        browser = self.browser
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"cpus": 2, "memory": 2048})
        self.log_in(self.client.namespace, "secret")
        browser.click("Groups")
        browser.click("Create group")
        self.assertEqual("2", browser.wait("document.querySelector('[name=keep]')?.value"))
        browser.click_tile("")
        browser.choose("ready", "it responds")
        with Held(disk_images.qcow2()) as held:
            for name, value in (("name", "web"), ("keep", "3"), ("memory", "64"), ("ready_port", "8080"),
                                ("url", self.offer("slow.qcow2", held))):
                browser.fill(name, value)
            browser.click("Create")
            browser.wait_text("Not enough quota or capacity for all members")
        self.look_on_both("group-form")
        self.assertEqual([], self.client.call("GET", "/groups"))
        browser.fill("keep", "0")
        browser.click("Create")
        browser.wait_text("it responds on port 8080")
        browser.click("Scale")
        browser.fill("keep", "3")
        browser.click("Save")
        browser.wait_text("Not enough quota or capacity for all members")
        browser.click("Cancel")
        browser.pick("Change the health check")
        browser.choose("ready", "its agent")
        browser.click("Save")
        browser.wait_text("Updated the health check of web")
        group = self.client.call("GET", "/groups/web")
        self.assertEqual((0, "agent"), (group["keep"], group["ready"]))
