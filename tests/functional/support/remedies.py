# SPDX-License-Identifier: Apache-2.0
"""Reads a remedy from sf status, and types its commands on a test host."""

import re

from support.cluster import Node, wait_for


def find_remedy(status: str, name: str) -> str:
    found = re.search(rf"(?m)^  (.*)\n  See docs/reference\.md#{name.lower()}$", status)
    return found[1] if found else ""


def has_ended(status: str, name: str) -> bool:
    return "Database:" in status and not find_remedy(status, name)


def wait_remedy(node: Node, name: str, seconds: int = 30) -> str:
    """Waits for a problem or a notice, and returns its remedy."""
    return wait_for(lambda: find_remedy(node.status()[1], name), seconds, name, lambda: node.status()[1])


def wait_end(node: Node, name: str, seconds: int = 30) -> None:
    wait_for(lambda: has_ended(node.status()[1], name), seconds, f"{name} ends", lambda: node.status()[1])


def as_typed(remedy: str, command: str, **values: str) -> str:
    """Returns a command of the remedy for root's shell, with values for the capitals. A command without sudo gets
    no privileges, except sf, which needs root's key."""
    if f"`{command}`" not in remedy:
        raise AssertionError(f"`{command}` is not in: {remedy}")
    filled = " ".join(values.get(word, word) for word in command.split())
    if filled.startswith(("sudo ", "sf ")):
        return filled.replace("sudo ", "")
    return f"setpriv --reuid nobody --regid nogroup --clear-groups {filled}"


def type_on(node: Node, remedy: str, command: str, **values: str) -> str:
    """Returns the output of the command, which must succeed."""
    return node.bed.run(node.host, "sh", "-c", as_typed(remedy, command, **values))
