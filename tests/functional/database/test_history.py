# SPDX-License-Identifier: Apache-2.0
"""The past jobs of other tenants do not make a job cost more."""

import collections
import pathlib
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from support.cluster import Node, cluster, gate
from support.farm import OPTIONS, Farm, Tenant
from support.query_log import QueryLog

pytestmark = gate
JOBS = 480
TRIES = 3  # The cheapest one counts, because the log includes the node's periodic work.


class History(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(cluster().bed, "h4", name="history", port=14660, storage="/srv/history", **OPTIONS)
        cluster().nodes.append(self.node)
        self.log = self.enterContext(QueryLog(self.node))
        self.node.bootstrap()
        self.node.start()
        self.addCleanup(lambda: self.node.tool("clear-host").check_returncode())
        self.addCleanup(self.node.stop)
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tenant = Tenant([self.node], cluster().images, directory)
        self.tenant.open_pool(1)
        self.addCleanup(self.tenant.close_pool)

    def costs(self) -> dict[str, tuple[int, str]]:
        """The examined rows of each step, and its worst statements."""
        samples = collections.defaultdict(list)

        def record(name: str, step: Callable[..., Any], *arguments: str) -> Any:
            with self.log.recording() as statements:
                result = step(*arguments)
            samples[name].append((statements.examined, statements.worst()))
            samples["refresh"] += [(one.examined, one.text) for one in statements if "'now'" in one.text]
            return result

        def take() -> str:
            taken = self.tenant.take()
            self.tenant.await_pool()
            return taken

        for _ in range(TRIES):
            # A refresh lists the rows that have changed in the last 30 s.
            for table in ("instances", "interfaces"):
                self.node.bed.sql(self.node.database,
                                  f"UPDATE {table} SET changed_at = '2020-01-01' WHERE state = 'deleted'")
            record("delete", self.tenant.delete, record("create", self.tenant.create))
            instance = record("take", take)
            for step in (self.tenant.put, self.tenant.execute, self.tenant.get, self.tenant.write, self.tenant.read):
                record(step.__name__, step, instance)
            record("list of images", self.tenant.client.call, "GET", "/images?all=true")
            self.tenant.delete(instance)
        return {name: min(costs) for name, costs in samples.items()}

    def test_ten_times_the_history_does_not_double_the_examined_rows(self) -> None:
        job = self.tenant.run_job()
        self.tenant.await_pool()
        farm = Farm([self.node], copied_nodes=9, tenants=10 * JOBS + 1)  # No copy belongs to the real tenant.
        farm.add_nodes()
        costs = []
        for first, last in ((1, JOBS), (JOBS + 1, 10 * JOBS)):
            farm.add_jobs(job, (first, last))
            farm.add_instances(job, (first // 10 + 1, last // 10), live=True)
            farm.analyze()
            costs.append(self.costs())
        for name, (examined, worst) in costs[1].items():
            with self.subTest(name):
                self.assertLess(examined, 2 * costs[0][name][0], f"\n{worst}")
