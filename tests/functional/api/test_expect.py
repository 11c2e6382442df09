# SPDX-License-Identifier: Apache-2.0
"""A change with `expect` is made only if the object is still as the client saw it."""

import concurrent.futures

from support.case import NodeTest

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
                ("POST", f"/instances/{box['uuid']}/restricted-ports", {"port": 81, "to": 8, "from": "all"}, {"to": 8}),
                ("POST", f"/groups/{group}/restricted-ports", {"port": 82, "to": 8, "from": "all"}, {"to": 8}),
                ("POST", f"/interfaces/{box['interfaces'][0]['uuid']}/float", {"ports": [22]}, {"open_ports": [22]}),
                ("POST", f"/networks/{network['uuid']}/dns", {"name": "db", "value": "10.0.0.9"},
                 {"value": "10.0.0.9"}),
                *(("PUT", f"{owner}/metadata/owner", {"value": ["ann"]}, {"value": ["ann"]}) for owner in (
                    f"/instances/{box['uuid']}", f"/groups/{group}", f"/networks/{network['uuid']}",
                    f"/interfaces/{box['interfaces'][0]['uuid']}", f"/auth/namespaces/{self.client.namespace}"))):
            with self.subTest(path):
                conditions = (seen, False, False, dict.fromkeys(seen), seen, "yes")
                self.assertEqual(["not_found", "done", "name_in_use", "conflict", "done", "invalid"],
                                 [self.outcome(method, path, {**body, "expect": one}) for one in conditions])

    def test_of_concurrent_changes_that_expect_the_same_only_one_is_made(self) -> None:
        path = f"/auth/namespaces/{self.new_namespace().namespace}"
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            outcomes = list(threads.map(
                lambda cpus: self.outcome("PUT", f"{path}/limits", {"cpus": cpus, "expect": {"cpus": None}}),
                range(CLIENTS)))
        self.assertCountEqual(["done"] + ["conflict"] * (CLIENTS - 1), outcomes)
        self.assertEqual({"cpus": outcomes.index("done")}, self.admin.call("GET", path)["limits"])
