# SPDX-License-Identifier: Apache-2.0
"""Reads the network settings that cloud-init has rendered below a directory, each format into the same records."""

import configparser
import dataclasses
import ipaddress
import pathlib
import re
from collections.abc import Iterable

import yaml


@dataclasses.dataclass
class Nic:
    address: str = "dhcp"
    router: str | None = None
    name_servers: tuple[str, ...] = ()
    search: tuple[str, ...] = ()
    ipv6: bool = False  # It follows router advertisements.


def the_only(routers: Iterable[str]) -> str | None:
    router, = set(routers) or {None}
    return router


def netplan(root: pathlib.Path, name: str) -> Nic:
    nic = yaml.safe_load((root / "etc/netplan/50-cloud-init.yaml").read_text())["network"]["ethernets"][name]
    dns = nic.get("nameservers", {})
    return Nic("dhcp" if nic.get("dhcp4") else " ".join(nic["addresses"]),
               the_only(route["via"] for route in nic.get("routes", []) if route["to"] in ("default", "0.0.0.0/0")),
               tuple(dns.get("addresses", ())), tuple(dns.get("search", ())), nic.get("dhcp6", False))


def sysconfig(root: pathlib.Path, name: str) -> Nic:
    nic = dict(re.findall(r"(?m)^(\w+)=(.*)", (root / f"etc/sysconfig/network-scripts/ifcfg-{name}").read_text()))
    is_dhcp = nic["BOOTPROTO"] == "dhcp"
    return Nic("dhcp" if is_dhcp else str(ipaddress.ip_interface(f"{nic['IPADDR']}/{nic['NETMASK']}")),
               nic.get("GATEWAY"), tuple(nic[key] for key in ("DNS1", "DNS2") if key in nic),
               tuple(nic.get("DOMAIN", "").split()), nic.get("IPV6INIT") == nic.get("IPV6_AUTOCONF") == "yes")


def network_manager(root: pathlib.Path, name: str) -> Nic:
    profile = configparser.ConfigParser()
    profile.read(root / f"etc/NetworkManager/system-connections/cloud-init-{name}.nmconnection")
    ipv4 = profile["ipv4"]
    return Nic("dhcp" if ipv4["method"] == "auto" else ipv4["address1"], ipv4.get("gateway"),
               tuple(ipv4.get("dns", "").split(";")[:-1]), tuple(ipv4.get("dns-search", "").split(";")[:-1]),
               profile.get("ipv6", "method", fallback="") == "auto")


def eni(root: pathlib.Path, name: str) -> Nic:
    text = (root / "etc/network/interfaces.d/50-cloud-init").read_text()
    (method, lines), = re.findall(rf"(?m)^iface {name} inet (\w+)\n((?: .*\n)*)", text)
    nic = dict(line.split(maxsplit=1) for line in lines.splitlines())
    # With "inet6 dhcp", Debian 13's ifupdown would fail for lack of a client.
    return Nic("dhcp" if method == "dhcp" else nic["address"], nic.get("gateway"),
               tuple(nic.get("dns-nameservers", "").split()), tuple(nic.get("dns-search", "").split()),
               f"iface {name} inet6 auto\n" in text)


def fixed_name_servers(root: pathlib.Path) -> list[str]:
    """Those that cloud-init has written into resolv.conf, where they outlast a change of the network."""
    path = root / "etc/resolv.conf"
    return re.findall(r"(?m)^nameserver (.*)", path.read_text()) if path.exists() else []
