# SPDX-License-Identifier: Apache-2.0
"""A way into a bed: socat forwards a port on the machine's loopback to a host. So a browser reaches the host wherever
localhost leads to the machine, as with WSL or a remote editor."""

import subprocess
import time

import cgroups
from bed import Bed
from host import Host, HostError

PORTS_TO_TRY = 100


def forward_to(bed: Bed, host: Host, port: int) -> int:
    """Listens at the same port, or at the next free one, which it returns. It replaces the bed's earlier forwarding."""
    if not bed.linked:
        raise HostError("this machine has no link to the hosts: make them with --link")
    cgroup = f"{bed.cgroup}/forward"  # below that of the bed, so that it ends with the bed
    cgroups.kill_and_remove(cgroup)
    cgroups.make(cgroup)
    log = bed.host("infra").dir / "log/forward.log"
    for local in range(port, port + PORTS_TO_TRY):
        if listeners(local):  # One at ::1 counts as well, because localhost may lead there.
            continue
        with open(log, "wb") as errors:
            socat = subprocess.Popen(
                ["socat", f"TCP4-LISTEN:{local},bind=127.0.0.1,reuseaddr,fork,nodelay,backlog=128",
                 f"TCP4:{host.address}:{port},nodelay"],
                cwd="/", start_new_session=True, stdin=subprocess.DEVNULL, stdout=errors, stderr=errors,
                preexec_fn=lambda: cgroups.enter(cgroup))
        deadline = time.monotonic() + 60
        while socat.poll() is None and time.monotonic() < deadline:
            if f"pid={socat.pid}," in listeners(local):
                return local
            time.sleep(0.02)
        socat.kill()
    raise HostError(f"cannot listen at any port from {port} to {port + PORTS_TO_TRY - 1}: see {log}")


def listeners(port: int) -> str:
    return subprocess.check_output(["ss", "-Htlnp", f"sport = :{port}"], text=True)
