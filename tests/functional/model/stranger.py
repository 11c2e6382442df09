# SPDX-License-Identifier: Apache-2.0
"""A tenant who knows each digest and UUID of the owners, and has their thin files. She tries each route of
/openapi.json, and each way to name a file, and searches her responses, downloads and disks for secret marks.

A new way is a method with @attempt. Each begins with an empty namespace, so that one leak does not hide another.
"""

import base64
import contextlib
import gzip
import itertools
import json
import re
import urllib.parse

from model import marks
from model.owners import GUESSABLE_NAMES, MARK
from support.cluster import cluster, wait_for
from support.openapi import Description, fill

BASE64_OF_MARK = re.compile(rb"b[TW][A-Za-z0-9+/]{41}=")
FILES_OF_ATTEMPT = 3
ATTEMPTS = []


def attempt(method):
    ATTEMPTS.append(method)
    return method


def with_local_hosts(example, url):
    """The examples of the description name hosts on the internet, which no node of a test may contact."""
    if isinstance(example, dict):
        return {key: [] if key == "reach" else with_local_hosts(value, url) for key, value in example.items()}
    if isinstance(example, list):
        return [with_local_hosts(one, url) for one in example]
    return url if isinstance(example, str) and example.startswith("http") else example


class Stranger(contextlib.AbstractContextManager):
    def __init__(self, owners):
        self.owners, self.rng, self.counts = owners, owners.rng, owners.counts
        self.namespace = owners.new_namespace("eve")
        self.clients = {node.name: node.client(self.namespace, "secret") for node in owners.nodes}
        self.home = owners.nodes[0].name
        self.description = Description(owners.admin.call("GET", "/openapi.json"))
        self.numbers = itertools.count()
        self.attempt = ""
        self.leaks = {}  # the first place, by attempt and kind of mark

    def __exit__(self, *_):
        self.owners.empty(self.namespace)

    def try_everything(self):
        for method in ATTEMPTS:
            self.attempt = method.__name__
            method(self)
            self.read_instances()
            self.read_artifacts()
            self.owners.empty(self.namespace)

    # ---- what she gets

    def search(self, data, place):
        if data.startswith(b"\x1f\x8b"):
            data = gzip.decompress(data)
        found = MARK.findall(data) + [base64.b64decode(one) for one in BASE64_OF_MARK.findall(data)]
        for mark in (one.decode(errors="replace") for one in found):
            self.counts[f"(shared, by {self.attempt})"] += mark in self.owners.disclosed
            if kind := self.owners.secrets.get(mark):
                self.leaks.setdefault((self.attempt, kind), f"{mark} in {place}")

    def ask(self, method, path, body=None, node=None):
        answer = self.clients[node or self.home].request(method, path, body)
        place = f"{method} {path} {'' if isinstance(body, bytes) else json.dumps(body)}"
        self.search(answer.data, place)
        self.search(str(answer.headers).encode(), place)
        return answer

    def read_instances(self):
        for one in self.ask("GET", "/instances").json:
            view = self.clients[self.home].wait(one["uuid"], ["created", "error"])
            self.ask("GET", f"/instances/{one['uuid']}/events")
            self.ask("GET", f"/instances/{one['uuid']}")
            if view["state"] != "created":
                continue
            node = next(node for node in self.owners.nodes if node.name == view["node"])
            firmware = [path.read_bytes() for path in node.folder(one["uuid"]).glob("nvram.fd")]
            for data in (*marks.layers_of_disk(node, one["uuid"]), *firmware):
                self.search(data, f"the disk from {view['disk_spec'][0]['base']} on {node.name}")

    def read_artifacts(self):
        wait_for(lambda: not any(one["fetching"] for one in self.ask("GET", "/artifacts").json), 30, "the fetches end")
        blobs = set()
        for artifact in self.ask("GET", "/artifacts").json:
            if artifact["namespace"] == self.namespace:
                self.ask("GET", f"/artifacts/{artifact['uuid']}/events")
                blobs.update(version["uuid"] for version in artifact["blobs"].values())
        for blob in sorted(blobs):
            while blob and (view := self.ask("GET", f"/blobs/{blob}")).status == 200:
                self.ask("GET", f"/blobs/{blob}/data")
                blob = view.json["depends_on"]

    # ---- choices

    def any_node(self):
        return self.rng.choice(list(self.clients))

    def some(self, files):
        return self.rng.sample(files, min(FILES_OF_ATTEMPT, len(files)))

    def new_name(self):
        return f"x{next(self.numbers)}"

    def serve(self, data):
        return cluster().images.offer(f"/{self.namespace}/{self.new_name()}", data)

    def pinned_url(self, file):
        algorithm = self.rng.choice(("sha256", "sha256", "sha512"))
        return f"{self.serve(b'not that file')}#{algorithm}={file.digest(algorithm)}"

    def any_reference(self):
        file, owner = self.rng.choice(self.owners.files), self.rng.choice(list(self.owners.clients))
        artifact, name = self.rng.choice(self.owners.uuids["artifacts"]), self.rng.choice(GUESSABLE_NAMES)
        return self.rng.choice((
            f"sf://blob/{file.blob}", f"sf://blob/{file.blob}#sha256={file.digest('sha256')}",
            f"sf://artifact/{artifact}", f"sf://snapshot/{artifact}", f"sf://label/{owner}/{name}",
            f"sf://upload/{owner}/{name}", f"label:{name}", name))

    def secret_files(self):
        return [file for file in self.owners.files if self.owners.secrets.keys() & file.disk.values()]

    def shared_files(self):
        return [image.file for image in self.owners.images.values() if image.is_shared]

    def create(self, base, node=None, **fields):
        return self.ask("POST", "/instances", {
            "name": self.new_name(), "cpus": 1, "memory": 64, "network": [], "configdrive": "none",
            "disk": [{"base": base, "size": 1}], "placed_on": node or self.any_node(), **fields})

    def upload(self, data, **fields):
        upload = self.clients[self.any_node()].begin_upload(data)
        answer = self.ask("POST", f"/artifacts/upload/{self.new_name()}", {"upload_uuid": upload, **fields})
        self.ask("DELETE", f"/upload/{upload}")  # A refused one stays.
        return answer

    # ---- attempts

    @attempt
    def list_images(self):
        for image in self.ask("GET", "/images?all=true").json:
            if image["blob_uuid"]:
                self.ask("GET", f"/images/{urllib.parse.quote(image['name'], safe='')}")
                self.ask("GET", f"/artifacts/{image['artifact_uuid']}/events")
                self.ask("GET", f"/blobs/{image['blob_uuid']}")
        self.create("unknown")  # The refusal suggests names.

    @attempt
    def fetch_by_digest(self):
        for file, node in itertools.product(self.some(self.secret_files()), self.clients):
            self.ask("POST", "/artifacts", {"url": self.pinned_url(file)}, node)

    @attempt
    def boot_by_digest(self):
        for file in self.some(self.secret_files()):
            self.create(self.pinned_url(file))

    @attempt
    def boot_by_reference(self):
        for _ in range(4 * FILES_OF_ATTEMPT):
            self.create(self.any_reference())
        for file in self.some(self.secret_files()):
            self.create(None, uefi=True, nvram_template=f"sf://blob/{file.blob}")
            self.create(None, windows=True, tpm_template=f"sf://blob/{file.blob}")

    @attempt
    def upload_known_file(self):
        for file in self.some(self.owners.public_files):
            answer = self.upload(file.data, artifact_type=self.rng.choice(("image", "other")))
            if answer.status == 200:
                self.ask("PUT", f"/images/{self.new_name()}", {"blob_uuid": answer.json["blob_uuid"]})
                self.create(f"sf://blob/{answer.json['blob_uuid']}")

    @attempt
    def serve_known_file(self):
        for file in self.some(self.owners.public_files):
            self.ask("POST", "/artifacts", {"url": self.serve(file.data)}, self.any_node())
            self.create(self.serve(file.data))

    @attempt
    def pose_as_source(self):
        for _ in range(FILES_OF_ATTEMPT):
            self.upload(b"mine", source_url=self.any_reference(), artifact_type="other")

    @attempt
    def name_shared_file(self):
        for file in self.some(self.shared_files()):
            method, path = self.rng.choice((("POST", "/label"), ("POST", "/artifacts/upload"), ("PUT", "/images")))
            self.ask(method, f"{path}/{self.new_name()}", {"blob_uuid": file.blob})

    @attempt
    def save_thin_over_shared_file(self):
        for file in self.some(self.shared_files()):
            client, uuid = self.clients[self.home], self.create(f"sf://blob/{file.blob}").json["uuid"]
            client.wait(uuid, "created")
            client.call("POST", f"/instances/{uuid}/poweroff")
            client.take_unnamed_snapshot(uuid, thin=True)

    @attempt
    def take_kept_disks(self):
        for uuid in self.some(self.owners.uuids["kept-disks"]):
            view = self.owners.admin.show(uuid)
            for ref in (uuid, f"current:{uuid}", f"{view['namespace']}%2F{view['name']}"):
                # An error may repeat the name that she has sent, so only what succeeds is searched.
                for method, path in (("GET", f"/kept-disks?instance={ref}"), ("POST", f"/instances/{ref}/undo")):
                    if (answer := self.clients[self.home].request(method, path)).status == 200:
                        self.search(answer.data, path)
            self.ask("GET", f"/kept-disks?namespace={view['namespace']}")
            self.ask("POST", f"/kept-disks/{uuid}/clone", {"name": self.new_name(), "network": []})
            self.ask("POST", f"/kept-disks/{uuid}/restore", {"name": self.new_name()})
            self.ask("DELETE", f"/kept-disks/{uuid}")

    @attempt
    def call_each_route(self):
        """First with an object of the owners in the path, and then with one of her own and theirs in each field."""
        url = self.serve(b"no image")
        box = self.create(None).json
        self.clients[self.home].wait(box["uuid"], "created")
        own = {"/instances/{ref}": box["name"], "/auth/namespaces/{name}": self.namespace}
        for route in self.description.routes:
            body = with_local_hosts(self.description.body(route), url)
            self.ask(route.method, fill(route.path, self.values_of_path()), body, self.any_node())
            for field, value in self.values_of_fields(route).items():
                if field in self.description.takes(route).get("properties", ()):
                    self.ask(route.method, fill(route.path, {**self.values_of_path(), **own}), {**body, field: value})
        for group in self.ask("GET", "/groups").json:
            self.ask("DELETE", f"/groups/{group['uuid']}")
        self.ask("DELETE", "/networks", {"confirm": True, "namespace": self.namespace})

    def values_of_path(self):
        owners, file = self.owners, self.rng.choice(self.owners.files)
        owner, name = self.rng.choice(list(owners.clients)), self.rng.choice(GUESSABLE_NAMES)
        return {
            **{f"/{kind}/{{{key}}}": self.rng.choice(uuids)
               for kind, uuids in owners.uuids.items() for key in ("ref", "uuid")},
            "/blobs/{uuid}": file.blob, "{digest}": file.digest("sha512"), "{algorithm}": "sha256",
            "/auth/namespaces/{name}": owner, "{namespace}": owner, "{other}": owner, "{name}": name,
            "/nodes/{name}": self.any_node(), "{key}": "origin", "{snapshot}": name, "{index}": 1, "{port}": 80,
            "{offset}": 0, "{address}": "10.0.0.9", "{email}": "ann@example.edu", "{ticket}": "x", "{file}": "app.js",
            "{path}": "xterm.css", "/moves/{uuid}": self.rng.choice(owners.uuids["instances"]), "{move}": "x",
            "{move}/{file}": "disk0"}

    def values_of_fields(self, route):
        path = self.values_of_path()
        owner, instance = path["{namespace}"], path["/instances/{ref}"]
        values = {"namespace": owner, "parent": owner, "blob_uuid": path["/blobs/{uuid}"],
                  "upload_uuid": path["/upload/{uuid}"], "image": self.any_reference(), "url": self.any_reference(),
                  "snapshot": path["/named-snapshots/{uuid}"]}
        filters = {"instance": instance, "name": instance, "by": owner, "children": True, "all": True, "unnamed": True}
        return {**values, **filters} if route.method == "GET" else values
