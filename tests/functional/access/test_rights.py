# SPDX-License-Identifier: Apache-2.0
"""Access rights on every route of /openapi.json, so that no route is forgotten. The calls go to the
node that hosts the object, and to one that does not."""

import base64
import functools
import hashlib
import json
import re
import time
import unittest
import uuid
from unittest.mock import ANY

from support import disk_images
from support.client import Client
from support.cluster import cluster, gate, slow, wait_for
from support.openapi import SUM_OF_EVENTS, Description, fill, one_of_everything
from access.test_auth import decode, encode, signed
from support.three_nodes import ThreeNodes

PUBLIC = {("GET", "/livez"), ("GET", "/readyz"), ("GET", "/healthz"), ("GET", "/authority"),
          ("GET", "/"), ("GET", "/ui"), ("GET", "/ui/{file}"), ("GET", "/ui/lib/{path}"), ("GET", "/metrics"),
          ("GET", "/openapi.json"), ("POST", "/auth"), ("POST", "/join"), ("GET", "/streams/{ticket}"),
          ("GET", "/client/sf"), ("GET", "/auth/sso"), ("POST", "/auth/sso/login")}
# Routes for system, and for a namespace with a budget: see test_family_rights.py.
OF_PARENTS = {("POST", "/auth/namespaces"), ("DELETE", "/auth/namespaces/{name}"),
              ("PUT", "/auth/namespaces/{name}/limits")}
# Routes for the namespace system, and no other one without a budget. All other routes are for any client with a token.
ADMIN = OF_PARENTS | {
    ("GET", "/blobs"), ("PUT", "/auth/namespaces/{name}/budget"), ("PUT", "/auth/namespaces/{name}/reach"),
    ("PUT", "/auth/namespaces/{name}/public-ports"), ("PUT", "/auth/namespaces/{name}/stop-after"),
    ("GET", "/auth/default-reach"), ("PUT", "/auth/default-reach"),
    ("PUT", "/auth/sso"), ("DELETE", "/auth/sso"), ("DELETE", "/auth/sso/users/{email}"),
    ("GET", "/members"), ("GET", "/nodes"), ("GET", "/nodes/{name}"), ("DELETE", "/nodes/{name}"),
    ("POST", "/nodes/{name}/drain"), ("POST", "/nodes/{name}/undrain"), ("GET", "/nodes/{name}/contents"),
    ("POST", "/nodes/{name}/move"), ("POST", "/nodes/{name}/recover"), ("GET", "/moves/{uuid}/{move}/{file}"),
    ("GET", "/nodes/{name}/events"), ("GET", "/nodes/{name}/metadata"),
    ("POST", "/nodes/{name}/metadata"), ("PUT", "/nodes/{name}/metadata/{key}"),
    ("DELETE", "/nodes/{name}/metadata/{key}"), ("GET", "/nodes/{name}/processmetrics"),
    ("GET", "/nodes/{name}/usage"), ("GET", "/admin/locks"), ("GET", "/admin/cacert")
}
# GETs that change something, or let their caller control an instance.
CONTROL = {("GET", f"/instances/{{ref}}/{part}") for part in ("vdiconsolehelper", "screenshot")}
# GETs that return nothing but contents. Together with those above, they refuse a read-only key.
CONTENTS = {("GET", "/instances/{ref}/consoledata"), ("GET", "/blobs/{uuid}/data"),
            ("GET", "/instances/{ref}/agentoperations"), ("GET", "/agentoperations/{uuid}")}
# Routes that do not name an object with an owner.
OF_NOBODY = {("GET", "/blob_checksums/sha512/{digest}"), ("GET", "/ui/{file}"), ("GET", "/ui/lib/{path}"),
             ("GET", "/metrics/instances"), ("GET", "/streams/{ticket}")}
# Nodes without a certificate authority answer 404: see test_tls.py.
OF_TLS = {("GET", "/admin/cacert")}
# Only a cluster with a provider has people: see test_people.py.
OF_SSO = {("DELETE", "/auth/sso/users/{email}")}
# The name is looked up in the caller's own namespace.
OF_THE_CALLER = {"/label/{name}", "/artifacts/upload/{name}", "/images/{name}"}
# Trust gives access to these: the namespace itself and its artifacts.
TRUSTED = ("/auth/namespaces/", "/artifacts/", "/blobs/", "/label/")
# A ping takes ten seconds. The node refuses this address at once, after it has checked the rights.
SLOW = {("GET", "/networks/{ref}/ping/{address}"): "10.9.9.9"}


class EveryRoute(ThreeNodes):
    """Calls routes for the `objects` of `owner`, which are one of each kind. The instance is on the second node."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = cls.nodes[0].client()
        cls.description = Description(cls.admin.call("GET", "/openapi.json"))
        cls.image = cluster().images.offer(f"/{cls.prefix}/image", disk_images.qcow2())

    @classmethod
    def make_one_of_everything(cls, owner=None):
        return one_of_everything(owner or cls.owner, cls.image, cls.nodes[1].name, "ops",
                                 functools.partial(cls.bed.sql, cls.database))

    def routes(self):
        """Every route with a complete path. Those that delete come last,
        and parts before objects."""
        routes = [(route, fill(route.path, {**self.objects, **(
            {"{address}": SLOW[route[:2]]} if route[:2] in SLOW else {})}))
                  for route in self.description.routes]
        last = [pair for pair in routes if pair[0].method == "DELETE"]
        last.sort(key=lambda pair: ("/metadata/" not in pair[1], -pair[1].count("/")))
        return [pair for pair in routes if pair not in last] + last

    def ask(self, client, route, path, **fields):
        """Calls a route with the example of its description."""
        body = self.description.body(route)
        if fields:
            body = {**body, **fields}
        return client.request(route.method, path, body)

    def rows(self):
        """Checksums of all tables that a caller could have changed."""
        under_way = functools.partial(self.bed.sql, self.database, " UNION ".join(
            f'SELECT "{rows}" FROM {rows}' for rows in (
                "artifacts WHERE fetch_node <> ''", "snapshots WHERE state IN ('initial', 'creating')",
                "instances WHERE state IN ('initial', 'creating', 'delete-wait')",
                "instance_groups WHERE completed = ''")))
        wait_for(lambda: not under_way(), 60, "the work that earlier calls have asked for has ended", under_way)
        # The last use of a key, which is in grants, is recorded later. So are logins, which event_feed counts.
        living = ("nodes", "role", "roles", "cluster", "blobs", "blob_locations", "blob_copies", "grants", "events",
                  "event_feed")
        tables = [row[0] for row in self.bed.sql(self.database, "SHOW TABLES")]
        tables = [t for t in tables if t not in living]
        return self.bed.sql(self.database, f"CHECKSUM TABLE {', '.join(tables)}; {SUM_OF_EVENTS}")

    def better(self, route):
        """Replaces values in examples that do not exist in this cluster."""
        return {
            ("POST", "/instances"): {"disk": [{"base": self.image, "size": 1}], "network": [],
                                     "memory": 64},
            ("PUT", "/instances/{ref}"): {"disk": [{"size": 1}], "network": [], "memory": 64, "dry_run": True,
                                          "replace": True},
            ("POST", "/groups"): {"keep": 0, "instance": {
                "cpus": 1, "memory": 64, "disk": [{"base": self.image}]}},
            ("POST", "/groups/{ref}"): {"keep": 0},
            ("POST", "/instances/{ref}/rebuild"): {"cpus": 1024},  # Later calls need the instance.
            ("POST", "/instances/{ref}/set"): {"cpus": 1024},
            ("POST", "/instances/{ref}/restore"): {"snapshot": "kept", "cpus": 1024},
            ("POST", "/named-snapshots/{uuid}/restore"): {"cpus": 1024},
            ("POST", "/named-snapshots/{uuid}/clone"): {"cpus": 1024},
            ("POST", "/kept-disks/{uuid}/restore"): {"cpus": 1024},
            ("POST", "/kept-disks/{uuid}/clone"): {"cpus": 1024},
            ("PUT", "/auth/namespaces/{name}/budget"): dict.fromkeys(("cpus", "memory", "disk", "namespaces")),
            ("PUT", "/auth/sso"): {"issuer": "nowhere"},  # The node must not contact the issuer of the example.
            ("POST", "/artifacts"): {"url": self.image},
            ("POST", "/instances/{ref}/interfaces"): {
                "network": {"network_uuid": self.objects["/networks/{ref}"]}},
            ("POST", "/instances/{ref}/tags"): {"remove": []},
            ("POST", "/instances/{ref}/ports"): {"network": None},
            ("POST", "/artifacts/upload/{name}"): {
                "upload_uuid": self.objects["to be published"]},
            ("POST", "/instances/{ref}/agent/put"): {
                "blob_uuid": self.objects["/blobs/{uuid}"]},
            ("PUT", "/images/{name}"): {"upload_uuid": None, "blob_uuid": self.objects["/blobs/{uuid}"]},
            ("POST", "/label/{name}"): {"blob_uuid": self.objects["/blobs/{uuid}"]},
            ("POST", "/label/{namespace}/{name}"): {"blob_uuid": self.objects["/blobs/{uuid}"]}
        }.get(route[:2], {})

    def refuse(self, client, route, path):
        """Calls a route of another namespace's object, which must look like a missing object."""
        answer = self.ask(client, route, path)
        with self.subTest(f"{client.namespace}: {route.method} {route.path}"):
            if route[:2] in ADMIN:
                self.assertEqual(401, answer.status, answer)
            elif "{" in route.path and route[:2] not in OF_NOBODY:
                self.assertEqual(404, answer.status, answer)
                self.assertIn("not found", answer.error)

    def walk(self, client, mine):
        """Calls every route with its own example. The answer must be allowed, and as described."""
        for route, path in self.routes():
            with self.subTest(f"{client.namespace}: {route.method} {route.path}"):
                if route[:2] in (("POST", "/auth"), ("POST", "/auth/sso/login")):
                    continue
                answer = self.ask(client, route, path, **self.better(route))
                if route[:2] in ADMIN and not mine:
                    self.assertEqual(401, answer.status, answer)
                    continue
                if answer.status == 404 and mine and (
                        route.path in OF_THE_CALLER or route[:2] in OF_TLS | OF_SSO):
                    continue
                self.assertNotIn(answer.status, (401, 404, 405, 500), answer)
                self.assertIn(str(answer.status), route.operation["responses"])
                if answer.status == 200:
                    self.assertEqual("", self.description.wrong_answer(route, answer))


class Rights(EveryRoute):
    """The owner is the namespace team1."""

    prefix, port = "rights", 14800
    options = {"LOG_LEVEL": "debug", "LOGIN_FAILURES": "20"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in ("team1", "ops", "stranger"):
            cls.admin.call("POST", "/auth/namespaces",
                           {"namespace": name, "key_name": "k", "key": "secret"})
        cls.owner = cls.nodes[0].client("team1", "secret")
        cls.objects = cls.make_one_of_everything()

    # ---- without a valid token -------------------------------------------------------------------

    def bad_tokens(self):
        secret = self.bed.sql(self.database,
                              "SELECT value FROM cluster WHERE name = 'token_secret'")[0][0].encode()
        self.owner.log_in()
        header, claims, mark = self.owner.token.split(".")
        said = decode(claims)
        self.owner.call("POST", "/auth/namespaces/team1/keys", {"key_name": "gone", "key": "gone"})
        revoked = self.nodes[0].client("team1", "gone")
        revoked.log_in()
        self.owner.call("DELETE", "/auth/namespaces/team1/keys/gone")
        wait_for(lambda: revoked.request("GET", "/instances").status == 401, 3, "it is refused")
        return {
            "absent": None,
            "forged": f"{header}.{encode({**said, 'sub': json.dumps(['system', 'k'])})}.{mark}",
            "of another cluster": signed(decode(header), said, b"another secret"),
            "expired": signed(decode(header), {**said, "exp": int(time.time()) - 1}, secret),
            "revoked": revoked.token
        }

    def test_nobody_gets_past_a_bad_token(self):
        tokens = self.bad_tokens()
        before = self.rows()
        for name, token in tokens.items():
            headers = {"Authorization": f"Bearer {token}"} if token else {}
            for route, path in self.routes():
                with self.subTest(f"{name}: {route.method} {route.path}"):
                    answer = self.owner.bare(route.method, path, self.description.body(route),
                                             headers)
                    if route[:2] == ("POST", "/auth"):
                        self.assertIn(answer.status, (200, 401))  # it needs a key, but no token
                    elif route[:2] == ("POST", "/auth/sso/login"):
                        self.assertEqual(409, answer.status, answer)  # there is no provider
                    elif route[:2] == ("POST", "/join"):
                        self.assertEqual(403, answer.status, answer)  # these nodes use plain HTTP
                    elif route[:2] == ("GET", "/streams/{ticket}"):
                        self.assertEqual(426, answer.status, answer)  # see test_streams.py
                    elif route[:2] in PUBLIC:
                        self.assertEqual(200, answer.status, answer)
                    else:
                        self.assertEqual(401, answer.status, answer)
                        self.assertTrue(answer.error)
                        self.assertEqual("application/json", answer.headers.get_content_type())
        self.assertEqual(before, self.rows())

    # ---- other namespaces ------------------------------------------------------------------------

    def test_to_a_stranger_nothing_is_there(self):
        before = self.rows()
        for node in self.nodes[:2]:
            stranger = node.client("stranger", "secret")
            for route, path in self.routes():
                self.refuse(stranger, route, path) if "{" in route.path else None
        self.assertEqual(before, self.rows())

    def test_a_stranger_lists_nothing_and_makes_and_deletes_nothing_here(self):
        stranger = self.nodes[0].client("stranger", "secret")
        before = self.rows()
        for route, path in self.routes():
            if "{" in route.path or route[:2] in PUBLIC:
                continue
            with self.subTest(f"{route.method} {route.path}"):
                if route.method == "GET":
                    answer = self.ask(stranger, route, path)
                    text = answer.text
                    for one in self.objects.values():
                        if len(str(one)) == 36:
                            self.assertNotIn(one, text)
                    self.assertEqual(401 if route[:2] in ADMIN else 200, answer.status, answer)
                elif "namespace" in self.description.takes(route).get("properties", {}):
                    answer = self.ask(stranger, route, path, namespace="team1")
                    self.assertIn(answer.status, (401, 404), answer)
        self.assertEqual(before, self.rows())

    def test_trust_opens_the_namespace_and_its_artifacts_and_no_more(self):
        if not any(route.path.endswith("/trust") for route in self.description.routes):
            self.skipTest("no trust yet")
        self.owner.call("POST", "/auth/namespaces/team1/trust", {"external_namespace": "ops"})
        friend = self.nodes[0].client("ops", "secret")
        wait_for(lambda: friend.request("GET", "/auth/namespaces/team1").status == 200, 3, "trust")
        for route, path in self.routes():
            if "{" not in route.path or route.method == "DELETE" or route.path in OF_THE_CALLER:
                continue
            if not route.path.startswith(TRUSTED):
                self.refuse(friend, route, path)
            elif route.method == "GET":
                with self.subTest(f"{route.method} {route.path}"):
                    self.assertEqual(200, self.ask(friend, route, path).status)
        self.owner.call("DELETE", "/auth/namespaces/team1/trust/ops")

    # ---- lesser keys -----------------------------------------------------------------------------

    def lesser(self, owner, name, **rights):
        """A client with another key of the owner's namespace."""
        owner.call("POST", f"/auth/namespaces/{owner.namespace}/keys", {
            "key_name": name, "key": name, **rights})
        return self.nodes[0].client(owner.namespace, name)

    def test_a_read_only_key_reads_state_and_changes_nothing(self):
        for owner in (self.owner, self.admin):
            reader = self.lesser(owner, f"reader-{uuid.uuid4().hex}", read_only=True)
            reader.log_in()
            before = self.rows()
            for route, path in self.routes():
                if route[:2] in PUBLIC:
                    continue
                with self.subTest(f"{owner.namespace}: {route.method} {route.path}"):
                    answer = self.ask(reader, route, path)
                    if route.method != "GET" or route[:2] in CONTROL | CONTENTS:
                        self.assertEqual(403, answer.status, answer)
                        self.assertIn("is read-only", answer.error)
                    elif route[:2] in ADMIN and owner is self.owner:
                        self.assertEqual(401, answer.status, answer)
                    elif route.path.startswith("/moves/"):
                        self.assertEqual(403, answer.status, answer)  # only for nodes
                    else:
                        self.assertNotIn(answer.status, (401, 403, 500), answer)
            self.assertEqual(before, self.rows(), self.bed.sql(
                self.database, "SELECT object_type, message FROM events ORDER BY id DESC LIMIT 5"))

    def make_things_with(self, secret, user_data):
        """Returns `objects` for an instance and a group that have the secret wherever a user may put one."""
        owner, name = self.owner, f"private-{uuid.uuid4().hex[:6]}"
        image = cluster().images.offer(f"/{self.prefix}/signed?signature={secret}", disk_images.qcow2())
        instance = owner.create(name, image, user_data=user_data, placed_on=self.nodes[1].name)["uuid"]
        self.addCleanup(owner.delete, instance)
        owner.wait(instance, "created")
        owner.take_named_snapshot(instance, "private")
        group = owner.call("POST", "/groups", {"name": name, "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"base": image}], "user_data": user_data}})["uuid"]
        self.addCleanup(owner.call, "DELETE", f"/groups/{group}")
        # This guest has no agent and no cloud-init, so the test writes what they would report.
        self.bed.sql(self.database, f"UPDATE instances SET agent_state = 'ready', boot_state = 'complete',"
                     f" boot_error = 'cannot run {secret}' WHERE uuid = '{instance}'")
        operation = owner.call("POST", f"/instances/{instance}/agent/execute", {"command_line": f"echo {secret}"})
        self.bed.sql(self.database, f"UPDATE events SET message = 'agent operation failed: execute: {secret}'"
                     f" WHERE object = '{instance}' ORDER BY id LIMIT 1")
        wait_for(lambda: (owner.show(instance)["login"] or {}).get("error"), 5, "the boot error is shown")
        artifact, = [one["uuid"] for one in owner.call("GET", "/artifacts") if one["source_url"] == image]
        return {**self.objects, "/instances/{ref}": instance, "/groups/{ref}": group, "/artifacts/{ref}": artifact,
                "/agentoperations/{uuid}": operation["uuid"]}

    @slow
    def test_a_read_only_key_finds_no_contents_on_any_route(self):
        secret = uuid.uuid4().hex
        # With this much, a list of instances is sent in parts.
        user_data = base64.b64encode(f"#!/bin/sh\necho {secret}\n{'#' * 50_000}\n".encode()).decode()
        self.objects = self.make_things_with(secret, user_data)
        instance = self.objects["/instances/{ref}"]
        key = f"reader-{uuid.uuid4().hex}"
        readers = [self.lesser(owner, key, read_only=True) for owner in (self.owner, self.admin)]
        readers.append(self.nodes[1].client("team1", key))

        def has_secret(answer):
            return secret in answer.text or user_data in answer.text

        shown_to_owner = set()
        for route, path in self.routes():
            if route.method != "GET" or route[:2] in PUBLIC | CONTROL | {("GET", "/blobs/{uuid}/data")}:
                continue
            if has_secret(self.ask(self.owner, route, path)):
                shown_to_owner.add(route.path)
            for reader in readers:
                with self.subTest(f"{reader.namespace}: {route.path}"):
                    answer = self.ask(reader, route, path)
                    self.assertFalse(has_secret(answer))
                    if answer.status == 200:
                        self.assertEqual("", self.description.wrong_answer(route, answer))
        self.assertLessEqual({"/instances", "/instances/{ref}", "/instances/{ref}/events", "/groups", "/groups/{ref}",
                              "/artifacts", "/artifacts/{ref}", "/agentoperations/{uuid}"}, shown_to_owner)

        reader, full = readers[0], self.owner.show(instance)
        disk, = full["disk_spec"]
        hidden = {"user_data": None, "login": {**full["login"], "error": None},
                  "disk_spec": [{**disk, "base": disk["base"].replace(f"signature={secret}", "...")}]}
        for path in ("/instances", "/instances?all=true"):
            listed, = [one for one in reader.call("GET", path) if one["uuid"] == instance]
            self.assertEqual({**full, **hidden, "version": ANY}, listed)
        for path in ("/images?all=true", f"/instances/{instance}?wait=1"):
            self.assertEqual([True, False], [has_secret(one.request("GET", path)) for one in (self.owner, reader)])
        self.assertIsNone(reader.call("GET", f"/groups/{self.objects['/groups/{ref}']}")["instance"]["user_data"])
        # A browser that has cached the list must not show it after a login with a full key.
        cached = {"If-None-Match": reader.request("GET", "/instances").headers["ETag"]}
        self.assertTrue(has_secret(self.owner.request("GET", "/instances", None, cached)))

    def test_a_key_that_expires_cannot_make_itself_another_one(self):
        guest = self.lesser(self.owner, f"guest-{uuid.uuid4().hex}", expires_in=3600)
        self.assertEqual(200, guest.request("GET", "/instances").status)
        for method, path, body in (
                ("POST", "/keys", {"key_name": "more", "key": "more"}),
                ("PUT", "/keys/k", {"key": "mine"}), ("DELETE", "/keys/k", None),
                ("POST", "/trust", {"external_namespace": "ops"}), ("DELETE", "/trust/ops", None)):
            with self.subTest(f"{method} {path}"):
                self.assertIn("has an expiry time",
                              guest.call(method, f"/auth/namespaces/team1{path}", body, 403)["error"])
        visitor = self.lesser(self.admin, f"visitor-{uuid.uuid4().hex}", expires_in=3600)
        visitor.refused(403, "POST", "/auth/namespaces", {"namespace": "mine", "key_name": "k", "key": "k"})
        visitor.refused(403, "DELETE", "/auth/namespaces/team1")

    # ---- owners and administrators ---------------------------------------------------------------

    def test_the_owner_may_and_answers_are_as_described(self):
        self.walk(self.owner, mine=False)
        type(self).objects = self.make_one_of_everything()

    @gate
    def test_the_administrator_may_and_answers_are_as_described(self):
        self.walk(self.admin, mine=True)
        type(self).objects = self.make_one_of_everything()

    def test_the_route_table_says_who_may_as_it_is(self):
        for route in self.description.routes:
            security = route.operation.get("security", [{"token": []}])
            said = ([] if route[:2] in PUBLIC else
                    [{"token": ["system"]}, {"key": ["system"]}] if route[:2] in ADMIN - OF_PARENTS else
                    [{"token": []}])
            with self.subTest(f"{route.method} {route.path}"):
                self.assertEqual(said, security, "who may is written down in PUBLIC and ADMIN")

    # ---- guessed keys ----------------------------------------------------------------------------

    def figure(self, result):
        text = self.owner.bare("GET", "/metrics").text
        return float(re.search(rf'^shakenfist_logins_total{{result="{result}"}} (.*)$', text, re.M)[1])

    @gate
    def test_a_guesser_is_stopped_and_locks_nobody_out(self):
        client = self.nodes[0].client("guessed", "right")
        self.admin.call("POST", "/auth/namespaces",
                        {"namespace": "guessed", "key_name": "k", "key": "right"})
        refused = self.figure("refused")

        def status(namespace, key):
            return client.bare("POST", "/auth", {"namespace": namespace, "key": key}).status

        for _ in range(30):  # successful logins do not count
            self.assertEqual(200, status("guessed", "right"))
        began = time.monotonic()
        self.assertEqual([401] * 20, [status("guessed", f"wrong {i}") for i in range(20)])
        for _ in range(5 + int(time.monotonic() - began) // 3):  # The node gives another try every 3 s.
            answer = client.bare("POST", "/auth", {"namespace": "guessed", "key": "wrong"})
            if answer.status == 429:
                break
        self.assertEqual(429, answer.status)
        self.assertIn("too many", answer.error)
        self.assertGreater(int(answer.headers["Retry-After"]), 0)
        self.assertGreater(self.figure("refused"), refused)
        # These are not affected: the same namespace from another host, other namespaces from this
        # host, and clients with a token.
        elsewhere = self.bed.run("h3", "curl", "-s", f"{self.nodes[0].url}/auth", "-d",
                                 json.dumps({"namespace": "guessed", "key": "right"}))
        self.assertIn("access_token", json.loads(elsewhere))
        self.assertEqual(200, status("team1", "secret"))
        self.assertEqual(200, self.owner.request("GET", "/instances").status)
        wait_for(lambda: status("guessed", "right") == 200, 30, "another try is given")

    # ---- secrets ---------------------------------------------------------------------------------

    def test_keys_and_tokens_are_in_no_log_no_event_and_no_figure(self):
        keys = [f"key-{uuid.uuid4().hex}" for _ in range(3)]
        path = "/auth/namespaces/team1/keys"
        self.owner.call("POST", path, {"key_name": "watched", "key": keys[0]})
        self.owner.call("PUT", f"{path}/watched", {"key": keys[1]})
        watched = self.nodes[0].client("team1", keys[1])
        wait_for(lambda: self.nodes[0].client("team1", keys[1]).bare(
            "POST", "/auth", {"namespace": "team1", "key": keys[1]}).status == 200, 3, "log-in")
        self.owner.bare("POST", "/auth", {"namespace": "team1", "key": keys[2]})
        self.owner.bare("POST", "/auth", f'{{"namespace": "team1", "key": "{keys[2]}"'.encode())
        watched.request("GET", f"/instances/{self.objects['/instances/{ref}']}/consoledata")
        watched.request("GET", f"/instances?token={keys[2]}")
        forged = f"{watched.token[:-4]}AAAA"
        watched.bare("GET", "/instances", headers={"Authorization": f"Bearer {forged}"})
        secrets = [*keys, watched.token, forged, *(s.split(".")[2] for s in (watched.token, forged))]
        places = {node.log.name: node.log.read_text(errors="replace") for node in self.nodes}
        places["events"] = str(self.bed.sql(self.database, "SELECT * FROM events"))
        places["metrics"] = self.owner.bare("GET", "/metrics").text
        for place, text in places.items():
            self.assertTrue(text, place)
            for secret in secrets:
                self.assertNotIn(secret, text, place)


@gate
class Page(unittest.TestCase):
    def test_a_browser_is_told_to_ask_nobody_for_anything(self):
        node = cluster().node
        page = Client(node.url, "", "").bare("GET", "/")
        self.assertIn("default-src 'none'", page.headers["Content-Security-Policy"])
        self.assertNotIn("unsafe", page.headers["Content-Security-Policy"])
        for outside in ("src=", "<script", "@import", "url(", "<link", "style=", "<form"):
            self.assertNotIn(outside, page.text)
        for inside in ("/ui", "/openapi.json", "/metrics", "/auth", "sf instance list"):
            self.assertIn(inside, page.text)

    def test_the_style_is_the_one_that_is_let_through(self):
        page = Client(cluster().node.url, "", "").bare("GET", "/")
        style = page.text.partition("<style>")[2].partition("</style>")[0]
        mark = base64.b64encode(hashlib.sha256(style.encode()).digest()).decode()
        self.assertIn(f"'sha256-{mark}'", page.headers["Content-Security-Policy"])
