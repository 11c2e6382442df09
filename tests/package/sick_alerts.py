# SPDX-License-Identifier: Apache-2.0
"""Scrapes the nodes, and lets promtool evaluate the package's alerts on the samples."""

import json
import pathlib
import re
import subprocess
import tempfile

from machines import Machine
from sick_probes import request

SCRAPE_INTERVAL = 15


class Alerts:
    def __init__(self, promtool: str, machines: list[Machine]) -> None:
        self.promtool, self.machines = promtool, machines
        self.rules = machines[-1].run("cat /usr/share/doc/shakenfist/examples/alerts.yml").stdout
        self.scrapes: list[dict[str, str]] = []

    def scrape(self) -> None:
        samples = {}
        for node in self.machines:
            status, text = request(node, "GET", "/metrics", seconds=5)
            target = f'job="shakenfist",instance="{node.name}"'
            samples[f"up{{{target}}}"] = str(int(status == 200))
            for name, labels, value in re.findall(r"(?m)^(shakenfist_\w+)(?:\{(.*)\})? (\S+)$", text.decode()):
                if name in self.rules:
                    samples[f"{name}{{{target},{labels}}}"] = f"{float(value):f}"
        self.scrapes.append(samples)

    def active(self) -> set[str]:
        """Returns the alerts that are pending or firing now, by their names in the status."""
        self.scrape()
        scrapes = list(self.scrapes)
        series = [{"series": name, "values": " ".join(scrape.get(name, "stale") for scrape in scrapes)}
                  for name in set().union(*scrapes)]
        # promtool has no query for files. But it prints the result of a test that expects no alert.
        query = {"expr": "ALERTS", "eval_time": f"{(len(scrapes) - 1) * SCRAPE_INTERVAL}s"}
        with tempfile.TemporaryDirectory() as directory:
            pathlib.Path(directory, "alerts.yml").write_text(self.rules)
            pathlib.Path(directory, "test.yml").write_text(json.dumps({
                "rule_files": ["alerts.yml"], "evaluation_interval": f"{SCRAPE_INTERVAL}s",
                "tests": [{"interval": f"{SCRAPE_INTERVAL}s", "input_series": series, "promql_expr_test": [query]}]}))
            done = subprocess.run([self.promtool, "test", "rules", "test.yml"], cwd=directory, check=False, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        names = set(re.findall(r'alertname="ShakenFist(\w+)"', done.stdout))
        if done.returncode != 0 and not names:
            raise RuntimeError(done.stdout)
        return names
