# SPDX-License-Identifier: Apache-2.0
"""Watches a cluster of `sf-node setup` with Debian's Prometheus and Postfix, and types the remedies of its status.

Both servers are installed inside a machine, whose network leads nowhere.
"""

import json
import pathlib
import re
import urllib.parse
from collections.abc import Callable

import pytest

from disks import MachineWithDisk
from machines import Machine, check, comes, does, refuses, wait_for
from replicas import form_cluster, install
from sick_faults import between, frozen, slow_disk
from support import manual

pytestmark = pytest.mark.timeout(1800)
CONFIG = "/etc/prometheus/prometheus.yml"


@pytest.fixture(scope="module")
def cluster(boot: Callable[..., list[Machine]]) -> list[Machine]:
    machines = boot("n1", "n2", "n3", without=("mariadb.service",), kind=MachineWithDisk)
    for machine in machines:
        install(machine)
    form_cluster(*machines)
    comes("all is well", machines[0], "sf --local status")
    return machines


def install_server(machine: Machine, package: str) -> None:
    """Only the download runs in the network of this machine."""
    machine.run("cat >>/etc/hosts", typed=pathlib.Path("/etc/hosts").read_text())  # The file may name apt's mirror.
    apt = f"DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install {package}"
    does(f"{package} is downloaded", machine, f"{apt} --download-only", online=True)
    does(f"{package} is installed", machine, f"{apt} --no-download && systemctl start {package}")


def problems(machine: Machine) -> dict[str, dict]:
    status = json.loads(machine.run("sf --local --json status").stdout or '{"problems": [{"name": "no status"}]}')
    return {problem["name"]: problem for problem in status["problems"]}


def await_problem(machine: Machine, name: str, symptoms: set[str]) -> str:
    """Waits until the status has this problem, and none of its symptoms. Returns the command of its remedy."""
    found = wait_for(lambda: name in (now := problems(machine)) and not symptoms & now.keys() and now[name], 300,
                     f"the status has {name}", lambda: machine.run("sf --local status").stdout)
    print(machine.run("sf --local status").stdout, flush=True)
    return re.search("`(?:sudo )?(.*?)`", found["remedy"])[1]


def test_prometheus_scrapes_by_the_manual(cluster: list[Machine]) -> None:
    first = cluster[0]
    trust, rules, job, reload = (block.replace("sudo ", "") for block in manual.examples("Prometheus"))
    key, instances_job = (block.replace("sudo ", "") for block in manual.examples("What each instance uses"))
    install_server(first, "prometheus")
    does("a team has an instance", first,
         "sf namespace create team1 && sf --namespace team1 instance create box 1 128 -d 1")
    config = first.run(f"cat {CONFIG}").stdout.replace("rule_files:\n", f"rule_files:\n{rules}")
    does("Prometheus is set up", first, f"set -e; cat >{CONFIG}; {trust}{key}{reload}",
         typed=config + (job + instances_job).replace("192.0.2.", "10.98.0."))

    def ask(path: str) -> dict:
        return json.loads(first.run(f"curl -s 'http://localhost:9090/api/v1/{path}'").stdout or "{}").get("data", {})

    def values(query: str) -> list[str]:
        return [one["value"][1] for one in ask(f"query?query={urllib.parse.quote(query)}").get("result", [])]

    wait_for(lambda: values('up{job=~"shakenfist|instances"}') == ["1"] * 6, 120, "both jobs scrape all nodes",
             lambda: ask("targets"))
    check("they use HTTPS", all(target["scrapeUrl"].startswith("https:") for target in ask("targets")["activeTargets"]
                                if ":13000" in target["scrapeUrl"]))
    wait_for(lambda: values("count(shakenfist_instance_memory_bytes)") == ["1"], 120, "it has the instance's figures")
    wait_for(lambda: {rule["health"] for rule in ask("rules")["groups"][0]["rules"]} == {"ok"}, 60,
             "all rules are evaluated", lambda: ask("rules"))
    check("no alert fires", not values('ALERTS{alertstate="firing", severity!="notice"}'), ask("alerts"))
    refuses("its key changes nothing", first, "sf --namespace team1 --key $(cat /etc/prometheus/team1.key) instance "
            "delete box", "read-only")
    with between(cluster[2], "systemctl stop sf-node", "systemctl start sf-node"):
        wait_for(lambda: values('ALERTS{alertname="ShakenFistNodeDown"}'), 120, "a stopped node raises its alert")
    does("it is no longer needed", first, "systemctl stop prometheus; sf --namespace team1 instance delete box")


def test_postfix_with_its_default_certificate_accepts_a_mail(cluster: list[Machine]) -> None:
    sender, _, relay = cluster
    # An image may have the package ssl-cert without its key. Postfix would then be installed without TLS.
    relay.run("make-ssl-cert generate-default-snakeoil")
    install_server(relay, "postfix")
    does("it takes mail for root, and cannot relay", relay,
         "postconf mydestination=school.example default_transport=error relay_transport=error "
         "smtpd_tls_received_header=yes && systemctl restart postfix")
    notify = f"sf-node notify --smtp smtp://{relay.address} --from cloud@school.example --test --mail"
    comes("it accepts the test message", sender, f"{notify} root@school.example", 60)
    comes("the mail came by TLS", relay, "grep -q 'using TLS' /var/mail/root && grep -q '^Subject: .*test message' "
          "/var/mail/root && grep -q '^Return-Path: <cloud@school.example>' /var/mail/root", 60)
    said = sender.run(f"{notify} ops@elsewhere.example; sf-node notify --off").stdout
    check("its refusal is quoted", re.search("FAILED: .*Relay access denied", said), said)


def test_the_remedy_for_a_hung_virtlogd_works(cluster: list[Machine]) -> None:
    first, sick, _ = cluster
    does("a guest runs", first, "sf instance create old 1 128 -d 1 -p n2")
    guest = sick.run("pidof qemu-system-x86_64").stdout.strip()
    with frozen("virtlogd", sick):
        first.run("sf --async continue instance create new 1 128 -d 1 -p n2")
        command = await_problem(first, "VirtlogdHung", {"CannotBuild", "NoProgress", "NothingReconciled"})
        does(f"the operator types {command}", sick, command)
        comes("all is well again", first, "sf --local status")
    does("the guest has kept running", sick, f"kill -0 {guest}")
    does("the instances are no longer needed", first, "sf instance delete old new")


def test_the_remedy_for_a_stopped_database_works(cluster: list[Machine]) -> None:
    for machine in reversed(cluster):
        does(f"the replica on {machine.name} stops", machine, "systemctl stop sf-database")
    wait_for(lambda: "CannotServeNetworks" in cluster[1].run("curl -sk https://localhost:13000/healthz").stdout, 120,
             "a node has the symptom")
    command = await_problem(cluster[0], "DatabaseAway", {"CannotServeNetworks"})
    for machine in cluster:
        does(f"the operator types {command}", machine, command)
    comes("all is well again", cluster[0], "sf --local status", 300)


def test_the_remedy_for_a_link_that_drops_large_packets_works(cluster: list[Machine]) -> None:
    drop = ("nft 'table netdev narrow { chain out { type filter hook egress device eth0 priority 0;"
            " meta length > 1414 drop; }; }'")
    with between(cluster[2], f"ip link set eth0 gso_max_segs 1 && {drop}", "nft delete table netdev narrow"):
        command = await_problem(cluster[0], "MeshLosesFrames", {"NodeDown"})
        for machine in cluster:
            does(f"the operator types {command}", machine, command.replace("NIC", "eth0").replace("MTU", "1400"))
        comes("all is well again", cluster[0], "sf --local status", 300)


def test_a_desynced_replica_is_blamed_on_its_slow_disk(cluster: list[Machine]) -> None:
    with slow_disk(cluster[0]):
        does("the operator looks for the busy guest", cluster[1],
             await_problem(cluster[1], "ReplicaDesynced", {"ReplicaDegraded"}))
    comes("all is well once the disk is idle", cluster[1], "sf --local status", 600)
