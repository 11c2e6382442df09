# SPDX-License-Identifier: Apache-2.0
"""The kinds of steps in a sweep.

In their texts, {NAME} is the response that an earlier step has kept under that name, or a value of the population.
Otherwise, it is a name that no other round has used."""

import dataclasses
from collections.abc import Callable
from typing import Any


@dataclasses.dataclass
class Measured:
    line: str
    _: dataclasses.KW_ONLY
    admin: bool = False
    lists: bool = False  # Its cost is divided by the rows that it returns.
    keep: str = ""


@dataclasses.dataclass
class Api(Measured):
    """A request. `line` has the method and the path. It is repeated while the response is 406."""
    body: Any = None
    status: int = 200

    @property
    def name(self) -> str:
        return self.line


@dataclasses.dataclass
class Sf(Measured):
    """A command, which runs in the sweep's own directory."""
    status: int = 0

    @property
    def name(self) -> str:
        return f"sf {self.line}"


@dataclasses.dataclass
class Until:
    """Waits until the response to a GET fulfils the condition."""
    path: str
    condition: Callable[[Any], Any]
    keep: str = ""


@dataclasses.dataclass
class Sql:
    """Sets up what one node without real guests cannot."""
    statement: str


@dataclasses.dataclass
class Agent:
    """Starts the real agent for an instance. It runs on this machine, so it must get no work that changes accounts."""
    instance: str


@dataclasses.dataclass
class SpareNode:
    """Adds the row of a node that has nothing, and has been silent for a minute."""
    name: str


Step = Api | Sf | Until | Sql | Agent | SpareNode


def until_state(path: str, state: str, keep: str = "") -> Until:
    return Until(path, lambda view: view["state"] == state, keep)


def pretend_agent(instance: str) -> list[Step]:
    """Lets an instance accept agent operations, which then wait for ever."""
    return [Sql(f"UPDATE instances SET agent_state = 'ready', version = version + 1 WHERE name = '{instance}'"),
            Until(f"/instances/{instance}", lambda view: view["agent_state"] == "ready")]
