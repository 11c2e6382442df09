# SPDX-License-Identifier: Apache-2.0
"""Equal files are stored once, but neither a checksum nor a thin file gives access to another namespace's data."""

import hashlib
import uuid

from support import disk_images
from support.case import NodeTest
from support.client import Client
from support.cluster import ROOT, wait_for
from support.sf_program import SfCommands


class PrivateFiles(SfCommands, NodeTest):
    def setUp(self) -> None:
        self.stranger = self.new_namespace()
        self.name = f"n{uuid.uuid4().hex[:8]}"
        self.secret = disk_images.raw(self.name.encode())

    def add(self, owner: Client, name: str, **file: str) -> dict:
        path = f"/images/{name}"
        wait_for(lambda: owner.request("PUT", path, file).status == 200, 30, f"{name} is inspected")
        image = owner.call("GET", path)
        self.addCleanup(owner.call, "DELETE", f"/artifacts/{image['artifact_uuid']}")
        return image

    def add_secret(self, owner: Client) -> dict:
        return self.add(owner, f"{self.name}-base", upload_uuid=owner.begin_upload(self.secret))

    def save_thin(self, owner: Client, base: str, name: str) -> dict:
        """Returns the blob of a new thin image."""
        instance = owner.wait(owner.create(name, base)["uuid"], "created")["uuid"]
        owner.call("POST", f"/instances/{instance}/poweroff")
        self.sf("image", "save", name, name, "--thin", client=owner)
        owner.delete(instance)
        image = owner.call("GET", f"/images/{name}")
        self.addCleanup(owner.call, "DELETE", f"/artifacts/{image['artifact_uuid']}")
        return owner.call("GET", f"/blobs/{image['blob_uuid']}")

    def error_of(self, base: str) -> str:
        instance = self.stranger.create(f"i{uuid.uuid4().hex[:8]}", base)["uuid"]
        return self.stranger.wait(instance, ["error", "created"])["error_message"] or ""

    def test_a_checksum_finds_only_what_its_url_has_delivered(self) -> None:
        image = self.add_secret(self.client)
        self.client.wait(self.client.create(self.name, image["name"])["uuid"], "created")
        url = self.offer("other", disk_images.raw(b"other"))
        for algorithm in ("sha256", "sha512"):
            pinned = f"{url}#{algorithm}={hashlib.new(algorithm, self.secret).hexdigest()}"
            self.assertIn("wrong checksum", self.error_of(pinned))
        self.stranger.refused(404, "GET", f"/blobs/{image['blob_uuid']}")

    def test_a_thin_file_is_judged_by_its_own_bytes(self) -> None:
        thin = self.save_thin(self.client, self.add_secret(self.client)["name"], self.name)
        self.client.wait(self.client.create("user", self.name)["uuid"], "created")  # It is in the cache now.
        data = self.client.request("GET", f"/blobs/{thin['uuid']}/data").data
        for method, path in (("PUT", "/images/mine"), ("POST", "/artifacts/upload/mine")):
            answer = self.stranger.request(method, path, {"upload_uuid": self.stranger.begin_upload(data)})
            self.assertEqual(400, answer.status, answer)
            self.assertIn("backing file", answer.error)
        self.assertIn("backing file", self.error_of(self.offer("thin", data)))
        for blob in (thin["uuid"], thin["depends_on"]):
            self.stranger.refused(404, "GET", f"/blobs/{blob}")

    def test_the_base_of_a_shared_thin_image_stays_private(self) -> None:
        thin = self.save_thin(self.admin, self.add_secret(self.admin)["name"], self.name)
        self.sf("image", "share", self.name, client=self.admin)
        for method, path in (("PUT", "/images/mine"), ("POST", "/label/mine"), ("POST", "/artifacts/upload/mine")):
            self.stranger.refused(403, method, path, {"blob_uuid": thin["uuid"]})
        self.assertIsNone(self.save_thin(self.stranger, self.name, "mine")["depends_on"])
        self.stranger.refused(404, "GET", f"/blobs/{thin['depends_on']}")

    def test_sharing_a_name_shares_no_other_name_of_its_file(self) -> None:
        private = self.add_secret(self.admin)
        self.add(self.admin, self.name, blob_uuid=private["blob_uuid"])
        self.sf("image", "share", self.name, client=self.admin)
        names = [image["name"] for image in self.stranger.call("GET", "/images?all=true")]
        self.assertEqual([self.name], [name for name in names if self.name in name])
        for base in (f"label:{private['name']}", private["url"]):
            self.stranger.refused(404, "POST", "/instances", {"name": "x", "image": base, "network": []})
        self.assertEqual("", self.error_of(f"label:{self.name}"))

    def test_a_version_does_not_show_that_another_namespace_had_its_file_before(self) -> None:
        self.stranger.upload("mine", disk_images.raw(b"first"))
        first = self.client.call("GET", f"/blobs/{self.add_secret(self.client)['blob_uuid']}")
        same = self.stranger.call("GET", f"/blobs/{self.stranger.upload('mine', self.secret)['blob_uuid']}")
        self.assertGreater(same["fetched_at"], first["last_used"])

    def test_an_upload_counts_for_the_quota_although_it_claims_a_fetched_url(self) -> None:
        url = self.offer("fetched", disk_images.raw(b"fetched"))
        artifact = self.stranger.call("POST", "/artifacts", {"url": url})["uuid"]
        self.stranger.wait(artifact, "created", kind="artifacts")
        self.stranger.upload("mine", self.secret, source_url=url)
        self.assertEqual(1, self.stranger.call("GET", f"/auth/namespaces/{self.stranger.namespace}")["used"]["disk"])

    def test_the_upgrade_lists_what_a_checksum_or_a_thin_file_may_have_given_away(self) -> None:
        pin = f"#sha256={hashlib.sha256(self.secret).hexdigest()}"
        base = self.add_secret(self.client)
        thin = self.save_thin(self.client, base["name"], self.name)
        delivered = disk_images.raw(b"delivered " + self.name.encode())
        url = f"{self.offer('honest', delivered)}#sha256={hashlib.sha256(delivered).hexdigest()}"
        self.sf("image", "add", "honest", url, client=self.stranger)
        # An administrator's gifts are the same rows that 0.7.0 made for a thief.
        for name, blob, origin in (("pinned", base["blob_uuid"], f"http://example.com/{pin}"),
                                   ("thin", thin["uuid"], "file thin.qcow2")):
            self.admin.call("PUT", f"/images/{name}", {"blob_uuid": blob, "namespace": self.stranger.namespace,
                                                       "metadata": {"origin": origin}})
        step = (ROOT / "node/store/schema/062.sql").read_text()
        self.bed.sql(self.node.database, step[step.index("INSERT INTO events"):])
        events = [one for one in self.stranger.call("GET", "/events") if one["action"] == "artifact.suspect"]
        self.assertCountEqual(["pinned", "thin"], [one["name"] for one in events])
