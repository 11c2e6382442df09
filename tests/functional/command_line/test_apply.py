# SPDX-License-Identifier: Apache-2.0
"""Tests sf apply, sf export and sf inventory, and the recipes that use them."""

import copy
import json
import re
import subprocess

from support import manual
from support.client import SSH_KEY
from support.cluster import SF, ci, gate, slow, wait_for
from support.run_case import RunTest
from support.sf_program import REFUSED, USAGE

pytestmark = gate
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
IN_FRONT = {**BLANK, "network": [{"network_uuid": "front"}]}
LAB = {
    "name": "lab",
    "networks": [{"name": "front", "netblock": "10.8.0.0/24", "dns": [{"name": "DB.internal", "value": "10.8.0.9"}]}],
    "instances": [
        {**IN_FRONT, "name": "any", "ports": [{"port": 22}], "ssh_key": SSH_KEY, "user_data": "#!/bin/sh\n",
         "metadata": {"tags": ["007", "no"], "note": "größe: {{ 1 }}"}},
        {**BLANK, "name": "fixed", "network": [{"network_uuid": "front", "address": "10.8.0.2"}]}],
    "groups": [{"name": "web", "instance": IN_FRONT, "ports": [{"port": 80, "to": 8080}]}]}
NOTHING = ["nothing to change"]


class ApplyTest(RunTest):
    def setUp(self):
        super().setUp()
        self.client = self.new_namespace()
        self.file = self.here / "lab.yaml"
        self.addCleanup(self.delete_groups, self.client)

    @staticmethod
    def delete_groups(client):
        for group in client.call("GET", "/groups"):
            client.call("DELETE", f"/groups/{group['uuid']}")

    def save(self, lab):
        self.file.write_bytes(lab if isinstance(lab, bytes) else json.dumps(lab).encode())
        return str(self.file)

    def apply(self, lab, *words, **options):
        return self.sf("--simple", "apply", self.save(lab), *words, **options).splitlines()

    def uuids(self):
        return {one["name"]: one["uuid"] for one in self.client.call("GET", "/instances")}

    def shell(self, script, client=None):
        done = subprocess.run(["bash", "-ec", script], env=self.environment(client, LC_ALL="C.UTF-8"), cwd=self.here,
                              stdin=subprocess.DEVNULL, start_new_session=True, text=True, capture_output=True,
                              timeout=900)
        self.assertEqual(0, done.returncode, done)
        return done.stdout


class Apply(ApplyTest):
    def test_the_life_of_a_lab(self):
        stranger = self.client.call("POST", "/instances", {**BLANK, "name": "stranger"})["uuid"]
        made = ["create network front", "create instance fixed", "create instance any", "create group web"]
        self.assertEqual((made, ["stranger"]), (self.apply(LAB, "--dry-run"), list(self.uuids())))
        with subprocess.Popen([SF, "apply", self.file], env=self.environment(), stdout=subprocess.DEVNULL) as first:
            wait_for(lambda: self.client.call("GET", "/networks"), 30, "it has begun")
            first.kill()
        # This run may say that it waits until the lock of the first one has ended.
        self.assertEqual(0, self.run_sf("apply", self.file).returncode)
        before = self.uuids()
        self.assertEqual(["created"] * 4, [one["state"] for one in self.client.call("GET", "/instances")])
        self.assertEqual(NOTHING, self.apply(LAB))
        self.assertEqual("nothing to change\n", self.shell(*manual.examples("A namespace as a file")))
        self.assertEqual("nothing to change\n", manual.session(manual.section("A namespace as a file"))[-1][1])
        exported = self.file.read_text()
        for encoding in ("utf-16", "utf-8-sig"):
            self.assertEqual(NOTHING, self.apply(exported.replace("\n", "\r\n").encode(encoding)))

        lab = copy.deepcopy(LAB)
        lab["networks"][0].update(reach=["Example.com"], dns=[{"name": "db.internal", "value": "10.8.0.8"}])
        lab["instances"][0].update(ports=[{"port": 80}], metadata={"a": "b"},
                                   network=[{"network_uuid": "front", "float": True, "open_ports": "all"}])
        lab["groups"][0].update(keep=2, ports=[{"port": 22}])
        self.assertEqual(["change network front: dns, reach", "change instance any: float, metadata, ports",
                          "change group web: keep, ports"], self.apply(lab))
        self.assertEqual((NOTHING, {"web-2"}),
                         (self.apply(lab), {name for name, _ in self.uuids().items() - before.items()}))
        self.assertEqual([{"name": "db.internal", "value": "10.8.0.8"}], self.client.call("GET", "/networks/front/dns"))

        for words, reach in (("none", []), ("a.org, b.org", ["a.org", "b.org"]), ("all", None)):
            lab["networks"][0]["reach"] = words
            self.assertEqual(["change network front: reach"], self.apply(lab))
            self.assertEqual(reach, self.client.call("GET", "/networks/front")["reach"])

        lab["instances"][0]["memory"] = lab["groups"][0]["instance"]["memory"] = 96
        lab["instances"][1]["disk"] = [{"size": "2G"}]
        self.assertIn("pass --yes", self.fails(REFUSED, "apply", self.save(lab)))
        self.assertEqual(["restart instance fixed: disk", "restart instance any: memory", "change group web: instance"],
                         self.apply(lab, "--yes"))
        self.assertEqual((NOTHING, {("stranger", stranger)}), (self.apply(lab), self.uuids().items() & before.items()))

        lab["networks"][0]["netblock"] = "10.9.0.0/24"
        del lab["instances"][1]
        done = self.run_sf("--simple", "apply", self.save(lab), "--yes")
        self.assertEqual(["replace network front: netblock", "restart instance any: network",
                          "change group web: instance", "delete instance fixed"], done.stdout.splitlines())
        self.assertEqual((0, True), (done.returncode, "might not configure" in done.stderr), done.stderr)
        self.assertEqual(NOTHING, self.apply(lab))
        self.apply(lab, "--delete", "--yes")
        self.assertEqual(({"stranger": stranger}, []), (self.uuids(), self.client.call("GET", "/networks")))

    def test_a_mistake_has_its_place_and_changes_nothing(self):
        self.client.call("POST", "/networks", {"name": "theirs", "netblock": "10.8.1.0/24"})
        good = ("name: x\nnetworks:\n- {name: front, netblock: 10.8.0.0/24}\n"
                "instances:\n- name: a\n  cpus: 1\n  memory: 64\n")
        disk = "  disk: [{size: 1}]\n"
        for rest, said in (
                ("", "5:3: disk is missing"),
                ("  disc: []", "8:3: unknown field 'disc'; did you mean disk"),
                ("  disk: [{size: big}]", "8:11: size must be a whole number"),
                ("  cpus: 2", "8:3: duplicate key cpus"),
                ("  disk: [{size: 1, bus: ide}]", "8:20: disk[0].bus"),
                ("\tdisk: []", "8:1: "),
                ("  disk: &x [*x]", "recursive alias *x"),
                ("  disk: [{base: 'label:none'}]", "label"),
                (disk + "  network: [{network_uuid: back}]", "9:14: network back not found"),
                (disk + "  network: [{network_uuid: front, model: x}]", "9:35: network[0].model"),
                (disk + "  network: [{network_uuid: front, address: 10.7.0.5}]",
                 "9:35: 10.7.0.5 is not a valid instance address"),
                (disk + "  metadata: {a: \xe4}", "9: invalid UTF-8")):
            with self.subTest(rest):
                done = self.run_sf("apply", self.save((good + rest).encode("latin-1")))
                self.assertTrue(done.returncode and done.stderr.startswith(f"sf: {self.file}:"), done)
                self.assertIn(said, done.stderr)
        theirs = {"name": "x", "networks": [{"name": "theirs", "netblock": "10.8.2.0/24"}]}
        self.assertIn("was not created by this file", self.fails(USAGE, "apply", self.save(theirs)))
        self.assertEqual(["theirs"], [one["name"] for one in self.client.call("GET", "/networks")])

    @ci
    def test_nothing_is_deleted_for_a_change_that_cannot_work(self):
        lab = {"name": "lab", "networks": [{"name": "front", "netblock": "10.8.0.0/24"}], "instances": [
            {**IN_FRONT, "name": "one", "ports": [{"port": 80}], "delete_after": "2h"},
            {**BLANK, "name": "two", "network": [{"network_uuid": "front", "address": "10.8.0.9"}]}]}
        self.apply(lab)
        self.client.call("POST", "/instances", {**BLANK, "name": "stranger",
                                                "network": [{"network_uuid": "front", "address": "10.8.0.77"}]})
        before = self.uuids()
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"cpus": 4})
        for one, two, network, cause in (
                ({"cpus": 2}, {"cpus": 2}, {}, "CPU quota exceeded"),
                ({"memory": "9000G"}, {}, {}, "no node has capacity"),
                ({"disk": [{"base": self.empty + "-missing"}]}, {}, {}, "404"),
                ({"network": lab["instances"][1]["network"]}, {}, {}, "10.8.0.9 in front appears twice"),
                ({"network": [{"network_uuid": "front", "address": "10.8.0.77"}]}, {}, {}, "10.8.0.77 is in use"),
                ({"ports": [{"port": 70000}]}, {}, {}, "must be between 1 and 65535"),
                ({}, {}, {"provide_nat": False}, "with NAT")):
            changed = {"name": "lab", "networks": [{**lab["networks"][0], **network}],
                       "instances": [{**lab["instances"][0], **one}, {**lab["instances"][1], **two}]}
            for flag in ("--dry-run", "--yes"):
                with self.subTest(cause, flag=flag):
                    done = self.run_sf("apply", self.save(changed), flag)
                    self.assertEqual((True, ""), (done.returncode != 0, done.stdout), done)
                    self.assertIn(cause, done.stderr)

        # The second instance comes first now, and needs the port that the other one gives up.
        lab["instances"] = [{**lab["instances"][1], "ports": [{"port": 80}]},
                            {**IN_FRONT, "name": "one", "disk": [{"size": 1, "type": "disk", "bus": "virtio"}]}]
        self.assertEqual(["change instance one: delete_after, ports", "change instance two: ports"], self.apply(lab))
        self.assertEqual((before, None), (self.uuids(), self.client.show("one")["delete_at"]))


class Recipes(ApplyTest):
    def recipe(self, heading, name, image):
        """Saves the file of a section, with a small guest. Returns its scripts."""
        text, *scripts = manual.examples(heading)
        (self.here / name).write_text(
            re.sub(r"( +)image: debian:13", rf"\1image: {image}\n\1memory: 128M\n\1spare_disk: 1G", text))
        return scripts

    def test_a_class(self):
        begin, reset = self.recipe("A class with prepared labs", "lab.yaml", self.empty)
        self.assertEqual((2, 2), (begin.count("\n"), reset.count("\n")))
        self.addCleanup(self.admin.call, "DELETE", "/auth/namespaces/net101.ann")
        self.addCleanup(self.shell, reset.splitlines()[0], self.admin)
        seen = []
        for script in (begin, reset):
            self.shell(script, self.admin)
            seen += [(one["name"], one["state"], one["uuid"])
                     for one in self.admin.call("GET", "/instances", {"namespace": "net101.ann"})]
        self.assertEqual([("client", "created")] * 2 + [("server", "created")] * 2,
                         [one[:2] for one in sorted(set(seen))])

    @slow
    def test_a_web_service_and_a_playbook(self):
        self.shell("mkdir -p ~/.ssh; ssh-keygen -qt ed25519 -N '' -f ~/.ssh/id_ed25519")
        script, = self.recipe("A web service", "nginx.yaml", self.tiny)
        with open(self.here / "nginx.yaml", "a") as file:
            file.write(f"      ssh_key: {(self.home / '.ssh/id_ed25519.pub').read_text()}")
        said = self.shell(script)
        group = self.client.call("GET", "/groups/web")
        self.assertIn(f"group web: 2 of 2 ready, port 80 at {group['address']}:80\n  next: sf group show web\n", said)
        self.assertEqual((2, [{"port": 80, "to": 80}]), (group["members_ready"], group["published"]))

        # On a busy machine, the host keys may come later than sf inventory waits for them.
        for member in group["members"]:
            wait_for(lambda: self.client.show(member["uuid"])["login"]["host_keys"], 240, "it shows its host keys")
        playbook, script = manual.examples("Ansible")
        (self.here / "site.yaml").write_text(playbook)
        said = self.shell(
            f"export ANSIBLE_PRIVATE_KEY_FILE=~/.ssh/id_ed25519 ANSIBLE_SSH_ARGS= ANSIBLE_TIMEOUT=120\n{script}")
        self.assertRegex(said, "web-1 +: ok=1 .*\nweb-2 +: ok=1 ")
