# SPDX-License-Identifier: Apache-2.0
"""What a cluster with many jobs, events, keys and networks stores, and what it removes."""

import pathlib
import tempfile

from support.cluster import cluster, gate, wait_for
from support.crowd import uuid
from support.farm import OPTIONS, TENANT, Farm, Tenant
from support.query_log import QueryLog
from support.three_nodes import ThreeNodes

pytestmark = gate


class Busy(ThreeNodes):
    prefix = "busy"
    port = 14664
    hosts = ("h3", "h4")
    options = {**OPTIONS, "FLOATING_NETWORK": "198.19.8.0/29"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.node, cls.other = cls.nodes
        cls.admin = cls.node.client()
        cls.farm = Farm(cls.nodes, copied_nodes=28, tenants=1)
        cls.sql = cls.farm.sql
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.tenant = Tenant(cls.nodes, cluster().images, directory)
        cls.client = cls.tenant.client
        cls.tenant.open_pool(1)
        cls.job = cls.tenant.run_job()
        cls.tenant.await_pool()
        cls.tenant.close_pool()

    @classmethod
    def tearDownClass(cls) -> None:
        for node in cls.nodes:
            node.stop()
            node.tool("clear-host").check_returncode()

    def count(self, rows: str) -> int:
        return int(self.sql(f"SELECT COUNT(*) FROM {rows}")[0][0])

    def restart(self, **options: str) -> None:
        self.node.stop()
        self.node.start(options)

    def make_network(self, name: str, **fields: object) -> dict:
        made = self.client.call("POST", "/networks", {"name": name, "netblock": "10.1.0.0/24", **fields})
        self.addCleanup(self.client.request, "DELETE", f"/networks/{made['uuid']}")
        return made

    def add_events(self, count: int) -> None:
        self.sql("INSERT INTO events (position, object_type, object, timestamp, type, node, message, extra, namespace,"
                 " namespace_born) SELECT -1, 'instance', 'filler', UNIX_TIMESTAMP(), 'audit', '', '', '{}', name, born"
                 f" FROM seq_1_to_{count}, namespaces WHERE name = '{TENANT}'")

    def test_a_file_from_a_guest_is_copied_only_for_a_drain(self) -> None:
        (blob,), = self.sql("SELECT blob_uuid FROM agent_operation_blobs"
                            " WHERE blob_uuid NOT IN (SELECT blob_uuid FROM artifact_versions)")
        for node in self.nodes:  # A node that copies this upload has also considered that file.
            client = node.client()
            upload = client.call("POST", f"/artifacts/upload/{node.name}",
                                 {"upload_uuid": client.begin_upload(node.name.encode()), "artifact_type": "other"})
            wait_for(lambda: self.count(f"blob_locations WHERE blob_uuid = '{upload['blob_uuid']}'") == 2, 30,
                     "a replica")
        self.assertEqual(1, self.count(f"blob_locations WHERE blob_uuid = '{blob}'"))
        holder, = self.admin.call("GET", f"/blobs/{blob}")["locations"]
        self.admin.call("POST", f"/nodes/{holder}/drain")
        self.addCleanup(self.admin.call, "POST", f"/nodes/{holder}/undrain")
        wait_for(lambda: self.count(f"blob_locations WHERE blob_uuid = '{blob}'") == 2, 30, "the other node has it")

    def test_changes_of_another_node_are_appended_to_the_saved_rows(self) -> None:
        file = self.other.storage / "picture.json"
        self.other.stop()
        file.unlink()
        self.other.start()
        wait_for(file.exists, 20, "the rows are saved")
        before = file.read_text()
        network = self.make_network("saved", provide_nat=False)["uuid"]
        wait_for(lambda: network in file.read_text(), 20, "the change is saved")
        self.assertTrue(file.read_text().startswith(before))
        self.other.kill()
        saved = file.read_text()
        self.other.start({"SQL_URL": f"mysql://sf:sf@127.0.0.1:1/{self.database}"})
        self.assertEqual("saved", self.other.client().call("GET", f"/networks/{network}")["name"])
        self.other.stop()
        self.assertEqual(saved, file.read_text())

    def test_the_reasons_for_a_placement_are_compressed_once_all_nodes_can_read_that(self) -> None:
        def stored_bytes() -> int:
            instance = self.tenant.create()
            self.tenant.delete(instance)
            extra, = (one["extra"] for one in self.client.events(instance)
                      if one["message"].startswith("instance placed"))
            self.assertEqual([30] * 6, [len(extra["ranked"]), *(len(one["nodes"]) for one in extra["filters"])])
            return max(len(line) for line in self.node.tool("backup", "-").stdout.splitlines()
                       if instance in line and "instance placed" in line)

        self.farm.add_nodes()
        self.addCleanup(self.sql, "DELETE FROM nodes WHERE name LIKE 'copy-%'")
        wait_for(lambda: len(self.admin.call("GET", "/nodes")) == 30, 10, "the nodes are known")
        self.assertLess(stored_bytes(), 2000)

    def test_a_rare_type_of_event_and_a_backup_are_read_without_scans(self) -> None:
        self.add_events(3000)
        self.sql("INSERT INTO blob_locations (blob_uuid, node, bytes)"
                 f" SELECT {uuid('e')}, 'gone', 1 FROM seq_1_to_3000 s")
        with QueryLog(self.node) as log:
            self.restart()
            with log.recording() as statements:
                for client in (self.admin, self.client):
                    self.assertEqual([], client.call("GET", "/events", {"event_type": "prune"}))
                self.assertEqual(3000, self.node.tool("backup", "-").stdout.count('"gone"'))
        for start in ("SELECT e.object_type", "SELECT `blob_uuid`,`node`,`bytes`"):
            with self.subTest(start):
                self.assertLess(max(one.examined for one in statements if one.text.startswith(start)), 200)

    def test_a_waiting_request_does_not_read_the_leases(self) -> None:
        self.farm.add_instances(self.job, (1, 200), live=True)
        self.addCleanup(self.sql, "UPDATE instances SET state = 'deleted', lease = 0 WHERE name LIKE 'b-%'")
        self.sql("UPDATE instances SET state = 'creating' WHERE name = 'b-1'")
        with QueryLog(self.node) as log:
            self.restart()
            with log.recording() as statements:
                self.client.call("GET", "/instances/b-1?wait=1")
        self.assertLess(min(one.returned for one in statements if one.text.startswith("SELECT 'now'")), 100)

    def test_one_round_of_the_reaper_takes_many_batches(self) -> None:
        for node in self.nodes:
            node.stop()
        self.farm.copy("agent_operations", "position = 1", (1, 5000), position="NULL", uuid=uuid("1"), updated_at="0")
        self.node.start()
        # At one batch a minute, this would take ten minutes.
        wait_for(lambda: self.count("agent_operations") == 3, 60, "the old operations are gone")

    def test_the_floating_network_grows_and_never_shrinks(self) -> None:
        def netblock_with(option: str) -> str:
            self.restart(FLOATING_NETWORK=option)
            return self.admin.call("GET", "/networks/floating")["netblock"]

        for number in range(4):
            self.make_network(f"nat-{number}")
        self.assertIn("floating",
                      self.client.refused(507, "POST", "/networks", {"name": "more", "netblock": "10.1.0.0/24"}))
        wait_for(lambda: "5 of 5 floating addresses" in self.node.status()[1], 30, "a notice", self.node.status)
        near = self.make_network("near", netblock="198.19.9.0/24", provide_nat=False)
        self.assertEqual("198.19.8.0/29", netblock_with("198.19.8.0/23"))
        self.assertIn(f"overlaps 198.19.9.0/24 of network {near['uuid']}", self.node.tail(100))
        self.bed.run(self.node.host, "ip", "address", "add", "198.19.15.1/21", "dev", "eth0")
        try:
            self.assertEqual("198.19.8.0/29", netblock_with("198.19.8.0/24"))
        finally:
            self.bed.run(self.node.host, "ip", "address", "delete", "198.19.15.1/21", "dev", "eth0")
        self.assertEqual("198.19.8.0/24", netblock_with("198.19.8.0/24"))
        self.assertEqual("198.19.8.0/24", netblock_with("198.19.8.0/29"))
        more = [self.make_network(f"more-{number}") for number in range(2)][-1]
        self.assertEqual("198.19.8.8", more["floating_gateway"])
        wait_for(lambda: any("198.19.8.8 " in self.bed.run(host, "ip", "neighbour", "show", "proxy")
                             for host in self.hosts),
                 30, "the network node answers for the new address")
        self.assertNotIn("floating addresses", self.node.status()[1])

    def test_a_namespace_lists_all_of_many_expired_keys(self) -> None:
        self.admin.call("POST", "/auth/namespaces", {"namespace": "keys"})
        self.addCleanup(self.admin.call, "DELETE", "/auth/namespaces/keys")
        self.sql("INSERT INTO lesser_keys (namespace, name, hash, nonce, read_only, expires_at)"
                 " SELECT 'keys', LPAD(seq, 60, 'k'), '', '', 0, 1 FROM seq_1_to_20000")
        self.assertEqual(20_000, len(self.admin.call("GET", "/auth/namespaces/keys/keys")))

    def test_the_metadata_of_unused_blobs_is_bounded(self) -> None:
        def annotate(number: int, size: int) -> int:
            upload = self.client.begin_upload(b"annotated %d" % number)
            made = self.client.call("POST", f"/artifacts/upload/{upload}", {"upload_uuid": upload})
            answer = self.client.request("PUT", f"/blobs/{made['blob_uuid']}/metadata/k", {"value": "x" * size})
            self.client.call("DELETE", f"/artifacts/{made['uuid']}")
            return answer.status
        self.assertEqual([200] * 17 + [507], [annotate(number, 1_000_000) for number in range(18)])
        self.assertEqual(200, annotate(18, 4000))

    def test_a_deleted_object_keeps_only_little_metadata(self) -> None:
        for value, kept in (("small", {"k": "small"}), ("x" * 5000, {})):
            instance = self.client.show(self.tenant.create())
            paths = (f"/networks/{self.make_network('noted', provide_nat=False)['uuid']}",
                     f"/instances/{instance['uuid']}", f"/interfaces/{instance['interfaces'][0]['uuid']}")
            for path in paths:
                self.client.call("PUT", f"{path}/metadata/k", {"value": value})
            self.client.call("DELETE", paths[0])
            self.tenant.delete(instance["uuid"])
            self.assertEqual({"k": value}, self.client.call("GET", f"{paths[1]}/metadata"), "an undo needs it")
            self.client.erase_kept_disks()
            self.assertEqual([kept] * 3, [self.client.call("GET", f"{path}/metadata") for path in paths])
        for path in paths:
            self.assertIn("is deleted", self.client.refused(400, "PUT", f"{path}/metadata/k", {"value": value}))

    def test_the_services_image_of_an_earlier_release_is_removed(self) -> None:
        def tags() -> list[str]:
            return self.bed.run(self.node.host, "docker", "images", "--format", "{{.Tag}}", "earlier").split()

        for tag, label in (("ours", self.cluster_id), ("foreign", "another-cluster")):
            self.bed.run(self.node.host, "sh", "-c",
                         f"tar -cT /dev/null | docker import -c 'LABEL shakenfist.cluster={label}' - earlier:{tag}")
        self.addCleanup(self.bed.run, self.node.host, "docker", "rmi", "earlier:foreign")
        self.restart()
        wait_for(lambda: tags() == ["foreign"], 30, "only our image is gone", tags)
