# SPDX-License-Identifier: Apache-2.0
"""Runs provision.sh and debian.sh of vagrant with the real apt and dpkg, on empty packages in a folder. Needs root."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import pytest

pytestmark = pytest.mark.usefixtures("root")
PROVISION = pathlib.Path(__file__).resolve().parents[2] / "vagrant/provision.sh"
# This machine's QEMU may be too old to have the last one.
WANTED = {*subprocess.check_output([PROVISION, "packages", "run"], text=True).split(), "qemu-system-modules-spice"}


class Provision(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root.chmod(0o755)
        (self.root / "apt.conf").write_text(f'Dir "{self.root}/"; DPkg::Options {{ "--root={self.root}"; '
                                            '"--log=/dev/null"; "--force-unsafe-io"; };\n')
        self.does("""mkdir -p etc/apt/{apt.conf,preferences}.d var/{lib/dpkg,log/apt,cache/apt,lib/apt} package/DEBIAN
            touch var/lib/dpkg/status; echo "deb [trusted=yes] file:$PWD ./" >etc/apt/sources.list""")
        for name in WANTED:
            self.pack(name)
        self.does("dpkg-scanpackages . >Packages; apt-get update")

    def shell(self, command):
        settings = {"APT_CONFIG": f"{self.root}/apt.conf", "DPKG_ADMINDIR": f"{self.root}/var/lib/dpkg"}
        return subprocess.run(["unshare", "--mount", "--net", "bash", "-ec", command], cwd=self.root, text=True,
                              env=os.environ | settings, capture_output=True, timeout=600, check=False)

    def does(self, command):
        done = self.shell(command)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def pack(self, name, more=""):
        (self.root / "package/DEBIAN/control").write_text(
            f"Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: empty\n{more}")
        self.does(f"chmod 755 package/DEBIAN; dpkg-deb -Znone -b package {name}.deb")

    def install_rival(self, name, of):
        self.pack(name, f"Conflicts: {of}\n")
        self.does(f"apt-get -y install ./{name}.deb")

    def installed(self):
        return set(self.does("dpkg-query -W -f '${Package} '").split())

    def test_an_installed_docker_is_used(self):
        self.install_rival("docker-ce", of="docker.io")  # The program dockerd is that of this machine.
        self.does(f"{PROVISION} install run")
        self.assertEqual(WANTED - {"docker.io"} | {"docker-ce"}, self.installed())

    def test_a_machine_without_docker_gets_that_of_debian(self):
        self.does(f"type -aP dockerd | xargs -n 1 mount --bind apt.conf; {PROVISION} install run")
        self.assertEqual(WANTED, self.installed())

    def test_a_conflict_is_named_before_anything_changes(self):
        self.install_rival("mysql-community-server", of="mariadb-server-core")
        done = self.shell(f"{PROVISION} install run")
        self.assertEqual(1, done.returncode)
        self.assertIn("installing mariadb-server-core would remove mysql-community-server.", done.stderr)
        self.assertEqual({"mysql-community-server"}, self.installed())

    def test_a_package_that_not_all_systems_have_is_wanted_only_where_it_is_real(self):
        wanted = f"dpkg-scanpackages . >Packages; apt-get -qq update; {PROVISION} packages hosts functional"
        optional = {"chromium", "docker-cli"}
        self.pack("chromium-browser", "Provides: chromium\n")
        self.assertEqual(set(), optional & set(self.does(wanted).split()))
        for name in optional:
            self.pack(name)
        self.assertLessEqual(optional, set(self.does(wanted).split()))

    def test_a_provided_name_is_not_missing(self):
        self.pack("tools", "Provides: kmod (= 1), socat\n")
        self.does("apt-get -y install ./tools.deb")
        self.assertEqual({"procps"}, {"kmod", "socat", "procps"} & set(self.does(f"{PROVISION} missing run").split()))

    def test_a_stand_in_for_ubuntu_makes_roots_from_its_own_sources_and_guests_from_those_of_debian(self):
        self.does("""printf 'ID=ubuntu\\nVERSION_CODENAME=noble\\n' >os-release
            echo "deb [trusted=yes] file:$PWD noble main universe" >etc/apt/sources.list
            for part in main universe; do
                install -D Packages "dists/noble/$part/binary-$(dpkg --print-architecture)/Packages"
            done
            cd dists/noble
            printf 'Origin: Ubuntu\\nCodename: noble\\nDate: %s\\nSHA256:\\n' "$(date -Ru)" >Release
            for file in */*/Packages; do echo " $(sha256sum <$file | cut -c-64) $(wc -c <$file) $file"; done >>Release
            apt-get update""")
        ubuntu = f"mount --bind os-release /etc/os-release; . {PROVISION.parent}/debian.sh; SF_DEBIAN_MIRROR="
        self.assertEqual("trixie\n", self.does(f"{ubuntu}; guest_suite; mirrors_for trixie"))
        self.assertEqual(["file:/debian", f"deb file:{self.root}/ noble main", f"deb file:{self.root}/ noble universe"],
                         self.does(f"{ubuntu}file:/debian; mirrors_for trixie; mirrors_for noble").splitlines())

    def test_a_held_package_is_not_missing(self):
        self.assertIn("socat", self.does(f"{PROVISION} missing run").split())
        self.does("apt-get -y install socat; apt-mark hold socat")
        self.assertNotIn("socat", self.does(f"{PROVISION} missing run").split())
