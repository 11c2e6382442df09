# SPDX-License-Identifier: Apache-2.0
"""A change with `expect` is made only if the object is still as the client saw it."""

import concurrent.futures
import re
from collections.abc import Iterator

from support import openapi
from support.case import NodeTest
from support.cluster import gate, wait_for

pytestmark = gate
CLIENTS = 12


class Expect(NodeTest):
    def outcome(self, method: str, path: str, body: dict) -> str:
        answer = self.admin.request(method, path, body)
        if answer.status == 200:
            return "done"
        self.assertEqual("expect", answer.json.get("field"), answer)
        return answer.json["reason"]

    def test_each_kind_of_entry_is_added_once_and_changed_only_as_it_was_seen(self) -> None:
        network = self.client.call("POST", "/networks", {"name": "lab", "netblock": "10.0.0.0/24", "provide_dns": True})
        nics = [{"network_uuid": network["uuid"]}]
        box = self.client.wait(self.client.create("box", network=nics)["uuid"], "created")
        group = self.client.call("POST", "/groups", {"name": "web", "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}], "network": nics}})["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/groups/{group}")
        for method, path, body, seen in (
                ("POST", f"/instances/{box['uuid']}/ports", {"port": 81, "to": 8, "from": "all"}, {"to": 8}),
                ("POST", f"/groups/{group}/ports", {"port": 82, "to": 8, "from": "all"}, {"to": 8}),
                ("POST", f"/interfaces/{box['interfaces'][0]['uuid']}/float", {"ports": [22]}, {"ports": [22]}),
                ("POST", f"/networks/{network['uuid']}/dns", {"name": "db", "value": "10.0.0.9"},
                 {"value": "10.0.0.9"}),
                *(("PUT", f"{owner}/metadata/owner", {"value": ["ann"]}, {"value": ["ann"]}) for owner in (
                    f"/instances/{box['uuid']}", f"/groups/{group}", f"/networks/{network['uuid']}",
                    f"/interfaces/{box['interfaces'][0]['uuid']}", f"/auth/namespaces/{self.client.namespace}"))):
            with self.subTest(path):
                conditions = (seen, False, False, dict.fromkeys(seen), seen, "yes")
                self.assertEqual(["not_found", "done", "name_in_use", "conflict", "done", "invalid"],
                                 [self.outcome(method, path, {**body, "expect": one}) for one in conditions])

    def test_a_misspelt_condition_is_refused_even_if_it_is_null(self) -> None:
        api = openapi.Description(self.admin.call("GET", "/openapi.json"))
        routes = [route for route in api.routes if "expect" in api.takes(route).get("properties", {})]
        self.assertGreater(len(routes), 15)
        for route in routes:
            path = re.sub("{.*?}", "absent", route.path)
            for name, value in (("form", None), ("version", 1), ("open_ports", [22])):
                with self.subTest(f"{route.method} {route.path} {name}"):
                    self.assertIn(f"expect.{name} is not a known field; expected one of: ",
                                  self.admin.refused(400, route.method, path, {"expect": {name: value}}))

    def test_only_metadata_takes_any_name(self) -> None:
        def free_objects(schema: dict, name: str) -> Iterator[str]:
            schema = api.resolve(schema)
            if schema.get("type") == "object" and "properties" not in schema:
                yield name
            for inner in (*schema.get("anyOf", ()), *filter(None, [schema.get("items")])):
                yield from free_objects(inner, name)
            for key, inner in schema.get("properties", {}).items():
                yield from free_objects(inner, key)

        api = openapi.Description(self.admin.call("GET", "/openapi.json"))
        # The request of a dry run's step is checked by the step's kind.
        self.assertEqual({"metadata", "request"},
                         {name for route in api.routes for name in free_objects(api.takes(route), route.path)})

    def test_a_schedule_conflicts_with_an_edit_but_not_with_its_own_snapshots(self) -> None:
        box = self.client.wait(self.client.create("box")["uuid"], "created")["uuid"]
        path, seen = f"/instances/{box}/snapshot-schedule", {"every": 86400, "keep": 7}
        self.assertEqual(["not_found", "done", "name_in_use"],
                         [self.outcome("PUT", path, {**seen, "expect": one}) for one in (seen, False, False)])
        wait_for(lambda: self.client.show(box)["snapshots"]["last_at"], 60, "the first snapshot is taken")
        self.assertEqual(["done", "conflict"],
                         [self.outcome("PUT", path, {**seen, "keep": 3, "expect": seen}) for _ in range(2)])

    def test_of_concurrent_changes_that_expect_the_same_only_one_is_made(self) -> None:
        path = f"/auth/namespaces/{self.new_namespace().namespace}"
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            outcomes = list(threads.map(
                lambda cpus: self.outcome("PUT", f"{path}/limits", {"cpus": cpus, "expect": {"cpus": None}}),
                range(CLIENTS)))
        self.assertCountEqual(["done"] + ["conflict"] * (CLIENTS - 1), outcomes)
        self.assertEqual({"cpus": outcomes.index("done")}, self.admin.call("GET", path)["limits"])
