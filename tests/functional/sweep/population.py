# SPDX-License-Identifier: Apache-2.0
"""The objects that the steps of a sweep do not name. They are copies of rows that the API has made, and they are on
nodes that do not exist."""

import enum

from support.client import Client
from support.cluster import Node
from support.crowd import FAR, Crowd, uuid

TENANT = "team"  # It takes the steps.
BATCH = 5  # instances for each tenant, network, group, key, label and lab file
EVENTS = 10  # for each instance
SECOND_FAR = "farther-away"  # It has the second replica of each file, so that the real node copies none.
Numbers = tuple[int, int]  # the first and the last


class Shape(enum.Enum):
    MANY_TENANTS = "many tenants"
    ONE_TENANT = "one tenant"  # The tenant that takes the steps owns everything, and has it in one network.


class Population(Crowd):
    def __init__(self, node: Node, client: Client, image: str, shape: Shape) -> None:
        """Makes the originals. The node must run."""
        super().__init__(node)
        self.shape = shape
        self.batches = 0
        self.network = client.call("POST", "/networks?wait=60", {
            "name": "net", "netblock": "10.0.0.0/16", "provide_dhcp": False, "provide_nat": False})["uuid"]
        self.instance, self.deleted = (
            client.wait(client.create(name, image, network=[{"network_uuid": "net"}])["uuid"], "created")
            for name in ("original", "deleted"))
        self.sql("UPDATE instances SET agent_state = 'ready' WHERE name = 'original'")
        self.operation = client.call("POST", "/instances/original/agent/execute", {"command_line": "true"})["uuid"]
        client.call("DELETE", f"/agentoperations/{self.operation}")
        client.call("POST", "/instances/original/poweroff?wait=60")
        self.snapshot = client.take_named_snapshot("original", "s")
        client.call("DELETE", "/instances/deleted?wait=60")
        self.image = self.instance["disks"][0]["blob_uuid"]
        self.label = client.call("POST", "/label/original", {"blob_uuid": self.image})["uuid"]
        self.group = client.call("POST", "/groups", {"name": "original", "keep": 0, "instance": {
            "cpus": 1, "memory": 64, "disk": [{"size": 1}]}})["uuid"]
        client.call("PUT", "/lab-deadlines", {"name": "original", "delete_after": 86400})
        client.call("POST", f"/auth/namespaces/{TENANT}/keys", {"key_name": "original", "key": "another secret"})

    def owner(self, batch: str) -> str:
        return f"'{TENANT}'" if self.shape is Shape.ONE_TENANT else f"CONCAT('tenant-', {batch})"

    def grow(self, instances: int) -> None:
        """Adds copies until there are this many instances. The node must not run."""
        if not self.batches:
            self.send_far(self.instance)
            self.add_node(SECOND_FAR)
        batches = (self.batches + 1, instances // BATCH)
        self.batches = batches[1]
        numbers = (batches[0] * BATCH, (batches[1] + 1) * BATCH - 1)
        self.add_batches(batches)
        self.add_instances(numbers)
        self.add_snapshots(numbers)
        self.add_kept_disks(numbers)
        self.add_events((numbers[0] * EVENTS, (numbers[1] + 1) * EVENTS - 1))
        # Otherwise, the server would update its statistics at some time during the steps.
        self.analyze()

    def add_batches(self, batches: Numbers) -> None:
        owner, own, tenant = self.owner("s.seq"), f"namespace = '{TENANT}'", "CONCAT('tenant-', s.seq)"
        self.copy("namespaces", f"name = '{TENANT}'", batches, name=tenant)
        self.copy("namespace_limits", own, batches, namespace=tenant)
        self.copy("namespace_keys", f"{own} AND t.name = 'original'", batches, namespace=owner,
                  name="CONCAT('spare-', s.seq)", nonce="MD5(s.seq)")
        self.copy("grants", f"{own} AND t.id IN (SELECT nonce FROM namespace_keys WHERE name = 'original')", batches,
                  namespace=owner, id="MD5(s.seq)", first_id="MD5(s.seq)")
        self.copy("networks", f"uuid = '{self.network}'", batches, uuid=uuid("a"), namespace=owner,
                  name="CONCAT('net-', s.seq)", vni="s.seq")
        self.copy("instance_groups", f"uuid = '{self.group}'", batches, uuid=uuid("1"), namespace=owner,
                  name="CONCAT('group-', s.seq)")
        lab = "CONCAT('file-', s.seq)"
        self.copy("lab_deadlines", "name = 'original'", batches, namespace=owner, name=lab,
                  name_hash=f"SHA2({lab}, 256)")
        self.copy_artifact(self.label, batches, "2", owner, f"CONCAT('sf://label/', {owner}, '/image-', s.seq)",
                           blob=uuid("e", f"s.seq * {BATCH}"))

    def copy_artifact(self, artifact: str, numbers: Numbers, kind: str, owner: str, url: str, blob: str) -> None:
        self.copy("artifacts", f"uuid = '{artifact}'", numbers, uuid=uuid(kind), namespace=owner, source_url=url,
                  url_hash=f"SHA2({url}, 256)")
        self.copy("artifact_versions", f"artifact_uuid = '{artifact}'", numbers, artifact_uuid=uuid(kind),
                  blob_uuid=blob)

    def copy_lineage(self, instance: dict, numbers: Numbers, kind: str) -> None:
        self.copy("lineages", f"uuid = '{instance['uuid']}'", numbers, uuid=uuid(kind), instance_uuid=uuid(kind))

    def add_instances(self, numbers: Numbers) -> None:
        batch = f"(s.seq DIV {BATCH})"
        network = f"'{self.network}'" if self.shape is Shape.ONE_TENANT else uuid("a", batch)
        self.copy_instances(self.instance, numbers, network=network, namespace=self.owner(batch),
                            metadata=f"JSON_OBJECT('sf-apply', CONCAT('file-', {batch}), 'tags', JSON_ARRAY('other'))")
        self.copy_lineage(self.instance, numbers, "b")
        self.copy("agent_operations", f"uuid = '{self.operation}'", numbers, position="NULL", uuid=uuid("3"),
                  instance_uuid=uuid("b"), namespace=self.owner(batch), state="'complete'")

    def add_snapshots(self, numbers: Numbers) -> None:
        artifact, blob = self.snapshot["artifact_uuid"], self.snapshot["disks"][0]["blob_uuid"]
        instance, name = uuid("b"), "CONCAT('vm-', s.seq)"
        self.copy_artifact(artifact, numbers, "d", self.owner(f"s.seq DIV {BATCH}"),
                           f"CONCAT('sf://snapshots/', {instance}, '/s')", blob=uuid("e"))
        self.copy("named_snapshots", f"artifact_uuid = '{artifact}'", numbers, artifact_uuid=uuid("d"),
                  lineage=instance, parts=f"JSON_OBJECT('vda', {uuid('e')})", instance_uuid=instance,
                  instance_name=name,
                  instance_record=f"JSON_SET(t.instance_record, '$.uuid', {instance}, '$.name', {name})")
        self.copy("blobs", f"uuid = '{blob}'", numbers, uuid=uuid("e"), sha256="SHA2(s.seq, 256)",
                  sha512="SHA2(s.seq, 512)")
        for node in (FAR, SECOND_FAR):
            self.copy("blob_locations", f"blob_uuid = '{blob}'", numbers, blob_uuid=uuid("e"), node=f"'{node}'")

    def add_kept_disks(self, numbers: Numbers) -> None:
        old = self.deleted["uuid"]
        place = {"uuid": uuid("7"), "lineage": uuid("7"), "namespace": self.owner(f"s.seq DIV {BATCH}"),
                 "node": f"'{FAR}'"}
        self.copy("instances", f"uuid = '{old}'", numbers, name="CONCAT('old-', s.seq)", **place)
        self.copy("instance_disks", f"instance_uuid = '{old}'", numbers, instance_uuid=uuid("7"))
        self.copy("kept_disks", f"uuid = '{old}'", numbers, position="s.seq", **place)
        self.copy_lineage(self.deleted, numbers, "7")

    def add_events(self, numbers: Numbers) -> None:
        (event,), = self.sql(f"SELECT MIN(id) FROM events WHERE object = '{self.instance['uuid']}'")
        instance = f"(s.seq DIV {EVENTS})"
        self.copy("events", f"id = {event}", numbers, id="NULL", position="1", object=uuid("b", instance),
                  name=f"CONCAT('vm-', {instance})", namespace=self.owner(f"{instance} DIV {BATCH}"))
