# SPDX-License-Identifier: Apache-2.0
"""The life of the network sf-jobs, and the pools that may give out jobs. test_run sends packets from a job."""

import concurrent.futures

from support.client import Client
from support.cluster import gate, wait_for
from support.sf_program import SfCommands
from support.three_nodes import ThreeNodes

JOBS = "/networks/sf-jobs"
BLANK = {"cpus": 1, "memory": 64, "disk": [{"size": 1}]}


def machine(network: str) -> dict:
    return {**BLANK, "network": [{"network_uuid": network}]}


class JobsNetwork(SfCommands, ThreeNodes):
    prefix, port = "jobsnet", 24650
    hosts = ("h1",)
    options = {"LIBVIRT_URI": "test+unix:///default", "CPU_OVERCOMMIT_RATIO": "16"}

    def setUp(self) -> None:
        super().setUp()
        self.node = self.nodes[0]
        self.admin = self.node.client()

    def tenant(self, name: str) -> Client:
        self.admin.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "a long secret"})
        return self.node.client(name, "a long secret")

    def run_job(self, client: Client, name: str = "job") -> None:
        client.delete(client.call("POST", "/instances", {"name": name, "lease": True, **machine("sf-jobs")})["uuid"])

    def sql(self, statement: str) -> list[list[str]]:
        return self.bed.sql(self.database, statement)

    @gate
    def test_jobs_that_come_at_once_make_one_network_outside_the_quota(self) -> None:
        team = self.tenant("crowd")
        self.sf("namespace", "limit", "crowd", "--networks", "1", "--addresses", "0", client=self.admin)
        team.log_in()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.run_job(team, f"job-{number}"), range(8)))
        self.assertEqual([("sf-jobs", True)], [(one["name"], one["isolated"]) for one in team.call("GET", "/networks")])
        own = team.call("POST", "/networks", {"name": "own", "netblock": "auto"})
        self.assertEqual("10.160.0.0/24", own["netblock"])
        team.call("DELETE", JOBS)
        self.run_job(team)

    def test_one_that_is_not_isolated_is_refused(self) -> None:
        team = self.tenant("open")
        team.call("POST", "/networks", {"name": "sf-jobs", "netblock": "10.1.0.0/24"})
        self.assertIn("network sf-jobs is not isolated",
                      team.refused(409, "POST", "/instances", {"name": "job", **machine("sf-jobs")}))

    def test_its_reach_is_derived_until_its_owner_sets_one(self) -> None:
        def expect(reach: list[str] | None) -> None:
            def shown() -> list:
                return [one["reachable"] for one in team.call("GET", "/networks")]
            wait_for(lambda: shown() == [reach], 20, f"jobs reach {reach}", lambda: str(shown()))

        team = self.tenant("derived")
        self.sf("namespace", "reach", "derived", "all", client=self.admin)
        self.run_job(team)
        expect(["internet"])
        self.sql("REPLACE INTO cluster (name, value) VALUES ('default_reach', '10.55.0.7/32')")
        self.addCleanup(self.sql, "DELETE FROM cluster WHERE name = 'default_reach'")
        expect(["10.55.0.7/32"])
        self.sf("namespace", "reach", "derived", "10.66.0.0/16", client=self.admin)
        expect(["10.66.0.0/16"])
        self.sf("network", "reach", "sf-jobs", "all", client=team)
        self.sf("namespace", "reach", "derived", "all", client=self.admin)
        expect(None)

    @gate
    def test_it_goes_after_a_day_without_use_unless_somebody_needs_it(self) -> None:
        teams = {name: self.tenant(name) for name in ("idle", "recent", "busy", "changed", "pooled")}
        for team in teams.values():
            self.run_job(team)
        teams["busy"].call("POST", "/instances", {"name": "kept", **machine("sf-jobs")})
        self.sf("network", "reach", "sf-jobs", "internet", client=teams["changed"])
        teams["pooled"].call("POST", "/groups", {"name": "ci", "keep": 0, "instance": machine("sf-jobs")})
        last = teams["recent"].call("POST", "/instances", {"name": "last", **machine("sf-jobs")})
        age = "UPDATE networks SET updated_at = updated_at - 86500 WHERE for_jobs AND namespace IN "
        self.sql(age + "('recent')")
        teams["recent"].delete(last["uuid"])
        self.sql(age + "('idle', 'busy', 'changed', 'pooled')")
        self.node.stop()
        self.node.start(SF_SPEEDUP="30")
        wait_for(lambda: not teams["idle"].call("GET", "/networks"), 60, "the idle network is deleted", self.node.tail)
        self.node.stop()  # That ends the pass.
        self.node.start()
        self.assertEqual({"idle"}, {name for name, team in teams.items() if not team.call("GET", "/networks")})

    def test_a_new_pool_in_the_default_network_gives_out_no_job(self) -> None:
        def take(name: str, lease: bool = True) -> dict:
            wait_for(lambda: team.call("GET", "/groups/ci")["complete"], 60, "the group is complete", self.node.tail)
            return team.call("POST", "/groups/ci/take", {"name": name, "lease": lease})

        def set_earlier(value: bool) -> None:
            self.sql(f"UPDATE instance_groups SET predates_job_isolation = {value}, version = version + 1"
                     " WHERE namespace = 'pool'")

        team = self.tenant("pool")
        team.call("POST", "/groups", {"name": "ci", "keep": 1, "instance": machine("default")})
        take("desk", lease=False)
        advice = team.refused(409, "POST", "/groups/ci/take", {"name": "job", "lease": True}).partition("run sf ")[2]
        set_earlier(True)
        take("as-before")
        set_earlier(False)
        self.run_sf(*advice.split(), client=team).check_returncode()
        self.assertEqual(team.call("GET", JOBS)["uuid"], take("job")["interfaces"][0]["network_uuid"])
