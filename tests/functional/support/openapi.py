# SPDX-License-Identifier: Apache-2.0
"""The description of the API that a node serves. Tests use it to cover every route."""

import collections
import re
import uuid

Route = collections.namedtuple("Route", "method path operation")
TYPES = {"string": str, "integer": int, "boolean": bool, "object": dict, "array": list,
         "number": (int, float), "null": type(None)}
# Logins become events some seconds later, so a checksum of the whole table would change by itself.
EVENTS_OF_CHANGES = "events WHERE action NOT LIKE 'login.%'"
SUM_OF_EVENTS = f"SELECT COUNT(*), SUM(CRC32(CONCAT(id, message))) FROM {EVENTS_OF_CHANGES}"


class Description:
    def __init__(self, document):
        self.document = document
        self.routes = [Route(method.upper(), path, operation)
                       for path, item in document["paths"].items()
                       for method, operation in item.items()]

    def resolve(self, schema):
        while "$ref" in schema:
            found = self.document
            for part in schema["$ref"].split("/")[1:]:
                found = found[part]
            schema = found
        return schema

    def body(self, route):
        """The example of the request's body, or some bytes if it is not
        JSON. None without a body."""
        content = route.operation.get("requestBody", {"content": {}})["content"]
        if "application/json" in content:
            return content["application/json"]["example"]
        return b"x" * 4096 if content else {} if self.takes(route) else None

    def takes(self, route):
        """The schema of the request's JSON. Without JSON, a schema that accepts anything.
        The server also reads the query of a GET from a body, except for a download, wait and deleted."""
        query = {one["name"]: one["schema"] for one in route.operation.get("parameters", ())
                 if one["in"] == "query" and one["name"] not in ("wait", "deleted")}
        if route.method == "GET" and query and not route.path.endswith("/data"):
            return {"type": "object", "properties": query}
        content = route.operation.get("requestBody", {"content": {}})["content"]
        return self.resolve(content.get("application/json", {"schema": {}})["schema"])

    def wrong_answer(self, route, answer, dry_run=False):
        """Describes what is wrong with an answer of status 200. Returns "" if nothing is."""
        response = route.operation["responses"]["200"]
        if dry_run and "x-dry-run" in response:
            return self.wrong(response["x-dry-run"], answer.json)
        if "x-after" in response and isinstance(answer.json, dict):
            return self.wrong(response["x-after"], answer.json)
        content = response["content"]
        kind = answer.headers.get_content_type()
        if kind not in content:
            return f"{kind} is none of {list(content)}"
        if kind != "application/json":
            return ""
        return self.wrong(content[kind]["schema"], answer.json)

    def wrong(self, schema, value):
        """Describes what is wrong with a value. Fields that are not in
        the schema are wrong, too."""
        schema = self.resolve(schema)
        if "anyOf" in schema:
            found = [self.wrong(one, value) for one in schema["anyOf"]]
            return "" if "" in found else " / ".join(found)
        kind = schema.get("type")
        if kind is None:
            return ""
        if not isinstance(value, TYPES[kind]) or (isinstance(value, bool) and kind != "boolean"):
            return f"{value!r} is no {kind}"
        if value not in schema.get("enum", [value]):
            return f"{value!r} is none of {schema['enum']}"
        if kind == "array":
            parts = {index: (schema["items"], part) for index, part in enumerate(value)}
        elif kind == "object":
            if missing := set(schema.get("required", ())) - set(value):
                return f"{missing} missing"
            known = schema.get("properties", {})
            others = schema.get("additionalProperties", None if "properties" in schema else {})
            if others is None and (unknown := set(value) - set(known)):
                return f"{unknown} is not in the schema"
            parts = {key: (known.get(key, others), part) for key, part in value.items()}
        else:
            parts = {}
        found = {key: self.wrong(*part) for key, part in parts.items()}
        return "; ".join(f"{key}: {text}" for key, text in found.items() if text)


def fill(path, values):
    """Replaces the {names} in `path`. The value of each is that of the
    longest key that ends there."""
    def value(match):
        for key in sorted(values, key=len, reverse=True):
            if path[:match.end()].endswith(key):
                return str(values[key])
        raise AssertionError(f"{path}: there is no value for {match[0]}: add one to "
                             "one_of_everything()")
    return re.sub(r"\{\w+\}", value, path)


def one_of_everything(owner, image, node, other_namespace, sql):
    """Creates one object of each kind for `owner`, with the instance on `node`. Returns the values
    that fill() needs. `sql` executes a statement in the database."""
    name = f"n-{uuid.uuid4().hex[:6]}"
    network = owner.call("POST", "/networks", {
        "name": name, "netblock": "10.0.0.0/24", "provide_dns": True})["uuid"]
    owner.wait(network, "created", kind="networks")
    deleted = owner.wait(owner.create("gone", placed_on=node)["uuid"], "created")["uuid"]
    owner.wait(owner.call("DELETE", f"/instances/{deleted}")["uuid"], "deleted")
    instance = owner.create("web1", image, placed_on=node,
                            network=[{"network_uuid": network}])["uuid"]
    owner.wait(instance, "created")
    snapshot = owner.take_named_snapshot(instance, "kept")
    owner.take_named_snapshot(instance, "spare")  # Two routes delete one.
    artifact = owner.call("POST", "/artifacts", {"url": image})["uuid"]
    blob = owner.wait(artifact, "created", kind="artifacts")["blob_uuid"]
    for label in ("mine", "there"):
        owner.call("POST", f"/label/{label}", {"blob_uuid": blob})
    routed = owner.request("POST", f"/networks/{network}/route")
    owner.call("POST", f"/auth/namespaces/{owner.namespace}/keys", {"key_name": "spare", "key": "x"})
    owner.call("POST", f"/instances/{instance}/ports", {"port": 80})
    # It has no members, so that nothing changes by itself.
    group = owner.call("POST", "/groups", {"name": name, "keep": 0, "instance": {
        "cpus": 1, "memory": 64, "disk": [{"base": image}], "network": [{"network_uuid": network}]}})["uuid"]
    owner.call("POST", f"/groups/{group}/ports", {"port": 81})
    # This guest has no agent, so its operations wait.
    sql(f"UPDATE instances SET agent_state = 'ready' WHERE uuid = '{instance}'")
    operation = owner.call("POST", f"/instances/{instance}/agent/execute", {"command_line": "true"})
    return {
        "/agentoperations/{uuid}": operation["uuid"],
        "/auth/namespaces/{name}": owner.namespace, "/keys/{key}": "spare", "/key-history/{key}": "spare",
        "/trust/{other}": other_namespace, "/instances/{ref}": instance, "/networks/{ref}": network,
        "/groups/{ref}": group, "/groups/{ref}/ports/{port}": 81,
        "/interfaces/{uuid}": owner.show(instance)["interfaces"][0]["uuid"],
        "/artifacts/{ref}": artifact, "/blobs/{uuid}": blob, "/nodes/{name}": node,
        "/metadata/{key}": "owner", "/versions/{index}": 1, "/ports/{port}": 80,
        "{digest}": "0" * 128,
        "{algorithm}": "sha512", "{email}": "ann@example.edu",
        "{address}": "10.0.0.1", "/streams/{ticket}": "x", "/ui/{file}": "app.js", "/ui/lib/{path}": "xterm.js",
        "/moves/{uuid}": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "{move}": "x", "{move}/{file}": "manifest",
        "/upload/{uuid}": owner.call("POST", "/upload")["uuid"],
        "to be published": owner.call("POST", "/upload")["uuid"],
        "/truncate/{offset}": 0, "/artifacts/upload/{name}": "new", "/label/{name}": "mine",
        "/label/{namespace}": owner.namespace, "/label/{namespace}/{name}": "there",
        "/images/{name}": "mine", "{snapshot}": "spare", "/named-snapshots/{uuid}": snapshot["artifact_uuid"],
        "/kept-disks/{uuid}": deleted,
        "/route/{address}": routed.json if routed.status == 200 else "192.168.20.7"
    }
