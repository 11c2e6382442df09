# SPDX-License-Identifier: Apache-2.0
"""sf with networks: addresses, ports, names, and who may use them."""

import re

from support.cluster import core, gate
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

pytestmark = core


class Networks(SfTest):

    @gate
    def test_the_deletion_of_a_network_says_for_whom_it_waits(self):
        self.sf("network", "create", "busy", "10.0.0.0/24")
        self.client.create("user1", self.empty, network=[{"network_uuid": "busy"}])
        done = self.run_sf("network", "delete", "busy")
        self.assertEqual((0, ""), (done.returncode, done.stdout))
        self.assertIn("network busy is still used by user1", done.stderr)
        self.sf("network", "undelete", "busy")
        self.assertIn("created", self.sf("network", "show", "busy"))

    def test_a_port_is_closed_on_the_named_network_or_else_on_all(self):
        def published():
            return [one["to"] for one in self.client.call("GET", "/instances/both/ports")]

        names = ("first", "second", "third")
        for name in names:
            self.sf("network", "create", name)
        made = self.client.create("both", self.empty, network=[{"network_uuid": name} for name in names])
        self.addCleanup(self.client.delete, made["uuid"])
        for target, name in enumerate(names, 1):
            self.sf("instance", "publish", "both", f"9000:{target}", "--network", name)
        self.sf("instance", "unpublish", "both", "9000", "--network", "second")
        self.fails(NOT_FOUND, "instance", "unpublish", "both", "9000", "--network", "second")
        self.assertEqual([1, 3], published())
        self.sf("instance", "unpublish", "both", "9000")
        self.assertEqual([], published())

    def test_an_instance_floats_by_its_name(self):
        self.sf("network", "create", "up", "10.7.0.0/24")
        uuid = self.client.create("boat", self.empty, network=[{"network_uuid": "up"}])["uuid"]
        self.client.wait(uuid, "created")
        address = self.sf("instance", "float", "boat", "--ports", "22").strip()
        self.assertEqual(address, self.client.show(uuid)["interfaces"][0]["floating"])
        self.assertRegex(self.sf("instance", "interfaces", "boat"), "(?s)ADMITS.*port 22 from anybody")
        self.assertRegex(self.sf("instance", "show", "boat"), "(?s)ADMITS.*port 22 from anybody")
        titles, values = (line.split(",") for line in self.sf("--simple", "instance", "show", "boat").splitlines()[-2:])
        self.assertEqual(address, dict(zip(titles, values))["floating"])
        self.sf("instance", "defloat", "boat")
        self.assertNotIn("ADMITS", self.sf("instance", "show", "boat"))
        interface = self.client.show(uuid)["interfaces"][0]
        self.assertIsNone(interface["floating"])
        self.sf("interface", "float", interface["uuid"], "--ports", "all")
        self.assertRegex(self.sf("interface", "show", interface["uuid"]), r"(?m)^Floating: +[\d.]+$")
        self.sf("interface", "defloat", interface["uuid"])
        self.assertRegex(self.sf("interface", "show", interface["uuid"]), r"(?m)^Floating: +-$")
        self.client.delete(uuid)
        self.sf("network", "rm", "up")

    def test_ports_are_published_and_opened(self):
        self.sf("network", "create", "shared", "10.8.0.0/24")
        self.client.create("shop", self.empty, network=[{"network_uuid": "shared"}])
        gateway = self.client.call("GET", "/networks/shared")["floating_gateway"]
        self.assertRegex(self.sf("instance", "publish", "shop", "443:8443"),
                         rf"Address: +{gateway}\nPort: +443\nLeads to port: +8443\n")
        self.sf("instance", "publish", "shop", "80", "--network", "shared")
        self.assertEqual([[gateway, "443", "8443"], [gateway, "80", "80"]],
                         [line.split() for line in self.sf("instance", "ports", "shop").splitlines()][-2:])
        self.fails(USAGE, "instance", "publish", "shop", "https")
        self.sf("instance", "unpublish", "shop", "443")
        self.fails(NOT_FOUND, "instance", "unpublish", "shop", "443")
        address = self.sf("instance", "float", "shop", "--ports", "22,443")
        self.assertEqual(address, self.sf("instance", "float", "shop", "--ports", "22"))
        self.assertEqual([22], self.client.show("shop")["interfaces"][0]["open_ports"])
        self.sf("instance", "float", "shop", "--ports", "all")
        self.assertIsNone(self.client.show("shop")["interfaces"][0]["open_ports"])

    @gate
    def test_a_create_in_a_trusting_namespace_succeeds_although_it_cannot_be_watched(self):
        own, friend = self.client.namespace, self.new_namespace()
        self.sf("namespace", "add-trust", own, friend.namespace)
        done = self.run_sf("instance", "create", "gift", "1", "128", "-d", "1", "--namespace", own, client=friend)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(f"sf: warning: gift is being created in {own}; only that namespace can see when it is ready\n",
                         done.stderr)
        self.client.wait(self.client.show("gift")["uuid"], "created")

    @gate
    def test_trust_addresses_and_another_interface(self):
        own, friend = self.client.namespace, self.new_namespace().namespace
        self.assertIn(friend, self.sf("namespace", "add-trust", own, friend))
        self.assertNotIn(friend, self.sf("namespace", "remove-trust", own, friend))
        self.assertRegex(self.sf("namespace", "list"), rf"(?m)^{own} +created ")
        self.sf("namespace", "set-metadata", own, "owner", "ops")
        self.assertEqual('{"owner":"ops"}\n', self.sf("namespace", "get-metadata", own))
        self.sf("namespace", "delete-metadata", own, "owner")
        self.sf("network", "create", "wide", "10.5.0.0/24")
        routed = self.sf("network", "add-routed", "wide").strip()
        self.assertRegex(self.sf("network", "addresses", "wide"), rf"(?m)^{routed} +routed +")
        self.sf("network", "delete-routed", "wide", routed)
        uuid = self.client.create("plugged", self.empty)["uuid"]
        self.client.wait(uuid, "created")
        self.fails(USAGE, "instance", "add-interface", "plugged")
        done = self.run_sf("instance", "add-interface", "plugged", "-n", "wide@10.5.0.9")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stderr, "might not configure the new interface.* sf instance start plugged\n$")
        added = done.stdout
        self.assertRegex(added, r"(?m)^Address: +10\.5\.0\.9$")
        interface = re.search(r"(?m)^UUID: +(\S+)$", added)[1]
        self.sf("interface", "set-metadata", interface, "role", "uplink")
        self.assertIn('{"role":"uplink"}', self.sf("interface", "show", interface))
        self.client.delete(uuid)
        self.sf("network", "delete", "wide")

    def test_dns_records(self):
        self.sf("network", "create", "named", "10.5.0.0/24")
        self.sf("network", "set-dns", "named", "db.internal", "10.5.0.9")
        self.assertRegex(self.sf("network", "dns", "named"), r"(?m)^db\.internal +10\.5\.0\.9$")
        self.fails(USAGE, "network", "set-dns", "named", "not_a_name", "10.5.0.9")
        self.sf("network", "delete-dns", "named", "db.internal")
        self.assertNotIn("db.internal", self.sf("network", "dns", "named"))
        self.sf("network", "delete", "named")
        self.sf("network", "create", "nameless", "10.5.0.0/24", "--no-dns")
        self.assertIn("--no-dns", self.fails(REFUSED, "network", "set-dns", "nameless", "db", "10.5.0.9"))
        self.assertRegex(self.sf("network", "list"), r" nameless +\S+ +10\.5\.0\.0/24 +created\n")
        self.sf("network", "delete-all", "--confirm")
        self.assertNotIn("nameless", self.sf("network", "list"))
