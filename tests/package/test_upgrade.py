# SPDX-License-Identifier: Apache-2.0
"""Upgrades a node that `setup` of the previous release has made, and goes back. See machines.py."""

import json
import re
import shutil

import pytest

from machines import PLAIN_SETUP, SQL, check, comes, does, wait_for
from support.cluster import PREVIOUS, ROOT

pytestmark = [pytest.mark.steps, pytest.mark.timeout(3600)]
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install"
QEMU = "pgrep --oldest qemu-system"
URL = "http://127.0.0.1:8000"
# The bases of disks, by the names of their originals in /srv/originals.
IMAGES = {"uploaded": "uploaded", "named": "named", "fetched": "fetched", "cached": f"{URL}/cached"}
GUEST_DATA = "sha256sum </boot/data; head -c 1048576 /dev/vdc | sha256sum"
# OVMF reserves this block of its variables for a log, and never writes to it.
UNUSED_BY_UEFI = 0x40000


def folder_of(machine, instance):
    uuid = json.loads(machine.run(f"sf --json instance show {instance}").stdout)["uuid"]
    return f"/srv/shakenfist/instances/{uuid}"


def run_in_guest(machine, instance, command):
    comes(f"the guest {instance} has booted", machine,
          f"sf instance consoledata {instance} | grep 'TINY BOOTED'", seconds=300)
    return does("and runs a command", machine, f"sf instance execute {instance} 'set -e; {command}'")


def wait_for_release(machine):
    release = does("the node has sf", machine, "sf --version").split()[1]
    wait_for(lambda: f",{release}," in machine.run("sf --simple node list").stdout, 60,
             f"the node has {release}", lambda: machine.run("journalctl -u sf-node -n 40").stdout)
    return release


def install(machine, package):
    does(f"apt installs {package}", machine, f"{INSTALL} {package}")
    release = wait_for_release(machine)
    does("it makes and deletes an instance", machine,
         "sf instance create new 1 128 -d 1 -n front && sf instance delete new")
    return release


class OldFiles:
    """The files that the old release stores."""

    def __init__(self, machine):
        self.machine, self.data, self.snapshots = machine, "", {}

    def does(self, what, command):
        return does(what, self.machine, f"set -e; {command}")

    def store(self, templates):
        shutil.copytree(templates, self.machine.disk / "templates")
        self.does("the operator copies all templates, and changes one", r"""
            sed -i 's,</name>,&<title>own template</title>,' /srv/templates/domain.xml
            printf 'TEMPLATE_PATH=/srv/templates\nIMAGE_ALLOW=127.0.0.1\n' >>/etc/shakenfist/node.conf
            systemctl restart sf-node""")
        wait_for_release(self.machine)
        invitation = self.does("a user is invited", "sf namespace invite team")
        self.does("and logs in", f"mkdir /srv/user; export HOME=/srv/user; {re.search('sf login .*', invitation)[0]}")
        self.store_images()
        self.store_instances()
        self.does("it makes a backup, and then an instance with data", """sf-node backup /srv/old.backup
            sf instance create lost 1 128 -d 1@named; sf instance poweroff lost""")
        self.does("whose disk is noted", f"""cd {folder_of(self.machine, "lost")}
            qemu-io -c 'write -P 7 512k 1M' disk0.qcow2; qemu-img convert -O qcow2 disk0.qcow2 /srv/originals/lost""")
        self.restore()
        comes("the disk is in lost-found", self.machine, "sf-node lost-found | grep system/lost")
        self.does("the digests of the files are noted", f"""sha256sum >/srv/digests /etc/shakenfist/node.conf \\
            {folder_of(self.machine, "stopped")}/disk*.qcow2 {folder_of(self.machine, "uefi")}/nvram.fd \\
            /srv/shakenfist/images/*.qcow2 $(find /srv/shakenfist/blobs -type f)""")

    def store_images(self):
        self.does("there are images with random bytes", f"""mkdir /srv/originals; cd /srv/originals
            for name in {" ".join(IMAGES)}; do head -c 3M /dev/urandom >raw; qemu-img convert -O qcow2 raw $name; done
            systemd-run --unit originals python3 -m http.server --bind 127.0.0.1 --directory /srv/originals 8000""")
        comes("and a server for them", self.machine, f"curl -fsI {URL}/cached")
        self.does("the old release stores them, and the server ends", f"""cd /srv/originals
            sf image add uploaded ./uploaded; sf image add named ./named; sf image add fetched {URL}/fetched
            sf instance create brief 1 128 -d 1@{URL}/cached; sf instance delete brief
            systemctl stop originals""")

    def store_instances(self):
        self.does("it makes an instance with UEFI, and one with two disks", """sf image add tiny /tiny.qcow2
            sf instance create uefi 1 128 -d 1 --uefi; sf instance poweroff uefi
            sf instance create stopped 1 128 -d 1@tiny -d 1 -n front""")
        self.data = run_in_guest(self.machine, "stopped", "head -c 65536 /dev/urandom >/boot/data; "
                                 f"head -c 1048576 /dev/urandom >/dev/vdc; sync; {GUEST_DATA}")
        check("which prints the digests of its data", len(re.findall("[0-9a-f]{64}", self.data)) == 2, self.data)
        self.does("both are off, and the UEFI variables have a mark", f"""
            sf instance stop stopped; sf instance consoledelete stopped; cd {folder_of(self.machine, "uefi")}
            echo own variables | dd of=nvram.fd bs=1 seek={UNUSED_BY_UEFI} conv=notrunc""")
        for device, flags in (("vda", "--thin"), ("vdc", "--device vdc")):
            self.snapshots[device] = f"saved-{device}"
            self.does(f"it saves {device}", f"sf image save saved-{device} stopped {flags}")
        self.snapshots["nvram"] = "label:variables"
        self.does("and the variables", f'sf image add variables {folder_of(self.machine, "uefi")}/nvram.fd --nvram')

    def restore(self):
        self.does("the old backup is restored",
                  "systemctl stop sf-node; sf-node restore --replace /srv/old.backup; systemctl start sf-node")
        wait_for_release(self.machine)

    def use(self):
        self.does("the upgrade has changed no file", "sha256sum --check /srv/digests")
        # The first disk is blank, so that no guest boots and changes the others.
        self.does("an instance starts from a thin snapshot and a full one",
                  f"sf instance create clone 1 128 -d 1 -d {self.snapshots['vda']} -d {self.snapshots['vdc']}")
        stopped, clone = (folder_of(self.machine, name) for name in ("stopped", "clone"))
        for position in (0, 1):
            self.does("its disk equals that of the stopped instance",
                      f"qemu-img compare -U {stopped}/disk{position}.qcow2 {clone}/disk{position + 1}.qcow2")
        self.does("it has the operator's template", f"grep 'own template' {clone}/domain.xml")
        self.does("the instance with UEFI starts, and so does one from its snapshot", f"""sf instance poweron uefi
            sf instance create heir 1 128 -d 1 --uefi --nvram-template {self.snapshots["nvram"]}""")
        for name in ("uefi", "heir"):
            self.does(f"{name} has the old variables",
                      f"sf instance poweroff {name}; grep 'own variables' {folder_of(self.machine, name)}/nvram.fd")
        self.does("the new instances are deleted", "sf instance delete clone; sf instance delete heir")
        self.use_stored()

    def use_stored(self):
        self.does("the user is still logged in", "HOME=/srv/user sf namespace list | grep team")
        self.does("an instance starts from all images",
                  "sf instance create all 1 128" + "".join(f" -d 1@{base}" for base in IMAGES.values()))
        folder = folder_of(self.machine, "all")
        for position, name in enumerate(IMAGES):
            self.does(f"its disk equals the {name} image",
                      f"qemu-img compare -U /srv/originals/{name} {folder}/disk{position}.qcow2")
        self.does("it is deleted", "sf instance delete all")
        self.does("the uploads come back byte for byte", """cd $(mktemp -d)
            sf image download uploaded uploaded; cmp uploaded /srv/originals/uploaded
            sf image download named named; cmp named /srv/originals/named""")
        self.does("so does the disk in lost-found", """cd $(mktemp -d)
            sf-node lost-found export system/lost lost; qemu-img compare lost /srv/originals/lost""")
        self.does("the stopped instance starts", "sf instance poweron stopped")
        data = run_in_guest(self.machine, "stopped", GUEST_DATA)
        check("it reads the old data from both disks", data == self.data, data + self.data)
        self.does("and stops", "sf instance stop stopped; sf instance consoledelete stopped")

    def use_backup(self):
        self.does("the operator returns to the built-in templates", "rm -r /srv/templates/*")
        self.does("a namespace is newer than the backup", "sf namespace create later")
        self.restore()
        check("that namespace is gone", "later" not in self.does("the node lists namespaces", "sf namespace list"))
        self.use_stored()
        self.does("the old instances are deleted", "sf instance delete stopped; sf instance delete uefi")


@pytest.fixture(scope="module")
def machine(boot, deb_of, tiny):
    return boot("first", files={"old.deb": deb_of(PREVIOUS), "tiny.qcow2": tiny})[0]


@pytest.fixture(scope="module")
def files(machine):
    return OldFiles(machine)


def test_the_old_release_makes_a_node_with_an_instance(machine):
    does("the instance runs", machine, f"""set -e; rm -rf /etc/shakenfist
        {INSTALL} /old.deb; {PLAIN_SETUP}
        sf network create front 10.0.0.0/24; sf instance create kept 1 128 -d 1 -n front; {QEMU} >/srv/qemu.pid""")


def test_it_stores_files_of_every_kind(files):
    files.store(ROOT / "build" / PREVIOUS / "templates")


def test_the_upgrade_begins_with_a_backup_if_it_changes_the_schema(machine):
    steps = f"{SQL} -Ne 'SELECT COUNT(*) FROM schema_steps'"
    before = does("the schema has steps", machine, steps)
    install(machine, "/this.deb")
    has_backup = machine.run("ls /srv/shakenfist/backups/*-before-schema-*.backup").returncode == 0
    assert has_backup == (does("and has them afterwards", machine, steps) != before)


def test_the_new_release_uses_the_old_files(files):
    files.use()


def test_the_node_goes_back_and_is_upgraded_again(machine):
    old = install(machine, "--allow-downgrades /old.deb")
    assert install(machine, "/this.deb") != old


def test_the_old_backup_is_restored(files):
    files.use_backup()


def test_the_first_instance_has_run_all_the_time(machine):
    assert machine.run(QEMU).stdout == (machine.disk / "qemu.pid").read_text()


def test_purging_removes_the_images_of_both_releases(machine):
    does("the node is removed", machine, "sf instance delete kept && dpkg -P shakenfist")
    assert does("Docker answers", machine, "docker images -q") == ""
