# SPDX-License-Identifier: Apache-2.0
"""The help of sf and sf-node, and the reference that is generated from it. These tests need no cluster."""

import re
import shlex
import subprocess
import unittest

from support import manual
from support.cluster import BUILD, SF, core, gate

pytestmark = gate
SF_NODE = BUILD / "node/sf-node"
HELP = manual.ROOT / "node/help"


class Help(unittest.TestCase):
    def setUp(self) -> None:
        self.reference = subprocess.check_output([HELP / "print-reference", SF, SF_NODE], text=True)
        self.commands = re.findall(r"(?m)^##+ `(.*)`", self.reference)

    @core
    def test_the_reference_is_current(self) -> None:
        self.assertEqual(manual.page("reference.md").splitlines(), self.reference.splitlines(),
                         "docs/reference.md is stale: cmake --build --preset test --target reference")

    def test_each_note_belongs_to_one_command(self) -> None:
        headings = re.findall(r"(?m)^## (.*)", (HELP / "notes.md").read_text())
        self.assertCountEqual(headings, set(headings) & set(self.commands))

    def test_each_option_is_explained_and_names_its_value(self) -> None:
        self.assertIn("| `--memory SIZE` |", self.reference)
        self.assertEqual([], re.findall(r"(?m)^.*(?: (?:TEXT|VALUE|U?INT)` \||\|  \|$)", self.reference))

    def test_each_command_of_a_remedy_is_complete(self) -> None:
        remedies = "".join(re.findall(r"(?m)^\*\*(?:What to do|For tenants):.*", self.reference))
        lines = re.findall(r"`(?:sudo )?(sf(?:-node)? .*?)`", remedies.replace("sf --namespace NAME", "sf"))
        self.assertIn("sf node delete NODE", lines)
        for line in lines:
            command = max((one for one in self.commands if f"{line} ".startswith(f"{one} ")), key=len)
            section = self.reference.partition(f"# `{command}`")[2].partition("\n#")[0]
            usage = re.search(rf"(?m)^`{command}(.*)`$", section)[1].split()
            arguments, *flags = line.removeprefix(command).split(" -")
            required = [word for word in usage if not word.startswith("[")]
            self.assertIn(len(arguments.split()), range(len(required), len(usage) + ("[OPTIONS]" not in usage)), line)
            for flag in flags:
                self.assertRegex(section, rf"(?m)^\| `(-\w, )?-{flag.split()[0]}\b", line)

    def test_the_manual_pages_have_all_commands(self) -> None:
        pages = "".join(subprocess.check_output([program, "--help-man"], text=True) for program in (SF, SF_NODE))
        headings = re.findall(r'(?m)^\.(?:TH |SS "&)(sf[a-z-]*(?: [a-z][\w-]*)*)', pages.replace("\\", ""))
        self.assertEqual(self.commands, headings)

    def test_internal_commands_come_last(self) -> None:
        self.assertRegex(subprocess.check_output([SF, "instance", "--help"], text=True),
                         r"\nInternal:\n  ssh-proxy (.+\n)+\nOptions:")

    def test_help_fits_the_terminal(self) -> None:
        for words in ([str(SF), "instance"], [str(SF_NODE), "backup"]):
            shown = subprocess.check_output(["script", "-qec", f"stty cols 60; {shlex.join(words)} -h", "/dev/null"],
                                            stdin=subprocess.DEVNULL, text=True, timeout=60)
            self.assertIn(max(map(len, shown.splitlines())), range(55, 61), shown)
