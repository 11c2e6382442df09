# SPDX-License-Identifier: Apache-2.0
"""Tests how `isolated`, `internet` and `from` are asked for, and that only an explicit request lifts them.
test_isolation sends the packets."""

import json
from typing import Any

import yaml

from support.cluster import slow
from support.sf_program import REFUSED, USAGE, SfTest

OFFICE, HOME = "203.0.113.0/24", "198.51.100.7/32"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
NOTHING = "nothing to change\n"


class Restrictions(SfTest):
    def setUp(self) -> None:
        self.client = self.new_namespace()
        self.addCleanup(self.client.call, "DELETE", "/objects", {"confirm": True})

    def apply(self, lab: dict | str, *words: str) -> str:
        return self.sf("apply", "-", "--yes", *words, stdin=lab if isinstance(lab, str) else json.dumps(lab))

    def box(self, **nic: Any) -> None:
        self.sf("network", "create", "front")
        self.client.wait(self.client.create("box", network=[{"network_uuid": "front", **nic}])["uuid"], "created")

    def sources(self) -> dict[int | str, list[str] | None]:
        nic, = self.client.show("box")["interfaces"]
        return {**{port["port"]: port.get("from") for port in nic["published"]},
                **({"floating": nic.get("from")} if nic["floating"] else {})}

    def test_what_an_isolated_network_refuses(self) -> None:
        self.assertIn("--isolated cannot be combined with --any-address",
                      self.fails(REFUSED, "network", "create", "no", "--isolated", "--any-address"))
        self.assertIn("isolated cannot be combined with bridge", self.admin.refused(400, "POST", "/networks", {
            "name": "no", "netblock": "10.2.0.0/24", "bridge": "br0", "range": "10.2.0.8-10.2.0.9", "isolated": True}))
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/reach", {"reach": ["internet", "10.0.5.0/24"]})
        self.assertRegex(self.sf("network", "create", "jobs", "--isolated", "--reach", "internet,10.0.5.7"),
                         "(?s)May reach: +10.0.5.7/32,internet.*Isolated: +true")
        self.assertIn("is isolated", self.fails(REFUSED, "network", "add-routed", "jobs"))

    def test_no_guest_gets_the_mac_address_of_the_router(self) -> None:
        self.box()
        nic = {"network_uuid": "front", "macaddress": "02:53:46:47:57:01"}
        for method, path, request in (
                ("POST", "/instances", {**BLANK, "name": "other", "network": [nic]}),
                ("PUT", "/instances/box", {**BLANK, "name": "box", "network": [nic], "replace": True}),
                ("POST", "/instances/box/interfaces", {"network": nic}),
                ("POST", "/groups", {"name": "web", "instance": {**BLANK, "network": [nic]}})):
            self.assertIn("belongs to the router", self.client.refused(400, method, path, request))

    def test_sources_change_in_place_and_only_on_request(self) -> None:
        self.box()
        self.assertNotIn("Open to", self.sf("instance", "publish", "box", "443:8443"))
        self.assertNotIn("FROM", self.sf("instance", "ports", "box"))
        self.sf("instance", "publish", "box", "443", "--from", OFFICE, "--from", "198.51.100.7")
        self.sf("instance", "publish", "box", "443:8443")
        self.assertRegex(self.sf("instance", "ports", "box"), f"443 +8443 +{HOME},{OFFICE}")
        for wrong in ("", "none", "203.0.113.1/24", "example.com"):
            self.assertIn("--from", self.fails(REFUSED, "instance", "publish", "box", "443", "--from", wrong))
        self.assertIn("restricted-ports",
                      self.client.refused(400, "POST", "/instances/box/ports", {"port": 80, "from": [OFFICE]}))

        self.warns("anybody can reach port 8443 at the floating address", "instance", "float", "box")
        self.sf("instance", "float", "box", "--from", OFFICE)
        self.sf("instance", "float", "box", "--ports", "22")
        self.assertEqual({443: [HOME, OFFICE], "floating": [OFFICE]}, self.sources())
        self.warns("overlaps the floating network", "instance", "publish", "box", "443", "--from", "0.0.0.0/0")
        self.sf("instance", "publish", "box", "443", "--from", "all")
        self.sf("instance", "float", "box", "--from", "all")
        self.assertEqual({443: None, "floating": None}, self.sources())

    def test_it_warns_of_other_ways_into_the_guest(self) -> None:
        self.box(float=True, open_ports=[22])
        self.sf("instance", "publish", "box", "443", "--from", OFFICE)
        self.warns("anybody can reach port 443 at the published port 8443", "instance", "publish", "box", "8443:443")
        self.sf("instance", "unpublish", "box", "8443")
        self.client.call("POST", "/instances/box/interfaces", {"network": {"network_uuid": "front", "float": True}})
        self.warns("has another floating address", "instance", "float", "box", "--from", OFFICE)

    def test_sources_outlast_a_rebuild_a_restore_an_undo_and_a_deletion(self) -> None:
        self.box(float=True)
        self.sf("instance", "publish", "box", "443")
        self.client.take_named_snapshot("box", "open")
        self.sf("instance", "float", "box", "--from", HOME)
        self.sf("instance", "publish", "box", "443", "--from", OFFICE)
        for step in ("rebuild box --yes", "rebuild box --undo --yes", "restore box open --yes", "delete box",
                     "restore box open"):
            self.run_sf("--async", "block", "instance", *step.split()).check_returncode()
            if step != "delete box":
                self.assertEqual({443: [OFFICE], "floating": [HOME]}, self.sources(), step)

    def test_a_file_that_omits_them_lifts_nothing(self) -> None:
        def lab(network: dict, nic: dict, port: dict) -> dict:
            return {"name": "lab", "networks": [{"name": "front", "netblock": "10.1.0.0/24", **network}],
                    "instances": [{**BLANK, "name": "box", "networks": [{"name": "front", "float": True, **nic}],
                                   "ports": [{"port": 443, **port}]}],
                    "groups": [{"name": "web", "keep": 0, "instance": {**BLANK, "networks": ["front"]},
                                "ports": [{"port": 80, **port}]}]}

        def state() -> tuple:
            return (self.client.call("GET", "/networks/front").get("isolated"), self.sources(),
                    self.client.call("GET", "/groups/web")["published"][0].get("from"))

        self.assertIn("from is empty", self.run_sf("apply", "-", stdin=json.dumps(lab({}, {}, {"from": None}))).stderr)
        restricted = (True, {443: [OFFICE], "floating": [HOME]}, [OFFICE])
        self.apply(lab({"isolated": True}, {"from": HOME}, {"from": [OFFICE]}))
        self.assertEqual(restricted, state())
        exported = self.sf("export")
        self.assertEqual([{"port": 443, "from": [OFFICE]}], yaml.safe_load(exported)["instances"][0]["ports"])
        self.assertEqual([NOTHING] * 2, [self.apply(exported), self.apply(lab({}, {}, {}))])

        self.assertIn(f"443 from {OFFICE} -> 443:8443 from {OFFICE}", self.apply(lab({}, {}, {"to": 8443})))
        self.assertEqual(restricted, state())
        moved = {"netblock": "10.2.0.0/24"}
        self.assertIn("replace network front: netblock\n", self.apply(lab(moved, {}, {"to": 8443})))
        self.assertEqual(restricted, state())
        self.assertIn("unless you set isolated to false", self.run_sf(
            "apply", "-", stdin=json.dumps(lab({**moved, "any_address": True}, {}, {}))).stderr)

        self.assertIn("change instance box: from, ports", self.apply(lab(moved, {"from": "all"}, {"from": "all"})))
        self.assertEqual((True, {443: None, "floating": None}, None), state())
        self.assertIn("replace network front: isolated\n", self.apply(lab({**moved, "isolated": False}, {}, {})))
        self.assertIsNone(state()[0])

    def test_a_port_that_moves_in_a_file_must_name_its_sources(self) -> None:
        def lab(kind: str, name: str, **port: Any) -> str:
            machine = {**BLANK, "networks": ["front"]}
            owner = machine if kind == "instances" else {"keep": 0, "instance": machine}
            return json.dumps({"name": "lab", "networks": [{"name": "front"}],
                               kind: [{**owner, "name": name, "ports": [{"port": 443, **port}]}]})

        self.apply(lab("instances", "old", **{"from": OFFICE}))
        for giver, kind, name in (("instance old", "groups", "web"), ("group web", "instances", "box")):
            self.assertIn(f"port 443 moves here from {giver}, where only {OFFICE} may connect",
                          self.fails(USAGE, "apply", "-", "--yes", stdin=lab(kind, name)))
            self.apply(lab(kind, name, **{"from": OFFICE}))
        self.assertEqual({443: [OFFICE]}, self.sources())
        self.apply(lab("groups", "web", **{"from": "all"}))

    @slow
    def test_an_undo_that_brings_back_an_interface_keeps_the_present_sources(self) -> None:
        def lab(network: str, sources: str) -> dict:
            return {"name": "lab", "networks": [{"name": "front"}, {"name": "back"}], "instances": [
                {**BLANK, "name": "box", "networks": [{"name": network, "float": True, "from": sources}],
                 "ports": [{"port": 443, "from": sources}]}]}

        self.apply(lab("front", f"{OFFICE},{HOME}"))
        before, = self.client.show("box")["interfaces"]
        self.apply(lab("back", OFFICE))
        self.run_sf("--async", "block", "instance", "rebuild", "box", "--undo", "--yes").check_returncode()
        self.assertEqual(before["macaddr"], self.client.show("box")["interfaces"][0]["macaddr"])
        self.assertEqual({443: [OFFICE], "floating": [OFFICE]}, self.sources())

    @slow
    def test_a_restore_after_a_deletion_opens_no_way_around_a_list(self) -> None:
        self.box(float=True)
        self.sf("instance", "publish", "box", "8443:443")
        self.client.take_named_snapshot("box", "open")
        self.sf("instance", "defloat", "box")
        self.sf("instance", "unpublish", "box", "8443")
        self.sf("instance", "publish", "box", "443", "--from", OFFICE)
        for step in ("delete box", "restore box open"):
            self.run_sf("--async", "block", "instance", *step.split()).check_returncode()
        self.assertEqual({443: [OFFICE]}, self.sources())
