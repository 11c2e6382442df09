# SPDX-License-Identifier: Apache-2.0
"""This module models lab files: what a file means, how people edit and spell it, and what the manual promises of it. It
uses no code of the product."""

import copy
import json

import yaml

from support.client import SSH_KEY

MOST_CPUS = 7  # The namespace has this limit.
TOO_MUCH_MEMORY = 9_000_000
NETWORKS = ("front", "back")
INSTANCES = ("ant", "bee", "cow", "dog")
STRANGERS_HOST = 250
NOTES = (None, "one", "007", "no", 'a: "b" #c', "größe 😀", "two\nlines\r")
REPLACING = ("cpus", "memory", "size", "image", "key")


def address(lab, network, host):
    return f"{lab['networks'][network]['block']}.{host}"


def own_host(name):
    """Each instance has another fixed address, far from those that the cluster chooses."""
    return 200 + INSTANCES.index(name)


# ---- edits ---------------------------------------------------------------------------------------

def new_instance(rng, lab):
    networks = sorted(lab["networks"])
    nics = [{"network": name, "host": None} for name in rng.sample(networks, min(1, len(networks)))]
    return {"cpus": 1, "memory": 64, "size": 1, "image": rng.choice((*[None] * 7, "good", "good", "missing")),
            "key": rng.random() < 0.5, "nics": nics, "float": False,
            "ports": [], "note": None, "lifetime": rng.choice((0, 0, 3600))}


def edit_network(rng, lab):
    name = rng.choice(NETWORKS)
    network = lab["networks"].get(name)
    if not network:
        lab["networks"][name] = {"block": f"10.{NETWORKS.index(name)}.0", "nat": True, "dns": None}
    elif rng.random() < 0.15:
        del lab["networks"][name]
    else:
        field = rng.choice(("dns", "dns", "block", "nat"))
        network[field] = rng.choice({"dns": (None, 8, 9), "nat": (True, True, False),
                                     "block": (f"10.{NETWORKS.index(name)}.1", "10.7.0", "127.1.0")}[field])


def edit_interfaces(rng, lab, name):
    nics = lab["instances"][name]["nics"]
    unused = sorted(set(lab["networks"]) - {nic["network"] for nic in nics})
    choice = rng.random()
    if unused and choice < 0.5:
        nics.append({"network": rng.choice(unused), "host": None})
    elif nics and choice < 0.7:
        del nics[rng.randrange(len(nics))]
    elif nics:
        rng.choice(nics)["host"] = rng.choice((None, own_host(name), own_host(name), STRANGERS_HOST))


def edit_instance(rng, lab):
    name = rng.choice(INSTANCES)
    instance = lab["instances"].get(name)
    values = {"cpus": (1, 2, 4), "memory": (64, 80, 96, TOO_MUCH_MEMORY), "size": (1, 2), "key": (True, False),
              "image": (None, "good", "good", "missing"), "float": (True, True, False), "note": NOTES,
              "ports": ([], [80], [443, 80], [443], [70000]), "lifetime": (0, 3600, 7200)}
    field = rng.choice(("delete", "rename", "nics", "nics", "lifetime", *values))
    if not instance:
        lab["instances"][name] = new_instance(rng, lab)
    elif field == "delete":
        del lab["instances"][name]
    elif field == "rename":
        other = rng.choice(INSTANCES)
        lab["instances"][other] = lab["instances"].pop(name)
        for nic in instance["nics"]:
            nic["host"] = None
    elif field == "nics":
        edit_interfaces(rng, lab, name)
    else:
        instance[field] = rng.choice(values[field])


def edit_group(rng, lab):
    group = lab["groups"].get("web")
    if not group:
        lab["groups"]["web"] = {"keep": 1, "cpus": 1, "note": None, "network": rng.choice((None, *lab["networks"]))}
    elif rng.random() < 0.3:
        del lab["groups"]["web"]
    else:
        field = rng.choice(("keep", "cpus", "note"))
        group[field] = rng.choice({"keep": (0, 1, 2, 2, 501), "cpus": (1, 2, 4), "note": NOTES}[field])


def edit(rng, lab):
    rng.choice((*[edit_instance] * 7, edit_network, edit_network, edit_group))(rng, lab)


# ---- spellings -----------------------------------------------------------------------------------

class Speller:
    """Writes a lab in one of many ways that all mean the same."""

    def __init__(self, rng, images):
        self.rng, self.images = rng, images

    def either(self, long_form, short_form):
        return long_form if self.rng.random() < 0.5 else short_form

    def network(self, name, network):
        entry = {"name": name, "netblock": network["block"] + ".0/24", "provide_dhcp": False}
        if not network["nat"] or self.rng.random() < 0.3:
            entry["provide_nat"] = network["nat"]
        if network["dns"]:
            entry["dns"] = [{"name": self.rng.choice(("db", "DB")), "value": f"10.9.9.{network['dns']}"}]
        return entry

    def interface(self, lab, nic, floats):
        fields = {"float": True, "open_ports": [22, "53-60/udp"]} if floats else {}
        if nic["host"] and nic["network"] in lab["networks"]:
            fields["address"] = address(lab, nic["network"], nic["host"])
        short = {"name": nic["network"], **fields} if fields else nic["network"]
        return self.either({"network_uuid": nic["network"], **fields}, short)

    def disk(self, instance):
        if instance["image"]:
            disk = {"base": self.images[instance["image"]]}
            return self.either({"disk": [disk]}, {"image": disk["base"], "spare_disk": 0})
        disk = {"size": self.rng.choice((instance["size"], f"{instance['size']}G"))}
        return {"disk": [{**disk, **self.rng.choice(({}, {}, {"type": "disk", "bus": "virtio"}))}]}

    def instance(self, lab, name, instance):
        nics = [self.interface(lab, nic, instance["float"] and not position)
                for position, nic in enumerate(instance["nics"])]
        entry = {"name": name, "cpus": instance["cpus"], **self.disk(instance),
                 self.either("network", "networks"): nics,
                 "memory": self.rng.choice((instance["memory"], f"{instance['memory']}M"))}
        if instance["key"]:
            entry["ssh_key"] = SSH_KEY + self.rng.choice(("", "\n"))
        if instance["ports"]:
            entry["ports"] = [self.either({"port": port}, self.rng.choice((port, f"{port}:{port}")))
                              for port in instance["ports"]]
        if instance["note"]:
            entry["metadata"] = {"note": instance["note"]}
        if instance["lifetime"]:
            entry["delete_after"] = self.rng.choice((f"{instance['lifetime']}s", f"{instance['lifetime'] // 3600}h"))
        return entry

    def group(self, name, group):
        member = {"cpus": group["cpus"], "memory": 64, "disk": [{"size": 1}]}
        if group["network"]:
            member["network"] = [self.interface({}, {"network": group["network"], "host": None}, False)]
        if group["note"]:
            member["metadata"] = {"note": group["note"]}
        return {"name": name, "keep": group["keep"], "instance": member}

    def text(self, lab):
        instances = [self.instance(lab, *item) for item in lab["instances"].items()]
        self.rng.shuffle(instances)
        file = {"name": "lab", "networks": [self.network(*item) for item in lab["networks"].items()],
                "instances": instances, "groups": [self.group(*item) for item in lab["groups"].items()]}
        if self.rng.random() < 0.3:
            return json.dumps(file, indent=self.rng.choice((None, 2)))
        return yaml.safe_dump(copy.deepcopy(file), default_flow_style=self.rng.choice((None, False)), sort_keys=False,
                              allow_unicode=self.rng.random() < 0.5)


# ---- predictions ---------------------------------------------------------------------------------

def ends_network(applied, lab, name):
    """Returns whether the network of that name is deleted or replaced."""
    old, new = applied["networks"].get(name), lab["networks"].get(name)
    return bool(old) and (not new or any(old[field] != new[field] for field in ("block", "nat")))


def obstacle_of_instance(lab, instance, strangers_network):
    networks = [nic["network"] for nic in instance["nics"]]
    if not set(networks) <= set(lab["networks"]):
        return "a network is not in the file"
    with_nat = [name for name in networks if lab["networks"][name]["nat"]]
    checks = {"no node has room": instance["memory"] == TOO_MUCH_MEMORY,
              "an image is missing": instance["image"] == "missing",
              "a port is out of range": 70000 in instance["ports"],
              "a port has no NAT": instance["ports"] and not with_nat,
              "a floating address has no NAT": instance["float"] and networks and networks[0] not in with_nat,
              "an address is in use": {"network": strangers_network, "host": STRANGERS_HOST} in instance["nics"]}
    return next((why for why, applies in checks.items() if applies), None)


def claims_of(lab):
    """Yields each fixed address and each port, with its network."""
    for instance in lab["instances"].values():
        yield from ((nic["network"], nic["host"]) for nic in instance["nics"] if nic["host"])
        with_nat = [nic["network"] for nic in instance["nics"] if lab["networks"][nic["network"]]["nat"]]
        yield from ((with_nat[0], port) for port in instance["ports"])


def obstacle(applied, lab, strangers_network):
    """Returns why `lab` must be refused, or None. An instance that was made by hand may be in `strangers_network`."""
    for instance in lab["instances"].values():
        if why := obstacle_of_instance(lab, instance, strangers_network):
            return why
    groups, claims = lab["groups"].values(), list(claims_of(lab))
    cpus = (sum(one["cpus"] for one in lab["instances"].values()) + sum(one["cpus"] * one["keep"] for one in groups)
            + bool(strangers_network))
    checks = {"the limit is exceeded": cpus > MOST_CPUS,
              "an address or a port is given twice": len(claims) != len(set(claims)),
              "a netblock is reserved": any(one["block"].startswith("127.") for one in lab["networks"].values()),
              "a network is not in the file": any(one["network"] not in (None, *lab["networks"]) for one in groups),
              "others use a network": ends_network(applied, lab, strangers_network)}
    return next((why for why, applies in checks.items() if applies), None)


def may_lack_room(applied, lab):
    """A group that grows makes its new members while the old, larger ones are there. Whether that fits depends on the
    order of the other steps, which the manual leaves open."""
    old, new = applied["groups"].get("web"), lab["groups"].get("web")
    return bool(old and new) and 0 < old["keep"] < new["keep"] and new["cpus"] < old["cpus"]


def kept_addresses_asked_for(applied, lab, addresses):
    """An instance keeps an address that its entry no longer names, so another one cannot have it. Returns such
    addresses. `addresses` has the present ones of each instance."""
    nics = [(name, nic) for name, one in lab["instances"].items() for nic in one["nics"]
            if nic["network"] in lab["networks"] and not ends_network(applied, lab, nic["network"])]
    kept = {has for name, nic in nics if not nic["host"] for has in addresses.get(name, ())
            if has.rpartition(".")[0] == lab["networks"][nic["network"]]["block"]}
    return kept & {address(lab, nic["network"], nic["host"]) for _, nic in nics if nic["host"]}


def loses_disk(applied, lab, name):
    """Returns whether an instance that is in both files needs more than a restart."""
    return any(applied["instances"][name][field] != lab["instances"][name][field] for field in ("image", "key"))


def shrinks_disk(applied, lab, name):
    old, new = applied["instances"][name], lab["instances"][name]
    return not new["image"] and new["size"] < old["size"] and not loses_disk(applied, lab, name)


def needs_successor(applied, lab, name, addresses):
    """Returns whether an instance that is in both files cannot change in place. It has `addresses` now."""
    old, new = applied["instances"][name], lab["instances"][name]
    if any(old[field] != new[field] for field in REPLACING if field != "size" or not new["image"]):
        return True
    if len(new["nics"]) < len(old["nics"]):
        return True
    return any(was["network"] != nic["network"] or ends_network(applied, lab, nic["network"])
               or (nic["host"] and address(lab, nic["network"], nic["host"]) != has)
               for was, nic, has in zip(old["nics"], new["nics"], addresses))


def members_that_stay(applied, lab):
    """Returns the names of the members of the group that keep their disks."""
    old, new = applied["groups"].get("web"), lab["groups"].get("web")
    if not old or not new or (old["cpus"], old["network"]) != (new["cpus"], new["network"]):
        return set()
    if ends_network(applied, lab, new["network"]):
        return set()
    return {f"web-{number + 1}" for number in range(min(old["keep"], new["keep"]))}
