# SPDX-License-Identifier: Apache-2.0
"""A lab file that is cut off or lacks a character is refused, or means what PyYAML takes it for."""

import base64
import json
import os
import random
import subprocess
import unittest

import yaml

from model import lab as model
from support.cluster import BUILD, LONG, gate, seeded

pytestmark = [gate, seeded]
BY_HAND = """\
# A class
x-common: &common
  image: "debian:13"
  networks: [front, {name: back, float: yes}]
name: 'lab'
instances:
  - <<: [*common, {cpus: 2}]
    name: one  # größe
    ports: [80, "443:8443"]
    user_data: |
      #cloud-config
      runcmd: [ls]
  - name: two
    metadata:
      note: "a \\"b\\"
        c"
      more: >-
        folded
        text
---
"""
NULLS = ("", "~", "null", "Null", "NULL")


def read_by_sf(files):
    lines = b"".join(base64.b64encode(file) + b"\n" for file in files)
    done = subprocess.run([BUILD / "tests/read_yaml"], input=lines, capture_output=True, check=True, timeout=600)
    return [json.loads(line) for line in done.stdout.splitlines()]


def texts_of_node(node):
    """Returns the node as lists, mappings and texts. Only merge keys and nulls are resolved."""
    if isinstance(node, yaml.SequenceNode):
        return [texts_of_node(entry) for entry in node.value]
    if isinstance(node, yaml.MappingNode):
        yaml.SafeLoader("").flatten_mapping(node)
        return {text_of(key): texts_of_node(value) for key, value in node.value}
    return None if node.style is None and node.value in NULLS else text_of(node)


def text_of(scalar):
    """PyYAML leaves the two halves of an escaped emoji apart."""
    return scalar.value.encode("utf-16", "surrogatepass").decode("utf-16")


def read_by_pyyaml(file):
    try:
        documents = [texts_of_node(node) for node in yaml.compose_all(file, yaml.SafeLoader)]
    except yaml.YAMLError as error:
        return error
    return [document for document in documents if document is not None]


def texts_of(value):
    if isinstance(value, list):
        return [texts_of(entry) for entry in value]
    if isinstance(value, dict):
        return {key: texts_of(part) for key, part in value.items()}
    return value if value is None or isinstance(value, str) else json.dumps(value)


def generated_file(seed):
    rng = random.Random(seed)
    lab = {"networks": {}, "instances": {}, "groups": {}}
    for _ in range(6):
        model.edit(rng, lab)
    return model.Speller(rng, {"good": "debian:13", "missing": "label:none"}).text(lab)


class DamagedFiles(unittest.TestCase):
    def check_damage_of(self, text):
        whole = text.encode()
        files = [whole[:size] for size in range(len(whole), -1, -1)]
        files += [(text[:at] + text[at + 1:]).encode() for at in range(len(text))]
        outcomes = read_by_sf(files)
        self.assertIn("value", outcomes[0])
        self.assertEqual(len(files), len(outcomes))
        for file, outcome in zip(files, outcomes):
            if "error" in outcome:
                self.assertRegex(outcome["error"], r"^file:\d+:")
            else:
                ours = [] if outcome["value"] is None else [texts_of(outcome["value"])]
                self.assertEqual(read_by_pyyaml(file), ours, file.decode())

    def test_a_file_by_hand(self):
        self.check_damage_of(BY_HAND)

    def test_generated_files(self):
        seeds = random.sample(range(10**9), 100) if LONG else range(2)
        for seed in [int(os.environ["SF_SEED"])] if "SF_SEED" in os.environ else seeds:
            with self.subTest(SF_SEED=seed):
                self.check_damage_of(generated_file(seed))
