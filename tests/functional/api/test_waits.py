# SPDX-License-Identifier: Apache-2.0
"""?wait and ?deleted=false. The first node does the work, and the requests go to the second. No case needs a guest."""

import contextlib
import json
import os
import time

from support import disk_images
from support.case import NodeTest
from support.cluster import cluster, gate, slow, wait_for
from support.image_server import Held, Status
from support.three_nodes import ThreeNodes
from support.waiting import Pending, await_waiting

pytestmark = gate
MAX_WAITS = 256
UNFINISHED = ("initial", "creating")


class Waits(ThreeNodes):
    prefix, port = "waits", 21710
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test:///default", "API_THREADS": "2"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[1], cls.others[0]

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.addCleanup(self.here.call, "DELETE", "/instances", {"confirm": True})
        self.download = self.enterContext(Held(disk_images.qcow2()))
        self.wanted = {"name": "box", "image": cluster().images.offer(f"/{self.id()}", self.download), "memory": 64,
                       "network": [], "placed_on": self.nodes[0].name}

    def begin(self, method: str, path: str, body: dict | None = None) -> Pending:
        pending = self.enterContext(Pending(self.client, method, f"{path}?wait=600", body))
        await_waiting(self.node, 1)
        return pending

    def test_an_instance_is_created_and_deleted_with_one_request_each(self) -> None:
        pending = self.begin("POST", "/instances", {**self.wanted, "password": True, "cpus": os.cpu_count() + 1})
        self.download.release()
        made = pending.response()
        self.assertEqual(("created", "on"), (made.json["state"], made.json["power_state"]))
        self.assertTrue(made.json["password"])
        warning, = made.headers.get_all("Warning")
        self.assertIn("so it may be slow", warning)
        path = f"/instances/{made.json['uuid']}"
        shown = self.client.request("GET", f"{path}?deleted=false&wait=600")
        self.assertEqual((200, ""), (shown.status, shown.warning))
        self.assertEqual("deleted", self.client.call("DELETE", f"{path}?wait=600")["state"])
        self.assertEqual("deleted", self.client.call("GET", path)["state"])
        self.assertIn("not found", self.client.refused(404, "GET", f"{path}?deleted=false"))

    def test_a_network_is_deleted_after_its_last_instance(self) -> None:
        made = self.client.call("POST", "/networks?wait=600",
                                {"name": "net", "netblock": "10.1.0.0/24", "provide_nat": False})
        self.assertEqual("created", made["state"])
        self.client.create("user", network=[{"network_uuid": "net"}])
        self.assertEqual(["user"], self.client.call("DELETE", "/networks/net?wait=0.1")["waits_for"])
        pending = self.begin("DELETE", "/networks/net")
        self.here.call("DELETE", "/instances/user")
        self.assertEqual("deleted", pending.response().json["state"])
        self.client.refused(404, "GET", f"/networks/{made['uuid']}?deleted=false")

    def test_a_stop_answers_with_the_instance(self) -> None:
        self.download.release()
        self.client.call("POST", "/instances?wait=600", self.wanted)
        stopped = self.client.call("POST", "/instances/box/poweroff?wait=600")
        self.assertEqual(("box", "off"), (stopped["name"], stopped["power_state"]))

    def test_a_group_is_waited_for_until_it_is_complete(self) -> None:
        member = {key: self.wanted[key] for key in ("image", "memory", "network")}
        pending = self.begin("POST", "/groups", {"name": "web", "keep": 1, "instance": member})
        self.addCleanup(self.client.call, "DELETE", "/groups/web")
        self.assertFalse(self.client.call("GET", "/groups/web?wait=0.1")["complete"])
        self.download.release()
        made = pending.response().json
        self.assertEqual((True, 1), (made["complete"], made["members_ready"]))
        rolled = self.client.call("POST", "/groups/web/roll?wait=600")
        self.assertTrue(rolled["complete"])
        self.assertNotEqual(made["members"][0]["uuid"], rolled["members"][0]["uuid"])

    def test_an_update_waits_for_its_image_and_the_first_uuid_finds_the_replacement(self) -> None:
        blank = {"name": "box", "cpus": 1, "memory": 64, "disk": [{"size": 1}], "placed_on": self.nodes[0].name}
        first = self.client.call("POST", "/instances?wait=600", blank)["uuid"]
        current, update = f"/instances/current:{first}", {**self.wanted, "replace": True}
        self.assertEqual("not_ready", self.client.call("PUT", f"{current}?wait=0.1", update, 406)["reason"])
        pending = self.begin("PUT", current, update)
        self.assertEqual(first, self.client.call("GET", current)["uuid"])
        self.download.release()
        change = pending.response().json
        self.assertEqual("replace", change["verdict"])
        second = self.client.call("GET", f"{current}?wait=600")
        self.assertEqual((change["uuid"], first, "created"), (second["uuid"], second["replaces"], second["state"]))

        self.admin.call("POST", "/auth/namespaces", {"namespace": "other", "key_name": "key", "key": "secret"})
        self.node.client("other", "secret").refused(404, "DELETE", current)
        self.assertEqual(second["uuid"], self.client.call("DELETE", f"{current}?wait=600")["uuid"])
        self.client.call("POST", "/instances?wait=600", blank)
        self.client.refused(404, "DELETE", current)

    def test_a_failed_build_is_a_200(self) -> None:
        image = cluster().images.offer("/waits/missing", Status(404))
        made = self.client.call("POST", "/instances?wait=600", {**self.wanted, "image": image})
        self.assertEqual("error", made["state"])
        self.assertIn("404", made["error_message"])

    def test_a_timeout_is_a_200(self) -> None:
        began = time.monotonic()
        self.assertIn(self.client.call("POST", "/instances?wait=1", self.wanted)["state"], UNFINISHED)
        self.assertGreaterEqual(time.monotonic() - began, 1)

    def test_the_stop_of_the_daemon_is_a_200(self) -> None:
        pending = self.begin("POST", "/instances", self.wanted)
        self.node.stop()
        self.assertIn(pending.response().json["state"], UNFINISHED)

    def test_a_wait_outlasts_an_outage_of_the_database(self) -> None:
        pending = self.begin("POST", "/instances", self.wanted)
        wait_for(lambda: self.client.request("GET", "/instances/box").status == 200, 10, "the instance is cached")
        self.bed.hosts("db", "stop")
        try:
            wait_for(lambda: self.node.figure("database_up") == 0, 30, "the node notices the outage")
            shown = self.client.request("GET", "/instances/box?wait=0.1")
        finally:
            self.bed.hosts("db", "start")
        self.download.release()
        self.assertEqual("created", pending.response().json["state"])
        self.assertIn(shown.json["state"], UNFINISHED)
        self.assertIn("Stale", shown.warning)

    def test_the_wait_is_not_in_the_latency_that_alerts_read(self) -> None:
        metric = 'api_request_seconds_sum{method="POST",route="/instances"}'
        pending = self.begin("POST", "/instances", self.wanted)
        before = self.node.figure(metric)
        self.download.release()
        self.assertEqual("created", pending.response().json["state"])
        self.assertEqual(before, self.node.figure(metric))

    def test_a_wrong_value_and_a_dry_run_create_nothing(self) -> None:
        wanted = {"name": "never", "cpus": 1, "memory": 64, "disk": [{"size": 1}]}
        for value in ("", "-1", "true", "nan", "%ff"):
            self.assertEqual("wait", self.client.call("POST", f"/instances?wait={value}", wanted, 400)["field"])
        self.assertIn("node", self.client.call("POST", "/instances?wait=600", {**wanted, "dry_run": True}))
        self.client.refused(404, "GET", "/instances/never?wait=600")

    def test_waits_are_limited_for_each_namespace_and_end_with_their_clients(self) -> None:
        path = f"/instances/{self.client.call('POST', '/instances', self.wanted)['uuid']}?wait=600"
        with contextlib.ExitStack() as clients:
            for _ in range(MAX_WAITS):
                clients.enter_context(Pending(self.client, "GET", path))
            await_waiting(self.node, MAX_WAITS)
            surplus = self.client.request("GET", path)
            self.assertIn(surplus.json["state"], UNFINISHED)
            self.assertIn("has reached its limit", surplus.warning)
            other = self.enterContext(Pending(self.node.client(), "GET", path))
            await_waiting(self.node, MAX_WAITS + 1)
        await_waiting(self.node, 1)
        self.download.release()
        self.assertEqual("created", other.response().json["state"])

    def test_a_wait_shows_no_more_than_a_read(self) -> None:
        self.admin.call("POST", "/auth/namespaces/team/trust", {"external_namespace": "strangers"})
        made = self.node.client("strangers", "secret").request("POST", "/instances?wait=600",
                                                               {**self.wanted, "namespace": "team"})
        self.assertIn("only its own namespace", made.warning)
        self.client.call("POST", "/auth/namespaces/team/keys", {"key_name": "brief", "key": "another"})
        with Pending(self.node.client("team", "another"), "GET", f"/instances/{made.json['uuid']}?wait=600") as pending:
            await_waiting(self.node, 1)
            self.client.call("DELETE", "/auth/namespaces/team/keys/brief")
            self.download.release()
            self.assertEqual(401, pending.response().status)

    def test_a_command_waits_only_while_an_agent_may_come(self) -> None:
        self.download.release()
        path = f"/instances/{self.client.call('POST', '/instances?wait=600', self.wanted)['uuid']}"
        command = {"command_line": "true"}
        refusal = self.client.call("POST", f"{path}/agent/execute?wait=0.1", command, 400)
        self.assertEqual("agent_not_ready", refusal["reason"])
        pending = self.begin("POST", f"{path}/agent/execute", command)
        self.here.call("POST", f"{path}/poweroff")
        self.assertEqual("agent_not_ready", pending.response().json["reason"])
        self.assertEqual([], self.client.call("GET", f"{path}/agentoperations?all=true"))

    def test_a_command_is_refused_if_its_key_has_expired_during_the_wait(self) -> None:
        path = f"/instances/{self.client.call('POST', '/instances', self.wanted)['uuid']}"
        key = self.client.call("POST", "/auth/namespaces/team/invitations", {"expires_in": 600})
        visitor = self.node.client("team", key["key"])
        with Pending(visitor, "POST", f"{path}/agent/execute?wait=600", {"command_line": "true"}) as pending:
            await_waiting(self.node, 1)
            self.bed.sql(self.database, f"UPDATE lesser_keys SET expires_at = 1 WHERE name = '{key['key_name']}';"
                                        " UPDATE namespaces SET version = version + 1 WHERE name = 'team'")
            self.download.release()
            self.here.wait(path.rpartition("/")[2], "created")
            self.here.call("POST", f"{path}/poweroff")
            self.assertEqual(401, pending.response().status)

    def test_the_local_socket_waits(self) -> None:
        self.download.release()
        printed = self.bed.run(self.node.host, "curl", "-s", "--unix-socket", f"/srv/{self.node.name}/api.sock",
                               "http://localhost/instances?wait=600", "-d",
                               json.dumps({**self.wanted, "namespace": "team"}))
        self.assertEqual("created", json.loads(printed)["state"])


@slow
class Shutdown(NodeTest):
    """The test driver of libvirt has no power button, so this needs QEMU."""

    def test_a_shutdown_waits_until_the_instance_is_off(self) -> None:
        # Without an operating system, it ignores the button.
        self.client.wait(self.client.create("box")["uuid"], "created")
        self.assertEqual("on", self.client.call("POST", "/instances/box/poweroffsoft?wait=0.2")["power_state"])
        with Pending(self.client, "POST", "/instances/box/poweroffsoft?wait=600") as pending:
            await_waiting(self.node, 1)
            self.client.call("POST", "/instances/box/poweroff")
            self.assertEqual("off", pending.response().json["power_state"])
