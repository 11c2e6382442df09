# SPDX-License-Identifier: Apache-2.0
"""A request to each endpoint. Each list of steps may use the objects of those before it."""

from support import disk_images
from support.crowd import FAR
from sweep.steps import Agent, Api, SpareNode, Step, Until, pretend_agent, until_state

NOT_SWEPT = {
    "GET /streams/{ticket}": "needs a running QEMU",
    "GET /instances/{ref}/vdiconsolehelper": "needs a running QEMU",
    "POST /instances/{ref}/poweroffsoft": "libvirt's test driver has no power button",
    "GET /moves/{uuid}/{move}/{file}": "needs a second node",
    "POST /join": "needs HTTPS and a second machine",
    "PUT /auth/sso": "needs an identity provider",
    "POST /auth/sso/login": "needs an identity provider",
    "GET /ui/lib/{path}": "sends a file of another package, which may not be installed",
}

MACHINE = {"cpus": 1, "memory": 64, "disk": [{"base": "{image}", "size": 1}], "network": [{"network_uuid": "{front}"}]}
WEB = {**MACHINE, "name": "{web}", "ssh_key": "{ssh_key}", "side_channels": ["sf-agent"],
       "network": [{"network_uuid": "{front}"}, {"network_uuid": "net"}]}
FRONT = {"name": "{front}", "netblock": "10.1.0.0/24", "provide_dns": True}
POOL = {"name": "{pool}", "keep": 1, "ready": "created", "instance": {**MACHINE, "side_channels": []}}
LOCK = {"holder": "0c6f4d1e-5b0a-4a57-9d3c-7f21e8b6a942"}
SPACE = "/auth/namespaces/{team}"
SCRATCH = "/auth/namespaces/{scratch}"
ALL_OF_SCRATCH = {"confirm": True, "namespace": "{scratch}"}


def metadata(path: str, admin: bool = False) -> list[Step]:
    return [Api(f"POST {path}/metadata", {"key": "a", "value": 1}, admin=admin),
            Api(f"PUT {path}/metadata/a", {"value": 2}, admin=admin),
            Api(f"GET {path}/metadata", admin=admin),
            Api(f"DELETE {path}/metadata/a", admin=admin)]


def upload(content: bytes) -> list[Step]:
    return [Api("POST /upload", keep="upload"), Api("POST /upload/{upload[uuid]}", content)]


def create(name: str) -> Api:
    return Api("POST /instances?wait=60", {**MACHINE, "name": name}, keep="made")


def purge(name: str) -> Api:
    return Api(f"DELETE /instances/{name}?wait=60", {"purge": True})


SERVICE: list[Step] = [
    *(Api(f"GET {path}") for path in (
        "/", "/metrics", "/metrics/instances", "/ui", "/ui/app.js", "/openapi.json", "/livez", "/readyz", "/healthz",
        "/authority", "/client", "/client/sf", "/status", "/devices", "/auth/sso")),
    Api("GET /status", admin=True),
    Api("GET /admin/locks", admin=True),
    Api("GET /admin/cacert", admin=True, status=404),
    Api("GET /events", lists=True),
    Api("GET /events?name=original"),
    Api("GET /events?by=nobody"),
    Api("GET /events", admin=True, lists=True),
]

NETWORKS: list[Step] = [
    Api("POST /networks?wait=60", FRONT),
    Api("GET /networks", lists=True),
    Api("GET /networks/{front}"),
    Api("PUT /networks/{front}", FRONT),
    Api("PUT /networks/{front}/reach", {"reach": ["192.0.2.0/24"]}),
    Api("POST /networks/{front}/route", keep="routed"),
    Api("DELETE /networks/{front}/route/{routed}"),
    Api("POST /networks/{front}/dns", {"name": "db.internal", "value": "10.1.0.9"}),
    Api("GET /networks/{front}/dns"),
    Api("DELETE /networks/{front}/dns", {"name": "db.internal"}),
    Api("GET /networks/{front}/ping/10.1.0.1"),
    Api("GET /networks/{front}/events"),
    *metadata("/networks/{front}"),
    Api("GET /networks/net/interfaces", lists=True),
    Api("GET /networks/net/addresses", lists=True),
]

INSTANCES: list[Step] = [
    Api("POST /dry-run", {"steps": [{"kind": "instance", "request": WEB}]}),
    Api("POST /instances?wait=60", WEB, keep="made"),
    Api("GET /instances", lists=True),
    Api("GET /instances?all=true", lists=True),
    Api("GET /instances?name={web}"),
    Api("GET /instances/current:{made[uuid]}"),
    Api("GET /usage", lists=True),
    Api("GET /networks/{front}/interfaces"),
    Api("GET /networks/{front}/addresses"),
    *(Api("GET /instances/{web}" + path) for path in (
        "", "/interfaces", "/consoledata", "/usage", "/events", "/screenshot")),
    Api("DELETE /instances/{web}/consoledata"),
    Api("POST /instances/{web}/deleteafter", {"delete_after": 3600}),
    Api("POST /instances/{web}/tags", {"add": ["mine"]}),
    Api("GET /instances?tag=mine"),
    *metadata("/instances/{web}"),
    Api("POST /instances/{web}/ticket", {"to": "tcp/22"}),
    Api("POST /instances/{web}/ports", {"port": 80}),
    Api("GET /instances/{web}/ports"),
    Api("DELETE /instances/{web}/ports/80"),
    Api("GET /interfaces/{made[interfaces][0][uuid]}"),
    Api("POST /interfaces/{made[interfaces][0][uuid]}/float", {"ports": [22]}),
    Api("POST /interfaces/{made[interfaces][0][uuid]}/defloat"),
    *metadata("/interfaces/{made[interfaces][0][uuid]}"),
    *(Api("POST /instances/{web}/" + action) for action in (
        "pause", "unpause", "reboothard", "rebootsoft", "poweroff?wait=60", "poweron")),
]

IMAGES: list[Step] = [
    *upload(b"unwanted"),
    Api("GET /upload"),
    Api("POST /upload/{upload[uuid]}/truncate/1"),
    Api("DELETE /upload/{upload[uuid]}"),
    *upload(b"a file"),
    Api("POST /artifacts/upload/{notes}", {"upload_uuid": "{upload[uuid]}", "artifact_type": "other"}, keep="file"),
    Api("POST /artifacts", {"url": "{image}"}, lists=True),  # It lists the instances that use the image.
    Api("GET /artifacts", lists=True),
    *(Api("GET /artifacts/{notes}" + path) for path in ("", "/versions", "/events")),
    Api("POST /artifacts/{notes}/versions", {"max_versions": 2}),
    *metadata("/artifacts/{notes}"),
    Api("GET /blobs", admin=True, lists=True),
    Api("GET /blobs/{image_blob}", lists=True),
    Api("GET /blobs/{file[blob_uuid]}", keep="blob"),
    Api("GET /blobs/{file[blob_uuid]}/data"),
    Api("GET /blobs/{file[blob_uuid]}/checksum/sha256"),
    Api("GET /blob_checksums/sha512/{blob[sha512]}"),
    *metadata("/blobs/{file[blob_uuid]}"),
    *(step for path in ("/label/{one}", "/label/{team}/{two}") for step in (
        Api(f"POST {path}", {"blob_uuid": "{file[blob_uuid]}"}), Api(f"GET {path}"), Api(f"DELETE {path}"))),
    *upload(disk_images.qcow2("2M")),
    Api("PUT /images/{mine}", {"upload_uuid": "{upload[uuid]}"}),
    Api("GET /images?all=true", lists=True),
    Api("GET /images/{mine}"),
    Api("DELETE /artifacts/{mine}"),
    Api("POST /artifacts/upload/{common}", {"blob_uuid": "{file[blob_uuid]}", "artifact_type": "other"}, admin=True),
    Api("POST /artifacts/{common}/share", admin=True),
    Api("POST /artifacts/{common}/unshare", admin=True),
    Api("DELETE /artifacts/{common}/versions/1", admin=True),
]

AGENT: list[Step] = [
    Agent("{web}"),
    *(Api("POST /instances/{web}/agent/" + f"{action}?wait=60", body, keep="operation") for action, body in (
        ("put", {"blob_uuid": "{file[blob_uuid]}", "path": "{directory}/put", "mode": "0644"}),
        ("get", {"path": "{directory}/put"}),
        ("write", {"content": "aGVsbG8K", "path": "{directory}/put", "mode": "0644"}),
        ("read", {"path": "{directory}/put"}),
        ("execute", {"command_line": "true"}),
        ("run", {"command_line": "true"}))),
    Api("GET /instances/{web}/agentoperations"),
    Api("GET /agentoperations/{operation[uuid]}"),
    Api("DELETE /agentoperations/{operation[uuid]}"),
    Api("DELETE /artifacts/{notes}"),
    Api("POST /instances?wait=60", {**WEB, "name": "{mute}", "lease": True}),
    Api("POST /instances/{mute}/lease"),
    *pretend_agent("{mute}"),
    Api("POST /instances/{mute}/password"),
    Api("POST /instances/{mute}/remove-key", {"ssh_key": "{ssh_key}"}),
    purge("{mute}"),
]

SNAPSHOTS: list[Step] = [
    Api("POST /instances/{web}/poweroff?wait=60"),
    Api("POST /instances/{web}/snapshot", keep="unnamed"),
    Until("/instances/{web}/snapshot", lambda all: all[0]["state"] == "created"),
    Api("GET /instances/{web}/snapshot"),
    Api("DELETE /artifacts/{unnamed[vda][artifact_uuid]}"),
    Api("POST /instances/{web}/image-saves", {"name": "{golden}"}),
    Until("/instances/{web}/image-saves", lambda saves: not saves),
    Api("GET /instances/{web}/image-saves"),
    Api("DELETE /artifacts/{golden}"),
    Api("POST /instances/{web}/named-snapshots?wait=60", {"name": "first"}, keep="snapshot"),
    Api("PUT /instances/{web}/snapshot-schedule", {"every": 86400, "keep": 1}),
    Until("/instances/{web}/named-snapshots", lambda all: [one["state"] for one in all] == ["created"] * 2, "both"),
    Api("PUT /instances/{web}/snapshot-schedule", {"every": 0}),
    Api("GET /instances/{web}/named-snapshots"),
    Api("GET /named-snapshots", lists=True),
    Api("GET /named-snapshots?instance={web}"),
    Api("POST /named-snapshots/{snapshot[artifact_uuid]}/clone?wait=60", {"name": "{clone}"}),
    purge("{clone}"),
    Api("POST /instances/{web}/restore?wait=60", {"snapshot": "first", "purge": True}),
    Api("POST /named-snapshots/{snapshot[artifact_uuid]}/restore?wait=60", {"replace": True, "purge": True}),
    Api("DELETE /instances/{web}/named-snapshots/first"),
    Api("DELETE /named-snapshots/{both[1][artifact_uuid]}"),
    purge("{web}"),
]

KEPT_DISKS: list[Step] = [
    create("{box}"),
    Api("POST /instances/{box}/poweroff?wait=60"),
    Api("POST /instances/{box}/set", {"cpus": 2}),
    Until("/instances/{box}", lambda box: (box["cpus"], box["state"], box.get("restart")) == (2, "created", None)),
    Api("POST /instances/{box}/interfaces", {"network": {"network_uuid": "net"}}),
    Api("PUT /instances/{box}?wait=60", {**MACHINE, "name": "{box}", "memory": 128, "replace": True,
                                         "purge": True}),
    until_state("/instances/{box}", "created"),
    Api("POST /instances/{box}/rebuild?wait=60"),
    Api("POST /instances/{box}/undo?wait=60", {"purge": True}, keep="undone"),
    Api("DELETE /instances/{box}?wait=60"),
    Api("GET /kept-disks", lists=True),
    Api("GET /kept-disks?instance={box}"),
    Api("POST /kept-disks/{undone[uuid]}/clone?wait=60", {"name": "{copy}"}),
    purge("{copy}"),
    Api("POST /kept-disks/{undone[uuid]}/restore?wait=60", keep="restored"),
    Api("DELETE /instances/{restored[uuid]}?wait=60"),
    Api("DELETE /kept-disks/{restored[uuid]}"),
]

GROUPS: list[Step] = [
    Api("POST /groups?wait=60", POOL),
    Api("GET /groups", lists=True),
    Api("GET /groups/{pool}"),
    Api("PUT /groups/{pool}", POOL),
    Api("POST /groups/{pool}?wait=60", {"instance": {"memory": 128}}),
    Api("POST /groups/{pool}/roll?wait=60"),
    Api("POST /groups/{pool}/undo?wait=60"),
    Api("POST /groups/{pool}/ports", {"port": 81}),
    Api("DELETE /groups/{pool}/ports/81"),
    Api("GET /groups/{pool}/events"),
    *metadata("/groups/{pool}"),
    Api("POST /groups/{pool}/take", {"name": "{taken}"}),
    Until("/groups/{pool}", lambda group: group["complete"]),
    Api("DELETE /groups/{pool}", keep="members"),
    until_state("/instances/{members[0]}", "deleted"),
    Api("DELETE /networks/{front}"),
    Api("POST /networks/{front}/undelete"),
    purge("{taken}"),
    Api("DELETE /networks/{front}?wait=60"),
]

LAB_FILES: list[Step] = [
    *(Api(f"{method} /apply-lock", LOCK) for method in ("POST", "PUT", "DELETE")),
    Api("PUT /lab-deadlines", {"name": "{preview}", "delete_after": 3600}),
    Api("GET /lab-deadlines", lists=True),
    Api("PUT /lab-deadlines", {"name": "{preview}", "delete_after": 0}),
    Api("POST /deleted-labs", {"name": "{preview}"}),
]

NAMESPACES: list[Step] = [
    Api("POST /auth", {"namespace": "{team}", "key": "secret"}),
    Api("GET /auth/namespaces"),
    Api("GET /auth/namespaces", admin=True, lists=True),
    Api("GET /auth/namespaces?usage=true", admin=True, lists=True),
    Api(f"GET {SPACE}"),
    Api(f"POST {SPACE}/keys", {"key_name": "{key}", "key": "one {key}"}),
    Api(f"PUT {SPACE}/keys", {"key_name": "{key}", "key": "two {key}"}),
    Api(f"PUT {SPACE}/keys/{{key}}", {"key": "three {key}"}),
    Api(f"GET {SPACE}/keys", lists=True),
    Api(f"GET {SPACE}/key-history", lists=True),
    Api(f"GET {SPACE}/key-history/{{key}}"),
    Api(f"DELETE {SPACE}/keys/{{key}}"),
    *metadata(SPACE),
    Api("POST /auth/namespaces", {"namespace": "{scratch}"}, admin=True),
    Api(f"POST {SPACE}/trust", {"external_namespace": "{scratch}"}),
    Api(f"DELETE {SPACE}/trust/{{scratch}}"),
    Api(f"POST {SCRATCH}/invitations", admin=True),
    *(Api(f"PUT {SCRATCH}/{setting}", body, admin=True) for setting, body in (
        ("public-ports", {"ports": "80"}), ("reach", {"reach": None}), ("limits", {"cpus": 8}),
        ("stop-after", {"stop_after": 3600}), ("budget", {"cpus": 8}))),
    Api("GET /auth/default-reach", admin=True),
    Api("PUT /auth/default-reach", {"reach": ["internet"]}, admin=True),
    Api("DELETE /auth/sso/users/ann@example.edu", admin=True, status=404),
    Api("DELETE /auth/sso", admin=True),
    *(Api(f"DELETE /{kind}", ALL_OF_SCRATCH, admin=True) for kind in ("instances", "networks", "artifacts", "objects")),
    Api(f"DELETE {SCRATCH}", admin=True),
]

NODES: list[Step] = [
    *(Api(f"GET {path}", admin=True) for path in (
        "/members", "/nodes", "/nodes/{node}", "/nodes/{node}/processmetrics", "/nodes/{node}/usage",
        "/nodes/{node}/events?limit=1")),
    *metadata("/nodes/{node}", admin=True),
    Api(f"GET /nodes/{FAR}/contents", admin=True, lists=True),
    SpareNode("{spare}"),
    Api("GET /nodes/{spare}/contents", admin=True),
    Api("POST /nodes/{spare}/drain", admin=True),
    Api("POST /nodes/{spare}/undrain", admin=True),
    Api("POST /nodes/{node}/move", {"dry_run": True}, admin=True),
    Api("POST /nodes/{spare}/recover", admin=True),
    Api("DELETE /nodes/{spare}", {"force": True}, admin=True),
]

STEPS = [*SERVICE, *NETWORKS, *INSTANCES, *IMAGES, *AGENT, *SNAPSHOTS, *KEPT_DISKS, *GROUPS, *LAB_FILES, *NAMESPACES,
         *NODES]
