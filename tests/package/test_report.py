# SPDX-License-Identifier: Apache-2.0
"""Tests `sf-node report` on a machine of setup, which has a real journal. See machines.py."""

import base64
import re
from collections.abc import Callable

import pytest

from machines import SQL, Machine, comes, does, refuses, token_in

pytestmark = pytest.mark.steps
# Every secret that a person chooses has this word, and is too short to look random.
MARK = "planted"
USER_DATA = f"#!/bin/sh\necho {MARK} user data\n"


@pytest.fixture(scope="module")
def node(boot: Callable[..., list[Machine]]) -> Machine:
    machine, = boot("first")
    does("it has the package", machine, "rm -rf /etc/shakenfist; DEBIAN_FRONTEND=noninteractive dpkg -i /this.deb")
    return machine


def report(node: Machine, command: str = "sf-node report") -> dict[str, str]:
    """The parts of a report by their titles. The preface has the title ""."""
    text = does("it makes a report", node, command)
    assert len(text.encode()) < 1_000_000
    pieces = ["", *re.split(r"(?m)^==== (.*) ====\n", text)]
    return dict(zip(pieces[::2], pieces[1::2]))


def log_as(node: Machine, unit: str, text: str) -> None:
    """Writes to the journal of one of our units, as a careless program in it would. The journal identifies a
    writer by its cgroup, so the writer must live until its lines have been read."""
    does(f"{unit} logs something", node, f"""set -e
        echo $$ >/sys/fs/cgroup$(systemctl show -P ControlGroup {unit})/cgroup.procs
        systemd-cat bash -c 'echo "$(cat)"; echo end of $$
          until journalctl -u {unit} -o cat | grep -qx "end of $$"; do sleep 0.1; done'""", typed=text, seconds=60)


def test_a_report_has_all_parts(node: Machine) -> None:
    does("it becomes a node", node,
         f"sf-node setup --yes --allow-plain-mesh --log-level debug --image-allow {node.address}")
    parts = report(node)
    assert "contains names and addresses" in parts[""]
    for title, text in {"Version": "sf-node 0.", "Packages": "libvirt0", "Processors": "Model name",
                        "Network interfaces": node.address, "Settings": "NODE_NAME", "Check": "self-test",
                        "Members": "first *", "Replicas": node.address, "Status": "1 of 1 replicas ready",
                        "Journal of sf-database": "ready for connections",
                        "Journal of sf-node": "ready node=first"}.items():
        assert text in parts[title], title
    refuses("only root gets one", node, "runuser -u nobody sf-node report", "needs root")
    refuses("a full disk is an error", node, "sf-node report >/dev/full", "cannot write the report")


def test_no_secret_is_in_it(node: Machine) -> None:
    nowhere = f"{node.address}:9"
    does("users and the operator bring secrets", node, f"""set -e; cat >/user-data
        echo {MARK}-smtp | sf-node notify --mail ops@example.org --smtp smtps://ops@{nowhere} \\
          --webhook https://{nowhere}/hooks/{MARK}-hook --heartbeat https://{nowhere}/ping/{MARK}-beat
        sf namespace create team; sf namespace add-key team ci {MARK}-tenant-key
        sf --namespace team --key {MARK}-tenant-key instance list
        sf instance create box 1 128 -d 1 -u /user-data -m note={MARK}-metadata""", typed=USER_DATA)
    refuses("a wrong key is refused", node, f"sf --key {MARK}-wrong instance list", "wrong key")
    refuses("an image is not fetched", node,
            f"sf instance create lost 1 128 -d 'http://{nowhere}/{MARK}-path?signature={MARK}-query'", nowhere)
    comes("the node has logged a secret URL", node, f"journalctl -u sf-node | grep {MARK}-path", seconds=60)
    generated = does("the cluster has secrets of its own", node, rf"""set -e; cd /srv/shakenfist
        {SQL} -Nre "SELECT value FROM cluster WHERE name RLIKE 'key|secret|authority|identity'"
        cat certificates/node.pem; wg genkey
        sed -n 's,^SQL_URL=.*:\(.*\)@.*,\1,p' /etc/shakenfist/node.conf
        jq -r .key ~/.shakenfist
        curl -sf --cacert certificates/authority.pem https://{node.address}:13000/auth -d @$HOME/.shakenfist |
          jq -r .access_token""").split()
    generated = [word for word in generated if len(word) >= 32]
    generated += [token_in(does("and a join token", node, "sf-node setup"))[:32],
                  base64.b64encode(USER_DATA.encode()).decode()]
    assert len(generated) > 10
    for unit in ("sf-node", "sf-database"):
        log_as(node, unit, "\n".join([*(f"careless {secret}" for secret in generated), f"password={MARK} word",
                                      f"Query: INSERT INTO instances VALUES ('{USER_DATA!r}')", ""]))

    parts = report(node)
    for unit in ("sf-node", "sf-database"):
        assert parts[f"Journal of {unit}"].count("careless ") == len(generated)
    assert "image not fetched" in parts["Journal of sf-node"]
    text = "".join(parts.values())
    assert [secret for secret in (MARK, *generated) if secret[:16] in text or secret[-16:] in text] == []


def test_a_chosen_database_password_is_not_in_it(node: Machine) -> None:
    log_as(node, "sf-node", f"careless {MARK}/sql\n")
    parts = report(node, f"SHAKENFIST_SQL_URL=mysql://sf:{MARK}%2Fsql@{node.address}:9/sf sf-node report")
    assert "SHAKENFIST_SQL_URL" in parts["Settings"]
    assert MARK not in "".join(parts.values())


def test_the_password_of_the_daemons_proxy_is_not_in_it(node: Machine) -> None:
    proxy = f"http://bob:my hidden word@{node.address}:9"
    does("the daemon gets a proxy", node, f"""set -e; mkdir -p /etc/systemd/system/sf-node.service.d
        printf '[Service]\\nEnvironment="http_proxy={proxy}"\\n' >/etc/systemd/system/sf-node.service.d/proxy.conf
        systemctl daemon-reload; systemctl restart sf-node""")
    log_as(node, "sf-node", f"careless {proxy}\ncareless my hidden word\n")
    assert "hidden word" not in "".join(report(node).values())


def test_a_hung_daemon_with_a_long_journal(node: Machine) -> None:
    log_as(node, "sf-node", f"{'long ' * 1000}\n" * 400 + "the last words\n")
    parts = report(node, "systemctl kill --kill-whom=main -s STOP sf-node && sf-node report")
    assert "not responding" in parts["Members"]
    assert "[lines left out]" in parts["Journal of sf-node"]
    assert "the last words" in parts["Journal of sf-node"]


def test_it_needs_neither_daemon_nor_database_nor_valid_settings(node: Machine) -> None:
    does("all is broken", node, f"""systemctl kill -s CONT sf-node; systemctl stop sf-node sf-database
        echo 'SQL_PASWORD={MARK}-typo' >>/etc/shakenfist/node.conf""")
    parts = report(node)
    assert "unknown option 'SQL_PASWORD'" in parts["Settings"]
    assert "[exit status" in parts["Status"]
    assert "Stopped sf-node.service" in parts["Journal of sf-node"]
    assert f"{MARK}-typo" not in "".join(parts.values())
