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
from support import disk_images
from support.case import user_data
from support.client import SSH_KEY
from support.cluster import ROOT, Node, cluster, slow
from support.image_server import Status
from support.manual import examples
from support.three_nodes import ThreeNodes

PACKAGES = ("opentofu=1.11.5", "terraform-provider-restapi=3.0.0")
REPLACE = ["delete", "create"]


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
    hosts = ("h1",)
    options = {"API_TLS_CERT": "/srv/tofu-tls/node.pem", "API_TLS_KEY": "/srv/tofu-tls/node.key",
               "API_TLS_CA": "/srv/tofu-tls/ca.pem", "FLOATING_NETWORK": "192.168.173.0/24"}

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        install(cls.directory / "conda")
        super().setUpClass()
        cls.make_team()

    @classmethod
    def make(cls, host: str, name: str) -> Node:
        authority = Authority(cls.bed.disk(host) / "srv/tofu-tls")
        cls.addClassCleanup(shutil.rmtree, authority.folder)
        authority.sign("node", cls.bed.address(host))
        shutil.copy(authority.file, cls.directory)
        node = super().make(host, name)
        node.trust = authority.trust()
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

    def apply(self, expected: dict[str, list[str]], *flags: str) -> None:
        """Checks the plan, applies it, and checks that the next plan is empty."""
        self.tofu("plan", "-out=plan", *flags)
        changes = json.loads(self.tofu("show", "-json", "plan"))["resource_changes"]
        self.assertEqual(expected, {one.get("index", one["name"]): one["change"]["actions"] for one in changes
                                    if one["type"] == "restapi_object" and one["change"]["actions"] != ["no-op"]})
        self.tofu("apply", "plan")
        instances = self.here.call("GET", "/instances")
        self.assertEqual(["created", "created"], [one["state"] for one in instances])
        self.assertEqual({one["name"]: one["interfaces"][0]["ipv4"] for one in instances},
                         json.loads(self.tofu("output", "-json", "addresses")))
        self.tofu("plan", "-detailed-exitcode")

    def fail_to_build(self, old: str, missing: str) -> None:
        self.edit(old, missing)
        self.assertRegex(self.tofu("apply", "-auto-approve", status=1), r"(?s)Instance web is in state error.*404")

    def test_a_module_from_apply_to_destroy(self) -> None:
        first, second, other = (cluster().images.offer(f"/tofu/{name}", disk_images.qcow2()) for name in "abc")
        missing = cluster().images.offer("/tofu/missing", Status(404))
        script = "#cloud-config\n# café <&>\n"
        shutil.copytree(ROOT / "node/package/examples/opentofu", self.directory / "opentofu")
        for name, text in (("main.tf", examples("OpenTofu")[0]), ("key.pub", SSH_KEY + "\n"), ("web.yaml", script)):
            (self.directory / name).write_text(text)
        for old, new in (("https://192.0.2.11:13000", self.nodes[0].url), ("team1", "team"), ("debian:13", first),
                         ("debian:12", other)):
            self.edit(old, new)
        self.tofu("init", "-plugin-dir=conda/mirror")

        self.apply({"network": ["create"], "web": ["create"], "db": ["create"]})
        web = self.here.show("web")
        self.assertEqual((SSH_KEY, user_data(script)), (web["ssh_key"].strip(), web["user_data"]))
        self.assertTrue(web["interfaces"][0]["floating"])
        self.assertEqual([22, 443], web["interfaces"][0]["open_ports"])

        self.edit(first, second)
        self.apply({"web": REPLACE})
        self.assertEqual(second, self.here.show("web")["disk_spec"][0]["base"])

        self.here.call("DELETE", "/instances/db")
        self.assertIn("Instance db was deleted", self.tofu("apply", "-auto-approve", status=1))
        self.apply({"db": REPLACE}, '-replace=module.shop.restapi_object.instance["db"]')

        self.fail_to_build(second, missing)
        self.edit(missing, first)
        self.apply({"web": REPLACE})

        self.edit('"front"', '"back"')
        self.apply({"network": REPLACE, "web": REPLACE, "db": REPLACE})

        self.fail_to_build(first, missing)
        self.here.call("DELETE", "/instances/db")
        self.tofu("destroy", "-auto-approve")
        self.assertEqual([], self.here.call("GET", "/instances") + self.here.call("GET", "/networks"))
