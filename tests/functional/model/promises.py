# SPDX-License-Identifier: Apache-2.0
"""States the promises of the manual as rules about two consecutive worlds. Those for groups have their own file."""

import collections
import re

from model.requests import DIGESTS


class Broken(AssertionError):
    pass


def promise(holds, rule, *evidence):
    if not holds:
        raise Broken("\n    ".join(map(str, (rule, *evidence))))


def check_changes(before, after, effects):
    """`effects` maps (kind, key) to the fields that a call has changed, or to None if it has deleted the object."""
    was, now = before.kept(), after.kept()
    for key in {*was, *now, *effects}:
        if effects.get(key, {}) is None:
            promise(key not in now, "an accepted deletion becomes true", key)
        elif key not in now:
            promise(False, "nothing is destroyed that nobody asked for", key, was.get(key))
        elif key in effects:
            expected = {**was.get(key, now[key]), **effects[key]}
            promise(expected == now[key], "what was accepted becomes true", key, expected, now[key])
        else:
            promise(was.get(key) == now[key], "nothing changes without an accepted call", key, was.get(key), now[key])
    for one in after["instances"].values():
        promise(one["state"] != "error" or one["error_message"], "an instance in error says why", one)


def check_owners(before, after):
    for key, one in before["instances"].items():
        if one["devices"] and one["state"] == "created" == after["instances"].get(key, {}).get("state"):
            promise(key in before.device_holders, "a device has one holder", key, before.device_holders)
    for claim, owners in after.claims().items():
        promise(len(owners) == 1, "addresses and ports have one owner", claim, owners)
    for key, one in after["instances"].items():
        if key in before["instances"] or "group_uuid" not in one:
            continue
        # An owner may create a twin of a member. One that is not built yet may have been made at the same time.
        twins = [other for other in before.of("instances", one["namespace"])
                 if other["state"] not in ("initial", "creating")
                 and other["name"] == one["name"] == after["instances"].get(other["uuid"], {}).get("name")]
        promise(not twins, "the cluster makes no name ambiguous", one["name"])


class Room:
    """Counts what built instances use. A limit holds for the instances that are requested after it was set. Once a
    namespace has had stop-after, only its running instances and its members are sure to use CPUs and memory."""

    def __init__(self):
        self.older = set()
        self.addresses = set()
        self.large_blobs = set()
        self.releasing = set()

    def use_of(self, instances):
        use = collections.Counter()
        for one in instances:
            if one["state"] == "created":
                disk = sum(disk["size"] or 2 * (disk["blob_uuid"] in self.large_blobs) for disk in one["disks"])
                use.update(disk=disk, instances=1)
                if one["power_state"] != "off" or "group_uuid" in one or one["namespace"] not in self.releasing:
                    use.update(cpus=one["cpus"], memory=one["memory"])
        return use

    def check(self, before, after):
        self.large_blobs |= {blob["uuid"] for one in after["artifacts"].values() for blob in one["blobs"].values()
                             if blob["sha256"] == DIGESTS["large"]}
        self.releasing |= {name for name, space in after["auth/namespaces"].items() if space["stop_after"]}
        self.addresses |= {nic["floating"] for nic in after["interfaces"].values()}
        for name, node in after["nodes"].items():
            use = self.use_of(one for one in after["instances"].values() if one["node"] == name)
            limit = node["limit"]
            promise(use["cpus"] <= limit["cpus"] and use["memory"] <= limit["memory_mb"]
                    and use["disk"] <= limit["disk_gb"], "no node's room is exceeded", name, limit, use)
        for name, space in after["auth/namespaces"].items():
            instances = after.of("instances", name)
            if space["limits"] != before["auth/namespaces"].get(name, space)["limits"]:
                self.older |= {*after["instances"], *after["networks"], *self.addresses}
                continue
            newer = self.use_of(one for one in instances if one["uuid"] not in self.older)
            use = collections.Counter({kind: amount for kind, amount in self.use_of(instances).items() if newer[kind]})
            networks = {one["uuid"] for one in after.of("networks", name)}
            addresses = {nic["floating"] for nic in after.of("interfaces", name)} - {None}
            for resource, held in (("networks", networks), ("addresses", addresses)):
                use[resource] = len(held) if held - self.older else 0
            over = [resource for resource, most in space["limits"].items() if use[resource] > most]
            promise(not over, "no limit is exceeded", space["limits"], use)


class Secrets:
    """Knows the owner of each UUID. Values of metadata contain the name of their namespace."""

    def __init__(self, namespaces):
        self.owners = {name: name for name in namespaces}

    def learn(self, world):
        for kind in ("instances", "interfaces", "networks", "groups", "artifacts"):
            self.owners.update((key, one["namespace"]) for key, one in world[kind].items())

    def check(self, namespace, request, answer):
        leaked = [word for word in re.findall(r"[-\w]+", answer)
                  if self.owners.get(word, namespace) not in (namespace, "system") and word not in request]
        promise(not leaked, "no answer to one namespace contains anything of the other", leaked, answer)
