# SPDX-License-Identifier: Apache-2.0
"""An empty value, a bare number or a misspelt key changes nothing silently. The fields of lab files come from the
node's OpenAPI document, and the flags from sf's reference, so a new one is tried too."""

import copy
import functools
import json
import operator
import re
import shlex

from releases import test_released
from support import openapi
from support.cluster import gate
from support.sf_program import USAGE, SfTest

pytestmark = gate
MACHINE = {"cpus": 1, "memory": 64, "disk": [{"size": 1}], "video": {"model": "vga", "memory": 16384},
           "network": [{"network_uuid": "front"}]}
# It must have one of each nested object.
LAB = {"name": "lab",
       "networks": [{"name": "front", "netblock": "10.8.0.0/24", "reach": ["example.com"],
                     "dns": [{"name": "db", "value": "10.8.0.9"}]}],
       "instances": [{**MACHINE, "name": "box", "ports": [{"port": 22}], "snapshots": {"every": "1d"}}],
       "groups": [{"name": "web", "keep": 0, "instance": copy.deepcopy(MACHINE), "ports": [{"port": 80}]}]}
NOT_IN_FILES = ("namespace", "dry_run", "lease", "password")
# Each integer is one of these.
TIMES = ("delete_after", "every")
UNITS = {"memory": "M", "size": "G", "spare_disk": "G"}
COUNTS = ("cpus", "keep", "port", "last_port", "to", "open_ports")
MAY_BE_EMPTY = ("--sshkeydata", "--side-channel", "--email-claim")


class LabFields(SfTest):
    def setUp(self):
        super().setUp()
        self.client = self.new_namespace()
        self.api = openapi.Description(self.admin.call("GET", "/openapi.json"))

    def parts(self, schema, path=()):
        """Yields the path and the type of each field, and of the first entry of each list."""
        while "anyOf" in (schema := self.api.resolve(schema)):
            schema = schema["anyOf"][0]
        yield path, schema.get("type")
        if "items" in schema:
            yield from self.parts(schema["items"], (*path, 0))
        for name, inner in schema.get("properties", {}).items():
            if name not in NOT_IN_FILES:
                yield from self.parts(inner, (*path, name))

    def fields(self):
        lists = {f"{kind}s": {"type": "array", "items": {"$ref": f"#/components/schemas/{kind.title()}Create"}}
                 for kind in ("network", "instance", "group")}
        top = {"name": {"type": "string"}, "delete_after": {"type": "integer"}, **lists}
        self.assertIn(f"one of: {', '.join(sorted(top))}\n", self.plan(("colour",), 1).stderr)
        fields = list(self.parts({"properties": top}))[1:]
        self.assertGreater(len(fields), 100)
        return fields

    def plan(self, path, value):
        """Tries LAB with `value` at `path`."""
        lab = copy.deepcopy(LAB)
        if path[-1] == 0:
            path, value = path[:-1], [value]
        functools.reduce(operator.getitem, path[:-1], lab)[path[-1]] = value
        return self.run_sf("apply", "-", "--dry-run", stdin=json.dumps(lab))

    def assert_refused(self, text, path, value):
        done = self.plan(path, value)
        self.assertEqual((USAGE, True), (done.returncode, text in done.stderr), done)

    def test_an_empty_value_is_refused(self):
        for path, kind in self.fields():
            if path[-1] == "metadata":
                continue
            name = f"{path[-2]}[0]" if path[-1] == 0 else path[-1]
            for value in (None, "") if kind == "string" else (None,):
                with self.subTest(str(path), value=value):
                    self.assert_refused(f" {name} is empty", path, value)
        commented = "name: lab\nnetworks:\n  - name: front\n    reach:\n      # - example.com\n"
        self.assertIn("-:4:5: reach is empty; to allow nothing, write none",
                      self.fails(USAGE, "apply", "-", stdin=commented))
        self.assertEqual(0, self.plan(("networks", 0, "metadata"), None).returncode)

    def test_an_empty_entry_at_the_top_is_refused(self):
        for text in ("-\n", "0:\n"):
            self.assertIn("the file[0] is empty", self.fails(USAGE, "apply", "-", stdin=text))

    def test_a_misspelt_key_is_refused(self):
        for path in (path for path, _ in self.fields() if path[-1] != 0):
            with self.subTest(str(path)):
                self.assert_refused(f"unknown field '{path[-1]}z'", (*path[:-1], path[-1] + "z"), 1)

    def test_a_bare_number_is_no_time_and_shows_in_the_plan(self):
        self.addCleanup(self.sf, "apply", "--delete", "lab", "--yes")
        self.sf("apply", "-", stdin=json.dumps(LAB))
        for path, kind in self.fields():
            name = path[-2] if path[-1] == 0 else path[-1]
            with self.subTest(str(path)):
                if name in TIMES:
                    self.assert_refused(f"{name} needs a unit", path, 7200)
                    continue
                done = self.plan(path, 90)
                if name in UNITS and "video" not in path:
                    spelt = self.plan(path, f"90{UNITS[name]}")
                    self.assertEqual((spelt.returncode, spelt.stdout), (done.returncode, done.stdout))
                    continue
                if kind == "integer" and "video" not in path:
                    self.assertIn(name, COUNTS, "is it a time, a size or a count?")
                if done.returncode == 0:
                    self.assertRegex(done.stdout, f"90|{name}")


class Flags(SfTest):
    def test_an_empty_value_is_refused(self):
        tried = set()
        for command, section in test_released.reference_of_sf().items():
            usage = re.search(rf"(?m)^`{command}(?: \[OPTIONS\])?((?: [A-Z_-]+)*)", section)
            words = [*command.split()[1:], *[self.node.url] * len(usage[1].split())] if usage else []
            for flag in set(re.findall(r"(?m)^\| `(?:-\w, )?(--[a-z-]+)(?:, --[a-z-]+)* [A-Z]", section)):
                if flag in MAY_BE_EMPTY:
                    continue
                tried.add(flag)
                # The flag stands before a guest's command.
                at = len(command.split()) - 1
                line = [*words[:at], flag, "", *words[at:]] if at else [flag, "", "status"]
                with self.subTest(shlex.join(line)):
                    self.assertIn(" is empty", self.run_sf(*line).stderr)
        self.assertLessEqual({"--namespace", "--apiurl", "--reach", "--delete-after", "--fingerprint"}, tried)

    def test_an_empty_argument_or_part_of_one_is_refused(self):
        self.client = self.new_namespace()
        for line in ("instance rebuild box ''", "network reach front ' '", "network create front ''", "logout ''",
                     "instance delete-all --namespace= --yes", "group set web -d 8@", "group set web -D size=8,base=",
                     "instance add-interface box -N network_uuid=front,address="):
            with self.subTest(line):
                self.assertIn(" is empty", self.fails(USAGE, *shlex.split(line)))
