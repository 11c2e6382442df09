# SPDX-License-Identifier: Apache-2.0
"""What a new namespace gets by default: half of the cluster, and no nested virtualization."""

import json
import uuid

from support.case import HALVED, guest, user_data
from support.cluster import ci, gate
from support.sf_program import SfTest
from support.three_nodes import ThreeNodes

pytestmark = gate
SPACES = "/auth/namespaces"


class DefaultQuota(SfTest):
    def setUp(self):
        self.tenant = self.new_namespace(has_default_quota=True)
        self.name = self.tenant.namespace
        self.capacity = sum(node["limit"]["disk_gb"] for node in self.admin.call("GET", "/nodes"))
        # The free space of this machine changes, so each size keeps its distance from a half.
        self.third = self.capacity // 3

    def request(self, client, name, size, **more):
        return client.request("POST", "/instances", {
            "name": name, "cpus": 1, "memory": 64, "disk": [{"size": size}], "network": [], **more})

    def take_a_third(self, client):
        answer = self.request(client, "large", self.third)
        self.assertEqual(200, answer.status, answer)
        self.addCleanup(client.delete, answer.json["uuid"])

    def refusal_of_a_third(self, client):
        return self.request(client, "more", self.third, dry_run=True).json.get("error", "")

    def test_it_is_half_of_the_cluster_until_somebody_sets_a_number_or_none(self):
        view = self.tenant.call("GET", f"{SPACES}/{self.name}")
        self.assertAlmostEqual(self.capacity // 2, view["default_disk_quota"], delta=2)
        self.take_a_third(self.tenant)
        self.sf("namespace", "limit", self.name, "--cpus", "4", client=self.admin)
        refusal = (f"by default, {self.name} may use half of the cluster's disk space; an administrator can change that"
                   f" with: sf namespace limit {self.name} --disk SIZE")
        self.assertIn(refusal, self.request(self.tenant, "more", self.third).error)
        self.assertIn(refusal, self.tenant.refused(507, "POST", "/upload", {"size": self.third << 30}))
        self.tenant.refused(401, "PUT", f"{SPACES}/{self.name}/limits", {"disk": None})
        for disk in (f"{self.capacity}G", "none"):
            self.sf("namespace", "limit", self.name, "--disk", disk, client=self.admin)
            self.assertEqual("", self.refusal_of_a_third(self.tenant))
            self.assertNotIn("default_disk_quota", self.tenant.call("GET", f"{SPACES}/{self.name}"))

    @ci
    def test_it_covers_cpus_and_memory(self):
        node, = (one["limit"] for one in self.admin.call("GET", "/nodes"))
        for resource, half, unit in (("cpus", node["cpus"] // 2, "N"), ("memory", node["memory_mb"] // 2, "SIZE")):
            self.assertEqual(half, self.tenant.call("GET", f"{SPACES}/{self.name}")[f"default_{resource}_quota"])
            refused = self.request(self.tenant, "large", 1, dry_run=True, **{resource: half + 1})
            self.assertEqual((507, "permanent"), (refused.status, refused.json["shortage"]), refused)
            self.assertIn(f"sf namespace limit {self.name} --{resource} {unit}", refused.error)
            self.sf("namespace", "limit", self.name, f"--{resource}", "none", client=self.admin)
            self.assertNotIn("quota", self.request(self.tenant, "large", 1, dry_run=True,
                                                   **{resource: half + 1}).json.get("error", ""))

    def test_children_share_it_unless_their_budget_limits_disks(self):
        self.admin.call("PUT", f"{SPACES}/{self.name}/budget", {"cpus": 8})
        children = []
        for child in (f"{self.name}.ann", f"{self.name}.bob"):
            key = self.tenant.call("POST", f"{SPACES}/{child}/invitations",
                                   {"limits": {"cpus": 2, "disk": self.capacity}})["key"]
            self.addCleanup(self.tenant.call, "DELETE", f"{SPACES}/{child}")
            children.append(self.node.client(child, key))
        ann, bob = children
        self.take_a_third(ann)
        for client in (bob, self.tenant):
            self.assertIn(f"{self.name} and its children may use half", self.refusal_of_a_third(client))
        self.admin.call("PUT", f"{SPACES}/{self.name}/budget", {"disk": 2 * self.capacity})
        self.assertEqual([""] * 3, [self.refusal_of_a_third(client) for client in (ann, bob, self.tenant)])
        self.assertIn(f"{self.name} may use half", self.request(self.tenant, "more", self.capacity * 3 // 5).error)

    def test_create_and_invite_name_it(self):
        def make(verb, *flags):
            name = f"t-{uuid.uuid4().hex[:8]}"
            self.addCleanup(self.admin.call, "DELETE", f"{SPACES}/{name}")
            return self.sf("namespace", verb, name, *flags, client=self.admin)

        self.assertRegex(make("create"), r"Default disk quota \(GB\): +\d+")
        self.assertIn("default_disk_quota", json.loads(make("invite", "--json", "--cpus", "2")))
        for disk in ("5G", "none"):
            self.assertNotIn("default_disk_quota", json.loads(make("invite", "--json", "--disk", disk)))

    def test_a_namespace_of_release_0_7_0_keeps_what_it_had(self):
        name = f"t-{uuid.uuid4().hex[:8]}"
        self.bed.sql(self.node.database, "INSERT INTO namespaces (name, state, metadata, reach, updated_at)"
                                         f" VALUES ('{name}', 'created', '{{}}', '@internet', 0)")
        self.addCleanup(self.admin.call, "DELETE", f"{SPACES}/{name}")
        for old in (name, "system"):
            view = self.admin.call("GET", f"{SPACES}/{old}")
            self.assertEqual([], [one for one in HALVED if f"default_{one}_quota" in view])
            self.assertTrue(view["nested_virtualization"])


class DefaultAddresses(ThreeNodes):
    """The pool has 13 addresses."""

    prefix, port, hosts = "halfpool", 19870, ("h1",)
    options = {"FLOATING_NETWORK": "192.168.93.0/28"}

    def count_networks_with_nat(self, client, space):
        for count in range(13):
            answer = client.request("POST", "/networks", {"name": f"n{count}", "netblock": "10.0.0.0/24"})
            if answer.status != 200:
                self.assertIn(f"sf namespace limit {space} --addresses N --networks N", answer.error)
                return count
        return 13

    def test_gateways_count_also_after_a_replacement_and_beside_a_limit_for_addresses(self):
        self.make_team()
        plain = {"netblock": "10.0.0.0/24", "provide_nat": False}
        for name in "abc":
            self.here.call("POST", "/networks", {"name": name, **plain})
        self.admin.call("PUT", f"{SPACES}/team/limits", {"addresses": 2})
        self.assertEqual(6, self.count_networks_with_nat(self.here, "team"))
        with_nat = {**plain, "provide_nat": True, "replace": True}
        statuses = [self.here.request("PUT", f"/networks/{name}", {"name": name, **with_nat}).status for name in "abc"]
        self.assertEqual([507, 507], statuses[1:])
        self.admin.call("PUT", f"{SPACES}/team/limits", {"networks": 20})
        self.here.call("POST", "/networks", {"name": "more", "netblock": "10.0.0.0/24"})


class NestedVirtualization(SfTest):
    def restart(self, instance):
        for verb in ("poweroff", "poweron"):
            self.client.call("POST", f"/instances/{instance}/{verb}")

    def test_only_an_administrator_grants_it(self):
        name = self.client.namespace
        instance = self.client.wait(self.client.create("box")["uuid"], "created")["uuid"]

        def is_hidden():
            xml = self.node.virsh("dumpxml", "--inactive", self.node.domain(instance))
            return [f"<feature policy='disable' name='{flag}'/>" in xml for flag in ("vmx", "svm")]

        has_kvm = "<domain type='kvm'" in self.node.virsh("dumpxml", self.node.domain(instance))
        self.assertEqual([has_kvm, has_kvm], is_hidden())
        self.admin.call("PUT", f"{SPACES}/{name}/budget", {"namespaces": 1})
        self.client.refused(403, "POST", f"{SPACES}/{name}.ann/invitations",
                            {"limits": {"nested_virtualization": True}})
        for flag, hidden in (("--nested", False), ("--nested=false", True)):
            self.sf("namespace", "limit", name, flag, client=self.admin)
            self.restart(instance)
            self.assertEqual(not hidden, self.admin.call("GET", f"{SPACES}/{name}")["nested_virtualization"])
            self.assertEqual([hidden and has_kvm] * 2, is_hidden())

    def test_a_guest_sees_the_flag_of_its_cpu_only_with_the_grant(self):
        if self.admin.call("GET", "/nodes")[0]["virt_type"] != "kvm":
            self.skipTest("an emulated guest always has the flag")
        tenant = self.new_namespace()
        script = user_data("#!/bin/sh\necho NESTED=$(grep -cwE 'vmx|svm' /proc/cpuinfo)\n")
        image = self.offer("tiny", guest("tiny"))
        for name, allowed in (("plain", False), ("granted", True)):
            self.admin.call("PUT", f"{SPACES}/{tenant.namespace}/limits", {"nested_virtualization": allowed})
            instance = tenant.wait(tenant.create(name, image, memory=128, user_data=script)["uuid"], "created")["uuid"]
            self.assertEqual(allowed, tenant.wait_console(instance, r"NESTED=(\d+)", 120)[1] != "0")
            tenant.delete(instance)
