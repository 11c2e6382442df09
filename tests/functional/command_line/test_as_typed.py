# SPDX-License-Identifier: Apache-2.0
"""A command does what was typed, or it fails. libvirt's test driver stands in for the guests."""

import json
import os
import pathlib
import random
import re
import shlex
import subprocess
import tempfile

from support import disk_images
from support.cluster import SF, Node, cluster, gate
from support.sf_program import REFUSED, USAGE, SfTest
from support.socket_agents import SocketAgents

pytestmark = gate
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}

# The administrator's commands, in an order in which they work. "!" marks those that must fail here, mostly because
# they need a real guest or a second node. Then they still must print no text.
EVERY_COMMAND = """
version; completion bash; login {url} --key {key} --namespace system; use; logout; events
namespace create words; namespace show words; namespace list; namespace limit words --cpus 4
namespace invite words; namespace add-key words k a-long-secret-1; namespace update-key words k a-long-secret-2
namespace keys words; namespace delete-key words k; namespace delegate words --cpus 2; namespace reach words none
namespace default-reach; namespace stop-after words 3h; namespace public-ports words 80
namespace add-trust words {own}; namespace remove-trust words {own}; namespace set-metadata words a b
namespace get-metadata words; namespace delete-metadata words a; namespace clean words --yes; namespace delete words
!sso set nowhere --client-id sf --client-secret s; !sso show; sso unset; !sso remove-user ann@example.edu
node list; node show {node}; node instances {node}; node devices; node events {node}
node set-metadata {node} a b; node delete-metadata {node} a; node drain {node}; node undrain {node}
!node delete {node}; !node recover {node}; node drain {node} --move --dry-run
image add mine disk; image list; image show mine; image share mine; image unshare mine; image download mine one
image fetch {image}; image versions mine; !image delete-version mine 9
image list --other; image versions mine --keep 2; image download sf://blob/{blob} two; !image delete {nothing}
network create wire --dns; network list; network show wire; network reach wire none; network events wire
network set-metadata wire a b; network delete-metadata wire a; network set-dns wire db 10.0.0.9; network dns wire
network delete-dns wire db; network add-routed wire; !network delete-routed wire 192.0.2.1
instance create a mine -n wire --memory 128 --tag t --password; instance create b mine -n wire --memory 128 --tag t
network instances wire; network addresses wire; !network ping wire nobody; network delete wire
network undelete wire; instance list; instance show a; instance usage; instance await a; instance events a
instance tag a u; instance untag a u; instance set-metadata a k v; instance delete-metadata a k
instance delete-after a 2h; instance interfaces a; instance publish a 80; instance ports a; instance unpublish a 80
instance float a --ports 22; instance defloat a; interface show {nic}; interface float {nic} --ports 22
interface defloat {nic}; interface set-metadata {nic} a b; interface delete-metadata {nic} a
instance consoledata a; instance consoledelete a; instance operations a; !instance cancel a; !instance screenshot a
instance pause a b; instance unpause a; instance unpause b; instance reboot a --hard; !instance stop a b
instance start --tag t; instance poweroff --tag t; instance poweron b; instance poweroff b; instance set b --cpus 2
instance add-interface a -n wire; instance snapshot a now; instance snapshot b; instance snapshots a
instance snapshot a --every 1d; instance snapshot a --every never; image save kept b
inventory; ssh-config; export; apply lab.json; apply --list; instance restore a now; instance rebuild b
instance delete-snapshot a now
!run nothing true; !build new nothing true; !ssh nobody; !instance ssh nobody; !cp disk nobody:
!instance console nobody
!instance forward nobody 80 -; !instance screen nobody; !instance vdiconsolefile nobody
!instance ssh-proxy nobody; !instance host-keys nobody; !instance password nobody; !instance add-key nobody
!instance remove-key nobody disk; instance execute box true; instance upload box lab.json {here}/sent
instance download box {here}/sent back
group create web mine -n wire --memory 128; group list; group show web; group set web --keep 2; group roll web
group undo web; group publish web 80; group unpublish web 80; group events web; group set-metadata web a b
group delete-metadata web a; group take web taken; group delete web
instance delete a b; instance delete-all --yes --namespace system; network delete-all --yes --namespace system
image delete mine
"""

# The changelog has the new form of each.
DELETED_COMMANDS = """
artifact list; artifact show a; artifact cache a; artifact download a b; artifact delete a; artifact delete-all --yes
artifact share a; artifact unshare a; artifact events a; artifact set-metadata a b c; artifact delete-metadata a b
artifact upload a b; artifact uploads; artifact delete-upload a; artifact versions a; artifact max-versions a 1
artifact delete-version a 1; blob list; blob show a; blob download a b; blob set-metadata a b c
blob delete-metadata a b; label list; label set a b; label show a; label delete a
node locks; node processes a; node resources a; node cpuhogs; instance vdiconsole a
instance snapshot a --label b; instance snapshot a -l b; instance snapshot a --device vda; instance snapshot a -d vda
instance snapshot a --thin; instance snapshot a --delete-snapshot-after-label; instance snapshot a --name b
instance snapshots a --named; instance restore a --snapshot b; instance rebuild a --snapshot b
instance rebuild a --disk-size 2; instance rebuild a --placement b; instance rebuild a -p b
"""


def is_json(output: str) -> bool:
    try:
        json.loads(output or "null")
    except ValueError:
        return False
    return True


class AsTyped(SfTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = cluster().begin("h1", name="typed", port=21420, storage="/srv/typed", LIBVIRT_URI="test:///default",
                               CPU_OVERCOMMIT_RATIO=str(64 / os.cpu_count()))
        cls.addClassCleanup(node.kill)
        return node

    def setUp(self) -> None:
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client = self.new_namespace()

    def create(self, name: str, **fields: object) -> str:
        return self.client.wait(self.client.call("POST", "/instances", {"name": name, **BLANK, **fields})["uuid"],
                                "created")["uuid"]

    def create_with_agent(self, name: str) -> None:
        SocketAgents(self.here).start(self.node, self.create(name, side_channels=["sf-agent"]))

    def test_every_command_prints_json_or_nothing(self) -> None:
        own, self.client = self.client.namespace, self.admin
        (self.here / "disk").write_bytes(disk_images.qcow2())
        (self.here / "lab.json").write_text('{"name": "lab", "networks": ["lab"]}')
        self.create_with_agent("box")
        late = {"blob": lambda: self.admin.call("GET", "/images/mine")["blob_uuid"],
                "nic": lambda: self.admin.call("GET", "/instances/a/interfaces")[0]["uuid"]}
        values = {"url": self.node.url, "key": self.admin.key, "own": own, "node": self.node.name, "here": self.here,
                  "image": cluster().images.offer("/typed.qcow2", disk_images.qcow2()), "nothing": "0" * 32}
        commands = re.split(r"; |\n", EVERY_COMMAND.strip())
        wrong = {}
        for command in [*commands, "status"]:
            values.update({name: find() for name, find in late.items() if f"{{{name}}}" in command})
            done = subprocess.run([SF, "--json", *command.lstrip("!").format(**values).split()], cwd=self.here,
                                  env=self.environment(HOME=str(self.here)), stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=120)
            # The status fails for any problem of this machine.
            if command != "status" and command.startswith("!") != (done.returncode != 0) or not is_json(done.stdout):
                wrong[command] = done.stdout + done.stderr
        self.assertEqual({}, wrong, wrong)

        reference = subprocess.check_output([SF, "--help-markdown"], text=True)
        verbs = {one for one in re.findall(r"(?m)^###+ `sf (.*)`", reference) if f"`sf {one} COMMAND`" not in reference}
        tried = [command.lstrip("!") + " " for command in [*commands, "status"]]
        self.assertEqual([], [verb for verb in verbs if not any(one.startswith(verb + " ") for one in tried)])

    def test_several_objects_give_one_json_object(self) -> None:
        uuids = {name: self.create(name) for name in "ab"}
        done = self.run_sf("--json", "instance", "delete", "a", "nobody", "b")
        self.assertEqual({name: (uuid, "deleted") for name, uuid in uuids.items()},
                         {name: (one["uuid"], one["state"]) for name, one in json.loads(done.stdout).items()})
        self.assertEqual((3, "sf: nobody: instance nobody not found\n"), (done.returncode, done.stderr))

    def test_a_guest_gets_every_word_of_its_command(self) -> None:
        self.create_with_agent("box")
        rng = random.Random(138)
        pieces = ["--", "--json", "--namespace", "--key", "--help", "-h", "--timeout", "--stdin", "--local", "help", "",
                  " ", "'", '"', "\\", "$HOME", "*", ";", "\n", "=", "[a,b]", "x", "é", "日本"]
        for _ in range(25):
            words = ["".join(rng.choices(pieces, k=rng.choice((1, 1, 3)))) for _ in range(rng.randint(1, 6))]
            before = rng.choice(([], ["--"], ["--timeout", "60s"], ["--namespace", self.client.namespace, "--"]))
            output = self.sf("instance", "execute", "box", *before, "printf", "'%s|'", *map(shlex.quote, words))
            self.assertEqual("".join(word + "|" for word in words), output)
        self.assertIn("command is required", self.fails(USAGE, "instance", "execute", "box"))

    def test_each_group_of_an_inventory_has_exactly_its_hosts(self) -> None:
        self.client.call("POST", "/networks", {"name": "front", "netblock": "10.0.0.0/24"})
        for name, tags in (("web1", ["web1", "db-main", "web"]), ("web2", ["web1", "db_main", "tag_web"])):
            self.create(name, metadata={"tags": tags}, network=[{"network_uuid": "front"}])
        groups = json.loads(self.run_sf("--json", "inventory").stdout)["all"]["children"]
        self.assertEqual({"tag_web1": ["web1", "web2"], "tag_db_2dmain": ["web1"], "tag_db_5fmain": ["web2"],
                          "tag_web": ["web1"], "web": ["web1"], "tag_tag_5fweb": ["web2"]},
                         {name: sorted(group["hosts"]) for name, group in groups.items()})

    def test_input_that_cannot_be_meant_is_refused(self) -> None:
        (self.here / "note.txt").write_text("Remember the milk.\n")
        create = ["instance", "create", "x", "1", "128", "-d", "1"]
        self.assertIn("32 levels", self.fails(USAGE, "instance", "set-metadata", "x", "tags", "[" * 9999 + "]" * 9999))
        self.assertIn("invalid --since", self.fails(USAGE, "events", "--since", "2026-11-31"))
        self.assertIn("needs a unit: 7s, 7m, 7h or 7d", self.fails(USAGE, *create, "--delete-after", "7"))
        self.assertIn("cannot be combined", self.fails(USAGE, "network", "create", "n", "--nat", "--no-nat"))
        self.assertIn("pass -I ''", self.fails(USAGE, "instance", "create", "x", "-d", "1", HOME="/dev/null"))
        self.assertIn("note.txt: the file is not a disk image",
                      self.fails(REFUSED, "instance", "create", "x", str(self.here / "note.txt")))
        self.assertEqual([[], []], [self.client.call("GET", path) for path in ("/instances", "/artifacts")])
        (self.here / ".shakenfist").write_text('{\n"key": "k",\n}')
        self.assertIn("line 3, column 1", self.fails(USAGE, "use", HOME=str(self.here)))

    def test_a_huge_login_file_is_refused(self) -> None:
        with open(huge := self.here / ".shakenfist", "wb") as file:
            file.truncate(64 << 20)
        self.assertRegex(self.fails(USAGE, "status", HOME=str(self.here), SHAKENFIST_KEY=""), f"{huge}.* larger than")
        self.assertIn("cannot read the CA certificates", self.fails(USAGE, "--cacert", str(huge), "status"))

    def test_user_data_may_come_from_standard_input(self) -> None:
        self.sf("instance", "create", "x", "-d", "1", "--memory", "128", "-I", "", "-u", "-", stdin="#!/bin/sh\n",
                HOME="/dev/null")
        self.assertEqual("IyEvYmluL3NoCg==", self.client.show("x")["user_data"])

    def test_a_deleted_command_or_flag_is_unknown(self) -> None:
        for command in re.split(r"; |\n", DELETED_COMMANDS.strip()):
            with self.subTest(command):
                self.assertRegex(self.fails(USAGE, *command.split()), "unknown (command|option)|unexpected argument")

    def test_a_synonym_works_but_only_the_reference_lists_it(self) -> None:
        reference = self.sf("--help-markdown")
        for command, hidden in (("instance", "poweron"), ("instance", "delete-all"), ("instance", "vdiconsolefile"),
                                ("", "--version")):
            self.assertNotRegex(self.sf(*command.split(), "--help"), rf"(?m)^  {hidden} ")
            self.assertIn(f"`{hidden}`", reference)
