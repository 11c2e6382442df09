# SPDX-License-Identifier: Apache-2.0
"""A run of each command of sf. Each list of steps may use the objects of those before it."""

from support import disk_images
from support.crowd import FAR
from sweep.steps import Agent, Api, Sf, SpareNode, Step, Until, pretend_agent, until_state

NOT_SWEPT = {
    **dict.fromkeys(("run", "build", "ssh", "cp", "instance ssh", "instance ssh-proxy", "instance forward",
                     "instance host-keys"), "needs a guest with an SSH server"),
    **dict.fromkeys(("instance console", "instance screen", "instance vdiconsolefile"), "needs a running QEMU"),
    **dict.fromkeys(("instance password", "instance add-key", "instance remove-key"),
                    "waits for an agent that changes the guest's accounts"),
    "instance stop": "libvirt's test driver has no power button",
    "sso set": "needs an identity provider",
}

LAB = """
name: {lab}
delete_after: 2h
networks: [{labnet}]
instances:
  - name: {db}
    image: {image}
    memory: %s
    networks: [{labnet}]
"""
FILES: dict[str, str | bytes] = {"lab.yaml": LAB % "64M", "larger.yaml": LAB % "128M", "key.pub": "{ssh_key}",
                                 "disk.qcow2": disk_images.qcow2("3M")}
MACHINE = "{image} --memory 256M -n {back}"


def commands(*lines: str, admin: bool = False, lists: bool = False) -> list[Step]:
    return [Sf(line, admin=admin, lists=lists) for line in lines]


def metadata(kind: str, name: str, admin: bool = False) -> list[Step]:
    return commands(f"{kind} set-metadata {name} a 1", f"{kind} delete-metadata {name} a", admin=admin)


GENERAL: list[Step] = [
    *commands("version", "completion bash", "events original"),
    Sf("status", status=1),  # The nodes of the population do not respond.
    Sf("status", admin=True, status=1),
    *commands("events", "inventory", "ssh-config", "export", lists=True),
    *commands("login {url} --namespace {team} --key secret", "use", "logout"),
]

NETWORKS: list[Step] = [
    Sf("network create {back} --dns"),
    *commands("network list", "network instances net", "network addresses net", lists=True),
    *commands("network show {back}", "network reach {back} 192.0.2.0/24", "network events {back}",
              "network set-dns {back} db.internal 192.0.2.9", "network dns {back}",
              "network delete-dns {back} db.internal"),
    Sf("--json network add-routed {back}", keep="routed"),
    Sf("network delete-routed {back} {routed}"),
    *metadata("network", "{back}"),
]

INSTANCES: list[Step] = [
    Sf(f"--json instance create {{app}} {MACHINE} --agent", keep="made"),
    *commands("instance list", "instance list --all", "instance usage", lists=True),
    Sf("network instances {back}"),
    Sf("network ping {back} {app}"),
    *(Sf(f"instance {line}") for line in (
        "show {app}", "tag {app} mine", "list --tag mine", "poweroff --tag mine", "start --tag mine",
        "untag {app} mine", "poweroff {app}", "poweron {app}", "reboot --hard {app}", "pause {app}", "unpause {app}",
        "interfaces {app}", "float {app} --ports 22", "defloat {app}", "publish {app} 80", "ports {app}",
        "unpublish {app} 80", "delete-after {app} 2h", "consoledata {app}", "consoledelete {app}", "events {app}")),
    *metadata("instance", "{app}"),
    *(Sf(f"interface {verb} {{made[interfaces][0][uuid]}}") for verb in ("show", "float --ports 22", "defloat")),
    *metadata("interface", "{made[interfaces][0][uuid]}"),
    Agent("{app}"),
    *(Sf(f"instance {line}") for line in (
        "await {app}", "execute {app} true", "upload {app} {directory}/key.pub {directory}/uploaded",
        "download {app} {directory}/uploaded {directory}/{downloaded}", "operations {app} --all", "screenshot {app}")),
    Sf(f"instance create {{quiet}} {MACHINE} --agent"),
    *pretend_agent("{quiet}"),
    Api("POST /instances/{quiet}/agent/execute", {"command_line": "true"}),
    Sf("instance cancel {quiet}"),
    Sf("instance delete {quiet} --purge --yes"),
]

SNAPSHOTS: list[Step] = [
    *commands("instance poweroff {app}", "instance add-interface {app} -n net", "instance snapshot {app} first",
              "instance snapshots {app}", "instance set {app} --cpus 2 --yes"),
    *commands("instance snapshots", "instance snapshots --kept", lists=True),
    *commands("image save {saved} {app} --yes", "instance restore {app} first --purge --yes",
              "instance create {twin} --snapshot {app}/first", "instance delete {twin} --purge --yes",
              "instance rebuild {app} --yes", "instance restore {app} --undo --purge --yes",
              "instance delete {app} --yes", "instance snapshots {app}", "instance restore {app} --undo --yes",
              "instance delete {app} --purge --yes", "instance restore {app} first --yes",
              "instance delete {app} --purge --yes", "instance delete-snapshot {app} first"),
]

IMAGES: list[Step] = [
    Sf("image list", lists=True),
    *(Sf(f"image {line}") for line in (
        "fetch {image}", "add {saved} {directory}/disk.qcow2", "show {saved}", "versions {saved}",
        "delete-version {saved} 1", "download {saved} {directory}/{saved}", "delete {saved} --yes")),
    *commands("image add {public} {directory}/disk.qcow2", "image share {public} --yes", "image unshare {public}",
              "image delete {public} --yes", admin=True),
]

GROUPS: list[Step] = [
    Sf(f"group create {{herd}} {MACHINE} --keep 1 --ready created --no-agent"),
    Sf("group list", lists=True),
    *(Sf(f"group {line}") for line in (
        "show {herd}", "set {herd} --memory 512M", "roll {herd}", "undo {herd}", "publish {herd} 81",
        "unpublish {herd} 81", "events {herd}", "take {herd} {mine}")),
    Until("/groups/{herd}", lambda group: group["complete"]),
    *metadata("group", "{herd}"),
    Sf("group delete {herd}"),
    Sf("--async continue network delete {back}"),
    until_state("/networks/{made[interfaces][0][network_uuid]}", "delete-wait"),
    *commands("network undelete {back}", "instance delete {mine} --purge --yes", "network delete {back}"),
]

LAB_FILES: list[Step] = [
    *commands("apply {directory}/lab.yaml --dry-run", "apply {directory}/lab.yaml", "apply {directory}/lab.yaml",
              "apply {directory}/larger.yaml --purge --yes", "export {lab}"),
    Sf("apply --list", lists=True),
    Sf("apply {directory}/larger.yaml --delete --purge --yes"),
]

NAMESPACES: list[Step] = [
    Sf("namespace list", admin=True, lists=True),
    Sf("namespace keys", lists=True),
    *(Sf(f"namespace {line}") for line in (
        "show", "add-key {team} {deploy} one-{deploy}", "update-key {team} {deploy} two-{deploy}",
        "delete-key {team} {deploy} --yes", "get-metadata {team}")),
    *metadata("namespace", "{team}"),
    Sf("namespace create {guests}", admin=True),
    *commands("namespace add-trust {team} {guests}", "namespace remove-trust {team} {guests}"),
    *(Sf(f"namespace {line}", admin=True) for line in (
        "limit {guests} --cpus 8", "invite {guests}", "delegate {guests} --cpus 8", "reach {guests} internet",
        "default-reach", "stop-after {guests} 3h", "public-ports {guests} 80")),
    *commands("instance delete-all --namespace {guests} --yes", "network delete-all --namespace {guests} --yes",
              "namespace clean {guests} --yes", "namespace delete {guests} --yes", "sso unset", admin=True),
    Sf("sso show", admin=True, status=3),
    Sf("sso remove-user ann@example.edu", admin=True, status=3),
]

NODES: list[Step] = [
    *commands("node list", "node show {node}", "node devices", "node events {node} --limit 1", admin=True),
    *metadata("node", "{node}", admin=True),
    Sf(f"node instances {FAR}", admin=True, lists=True),
    SpareNode("{empty}"),
    *commands("node instances {empty}", "node drain {empty}", "node undrain {empty}",
              "node drain {node} --move --dry-run", "node recover {empty} --yes",
              "node delete {empty} --force --yes", admin=True),
]

STEPS = [*GENERAL, *NETWORKS, *INSTANCES, *SNAPSHOTS, *IMAGES, *GROUPS, *LAB_FILES, *NAMESPACES, *NODES]
