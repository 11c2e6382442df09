# SPDX-License-Identifier: Apache-2.0
"""The programs in the package of the release build have Debian's hardening. Fortified calls need the optimiser."""

import re
import subprocess

import pytest

from support.cluster import ROOT

SIGNS = ("BIND_NOW", "GNU_RELRO", "Flags:.* PIE", "__stack_chk_fail", "__[a-z]*_chk@")


@pytest.mark.parametrize("program", ["bin/sf", "bin/sf-node", "libexec/shakenfist/sf-services"])
def test_hardening(program, tmp_path):
    package = next(ROOT.glob("build/release/shakenfist_*.deb"), None) or pytest.skip("needs the release build")
    subprocess.run(["dpkg-deb", "-x", package, tmp_path], check=True)
    facts = subprocess.check_output(["env", "LC_ALL=C", "readelf", "--wide", "--dynamic", "--segments", "--dyn-syms",
                                     tmp_path / "usr" / program], text=True)
    assert [sign for sign in SIGNS if not re.search(sign, facts)] == []
