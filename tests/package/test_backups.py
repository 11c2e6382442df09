# SPDX-License-Identifier: Apache-2.0
"""Follows the manual's recipes for the daily backup with systemd and restic, up to a recovery drill."""

import re
import shutil
from collections.abc import Callable

import pytest

from machines import SQL, Machine, check, comes, does, refuses, storing
from support import manual

pytestmark = pytest.mark.steps
SETTINGS, CREATE, COPY, FETCH = (block.replace("sudo ", "") for block in manual.examples("An off-site copy"))
DAILY = "sf-node backup --to /mnt/backup/shakenfist --daily"
ANN = "sf --local --namespace ann"


@pytest.fixture(scope="module")
def site(boot: Callable[..., list[Machine]]) -> list[Machine]:
    machines = boot("real", "drill", without=("mariadb.service",))
    for machine in machines:
        does(f"{machine.name} has the package", machine,
             "set -e; cat >/etc/restic.env; rm -rf /etc/shakenfist; dpkg -i /this.deb; mkdir -p /mnt/backup",
             typed=re.sub("sftp:.*", "/srv/vault", SETTINGS))
    said = does("there is a cluster", machines[0], "sf-node setup --yes --allow-plain-mesh")
    check("setup mentions what is missing", "sf-node backup --to" in said and "sf-node notify" in said, said)
    does("it has a user's data, and a heartbeat", machines[0], f"""set -e; sf namespace create ann
        {ANN} instance create box 1 128 -d 1; yes notes | head -n 1000 >/notes; {ANN} {storing("/notes", "notes")}
        sf-node notify --heartbeat http://127.0.0.1:8000/ --webhook http://127.0.0.1:8000/hook
        systemd-run -u monitor python3 -m http.server -b 127.0.0.1 -d /mnt 8000""")
    return machines


def test_setup_asks_on_a_terminal(site: list[Machine]) -> None:
    drill = site[1]
    answers = ("y", "yes", "/no/disk/here", "/mnt/backup/first", "http://127.0.0.1:9/closed", "none")
    said = does("setup gets its answers", drill, "script -qec 'sf-node setup --allow-plain-mesh' /dev/null",
                typed="\n".join(answers) + "\n")
    check("wrong ones are refused", re.search("(?s)must begin with /.*mount its disk.*nothing was saved", said), said)
    does("the backup is on", drill, "systemctl is-active sf-backup.timer && ls /mnt/backup/first/*.backup")
    comes("neither has a notice", drill,
          "sf --json status >/said; grep problems /said && ! grep -E 'NoBackup|NoNotif' /said")
    does("the machine is cleared", drill,
         "sf-node clear-host --all && rm -r /etc/shakenfist/node.conf /srv/shakenfist", typed="default\n")


def test_a_cluster_without_a_backup_has_a_notice(site: list[Machine]) -> None:
    comes("there is a notice", site[0], "sf status | grep 'Notice: the cluster has no backup'")
    does("the backup is enabled", site[0], DAILY)
    comes("the notice ends", site[0], "sf status >/said; grep Saved /said && ! grep -E 'never|no backup' /said")


def test_only_a_success_ends_the_problem_of_a_late_backup(site: list[Machine]) -> None:
    then = "UNIX_TIMESTAMP() - 11 * 86400"
    does("the backup is late, and cannot be written", site[0],
         f"{SQL} && mkdir /mnt/backup/shakenfist/database.partial",
         typed=f"UPDATE cluster SET value = JSON_SET(value, '$.enabled_at', {then}, '$.saved_at', {then})"
               " WHERE name = 'backup_schedule'")
    refuses("a repeat fails", site[0], DAILY, "database.partial")
    comes("the problem stays", site[0], "sf status; sleep 1; sf status | grep 'not succeeded for 11 days'")
    does("another succeeds", site[0], f"rmdir /mnt/backup/shakenfist/database.partial; {DAILY}")
    comes("the problem ends", site[0], "sf status >/said; grep Saved /said && ! grep succeeded /said")


def test_a_drill_gets_the_nightly_snapshot_from_restic_and_pauses_the_heartbeat(site: list[Machine]) -> None:
    real, drill = site
    does("a network has a floating gateway", real, f"{ANN} network create front 10.0.0.0/24")
    does("there is a repository", real, CREATE)
    does("the instance has a schedule", real, f"{ANN} instance snapshot box --every 1d")
    does("the backup runs with the recipe", real, f"{COPY.strip()} || ! journalctl -u sf-backup")
    does("the repository gets a later snapshot of something else", real, CREATE.replace("init", "backup /etc/hosts"))
    comes("the service sends its heartbeat", real, "journalctl -u monitor | grep GET")
    shutil.copytree(real.disk / "vault", drill.disk / "vault")
    does("another machine fetches the copy", drill, FETCH)
    said = does("and recovers the cluster", drill,
                "sf-node setup --yes --allow-plain-mesh --from /mnt/backup/shakenfist")
    check("it mentions the heartbeat", "The heartbeat is paused" in said, said)
    comes("and so does the status", drill, "sf status | grep 'Notice: the recovery has paused the heartbeat'")
    does("the webhook is kept", drill, "sf-node notify >/said; grep ^webhook /said && ! grep ^heartbeat /said")
    does("the heartbeat can resume", drill, "sf-node notify --heartbeat resume | grep '^heartbeat *http://127.0.0.1'")
    comes("the drill leaves the address to production", drill,
          "sf status | grep 'another host answers.*not used here' && test -z \"$(ip neighbour show proxy)\"")
    does("which notices nothing", real, "ip neighbour show proxy | grep . && ! sf status | grep 'another host'")
    real.cut_power()
    comes("until that is off", drill, "ip neighbour show proxy | grep . && ! sf status | grep 'another host'", 120)
    does("the instance returns from its snapshot", drill, f"{ANN} instance restore box --yes")
