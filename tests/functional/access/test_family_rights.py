# SPDX-License-Identifier: Apache-2.0
"""Tries every route of /openapi.json as a parent, its child, a sibling and another parent. A route that this file does
not know fails the test, so that its author decides who may call it."""

import re

from access.test_rights import ADMIN, CONTENTS, CONTROL, OF_PARENTS, PUBLIC, EveryRoute
from support.client import Answer, Client
from support.openapi import Route


def routes(text: str) -> set[tuple[str, str]]:
    """Each line has the start of a path, and then methods with the rest of it."""
    return {(method, start + rest) for start, calls in re.findall(r"(?m)^ *(/\S*) (.*)$", text)
            for methods, rest in re.findall(r"([A-Z|]+)(/\S*)?", calls) for method in methods.split("|")}


# The path names an object of a namespace.
OF_AN_OBJECT = routes("""
    /agentoperations/{uuid} GET|DELETE
    /artifacts/{ref} GET|DELETE GET/events GET|POST/versions DELETE/versions/{index} POST/share POST/unshare
    /auth/namespaces/{name} GET GET|POST|PUT/keys PUT|DELETE/keys/{key} GET/key-history GET/key-history/{key}
    /auth/namespaces/{name} POST/invitations POST/trust DELETE/trust/{other}
    /blobs/{uuid} GET GET/data GET/checksum/{algorithm}
    /groups/{ref} GET|POST|PUT|DELETE GET/events POST/roll POST/undo POST/take
    /groups/{ref} POST/ports DELETE/ports/{port}
    /instances/{ref} GET|PUT|DELETE GET/events GET/usage POST/deleteafter POST/lease POST/rebuild POST/restore POST/undo
    /instances/{ref} POST/agent/put POST/agent/get POST/agent/execute GET/agentoperations POST/password
    /instances/{ref} POST/agent/write POST/agent/read POST/agent/run
    /instances/{ref} GET|DELETE/consoledata GET/vdiconsolehelper GET/screenshot POST/ticket
    /instances/{ref} GET|POST/interfaces GET|POST/ports DELETE/ports/{port}
    /instances/{ref} GET|POST/snapshot GET|POST/named-snapshots DELETE/named-snapshots/{snapshot} PUT/snapshot-schedule
    /instances/{ref} POST/rebootsoft POST/reboothard POST/poweroff POST/poweroffsoft POST/poweron
    /instances/{ref} POST/pause POST/unpause POST/remove-key POST/tags GET|POST/image-saves POST/set
    /interfaces/{uuid} GET POST/float POST/defloat
    /kept-disks/{uuid} DELETE POST/restore POST/clone
    /label/{namespace}/{name} GET|POST|DELETE
    /named-snapshots/{uuid} DELETE POST/restore POST/clone
    /networks/{ref} GET|PUT|DELETE GET/events PUT/reach POST/undelete GET/interfaces GET/addresses
    /networks/{ref} POST/route DELETE/route/{address} GET|POST|DELETE/dns GET/ping/{address}
    /upload/{uuid} POST|DELETE POST/truncate/{offset}
""" + "".join(f"/{kind} GET|POST/metadata PUT|DELETE/metadata/{{key}}\n" for kind in (
    "artifacts/{ref}", "auth/namespaces/{name}", "blobs/{uuid}", "groups/{ref}", "instances/{ref}",
    "interfaces/{uuid}", "networks/{ref}")))
# These lists take `namespace` and `children`. Each shows the object that is named here.
LISTS = {"/instances": "/instances/{ref}", "/networks": "/networks/{ref}", "/groups": "/groups/{ref}",
         "/artifacts": "/artifacts/{ref}", "/named-snapshots": "/named-snapshots/{uuid}", "/usage": "/instances/{ref}",
         "/events": "/networks/{ref}", "/kept-disks": "/kept-disks/{uuid}"}
# The field `namespace` says where these act.
SCOPED = routes("""
    /instances POST|DELETE
    /networks POST|DELETE
    /groups POST
    /artifacts POST|DELETE POST/upload/{name}
    /images GET GET|PUT/{name}
    /upload POST
    /objects DELETE
    /apply-lock POST|PUT|DELETE
    /lab-deadlines GET|PUT
    /deleted-labs POST
""")
# These show or change only what belongs to the caller, or to nobody.
OF_ITSELF = routes("""
    /auth/namespaces GET
    /blob_checksums/sha512/{digest} GET
    /client GET
    /devices GET
    /dry-run POST
    /label/{name} GET|POST|DELETE
    /metrics/instances GET
    /status GET
    /upload GET
""")
KNOWN = PUBLIC | ADMIN | OF_AN_OBJECT | {("GET", path) for path in LISTS} | SCOPED | OF_ITSELF


class FamilyRights(EveryRoute):
    """The parents are net and web. The children of net are net.ann, which owns the objects, and net.bob."""

    prefix, port = "kin", 23100
    hosts = ("h1", "h2")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for name, parent in (("ops", None), ("net", None), ("web", None), ("net.ann", "net"), ("net.bob", "net"),
                             ("web.cat", "web")):
            cls.admin.call("POST", "/auth/namespaces",
                           {"namespace": name, "key_name": "k", "key": "secret", "parent": parent})
            if name in ("net", "web"):
                cls.admin.call("PUT", f"/auth/namespaces/{name}/budget", {"namespaces": 5})
        cls.parent, cls.owner = cls.client("net"), cls.client("net.ann")
        cls.objects = cls.make_one_of_everything()

    @classmethod
    def client(cls, namespace: str, node: int = 0) -> Client:
        return cls.nodes[node].client(namespace, "secret")

    def among(self, kind: set) -> list[tuple[Route, str]]:
        return [(route, path) for route, path in self.routes() if route[:2] in kind]

    def ask(self, client: Client, route: Route, path: str, **fields: object) -> Answer:
        """The namespace in an example does not exist here, and would make each call a 404."""
        if route[:2] in OF_AN_OBJECT and "namespace" in self.description.takes(route).get("properties", {}):
            fields.setdefault("namespace", None)
        return super().ask(client, route, path, **fields)

    def ask_in(self, client: Client, namespace: str, route: Route, path: str) -> Answer:
        name = {"name": "file"} if route.path == "/upload" else {}
        return self.ask(client, route, path, **self.better(route), **name, namespace=namespace)

    def assert_shows_nothing(self, answer: Answer) -> None:
        for value in map(str, self.objects.values()):
            if len(value) == 36 or value == self.owner.namespace:
                self.assertNotIn(f'"{value}"', answer.text.replace('"parent":"net"', ""))

    def assert_is_locked_out(self, client: Client) -> None:
        """Nothing of `self.owner` can be seen or changed."""
        before = self.rows()
        for route, path in self.routes():
            with self.subTest(f"{client.namespace}: {route.method} {route.path}"):
                if route[:2] in ADMIN:
                    allowed = (400, 404) if route[:2] in OF_PARENTS and "." not in client.namespace else (401,)
                    self.assertIn(self.ask(client, route, path).status, allowed)
                elif route.path.endswith("/invitations") and "." not in client.namespace:
                    self.assertIn("must begin with", client.refused(400, "POST", path))
                elif route[:2] in OF_AN_OBJECT:
                    self.assertIn("not found", self.refusal(404, self.ask(client, route, path)))
                elif route[:2] in SCOPED:
                    # A request with the blob or upload of others may fail for that, so its example is sent, too.
                    name = {"name": "file"} if route.path == "/upload" else {}
                    for answer in (self.ask_in(client, self.owner.namespace, route, path),
                                   self.ask(client, route, path, namespace=self.owner.namespace, **name)):
                        self.assertIn(answer.status, (401, 404), answer)
                elif route.method == "GET" and route.path in LISTS:
                    self.assert_shows_nothing(client.request("GET", f"{path}?children=true"))
                    for namespace in (self.owner.namespace, "net"):
                        client.refused(404, "GET", f"{path}?children=true&namespace={namespace}")
                elif route[:2] in OF_ITSELF:
                    self.assert_shows_nothing(self.ask(client, route, path, **self.better(route)))
        for kind in ("instance", "network", "group"):
            uuid = self.objects[f"/{kind}s/{{ref}}"]
            name = self.owner.call("GET", f"/{kind}s/{uuid}")["name"]
            for ref in (name, f"{self.owner.namespace}%2F{name}", f"{name}?namespace={self.owner.namespace}"):
                client.refused(404, "GET", f"/{kind}s/{ref}")
            tried = client.request("POST", "/dry-run", {"steps": [{"kind": kind, "uuid": uuid}]})
            self.assertIn("not found", tried.text)
        for ref in (self.objects["/instances/{ref}"], "web1", f"{self.owner.namespace}/web1"):
            client.refused(404, "GET", "/named-snapshots", {"instance": ref})
        for ref in (self.objects["/kept-disks/{uuid}"], "gone", f"{self.owner.namespace}/gone"):
            self.assert_shows_nothing(client.request("GET", "/kept-disks", {"instance": ref}))
            client.refused(404, "POST", f"/instances/{ref.replace('/', '%2F')}/undo")
        self.assertEqual(before, self.rows())

    def refusal(self, status: int, answer: Answer) -> str:
        self.assertEqual(status, answer.status, answer)
        return answer.error

    def assert_may_use_all(self, client: Client) -> None:
        for kind in (OF_AN_OBJECT, SCOPED):
            for route, path in self.among(kind):
                with self.subTest(f"{client.namespace}: {route.method} {route.path}"):
                    answer = (self.ask_in(client, "net.ann", route, path) if kind is SCOPED else
                              self.ask(client, route, path, **self.better(route)))
                    self.assertNotIn(answer.status, (401, 404, 405, 500), answer)
                    self.assertIn(str(answer.status), route.operation["responses"])
                    if answer.status == 200:
                        self.assertEqual("", self.description.wrong_answer(route, answer))
            self.owner.call("DELETE", "/objects", {"confirm": True})
            self.rows()  # This waits for the deletions.
            type(self).objects = self.make_one_of_everything()

    def test_every_route_is_known(self) -> None:
        self.assertEqual(KNOWN, {route[:2] for route in self.description.routes})

    def test_a_sibling_and_another_family_are_strangers(self) -> None:
        for namespace, node in (("net.bob", 0), ("web", 1), ("web.cat", 0)):
            self.assert_is_locked_out(self.client(namespace, node))

    def test_a_child_is_a_stranger_to_its_parent(self) -> None:
        child, self.owner = self.client("net.bob"), self.parent
        self.objects = self.make_one_of_everything(self.parent)
        self.addCleanup(self.parent.call, "DELETE", "/objects", {"confirm": True})
        self.assert_is_locked_out(child)

    def test_the_child_uses_its_objects(self) -> None:
        self.assert_may_use_all(self.owner)

    def test_the_parent_uses_the_objects_of_its_child(self) -> None:
        self.assert_may_use_all(self.parent)

    def test_neither_runs_the_cluster_nor_raises_its_own_quota(self) -> None:
        before = self.rows()
        for route, path in self.among(ADMIN):
            with self.subTest(f"{route.method} {route.path}"):
                self.refusal(401, self.ask(self.owner, route, path))
                if route[:2] not in OF_PARENTS:
                    self.refusal(401, self.ask(self.parent, route, path))
                if "net.ann" in path:
                    self.refusal(403 if route[:2] in OF_PARENTS else 401,
                                 self.ask(self.parent, route, path.replace("net.ann", "net")))
        self.assertEqual(before, self.rows())

    def test_the_parent_gets_its_children_only_on_request(self) -> None:
        for path, shown in LISTS.items():
            with self.subTest(path):
                self.assertNotIn(self.objects[shown], self.parent.request("GET", path).text)
                for client, query in ((self.parent, "children=true"), (self.parent, "namespace=net.ann"),
                                      (self.admin, "namespace=net&children=true")):
                    self.assertIn(self.objects[shown], client.request("GET", f"{path}?{query}").text)
                self.assertNotIn(self.objects[shown],
                                 self.admin.request("GET", f"{path}?namespace=web&children=true").text)
        for path in ("/instances/web1", "/artifacts/mine", "/label/mine", "/images/mine",
                     "/named-snapshots?instance=web1"):
            self.parent.refused(404, "GET", path)
        for path in ("/instances/net.ann%2Fweb1", "/instances/web1?namespace=net.ann", "/artifacts/net.ann%2Fmine",
                     "/images/mine?namespace=net.ann", "/named-snapshots?instance=net.ann/web1",
                     f"/named-snapshots?instance={self.objects['/instances/{ref}']}"):
            self.assertTrue(self.parent.call("GET", path), path)
        for route, path in self.among(SCOPED):
            if route.method == "DELETE":
                self.ask(self.parent, route, path, namespace=None)
        for path, shown in LISTS.items():
            self.assertIn(self.objects[shown], self.owner.request("GET", path).text)
        self.assertEqual("created", self.owner.show(self.objects["/instances/{ref}"])["state"])

    def test_a_read_only_key_of_the_parent_only_reads_in_the_child(self) -> None:
        self.parent.call("POST", "/auth/namespaces/net/keys", {"key_name": "guest", "key": "look", "read_only": True})
        reader = self.nodes[0].client("net", "look")
        for route, path in self.among(OF_AN_OBJECT | SCOPED | OF_PARENTS):
            with self.subTest(f"{route.method} {route.path}"):
                answer = self.ask_in(reader, "net.ann", route, path) if route[:2] in SCOPED else self.ask(
                    reader, route, path)
                if route.method != "GET" or route[:2] in CONTROL | CONTENTS:
                    self.assertIn("is read-only", self.refusal(403, answer))
                else:
                    self.assertNotIn(answer.status, (401, 403, 404, 500), answer)
