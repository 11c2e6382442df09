# SPDX-License-Identifier: Apache-2.0
"""Takes three nodes from 0.1.0 to this release as the manual says, while their guests run. See machines.py."""

import json
import re

import pytest

from machines import LINK, SQL, Machine, check, comes, does, refuses, token_in
from support import manual

pytestmark = [pytest.mark.steps, pytest.mark.timeout(3600)]
RELEASE = "ebc1711"
STEPS, RESTART = manual.examples("Upgrading with all daemons stopped")
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install"
PREPARE = f"""set -e; rm -rf /etc/shakenfist; {INSTALL} /old.deb
    cat >/etc/systemd/system/sf-link.service; systemctl enable --now sf-link
    mkdir -p /etc/dropbear ~/.ssh; systemd-run dropbear -FRs; dpkg-deb -x /this.deb /new"""
SSH_KEY = """ssh-keygen -qt ed25519 -N '' -f ~/.ssh/operator; cat ~/.ssh/operator.pub
    printf "%s\\n" "StrictHostKeyChecking accept-new" "IdentityFile ~/.ssh/operator" >~/.ssh/config"""
# The guest names the addresses that answer it on its console, which can be read without a daemon.
WATCHER = """#!/bin/sh
while sleep 1; do
  for address in 10.0.0.1 10.0.0.3; do ping -c 1 -W 1 $address >/dev/null && echo "reached $address"; done
done >/dev/console 2>&1 &
"""
GATEWAY, MEMBER = "10.0.0.1", "10.0.0.3"
IMAGE = "1@sf://upload/system/tiny"


def guests(machines: list[Machine]) -> str:
    return "".join(machine.run("pgrep -f '^[^ ]*qemu-system.* guest=sf-[0-9a-f]{8}-[0-9a-f]{8}-'").stdout
                   for machine in machines)


def expect_pings(machine: Machine, address: str) -> None:
    log = does("the watcher has a console", machine, "cat /srv/console_path").strip()
    size = int(machine.run(f"stat -c %s {log}").stdout)
    comes(f"the watcher reaches {address}", machine, f"tail -c +{size + 1} {log} | grep -F 'reached {address}'", 300)


@pytest.fixture(scope="module")
def machines(boot, deb_of, tiny) -> list[Machine]:
    return boot("first", "second", "third", files={"old.deb": deb_of(RELEASE), "tiny.qcow2": tiny},
                without=("mariadb.service",))


def test_the_old_release_runs_an_instance_and_a_group(machines: list[Machine]) -> None:
    first, second, third = machines
    for machine in machines:
        does(f"{machine.name} has the old package", machine, PREPARE, typed=LINK)
    key = does("the operator has an SSH key", first, SSH_KEY)
    for machine in machines:
        does(f"{machine.name} accepts it", machine, "cat >~/.ssh/authorized_keys", typed=key)
    for machine in (second, third):
        token = token_in(does("there is a first node", first, "sf-node setup --yes"))
        does(f"{machine.name} joins", machine, f"sf-node join {token}")
    does("the guests are created on two nodes", first, f"""set -e; cat >/watcher.sh
        sf artifact upload /tiny.qcow2 tiny; sf network create front 10.0.0.0/24
        sf instance create watcher 1 128 -d {IMAGE} -n front@10.0.0.2 -u /watcher.sh -p second
        sf group create web 1 128 -d {IMAGE} -n front --keep 1""", typed=WATCHER)
    uuid = json.loads(first.run("sf --json instance show watcher").stdout)["uuid"]
    (second.disk / "console_path").write_text(f"/srv/shakenfist/instances/{uuid}/console.log")
    expect_pings(second, MEMBER)
    (first.disk / "guests").write_text(guests(machines))
    check("both guests have a process", len(guests(machines).split()) == 2, guests(machines))


def test_sf_upgrade_refuses_and_prints_the_steps(machines: list[Machine]) -> None:
    first = machines[0]
    refuses("it names the old nodes", first, f"/new/usr/bin/sf-upgrade /this.deb {first.address}",
            r"(?s)needs 0\.7\.0 or later.*first \(0\.1\.0.*second.*third.*systemctl stop sf-node")


def test_a_new_daemon_does_not_start_beside_the_old_ones(machines: list[Machine]) -> None:
    third = machines[2]
    does("one node gets the new package", third, f"systemctl stop sf-node; {INSTALL} /this.deb")
    refuses("its daemon prints the steps", third, "timeout 60 sf-node run", r"first \(0\.1\.0.*Stop sf-node on all")
    does("the schema is as before", third, f"{SQL} -Ne 'SELECT MAX(version) FROM schema_version' | grep -x 23")


def test_guests_run_through_the_steps_of_the_manual(machines: list[Machine]) -> None:
    for step in STEPS.replace("sudo ", "").splitlines():
        command = re.sub(r"apt install \S+", f"{INSTALL} /this.deb", step)
        for machine in machines[:1] if "on one node" in step else machines:
            does(f"{machine.name}: {step}", machine, command)
        if "stays stopped" in step:
            check("no daemon runs", all(machine.run("systemctl is-active sf-node").returncode for machine in machines))
            expect_pings(machines[1], MEMBER)
    comes("all nodes have the new release", machines[0],
          "test $(sf --simple node list | grep -cF $(sf --version | cut -c4-)) = 3")
    expect_pings(machines[1], GATEWAY)


def test_the_replicas_restart_and_the_cluster_is_secured(machines: list[Machine]) -> None:
    first = machines[0]
    does("the replicas restart", first, RESTART.replace("admin@n1", first.address))
    for machine in machines:
        comes("all replicas are ready", machine, "sf-node database")
        does(f"the replica on {machine.name} offers TLS", machine, "sf-node encrypt database")
    does("the mesh is encrypted, and the database closed", first, "sf-node encrypt mesh && sf-node database close")


def test_the_same_guests_run_and_new_ones_start(machines: list[Machine]) -> None:
    first, second, _ = machines
    for address in (GATEWAY, MEMBER):
        expect_pings(second, address)
    check("no guest has restarted", guests(machines) == (first.disk / "guests").read_text(), guests(machines))
    comes("the group is ready", first, "sf --simple group show web | grep -x members_ready:1")
    does("a new instance starts from the old upload", first, f"sf instance create new 1 128 -d {IMAGE} -n front")
