# SPDX-License-Identifier: Apache-2.0
"""This agent comes with an instance's config drive. guest_agent.sh starts it at each boot.

It runs commands and copies files for the node, over the virtio-serial port sf-agent. It also reports the login user,
the SSH host keys, and when cloud-init is done. It needs only Python 3.6 and its standard library."""

import binascii
import errno
import glob
import json
import os
import pwd
import select
import signal
import stat
import sys
import threading
import time

TYPE_CHECKING = False  # Only mypy loads typing, which would slow the boot of an emulated guest.
if TYPE_CHECKING:
    from subprocess import Popen
    from typing import Callable, Optional

MARKER = b"*SFv001*"
HEAD_BYTES = len(MARKER) + len("[00000000]")
MOST_PACKET_BYTES = 8 << 20
CHUNK_BYTES = 48 << 10
POLL_SECONDS = 0.2
# After a shell's end, its pipes are read until they are silent for the first time, or for the second one in all.
PIPE_SILENCE_SECONDS = 1
PIPE_WAIT_SECONDS = 5
# So much of each stream is sent while a command runs. Sending more would slow the command, and use up its time.
LIVE_BYTES = 64 << 10
# An installed agent has this long to open the port, once the boot is complete.
GIVE_WAY_SECONDS = 30
WATCH_SECONDS = 20

PORTS = "/sys/class/virtio-ports"
CLOUD_INIT = "/run/cloud-init"
# This file has the hash of the instance's password, but only at its first boot.
FIRST_PASSWORD = "/run/sf-first-password"
# This file exists in a member of a group, until the agent begins to prepare for a job.
START_USER_MANAGER = "/run/sf-start-user-manager"
PAM_SYSTEMD = ("/usr/lib*/security/pam_systemd.so", "/lib/*-linux-gnu/security/pam_systemd.so")
# cloud-init has such a folder for each instance, so an instance from a snapshot chooses its own user.
LOGIN_USER = "/var/lib/cloud/instance/sf-login-user"
HOST_KEYS = "/etc/ssh/ssh_host_*_key.pub"
INSTALLED_AGENTS = ("/etc/systemd/system/*.wants/sf-agent*.service", "/etc/runlevels/*/sf-agent*")
COMMAND_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# This starts the programs that a job needs for its login, its copies and its streams, and changes nothing.
WARM_UP = """bash -c :; tar -cf - /dev/null | tar -tf -; dd if=/dev/zero count=1
mkdir --help; mkfifo --help; rm --help"""

# The result and warnings of cloud-init, and the login user, once the boot has ended. A full disk cannot keep them.
settled: dict = {}


def read_text(path: str) -> str:
    """Returns nothing for a file that cannot be read. A user's FIFO in its place must not block the agent."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
            return (file.read(1 << 20) or b"").decode(errors="replace")
    except OSError:
        return ""


def to_base64(data: bytes) -> str:
    return binascii.b2a_base64(data, newline=False).decode()


def read_cloud_init(name: str) -> dict:
    """Returns one of cloud-init's reports, which is empty until cloud-init has written it."""
    try:
        return json.loads(read_text(os.path.join(CLOUD_INIT, name))).get("v1") or {}
    except ValueError:
        return {}


def boot_warnings() -> list:
    """cloud-init only warns if it ignores the user data. Older versions record no warnings."""
    stages = [stage for stage in read_cloud_init("status.json").values() if isinstance(stage, dict)]
    return [text for stage in stages for text in (stage.get("recoverable_errors") or {}).get("WARNING", [])]


def as_lines(messages: list) -> str:
    return "\n".join(" ".join(str(text).split())[:1000] for text in messages[:100])


def boot_result() -> dict:
    """Returns nothing until the boot has ended. The result stays if `cloud-init clean` deletes its file."""
    result = read_cloud_init("result.json")
    if result:
        settled["result"] = result
        if "warnings" not in settled:
            settled["warnings"] = boot_warnings()
    return settled.get("result", {})


def has_last_stage_ended() -> bool:
    with os.popen(f"PATH={COMMAND_PATH} systemctl is-active cloud-final.service") as state:
        return state.read().strip() in ("active", "failed")


def watch_cloud_init() -> None:
    """cloud-init writes no result if it dies, as it does of a full disk."""
    while not boot_result():
        time.sleep(WATCH_SECONDS)
        if not boot_result() and has_last_stage_ended():
            settled.setdefault("result", {"errors": ["cloud-init has ended without a result"]})


def remember_user(user: str) -> None:
    settled["user"] = user
    if read_text(LOGIN_USER) != user:
        try:
            with open(LOGIN_USER, "w") as file:
                file.write(user)
        except OSError:
            pass  # Then the next boot chooses again.


def login_user() -> str:
    """Returns the account that has the config drive's key, or else the one that was chosen before, or else one with any
    key. cloud-init's own data names the image's default user also if the user data has replaced it. A key with a forced
    command only refuses a login as root."""
    chosen = settled.get("user") or read_text(LOGIN_USER)
    wanted = read_cloud_init("instance-data.json").get("public_ssh_keys") or []
    words = {word for key in wanted for word in key.split() if word.startswith("AAAA")}

    def rank(account: pwd.struct_passwd) -> tuple:
        lines = read_text(os.path.join(account.pw_dir, ".ssh/authorized_keys")).splitlines()
        keys = [line for line in lines if "AAAA" in line and "command=" not in line and not line.startswith("#")]
        is_person = 1000 <= account.pw_uid < 60000
        has_our_key = any(words.intersection(key.split()) for key in keys)
        return has_our_key, account.pw_name == chosen, bool(keys), is_person, -account.pw_uid

    accounts = [one for one in pwd.getpwall() if not one.pw_shell.endswith(("nologin", "false"))]
    return max(accounts, key=rank).pw_name if accounts else "root"


def give_first_password(user: str) -> None:
    """cloud-init gives the password only to the image's default user, whom the user data may have left out."""
    hashed = read_text(FIRST_PASSWORD).strip()
    if not hashed:
        return
    os.unlink(FIRST_PASSWORD)
    if any(line.startswith(user + ":") and "$" not in line for line in read_text("/etc/shadow").splitlines()):
        os.spawnvpe(os.P_WAIT, "usermod", ["usermod", "--password", hashed, "--", user], {"PATH": COMMAND_PATH})


def start_user_manager(user: str) -> None:
    """The first login would wait for the user's systemd. Without pam_systemd, no login starts it. A failed start must
    not leave the system degraded."""
    if not any(glob.glob(pattern) for pattern in PAM_SYSTEMD):
        return
    import subprocess  # See Command.run().
    for uid in {account.pw_uid for account in pwd.getpwall() if account.pw_name == user}:
        unit = f"user@{uid}.service"
        subprocess.call(f"systemctl start {unit} || systemctl reset-failed {unit}", shell=True,
                        env={"PATH": COMMAND_PATH})


def prepare_for_job(user: str) -> None:
    """The first start of a program is slow: the guest reads it from the disk, and an emulator must translate it."""
    import subprocess  # See Command.run().
    start_user_manager(user)
    subprocess.call(WARM_UP, shell=True, env={"PATH": COMMAND_PATH},
                    stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def boot_time() -> int:
    return round(time.time() - float(read_text("/proc/uptime").split()[0]))


def report() -> dict:
    """Returns the state of this boot. Until cloud-init's network stage has ended, the users and the host keys may still
    be those of the instance that the disk was copied from."""
    result = boot_result()
    message = "starting" if not result else "degraded" if result.get("errors") else "running"
    facts: dict = {"config_drive_agent": True, "result": message == "running", "message": message}
    if result or (read_cloud_init("status.json").get("init") or {}).get("finished"):
        facts["login_user"] = login_user()
        facts["host_keys"] = "\n".join(read_text(path).strip() for path in sorted(glob.glob(HOST_KEYS)))
    if result:
        facts["errors"] = as_lines(result.get("errors") or [])
        facts["warnings"] = as_lines(settled.get("warnings", []))
    # A boot that has failed may not have made the real user.
    if result and (facts["result"] or facts["login_user"] != "root"):
        remember_user(facts["login_user"])
    return facts


def is_other_agent_installed() -> bool:
    return any(glob.glob(pattern) for pattern in INSTALLED_AGENTS)


class Upload:
    """Receives a file. It is written beside its target, so that the old one stays whole until the end, and a program
    that runs can be replaced. Devices and the files of the kernel are written directly."""

    def __init__(self, request: dict) -> None:
        self.unique = request["unique"]
        self.target = self.part = os.path.realpath(request["path"].encode())
        flags = os.O_WRONLY | os.O_NONBLOCK
        is_special = os.path.exists(self.target) and not os.path.isfile(self.target)
        if not is_special and not self.target.startswith((b"/proc/", b"/sys/")):
            self.part = os.path.join(os.path.dirname(self.target), b".sf-upload-" + binascii.hexlify(os.urandom(8)))
            flags |= os.O_CREAT | os.O_EXCL
        self.file = open(os.open(self.part, flags, 0o600), "wb")

    def finish(self) -> None:
        with self.file:
            if self.part != self.target and os.path.exists(self.target):
                old = os.stat(self.target)
                os.fchown(self.file.fileno(), old.st_uid, old.st_gid)
                os.fchmod(self.file.fileno(), stat.S_IMODE(old.st_mode))
        if self.part != self.target:
            os.rename(self.part, self.target)
        self.part = self.target

    def __del__(self) -> None:
        """An upload that has failed or was given up leaves nothing."""
        if self.part != self.target and os.path.exists(self.part):
            self.file.raw.close()
            os.unlink(self.part)


def kill_session(leader: int) -> None:
    """Programs such as timeout(1) make their own process groups. A daemon leaves the session, and stays."""
    for pid in [leader, *(int(name) for name in os.listdir("/proc") if name.isdigit())]:
        try:
            if os.getsid(pid) == leader:
                os.killpg(os.getpgid(pid), signal.SIGKILL)
        except ProcessLookupError:
            pass


class Command:
    """Runs a command line in a session of its own. Other threads may kill it, also before it has started."""

    def __init__(self, request: dict, environment: dict) -> None:
        self.request = request
        self.environment = environment
        self.lock = threading.Lock()
        self.shell: "Optional[Popen]" = None
        self.was_killed = False
        self.streams: dict = {}  # the names of the open pipes, by descriptor

    def kill(self) -> None:
        with self.lock:
            self.was_killed = True
            if self.shell and self.shell.poll() is None:
                kill_session(self.shell.pid)

    def open_input(self) -> int:
        """The node limits the input to what a pipe holds."""
        data = binascii.a2b_base64(self.request.get("stdin", ""))
        reading, writing = os.pipe()
        os.set_blocking(writing, False)
        written = os.write(writing, data)
        os.close(writing)
        if written == len(data):
            return reading
        os.close(reading)
        raise ValueError("the input does not fit into a pipe")

    def run(self, take: "Callable[[str, bytes], None]", finish: "Callable[[dict], None]") -> None:
        """Passes the output to `take`, with the name of its stream, and then how it has ended to `finish`."""
        import subprocess  # Most boots never need it, and it takes long to load without KVM.
        with self.lock, open(self.open_input(), "rb") as stdin:
            shell = self.shell = subprocess.Popen(["/bin/sh", "-c", self.request["command-line"].encode()], cwd="/",
                                                  env=self.environment, stdin=stdin, stdout=subprocess.PIPE,
                                                  stderr=subprocess.PIPE, start_new_session=True)
        if self.was_killed:
            self.kill()
        with shell:
            assert shell.stdout and shell.stderr
            self.streams = {shell.stdout.fileno(): "stdout", shell.stderr.fileno(): "stderr"}
            while self.streams and shell.poll() is None:
                self.read(take, POLL_SECONDS)
            status = shell.wait()
            self.read_last_output(take)
            finish({"return-code": status if status >= 0 else 128 - status, "output-open": bool(self.streams),
                    "killed": self.was_killed and status == -signal.SIGKILL})
            # A program that the command has left running would be killed by a write to a closed pipe.
            while self.streams:
                self.read(lambda *_: None, None)

    def read_last_output(self, take: "Callable[[str, bytes], None]") -> None:
        """A filter may still be writing the shell's output, but a daemon keeps the pipes open for ever."""
        end = time.monotonic() + PIPE_WAIT_SECONDS
        while self.streams and time.monotonic() < end:
            if not self.read(take, PIPE_SILENCE_SECONDS):
                return

    def read(self, take: "Callable[[str, bytes], None]", seconds: "Optional[float]") -> bool:
        """Returns whether a pipe had data or has ended."""
        ready = select.select(list(self.streams), [], [], seconds)[0]
        for pipe in ready:
            data = os.read(pipe, 1 << 20)
            if data:
                take(self.streams[pipe], data)
            else:
                del self.streams[pipe]
        return bool(ready)


class Agent:
    """Answers the node's packets. Commands and downloads run in threads, so one that hangs blocks no other."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.sending = threading.Lock()
        self.received = b""
        self.reported: dict = {}
        self.upload: "Optional[Upload]" = None
        self.command: "Optional[Command]" = None  # of the last `run`

    def send(self, command: str, request: dict, **fields: object) -> None:
        body = json.dumps({"command": command, "unique": request.get("unique"), **fields},
                          ensure_ascii=False).encode(errors="replace")
        if len(body) > MOST_PACKET_BYTES:
            raise ValueError("as JSON, the output is larger than 8 MiB; write it to a file, and copy that")
        rest = memoryview(b"%s[%08d]%s" % (MARKER, len(body), body))
        with self.sending:
            while rest:
                rest = rest[os.write(self.port, rest):]

    def answer(self, request: dict, **fields: object) -> None:
        self.send(request["command"] + "-response", request, **fields)

    def serve(self, gives_way: bool) -> None:
        """With `gives_way`, it returns when another agent has been installed."""
        self.send("agent-start", {}, config_drive_agent=True, message="config drive", system_boot_time=boot_time())
        while not (gives_way and not self.upload and is_other_agent_installed()):
            while self.reported.get("message", "starting") == "starting" and not self.is_readable(POLL_SECONDS):
                if boot_result():
                    self.is_system_running({})
            data = os.read(self.port, 1 << 16)
            if not data:  # The node is away, and will not send the rest of a packet.
                self.received, self.upload = b"", None
                if self.command:  # Its operation has failed, and nobody else could kill it.
                    self.command.kill()
                time.sleep(POLL_SECONDS)
            self.received += data
            for request in self.take_packets():
                self.obey(request)

    def is_readable(self, seconds: float) -> bool:
        return bool(select.select([self.port], [], [], seconds)[0])

    def take_packets(self) -> list:
        """Removes the complete packets from what was received. Anything else is skipped."""
        packets = []
        while MARKER in self.received:
            self.received = self.received[self.received.index(MARKER):]
            if len(self.received) < HEAD_BYTES:
                break
            try:
                end = HEAD_BYTES + int(self.received[len(MARKER) + 1:HEAD_BYTES - 1])
                if len(self.received) < end:
                    break
                packets.append(json.loads(self.received[HEAD_BYTES:end].decode()))
            except ValueError:
                end = len(MARKER)
            self.received = self.received[end:]
        return packets

    def obey(self, request: dict) -> None:
        command = request.get("command")
        quick = {"ping": self.ping, "is-system-running": self.is_system_running, "put-file": self.put_file,
                 "chmod": self.chmod, "kill": self.kill}
        slow = {"execute": self.execute, "get-file": self.get_file}
        if command == "run":  # The next packet may kill it, even before its thread starts.
            running = self.command = Command(request, self.environment())
            slow["run"] = lambda _: self.run(running)
        if "max-output" in request:  # This node takes the responses of a `run`, which have any bytes.
            slow["execute"] = lambda _: self.run(Command({**request, "command": "run"}, self.environment()))
        if command in quick:
            self.attempt(quick[command], request)
        elif command in slow:
            # Only a flush runs beside an operation. After any other command, an unfinished upload never goes on.
            if not str(request.get("unique")).startswith("flush "):
                self.upload = None
            threading.Thread(target=self.attempt, args=(slow[command], request), daemon=True).start()
        elif command != "pong":
            self.send("unknown-command", request, message=f"{command} is unknown")

    def attempt(self, handler: "Callable[[dict], None]", request: dict) -> None:
        try:
            handler(request)
        except OSError as error:
            self.answer(request, result=False, message=f"{request.get('path', '/bin/sh')}: {error.strerror}")
        except (ValueError, KeyError) as error:
            self.answer(request, result=False, message=str(error))

    def ping(self, request: dict) -> None:
        self.send("pong", request)
        if report() != self.reported:
            self.is_system_running({})

    def is_system_running(self, request: dict) -> None:
        self.reported = report()
        if self.reported["message"] != "starting":
            user = self.reported["login_user"]
            give_first_password(user)
            if os.path.exists(START_USER_MANAGER):
                os.unlink(START_USER_MANAGER)
                threading.Thread(target=prepare_for_job, args=(user,), daemon=True).start()
        self.send("is-system-running-response", request, system_boot_time=boot_time(), **self.reported)

    def environment(self) -> dict:
        return {"PATH": COMMAND_PATH, "HOME": pwd.getpwuid(os.getuid()).pw_dir, "LANG": "C.UTF-8",
                "SF_LOGIN_USER": self.reported.get("login_user", "")}

    def execute(self, request: dict) -> None:
        """Answers once, with all output as text."""
        output = {"stdout": bytearray(), "stderr": bytearray()}

        def take(stream: str, data: bytes) -> None:
            if len(output[stream]) <= MOST_PACKET_BYTES:
                output[stream] += data

        def finish(ending: dict) -> None:
            texts = {stream: output.pop(stream).decode(errors="replace") for stream in list(output)}
            self.answer(request, result=ending["return-code"] == 0, **texts, **ending)

        Command(request, self.environment()).run(take, finish)

    def run(self, command: Command) -> None:
        """The beginning of the output is sent as it comes, so that the node has it even if the command stops the guest.
        The exit status precedes the rest, which may take long."""
        request = command.request
        output = {"stdout": bytearray(), "stderr": bytearray()}
        timer = threading.Timer(request.get("timeout", threading.TIMEOUT_MAX), command.kill)

        def take(stream: str, data: bytes) -> None:
            before = len(output[stream])
            output[stream] += data[:request["max-output"] + 1 - before]  # One byte more shows that it was cut.
            if before < LIVE_BYTES and len(output[stream]) > before:
                self.answer(request, **{stream: to_base64(output[stream][before:LIVE_BYTES])})

        def finish(ending: dict) -> None:
            timer.cancel()
            self.answer(request, **ending)
            for stream, data in output.items():
                for offset in range(LIVE_BYTES, len(data), CHUNK_BYTES):
                    self.answer(request, **{stream: to_base64(data[offset:offset + CHUNK_BYTES])})
            output.clear()
            self.answer(request, done=True)

        timer.daemon = True
        timer.start()
        command.run(take, finish)

    def kill(self, request: dict) -> None:
        if self.command and self.command.request["unique"] == request["unique"]:
            self.command.kill()

    def put_file(self, request: dict) -> None:
        """The first packet names the file, the next ones have its chunks, and the last one has none."""
        if "stat_result" in request:
            self.upload = None
            self.upload = Upload(request)
        elif self.upload and self.upload.unique == request["unique"]:
            upload, self.upload = self.upload, None  # After an error, the other chunks are ignored.
            if request["chunk"] is None:
                upload.finish()
                self.answer(request, path=request["path"])
            else:
                upload.file.write(binascii.a2b_base64(request["chunk"]))
                self.upload = upload

    def get_file(self, request: dict) -> None:
        path = request["path"].encode()
        if not stat.S_ISREG(os.stat(path).st_mode):
            raise ValueError(f"{request['path']} is not a file")
        with open(path, "rb") as file:
            self.answer(request, mode=os.fstat(file.fileno()).st_mode)
            offset = 0
            for chunk in iter(lambda: file.read(CHUNK_BYTES), b""):
                self.answer(request, offset=offset, chunk=to_base64(chunk))
                offset += len(chunk)
            self.answer(request, offset=offset, chunk=None)

    def chmod(self, request: dict) -> None:
        path, mode = request["path"].encode(), request["mode"]
        if isinstance(mode, int):
            os.chmod(path, stat.S_IMODE(mode))
        elif os.spawnvpe(os.P_WAIT, "chmod", ["chmod", "--", mode, path], {"PATH": COMMAND_PATH}) != 0:
            raise ValueError(f"chmod {mode} has failed")
        self.answer(request, path=request["path"])


def open_port() -> int:
    """Ends the program if there is no port, or if another agent has it. The kernel may still be loading the driver."""
    for _ in range(int(60 / POLL_SECONDS)):
        for name in glob.glob(PORTS + "/*/name"):
            try:
                if read_text(name).strip() == "sf-agent":
                    return os.open("/dev/" + name.split("/")[-2], os.O_RDWR)
            except OSError as error:
                if error.errno == errno.EBUSY:
                    sys.exit(0)
        time.sleep(POLL_SECONDS)
    sys.exit(0)


def announce_stop(agent: Agent) -> None:
    """Tells the node that the guest shuts down. A node that is away must not delay the shutdown."""
    sender = threading.Thread(target=agent.send, args=("agent-stop", {}), kwargs={"config_drive_agent": True},
                              daemon=True)
    sender.start()
    sender.join(1)
    os._exit(0)


def serve(gives_way: bool) -> None:
    agent = Agent(open_port())
    signal.signal(signal.SIGTERM, lambda *_: announce_stop(agent))
    agent.serve(gives_way)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    os.close(agent.port)


def main() -> None:
    if os.path.isdir("/run/systemd/system"):
        threading.Thread(target=watch_cloud_init, daemon=True).start()
    if not is_other_agent_installed():
        serve(gives_way=True)
    # Only one program can open the port. An installed agent that speaks only vsock leaves it free.
    while not boot_result():
        time.sleep(1)
    time.sleep(GIVE_WAY_SECONDS)
    serve(gives_way=False)


if __name__ == "__main__":
    main()
