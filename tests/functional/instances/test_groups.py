# SPDX-License-Identifier: Apache-2.0
"""Groups of instances on three nodes: they keep themselves, change one by one, and give members away."""

import concurrent.futures
import json
import socket
import threading
import time

from support.case import guest
from support.client import DEADLINE, patience
from support.cluster import BOOT, alone, cluster, core, gate, slow, wait_for
from support.group_nodes import GroupNodes
from support.sf_program import SfTest

pytestmark = gate


class Groups(GroupNodes, SfTest):
    """The third node is the one that is lost."""

    prefix, port, netblock = "groups", 15900, "10.14.0.0/24"
    options = {"NODE_LOST_GRACE": "30"}

    @classmethod
    def setUpClass(cls):
        cls.publish_address = f"{cluster().bed.settings['BED_INFRA'].rpartition('.')[0]}.200"
        cls.options = {**cls.options, "PUBLISH_ADDRESS": cls.publish_address}
        super().setUpClass()
        cls.node = cls.nodes[1]

    def create_servers(self, name, keep=1, ready="tcp/80"):
        """A group of guests that count when their web servers answer."""
        image = cluster().images.offer("/groups/tiny.qcow2", guest("tiny"))
        if not any(one["name"] == "served" for one in self.client.call("GET", "/networks")):
            self.client.call("POST", "/networks", {
                "name": "served", "netblock": "10.16.0.0/24", "provide_dhcp": True, "provide_nat": True})
        self.client.call("POST", "/groups", {"name": name, "keep": keep, "ready": ready, "instance": {
            "cpus": 1, "memory": 128, "disk": [{"base": image}], "network": [{"network_uuid": "served"}]}})

    def herd(self, name="web"):
        """The members by their names, as instances."""
        return {member["name"]: self.client.show(member["uuid"]) for member in self.show(name)["members"]}

    @staticmethod
    def nics(members):
        return {name: [(nic["macaddr"], nic["ipv4"]) for nic in member["interfaces"]]
                for name, member in members.items()}

    # ---- kept ------------------------------------------------------------------------------------

    @core
    def test_members_are_spread_and_replaced_with_their_addresses(self):
        self.create()
        self.wait_complete()
        before = self.herd()
        self.assertEqual(["web-1", "web-2", "web-3"], sorted(before))
        self.assertEqual({node.name for node in self.nodes}, {one["node"] for one in before.values()})

        self.client.delete(before["web-2"]["uuid"])
        wait_for(lambda: self.herd().get("web-2", before["web-2"])["uuid"] != before["web-2"]["uuid"], 20,
                 "another web-2 is made", self.show)
        self.wait_complete()
        after = self.herd()
        self.assertEqual(self.nics(before), self.nics(after))
        self.assertEqual(before["web-1"]["uuid"], after["web-1"]["uuid"])

    def test_members_of_a_lost_node_are_made_elsewhere_and_nothing_runs_twice(self):
        lost = self.nodes[2]
        self.keep_role_from(lost)
        self.create(keep=4)
        self.wait_complete()
        before = self.herd()
        there = [one["uuid"] for one in before.values() if one["node"] == lost.name]
        self.assertTrue(there)
        lone = self.client.create("lone", self.image, placed_on=lost.name)["uuid"]
        self.client.wait(lone, "created")
        lost.kill()
        self.wait_state("dead", lost, [self.nodes[0]], 15)
        self.bed.sql(self.database, f"UPDATE nodes SET heartbeat = heartbeat - 60 WHERE name = '{lost.name}';"
                     " SELECT 1")
        wait_for(lambda: not set(there) & {one["uuid"] for one in self.show()["members"]}, 20,
                 "they are replaced", self.show)
        self.wait_complete()
        after = self.herd()
        self.assertNotIn(lost.name, {one["node"] for one in after.values()})
        self.assertEqual(self.nics(before), self.nics(after))
        self.assertEqual("error", self.client.show(lone)["state"])

        self.assertEqual(len(there) + 1, len(lost.domains("--state-running")))
        lost.start()
        wait_for(lambda: self.client.show(lone)["state"] == "created", 15, "the lone one is back", lost.tail)
        wait_for(lambda: len(lost.domains()) == 1, 10, "only the lone instance is left there", lost.tail)

    @slow
    def test_a_member_of_a_frozen_node_is_silent_before_another_one_is_made(self):
        frozen = self.nodes[2]
        self.wait_well()
        for other in self.nodes[:2]:
            self.addCleanup(self.client.call, "POST", f"/nodes/{other.name}/undrain")
            self.client.call("POST", f"/nodes/{other.name}/drain")
        self.create_servers("one")
        before = self.wait_complete("one", BOOT)["members"]
        self.assertEqual([frozen.name], [one["node"] for one in before])
        for other in self.nodes[:2]:
            self.client.call("POST", f"/nodes/{other.name}/undrain")
        self.keep_role_from(frozen)
        address = self.herd("one")["one-1"]["interfaces"][0]["ipv4"]

        def answers():
            said = self.client.call("GET", f"/networks/served/ping/{address}")["stdout"]
            return any(line.startswith("64 bytes") for line in said)
        wait_for(lambda: any(node.services()["networks"] for node in self.nodes[:2] if node.figure(
            "network_services_serving")) and answers(), 30, "it answers")
        self.addCleanup(frozen.thaw)
        frozen.freeze()
        wait_for(lambda: not answers(), 40, "it is silent", self.nodes[0].tail)
        self.assertEqual([before[0]["uuid"]], [one["uuid"] for one in self.show("one")["members"]])
        self.assertEqual(1, len(frozen.domains("--state-running")))
        wait_for(lambda: self.show("one")["members"][0]["uuid"] != before[0]["uuid"], 60, "another one is made",
                 self.nodes[0].tail)
        self.wait_complete("one", BOOT)
        self.assertTrue(answers())
        frozen.thaw()
        wait_for(lambda: not frozen.domains(), 15, "the old one is removed", frozen.tail)
        self.assertTrue(answers())

    # ---- changed ---------------------------------------------------------------------------------

    def test_a_change_is_made_one_by_one_and_a_bad_image_costs_no_member(self):
        self.create()
        self.wait_complete()
        before = self.herd()
        self.client.call("POST", "/groups/web", {"instance": {"memory": 80}})
        fewest, deadline = 3, time.monotonic() + patience(self.complete_within)
        while not (group := self.show())["complete"]:
            self.assertLess(time.monotonic(), deadline, group)
            fewest = min(fewest, sum(member["state"] in ("ready", "outdated") for member in group["members"]))
            time.sleep(0.02)  # A replacement takes many times as long.
        self.assertEqual(2, fewest)
        after = self.herd()
        self.assertEqual({80}, {one["memory"] for one in after.values()})
        self.assertEqual(self.nics(before), self.nics(after))

        self.client.call("POST", "/groups/web", {"instance": {"disk": [{"base": f"{self.image}.missing"}]}})
        problem = wait_for(lambda: self.show()["problem"], 30, "it says what is wrong", self.show)
        self.assertRegex(problem, r"^web-\d: .*404")
        self.assertEqual((0, 3), (self.show()["members_ready"], self.show()["members_serving"]))
        upload = self.client.call("POST", "/upload")["uuid"]
        self.client.call("POST", f"/upload/{upload}", b"no disk")
        junk = self.client.call("POST", "/artifacts/upload/junk", {"upload_uuid": upload})["source_url"]
        self.assertIn("not a disk image",
                      self.client.refused(400, "POST", "/groups/web", {"instance": {"disk": [{"base": junk}]}}))
        self.nodes[0].wait_problem("group system/web: .*404")
        left = [one for one in self.herd().values() if one["uuid"] in {old["uuid"] for old in after.values()}]
        self.assertEqual([("created", 80)] * 3, [(one["state"], one["memory"]) for one in left])
        self.client.call("POST", "/groups/web/undo")
        self.wait_complete()
        again = self.herd()
        self.assertEqual(self.nics(before), self.nics(again))
        self.assertLessEqual({one["uuid"] for one in left}, {one["uuid"] for one in again.values()})

    @slow
    def test_each_request_is_answered_during_a_change(self):
        self.create_servers("www", 5)
        self.client.call("POST", "/groups/www/ports", {"port": 8088, "to": 80})
        self.wait_complete("www", 3 * BOOT)
        answers, stop = [], threading.Event()

        def ask():
            while not stop.wait(1):
                answers.append(self.bed.run("infra", "sh", "-c",
                                            f"curl -sS -m 10 http://{self.publish_address}:8088/ 2>&1 || true"))
        asking = threading.Thread(target=ask)
        asking.start()
        try:
            self.client.call("POST", "/groups/www", {"instance": {"memory": 144}})
            self.wait_complete("www", 5 * BOOT)
        finally:
            stop.set()
            asking.join()
        print(f"{len(answers)} requests", end=" ", flush=True)
        self.assertGreater(len(answers), 10)
        self.assertEqual([], [one for one in answers if "hostname=www-" not in one])

    def test_a_published_port_is_the_health_check_and_open_connections_have_their_time(self):
        self.replace_under_open_connections(pause=0)

    @slow
    @alone
    def test_open_connections_have_two_of_their_five_seconds(self):
        self.replace_under_open_connections(pause=2)

    def replace_under_open_connections(self, pause):
        self.create_servers("www", 2, ready=None)
        self.client.call("POST", "/groups/www/ports", {"port": 8089, "to": 80})
        self.wait_complete("www", BOOT)
        old = self.herd("www")
        for member in old.values():
            self.client.wait_console(member["uuid"], "TINY BOOTED", BOOT)
        connections = [self.enterContext(socket.create_connection((self.publish_address, 8089), DEADLINE)) for _ in old]
        self.client.call("POST", "/groups/www", {"instance": {"disk": [{"base": self.image}]}})
        self.client.wait(old["www-1"]["uuid"], "delete-wait")
        time.sleep(pause)
        for connection in connections:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        self.assertEqual([b"HTTP/1"] * 2, [connection.recv(6) for connection in connections])
        wait_for(lambda: "www-1 is not accepting connections on port 80" in str(self.show("www")), 60, "it waits")
        group = self.show("www")
        self.assertEqual(("tcp/80", False, 1), (group["ready"], group["complete"], group["members_serving"]))
        self.assertEqual("created", self.client.show(old["www-2"]["uuid"])["state"])

    def test_a_drained_node_is_left_if_there_is_room_elsewhere(self):
        self.create(keep=2)
        self.wait_complete()
        drained = next(iter(self.herd().values()))["node"]
        self.addCleanup(self.client.call, "POST", f"/nodes/{drained}/undrain")
        self.client.call("POST", f"/nodes/{drained}/drain")
        wait_for(lambda: drained not in {one["node"] for one in self.show()["members"]}, 40, "it is left", self.show)
        self.wait_complete()

    @slow
    def test_a_member_counts_when_its_port_answers(self):
        self.create_servers("www")
        member = wait_for(lambda: self.show("www")["members"], 20, "it is made", self.nodes[0].tail)[0]["uuid"]
        self.client.wait(member, "created")
        self.assertEqual(["starting"], [one["state"] for one in self.show("www")["members"]])
        self.wait_complete("www", BOOT)
        self.client.call("POST", f"/instances/{member}/poweroff")
        wait_for(lambda: not self.show("www")["complete"], 20, "it does not count when it is off", self.nodes[0].tail)

    # ---- given away ------------------------------------------------------------------------------

    @core
    def test_members_are_taken_and_their_places_filled(self):
        self.create("pool", 2)
        self.wait_complete("pool")
        before = self.herd("pool")
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            answers = list(threads.map(lambda i: self.nodes[i % 3].client().request(
                "POST", "/groups/pool/take", {"name": f"ci-{i}"}), range(4)))
        taken = [answer.json for answer in answers if answer.status == 200]
        self.assertGreaterEqual(len(taken), 2)
        self.assertEqual(len(taken), len({one["uuid"] for one in taken}))
        for answer in answers:
            if answer.status != 200:
                self.assertEqual((503, "5"), (answer.status, answer.headers["Retry-After"]))
        self.assertLessEqual({one["uuid"] for one in before.values()}, {one["uuid"] for one in taken})
        # The first node may still show members that were taken through other nodes.
        wait_for(lambda: not {one["uuid"] for one in taken} & {one["uuid"] for one in self.show("pool")["members"]},
                 10, "they have left the group", lambda: self.show("pool"))
        self.wait_complete("pool")
        addresses = [nic["ipv4"] for one in [*taken, *self.herd("pool").values()] for nic in one["interfaces"]]
        self.assertEqual(len(addresses), len(set(addresses)))
        self.assertNotIn("group_uuid", self.client.show(taken[0]["uuid"]))

    @slow
    def test_the_agent_of_a_taken_instance_adds_a_key(self):
        image = cluster().images.offer("/groups/tiny.qcow2", guest("tiny"))
        self.client.call("POST", "/groups", {"name": "desks", "keep": 1, "ready": "agent", "instance": {
            "cpus": 1, "memory": 128, "disk": [{"base": image}], "side_channels": ["sf-agent"]}})
        self.wait_complete("desks", BOOT)
        key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELmegp7ELkkFNLkNxJP8CSgZw7GIqIDS7K0XNV5xoz3 it's ada"
        self.sf("group", "take", "desks", "desk-7", "--sshkeydata", key)
        home = "$(grep ^root: /etc/passwd | cut -d: -f6)"  # The agent has no HOME.
        self.assertIn(f"\n{key}\n", self.sf("instance", "execute", "desk-7", f"cat {home}/.ssh/authorized_keys"))
        self.assertEqual(key, self.client.show("desk-7")["ssh_key"])
        self.sf("instance", "rebuild", "desk-7")
        self.assertEqual(key, self.client.show("desk-7")["ssh_key"])

    # ---- as people use it ------------------------------------------------------------------------

    def test_sf_group(self):
        self.client.call("POST", "/networks", {"name": "open", "netblock": "10.15.0.0/24", "provide_nat": True})

        def sf(*words):
            return self.sf("--json", "group", *words)

        shown = json.loads(sf("create", "web", "--keep", "2", "1", "64", "--force", "-d", self.image, "-n", "open"))
        self.assertEqual((True, 2), (shown["complete"], shown["members_ready"]))
        rolled = json.loads(sf("roll", "web"))
        self.assertEqual(4, len({one["uuid"] for one in shown["members"] + rolled["members"]}))
        self.assertEqual(3, json.loads(sf("set", "web", "--keep", "3"))["members_ready"])
        status, shown = self.on_terminal("group", "set", "web", "--memory", "80")
        self.assertEqual((0, True), (status, "memory: 64 -> 80" in shown), shown)
        self.assertEqual(["sf-agent"], self.herd()["web-1"]["side_channels"])
        sf("undo", "web")
        self.assertEqual(64, json.loads(sf("show", "web"))["instance"]["memory"])
        published = json.loads(sf("publish", "web", "80:8080"))
        self.assertEqual((80, 8080), (published["port"], published["to"]))
        self.assertIn("already", self.client.refused(
            409, "POST", f"/instances/{self.herd()['web-1']['uuid']}/ports", {"port": 80}))
        self.assertEqual("ci-7", json.loads(sf("take", "web", "ci-7"))["name"])
        sf("delete", "web")
        self.assertEqual(["ci-7"], [one["name"] for one in self.node.client().call("GET", "/instances")])

    def test_what_cannot_be_a_group_is_refused(self):
        member = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
        for status, text, fields in (
                (400, "image is missing", {"instance": {}}),
                (400, "ready must be created, agent or tcp/PORT", {"ready": "tcp/0", "instance": member}),
                (400, "instance.placed_on is not a known field", {"instance": {**member, "placed_on": "x"}}),
                (400, "only a group of one", {"keep": 2, "instance": {
                    **member, "network": [{"network_uuid": "herd", "address": "10.14.0.9"}]}}),
                (400, "name must be", {"name": "a b", "instance": member}),
                (404, "network none not found", {"instance": {**member, "network": [{"network_uuid": "none"}]}})):
            with self.subTest(text):
                self.assertIn(text, self.client.refused(status, "POST", "/groups", {"name": "web", **fields}))
        self.client.refused(404, "GET", "/groups/web")
        self.create(keep=0)
        self.assertIn("already", self.client.refused(409, "POST", "/groups", {"name": "web", "instance": member}))
        self.client.refused(409, "POST", "/groups/web/undo")
        self.client.refused(503, "POST", "/groups/web/take", {"name": "ci"})
