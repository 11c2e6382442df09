# SPDX-License-Identifier: Apache-2.0
"""Small file systems that hide a directory of a test host."""

import contextlib
from collections.abc import Iterator

from support.cluster import Node


@contextlib.contextmanager
def small_disk(node: Node, path: str, options: str = "size=1m") -> Iterator[None]:
    node.bed.run(node.host, "mount", "--mkdir", "-t", "tmpfs", "-o", options, "small", path)
    try:
        yield
    finally:
        node.bed.run(node.host, "umount", "--lazy", path)


@contextlib.contextmanager
def full_disk(node: Node, path: str) -> Iterator[None]:
    with small_disk(node, path):
        node.bed.run(node.host, "fallocate", "--length", "1M", f"{path}/ballast")
        yield
