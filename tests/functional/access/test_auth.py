# SPDX-License-Identifier: Apache-2.0
"""Access rights: tokens, keys, and the separation of namespaces."""

import base64
import concurrent.futures
import hashlib
import hmac
import json
import time

from support.case import NodeTest
from support.cluster import SYSTEM_KEY, ci, core, gate

pytestmark = gate
NOBODY = "00000000-0000-4000-8000-000000000000"


def encode(data):
    return base64.urlsafe_b64encode(json.dumps(data).encode()).rstrip(b"=").decode()


def decode(part):
    return json.loads(base64.urlsafe_b64decode(part + "=" * (-len(part) % 4)))


def signed(header, claims, secret):
    text = f"{encode(header)}.{encode(claims)}"
    mark = hmac.new(secret, text.encode(), hashlib.sha256).digest()
    return f"{text}.{base64.urlsafe_b64encode(mark).rstrip(b'=').decode()}"


class Tokens(NodeTest):
    def refuse(self, token, **headers):
        headers = {"Authorization": f"Bearer {token}", **headers} if token is not None else headers
        answer = self.client.bare("GET", "/instances", headers=headers)
        self.assertEqual(401, answer.status, (token, answer))
        self.assertEqual("application/json", answer.headers.get_content_type())
        self.assertTrue(answer.error)

    @core
    def test_a_token_is_a_jwt_of_fifteen_minutes(self):
        answer = self.client.bare("POST", "/auth",
                                  {"namespace": self.client.namespace, "key": "secret"}).json
        self.assertEqual(("Bearer", 900), (answer["token_type"], answer["expires_in"]))
        header, claims, _ = answer["access_token"].split(".")
        self.assertEqual("HS256", decode(header)["alg"])
        claims = decode(claims)
        self.assertEqual(900, claims["exp"] - claims["iat"])
        self.assertLess(abs(claims["iat"] - time.time()), 60)
        self.assertEqual([self.client.namespace, "k"], json.loads(claims["sub"]))
        self.assertEqual("default", claims["iss"])  # the ZONE

    def test_a_session_lasts_ten_hours_or_until_its_key_ends(self):
        space = self.client.namespace
        self.client.call("POST", f"/auth/namespaces/{space}/keys",
                         {"key_name": "brief", "key": "brief", "expires_in": 3600, "read_only": True})
        full, brief = (self.client.bare("POST", "/auth", {"namespace": space, "key": key, "session": True}).json
                       for key in ("secret", "brief"))
        self.assertEqual((36000, False, True), (full["expires_in"], full["read_only"], full["manages_keys"]))
        self.assertAlmostEqual(3600, brief["expires_in"], delta=120)
        self.assertEqual(("brief", True, False), (brief["key_name"], brief["read_only"], brief["manages_keys"]))

    @ci
    def test_no_forged_altered_or_old_token_is_taken(self):
        self.client.log_in()
        header, claims, mark = self.client.token.split(".")
        said = decode(claims)
        self.refuse(None)
        self.refuse(None, Authorization="Basic " + base64.b64encode(b"system:secret").decode())
        for token in ("", "x", "a.b.c", f"{header}.{claims}.", f"{header}.{claims}", mark, "." * 3,
                      "x" * 5000, self.client.token + "x", f"{header}.{claims}.{mark[::-1]}"):
            self.refuse(token)
        promoted = {**said, "sub": json.dumps(["system", "bootstrap"])}
        self.refuse(f"{header}.{encode(promoted)}.{mark}")
        for secret in (b"", b"secret", SYSTEM_KEY.encode(), b"\0" * 32):
            self.refuse(signed({"alg": "HS256", "typ": "JWT"}, promoted, secret))
            self.refuse(signed({"alg": "HS256", "typ": "JWT"}, said, secret))
        # Parts that are JSON of another shape. The node reads them before it checks any signature.
        for odd in ([], 1, "x", None, {}, {"alg": 5}, {"alg": None}, {"alg": []},
                    {"alg": "HS256", "typ": 5}, {"alg": "HS256", "kid": {"a": 1}}):
            for payload in (claims, encode({}), encode([]), encode(None), encode(7)):
                self.refuse(f"{encode(odd)}.{payload}.{mark}")
        for odd in ({"exp": "soon"}, {"exp": None}, {"exp": -1}, {"exp": 1e400}, {"sub": None},
                    {"iat": []}):
            self.refuse(f"{header}.{encode({**said, **odd})}.{mark}")
        for junk in ("A", "====", "%%%%", "\x80\xff", "e30", "bnVsbA", "A" * 4000):
            self.refuse(f"{junk}.{claims}.{mark}")
            self.refuse(f"{header}.{junk}.{mark}")
            self.refuse(f"{header}.{claims}.{junk}")
        for algorithm in ("none", "None", "NONE", "HS512", "RS256", ""):
            self.refuse(f"{encode({'alg': algorithm, 'typ': 'JWT'})}.{encode(promoted)}.")
            self.refuse(f"{encode({'alg': algorithm, 'typ': 'JWT'})}.{claims}.{mark}")

    def test_the_name_of_the_scheme_has_no_case(self):
        self.client.log_in()
        for scheme in ("bearer", "BEARER", "Bearer "):
            answer = self.client.bare("GET", "/instances",
                                      headers={"Authorization": f"{scheme} {self.client.token}"})
            self.assertEqual(200, answer.status, scheme)

    def test_clients_that_cannot_log_in_send_the_key_with_each_call(self):
        def status(text, scheme="Basic"):
            credentials = base64.b64encode(text.encode()).decode()
            return self.client.bare("GET", "/instances",
                                    headers={"Authorization": f"{scheme} {credentials}"}).status

        self.assertEqual(200, status(f"{self.client.namespace}:secret"))
        self.assertEqual(200, status(f"{self.client.namespace}:secret", "basic"))
        for wrong in (f"{self.client.namespace}:wrong", f"{self.client.namespace}:", "nobody:secret", ":", "secret", ""):
            self.assertEqual(401, status(wrong), wrong)
        for odd in ("Basic", "Basic !", "Basic \x80"):
            self.assertEqual(401, self.client.bare("GET", "/instances", headers={"Authorization": odd}).status)

    @ci
    def test_a_token_ends_with_its_time_and_its_key(self):
        secret = self.bed.sql(self.node.database,
                              "SELECT value FROM cluster WHERE name = 'token_secret'")
        secret = secret[0][0].encode()
        self.client.log_in()
        header, claims, _ = self.client.token.split(".")
        header, claims = decode(header), decode(claims)
        # This token must be valid. It shows that the tokens below are refused
        # only for their one change.
        good = signed(header, claims, secret)
        self.assertEqual(200, self.client.bare("GET", "/instances",
                                               headers={"Authorization": f"Bearer {good}"}).status)
        now = int(time.time())
        for change in ({"exp": now - 60}, {"nbf": now + 600}, {"nonce": "0" * 32},
                       {"sub": json.dumps([self.client.namespace, "other"])}, {"sub": "system"},
                       {"sub": json.dumps({"a": 1})}, {"sub": 7}):
            with self.subTest(change):
                self.refuse(signed(header, {**claims, **change}, secret))
        for missing in ("exp", "sub", "nonce"):
            with self.subTest(missing):
                self.refuse(
                    signed(header, {k: v for k, v in claims.items() if k != missing}, secret))

    def test_a_token_is_good_at_once_on_a_node_whose_clock_is_behind(self):
        self.client.log_in()
        claims = decode(self.client.token.split(".")[1])
        self.assertLessEqual(claims["nbf"], claims["iat"] - 30)

    @core
    def test_wrong_logins_are_refused_and_say_nothing(self):
        texts = set()
        for namespace, key in ((self.client.namespace, "wrong"), ("nobody", "secret"),
                               ("system", "secret"), (self.client.namespace, "Secret"),
                               (self.client.namespace, "secret\0")):
            answer = self.client.bare("POST", "/auth", {"namespace": namespace, "key": key})
            self.assertEqual(401, answer.status)
            texts.add(answer.error)
        self.assertEqual(1, len(texts), texts)
        for body in ({}, None, {"namespace": None, "key": None}, {"namespace": "system"},
                     {"namespace": "system", "key": 7}, {"namespace": ["system"], "key": "x"}):
            self.assertEqual(400, self.client.bare("POST", "/auth", body).status, body)


class Keys(NodeTest):
    def keys(self):
        return self.client.call("GET", f"/auth/namespaces/{self.client.namespace}/keys")

    @core
    def test_a_deleted_or_replaced_key_takes_its_tokens_along(self):
        path = f"/auth/namespaces/{self.client.namespace}/keys"
        for end in (("DELETE", f"{path}/short", None),
                    ("POST", path, {"key_name": "short", "key": "another"}),
                    ("PUT", path, {"key_name": "short", "key": "a third"}),
                    ("PUT", f"{path}/short", {"key": "a fourth"})):
            with self.subTest(end[0]):
                self.assertEqual(
                    "short", self.client.call("POST", path, {"key_name": "short", "key": "brief"}))
                other = self.node.client(self.client.namespace, "brief")
                other.call("GET", "/instances")
                self.client.call(*end)
                other.refused(401, "GET", "/instances")
                self.assertEqual(401, other.bare(
                    "POST", "/auth", {"namespace": other.namespace, "key": "brief"}).status)
        self.assertEqual(["k", "short"], self.keys())
        self.client.call("GET", "/instances")  # the other key is still valid

    def test_the_line_end_of_a_file_is_no_part_of_a_key(self):
        path = f"/auth/namespaces/{self.client.namespace}/keys"
        typed, saved = "a-long-secret", "a-long-secret\r\n"
        for added, used in ((saved, typed), (typed, saved), (saved, saved)):
            with self.subTest(added=added, used=used):
                self.client.call("POST", path, {"key_name": "file", "key": added})
                self.node.client(self.client.namespace, used).call("GET", "/instances")
                self.client.call("DELETE", f"{path}/file")
        self.client.refused(400, "POST", path, {"key_name": "file", "key": "\r\n"})

    def test_a_blank_behind_the_namespace_is_no_part_of_it(self):
        other = self.node.client(f"{self.client.namespace} ", "secret")
        other.log_in()
        claims = decode(other.token.split(".")[1])
        self.assertEqual(self.client.namespace, json.loads(claims["sub"])[0])

    @ci
    def test_keys_are_never_shown_and_their_names_are_checked(self):
        path = f"/auth/namespaces/{self.client.namespace}/keys"
        self.assertNotIn(
            "secret",
            self.client.request("GET", f"/auth/namespaces/{self.client.namespace}").text)
        self.client.refused(403, "POST", path, {"key_name": "_service_key_x", "key": "y"})
        for body in ({}, {"key_name": "x"}, {"key": "x"}, {"key_name": "a b", "key": "x"},
                     {"key_name": "x", "key": "x" * 5000}, {"key_name": "x", "key": ["x"]}):
            self.client.refused(400, "POST", path, body)
        self.assertIn("not found", self.client.refused(404, "DELETE", f"{path}/nobody"))
        self.client.refused(404, "PUT", path, {"key_name": "nobody", "key": "x"})

    def test_keys_have_their_time_unless_an_older_release_made_them(self):
        name, began = self.new_namespace().namespace, int(time.time())
        path = f"/auth/namespaces/{name}"
        self.bed.sql(self.node.database, "INSERT INTO namespace_keys (namespace, name, hash, nonce) SELECT namespace,"
                     f" 'old', hash, MD5(nonce) FROM namespace_keys WHERE namespace = '{name}'")
        self.admin.call("POST", f"{path}/keys", {"key_name": "look", "key": "other", "read_only": True})
        shown = self.admin.call("GET", path)
        self.assertEqual((["k", "look", "old"], ["k", "look"]), (shown["keys"], sorted(shown["keys_created_at"])))
        self.assertTrue(began <= shown["keys_created_at"]["look"] <= time.time(), shown)

    @ci
    def test_only_hashes_of_keys_are_in_the_database(self):
        rows = self.bed.sql(self.node.database, "SELECT hash FROM namespace_keys")
        self.assertTrue(rows)
        self.assertTrue(all(row[0].startswith("$argon2id$") for row in rows), rows)


class OneSecretForTwoKeys(NodeTest):
    def setUp(self):
        super().setUp()
        self.team = self.new_namespace()
        self.keys = f"/auth/namespaces/{self.team.namespace}/keys"

    def sql(self, statement):
        self.bed.sql(self.node.database, f"{statement} AND namespace = '{self.team.namespace}'")

    def test_the_second_key_is_refused(self):
        team, keys = self.team, self.keys
        team.call("POST", keys, {"key_name": "visitor", "key": "lent", "read_only": True, "expires_in": 600})
        team.call("POST", keys, {"key_name": "former", "key": "expired", "expires_in": 600})
        self.sql("UPDATE lesser_keys SET expires_at = 1 WHERE name = 'former'")
        for method, path, body in (("POST", keys, {"key_name": "ci", "key": "lent"}),
                                   ("POST", keys, {"key_name": "ci", "key": "lent\n"}),
                                   ("POST", keys, {"key_name": "ci", "key": "expired"}),
                                   ("PUT", keys, {"key_name": "visitor", "key": "secret"}),
                                   ("PUT", f"{keys}/k", {"key": "lent"})):
            self.assertIn("has the same secret", team.refused(409, method, path, body))
        self.assertEqual(["former", "k", "visitor"], team.call("GET", keys))
        team.call("PUT", f"{keys}/visitor", {"key": "lent", "expires_in": 900})

    def test_one_of_simultaneous_requests_wins(self):
        def add(number):
            return self.admin.request("POST", self.keys, {"key_name": f"job{number}", "key": "raced"}).status

        with concurrent.futures.ThreadPoolExecutor(6) as threads:
            self.assertEqual([200] + [409] * 5, sorted(threads.map(add, range(6))))

    @ci
    def test_only_a_manager_of_the_keys_learns_that_a_secret_is_in_use(self):
        name, stranger = self.team.namespace, self.new_namespace()
        self.team.call("POST", self.keys, {"key_name": "ci", "key": "right"})
        clients = [stranger]
        for key, rights in (("reader", {"read_only": True}), ("brief", {"expires_in": 600})):
            self.team.call("POST", self.keys, {"key_name": key, "key": key, **rights})
            clients.append(self.node.client(name, key))
        for client in clients:
            for method, path, body in (("POST", self.keys, {"key_name": "new"}), ("PUT", f"{self.keys}/k", {}),
                                       ("POST", "/auth/namespaces", {"namespace": name, "key_name": "new"})):
                right, wrong = (client.request(method, path, {**body, "key": key}) for key in ("right", "wrong"))
                self.assertIn(right.status, (401, 403, 404), right)
                self.assertEqual((right.status, right.error), (wrong.status, wrong.error))
        stranger.call("POST", f"/auth/namespaces/{stranger.namespace}/keys", {"key_name": "ci", "key": "right"})

    def test_of_stored_twins_a_login_gets_the_lesser(self):
        def log_in(key):
            return self.team.bare("POST", "/auth", {"namespace": self.team.namespace, "key": key})

        for full, twin, read_only, end in (("a", "reader", 1, 0), ("b", "brief", 0, int(time.time()) + 600),
                                           ("c", "expired", 1, 1)):
            self.team.call("POST", self.keys, {"key_name": full, "key": f"of {twin}"})
            self.sql("INSERT INTO lesser_keys (namespace, name, hash, nonce, read_only, expires_at) SELECT namespace,"
                     f" '{twin}', hash, MD5(nonce), {read_only}, {end} FROM namespace_keys WHERE name = '{full}'")
        self.team.call("POST", self.keys, {"key_name": "last", "key": "This change refreshes the node's cache."})
        for _ in range(2):  # The node remembers a secret that has logged in.
            self.assertEqual([("reader", True, False), ("brief", False, False)], [
                (one["key_name"], one["read_only"], one["manages_keys"])
                for one in (log_in("of reader").json, log_in("of brief").json)])
            self.assertEqual(401, log_in("of expired").status)


class Namespaces(NodeTest):
    @core
    def test_a_namespace_is_made_shown_and_deleted_by_its_rules(self):
        name = f"{self.client.namespace}-more"
        made = self.admin.call("POST", "/auth/namespaces",
                               {"namespace": name, "key_name": "a", "key": "b"})
        self.assertEqual((name, "created", ["a"]), (made["name"], made["state"], made["keys"]))
        self.assertEqual(made, self.admin.call("POST", "/auth/namespaces", {"namespace": name}))
        other = self.node.client(name, "b")
        self.assertEqual([name], [n["name"] for n in other.call("GET", "/auth/namespaces")])
        self.assertIn(name, [n["name"] for n in self.admin.call("GET", "/auth/namespaces")])

        instance = other.create("inhabitant", self.empty)["uuid"]
        other.wait(instance, "created")
        self.assertIn("still has 1 instance", self.admin.refused(400, "DELETE", f"/auth/namespaces/{name}"))
        other.delete(instance)
        self.admin.call("DELETE", f"/auth/namespaces/{name}")
        self.assertEqual("deleted", self.admin.call("GET", f"/auth/namespaces/{name}")["state"])
        self.assertNotIn(name, [n["name"] for n in self.admin.call("GET", "/auth/namespaces")])
        other.refused(401, "GET", "/instances")
        self.admin.refused(404, "POST", "/instances", {
            "name": "late", "namespace": name, "cpus": 1, "memory": 64, "disk": [{"size": 1}]})
        # The name can be used again, and the new namespace has nothing of the old one.
        again = self.admin.call("POST", "/auth/namespaces", {"namespace": name})
        self.assertEqual(("created", [], {}), (again["state"], again["keys"], again["metadata"]))
        self.admin.call("DELETE", f"/auth/namespaces/{name}")

    def test_system_stays(self):
        self.admin.refused(403, "DELETE", "/auth/namespaces/system")

    def test_names_that_cannot_be_are_400(self):
        for name in ("", "a b", "a/b", "-a", "x" * 64, "ä", "a\n", None, 7, {"a": 1}):
            self.admin.refused(400, "POST", "/auth/namespaces", {"namespace": name})

    def test_metadata_of_a_namespace(self):
        path = f"/auth/namespaces/{self.client.namespace}/metadata"
        self.assertIsNone(self.client.call("PUT", f"{path}/owner", {"value": ["ops", 1]}))
        self.assertEqual({"owner": ["ops", 1]}, self.client.call("GET", path))
        self.client.refused(400, "PUT", f"{path}/owner", {"value": ""})
        self.client.refused(400, "POST", path, {"value": "x"})
        self.assertIsNone(self.client.call("DELETE", f"{path}/owner"))


@ci
class Walls(NodeTest):
    """Objects of other namespaces look exactly like missing ones."""

    def setUp(self):
        self.stranger = self.new_namespace()
        self.uuid = self.client.create("mine", self.empty)["uuid"]
        self.client.wait(self.uuid, "created")
        self.addCleanup(self.client.delete, self.uuid)

    @core
    def test_a_foreign_instance_is_404_everywhere_and_in_no_list(self):
        calls = [("GET", "", None), ("DELETE", "", None), ("GET", "/events", None),
                 ("GET", "/interfaces", None), ("GET", "/metadata", None),
                 ("POST", "/metadata", {"key": "a", "value": "b"}),
                 ("PUT", "/metadata/a", {"value": "b"}), ("DELETE", "/metadata/a", None),
                 ("GET", "/consoledata", None), ("DELETE", "/consoledata", None)]
        calls += [("POST", f"/{power}", None) for power in (
            "rebootsoft", "reboothard", "poweroff", "poweron", "pause", "unpause")]
        for method, path, body in calls:
            for ref in (self.uuid, "mine"):
                with self.subTest(f"{method} {path}"):
                    text = self.stranger.refused(404, method, f"/instances/{ref}{path}", body)
                    missing = NOBODY if ref == self.uuid else "nobody"
                    absent = self.stranger.refused(404, method, f"/instances/{missing}{path}", body)
                    self.assertEqual(absent.replace(missing, "X"), text.replace(ref, "X"))
                    self.assertIn("not found", text)
        for everything in (True, False):
            self.assertEqual([], self.stranger.call("GET", "/instances", {"all": everything}))
        view = self.client.show(self.uuid)
        self.assertEqual(("created", "on", {}),
                         (view["state"], view["power_state"], view["metadata"]))

    def test_a_foreign_artifact_is_404_unless_it_is_shared(self):
        artifact = next(
            a for a in self.client.call("GET", "/artifacts") if a["source_url"] == self.empty)
        for method, path in (("GET", ""), ("DELETE", ""), ("GET", "/events")):
            self.stranger.refused(404, method, f"/artifacts/{artifact['uuid']}{path}")
        self.assertNotIn(artifact["uuid"],
                         [a["uuid"] for a in self.stranger.call("GET", "/artifacts")])
        self.stranger.refused(403, "POST", "/artifacts", {"url": self.empty, "shared": True})
        shared = self.admin.call("POST", "/artifacts",
                                 {"url": f"{self.empty}?shared", "shared": True})["uuid"]
        self.assertIn(shared, [a["uuid"] for a in self.stranger.call("GET", "/artifacts")])
        self.assertTrue(self.stranger.call("GET", f"/artifacts/{shared}")["shared"])
        self.stranger.refused(404, "DELETE", f"/artifacts/{shared}")
        self.admin.call("DELETE", f"/artifacts/{shared}")

    def test_a_foreign_namespace_is_404(self):
        for method, path, body in (
                ("GET", "", None), ("GET", "/keys", None), ("GET", "/metadata", None),
                ("POST", "/keys", {"key_name": "a", "key": "b"}), ("DELETE", "/keys/k", None),
                ("PUT", "/metadata/a", {"value": 1})):
            for name in (self.client.namespace, "system", "nobody"):
                self.stranger.refused(404, method, f"/auth/namespaces/{name}{path}", body)

    def test_nobody_makes_things_in_a_foreign_namespace(self):
        body = {"name": "x", "cpus": 1, "memory": 64, "disk": [{"size": 1}]}
        for name in (self.client.namespace, "system", "nobody"):
            self.stranger.refused(404, "POST", "/instances", {**body, "namespace": name})
            self.stranger.refused(404, "POST", "/artifacts", {"url": self.empty, "namespace": name})

    def test_what_is_the_administrators_is_401_for_others(self):
        for method, path, body in (
                ("GET", "/nodes", None), ("GET", "/nodes/h1", None),
                ("GET", "/nodes/h1/events", None), ("POST", "/auth/namespaces", {"namespace": "x"}),
                ("DELETE", f"/auth/namespaces/{self.client.namespace}", None)):
            self.client.refused(401, method, path, body)

    def test_the_administrator_sees_all_and_may_narrow_a_name_to_a_namespace(self):
        self.assertEqual(self.uuid, self.admin.show(self.uuid)["uuid"])
        twin = self.stranger.create("mine", self.empty)["uuid"]
        self.stranger.wait(twin, "created")
        self.assertIn("UUID", self.admin.refused(400, "GET", "/instances/mine"))
        self.admin.refused(404, "DELETE", "/instances/mine")
        for client, uuid in ((self.client, self.uuid), (self.stranger, twin)):
            named = {"namespace": client.namespace}
            self.assertEqual(uuid, self.admin.call("GET", "/instances/mine", named)["uuid"])
            self.assertEqual(uuid, client.show("mine")["uuid"])
        self.admin.refused(404, "GET", f"/instances/{self.uuid}",
                           {"namespace": self.stranger.namespace})

    def test_two_of_one_name_in_one_namespace_are_400_by_name(self):
        twin = self.client.create("mine", self.empty)["uuid"]
        self.client.refused(400, "GET", "/instances/mine")
        self.client.refused(400, "DELETE", "/instances/mine")
        self.client.delete(twin)
        self.assertEqual(self.uuid, self.client.show("mine")["uuid"])

    def test_deleting_all_needs_a_yes_and_a_namespace_and_takes_no_others(self):
        theirs = self.stranger.create("theirs", self.empty)["uuid"]
        self.stranger.wait(theirs, "created")
        for body in (None, {"confirm": False}, {"confirm": "yes"}, {"confirm": 1}):
            self.stranger.refused(400, "DELETE", "/instances", body)
        self.admin.refused(400, "DELETE", "/instances", {"confirm": True})
        self.stranger.refused(401, "DELETE", "/instances", {
            "confirm": True, "namespace": self.client.namespace})
        self.assertEqual([], self.admin.call("DELETE", "/instances", {
            "confirm": True, "namespace": "nobody-there"}))
        self.assertEqual([theirs], self.stranger.call("DELETE", "/instances", {"confirm": True}))
        self.stranger.wait(theirs, "deleted")
        self.assertEqual("created", self.client.show(self.uuid)["state"])


class Wire(NodeTest):
    def test_nothing_is_said_as_null_and_success_is_200_only(self):
        uuid = self.client.create("wire", self.empty)["uuid"]
        answer = self.client.request("PUT", f"/instances/{uuid}/metadata/a", {"value": 1})
        self.assertEqual((200, b"null"), (answer.status, answer.data))
        self.assertEqual(200, self.client.request("DELETE", f"/instances/{uuid}").status)

    def test_unknown_paths_and_methods(self):
        self.assertIn("not found", self.client.refused(404, "GET", "/nothing/of/the/kind"))
        self.client.refused(405, "PATCH", "/instances")
        self.client.refused(405, "GET", "/instances/x/poweron")

    def test_a_trailing_or_doubled_slash_is_the_same_path(self):
        self.assertEqual([], self.client.call("GET", "//instances"))
        self.assertEqual([], self.client.call("GET", "/instances/"))
