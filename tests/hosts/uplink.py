# SPDX-License-Identifier: Apache-2.0
"""A way out of a bed: infra routes the hosts' packets to slirp4netns, which makes ordinary sockets on the machine.
So the machine needs no route and no firewall rule.

The machine's services would take these sockets for local clients. Therefore infra refuses the machine's addresses.
"""

import contextlib
import json
import os
import select
import socket
import subprocess
import sys

import cgroups
from bed import NETWORKS, Bed
from host import HostError

LINK = "uplink"
RESOLVER = f"{NETWORKS}.0.3"  # slirp4netns passes this address on to the machine's name server.
RTMGRP_IPV4_ROUTE = 0x40
REMOVE_RULES = "add table ip uplink\ndelete table ip uplink\n"
RULES = """
table ip uplink {{
  chain names {{
    type nat hook prerouting priority dstnat
    ip daddr {infra} meta l4proto {{ tcp, udp }} th dport 53 dnat to {resolver}
  }}
  chain sources {{
    type nat hook postrouting priority srcnat
    oifname {link} masquerade
  }}
  chain targets {{
    type filter hook forward priority filter
    oifname != {link} accept
    ip daddr {resolver} meta l4proto {{ tcp, udp }} th dport 53 accept
    ip daddr {{ 0.0.0.0/8, 127.0.0.0/8, 169.254.0.0/16, 224.0.0.0/3, {beds}.0.0/16 }} goto refuse
    ip daddr @machine goto refuse
  }}
  chain refuse {{
    meta l4proto tcp reject with tcp reset
    reject
  }}
  set machine {{
    type ipv4_addr; flags interval; auto-merge
  }}
}}
"""


class Uplink:
    def __init__(self, bed: Bed):
        self.bed = bed
        self.infra = bed.host("infra")
        self.cgroup = f"{bed.cgroup}/uplink"  # below that of the bed, so that it ends with the bed

    def open(self) -> None:
        """Starts a process that runs `serve`, unless the way is open."""
        if LINK in self.infra.in_network("ip route show default", stdout=subprocess.PIPE, text=True).stdout:
            return
        self.close()
        cgroups.make(self.cgroup)
        log = self.infra.dir / "log/uplink.log"
        with open(log, "wb") as errors:
            ready = subprocess.Popen([sys.executable, "-B", __file__, self.bed.dir], cwd="/", start_new_session=True,
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors,
                                     preexec_fn=lambda: cgroups.enter(self.cgroup)).stdout
        if not (select.select([ready], [], [], 60)[0] and ready.read(1)):
            self.close()
            raise HostError(f"slirp4netns did not start: {'; '.join(log.read_text().splitlines()[-3:])}")

    def close(self) -> None:
        cgroups.kill_and_remove(self.cgroup)
        self.nft(REMOVE_RULES)

    def serve(self) -> None:
        """Runs slirp4netns, and follows the machine's addresses. slirp4netns ends with this process, so the way is
        never open with a list that nobody keeps current."""
        changes = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
        changes.bind((0, RTMGRP_IPV4_ROUTE))
        self.nft(RULES.format(infra=self.infra.address, link=LINK, resolver=RESOLVER, beds=NETWORKS))
        self.refuse_machine()
        self.infra.in_network("echo 1 >/proc/sys/net/ipv4/ip_forward")
        ready = os.dup(sys.stdout.fileno())
        lifeline, _ = os.pipe()
        # The sandbox only sees these folders, and WSL has the file elsewhere.
        sandbox = ["--enable-sandbox"] if os.path.realpath("/etc/resolv.conf").startswith(("/etc/", "/run/")) else []
        # The sandbox unmounts its view of the machine. Without unshare, that would spread to all shared mounts.
        slirp = subprocess.Popen(
            ["unshare", "--mount", "--propagation=private",
             "slirp4netns", "--configure", f"--cidr={NETWORKS}.0.0/24", "--disable-host-loopback", *sandbox,
             "--enable-seccomp", f"--ready-fd={ready}", f"--exit-fd={lifeline}",
             "--netns-type=path", f"/proc/{self.infra.pid()}/ns/net", LINK],
            stdout=subprocess.DEVNULL, pass_fds=(ready, lifeline))
        while slirp.poll() is None:
            if select.select([changes], [], [], 1)[0]:
                with contextlib.suppress(OSError):  # Messages may be lost, but the next line reads the whole table.
                    changes.recv(1)
                self.refuse_machine()

    def refuse_machine(self) -> None:
        routes = json.loads(subprocess.check_output(["ip", "-4", "-json", "route", "show", "table", "local"]))
        addresses = ", ".join({route["dst"] for route in routes})
        self.nft(f"flush set ip uplink machine\nadd element ip uplink machine {{ {addresses} }}\n")

    def nft(self, script: str) -> None:
        self.infra.in_network("nft -f -", input=script.encode())


if __name__ == "__main__":
    Uplink(Bed(sys.argv[1])).serve()
