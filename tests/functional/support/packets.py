# SPDX-License-Identifier: Apache-2.0
"""Sends single packets that end with a tag, and captures them where they arrive."""

import contextlib
import pathlib
import re
from collections.abc import Callable, Iterator

from support import stand_ins
from support.cluster import Bed, wait_for

Place = tuple[str, ...]

# This program sends packets, each given as TAG,udp|tcp|esp,SOURCE,DESTINATION,PORT or as TAG,frame,HEX. For TCP, the
# tag is in a SYN. For UDP, a source port may follow.
SEND = """
import contextlib, random, socket, struct, sys
def syn(link, there, port, data):
    segment = struct.pack("!HHIIBBHHH", random.randrange(1024, 20000), port, 1, 0, 0x50, 2, 512, 0, 0) + data
    summed = b"".join(socket.inet_pton(link.family, one) for one in (link.getsockname()[0], there))
    summed += struct.pack("!HH", 6, len(segment)) + segment + bytes(len(segment) % 2)
    total = sum(struct.unpack(f"!{len(summed) // 2}H", summed)) % 0xffff
    return segment[:16] + struct.pack("!H", 0xffff - total) + segment[18:]
frames = None
for tag, kind, *how in (word.split(",") for word in sys.argv[1:]):
    data = f"<{tag}>".encode()
    if kind == "frame":
        frames = frames or socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        frames.sendto(bytes.fromhex(how[0]) + data, ("eth0", 0))
        continue
    source, destination, port, own_port = [*how, "0"][:4]
    family = socket.AF_INET6 if ":" in destination else socket.AF_INET
    protocol = {"tcp": 6, "udp": 17, "esp": 50}[kind]
    with socket.socket(family, socket.SOCK_DGRAM if kind == "udp" else socket.SOCK_RAW, protocol) as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        link.bind((source, int(own_port)))
        link.connect(socket.getaddrinfo(destination, port if kind == "udp" else 0)[0][4])
        link.send(syn(link, destination, int(port), data) if kind == "tcp" else data)
"""
# This program prints the tags of the frames that arrive on a link, whatever their destination is.
CAPTURE = """
import re, socket, sys
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
link.bind((sys.argv[1], 3))
print("listening", flush=True)
while True:
    frame, (_, _, direction, *_) = link.recvfrom(65536)
    if direction != socket.PACKET_OUTGOING and (tag := re.search(rb"<[-.a-z0-9]+>$", frame)):
        print(tag[0].decode(), flush=True)
"""


def send(bed: Bed, place: Place, packets: list[str]) -> None:
    bed.run(*place, "python3", "-Sc", SEND, *packets)


@contextlib.contextmanager
def capture(bed: Bed, place: Place, link: str, file: pathlib.Path) -> Iterator[Callable[[], set[str]]]:
    """Yields a function that returns the tags that have arrived so far."""
    with file.open("w") as output, stand_ins.running(bed, *place, "python3", "-Sc", CAPTURE, link, stdout=output):
        wait_for(file.read_text, 20, f"the capture in {place} runs")
        yield lambda: set(re.findall("<(.*)>", file.read_text()))
