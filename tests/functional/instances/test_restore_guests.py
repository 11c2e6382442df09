# SPDX-License-Identifier: Apache-2.0
"""Real guests stay the same guests through a restore and an undo."""

import re

from instances import test_nvram, test_windows
from support import disk_images
from support.case import guest, user_data
from support.cluster import BOOT, slow, wait_for
from support.debian_case import DebianTest
from support.sf_program import SfTest


@slow
class Machines(SfTest):
    def restore(self, name, *words):
        self.sf("instance", "restore", name, *words, "--yes")
        return self.client.show(name)["uuid"]

    def test_the_tpm_returns(self):
        def starts(uuid, boot=1):
            return int(wait_for(lambda: re.findall(r"STARTS= *(\d+)\.", self.client.console(uuid))[boot - 1:], BOOT,
                                "the guest has asked its TPM", lambda: self.client.console(uuid))[0])

        uuid = self.client.create("tpm", memory=128, windows=True, user_data=user_data(test_windows.COUNT_STARTS),
                                  disk=[{"base": self.offer("tiny", guest("tiny")), "bus": "virtio"}])["uuid"]
        first = starts(uuid)
        self.sf("instance", "stop", "tpm")
        self.sf("instance", "snapshot", "tpm", "stopped")
        self.sf("instance", "poweron", "tpm")
        self.assertEqual(first + 1, starts(uuid, 2))
        self.assertEqual(first + 1, starts(self.restore("tpm", "stopped")))
        self.assertEqual(first + 2, starts(self.restore("tpm", "--undo")))
        self.sf("instance", "delete", "tpm")
        self.sf("instance", "restore", "tpm", "stopped")
        self.assertEqual(first + 1, starts(self.client.show("tpm")["uuid"]))
        self.warns("a new TPM", "instance", "create", "twin", "--snapshot", "tpm/stopped", "-I", "")
        self.sf("instance", "delete", "tpm", "twin")

    def test_the_uefi_variables_return(self):
        def variables(uuid):
            return self.node.folder(uuid) / "nvram.fd"

        def mark_with(mark):
            variables(uuid).write_bytes(test_nvram.VARIABLES.read_bytes()[:-len(mark)] + mark)

        uuid = self.client.wait(self.client.create("uefi", memory=128, uefi=True)["uuid"], "created")["uuid"]
        self.sf("instance", "poweroff", "uefi")
        mark_with(b"first")
        self.sf("instance", "snapshot", "uefi", "before")
        mark_with(b"later")
        self.assertEqual(b"first", variables(self.restore("uefi", "before")).read_bytes()[-5:])
        self.assertEqual(b"later", variables(self.restore("uefi", "--undo")).read_bytes()[-5:])
        self.sf("instance", "delete", "uefi")

    def test_a_cd_returns_from_its_image_and_is_blank_without_that(self):
        disks = [{"base": self.offer("cd", disk_images.raw(b"a CD")), "type": "cdrom"}, {"size": 1}]
        made = self.client.wait(self.client.create("cd", disk=disks)["uuid"], "created")
        self.warns("may be missing recent writes", "instance", "snapshot", "cd", "before")
        self.warns("may be missing recent writes", "instance", "restore", "cd", "before", "--disk-size", "2", "--yes")
        box = self.client.show("cd")
        self.assertEqual((made["disks"][0], 2), (box["disks"][0], box["disks"][1]["size"]))
        self.bed.sql(self.node.database, f"DELETE FROM blobs WHERE uuid = '{made['disks'][0]['blob_uuid']}'")
        done = self.run_sf("instance", "restore", "cd", "before")
        self.assertEqual((0, True), (done.returncode, "is blank" in done.stderr), done)


@slow
class Flushes(SfTest):
    def execute(self, line):
        wait_for(lambda: self.client.show("box")["agent_state"] == "ready", BOOT, "the agent is ready")
        return self.sf("instance", "execute", "box", line)

    def write(self, text):
        """The text stays in the guest's cache until a sync."""
        self.execute("echo 0 >/proc/sys/vm/dirty_writeback_centisecs && mount -o remount,async /boot && "
                     f"echo {text} >/boot/note")

    def test_the_last_write_is_kept_and_a_hung_sync_blocks_nothing(self):
        self.client.create("box", self.offer("tiny", guest("tiny")), memory=128, side_channels=["sf-agent"])
        self.write("first")
        self.sf("instance", "snapshot", "box", "first")
        self.write("second")
        self.sf("instance", "restore", "box", "first")
        self.assertEqual("first\n", self.execute("cat /boot/note"))
        self.sf("instance", "rebuild", "box", "--undo")
        self.assertEqual("second\n", self.execute("cat /boot/note"))

        self.write("third")
        self.client.call("POST", "/instances/box/named-snapshots", {"name": "overtaken"})
        self.sf("instance", "delete", "box")
        self.sf("instance", "restore", "box", "overtaken", "--stopped")
        self.assertEqual("off", self.client.show("box")["power_state"])
        self.sf("instance", "poweron", "box")
        self.assertEqual("third\n", self.execute("cat /boot/note"))

        self.execute("(sleep 1; killall -STOP agent; echo FROZEN >/dev/console) >/dev/null 2>&1 &")
        self.client.wait_console("box", "FROZEN", 10)
        self.warns("may be missing recent writes", "instance", "snapshot", "box", "hung")
        self.assertEqual([True, True, False], [one["flushed"] for one in self.client.call("GET", "/named-snapshots")])
        self.assertRegex(self.sf("instance", "snapshots"), "hung .* not flushed")


@slow
class Debian13(DebianTest):
    def look(self):
        """Returns the file, the host key, the number of first boots, and the GB of the file system."""
        self.wait_login("box", boot="complete")
        *facts, size = self.shell("""sf ssh box 'cat mine /etc/ssh/ssh_host_ed25519_key.pub
            ls /var/lib/cloud/instances | wc -l; df -BG --output=size / | tail -1'""").splitlines()[-4:]
        return facts, int(size.strip(" G"))

    def test_the_last_write_is_there_after_a_deletion_and_in_a_clone(self):
        look = "'cat note; hostname; cut -d\\  -f2 /etc/ssh/ssh_host_ed25519_key.pub; wc -l </var/runs'"
        self.shell(f"""printf '#!/bin/sh\\necho once >>/var/runs\\n' >setup
            sf instance create source --disk 4G@{self.debian} --memory 512 --userdata setup""")
        key = next(one.split()[1] for one in self.wait_login("source", boot="complete")["host_keys"]
                   if one.startswith("ssh-ed25519"))
        self.assertNotIn("may be missing", self.shell("""echo precious >note; sf cp note source:
            sf instance snapshot source good
            sf instance delete source
            sf instance restore source good
            sf instance create copy --snapshot source/good"""))
        for name in ("source", "copy"):
            self.wait_login(name, boot="complete")
        self.assertEqual(["precious", "source", key, "1"], self.shell(f"sf ssh source {look}").split()[-4:])
        note, name, own_key, runs = self.shell(f"sf ssh copy {look}").split()[-4:]
        self.assertEqual(("precious", "copy", "1"), (note, name, runs))
        self.assertNotEqual(key, own_key)
        self.shell("sf instance delete source copy")

    def test_it_is_reachable_again_after_its_lab_was_deleted(self):
        def write_lab(network):
            self.shell(f"""cat >shop.yaml <<END
name: shop
networks: [front]
instances: [{{name: db, image: '{self.debian}', memory: 512, networks: [{network}], ssh_key: '$(cat lab_key.pub)'}}]
END""")

        self.shell("ssh-keygen -qt ed25519 -N '' -f lab_key")
        write_lab("front")
        self.shell("sf apply shop.yaml")
        self.wait_login("db", boot="complete")
        said = self.shell("""sf ssh -i lab_key db 'echo precious >note'
            sf instance snapshot db good
            sf apply shop.yaml --delete --yes
            sf instance restore db good""")
        self.wait_login("db", boot="complete")
        write_lab(re.search("{name: NETWORK.*}", said)[0].replace("NETWORK", "front"))
        self.assertIn("precious", self.shell("""sf apply shop.yaml
            sf instance reboot db
            sf ssh -i lab_key db cat note
            sf apply shop.yaml --delete --yes"""))

    def test_it_keeps_a_file_and_its_host_key_and_grows_its_file_system(self):
        self.shell(f"""sf instance create box --disk 4G@{self.debian} --memory 512
            sf ssh box 'echo before >mine'""")
        (_, key, _), size = self.look()
        self.shell("""sf instance snapshot box before
            sf ssh box 'echo later >mine'
            sf instance restore box before --memory 768 --disk-size 7G""")
        self.assertEqual((["before", key, "1"], size + 3), self.look())
        self.shell("sf instance rebuild box --undo")
        self.assertEqual((["later", key, "1"], size), self.look())
