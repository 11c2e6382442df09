# SPDX-License-Identifier: Apache-2.0
"""Lets time pass for schedules of snapshots, by changes of their rows."""

from support.cluster import Node


def set_due(node: Node, names: list[str], seconds_from_now: float) -> None:
    node.bed.sql(node.database, "UPDATE instances i JOIN lineages l ON l.instance_uuid = i.uuid"
                 " SET i.version = i.version + 1, l.snapshot_schedule = JSON_SET(l.snapshot_schedule,"
                 f" '$.due_at', UNIX_TIMESTAMP() + {seconds_from_now}, '$.retry_at', 0)"
                 f" WHERE i.name IN ({', '.join(map(repr, names))}) AND i.state = 'created'")
