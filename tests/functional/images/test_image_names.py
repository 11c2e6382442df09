# SPDX-License-Identifier: Apache-2.0
"""Tests sf image, and what a bare name means. No case needs a guest that boots."""

import gzip
import json
import pathlib
import subprocess
import tempfile

from support import disk_images
from support.cluster import SF, Node, cluster, core, gate, wait_for
from support.sf_program import NOT_FOUND, REFUSED, USAGE, SfTest


class ImageNames(SfTest):
    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client = self.new_namespace()
        self.files = 0

    def file(self, name="disk.qcow2"):
        """Returns a disk image that no other test has."""
        self.files += 1
        path = self.here / name
        path.write_bytes(disk_images.qcow2() + f"{self.client.namespace} {self.files}".encode())
        return str(path)

    def listed(self, client=None):
        return {one["name"]: one for one in json.loads(self.sf("--json", "image", "list", client=client))}

    def as_system(self, *words):
        return self.sf(*words, client=self.admin)

    def upload(self, client, name, **fields):
        """The upload is deleted at the end, because a shared one would reach other tests."""
        uuid = client.upload(name, pathlib.Path(self.file()).read_bytes(), **fields)["uuid"]
        self.addCleanup(client.request, "DELETE", f"/artifacts/{uuid}")

    def blob_of_disk(self, name):
        """Returns the blob that the API makes a disk of this name from."""
        made = self.client.call("POST", "/instances", {"name": "box", "image": name, "memory": 64, "network": []})
        self.client.delete(made["uuid"])
        return made["disks"][0]["blob_uuid"]

    @core
    def test_a_name_means_what_the_list_says_in_the_order_of_the_manual(self):
        name, own = f"2-{self.client.namespace}", self.client.namespace
        self.addCleanup(self.admin.call, "DELETE", f"/label/{name}")
        self.upload(self.admin, name, shared=True)
        self.warns("previously referred to sf://upload/", "image", "add", name, self.file(), client=self.admin)
        steps = ((lambda: None, f"sf://upload/system/{name}"),
                 (lambda: self.as_system("image", "share", name), f"sf://label/system/{name}"),
                 (lambda: self.upload(self.client, name), f"sf://upload/{own}/{name}"),
                 (lambda: self.warns("previously referred to sf://upload/", "image", "add", name, self.file()),
                  f"sf://label/{own}/{name}"))
        for step, meaning in steps:
            step()
            image = self.listed()[name]
            self.assertEqual((meaning, image["blob_uuid"]), (image["url"], self.blob_of_disk(name)))
        self.assertLessEqual({meaning for _, meaning in steps[:-1]}, self.listed().keys())
        self.assertEqual(f"{name}\n", self.sf("complete", "--", "run", "2-t"))
        self.assertIn(f"now refers to sf://upload/{own}/", self.run_sf("image", "rm", name).stderr)
        self.assertIn("only that namespace can change it",
                      self.fails(REFUSED, "image", "rm", f"sf://label/system/{name}"))

        answer = self.client.request("POST", "/label/cirros", {"blob_uuid": self.listed()[name]["blob_uuid"]})
        self.assertIn("cirros refers to a vendor image", answer.warning)
        self.assertEqual(("short_name", "label"),
                         tuple(self.listed()[one]["kind"] for one in ("cirros", f"sf://label/{own}/cirros")))

    def test_sharing_begins_with_the_newest_version(self):
        teacher = self.new_namespace()
        self.admin.call("PUT", f"/auth/namespaces/{teacher.namespace}/budget", {"instances": 1})
        pupil = f"{teacher.namespace}.pupil"
        teacher.call("POST", "/auth/namespaces", {"namespace": pupil, "key_name": "k", "key": "a pupil's secret"})
        for owner, reader in ((self.admin, self.client), (teacher, self.node.client(pupil, "a pupil's secret"))):
            with self.subTest(owner.namespace):
                self.check_sharing(f"shared-{owner.namespace}", owner, reader)

    def check_sharing(self, name, owner, reader):
        def add():
            return json.loads(self.sf("--json", "image", "add", name, self.file(), client=owner))["blob_uuid"]

        def versions(client):
            return [one["uuid"] for one in client.call("GET", f"{path}/versions")]

        secret, clean = add(), add()
        path = f"/artifacts/{self.listed(owner)[name]['artifact_uuid']}"
        self.addCleanup(owner.call, "DELETE", path)
        self.sf("image", "share", name, "--yes", client=owner)
        later = add()
        self.sf("image", "share", name, client=owner)
        self.assertEqual(([secret, clean, later], [clean, later]), (versions(owner), versions(reader)))
        self.assertEqual([404, 200, 200],
                         [reader.request("GET", f"/blobs/{blob}/data").status for blob in (secret, clean, later)])
        self.assertNotIn(secret, str(reader.call("GET", "/artifacts")))
        self.assertEqual([{secret, clean, later}, {clean, later}],
                         [{one["extra"].get("blob_uuid") for one in client.call("GET", f"{path}/events")} - {None}
                          for client in (owner, reader)])

        # The first version stays private even when it is the newest again.
        for index in (3, 2):
            owner.call("DELETE", f"{path}/versions/{index}")
        self.assertNotIn(name, self.listed(reader))
        for base in (f"sf://blob/{secret}", f"sf://label/{owner.namespace}/{name}", f"sf://artifact/{path[11:]}"):
            reader.refused(404, "POST", "/instances",
                           {"name": "box", "cpus": 1, "memory": 64, "disk": [{"base": base}]})
        self.sf("image", "share", name, client=owner)
        self.assertEqual([secret], versions(reader))

    def test_an_upload_that_shares_its_name_shares_only_itself(self):
        name = f"upload-{self.client.namespace}"
        self.upload(self.admin, name)
        self.upload(self.admin, name, shared=True)
        shown, = [one for one in self.client.call("GET", "/artifacts") if one["source_url"].endswith(name)]
        self.assertEqual(["2"], list(shown["blobs"]))

    def test_an_upload_cannot_pass_for_that_of_another_namespace(self):
        forger, name = self.new_namespace(), f"forged-{self.client.namespace}"
        for victim in (self.admin, self.client):
            with self.subTest(victim.namespace):
                if victim is self.client:  # Nobody can decline a trust.
                    forger.call("POST", f"/auth/namespaces/{forger.namespace}/trust",
                                {"external_namespace": victim.namespace})
                url = f"sf://upload/{victim.namespace}/{name}"
                forged = forger.upload("mine", b"forged", source_url=url, artifact_type="other")
                wait_for(lambda: victim.request("GET", f"/artifacts/{forged['uuid']}").status == 200, 3, "it is seen")
                victim.refused(404, "GET", f"/artifacts/{name}")
                self.upload(victim, name)
                self.assertEqual(victim.namespace, victim.call("GET", f"/artifacts/{name}")["namespace"])

    @gate
    def test_the_newer_short_names_leave_a_stored_image_its_name(self):
        for name in ("ubuntu:26.04", "alma:10", "Rocky:10"):
            self.assertEqual("short_name", self.listed()[name.lower()]["kind"])
            self.sf("image", "add", name, self.file())
            image = self.listed()[name]
            self.assertEqual(("label", image["blob_uuid"]), (image["kind"], self.blob_of_disk(name)))

    @gate
    def test_instances_and_groups_keep_what_the_name_of_a_fallback_meant(self):
        self.node = Node(self.bed, "h3", name="fallback", port=19800, storage="/srv/fallback", TEMPLATE_PATH="/srv/new")
        cluster().nodes.append(self.node)
        self.bed.run("h3", "sh", "-ec", f"mkdir /srv/new; echo 'new:1 {self.empty} fallback' >/srv/new/images.conf")
        self.node.bootstrap()
        self.node.start()
        self.addCleanup(self.node.stop)
        self.client = self.node.client()
        machine = {"image": "new:1", "memory": 64, "network": [], "spare_disk": 0}
        group = {"name": "web", "keep": 0, "instance": machine}

        def blob_of(name):
            return self.client.wait(self.client.show(name)["uuid"], "created")["disks"][0]["blob_uuid"]

        def create(name):
            self.client.call("POST", "/instances", {"name": name, **machine})
            self.addCleanup(self.sf, "instance", "delete", name)
            return blob_of(name)

        def rebuild(name):
            self.run_sf("instance", "rebuild", name, "--yes").check_returncode()
            return blob_of(name)

        vendors = create("vendors")
        self.assertEqual(self.empty, self.client.call("POST", "/groups", group)["instance"]["disk"][0]["base"])
        self.sf("image", "add", "new:1", self.file())
        own = create("own")
        self.assertNotEqual(vendors, own)
        self.assertEqual([vendors] * 2, [rebuild("vendors"), rebuild("vendors")])
        self.assertEqual("unchanged", self.client.call("PUT", "/groups/web", group)["verdict"])
        self.run_sf("image", "rm", "new:1").check_returncode()
        self.assertEqual(own, rebuild("own"))

    @core
    def test_add_list_show_download_and_their_refusals(self):
        url = self.offer("disk.qcow2", pathlib.Path(self.file()).read_bytes())
        self.sf("image", "add", "mine", self.file())
        self.sf("image", "add", "fetched:1", url)
        self.assertEqual({"label"}, {one["artifact_type"] for one in self.client.call("GET", "/artifacts")
                                     if one["namespace"] == self.client.namespace})
        self.sf("instance", "create", "box", "fetched:1", "--memory", "128", "-I", "")
        table = self.sf("image", "list")
        self.assertRegex(table, r"(?m)^mine +\d+ KiB +\d+ seconds? +- +file disk.qcow2$")
        self.assertRegex(table, r"(?m)^fetched:1 +\d+ KiB +\d+ seconds? +instance box +http://")
        self.assertRegex(table, r"(?m)^debian:13 +- +- +- +cloud.debian.org$")
        self.sf("image", "download", "mine", str(self.here / "back"))
        self.assertEqual((self.here / "disk.qcow2").read_bytes(), (self.here / "back").read_bytes())

        for name in ("Debian:13", "none", "12", "8G", "a/b", "label:x", "a b"):
            self.fails(USAGE, "image", "add", name, self.file())
        before = self.listed()["mine"]
        self.assertIn("is not a disk image", self.fails(REFUSED, "image", "add", "mine", self.offer("page", b"<html>")))
        whole = (self.here / "disk.qcow2").read_bytes()
        for content in (b"", b"text", whole[:1000]):
            (self.here / "bad").write_bytes(content)
            self.assertIn("is not a disk image", self.fails(REFUSED, "image", "add", "mine", str(self.here / "bad")))
        (self.here / "packed").write_bytes(gzip.compress(whole))
        self.sf("image", "add", "packed", str(self.here / "packed"))
        self.assertIn("404", self.fails(REFUSED, "image", "add", "mine", f"{url}.missing"))
        self.assertEqual(before, self.listed()["mine"])
        self.assertIn("similar names: mine\n", self.fails(NOT_FOUND, "image", "show", "mien"))
        self.assertIn("similar names: debian:12, debian:13\n", self.fails(
            REFUSED, "instance", "create", "box", "debian:11", "-I", ""))

    @core
    def test_a_disk_or_an_unnamed_snapshot_becomes_an_image(self):
        box = self.client.create("box", self.empty, disk=[{"size": 1}, {"size": 2}])["uuid"]
        self.client.wait(box, "created")
        self.fails(USAGE, "image", "save", "debian:13", "box")
        for name, flags in (("first", []), ("second", ["--device", "vdc"])):
            self.warns("may be missing recent writes", "image", "save", name, "box", *flags)
        self.assertEqual([1 << 30, 2 << 30], [self.listed()[name]["disk_size"] for name in ("first", "second")])
        self.assertEqual([], json.loads(self.sf("--json", "instance", "snapshots", "box")))

        oldest, _, _ = (self.client.take_unnamed_snapshot(box)["blob_uuid"] for _ in range(3))
        self.warns("may be missing recent writes", "image", "save", "third", "box", "--yes")
        self.sf("image", "add", "kept", f"sf://blob/{oldest}")
        self.assertEqual(oldest, self.listed()["kept"]["blob_uuid"])
        self.fails(NOT_FOUND, "image", "add", "stolen", f"sf://blob/{oldest}", client=self.new_namespace())

    @core
    def test_fetch_gets_the_newest_file_of_a_url(self):
        for _ in range(2):
            content = pathlib.Path(self.file()).read_bytes()
            url = self.offer("changing.qcow2", content)
            self.assertEqual("", self.sf("image", "fetch", url))
            self.assertEqual(content, self.client.request("GET", f"/blobs/{self.listed()[url]['blob_uuid']}/data").data)
        self.assertIn("is not a disk image", self.fails(REFUSED, "image", "fetch", self.offer("text", b"<html>")))

    @gate
    def test_the_number_of_kept_versions_is_shown_and_set(self):
        def add():
            return json.loads(self.sf("--json", "image", "add", "mine", self.file()))["blob_uuid"]

        def versions(*flags):
            return json.loads(self.sf("--json", "image", "versions", "mine", *flags))

        _, second, third = add(), add(), add()
        self.assertRegex(self.sf("image", "show", "mine"), r"(?m)^Versions: +3\nVersions kept: +3$")
        self.fails(USAGE, "image", "versions", "mine", "--keep", "many")
        self.assertEqual([second, third], [one["uuid"] for one in versions("--keep", "2")])
        done = self.run_sf("--json", "image", "add", "mine", self.file())
        self.assertIn("version 2 of", done.stderr)
        fourth = json.loads(done.stdout)["blob_uuid"]
        self.assertEqual([third, fourth], [one["uuid"] for one in versions()])
        shown = json.loads(self.sf("--json", "image", "show", "mine"))
        self.assertEqual(2, shown["max_versions"])
        for nodes in (shown["nodes"], versions()[-1]["nodes"]):
            self.assertIn(self.node.name, nodes)
        self.fails(REFUSED, "image", "versions", "debian:13", "--keep", "2")

    def test_deleting_the_newest_version_goes_back_to_the_one_before(self):
        first, _ = (json.loads(self.sf("--json", "image", "add", "mine", self.file()))["blob_uuid"] for _ in range(2))
        row = r" +20\d\d-\d\d-\d\d \S+ +\d.*B +0 +file \S+ +\S+\n"
        self.assertRegex(self.sf("image", "versions", "mine"),
                         rf"\AVERSION +CREATED +SIZE +INSTANCES +ORIGIN +NODES\n1{row}2{row}\Z")
        self.assertIn("mine has no version 9", self.fails(NOT_FOUND, "image", "delete-version", "mine", "9"))
        self.assertEqual([], json.loads(self.sf("--json", "image", "versions", "debian:13")))
        self.sf("image", "delete-version", "mine", "2")
        self.assertIn("use sf image delete", self.fails(REFUSED, "image", "delete-version", "mine", "1"))
        self.assertEqual(first, self.blob_of_disk("mine"))

    @gate
    def test_uefi_variables_get_a_name_although_they_are_no_disk(self):
        variables = self.here / "vars.fd"
        for short in (b"", b"x" * 4095):
            variables.write_bytes(short)
            self.assertIn("has no UEFI variables", self.fails(USAGE, "image", "add", "vars", str(variables), "--nvram"))
        variables.write_bytes(f"variables of {self.client.namespace}".encode().ljust(4096))
        self.assertIn("is not a disk image", self.fails(REFUSED, "image", "add", "vars", str(variables)))
        self.fails(USAGE, "image", "add", "vars", self.offer("vars.fd", b"variables"), "--nvram")
        self.sf("image", "add", "vars", str(variables), "--nvram")
        label, = (one for one in self.client.call("GET", "/artifacts") if one["namespace"] == self.client.namespace)
        self.assertEqual(f"sf://label/{self.client.namespace}/vars", label["source_url"])
        self.assertEqual(variables.read_bytes(), self.client.request("GET", f"/blobs/{label['blob_uuid']}/data").data)
        self.client.call("POST", "/instances", {"name": "box", "cpus": 1, "memory": 128, "disk": [{"size": 1}],
                                                "uefi": True, "nvram_template": "label:vars", "dry_run": True})
        wait_for(lambda: self.client.call("GET", "/label/vars")["blobs"]["1"]["inspection"] == "no_disk", 30,
                 "the file is inspected")
        self.assertIn("is not a disk image", self.fails(REFUSED, "instance", "create", "box", "vars", "-I", ""))
        self.sf("image", "delete", "vars")

    def test_a_group_keeps_the_image_that_it_found_and_rm_names_it(self):
        self.upload(self.client, "base")
        request = {"name": "web", "instance": {"image": "base", "memory": 64, "network": [], "spare_disk": 0}}
        group = self.client.call("POST", "/groups", request)
        full_name = f"sf://upload/{self.client.namespace}/base"
        self.assertEqual(full_name, group["instance"]["disk"][0]["base"])
        self.warns("previously referred to sf://upload/", "image", "add", "base", self.file())
        self.assertEqual("unchanged", self.client.call("PUT", "/groups/web", request)["verdict"])
        self.assertEqual([["web"], []], [self.listed()[name]["groups"] for name in (full_name, "base")])

        done = self.run_sf("group", "set", "web", "-d", "base")
        self.assertEqual((0, True), (done.returncode, done.stderr.endswith(f"here, not to {full_name}\n")))
        self.sf("image", "add", "base", self.file())
        self.sf("group", "roll", "web")
        self.assertEqual(self.listed()["base"]["blob_uuid"], self.client.show("web-1")["disks"][0]["blob_uuid"])
        self.assertRegex(self.fails(REFUSED, "image", "rm", "base"), "pass --yes.*cannot create members: web")
        self.assertEqual(REFUSED, self.typed("image", "rm", "base", keys="n\n")[0])
        self.assertEqual(0, self.typed("image", "rm", "base", keys="y\n")[0])
        self.assertEqual(full_name, self.listed()["base"]["url"])
        self.warns("previously referred to sf://upload/", "image", "add", "base", self.file())
        done = self.run_sf("image", "rm", "base", "--yes")
        self.assertEqual((0, f"sf: warning: base now refers to {full_name}\n"), (done.returncode, done.stderr))
        self.assertEqual(full_name, self.listed()["base"]["url"])

    @gate
    def test_a_file_is_uploaded_once(self):
        self.file("my disk.qcow2")
        for name in ("one", "two"):
            subprocess.run([SF, "instance", "create", name, "./my disk.qcow2", "--memory", "128", "-I", ""],
                           env=self.environment(), cwd=self.here, check=True, capture_output=True)
        upload, = [one for one in self.listed().values() if one["namespace"] == self.client.namespace]
        self.assertEqual(["one", "two"], upload["instances"])
        self.assertEqual(1, self.client.history(upload["artifact_uuid"], "artifacts").count("uploaded as my-disk-"))
        self.assertIn("an existing local file or a URL", self.fails(USAGE, "instance", "create", "x", "images/none"))

    def test_a_private_label_of_system_stays_private_and_its_instances_can_be_rebuilt(self):
        name, file = f"private-{self.client.namespace}", self.file()
        self.as_system("image", "add", name, file)
        self.addCleanup(self.as_system, "image", "rm", name)
        made = self.admin.call("POST", "/instances", {"name": "lesson", "namespace": self.client.namespace,
                                                      "image": f"label:{name}", "memory": 64, "network": []})
        self.client.wait(made["uuid"], "created")
        answer = self.client.insist("POST", "/instances/lesson/rebuild")
        self.assertEqual((200, made["disks"][0]["blob_uuid"]), (answer.status, answer.json["disks"][0]["blob_uuid"]))
        self.assertIn("reuses its previous image", answer.headers["Warning"])

        self.sf("image", "add", "same-file", file)
        self.assertNotIn(name, self.listed())
        for base, status in ((f"label:{name}", 404), (f"sf://label/system/{name}", 404), (name, 400)):
            self.client.refused(status, "POST", "/instances", {"name": "box", "image": base})
        self.client.refused(404, "GET", "/images", {"all": True, "namespace": "system"})
