# SPDX-License-Identifier: Apache-2.0
"""In a namespace with stop-after, a stopped instance gives back its CPUs and memory, and a start claims them again."""

import collections
import concurrent.futures
import os
import time
import uuid

from support.client import Client
from support.cluster import core, gate, slow, wait_for
from support.sf_program import NOT_ALLOWED, REFUSED, USAGE, SfCommands
from support.three_nodes import ThreeNodes

pytestmark = gate
SPACES = "/auth/namespaces"
HOUR = 3600
NODE_CPUS = 4


class SmallCluster(SfCommands, ThreeNodes):
    """Each test has a new namespace with stop-after, on empty nodes whose guests are those of libvirt's test driver."""

    options = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": str(NODE_CPUS / os.cpu_count())}

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.node, self.admin = self.nodes[0], self.nodes[0].client()
        self.client = self.make_namespace()
        self.set_stop_after(HOUR)

    def make_namespace(self) -> Client:
        name = f"net{uuid.uuid4().hex[:6]}"
        self.admin.call("POST", SPACES, {"namespace": name, "key_name": "k", "key": "secret"})
        self.addCleanup(self.empty, name)
        return self.node.client(name, "secret")

    def empty(self, name: str) -> None:
        for instance in self.admin.call("DELETE", "/objects",
                                        {"confirm": True, "namespace": name, "children": True})["instances"]:
            self.admin.wait(instance, "deleted")

    def set_stop_after(self, seconds: int | str | None) -> dict:
        return self.admin.call("PUT", f"{SPACES}/{self.client.namespace}/stop-after", {"stop_after": seconds})

    def limit(self, **limits: int | None) -> None:
        self.admin.call("PUT", f"{SPACES}/{self.client.namespace}/limits", limits)

    def running(self, name: str, client: Client | None = None, **fields) -> str:
        client = client or self.client
        return client.wait(client.create(name, **fields)["uuid"], "created")["uuid"]

    def stopped(self, name: str, client: Client | None = None, **fields) -> str:
        instance = self.running(name, client, **fields)
        (client or self.client).call("POST", f"/instances/{instance}/poweroff")
        return instance

    def used(self, client: Client | None = None) -> dict:
        client = client or self.client
        return client.call("GET", f"{SPACES}/{client.namespace}")["used"]

    def cpus_of_nodes(self) -> list[int]:
        return [one["used"]["cpus"] for one in self.admin.call("GET", "/nodes")]

    def assert_stops_in(self, seconds: int, instance: str, since: float, client: Client | None = None) -> None:
        stop_at = (client or self.client).show(instance)["stop_at"]
        self.assertTrue(since + seconds <= stop_at <= time.time() + seconds, stop_at - since)


class Starts(SmallCluster):
    prefix, port = "starts", 20500

    def start_all(self, instances: list[str]) -> collections.Counter:
        clients = [node.client(self.client.namespace, "secret") for node in self.nodes]
        for client in clients:
            client.log_in()
        with concurrent.futures.ThreadPoolExecutor(len(instances)) as pool:
            answers = pool.map(lambda n: clients[n % 3].request("POST", f"/instances/{instances[n]}/poweron"),
                               range(len(instances)))
            statuses = collections.Counter(answer.status for answer in answers)

        def power() -> collections.Counter:
            return collections.Counter(one["power_state"] for one in self.client.call("GET", "/instances"))

        # The other nodes have made two thirds of these changes.
        wait_for(lambda: power() == collections.Counter(on=statuses[200], off=statuses[507]), 1,
                 f"the power states fit {statuses}", lambda: str(power()))
        return statuses

    def test_of_16_parallel_starts_exactly_four_fit_a_node_or_a_quota(self) -> None:
        for limits, placed_on in (({}, self.node.name), ({"cpus": 4}, None)):
            with self.subTest(limits):
                self.limit(**limits)
                instances = [self.stopped(f"vm{n}", placed_on=placed_on) for n in range(16)]
                if not placed_on:
                    spread = collections.Counter(self.client.show(one)["node"] for one in instances)
                    self.assertEqual([5, 5, 6], sorted(spread.values()), "stopped instances do not pile up")
                self.assertEqual({200: 4, 507: 12}, self.start_all(instances))
                self.assertEqual(4, self.used()["cpus"])
                self.empty(self.client.namespace)


class StopAfter(SmallCluster):
    prefix, port = "stops", 20510

    def test_only_system_sets_it_and_children_and_existing_instances_follow(self) -> None:
        self.set_stop_after(None)
        name = self.client.namespace
        self.admin.call("PUT", f"{SPACES}/{name}/budget", {"cpus": 10})

        def invite(child: str) -> Client:
            made = self.client.call("POST", f"{SPACES}/{name}.{child}/invitations", {"limits": {"cpus": 2}})
            return self.node.client(made["namespace"], made["key"])

        ann = invite("ann")
        on, off = self.running("on", ann), self.stopped("off", ann)
        self.assertEqual((2, None), (self.used(ann)["cpus"], ann.show(on).get("stop_at")))
        self.fails(NOT_ALLOWED, "namespace", "stop-after", name, "3h")
        self.assertIn("set it on its parent", self.fails(REFUSED, "namespace", "stop-after", ann.namespace, "3h",
                                                         client=self.admin))
        self.fails(USAGE, "namespace", "stop-after", name, "59s", client=self.admin)
        began = time.time()
        self.assertRegex(self.sf("namespace", "stop-after", name, "3h", client=self.admin), r"Stop after \(s\): +10800")
        self.assert_stops_in(3 * HOUR, on, began, ann)
        self.assertEqual((1, None), (self.used(ann)["cpus"], ann.show(off).get("stop_at")))
        self.assertEqual(2, self.client.call("GET", f"{SPACES}/{name}")["assigned"]["cpus"], "a budget counts quotas")

        first = ann.show(on)["stop_at"]
        self.set_stop_after("3h")
        self.assertEqual(first, ann.show(on)["stop_at"], "a repeated setting postpones nothing")
        began = time.time()
        self.warns(f"{ann.namespace}/on will be stopped in 3 h, at ", "instance", "start", "on", client=ann)
        self.assert_stops_in(3 * HOUR, on, began, ann)
        bob = invite("bob")
        self.assertIn("stop_at", bob.create("new"))

    @core
    def test_a_stopped_instance_keeps_all_but_cpus_and_memory_and_its_start_can_fail(self) -> None:
        self.client.call("POST", "/networks", {"name": "lab", "netblock": "10.8.0.0/24", "provide_dhcp": False})
        box = self.stopped("box", cpus=3, placed_on=self.node.name, network=[{"network_uuid": "lab"}])
        address = self.client.show(box)["interfaces"][0]["ipv4"]
        self.assertEqual((0, 0, 1, 1), tuple(map(self.used().get, ("cpus", "memory", "disk", "instances"))))
        self.assertEqual([0, 0, 0], self.cpus_of_nodes())

        other = self.running("other", cpus=2, placed_on=self.node.name)
        self.assertRegex(self.fails(REFUSED, "instance", "start", "box"),
                         r"2 of 4 CPUs in use, 3 more needed.*sf instance set box -p \S+ && sf instance start box")
        self.limit(cpus=4)
        self.assertRegex(self.client.refused(507, "POST", f"/instances/{box}/poweron"),
                         r"CPU quota exceeded.*used by other \(2\)$")
        self.assertEqual(("off", 2), (self.client.show(box)["power_state"], self.used()["cpus"]))

        self.client.call("POST", f"/instances/{other}/poweroff")
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{self.node.name}/undrain")
        self.client.call("POST", f"/instances/{box}/poweron")
        self.assertEqual((address, [3, 0, 0]), (self.client.show(box)["interfaces"][0]["ipv4"], self.cpus_of_nodes()))

    def test_each_way_to_run_again_is_checked_against_the_quota(self) -> None:
        box = self.running("box", cpus=2)
        box = self.client.wait(self.client.call("POST", f"/instances/{box}/rebuild")["uuid"], "created")["uuid"]
        self.client.call("POST", f"/instances/{box}/poweroff")
        snapshot = self.client.take_named_snapshot(box, "before")["artifact_uuid"]
        self.limit(cpus=2)
        other = self.running("other")
        ways = (("poweron", {}), ("rebuild", {}), ("restore", {"snapshot": "before"}), ("undo", {}))
        for state in ("created", "error"):
            self.bed.sql(self.database, f"UPDATE instances SET state = '{state}' WHERE uuid = '{box}'")
            for verb, body in ways:
                with self.subTest(state=state, verb=verb):
                    refusal = self.client.refused(507, "POST", f"/instances/{box}/{verb}", body)
                    self.assertIn("CPU quota exceeded", refusal)
            self.assertEqual((state, 1), (self.client.show(box)["state"], self.used()["cpus"]))

        box = self.client.call("POST", f"/named-snapshots/{snapshot}/restore",
                               {"replace": True, "stopped": True})["uuid"]
        self.assertEqual(("off", 1), (self.client.wait(box, "created")["power_state"], self.used()["cpus"]))
        self.client.delete(other)
        self.bed.sql(self.database, f"UPDATE instances SET state = 'error' WHERE uuid = '{box}'")
        began = time.time()
        self.client.call("POST", f"/instances/{box}/poweron")
        self.assert_stops_in(HOUR, box, began)
        self.assertEqual(2, self.used()["cpus"])

    def test_the_move_that_a_full_node_suggests_works_each_time(self) -> None:
        home = self.client.show(self.stopped("box"))["node"]
        for number in range(2):
            self.running(f"other{number}", cpus=NODE_CPUS, placed_on=home)
            for command in self.fails(REFUSED, "instance", "start", "box").rpartition(": ")[2].split("&&"):
                self.run_sf(*command.split()[1:]).check_returncode()
            moved = self.client.show("box")
            self.assertEqual(("on", True), (moved["power_state"], moved["node"] != home))
            self.assertIsNone(moved.get("requested_placement"))
            home = moved["node"]
            self.client.call("POST", "/instances/box/poweroff")

    def test_after_never_a_stopped_instance_claims_at_its_next_start(self) -> None:
        self.limit(cpus=1)
        first, second = self.stopped("first"), self.running("second")
        self.assertNotIn("Stop after", self.sf("namespace", "stop-after", self.client.namespace, "never",
                                               client=self.admin))
        self.assertNotIn("stop_at", self.client.show(second))
        self.client.call("POST", f"/instances/{second}/poweroff")
        self.client.refused(507, "POST", f"/instances/{first}/poweron")
        self.client.delete(second)
        self.assertEqual(0, self.used()["cpus"])
        self.sf("instance", "start", "first")
        self.sf("instance", "poweroff", "first")
        self.assertEqual(1, self.used()["cpus"])

    def test_other_namespaces_members_and_leased_instances_hold_their_capacity(self) -> None:
        plain = self.make_namespace()
        self.stopped("box", plain)
        self.assertEqual(1, self.used(plain)["cpus"])

        request = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
        self.client.call("POST", "/groups", {"name": "pool", "keep": 1, "instance": request})
        wait_for(lambda: self.client.call("GET", "/groups/pool")["complete"], 60, "the group has its member")
        job = self.running("job", lease=True)
        for name in ("pool-1", "job"):
            self.assertNotIn("stop_at", self.client.show(name))
            self.client.call("POST", f"/instances/{name}/poweroff")
        self.assertEqual(2, self.used()["cpus"])

        self.client.call("PUT", f"/instances/{job}", {"name": "job", "side_channels": [], **request})
        self.assertEqual(1, self.used()["cpus"], "without its lease, the job is an ordinary instance")
        self.client.call("POST", "/instances/pool-1/poweron")
        began = time.time()
        taken = wait_for(lambda: self.client.request("POST", "/groups/pool/take", {"name": "mine"}).json.get("uuid"),
                         30, "the member is ready again")
        self.assert_stops_in(HOUR, taken, began)
        self.assertEqual(f"{self.client.namespace}/k", self.client.show(taken)["created_by"])

    @slow
    def test_a_backup_keeps_the_setting_and_what_is_released(self) -> None:
        on, _ = self.running("on"), self.stopped("off")
        before = self.client.show(on)
        backup = f"{self.node.options['STORAGE_PATH']}/backup"
        self.node.tool("backup", backup).check_returncode()
        self.set_stop_after(None)
        for node in self.nodes:
            node.stop()
        self.bed.sql(self.database, f"DROP DATABASE `{self.database}`; CREATE DATABASE `{self.database}`")
        self.node.tool("restore", backup).check_returncode()
        for node in self.nodes:
            node.start()
        self.assertEqual(HOUR, self.client.call("GET", f"{SPACES}/{self.client.namespace}")["stop_after"])
        for field in ("stop_at", "created_at", "created_by"):
            self.assertEqual(before[field], self.client.show(on)[field])
        self.assertEqual(1, self.used()["cpus"])
