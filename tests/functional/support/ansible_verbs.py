# SPDX-License-Identifier: Apache-2.0
"""What `sf-client ansible namespace|network|instance` does with a task: the same calls in the same
order, and the same comparisons of the actual with the wanted state. Each returns whether it says
"changed"."""

import json
import time

from support.sf_client import GONE, Command, Refused

PATIENCE = 180  # s, after which a verb reports that it failed
PAUSE = 1


class Failed(AssertionError):
    """The task is reported as failed."""


class Verbs:
    """The verbs, as the namespace of `client`. Each verb is a separate
    process with its own session."""

    def __init__(self, client):
        self.client = client

    # ---- namespaces ------------------------------------------------------------------------------

    def namespace_present(self, name):
        command = Command(self.client)
        if command.find(f"/auth/namespaces/{name}"):  # finds deleted namespaces as well
            return False
        command("POST", "/auth/namespaces", {"namespace": name})
        return True

    def namespace_absent(self, name):
        command = Command(self.client)
        path = f"/auth/namespaces/{name}"
        found = command.find(path)
        if not found:
            return False
        if found["state"] == "deleted":
            raise Failed("it prints nothing, and that is a failure to Ansible")
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            try:
                command.bytes("DELETE", path)
                time.sleep(PAUSE)
                if command("GET", path)["state"] == "deleted":
                    return True
            except Refused as refused:
                # Here it polls without a pause until its timeout.
                raise Failed(f"it spins on {refused}") from refused
        raise Failed("it was not deleted in time")

    # ---- networks --------------------------------------------------------------------------------

    def network_present(self, name, netblock, **task):
        command = Command(self.client)
        given = self.named(task)
        found = command.find(f"/networks/{name}", given)
        wanted = {"name": name, "netblock": netblock,
                  **{f"provide_{key}": task[key] for key in ("dhcp", "nat", "dns") if key in task}}
        if found and all(found[key] == value for key, value in wanted.items()):
            return False
        if found:
            self.end(command, f"/networks/{found['uuid']}", given)
        # sf-client passes nat and dhcp to its library in the wrong order.
        body = {"name": name, "netblock": netblock, "namespace": task.get("namespace"),
                "provide_dhcp": task.get("nat", True), "provide_nat": task.get("dhcp", True)}
        if task.get("dns"):
            body["provide_dns"] = True
        command.create_network(body)
        return True

    def network_absent(self, name, **task):
        command = Command(self.client)
        if not command.find(f"/networks/{name}", self.named(task)):
            return False
        self.end(command, f"/networks/{name}", self.named(task))
        return True

    # ---- instances -------------------------------------------------------------------------------

    def instance_present(self, name, cpu, ram, **task):
        command = Command(self.client)
        found = command.find(f"/instances/{name}", self.named(task)) or {}
        nics = self.nics(task)
        disks = self.disks(task)
        # The calls are made before anything is compared.
        there = [command("GET", f"/interfaces/{one['uuid']}") for one in found.get("interfaces", [])]
        same = ((found.get("name"), found.get("cpus"), found.get("memory")) == (name, cpu, ram)
                and [one["network_uuid"] for one in there] == [one["network_uuid"] for one in nics]
                and self.text(found.get("disk_spec", [])) == self.text(disks))
        echoed = ("ssh_key", "user_data", "video", "nvram_template", "configdrive", "namespace",
                  "uefi")
        same = same and all(found.get(key) == task[key] for key in echoed if key in task)
        same = same and found.get("side_channels") == task.get("side_channels", [])
        if same:
            return False
        self.end(command, f"/instances/{name}", self.named(task), wait=True)
        body = {"name": name, "cpus": cpu, "memory": ram, "network": nics, "disk": disks,
                "ssh_key": None, "user_data": None, "namespace": None, "video": None, "uefi": False,
                "configdrive": None, "secure_boot": False, "nvram_template": None, "metadata": {},
                "side_channels": task.get("side_channels", [])}
        made = command.create_instance(body | {key: task[key] for key in echoed if key in task})
        if made["state"] != "created":
            raise Failed(f"{made}")
        return True

    def instance_absent(self, name, **task):
        command = Command(self.client)
        if not command.find(f"/instances/{name}", self.named(task)):
            return False
        self.end(command, f"/instances/{name}", self.named(task), wait=True)
        return True

    @staticmethod
    def nics(task):
        """The NICs from `networks`, by UUID, and then those from `networkspecs`."""
        nics = [{"network_uuid": one, "model": "virtio", "float": False}
                for one in task.get("networks", [])]
        for spec in task.get("networkspecs", []):
            pairs = dict(pair.split("=") for pair in spec.split(","))
            nics.append({key: bool(value) if key == "float" else value
                         for key, value in pairs.items()})
        return nics

    @staticmethod
    def disks(task):
        """The disks from `disks`, SIZE@BASE, and then those from `diskspecs`."""
        disks = []
        for size, _, base in (disk.partition("@") for disk in task.get("disks", [])):
            disks.append({"base": base or None, "bus": None, "size": int(size), "type": "disk"})
        for spec in task.get("diskspecs", []):
            disk = {"base": None, "bus": None, "size": None, "type": "disk",
                    **dict(pair.split("=", 1) for pair in spec.split(","))}
            disks.append({**disk, "size": disk["size"] and int(disk["size"])})
        return disks

    @staticmethod
    def text(disks):
        """The text that sf-client compares. Every key counts, except `disk_base`."""
        return json.dumps([{key: value for key, value in disk.items() if key != "disk_base"}
                           for disk in disks], sort_keys=True)

    # ---- common parts ----------------------------------------------------------------------------

    @staticmethod
    def named(task):
        return {"namespace": task["namespace"]} if task.get("namespace") else None

    @staticmethod
    def end(command, path, body, wait=False):
        """Deletes an object, and waits until it is gone or shown as deleted."""
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            try:
                uuid = command("DELETE", path, body)["uuid"]
                if wait:
                    command.until(f"/instances/{uuid}", lambda view: view["state"] == "deleted")
                else:
                    time.sleep(PAUSE)
                if command("GET", path, body)["state"] == "deleted":
                    return
            except Refused as refused:
                if refused.status != GONE:
                    raise Failed(str(refused)) from refused
                return
        raise Failed(f"{path} was not deleted in time")
