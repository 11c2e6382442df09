#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Sends DHCP requests without a pause: dhcp_flood VNI MAC SECONDS. It runs on a host that is in the
mesh. Every second request is for the guest with this MAC, and the others are for a MAC that no
guest has. After the seconds, it goes on until its input ends. Prints a line when it begins, and then
the number of requests."""

import socket
import sys
import time

from flood import goes_on
from mesh_probe import ask_for_address_of, port_of_mesh

STRANGER = "02:53:46:00:00:01"


def main(vni, mac, seconds):
    questions = [ask_for_address_of(mac), ask_for_address_of(STRANGER)]
    sent = 0
    with port_of_mesh("flood", vni) as link:
        mesh = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        mesh.bind((link, 0))
        end = time.monotonic() + seconds
        print("flooding", flush=True)
        while goes_on(end):
            for question in questions:
                sent += mesh.send(question) > 0
    print(sent)


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2], float(sys.argv[3]))
