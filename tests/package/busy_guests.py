# SPDX-License-Identifier: Apache-2.0
"""Shows that guests cannot starve their node, for tests/package/busy and tests/package/machine.

The node has one core, and its guests have eight busy CPUs. A node never calls itself unreachable,
so a second node watches it and sends the reads. That node is one of machines.py.
"""

import json

import machines
from machines import check

MINUTES = 10
BUSY_CPUS = 8
CPUS_PER_GUEST = 2
READS_PER_SECOND = 10
GUEST = f"""#!/bin/sh
for n in $(seq {CPUS_PER_GUEST}); do (while :; do :; done) >/dev/null 2>&1 & done
echo SPINNING=$(grep -c ^processor /proc/cpuinfo).
"""
VERDICTS = "journalctl -u sf-node -o cat | grep -E 'a node is (unreachable|dead)'"


def does(node, what, command):
    code, said = node.run(command, 900)
    check(what, code == 0, f"{command}: {code}\n{said}")
    return said


def join(node, watcher):
    machines.does("the second node has the package", watcher, """set -e; rm -rf /etc/shakenfist
        cat >/etc/systemd/system/sf-link.service; systemctl enable --now sf-link
        DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb""", typed=machines.LINK)
    token = machines.token_in(does(node, "the first one makes a token", "sf-node setup"))
    machines.does("the second one joins", watcher, f"sf-node join --no-database {token}")


def start_guests(node, storage):
    """Each guest is paused until the last one has booted, because busy guests would make the boots slow."""
    names = [f"busy{number}" for number in range(BUSY_CPUS // CPUS_PER_GUEST)]
    does(node, "there is a network and an image", f"""set -e; printf %s '{GUEST}' >/busy.sh
        sf network create front 10.0.0.0/24; sf image add tiny /tiny.qcow2""")
    for count, name in enumerate(names, 1):
        does(node, f"{name} has {CPUS_PER_GUEST} busy CPUs", f"""set -e
            sf instance create {name} {CPUS_PER_GUEST} 128 -d 1@tiny -n front -u /busy.sh \\
              -p $(hostname)
            until [ $(grep -alF SPINNING={CPUS_PER_GUEST}. {storage}/instances/*/console.log | wc -l) = {count} ]; do
              ((SECONDS < 800)); sleep 2
            done
            sf instance pause {name}""")
    does(node, "all guests run", f"set -e; for name in {' '.join(names)}; do sf instance unpause $name; done")


def load(node):
    """Returns the node's uptime, and the processor time of each of its top-level units, all in seconds."""
    said = node.run("cut -d' ' -f1 /proc/uptime; cd /sys/fs/cgroup; grep usage_usec */cpu.stat")[1]
    uptime, *units = said.splitlines()
    return float(uptime), {line.split("/")[0]: int(line.split()[1]) / 1e6 for line in units}


def services(node, watcher, url):
    """Returns the facts that change if the network services move or restart."""
    metrics = watcher.run(f"curl -sk {url}/metrics | grep -E '^shakenfist_network_services_(serving|term)'").stdout
    return dict(line.split() for line in metrics.splitlines()), node.run("docker ps -q; pidof sf-services")[1]


def read(watcher, url):
    """Lists the instances at a steady rate, and returns the status and the seconds of each read."""
    key = json.loads(watcher.run("cat ~/.shakenfist").stdout)["key"]
    login = json.dumps({"namespace": "system", "key": key, "session": True})
    token = json.loads(watcher.run(f"curl -sk {url}/auth -d @-", typed=login).stdout)["access_token"]
    reads = []
    for _ in range(MINUTES):
        # curl makes one call for each number, over one connection, and does not send the fragment.
        said = watcher.run(f"""curl -sk --rate {READS_PER_SECOND}/s -o /dev/null -H 'Authorization: Bearer {token}' \\
            -w '%{{http_code}} %{{time_total}}\\n' '{url}/instances#[1-{60 * READS_PER_SECOND}]'""").stdout
        reads += [(status, float(seconds)) for status, seconds in map(str.split, said.splitlines())]
    return reads


def prepare(node, watcher, storage):
    """`node` is the first node of a cluster, and has the tiny guest in /tiny.qcow2."""
    join(node, watcher)
    start_guests(node, storage)


def watch(node, watcher, address):
    url = f"https://{address}:13000"
    before = services(node, watcher, url)
    check("it serves the networks", before[0].get("shakenfist_network_services_serving") == "1" and before[1], before)
    verdicts = node.run(VERDICTS)[1], watcher.run(VERDICTS).stdout

    began, used = load(node)
    reads = read(watcher, url)
    ended, used_then = load(node)
    shares = {unit: (seconds - used.get(unit, 0)) / (ended - began) for unit, seconds in used_then.items()}
    share = shares["machine.slice"]
    print("        ", ", ".join(f"{unit} {part:.0%}" for unit, part in shares.items() if part >= 0.005))
    times = sorted(seconds for _, seconds in reads)
    check("all reads were answered", [status for status, _ in reads] == ["200"] * (MINUTES * 60 * READS_PER_SECOND),
          f"{len(reads)} reads: {set(status for status, _ in reads)}")
    p99 = times[len(times) * 99 // 100]
    print(f"         {ended - began:.0f} s, guests had {share:.0%} of the core; reads: "
          f"median {1000 * times[len(times) // 2]:.1f} ms, p99 {1000 * p99:.1f} ms, longest {1000 * times[-1]:.1f} ms")

    now = node.run(VERDICTS)[1], watcher.run(VERDICTS).stdout
    check("no node was called unreachable", now == verdicts, now)
    after = services(node, watcher, url)
    check("the network services have stayed", after == before, f"{before}\n{after}")
    check("the guests had most of the processor time", share > 0.5, share)
