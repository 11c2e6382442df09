# SPDX-License-Identifier: Apache-2.0
"""The counts of rows, statements and requests do not grow with the objects that a step does not name.
tests/bench/sweep also measures the times."""

import collections
import re
import unittest

from support import manual
from support.cluster import cluster, core, gate
from support.openapi import Description
from sweep import api_steps, sf_steps
from sweep.expected import WITH_THE_CLUSTER, WITH_THE_TENANT, Expected
from sweep.population import Shape
from sweep.runner import Cost, open_sweep
from sweep.steps import Api, Sf

pytestmark = gate
SMALL, LARGE = 50, 500
AIM = 1.2
# A small table may be scanned or not, and a command may poll more often. But the large cluster has at least 90 more
# objects of each kind, so whatever reads them all, or one at a time, exceeds this.
SLACK = 50
TRIES = 3  # One must pass, because a step may coincide with rare periodic work.


@core
class Coverage(unittest.TestCase):
    """A new endpoint or command needs a step, or a reason in NOT_SWEPT."""

    def check(self, existing: set[str], swept: set[str], not_swept: dict[str, str]) -> None:
        self.assertEqual(sorted(not_swept), sorted(existing - swept))

    def test_each_endpoint_has_a_step(self) -> None:
        description = Description(cluster().node.client().call("GET", "/openapi.json"))
        routes = {f"{route.method} {route.path}" for route in description.routes}

        def route_of(step: Api) -> str:
            line = step.line.partition("?")[0]
            fitting = (route for route in routes if re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), line))
            return min(fitting, key=lambda route: route.count("{"))

        self.check(routes, {route_of(step) for step in api_steps.STEPS if isinstance(step, Api)}, api_steps.NOT_SWEPT)

    def test_each_command_has_a_step(self) -> None:
        headings = re.findall(r"(?m)^#+ `sf ([a-z -]+)`$", manual.page("reference.md"))
        commands = set(headings) - {heading.split()[0] for heading in headings if " " in heading}
        lines = [re.sub(r"^(--json|--async \w+) ", "", step.line) + " "
                 for step in sf_steps.STEPS if isinstance(step, Sf)]
        self.assertIn("instance create", commands)
        self.check(commands, {command for command in commands if any(line.startswith(f"{command} ") for line in lines)},
                   sf_steps.NOT_SWEPT)


def counts(step: str, cost: Cost, expected: list[Expected]) -> dict[str, tuple[int, str]]:
    """Each count, with its statement. Unlike sums, these hardly depend on how long the step takes."""
    unexpected = [one for one in cost.statements if not any(rule.covers(step, one) for rule in expected)]
    repeats = collections.Counter(one.pattern for one in cost.statements)
    return {"rows of a statement": max(((one.examined, one.pattern) for one in unexpected), default=(0, "")),
            "repeats of a statement": max(((count, pattern) for pattern, count in repeats.items()), default=(0, "")),
            "requests": (cost.requests, "")}


def describe_growth(step: str, small: Cost, large: Cost, expected: list[Expected]) -> str:
    before, after = counts(step, small, expected), counts(step, large, expected)
    lines = []
    for name, (count, statement) in after.items():
        per_row = 1 if name == "requests" else large.returned / small.returned
        if count > AIM * per_row * before[name][0] + SLACK:
            lines.append(f"{step}: {name}: {before[name][0]}, then {count}: {statement}")
    return "\n".join(lines)


class Growth(unittest.TestCase):
    def check(self, shape: Shape, expected: list[Expected]) -> None:
        with open_sweep(shape) as sweep:
            sweep.grow(SMALL)
            small = sweep.run_round()
            sweep.grow(LARGE)
            suspects = dict.fromkeys(small, "")
            for _ in range(TRIES):
                large = sweep.run_round()
                suspects = {step: growth for step in suspects
                            if (growth := describe_growth(step, small[step], large[step], expected))}
                if not suspects:
                    break
        self.assertFalse(suspects, "\n" + "\n".join(suspects.values()))
        self.assertGreaterEqual(large["GET /blobs"].returned, LARGE)
        self.assertGreaterEqual(large["GET /blobs"].statements.examined, LARGE)

    def test_beside_many_tenants(self) -> None:
        self.check(Shape.MANY_TENANTS, WITH_THE_CLUSTER)

    def test_in_one_large_tenant(self) -> None:
        self.check(Shape.ONE_TENANT, WITH_THE_CLUSTER + WITH_THE_TENANT)
