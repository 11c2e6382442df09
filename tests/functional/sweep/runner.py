# SPDX-License-Identifier: Apache-2.0
"""Takes the steps of a sweep on a node with libvirt's test driver, and records what each costs."""

import bisect
import collections
import contextlib
import dataclasses
import json
import pathlib
import re
import shlex
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from support import disk_images
from support.client import SSH_KEY, patience
from support.cluster import SF, Node, cluster, wait_for
from support.farm import OPTIONS
from support.query_log import QueryLog, Statements
from support.sf_program import SfCommands
from support.socket_agents import SocketAgents
from sweep import api_steps, sf_steps
from sweep.expected import PERIODIC
from sweep.population import TENANT, Population, Shape
from sweep.steps import Agent, Api, Measured, Sf, SpareNode, Sql, Step, Until

STEPS: list[Step] = [*api_steps.STEPS, *sf_steps.STEPS]
UUID = re.compile(r"\w{8}(?:-\w{4}){3}-\w{12}")


@dataclasses.dataclass
class Cost:
    began: float
    seconds: float
    requests: int
    returned: int  # the rows of a list, and 1 for any other step
    # These include the work that the node does until the next step begins, but nothing periodic.
    statements: Statements = dataclasses.field(default_factory=Statements)


Round = dict[str, Cost]  # by the name of the step


class Values(dict[str, Any]):
    def __init__(self, suffix: int, **values: Any) -> None:
        super().__init__(values)
        self.suffix = suffix

    def __missing__(self, name: str) -> str:
        return f"{name}-r{self.suffix}"

    def fill(self, template: Any) -> Any:
        match template:
            case str():
                return template.format_map(self)
            case list():
                return [self.fill(part) for part in template]
            case dict():
                return {key: self.fill(part) for key, part in template.items()}
        return template


class Sweep(SfCommands):
    def __init__(self, node: Node, log: QueryLog, directory: pathlib.Path, shape: Shape) -> None:
        self.node, self.log, self.directory = node, log, directory
        self.agents = SocketAgents(directory)
        self.admin, self.client = node.client(), node.client(TENANT, "secret")
        self.admin.call("POST", "/auth/namespaces", {"namespace": TENANT, "key_name": "k", "key": "secret"})
        self.admin.call("PUT", f"/auth/namespaces/{TENANT}/limits", dict.fromkeys(
            ("instances", "cpus", "memory", "disk", "networks", "addresses"), 10_000_000))
        self.image = cluster().images.offer("/sweep/image", disk_images.qcow2())
        self.population = Population(node, self.client, self.image, shape)
        self.rounds = 0
        self.values = Values(0)

    def grow(self, instances: int) -> None:
        self.node.stop()
        self.population.grow(instances)
        self.node.start()
        for client in (self.admin, self.client):
            client.log_in()

    def run_round(self) -> Round:
        """Takes all steps. They delete what they create."""
        self.rounds += 1
        self.values = Values(self.rounds, node=self.node.name, url=self.node.url, image=self.image, team=TENANT,
                             image_blob=self.population.image, directory=self.directory, ssh_key=SSH_KEY)
        for name, content in sf_steps.FILES.items():
            (self.directory / name).write_bytes(
                content if isinstance(content, bytes) else self.values.fill(content).encode())
        costs, seen = Round(), collections.Counter[str]()
        with self.log.recording() as statements:
            for step in STEPS:
                if not isinstance(step, Measured):
                    self.prepare(step)
                    continue
                seen[step.name] += 1
                costs[step.name + f" ({seen[step.name]})" * (seen[step.name] > 1)] = self.measure(step)
        ordered = list(costs.values())
        for statement in statements:
            after = bisect.bisect(ordered, statement.began, key=lambda cost: cost.began)
            if after and not statement.is_refresh and not PERIODIC.match(statement.text):
                ordered[after - 1].statements.append(statement)
        return costs

    def prepare(self, step: Step) -> None:
        match step:
            case Until(path, condition, keep):
                def is_met() -> bool:
                    self.values[keep] = self.client.call("GET", self.values.fill(path))
                    return bool(condition(self.values[keep]))
                wait_for(is_met, 60, f"the condition for {path}", lambda: self.values[keep])
            case Sql(statement):
                self.population.sql(self.values.fill(statement))
            case Agent(instance):
                name = self.values.fill(instance)
                self.agents.start(self.node, self.client.show(name)["uuid"])
                wait_for(lambda: (self.client.show(name)["agent_state"] or "").startswith("ready"), 60,
                         f"the agent of {name} is ready", self.node.tail)
            case SpareNode(name):
                self.population.add_node(self.values.fill(name), heartbeat="t.heartbeat - 60")

    def measure(self, step: Api | Sf) -> Cost:
        is_command = isinstance(step, Sf)
        requests_before = self.count_requests() if is_command else 0
        began = time.time()  # The query log has this clock.
        response = self.command(step) if isinstance(step, Sf) else self.request(step)
        seconds = time.time() - began
        requests = self.count_requests() - requests_before - 1 if is_command else 1  # The count is a request, too.
        with contextlib.suppress(ValueError):
            response = json.loads(response)
        self.values[step.keep] = response
        return Cost(began, seconds, requests, count_rows(response) if step.lists else 1)

    def count_requests(self) -> int:
        return int(self.node.figure("http_requests_total"))

    def request(self, step: Api) -> str:
        client = self.admin if step.admin else self.client
        method, path = self.values.fill(step.line).split()
        answer = client.insist(method, path, self.values.fill(step.body))
        if answer.status != step.status:
            raise client.wrong(method, path, answer, step.status)
        return answer.text

    def command(self, step: Sf) -> str:
        environment = self.environment(self.admin if step.admin else None, HOME=str(self.directory))
        done = subprocess.run([SF, *shlex.split(self.values.fill(step.line))], env=environment, input="",
                              capture_output=True, errors="replace", timeout=patience(60))
        if done.returncode != step.status:
            raise AssertionError(f"{done}\n{self.node.tail()}")
        return done.stdout.strip()


def count_rows(response: Any) -> int:
    """Counts the entries of a list, the lines of a text, or the objects that another response names."""
    if isinstance(response, dict):
        return max(1, len(set(UUID.findall(json.dumps(response)))))
    return max(1, len(response if isinstance(response, list) else response.splitlines()))


@contextlib.contextmanager
def open_sweep(shape: Shape) -> Iterator[Sweep]:
    name = f"sweep-{shape.name[:3].lower()}"
    node = Node(cluster().bed, "h4", name=name, database=name.replace("-", "_"), port=15300, storage=f"/srv/{name}",
                NODE_LOST_GRACE="3600", **OPTIONS)
    cluster().nodes.append(node)
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(QueryLog(node))
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        node.bootstrap()
        node.start()
        stack.callback(lambda: node.tool("clear-host").check_returncode())
        stack.callback(node.stop)
        yield Sweep(node, log, directory, shape)
