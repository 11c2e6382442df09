# SPDX-License-Identifier: Apache-2.0
"""Backup directories of other times: that of an earlier release, and backups that have aged."""

import base64
import hashlib
import json
import pathlib
import time
import zlib

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "releases/backup_11500d1.json"


def unpack_released(directory: pathlib.Path) -> None:
    """Writes what `sf-node backup --to` of 11500d1 made of the namespace team: the upload notes, the image web from a
    URL, and the snapshot before of the two disks of box. The record has each file compressed, in base64."""
    for name, packed in json.loads(RELEASED.read_text()).items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(zlib.decompress(base64.b64decode(packed)))


def backdate(backup: pathlib.Path, days: int) -> pathlib.Path:
    """Gives a backup the date and the name that it would have at that age. It loses its sequence number, as if
    0.7.0 had written it."""
    then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - days * 86400))
    head, *rows, _ = backup.read_bytes().splitlines(keepends=True)
    fields = json.loads(head)
    fields.pop("sequence", None)
    body = b"".join([json.dumps(fields | {"taken_at": then}).encode(), b"\n", *rows])
    end = {"lines": len(rows) + 1, "sha256": hashlib.sha256(body).hexdigest()}
    backup.write_bytes(body + json.dumps(end).encode() + b"\n")
    name = backup.name.replace(fields["taken_at"].replace(":", ""), then.replace(":", ""))
    return backup.rename(backup.with_name(name))
