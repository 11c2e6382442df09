# SPDX-License-Identifier: Apache-2.0
"""Puts the machines at a bridge some milliseconds apart. Not every kernel has netem, so a process delays the frames."""

import collections
import contextlib
import fcntl
import multiprocessing
import os
import select
import struct
import subprocess
import time
from collections.abc import Iterator

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
LARGEST_FRAME = 65536


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


def open_tap(netns: str, bridge: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR)
    name = f"sf{os.getpid()}-{tap}"
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TAP | IFF_NO_PI))
    ip(f"link set {name} netns {netns}")
    ip(f"-n {netns} link set {name} master {bridge} up")
    return tap


def pass_frames(outward: dict[int, int], delay: float) -> None:
    """Delays each frame once, when it leaves its machine. `outward` maps a machine's tap to that of the bridge."""
    os.nice(-10)  # Busy machines must not make the line longer.
    inward = {outer: inner for inner, outer in outward.items()}
    held: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while multiprocessing.parent_process().is_alive():
        wait = max(held[0][0] - time.monotonic(), 0) if held else 1
        for tap in select.select([*outward, *inward], [], [], wait)[0]:
            frame = os.read(tap, LARGEST_FRAME)
            if tap in inward:
                os.write(inward[tap], frame)
            else:
                held.append((time.monotonic() + delay, outward[tap], frame))
        while held and held[0][0] <= time.monotonic():
            os.write(*held.popleft()[1:])


@contextlib.contextmanager
def apart(netns: str, bridge: str, ports: list[str], round_trip: float) -> Iterator[None]:
    """A round trip between two of the bridge's `ports` takes this many seconds. Afterwards, they are cut off."""
    for port in ports:
        ip(f"-n {netns} link add to-{port} up type bridge")
    outward = {open_tap(netns, f"to-{port}"): open_tap(netns, bridge) for port in ports}
    relay = multiprocessing.get_context("fork").Process(target=pass_frames, args=(outward, round_trip / 2))
    relay.start()
    try:
        for port in ports:
            ip(f"-n {netns} link set {port} master to-{port}")
        yield
    finally:
        relay.kill()
        relay.join()
        for tap in (*outward, *outward.values()):
            os.close(tap)
