# SPDX-License-Identifier: Apache-2.0
"""The environment of functional tests: test hosts, sf-node on them, and a server that offers
images.

Each module gets a new bed of hosts (see `cluster()`). The node that its tests share runs on h1. h2 is
for tests that break things: its node belongs to a separate cluster.
"""

import atexit
import concurrent.futures
import contextlib
import ctypes
import functools
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.request

import pytest

from bed import Bed as HostsBed, why_no_hosts
from support.against import ReachedCluster
from support.client import DEADLINE, Client, HostDown, WaitTimeout, patience, pause_after
from support.image_server import ImageServer

ROOT = pathlib.Path(__file__).resolve().parents[3]
SUPPORT = ROOT / "tests/functional/support"
BUILD = pathlib.Path(os.environ.get("SF_BUILD", ROOT / "build/test")).resolve()
AGAINST = bool(os.environ.get("SF_AGAINST"))  # run the tests against an existing cluster
SF = BUILD / "node/cli/sf"
if AGAINST and not SF.exists():
    SF = pathlib.Path("/usr/bin/sf")
GUESTS = ROOT / "build/guests"
HOSTS = ROOT / "tests/hosts/hosts"
PREVIOUS = "e84c7aec"  # the commit of the previous release
LONG = bool(os.environ.get("SF_LONG"))  # outages as long as real ones
RACE_SEED = os.environ.get("SF_RACE_SEED")  # With it, daemons delay commits and reads, and drop hints.
FAKETIME = f"/usr/lib/{os.uname().machine}-linux-gnu/faketime/libfaketimeMT.so.1"
BOOT = 240  # seconds that a tiny guest may take on a busy machine
SYSTEM_KEY = "functional-tests"
# Guests are emulated in any case. So they are PCs on every machine, and the tests are the same everywhere.
X86_GUESTS = {} if os.uname().machine == "x86_64" else {"GUEST_ARCHITECTURE": "amd64"}

# The tiers of tests/README.md. Each marks a test or a class, or as pytestmark a module. Of the first three, the closest
# one counts, and a case without any runs in CI.
core = pytest.mark.core  # Plain tests/run has one cheap, real case of each feature.
ci = pytest.mark.ci  # CI has each case about lost data, leaks between tenants, and closed ports.
gate = pytest.mark.gate  # It runs before a release.
slow = pytest.mark.slow  # It is skipped without SF_LONG=1.
# Like `gate`, but with nothing beside it, because it checks a promised time or needs all processors. It must not depend
# on other cases of its class.
alone = pytest.mark.alone
seeded = pytest.mark.seeded  # It draws its steps from a seed, and gets no second run after a timeout.

# Removes the hosts and nodes of a module at its end, and those of a script when it exits.
LEFTOVERS = contextlib.ExitStack()
atexit.register(LEFTOVERS.close)


def logs():
    """The directory for the logs of the module that is running."""
    module = pathlib.Path(os.environ.get("PYTEST_CURRENT_TEST", "scripts/all").partition("::")[0])
    return BUILD / "functional" / f"{module.parent.name}.{module.stem}"


def wait_for(condition, seconds, what, show=lambda: ""):
    """Waits for the first true value of condition(), and returns it. After patience(seconds), the failure
    includes the result of `show`."""
    began = time.monotonic()
    while not (value := condition()):
        if time.monotonic() - began > patience(seconds):
            raise WaitTimeout(f"not within {patience(seconds):.0f} s: {what}; last: {value!r}\n{show()}")
        pause_after(began)
    return value


@functools.cache
def confined():
    """The command prefix that limits a program to the capabilities of sf-node's systemd unit."""
    unit = (ROOT / "node/package/units/sf-node.service").read_text()
    left, = re.findall("^CapabilityBoundingSet=(.*)$", unit, re.MULTILINE)
    kept = [f"+{name.removeprefix('CAP_').lower()}" for name in left.split()]
    return ["setpriv", f"--bounding-set={','.join(['-all', *kept])}"]


class Bed:
    """The test hosts, made by tests/hosts, and linked to this machine so
    that tests can reach them."""

    def __init__(self, size, bare=0, directory=None, quick=False, lazy=False):
        """With `lazy`, a host boots at its first use, because most modules need only one."""
        if reason := why_no_hosts():
            raise unittest.SkipTest(reason)
        self.dir = pathlib.Path(directory or os.environ.setdefault(
            "SF_HOSTS_DIR", f"/var/tmp/shakenfist-tests.{os.getpid()}"))
        self.unused, self.booting = set(), threading.Lock()
        if not self.dir.exists():
            LEFTOVERS.callback(self.hosts, "down")  # before "up", which may be interrupted half way
            self.switch_on("up", "-n", str(size), "--bare", str(bare), "--link", "--docker",
                           *["--quick"] * quick, *["--off"] * lazy)
            self.unused = {f"h{number + 1}" for number in range(size) if lazy}
        lines = self.hosts("env").stdout.splitlines()
        pairs = (line.partition("=") for line in lines)
        self.settings = {name: value.strip("'") for name, _, value in pairs}
        self.addresses = self.settings["BED_HOSTS"].split()
        if len(self.addresses) < size or not self.settings["BED_MACHINE"]:
            raise RuntimeError(f"the bed in {self.dir} is not one of 'hosts up -n {size} --link'")

    def switch_on(self, *words):
        try:
            return self.checked([str(HOSTS), *words])
        except RuntimeError as error:
            raise HostDown(error) from None

    def use(self, *hosts):
        with self.booting:
            for host in sorted(self.unused.intersection(hosts)):
                self.switch_on("boot", host)
                self.unused.remove(host)

    def host(self, name):
        self.use(name)
        return HostsBed(self.dir).host(name)

    def hosts(self, *words, **options):
        """Runs tests/hosts/hosts. If it fails, the exception contains its output."""
        self.use(*words)
        if words[0] in ("boot", "restart"):
            return self.switch_on(*words)
        if words[0] == "db":  # Every node needs this verb, and a start of Python takes longer than its work.
            infra = self.host("infra")
            return self.checked(infra.entering([str(HOSTS.parent / "daemons"), *words]), infra.environment(), **options)
        return self.checked([str(HOSTS), *words], **options)

    def checked(self, command, environment=None, **options):
        done = subprocess.run(command, text=True, capture_output=True, stdin=subprocess.DEVNULL,
                              env=environment or {**os.environ, "SF_HOSTS_DIR": str(self.dir)}, **options)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def inside(self, host, *command):
        """The command line that `hosts exec` would run. Tests poll with it, and a start of Python
        takes longer than most commands."""
        return self.host(host).entering(command, os.getcwd())

    def run(self, host, *command):
        """The output of a command inside a host."""
        return self.checked(self.inside(host, *command)).stdout

    def proc(self, host):
        """The folder in /proc of a host's first process, which leads to its files and namespaces."""
        pid = self.host(host).pid()
        if not pid:
            raise RuntimeError(f"{host} is not up")
        return pathlib.Path(f"/proc/{pid}")

    def weigh(self, host, times):
        """Gives a host the processor share of this many hosts."""
        self.host(host).weigh(times)

    def socket_on(self, host):
        """A TCP socket in a host's network, which reaches the host also while its cable is cut."""
        return self.make_on(host, socket.socket)

    def make_on(self, host, factory):
        """Returns factory(), whose sockets are in a host's network."""
        def make():
            with open(self.proc(host) / "ns/net", "rb") as network:
                if ctypes.CDLL(None, use_errno=True).setns(network.fileno(), 0) != 0:
                    raise RuntimeError(f"setns to {host}: {os.strerror(ctypes.get_errno())}")
            return factory()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:  # Only that thread changes its namespace.
            return thread.submit(make).result()

    def sql(self, database, statement):
        """The rows of a query, each a list of texts."""
        lines = self.checked(["mariadb", "--no-defaults", f"--socket={self.proc('infra')}/root/run/mysqld/mysqld.sock",
                              "-e", f"USE `{database}`; {statement}"],
                             {**os.environ, "LC_ALL": "C.UTF-8"}).stdout.splitlines()
        return [line.split("\t") for line in lines[1:]]

    def disk(self, host):
        """The root of a host's own disk, as this machine sees it. It has /srv, but not /etc."""
        return self.host(host).dir / "disk"

    def address(self, host):
        self.use(host)
        return self.addresses[int(host[1:]) - 1]


@functools.cache
def knows_plain(program):
    return "--plain" in subprocess.check_output([program, "bootstrap-system-key", "--help"], text=True)


class Node:
    """sf-node on a host: its process, its settings, and its objects on the host."""

    counts_crashes = False  # Most tests kill nodes on purpose, and the next test expects no problem.

    def __init__(self, bed, host, *, name=None, database=None, port=13000,
                 storage="/srv/shakenfist", **options):
        self.bed = bed
        self.host = host
        self.name = name or host
        self.database = database or f"sf_{self.name}"
        self.address = f"{bed.address(host)}:{port}"
        self.program = "node/sf-node"
        self.trust = None  # an ssl.SSLContext, for a node that speaks HTTPS
        self.storage = bed.disk(host) / storage.lstrip("/")
        self.log = logs() / f"{self.name}.log"
        self.process = None
        sql_url = bed.settings["BED_SQL_URL"].rpartition("/")[0]
        self.options = {
            "SQL_URL": f"{sql_url}/{self.database}", "NODE_NAME": self.name, "API_PORT": str(port),
            "GOSSIP_PORT": str(port + 2),
            "STORAGE_PATH": storage, "VIRT_TYPE": "qemu", "CONSOLE_ADDRESS": bed.address(host),
            "IMAGE_ALLOW": bed.settings["BED_MACHINE"],  # Tenants fetch from the tests' image server, too.
            # Short timeouts and low limits, so that tests can reach them.
            "IMAGE_CHECK_INTERVAL": "2", "IMAGE_MAX_SIZE": "3",
            "DISK_RESERVE": "1", "RAM_OVERCOMMIT_RATIO": "4", **X86_GUESTS, **options}
        self.log.parent.mkdir(parents=True, exist_ok=True)
        bed.hosts("db", "create", self.database)

    @property
    def url(self):
        return f"{'https' if self.options.get('API_TLS_CERT') else 'http'}://{self.address}"

    # ---- the process -----------------------------------------------------------------------------

    def command(self, *words, program=None):
        program = str(BUILD / (program or self.program))
        return self.bed.inside(self.host, *confined(), program, *words)

    def environment(self, options=None, **variables):
        merged = {**self.options, **(options or {})}
        return {
            "PATH": os.environ["PATH"], "SF_HOSTS_DIR": str(self.bed.dir),
            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")},
            **{f"SHAKENFIST_{key}": value for key, value in merged.items() if value is not None},
            **variables
        }

    def tool(self, *words, options=None, **variables):
        """Runs a subcommand of sf-node to its end, whatever its exit status."""
        return subprocess.run(self.command(*words), env=self.environment(options, **variables),
                              stdin=subprocess.DEVNULL, text=True, capture_output=True, timeout=120)

    def bootstrap(self):
        """Makes a cluster without encryption, which earlier releases do without a flag. It declines backups and
        notifications."""
        plain = ["--plain"] if knows_plain(BUILD / self.program) else []
        done = self.tool("bootstrap-system-key", *plain, SHAKENFIST_SYSTEM_KEY=SYSTEM_KEY)
        if done.returncode != 0:
            raise AssertionError(
                f"bootstrap-system-key: {done.returncode}\n{done.stdout}{done.stderr}")
        if self.program == "node/sf-node":
            for command in ("backup", "notify"):
                if (done := self.tool(command, "--off")).returncode != 0:
                    raise AssertionError(done)

    def start(self, options=None, wait=True, **variables):
        """Starts the daemon. `options` are its settings, `variables` are for the environment."""
        if RACE_SEED:
            variables["SF_RACE_SEED"] = f"{RACE_SEED} {self.name}"
        if not self.counts_crashes:
            with contextlib.suppress(OSError):
                (self.storage / "unclean_starts").unlink()
        test_points = {"SF_CRASH_AT", "SF_HOLD_AT", "SF_RACE_SEED", "SF_SPEEDUP"} & variables.keys()
        program = "node/sf-node-crashable" if test_points else self.program
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.command("run", program=program), env=self.environment(options, **variables),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        if wait:
            wait_for(self.answers, 20, f"sf-node on {self.name} answers", self.tail)

    def lift_refusal(self):
        """Lets a deleted node start again. `clear-host` would also remove what the next test needs."""
        (self.storage / "storage_id").write_text(os.urandom(16).hex())
        (self.storage / "storage_refused").unlink(missing_ok=True)

    def answers(self):
        if self.process.poll() is not None:
            raise AssertionError(
                f"sf-node on {self.name} ended: {self.process.returncode}\n{self.tail()}")
        try:
            return urllib.request.urlopen(self.url, timeout=2, context=self.trust).status == 200
        except OSError:
            return False

    @property
    def pid(self):
        """The daemon's own pid. The process that we started only waits for the daemon."""
        outer = self.process.pid
        children = pathlib.Path(f"/proc/{outer}/task/{outer}/children")
        return int(wait_for(lambda: children.read_text().split(), 5, "sf-node has been started")[0])

    def running(self):
        return self.process is not None and self.process.poll() is None

    def ended(self, seconds=60):
        """Waits for the end, and returns the exit status. A negative one is the signal's number."""
        wait_for(lambda: not self.running(), seconds, f"sf-node on {self.name} ends", self.tail)
        return self.process.returncode

    def stop(self, seconds=30):
        if self.running():
            os.kill(self.pid, signal.SIGTERM)
        return self.ended(seconds)

    def kill(self):
        if self.running():
            os.kill(self.pid, signal.SIGKILL)
            self.thaw()
        return self.ended()

    def freeze(self):
        os.kill(self.pid, signal.SIGSTOP)
        stopped = lambda: pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(") T ")[1]
        wait_for(lambda: not self.running() or stopped(), 20, f"sf-node on {self.name} stands still")

    def thaw(self):
        """Continues the process that we started, which stops and continues with the daemon."""
        os.kill(self.process.pid, signal.SIGCONT)

    def tail(self, lines=25):
        """The end of the daemon's log."""
        try:
            text = self.log.read_text(errors="replace")
        except OSError:
            return ""
        return f"-- {self.log}\n" + "\n".join(text.splitlines()[-lines:])

    def client(self, namespace="system", key=SYSTEM_KEY):
        return Client(self.url, namespace, key, self.tail, self.trust)

    def members(self):
        """The list of `sf-node members --json`, which is empty if the node does not answer. Tests poll it, and a
        start of sf-node is expensive, so this sends the command's request itself."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        try:
            connection.sock.settimeout(DEADLINE)
            # The path of a socket has at most 107 bytes.
            path = os.open(f"{self.bed.proc(self.host)}/root{self.options['STORAGE_PATH']}/api.sock", os.O_PATH)
            with os.fdopen(path, "rb", buffering=0):
                connection.sock.connect(f"/proc/self/fd/{path}")
            connection.request("GET", "/members")
            answer = connection.getresponse()
            return json.load(answer) if answer.status == 200 else []
        except (OSError, http.client.HTTPException):
            return []
        finally:
            connection.close()

    def status(self):
        """The exit status of sf status at this node, its text, and its seconds."""
        began = time.monotonic()
        done = subprocess.run([SF, "status", "--apiurl", self.url, "--namespace", "system", "--key", SYSTEM_KEY],
                              text=True, capture_output=True, timeout=DEADLINE)
        return done.returncode, done.stdout + done.stderr, time.monotonic() - began

    def wait_problem(self, pattern, seconds=60):
        """Waits until sf status fails, and names this cause."""
        wait_for(lambda: (said := self.status())[0] == 1 and re.search(f"(?m)^! .*(?:{pattern})", said[1]), seconds,
                 f"sf status says {pattern}", lambda: self.status()[1])

    def figure(self, name):
        """The present value of a metric, named with its labels."""
        text = self.client().bare("GET", "/metrics").text
        return float(re.search(rf"^shakenfist_{re.escape(name)} (\S+)", text, re.MULTILINE)[1])

    # ---- its objects on the host -----------------------------------------------------------------

    def virsh(self, *words):
        return self.bed.run(self.host, "virsh", "-q", "-c", "qemu:///system", *words)

    def domains(self, state="--all"):
        """The names of the domains of the node's cluster. With state "--state-running", only
        running ones. Nodes of other clusters may have domains on the same host."""
        return [name for name in self.virsh("list", "--name", state).split()
                if name.startswith(f"sf-{self.cluster_id[:8]}-")]

    @functools.cached_property
    def cluster_id(self):
        return self.bed.sql(self.database, "SELECT value FROM cluster WHERE name = 'id'")[0][0]

    def domain(self, uuid):
        """The name of an instance's domain. There must be exactly one."""
        found = [name for name in self.domains() if name.endswith(uuid)]
        if len(found) != 1:
            raise AssertionError(f"instance {uuid} has these domains: {found}\n{self.tail()}")
        return found[0]

    def folder(self, uuid):
        return self.storage / "instances" / uuid

    def qemu(self, uuid):
        """The pid of an instance's QEMU, as this machine sees it. None if there is none."""
        for entry in pathlib.Path("/proc").iterdir():
            if not entry.name.isdigit():
                continue
            try:
                words = (entry / "cmdline").read_bytes().split(b"\0")
            except OSError:
                continue
            if b"qemu-system" in words[0] and uuid.encode() in words:
                return int(entry.name)
        return None

    def leftovers(self, uuid=""):
        """What is left of an instance, or of all instances: domains, folders, and rows of ports,
        interfaces and addresses."""
        left = [f"domain {name}" for name in self.domains() if name.endswith(uuid)]
        left += [str(path) for path in (self.storage / "instances").glob(f"*{uuid}")]
        of = f"instance_uuid = '{uuid}'" if uuid else "1"
        for kind, rows in (("port", f"ports WHERE {of}"),
                           ("interface", f"interfaces WHERE live = 1 AND {of}"),
                           ("address", f"addresses a JOIN interfaces f ON f.uuid = a.owner_uuid WHERE {of}")):
            left += [f"{kind} {row}"
                     for row in self.bed.sql(self.database, f"SELECT * FROM {rows}")]
        return left

    def await_passes(self) -> None:
        """Waits until the jobs that delete old objects have run from their beginning to their end."""
        for job in ("heartbeat", "maintenance", "maintenance"):
            metric = f'job_last_success_timestamp_seconds{{name="{job}"}}'
            before = self.figure(metric)
            wait_for(lambda: self.figure(metric) != before, 20, f"the job {job} has run", self.tail)

    def kept(self):
        """The UUIDs of the deleted and replaced instances whose disks are kept here."""
        return {path.name for path in (self.storage / "kept").glob("*")}

    def set_aside(self):
        """Maps each entry of lost-found to whether release 0.7.0 has put it there for an undo."""
        entries = {}
        for record in (self.storage / "lost-found").glob("*/lost.json"):
            with contextlib.suppress(FileNotFoundError):
                entries[record.parent.name] = "undo_until" in json.loads(record.read_text())
        return entries

    def services(self):
        """The last report of the node's sf-services. An empty report if it never ran."""
        try:
            reports = self.bed.proc(self.host).glob(f"root/run/sf-services/????????-{self.name}/status.json")
            return json.loads(max(reports, key=os.path.getmtime).read_text())
        except (OSError, RuntimeError, ValueError):
            return {"serving": False, "networks": {}}

    def downloads(self):
        """Files of images that are being fetched, or that a crash left behind."""
        return [str(path) for path in (self.storage / "images/incoming").rglob("*")]


@functools.cache
def share_cache_between_beds():
    """`hosts prune` finds the directory by its name if this process is killed."""
    cache = tempfile.TemporaryDirectory(prefix="shakenfist-tests.", suffix=f".{os.getpid()}", dir="/var/tmp")
    os.environ["SF_HOSTS_CACHE"] = cache.name
    atexit.register(cache.cleanup)


class Cluster:
    def __init__(self):
        share_cache_between_beds()
        shutil.rmtree(logs(), ignore_errors=True)
        self.bed = Bed(4, quick=True, lazy=True)
        self.images = ImageServer(self.bed.settings["BED_MACHINE"])
        self.nodes = []
        LEFTOVERS.callback(self.down)

    def begin(self, host, **settings):
        """Starts a single node. Nodes with the same name share a database, and so a cluster, unless
        `settings` name another database."""
        node = Node(self.bed, host, **settings)
        self.nodes.append(node)
        node.bootstrap()
        node.start()
        return node

    @functools.cached_property
    def node(self):
        """The node that tests share."""
        return self.begin("h1")

    @functools.cached_property
    def victim(self):
        """The node that tests may break. Each test leaves it running."""
        return self.begin("h2")

    def down(self):
        cluster.cache_clear()
        self.images.close()
        for node in self.nodes:
            if node.running():
                node.kill()


@functools.lru_cache(maxsize=None)
def cluster():
    """The cluster of this module. The first call creates it, unless the tests use an existing one."""
    return ReachedCluster() if AGAINST else Cluster()
