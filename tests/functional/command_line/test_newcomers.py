# SPDX-License-Identifier: Apache-2.0
"""sf and the API understand what people write who know other tools. No case needs a guest."""

import json
import pathlib
import re
import subprocess
import tempfile
import time

from support.cluster import Node, cluster, gate
from support.sf_program import REFUSED, USAGE, SfTest

pytestmark = gate
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}
UNSET = {"SHAKENFIST_API_URL": "", "SHAKENFIST_NAMESPACE": "", "SHAKENFIST_KEY": ""}


class Newcomers(SfTest):
    @classmethod
    def choose_node(cls) -> Node:
        node = cluster().begin("h1", name="newcomers", port=21460, storage="/srv/newcomers",
                               LIBVIRT_URI="test:///default", FLOATING_NETWORK="192.168.146.0/24")
        cls.addClassCleanup(node.kill)
        return node

    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client = self.new_namespace()
        self.addCleanup(self.client.call, "DELETE", "/instances", {"confirm": True})

    def environment(self, client: object = None, **more: str) -> dict:
        return super().environment(client, HOME=str(self.home), **more)

    def log_in(self, namespace: str, **environment: str) -> str:
        done = self.run_sf("login", self.node.url, "--namespace", namespace, "--key", "secret", **environment)
        self.assertEqual(0, done.returncode, done)
        return done.stderr

    def apply(self, text: str) -> subprocess.CompletedProcess:
        (self.home / "lab.yaml").write_text(f"name: lab\n{text}\n")
        return self.run_sf("apply", str(self.home / "lab.yaml"))

    def test_a_namespace_chooses_its_stored_login(self) -> None:
        own = self.client.namespace
        self.client.create("mine")
        for namespace in (own, self.new_namespace().namespace):
            self.assertEqual("", self.log_in(namespace, **UNSET))
        self.assertIn("mine", self.sf("--namespace", own, "instance", "list", **UNSET))
        self.assertIn("mine", self.sf("instance", "list", **{**UNSET, "SHAKENFIST_NAMESPACE": own}))
        self.assertNotIn("mine", self.sf("instance", "list", **UNSET))
        self.assertIn("no key for nobody", self.fails(USAGE, "--namespace", "nobody", "status", **UNSET))
        self.assertIn("no key", self.fails(USAGE, "--namespace", own, "--apiurl", "http://127.0.0.1:1", "status",
                                           **UNSET))
        self.sf("logout", **UNSET)
        self.assertIn("no API URL", self.fails(USAGE, "status", **UNSET))

    def test_saved_ssh_settings_use_their_own_login_and_no_ambiguous_name(self) -> None:
        own = self.client.namespace
        self.log_in(own, **UNSET)
        for name in ("Box", "twin", "twin"):
            self.client.create(name, network=[{"network_uuid": "default"}])
        hosts = " ".join(re.findall(r"^Host (.*)", self.run_sf("ssh-config").stdout, re.MULTILINE))
        self.assertRegex(hosts, r"\ABox\.sf box\.sf( twin-\w{8}\.sf){2}\Z")
        gone = "http://127.0.0.1:1"
        done = self.run_sf("--apiurl", f"{gone},{self.node.url}", "--namespace", own, "instance", "host-keys", "none",
                           SHAKENFIST_API_URL="http://127.0.0.1:2", SHAKENFIST_KEY="of another cluster")
        self.assertRegex(done.stderr, "instance.* not found")

    def test_a_login_warns_of_the_variables_that_override_it(self) -> None:
        said = self.log_in(self.new_namespace().namespace, SHAKENFIST_KEY="another")
        self.assertEqual(["SHAKENFIST_NAMESPACE", "SHAKENFIST_KEY"], re.findall(r"(\w+) is set and overrides", said))

    def test_a_terminal_is_told_of_a_second_disk(self) -> None:
        status, shown = self.typed("instance", "create", "two", self.empty, "--memory", "128", "--disk", "2G")
        self.assertIn(f"second, blank disk; for one disk of that size, use --disk 2G@{self.empty} instead", shown)
        self.assertEqual((0, 2), (status, len(self.client.show("two")["disks"])))
        shown = self.typed("instance", "create", "one", "--memory", "128", "--disk", f"2G@{self.empty}")[1]
        self.assertRegex(shown, r"(?s)\A(?!.*hint).*Disk: +2 GB.*sf ssh one")

    def test_a_name_is_not_used_twice(self) -> None:
        create = ("instance", "create", "big", "1", "128", "-d", "1")
        self.sf(*create)
        self.assertIn("big already exists", self.fails(REFUSED, *create))
        self.assertEqual(REFUSED, self.typed(*create, "--yes")[0])

    def test_instances_are_listed_by_name_and_tag(self) -> None:
        for name, metadata in (("a", {"tags": ["web", "größe 1"]}), ("b", {"tags": ["web"]}), ("c", {})):
            self.client.create(name, metadata=metadata)
        self.new_namespace().create("a", metadata={"tags": ["web"]})
        for query, names in (("name=a", "a"), ("tag=web", "ab"), ("tag=web&name=b", "b"), ("name=c&all=true", "c"),
                             ("tag=gr%C3%B6%C3%9Fe%201", "a"), ("tag=we", ""), ("name=x", ""), ("name=", ""),
                             ("tag=", ""), ("name=&all=true", "")):
            answer = self.client.request("GET", f"/instances?{query}")
            self.assertEqual((list(names), None), ([one["name"] for one in answer.json], answer.headers["Warning"]),
                             query)
        listed = json.loads(self.sf("--json", "instance", "list", "--tag", "web", "--name", "b"))
        self.assertEqual(["b"], [one["name"] for one in listed])

    def test_usage_lists_only_instances_that_run(self) -> None:
        for name in ("awake", "asleep"):
            self.client.wait(self.client.create(name)["uuid"], "created")
        self.client.call("POST", "/instances/asleep/poweroff")
        self.wait_power("asleep", "off")
        self.assertRegex(self.typed("instance", "usage")[1],
                         r"\ANAME .*NODE +BUSY CPUS +USED MEMORY +DISK I/O +DISK FILES\s+awake .*\s\Z")

    def test_an_early_call_of_the_agent_says_when_to_ask_again(self) -> None:
        self.client.create("box")
        answer = self.client.request("POST", "/instances/box/agent/execute", {"command_line": "true"})
        self.assertEqual((400, "agent_not_ready", "1"),
                         (answer.status, answer.json["reason"], answer.headers["Retry-After"]))

    def test_a_file_has_the_words_of_the_flags_and_show_has_its_ports(self) -> None:
        lab = """networks: [{name: default, netblock: 10.7.0.0/24}, a@1]
instances:
- {name: dns, cpus: 1, memory: 0.125Gi, disk: [2G, 1], networks: [default@10.7.0.9, a@1], ports: [53/tcp, 53/udp],
   delete_after: 1h30m}
groups:
- {name: ntp, keep: 0, ports: [123/tcp, 123/udp], instance: {cpus: 1, memory: 64Mi, disk: [1Gi], networks: [default]}}
"""
        done = self.apply(lab)
        self.assertEqual(0, done.returncode, done)
        made = self.client.show("dns")
        self.assertEqual((128, [2, 1], 5400), (made["memory"], [one["size"] for one in made["disks"]],
                                               made["delete_after"]))
        first, _ = made["interfaces"]
        self.assertEqual(("10.7.0.9", [{"port": 53, "to": 53}]), (first["ipv4"], first["published"]))
        self.assertEqual("nothing to change\n", self.apply(lab).stdout)
        self.assertIn("repeats port 53", self.apply(lab.replace("53/udp", "'53:54/udp'")).stderr)
        gateway = self.client.call("GET", "/networks/default")["floating_gateway"]
        self.assertRegex(self.typed("instance", "show", "dns")[1], f"Published ports: +{gateway}:53 to 53")

    def test_the_own_namespace_needs_no_name(self) -> None:
        self.assertEqual(self.client.namespace, json.loads(self.sf("--json", "namespace", "show"))["name"])
        for word in ("whoami", "quota"):
            self.assertIn("sf namespace show", self.fails(USAGE, word))

    def test_a_trusted_user_learns_what_trust_allows(self) -> None:
        other = self.new_namespace()
        self.sf("namespace", "add-trust", other.namespace, self.client.namespace, client=other)
        self.log_in(self.client.namespace, **UNSET)
        self.assertIn("Trust does not let you see",
                      self.fails(USAGE, "instance", "list", "--namespace", other.namespace, **UNSET))

    def test_a_terminal_shows_the_ipv6_address_of_an_interface(self) -> None:
        self.sf("network", "create", "six", "--ipv6", "--no-nat")
        nic, = self.client.create("box", network=[{"network_uuid": "six"}])["interfaces"]
        for words in (("instance", "interfaces", "box"), ("network", "instances", "six")):
            self.assertIn(nic["ipv6"], self.typed(*words)[1])
            self.assertNotIn("IPV6", self.sf(*words))

    def test_dry_run_points_generated_clients_to_its_route(self) -> None:
        document = self.client.call("GET", "/openapi.json")
        for path in ("/instances", "/instances/{ref}/rebuild"):
            schema = document["paths"][path]["post"]["requestBody"]["content"]["application/json"]["schema"]
            schema = document["components"]["schemas"].get(schema.get("$ref", "").rpartition("/")[2], schema)
            self.assertIn("POST /dry-run", schema["properties"]["dry_run"]["description"])

    def test_a_forgotten_image_is_named(self) -> None:
        self.assertIn("image is missing", self.apply("instances: [{name: box, memory: 128}]").stderr)

    def test_the_api_and_the_options_read_units(self) -> None:
        typed = {"cpus": 1, "memory": "64Mi", "disk": [{"size": "1G"}], "delete_after": "1h30m",
                 "metadata": {"memory": "1G"}}
        meant = {**BLANK, "delete_after": 5400, "metadata": {"memory": "1G"}}
        self.client.wait(self.client.call("POST", "/instances", {"name": "box", **typed})["uuid"], "created")
        self.assertEqual("unchanged", self.client.call("PUT", "/instances/box", {"name": "box", **meant})["verdict"])
        group = self.client.call("POST", "/groups", {"name": "herd", "keep": 0, "instance": typed})
        self.assertEqual(meant, group["instance"])
        space = self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits",
                                {"memory": "2Gi", "disk": "1T"})
        self.assertEqual({"memory": 2048, "disk": 1024}, space["limits"])
        self.assertIn("memory", self.client.refused(400, "POST", "/instances", {"name": "b", **BLANK, "memory": "1K"}))
        self.assertRegex(self.node.tool("--agent-deadline", "1h30m", "config").stdout, "AGENT_DEADLINE.*1h30m")

    def test_events_begin_at_a_duration_or_at_seconds_since_1970(self) -> None:
        before = time.time() - 5
        self.client.create("box")
        for since, is_listed in (("1h30m", True), ("2 days", True), (f"{before:.0f}", True), (f"@{before}", True),
                                 (f"{before + 86400:.0f}", False)):
            self.assertEqual(is_listed, "box" in self.sf("events", "--since", since), since)

    def test_sf_alone_prints_its_help(self) -> None:
        done = self.run_sf()
        self.assertEqual((USAGE, "", self.sf("--help")), (done.returncode, done.stdout, done.stderr))

    def test_bash_completes_logins_and_both_sides_of_a_copy(self) -> None:
        self.client.create("box")
        self.log_in(self.client.namespace)
        (self.home / "book").touch()
        login = f"{self.client.namespace}@{self.node.url.partition('//')[2]}"
        for typed, offered in (("use t", login), ("logout ''", login), ("use a ''", ""), ("cp bo", "box: book"),
                               ("cp book root @ box", "@box:"), ("cp box :", ""), ("help ima", "image")):
            script = f"""eval "$(sf completion bash)"; COMP_WORDS=(sf {typed}); COMP_CWORD={len(typed.split())}
                _sf; echo "${{COMPREPLY[*]}}" """
            said = subprocess.check_output(["bash", "-c", script], env=self.environment(), cwd=self.home, text=True)
            self.assertEqual(offered, said.strip(), typed)
