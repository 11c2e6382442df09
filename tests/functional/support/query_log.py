# SPDX-License-Identifier: Apache-2.0
"""Counts what the statements of a cluster cost, by MariaDB's slow query log."""

import contextlib
import dataclasses
import re
from collections.abc import Iterator

from support.cluster import Node


@dataclasses.dataclass
class Statement:
    examined: int
    returned: int
    text: str
    began: float  # seconds since the epoch

    @property
    def is_refresh(self) -> bool:
        """Whether a node asks which rows have changed. Up to release 0.4, the leases were part of that statement."""
        return self.text.startswith(("SELECT 'now'", "SELECT uuid, lease FROM"))

    @property
    def pattern(self) -> str:
        """The text without its values, and without long lists of columns."""
        text = re.sub(r"'(?:[^'\\]|\\.)*'|\b\d[\d.e+]*", "?", self.text)
        return re.sub(r"(?:(?:\w+\.\w+|NULL|\?), ){4,}", "…, ", text)


class Statements(list[Statement]):
    @property
    def examined(self) -> int:
        """The rows that they examined, without cache refreshes."""
        return sum(one.examined for one in self if not one.is_refresh)

    def worst(self) -> str:
        ranked = sorted((one for one in self if not one.is_refresh), key=lambda one: -one.examined)
        return "\n".join(f"{one.examined:9} {one.pattern}" for one in ranked[:8])


class QueryLog(contextlib.AbstractContextManager):
    """Enter it before the nodes start, because it covers only new connections."""

    def __init__(self, node: Node) -> None:
        self.node = node

    def sql(self, statement: str) -> list[list[str]]:
        return self.node.bed.sql("mysql", statement)

    def __enter__(self) -> "QueryLog":
        self.sql("SET GLOBAL log_output = 'NONE', long_query_time = 0, slow_query_log = ON")
        return self

    def __exit__(self, *_: object) -> None:
        self.sql("SET GLOBAL slow_query_log = OFF, long_query_time = DEFAULT, log_output = DEFAULT; TRUNCATE slow_log")

    @contextlib.contextmanager
    def recording(self) -> Iterator[Statements]:
        """The list is filled at the end of the block. It includes the nodes' periodic work."""
        statements = Statements()
        self.sql("TRUNCATE slow_log; SET GLOBAL log_output = 'TABLE'")
        yield statements
        rows = self.sql("SET GLOBAL log_output = 'NONE'; SELECT rows_examined, rows_sent, sql_text,"
                        " UNIX_TIMESTAMP(start_time)"
                        f" FROM slow_log WHERE db = '{self.node.database}' AND user_host NOT LIKE 'root%'"
                        " AND sql_text NOT IN ('Prepare', 'Close stmt', 'Reset stmt', 'Ping', 'Quit')")
        statements += (Statement(int(examined), int(returned), text, float(began))
                       for examined, returned, text, began in rows)
