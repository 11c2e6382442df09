# SPDX-License-Identifier: Apache-2.0
"""Follows the manual's recipes for the daily backup with systemd and restic, up to a recovery drill."""

import re
import shutil
from collections.abc import Callable

import pytest

from machines import SQL, Machine, check, comes, does, refuses
from support import manual

pytestmark = pytest.mark.steps
SETTINGS, CREATE, COPY, FETCH = (block.removeprefix("sudo ") for block in manual.examples("An off-site copy"))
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
    check("setup mentions notifications", "sf-node notify" in said, said)
    does("it has a user's data, and a heartbeat", machines[0], f"""set -e; sf namespace create ann
        {ANN} instance create box 1 128 -d 1; echo notes >/notes; {ANN} artifact upload /notes notes
        sf-node notify --heartbeat http://127.0.0.1:8000/
        systemd-run -u monitor python3 -m http.server -b 127.0.0.1 -d /mnt 8000""")
    return machines


def test_a_cluster_without_a_backup_gets_a_notice_after_a_week(site: list[Machine]) -> None:
    does("a week passes", site[0], f"{SQL} && systemctl restart sf-node",
         typed="UPDATE networks SET created_at = created_at - 8 * 86400")
    comes("there is a notice", site[0], "sf status | grep 'Notice: .*never been backed up'")
    does("the backup is enabled", site[0], DAILY)
    comes("the notice ends", site[0], "sf status >/said; grep Saved /said && ! grep never /said")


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


def test_a_drill_gets_the_nightly_snapshot_from_restic_and_sends_nothing(site: list[Machine]) -> None:
    real, drill = site
    does("a network has a floating gateway", real, f"{ANN} network create front 10.0.0.0/24")
    does("there is a repository", real, CREATE)
    does("the instance has a schedule", real, f"{ANN} instance snapshot box --every 1d")
    does("the backup runs with the recipe", real, """mkdir /etc/systemd/system/sf-backup.service.d; cat >$_/my.conf
        systemctl daemon-reload; systemctl start sf-backup || ! journalctl -u sf-backup""", typed=COPY)
    comes("the service sends its heartbeat", real, "journalctl -u monitor | grep GET")
    shutil.copytree(real.disk / "vault", drill.disk / "vault")
    does("another machine fetches the copy", drill, FETCH)
    said = does("and recovers the cluster", drill,
                "sf-node setup --yes --allow-plain-mesh --from /mnt/backup/shakenfist")
    check("it mentions the notifications", "Notifications are not restored" in said, said)
    does("which are off", drill, "sf-node notify | grep 'are off'")
    comes("the drill leaves the address to production", drill,
          "sf status | grep 'another host answers.*not used here' && test -z \"$(ip neighbour show proxy)\"")
    does("which notices nothing", real, "ip neighbour show proxy | grep . && ! sf status | grep 'another host'")
    real.cut_power()
    comes("until that is off", drill, "ip neighbour show proxy | grep . && ! sf status | grep 'another host'", 120)
    does("the instance returns from its snapshot", drill, f"{ANN} instance restore box --yes")
