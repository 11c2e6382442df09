# SPDX-License-Identifier: Apache-2.0
"""Generates requests for instances, and says what they mean according to the manual."""

import hashlib

from hypothesis import strategies as st

from support import disk_images
from support.client import SSH_KEY
from model.world import PLAIN_FIELDS

FILES = {"small": disk_images.qcow2(), "other": disk_images.qcow2("2M"), "large": disk_images.qcow2("2G"),
         "hostile": disk_images.backing_file("/missing")}
DIGESTS = {name: hashlib.sha256(data).hexdigest() for name, data in FILES.items()}
TOO_MANY_CPUS = 500


def one_of(*values):
    return st.sampled_from(values)


# A call replaces OWNER by the namespace, IMAGES by the server's URL, and FRONT and BACK by UUIDs of networks.
FIELDS = {
    "disk": one_of([{"size": 1}], [{"size": "1", "type": "disk", "base": None}], [{"size": 2}],
                   [{"base": "IMAGES/missing"}], [{"base": "IMAGES/small"}], [{"base": "IMAGES/large"}],
                   [{"base": "label:current"}], [{"base": "sf://label/OWNER/current"}],
                   [{"base": "sf://upload/OWNER/disk"}], [{"base": "sf://upload/OWNER/hostile"}]),
    "network": one_of([{"network_uuid": "FRONT"}], [{"network_uuid": "BACK"}], [],
                      *([{"network_uuid": "FRONT", **more}] for more in (
                          {"model": "e1000"}, {"address": "10.1.0.20"}, {"address": "10.1.0.21"},
                          {"float": True, "open_ports": [22]}, {"address": None},
                          {"macaddress": "02:00:00:00:00:07"}))),
    "cpus": one_of(1, 2, 3, TOO_MANY_CPUS),
    "memory": one_of(64, 80),
    "delete_after": one_of(None, 3600),
    "ssh_key": one_of(None, SSH_KEY),
    "agent": one_of(None, True, False),
}
PLAIN = {"cpus": 1, "memory": 64, "disk": [{"base": "label:current"}], "network": [{"network_uuid": "FRONT"}]}
CHANGES = one_of("disk", "disk", "disk", "network", *FIELDS).flatmap(
    lambda field: st.fixed_dictionaries({field: FIELDS[field]}))
REQUESTS = st.lists(CHANGES, max_size=2).map(lambda changes: changed(PLAIN, *changes))


def changed(request, *changes):
    merged = dict(item for part in (request, *changes) for item in part.items())
    return {field: value for field, value in merged.items() if value is not None}


def image_of(disk, namespace, world):
    """Returns the artifact whose newest version a disk would get now. Returns None for other disks, and if the artifact
    is gone."""
    return world.stored((disk.get("base") or "").replace("label:", f"sf://label/{namespace}/"))


def is_url(disk):
    return (disk.get("base") or "").startswith("http")


def differences(instance, request):
    """Returns the fields in which an instance is not as requested. Versions of images are not compared."""
    def disk_of(disk):
        return int(disk.get("size") or 0), disk["base"] if is_url(disk) else bool(disk.get("base"))

    found = [field for field in PLAIN_FIELDS if instance[field] != request.get(field)]
    if request.get("agent") not in (None, instance["has_agent"]):
        found.append("agent")
    if list(map(disk_of, instance["disk_spec"])) != list(map(disk_of, request["disk"])):
        found.append("disk")
    if len(instance["interfaces"]) != len(request["network"]):
        found.append("network")
    for nic, wanted in zip(instance["interfaces"], request["network"]):
        has = {**nic, "address": nic["ipv4"], "macaddress": nic["macaddr"], "float": bool(nic["floating"])}
        wanted = {"model": "virtio", "float": False, "address": nic["ipv4"] or "any", **wanted}
        found += [field for field, value in wanted.items() if has[field] != value]
    return found


def has_newest_image(instance, request, world):
    """The file at a URL has only one version here, and an instance shows no blob until it has fetched that file."""
    disk = request["disk"][0]
    image = None if is_url(disk) else image_of(disk, instance["namespace"], world)
    return not image or image["blob_uuid"] == instance["disks"][0]["blob_uuid"]


def is_hopeless(request):
    """Returns whether the cluster can know without an attempt that no such instance can be made."""
    return request["cpus"] == TOO_MANY_CPUS or str(request["disk"][0].get("base")).endswith("/missing")


def cannot_work(request):
    return is_hopeless(request) or str(request["disk"][0].get("base")).endswith("/hostile")
