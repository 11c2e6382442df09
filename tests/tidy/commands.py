# SPDX-License-Identifier: Apache-2.0
"""Checks that tests run each command of the manual. A test either reads a section and runs its
commands, or does the same in its own words. A session, which shows output, must be of the first kind."""

import re

# This test types all sessions of the pages that it names.
SESSIONS = "tests/functional/command_line/test_manual_sessions.py"
# Section -> the test that runs its commands. The test contains the section's name.
FOLLOWED = {
    "Try it": "tests/package/test_quickstart.py",
    "A first instance with curl": "tests/functional/command_line/test_manual.py",
    "sf-client": "tests/functional/command_line/test_manual.py",
    "Its modules for Ansible": "tests/functional/command_line/test_manual.py",
    "A pool of sandboxes": "tests/functional/clients/test_sandbox.py",
    "Ansible": "tests/functional/command_line/test_apply.py",
    "ssh, rsync and editors": "tests/functional/command_line/test_ssh_config.py",
    "CI jobs": "tests/functional/instances/test_cloud_init.py",
    "When an interface or an address changes": "tests/functional/instances/test_guest_networks.py",
    "Upgrades during a job": "tests/functional/command_line/test_build.py",
    "Importing a VM": "tests/functional/images/test_import.py",
    "Images by name": "tests/functional/command_line/test_build.py",
    "A class with prepared labs": "tests/functional/command_line/test_apply.py",
    "A web service": "tests/functional/command_line/test_apply.py",
    "Three rented servers": "tests/package/provider",
    "Floating addresses on your own LAN": "tests/package/provider",
    "A first file": "tests/functional/command_line/test_lab_files.py",
    "A namespace as a file": "tests/functional/command_line/test_apply.py",
    "Certificates of your own": "tests/functional/access/test_tls.py",
    "Backup and restore": "tests/functional/database/test_backup.py",
    "Prometheus": "tests/package/test_monitoring.py",
    "Saving a cluster": "tests/package/revival",
    "Daily backups": "tests/package/revival",
    "An off-site copy": "tests/package/test_backups.py",
    "Getting one file back": "tests/functional/database/test_backup_snapshots.py",
    "Disaster recovery": "tests/package/revival",
    "The sources": "tests/package/installation",
    "The first machine": "tests/package/installation",
    "What setup does": "tests/package/test_cluster.py",
    "Testing all nodes": "tests/functional/nodes/test_smoke.py",
    "Replicas": "tests/package/test_database.py",
    "Only the command line": "tests/package/installation",
    "Upgrading by hand": "tests/functional/releases/test_upgrade.py",
    "Upgrading with all daemons stopped": "tests/package/test_stopped_upgrade.py",
}
# Part of any other command -> the file that does the same, and the words there.
DONE = {
    "tests/run": (".ci/run", "tests/run"),
    "vagrant/quickstart": ("tests/package/test_quickstart.py", "vagrant/quickstart --stop"),
    "--bridge br0": ("tests/functional/networks/test_lan.py", '"--bridge", "br0"'),
    "sf instance create firewall": ("tests/functional/networks/test_lan_guests.py", 'lease("free"'),
    "sf instance create nas": ("tests/functional/networks/test_lan_guests.py", '"create", "nas"'),
    "sf node devices": ("tests/functional/instances/test_devices.py", 'sf("node", "devices")'),
    "sf instance create win": ("tests/functional/instances/test_windows.py", '"--windows"'),
    "sf image add win": ("tests/functional/instances/test_windows.py", '"--tpm"'),
    "sf login": ("tests/functional/command_line/test_sf.py", '"login"'),
    "sf instance create box": ("tests/functional/command_line/test_rebuild.py", '"create", "box"'),
    "sf run": ("tests/functional/command_line/test_run.py", '"--in", "source", "--out"'),
    "sf namespace limit": ("tests/functional/command_line/test_sf.py", '"namespace", "limit"'),
    "sf instance publish": ("tests/functional/command_line/test_sf_networks.py", '"instance", "publish"'),
    "sf-node setup --publish": ("tests/package/provider", "sf-node setup --publish"),
    "sf namespace public-ports": ("tests/functional/networks/test_public_ports.py", '"namespace", "public-ports"'),
    "sf-node database close": ("tests/package/provider", "sf-node database close"),
    "sf-node database admit": ("tests/package/provider", "sf-node database admit"),
    "sf group create": ("tests/functional/instances/test_groups.py", 'sf("create"'),
    "sf group publish": ("tests/functional/instances/test_groups.py", 'sf("publish"'),
    "/instances/web1/ticket": ("tests/functional/instances/test_streams.py", '"/instances/web1/ticket"'),
    "cmake -B build": ("tests/package/test_install.py", '"ctest"'),
    "cmake --preset client": ("tests/package/client", "-DSF_CLIENT_ONLY=ON"),  # on Linux, with libc++
    "cmake --install": ("tests/package/test_install.py", '"--install"'),
    "cmake --preset dev": ("tests/stages.sh", "build \"$preset\" unit_tests"),
    "vagrant/provision.sh install": ("tests/run", "vagrant/provision.sh install"),
    "sf-node rotate-secrets": ("tests/package/rotation", "sf-node rotate-secrets --authority"),
    "sf-node encrypt": ("tests/package/line", "sf-node encrypt mesh"),
    "sf-node lost-found": ("tests/functional/database/test_lost_found.py", '"lost-found", "export"'),
    "sf-node notify": ("tests/functional/nodes/test_notifications.py", 'command("notify"'),
    "sf-node report": ("tests/package/test_report.py", "sf-node report"),
    "sf-node verify": ("tests/functional/images/test_damage.py", 'tool("verify"'),
    "sf image add salvaged": ("tests/functional/images/test_damage.py", '"image", "add", "salvaged"'),
    "sf-node check": ("tests/functional/nodes/test_lifecycle.py", 'tool("check"'),
    "sf-node bootstrap-system-key": ("tests/functional/support/cluster.py", 'tool("bootstrap-system-key"'),
    "sf-node setup": ("tests/package/test_cluster.py", "sf-node setup --yes"),
    "sf-node join": ("tests/package/test_cluster.py", "sf-node join {token}"),
    "sf-node database": ("tests/package/test_database.py", "sf-node database"),
    "apt install --allow-downgrades": ("tests/package/restarts", "def go_back"),
    "apt install ./shakenfist": ("tests/package/test_cluster.py", "dpkg -i /this.deb"),
    "sf-upgrade": ("tests/package/restarts", "sf-upgrade /next.deb"),
    "sf node list": ("tests/package/test_cluster.py", "sf node list"),
    "systemctl enable --now sf-node": ("node/commands/systemd_unit.cc", '{"systemctl", "--quiet", verb, unit}'),
    "systemctl stop sf-node": ("tests/functional/nodes/test_clear_host.py", "node.stop()"),
    "sf-node clear-host": ("tests/functional/nodes/test_clear_host.py", 'tool("clear-host"'),
    "sf node delete": ("tests/functional/command_line/test_sf.py", '"node", "delete"'),
    "sf node recover": ("tests/functional/instances/test_set.py", '"node", "recover"'),
    "sf sso set": ("tests/functional/access/test_sso.py", '"sso", "set"'),
    "sf sso remove-user": ("tests/functional/access/test_people.py", '"remove-user"'),
    "--email ann@example.edu": ("tests/functional/access/test_people.py", '"--email"'),
    "/events?after=": ("tests/functional/api/test_events.py", "/events?after=now"),
    "sf-node members": ("tests/functional/nodes/test_cluster.py", 'tool("members"'),
}

COMMAND = re.compile(r"    (?:sudo |\w+=\S+ )*"
                     r"(?:sf|sf-node|sf-client|curl|cmake|apt|openssl|journalctl|systemctl|vagrant/\w+|tests/run)\b")


def shown(pages):
    """Yields (page, line, section, command) for each command in an indented block. That of a session begins with $."""
    for page, text in pages.items():
        heading, in_session = "", False
        for number, line in enumerate(text.split("\n"), 1):
            in_session = line.startswith("    $ ") or (in_session and line[:4] in ("", "    "))
            if line.startswith("#"):
                heading = line.lstrip("# ")
            elif line.startswith("    $ ") or (COMMAND.match(line) and not in_session):
                yield page, number, heading, line.strip()


def check_commands(pages, read):
    """Yields commands without a test, and outdated entries of the tables. `pages` has the texts of
    the manual by path. `read` returns the text of a file, or an empty text if there is none."""
    sections, done = set(), set()
    for page, number, heading, command in shown(pages):
        sections.add(heading)
        if command.startswith("$ "):
            if heading not in FOLLOWED and f'page("{page.removeprefix("docs/")}")' not in read(SESSIONS):
                yield page, number, f"no test checks the output of '{command}': see tests/tidy/commands.py"
            continue
        words = [words for words in DONE if words in command]
        done.update(words)
        if heading not in FOLLOWED and not words:
            yield page, number, f"no test runs '{command}': see tests/tidy/commands.py"
    for heading, path in FOLLOWED.items():
        if heading not in sections:
            yield "README.md", 1, f"'{heading}' shows no commands any more: see tests/tidy/commands.py"
        elif heading not in read(path):
            yield "README.md", 1, f"{path} does not follow '{heading}': see tests/tidy/commands.py"
    for words, (path, text) in DONE.items():
        if words not in done:
            yield "README.md", 1, f"'{words}' is not shown any more: see tests/tidy/commands.py"
        elif text not in read(path):
            yield "README.md", 1, f"{path} does not do '{words}' by '{text}' any more: see tests/tidy/commands.py"
