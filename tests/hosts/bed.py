# SPDX-License-Identifier: Apache-2.0
"""A bed: some test hosts, and `infra` with database and web server, on one underlay network."""

import contextlib
import fcntl
import functools
import json
import os
import pathlib
import subprocess
import time

import cgroups
from cuts import Cuts
from host import Host, HostError

CLAIMS = pathlib.Path("/run")  # shakenfist-bed-NUMBER is a link to the directory of its owner
NETWORKS = "10.213"  # Each bed has a /24 of this /16. Their numbers begin at 1.
SQL_USER, SQL_PASSWORD, SQL_DATABASE = "sf", "sfpass", "sf"


@functools.cache
def why_no_hosts():
    """The reason why this process cannot make test hosts, or an empty text."""
    require = pathlib.Path(__file__).resolve().parents[2] / "vagrant/require"
    return subprocess.run([require, "hosts"], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()


class Bed:
    """The bed whose state is in `directory`, from which every command reads it.

    Several beds can be up at once. Each reserves a number, from which it derives its addresses and
    the names of its cgroups and links.
    """

    def __init__(self, directory):
        self.dir = pathlib.Path(directory).resolve()
        try:
            kept = json.loads((self.dir / "bed.json").read_text())
        except (OSError, ValueError):
            kept = {}
        self.number = kept.get("number")
        self.size = kept.get("size", 0)
        self.bare = kept.get("bare", 0)  # so many hosts, the last ones, have no daemons
        self.docker = kept.get("docker", False)
        self.linked = kept.get("linked", False)
        self.quick = kept.get("quick", False)

    # ---- verbs ---------------------------------------------------------------------------------

    def clear(self):
        """Removes the rest of a bed that is no longer up. Fails if the bed is up."""
        if any(host.pid() for host in self.all()):
            raise HostError(f"the bed in {self.dir} is up already")
        self.down()

    def up(self, whole, bare, docker, linked, quick):
        """Boots only infra."""
        self.size, self.bare, self.docker, self.linked, self.quick = whole + bare, bare, docker, linked, quick
        self.claim_number()
        (self.dir / "infra/www").mkdir(parents=True)
        if quick:
            subprocess.run(["mount", "--mkdir", "-t", "tmpfs", "-o", "mode=755", "tmpfs", self.memory], check=True)
        subprocess.run([pathlib.Path(__file__).resolve().parents[2] / "node/package/libexec/load-database-profile"], check=True)
        self.host("infra").boot()
        if linked:
            self.link_machine()

    def boot_hosts(self):
        hosts = self.all()[1:]
        # Each step for all hosts, so that they boot in parallel.
        for step in (Host.switch_on, Host.plug_in, Host.wait_until_up):
            for host in hosts:
                step(host)

    def down(self):
        """Ends everything and removes all traces, also after a crash."""
        if self.number is None:
            return
        if self.holds_number():  # Otherwise another bed uses it now.
            cgroups.kill_and_remove(self.cgroup)
            subprocess.run(["ip", "link", "del", self.machine_link], stderr=subprocess.DEVNULL)
            self.claim_link.unlink()
        self.remove_files()
        self.number = None

    def remove_files(self):
        if self.memory.is_mount():
            subprocess.run(["umount", "--lazy", self.memory], check=True)
        # The hosts' mounts are not visible here. --one-file-system protects them if that changes.
        subprocess.run(["rm", "-rf", "--one-file-system", str(self.dir)], check=True)

    # ---- names and addresses -------------------------------------------------------------------

    @property
    def cgroup(self):
        return f"shakenfist-bed-{self.number}"

    @property
    def memory(self):
        """A quick bed keeps /etc and the databases here, because disks need seconds to make and remove their files."""
        return self.dir / "memory"

    @property
    def prefix(self):
        return f"{NETWORKS}.{self.number}"

    @property
    def machine_link(self):
        """The interface that `--link` creates in the machine's own network namespace."""
        return f"sf-bed-{self.number}"

    def address(self, name):
        return f"{self.prefix}.{ {'infra': 254, 'machine': 253}.get(name) or int(name[1:])}"

    def host(self, name):
        if name not in [host.name for host in self.all()]:
            raise HostError(f"there is no host {name} in {self.dir}")
        return Host(self, name)

    def all(self):
        """`infra` first: the others need its bridge."""
        if self.number is None:
            return []
        return [Host(self, "infra"), *(Host(self, f"h{i}") for i in range(1, self.size + 1))]

    def cuts(self):
        return Cuts(self)

    def settings(self):
        """Addresses and directories for scripts, as shell variables."""
        infra = self.address("infra")
        return {
            "BED_DIR": str(self.dir),
            "BED_INFRA": infra,
            "BED_MACHINE": self.address("machine") if self.linked else "",
            "BED_HOSTS": " ".join(host.address for host in self.all()[1:]),
            "BED_SQL_URL": f"mysql://{SQL_USER}:{SQL_PASSWORD}@{infra}/{SQL_DATABASE}",
            "BED_WWW_URL": f"http://{infra}",
            "BED_WWW_DIR": str(self.dir / "infra/www"),
        }

    # ---- creation ------------------------------------------------------------------------------

    @property
    def claim_link(self):
        return CLAIMS / self.cgroup

    def holds_number(self):
        return self.claim_link.is_symlink() and self.claim_link.readlink() == self.dir

    def claim_number(self):
        self.dir.mkdir(parents=True, exist_ok=True)  # clear() may just have removed it
        if any(self.dir.iterdir()):
            raise HostError(f"{self.dir} is not empty and not a bed: choose another SF_HOSTS_DIR")
        with lock(CLAIMS):
            for self.number in range(1, 250):
                # Saved first: a claim is stale if the bed that it names has another number.
                self.save()
                if self.claim_link.is_symlink():
                    if Bed(self.claim_link.readlink()).number == self.number:
                        continue
                    self.claim_link.unlink()
                self.claim_link.symlink_to(self.dir)
                return
        raise HostError("no bed number is free: see /run/shakenfist-bed-*")

    def save(self):
        kept = {name: getattr(self, name) for name in ("number", "size", "bare", "docker", "linked", "quick")}
        (self.dir / "bed.json").write_text(json.dumps(kept))

    def link_machine(self):
        infra, link = self.host("infra"), self.machine_link
        for command in (f"link add {link} type veth peer name u-machine netns {infra.pid()}",
                        f"addr add {self.address('machine')}/24 dev {link}",
                        f"link set {link} up"):
            subprocess.run(["ip", *command.split()], check=True)
        infra.in_network("ip link set u-machine master under up")


@contextlib.contextmanager
def lock(directory, seconds=180):
    """Locks a directory, and waits if another process has locked it."""
    fd = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    deadline = time.monotonic() + seconds
    try:
        while True:
            try:
                fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() > deadline:
                    raise HostError(f"another command is busy with {directory} for {seconds} s now")
                time.sleep(0.05)
        yield
    finally:
        os.close(fd)
