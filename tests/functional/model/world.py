# SPDX-License-Identifier: Apache-2.0
"""A world holds all objects at one moment, as the administrator sees them."""

import collections
import time

ENDING = ("delete-wait", "deleted")
PLAIN_FIELDS = ("cpus", "memory", "ssh_key", "user_data")
# Only a call of an object's owner may change these fields.
OWNERS_FIELDS = {
    "instances": ("name", "namespace", "disk_spec", "delete_at", "node", "metadata", "has_agent", "devices",
                  "created_at", "created_by", "schedule", *PLAIN_FIELDS),
    "interfaces": ("network_uuid", "ipv4", "macaddr", "model", "floating", "open_ports", "from", "published",
                   "metadata"),
    "networks": ("name", "namespace", "netblock", "provide_nat", "floating_gateway", "metadata", "reach",
                 "any_address", "isolated"),
    "groups": ("name", "namespace", "keep", "surge", "instance", "published", "metadata"),
    "artifacts": ("source_url", "max_versions", "versions", "metadata"),
    "auth/namespaces": ("keys", "lesser_keys", "trust", "limits", "metadata", "reach", "stop_after"),
    "nodes": ("drained", "metadata"),
}


def serves(instance):
    return (instance["state"], instance["power_state"]) == ("created", "on")


def is_ending(instance):
    return instance is None or instance["state"] in ENDING


def is_stored(artifact):
    """The cluster makes the artifacts of URLs and snapshots by itself."""
    return artifact["source_url"].startswith(("sf://upload/", "sf://label/"))


class World(dict):
    """Maps each kind to its objects, by UUID or name."""

    def __init__(self, get):
        # Groups come first, so that the instances include all of their members.
        for kind in ("groups", "instances", "networks", "artifacts", "auth/namespaces"):
            self[kind] = {one.setdefault("uuid", one.get("name")): one for one in get(f"/{kind}")}
        # Nodes have a UUID too, but all other objects and calls refer to them by name.
        self["nodes"] = {one["name"]: {**one, "uuid": one["name"]} for one in get("/nodes")}
        self.device_holders = [one["instance_uuid"] for one in get("/devices")]
        self.time = time.time()
        self["interfaces"] = {nic["uuid"]: {"from": None, **nic, "namespace": one["namespace"]}
                              for one in self["instances"].values() for nic in one["interfaces"]}
        for instance in self["instances"].values():
            schedule = instance.get("snapshots")
            instance["schedule"] = schedule and {field: schedule[field] for field in ("every", "keep")}
        for network in self["networks"].values():
            network.setdefault("isolated", False)
        for space in self["auth/namespaces"].values():
            space.setdefault("stop_after", None)
        for artifact in self["artifacts"].values():
            artifact["versions"] = [artifact["blobs"][i]["sha256"] for i in sorted(artifact["blobs"], key=int)]

    def of(self, kind, namespace):
        return [one for one in self[kind].values() if one["namespace"] == namespace]

    def members(self, group):
        return [one for one in self["instances"].values() if one.get("group_uuid") == group["uuid"]]

    def stored(self, source):
        return next((one for one in self["artifacts"].values() if one["source_url"] == source), None)

    def is_kept(self, kind, one):
        """Returns whether the object must stay as it is until its owner changes it."""
        if kind == "interfaces":
            return self.is_kept("instances", self["instances"][one["instance_uuid"]])
        return is_stored(one) if kind == "artifacts" else one.get("state") not in ENDING and "group_uuid" not in one

    def kept(self):
        return {(kind, key): {field: one[field] for field in fields} for kind, fields in OWNERS_FIELDS.items()
                for key, one in self[kind].items() if self.is_kept(kind, one)}

    def claims(self):
        """Returns the owners of each address and port."""
        owners = collections.defaultdict(set)
        for key, nic in self["interfaces"].items():
            for claim in filter(None, (nic["ipv4"], nic["macaddr"], *(one["port"] for one in nic["published"]))):
                owners[nic["network_uuid"], claim].add(key)
        for kind, field in (("interfaces", "floating"), ("networks", "floating_gateway")):
            for key, one in self[kind].items():
                owners["outside", one[field] or key].add(key)
        for key, group in self["groups"].items():
            for network in self.networks_of(group):
                for one in group["published"]:
                    owners[network, one["port"]].add(key)
        return owners

    def networks_of(self, group):
        return {nic["network_uuid"] for member in self.members(group) for nic in member["interfaces"][:1]
                if self["networks"].get(nic["network_uuid"], {}).get("provide_nat")}

    def unsettled(self):
        """Returns the objects that are not as they were requested, and do not say why."""
        groups = self["groups"]
        return ([one for one in groups.values() if not (one["complete"] or one["problem"])]
                + [one for one in self["instances"].values() if one["state"] not in ("created", "error")
                   and not groups.get(one.get("group_uuid"), {}).get("problem")])
