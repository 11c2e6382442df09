# SPDX-License-Identifier: Apache-2.0
"""sf with files: uploads, versions and saved disks."""

import json
import pathlib
import signal
import subprocess
import tempfile

from support import disk_images
from support.client import DEADLINE
from support.cluster import SF, core, gate, wait_for
from support.image_server import Dated
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest

pytestmark = gate


class Files(SfTest):

    def other_files(self):
        return {one["uuid"]: one for one in json.loads(self.sf("--json", "image", "list", "--other"))}

    @core
    def test_a_file_is_uploaded_and_labelled(self):
        data, own = disk_images.raw(b"by sf", 5 << 20), self.client.namespace
        with tempfile.NamedTemporaryFile() as file:
            file.write(data)
            file.flush()
            blob = json.loads(self.sf("--json", "image", "add", "by-sf", file.name))["blob_uuid"]
        self.assertEqual(data, self.client.request("GET", f"/blobs/{blob}/data").data)
        self.sf("image", "add", "gold", f"sf://blob/{blob}")
        self.assertEqual(blob, self.client.call("GET", f"/label/{own}/gold")["blob_uuid"])
        self.assertIn(f"sf://label/{own}/gold", self.sf("image", "show", "gold"))
        self.sf("image", "delete", "gold")
        self.fails(NOT_FOUND, "image", "show", "gold")
        self.fails(USAGE, "image", "add", "x", "/nonexistent")

    def test_an_interrupted_upload_is_deleted(self):
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(256 << 20)
            sf = subprocess.Popen([str(SF), "image", "add", "half", file.name],
                                  env=self.environment(), stderr=subprocess.PIPE, text=True)
            wait_for(lambda: self.client.call("GET", "/upload"), 30, "it is under way")
            self.assertIn(self.client.namespace, self.sf("image", "list", "--other"))
            sf.send_signal(signal.SIGINT)
            said = sf.communicate(timeout=DEADLINE)[1]
        self.assertEqual(-signal.SIGINT, sf.returncode, said)
        self.assertEqual([], self.client.call("GET", "/upload"))
        self.fails(NOT_FOUND, "image", "show", "half")

    def test_what_would_be_refused_in_the_end_leaves_no_upload(self):
        self.client.refused(403, "POST", "/upload", {"size": 1, "name": "mine", "shared": True})
        self.fails(REFUSED, "image", "add", "mine", "/etc/hostname")
        self.assertEqual([], self.client.call("GET", "/upload"))

    def test_an_unfinished_upload_is_listed_and_deleted(self):
        left = self.client.begin_upload(b"half")
        self.assertRegex(self.sf("image", "list", "--other"),
                         rf"(?m)^{left} +{self.client.namespace} +unfinished +upload to node {self.node.name}$")
        self.fails(NOT_FOUND, "image", "delete", left, client=self.new_namespace())
        self.sf("image", "delete", left)
        self.assertEqual([], self.client.call("GET", "/upload"))
        self.fails(NOT_FOUND, "image", "delete", left)

    def test_a_file_that_is_no_image_is_listed_downloaded_and_deleted(self):
        image = self.client.upload("disk", disk_images.qcow2())["uuid"]
        notes = self.client.upload("notes", b"text", artifact_type="other", source_url="http://a.example/b")
        self.assertEqual(("other", "http://a.example/b"), (notes["artifact_type"], notes["source_url"]))
        url = self.offer("page", b"<html>")
        self.fails(REFUSED, "image", "fetch", url)
        listed = self.other_files()
        self.assertNotIn(image, listed)
        page, = (uuid for uuid, one in listed.items() if one["origin"] == url)
        self.assertEqual("http://a.example/b", listed[notes["uuid"]]["origin"])
        self.assertEqual("text", self.sf("image", "download", notes["uuid"], "-"))
        self.sf("image", "delete", notes["uuid"], page)
        self.assertEqual(listed.keys() - {notes["uuid"], page}, self.other_files().keys())

    def test_what_is_there_is_downloaded_and_versions_are_kept_shown_and_deleted(self):
        data = disk_images.raw(b"down by sf")
        url = self.offer("down", data)
        self.sf("image", "fetch", url)
        shown = json.loads(self.sf("--json", "image", "show", url))
        uuid, blob = shown["artifact_uuid"], shown["blob_uuid"]
        with tempfile.TemporaryDirectory() as folder:
            for number, name in enumerate((url, uuid, f"sf://blob/{blob}")):
                path = pathlib.Path(folder) / str(number)
                self.sf("image", "download", name, str(path))
                self.assertEqual(self.client.request("GET", f"/blobs/{blob}/data").data,
                                 path.read_bytes())
                self.assertIn("already exists", self.fails(USAGE, "image", "download", name, str(path)))
            nothing = pathlib.Path(folder) / "nothing"
            self.fails(NOT_FOUND, "image", "download", "no-such", str(nothing))
            self.assertFalse(nothing.exists())
        self.assertIn(blob, self.sf("--json", "image", "versions", url))
        self.assertRegex(self.sf("image", "show", url), rf"(?m)^Nodes: +{self.node.name}$")
        for path in (f"/artifacts/{uuid}", f"/blobs/{blob}"):
            self.client.call("PUT", f"{path}/metadata/owner", {"value": "ops"})
            self.client.call("DELETE", f"{path}/metadata/owner")
        self.assertIn(uuid, str(self.client.call("GET", "/artifacts", {"node": self.node.name})))
        self.assertNotIn(uuid, str(self.client.call("GET", "/artifacts", {"node": "nobody"})))
        self.assertIn(blob, str(self.admin.call("GET", "/blobs", {"node": self.node.name})))
        self.client.refused(401, "GET", "/blobs")
        self.fails(REFUSED, "image", "share", url)
        self.client.refused(403, "POST", f"/artifacts/{uuid}/unshare")
        self.client.call("DELETE", f"/artifacts/{uuid}/versions/1")
        self.assertEqual("deleted", self.client.call("GET", f"/artifacts/{uuid}")["state"])
        self.sf("image", "fetch", url)
        self.sf("image", "delete", url)
        again = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
        self.assertIn(again, self.client.call("DELETE", "/artifacts", {"confirm": True}))

    def test_a_fetch_follows_a_server_back_to_an_older_file(self):
        def fetched(mark, modified):
            url = self.offer("dated", Dated(disk_images.raw(mark), modified))
            self.sf("image", "fetch", url)
            return json.loads(self.sf("--json", "image", "show", url))["blob_uuid"]

        good, withdrawn = fetched(b"good", 1_700_000_000), fetched(b"withdrawn", 1_700_000_600)
        self.assertNotEqual(good, withdrawn)
        self.assertEqual(good, fetched(b"good", 1_700_000_000))
        self.assertEqual(good, fetched(b"not read, because the date is the same", 1_700_000_000))

    @core
    def test_a_snapshot_is_downloaded_to_a_new_directory_whole_or_by_disk(self):
        client = self.new_namespace()
        uuid = client.wait(client.create("a", disk=[{"base": self.empty}, {"size": 1}])["uuid"], "created")["uuid"]
        for name in ("s1", "s2"):
            client.take_named_snapshot(uuid, name)
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def downloaded(directory, *words):
            self.sf("image", "download", "a/s2", f"{folder}/{directory}/", *words, client=client)
            return sorted(file.name for file in (folder / directory).iterdir())

        self.assertEqual(["a-s2-vda.qcow2", "a-s2-vdc.qcow2"], downloaded("new"))
        self.assertEqual(["a-s2-vdc.qcow2"], downloaded("one", "--device", "vdc"))
        subprocess.run(["qemu-img", "compare", "-qs", *folder.glob("*/a-s2-vdc.qcow2")], check=True)
        self.assertIn("it has vda, vdc",
                      self.fails(NOT_FOUND, "image", "download", "a/s2", f"{folder}/no/", "-d", "vdx", client=client))
        self.fails(USAGE, "image", "download", "mine", f"{folder}/no/", "-d", "vda", client=client)
        self.assertFalse((folder / "no").exists())

    @core
    def test_a_clone_for_another_namespace_gets_the_reason(self):
        owner = self.new_namespace()
        owner.take_named_snapshot(owner.wait(owner.create("a", self.empty)["uuid"], "created")["uuid"], "s")
        clone = ("instance", "create", "z", "-I", "", "--snapshot", f"{owner.namespace}/a/s", "--namespace")
        self.assertIn(f"a clone stays in the namespace of its snapshot, {owner.namespace}",
                      self.fails(USAGE, *clone, self.client.namespace, client=self.admin))
        self.assertEqual(0, self.run_sf(*clone, owner.namespace, client=self.admin).returncode)
        self.assertEqual("created", owner.show("z")["state"])

    def test_snapshots_and_tags_are_completed_and_no_opposite_is_suggested(self):
        client = self.new_namespace()
        uuid = client.create("a", self.empty, metadata={"tags": ["staging"]})["uuid"]
        client.take_named_snapshot(client.wait(uuid, "created")["uuid"], "before")
        for words, offered in (("restore a b", "before"), ("create z --snapshot a", "a/before"),
                               ("stop --tag s", "staging")):
            self.assertEqual(f"{offered}\n", self.sf("complete", "--", "instance", *words.split(), client=client))
        self.assertIn("did you mean restore?", self.fails(USAGE, "instance", "undelete", "a"))
        self.assertIn("to import a disk: sf image add", self.fails(USAGE, "help", "import"))

    def test_a_saved_image_does_not_grow_with_each_rebuild(self):
        client = self.new_namespace()
        request = {"name": "box", "image": self.empty, "memory": 64, "network": []}

        def saved_size(instance):
            client.wait(client.show(instance)["uuid"], "created")
            client.call("POST", f"/instances/{instance}/poweroff")
            self.sf("image", "save", "golden", instance, client=client)
            return client.call("GET", "/images/golden")["disk_size"]

        client.call("POST", "/instances", request)
        size = saved_size("box")
        self.assertEqual((8 << 30) + (1 << 20), size)
        client.call("POST", "/instances/box/rebuild?wait=600", {"image": "golden"})
        self.assertEqual(size, saved_size("box"))
        self.assertEqual((0, 8), (client.show("box")["spare_disk"], client.show("box")["disk_total"]))
        for spare in ({}, {"spare_disk": 0}):
            same = {**request, "image": "golden", **spare}
            self.assertEqual([], client.call("PUT", "/instances/box", same)["differences"])
        self.assertEqual(8, client.call("POST", "/instances/box/rebuild?wait=600", {"image": self.empty})["spare_disk"])
        client.call("POST", "/instances", {**request, "name": "more", "image": "golden", "spare_disk": 2})
        self.assertEqual(size + (2 << 30), saved_size("more"))

    @core
    def test_a_saved_disk_is_kept_by_its_name_alone(self):
        uuid = self.client.create("labelled", self.empty, uefi=True)["uuid"]
        self.client.wait(uuid, "created")
        save = ("image", "save")
        self.assertEqual("sf: not found: labelled has no disk vdx\n",
                         self.fails(NOT_FOUND, *save, "absent", "labelled", "-d", "vdx"))

        def artifacts():
            return {one["source_url"] for one in self.client.call("GET", "/artifacts")}

        before, own = artifacts(), self.client.namespace
        done = self.run_sf("--json", *save, "first", "labelled")
        self.assertIn("may be missing recent writes", done.stderr)
        image, printed = self.client.call("GET", "/label/first"), json.loads(done.stdout)
        self.assertEqual((image["uuid"], image["blob_uuid"]), (printed["uuid"], printed["blob_uuid"]))
        self.assertEqual({f"sf://label/{own}/first"}, artifacts() - before)
        self.assertEqual([], json.loads(self.sf("--json", "instance", "snapshots", "labelled")))

        earlier = self.client.take_unnamed_snapshot(uuid)["blob_uuid"]
        self.warns("may be missing recent writes", *save, "second", "labelled", "--thin")
        left, = self.client.call("GET", f"/instances/{uuid}/snapshot")
        self.assertEqual(earlier, left["blob_uuid"])
        self.client.call("GET", "/label/second")
        self.client.delete(uuid)
