# SPDX-License-Identifier: Apache-2.0
"""Of three machines, one is the network node and has the writing replica. It gets one fault at a time.

Contained       After 60 s, changes, new instances, downloads, DHCP, DNS and NAT work on the healthy nodes.
Named           A fault that harms anybody after two minutes is in the status, with its node, a remedy and an alert.
Healed          Two minutes after its end, all works, or the status names a command that helps. No data is lost.
No false alarm  A tenant's queue, full quota, bad image or hung guest marks no node as sick.

The cases share a cluster, and each can also run alone. A case goes on after a broken rule, and leaves the journals in
build/sick-CASE.log. See machines.py and sick_*.py.
"""

import pathlib
import re
import subprocess
import time
from collections.abc import Iterator

import pytest

from disks import MachineWithDisk
from machines import Machine, check, comes, does, have_equal_copies, log_of, wait_for
from rented import enter_namespace, namespaces_restored
from replicas import OF_REQUESTS, form_cluster, install
from sick_alerts import SCRAPE_INTERVAL, Alerts
from sick_faults import FAULTS, Fault, repeated
from sick_probes import OUTSIDE, Users, call, failures_of, request, until

pytestmark = pytest.mark.timeout(3600)
ROOT = pathlib.Path(__file__).resolve().parents[2]
CONTAINED_AFTER, NAMED_AFTER, HEALED_AFTER = 60, 120, 120
PATIENCE, PATIENCE_IF_SLOW = 30, 90  # Seconds that a user waits for one result.
OF_TENANTS = {"InstancesInError", "GroupIncomplete"}


def sleep_until(moment: float) -> None:
    time.sleep(max(moment - time.monotonic(), 0))


def set_up(machines: list[Machine]) -> None:
    for machine in machines:
        install(machine)
    form_cluster(*machines)
    does("there is an image", machines[1], "sf image add tiny /tiny.qcow2")


class Trial:
    def __init__(self, machines: list[Machine], promtool: str) -> None:
        self.machines, self.promtool = machines, promtool
        self.sick, *self.healthy = machines
        self.home = self.healthy[0]
        self.users = Users(self.sick, self.healthy)
        self.case = ""
        self.broken: list[str] = []

    def expect(self, rule: str, complaints: object) -> None:
        if complaints:
            self.broken.append(f"{self.case}: {rule}: {complaints}")
            print(f"         BROKEN: {self.broken[-1]}", flush=True)
        else:
            check(f"{self.case}: {rule}", True)

    def call(self, method: str, path: str, body: dict | None = None) -> dict:
        return call(self.home, time.monotonic() + PATIENCE_IF_SLOW, method, path, body)

    def problems(self, but: set[str], with_notices: bool = False) -> list[dict]:
        """The page shows this response."""
        status = self.call("GET", "/status")
        found = status["problems"] + (status.get("notices", []) if with_notices else [])
        return [one for one in found if one["name"] not in but]

    def give_duties(self) -> None:
        """The nodes return to the first replica by themselves, but the network role does not move back."""
        def has(node: Machine, metric: str) -> bool:
            return f"\nshakenfist_{metric} 1\n".encode() in request(node, "GET", "/metrics")[1]

        if not has(self.sick, "network_services_serving"):
            for node in sorted(self.healthy, key=lambda node: has(node, "network_services_serving")):
                self.call("POST", f"/nodes/{node.name}/drain")
            wait_for(lambda: has(self.sick, "network_services_serving"), 180, "the role returns",
                     lambda: log_of(self.machines))
            for node in self.healthy:
                self.call("POST", f"/nodes/{node.name}/undrain")
            self.users.new_record(time.monotonic() + PATIENCE_IF_SLOW)
        writer = f'database_host_in_use{{host="{self.sick.address}:13306"}}'
        wait_for(lambda: all(has(node, writer) for node in self.machines), 180, "all nodes write to the first replica",
                 lambda: log_of(self.machines))

    def check_contained(self, fault: Fault) -> dict[str, str]:
        """Returns the harm that anybody still suffers after two minutes."""
        began, others = time.monotonic(), self.users.of_healthy_nodes()
        patience = PATIENCE_IF_SLOW if fault.is_slowness else PATIENCE
        failures_of(self.users.of_all_nodes(), PATIENCE)  # Users meet the fault before the cluster has reacted.
        sleep_until(began + CONTAINED_AFTER)
        failures = failures_of(others, patience)
        sleep_until(began + NAMED_AFTER - PATIENCE)
        harm = failures_of(self.users.of_all_nodes(), PATIENCE)
        if patience == PATIENCE:
            failures |= {name: harm[name] for name in harm.keys() & others.keys()}
        self.expect("contained", failures)
        sleep_until(began + NAMED_AFTER)
        return harm

    def check_named(self, fault: Fault, harm: dict[str, str], alerts: Alerts) -> None:
        def complaint() -> str:
            named = [one for one in self.problems(OF_REQUESTS | OF_TENANTS, with_notices=fault.is_slowness)
                     if one["remedy"] and any(self.sick.name in cause for cause in one["causes"])]
            names, printed = {one["name"] for one in named}, self.home.run("sf status").stdout
            if harm and not named:
                return "the status does not name the node"
            if fault.costs_replica and not ("2 of 3 replicas ready" in printed and "DatabaseCopyMissing" in names):
                return "the status does not name the replica"
            if any(one["remedy"] not in printed for one in named):
                return "sf and the page differ"
            silent = names - alerts.active()
            return f"no alert for {silent}" if silent else ""

        self.expect("named", failures_of({"status": lambda end: until(end, complaint)}, SCRAPE_INTERVAL))
        print(f"         harm: {harm}\n{self.home.run('sf status').stdout}", flush=True)

    def await_health(self) -> dict[str, str]:
        """Returns what still fails after two minutes."""
        end = time.monotonic() + HEALED_AFTER
        failures = failures_of({"deletions": self.users.delete_leftovers,
                                "status": lambda end: until(end, lambda: self.problems(OF_REQUESTS))}, HEALED_AFTER)
        probes = self.users.of_all_nodes()
        while (failed := failures_of(probes, PATIENCE)) and time.monotonic() < end:
            probes = {name: probes[name] for name in failed}
            time.sleep(5)
        return failures | failed | failures_of({"deletions": self.users.delete_leftovers}, PATIENCE)

    def check_healed(self) -> None:
        failures = self.await_health()
        remedies = " ".join(one["remedy"] for one in self.problems(OF_REQUESTS))
        if failures and (commands := re.findall(r"`(?:sudo )?(systemctl [\w -]+)`", remedies)):
            does(f"the operator types {commands}, because of {failures}", self.sick, "; ".join(commands))
            failures = self.await_health()
        self.expect("healed", failures)
        self.expect("no data is lost", failures_of({
            "changes": self.users.find_changes, "blocks": self.users.find_blocks,
            "replicas": lambda end: until(end, lambda: not have_equal_copies(self.machines) and "differ")}, PATIENCE))

    def try_fault(self, fault: Fault) -> None:
        self.give_duties()
        alerts = Alerts(self.promtool, self.machines)
        with fault.on(self.sick), repeated(alerts.scrape, SCRAPE_INTERVAL):
            check(f"{self.case} begins at {time.strftime('%T')}", True)
            self.check_named(fault, self.check_contained(fault), alerts)
        self.check_healed()

    def try_tenant(self) -> None:
        alerts, hung = Alerts(self.promtool, self.machines), f"/instances/hung-{self.home.name}"
        bad = {"cpus": 1, "memory": 64, "disk": [{"base": f"{OUTSIDE}/text/bad"}]}
        self.call("POST", "/auth/namespaces", {"namespace": "tenant"})
        self.call("PUT", "/auth/namespaces/tenant/limits", {"instances": 0})
        self.call("POST", "/groups", {"name": "pool", "keep": 0, "instance": bad})
        for number in range(6):
            self.call("POST", "/instances", {"name": f"probe-bad{number}", "placed_on": self.sick.name, **bad})
        self.call("POST", f"{hung}/poweroffsoft")
        refusals, alarms = set(), {}

        def insist() -> None:
            for path, body in (("/groups/pool/take", {"name": "job"}),
                               ("/instances", {"name": "job", "namespace": "tenant", **bad}),
                               (f"{hung}/agent/execute", {"command_line": "true"})):
                text = request(self.home, "POST", path, body)[1].decode()
                refusals.update(re.findall(r'"reason":"(\w+)"', text))

        with repeated(insist, 2):
            for _ in range(NAMED_AFTER // SCRAPE_INTERVAL + 1):
                time.sleep(SCRAPE_INTERVAL)
                alerts.scrape()
                alarms |= {one["name"]: one["causes"] for one in self.problems(OF_TENANTS)}
        self.expect("her requests are refused", {"no_member_ready", "quota_exceeded", "agent_not_ready"} - refusals)
        self.expect("no false alarm", alarms)
        notices = {one["name"] for one in self.call("GET", "/status").get("notices", [])}
        self.expect("no false alert", alerts.active() - OF_TENANTS - notices)
        self.users.delete_leftovers(time.monotonic() + PATIENCE_IF_SLOW)


@pytest.fixture(scope="module")
def cluster(boot, tiny) -> Iterator[Trial]:
    promtool = subprocess.check_output([ROOT / "tests/promtool"], text=True).strip()
    machines = boot("patient", "second", "third", files={"tiny.qcow2": tiny}, without=("mariadb.service",),
                    kind=MachineWithDisk)
    with namespaces_restored("net"):
        enter_namespace(machines[0].lan)
        set_up(machines)
        made = Trial(machines, promtool)
        failures = failures_of(made.users.of_all_nodes(), 300)
        check("all probes pass without a fault", not failures, failures)
        comes("all replicas are ready", made.home, "sf-node database")
        yield made


@pytest.fixture
def trial(cluster: Trial, case: str) -> Iterator[Trial]:
    since = int(time.time())
    cluster.case, cluster.broken = case, []
    yield cluster
    journals = (machine.run(f"journalctl -S @{since}").stdout for machine in cluster.machines)
    (ROOT / f"build/sick-{case}.log").write_text("".join(journals))


@pytest.mark.parametrize("case", ["tenant"])
def test_there_is_no_false_alarm(trial: Trial) -> None:
    trial.try_tenant()
    assert trial.broken == []


@pytest.mark.parametrize("case", FAULTS)
def test_a_fault_is_contained_named_and_healed(trial: Trial, case: str) -> None:
    trial.try_fault(FAULTS[case])
    assert trial.broken == []
