# SPDX-License-Identifier: Apache-2.0
"""Tests how ranges of ports and the sources of a group's floating addresses are asked for, and how `sf` shows what is
open. test_isolation sends the packets."""

import json
import re
from typing import Any

from support.cluster import cluster, gate, wait_for
from support.sf_program import REFUSED, USAGE, SfCommands, SfTest
from support.three_nodes import ThreeNodes

OFFICE, HOME = "203.0.113.0/24", "198.51.100.7/32"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
NOTHING = "nothing to change\n"


def entry(first: int, last: int, **more: Any) -> dict:
    return {"port": first, "to": first, "last_port": last, **more}


class PortsTest(SfTest):
    def setUp(self) -> None:
        self.client = self.new_namespace()
        self.addCleanup(self.client.call, "DELETE", "/objects", {"confirm": True})

    def do(self, *lines: str) -> None:
        for line in lines:
            self.sf(*line.split())

    def apply(self, **lists: list) -> str:
        return self.sf("apply", "-", "--yes", stdin=self.lab(**lists))

    def lab(self, **lists: list) -> str:
        return json.dumps({"name": "lab", "networks": ["front", "back"], **lists})

    def box(self) -> None:
        self.sf("network", "create", "front")
        self.client.wait(self.client.create("box", network=[{"network_uuid": "front"}])["uuid"], "created")

    def nic(self, name: str = "box") -> dict:
        return self.client.show(name)["interfaces"][0]


class Ranges(PortsTest):
    @gate
    def test_a_range_is_one_entry(self) -> None:
        self.box()
        self.do(f"instance float box --ports 22,60000-61000/udp,80-80 --from {OFFICE}",
                "group create web 1 128 -d 1 --keep 0 -n front")
        self.assertEqual([22, "60000-61000/udp", 80], self.nic()["open_ports"])
        for noun, name, first, published in (
                ("instance", "box", 3000, lambda: self.nic()["published"]),
                ("group", "web", 5000, lambda: self.client.call("GET", "/groups/web")["published"])):
            last = first + 999
            whole = f"{first}-{last}"
            self.assertRegex(self.sf(noun, "publish", name, whole), f"Port: +{whole}\nLeads to port: +{whole}\n")
            self.do(f"{noun} publish {name} {whole} --from {HOME}", f"{noun} publish {name} {whole}")
            for part in (str(first), str(last), f"{first}-{last - 1}", f"{first - 5}-{first}"):
                self.assertIn(f"{whole} is already published",
                              self.fails(REFUSED, noun, "publish", name, part, "--from", OFFICE))
                self.assertIn(f"unpublish {whole}", self.fails(REFUSED, noun, "unpublish", name, part))
            self.fails(REFUSED, noun, "publish", name, str(first), "--from", "all")
            self.assertIn("already published", self.fails(REFUSED, "instance", "publish", "box", f"{last}:9"))
            self.sf(noun, "unpublish", name, f"{whole}/tcp")
            self.assertEqual([entry(first, last, protocol="udp", **{"from": [HOME]})], published())
            self.sf(noun, "unpublish", name, whole)
            self.assertEqual([], published())

    @gate
    def test_a_wrong_range_is_refused(self) -> None:
        self.box()
        for wrong in ("200-100", "0-5", "1-65536", "100-", "1-2-3"):
            self.assertIn(wrong, self.fails(USAGE, "instance", "float", "box", "--ports", wrong))
            self.assertIn(wrong, self.fails(USAGE, "instance", "publish", "box", wrong))
        self.assertIn("keep their numbers", self.fails(USAGE, "instance", "publish", "box", "100-200:300"))
        for text, request in (("is below port", {"last_port": 99}),
                              ("keep their numbers", {"last_port": 200, "to": 5})):
            self.assertIn(text, self.client.refused(400, "POST", "/instances/box/ports", {"port": 100, **request}))
        self.assertEqual((None, []), (self.nic()["floating"], self.nic()["published"]))

    def test_no_range_bypasses_a_list(self) -> None:
        self.box()
        self.sf("instance", "publish", "box", "100-200", "--from", OFFICE)
        for words, text in ((("float", "box", "--ports", "200-300"), "port 200 of the guest"),
                            (("float", "box", "--ports", "all"), "port 100-200 of the guest"),
                            (("publish", "box", "5000:150"), "anybody can reach port 150")):
            self.assertIn(text, self.fails(REFUSED, "instance", *words))
        self.do("instance float box --ports 201-300", f"instance float box --ports 1-65535 --from {HOME}")
        self.assertEqual((["1-65535"], [HOME]), (self.nic()["open_ports"], self.nic()["from"]))

    def test_sources_are_refused_with_all_ports(self) -> None:
        self.box()
        self.do(f"group create web 1 128 -d 1 --keep 0 -f front --ports 22 --from {OFFICE}")
        for line in (f"instance float box --ports all --from {OFFICE}", "group set web -f front --ports all",
                     f"group create new 1 128 -d 1 --keep 0 -f front --ports all --from {OFFICE}"):
            self.assertIn("needs its ports", self.fails(REFUSED, *line.split()), line)

    def test_a_range_in_a_file_keeps_the_sources_of_its_ports(self) -> None:
        def machines(kind: str, *ports: Any, name: str = "box") -> dict:
            machine = {**BLANK, "networks": ["front"]}
            return {kind: [{**(machine if kind == "instances" else {"keep": 0, "instance": machine}),
                            "name": name, "ports": ports}]}

        for kind, published in (("instances", lambda: self.nic()["published"]),
                                ("groups", lambda: self.client.call("GET", "/groups/box")["published"])):
            self.apply(**machines(kind, {"port": "100-200/udp", "from": OFFICE}, {"port": 300, "from": HOME}))
            self.assertEqual(NOTHING, self.sf("apply", "-", stdin=self.sf("export")))
            self.assertIn(f"50-150 from {OFFICE}", self.apply(**machines(kind, "50-150", 200, 300)))
            kept = [entry(50, 150, **{"from": [OFFICE]}), {"port": 200, "to": 200, "from": [OFFICE]},
                    {"port": 300, "to": 300, "from": [HOME]}]
            for text, wrong in (("different sources", machines(kind, "200-300")),
                                ("repeats port 150", machines(kind, "50-150", 150)),
                                ("port 140-150 moves here", machines(kind, "140-160", name="other"))):
                self.assertIn(text, self.run_sf("apply", "-", "--yes", stdin=self.lab(**wrong)).stderr)
            self.assertCountEqual(kept, published())
            self.sf("apply", "--delete", "lab", "--yes")

    @gate
    def test_a_port_beside_other_fields_is_read_like_one_by_itself(self) -> None:
        def lab(*ports: dict) -> list[dict]:
            return [{**BLANK, "name": "box", "networks": ["front"], "ports": ports}]

        self.apply(instances=lab({"port": "53/udp", "from": OFFICE}, {"port": "443:8443", "from": HOME}))
        self.assertCountEqual([{"port": 53, "to": 53, "protocol": "udp", "from": [OFFICE]},
                               {"port": 443, "to": 8443, "from": [HOME]}], self.nic()["published"])
        twice = self.lab(instances=lab({"port": "53/udp", "protocol": "tcp"}))
        self.assertIn("protocol is already given in port", self.fails(USAGE, "apply", "-", stdin=twice))

    def test_the_advice_for_a_port_that_moves_changes_only_its_sources(self) -> None:
        def lab(name: str, port: str) -> str:
            return ("{name: lab, networks: [front, back], instances: [{name: %s, cpus: 1, memory: 64,"
                    " disk: [{size: 1}], networks: [front, back], ports: [%s]}]}" % (name, port))

        sources = [OFFICE, "::/0"]
        self.sf("apply", "-", stdin=lab("old", f"{{port: 53, from: {json.dumps(sources)}}}"))
        refusal = self.fails(USAGE, "apply", "-", "--yes",
                             stdin=lab("box", "{port: 53, to: 5353, protocol: udp, network: back}"))
        self.sf("apply", "-", "--yes", stdin=lab("box", re.findall("write (.*) to keep", refusal)[0]))
        self.assertEqual([[], [{"port": 53, "to": 5353, "protocol": "udp", "from": sources}]],
                         [nic["published"] for nic in self.client.show("box")["interfaces"]])

    def test_an_export_has_the_whole_range(self) -> None:
        self.apply(instances=[{**BLANK, "name": "box", "networks": ["front"], "ports": ["100-200", "300-400/udp"]}],
                   groups=[{"name": "web", "keep": 0, "instance": {**BLANK, "networks": ["front"]},
                            "ports": ["500-600"]}])
        exported = self.sf("export")
        for ports in ("100-200", "300-400/udp", "500-600"):
            self.assertIn(ports, exported)
        self.assertEqual(NOTHING, self.sf("apply", "-", stdin=exported))

    @gate
    def test_two_instances_swap_their_ranges(self) -> None:
        for ranges in (("100-200", "300-400"), ("300-400", "100-200")):
            self.apply(instances=[{**BLANK, "name": name, "networks": ["front"], "ports": [ports]}
                                  for name, ports in zip(("box", "other"), ranges)])
        self.assertEqual([entry(300, 400)], self.nic()["published"])

    def test_a_range_outlasts_a_rebuild_and_a_deletion(self) -> None:
        self.box()
        self.do(f"instance publish box 100-200 --from {OFFICE}", "instance float box --ports 300-400/tcp")
        self.client.take_named_snapshot("box", "first")
        for step in ("rebuild box --yes", "delete box", "restore box first"):
            self.run_sf("--async", "block", "instance", *step.split()).check_returncode()
        self.assertEqual((["300-400/tcp"], [entry(100, 200, **{"from": [OFFICE]})]),
                         (self.nic()["open_ports"], self.nic()["published"]))


@gate
class SharedAddress(SfCommands, ThreeNodes):
    prefix, port, hosts = "sharedranges", 23970, ("h2",)

    @classmethod
    def setUpClass(cls) -> None:
        subnet = cluster().bed.settings["BED_INFRA"].rpartition(".")[0]
        cls.options = {"LIBVIRT_URI": "test:///default", "PUBLISH_ADDRESS": f"{subnet}.172"}
        super().setUpClass()
        cls.make_team()
        cls.node, cls.client = cls.nodes[0], cls.here

    @classmethod
    def tearDownClass(cls) -> None:
        super().tearDownClass()
        cls.node.tool("clear-host").check_returncode()

    def test_a_range_needs_a_grant(self) -> None:
        self.sf(*"instance create box 1 128 -d 1 -n default".split())
        self.sf(*"group create web 1 128 -d 1 --keep 0 -n default".split())
        for noun, name, port, ports in (("instance", "box", "80", "100-200"), ("group", "web", "443", "300-400")):
            self.assertIn("granted ports: none", self.fails(REFUSED, noun, "publish", name, ports))
            self.sf(noun, "publish", name, port)
            self.sf("namespace", "public-ports", "team", ports, client=self.admin)
            self.assertIn("not granted", self.fails(REFUSED, noun, "publish", name, "500-65535"))
            self.sf(noun, "publish", name, ports)
            self.sf("namespace", "public-ports", "team", "none", client=self.admin)
        self.client.refused(403, "POST", "/instances", {
            **BLANK, "name": "new", "network": [{"network_uuid": "default"}],
            "ports": [{"port": 500, "last_port": 65535}]})


class SourcesOfGroups(PortsTest):
    def members(self) -> dict[str, list | None]:
        """Returns the sources of the members by their UUIDs."""
        wait_for(lambda: self.client.call("GET", "/groups/web")["complete"], 30, "the group is complete")
        return {one["uuid"]: self.nic(one["uuid"]).get("from")
                for one in self.client.call("GET", "/groups/web")["members"]}

    def test_each_member_has_them(self) -> None:
        self.do("network create front", f"group create web 1 128 -d 1 -f front --ports 22 --from {OFFICE}",
                "group set web --keep 2")
        before = self.members()
        self.assertEqual([[OFFICE]] * 2, list(before.values()))
        floating = f"/interfaces/{self.nic('web-1')['uuid']}/float"
        for sources in (HOME, "all"):
            self.assertIn("sf group set web", self.client.refused(409, "POST", floating, {"from": sources}))
        self.warns("gets a floating address again", "instance", "defloat", "web-1")
        self.client.call("POST", floating)
        self.assertEqual(([22], before), (self.nic("web-1")["open_ports"], self.members()))

        self.do(f"group set web -f front --ports 22 --from {HOME}", "group set web -f front --ports 22,80")
        self.assertEqual(dict.fromkeys(before, [HOME]), self.members())
        self.do("group set web --keep 1", "group roll web")
        self.assertEqual([[HOME]], list(self.members().values()))
        self.do("group set web -f front --ports 22 --from all")
        self.assertEqual([None], list(self.members().values()))
        self.assertIn("requires a floating address",
                      self.fails(USAGE, "group", "set", "web", "-n", "front", "--from", HOME))

    def test_neither_a_file_that_omits_them_nor_an_undo_lifts_them(self) -> None:
        def apply(*others: str, network: str = "front", **sources: str) -> str:
            nic = {"name": network, "float": True, "open_ports": [22], **sources}
            return self.apply(groups=[{"name": "web", "instance": {**BLANK, "networks": [*others, nic]}}])

        apply()
        member, = self.members()
        apply(**{"from": OFFICE})
        self.assertEqual([NOTHING] * 2, [apply(), self.sf("apply", "-", stdin=self.sf("export"))])
        self.warns("does not change what is open", "group", "undo", "web")
        self.assertEqual({member: [OFFICE]}, self.members())
        apply("front", network="back")
        moved, = self.members()
        self.assertEqual([OFFICE], self.client.show(moved)["interfaces"][1]["from"])


@gate
class Views(PortsTest):
    def test_lists_of_addresses_show_published_ports(self) -> None:
        self.box()
        self.do(f"instance publish box 443:8443/tcp --from {OFFICE}", "group create web 1 128 -d 1 -n front",
                "group publish web 100-200")
        self.assertEqual({"box": [], "web-1": [(100, 200)]}, {
            one["name"]: [(port["port"], port["last_port"]) for port in one.get("group_ports", [])]
            for one in json.loads(self.sf("--json", "instance", "list"))})
        own, of_group = f"443:8443/tcp from {OFFICE}", "100-200 from anybody"
        for line, texts in (("instance list", (own, of_group)), ("network show front", (own, of_group)),
                            ("network instances front", (own, of_group)), ("instance interfaces box", (own,)),
                            ("instance show web-1", (":100-200 to 100-200",))):
            shown = " ".join(self.typed(*line.split())[1].split())
            for text in texts:
                self.assertIn(text, shown, line)
        self.assertNotIn("8443", self.sf("instance", "list") + self.sf("instance", "interfaces", "box"))

    def test_a_group_shows_what_its_floating_addresses_admit(self) -> None:
        self.do("network create front", "group create web 1 128 -d 1 --keep 0 -n front")
        self.assertNotIn("Floating", self.typed("group", "show", "web")[1])
        for flags, text in (("--ports all", "all ports from anybody"),
                            (f"--ports 22,100-200/udp --from {OFFICE}", f"ports 22,100-200/udp from {OFFICE}"),
                            ("--ports 80", f"port 80 from {OFFICE}")):
            self.do(f"group set web -f front {flags}")
            self.assertIn(f"Floating addresses: {text} ", " ".join(self.typed("group", "show", "web")[1].split()))

    def test_a_pipe_tells_all_from_none(self) -> None:
        for word in ("none", "all"):
            self.assertRegex(self.sf("namespace", "reach", self.client.namespace, word, client=self.admin),
                             f"May reach: +{word}\n")
        self.assertRegex(self.sf("network", "create", "front"), "May reach: +all\n")
        self.assertRegex(self.sf("network", "create", "cell", "--no-nat"), "May reach: +none\n")
