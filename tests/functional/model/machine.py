# SPDX-License-Identifier: Apache-2.0
"""The core of the state machine makes a call, reads the world, and checks all promises."""

import base64
import collections
import json
import re
import time
import uuid

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, rule

from support.client import patience
from support.cluster import SYSTEM_KEY, wait_for
from model import promises
from model.group_promises import GroupWatch
from model.promises import Broken, promise
from model.refusals import allowed_refusals
from model.requests import FILES, one_of
from model.world import World

TENANTS = ("ann", "bob")
PATIENCE = patience(60)
ATTEMPTS = 3  # for a change that meets a report of the instance's node
ROUTES = set()  # These routes have a step.
COUNTS = collections.Counter()
FAILURES = []  # Each entry is (calls, error).

# Choices must not depend on the state of the cluster, or a seed would not repeat them. So a step chooses an object
# by its position in a list.
CIRCUMSTANCES = st.tuples(one_of("ann", "ann", "ann", "bob"), one_of(*["owner"] * 12, "stranger", "visitor"),
                          st.integers(0, 2), st.integers(0, 5), one_of(False, True, False))


class NotPossible(Exception):
    """The step has no object, or its call was refused. After a refusal, the exception has the answer, the line and the
    body."""


def step(*routes, **arguments):
    """Makes a method a step, which calls these routes. A step returns its effects: see promises.check_changes()."""
    ROUTES.update(routes)

    def decorate(method):
        def run(self, circumstances, chosen):
            self.history.append((method, chosen, circumstances))
        run.__name__ = method.__name__
        return rule(circumstances=CIRCUMSTANCES, chosen=st.fixed_dictionaries(arguments))(run)
    return decorate


def is_kept_for_snapshot(folder):
    record = folder / "lost.json"
    return record.exists() and json.loads(record.read_text())["reason"] == "its last snapshot has failed"


class Machine(RuleBasedStateMachine):
    """Collects the steps that Hypothesis chooses, and then plays them, with two new namespaces."""

    nodes, images = [], ""  # The test sets these.

    def __init__(self, is_worth_playing):
        super().__init__()
        self.history, self.is_worth_playing = [], is_worth_playing
        self.node, self.actor = 0, "owner"
        self.key = str(uuid.uuid4())
        self.calls, self.groups, self.networks = [], {}, {}
        self.room, self.secrets = promises.Room(), promises.Secrets(TENANTS)
        self.world = None

    def furnish(self):
        for self.owner in TENANTS:
            self.admin("POST /auth/namespaces", namespace=self.owner, key_name="main", key=self.key)
            self.must("POST /auth/namespaces/OWNER/keys", key_name="visitor", key=f"v{self.key}", read_only=True)
            self.networks[self.owner] = {
                name.upper(): self.must("POST /networks", name=name, netblock="10.1.0.0/24", provide_dhcp=False)["uuid"]
                for name in (("front", "back") if self.owner == "ann" else ("front",))}
            self.upload("hostile", "hostile")
            self.must("POST /label/current", blob_uuid=self.upload("disk", "small")["blob_uuid"])
        self.calls.clear()

    def upload(self, name, file):
        upload = self.call("POST /upload")["uuid"]
        self.send(self.owner, self.key, f"POST /upload/{upload}", FILES[file])
        try:
            made = self.call(f"POST /artifacts/upload/{name}", upload_uuid=upload)
        finally:
            self.calls[-1] += f" ({file})"
            self.send(self.owner, self.key, f"DELETE /upload/{upload}")
        # The answer waits only briefly for the inspection, and a rebuild is refused until its end.
        wait_for(lambda: self.get(f"/artifacts/{made['uuid']}")["blobs"][str(made["index"])]["inspection"] != "pending",
                 30, "the upload is inspected")
        return made

    # ---- calls -----------------------------------------------------------------------------------

    def spelled(self, value):
        words = {"OWNER": self.owner, "IMAGES": self.images, **self.networks.get(self.owner, {})}
        return json.loads(re.sub("|".join(words), lambda word: words[word[0]], json.dumps(value)))

    def send(self, namespace, key, line, body=None):
        login = base64.b64encode(f"{namespace}:{key}".encode()).decode()
        for _ in range(ATTEMPTS):
            answer = self.nodes[self.node].client().bare(*line.split(), body, {"Authorization": f"Basic {login}"})
            if answer.status != 406 or not re.search(r"instance \S+ was modified concurrently", answer.text):
                break
            time.sleep(int(answer.headers["Retry-After"]))
        if body is not None and not isinstance(body, bytes):
            self.calls.append(f"{namespace} at node {self.node + 1}: {line} {json.dumps(body)} -> {answer.status}")
        promise(answer.status != 500, "no call is an internal error", line, answer)
        if namespace != "system":
            self.secrets.check(namespace, f"{line} {body!r:.2000}", answer.text)
        return answer

    def get(self, path, namespace="system"):
        answer = self.send(namespace, SYSTEM_KEY if namespace == "system" else self.key, f"GET {self.spelled(path)}")
        promise(answer.status == 200, "objects can be read", path, answer)
        return answer.json

    def get_current(self, path, namespace="system"):
        """For a step that reads before its own change: the step before may have changed the object at another node."""
        self.refresh()
        return self.get(path, namespace)

    def admin(self, line, **body):
        answer = self.send("system", SYSTEM_KEY, self.spelled(line), body)
        promise(answer.status == 200, "the administrator's call is accepted", answer)
        return answer.json

    def call(self, line, **body):
        """Makes a call as the actor of this step. Ends the step if the call is refused."""
        foreign = self.actor == "stranger" and any(word in self.secrets.owners for word in line.split("/"))
        namespace = next(name for name in TENANTS if (name != self.owner) == foreign)
        key = f"v{self.key}" if self.actor == "visitor" else self.key
        answer = self.send(namespace, key, self.spelled(line), self.spelled(body))
        if foreign or self.actor == "visitor":
            promise(answer.status == (404 if foreign else 403), "only its owner changes an object", answer)
            raise NotPossible
        if answer.status != 200:
            raise NotPossible(answer, self.spelled(line), self.spelled(body))
        return answer.json

    def must(self, line, **body):
        try:
            return self.call(line, **body)
        except NotPossible as refusal:
            promise(not refusal.args, "a call that the manual allows is accepted", *refusal.args)
            raise

    def pick(self, kind, fits=None):
        found = [one for one in self.world.of(kind, self.owner)
                 if (fits(one) if fits else self.world.is_kept(kind, one))]
        if not found:
            raise NotPossible
        return found[self.position % len(found)]

    # ---- checks ----------------------------------------------------------------------------------

    def teardown(self):
        if not self.is_worth_playing(self.history):
            return
        try:
            self.record_failure(self.play)
        finally:
            self.world = None
            self.record_failure(self.delete_all)

    def record_failure(self, function):
        try:
            function()
        except Broken as error:
            FAILURES.append((list(self.calls), error))
            raise

    def play(self):
        self.furnish()
        self.world = World(self.get)
        self.look()
        self.settle()
        for method, chosen, circumstances in self.history:
            self.owner, self.actor, self.node, self.position, waits = circumstances
            self.take_step(method, chosen, waits)
        self.settle()

    def take_step(self, method, chosen, waits):
        made, began = len(self.calls), time.time()
        try:
            effects = method(self, **chosen)
        except NotPossible as refusal:
            if len(self.calls) == made:
                return
            before = self.world
            self.look()
            if refusal.args:
                self.check_refusal(before, *refusal.args)
            self.calls.pop()  # It has changed nothing, so it explains no later failure.
            COUNTS["refused"] += 1
        else:
            before = self.world
            self.look(effects)
            if before.kept() != self.world.kept():
                actors = [event["by"] for event in self.get(f"/events?since={int(began)}")
                          if event["timestamp"] >= began and not event["action"].startswith("login.")]
                promise(any("key" in actor for actor in actors), "an event says who made a change", actors)
            COUNTS["accepted"] += 1
            if waits:
                self.settle()

    def check_refusal(self, before, answer, line, body):
        allowed = allowed_refusals((before, self.world), self.owner, line, body)
        promise(answer.status in allowed, "a refusal has a cause that the manual names", answer, allowed)
        if line.endswith("/poweron") and answer.status == 507:
            COUNTS["starts without capacity"] += 1

    def refresh(self):
        """A node shows the changes of other nodes after a moment, and at once after any change of its own."""
        self.send("system", SYSTEM_KEY, "DELETE /groups/none")

    def look(self, effects=None, note=None):
        self.refresh()
        before, self.world = self.world, World(self.get)
        self.secrets.learn(self.world)
        if note:
            note(before, self.world)
        promises.check_changes(before, self.world, effects or {})
        promises.check_owners(before, self.world)
        self.room.check(before, self.world)
        for key, group in self.world["groups"].items():
            self.groups.setdefault(key, GroupWatch(group)).check(before, self.world)

    def wait_until_none(self, find, promised):
        began = time.monotonic()
        while found := find():
            waited = time.monotonic() - began
            promise(waited < PATIENCE, promised, *found)
            time.sleep(min(0.1 + waited / 3, 1))
            if self.world:
                self.look()

    def settle(self):
        if self.world.unsettled():
            self.calls.append("wait")
        self.wait_until_none(lambda: self.world.unsettled(),
                             "what was accepted becomes true, or the object says why not")

    # ---- the end ---------------------------------------------------------------------------------

    def delete_all(self):
        for node in self.nodes:
            self.admin(f"POST /nodes/{node.name}/undrain")
        for name in TENANTS:
            self.admin("DELETE /instances", confirm=True, namespace=name)
        self.wait_until_none(lambda: self.refresh() or self.get("/instances"), "deleted instances go")
        for name in TENANTS:
            self.admin("DELETE /networks", confirm=True, namespace=name)
            self.admin(f"DELETE /auth/namespaces/{name}")
        for self.node in range(len(self.nodes)):
            self.refresh()
        self.wait_until_none(self.leftovers, "after all is deleted, no row, file, domain, link or rule is left")

    def leftovers(self):
        """Blobs, events and the rows of deleted objects stay for a while, as the manual says."""
        live = ("instance_groups", "ports", "addresses", "uploads", "namespace_limits", "lesser_keys",
                "kept_disks", "namespace_budgets", "namespace_children", "namespace_trust", "blob_metadata",
                "interfaces WHERE live", "artifacts WHERE live",
                "networks WHERE vni <> 0 AND state <> 'deleted'",
                "instances WHERE state <> 'deleted' OR group_uuid <> ''")
        bed = self.nodes[0].bed
        left = bed.sql(self.nodes[0].database, " UNION ".join(f'SELECT "{rows}" FROM {rows}' for rows in live))
        for node in self.nodes:
            left += [path for folder in ("instances", "kept", "blobs/uploads", "lost-found")
                     for path in (node.storage / folder).glob("*-*") if not is_kept_for_snapshot(path)]
            ours = node.cluster_id[:8]
            left = left or bed.run(node.host, "sh", "-c", f"""
                virsh -c {node.options['LIBVIRT_URI']} list --all --name | grep {ours}; ip -o link | grep {ours}
                nft list table netdev shakenfist_{ours} | grep 'hook ingress'; true""").splitlines()
        return left
