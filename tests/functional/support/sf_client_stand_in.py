#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Replaces sf-client on machines without it: Debian has no package of it. Nouns and verbs are
passed to sf, which accepts most of them. ansible_verbs.py implements the ansible verbs."""

import json
import os
import sys

from support.ansible_verbs import Failed, Verbs
from support.client import Client


def main(words):
    if words[:2] == ["instance", "snapshot"] and words[3:4] == ["-l"]:
        words = ["image", "save", words[4], words[2]]
    if words[:1] != ["ansible"]:
        ports = ["--ports", "all"] if "-f" in words else []  # The original opens all ports unasked.
        os.execvp("sf", ["sf", *words, *ports])
    noun = words[1]
    with open(words[2]) as file:
        task = json.load(file)
    state = task.pop("state", "present")
    verbs = Verbs(Client(*(os.environ[f"SHAKENFIST_{name}"]
                           for name in ("API_URL", "NAMESPACE", "KEY"))))
    verb = getattr(verbs, f"{noun}_{state}")
    try:
        said = {"changed": verb(**task), "failed": False, "msg": None}
    except Failed as failed:
        said = {"changed": True, "failed": True, "msg": str(failed)}
    print(json.dumps({**said, "log": [], "meta": None}, indent=4, sort_keys=True))


main(sys.argv[1:])
