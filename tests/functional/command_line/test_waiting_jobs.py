# SPDX-License-Identifier: Apache-2.0
"""Tests that jobs wait for what others hold. Their machines idle on an empty disk, so no command runs."""
import select
import signal

from support.client import DEADLINE
from support.cluster import gate, wait_for
from support.run_case import FAILED, RunTest

pytestmark = gate
REFUSALS = 'api_requests_total{method="POST",route="/instances",status="507"}'


class Waiting(RunTest):
    on_victim = True

    def limit(self, **limits):
        path = f"/auth/namespaces/{self.client.namespace}/limits"
        self.admin.call("PUT", path, limits)
        self.addCleanup(self.admin.call, "PUT", path, dict.fromkeys(limits))

    def drain(self):
        self.admin.call("POST", f"/nodes/{self.node.name}/drain")
        self.addCleanup(self.undrain)

    def undrain(self):
        self.admin.call("POST", f"/nodes/{self.node.name}/undrain")

    def waiter(self, *words):
        return self.start(self.empty, "--memory", "128", "--name", "job", "--wait", "1h", *words)

    def says(self, job, pattern):
        self.assertTrue(select.select([job.stderr], [], [], DEADLINE)[0], "the job is silent")
        self.assertRegex(job.stderr.raw.readline().decode(), rf"\Asf: .*{pattern}\n")

    def refusal(self, *words):
        status, _, errors = self.job(self.empty, *words)
        self.assertEqual(FAILED, status, errors)
        return errors

    def await_attempts(self, count):
        before = self.node.figure(REFUSALS)
        wait_for(lambda: self.node.figure(REFUSALS) >= before + count, 30, "the job has asked again")

    def end(self, job, name="job"):
        """Returns the remaining errors of a job that has got its machine."""
        self.wait_created(name)
        job.terminate()
        errors = job.communicate(timeout=DEADLINE)[1].decode()
        self.assertEqual(-signal.SIGTERM, job.returncode, errors)
        self.wait_gone(name)
        return errors

    def test_a_job_names_each_reason_once_holds_nothing_and_outlives_a_restart(self):
        self.limit(instances=1)
        holder = self.client.create("holder")
        self.assertRegex(self.refusal("--memory", "128"), r"\Asf: .*instance quota exceeded.*add --wait 1h\n\Z")
        self.assertIn("gave up after 1 s", self.refusal("--memory", "128", "--wait", "1s"))
        job = self.waiter("--reach", "none")
        self.says(job, "holder; waiting for quota")
        self.await_attempts(2)
        self.assertNotIn("job", [one["name"] for one in self.client.call("GET", "/networks", {"all": True})])
        self.drain()
        self.says(job, "is drained; waiting for capacity")
        self.node.stop()
        self.node.start()
        self.client.delete(holder["uuid"])
        self.undrain()
        self.assertNotIn("waiting", self.end(job))

    def test_what_can_never_fit_fails_at_once(self):
        never = r"\Asf: .*{}.*; waiting will not help\n\Z".format
        self.assertRegex(self.refusal("--wait", "1h", "--memory", "2000G"), never("no node has capacity"))
        self.assertNotIn("--wait", self.refusal("--memory", "2000G"))
        self.limit(instances=1, memory=100)
        self.addCleanup(self.client.delete, self.client.create("holder")["uuid"])
        self.assertRegex(self.refusal("--wait", "1h", "--memory", "128"), never("memory quota exceeded"))
        self.drain()
        self.assertRegex(self.refusal("--wait", "1h", "--memory", "128"), never("also exceeds the memory quota"))

    def test_a_job_waits_for_an_address(self):
        network = self.client.call("POST", "/networks", {"name": "small", "netblock": "10.9.0.0/29"})["uuid"]
        self.addCleanup(self.client.call, "DELETE", f"/networks/{network}")
        holder = self.client.create("holder", network=[{"network_uuid": network}] * 5)
        job = self.waiter("-n", "small")
        self.says(job, "no free address; waiting for an address")
        self.client.delete(holder["uuid"])
        self.end(job)

    def test_a_pool_whose_jobs_hold_the_quota_has_no_problem(self):
        self.limit(instances=1)
        self.assertEqual(0, self.run_sf("group", "create", "ci", self.empty, "--memory", "128",
                                        "-n", "sf-jobs").returncode)
        self.addCleanup(wait_for, lambda: not self.named("ci-1"), 30, "the member is deleted")
        self.addCleanup(self.sf, "group", "delete", "ci")
        first = self.start("--from", "ci", "--name", "first")
        self.wait_created("first")
        events = self.client.events("ci", "groups")
        job = self.start("--from", "ci", "--name", "job")
        self.says(job, "first; waiting for quota")
        self.assertIn("gave up after 3 s", self.job("--from", "ci", "--boot-timeout", "1s", "--wait", "3s")[2])
        wait_for(lambda: self.node.figure('groups{state="in_use"}') == 1, 30, "the keeper has seen the job")
        self.assertEqual(events, self.client.events("ci", "groups"))
        self.assertNotIn("group ci", self.run_sf("status").stdout)
        self.end(first, "first")
        self.end(job)
