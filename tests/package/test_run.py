# SPDX-License-Identifier: Apache-2.0
"""Checks the Debian packages with lintian. Then installs them with their dependencies, and upgrades, removes and
purges them, in a new Debian of this machine's release."""

import pathlib
import platform
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import pytest

from support.cluster import ROOT

pytestmark = pytest.mark.steps
VERSION = "0.9.0"
APT = "apt-get -qy --no-install-recommends"
CONF = "/etc/shakenfist/node.conf"
SETTING = "SQL_URL=mysql://a:b@db/c"
# All files, except for the records of dpkg and apt, and the disks of instances.
CONTENTS = r"""find / -xdev \( -path /proc -o -path /var/lib/dpkg -o -path /var/lib/apt -o -path /var/cache \
    -o -path /var/log -o -path /run -o -path /srv/shakenfist \) -prune -o -printf '%p %y %m %u %g %l\n' | sort"""


def output_of(*command: object) -> str:
    """Without a terminal, so that a question by dpkg is a failure."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command[-1]}\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


class Debian:
    def __init__(self, root: pathlib.Path, deb: pathlib.Path) -> None:
        self.root = root
        self.version = output_of("dpkg-deb", "-f", deb, "Version")
        self.release = "+".join([VERSION, *re.findall(r"\.(g.*)~", self.version)])
        self.contents_before: list[str] = []

    def run(self, command: str) -> str:
        return output_of("chroot", self.root, "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8",
                         "DEBIAN_FRONTEND=noninteractive", "bash", "-ec", command)

    def repack(self, name: str, version: str, change: str = "") -> None:
        self.run(f"""dpkg-deb -R /package.deb /unpacked; cd /unpacked; {change}
            sed -i 's/^Version: .*/Version: {version}/' DEBIAN/control
            dpkg-deb --root-owner-group -Znone -b . {name}; rm -r /unpacked""")


@pytest.fixture(scope="module")
def client(deb: pathlib.Path) -> pathlib.Path:
    return deb.with_name(deb.name.replace("shakenfist_", "shakenfist-client_"))


@pytest.fixture(scope="module")
def debian(deb: pathlib.Path, client: pathlib.Path) -> Iterator[Debian]:
    """It has only the dependencies of the client."""
    directory = tempfile.mkdtemp(prefix="shakenfist-package.", dir="/var/tmp")
    made = Debian(pathlib.Path(directory, "root"), deb)
    try:
        output_of("bash", "-euo", "pipefail", "-c", """. "$0"
            make_debian "$(host_suite)" "$1" "$(packages_in "$2" Depends),man-db" --skip=cleanup/apt/lists
            mount -t proc proc "$1/proc" """, ROOT / "vagrant/debian.sh", made.root, client)
        shutil.copy(deb, made.root / "package.deb")
        shutil.copy(client, made.root / "client.deb")
        made.run(r"printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d")
        yield made
    finally:
        subprocess.run(["umount", "--quiet", made.root / "proc"], check=False)
        output_of("rm", "-rf", "--one-file-system", directory)


def test_lintian_finds_nothing(deb, client):
    output_of("lintian", "--allow-root", "--fail-on", "error,warning", deb, client)


def test_the_file_name_has_the_system(deb):
    system = platform.freedesktop_os_release()
    assert f"~{system['ID']}{system['VERSION_ID']}_" in deb.name


def test_the_client_installs_without_the_parts_of_a_node(debian):
    debian.run("dpkg -i /client.deb")
    assert not re.search("qemu|libvirt|docker|maria|mysql", debian.run("dpkg-query -W"))
    assert debian.run("sf --version") == f"sf {debian.release}"


def test_sf_is_one_file_with_the_notices_of_its_libraries(debian):
    output_of(ROOT / "tests/package/one_file", debian.root / "usr/bin/sf")
    for library, word in (("libacl1", "Copyright"), ("libarchive", "Kientzle"), ("libsodium", "ISC")):
        assert word in debian.run(f"cat /usr/share/doc/shakenfist-client/linked/{library}")


def test_the_client_has_a_manual_and_completion(debian):
    assert "SHAKENFIST_" in debian.run("man sf")
    debian.run("bash -n /usr/share/bash-completion/completions/sf")


def test_the_dependencies_of_a_node_install(debian):
    debian.run(f'dpkg -P shakenfist-client; {APT} satisfy "$(dpkg-deb -f /package.deb Depends)"')
    debian.contents_before = debian.run(CONTENTS).splitlines()


def test_client_and_node_install_over_each_other(debian):
    debian.run(f"dpkg -i /client.deb; {APT} install /package.deb; {APT} install --reinstall /client.deb")
    assert f"sf-node {debian.release}" in debian.run("sf-node --version")
    debian.run("dpkg -P shakenfist-client")
    assert debian.run("sf --version") == f"sf {debian.release}"
    debian.run("dpkg -P shakenfist")


def test_settings_in_the_conffile_of_the_first_packages_are_kept(debian):
    debian.repack("/conffile.deb", "0.0.1",
                  f"mkdir -p etc/shakenfist; echo '# Options of sf-node.' >.{CONF}; echo {CONF} >>DEBIAN/conffiles")
    debian.run(f"dpkg -i /conffile.deb; echo {SETTING} >>{CONF}")
    edited = debian.run(f"sha256sum {CONF}")
    for package in ("/package.deb", "--allow-downgrades /conffile.deb", "/package.deb"):
        debian.run(f"{APT} install {package}")
        assert debian.run(f"sha256sum {CONF}") == edited
    debian.run("dpkg -P shakenfist; rm /conffile.deb")
    assert not (debian.root / "etc/shakenfist").exists()


def test_the_programs_of_a_node_run(debian):
    debian.run("dpkg -i /package.deb")
    assert "sf-node " in debian.run("sf-node --version")
    assert "sf " in debian.run("sf version")
    assert "not found" not in debian.run("ldd /usr/libexec/shakenfist/sf-services")


def test_the_settings_are_the_defaults_and_only_for_root(debian):
    assert debian.run(f"stat -c '%a %U' {CONF}") == "600 root"
    debian.run(f"sf-node config --defaults | cmp - {CONF}")


def test_check_says_what_is_missing(debian):
    assert "SQL_URL" in debian.run("! sf-node check 2>&1")
    assert "cannot run sf-node yet" in debian.run(
        "! SHAKENFIST_SQL_URL=mysql://a:b@127.0.0.1:9/c SHAKENFIST_NODE_IP=127.0.0.1 sf-node check 2>&1")


def test_a_node_has_its_unit_manuals_examples_and_completion(debian):
    debian.run("systemd-analyze verify --man=no /lib/systemd/system/sf-node.service")
    for page in ("8 sf-node", "1 sf"):
        assert "SHAKENFIST_" in debian.run(f"man {page}")
    for example in ("alerts.yml", "grafana.json", "opentofu/main.tf", "sandbox.py"):
        assert (debian.root / "usr/share/doc/shakenfist/examples" / example).stat().st_size > 0
    debian.run("bash -n /usr/share/bash-completion/completions/sf")


def test_an_upgrade_and_a_downgrade_keep_the_settings(debian):
    debian.run(f"echo {SETTING} >>{CONF}")
    debian.repack("/next.deb", f"{debian.version}.1")
    for package, version in (("/next.deb", f"{debian.version}.1"), ("--allow-downgrades /package.deb", debian.version)):
        debian.run(f"{APT} install {package}")
        assert debian.run("dpkg-query -W -f '${Version}' shakenfist") == version
        assert SETTING in debian.run(f"cat {CONF}").splitlines()
    assert "sf-node " in debian.run("rm /next.deb; sf-node --version")


def test_removing_keeps_the_settings(debian):
    debian.run("mkdir -p /srv/shakenfist/instances; dpkg -r shakenfist")
    assert not (debian.root / "usr/bin/sf-node").exists()
    assert SETTING in debian.run(f"cat {CONF}")


def test_purging_leaves_only_the_disks_of_instances(debian):
    debian.run("dpkg -P shakenfist")
    assert not (debian.root / "etc/shakenfist").exists()
    assert (debian.root / "srv/shakenfist/instances").is_dir()
    assert debian.run(CONTENTS).splitlines() == debian.contents_before
