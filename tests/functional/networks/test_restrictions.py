# SPDX-License-Identifier: Apache-2.0
"""Tests how `isolated`, `internet` and `from` are asked for, and that only an explicit request lifts them.
test_isolation sends the packets."""

import json
from typing import Any

import yaml

from support.cluster import wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

OFFICE, HOME = "203.0.113.0/24", "198.51.100.7/32"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
NOTHING = "nothing to change\n"


class Restrictions(SfTest):
    def setUp(self) -> None:
        self.client = self.new_namespace()
        self.addCleanup(self.client.call, "DELETE", "/objects", {"confirm": True})

    def apply(self, lab: dict | str, *words: str) -> str:
        """These guests have no agent, so a restart with other interfaces has a warning."""
        done = self.run_sf("apply", "-", "--yes", *words, stdin=lab if isinstance(lab, str) else json.dumps(lab))
        errors = [line for line in done.stderr.splitlines() if "might not configure its new interfaces" not in line]
        self.assertEqual((0, []), (done.returncode, errors), done.stdout)
        return done.stdout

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
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/reach",
                        {"reach": ["internet", "10.0.5.0/24"]})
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
        self.assertIn("--from is empty", self.fails(USAGE, "instance", "publish", "box", "443", "--from", ""))
        for wrong in (",", "none", "203.0.113.1/24", "example.com"):
            self.assertIn("--from", self.fails(REFUSED, "instance", "publish", "box", "443", "--from", wrong))

        self.sf("instance", "float", "box", "--ports", "8443", "--from", OFFICE)
        self.sf("instance", "float", "box", "--ports", "22")
        self.assertEqual({443: [HOME, OFFICE], "floating": [OFFICE]}, self.sources())
        self.warns("overlaps the floating network", "instance", "publish", "box", "443", "--from", "0.0.0.0/0")
        self.sf("instance", "publish", "box", "443", "--from", "all")
        self.sf("instance", "float", "box", "--from", "all")
        self.assertEqual({443: None, "floating": None}, self.sources())

    def test_the_older_routes_are_aliases(self) -> None:
        self.box()
        self.client.call("POST", "/groups", {"name": "web", "keep": 0,
                                             "instance": {**BLANK, "network": [{"network_uuid": "front"}]}})
        for owner, port in (("/instances/box", 443), ("/groups/web", 444)):
            for body in ({"to": 8443, "from": OFFICE}, {"from": HOME}):
                made = self.client.call("POST", f"{owner}/ports", {"port": port, **body})
                self.assertEqual((8443, [body["from"]]), (made["to"], made["from"]))
            self.assertIn("cannot be public",
                          self.client.refused(409, "POST", f"{owner}/ports", {"port": 80, "public": True}))

    def test_a_second_published_port_cannot_bypass_a_list(self) -> None:
        self.box()
        self.sf(*"group create web 1 128 -d 1 --keep 0 -n front".split())
        for noun, name, port, twin in (("instance", "box", "443", "8443"), ("group", "web", "444", "8444")):
            bypass = f"anybody can reach port {port} at the published port {twin}"
            self.sf(noun, "publish", name, port, "--from", OFFICE)
            self.assertIn(bypass, self.fails(REFUSED, noun, "publish", name, f"{twin}:{port}"))
            self.sf(noun, "unpublish", name, port)
            self.sf(noun, "publish", name, f"{twin}:{port}")
            self.assertIn(bypass, self.fails(REFUSED, noun, "publish", name, port, "--from", OFFICE))
            # Two open ports can only be limited one after the other.
            self.sf(noun, "publish", name, port)
            self.warns(bypass, noun, "publish", name, port, "--from", OFFICE)
            self.sf(noun, "publish", name, twin, "--from", OFFICE)

    def test_a_list_that_would_not_hold_is_refused(self) -> None:
        self.box(float=True, open_ports=[22, "443/udp"])
        self.sf("instance", "publish", "box", "4443:443/tcp", "--from", OFFICE)
        before, = self.client.show("box")["interfaces"]
        at_address, at_ports = f"/interfaces/{before['uuid']}/float", "/instances/box/ports"
        nic = {"network_uuid": "front", "float": True, "open_ports": [22]}
        whole = {**BLANK, "name": "box", "network": [nic], "ports": [{"port": 2222, "to": 22, "from": OFFICE}]}
        for method, path, request in (
                ("POST", at_ports, whole["ports"][0]),
                ("POST", at_address, {"ports": "all"}),
                ("POST", at_address, {"ports": [443], "from": "0.0.0.0/0"}),
                ("POST", "/instances/box/interfaces", {"network": {**nic, "from": OFFICE}}),
                ("POST", "/instances/box/interfaces", {"network": {"network_uuid": "front", "float": True}}),
                ("PUT", "/instances/box", whole),
                ("POST", "/instances", {**whole, "name": "other"}),
                ("POST", "/groups", {"name": "web", "instance": {**BLANK, "network": [nic]}, "ports": whole["ports"]})):
            self.assertIn("a floating address opens it to anybody", self.client.refused(409, method, path, request))
        self.assertIn("needs its ports", self.client.refused(400, "POST", at_address, {"ports": "all", "from": OFFICE}))
        self.assertEqual([before], self.client.call("GET", "/networks/front/interfaces"))

    def test_a_new_floating_address_needs_its_ports(self) -> None:
        self.box()
        self.client.take_named_snapshot("box", "first")
        before = self.client.show("box")["interfaces"]
        for line in ("instance float box", f"instance float box --from {OFFICE}",
                     f"interface float {before[0]['uuid']}",
                     "instance add-interface box -f front", "instance create new 1 128 -d 1 -f front",
                     "instance create new 1 128 -d 1 -N network_uuid=front,float=true",
                     "instance create new --snapshot box/first -f front", "group create web 1 128 -d 1 -f front"):
            key = ("-I", "") if "--snapshot" in line else ()
            self.assertRegex(self.fails(USAGE, *line.split(), *key), "--ports is missing.*22,443.* all ", line)
        nic = {"network_uuid": "front", "float": True}
        snapshot, = self.client.call("GET", "/named-snapshots")
        for method, path, request in (
                ("POST", "/instances", {"name": "new", "image": self.empty, "network": [nic]}),
                ("PUT", "/instances/box", {**BLANK, "name": "box", "network": [nic]}),
                ("POST", f"/named-snapshots/{snapshot['artifact_uuid']}/clone", {"name": "new", "network": [nic]}),
                ("POST", "/groups", {"name": "web", "instance": {**BLANK, "network": [nic]}}),
                ("POST", f"/interfaces/{before[0]['uuid']}/float", {"from": OFFICE})):
            self.assertRegex(self.client.refused(400, method, path, request), "ports is missing.*22,443.* all ")
        lab = {"name": "lab", "networks": ["back"], "instances": [{**BLANK, "name": "new", "network": [nic]}]}
        self.assertRegex(self.run_sf("apply", "-", stdin=json.dumps(lab)).stderr, "open_ports is missing.*22,443")
        self.assertEqual((before, ["front"]), (self.client.call("GET", "/networks/front/interfaces"),
                                               [one["name"] for one in self.client.call("GET", "/networks")]))

        self.client.call("POST", f"/interfaces/{before[0]['uuid']}/float")  # The original's request opens all.
        self.assertRegex(self.typed("instance", "list")[1], r"\d: all ports from anybody\)")
        self.sf("instance", "float", "box", "--ports", "22,53/udp", "--from", OFFICE)
        self.assertIn(f"ports 22,53/udp from {OFFICE}", self.sf("instance", "show", "box"))

    def test_a_lab_of_an_earlier_release_keeps_its_addresses_and_lists(self) -> None:
        def lab(sources: str, **ports: Any) -> dict:
            nic = {"name": "front", "float": True}
            return {"name": "lab", "networks": ["front"],
                    "instances": [{**BLANK, "name": "box", "networks": [{**nic, **ports, "from": sources}]},
                                  {**BLANK, "name": "wide", "networks": [{**nic, **ports}],
                                   "ports": [{"port": 443, "from": sources}]}],
                    "groups": [{"name": "web", "keep": 0, "instance": {**BLANK, "networks": [{**nic, **ports}]}}]}

        self.apply(lab(OFFICE, open_ports=[22]))
        self.assertEqual(NOTHING, self.apply(lab(OFFICE)))
        self.bed.sql(self.node.database, (
            "UPDATE interfaces f JOIN instances i ON i.uuid = f.instance_uuid SET open_ports = '',"
            f" f.version = f.version + 1 WHERE i.namespace = '{self.client.namespace}';"
            "UPDATE instance_groups SET wanted = JSON_REMOVE(wanted, '$.network[0].open_ports'), version = version + 1"
            f" WHERE namespace = '{self.client.namespace}'"))
        wait_for(lambda: self.client.show("box")["interfaces"][0]["open_ports"] is None, 10, "the node has the rows")
        self.assertEqual([NOTHING] * 2, [self.apply(lab(OFFICE)), self.apply(self.sf("export"))])
        self.warns("a floating address opens it to anybody", "apply", "-", stdin=json.dumps(lab(HOME)))
        self.run_sf("--async", "block", "instance", "rebuild", "box", "--yes").check_returncode()
        self.assertEqual({"floating": [HOME]}, self.sources())

    def test_the_members_of_a_group_get_its_open_ports_and_an_undo_opens_no_more(self) -> None:
        def open_ports() -> list[int] | None:
            return self.client.show("web-1")["interfaces"][0]["open_ports"]

        self.sf("network", "create", "front")
        self.sf(*"group create web 1 128 -d 1 --keep 1 -f front --ports 22,80".split())
        self.assertEqual([22, 80], open_ports())
        member = self.client.show("web-1")["uuid"]
        self.assertIn("sf group set web", self.fails(REFUSED, "instance", "float", "web-1", "--ports", "80"))
        self.sf(*"group set web -f front --ports 22,443".split())
        self.assertEqual(([22, 443], member), (open_ports(), self.client.show("web-1")["uuid"]))
        whole = {"name": "web", "instance": self.client.call("GET", "/groups/web")["instance"]}
        whole["instance"]["network"][0]["open_ports"] = [22]
        self.assertFalse(self.client.call("PUT", "/groups/web", whole)["loses_disks"])
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 10, "the group is complete")
        self.assertEqual(([22], member), (open_ports(), self.client.show("web-1")["uuid"]))
        self.warns("does not change what is open", "group", "undo", "web")
        self.assertEqual([22], open_ports())
        self.warns("replacement of web-1 gets a floating address again", "instance", "defloat", "web-1")

    def test_tcp_and_udp_share_the_settings_of_a_port(self) -> None:
        def published() -> list[dict]:
            return self.client.show("box")["interfaces"][0]["published"]

        def lab(*ports: str) -> dict:
            return {"name": "lab", "networks": ["front"],
                    "instances": [{**BLANK, "name": "box", "networks": ["front"], "ports": ports}]}

        self.apply(lab("53/tcp", "53/udp"))
        self.assertIn("ports: 53 -> 53/udp", self.apply(lab("53/udp")))
        self.assertEqual(NOTHING, self.apply(self.sf("export")))
        self.sf("instance", "publish", "box", "53", "--from", OFFICE)
        self.assertEqual([{"port": 53, "to": 53, "from": [OFFICE], "protocol": "udp"}], published())
        self.assertIn("TCP and UDP share them",
                      self.fails(REFUSED, "instance", "publish", "box", "53/tcp", "--from", "all"))
        self.fails(NOT_FOUND, "instance", "unpublish", "box", "53/tcp")
        self.sf("instance", "publish", "box", "53/tcp")
        self.assertEqual([{"port": 53, "to": 53, "from": [OFFICE]}], published())

    def test_sources_outlast_a_rebuild_a_restore_an_undo_and_a_deletion(self) -> None:
        self.box(float=True, open_ports=[22])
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
                    "instances": [{**BLANK, "name": "box", "ports": [{"port": 443, **port}],
                                   "networks": [{"name": "front", "float": True, "open_ports": [22], **nic}]}],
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

    def test_an_undo_that_brings_back_an_interface_opens_only_what_is_open(self) -> None:
        def lab(network: str, sources: str, ports: list[int]) -> dict:
            """Another network alone would only restart it, which has no undo."""
            return {"name": "lab", "networks": [{"name": "front"}, {"name": "back"}], "instances": [
                {**BLANK, "name": "box", "side_channels": [network],
                 "ports": [{"port": port, "from": sources} for port in ports],
                 "networks": [{"name": network, "float": True, "open_ports": ports, "from": sources}]}]}

        self.apply(lab("front", f"{OFFICE},{HOME}", [80, 443]))
        before, = self.client.show("box")["interfaces"]
        self.apply(lab("back", OFFICE, [443]))
        self.warns(f"sf instance publish box 80 --from {HOME},{OFFICE}",
                   "--async", "block", "instance", "rebuild", "box", "--undo", "--yes")
        nic, = self.client.show("box")["interfaces"]
        self.assertEqual((before["macaddr"], [443]), (nic["macaddr"], nic["open_ports"]))
        self.assertEqual({443: [OFFICE], "floating": [OFFICE]}, self.sources())

    def test_a_restore_keeps_the_ports_of_an_instance_that_had_moved_to_another_network(self) -> None:
        def lab(network: str, ports: list[int]) -> dict:
            return {"name": "lab", "networks": ["front", "back"],
                    "instances": [{**BLANK, "name": "box", "networks": [network], "ports": ports}]}

        self.apply(lab("front", [80, 443]))
        self.client.take_named_snapshot("box", "first")
        self.apply(lab("back", [443]))
        for step in ("delete box", "restore box first"):
            self.run_sf("--async", "block", "instance", *step.split()).check_returncode()
        self.assertEqual([{"port": 443, "to": 443}], self.client.show("box")["interfaces"][0]["published"])

    def test_a_restore_after_a_deletion_opens_what_was_open_last(self) -> None:
        def ways_in() -> tuple:
            nic, = self.client.show("box")["interfaces"]
            return bool(nic["floating"]), nic["open_ports"], nic["published"]

        self.box(float=True)
        self.sf("instance", "publish", "box", "80")
        self.sf("instance", "publish", "box", "8443:443")
        self.client.take_named_snapshot("box", "open")
        self.sf("instance", "float", "box", "--ports", "22")
        self.sf("instance", "unpublish", "box", "80")
        self.sf("instance", "unpublish", "box", "8443/udp")
        last = (True, [22], [{"port": 8443, "to": 443, "protocol": "tcp"}])
        self.sf("--async", "block", "instance", "delete", "box")
        self.run_sf("--async", "block", "instance", "restore", "box", "open").check_returncode()
        self.assertEqual(last, ways_in())
