# SPDX-License-Identifier: Apache-2.0
"""Lets tests reach a stop time without waiting for it."""

from support.cluster import Node

SPEEDUP = 20
SHUTDOWN_SECONDS = 5 * 60 / SPEEDUP
SECONDS_AFTER_OUTAGE = 15 * 60 / SPEEDUP


class QuickNode(Node):
    """Its waits of minutes are SPEEDUP times shorter."""

    def start(self, options=None, wait=True, **variables):
        super().start(options, wait, SF_SPEEDUP=str(SPEEDUP), **variables)


def make_overdue(node: Node, *instances: str) -> None:
    """Only moves stop times that exist."""
    node.bed.sql(node.database, "UPDATE instances SET stop_at = UNIX_TIMESTAMP(NOW(6)), version = version + 1"
                 f" WHERE stop_at > 0 AND uuid IN ({', '.join(map(repr, instances))})")
