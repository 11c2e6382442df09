# SPDX-License-Identifier: Apache-2.0
"""Tests sf ssh and sf cp with the tiny guest, and how sf run treats keys, variables, pipes and files. test_run covers
the life cycle of its machine."""
import os
import pathlib
import re
import signal
import stat
import subprocess

from support.case import guest
from support.cluster import gate, slow, wait_for
from support.run_case import FAILED, RunTest, without_waits

pytestmark = gate


def make_key(path, passphrase=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", passphrase, "-f", path], check=True)


class ShellTest(RunTest):
    def shell(self, script, **environment):
        """Returns the exit status, and output and errors together."""
        done = subprocess.run(["bash", "-ec", script], env=self.environment(**environment), cwd=self.here, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600,
                              start_new_session=True, check=False)
        return done.returncode, done.stdout


class LikeCirros(ShellTest):
    """The guest has no agent. It joins keys as they are, refuses root, and names its user late."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cirros = cls.images.offer("/run/like-cirros.qcow2", guest("like-cirros"))
        make_key(cls.home / ".ssh/work%2 ${x}")
        make_key(cls.home / ".ssh/colleague")
        (cls.home / ".ssh/colleague").unlink()

    def events(self):
        return [one["message"] for one in self.client.events("box") if "port" in one["message"]]

    def test_a_box_from_its_first_boot_to_its_second(self):
        self.assertEqual((0, "cirros\n"), self.shell(
            f"sf instance create box {self.cirros} --memory 128 >/dev/null; sf ssh box id -un"))
        self.assertEqual((self.home / ".ssh/work%2 ${x}.pub").read_text().strip(), self.client.show("box")["ssh_key"])
        login = self.client.show("box")["login"]
        self.assertEqual(("cirros", "complete", False, 1),
                         (login["user"], login["boot"], login["from_agent"], len(login["host_keys"])))
        self.assertRegex(self.sf("instance", "show", "box"), r"Boot: +complete\nLogin user: +cirros\n")
        self.assertRegex("\n".join(wait_for(self.events, 10, "the login has an event")),
                         r"\A[^\n]* opened by \S+ \S+ \S+\Z")
        status, shown = self.typed("ssh", "-t", "box", "tty")
        self.assertRegex(f"{status} {shown}", r"(?s)\A0 .*/dev/pts/\d+\s*\Z")

        self.assertEqual((0, "y\n141\n"), self.shell("sf ssh box yes | head -1; echo ${PIPESTATUS[0]}"))
        # ssh looks for its settings in the home folder that /etc/passwd names, so a wrapper names the file.
        self.assertEqual((0, "cirros\n"), self.shell("""printf 'Host *\\n ProxyJump 127.0.0.1:1\\n' >config; mkdir bin
            printf '#!/bin/sh\\nexec /usr/bin/ssh -F config "$@"' >bin/ssh; chmod +x bin/ssh
            PATH=bin:$PATH sf ssh box id -un"""))
        self.check_copies()
        status, said = self.shell("sf ssh box true", HOME=str(self.here))
        self.assertEqual(255, status)
        self.assertIn("box was created with an SSH key that is not in ~/.ssh", said)
        self.assertRegex(self.typed("ssh", "box", "true", HOME=str(self.here))[1],
                         r"\Ahint: the login may fail: box was created with an SSH key that is not in ~/.ssh")
        for reboot in ("--soft", "--hard"):
            self.assertEqual((0, ""), self.shell(
                f"sf ssh box touch mark; sf instance reboot box {reboot}; sf ssh box test ! -e mark"))

    def check_copies(self):
        self.assertEqual((0, ""), self.shell("""umask 022; mkdir -p site/deep; echo one >"site/deep/it's"
            echo two >tool; chmod 755 tool; ln -s deep site/link
            sf cp site box:; sf cp site box:renamed; sf cp tool site/. box:~/many; sf cp tool box:-n
            sf ssh box 'test -x ./-n && test -x many/tool && test -L many/link && ln -s ./-n shortcut'
            mkdir back; sf cp box:site box:shortcut back; sf cp cirros@box:renamed/ other; sf cp box:site/. content/
            for copy in back/site other content; do diff -r site $copy; done; cmp tool back/shortcut
            ln -s tool alias; sf cp alias box:; sf cp box:/proc/version box:alias back; grep -q ^Linux back/version
            cmp tool back/alias"""))
        self.assertEqual((3, "sf: none: no such file or directory\n"), self.shell("sf cp box:none ."))
        self.assertEqual((1, "sf: tool: skipped /etc/tool: permission denied\n"),
                         self.shell("sf cp tool box:/etc/tool"))
        self.assertEqual((0, "755 --json\n"), self.shell("""chmod 775 site; sf cp site/. box:
            sf ssh box 'chmod 0 many/tool; echo $(stat -c %a .)' --json"""))
        status, said = self.shell("sf cp box:many .")
        self.assertRegex(f"{status} {said}", r"(?s)\A1 .*tool.*read error in the guest")
        self.assertEqual([2, 2], [self.shell(f"sf cp {words}")[0] for words in ("tool other", "box:alias -")])
        self.assertEqual((1, "sf: site: skipped guarded/bad: symbolic link points outside the copied path\n"),
                         self.shell("sf ssh box ln -s /etc/passwd site/bad; sf cp box:site guarded"))

    def test_run_finds_the_user_and_a_refused_login_is_its_own_failure(self):
        run = f"sf run -it --rm {self.cirros} --memory 128 --boot-timeout 5m"  # sf then shows the console.
        self.assertEqual((0, "cirros\n2\n"), self.shell(
            f"{run} -i ~/.ssh/colleague.pub sh -c 'id -un; grep -c ^ssh- ~/.ssh/authorized_keys'"))
        self.assertEqual((FAILED, "sf: the guest does not run commands as user root; specify its login user with -l. "
                                  "Guest output: Log in as cirros\n"), self.shell(f"{run} -l root true"))

    @slow
    def test_a_group_without_an_agent_asks_for_a_passphrase_once(self):
        make_key(self.here / ".ssh/id_ed25519", "secret words")
        ask = self.here / "ask"
        ask.write_text(f"#!/bin/sh\necho asked >>{self.here}/questions; echo secret words\n")
        ask.chmod(0o755)
        self.addCleanup(self.sf, "group", "delete", "old")
        status, said = self.shell(f"""sf group create old {self.tiny} --memory 128 -n sf-jobs -s '' >/dev/null
            sf run --from old true""", HOME=str(self.here))
        self.assertEqual(FAILED, status)
        self.assertIn("It requires a passphrase, but no terminal or ssh-agent is available", said)
        status, said = self.shell(
            "mkdir in; sf run --from old --in in --out out -e A=1 touch out; cat questions", HOME=str(self.here),
            SSH_ASKPASS=str(ask), SSH_ASKPASS_REQUIRE="force")
        self.assertEqual((0, "asked\n"), (status, without_waits(said)))


class AsALocalCommand(ShellTest):
    def run_on_tiny(self):
        return f"sf run {self.tiny} --memory 128"

    def test_variables_are_nowhere_else_and_only_changes_come_back_also_after_a_signal(self):
        self.assertEqual((0, ""), self.shell("""mkdir venv; ln -s /usr/bin/python3 venv/python; mkfifo venv/pipe
            echo old | tee edited deleted >same-size; ln edited twin; printf 'FILE=secret-2 $x\\r\\n' >env"""))
        job = self.start(self.tiny, "--memory", "128", "--name", "job", "--in", ".", "--out", ".",
                         "-e", "WORD=secret-1", "--env-file", "env", "-e", "PASSED", "sh", "-c", """
            cp -p same-size time; echo new >same-size; touch -r time same-size; rm time env
            mkdir frozen; cat /proc/*/cmdline >frozen/lines 2>/dev/null; chmod 777 frozen/lines; chmod 555 frozen
            echo "$WORD|$FILE|$PASSED" | tr '\\n' '|'; echo; sleep 600""", PASSED="secret-3\n'", HOME="/nonexistent")
        self.assertEqual(b"secret-1|secret-2 $x|secret-3|'|\n", job.stdout.readline())
        lines = [pathlib.Path(f"/proc/{pid}/cmdline").read_bytes() for pid in (job.pid, *children(job.pid))]
        instance = self.named("job")[0]
        (self.here / "edited").write_text("edited meanwhile")
        (self.here / "deleted").unlink()
        job.send_signal(signal.SIGTERM)
        self.assertEqual(-signal.SIGTERM, job.wait(120))

        self.assertEqual(b"\nInterrupted: deleting the machine.\n", job.stderr.read())
        self.assertEqual(("edited meanwhile", "new\n", False), (
            (self.here / "twin").read_text(), (self.here / "same-size").read_text(), (self.here / "deleted").exists()))
        umask = os.umask(0)
        os.umask(umask)
        self.assertEqual([0o555 & ~umask | 0o700, 0o777 & ~umask],
                         [stat.S_IMODE((self.here / name).stat().st_mode) for name in ("frozen", "frozen/lines")])
        self.assertIn(b"sleep 600", (self.here / "frozen/lines").read_bytes())
        for place in (*lines, (self.here / "frozen/lines").read_bytes(), instance, self.node.log.read_text(),
                      self.client.history(instance["uuid"])):
            self.assertNotRegex(str(place), r"secret-\d")

    @slow
    def test_a_command_that_traps_ctrl_c_chooses_the_status(self):
        script = """trap 'echo trapped; exit 0' INT; sh -c 'printf "ready [y/n] "; exec sleep 600'"""
        words = ("run", self.tiny, "--memory", "128", "sh", "-c", script)
        status, shown = self.typed(*words, keys="\x03")
        self.assertRegex(f"{status} {shown}", r"(?s)\A0 .*trapped")
        # If the output goes to a pipe, the local terminal sends the signal, to sf and to ssh.
        job = self.start(*words[1:])
        self.assertEqual(b"ready [y/n] ", job.stdout.read(12))
        for pid in (*children(job.pid), job.pid):
            os.kill(int(pid), signal.SIGINT)
        self.assertEqual((b"trapped\n", 0), (job.communicate(timeout=600)[0], job.returncode))

    @slow
    def test_a_closed_pipe_ends_the_command_and_a_full_disk_fails(self):
        self.assertEqual((0, "y\n141\n"), self.shell(f"{self.run_on_tiny()} yes | head -1; echo ${{PIPESTATUS[0]}}"))
        self.assertEqual((FAILED, "sf: standard output: No space left on device\n"),
                         self.shell(f"{self.run_on_tiny()} echo text >/dev/full"))

    def test_mistakes_are_named_before_a_machine_is_made(self):
        before = self.client.call("GET", "/instances", {"all": True})
        self.shell("ln -s /tmp build; touch file empty.pub")
        for flags, cause in (("--out build", "build is a symbolic link"),
                             ("--out build/report", "build is a symbolic link"),
                             ("--out file/report", "file is not a directory"), ("-i empty.pub", "empty.pub is empty"),
                             ("-e 1=2", "expected NAME=VALUE or NAME"), ("--env-file none", "none")):
            status, said = self.shell(f"{self.run_on_tiny()} {flags} true")
            self.assertEqual(FAILED, status, flags)
            self.assertIn(cause, said)
        self.assertIn("is empty", self.shell(f"sf instance create box {self.tiny} -i empty.pub")[1])
        self.assertEqual({one["uuid"] for one in before},
                         {one["uuid"] for one in self.client.call("GET", "/instances", {"all": True})})


class Tiny(ShellTest):
    def test_the_first_login_knows_the_host_key_and_a_new_password_is_set(self):
        make_key(self.home / ".ssh/id_ed25519")
        self.assertEqual((0, ""), self.shell(
            f"sf instance create box {self.tiny} --memory 128 >/dev/null; sf ssh box true"))
        self.assertFalse((self.tools / "known_hosts").exists(), "ssh has trusted an unknown key")
        status, password = self.shell("sf instance password box")
        self.assertEqual(0, status, password)
        hashed = self.shell("sf ssh box grep ^root: /etc/shadow")[1].split(":")[1]
        self.assertEqual((0, hashed + "\n"), self.shell(f"openssl passwd -6 -salt {hashed.split('$')[2]} {password}"))


class SilentGuest(ShellTest):
    def test_ssh_and_cp_say_why_they_stop_waiting(self):
        make_key(self.home / ".ssh/id_ed25519")
        self.sf("instance", "create", "mute", self.empty, "--memory", "128")
        for command in ("ssh mute true", "cp mute:file ."):
            status, said = self.shell(f"sf --async continue {command}")
            self.assertNotEqual(0, status)
            self.assertIn("no console output for 0 s; trying to log in anyway (see --async)", said)


class Inventory(ShellTest):
    POLLS = 70  # The pauses of sf allow no more in one deadline of 10 s. A slow machine makes fewer.

    def lists(self):
        """The number of times that clients have read instances."""
        counts = re.findall(r'_count{method="GET",route="/instances.*"} (\S+)', self.client.call("GET", "/metrics"))
        return sum(map(float, counts))

    def test_silent_guests_share_one_deadline_and_tags_keep_their_letters(self):
        make_key(self.home / ".ssh/id_ed25519")  # sf only waits for guests that have a login.
        for number in range(3):
            self.assertEqual(0, self.shell(
                f"""sf instance create mute{number} {self.empty} --memory 128 -m 'tags=["größe-1"]'""")[0])
        before = self.lists()
        status, said = self.shell("sf inventory")
        self.assertLessEqual(self.lists() - before, self.POLLS, "it has waited for each guest in turn")
        self.assertEqual((0, 3), (status, said.count("has not reported its SSH host keys")))
        self.assertIn("größe_1", said)


def children(pid):
    return [child for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
            for child in (task / "children").read_text().split()]
