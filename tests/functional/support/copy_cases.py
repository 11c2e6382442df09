# SPDX-License-Identifier: Apache-2.0
"""Draws cases for sf cp and cp -r: sources in from/, and what they meet in to/. No link leads to other files."""

import os
import stat

from support.folder_guest import NOBODY

STRANGER = 4242
NAMES = ("a", "b", ".hidden", "a b", "-n", "--help", "it's", '"$HOME" `id`', "*", "[a]", "line\nbreak", "end\n", " ",
         "back\\nslash\\", "%s!", "~", "a:b", "..a", "größe", os.fsdecode(b"\xff\xfe"), "x" * 250)
FILE_MODES = (0o644,) * 8 + (0o755, 0o600, 0o640, 0o666, 0o777, 0o444, 0o200, 0o000, 0o4755, 0o2775)
FOLDER_MODES = (0o755,) * 8 + (0o775, 0o700, 0o777, 0o1777, 0o2775, 0o555, 0o300, 0o600, 0o000)
KINDS = ("file",) * 7 + ("folder",) * 4 + ("link", "link", "special")


def snapshot(top):
    """Returns all below `top` by its path: mode, owner, group, number of names, and content."""
    found = {}
    for folder, folders, files in os.walk(top):
        for path in (f"{folder}/{name}" for name in folders + files):
            facts, content = os.lstat(path), None
            if stat.S_ISREG(facts.st_mode):
                with open(path, "rb") as file:
                    content = facts.st_nlink, file.read()
            elif stat.S_ISLNK(facts.st_mode):
                content = os.readlink(path)
            found[path[len(str(top)) + 1:]] = [facts.st_mode, facts.st_uid, facts.st_gid, content]
    return found


class CopyCase:
    """Makes its files in `top`. Equal generators make equal cases."""

    def __init__(self, random, top):
        self.random, self.top, self.asides = random, top, 0
        self.is_upload = random.random() < 0.5
        self.user = random.choice((0, NOBODY, NOBODY))
        self.umask = random.choice((0o022, 0o022, 0o002, 0o027, 0o077))
        for name in ("from", "to", "aside"):
            (top / name).mkdir()
            os.chown(top / name, self.user, self.user)
        self.sources = []
        count = random.choice((1, 1, 1, 2, 3))
        shape = random.choice(("folder",) * 6 + ("any", "any", "missing", "deep"))
        self.destination = "to/" + random.choice(NAMES)
        target = top / self.destination
        if shape in ("folder", "any"):
            self.make_target(target, "folder" if shape == "folder" else random.choice(KINDS))
        self.destination += ("/deep" if shape == "deep" else "") + random.choice(("", "", "", "/"))
        for name in random.sample(NAMES, count):
            self.add_source(name, target if target.is_dir() else None, may_be_content=count == 1)

    def add_source(self, name, folder, may_be_content):
        kind = self.random.choice(("file",) * 5 + ("folder",) * 10 + ("missing",))
        ending = self.random.choice(("", "/", "/." if may_be_content else "")) if kind == "folder" else ""
        path = self.top / "from" / name
        if self.random.random() < 0.1:
            path.symlink_to(path.with_name(f"real {len(self.sources)}"))
            path = path.readlink()
        if kind != "missing":
            self.make_source(path, kind, folder if ending == "/." else self.meet(folder, name, kind), 0)
        self.sources.append(f"from/{name}{ending}")

    def meet(self, folder, name, kind):
        """May put something in the way of a source. Returns it if it is a folder."""
        if folder is None or self.random.random() < 0.4:
            return None
        self.make_target(folder / name, self.random.choice((kind, kind, self.random.choice(KINDS))))
        return folder / name if (folder / name).is_dir() else None

    def make_source(self, path, kind, target, depth):
        if kind == "link":
            path.symlink_to(self.random.choice(("a", "./b", "../a", "x" * 150, "/nonexistent/a", "../../../a")))
        elif kind == "special":
            os.mknod(path, self.random.choice((stat.S_IFIFO, stat.S_IFSOCK)) | 0o664)
        else:
            self.make(path, kind)
        if kind != "folder":
            return
        for name in self.random.sample(NAMES, self.random.randrange(6 - 2 * depth) if depth < 3 else 0):
            inner = self.random.choice(KINDS)
            self.make_source(path / name, inner, self.meet(target, name, inner), depth + 1)
        if self.random.random() < 0.1:
            self.make(path / "twin 1", "file")
            os.link(path / "twin 1", path / "twin 2")

    def make_target(self, path, kind):
        if kind == "link":
            real = self.link_aside(path)
            if self.random.random() < 0.8:
                self.make_target(real, self.random.choice(("file", "file", "folder", "special")))
        elif kind == "special":
            os.mknod(path, stat.S_IFCHR, os.stat(os.devnull).st_rdev)
            path.chmod(0o666)
        else:
            self.make(path, kind)
            if kind == "folder":
                self.make(path / "stays", "file")
            elif self.random.random() < 0.15:
                os.link(path, self.aside())

    def aside(self):
        self.asides += 1
        return self.top / f"aside/{self.asides}"

    def link_aside(self, path):
        real = self.aside()
        path.symlink_to(real)
        return real

    def make(self, path, kind):
        if kind == "folder":
            path.mkdir()
        else:
            path.write_bytes(self.random.randbytes(self.random.choice((0, 1, 9, 9, 9, 512, 70_000))))
        owner = self.random.choice((self.user,) * 7 + (STRANGER,))
        os.chown(path, owner, owner)
        path.chmod(self.random.choice(FOLDER_MODES if kind == "folder" else FILE_MODES))
