# SPDX-License-Identifier: Apache-2.0
"""A CI farm with a past. One tenant runs real jobs, on real nodes with libvirt's test driver. The rows of all other
nodes, tenants, instances and jobs are copies of theirs."""

import hashlib
import pathlib
import secrets

from support import disk_images
from support.cluster import Node, wait_for
from support.crowd import Crowd, uuid
from support.image_server import ImageServer
from support.socket_agents import SocketAgents

OPTIONS = {"LIBVIRT_URI": "test:///default", "CPU_OVERCOMMIT_RATIO": "100", "IMAGE_CHECK_INTERVAL": "3600",
           "FLOATING_NETWORK": "198.19.0.0/22"}
TENANT = "tenant-0"
FILE_BYTES = 100
CONTENT = f"LPAD(s.seq, {FILE_BYTES}, '0')"
Numbers = tuple[int, int]  # the first and the last


class Tenant:
    """Runs jobs whose files are blobs. It has a quota, a NAT network and a warm pool."""

    def __init__(self, nodes: list[Node], images: ImageServer, directory: pathlib.Path) -> None:
        self.nodes = {node.name: node for node in nodes}
        self.agents = SocketAgents(directory)
        self.directory = directory
        admin = nodes[0].client()
        admin.call("POST", "/auth/namespaces", {"namespace": TENANT, "key_name": "k", "key": "secret"})
        admin.call("PUT", f"/auth/namespaces/{TENANT}/limits", {"instances": 1000, "disk": 1000})
        self.client = nodes[0].client(TENANT, "secret")
        self.network = self.client.call("POST", "/networks", {"name": "jobs", "netblock": "10.0.0.0/16"})["uuid"]
        self.machine = {"cpus": 1, "memory": 64, "disk": [{"base": images.offer("/farm", disk_images.qcow2())}],
                        "network": [{"network_uuid": self.network}], "side_channels": ["sf-agent"]}

    def open_pool(self, size: int) -> None:
        self.client.call("POST", "/groups", {"name": "pool", "keep": size, "ready": "agent", "instance": self.machine})
        self.await_pool()

    def close_pool(self) -> None:
        members = self.client.call("GET", "/groups/pool")["members"]
        self.client.call("DELETE", "/groups/pool")
        for member in members:
            self.client.wait(member["uuid"], "deleted")

    def start_agents(self) -> dict:
        pool = self.client.call("GET", "/groups/pool")
        for member in pool["members"]:
            if member["uuid"] not in self.agents.started and self.client.show(member["uuid"])["state"] == "created":
                self.agents.start(self.nodes[member["node"]], member["uuid"])
        return pool

    def await_pool(self) -> None:
        wait_for(lambda: self.start_agents()["complete"], 60, "the pool is complete",
                 lambda: self.client.call("GET", "/groups/pool"))

    def create(self) -> str:
        made = self.client.call("POST", "/instances?wait=100", {"name": f"box-{secrets.token_hex(6)}", **self.machine})
        return self.client.wait(made["uuid"], "created")["uuid"]

    def take(self) -> str:
        def attempt() -> str | None:
            self.start_agents()
            wanted = {"name": f"job-{secrets.token_hex(6)}", "lease": True}
            return self.client.request("POST", "/groups/pool/take", wanted).json.get("uuid")
        return wait_for(attempt, 60, "a member is ready")

    def finish(self, operation: dict) -> dict:
        operation = self.client.call("GET", f"/agentoperations/{operation['uuid']}?wait=100")
        assert operation["state"] == "complete", operation
        return operation["results"]["0"]

    def put(self, instance: str) -> None:
        upload = self.client.begin_upload(secrets.token_bytes(FILE_BYTES))
        artifact = self.client.call("POST", f"/artifacts/upload/{upload}",
                                    {"upload_uuid": upload, "artifact_type": "other"})
        try:
            operation = self.client.call("POST", f"/instances/{instance}/agent/put", {
                "blob_uuid": artifact["blob_uuid"], "path": f"{self.directory}/in", "mode": "0644"})
        finally:
            self.client.call("DELETE", f"/artifacts/{artifact['uuid']}")
        self.finish(operation)

    def execute(self, instance: str) -> None:
        self.finish(self.client.call("POST", f"/instances/{instance}/agent/execute", {
            "command_line": f"sha256sum <{self.directory}/in >{self.directory}/out"}))

    def get(self, instance: str) -> None:
        result = self.finish(self.client.call("POST", f"/instances/{instance}/agent/get",
                                              {"path": f"{self.directory}/out"}))
        assert self.client.call("GET", f"/blobs/{result['content_blob']}/data") == (self.directory / "out").read_text()

    def write(self, instance: str) -> None:
        self.finish(self.client.call("POST", f"/instances/{instance}/agent/write", {
            "content": "aW5saW5l", "path": f"{self.directory}/in", "mode": "0644"}))

    def read(self, instance: str) -> None:
        result = self.finish(self.client.call("POST", f"/instances/{instance}/agent/read",
                                              {"path": f"{self.directory}/in"}))
        assert result["content"] == "aW5saW5l", result

    def delete(self, instance: str) -> None:
        self.client.call("DELETE", f"/instances/{instance}?wait=100")

    def run_job(self) -> str:
        instance = self.take()
        try:
            self.put(instance)
            self.execute(instance)
            self.get(instance)
        finally:
            self.delete(instance)
        self.start_agents()
        return instance


class Farm(Crowd):
    """Copies rows. Those of number N belong to tenant N modulo `tenants`, and tenant 0 is the real one."""

    def __init__(self, nodes: list[Node], copied_nodes: int, tenants: int) -> None:
        super().__init__(nodes[0])
        self.nodes = nodes
        self.copied_nodes = copied_nodes
        self.tenants = tenants
        self.owner = f"CONCAT('tenant-', s.seq MOD {tenants})"

    def add_nodes(self) -> None:
        """Each has one free CPU, so the scheduler ranks them last."""
        self.copy("nodes", f"name = '{self.node.name}'", (1, self.copied_nodes), name="CONCAT('copy-', s.seq)",
                  heartbeat="t.heartbeat + 1e6", knew_at="t.heartbeat + 1e6", state="'created'", drained="FALSE",
                  gossip_port="1", cpu_limit="1", memory_limit_mb="1e6", disk_limit_gb="1000")

    def add_tenants(self) -> None:
        others, own = (1, self.tenants - 1), f"namespace = '{TENANT}'"
        self.copy("namespaces", f"name = '{TENANT}'", others, name=self.owner)
        self.copy("namespace_keys", own, others, namespace=self.owner)
        self.copy("namespace_limits", own, others, namespace=self.owner)

    def add_networks(self, network: str) -> None:
        others = (1, self.tenants - 1)
        self.copy("networks", f"uuid = '{network}'", others, uuid=uuid("a"), namespace=self.owner, vni="s.seq",
                  floating_gateway="INET_NTOA(INET_ATON(t.floating_gateway) + s.seq)")
        self.copy("addresses", f"owner_uuid = '{network}'", others, owner_uuid=uuid("a"), address="t.address + s.seq")

    def add_instances(self, job: str, numbers: Numbers, live: bool) -> None:
        """Copies the deleted instance of a job to the copied nodes. Live copies have a lease."""
        kind, nic_kind = ("b", "c") if live else ("7", "8")
        revived = {"state": "'created'", "power_state": "'on'", "lease": "1", "live": "1"} if live else {}
        self.copy("instances", f"uuid = '{job}'", numbers, uuid=uuid(kind), name=f"CONCAT('{kind}-', s.seq)",
                  namespace=self.owner, node=f"CONCAT('copy-', 1 + s.seq MOD {self.copied_nodes})", **revived)
        self.copy("instance_disks", f"instance_uuid = '{job}'", numbers, instance_uuid=uuid(kind))
        tenant = f"s.seq MOD {self.tenants}"
        self.copy("interfaces", f"instance_uuid = '{job}'", numbers, uuid=uuid(nic_kind), instance_uuid=uuid(kind),
                  network_uuid=f"IF({tenant}, {uuid('a', tenant)}, t.network_uuid)",
                  mac="CONCAT('02:00:00:01:', INSERT(LPAD(LOWER(HEX(s.seq)), 4, '0'), 3, 0, ':'))",
                  ipv4="INET_NTOA(INET_ATON('10.0.1.0') + s.seq)", **revived)
        self.sql("UPDATE nodes n SET cpu_limit = 1 + (SELECT COUNT(*) FROM instances WHERE node = n.name"
                 " AND state = 'created') WHERE name LIKE 'copy-%'")

    def renew_leases(self) -> None:
        self.sql("UPDATE instances SET lease = lease + 1, changed_at = changed_at WHERE lease > 0")

    def add_jobs(self, job: str, numbers: Numbers) -> None:
        """Each has three operations, two files and four events. Every 24th ran in the last hour, so its deleted
        instance and artifact are still there."""
        operations = self.sql("SELECT uuid, blob_uuid FROM agent_operations LEFT JOIN agent_operation_blobs"
                              f" ON operation_uuid = uuid WHERE instance_uuid = '{job}' ORDER BY position")
        for kind, (operation, _) in zip("123", operations, strict=True):
            self.copy("agent_operations", f"uuid = '{operation}'", numbers, position="NULL", uuid=uuid(kind),
                      namespace=self.owner, instance_uuid=uuid("7"))
        for kind, odd, (operation, _) in (("1", 0, operations[0]), ("3", 1, operations[2])):
            self.copy("agent_operation_blobs", f"operation_uuid = '{operation}'", numbers, operation_uuid=uuid(kind),
                      blob_uuid=uuid("e", f"2 * s.seq + {odd}"), namespace=self.owner)
        blob = operations[0][1]
        self.add_blobs(blob, (2 * numbers[0], 2 * numbers[1] + 1))
        for event, in self.sql(f"SELECT id FROM events WHERE object_type = 'instance' AND object = '{job}'"
                               " ORDER BY id DESC LIMIT 4"):
            self.copy("events", f"id = {event}", numbers, id="NULL", object=uuid("7"), namespace=self.owner)
        recent = (numbers[0] // 24 + 1, numbers[1] // 24)
        self.add_instances(job, recent, live=False)
        (artifact,), = self.sql(f"SELECT artifact_uuid FROM artifact_versions WHERE blob_uuid = '{blob}'")
        self.copy("artifacts", f"uuid = '{artifact}'", recent, uuid=uuid("d"), namespace=self.owner,
                  url_hash="SHA2(s.seq, 256)")
        self.copy("artifact_versions", f"artifact_uuid = '{artifact}'", recent, artifact_uuid=uuid("d"),
                  blob_uuid=uuid("e", "2 * s.seq"))

    def add_blobs(self, blob: str, numbers: Numbers) -> None:
        """Each is on two nodes, or release 0.4 would copy them all. The real nodes get their share of the files."""
        self.copy("blobs", f"uuid = '{blob}'", numbers, uuid=uuid("e"), sha256=f"SHA2({CONTENT}, 256)",
                  sha512="LPAD(s.seq, 128, '0')", last_used="t.last_used - 7200")
        names = [node.name for node in self.nodes] + [f"copy-{n + 1}" for n in range(self.copied_nodes)]
        self.sql(f"INSERT INTO blob_locations (blob_uuid, node, bytes, file_sha256) SELECT {uuid('e')},"
                 f" ELT(1 + (s.seq + replica.seq) MOD {len(names)}, {', '.join(map(repr, names))}), {FILE_BYTES},"
                 f" SHA2({CONTENT}, 256) FROM seq_{numbers[0]}_to_{numbers[1]} s STRAIGHT_JOIN seq_0_to_1 replica")
        for position, node in enumerate(self.nodes):
            (node.storage / "blob_names").mkdir(exist_ok=True)
            for number in range(numbers[0], numbers[1] + 1):
                if (position - number) % len(names) < 2:
                    content = str(number).zfill(FILE_BYTES).encode()
                    digest = hashlib.sha256(content).hexdigest()
                    (node.storage / "blobs" / digest).write_bytes(content)
                    (node.storage / "blob_names" / digest).write_text('{"name": "", "bases": []}')
        # The first read of a file writes its access time. A node would do that for a day's files within one minute.
        for node in self.nodes:
            for path in node.storage.glob("blob*/" + "?" * 64):
                path.read_bytes()
