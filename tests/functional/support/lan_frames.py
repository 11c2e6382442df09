# SPDX-License-Identifier: Apache-2.0
"""Frames that a guest on a LAN may or may not send. Each ends with its name in angle brackets."""

import socket
import struct

from support.mesh_probe import ALL, checksum

OTHER_MAC = bytes.fromhex("020091000099")
# This program writes frames into a tap, as QEMU does. The numbers are TUNSETIFF, and IFF_TAP | IFF_NO_PI.
SEND = """
import fcntl, os, struct, sys, time
tap = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tap, 0x400454ca, struct.pack("16sH22x", sys.argv[1].encode(), 0x1002))
for _ in range(1500):
    for frame in sys.argv[2:]:
        os.write(tap, bytes.fromhex(frame))
    time.sleep(0.1)
"""
# This program prints the names of the frames on a link, until it has seen a whole round.
HEAR = """
import re, socket, sys, time
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
link.bind((sys.argv[1], 3))
link.settimeout(120)
names, end = [], time.monotonic() + 120
while names.count(b"own_udp") < 3 and time.monotonic() < end:
    names += re.findall(rb"<([a-z0-9_]{5,})>$", link.recv(9000))
print(b" ".join(names).decode())
"""


def udp(source: int, destination: int, data: bytes = b"") -> bytes:
    return struct.pack("!HHHH", source, destination, 8 + len(data), 0) + data


def dhcp(operation: int, client: bytes) -> bytes:
    return bytes([operation, 1, 6]) + bytes(25) + client + bytes(202)


def ipv4(source: str, protocol: int, data: bytes) -> bytes:
    head = struct.pack("!BBHIBBH4s4s", 0x45, 0, 20 + len(data), 0, 1, protocol, 0, socket.inet_aton(source), ALL[:4])
    return b"\x08\0" + head[:10] + struct.pack("!H", checksum(head)) + head[12:] + data


def ipv6(header: int, data: bytes) -> bytes:
    ends = b"".join(socket.inet_pton(socket.AF_INET6, one) for one in ("2001:db8:91::99", "ff02::1"))
    return b"\x86\xdd" + struct.pack("!IHBB", 6 << 28, len(data), header, 255) + ends + data


def arp(mac: bytes, address: str) -> bytes:
    return struct.pack("!HHHBBH6s4s10x", 0x806, 1, 0x800, 6, 4, 1, mac, socket.inet_aton(address))


def claims_of(interface: dict, addresses: dict[str, str]) -> dict[str, bytes]:
    """Frames in which the guest uses these addresses. Their names begin with the keys."""
    mac = bytes.fromhex(interface["macaddr"].replace(":", ""))
    packets = {f"{name}_{kind}": packet for name, address in addresses.items() for kind, packet in (
        ("udp", ipv4(address, 17, udp(9, 9))), ("tcp", ipv4(address, 6, bytes(20))), ("arp", arp(mac, address)),
        ("renewal", ipv4(address, 17, udp(68, 67, dhcp(1, mac)))),
        ("offer", ipv4(address, 17, udp(67, 68, dhcp(2, mac)))))}
    return {name: ALL + mac + packet + f"<{name}>".encode() for name, packet in packets.items()}


def frames_of(interface: dict, other: str) -> dict[str, bytes]:
    """Only frames whose names begin with own_ may pass. `other` is the address of another host."""
    mac, own = bytes.fromhex(interface["macaddr"].replace(":", "")), interface["ipv4"]
    advertisement, options, first_fragment = b"\x86" + bytes(15), b"\x3a" + bytes(7), b"\0\0\1" + bytes(4)
    plain, tcp = ipv4(own, 17, udp(9, 9)), ipv4(own, 6, bytes(20))
    packets = {
        "own_udp": plain,
        "own_tcp": tcp,
        "own_arp": arp(mac, own),
        "own_dhcp": ipv4("0.0.0.0", 17, udp(68, 67, dhcp(1, mac))),
        "own_ipv6": ipv6(17, udp(9, 9)),
        "own_fragment": ipv6(44, b"\x11" + first_fragment + udp(9, 9)),
        "own_last_fragment": ipv6(44, b"\x11\0\0\x08" + bytes(4) + udp(9, 546)),
        "other_udp": ipv4(other, 17, udp(9, 9)),
        "other_tcp": ipv4(other, 6, bytes(20)),
        "other_arp": arp(mac, other),
        "other_mac_in_arp": arp(OTHER_MAC, own),
        "other_dhcp": ipv4(own, 17, udp(68, 67, dhcp(1, OTHER_MAC))),
        "offer": ipv4(own, 17, udp(67, 68, dhcp(2, mac))),
        "offer_to_relay": ipv4(own, 17, udp(68, 67, dhcp(2, mac))),
        "offer6": ipv6(17, udp(547, 546, b"\2\0\0\0")),
        "redirect": ipv4(own, 1, b"\5" + bytes(7)),
        "advertisement": ipv6(58, advertisement),
        "advertisement_after_options": ipv6(60, options + advertisement),
        "advertisement_in_fragment": ipv6(44, b"\x3a" + first_fragment + advertisement),
        "options_in_fragment": ipv6(44, b"\x3c" + first_fragment + options),
        "tagged": b"\x81\0\0\5" + tcp,
        "tagged_0": b"\x81\0\0\0" + tcp,
        "tagged_twice": b"\x88\xa8\0\5\x81\0\0\5" + tcp,
        "tagged_ipv6": b"\x81\0\0\5" + ipv6(17, udp(9, 9))}
    frames = {name: ALL + mac + packet for name, packet in packets.items()}
    frames["other_mac"] = ALL + OTHER_MAC + plain
    frames["spanning_tree"] = bytes.fromhex("0180c2000000") + mac + b"\0\x26\x42\x42\3" + bytes(35)
    frames["cisco_spanning_tree"] = bytes.fromhex("01000ccccccd") + mac + b"\0\x32\xaa\xaa\3" + bytes(47)
    return {name: frame + f"<{name}>".encode() for name, frame in frames.items()}
