# SPDX-License-Identifier: Apache-2.0
"""A cluster of `sf-node setup` without guests, and the rules that its database keeps under any fault.

* No acknowledged change is lost, and the replicas end up equal.
* The status does not say that all is well while a replica has been out of service for two minutes.
* Five minutes after the faults end, everything works, or the status names a command that helps.
"""

import contextlib
import functools
import itertools
import json
import pathlib
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from disks import MachineWithDisk
from machines import PLAIN_SETUP, SQL, Machine, does, have_equal_copies, log_of, token_in, wait_for
from sick_faults import between, repeated
from sick_probes import KEY, VALUE, call, request

NAMED_AFTER, HEALED_AFTER = 120, 300
DATA = "/srv/shakenfist/database"
OF_REQUESTS = {"ApiErrors", "ApiSlow"}  # These name no cause, and outlast it.
OF_DATABASE = {"DatabaseAway", "DatabaseCopyMissing"}


def install(machine: MachineWithDisk, package: str = "/this.deb") -> None:
    does(f"{machine.name} has the package", machine,
         f"set -e; rm -rf /etc/shakenfist; dpkg -i {package}; echo VIRT_TYPE=qemu >>/etc/shakenfist/node.conf")
    machine.flush()


def install_next_mariadb(machine: MachineWithDisk) -> None:
    sources = subprocess.check_output(["bash", "-c", ". ../vagrant/debian.sh; debian_sources trixie"],
                                      cwd=pathlib.Path(__file__).parents[1], text=True)
    machine.run("cat >>/etc/hosts", typed=pathlib.Path("/etc/hosts").read_text())  # The file may name apt's mirror.
    does(f"{machine.name} gets the MariaDB of Debian 13", machine, """set -e; export DEBIAN_FRONTEND=noninteractive
        cat >/etc/apt/sources.list.d/next.list; apt-get -qq update
        apt-get -qy --no-install-recommends install mariadb-server-core mariadb-client-core galera-4 socat \\
          shakenfist mariadb-server- mariadb-client-""", typed=sources, online=True)
    machine.flush()


def form_cluster(first: Machine, *others: Machine) -> None:
    does("there is a first node", first,
         f"{PLAIN_SETUP} && SHAKENFIST_SYSTEM_KEY={KEY} sf-node bootstrap-system-key")
    for machine in others:
        does(f"{machine.name} joins", machine, f"sf-node join {token_in(first.run('sf-node setup').stdout)}")


def galera(machine: Machine, name: str) -> str:
    """Returns a status variable of the machine's replica, or "" if that does not answer."""
    row = machine.run(f"""timeout 5 {SQL} -Ne "SHOW STATUS LIKE 'wsrep_{name}'" """).stdout
    return row.partition("\t")[2].strip()


def is_synced(machine: Machine) -> bool:
    return galera(machine, "local_state_comment") == "Synced"


def has_logged(machine: Machine, text: str) -> bool:
    return text in machine.run("journalctl -u sf-database -o cat").stdout


def boot(*machines: Machine) -> None:
    """Does not wait for the daemons, which may wait for the database."""
    for machine in machines:
        machine.boot(until=("starting", "running", "degraded"))


def reboot(machine: Machine) -> None:
    machine.shut_down()
    boot(machine)


def unwatched(machine: Machine) -> contextlib.AbstractContextManager:
    """Stretches the seconds between two looks at the disk, so that a change meets the full disk first."""
    watcher = "$(pgrep -u sf-database -ox sf-node)"
    return between(machine, f"kill -STOP {watcher}", f"kill -CONT {watcher}")


def cut_power(*machines: MachineWithDisk) -> None:
    """All lose their power at the same moment, and boot again."""
    for machine in machines:
        machine.freeze()
    for machine in machines:
        machine.cut_power()
    boot(*machines)


def is_well(machine: Machine) -> bool:
    """The status may still report the power cuts that the test has caused."""
    problems = status_of(machine)
    return problems is not None and problems.keys() <= {"UncleanStarts"}


def status_of(machine: Machine, kind: str = "problems") -> dict[str, str] | None:
    """Returns the causes and the remedy of each problem or notice, or None without a response."""
    code, text = request(machine, "GET", "/status")
    if code != 200:
        return None
    return {one["name"]: "\n".join([*one["causes"], one["remedy"]])
            for one in json.loads(text)[kind] if one["name"] not in OF_REQUESTS}


class Attempt(NamedTuple):
    began: float
    passed: bool


class Ledger:
    """Makes changes, and remembers those that got a 200. It repeats no request."""

    def __init__(self) -> None:
        self.numbers = itertools.count()
        self.namespaces: set[str] = set()
        self.with_value: set[str] = set()
        self.attempts: list[Attempt] = []

    def change(self, node: Machine) -> str | None:
        name, began = f"change-{next(self.numbers)}", time.monotonic()
        passed = request(node, "POST", "/auth/namespaces", {"namespace": name})[0] == 200
        self.attempts.append(Attempt(began, passed))
        if passed:
            self.namespaces.add(name)
        return name if passed else None

    def grow(self, node: Machine) -> None:
        """Makes the files of the database grow. It gives up at the first failure."""
        for _ in range(20):
            name = self.change(node)
            if not name or request(node, "PUT", f"/auth/namespaces/{name}/metadata/key", {"value": VALUE})[0] != 200:
                return
            self.with_value.add(name)

    def share_of_next(self, count: int) -> float:
        """Waits for this many attempts of other threads, and returns the share that has passed."""
        now = time.monotonic()

        def results() -> list[bool]:
            return [attempt.passed for attempt in self.attempts if attempt.began > now]

        wait_for(lambda: len(results()) >= count, count * 12, "the clients have made their attempts")
        passed = sum(results()[:count])
        print(f"{passed} of {count} changes have passed")
        return passed / count

    def lost(self, node: Machine) -> set[str]:
        get = functools.partial(call, node, time.monotonic() + 120, "GET")
        lost = self.namespaces - {one["name"] for one in get("/auth/namespaces")}
        stored = {name: get(f"/auth/namespaces/{name}/metadata") for name in self.with_value - lost}
        return lost | {name for name, metadata in stored.items() if metadata != {"key": VALUE}}


class Cluster:
    """The first machine has the writing replica, and the last one gives full transfers."""

    def __init__(self, machines: list[Machine]) -> None:
        self.machines, self.ledger = machines, Ledger()
        self.last_synced: dict[Machine, float] = {}
        self.unreported: set[str] = set()
        form_cluster(*machines)
        self.wait(self.works, "the new cluster works")

    def describe(self) -> str:
        return "".join(f"{machine.name}: {status_of(machine)}\n" for machine in self.machines) + log_of(self.machines)

    def wait(self, condition: Callable[[], object], what: str, seconds: float = NAMED_AFTER) -> None:
        wait_for(condition, seconds, what, self.describe)
        print(time.strftime("%T"), what, flush=True)

    def wait_for_problem(self, node: Machine, pattern: str) -> None:
        self.wait(lambda: re.search(pattern, "\n".join((status_of(node) or {}).values())), f"the status says {pattern}")

    def works(self) -> bool:
        return all(is_synced(node) and self.ledger.change(node) and is_well(node) for node in self.machines)

    @contextlib.contextmanager
    def in_use(self) -> Iterator[None]:
        """Each node gets changes during this context. All rules are checked at its end."""
        self.last_synced = dict.fromkeys(self.machines, time.monotonic())
        with repeated(self.audit_status, 10):
            with contextlib.ExitStack() as clients:
                for node in self.machines:
                    clients.enter_context(repeated(functools.partial(self.ledger.change, node), 1))
                yield
            self.await_healing()
        assert not self.ledger.lost(self.machines[0]), "acknowledged changes are lost"
        self.wait(lambda: have_equal_copies(self.machines), f"all replicas have {len(self.ledger.namespaces)} changes")
        assert not self.unreported, f"the status has hidden that replicas were out of service: {self.unreported}"

    def audit_status(self) -> None:
        for machine in self.machines:
            is_overdue = time.monotonic() - self.last_synced[machine] > NAMED_AFTER
            reports = [status_of(node) for node in self.machines] if is_overdue else []
            if is_synced(machine):
                self.last_synced[machine] = time.monotonic()
            elif any(report is not None and not OF_DATABASE & report.keys() for report in reports):
                self.unreported.add(machine.name)

    def await_healing(self) -> None:
        deadline = time.monotonic() + HEALED_AFTER
        while time.monotonic() < deadline:
            if self.works():
                return
            time.sleep(3)
        for problem in (status_of(self.machines[-1]) or {}).values():
            commands = re.findall(r"`sudo (systemctl [\w -]+)`", problem)
            for command, machine in itertools.product(commands, self.machines):
                if machine.name in problem:
                    does(f"the operator types {command} on {machine.name}", machine, command)
        self.wait(self.works, "the commands of the status have helped")


NewCluster = Callable[..., Cluster]
