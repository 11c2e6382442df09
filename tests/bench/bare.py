# SPDX-License-Identifier: Apache-2.0
"""The floors of a node's own costs: what the database needs for a change, and what a program at rest uses."""

import contextlib
import os
import re
import subprocess
import tempfile
import time
import urllib.parse

from figures import now

# A change may take this multiple of its floor. README.md in this folder has the reason.
CHANGE_TIMES = 4
PAUSE_SECONDS = 0.1
TABLE = "CREATE TABLE IF NOT EXISTS floor (id INT PRIMARY KEY, n INT); REPLACE INTO floor VALUES (1, 0);"
CHANGE = "BEGIN; UPDATE floor SET n = n + 1 WHERE id = 1; COMMIT;"
STATEMENTS_OF_CHANGE = 3
READ = "DO (SELECT n FROM floor WHERE id = 1);"
CLOCK = "SELECT UNIX_TIMESTAMP(NOW(6)) * 1000;"


def change_ms(client, sql_url, statements, commits, runs):
    """Returns the times of a call that reads nothing, plus those of so many statements and commits on one row."""
    url = urllib.parse.urlsplit(sql_url)
    reads = statements - STATEMENTS_OF_CHANGE * commits
    # The database is idle before each commit, as it is while a node waits for a client or for libvirt.
    work = "".join(f"DO SLEEP({PAUSE_SECONDS}); {CLOCK} {CHANGE} {READ * len(range(i, reads, commits))} {CLOCK}"
                   for i in range(commits))
    times = []
    for _ in range(runs):
        said = subprocess.run(
            ["mariadb", "--no-defaults", "--skip-column-names", f"--host={url.hostname}", f"--user={url.username}",
             url.path[1:]], input=f"{TABLE} {work} DROP TABLE floor;", text=True, check=True, stdout=subprocess.PIPE,
            env={**os.environ, "MYSQL_PWD": url.password}).stdout
        clocks = [*map(float, said.split())]
        times.append(sum(clocks[1::2]) - sum(clocks[::2]) + timed(lambda: client.bare("GET", "/livez"))[0])
    return times


def timed(call):
    """Makes the call after a pause. Returns its milliseconds and its result."""
    time.sleep(PAUSE_SECONDS)
    begun = now()
    result = call()
    return now() - begun, result


def libraries_of(program):
    loaded = subprocess.run(["ldd", program], check=True, capture_output=True, text=True).stdout
    return re.findall(r"=> (/\S+)", loaded)


@contextlib.contextmanager
def idle_program(build, sql_url, storage):
    """Runs bench_idle with all libraries of sf-node, and yields its pid."""
    url = urllib.parse.urlsplit(sql_url)
    environment = {**os.environ, "LD_PRELOAD": " ".join(libraries_of(build / "node/sf-node"))}
    with tempfile.TemporaryDirectory(dir=storage) as folder, subprocess.Popen(
            [build / "tests/bench/bench_idle", folder, url.hostname, url.path[1:], url.username, url.password],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as process:
        if not process.stdout.readline():
            raise RuntimeError(f"bench_idle ended: {process.wait()}")
        yield process.pid
