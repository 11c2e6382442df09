# SPDX-License-Identifier: Apache-2.0
"""A node leaves the cluster, and takes no file along unless the operator accepts that."""

import concurrent.futures

from support import disk_images
from support.cluster import SYSTEM_KEY, Node, cluster, slow, wait_for
from support.in_browser import InBrowser
from support.sf_program import REFUSED, SfCommands
from support.three_nodes import ThreeNodes


class RetiringCase(SfCommands, ThreeNodes):
    """The first node stays. It is drained at first, so only the two others get the files of a test."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.second, cls.third = cls.nodes
        cls.client = cls.admin

    def setUp(self) -> None:
        for node in self.nodes:
            if not node.running():
                node.lift_refusal()
        super().setUp()
        self.wait_well()
        self.drain_only(self.node)
        self.addCleanup(self.here.call, "DELETE", "/artifacts", {"confirm": True})

    def drain_only(self, *drained: Node) -> None:
        for node in self.nodes:
            self.admin.call("POST", f"/nodes/{node.name}/{'drain' if node in drained else 'undrain'}")
        wanted = [node in drained for node in self.nodes]
        for client in [node.client() for node in self.nodes]:
            wait_for(lambda: [one["drained"] for one in client.call("GET", "/nodes")] == wanted, 10,
                     "it knows the drained nodes")

    def drain_and_await_verification(self, node: Node) -> None:
        self.admin.call("POST", f"/nodes/{node.name}/drain")
        path = f"/nodes/{node.name}/contents"
        wait_for(lambda: not any(file["verifying"] for file in self.admin.call("GET", path)["files"]), 30,
                 "the other replicas are verified")

    def upload(self, name: str, node: Node) -> str:
        client = node.client("team", "secret")
        upload = client.call("POST", "/upload")["uuid"]
        client.request("POST", f"/upload/{upload}", disk_images.raw(name.encode()),
                       {"Content-Type": "application/octet-stream"})
        return client.call("POST", f"/artifacts/upload/{name}", {"upload_uuid": upload})["blob_uuid"]

    def store_on_both(self, name: str) -> str:
        blob = self.upload(name, self.second)
        wait_for(lambda: self.here.call("GET", f"/blobs/{blob}")["locations"] == [self.second.name, self.third.name],
                 30, "both undrained nodes have it", self.third.tail)
        return blob

    def stop(self, *nodes: Node) -> None:
        for node in nodes:
            node.stop()
            self.wait_state("left", node, [self.node], 10)


class Retiring(RetiringCase):
    prefix, port = "retiring", 23900

    def test_drained_nodes_give_their_files_away(self) -> None:
        blob = self.store_on_both("kept")
        self.drain_and_await_verification(self.second)
        self.assertRegex(self.typed("node", "drain", self.second.name)[1], "(?s)Nothing in use is left.*node undrain")
        self.drain_and_await_verification(self.third)
        self.warns("No undrained node has 1 file (sf://upload/team/kept)", "node", "drain", self.third.name)
        self.sf("node", "undrain", self.node.name)
        wait_for(lambda: not self.admin.call("GET", f"/nodes/{self.third.name}/contents")["files"], 30,
                 "it is copied", self.node.tail)
        self.stop(self.second, self.third)
        self.warns("sudo sf-node rotate-secrets", "node", "delete", self.second.name, self.third.name)
        self.assertEqual(disk_images.raw(b"kept"), self.here.request("GET", f"/blobs/{blob}/data").data)

    def test_a_drain_names_the_disks_that_a_removal_would_lose(self) -> None:
        client = self.node.client()
        uuid = client.create("box", placed_on=self.second.name)["uuid"]
        client.wait(uuid, "created")
        client.call("DELETE", f"/instances/{uuid}")
        self.addCleanup(client.call, "DELETE", f"/kept-disks/{uuid}")
        client.wait(uuid, "deleted")
        self.assertRegex(self.typed("node", "drain", self.second.name)[1],
                         r"ends the undo for 1 kept disk set \(system/box/deleted-")
        self.assertNotIn("undo", self.typed("node", "drain", self.third.name)[1])

    def test_the_last_copy_goes_only_by_force_and_its_owner_sees_that(self) -> None:
        self.store_on_both("nightly")
        self.stop(self.second, self.third)

        def delete(node: Node) -> tuple[int, str]:
            return self.node.client().request("DELETE", f"/nodes/{node.name}").status, node.name

        with concurrent.futures.ThreadPoolExecutor() as pool:
            by_status = dict(pool.map(delete, (self.second, self.third)))
        self.assertEqual({200, 409}, set(by_status))
        self.assertIn("last copy of sf://upload/team/nightly", self.fails(REFUSED, "node", "delete", by_status[409]))
        self.assertNotIn("MISSING", self.sf("image", "list", client=self.here))
        self.warns("rotate-secrets", "node", "delete", by_status[409], "--force")

        self.assertRegex(self.sf("image", "list", client=self.here), r"nightly .* FILE MISSING")
        self.warns("the file of nightly is missing", "image", "show", "nightly", client=self.here)
        wait_for(lambda: "nightly: its file is missing" in self.run_sf("status", client=self.here).stdout, 5,
                 "her status names it")
        self.assertNotIn("nightly", str(self.node.client("strangers", "secret").call("GET", "/status")))
        self.upload("nightly", self.node)
        self.assertNotIn("MISSING", self.sf("image", "list", client=self.here))

    def test_a_named_image_from_a_url_is_protected_like_an_upload(self) -> None:
        self.drain_only(*self.nodes)
        url = cluster().images.offer("/retiring/web", disk_images.raw(b"web"))
        self.sf("image", "add", "web", url, client=self.here, SHAKENFIST_API_URL=self.second.url)
        self.warns("(sf://label/team/web)", "node", "drain", self.second.name)
        self.sf("node", "undrain", self.third.name)
        wait_for(lambda: not self.admin.call("GET", f"/nodes/{self.second.name}/contents")["files"], 30,
                 "it is copied", self.third.tail)
        self.stop(self.second, self.third)
        self.admin.call("DELETE", f"/nodes/{self.second.name}")
        self.assertIn("last copy of sf://label/team/web",
                      self.admin.refused(409, "DELETE", f"/nodes/{self.third.name}"))
        self.admin.call("DELETE", f"/nodes/{self.third.name}", {"force": True})
        self.assertTrue(self.here.call("GET", "/images/web")["missing"])

    @slow
    def test_a_lost_node_needs_no_force_and_its_copies_do_not_count(self) -> None:
        self.store_on_both("lost")
        self.stop(self.second)
        self.third.kill()
        self.wait_state("dead", self.third, [self.node], 30)
        self.bed.sql(self.database,
                     f"UPDATE nodes SET heartbeat = heartbeat - 3600 WHERE name <> '{self.node.name}'; SELECT 1")
        self.assertIn("last copy", self.admin.refused(409, "DELETE", f"/nodes/{self.second.name}"))
        self.admin.call("DELETE", f"/nodes/{self.second.name}", {"force": True})
        self.admin.call("DELETE", f"/nodes/{self.third.name}")

    def test_an_instance_moves_by_the_printed_commands_and_a_terminal_asks_before_it_goes(self) -> None:
        old = self.here.create("box", None, placed_on=self.second.name)["uuid"]
        self.here.wait(old, "created")
        self.sf("instance", "poweroff", old)
        self.assertIn(old, self.bed.run(self.second.host, "ls", "/var/log/libvirt/qemu"))
        drain = "node", "drain", self.second.name
        self.assertIn(f"sf node drain {self.second.name} --move", self.run_sf(*drain).stderr)
        self.assertIn("sf instance set NAMESPACE/NAME -p any", self.run_sf(*drain, "--move").stderr)
        self.sf("instance", "set", "team/box", "-p", "any")
        self.run_sf(*drain, "--move").check_returncode()
        self.assertEqual(self.third.name, self.here.show("box")["node"])
        self.sf("instance", "set", "team/box", "-p", self.third.name)
        self.assertEqual("off", self.here.show("box")["power_state"])
        taken = self.here.take_named_snapshot("box", "moved")
        self.drain_only(self.second)
        wait_for(lambda: len(self.admin.call("GET", f"/blobs/{taken['disks'][0]['blob_uuid']}")["locations"]) > 1, 30,
                 "another node has the snapshot")
        self.assertEqual(self.third.name, self.here.call("GET", "/instances/box")["node"])
        wait_for(lambda: old not in self.bed.run(self.second.host, "ls", "/var/log/libvirt/qemu"), 30,
                 "libvirt's log is gone")

        self.stop(self.third)
        said = self.fails(REFUSED, "node", "delete", self.third.name, "--yes")
        self.assertIn("still has 1 instance (team/box)", said)
        status, shown = self.typed("node", "delete", self.third.name, "--force", keys="n\n")
        self.assertEqual(REFUSED, status, shown)
        self.assertIn("with 1 instance (team/box). Continue?", shown)
        self.assertIn("have snapshots: team/box", shown)
        self.assertEqual(0, self.typed("node", "delete", self.third.name, "--force", "--yes")[0])
        wait_for(lambda: not self.here.call("GET", "/instances"), 5, "the instance is deleted")
        self.warns("binding to a node is not restored", "instance", "restore", "team/box", "--stopped")
        self.sf("instance", "delete", "team/box")


@slow
class OnThePage(InBrowser, RetiringCase):
    prefix, port = "retiringpage", 23950

    def asked(self) -> Node:
        return self.node

    def test_it_names_what_is_left_and_what_is_missing(self) -> None:
        browser = self.browser
        self.store_on_both("nightly")
        for node in self.nodes:
            self.drain_and_await_verification(node)
        self.log_in("system", SYSTEM_KEY)
        self.view("cluster", self.node.name)
        browser.wait_text("Nothing on this node is still in use")
        self.view("cluster", self.third.name)
        browser.wait_text("Waiting for an undrained node with enough disk space to copy 1 file")
        self.look_on_both("drained")
        self.stop(self.second, self.third)
        self.admin.call("DELETE", f"/nodes/{self.second.name}")
        browser.pick("Delete")
        browser.wait_text("This node has the last replica of 1 file")
        browser.click("Delete", "dialog button")
        browser.wait_text("accept the loss with --force")
        self.look_on_both("delete-node")
        browser.click("Accept the loss of these files", "dialog label")
        browser.click("Delete", "dialog button")
        browser.wait_text(f"Deleted node {self.third.name}")
        browser.click("Log out")
        self.log_in("team", "secret")
        self.view("images")
        browser.wait_text("Missing")
