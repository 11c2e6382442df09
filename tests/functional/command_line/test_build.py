# SPDX-License-Identifier: Apache-2.0
"""Tests sf build with the tiny guest, of which only /boot is on the disk. The slow case runs the manual's commands with
Debian."""
import json
import mmap
import os
import re
import signal
import subprocess

from support import manual
from support.case import guest
from support.client import DEADLINE
from support.cluster import SF, core, gate, slow, wait_for
from support.debian_case import DebianTest
from support.run_case import FAILED, RunTest
from support.sf_program import REFUSED

pytestmark = gate
BUILD = ("build", "ci", "mine", "--memory", "128", "--in", "setup", "-e", "TOKEN", "sh", "install.sh")
# The command `clean` of this cloud-init deletes what that of the real one does.
WITH_BOOT_SCRIPT = """mkdir -p /run/cloud-init /var/lib /boot/cloud/scripts/per-boot /boot/cloud/instances
ln -s /boot/cloud /var/lib/cloud; touch /run/cloud-init/result.json /var/lib/cloud/scripts/per-boot/mine
echo 'rm -rf /var/lib/cloud/*' >/bin/cloud-init; chmod +x /bin/cloud-init
"""
# cloud-init locks the password that a saved image has from its source.
WITH_PASSWORDS = """cp -a /etc /boot/etc; mount --bind /boot/etc /etc
printf '%s\\n' 'old:!$6$hash:1:' 'new:$6$hash:1:' | tee /etc/shadow- >/etc/shadow
"""
# cloud-init leaves these on Red Hat's systems, and systemd the stamp. Only /boot lasts in the tiny guest.
WITH_LEFTOVERS = """mkdir -p /boot/left/conf.d /boot/left/timers /etc/NetworkManager
mount --bind /boot/left /etc/NetworkManager
ln -s /boot/left /var/lib/systemd; cd /boot/left; touch conf.d/99-cloud-init.conf conf.d/mine timers/stamp-apt.timer
printf '; Created by cloud-init automatically, do not edit.\\nnameserver 10.0.0.1\\n' >resolv.conf
touch /etc/resolv.conf; mount --bind resolv.conf /etc/resolv.conf
"""


class BuildTest(RunTest):
    def build(self, *words, token="secret-1", stdin=subprocess.DEVNULL):
        process = subprocess.Popen([SF, *words], env=self.environment(TOKEN=token), cwd=self.here, text=True,
                                   stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def outcome(self, *words, **options):
        process = self.build(*words, **options)
        said = process.communicate(timeout=600)[0]
        return process.returncode, said

    def piped(self, text):
        output, writer = os.pipe()
        self.addCleanup(os.close, output)
        with open(writer, "w") as file:
            file.write(text)
        return output

    def image(self):
        return json.loads(self.sf("--json", "image", "show", "ci"))

    def starts_a_machine(self, *words, **options):
        """Returns whether the build starts a machine, and ends the build as soon as that is known."""
        process = self.build(BUILD[0], "--name", "probe", *(words or BUILD)[1:], **options)
        wait_for(lambda: process.poll() is not None or self.named("probe"), 60, "the build has decided")
        has_started = process.poll() is None
        process.send_signal(signal.SIGTERM)
        self.assertEqual(-signal.SIGTERM if has_started else 0, process.wait(DEADLINE))
        self.wait_gone("probe")
        return has_started


@core
class Build(BuildTest):
    def test_a_build_its_repeats_and_its_failures(self):
        (self.here / "disk.qcow2").write_bytes(guest("tiny"))
        self.sf("image", "add", "mine", str(self.here / "disk.qcow2"))
        (self.here / "setup").mkdir()
        script = self.here / "setup/install.sh"
        script.write_text(WITH_BOOT_SCRIPT + WITH_PASSWORDS + WITH_LEFTOVERS + "echo ${#TOKEN} >/boot/installed")
        kept = {one["uuid"] for one in self.client.call("GET", "/kept-disks")}
        status, said = self.outcome(*BUILD)
        self.assertRegex(f"{status} {said}", r"\A0 Built image ci \(\d+ MiB\)\.\n\Z")
        self.assertLessEqual({one["uuid"] for one in self.client.call("GET", "/kept-disks")}, kept)
        built = self.image()
        self.assertEqual("built from mine", built["origin"])
        left = b"8\nscripts scripts/per-boot/mine\nconf.d/mine\nold:!:1:\nnew:$6$hash:1:\n"
        self.assertEqual((0, left, ""), self.job(
            "ci", "--memory", "128", "sh", "-c", "cat /boot/installed; cd /boot/cloud; echo * */*/*; "
                                                 "cd ../left; cat resolv.conf; echo */*; cat ../etc/shadow*"))
        self.sf("image", "download", "ci", str(self.here / "result"))
        self.assertNotIn(b"secret-1", (self.here / "result").read_bytes())

        script.touch()
        self.assertRegex(self.outcome(*BUILD)[1], r"\Aci is unchanged; it was built \d+ \w+ ago")
        self.assertFalse(self.starts_a_machine())
        self.assertFalse(self.starts_a_machine(stdin=self.piped("")))
        self.assertTrue(self.starts_a_machine(stdin=subprocess.PIPE))
        self.assertTrue(self.starts_a_machine("build", "--out", "log", *BUILD[1:]))
        self.assertTrue(self.starts_a_machine(stdin=self.piped("true")))
        self.assertTrue(self.starts_a_machine(stdin=self.enterContext(script.open())))
        self.assertTrue(self.starts_a_machine(token="secret-2"))
        self.assertTrue(self.starts_a_machine(*BUILD, "more"))
        self.assertTrue(self.starts_a_machine("build", "--fresh", *BUILD[1:]))
        self.assertTrue(self.starts_a_machine("build", "--cpus", "2", *BUILD[1:]))
        self.sf("image", "add", "mine", self.empty)
        self.assertTrue(self.starts_a_machine())
        self.sf("image", "add", "mine", str(self.here / "disk.qcow2"))
        self.assertFalse(self.starts_a_machine())

        script.write_text("exit 7")
        self.assertEqual((7, "sf: the command exited with status 7; image ci was not changed\n"), self.outcome(*BUILD))
        self.assertEqual(built["blob_uuid"], self.image()["blob_uuid"])
        wait_for(lambda: not self.client.call("GET", "/instances"), 30, "no machine is left")
        self.assertEqual(["label"] * 2, [one["artifact_type"] for one in self.client.call("GET", "/artifacts")
                                         if one["namespace"] == self.client.namespace])
        self.assertEqual(FAILED, self.outcome("build", "cirros", "mine", "true")[0])
        self.assertIn("no command specified", self.outcome("build", "ci", "mine")[1])


class WhatWasSent(BuildTest):
    def test_a_file_as_input_and_a_file_that_changes_during_the_boot(self):
        words = ("build", "ci", "mine", "--memory", "128", "--in", "setup", "sh")
        self.sf("image", "add", "mine", self.tiny)
        (self.here / "setup").mkdir()
        data, script = self.here / "setup/data", self.here / "script"
        data.write_text("early")
        script.write_text("cat data")
        build = self.build(*words, stdin=self.enterContext(script.open()))
        wait_for(lambda: self.client.call("GET", "/instances"), 60, "the machine exists")
        data.write_text("late")
        self.assertRegex(build.communicate(timeout=600)[0], "^lateBuilt image ci")
        for text, line, is_new in (("late", "cat data", False), ("early", "cat data", True), ("late", "true", True)):
            data.write_text(text)
            script.write_text(line)
            self.assertEqual(is_new, self.starts_a_machine(*words, stdin=self.enterContext(script.open())))

    @slow
    def test_piped_input_has_no_repeat(self):
        words = ("build", "ci", "mine", "--memory", "128", "sh")
        self.sf("image", "add", "mine", self.tiny)
        self.assertRegex(self.outcome(*words, stdin=self.piped("echo ran"))[1], "^ran\nBuilt image ci")
        self.assertTrue(self.starts_a_machine(*words, stdin=subprocess.PIPE))


@slow
class WithDebian(DebianTest):
    def test_the_manual_makes_an_image_without_the_identity_of_its_builder(self):
        identity = "cat /etc/machine-id /etc/ssh/ssh_host_ed25519_key.pub"
        (self.folder / "owner/setup").mkdir(parents=True)
        (self.folder / "owner/disk.qcow2").write_bytes(guest("debian13"))
        mask, = manual.examples("Upgrades during a job")
        (self.folder / "owner/setup/install.sh").write_text(f"""set -e
sudo touch -d '2 days ago' /var/lib/systemd/timers/stamp-*
test -e /var/lib/systemd/timers/stamp-apt-daily-upgrade.timer
{mask}
sudo tee /usr/local/bin/make >/dev/null <<'END'
#!/bin/sh
{identity} | cut -d' ' -f2 | grep -cFf - /srv/builder
cut -d' ' -f2 /srv/builder | grep -cFf - ~/.ssh/authorized_keys
ls
END
sudo chmod +x /usr/local/bin/make; {identity} ~/.ssh/authorized_keys | sudo tee /srv/builder >/dev/null""")
        add, build, run, listing = manual.examples("Images by name")[0].splitlines()
        self.assertIn("Built image ci", self.shell(f"{add}\n{build.replace('debian:13', 'mine')}"))
        self.assertIn("ci is unchanged", self.shell(build.replace("debian:13", "mine")))
        (self.folder / "config").write_text("#!/bin/sh\ntouch ~debian/user-data-has-run\n")
        self.assertEqual("0\n0\nMakefile\n", self.shell(
            f"touch Makefile; {run.replace(' -- ', ' -u ../config --name job --keep -- ')} 2>/dev/null", home="runner"))
        self.shell("sf ssh job test -e user-data-has-run", home="runner")
        self.assertEqual("masked\n", self.shell("""sf ssh job 'find /var/lib/systemd/timers -name "stamp-*" -mtime +0
            systemctl show -P LoadState apt-daily-upgrade.timer'""", home="runner"))
        self.assertRegex(self.shell(listing), r"(?m)^ci .* instance job +built from mine$")

    def test_another_tenant_finds_no_earlier_password_or_key_and_the_commands_own_password_works(self):
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/budget", {"namespaces": 1})
        name = f"{self.client.namespace}.pupil"
        self.client.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "a pupil's secret"})
        self.clients.insert(0, self.node.client(name, "a pupil's secret"))
        self.shell(f"""for who in ann bob kiosk; do ssh-keygen -qN '' -t ed25519 -f $who; done
            sf instance create box {self.debian} --memory 768M --password -i ann.pub
            sf ssh -i ann box cloud-init status --wait; sf instance add-key box bob.pub
            sf instance add-key box kiosk.pub
            sf instance execute box 'useradd -m carl; echo carl:his-own-secret | chpasswd'""")
        hashes = self.shell("sf instance execute box 'grep -e ^debian: -e ^carl: /etc/shadow | cut -d: -f2'").split()
        self.assertEqual(["$", "$"], [one[0] for one in hashes])
        self.shell("sf instance stop box; sf image save golden box; sf instance delete box --yes")
        self.shell("sf image share golden", status=REFUSED)
        said = self.shell("""sf build golden golden --memory 768M -e KEY="$(cat kiosk.pub)" -- sh -c '
            sudo useradd -m kiosk; echo kiosk:for-all | sudo chpasswd; grep -qF "$KEY" ~/.ssh/authorized_keys ||
                echo "$KEY" >>~/.ssh/authorized_keys'
            sf image share golden""")
        # cloud-init has locked that of its own user already, and has kept the hash.
        self.assertEqual(["carl"], re.findall(r"locked the password of (\w+)", said))

        pupil = f"export SHAKENFIST_NAMESPACE={name} SHAKENFIST_KEY=\"a pupil's secret\";"
        self.shell(f"{pupil} sf image download golden got; qemu-img convert -O raw got raw", home="pupil")
        keys = {who: (self.folder / f"owner/{who}.pub").read_text().split()[1] for who in ("ann", "bob", "kiosk")}
        with (self.folder / "pupil/raw").open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as disk:
            found = [text for text in (*hashes, *keys.values()) if disk.find(text.encode()) >= 0]
        self.assertEqual([keys["kiosk"]], found)
        log_in = "for who in kiosk:for-all carl:his-own-secret; do echo ${who#*:} | su ${who%:*} -c whoami; done; true"
        said = self.shell(f"{pupil} sf run golden --memory 768M -- sh -c '{log_in}' 2>/dev/null", home="pupil")
        self.assertEqual("kiosk\n", said)
