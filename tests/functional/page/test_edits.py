# SPDX-License-Identifier: Apache-2.0
"""An edit on the page sends only what the user has changed, and never creates. An addition replaces nothing unasked.
The API plays a second user, who changes the object while a dialog is open."""

import time

from support import disk_images
from support.cluster import ci, gate, logs
from support.page_case import JobTest

pytestmark = gate
SOURCE = "203.0.113.0/24"


class Edits(JobTest):
    def limits_of(self, client) -> dict:
        return self.admin.call("GET", f"/auth/namespaces/{client.namespace}")["limits"]

    def set_limits(self, client, **limits) -> None:
        self.admin.call("PUT", f"/auth/namespaces/{client.namespace}/limits", limits)

    def wait_outcome(self) -> str:
        """Returns the error of the dialog, or nothing if it has closed."""
        return self.browser.wait("!document.querySelector('dialog') ? [''] :"
                                 " [...document.querySelectorAll('dialog .error:not(:empty)')].slice(0, 1)"
                                 ".map((one) => [one.textContent])[0]")[0]

    @ci
    def test_a_port_that_was_closed_meanwhile_stays_closed(self) -> None:
        browser, box = self.browser, self.make_box(network=[{"network_uuid": "default"}])
        ports = f"/instances/{box['uuid']}/ports"
        self.client.call("POST", ports, {"port": 8081, "to": 80})
        self.be_user("instances", box["uuid"], "network")
        browser.click("Sources of port 8081")
        browser.fill("from", SOURCE)
        self.client.call("DELETE", f"{ports}/8081")
        self.submit("Save")
        error = self.wait_outcome()
        self.assertEqual([], self.client.call("GET", ports))
        self.assertIn("port 8081 no longer exists", error)

    @ci
    def test_an_address_that_was_released_meanwhile_stays_released(self) -> None:
        browser, box = self.browser, self.make_box(network=[{"network_uuid": "default"}])
        nic = f"/interfaces/{box['interfaces'][0]['uuid']}"
        self.client.call("POST", f"{nic}/float", {"ports": [22]})
        self.be_user("instances", box["uuid"], "network")
        browser.click("Open ports")
        browser.fill("ports", "22, 443")
        self.client.call("POST", f"{nic}/defloat")
        self.submit("Save")
        error = self.wait_outcome()
        self.assertIsNone(self.client.call("GET", nic)["floating"])
        self.assertIn("no longer exists", error)

    @ci
    def test_a_port_is_not_published_over_one_with_sources(self) -> None:
        browser, box = self.browser, self.make_box(network=[{"network_uuid": "default"}])
        self.client.call("POST", f"/instances/{box['uuid']}/ports", {"port": 80, "from": [SOURCE]})
        self.be_user("instances", box["uuid"], "network")
        browser.click("Publish a port")
        browser.fill("port", "80")
        browser.fill("from", "198.51.100.0/24")
        self.submit("Publish")
        self.assertIn("already published", browser.error_at("port"))
        self.assertEqual([SOURCE], self.client.call("GET", f"/instances/{box['uuid']}/ports")[0]["from"])
        self.finish("Cancel")
        browser.click("Add an interface")
        self.finish("Add")
        self.assertEqual(2, len(self.client.show(box["uuid"])["interfaces"]))

    def test_a_quota_for_several_changes_only_the_typed_limit(self) -> None:
        browser, ann, bob = self.browser, self.client, self.new_namespace()
        self.set_limits(ann, cpus=2, memory=1024, disk=30)
        self.set_limits(bob, cpus=4, memory=4096, networks=1)
        self.be_admin("namespaces")
        self.select(ann.namespace, bob.namespace)
        browser.click("Set quota", ".chosen button")
        browser.fill("cpus", "8")
        self.finish("Save")
        self.assertEqual([{"cpus": 8, "memory": 1024, "disk": 30}, {"cpus": 8, "memory": 4096, "networks": 1}],
                         [self.limits_of(ann), self.limits_of(bob)])

    def test_nested_virtualization_for_several_that_differ_changes_only_after_a_click(self) -> None:
        browser, both = self.browser, (self.client, self.new_namespace())
        self.be_admin("namespaces")
        for clicks, allowed in ((0, [True, False]), (1, [True, True]), (2, [False, False])):
            for client, before in zip(both, (True, False)):
                self.set_limits(client, nested_virtualization=before)
            browser.reload()
            self.select(*(client.namespace for client in both))
            browser.click("Set quota", ".chosen button")
            for _ in range(clicks):
                browser.click("Allow nested virtualization", "dialog label")
            self.finish("Save")
            views = [self.admin.call("GET", f"/auth/namespaces/{client.namespace}") for client in both]
            self.assertEqual(allowed, [view["nested_virtualization"] for view in views])

    def test_the_default_quota_counts_as_a_limit_and_outlasts_a_grant(self) -> None:
        browser, tenant = self.browser, self.new_namespace(has_default_quota=True)
        self.be_admin("namespaces", tenant.namespace)
        browser.click("Set quota")
        browser.click("Allow nested virtualization", "dialog label")
        self.finish("Save")
        browser.wait_text("Nested virtualization")
        messages = [event["message"] for event in tenant.call("GET", "/events")]
        self.assertEqual(["limits set: nested_virtualization=true"], [one for one in messages if "limits" in one])
        self.assertIn("half of the cluster", browser.text())
        self.assertNotRegex(browser.text(), "No limits|without a limit")

    def test_a_quota_that_is_typed_back_after_a_partial_failure_is_not_called_unchanged(self) -> None:
        browser, ann, bob = self.browser, self.client, self.new_namespace()
        for client in (ann, bob):
            self.set_limits(client, cpus=2)
        self.be_admin("namespaces")
        self.select(ann.namespace, bob.namespace)
        browser.click("Set quota", ".chosen button")
        shown = browser.wait("(one => one && [one.value])(document.querySelector('dialog [name=cpus]'))")[0]
        browser.fill("cpus", "4")
        self.set_limits(bob, cpus=3)
        self.submit("Save")
        browser.wait_text("1 of 2 failed")
        browser.fill("cpus", shown)
        self.finish("Save")
        self.assertRegex(browser.wait("document.getElementById('said').textContent"), "1 of 2")

    def test_a_limit_that_was_changed_meanwhile_is_not_overwritten(self) -> None:
        browser = self.browser
        self.set_limits(self.client, cpus=2, disk=30)
        self.be_admin("namespaces", self.client.namespace)
        browser.click("Set quota")
        self.finish("Save")
        browser.wait_text("Nothing was changed")
        browser.click("Set quota")
        browser.fill("cpus", "8")
        self.set_limits(self.client, cpus=3, disk=50)
        self.submit("Save")
        self.assertIn("was changed in the meantime", self.wait_outcome())
        browser.fill("cpus", "2")
        browser.fill("instances", "5")
        self.finish("Save")
        self.assertEqual({"cpus": 3, "disk": 50, "instances": 5}, self.limits_of(self.client))

    def test_a_group_that_was_scaled_meanwhile_keeps_its_size(self) -> None:
        group = {"name": "web", "keep": 0, "instance": {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": []}}
        route = f"/groups/{self.client.call('POST', '/groups', group)['uuid']}"
        self.addCleanup(self.client.call, "DELETE", route)
        self.be_user("groups", "web")
        self.browser.click("Scale")
        self.browser.fill("keep", "2")
        self.client.call("POST", route, {"keep": 1})
        self.submit("Save")
        self.assertIn("group web was changed in the meantime", self.wait_outcome())
        self.assertEqual(1, self.client.call("GET", route)["keep"])

    def test_a_reach_is_a_choice(self) -> None:
        browser = self.browser
        network = self.client.call("POST", "/networks", {"name": "lab", "netblock": "auto"})["uuid"]
        self.be_user("networks", network)
        for choice, reach, shown in (("nothing", [], "nothing"), ("the internet", ["internet"], "internet"),
                                     ("everything", None, None)):
            browser.pick("Change reach")
            browser.choose("reach", "a list")
            browser.fill("destinations", "everything")
            self.submit("Change")
            self.assertIn("not a destination", browser.error_at("destinations"))
            browser.choose("reach", choice)
            self.finish("Change")
            self.assertEqual(reach, self.client.call("GET", f"/networks/{network}")["reach"])
            if shown:
                browser.wait(f"[...document.querySelectorAll('dd')].some((one) => one.textContent === '{shown}')")

    def test_metadata_and_dns_records_are_replaced_only_after_a_question(self) -> None:
        browser = self.browser
        route = "/networks/" + self.client.call(
            "POST", "/networks", {"name": "lab", "netblock": "10.0.0.0/24", "provide_dns": True})["uuid"]
        self.client.call("PUT", f"{route}/metadata/constructor", {"value": "10.0.0.8"})
        self.client.call("POST", f"{route}/dns", {"name": "db", "value": "10.0.0.8"})
        self.be_user("networks", "lab")
        for opener, control, name, button, stored in (
                ("Add metadata", "key", "constructor", "Save", lambda: self.client.call("GET", route)["metadata"]),
                ("Add DNS record", "name", "db", "Add", lambda: self.client.call("GET", f"{route}/dns"))):
            browser.click(opener)
            browser.fill(control, name)
            browser.fill("value", "10.0.0.9")
            for answer, value in (("Cancel", "10.0.0.8"), ("Replace", "10.0.0.9")):
                self.submit(button)
                browser.wait_text("It already exists")
                self.submit(answer)
                browser.wait_text("This is already in use" if answer == "Cancel" else f"Replaced {opener[4:]} {name}")
                self.assertIn(value, str(stored()))

        browser.click("Change the metadata constructor")
        browser.fill("value", "again")
        self.client.call("DELETE", f"{route}/metadata/constructor")
        self.submit("Save")
        self.assertIn("no longer exists", self.wait_outcome())
        self.assertEqual({}, self.client.call("GET", route)["metadata"])

    @ci
    def test_deleting_the_metadata_called_dot_dot_does_not_delete_its_instance(self) -> None:
        box = self.make_box(metadata={"..": "up"})
        self.be_user("instances", box["uuid"], "metadata")
        self.browser.click("Delete the metadata ..")
        self.browser.wait_text("A browser cannot use the names")
        self.assertEqual("created", self.client.show(box["uuid"])["state"])

    def test_a_key_is_long_and_is_replaced_only_after_a_question(self) -> None:
        browser = self.browser
        self.be_admin("namespaces", self.client.namespace)
        browser.click("Add key")
        browser.fill("key_name", "k")
        browser.fill("key", "short")
        self.submit("Add")
        self.assertIn("at least 12", browser.error_at("key"))
        browser.fill("key", "a much longer one")
        self.submit("Add")
        browser.wait_text("Replace the key k?")
        self.client.log_in()
        self.finish("Replace")
        self.node.client(self.client.namespace, "a much longer one").log_in()

    @ci
    def test_an_upload_takes_the_name_of_its_file_and_asks_before_it_replaces_an_image(self) -> None:
        browser, files = self.browser, [logs() / name for name in ("first.qcow2", "second.qcow2")]
        for file in files:
            file.write_bytes(disk_images.qcow2())
            self.addCleanup(file.unlink)
        self.be_user("images")
        for is_repeat in (False, True):
            browser.click("Upload a file")
            for file in files:
                browser.give("file", file)
                self.assertEqual(file.stem, browser.value("name"))
            self.submit("Upload")
            if is_repeat:
                browser.wait_text("Replace the image second?")
                self.submit("Replace")
            browser.wait("!document.querySelector('dialog')")
        self.assertIn("second", [one["name"] for one in self.client.call("GET", "/images?all=true")])

    def test_tags_have_their_own_dialog_and_their_filter_outlasts_back(self) -> None:
        browser, box = self.browser, self.make_box(metadata={"tags": ["old"]})
        self.make_box("other")
        self.be_user()
        browser.pick("Tags", row="box")
        browser.click("old", "dialog label")
        browser.fill("tags", "web, db")
        self.client.call("POST", f"/instances/{box['uuid']}/tags", {"add": ["theirs"]})
        self.finish("Save")
        self.assertEqual(["theirs", "web", "db"], self.client.show(box["uuid"])["metadata"]["tags"])
        browser.choose("tag", "Tag web")
        browser.click("box")
        browser.wait_text("Console output")
        browser.back()
        browser.wait_text("1 of 2 instances")

    def test_delete_later_shows_the_time_that_is_set(self) -> None:
        browser, box = self.browser, self.make_box()["uuid"]
        self.be_user()
        browser.pick("Delete later", row="box")
        browser.fill("hours", "2")
        self.finish("Save")
        browser.wait_text("deleted in 2 h")
        browser.pick("Delete later", row="box")
        self.assertAlmostEqual(2, float(browser.value("hours")), delta=0.1)
        browser.fill("hours", "0")
        self.submit("Save")
        self.assertIn("at least a minute", browser.error_at("hours"))
        self.assertAlmostEqual(time.time() + 7200, self.client.show(box)["delete_at"], delta=360)
        browser.fill("hours", "")
        self.finish("Save")
        browser.wait_text("box will be kept")
        self.assertIsNone(self.client.show(box)["delete_at"])
