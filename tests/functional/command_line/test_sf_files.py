# SPDX-License-Identifier: Apache-2.0
"""sf with files: uploads, labels, versions and snapshots."""

import json
import pathlib
import signal
import subprocess
import tempfile

from support import disk_images
from support.client import DEADLINE
from support.cluster import SF, wait_for
from support.sf_program import NOT_ALLOWED, NOT_FOUND, REFUSED, USAGE, SfTest


class Files(SfTest):

    def test_a_file_is_uploaded_and_labelled(self):
        data = disk_images.raw(b"by sf", 5 << 20)
        with tempfile.NamedTemporaryFile() as file:
            file.write(data)
            file.flush()
            made = json.loads(self.sf("--json", "artifact", "upload", file.name, "by-sf"))
        blob = made["blob_uuid"]
        self.assertEqual(data, self.client.request("GET", f"/blobs/{blob}/data").data)
        self.assertIn(blob, self.sf("label", "set", "gold", blob))
        self.assertIn(blob, self.sf("label", "show", f"{self.client.namespace}/gold"))
        self.assertEqual([f"sf://label/{self.client.namespace}/gold"],
                         [one["source_url"] for one in json.loads(self.sf("--json", "label", "list"))])
        self.assertIn(made["uuid"], self.sf("artifact", "show", "by-sf"))
        self.assertIn("sf://label/", self.sf("artifact", "show", "gold"))
        other = json.loads(self.sf("--json", "artifact", "upload", "/etc/hostname", "name", "--type", "other",
                                   "--source-url", "http://a.example/b"))
        self.assertEqual(("other", "http://a.example/b"), (other["artifact_type"], other["source_url"]))
        self.sf("label", "delete", "gold")
        self.fails(NOT_FOUND, "label", "show", "gold")
        self.fails(USAGE, "artifact", "upload", "/nonexistent", "x")

    def test_an_interrupted_upload_is_deleted(self):
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(256 << 20)
            sf = subprocess.Popen([str(SF), "artifact", "upload", file.name, "half"],
                                  env=self.environment(), stderr=subprocess.PIPE, text=True)
            wait_for(lambda: self.client.call("GET", "/upload"), 30, "it is under way")
            self.assertIn(self.client.namespace, self.sf("artifact", "uploads"))
            sf.send_signal(signal.SIGINT)
            said = sf.communicate(timeout=DEADLINE)[1]
        self.assertEqual(-signal.SIGINT, sf.returncode, said)
        self.assertEqual([], self.client.call("GET", "/upload"))
        self.fails(NOT_FOUND, "artifact", "show", "half")

    def test_what_would_be_refused_in_the_end_leaves_no_upload(self):
        self.fails(REFUSED, "artifact", "upload", "/etc/hostname", "mine", "--shared")
        self.assertEqual([], self.client.call("GET", "/upload"))
        left = self.client.call("POST", "/upload")["uuid"]
        self.assertIn(left, self.sf("artifact", "uploads"))
        self.sf("artifact", "delete-upload", left)
        self.assertEqual([], self.client.call("GET", "/upload"))

    def test_what_is_there_is_downloaded_and_versions_are_kept_shown_and_deleted(self):
        data = disk_images.raw(b"down by sf")
        url = self.offer("down", data)
        uuid = json.loads(self.sf("--json", "artifact", "cache", url))["uuid"]
        blob = self.client.wait(uuid, "created", kind="artifacts")["blob_uuid"]
        with tempfile.TemporaryDirectory() as folder:
            for number, noun_and_uuid in enumerate((("artifact", uuid), ("blob", blob))):
                noun, ref = noun_and_uuid
                path = pathlib.Path(folder) / str(number)
                self.sf(noun, "download", ref, str(path))
                self.assertEqual(self.client.request("GET", f"/blobs/{blob}/data").data,
                                 path.read_bytes())
                self.assertIn("already exists",
                              self.fails(USAGE, noun, "download", ref, str(path)))
            nothing = pathlib.Path(folder) / "nothing"
            self.fails(NOT_FOUND, "artifact", "download", "no-such", str(nothing))
            self.assertFalse(nothing.exists())
        self.assertIn(blob, self.sf("artifact", "versions", uuid))
        self.sf("artifact", "max-versions", uuid, "1")
        self.fails(USAGE, "artifact", "max-versions", uuid, "many")
        self.sf("artifact", "set-metadata", uuid, "owner", "ops")
        self.sf("artifact", "delete-metadata", uuid, "owner")
        self.assertIn(uuid, self.sf("artifact", "list", "--node", self.node.name))
        self.assertNotIn(uuid, self.sf("artifact", "list", "--node", "nobody"))
        self.assertRegex(self.sf("blob", "show", blob), rf"(?m)^On: +{self.node.name}$")
        self.sf("blob", "set-metadata", blob, "owner", "ops")
        self.sf("blob", "delete-metadata", blob, "owner")
        self.assertIn(blob, self.sf("blob", "list", "-n", self.node.name, client=self.admin))
        self.fails(NOT_ALLOWED, "blob", "list")
        self.fails(REFUSED, "artifact", "share", uuid)
        self.fails(REFUSED, "artifact", "unshare", uuid)
        self.sf("artifact", "delete-version", uuid, "1")
        self.assertEqual("deleted", self.client.call("GET", f"/artifacts/{uuid}")["state"])
        self.sf("artifact", "cache", url)
        self.sf("artifact", "delete", url)
        again = json.loads(self.sf("--json", "artifact", "cache", url))["uuid"]
        self.assertIn(again, self.sf("artifact", "delete-all", "--confirm"))

    def test_a_snapshot_gets_a_label_and_is_kept_by_it_alone(self):
        uuid = self.client.create("labelled", self.empty, uefi=True)["uuid"]
        self.client.wait(uuid, "created")
        take = ("instance", "snapshot", "labelled")
        for flags in (["--delete-snapshot-after-label"], ["--thin"], ["--device", "vda"]):
            self.assertIn("requires --label", self.fails(USAGE, *take, *flags))
        for flags in (["--all"], ["monday"], ["--every", "1d"]):
            self.assertIn("cannot be used with", self.fails(USAGE, *take, *flags, "--label", "more"))
        self.fails(USAGE, "--async", "continue", *take, "--label", "early")
        self.assertEqual("sf: not found: labelled has no disk vdx\n",
                         self.fails(NOT_FOUND, *take, "-d", "vdx", "-l", "absent"))

        def artifacts():
            return {one["source_url"] for one in self.client.call("GET", "/artifacts")}

        before, own = artifacts(), self.client.namespace
        done = self.run_sf("--json", *take, "--label", "first")
        self.assertIn("may be missing recent writes", done.stderr)
        image, printed = self.client.call("GET", "/label/first"), json.loads(done.stdout)
        self.assertEqual((image["uuid"], image["blob_uuid"]), (printed["uuid"], printed["blob_uuid"]))
        self.assertEqual({f"sf://label/{own}/first"}, artifacts() - before)
        self.assertEqual([], json.loads(self.sf("--json", "instance", "snapshots", "labelled")))

        earlier = self.client.take_unnamed_snapshot(uuid)["blob_uuid"]
        self.warns("may be missing recent writes", *take, "-l", f"{own}/second", "--delete-snapshot-after-label",
                   "--thin")
        left, = self.client.call("GET", f"/instances/{uuid}/snapshot")
        self.assertEqual(earlier, left["blob_uuid"])
        self.client.call("GET", "/label/second")
        self.client.delete(uuid)
