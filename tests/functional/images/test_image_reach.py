# SPDX-License-Identifier: Apache-2.0
"""The image fetcher follows the reach of a namespace. The tests' image server has a private address, and a second one
on the host `infra` has a public address."""

import hashlib
import uuid

from support import disk_images
from support.client import Client
from support.cluster import Node, cluster, gate, wait_for
from support.image_server import Held, ImageServer, Status
from support.sf_program import SfCommands
from support.three_nodes import ThreeNodes

PUBLIC = "198.51.100.80"
ON_PUBLIC_SUBNET = "198.51.100.81/28"
REFUSAL = "is outside the reach of namespace"


class ImageReach(SfCommands, ThreeNodes):
    prefix, port = "imagereach", 23700
    hosts = ("h1", "h2")
    options = {"LIBVIRT_URI": "test+unix:///default", "IMAGE_ALLOW": "mirror.example", "IMAGE_CHECK_INTERVAL": "3600",
               "TEMPLATE_PATH": "/srv/imagereach-templates"}

    @classmethod
    def setUpClass(cls) -> None:
        bed = cluster().bed
        cls.private, cls.address = cluster().images, bed.settings["BED_MACHINE"]
        bed.run("infra", "ip", "address", "replace", f"{PUBLIC}/32", "dev", "lo")
        cls.addClassCleanup(bed.run, "infra", "ip", "address", "del", f"{PUBLIC}/32", "dev", "lo")
        cls.public = bed.make_on("infra", lambda: ImageServer(PUBLIC))
        cls.addClassCleanup(cls.public.close)
        listed = cls.private.offer("/reach/listed", disk_images.raw(b"listed"))
        for host in cls.hosts:
            bed.run(host, "sh", "-ec", f"""ip route replace {PUBLIC} via {bed.settings["BED_INFRA"]}
                echo '{cls.address} mirror.example lan.example' >>/etc/hosts
                echo '{PUBLIC} public.example' >>/etc/hosts
                mkdir -p /srv/imagereach-templates; echo 'ours:1 {listed}' >/srv/imagereach-templates/images.conf""")
            cls.addClassCleanup(bed.run, host, "sh", "-ec", f"""ip route del {PUBLIC}
                kept=$(grep -vE '(lan|public).example' /etc/hosts); echo "$kept" >/etc/hosts""")
        super().setUpClass()
        cls.node = cls.nodes[0]
        cls.client = cls.node.client()

    def setUp(self) -> None:
        super().setUp()
        self.wait_well()
        self.tenant = self.invite()
        self.path = f"/reach/{self.tenant.namespace}"
        self.image = disk_images.raw(self.path.encode())

    def invite(self) -> Client:
        name = f"t{uuid.uuid4().hex[:8]}"
        return self.node.client(name, self.client.call("POST", f"/auth/namespaces/{name}/invitations", {})["key"])

    def set_reach(self, words: str) -> None:
        self.sf("namespace", "reach", self.tenant.namespace, words)

    def wait_fetched(self, client: Client, artifact: dict) -> dict:
        wait_for(lambda: not self.bed.sql(self.database, "SELECT 1 FROM artifacts WHERE fetch_node <> ''"
                                                         f" AND uuid = '{artifact['uuid']}'"), 30, "the fetch ends")
        return client.call("GET", f"/artifacts/{artifact['uuid']}")

    def cache(self, client: Client, url: str, **more: bool) -> dict:
        return self.wait_fetched(client, client.call("POST", "/artifacts", {"url": url, **more}))

    def create(self, client: Client, url: str, node: Node | None = None) -> dict:
        made = client.create(f"i{uuid.uuid4().hex[:8]}", url, placed_on=(node or self.node).name)
        return client.wait(made["uuid"], ["created", "error"])

    def assert_works(self, record: dict) -> None:
        self.assertEqual(("created", ""), (record["state"], record["error_message"] or ""))

    def assert_refused(self, record: dict) -> None:
        self.assertEqual("error", record["state"], record)
        self.assertIn(REFUSAL, record["error_message"])
        artifacts = self.tenant.call("GET", "/artifacts")
        self.assertEqual([], [one for one in artifacts if one["index"] and not one["shared"]])

    @gate
    def test_a_new_namespace_copies_the_list_of_the_cluster(self) -> None:
        def reach_of(client: Client) -> list[str] | None:
            return client.call("GET", f"/auth/namespaces/{client.namespace}")["reach"]

        self.assertEqual((["internet"], None), (reach_of(self.tenant), reach_of(self.client)))
        self.assertIn("cannot be all", self.client.refused(400, "PUT", "/auth/default-reach", {"reach": None}))
        self.addCleanup(self.sf, "namespace", "default-reach", "internet")
        self.sf("namespace", "default-reach", f"internet,{self.address}")
        self.assertRegex(self.sf("namespace", "default-reach"), f"May reach: +{self.address}/32,internet")
        later = self.invite()
        self.assertEqual((["internet"], [f"{self.address}/32", "internet"]), (reach_of(self.tenant), reach_of(later)))
        self.assert_works(self.cache(later, self.private.offer(self.path, self.image)))

    def test_a_private_server_gets_no_request_unless_a_netblock_allows_it(self) -> None:
        url = self.private.offer(self.path, b"a secret")
        by_name = url.replace(self.address, "lan.example")
        redirect = self.public.offer(self.path, Status(302, Location=url))
        for reach in ("internet", "none", "lan.example"):
            self.set_reach(reach)
            for one in (url, by_name, redirect):
                self.assert_refused(self.cache(self.tenant, one))
        self.assertEqual([], self.private.statuses(self.path))
        self.set_reach(self.address)
        for one in (url, by_name, redirect):
            self.assert_works(self.cache(self.tenant, one))

    @gate
    def test_public_images_and_those_of_the_operator_need_no_reach(self) -> None:
        self.set_reach("none")
        url = self.private.offer(self.path, self.image)
        for base in (self.public.offer(self.path, self.image), url.replace(self.address, "mirror.example"), "ours:1"):
            self.assert_works(self.create(self.tenant, base))
        self.assertIn(REFUSAL, self.create(self.tenant, url)["error_message"])
        self.assert_works(self.cache(self.client, url, shared=True))
        self.assert_works(self.create(self.tenant, url))

    def test_the_public_subnet_of_a_node_is_not_the_internet(self) -> None:
        url = self.public.offer(self.path, self.image)
        other = self.nodes[1]
        other.stop()
        own = (ON_PUBLIC_SUBNET, "dev", "eth0", "noprefixroute")
        self.bed.run(other.host, "ip", "address", "add", *own)
        self.addCleanup(self.wait_well)
        self.addCleanup(other.start)
        self.addCleanup(self.bed.run, other.host, "ip", "address", "del", *own)
        self.addCleanup(other.stop)
        other.start()
        self.wait_well()
        self.assert_refused(self.create(self.tenant, url, other))
        self.set_reach(f"internet,{PUBLIC}")
        self.assert_works(self.create(self.tenant, url, other))

    def test_neither_the_cache_nor_a_peer_gives_it_away(self) -> None:
        url = self.private.offer(self.path, self.image)
        redirect = self.public.offer(self.path, Status(302, Location=url))
        for base in (url, redirect, f"{url}#sha256={hashlib.sha256(self.image).hexdigest()}"):
            self.assert_works(self.create(self.client, base))
            for node in self.nodes:
                self.assert_refused(self.create(self.tenant, base, node))
            self.assert_works(self.create(self.client, base, self.nodes[1]))
            self.assert_refused(self.create(self.tenant, base, self.nodes[1]))
        self.assertEqual([200, 200], self.private.statuses(self.path))
        self.assertEqual([], [one for one in self.client.call("GET", "/artifacts")
                              if one["namespace"] == "system" and one["error_message"]])

        self.public.offer(self.path, Status(304))
        self.assertEqual(0, self.cache(self.tenant, redirect)["index"], "a server cannot confirm another one's file")
        self.public.offer(self.path, self.image)
        self.assert_works(self.cache(self.tenant, redirect))

    def test_a_shared_fetch_serves_only_those_who_may_have_it(self) -> None:
        with Held(self.image) as held:
            url = self.private.offer(self.path, held)
            ours = self.client.call("POST", "/artifacts", {"url": url})
            wait_for(lambda: self.private.statuses(self.path), 30, "the download begins")
            theirs = self.tenant.call("POST", "/artifacts", {"url": url})
        self.assert_works(self.wait_fetched(self.client, ours))
        self.assert_refused(self.wait_fetched(self.tenant, theirs))

    def test_a_narrower_reach_stops_new_versions_and_rebuilds(self) -> None:
        url = self.private.offer(self.path, self.image)
        self.set_reach("all")
        box = self.create(self.tenant, url)
        self.set_reach("internet")
        self.assertIn(REFUSAL, self.tenant.refused(400, "POST", f"/instances/{box['uuid']}/rebuild", {}))
        self.assert_works(self.tenant.show(box["uuid"]))
        self.private.offer(self.path, disk_images.raw(b"newer"))
        self.assert_works(self.cache(self.client, url))
        self.assertIn(REFUSAL, self.create(self.tenant, url)["error_message"])
        self.assertEqual([1], [one["index"] for one in self.tenant.call("GET", "/artifacts") if not one["shared"]])

    def test_a_private_proxy_leads_only_to_public_servers(self) -> None:
        for node in self.nodes:
            node.stop()
            node.start(http_proxy=self.private.offer("/", Status(404)))
            self.addCleanup(node.stop)
        self.wait_well()
        public, private = (f"http://{host}{self.path}" for host in ("public.example", "lan.example"))
        redirect = f"{public}/redirect"
        for url, script in ((public, self.image), (private, self.image), (redirect, Status(302, Location=private))):
            self.private.offer(url, script)
        for url in (private, redirect):
            self.assert_refused(self.cache(self.tenant, url))
        self.assertEqual([], self.private.statuses(private))
        self.assert_works(self.cache(self.tenant, public))
        self.assert_works(self.cache(self.client, private))

    @gate
    def test_the_status_names_what_an_older_release_has_left(self) -> None:
        other = self.invite()
        url = self.private.offer(self.path, self.image)
        self.set_reach("all")
        self.assert_works(self.cache(self.tenant, url))
        self.set_reach("internet")
        other.call("POST", "/groups", {"name": "web", "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"base": url.replace(self.address, "lan.example")}]}})
        old = self.invite().namespace
        self.bed.sql(self.database, f"UPDATE namespaces SET reach = NULL WHERE name = '{old}';"
                                    "UPDATE image_sources SET route = NULL")
        for node in self.nodes:
            node.stop()
            node.start(SF_SPEEDUP="30")
            self.addCleanup(node.stop)
        lines = {old: f"including your LAN: 1.*{old}",
                 **{name: f"{name} needs {self.address}" for name in (self.tenant.namespace, other.namespace)}}
        wait_for(lambda: all(name in self.node.status()[1] for name in lines), 30, "the status names them",
                 lambda: self.node.status()[1])
        for name, line in lines.items():
            self.assertRegex(" ".join(self.node.status()[1].split()), line)
            self.sf("namespace", "reach", name, "all" if name == old else f"internet,{self.address}")
        wait_for(lambda: not any(name in self.node.status()[1] for name in lines), 30, "the notices go",
                 lambda: self.node.status()[1])
