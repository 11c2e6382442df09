# SPDX-License-Identifier: Apache-2.0
"""These steps cover the rest of the API."""

from unittest.mock import ANY

from hypothesis import strategies as st

from model.group_steps import PORTS, GroupSteps, appearing
from model.machine import COUNTS, Machine, NotPossible, step
from model.promises import promise
from model.requests import FIELDS, changed, one_of
from model.world import is_stored, serves
from support.pci import CARD
from support.stop_times import make_overdue

OFFICE = ["198.51.100.0/24"]
WITHOUT_STEP = {
    "needs a guest with an agent, a console or a screen: test_agent, test_streams": (
        "POST /instances/{ref}/agent/execute", "POST /instances/{ref}/agent/get", "POST /instances/{ref}/agent/put",
        "POST /instances/{ref}/agent/run", "POST /instances/{ref}/agent/read", "POST /instances/{ref}/agent/write",
        "DELETE /agentoperations/{uuid}", "POST /instances/{ref}/ticket", "DELETE /instances/{ref}/consoledata",
        "POST /instances/{ref}/password"),
    "needs a guest with an agent and an SSH server: test_remove_key": ("POST /instances/{ref}/remove-key",),
    "libvirt's test driver cannot do it: test_lifecycle": (
        "POST /instances/{ref}/reboothard", "POST /instances/{ref}/rebootsoft", "POST /instances/{ref}/poweroffsoft"),
    "changes the nodes that all histories share: tests/package/test_life.py": ("POST /join", "DELETE /nodes/{name}"),
    "changes the list that all histories share: test_image_reach": ("PUT /auth/default-reach",),
    "needs a provider, which all histories would share: test_sso, test_people": (
        "PUT /auth/sso", "DELETE /auth/sso", "POST /auth/sso/login", "DELETE /auth/sso/users/{email}"),
    "shows an artifact to all namespaces on purpose: test_rights": (
        "POST /artifacts/{ref}/share", "POST /artifacts/{ref}/unshare"),
    "only changes the file of an unfinished upload: test_uploads": ("POST /upload/{uuid}/truncate/{offset}",),
    "joins calls that have steps: test_whole_jobs": (
        "PUT /images/{name}", "POST /auth/namespaces/{name}/invitations", "DELETE /objects"),
    "only orders the runs of sf apply: test_lab_histories": ("POST /apply-lock", "PUT /apply-lock",
                                                             "DELETE /apply-lock"),
    "is about the content of disks: test_bytes": (
        "POST /instances/{ref}/named-snapshots", "DELETE /instances/{ref}/named-snapshots/{snapshot}",
        "POST /instances/{ref}/restore", "POST /instances/{ref}/undo", "POST /instances/{ref}/set",
        "POST /named-snapshots/{uuid}/restore", "POST /named-snapshots/{uuid}/clone", "DELETE /named-snapshots/{uuid}",
        "POST /kept-disks/{uuid}/restore", "POST /kept-disks/{uuid}/clone", "DELETE /kept-disks/{uuid}"),
    "acts on the instances of all histories: test_set": ("POST /nodes/{name}/move", "POST /nodes/{name}/recover"),
    "only changes what sf apply asks: test_kept_disks": ("POST /deleted-labs",),
    "is a snapshot whose blob gets a label: test_image_save": ("POST /instances/{ref}/image-saves",),
    "begins and ends each history": ("POST /auth/namespaces", "DELETE /auth/namespaces/{name}"),
}
ANNOTATED = {"instances": "ref", "networks": "ref", "groups": "ref", "artifacts": "ref", "interfaces": "uuid",
             "blobs": "uuid", "auth/namespaces": "name", "nodes": "name"}
METADATA_CALLS = ("PUT {}/metadata/{}", "POST {}/metadata", "DELETE {}/metadata/{}")
KEPT_BY_A_REBUILD = ("name", "memory", "delete_at", "metadata", "ssh_key", "created_at", "created_by", "schedule")
POWER = {"poweroff": "off", "poweron": ANY, "pause": "paused", "unpause": "on"}


class AllSteps(GroupSteps):
    # ---- any kind --------------------------------------------------------------------------------

    def deleted(self, kind, objects):
        return {key: None for one in objects
                for key in (appearing(one) if kind == "instances" else [(kind, one["uuid"])])}

    @step("DELETE /instances/{ref}", "DELETE /groups/{ref}", "DELETE /networks/{ref}", "DELETE /artifacts/{ref}",
          kind=one_of("instances", "instances", "instances", "groups", "networks", "artifacts"))
    def delete(self, kind):
        one = self.pick(kind)
        self.must(f"DELETE /{kind}/{one['uuid']}")
        return self.deleted(kind, [one])

    @step("DELETE /instances", "DELETE /networks", "DELETE /artifacts",
          kind=one_of("instances", "networks", "artifacts"), confirm=one_of(False, False, False, True))
    def delete_all_of_a_kind(self, kind, confirm):
        self.call(f"DELETE /{kind}", confirm=confirm, **({"clean_wait": True} if kind == "networks" else {}))
        groups = self.world.of("groups", self.owner) if kind == "instances" else []
        return confirm and {**self.deleted(kind, self.world.of(kind, self.owner)), **self.deleted("groups", groups)}

    @step(*(line.format(f"/{kind}/{{{ref}}}", "{key}") for kind, ref in ANNOTATED.items() for line in METADATA_CALLS),
          kind=one_of(*ANNOTATED), line=one_of(*METADATA_CALLS), key=one_of("a", "b"))
    def annotate(self, kind, line, key):
        if kind == "blobs":
            one = self.get_current(f"/blobs/{self.pick('artifacts')['blob_uuid']}", self.owner)
        else:
            one = self.world[kind].get(self.owner) or self.world[kind].get(self.nodes[0].name) or self.pick(kind)
        path, value = f"/{kind}/{one['uuid']}", f"{self.position} of {self.owner}"
        body = {"POST": {"key": key, "value": value}, "PUT": {"value": value}, "DELETE": {}}[line.split()[0]]
        (self.admin if kind == "nodes" else self.must)(line.format(path, key), **body)
        metadata = {**one["metadata"], key: value}
        if line.startswith("DELETE"):
            del metadata[key]
        if kind != "blobs":
            return {(kind, one["uuid"]): {"metadata": metadata}}
        return promise(metadata == self.get(f"{path}/metadata", self.owner), "a blob keeps its metadata", metadata)

    @step(kind=one_of("artifacts", "instances", "networks", "groups"))
    def read(self, kind):
        one = self.pick(kind, bool)
        self.calls.append(f"{self.owner} reads /{kind}/{one['uuid']}")
        for path in ("", f"/{one['uuid']}", f"/{one['uuid']}/events"):
            self.get(f"/{kind}{path}", self.owner)
        self.get("/events", self.owner)
        self.get("/status", self.owner)
        if kind == "artifacts" and is_stored(one):
            blob = self.get_current(f"/blobs/{one['blob_uuid']}", self.owner)
            own = sum(version["uuid"] == blob["uuid"] for artifact in self.get("/artifacts", self.owner)
                      for version in artifact["blobs"].values())
            promise(blob["reference_count"] <= own + len(blob["instances"]), "a blob counts no use by others", blob)

    @step(how=one_of("stop", "kill"))
    def restart_node(self, how):
        if self.position != 5:  # It takes as long as a hundred other steps.
            raise NotPossible
        self.calls.append(f"{how} and start node {self.node + 1}")
        getattr(self.nodes[self.node], how)()
        self.nodes[self.node].start()
        self.wait_until_none(lambda: [one for node in self.nodes for one in node.client().call("GET", "/members")
                                      if one["state"] != "alive"], "a node that is restarted joins again")

    # ---- instances -------------------------------------------------------------------------------

    @step(*(f"POST /instances/{{ref}}/{verb}" for verb in POWER), verb=one_of(*POWER))
    def switch(self, verb):
        path = f"/instances/{self.pick('instances')['uuid']}"
        self.call(f"POST {path}/{verb}")
        promise(self.get(path)["power_state"] == POWER[verb], "the power state is as requested", self.get(path))

    def set_stop_after(self, seconds):
        self.admin("PUT /auth/namespaces/OWNER/stop-after", stop_after=seconds)
        self.look({("auth/namespaces", self.owner): {"stop_after": seconds}})

    @step("PUT /auth/namespaces/{name}/stop-after", seconds=one_of(None, 3600, 7200))
    def stop_after(self, seconds):
        self.set_stop_after(seconds)
        for one in filter(serves, self.world.of("instances", self.owner)):
            promise(("stop_at" in one) == bool(seconds and "group_uuid" not in one),
                    "each running instance has a stop time, except for members", one)

    @step(by_timer=one_of(False, True, False))
    def take_turns(self, by_timer):
        """Another instance takes the place of a stopped one, which is then started. Chance alone seldom does that."""
        first = self.pick("instances", lambda one: serves(one) and "group_uuid" not in one)
        self.set_stop_after(3600)
        if by_timer:
            self.calls.append(f"the stop time of {first['name']} comes")
            make_overdue(self.nodes[0], first["uuid"])
            self.wait_until_none(lambda: [*filter(serves, [self.world["instances"][first["uuid"]]])],
                                 "an instance stops at its stop time")
            COUNTS["stopped by the timer"] += 1
        else:
            self.call(f"POST /instances/{first['uuid']}/poweroff")
        self.look(appearing(self.call("POST /instances", name="turn", cpus=1 + self.position, memory=64,
                                      disk=[{"size": 1}], placed_on=first["node"])))
        self.call(f"POST /instances/{first['uuid']}/poweron")

    @step("POST /instances/{ref}/tags", add=one_of([], ["a"], ["a", "b"]), remove=one_of([], ["a"]))
    def tag(self, add, remove):
        one = self.pick("instances")
        present = one["metadata"].get("tags", [])
        remove = [tag for tag in remove if tag in present]
        kept = [tag for tag in present if tag not in remove]
        tags = list(dict.fromkeys(kept + add))
        promise(self.must(f"POST /instances/{one['uuid']}/tags", add=add, remove=remove) == tags, "other tags stay")
        return {("instances", one["uuid"]): {"metadata": changed(one["metadata"], {"tags": tags or None})}}

    @step("POST /instances/{ref}/deleteafter", seconds=one_of(None, 3600))
    def delete_later(self, seconds):
        key = self.pick("instances")["uuid"]
        at = self.must(f"POST /instances/{key}/deleteafter", delete_after=seconds)["delete_at"]
        promise(at > self.world.time + seconds if seconds else at is None, "an instance has its time", at)
        return {("instances", key): {"delete_at": at}}

    @step("POST /instances", limit=one_of(1, 2, None))
    def create_with_a_device(self, limit):
        limits = {**self.world["auth/namespaces"][self.owner]["limits"], "devices": limit}
        self.admin("PUT /auth/namespaces/OWNER/limits", **limits)
        self.look({("auth/namespaces", self.owner): {"limits": changed(limits)}})
        made = self.call("POST /instances", name="cuda", cpus=1, memory=64, disk=[{"size": 1}], devices=[CARD])
        promise(limit, "a namespace without a limit gets no device", made)
        return appearing(made)

    @step("POST /instances/{ref}/lease")
    def renew_a_missing_lease(self):
        self.call(f"POST /instances/{self.pick('instances')['uuid']}/lease")
        promise(False, "only an instance with a lease has it renewed")

    @step("POST /instances/{ref}/rebuild", cpus=one_of(None, 2, 64),
          image=one_of(None, "IMAGES/small", "IMAGES/large", "IMAGES/missing", "label:current"))
    def rebuild(self, cpus, image):
        old = self.pick("instances")
        new = self.call(f"POST /instances/{old['uuid']}/rebuild", cpus=cpus, image=image)
        kept = {field: old[field] for field in KEPT_BY_A_REBUILD}
        return {("instances", old["uuid"]): None, ("instances", new["uuid"]): {**kept, "cpus": cpus or old["cpus"]}}

    def request_of(self, instance):
        """Returns the whole request that says what an instance is now."""
        nics = instance["interfaces"]
        fields = ("name", "cpus", "memory", "ssh_key", "delete_after", "metadata", "devices")
        return {**{field: instance[field] for field in fields},
                "disk": instance["disk_spec"], "placed_on": instance.get("requested_placement"),
                "network": [{"network_uuid": nic["network_uuid"], "model": nic["model"], "float": bool(nic["floating"]),
                             "address": "" if nic["ipv4"] else None} for nic in nics],
                "ports": [{**port, "network": nic["network_uuid"]} for nic in nics for port in nic["published"]]}

    @step("PUT /instances/{ref}", cpus=one_of(None, 2, 64), dry_run=st.booleans())
    def change_instance(self, cpus, dry_run):
        old = self.pick("instances")
        request = {**self.request_of(old), "cpus": cpus or old["cpus"]}
        change = self.call(f"PUT /instances/{old['uuid']}", **request, replace=True, dry_run=dry_run)
        fields = {one["field"] for one in change["differences"]} - {"state"}
        promise(fields == ({"cpus"} if request["cpus"] != old["cpus"] else set()), "only its CPUs differ", change)
        if dry_run or change["verdict"] == "unchanged":
            return None
        kept = {field: old[field] for field in KEPT_BY_A_REBUILD}
        return {("instances", old["uuid"]): None, ("instances", change["uuid"]): {**kept, "cpus": request["cpus"]}}

    @step("PUT /networks/{ref}")
    def confirm_network(self):
        network = self.pick("networks")
        settings = ("name", "netblock", "provide_dhcp", "provide_nat", "provide_dns", "reach", "any_address",
                    "metadata")
        change = self.call(f"PUT /networks/{network['uuid']}", **{field: network[field] for field in settings},
                           ipv6=network.get("ipv6", False), dns=self.get_current(f"/networks/{network['uuid']}/dns"))
        promise(change["verdict"] == "unchanged", "a network is as its own settings say", change)

    @step("PUT /groups/{ref}", keep=one_of(1, 2))
    def resize_whole_group(self, keep):
        group = self.pick("groups")
        whole = {field: group[field] for field in ("name", "surge", "instance", "metadata")}
        self.call(f"PUT /groups/{group['uuid']}", **whole, keep=keep, ports=group["published"], replace=True)
        return {("groups", group["uuid"]): {"keep": keep}}

    @step("POST /dry-run")
    def try_deletions(self):
        """The promises check that nothing has changed."""
        steps = [{"kind": kind, "uuid": self.pick(f"{kind}s")["uuid"]} for kind in ("instance", "network")]
        self.call("POST /dry-run", steps=steps)

    @step("POST /instances/{ref}/snapshot", thin=st.booleans())
    def snapshot(self, thin):
        self.call(f"POST /instances/{self.pick('instances')['uuid']}/snapshot", thin=thin)

    @step("PUT /instances/{ref}/snapshot-schedule", every=one_of(3600, 86400, 0, 60), keep=one_of(None, 2),
          of_member=one_of(False, False, False, True))
    def schedule_snapshots(self, every, keep, of_member):
        one = self.pick("instances", (lambda one: "group_uuid" in one) if of_member else None)
        self.call(f"PUT /instances/{one['uuid']}/snapshot-schedule", every=every, keep=keep)
        promise(every != 60 and not (every and of_member), "a schedule has an hour or more, and no member has one")
        if of_member:
            return None
        schedule = {"every": every, "keep": keep or (one["schedule"] or {"keep": 7})["keep"]}
        return {("instances", one["uuid"]): {"schedule": schedule if every else None}}

    @step("PUT /lab-deadlines", name=one_of("lab", "preview"), seconds=one_of(3600, 7200, 0, 59))
    def set_lab_deadline(self, name, seconds):
        def lifetimes():
            return {owner: {one["name"]: one["delete_after"] for one in self.get("/lab-deadlines", owner)}
                    for owner in self.networks}

        expected = lifetimes()
        self.call("PUT /lab-deadlines", name=name, delete_after=seconds)
        expected[self.owner] = changed(expected[self.owner], {name: seconds or None})
        promise(seconds != 59 and lifetimes() == expected, "only the named file gets its deadline", expected)

    @step("POST /instances/{ref}/interfaces", networks=FIELDS["network"].filter(bool))
    def add_interface(self, networks):
        wanted = self.spelled(networks[0])
        made = self.call(f"POST /instances/{self.pick('instances')['uuid']}/interfaces", network=wanted)
        return {("interfaces", made["uuid"]): {"network_uuid": wanted["network_uuid"],
                                               "ipv4": wanted.get("address", ANY),
                                               "model": wanted.get("model", "virtio")}}

    @step("POST /interfaces/{uuid}/float", "POST /interfaces/{uuid}/defloat",
          ports=one_of("all", [22, "53-60/udp"], None), sources=one_of(None, "all", OFFICE))
    def float(self, ports, sources):
        nic = self.pick("interfaces")
        self.call(f"POST /interfaces/{nic['uuid']}/{'float' if ports else 'defloat'}", ports=ports,
                  **({"from": sources} if ports else {}))
        address = nic["floating"] or self.get(f"/interfaces/{nic['uuid']}")["floating"] or "some address"
        admitted = None if sources == "all" else sources or nic.get("from")
        return {("interfaces", nic["uuid"]): {"floating": ports and address, "from": ports and admitted,
                                              "open_ports": None if ports == "all" else ports}}

    @step("POST /instances/{ref}/ports", "DELETE /instances/{ref}/ports/{port}", port=PORTS)
    def publish_or_close(self, port):
        instance, entry = self.pick("instances"), {"port": port, "to": port}
        path = f"/instances/{instance['uuid']}/ports"
        for nic in instance["interfaces"]:
            others = [one for one in nic["published"] if one["port"] != port]
            if others != nic["published"]:
                self.must(f"DELETE {path}/{port}")
                return {("interfaces", nic["uuid"]): {"published": others}}
        nic = next((nic for nic in instance["interfaces"] if nic["ipv4"]), None)
        taken = not nic or (nic["network_uuid"], port) in self.world.claims() or any(
            group["published"] and (not group["complete"] or nic["network_uuid"] in str(group["instance"]))
            for group in self.world.of("groups", self.owner))
        (self.call if taken else self.must)(f"POST {path}", port=port)
        return {("interfaces", nic["uuid"]): {"published": [*nic["published"], entry]}}

    @step("POST /groups/{ref}/ports", "DELETE /groups/{ref}/ports/{port}", port=PORTS)
    def publish_or_close_for_group(self, port):
        group = self.pick("groups")
        for one in group["published"]:
            self.must(f"DELETE /groups/{group['uuid']}/ports/{one['port']}")
            return {("groups", group["uuid"]): {"published": []}}
        self.call(f"POST /groups/{group['uuid']}/ports", port=port)
        return {("groups", group["uuid"]): {"published": [{"port": port, "to": port}]}}

    @step("POST /instances/{ref}/ports", "POST /groups/{ref}/ports",
          kind=one_of("interfaces", "groups"), sources=one_of("all", OFFICE))
    def change_sources(self, kind, sources):
        one = self.pick(kind, lambda one: self.world.is_kept(kind, one) and one["published"])
        first, *others = one["published"]
        owner, place = ((f"groups/{one['uuid']}", {}) if kind == "groups" else
                        (f"instances/{one['instance_uuid']}", {"network": one["network_uuid"]}))
        self.call(f"POST /{owner}/ports", port=first["port"], **place, **{"from": sources})
        changed = {"port": first["port"], "to": first["to"], **({} if sources == "all" else {"from": sources})}
        return {(kind, one["uuid"]): {"published": [changed, *others]}}

    @step("PUT /auth/namespaces/{name}/public-ports", kind=one_of("instances", "groups"), port=PORTS)
    def ask_for_a_public_port(self, kind, port):
        """The nodes of the histories offer no port, so a grant alone must open nothing."""
        one = self.pick(kind)
        self.admin("PUT /auth/namespaces/OWNER/public-ports", ports=str(port))
        answer = self.send(self.owner, self.key, f"POST /{kind}/{one['uuid']}/ports", {"port": port, "public": True})
        promise(answer.status in (400, 404, 409), "only a port that the nodes offer becomes public", answer)
        return {}

    # ---- networks --------------------------------------------------------------------------------

    @step("POST /networks", name=one_of("front", "back"),
          netblock=one_of("10.1.0.0/24", "10.1.0.16/29", "127.0.0.0/24", "auto"),
          flag=one_of(None, "any_address", "ipv6", "isolated"))
    def create_network(self, name, netblock, flag):
        any_address, ipv6, isolated = (flag == name for name in ("any_address", "ipv6", "isolated"))
        made = self.call("POST /networks", name=name, netblock=netblock, provide_dns=True, any_address=any_address,
                         ipv6=ipv6, isolated=isolated)
        promise(("netblock6" in made) == ipv6, "only a network with the flag has IPv6", made)
        self.networks[self.owner][name.upper()] = made["uuid"]
        return {("networks", made["uuid"]): {"name": name, "netblock": ANY if netblock == "auto" else netblock,
                                             "any_address": any_address, "isolated": isolated}}

    @step("POST /networks", "PUT /networks/{ref}", is_new=st.booleans())
    def ask_for_lan(self, is_new):
        network = self.pick("networks")
        answer = self.send(self.owner, self.key, "POST /networks" if is_new else f"PUT /networks/{network['uuid']}", {
            "name": network["name"], "netblock": "10.2.0.0/24", "bridge": "br0", "range": "10.2.0.8-10.2.0.9",
            **({} if is_new else {"replace": True})})
        promise(answer.status == 403, "no tenant gets onto a LAN", answer)
        return {}

    @step("PUT /networks/{ref}/reach", "PUT /auth/namespaces/{name}/reach", of_all=st.booleans(),
          reach=one_of(None, [], ["192.0.2.0/24", "example.com"], ["internet"]))
    def reach(self, of_all, reach):
        if of_all:
            self.admin("PUT /auth/namespaces/OWNER/reach", reach=reach)
            return {("auth/namespaces", self.owner): {"reach": reach}}
        uuid = self.pick("networks")["uuid"]
        self.call(f"PUT /networks/{uuid}/reach", reach=reach)
        return {("networks", uuid): {"reach": reach}}

    @step("POST /networks/{ref}/undelete")
    def undelete_network(self):
        network = self.pick("networks", lambda one: one["state"] == "delete-wait")
        self.call(f"POST /networks/{network['uuid']}/undelete")
        return {("networks", network["uuid"]): {"floating_gateway": network["floating_gateway"]}}

    @step("POST /networks/{ref}/route", "DELETE /networks/{ref}/route/{address}", keep=st.booleans())
    def route(self, keep):
        network = self.pick("networks", lambda one: self.world.is_kept("networks", one) and not one["isolated"])
        path = f"/networks/{network['uuid']}/route"
        address = self.call(f"POST {path}")
        self.look()
        promise(("outside", address) not in self.world.claims(), "a routed address has one owner", address)
        if not keep:
            self.must(f"DELETE {path}/{address}")

    @step("POST /networks/{ref}/dns", "DELETE /networks/{ref}/dns", value=one_of("10.1.0.7", "10.1.0.8", None))
    def set_name(self, value):
        path = f"/networks/{self.pick('networks')['uuid']}/dns"
        self.call(f"{'POST' if value else 'DELETE'} {path}", name="db", value=value)
        promise(self.get(path) == [{"name": "db", "value": value}] * bool(value), "a record is as requested", value)

    # ---- artifacts -------------------------------------------------------------------------------

    @step("POST /artifacts", file=one_of("small", "large", "missing"))
    def cache_image(self, file):
        self.must("POST /artifacts", url=f"IMAGES/{file}")

    @step("POST /artifacts/{ref}/versions", most=one_of(1, 3))
    def keep_versions(self, most):
        one = self.pick("artifacts")
        self.must(f"POST /artifacts/{one['uuid']}/versions", max_versions=most)
        return {("artifacts", one["uuid"]): {"max_versions": most, "versions": one["versions"][-most:]}}

    @step("DELETE /artifacts/{ref}/versions/{index}", "DELETE /label/{name}", "DELETE /label/{namespace}/{name}",
          label=one_of(None, None, "current", "OWNER/current"))
    def delete_version_or_label(self, label):
        if label:
            return self.deleted("artifacts", [self.call(f"DELETE /label/{label}")])
        one = self.pick("artifacts")
        path, left = f"/artifacts/{one['uuid']}/versions", one["versions"][:-1]
        self.must(f"DELETE {path}/{one['index']}")
        promise([version["sha256"] for version in self.get(path)] == left, "a deleted version is not listed", left)
        return {("artifacts", one["uuid"]): {"versions": left} if left else None}

    # ---- keys and trust --------------------------------------------------------------------------

    @step("POST /auth", *(f"{method} /auth/namespaces/{{name}}/keys{key}" for method, key in (
          ("POST", ""), ("PUT", ""), ("PUT", "/{key}"), ("DELETE", "/{key}"))),
          line=one_of("POST {}", "POST {}", "PUT {}", "PUT {}/extra", "DELETE {}/extra"),
          rights=one_of({}, {"read_only": True}, {"read_only": False}, {"expires_in": 600}))
    def change_key(self, line, rights):
        path, full = f"/auth/namespaces/{self.owner}", {"read_only": False, "expires_at": None}
        old = self.world["auth/namespaces"][self.owner]["lesser_keys"].get("extra", full)
        exists = not line.startswith("DELETE")
        name = {} if line.endswith("/extra") else {"key_name": "extra"}
        self.call(line.format(f"{path}/keys"), **({"key": "extra", **name, **rights} if exists else {}))
        if exists:
            new = self.get(path)["lesser_keys"].get("extra", full)
            promise(new["read_only"] == rights.get("read_only", old["read_only"])
                    and bool(new["expires_at"]) == bool(old["expires_at"] or "expires_in" in rights),
                    "rights never grow silently", old, new)
            token = self.send(self.owner, "", "POST /auth", {"namespace": self.owner, "key": "extra"}).json
            promise((token["expires_in"] <= 600) == bool(new["expires_at"]), "a token names its true time", token)
        return {("auth/namespaces", self.owner): {"keys": ["extra"] * exists + ["main", "visitor"], "lesser_keys": ANY}}

    @step("PUT /auth/namespaces/{name}/budget", cpus=one_of(1, 2, 3))
    def have_a_child(self, cpus):
        """The promises check that the child leaves no trace, and that the objects of its parent stay."""
        child = f"/auth/namespaces/{self.owner}.child"
        self.admin("PUT /auth/namespaces/OWNER/budget", cpus=2)
        answer = self.send(self.owner, self.key, f"POST {child}/invitations", {"limits": {"cpus": cpus}})
        promise(answer.status == (200 if cpus <= 2 else 507), "the quotas of children fit the budget", answer)
        if answer.status == 200:
            seen = self.send(f"{self.owner}.child", answer.json["key"], "GET /instances?children=true")
            promise(seen.json == [], "a child does not see its parent", seen)
            answer = self.send(self.owner, self.key, "DELETE /objects",
                               {"confirm": True, "namespace": f"{self.owner}.child", "with_namespace": True})
            promise(answer.json["namespace_deleted"], "a parent deletes its child", answer)
        self.admin("PUT /auth/namespaces/OWNER/budget", cpus=None)

    @step("POST /auth/namespaces/{name}/trust", "DELETE /auth/namespaces/{name}/trust/{other}", trusts=st.booleans())
    def trust(self, trusts):
        """Both trust a third namespace. That must not let them see each other."""
        path = f"/auth/namespaces/{self.owner}/trust"
        self.call(f"POST {path}" if trusts else f"DELETE {path}/team", external_namespace="team" if trusts else None)
        return {("auth/namespaces", self.owner): {"trust": {"full": ["system"] + ["team"] * trusts}}}


class StopSteps(Machine):
    """Only the steps that release and claim CPUs and memory. Among all steps, they seldom meet."""

    create_instance, limit, drain = GroupSteps.create_instance, GroupSteps.limit, GroupSteps.drain
    switch, rebuild, take_turns = AllSteps.switch, AllSteps.rebuild, AllSteps.take_turns
    stop_after, set_stop_after = AllSteps.stop_after, AllSteps.set_stop_after
