# SPDX-License-Identifier: Apache-2.0
"""These network namespaces stand in for guests. They need no boot, are not emulated, and have the host's programs."""

import contextlib
import ipaddress
import os
import pathlib
import re
import signal
import subprocess

from support.client import DEADLINE


@contextlib.contextmanager
def guest(node, client, name, network, address=None, **fields):
    """Creates an instance and switches it off. Makes the namespace `name` with its addresses, behind a copy of its
    filter. Yields its interface."""
    wanted = {"network_uuid": network["uuid"], **({"address": address} if address else {})}
    made = client.create(name, placed_on=node.name, network=[wanted], **fields)
    nic = client.wait(made["uuid"], "created")["interfaces"][0]
    client.call("POST", f"/instances/{made['uuid']}/poweroff")
    with attached(node, name, network, nic):
        yield nic


@contextlib.contextmanager
def attached(node, name, network, nic):
    """Makes only the namespace, for an interface whose guest is silent."""
    bed, host = node.bed, node.host
    tap = f"sf-{nic['uuid'].replace('-', '')[:12]}"
    block = ipaddress.ip_network(network["netblock"])
    table, = (table for table in bed.run(host, "nft", "list ruleset netdev").split("table netdev ")
              if f"chain {tap} " in table)
    kept = "\n".join(re.findall(rf"(?ms)^\t(?:set|chain) {tap}\w* {{.*?^\t}}", table)).replace(tap, f"sf-{name}")
    kept = re.sub(r".*@allowed.*", "", kept)  # Only the node renews the lease of a group's member.
    bed.run(host, "sh", "-ec", f"""
        ip netns add {name}
        ip link add sf-{name} mtu 1450 type veth peer name eth0 mtu 1450 address {nic['macaddr']} netns {name}
        echo 'table netdev as_{name} {{\n{kept}\n}}' | nft -f -
        ip link set sf-{name} master br-vxlan-{network['vxid']:06x} up
        ip -n {name} address add {nic['ipv4']}/{block.prefixlen} dev eth0
        ip -n {name} link set lo up
        ip -n {name} link set eth0 up
        ip -n {name} route add default via {block[1]}""")
    if "ipv6" in nic:
        bed.run(host, "sh", "-ec", f"ip -n {name} address add {nic['ipv6']}/64 dev eth0 nodad;"
                                   f"ip -n {name} route add default via fe80::1 dev eth0 metric 2000")
    try:
        yield
    finally:
        bed.run(host, "sh", "-c",
                f"nft delete table netdev as_{name}; ip link del sf-{name}; ip netns del {name}; true")


@contextlib.contextmanager
def running(bed, host, *command, **options):
    """Runs a program on a host while the context is entered."""
    process = subprocess.Popen(bed.inside(host, *command),
                               **{"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, **options})
    try:
        yield process
    finally:
        with contextlib.suppress(OSError):
            for child in pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split():
                os.kill(int(child), signal.SIGTERM)
        process.wait(DEADLINE)
