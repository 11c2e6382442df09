# SPDX-License-Identifier: Apache-2.0
"""These steps change groups, and everything that their members depend on."""

import functools
import time
from unittest.mock import ANY

from hypothesis import strategies as st

from model.machine import Machine, NotPossible, step
from model.promises import promise
from model.requests import CHANGES, DIGESTS, PLAIN, REQUESTS, changed, differences, one_of
from model.world import serves

NAMES = one_of("box", "job", "web-1", "web-3")
PORTS = one_of(80, 443)


def appearing(instance):
    return {("instances", instance["uuid"]): {}, **{("interfaces", nic["uuid"]): {} for nic in instance["interfaces"]}}


class GroupSteps(Machine):
    def furnish(self):
        super().furnish()
        self.owner = "ann"
        self.must("POST /groups", name="web", keep=2, instance={**PLAIN, "delete_after": 3600})

    @step("POST /groups", name=one_of("web", "pool"), keep=one_of(1, 2, 0), request=REQUESTS)
    def create_group(self, name, keep, request):
        made = self.call("POST /groups", name=name, keep=keep, instance=request)
        return {("groups", made["uuid"]): {"name": name, "keep": keep, "instance": self.spelled(request)}}

    @step("POST /groups/{ref}", keep=one_of(1, 2, 1, 3, 0))
    def resize_group(self, keep):
        group = self.pick("groups")
        (self.must if keep <= group["keep"] else self.call)(f"POST /groups/{group['uuid']}", keep=keep)
        return {("groups", group["uuid"]): {"keep": keep}}

    def requested(self, group, fields, **how):
        self.look({("groups", group["uuid"]): fields},
                  functools.partial(self.groups[group["uuid"]].note_request, **how))

    @step(changes=st.lists(CHANGES, min_size=1, max_size=3), surge=one_of(False, False, True))
    def change_group(self, changes, surge):
        self.request(changes, surge)

    @step(files=st.lists(one_of("IMAGES/missing", "sf://upload/OWNER/hostile"), min_size=1, max_size=2, unique=True))
    def change_to_bad_images(self, files):
        self.request([{"disk": [{"base": file}]} for file in files])

    @step(base=one_of("label:current", "sf://label/OWNER/current", "IMAGES/large"))
    def change_to_plain_request(self, base):
        self.request([{**PLAIN, "disk": [{"base": base}]}])

    def request(self, changes, surge=False):
        for change in changes:
            group = self.pick("groups")
            self.call(f"POST /groups/{group['uuid']}", instance=change, surge=surge)
            self.requested(group, {"surge": surge, "instance": changed(group["instance"], self.spelled(change))})
            if self.position % 2:
                self.settle()

    @step("POST /groups/{ref}/roll")
    def roll_group(self):
        group = self.pick("groups")
        self.call(f"POST /groups/{group['uuid']}/roll")
        self.requested(group, {}, rolled=True)

    @step("POST /groups/{ref}/undo")
    def undo(self):
        group = self.pick("groups")
        self.call(f"POST /groups/{group['uuid']}/undo")
        self.requested(group, {"instance": ANY}, undone=True)

    @step("POST /groups/{ref}/take", name=NAMES)
    def take(self, name):
        group, began = self.pick("groups"), time.time()
        taken = self.call(f"POST /groups/{group['uuid']}/take", name=name)
        watch, request = self.groups[group["uuid"]], group["instance"]
        watch.stopped.add(taken["uuid"])
        promise(serves(taken) and not differences(taken, request) and taken["uuid"] not in watch.must_end,
                "take hands out a running member of the present request", taken, request)
        if "delete_after" in request:
            promise(taken["delete_at"] >= began + request["delete_after"], "its time begins again at take", taken)
        return {**appearing(taken), ("instances", taken["uuid"]): {"name": name}}

    def pick_member(self):
        return self.pick("instances", lambda one: "group_uuid" in one and one["state"] == "created")

    @step(line=one_of("DELETE /instances/{}", *(f"POST /instances/{{}}/{verb}" for verb in (
        "poweroff", "poweron", "pause", "unpause"))))
    def disturb_member(self, line):
        member = self.pick_member()
        self.call(line.format(member["uuid"]))
        self.groups[member["group_uuid"]].stopped.add(member["uuid"])

    @step()
    def guest_powers_off(self):
        member = self.pick_member()
        key, stopped = member["uuid"], self.groups[member["group_uuid"]].stopped
        if key in stopped or not serves(member):
            raise NotPossible
        stopped.add(key)
        self.calls.append(f"the guest of {member['name']} powers off")
        node = next(node for node in self.nodes if node.name == member["node"])
        node.bed.run(node.host, "sh", "-c", f"virsh -c {node.options['LIBVIRT_URI']} shutdown {key} || true")
        self.wait_until_none(lambda: [one for one in self.world["instances"].values()
                                      if one["uuid"] == key and one["state"] == "created"],
                             "a member that powers itself off is replaced")

    @step()
    def time_of_members_is_over(self):
        group = self.pick("groups", lambda one: "delete_after" in one["instance"])
        members = {one["uuid"] for one in self.world.members(group) if serves(one) and one["delete_at"]}
        self.groups[group["uuid"]].may_end |= members
        self.calls.append(f"the time of the members of {group['name']} is over")
        for key in members:
            self.send(self.owner, self.key, f"POST /instances/{key}/deleteafter", {"delete_after": 1})
        self.wait_until_none(lambda: not self.world["groups"][group["uuid"]]["problem"]
                             and members & set(self.world["instances"]), "members end when their time is over")
        for key in members:
            self.send(self.owner, self.key, f"POST /instances/{key}/deleteafter", {"delete_after": 3600})

    @step("POST /instances", name=NAMES, request=REQUESTS, dry_run=one_of(False, False, False, True))
    def create_instance(self, name, request, dry_run):
        made = self.call("POST /instances", name=name, dry_run=dry_run, **request)
        if dry_run:
            return {}
        promise(not differences(made, self.spelled(request)), "an instance is as requested", made)
        return {**appearing(made), ("instances", made["uuid"]): {
            "name": name, **{field: made[field] for field in ("cpus", "memory", "disk_spec", "ssh_key", "node")}}}

    def published(self, made, digest):
        """Returns the effect of a new version."""
        versions = self.world["artifacts"].get(made["uuid"], {}).get("versions", [])
        versions = versions if versions[-1:] == [digest] else [*versions, digest][-made["max_versions"]:]
        return {("artifacts", made["uuid"]): {"versions": versions}}

    @step("POST /upload", "POST /upload/{uuid}", "POST /artifacts/upload/{name}", "DELETE /upload/{uuid}",
          "POST /label/{name}", "POST /label/{namespace}/{name}",
          file=one_of("other", "small", "large"), label=one_of("current", "OWNER/current", None))
    def publish_image(self, file, label):
        made = self.upload("disk", file)
        self.look(self.published(made, DIGESTS[file]))
        return label and self.published(self.call(f"POST /label/{label}", blob_uuid=made["blob_uuid"]), DIGESTS[file])

    @step("PUT /auth/namespaces/{name}/limits", limits=one_of(
        {}, {"disk": 5}, {"disk": 7}, {"cpus": 4}, {"memory": 200}, {"instances": 2}, {"addresses": 1, "networks": 3}))
    def limit(self, limits):
        old = self.world["auth/namespaces"][self.owner]["limits"]
        self.admin("PUT /auth/namespaces/OWNER/limits", **{**dict.fromkeys(old), **limits})
        self.look({("auth/namespaces", self.owner): {"limits": limits}})
        for _ in range(self.position if limits else 0):  # Chance alone seldom reaches a limit.
            request = {**PLAIN, "disk": [{"base": "IMAGES/large"}], "network": []}
            self.look(appearing(self.call("POST /instances", name="filler", **request)))

    @step("POST /nodes/{name}/drain", "POST /nodes/{name}/undrain", drained=one_of(False, True, False))
    def drain(self, drained):
        name = self.nodes[self.position % 3].name
        self.admin(f"POST /nodes/{name}/{'drain' if drained else 'undrain'}")
        return {("nodes", name): {"drained": drained}}
