# SPDX-License-Identifier: Apache-2.0
"""Machines for tests of the package, as administrators use it.

Each machine is a systemd in separate namespaces, on the root file system of this machine. Its
changes are kept in memory. The package's dependencies must therefore be installed here
(vagrant/provision.sh install).
"""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import cgroups

# Empty folders replace these, because their content here has no part in the test and may change. The first
# ones would lead to the caller's cluster.
FRESH = "root home etc/sf usr/local/bin srv var/lib/mysql var/lib/docker var/lib/libvirt/qemu"
BOOT = """
mount -t overlay overlay -o "lowerdir=$4,upperdir=$1/changes,workdir=$1/work" "$1/root"
cd "$1/root"
for folder in $2; do mkdir -p "$folder" "$1/fresh/$folder"; mount --bind "$1/fresh/$folder" "$folder"; done
mount -t tmpfs tmpfs run; mount -t tmpfs tmpfs tmp
mount -t proc proc proc
mount --bind proc/sys proc/sys; mount --bind proc/sys/net proc/sys/net; mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t tmpfs tmpfs sys/fs/cgroup; mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs tmpfs dev
mkdir dev/pts dev/shm dev/net
for device in null zero full random urandom tty net/tun; do touch dev/$device; mount --bind /dev/$device dev/$device; done
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts; ln -s pts/ptmx dev/ptmx
# Other services of this machine would only cost time.
find etc/systemd/system/{multi-user,timers}.target.wants -type l |
  grep -vE '/(containerd|docker|libvirt|virt|machines|mariadb|sf-)[^/]*$' | xargs -r rm
rm -f var/lib/man-db/auto-update
hostname "$3"; echo "$3" >etc/hostname; echo "127.0.0.1 localhost $3" >etc/hosts
mkdir -p "$1/root/run/old"; pivot_root . run/old; umount -l run/old
exec env -i container=test PATH=/usr/sbin:/usr/bin /lib/systemd/systemd --unit=multi-user.target
"""
SQL = "mariadb --skip-ssl --socket /run/sf-database/socket shakenfist"
# Sets up a first node without WireGuard. Releases before 0.7.0 need no flag for that, and know none.
PLAIN_SETUP = "sf-node setup --yes $(sf-node setup --help | grep -om1 -e --allow-plain-mesh)"
# This unit lets wireguard-go make the link of the mesh.
LINK = """[Unit]
Before=sf-node.service
[Service]
ExecStart=wireguard-go -f sf-wg-13003
ExecStartPost=sh -c 'until wg show sf-wg-13003; do sleep 0.1; done'
[Install]
WantedBy=multi-user.target
"""
BEGAN = time.monotonic()
LAN = f"sf-lan-{os.getpid()}"  # names the network namespace and the cgroup


def wait_for(condition, seconds, what, told=lambda: ""):
    end = time.monotonic() + seconds
    while not (found := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}\n{told()}")
        time.sleep(min(0.2 + (time.monotonic() - end + seconds) / 10, 1))
    return found


class Machine:
    """A host `name` at `address`, on the bridge of the network namespace `lan`."""

    def __init__(self, folder, lan, name, number, root):
        self.root, self.commands, self.lan, self.number = root, set(), lan, number
        self.folder, self.name, self.address, self.unshare = folder / name, name, f"10.98.0.{number}", None
        self.netns, self.cgroup = f"{lan}-{name}", f"{lan}/{name}"
        self.disk = self.folder / "fresh/srv"
        self.make_disks()
        for part in ("changes", "work", "root"):
            (self.folder / part).mkdir()
        for command in (f"netns add {self.netns}", f"-n {lan} link add {name} type veth peer eth0 netns {self.netns}",
                        f"-n {lan} link set {name} up", f"-n {self.netns} link set eth0 up"):
            subprocess.run(["ip", *command.split()], check=True)
        self.connect()

    def make_disks(self):
        subprocess.run(["mount", "--mkdir", "-t", "tmpfs", "-o", "size=100G,mode=755", "tmpfs", self.disk], check=True)

    def connect(self):
        subprocess.run(["ip", "-n", self.lan, "link", "set", self.name, "master", "lan"], check=True)
        self.get_address()

    def boot(self, until=("running", "degraded")):
        # Each systemd needs a cgroup of its own. Otherwise, it would wait for the services of other machines to end.
        cgroups.make(self.cgroup)
        with open(self.folder / "console", "w", encoding="utf-8") as console:
            self.unshare = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.netns}", "unshare", "--mount", "--pid", "--fork", "--kill-child",
                 "--uts", "--ipc", "--cgroup", "bash", "-euc", BOOT, "-", self.folder, FRESH, self.name, self.root],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=lambda: cgroups.enter(self.cgroup))
        wait_for(lambda: self.run("systemctl is-system-running").stdout.strip() in until, 120,
                 f"{self.name} has booted", (self.folder / "console").read_text)

    def lose_address(self):
        subprocess.run(["ip", "-n", self.netns, "address", "flush", "dev", "eth0"], check=True)

    def get_address(self):
        for command in (f"address add {self.address}/24 dev eth0", "route add default via 10.98.0.1"):
            subprocess.run(["ip", "-n", self.netns, *command.split()], check=True)

    def is_on(self):
        return self.unshare is not None and self.unshare.poll() is None

    def leave_room(self, size):
        """Makes the disk /srv so large that this many bytes are free."""
        wait_for(lambda: subprocess.run(["mount", "-o", f"remount,size={shutil.disk_usage(self.disk).used + size}", self.disk],
                                        check=False).returncode == 0, 10, "the disk has its size")

    def shut_down(self):
        def is_off():
            # systemd stops all processes for a moment, and nsenter then stops itself for good.
            for process in list(self.commands):
                process.send_signal(signal.SIGCONT)
            return not self.is_on()

        self.run("systemctl poweroff")
        wait_for(is_off, 200, f"{self.name} is off", lambda: self.run("systemctl list-jobs").stdout)
        cgroups.kill_and_remove(self.cgroup)

    def cut_power(self):
        """What is in memory stays. A MachineWithDisk loses what was not flushed."""
        self.kill()

    def kill(self):
        """Returns when all its processes have ended: until then, they still write to its disk."""
        if self.is_on():
            self.unshare.kill()
            self.unshare.wait()
            cgroups.kill_and_remove(self.cgroup)

    def run(self, command, typed="", user="", online=False, seconds=600):
        """Runs a command in bash, as root, or as `user` with sudo. `online`: in the network of this
        machine, where apt reaches its mirror, and with time to compile."""
        try:
            first = pathlib.Path(f"/proc/{self.unshare.pid}/task/{self.unshare.pid}/children").read_text().split()
        except OSError:
            first = []
        if not first:
            return subprocess.CompletedProcess(command, 1, "", "")
        sudo = f"SUDO_UID=$(id -u {user}) " if user else ""
        spaces = ["--mount", "--pid", "--uts", "--ipc", "--cgroup"] if online else ["--all"]
        with subprocess.Popen(["nsenter", *spaces, "--target", first[0], "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                               "HOME=/root", "LC_ALL=C.UTF-8", "bash", "-c", f"cd /; {sudo}{command}"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            self.commands.add(process)
            try:
                said = process.communicate(typed, timeout=7200 if online else seconds)
                return subprocess.CompletedProcess(command, process.returncode, *said)
            finally:
                self.commands.remove(process)
                process.kill()

    def end(self):
        self.kill()
        subprocess.run(["ip", "netns", "delete", self.netns], check=False)


def check(what, right, told=""):
    if not right:
        raise AssertionError(f"{what}\n{told}")
    print(f"{time.monotonic() - BEGAN:5.0f} s  ok: {what}", flush=True)


def does(what, machine, command, **more):
    done = machine.run(command, **more)
    check(what, done.returncode == 0, f"{machine.name}: {command}: {done.returncode}\n{done.stdout}{done.stderr}\n"
          + machine.run("journalctl -u sf-node -u sf-database -n 40 --no-pager").stdout)
    return done.stdout


def refuses(what, machine, command, reason, **more):
    done = machine.run(command, **more)
    check(what, done.returncode != 0 and re.search(reason, done.stderr), f"{command}: {done}")


def storing(file, name):
    """Returns the arguments of sf that store any file under a name. Only --nvram accepts one that is no disk,
    if it has at least 4 KiB."""
    return f"image add {name} {file} --nvram"


def log_of(machines):
    return "\n".join(f"== {m.name}\n" + m.run("sf-node database; journalctl -u sf-node -n 15 -o cat; journalctl -u sf-database -o cat | grep -v Aborted.conn | tail -n 40").stdout
                     for m in machines if m.is_on())


def comes(what, machine, command, seconds=180):
    wait_for(lambda: machine.run(command).returncode == 0, seconds, what,
             lambda: f"{machine.run(command)}\n{log_of([machine])}")
    check(what, True)


def have_equal_copies(machines, but="nodes"):
    """Compares the checksums of all tables. Heartbeats change `nodes` while a daemon runs."""
    tables = ",".join(name for name in machines[0].run(f"{SQL} -Ne 'SHOW TABLES'").stdout.split() if name != but)
    sums = {machine.run(f"{SQL} -Ne 'CHECKSUM TABLE {tables}'").stdout for machine in machines}
    return len(sums) == 1 and "instances" in sums.pop()


def token_in(text):
    return re.search(r"sudo sf-node join (\S+)$", text.strip())[1]


@contextlib.contextmanager
def booted(names, packages, root="/", without=(), kind=Machine):
    """Yields new machines, which have copies of the packages in their root directories.
    The units in `without` are masked."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="shakenfist-machines.", dir="/var/tmp"))
    lan, machines = LAN, []
    try:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100G", "tmpfs", folder], check=True)
        for command in (f"netns add {lan}", f"-n {lan} link add lan type bridge", f"-n {lan} link set lan up",
                        f"-n {lan} address add 10.98.0.1/24 dev lan"):
            subprocess.run(["ip", *command.split()], check=True)
        for number, name in enumerate(names, 11):
            machines.append(kind(folder, lan, name, number, root))
            for copy, package in packages.items():
                shutil.copy(package, machines[-1].folder / "changes" / copy)
            units = machines[-1].folder / "changes/etc/systemd/system"
            units.mkdir(parents=True)
            for unit in without:
                (units / unit).symlink_to("/dev/null")
            machines[-1].boot()
        yield machines
    finally:
        for machine in machines:
            machine.end()
        cgroups.kill_and_remove(lan)
        subprocess.run(["ip", "netns", "delete", lan], check=False)
        subprocess.run(["umount", "--lazy", folder], check=False)
        shutil.rmtree(folder, ignore_errors=True)


def try_on(names, packages, test, **options):
    """For scripts: calls `test` with new machines."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with booted(names, packages, **options) as machines:
        test(machines)
