# SPDX-License-Identifier: Apache-2.0
"""Writes to the disks of a running instance through QEMU, as its guest would, so that no guest has to boot."""

from support.cluster import Node

CLUSTER = 1 << 16  # bytes; QEMU tracks changes and discards in these units
VIRTIO_INDEX = {"vda": 0, "vdc": 2}


def run_io(node: Node, domain: str, device: str, *commands: str) -> None:
    """Runs commands of qemu-io, and flushes the disk."""
    backend = f"/machine/peripheral/virtio-disk{VIRTIO_INDEX[device]}/virtio-backend"
    said = node.virsh(";".join(f"""qemu-monitor-command {domain} --hmp 'qemu-io -d {backend} "{command}"'"""
                               for command in (*commands, "flush")))
    if said.strip():
        raise AssertionError(f"{commands} on {device}: {said}")
