# SPDX-License-Identifier: Apache-2.0
"""Adding an image, inviting a person and emptying a namespace are one call each, for sf and the page."""

import http.server
import json
import pathlib
import tempfile
import threading
import uuid

from support import disk_images
from support.cluster import core, gate
from support.sf_program import NOT_ALLOWED, REFUSED, UNREACHABLE, USAGE, SfTest

pytestmark = core


class Images(SfTest):
    def upload(self, data: bytes) -> str:
        upload = self.client.call("POST", "/upload")["uuid"]
        self.client.call("POST", f"/upload/{upload}", data)
        return upload

    def add(self, name: str, upload: str):
        return self.client.insist("PUT", f"/images/{name}", {"upload_uuid": upload})

    @gate
    def test_a_name_means_its_newest_file_whoever_has_added_it(self) -> None:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "disk.qcow2"
        file.write_bytes(disk_images.qcow2())
        self.sf("image", "add", "labelled", str(file))
        self.client.call("POST", "/artifacts/upload/uploaded", {"upload_uuid": self.upload(file.read_bytes())})
        newer = file.read_bytes() + bytes(65536)
        for name, versions in (("labelled", 2), ("uploaded", 1)):
            answer = self.add(name, self.upload(newer))
            now = self.client.call("GET", f"/images/{name}")
            self.assertEqual(("label", versions, len(newer)), (now["kind"], now["versions"], now["size"]))
        hidden = f"sf://upload/{self.client.namespace}/uploaded"
        self.assertIn(f"uploaded previously referred to {hidden},", answer.headers["Warning"])
        sizes = {image["name"]: image.get("size") for image in self.client.call("GET", "/images?all=true")}
        self.assertEqual(file.stat().st_size, sizes[hidden])

    def test_a_refusal_leaves_the_name_as_it_was(self) -> None:
        before = self.add("kept", self.upload(disk_images.qcow2())).json
        upload = self.upload(b"<html>Please log in</html>")
        for name, status, field in (("kept", 409, "upload_uuid"), ("none", 400, "name"), ("8G", 400, "name")):
            answer = self.add(name, upload)
            self.assertEqual((status, field), (answer.status, answer.json["field"]), answer)
        self.assertEqual(before, self.client.call("GET", "/images/kept"))
        self.client.call("DELETE", f"/upload/{upload}")


class Namespaces(SfTest):
    def invite(self, name: str, *flags: str) -> dict:
        return json.loads(self.sf("--json", "namespace", "invite", name, *flags, client=self.admin))

    @gate
    def test_a_second_invitation_keeps_the_rights_of_its_key(self) -> None:
        name = self.new_namespace().namespace
        self.invite(name, "--keyname", "guest", "--read-only")
        again = self.invite(name, "--keyname", "guest", "--replace")
        self.assertEqual(403, self.node.client(name, again["key"]).request("POST", "/upload").status)
        self.assertTrue(again["link"].endswith(f"/{name}/{again['key']}"))
        self.assertFalse(self.invite(name, "--keyname", "guest", "--replace", "--read-only=false")["read_only"])

    def test_an_invitation_makes_all_or_nothing(self) -> None:
        name = f"ann-{uuid.uuid4().hex[:6]}"
        path = f"/auth/namespaces/{name}"
        self.fails(NOT_ALLOWED, "namespace", "invite", name)
        self.fails(USAGE, "namespace", "invite", name, "--keyname", "", client=self.admin)
        self.assertEqual(400, self.admin.request("POST", f"{path}/invitations", {"key_name": "a b"}).status)
        self.assertEqual(404, self.admin.request("GET", path).status)

        made = self.admin.call("POST", f"{path}/invitations", {"limits": {"memory": "2G"}})
        self.addCleanup(self.admin.call, "DELETE", path)
        second = self.admin.request("POST", f"{path}/invitations", {"limits": {"memory": "8G"}})
        self.assertEqual((409, "name_in_use"), (second.status, second.json["reason"]))
        space = self.node.client(name, made["key"]).call("GET", path)
        self.assertEqual(([made["key_name"]], {"memory": 2048}), (space["keys"], space["limits"]))

    def test_only_an_administrator_deletes_a_namespace_with_its_content(self) -> None:
        name = f"bob-{uuid.uuid4().hex[:6]}"
        owner = self.node.client(name, self.invite(name)["key"])
        network = owner.call("POST", "/networks", {"name": "front", "netblock": "auto"})["uuid"]
        instance = owner.create("box", self.empty, network=[{"network_uuid": network}])["uuid"]
        owner.wait(instance, "created")
        self.fails(NOT_ALLOWED, "namespace", "delete", name, "--with-content", client=owner)
        self.fails(REFUSED, "namespace", "delete", name, client=self.admin)
        _, asked = self.typed("namespace", "delete", f"{name}\r", "--with-content", keys="n\n", client=self.admin)
        self.assertIn("the instance box", asked)
        self.assertEqual("created", owner.show(instance)["state"])

        done = json.loads(self.sf("--json", "namespace", "delete", name, "--with-content", client=self.admin))
        self.assertEqual(([instance], True), (done["instances"], done["namespace_deleted"]))
        for path in (f"/auth/namespaces/{name}", f"/instances/{instance}", f"/networks/{network}"):
            self.assertEqual("deleted", self.admin.call("GET", path)["state"], path)

    def test_clean_leaves_no_snapshot_that_was_under_way(self) -> None:
        owner = self.new_namespace()
        instance = owner.create("box", self.empty)["uuid"]
        owner.wait(instance, "created")
        owner.call("POST", f"/instances/{instance}/snapshot")
        self.sf("namespace", "clean", "--confirm", client=owner)
        self.assertEqual([], [one for one in owner.call("GET", "/artifacts") if one["namespace"] == owner.namespace])


class Stranger(http.server.BaseHTTPRequestHandler):
    """Lets sf log in, and answers all other calls with a number."""

    def answer(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b'{"access_token": "t", "release": "99"}' if self.path == "/auth" else b"7")

    do_GET = do_POST = do_PUT = do_DELETE = answer


@gate
class UnexpectedAnswers(SfTest):
    def test_sf_ends_with_a_message_and_its_status(self) -> None:
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stranger))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        for command in ("status", "events", "export", "inventory", "image list --other", "image list",
                        "instance list", "instance show a", "group roll a", "instance execute a true",
                        "namespace invite a"):
            with self.subTest(command):
                said = self.fails(UNREACHABLE, *command.split(),
                                  SHAKENFIST_API_URL=f"http://127.0.0.1:{server.server_port}")
                self.assertIn("unexpected response from the node", said)
