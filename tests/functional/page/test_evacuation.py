# SPDX-License-Identifier: Apache-2.0
"""An administrator empties a node, and recovers the instances of a lost one, on the node's page."""

from support import disk_images
from support.cluster import SYSTEM_KEY, Node, cluster, gate, wait_for
from support.in_browser import InBrowser
from support.three_nodes import ThreeNodes

pytestmark = gate
PLAN = "dialog [data-title=Plan]"


class Evacuation(InBrowser, ThreeNodes):
    prefix, port, hosts = "evac", 24180, ("h1", "h2")

    def asked(self) -> Node:
        return self.nodes[0]

    def test_a_drain_moves_what_can_move_and_a_recovery_restores_what_has_a_snapshot(self) -> None:
        browser, (first, second) = self.browser, self.nodes
        admin, image = first.client(), cluster().images.offer("/evac/empty.qcow2", disk_images.qcow2())
        self.wait_well()
        admin.call("POST", f"/nodes/{first.name}/drain")
        for name, fields in (("free", {}), ("pinned", {"placed_on": second.name})):
            admin.wait(admin.create(name, image, **fields)["uuid"], "created")
        admin.call("POST", "/instances/free/poweroff")  # Its disk has no system that could shut down.
        admin.call("POST", f"/nodes/{first.name}/undrain")

        self.log_in("system", SYSTEM_KEY)
        browser.click(second.name, ".list a")
        browser.click("Drain")
        browser.wait_text(f"Drain node {second.name}?")
        self.assertRegex(" | ".join(sorted(browser.texts(PLAN))),
                         rf"moves to {first.name}, and stays off \| stays: .*pin")
        self.look_on_both("drain")
        browser.click("Drain", "dialog button")
        browser.wait_texts("[data-title=Move]", ["Not moving"])
        self.look_on_both("drained")
        wait_for(lambda: "restart" not in admin.show("free"), 60, "the move is complete")
        self.assertEqual([first.name, second.name], [admin.show(name)["node"] for name in ("free", "pinned")])

        browser.click("Undrain")
        browser.wait_texts(".title button", ["Drain"])
        admin.wait(admin.create("empty", image, placed_on=second.name)["uuid"], "created")
        admin.take_named_snapshot(admin.show("pinned")["uuid"], "monday")
        blob = admin.call("GET", "/instances/pinned/named-snapshots")[0]["disks"][0]["blob_uuid"]
        wait_for(lambda: first.name in admin.call("GET", f"/blobs/{blob}")["locations"], 60, "it has a second replica")
        second.stop()
        for domain in second.domains("--state-running"):
            second.virsh("destroy", domain)
        browser.click("Recover")
        browser.wait_text(f"Recover the instances of {second.name}?")
        self.assertRegex(" | ".join(sorted(browser.texts(PLAN))), r"has no snapshot \| is restored from monday")
        self.look_on_both("recover")
        for rebuilds, outcome in ((False, "1 restored, 1 skipped"), (True, "1 rebuilt")):
            if rebuilds:
                browser.click("Recover")
                browser.click("", "dialog [name=rebuild]")
            browser.click("", "dialog [name=is_off]")
            browser.click("Recover", "dialog button")
            browser.wait_text(f"Recover: {outcome}")
            browser.click("Close")
        self.assertEqual([(first.name, "running")] * 2,
                         [(one["node"], one["status"]) for one in map(admin.show, ("pinned", "empty"))])
