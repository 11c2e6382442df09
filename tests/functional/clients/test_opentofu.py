# SPDX-License-Identifier: Apache-2.0
"""The real OpenTofu and its provider restapi apply the example of the manual, over HTTPS."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from access.test_tls import Authority
from support import disk_images, live_disks
from support.case import user_data
from support.client import SSH_KEY
from support.cluster import ROOT, Node, cluster, slow
from support.image_server import Status
from support.manual import examples
from support.three_nodes import ThreeNodes

PACKAGES = ("opentofu=1.11.5", "terraform-provider-restapi=3.0.0")
SCRIPT = "#cloud-config\n# café <&>\n"
REPLACE, UPDATE = ["delete", "create"], ["update"]
MODULE = ROOT / "node/package/examples/opentofu/main.tf"


def install(prefix: pathlib.Path) -> None:
    """Installs both programs, and lays out the provider as a mirror, so that OpenTofu asks no registry."""
    if not shutil.which("micromamba"):
        raise unittest.SkipTest("needs micromamba, to install OpenTofu from conda-forge")
    done = subprocess.run(["micromamba", "create", "-qy", "-p", prefix, "-c", "conda-forge", *PACKAGES],
                          text=True, capture_output=True, timeout=900, check=False)
    if done.returncode != 0:
        raise unittest.SkipTest(f"conda-forge does not provide {PACKAGES}: {done.stderr[-500:]}")
    provider, = prefix.glob("plugins/*/*/restapi")
    shutil.copytree(provider, prefix / "mirror/registry.opentofu.org/mastercard/restapi")


@slow
class OpenTofu(ThreeNodes):
    prefix, port = "tofu", 21730
    hosts = ("h1", "h2")
    options = {"API_TLS_CERT": "/srv/tofu-tls/node.pem", "API_TLS_KEY": "/srv/tofu-tls/node.key",
               "API_TLS_CA": "/srv/tofu-tls/ca.pem", "FLOATING_NETWORK": "192.168.173.0/24"}

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        install(cls.directory / "conda")
        cls.authority = Authority(cls.directory / "tls")
        shutil.copy(cls.authority.file, cls.directory)
        super().setUpClass()
        cls.make_team()

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        cls.authority.sign("node", cls.bed.address(host))
        cls.addClassCleanup(shutil.rmtree, shutil.copytree(cls.authority.folder, cls.bed.disk(host) / "srv/tofu-tls"))
        node = super().make(host, name)
        node.trust = cls.authority.trust()
        return node

    def tofu(self, verb: str, *words: str, status: int = 0) -> str:
        done = subprocess.run(
            [self.directory / "conda/bin/tofu", verb, "-no-color", *words], cwd=self.directory, text=True, timeout=900,
            env={"PATH": os.environ["PATH"], "HOME": self.directory, "CHECKPOINT_DISABLE": "1", "TF_VAR_key": "secret"},
            stdin=subprocess.DEVNULL, capture_output=True, check=False)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def edit(self, old: str, new: str) -> None:
        file = self.directory / "main.tf"
        self.assertIn(old, file.read_text())
        file.write_text(file.read_text().replace(old, new))

    def apply(self, expected: dict[str, list[str]], *flags: str, fresh_disks: tuple[str, ...] = ()) -> None:
        """Checks the plan, applies it, and checks that the next plan is empty."""
        self.tofu("plan", "-out=plan", *flags)
        changes = json.loads(self.tofu("show", "-json", "plan"))["resource_changes"]
        planned: dict[str, list[str]] = {}
        for one in sorted(changes, key=lambda one: one["name"] != "instance"):  # Each has three resources.
            if one["type"] == "restapi_object" and one["change"]["actions"] != ["no-op"]:
                planned.setdefault(one.get("index", one["name"]), one["change"]["actions"])
        self.assertEqual(expected, planned)
        self.assertEqual(fresh_disks, tuple(one["index"] for one in changes if one["change"]["actions"] == REPLACE
                                            and (one["type"], one["name"]) == ("terraform_data", "disks")))
        self.assertEqual([name for name in fresh_disks if expected[name] == UPDATE],
                         [one["index"] for one in changes if one["change"]["actions"] == UPDATE
                          and (one["type"], one["name"]) == ("restapi_object", "disks")])
        self.tofu("apply", "plan")
        instances = self.here.call("GET", "/instances")
        self.assertEqual(["created", "created"], [one["state"] for one in instances])
        self.assertEqual({one["name"]: one["interfaces"][0]["ipv4"] for one in instances},
                         json.loads(self.tofu("output", "-json", "addresses")))
        self.tofu("plan", "-detailed-exitcode")

    def uuids(self) -> dict[str, str]:
        return {one["name"]: one["uuid"] for one in self.here.call("GET", "/instances")}

    def set(self, name: str, **fields: object) -> dict:
        self.here.call("POST", f"/instances/{name}/set", fields)
        return self.here.call("GET", f"/instances/{name}?wait=600")

    def write_plan(self, module: pathlib.Path, image: str) -> None:
        """Starts without a state, with the manual's example, in which web has `image`."""
        (self.directory / "terraform.tfstate").unlink(missing_ok=True)
        (self.directory / "opentofu").mkdir(exist_ok=True)
        shutil.copy(module, self.directory / "opentofu/main.tf")
        for name, text in (("main.tf", examples("OpenTofu")[0]), ("key.pub", SSH_KEY + "\n"), ("web.yaml", SCRIPT)):
            (self.directory / name).write_text(text)
        for old, new in (("https://192.0.2.11:13000", self.nodes[0].url), ("team1", "team"), ("debian:13", image),
                         ("debian:12", cluster().images.offer("/tofu/db", disk_images.qcow2()))):
            self.edit(old, new)
        self.tofu("init", "-plugin-dir=conda/mirror")
        self.apply({"network": ["create"], "web": ["create"], "db": ["create"]})

    def test_a_module_from_apply_to_destroy(self) -> None:
        first, second = (cluster().images.offer(f"/tofu/{name}", disk_images.qcow2()) for name in "ab")
        missing = cluster().images.offer("/tofu/missing", Status(404))
        self.write_plan(MODULE, first)
        web = self.here.show("web")
        self.assertEqual((SSH_KEY, user_data(SCRIPT)), (web["ssh_key"].strip(), web["user_data"]))
        self.assertTrue(web["interfaces"][0]["floating"])
        self.assertEqual([22, 443], web["interfaces"][0]["open_ports"])

        self.edit("[22, 443]", "[443]")
        self.apply({"web": UPDATE})
        now = self.here.show("web")
        self.assertEqual((web["uuid"], [443]), (now["uuid"], now["interfaces"][0]["open_ports"]))

        self.edit(first, missing)
        self.assertRegex(self.tofu("apply", "-auto-approve", status=1), r"(?s)Could not update.*404")
        self.assertEqual(web["uuid"], self.here.show("web")["uuid"])

        self.edit(missing, second)
        self.apply({"web": UPDATE}, fresh_disks=("web",))
        now = self.here.show("web")
        self.assertEqual((second, web["uuid"]), (now["disk_spec"][0]["base"], now["replaces"]))
        self.assertEqual(web["interfaces"][0]["floating"], now["interfaces"][0]["floating"])
        self.assertIn("undo_until", now)

        elsewhere = next(node.name for node in self.nodes if node.name != now["node"])
        self.assertEqual(elsewhere, self.set("web", placed_on=elsewhere)["node"])
        self.apply({})
        moved = self.here.show("web")
        self.edit("float = true", "memory = 256, float = true")
        self.apply({"web": UPDATE})
        now = self.here.show("web")
        self.assertEqual((256, elsewhere, moved["uuid"]), (now["memory"], now["node"], now["former_uuids"][-1]))

        self.set("web", disk_sizes=[{"size": 40}])
        self.edit("memory = 256", "memory = 384")
        self.assertRegex(self.tofu("apply", "-auto-approve", status=1), r"(?s)Could not update.*400")
        self.edit(second, first)
        self.apply({"web": UPDATE}, fresh_disks=("web",))

        self.here.call("POST", "/instances/db/rebuild?wait=600")
        self.apply({})
        self.here.call("DELETE", "/instances/db?wait=600")
        self.assertIn("Instance db was deleted", self.tofu("apply", "-auto-approve", status=1))
        self.here.call("POST", "/instances/db/undo?wait=600")
        self.apply({})
        self.here.call("DELETE", "/instances/db?wait=600")
        self.apply({"db": REPLACE}, '-replace=module.shop.restapi_object.instance["db"]')

        self.edit('"front"', '"back"')
        self.apply({"network": REPLACE, "web": REPLACE, "db": REPLACE}, fresh_disks=("db", "web"))

        self.here.call("DELETE", "/instances/db")
        self.tofu("destroy", "-auto-approve")
        self.assertEqual([], self.here.call("GET", "/instances") + self.here.call("GET", "/networks"))

        self.edit(first, missing)
        self.assertRegex(self.tofu("apply", "-auto-approve", status=1), r"(?s)Instance web is in state error.*404")
        self.tofu("destroy", "-auto-approve")

    def test_a_resize_does_not_replace_a_disk_that_was_added_by_hand(self) -> None:
        self.write_plan(MODULE, cluster().images.offer("/tofu/added", disk_images.qcow2()))
        self.addCleanup(self.tofu, "destroy", "-auto-approve")
        uuid = self.set("db", add_disks=[{"size": 1}])["uuid"]
        self.edit("memory = 512", "memory = 256")
        self.assertRegex(self.tofu("apply", "-auto-approve", status=1), r"(?s)Could not update.*409")
        db = self.here.show("db")
        self.assertEqual((uuid, 2), (db["uuid"], len(db["disk_spec"])))

        self.apply({"db": REPLACE}, '-replace=module.shop.restapi_object.instance["db"]')
        self.assertEqual(256, self.here.show("db")["memory"])

    def test_a_resize_fails_if_the_guest_does_not_shut_down(self) -> None:
        for node in self.nodes:
            node.stop()
            node.start(SF_SPEEDUP="100")
            self.addCleanup(node.stop)
        self.wait_well()
        self.write_plan(MODULE, cluster().images.offer("/tofu/stubborn", disk_images.qcow2()))
        db = self.here.show("db")
        node = self.node_named(db["node"])
        live_disks.run_io(node, node.domain(db["uuid"]), "vda", "write -q 0 64k")
        self.edit("memory = 512", "memory = 256")
        self.assertIn("Instance db has not been resized", self.tofu("apply", "-auto-approve", status=1))
        self.edit("memory = 256", "memory = 512")
        self.apply({"db": UPDATE})
        self.assertEqual(db["uuid"], self.here.show("db")["uuid"])
        self.tofu("destroy", "-auto-approve")

    def test_a_state_of_the_previous_module_replaces_nothing(self) -> None:
        image = cluster().images.offer("/tofu/previous", disk_images.qcow2())
        self.write_plan(pathlib.Path(__file__).with_name("module_9dfdefdf.tf"), image)
        before = self.uuids()
        # A PUT of the module's request would remove this interface, and so replace db.
        self.here.call("POST", "/instances/db/interfaces", {"network": {"network_uuid": "front"}})
        shutil.copy(MODULE, self.directory / "opentofu")
        self.edit("[22, 443]", "[443]")
        self.assertIn("The module is new", self.tofu("apply", "-auto-approve", status=1))
        self.edit("[443]", "[22, 443]")
        self.apply({"web": UPDATE, "db": UPDATE})
        self.assertEqual(before, self.uuids())

        for old, new, ports in (("[22, 443]", "[443]", [443]), ("[443]", "[22, 443]", [22, 443])):
            self.edit(old, new)
            self.apply({"web": UPDATE})
            self.assertEqual(ports, self.here.show("web")["interfaces"][0]["open_ports"])
        self.tofu("destroy", "-auto-approve")
        self.assertEqual({}, self.uuids())
