# SPDX-License-Identifier: Apache-2.0
"""Lets time pass for schedules of snapshots, by changes of their rows."""

from support.cluster import Node


def set_due(node: Node, names: list[str], seconds_from_now: float) -> None:
    """A schedule also has a copy in the row of its instance, for the previous release."""
    def moved(table: str) -> str:
        return (f"{table}.snapshot_schedule = JSON_SET({table}.snapshot_schedule,"
                f" '$.due_at', UNIX_TIMESTAMP() + {seconds_from_now}, '$.retry_at', 0)")

    node.bed.sql(node.database, "UPDATE instances i LEFT JOIN lineages l ON l.instance_uuid = i.uuid"
                 f" SET i.version = i.version + 1, {moved('i')}, {moved('l')}"
                 f" WHERE i.name IN ({', '.join(map(repr, names))}) AND i.state = 'created'")
