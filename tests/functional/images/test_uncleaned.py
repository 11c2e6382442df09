# SPDX-License-Identifier: Apache-2.0
"""An image with the user data, a password or SSH keys of an instance cannot be shared until sf build has cleaned it."""

import json
import shlex
import subprocess

from support.case import user_data
from support.cluster import gate
from support.run_case import RunTest
from support.sf_program import REFUSED

SECRET = user_data("#!/bin/sh\ntrue the token\n")
CAUSE = "may still have the user data, passwords or SSH keys of the instance that it came from"


class Uncleaned(RunTest):
    def setUp(self):
        super().setUp()
        self.client = self.teacher()
        name = f"{self.client.namespace}.pupil"
        self.client.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "a pupil's secret"})
        self.pupil = self.node.client(name, "a pupil's secret")
        self.clients.insert(0, self.pupil)

    def teacher(self):
        client = self.new_namespace()
        self.admin.call("PUT", f"/auth/namespaces/{client.namespace}/budget", {"instances": 4})
        return client

    def create(self, name, image=None, client=None, **fields):
        client = client or self.client
        return client.wait(client.create(name, image or self.empty, **fields)["uuid"], "created")["uuid"]

    def save(self, name, *words, **options):
        """Returns the blob. No agent flushes these guests, which is a warning."""
        done = self.run_sf("--json", "image", "save", name, *words, **options)
        self.assertEqual(0, done.returncode, done.stderr)
        return json.loads(done.stdout)["blob_uuid"]

    def assert_refused(self, name, **options):
        said = self.fails(REFUSED, "image", "share", name, **options)
        self.assertRegex(said, f"{CAUSE}.*: sf build {name} {name} -- true\n")
        self.assertNotIn(name, self.sf("image", "list", client=self.pupil).split())
        return said

    def test_user_data_and_a_password_prevent_sharing_and_so_does_a_disk_that_had_them(self):
        self.create("plain")
        self.save("open", "plain")
        self.sf("image", "share", "open")

        self.create("locked", password=True)
        self.save("with-password", "locked")
        self.assert_refused("with-password")

        box = self.create("box", user_data=SECRET)
        blob = self.save("golden", "box")
        self.assert_refused("golden")
        self.sf("image", "add", "alias", f"sf://blob/{blob}")
        self.assert_refused("alias")

        self.create("second", "golden")
        self.client.take_named_snapshot(box, "monday")
        self.run_sf("instance", "create", "copy", "--snapshot", "box/monday", "-I", "")
        self.sf("instance", "delete-snapshot", "box", "monday")
        for name in ("second", "copy"):
            self.save(f"of-{name}", name)
            self.assert_refused(f"of-{name}")

    def test_a_data_disk_that_began_blank_can_be_shared(self):
        self.create("box", user_data=SECRET, disk=[{"base": self.empty}, {"size": 1}])
        self.save("data", "box", "--device", "vdc")
        self.sf("image", "share", "data")
        self.assertIn("data", self.sf("image", "list", client=self.pupil))

    def test_a_shared_image_refuses_such_a_version_and_keeps_the_others(self):
        self.create("plain")
        self.create("box", user_data=SECRET)
        shared = self.save("golden", "plain")
        self.sf("image", "share", "golden")
        done = self.run_sf("image", "save", "golden", "box")
        self.assertEqual(REFUSED, done.returncode)
        self.assertRegex(done.stderr, f"{CAUSE}.*: sf build golden golden-raw -- true\n")

        blob = self.save("golden-raw", "box")
        self.client.refused(409, "POST", "/label/golden", {"blob_uuid": blob})
        self.admin.refused(409, "POST", "/artifacts/upload/uncleaned", {"blob_uuid": blob, "shared": True})
        self.assertEqual([200, 404], [self.pupil.request("GET", f"/blobs/{one}/data").status for one in (shared, blob)])

    def test_those_who_manage_the_owner_are_refused_and_a_stranger_with_the_same_file_is_not(self):
        self.client.call("PUT", f"/auth/namespaces/{self.pupil.namespace}/limits", {"instances": 1})
        self.create("box", client=self.pupil, user_data=SECRET)
        blob = self.save("homework", "box", client=self.pupil)
        self.addCleanup(self.sf, "image", "delete", "model", client=self.admin)
        for client in (self.client, self.admin):
            self.sf("image", "add", "model", f"sf://blob/{blob}", client=client)
            self.assert_refused("model", client=client)

        stranger, file = self.teacher(), str(self.here / "homework.qcow2")
        self.sf("image", "download", "homework", file, client=self.pupil)
        self.sf("image", "add", "gift", file, client=stranger)
        self.sf("image", "share", "gift", client=stranger)

    @gate
    def test_ssh_keys_count_once_the_guest_has_installed_them(self):
        subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", self.here / "id"], check=True)
        key = (self.here / "id.pub").read_text()
        self.create("deaf", ssh_key=key)
        self.save("blank", "deaf")
        self.sf("image", "share", "blank")
        for name, fields in (("given", {"ssh_key": key}), ("added", {})):
            self.create(name, self.tiny, memory=128, side_channels=["sf-agent"], **fields)
            self.sf("instance", "execute", name, "true")
            if not fields:
                self.sf("instance", "add-key", name, str(self.here / "id.pub"))
            self.save(f"of-{name}", name)
            self.assert_refused(f"of-{name}")

    @gate
    def test_a_build_of_0_8_0_counts_as_not_cleaned(self):
        self.create("box", user_data=SECRET)
        blob = self.save("raw", "box")
        self.client.call("PUT", "/images/old", {"blob_uuid": blob,
                                                "metadata": {"origin": "built from raw", "build": "0" * 64}})
        self.assert_refused("old")

    @gate
    def test_the_command_of_the_refusal_makes_the_image_fit_for_sharing(self):
        self.create("box", self.tiny, user_data=SECRET, memory=128)
        self.sf("instance", "poweroff", "box")
        raw = self.save("golden", "box")
        build = shlex.split(self.assert_refused("golden").partition(": sf build ")[2])
        self.assertIn("Built image golden", self.sf("build", "--memory", "128", *build))
        self.sf("image", "share", "golden")
        self.assertIn("golden", self.sf("image", "list", client=self.pupil))
        self.pupil.refused(404, "GET", f"/blobs/{raw}/data")
