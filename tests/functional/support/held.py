# SPDX-License-Identifier: Apache-2.0
"""Lets a test decide which of two things a node learns first."""

import contextlib


@contextlib.contextmanager
def libvirt_held(node):
    """The node accepts calls, but acts on none of them before the end of this context."""
    pid = (node.bed.proc(node.host) / "root/run/libvirtd.pid").read_text().strip()
    node.bed.run(node.host, "kill", "-STOP", pid)
    try:
        yield
    finally:
        node.bed.run(node.host, "kill", "-CONT", pid)
