# SPDX-License-Identifier: Apache-2.0
"""The statements that may read more rows in a larger cluster, each with its reason."""

import dataclasses
import re

from support.query_log import Statement

# The nodes send these by the clock, so they belong to no step.
PERIODIC = re.compile("|".join(map(re.escape, (
    "SELECT b.uuid, b.size, IF(b.stored, b.sha256, ''), (SELECT GROUP_CONCAT(node SEPARATOR ' ') FROM blob_locations"
    " WHERE blob_uuid = b.uuid), (SELECT GROUP_CONCAT(node SEPARATOR ' ') FROM blob_copies WHERE blob_uuid = b.uuid)"
    " FROM (",
    "SELECT COALESCE(SUM(l.bytes), 0) FROM blob_locations",
    "SELECT l.blob_uuid, l.bytes, b.sha256",
    "SELECT DISTINCT b.sha256 FROM blobs b JOIN instance_disks",
    "SELECT uuid FROM blobs WHERE uuid >",
    "SELECT sha256 FROM blobs WHERE",
    "SELECT l.uuid, l.instance_uuid FROM",
    "DELETE FROM named_snapshots WHERE artifact_uuid NOT IN",
    "SELECT uuid, kept_until, name FROM kept_disks",
    "SELECT namespace, name FROM lab_deadlines WHERE delete_at",
    "SELECT a.namespace, a.source_url FROM namespaces",
    "SELECT n.name FROM namespaces n LEFT JOIN namespace_children",
    "DELETE FROM namespaces WHERE state",
    "SELECT DISTINCT namespace FROM events",
    "SELECT id FROM events FORCE INDEX",
    "UPDATE events FORCE INDEX"))))


@dataclasses.dataclass
class Expected:
    reason: str
    statement: str  # a regular expression
    steps: str = ""  # one for the names of the steps

    def covers(self, step: str, statement: Statement) -> bool:
        return bool(re.search(self.steps, step) and re.search(self.statement, statement.text))


WITH_THE_CLUSTER = [
    Expected("A transaction cannot use the cache, so a dry run, a clone or a restore sums up the use of each node.",
             r"i\.memory_mb \+ n\.overhead_mb"),
    Expected("The cache reads all groups again when one has changed.",
             r"FROM instance_groups g WHERE 1 ORDER BY"),
    Expected("The cache reads all deadlines again when a group or a deadline has changed.",
             r"FROM lab_deadlines WHERE 1$|FROM instance_groups WHERE 1 AND namespace IN"),
    Expected("No index has the actor. The reaper limits the events of a namespace.", r"FROM events", r"\?by="),
]

WITH_THE_TENANT = [
    Expected("A quota is compared with a sum, and not with a counter that could drift.",
             r"FROM instances . FORCE INDEX \(by_owner\)|SELECT SUM\(i\.disk_gb\)|AND NOT for_jobs\)"),
    Expected("An interface gets the lowest free address of its network.", r"^SELECT MIN\(c\.address\)"),
    Expected("A new network is compared with the netblocks of the others.",
             r"^SELECT netblock, name =|FROM networks n WHERE 1 AND n\.namespace",
             r"POST /networks\?|network create|apply"),
    Expected("A new port is compared with those of all groups.", r"^SELECT f\.published FROM interfaces"),
    Expected("A namespace is read with all its keys.", r"FROM namespace_keys (k )?WHERE (k\.)?namespace ="),
    Expected("The meaning of a name depends on the other named images.", r"a\.type <> 'snapshot'"),
    Expected("The response lists the instances that use the image.", r"FROM instance_disks d", r"image fetch"),
    Expected("The status checks all files of the namespace.", r"FROM artifacts a", r"status"),
    Expected("The response names the other objects that have the key.",
             r"FROM (instances i|instance_groups g?|lab_deadlines) ?WHERE 1 AND (i\.)?namespace", r"remove-key"),
    Expected("Each stored image costs the same, but most rows of a short list are vendor images, which cost nothing.",
             r"AND b\.uuid IN \(", r"GET /images\?|image list"),
    Expected("A namespace has at most 1,000 deadlines.", r"FROM lab_deadlines WHERE namespace = '[^']*'( ORDER|$)"),
    Expected("Only the metadata has the lab file. A namespace keeps at most 20 sets of disks on a node.",
             r"FROM kept_disks k", r"deleted-labs|apply .* --delete"),
]
