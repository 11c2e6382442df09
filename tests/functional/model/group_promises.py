# SPDX-License-Identifier: Apache-2.0
"""Checks the promises of docs/groups.md."""

from model.promises import promise
from model.requests import cannot_work, differences, has_newest_image, is_hopeless
from model.world import is_ending, serves


def essence(request):
    """Returns the part of a request that an instance does not show."""
    return request.get("delete_after"), request["network"]


class GroupWatch:
    """Follows one group through the worlds."""

    def __init__(self, group):
        self.key = group["uuid"]
        self.may_end = set()  # There was a reason to end these members.
        self.must_end = set()  # The group is not complete while it has these members.
        self.stopped = set()  # The owner or the guest has stopped these members.
        self.missing = 0  # The cluster has ended this many healthy members, and not yet replaced them.
        # An undo may return to these requests: the last one that was seen complete, and later ones that may have been.
        self.requests = []
        self.seen_complete = self.was_empty = False

    def note_request(self, before, after, rolled=False, undone=False):
        """Records that the owner has sent a request for the members, perhaps the same as before."""
        old, group = before["groups"][self.key]["instance"], after["groups"][self.key]
        new = group["instance"]
        if undone:
            promise(new in self.requests, "undo leads to the last request that was complete", new, self.requests)
        members = after.members(group)
        stale = {one["uuid"] for one in members if not has_newest_image(one, new, after)}
        self.must_end = set() if undone else {one["uuid"] for one in before.members(group)} if rolled else stale
        everybody = rolled or undone or essence(old) != essence(new)
        self.may_end |= {one["uuid"] for one in before.members(group) + members
                         if everybody or not has_newest_image(one, new, after)}
        if self.seen_complete and old != new:
            self.requests = []
        if self.seen_complete or self.was_empty or not cannot_work(old):
            self.requests.append(old)
        if old != new or self.must_end or undone:
            self.seen_complete, self.was_empty = False, undone or old == new
        self.missing = min(self.missing, self.shortage(before))

    def shortage(self, world):
        group = world["groups"][self.key]
        return max(0, group["keep"] - sum(map(serves, world.members(group))))

    def note_reasons(self, world, members):
        group = world["groups"][self.key]
        self.may_end |= {
            one["uuid"] for one in members
            if differences(one, group["instance"]) or world["nodes"][one["node"]]["drained"]
            or int(one["name"].rpartition("-")[2]) > group["keep"] or (one["delete_at"] or 1e99) < world.time}

    def check(self, before, after):
        group = after["groups"][self.key]
        self.was_empty |= group["keep"] == 0
        if self.key in before["groups"]:
            for world in (before, after):
                self.note_reasons(world, before.members(group) + after.members(group))
            self.check_losses(before, after)
        if group["complete"]:
            self.check_complete(after)

    def check_losses(self, before, after):
        old, group = before["groups"][self.key], after["groups"][self.key]
        served, serving = ({one["uuid"] for one in world.members(group) if serves(one)} for world in (before, after))
        lost = {key for key in served - self.stopped if is_ending(after["instances"].get(key))}
        promise(lost <= self.may_end, "a member that is as requested stays", lost - self.may_end)
        short = min(old["keep"], group["keep"]) - len(serving | served & self.stopped)
        cost = max(0, min(len(lost), short))
        promise(not (cost and is_hopeless(old["instance"]) and is_hopeless(group["instance"])),
                "a change costs no member if it is known that it cannot work", group)
        self.missing = max(0, self.missing - len(serving - served)) + cost
        if not cannot_work(group["instance"]):
            self.missing = min(self.missing, self.shortage(after))
        promise(self.missing <= 1, "healthy members end one by one, each when the last one is replaced", group)

    def check_complete(self, world):
        group = world["groups"][self.key]
        names = {f"{group['name']}-{number + 1}" for number in range(group["keep"])}
        promise(names == {one["name"] for one in group["members"]}, "a complete group has all members", group)
        for one in (world["instances"].get(member["uuid"]) for member in group["members"]):
            if not is_ending(one):
                wrong = differences(one, group["instance"]) + ["image"] * (one["uuid"] in self.must_end)
                promise(not wrong, "each member of a complete group is as requested", wrong, one, group["instance"])
        self.seen_complete, self.missing = True, 0
