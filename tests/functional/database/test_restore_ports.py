# SPDX-License-Identifier: Apache-2.0
"""A restore opens nothing that was closed after its backup."""

import shlex

from support import disk_images
from support.cluster import cluster
from support.sf_program import SfCommands
from support.three_nodes import ThreeNodes

BACKUP = "/srv/closed-1/ports.backup"


class RestorePorts(SfCommands, ThreeNodes):
    prefix, port = "closed", 23640
    hosts = ("h1",)

    def setUp(self):
        super().setUp()
        self.make_team()
        self.node, self.client = self.nodes[0], self.here

    def do(self, *lines):
        for line in lines:
            done = self.run_sf(*shlex.split(line))
            self.assertEqual(0, done.returncode, f"{line}\n{done.stderr}")

    def ways_in(self, name):
        nic, = self.client.show(name)["interfaces"]
        return bool(nic["floating"]), nic.get("open_ports"), nic.get("from"), nic["published"]

    def test_the_narrower_rule_stays(self):
        image = cluster().images.offer("/closed/empty.qcow2", disk_images.qcow2())
        small = f"{image} --memory 128 -I ''"
        self.do("network create front 10.0.0.0/24",
                *(f"instance create {name} {small} -n front" for name in ("web", "gone", "same")),
                "instance float web --ports 22,53,80 --from 192.0.2.0/24,198.51.100.0/24",
                "instance float gone --ports all", "instance float same --ports 22",
                "instance publish web 9000-9099",
                "instance publish web 8022:22", "instance publish web 8080:80", "instance publish same 8081:80",
                f"group create pool {small} -f front --ports 22,80 --keep 0", "group publish pool 8443:443")
        same = self.ways_in("same")
        routed = self.client.call("POST", "/networks/front/route")
        self.assertEqual(0, self.node.tool("backup", BACKUP).returncode)

        self.do("instance float web --ports 53/udp,80-89,443 --from 192.0.2.0/25", "instance defloat gone",
                "instance unpublish web 9000-9099",
                "instance publish web 9050-9150 --from 192.0.2.0/24",
                "instance unpublish web 8022", "instance publish web 8080:80 --from 192.0.2.0/24",
                "instance publish web 8090:90", "instance float same --ports all", "group unpublish pool 8443",
                "group set pool -f front --ports 80", "network reach front example.com")
        self.client.call("DELETE", f"/networks/front/route/{routed}")
        self.admin.call("PUT", "/auth/namespaces/team/reach", {"reach": ["internet"]})
        self.node.stop()
        done = self.node.tool("restore", "--replace", BACKUP)
        self.assertEqual(0, done.returncode, done)
        self.node.start()

        published = [{"port": 9050, "last_port": 9099, "to": 9050, "from": ["192.0.2.0/24"]},
                     {"port": 8080, "to": 80, "from": ["192.0.2.0/24"]}]
        self.assertEqual((True, ["53/udp", 80], ["192.0.2.0/25"], published), self.ways_in("web"))
        self.assertFalse(self.ways_in("gone")[0])
        self.assertEqual(same, self.ways_in("same"))
        pool, front = self.client.call("GET", "/groups/pool"), self.client.call("GET", "/networks/front")
        self.assertEqual(([], [80]), (pool["published"], pool["instance"]["network"][0]["open_ports"]))
        self.assertEqual(["example.com"], front["reach"])
        self.assertEqual([], self.bed.sql(self.database, "SELECT name FROM networks WHERE routed <> ''"))
        self.assertEqual(["internet"], self.admin.call("GET", "/auth/namespaces/team")["reach"])
        # The gateway and two instances have floating addresses.
        self.assertEqual([["3"]], self.bed.sql(
            self.database, "SELECT COUNT(*) FROM addresses WHERE network_uuid LIKE 'f10a7176-%'"))
        self.assertCountEqual(
            [f"Narrowed the {what}, as was done after the backup." for what in (
                "ports of instance team/web", "ports of instance team/gone", "ports of group team/pool",
                "reach of namespace team", "reach of network team/front", "routed addresses of network team/front")],
            done.stdout.splitlines()[1:-1])
