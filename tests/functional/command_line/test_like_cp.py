# SPDX-License-Identifier: Apache-2.0
"""Compares sf cp with cp -r, and cuts copies off. A folder stands in for the guest; test_ssh has a real one."""

import copy
import os
import re
import stat

from support import manual
from support.cluster import ci, gate, wait_for
from support.copy_cases import CopyCase, snapshot
from support.folder_guest import NOBODY, FolderGuestTest


class Model:
    """Runs cp -r. Each difference that the manual lists is a generator here, which changes the files before cp, yields,
    and then changes what is expected."""

    DIFFERENCES = ("Missing directories", "Named links", "Renaming", "Sticky directories", "Untrusted guests",
                   "Limits of tar")

    def __init__(self, case, run, ours):
        self.case, self.run, self.ours, self.top = case, run, ours, case.top
        self.before = snapshot(self.top)
        self.fails, self.moved = False, []
        steps = [getattr(self, name.lower().replace(" ", "_"))() for name in self.DIFFERENCES]
        for step in steps:
            next(step)
        status, self.said = run("cp", "-r", *case.sources, case.destination)
        self.fails |= status != 0
        for link, real, parked in self.moved:
            link.rename(real)
            parked.rename(link)
        self.files = snapshot(self.top)
        for step in steps:
            next(step, None)

    def named(self):
        """Yields each source of the command with its target."""
        destination = self.top / self.case.destination
        for word in self.case.sources:
            source = self.top / word
            if destination.is_dir():
                yield source, destination.resolve() / ("" if word.endswith("/.") else source.name)
            else:
                yield source, destination

    def pairs(self):
        """Returns all that is copied, each with its target and its depth."""
        return [(path, target / path.relative_to(source), len(path.relative_to(source).parts))
                for source, target in self.named() if source.exists() for path in (source, *source.rglob("*"))]

    def key(self, path):
        return str(path.relative_to(self.top))

    def missing_directories(self):
        case = self.case
        if case.is_upload and all(self.run("test", "-e", word)[0] != 0 for word in case.sources):
            pass
        elif len(case.sources) > 1 or case.destination.endswith("/"):
            self.run("mkdir", "-p", case.destination)
        elif case.is_upload and (self.top / case.sources[0]).is_dir():
            self.run("mkdir", "-p", os.path.dirname(case.destination))
        yield

    def named_links(self):
        for source, target in self.named():
            if source.is_symlink():
                real = source.readlink()
                source.unlink()
                if real.exists():
                    real.rename(source)
            if self.case.is_upload and source.is_dir() and target.is_dir() and target.is_symlink():
                real, parked = target.readlink(), self.top / f"parked {len(self.moved)}"
                target.rename(parked)
                real.rename(target)
                self.moved.append((target, real, parked))
        yield

    def renaming(self):
        yield
        for name, facts in self.files.items():
            is_single = stat.S_ISREG(facts[0]) and facts[3][0] == 1
            if self.case.user != 0 and is_single and self.ours.get(name, ())[1:3] == [NOBODY, NOBODY]:
                facts[1:3] = NOBODY, NOBODY

    def sticky_directories(self):
        for source, target, _ in self.pairs() if self.case.is_upload else []:
            if source.is_symlink() or not source.is_file() or target.is_dir() or not target.exists():
                continue
            old, folder = target.stat(), target.resolve().parent.stat()
            is_renamed = target.is_file() and old.st_nlink == 1 and self.case.user in (0, old.st_uid, folder.st_uid)
            if folder.st_mode & stat.S_ISVTX and not is_renamed and self.run("sh", "-c", ': >>"$0"', target)[0] != 0:
                source.unlink()
                self.fails = True
        yield

    def untrusted_guests(self):
        pairs = [] if self.case.is_upload else self.pairs()
        for source, target, depth in pairs:
            if source.is_symlink():
                is_refused = source.readlink().is_absolute() or source.readlink().parts.count("..") >= depth
            else:
                is_refused = source.is_fifo() or (source.is_file() and target.is_symlink())
            if is_refused:
                source.unlink()
                self.fails = True
        yield
        for name in (self.key(target) for _, target, _ in pairs):
            facts = self.files.get(name, [0])
            if stat.S_ISDIR(facts[0]) and name not in self.before:
                facts[0] |= stat.S_IRWXU
            elif stat.S_ISREG(facts[0]) and facts[3][0] == 1 and self.ours.get(name) != self.before.get(name):
                facts[0] &= ~(stat.S_ISUID | stat.S_ISGID)

    def limits_of_tar(self):
        closed = []
        for source, target, _ in self.pairs():
            if stat.S_ISSOCK(source.lstat().st_mode) and self.may_read(source.parent):
                source.unlink()
            elif stat.S_ISDIR(source.lstat().st_mode) and not self.may_read(source) and not self.case.is_upload:
                closed.append(self.key(target))
        yield
        for name in closed:
            if name in self.files and name not in self.ours and name not in self.before:
                del self.files[name]

    def may_read(self, folder):
        facts = folder.stat()
        return self.case.user == 0 or facts.st_mode >> (6 if facts.st_uid == self.case.user else 0) & 5 == 5


def describe(facts):
    return facts and f"{stat.filemode(facts[0])} {facts[1]}:{facts[2]} {facts[3]!r:.40}"


@gate
class BesideCp(FolderGuestTest):
    def test_the_manual_lists_the_differences(self):
        listed = re.findall(r"(?m)^\* (.*?)\.", manual.section("`sf cp`").partition("differs from `cp -r`")[2])
        self.assertEqual([*Model.DIFFERENCES, "Timestamps"], listed)

    def test_both_leave_the_same_files_and_fail_alike(self):
        self.for_seeds(150, self.compare)

    def compare(self, random):
        guest = random.choice(("GNU", "GNU", "BusyBox", "BusyBox", "bash without stat"))
        self.empty(self.here)
        case = CopyCase(copy.copy(random), self.here)

        def run(*words):
            return self.outcome(*words, user=case.user, umask=case.umask, guest=guest, GUEST=self.here)

        words = ([*case.sources, f"box:{case.destination}"] if case.is_upload else
                 [*(f"box:{word}" for word in case.sources), case.destination])
        status, said = run("sf", "cp", *words)
        ours = snapshot(self.here)
        self.empty(self.here)
        model = Model(CopyCase(random, self.here), run, ours)
        differences = [f"{name!a}: sf has {describe(ours.get(name))}, and cp {describe(model.files.get(name))}"
                       for name in sorted({*ours, *model.files})
                       if not name.startswith("from/") and ours.get(name) != model.files.get(name)]
        if differences or model.fails != (status != 0) or status < 0:
            self.fail("\n".join((f"{words!a} with {guest} as {case.user}", f"sf ends with {status}: {said!a}",
                                 f"cp says {model.said!a}", *differences)))

    def test_existing_folders_and_devices_stay_and_new_files_have_their_times(self):
        self.assertEqual((0, "1777\n700\ncharacter special file\n86400\n"), self.shell("""
            mkdir -m 775 site; touch -d @86400 site/a; chmod 1777 $GUEST; sf cp site/. box:; stat -c %a $GUEST
            mkdir -m 700 there; sf cp box:../there .; stat -c %a there
            cp -a /dev/null null; sf cp box:a null; stat -c %F null; stat -c %Y there/a"""))

    @ci
    def test_a_source_does_not_replace_the_copy_of_another_one(self):
        for words in ("cp -r a/x b/x to", "sf cp a/x b/x box:to", "sf cp box:a/x box:b/x to"):
            self.empty(self.here)
            status, _ = self.shell(f"mkdir a b to; echo a >a/x; echo b >b/x; {words}", GUEST=self.here)
            self.assertEqual((1, "a\n"), (status, (self.here / "to/x").read_text()))

    def test_an_unreadable_file_is_the_only_failure(self):
        """In most generated cases, another failure would hide a wrong exit status."""
        for guest in self.guests:
            for words in ("cp -r from to", "sf cp from box:to", "sf cp box:from to"):
                self.empty(self.here)
                self.here.chmod(0o777)
                status, said = self.shell(f"mkdir from; touch from/a from/b from/c; chmod 0 from/b; {words}",
                                          user=NOBODY, guest=guest, GUEST=self.here)
                self.assertEqual((1, ["a", "c"]), (status, sorted(os.listdir(self.here / "to"))), (guest, words, said))

    def test_a_key_is_found_whatever_folder_gets_the_copy(self):
        self.assertEqual((0, ""), self.shell("touch key $GUEST/a; sf cp -i key box:a inner/"))

    def test_files_without_a_size_arrive_whole(self):
        self.assertEqual((0, "piped\n"), self.shell("""echo piped | sf cp /dev/stdin box:a; cat $GUEST/a
            sf cp /proc/version box:; ln -s /proc/version $GUEST/link; sf cp box:link .
            grep -q Linux link; cmp link $GUEST/version"""))

    @ci
    def test_a_guest_that_cannot_write_all_keeps_its_files(self):
        for guest in self.guests:
            for source in ("a", "."):
                status, _ = self.shell(f"""head -c 300000 /dev/zero >a; echo old >$GUEST/a
                    trap '' XFSZ; ulimit -c 0; ulimit -f 100; sf cp {source} box:""", guest=guest)
                self.assertEqual((1, ["old\n"]), (status, [file.read_text() for file in self.there.iterdir()]))


class CutOff(FolderGuestTest):
    NAMES = ("site/a", "site/b", "site/deep/c")

    def test_each_file_is_as_it_was_or_whole(self):
        self.lengths = {}
        self.for_seeds(30, self.cut)

    def cut(self, random):
        command, cut = random.choice((
            ("cp site box:work", "CUT_INPUT"), ("cp site/a box:work/site", "CUT_INPUT"),
            ("cp box:work/site .", "CUT_OUTPUT"), ("cp box:work/site/a site", "CUT_OUTPUT"),
            ("run image --out site true", "CUT_OUTPUT")))
        guest = random.choice(("GNU", "BusyBox"))
        source, target = (self.here, self.there / "work")[::1 if cut == "CUT_INPUT" else -1]

        def copy_until(length):
            self.empty(self.here, self.there)
            for folder, names in ((source, (*self.NAMES, "site/new", "site/fresh/d")), (target, self.NAMES)):
                for name in names:
                    (folder / name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / name).write_bytes(random.randbytes(12_000))
            old, new = snapshot(target), snapshot(source)
            status, _ = self.outcome("sf", *command.split(), guest=guest, PASSED=self.top / "passed", **{cut: length})
            left = snapshot(target)
            self.assertEqual([], [name for name in {*left, *old} if left.get(name) not in (old.get(name), new.get(name))
                                  ], f"{command} with {guest}, cut after {length} bytes")
            self.assertGreater(status, 0)

        if (command, guest) not in self.lengths:
            copy_until("1G")
            self.lengths[command, guest] = (self.top / "passed").stat().st_size
        # A tar is most easily misled by an end between two of its blocks.
        step = random.choice((1, 512))
        copy_until(str(self.lengths[command, guest] - random.randrange(step, self.lengths[command, guest], step)))

    def while_tar_sends(self, command):
        """The guest runs the command when its tar has sent 2 MB, which is more than the pipes hold."""
        self.install("bare/tar", f"""#!/bin/bash
            test "$1" = -cf || exec /bin/tar "$@"
            set -o pipefail; /bin/tar "$@" | {{ head -c 2000000; {command}; cat; }}""")
        self.addCleanup((self.top / "bare/tar").unlink)
        return "bash without stat"

    def test_a_file_that_shrinks_in_the_guest_replaces_nothing(self):
        status, said = self.shell("echo old >a; yes | head -c 4M >$GUEST/a; sf cp box:a .",
                                  guest=self.while_tar_sends(": >a"))
        self.assertEqual((1, ["old\n"]), (status, [file.read_text()[:9] for file in self.here.iterdir()]), said)

    def test_a_file_that_is_edited_while_it_comes_back_is_kept_twice(self):
        status, said = self.shell("echo old >a; sf run image --in . --out . sh -c 'yes | head -c 4M >a'",
                                  guest=self.while_tar_sends(f"echo edited >{self.here}/a"))
        self.assertEqual((125, {"a": 7, "a.from-guest": 4 << 20}),
                         (status, {file.name: file.stat().st_size for file in self.here.iterdir()}), said)

    def test_a_result_in_the_place_of_a_folder_is_not_lost(self):
        status, _ = self.shell("mkdir -p d/e; sf run image --in . --out . sh -c 'rm -r d; echo result >d'")
        self.assertEqual((125, "result\n"), (status, (self.here / "d.from-guest").read_text()))

    def test_a_download_has_its_name_only_when_it_is_whole(self):
        download = self.start("sf", "image", "download", "sf://blob/any", "disk")
        self.addCleanup(self.finish, download)
        self.addCleanup(download.kill)
        wait_for(lambda: any(file.stat().st_size for file in self.here.iterdir()), 10, "the download has begun")
        self.assertFalse((self.here / "disk").exists())
