# SPDX-License-Identifier: Apache-2.0
"""The daily backup of a node on a test host, and its script for the off-site copy."""

import contextlib
import json
import pathlib
import time
from collections.abc import Iterator

from support.cluster import Node


def daily_schedule(node: Node, directory: str, hours_ago: int = 0) -> str:
    """The setting that `--daily` stores. These hosts have no systemd, so only tests/package can use that flag."""
    return json.dumps({"node": node.name, "directory": directory, "keep_days": 14,
                       "enabled_at": int(time.time()) - hours_ago * 3600, "saved_at": 0})


@contextlib.contextmanager
def offsite_script(node: Node, text: str) -> Iterator[pathlib.Path]:
    script = node.bed.proc(node.host) / "root/etc/shakenfist/offsite-copy"
    script.parent.mkdir(mode=0o755, exist_ok=True)
    script.write_text(text)
    script.chmod(0o755)
    try:
        yield script
    finally:
        script.unlink(missing_ok=True)
