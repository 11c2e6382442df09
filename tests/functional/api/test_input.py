# SPDX-License-Identifier: Apache-2.0
"""No input is dropped silently: it has its effect, or is refused. Only a read may warn instead."""

import concurrent.futures
import http.server
import json
import pathlib
import re
import shlex
import tempfile
import threading

from support import openapi
from releases import test_released
from support.case import user_data
from support.client import SSH_KEY
from support.cluster import ci, gate
from support.sf_program import REFUSED, USAGE, SfTest

pytestmark = gate
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
NONSENSE = [[]]  # No field can have this value.
VALUES = {"--diskspec": "size=7", "--networkspec": "network_uuid=n", "--videospec": "model=vga", "--metadata": "a=b",
          "--sshkey": __file__, "--userdata": __file__, "--delete-after": "7h", "--expires": "7h",
          "--every": "7h"}
# These flags do not change the first request of their verb.
ELSEWHERE = {
    "the default": ("instance reboot --soft", "network create --dhcp", "network create --nat",
                    "network create --dns"),
    "a snapshot has all disks": ("instance snapshot --all",),
    "test_after_deletion": [f"instance restore --{flag}" for flag in "cpus memory disk-size placement as yes".split()],
    "test_restore_guests": ("instance restore --stopped",),
    "test_cloud_init": ("instance ssh --login", "instance ssh --identity"),
    "test_sso": ("sso set --client-id", "sso set --client-secret", "sso set --email-claim"),
    "test_ssh": ("instance ssh --tty",),
    "test_broken_jobs": ("instance ssh --reconnect",),
    "test_ssh_config": ("instance ssh --forward", "instance ssh --no-command"),
    "test_image_names": ("image delete --yes", "image add --nvram", "image save --device",
                         "image versions --keep"),
    "test_windows": ("image add --tpm",),
    "test_thin_snapshots": ("image save --thin",),
    "test_no_surprises": ("image share --yes", "namespace delete --yes", "namespace delete-key --yes"),
    "it asks nothing": ("instance create --yes", "instance snapshot --yes", "image save --yes"),
    "test_restrictions": ("instance float --from",),
    "test_tags": ("instance delete --yes",),
    "test_retiring": ("node delete --yes", "node delete --force"),
    "test_kept_disks": ("instance restore --purge",),
    "test_set": ("instance set --dry-run", "instance set --yes", "node drain --yes", "node recover --rebuild",
                 "node recover --dry-run", "node recover --yes"),
    "test_rebuild": ("instance rebuild --yes",),
    "test_invited": ("namespace invite --link",),
    "test_agent": ("instance upload --mode",),
}


def with_unknown_field(value, where=""):
    """Yields, for each object in `value`, the name of an unknown field there, and a copy of `value` that has it."""
    if isinstance(value, list):
        for index, entry in enumerate(value):
            for field, spoiled in with_unknown_field(entry, f"{where}[{index}]"):
                yield field, [*value[:index], spoiled, *value[index + 1:]]
    elif isinstance(value, dict) and not where.endswith(("metadata", "value")):  # These take any field.
        prefix = f"{where}." if where else ""
        yield f"{prefix}colour", {**value, "colour": "red"}
        for name, entry in value.items():
            for field, spoiled in with_unknown_field(entry, prefix + name):
                yield field, {**value, name: spoiled}


class Recorder(http.server.BaseHTTPRequestHandler):
    """Lets sf log in, and refuses each other request with an error that repeats the request."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        good = self.path == "/auth" or self.command == "GET" and self.path.endswith("/interfaces")
        self.send_response_only(200 if good else 400)
        self.end_headers()
        fields = {"access_token": "t", "release": "99", "error": f"{self.path} {body}"}
        self.wfile.write(json.dumps([{"uuid": "nic"}] if good and self.command == "GET" else fields).encode())

    do_GET = do_POST = do_PUT = do_DELETE = answer


class Input(SfTest):
    def spoiled(self, description, schema, body):
        """Yields each field of `schema`, with a copy of `body` in which that field is nonsense."""
        schema = description.resolve(schema.get("anyOf", [schema])[0])
        if "items" in schema:
            yield from ((name, [one]) for name, one in self.spoiled(description, schema["items"], body and body[0]))
        for field, inner in schema.get("properties", {}).items():
            body = body or schema.get("examples", [{}])[0]
            if inner.keys() - {"description"}:  # Otherwise the field takes any value.
                for name, value in ((field, NONSENSE), *self.spoiled(description, inner, body.get(field))):
                    yield name, {**body, field: value}

    def test_each_field_of_the_api_is_read(self):
        description = openapi.Description(self.admin.call("GET", "/openapi.json"))
        objects = openapi.one_of_everything(self.new_namespace(), self.empty, self.node.name, "system",
                                            lambda statement: self.bed.sql(self.node.database, statement))
        count = 0
        self.admin.call("POST", openapi.fill("/auth/namespaces/{name}/keys", objects),
                        {"key_name": "deploy", "key": "y"})
        for route in (route for route in description.routes if route.path != "/join"):  # /join needs HTTPS.
            example = description.body(route)
            if isinstance(example, dict) and "confirm" in example:
                example = {**example, "namespace": self.client.namespace}
            if route[:2] == ("PUT", "/auth/sso"):
                example = {**example, "issuer": "nowhere"}  # The node must not contact that of the example.
            if route.path.endswith("/invitations"):
                example = {**example, "key_name": "laptop"}
            if route.method == "POST" and re.fullmatch("/instances/.*ports", route.path):
                example = {**example, "network": None}
            for field, body in self.spoiled(description, description.takes(route), example):
                with self.subTest(f"{route.method} {route.path} {field}"):
                    answer = self.admin.request(route.method, openapi.fill(route.path, objects), body)
                    refusal = answer.error if answer.status in (400, 406) else ""
                    self.assertIn(field, refusal + answer.headers.get("Warning", ""), answer)
                    count += 1
        self.assertGreater(count, 200)

    def test_each_flag_of_sf_changes_its_request_or_is_refused(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)

        def request_of(*words):
            return self.run_sf(*words, SHAKENFIST_API_URL=f"http://127.0.0.1:{server.server_port}").stderr

        silent, reference = [], test_released.reference_of_sf()
        for name, flags in test_released.verbs_of():
            verb, flags = name.split()[1:], [flag for flag in flags if flag.startswith("--") and flag != "--help"]
            if len(verb) != 2 or not flags:
                continue
            text = self.sf(*verb, "--help")
            example = shlex.split(re.split(r" -\S| <", text.partition("Example:\n  sf ")[2])[0])
            example = [__file__ if word.endswith((".qcow2", "-")) else word for word in example]
            if "--force" in flags and verb[0] != "node":
                example = [*verb, "web", "1", "128", "-d", "1"]
            plain = request_of(*example)
            for flag in flags:
                value = [VALUES.get(flag, "7")] if re.search(rf"(?m)^\| `(-\w, )?{flag} [A-Z]", reference[name]) else []
                if request_of(*example[:3], flag, *value, *example[3:]) == plain:
                    silent.append(" ".join((*verb, flag)))
        self.assertCountEqual([flag for flags in ELSEWHERE.values() for flag in flags], silent)

    def test_each_change_refuses_an_unknown_field_and_changes_nothing(self):
        def state():
            tables = "namespaces namespace_keys namespace_limits namespace_budgets namespace_trust networks" \
                     " dns_records interfaces instance_groups uploads apply_locks lab_deadlines named_snapshots" \
                     " lineages"
            return [self.bed.sql(self.node.database, statement) for statement in (
                f"CHECKSUM TABLE {', '.join(tables.split())}",
                "SELECT uuid, state, power_wanted, delete_at, metadata FROM instances ORDER BY uuid",
                "SELECT uuid, state, shared, max_versions, metadata FROM artifacts ORDER BY uuid",
                "SELECT name, state, drained, metadata FROM nodes ORDER BY name")]

        description = openapi.Description(self.admin.call("GET", "/openapi.json"))
        owner = self.new_namespace()
        objects = openapi.one_of_everything(owner, self.empty, self.node.name, "system",
                                            lambda statement: self.bed.sql(self.node.database, statement))
        changes = [route for route in description.routes if route.method != "GET"]
        before = state()
        for route in changes:
            path, example = openapi.fill(route.path, objects), description.body(route)
            if isinstance(example, dict) and "confirm" in example:
                example = {**example, "namespace": owner.namespace}
            requests = [(f"{path}?colour=red", example, "colour")]
            if not isinstance(example, bytes):
                requests += [(path, body, field) for field, body in with_unknown_field(example or {})]
            for target, body, field in requests:
                with self.subTest(f"{route.method} {target} {field}"):
                    answer = self.admin.request(route.method, target, body)
                    self.assertEqual((400, field), (answer.status, answer.json.get("field")), answer)
        self.assertEqual(before, state())
        self.assertGreater(len(changes), 100)

    def test_an_unknown_field_gets_advice(self):
        box = {"name": "box", **BLANK}
        for path, body, text in (
                ("/networks", {"name": "a", "netblock": "auto", "isolate": True}, "did you mean isolated?"),
                ("/instances", {**box, "delete_afer": 60}, "did you mean delete_after?"),
                ("/instances", {**box, "dry-run": True}, "did you mean dry_run?"),
                ("/instances", {**box, "tags": ["x"]}, "use metadata.tags"),
                ("/instances?namespace=other", box, "namespace must be in the request body"),
                ("/artifacts?wait=60", {"url": "http://example.com/a"}, "cannot wait"),
                ("/groups", {"name": "a", "instance": {**BLANK, "disk": [{"size": 1, "buss": "usb"}]}},
                 "instance.disk[0].buss is not a known field; did you mean bus?"),
                (f"/auth/namespaces/{self.client.namespace}/keys", {"key_name": "a", "key": "x", "readonly": True},
                 "did you mean read_only?")):
            self.assertIn(text, self.client.refused(400, "POST", path, body))
        self.client.call("POST", "/instances", {**box, "dry_run": True, "colour": None, "metadata": {"colour": "red"}})
        self.assertEqual('299 shakenfist "a???b is not a known field"',
                         self.client.request("GET", "/instances", {'a"\r\nb': 1}).warning)
        self.assertIn("did you mean bus?", self.fails(REFUSED, "instance", "create", "a", "1", "128", "-D", "buss=usb"))

    def test_sf_warns_at_once(self):
        done = self.run_sf("--async", "continue", "instance", "create", "warned", "1", "128", "-D", "size=1",
                           "-U", user_data("packages: [git]\n"), "-I", SSH_KEY)
        self.assertEqual(0, done.returncode, done)
        self.assertRegex(done.stderr, "sf: warning: .*cloud-init ignores it")

    def test_sf_suggests_the_word_for_that_of_another_tool(self):
        for typed, meant in (("instance exec a ls", "execute"), ("images list", "image"),
                             ("instance strat a", "start"), ("exec a ls", "sf instance execute")):
            self.assertIn(f"did you mean {meant}?", self.fails(USAGE, *typed.split()))
        self.assertIn("is a directory", self.fails(USAGE, "image", "add", "x", "/tmp"))

    def test_a_port_may_name_its_protocol(self):
        self.sf("network", "create", "front", "10.36.0.0/24")
        self.client.call("POST", "/groups", {"name": "dns", "keep": 0,
                                             "instance": {**BLANK, "network": [{"network_uuid": "front"}]}})
        self.sf("group", "publish", "dns", "53:5353/udp")
        self.assertEqual([{"port": 53, "to": 5353, "protocol": "udp"}],
                         self.client.call("GET", "/groups/dns")["published"])
        self.sf("group", "unpublish", "dns", "53/udp")

    @ci
    def test_a_signature_is_in_no_log_error_or_event(self):
        uuid = self.client.create("signed", f"{self.empty}.gone?Signature=s3cret")["uuid"]
        error = self.client.wait(uuid, "error")["error_message"]
        self.assertIn(".gone?...: the server returned 404", error)
        self.assertNotIn("s3cret", error + self.client.history(uuid) + self.node.log.read_text())

    def test_errors_name_their_place(self):
        self.assertIn("line 2, column 9", self.client.refused(400, "POST", "/instances", b'{\n "a": 1,}'))
        self.assertIn("between 1024", self.client.refused(400, "POST", "/instances", {
            **BLANK, "name": "v", "video": {"model": "vga", "memory": 16}}))

    def test_options_with_the_line_ends_of_an_old_mac(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.node.storage)))
        (folder / "node.conf").write_bytes(b"# ours\rZONE=attic\r")
        path = f"{self.node.options['STORAGE_PATH']}/{folder.name}/node.conf"
        self.assertRegex(self.node.tool("--config", path, "config").stdout, "ZONE.*attic")

    def test_a_name_that_looks_like_another_one_is_refused(self):
        self.sf("network", "create", "blank", "10.36.1.0/24")
        for name in ("blank ", " blank", "blank\u00a0", "\ufeffblank"):
            self.client.refused(409, "POST", "/networks", {"name": name, "netblock": "10.36.1.0/24"})

    def test_a_repeated_create_makes_no_twin(self):
        def create(client, name="once"):
            return client.request("POST", "/instances", {**BLANK, "name": name, "disk": [{"base": self.empty}]},
                                  {"Idempotency-Key": "k1"})

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            made = {answer.json["uuid"] for answer in threads.map(create, [self.client] * 4)}
        self.assertEqual({self.client.show("once")["uuid"]}, made)
        self.assertEqual(409, create(self.client, "other").status)
        self.assertNotIn(create(self.new_namespace()).json["uuid"], made)
