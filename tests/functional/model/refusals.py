# SPDX-License-Identifier: Apache-2.0
"""Predicts which refusals the manual allows for a call in a world. Any other refusal is wrong."""

import collections
import ipaddress
import re

from model.requests import DIGESTS, image_of
from model.world import is_ending, serves

LARGEST_IMAGE_GB = 2
POWER_BEFORE = {"poweroff": ("on", "off", "paused"), "poweron": ("on", "off"), "pause": ("on", "paused"),
                "unpause": ("on", "paused")}


class Call:
    """`target` is the object in the path, and `request` is the instance that the call would make."""

    def __init__(self, world, owner, line, body):
        self.world, self.owner, self.body = world, owner, body
        self.method, path = line.split()
        self.kind, self.key, self.verb = (path.replace("/auth/namespaces", "/namespaces").split("/") + ["", ""])[1:4]
        self.path = path
        self.target = world.get(self.kind, {}).get(self.key)
        self.instance = self.target if self.kind == "instances" else None
        if self.kind == "interfaces" and self.target:
            self.instance = world["instances"][self.target["instance_uuid"]]
        self.request = self.find_request()

    def is_(self, *routes):
        return f"{self.method} /{self.kind}{'/{}' if self.key else ''}{'/' + self.verb if self.verb else ''}" in routes

    def find_request(self):
        if self.is_("POST /instances", "PUT /instances/{}"):
            return self.body
        if self.is_("POST /instances/{}/rebuild") and self.target:
            first, *others = self.target["disk_spec"]
            return {"cpus": self.body["cpus"] or self.target["cpus"], "memory": self.target["memory"],
                    "disk": [{**first, "base": self.body["image"] or first["base"]}, *others]}
        if self.is_("POST /instances/{}/interfaces"):
            return {"network": [self.body["network"]]}
        if self.is_("POST /groups", "POST /groups/{}", "PUT /groups/{}", "POST /groups/{}/roll",
                    "POST /groups/{}/ports"):
            return {**(self.target or {}).get("instance", {}), **self.body.get("instance", {})}
        return {}

    def networks(self):
        """Returns each network that the call needs, with None for one that does not exist."""
        keys = [nic["network_uuid"] for nic in self.request.get("network") or []]
        if self.kind == "interfaces" and self.target:
            keys = [self.target["network_uuid"]]
        elif self.instance and self.verb in ("rebuild", "ports"):
            keys = [nic["network_uuid"] for nic in self.instance["interfaces"]]
        elif self.kind == "networks" and self.key:
            keys = [self.key]
        return [self.world["networks"].get(key) for key in keys]

    def interfaces(self):
        return self.request.get("network") or []

    def bases(self):
        return [disk["base"] for disk in self.request.get("disk") or [] if disk.get("base")]

    def checks_images(self):
        """A plain create leaves its images to its node."""
        return bool(self.bases()) and not self.is_("POST /instances")


def use_of(world, namespace=None, node=None):
    """Returns an upper bound for the use, because a group may make its members at any time."""
    use = collections.Counter()
    requests = [{**one, "disk": one["disk_spec"], "floats": sum(bool(nic["floating"]) for nic in one["interfaces"])}
                for one in world["instances"].values()
                if namespace in (None, one["namespace"]) and node in (None, one["node"])]
    for group in world["groups"].values():
        if namespace in (None, group["namespace"]) and not group["complete"]:
            requests += [group["instance"]] * (group["keep"] + group["surge"])
    for request in requests:
        use.update(needs_of(request))
    return use


def needs_of(request):
    floats = request.get("floats", sum(bool(nic.get("float")) for nic in request.get("network") or []))
    disk = sum(int(disk.get("size") or LARGEST_IMAGE_GB) for disk in request.get("disk") or [])
    return collections.Counter(cpus=request.get("cpus", 0), memory=request.get("memory", 0), disk=disk,
                               instances="cpus" in request, addresses=floats)


def exceeds_limit(call):
    limits = call.world["auth/namespaces"][call.owner]["limits"]
    use, needs = use_of(call.world, call.owner), needs_of(call.request)
    use["networks"] = len(call.world.of("networks", call.owner))
    needs.update(networks=call.is_("POST /networks"), addresses=call.verb in ("float", "route"),
                 disk=call.kind in ("upload", "artifacts") or call.verb == "snapshot")
    # The world shows neither routed addresses nor the bytes of uploads, which count, too.
    return any(needs[resource] and (resource in ("addresses", "disk") or use[resource] + needs[resource] > most)
               for resource, most in limits.items())


def lacks_room(call):
    nodes = [node for node in call.world["nodes"].values() if not node["drained"]]
    # The successor of a running guest may have to stay on its node.
    if only := call.instance["node"] if call.instance else call.request.get("placed_on"):
        nodes = [node for node in nodes if node["name"] == only]
    return "cpus" in call.request and all(
        use_of(call.world, node=node["name"])["cpus"] + call.request["cpus"] > node["limit"]["cpus"] for node in nodes)


def start_lacks_capacity(call):
    """The use includes the instance itself."""
    if call.verb != "poweron" or not call.instance or call.instance["power_state"] != "off":
        return False
    limits, use = call.world["auth/namespaces"][call.owner]["limits"], use_of(call.world, call.owner)
    node = call.world["nodes"][call.instance["node"]]
    return (any(use[resource] > limits.get(resource, use[resource]) for resource in ("cpus", "memory"))
            or use_of(call.world, node=node["name"])["cpus"] > node["limit"]["cpus"])


def lacks_device(call):
    """The first node has the only device."""
    world = call.world
    if not (call.request.get("devices") or call.verb == "rebuild" and call.target and call.target["devices"]):
        return False
    home = min(world["nodes"].values(), key=lambda node: node["name"])
    cpus = use_of(world, node=home["name"])["cpus"] + call.request["cpus"]
    return ("devices" not in world["auth/namespaces"][call.owner]["limits"] or home["drained"]
            or cpus > home["limit"]["cpus"]
            or any(one["devices"] and one is not call.target for one in world["instances"].values()))


def network_is_full(call):
    return any(network and ipaddress.ip_network(network["netblock"]).num_addresses <= 8 for network in call.networks())


def image_is_unknown(call):
    sources = [base.replace("label:", f"sf://label/{call.owner}/")
               for base in call.bases() if not base.startswith("http")]
    if call.kind == "label" and call.method == "DELETE":
        sources = [f"sf://label/{call.owner}/current"]
    return any(not (call.world.stored(source) or {}).get("versions") for source in sources)


def image_is_too_large(call):
    def is_large(disk):
        versions = (image_of(disk, call.owner, call.world) or {}).get("versions", [])
        return disk["base"].endswith("/large") or versions[-1:] == [DIGESTS["large"]]

    return any(disk.get("base") and 0 < int(disk.get("size") or 0) < LARGEST_IMAGE_GB and is_large(disk)
               for disk in call.request.get("disk") or [])


def address_is_outside(call):
    def for_instances(network):
        return list(map(str, ipaddress.ip_network(network["netblock"]).hosts()))[1:]

    return any(nic.get("address") and network and nic["address"] not in for_instances(network)
               for nic, network in zip(call.interfaces(), call.networks()))


def claim_is_taken(call):
    """A group keeps the addresses of members that are gone, which the world does not show."""
    wanted = {(nic["network_uuid"], claim) for nic in call.interfaces()
              for claim in (nic.get("address"), nic.get("macaddress"))}
    wanted |= {(network["uuid"], call.body.get("port")) for network in call.networks() if network}
    wanted = {claim for claim in wanted if claim[1]}
    groups = [group for group in call.world.of("groups", call.owner) if group["published"] or not group["complete"]]
    return bool(wanted & set(call.world.claims()) or (wanted and groups))


def group_has_fixed_address(call):
    wanted = {"keep": 1, "surge": False, **(call.target or {}), **call.body}
    return call.kind == "groups" and wanted["keep"] + wanted["surge"] > 1 and any(
        nic.get("address") or nic.get("macaddress") for nic in call.interfaces())


def name_is_taken(call):
    name = call.body.get("name") or (call.target or {}).get("name", "")
    if call.is_("POST /networks"):
        return any(one["name"] == name for one in call.world.of("networks", call.owner))
    if call.is_("POST /networks/{}/undelete"):
        return sum(one["name"] == name for one in call.world.of("networks", call.owner)) > 1
    instances = [one["name"] for one in call.world.of("instances", call.owner) if one.get("group_uuid") != call.key]
    if call.is_("POST /groups/{}/take"):
        return name in instances or name.startswith("web-")
    return call.kind == "groups" and (any(re.fullmatch(rf"{name}-\d+", other) for other in instances) or (
        not call.key and any(one["name"] == name for one in call.world.of("groups", call.owner))))


def has_no_address(call):
    if call.kind == "groups":
        return not any(nic.get("address", "any") for nic in call.interfaces())
    nics = [call.target] if call.kind == "interfaces" else (call.instance or {}).get("interfaces", [])
    return not any(nic and nic["ipv4"] for nic in nics)


def group_needs_address(call):
    return call.kind == "groups" and call.target and has_no_address(call) and (
        call.target["published"] or call.target["ready"].startswith("tcp/"))


def key_is_missing(call):
    keys = call.world["auth/namespaces"][call.owner]["keys"]
    return call.verb == "keys" and call.method != "POST" and "extra" not in keys


def no_member_can_be_taken(call):
    """The group may be ending a member of a drained node during the call, although no world shows that yet."""
    def stays_ready(member):
        return serves(member) and not call.world["nodes"][member["node"]]["drained"]

    group = call.target
    return call.verb == "take" and not (
        group and group["complete"] and any(map(stays_ready, call.world.members(group))))


def bypasses_sources(call):
    """The owner has, or asks for, both a list of sources and a floating address."""
    nics = call.world.of("interfaces", call.owner)
    ports = [port for one in (*nics, *call.world.of("groups", call.owner)) for port in one["published"]]
    has_list = any(one.get("from") not in (None, "all") for one in (call.body, *nics, *ports))
    floats = call.verb == "float" or any(nic["floating"] for nic in nics) or any(
        nic.get("float") for nic in call.interfaces())
    return has_list and floats and (call.verb in ("float", "interfaces") or call.method == "PUT"
                                    or (call.verb == "ports" and "from" in call.body) or call.is_("POST /groups/{}"))


def exceeds_reach(call):
    """Of the lists of the steps, only `internet` includes entries of another one."""
    allowed = call.world["auth/namespaces"][call.owner]["reach"]
    return call.is_("PUT /networks/{}/reach") and allowed is not None and any(
        entry not in allowed and not (entry == "example.com" and "internet" in allowed)
        for entry in call.body["reach"] or [])


def has_ports_of_group(call):
    group = call.world["groups"].get((call.instance or {}).get("group_uuid"))
    return call.verb == "float" and group and any(nic.get("open_ports") for nic in group["instance"]["network"])


# Each entry has a cause, the statuses that it allows, and a function that tells whether a call has that cause.
CAUSES = (
    ("its object is gone", (404,), lambda call: call.key and call.kind in call.world and not call.target),
    ("its instance is not built", (404, 406, 409), lambda call: call.instance and call.instance["state"] != "created"),
    ("its instance has another power state", (409,), lambda call: call.instance and call.verb in POWER_BEFORE
     and call.instance["power_state"] not in POWER_BEFORE[call.verb]),
    ("its instance has no lease", (409,), lambda call: call.verb == "lease"),
    ("an earlier snapshot may be under way", (409,), lambda call: call.verb == "snapshot" and any(
        call.key in one["source_url"] for one in call.world["artifacts"].values())),
    ("a scheduled snapshot may be under way", (409,), lambda call: call.verb == "snapshot" and call.instance
     and (call.instance["schedule"] or any(one["source_url"].startswith("sf://snapshots/")
                                           for one in call.world.of("artifacts", call.owner)))),
    ("a member has no schedule", (409,), lambda call: call.verb == "snapshot-schedule" and call.body["every"]
     and "group_uuid" in (call.instance or {})),
    ("its time is too short", (400,), lambda call: 0 < call.body.get("every", 0) < 3600
     or call.kind == "lab-deadlines" and 0 < call.body["delete_after"] < 60),
    ("it is not confirmed", (400,), lambda call: call.body.get("confirm") is False),
    ("a network does not exist", (404,), lambda call: None in call.networks()),
    ("a network is being deleted", (404, 406, 409), lambda call: any(
        network and is_ending(network) for network in call.networks())),
    ("a network is full", (507,), network_is_full),
    ("its netblock is reserved", (400,), lambda call: call.body.get("netblock", "").startswith("127.")),
    ("its network has no DNS", (406,), lambda call: call.verb == "dns" and call.target
     and not call.target["provide_dns"]),
    ("a limit is reached", (507,), exceeds_limit),
    ("the device is not to be had", (507,), lacks_device),
    ("no node has room", (507,), lacks_room),
    ("others have the CPUs or the memory that it gave back", (507,), start_lacks_capacity),
    ("its node is drained", (409, 507), lambda call: call.request and call.instance
     and call.world["nodes"][call.instance["node"]]["drained"]),
    ("the node that it names is drained", (409,), lambda call: call.request.get("placed_on")
     and call.world["nodes"][call.request["placed_on"]]["drained"]),
    ("an image is unknown", (404,), image_is_unknown),
    ("an image is bad", (400,), lambda call: any(base.endswith(("/missing", "/hostile")) for base in call.bases())),
    ("an image is larger than its disk", (400,), image_is_too_large),
    ("an image may not be fetched yet", (406,), lambda call: call.checks_images() and any(
        base.startswith("http") for base in call.bases())),
    ("an address is not in its network", (400,), address_is_outside),
    ("an address or a port is taken", (409,), claim_is_taken),
    ("several members would have one address", (400,), group_has_fixed_address),
    ("a name is taken", (409,), name_is_taken),
    ("it needs an address", (400,), lambda call: (call.verb in ("ports", "float") and has_no_address(call))
     or group_needs_address(call)),
    ("its sources need ports", (400,), lambda call: call.verb == "float" and call.body["ports"] == "all"
     and (call.body["from"] or (call.target or {}).get("from") or "all") != "all"),
    ("a floating address would bypass a list", (409,), bypasses_sources),
    ("its group decides the open ports and sources", (409,), has_ports_of_group),
    ("its reach exceeds that of the namespace", (403,), exceeds_reach),
    ("the key does not exist", (404,), key_is_missing),
    ("no member is ready", (503,), no_member_can_be_taken),
    ("the group has no earlier request", (409,), lambda call: call.verb == "undo"),
    ("there is no such trust", (404,), lambda call: call.verb == "trust" and call.method == "DELETE"
     and "team" not in call.world["auth/namespaces"][call.owner]["trust"]["full"]),
)


def allowed_refusals(worlds, owner, line, body):
    """Maps each status to its causes. The cluster works by itself, so a cause may be in any of `worlds`."""
    allowed = collections.defaultdict(set)
    for call in (Call(world, owner, line, body) for world in worlds):
        for cause, statuses, applies in CAUSES:
            for status in statuses if applies(call) else ():
                allowed[status].add(cause)
    return dict(allowed)
