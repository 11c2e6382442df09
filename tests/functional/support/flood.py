#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""A client that overloads a server: flood KIND ADDRESS PORT SECONDS CONNECTIONS. It reads from
standard input, as a line of JSON, what to send on a connection: `head` once, then `part` until the
time is over. A busy machine takes longer to reach a limit. So the flood goes on until the input ends,
and until its figures or statuses exceed those in `beyond`. The kinds that read answers also wait for one.

    hold    opens connections, and replaces each that is closed
    drip    sends one byte a second on each connection
    ask     sends requests without a pause, and reads the answers
    deaf    sends requests, and reads no answer
    pour    sends without a pause, whatever is answered, and reads the answer even if sending fails
    udp     sends datagrams of random bytes

Prints JSON: the number of connections that were opened and closed, the bytes sent and received, and
the number of answers by status."""

import collections
import json
import os
import re
import resource
import select
import socket
import sys
import time

PIECE = 1 << 16
EXTRA_SECONDS = 600


def goes_on(end, unfinished=False):
    """Whether a flood that lasts at least until `end` must continue."""
    late = time.monotonic() - end
    return late < 0 or late < EXTRA_SECONDS and (unfinished or not select.select([sys.stdin], [], [], 0)[0])


class Flood:
    def __init__(self, kind, address, port, count, head, part):
        self.kind = kind
        self.target = (address, port)
        self.count = count
        self.head = head
        self.part = part
        self.open = {}  # by descriptor: [socket, unsent bytes]
        self.poll = select.epoll()
        self.figures = collections.Counter()
        self.statuses = collections.Counter()

    def run(self, seconds, beyond):
        end = time.monotonic() + seconds
        due = time.monotonic()
        while goes_on(end, self.lacks_answer() or not self.exceeds(beyond)):
            # Connect in bursts: more connections at once do not fit in the kernel's backlog.
            for _ in range(min(500, self.count - len(self.open))):
                self.connect()
            for number, events in self.poll.poll(0.05, 1000):
                self.go_on(number, events)
            if self.kind == "drip" and time.monotonic() >= due:
                due += 1
                for number in list(self.open):
                    self.send(number, 1)

    def exceeds(self, counts):
        return all(self.figures[name] + self.statuses[name] > count for name, count in counts.items())

    def lacks_answer(self):
        return self.kind in ("ask", "pour") and not self.statuses

    def connect(self):
        one = socket.socket()
        one.setblocking(False)
        if self.kind == "deaf":
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        one.connect_ex(self.target)
        self.open[one.fileno()] = [one, self.head]
        wanted = 0 if self.kind == "deaf" else select.EPOLLIN
        self.poll.register(one, wanted | (0 if self.kind in ("hold", "drip") else select.EPOLLOUT))
        self.figures["opened"] += 1

    def go_on(self, number, events):
        if number not in self.open:
            return
        if events & (select.EPOLLERR | select.EPOLLHUP):
            return self.close(number)
        if events & select.EPOLLOUT:
            self.send(number, PIECE)
        if events & select.EPOLLIN and number in self.open:
            self.receive(number)

    def send(self, number, most):
        one, left = self.open[number]
        if not left:
            left = self.part
        if not left:
            return self.poll.modify(number, 0 if self.kind == "deaf" else select.EPOLLIN)
        try:
            sent = one.send(left[:most])
        except BlockingIOError:
            return None
        except OSError:
            return self.receive(number) if self.kind == "pour" else self.close(number)
        self.figures["sent"] += sent
        self.open[number][1] = left[sent:]

    def receive(self, number):
        try:
            data = self.open[number][0].recv(PIECE)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        self.figures["received"] += len(data)
        for status in re.findall(rb"HTTP/1\.1 (\d+)", data):
            self.statuses[status.decode()] += 1
        if not data:
            self.close(number)

    def close(self, number):
        self.figures["closed"] += 1
        self.poll.unregister(number)
        self.open.pop(number)[0].close()


def send_datagrams(target, seconds):
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    end, sent = time.monotonic() + seconds, 0
    while goes_on(end):
        for size in (1, 40, 200, 1400):
            try:
                one.sendto(os.urandom(size), target)
                sent += 1
            except OSError:
                pass
    return {"sent": sent}


def main(kind, address, port, seconds, count):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    words = json.loads(sys.stdin.readline())
    if kind == "udp":
        print(json.dumps(send_datagrams((address, int(port)), float(seconds))))
        return
    flood = Flood(kind, address, int(port), int(count), words.get("head", "").encode(),
                  words.get("part", "").encode() * words.get("times", 1))
    flood.run(float(seconds), words.get("beyond", {}))
    print(json.dumps({**flood.figures, "statuses": flood.statuses}))


if __name__ == "__main__":
    main(*sys.argv[1:])
