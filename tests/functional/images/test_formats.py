# SPDX-License-Identifier: Apache-2.0
"""Tests images as vendors publish them. Each is made from the tiny guest by the usual tool of its format."""

import pathlib
import struct
import subprocess
import tempfile

from support.cluster import GUESTS, LONG, Node, cluster, gate
from support.sf_program import SfTest

pytestmark = gate
CONVERT = "qemu-img convert disk.raw $1 -O"
RECIPES = {
    "sparse.vmdk": f"{CONVERT} vmdk",
    "stream.vmdk": f"{CONVERT} vmdk -o subformat=streamOptimized",
    "dynamic.vhd": f"{CONVERT} vpc",
    "fixed.vhd": f"{CONVERT} vpc -o subformat=fixed,force_size",
    "disk.vhdx": f"{CONVERT} vhdx",
    "disk.vdi": f"{CONVERT} vdi",
    "disk.tar.xz": "XZ_OPT=-0 tar -cJSf $1 disk.raw",
    "kernel.tar.zst": "tar --zstd -cf $1 cd/vmlinuz disk.raw notes",
    "outside.tar": "tar -cPf $1 --transform s,^,../../../, disk.raw",
    "vhd.zip": "zip -q1 $1 notes dynamic.vhd",
    "disk.ova": "echo '<Envelope/>' >disk.ovf; tar --format=ustar -cf $1 disk.ovf stream.vmdk",
    "packed-disk.ova": "gzip -1 <stream.vmdk >disk1.vmdk.gz; tar --format=ustar -cf $1 disk.ovf disk1.vmdk.gz",
    "libvirt.box": "echo {} >metadata.json; tar -I 'gzip -1' -cf $1 ./metadata.json ./box.img",
    "installer.iso": "cp /usr/lib/ISOLINUX/isolinux.bin /usr/lib/syslinux/modules/bios/ldlinux.c32 cd;"
                     "genisoimage -quiet -R -o $1 -b isolinux.bin -no-emul-boot -boot-load-size 4 -boot-info-table cd",
    "tools.ova": "genisoimage -quiet -o a.iso notes; cp a.iso b.iso; tar -cf $1 disk.ovf a.iso stream.vmdk b.iso",
}


def patched(data, offset, patch):
    return data[:offset] + patch + data[offset + len(patch):]


class Formats(SfTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.make("notes", f"cp '{GUESTS}/tiny.qcow2' box.img; qemu-img convert box.img disk.raw; echo text >$1;"
                          "mkdir cd; mcopy -i disk.raw ::vmlinuz ::initrd ::syslinux.cfg cd")
        cls.files = {name: cls.make(name, recipe) for name, recipe in RECIPES.items()}

    @classmethod
    def make(cls, name, recipe):
        subprocess.run(["sh", "-ec", recipe, "sh", name], cwd=cls.folder, check=True)
        return (cls.folder / name).read_bytes()

    def boot(self, *disks):
        uuid = self.client.create("guest", disk=disks, memory=128)["uuid"]
        made = self.client.wait(uuid, "created", 120)
        self.client.wait_console(uuid, "TINY KERNEL", 120)
        self.client.delete(uuid)
        return made

    def test_each_format_has_the_bytes_of_the_guest(self):
        for name in sorted(RECIPES.keys() - {"installer.iso"}):
            with self.subTest(name):
                url = self.offer(name, self.files[name])
                uuid = self.client.call("POST", "/artifacts", {"url": url})["uuid"]
                digest = self.client.wait(uuid, "created", kind="artifacts")["blobs"]["1"]["sha256"]
                cached = self.node.storage / f"images/{digest}.qcow2"
                self.assertTrue(cached.exists(), self.client.history(uuid, "artifacts"))
                subprocess.run(["qemu-img", "compare", "-q", cached, self.folder / "disk.raw"], check=True)
                if LONG:
                    self.boot({"base": url})
        self.assertFalse((self.node.storage / "disk.raw").exists())

    def test_an_upload_boots(self):
        self.client.upload("ova", self.make("upload.ova", "tar -cf $1 notes stream.vmdk"))
        self.boot({"base": f"sf://upload/{self.client.namespace}/ova"})

    def test_an_iso_boots_as_a_cd(self):
        archive = self.make("iso.tar", "tar -cf $1 installer.iso notes")
        made = self.boot({"base": self.offer("x.tar", archive), "type": "disk"}, {"size": 1})
        self.assertEqual([("hda", "cdrom"), ("vdb", "disk")], [(one["device"], one["type"]) for one in made["disks"]])

    def bad_files(self):
        files = self.files
        for name in sorted(files.keys() - {"fixed.vhd"}):  # Without its footer, that is a raw disk.
            yield f"cut-{name}", files[name][:len(files[name]) * 2 // 3], "truncated"
        child = self.make("child.vmdk", "qemu-img create -q -f vmdk -F vmdk -b sparse.vmdk $1")
        yield "child.vmdk", child, "refers to a parent"
        yield "child.ova", self.make("child.ova", "tar -cf $1 child.vmdk"), "refers to a parent"
        yield "flat.vmdk", self.make("flat.vmdk", f"{CONVERT} vmdk -o subformat=monolithicFlat"), "to other files"
        yield "no-capacity.vmdk", patched(files["sparse.vmdk"], 12, bytes(8)), "refers to other files"
        yield "child.vhd", patched(files["dynamic.vhd"], -512 + 63, b"\4"), "refers to a parent"
        yield "child.vdi", patched(files["disk.vdi"], 76, b"\4"), "refers to a parent"
        metadata = files["disk.vhdx"].index(b"metadata")
        parameters, = struct.unpack_from("<I", files["disk.vhdx"], metadata + 48)
        yield "child.vhdx", patched(files["disk.vhdx"], metadata + parameters + 4, b"\2"), "refers to a parent"
        yield "two.tar", self.make("two.tar", "tar -cf $1 box.img stream.vmdk"), "2 disks: box.img, stream.vmdk"
        installer = self.make("setup.ova", "qemu-img create -q -f vmdk blank.vmdk 1G; tar -cf $1 blank.vmdk a.iso")
        yield "setup.ova", installer, "2 disks: blank.vmdk, a.iso"
        yield "cds.tar", self.make("cds.tar", "tar -cf $1 a.iso b.iso"), "2 disks: a.iso, b.iso"
        yield "link.tar", self.make("link.tar", "ln -s disk.raw link; tar -cf $1 link notes"), "only: link, notes"
        yield "locked.zip", self.make("locked.zip", "zip -q1 -P secret $1 stream.vmdk"), "is password-protected"
        deflate64 = patched(self.make("windows.zip", "zip -q1 $1 dynamic.vhd"), 8, b"\x09")
        yield "windows.zip", deflate64, "Windows' Deflate64"
        yield "many.tar", self.make("many.tar", "yes notes | head -1001 | tar -cf $1 -T -"), "more than 1000 entries"

    def test_a_bad_file_is_refused_with_its_cause(self):
        cached = set(self.node.storage.glob("images/*.qcow2"))
        for name, data, cause in self.bad_files():
            with self.subTest(name):
                uuid = self.client.create("bad", self.offer(name, data))["uuid"]
                self.assertRegex(self.client.wait(uuid, ["error", "created"])["error_message"] or "", cause)
                self.images.withdraw(self.path(name))
                self.assertEqual([], self.node.downloads())
                self.assertFalse(self.node.folder(uuid).exists())
        self.assertEqual(cached, set(self.node.storage.glob("images/*.qcow2")))

    def test_short_names_from_a_copy_that_was_saved_on_windows(self):
        self.node = Node(self.bed, "h3", name="names", port=17500, storage="/srv/names", TEMPLATE_PATH="/srv/own")
        cluster().nodes.append(self.node)
        copy = self.node.storage.parent / "own/images.conf"
        copy.parent.mkdir(parents=True)
        copy.write_text(f"# ours\r\nDebian:13\t{self.empty} # test\r\n\r\ncirros {self.empty}\r\n", "utf-16")
        self.node.bootstrap()
        self.node.start()
        self.addCleanup(self.node.stop)
        self.client = self.node.client()
        self.sf("instance", "create", "named", "1", "128", "-d", "1@debian:13", "-d", "cirros")
        made = self.client.show("named")
        self.client.delete(made["uuid"])
        self.assertEqual(["debian:13", "cirros"], [disk["base"] for disk in made["disk_spec"]])
        self.assertEqual(self.empty, self.client.call("POST", "/artifacts", {"url": "cirros"})["source_url"])
        self.assertIn("similar names: debian:13", self.fails(1, "instance", "create", "x", "1", "128", "-d", "deb"))
        for typed, offered in ((["8@d"], "8@debian:13"), (["8", "@", "d"], "@debian:13"), (["debian", ":"], "13")):
            self.assertEqual(f"{offered}\n", self.sf("complete", "--", "instance", "create", "-d", *typed))
