# SPDX-License-Identifier: Apache-2.0
"""What the previous release offered is still there, and what every release stored still opens.

Each JSON file in released/ was recorded from a build of the commit in its name:

    SF_RECORD=COMMIT SF_BUILD=ITS_BUILD pytest -k routes tests/functional/releases/test_released.py

Only the file of the previous release keeps its "surface".
"""

import json
import os
import pathlib
import re
import subprocess
import unittest

from support import disk_images
from support.cluster import PREVIOUS, SF, SYSTEM_KEY, Node, cluster, wait_for

RELEASED = pathlib.Path(__file__).parent / "released"
RECORD = os.environ.get("SF_RECORD")
FILES = ("backup", "secrets.json", "picture.json", "role.json", "node_name", "images/*.json", "images/urls/*.json")
# The breaks of docs/changelog.md. Each is the beginning of "NAME: WORD".
REMOVED: tuple[str, ...] = ()
NAMED = r"#/components/schemas/(\w+)"
VIEWS = ("/instances/kept", "/networks/kept", "/networks/kept/dns", "/instances/kept/ports", "/networks/apart",
         "/auth/namespaces/timed", "/instances/timed%2Ftimed")
NO_LIBVIRT = {"LIBVIRT_URI": "qemu+unix:///system?socket=/none"}


def fields_in(part, above=""):
    """Yields the names of the properties and parameters in a part of an OpenAPI description."""
    if isinstance(part, dict) and "in" in part:
        yield part["name"]
    for key, value in enumerate(part) if isinstance(part, list) else part.items() if isinstance(part, dict) else ():
        if key != "properties":
            yield from fields_in(value, above)
            continue
        for name, inner in value.items():
            yield above + name
            yield from fields_in(inner, f"{above}{name}.")


def words_in(help_text):
    """Returns the flags and the subcommands in a help text."""
    flags = re.findall(r"(?m)^  (-[-\w,]+)", help_text.replace(", -", ",-"))
    headings = "Subcommands|Commands|Internal|Daily|Objects|Settings|Power|Network|More"
    commands = "".join(re.findall(rf"(?m)^(?:{headings}):\n((?:.+\n)+)", help_text))
    return ",".join(flags).split(","), re.findall(r"(?m)^  ([a-z][-\w]*)", commands)


def reference_of_sf():
    """Returns the section of each command. Unlike the help, the reference has all commands and flags."""
    parts = re.split(r"(?m)^##+ `(.*)`.*", subprocess.check_output([SF, "--help-markdown"], text=True))
    return dict(zip(parts[1::2], parts[2::2]))


def verbs_of():
    for name, section in reference_of_sf().items():
        terms = re.findall(r"(?m)^\| `(-[^`]*)`", section)
        yield name, ["-h", "--help", *re.findall(r"(?:^| )(-[-\w]+)", " ".join(terms))]


def surface_of(node):
    api = node.client().call("GET", "/openapi.json")
    schemas = api["components"]["schemas"]
    # The fields of a route may have moved into a named schema.
    surface = {f"{method.upper()} {path}": fields_in([operation, *map(schemas.get, re.findall(NAMED, str(operation)))])
               for path, methods in api["paths"].items() for method, operation in methods.items()}
    surface.update((name, fields_in(schema)) for name, schema in schemas.items())
    surface.update(verbs_of())
    surface["options"], surface["sf-node"] = words_in(node.tool("--help").stdout)
    surface["sf-node"] += re.findall(r"(?m)^#+ `sf-node ([-\w]+)`", node.tool("--help-markdown").stdout)
    for name, labels in re.findall(r"(?m)^(\w+)(\S*)", node.client().call("GET", "/metrics")):
        surface[name] = re.findall(r'(\w+)="', labels)
    return {name: " ".join(sorted(set(words))) for name, words in surface.items()}


def lab_file(image):
    """Its requests have the short and the long form, and leave most fields to their defaults."""
    short = {"image": image, "memory": 128, "spare_disk": 1}
    long = {"cpus": 1, "memory": 128, "disk": [{"size": 1}], "networks": ["front"], "user_data": "#!/bin/sh\n",
            "metadata": {"tags": ["web"]}}
    return {"name": "lab", "networks": ["front"],
            "instances": [{"name": "short", **short}, {"name": "long", **long, "ports": [22]}],
            "groups": [{"name": "pool", "instance": short, "ready": "created"},
                       {"name": "web", "instance": long, "ready": "created",
                        "ports": ["80:8080", {"port": 443, "from": ["192.0.2.0/24"]}]}]}


def apply(node, lab, *flags):
    login = {"SHAKENFIST_API_URL": node.url, "SHAKENFIST_NAMESPACE": "system", "SHAKENFIST_KEY": SYSTEM_KEY}
    return subprocess.check_output([SF, "apply", "-", *flags], input=json.dumps(lab), env=login, text=True, timeout=600)


def current_members(node):
    return sorted(member["uuid"] for group in node.client().call("GET", "/groups") for member in group["members"]
                  if member["state"] in ("ready", "starting", "off"))


def assert_has(case, then, now, where=""):
    """Later releases may add fields."""
    if isinstance(then, (dict, list)) and then:
        for key in then if isinstance(then, dict) else range(len(then)):
            assert_has(case, then[key], now[key], f"{where} {key}")
    elif where.endswith(" default_disk_quota"):  # It follows the free space of the machine.
        case.assertGreater(now, 0, where)
    else:
        case.assertEqual(then, now, where)


class Released(unittest.TestCase):
    maxDiff = None

    def node(self, commit):
        node = Node(cluster().bed, "h3", name="released", database=f"sf_{commit}", storage=f"/srv/{commit}", port=17300)
        cluster().nodes.append(node)
        return node

    def add_instance(self, client, name):
        image = cluster().images.offer("/released.qcow2", disk_images.qcow2())
        uuid = client.create(name, image, network=[{"network_uuid": "kept"}], metadata={"a": "b"})["uuid"]
        client.wait(uuid, "created")
        client.call("POST", f"/instances/{uuid}/poweroff")
        return uuid

    def add_rules(self, client, instance):
        """Adds sources, isolation, a reach and a stop time. A release that misread one would open or run something."""
        client.call("POST", f"/instances/{instance}/ports", {"port": 80})
        client.call("POST", f"/instances/{instance}/ports",
                    {"port": 22, "from": ["192.0.2.0/24", "198.51.100.7"]})
        nic, = client.call("GET", f"/instances/{instance}/interfaces")
        client.call("POST", f"/interfaces/{nic['uuid']}/float", {"ports": [443], "from": ["203.0.113.0/24"]})
        client.call("POST", "/networks", {"name": "apart", "netblock": "10.36.0.0/24", "isolated": True,
                                          "reach": ["internet", "10.9.0.0/16"]})
        client.call("POST", "/auth/namespaces", {"namespace": "timed"})
        client.call("PUT", "/auth/namespaces/timed/stop-after", {"stop_after": 7200})
        timed = client.call("POST", "/instances", {"name": "timed", "namespace": "timed", "cpus": 1, "memory": 64,
                                                   "disk": [{"size": 1}]})["uuid"]
        client.wait(timed, "created")
        client.call("POST", f"/instances/{timed}/poweroff")
        wait_for(lambda: "powered off" in client.call("GET", f"/instances/{timed}")["agent_state"], 10, "it is off")

    def record(self):
        node = self.node(RECORD)
        node.bootstrap()
        node.start()
        client = node.client()
        client.call("POST", "/networks", {"name": "kept", "netblock": "10.35.0.0/24", "provide_dns": True})
        client.call("POST", "/networks/kept/dns", {"name": "db", "value": "10.35.0.9"})
        self.add_rules(client, self.add_instance(client, "kept"))
        views = {path: client.call("GET", path) for path in VIEWS}
        release = {"surface": surface_of(node), "views": views}
        node.stop()
        node.tool("backup", f"/srv/{RECORD}/backup")
        release["files"] = {str(path.relative_to(node.storage)): path.read_text()
                            for pattern in FILES for path in node.storage.glob(pattern)}
        node.start()
        lab = lab_file(cluster().images.offer("/released.qcow2", disk_images.qcow2()))
        apply(node, lab, "--async", "block")
        node.tool("backup", f"/srv/{RECORD}/lab")
        release["lab"] = {"file": lab, "members": current_members(node), "backup": (node.storage / "lab").read_text()}
        (RELEASED / f"{RECORD}.json").write_text(json.dumps(release, indent=1, sort_keys=True) + "\n")

    def assert_keeps(self, node, release):
        for name, text in release["files"].items():
            (node.storage / name).parent.mkdir(parents=True, exist_ok=True)
            (node.storage / name).write_text(text)
        (node.storage / "instances").mkdir()
        for sidecar in node.storage.glob("images/*.json"):
            sidecar.with_suffix(".qcow2").write_bytes(disk_images.qcow2())
        done = node.tool("restore", f"{node.options['STORAGE_PATH']}/backup")
        self.assertEqual(0, done.returncode, done)
        head = json.loads(release["files"]["backup"].partition("\n")[0])
        # The node first reads picture.json, because the database is away, and then the rows. Without libvirt, it
        # records nothing about the guest meanwhile.
        for source in ({"SQL_URL": "mysql://nobody:none@127.0.0.1:1/away"}, {}):
            node.start({**source, "RAM_OVERCOMMIT_RATIO": None, **NO_LIBVIRT})
            # The details of a namespace are not cached.
            then = {path: view for path, view in release["views"].items() if not (source and "/namespaces/" in path)}
            assert_has(self, then, {path: node.client().call("GET", path) for path in then}, source)
            node.kill()
        node.start({"RAM_OVERCOMMIT_RATIO": None})
        wait_for(lambda: node.figure("image_cache_images") == 1, 10, "the cached image is known")
        total = int(re.search(r"MemTotal: +(\d+)", pathlib.Path("/proc/meminfo").read_text())[1]) // 1024
        ratio = 1.5 if head["release"].startswith("0.1.") else 1  # A cluster keeps the default of its first release.
        self.assertEqual(int((total - 1024) * ratio), node.figure("limit_memory_bytes") // 2**20)
        # Some metrics appear only after an instance was made and deleted.
        node.client().delete(self.add_instance(node.client(), "new"))
        now = surface_of(node)
        gone = [f"{name}: {word}" for name, words in release.get("surface", {}).items() for word in ("", *words.split())
                if name not in now or word not in ("", *now[name].split())]
        self.assertEqual([], [word for word in gone if not word.startswith(REMOVED)])
        for instance in node.client().call("GET", "/instances"):
            node.client().delete(instance["uuid"])
        node.client().call("DELETE", "/networks", {"confirm": True, "namespace": "system"})
        node.stop()
        node.tool("clear-host")

    def test_routes_fields_flags_options_metrics_and_files(self):
        if RECORD:
            self.record()
            return
        for path in sorted(RELEASED.glob("*.json")):
            release = json.loads(path.read_text())
            self.assertEqual(path.stem == PREVIOUS, "surface" in release, path)
            self.assert_keeps(self.node(path.stem), release)

    def test_the_groups_and_instances_of_a_lab_count_as_unchanged(self):
        """A member has the digest of its group's request, so one new default in a request would replace them all."""
        for commit in ("11500d1", "6629ef9", "57e6b11d", "b8dc2f5a", "9dfdefdf", PREVIOUS):
            with self.subTest(commit):
                lab = json.loads((RELEASED / f"{commit}.json").read_text())["lab"]
                self.assert_unchanged(self.node(f"lab_{commit}"), lab)
            self.doCleanups()

    def assert_unchanged(self, node, lab):
        node.storage.mkdir()
        (node.storage / "backup").write_text(lab["backup"])
        done = node.tool("restore", f"{node.options['STORAGE_PATH']}/backup")
        self.assertEqual(0, done.returncode, done)
        (node.storage / "instances").mkdir()
        # Without libvirt, the node does not notice that the guests are missing.
        node.start(NO_LIBVIRT)
        self.addCleanup(node.tool, "clear-host")
        self.addCleanup(node.kill)
        self.assertEqual("nothing to change\n", apply(node, lab["file"], "--dry-run"))
        node.client().call("POST", "/groups/web", {"instance": {"memory": 128}})
        self.assertEqual(2, len(lab["members"]))
        self.assertEqual(lab["members"], current_members(node))
