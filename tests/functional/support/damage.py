# SPDX-License-Identifier: Apache-2.0
"""Damages stored files in place, as a failing disk does."""

import hashlib
import http.client
import os


def change_byte(path, at):
    with path.open("r+b") as file:
        byte, = os.pread(file.fileno(), 1, at)
        os.pwrite(file.fileno(), bytes([byte ^ 1]), at)


def change_mark(path, mark):
    change_byte(path, path.read_bytes().index(mark))


def truncate(path):
    os.truncate(path, min(1000, path.stat().st_size // 2))


def is_good(blob_file):
    return blob_file.exists() and hashlib.sha256(blob_file.read_bytes()).hexdigest() == blob_file.name


def download(client, blob):
    """Returns None unless the download completes."""
    try:
        answer = client.request("GET", f"/blobs/{blob}/data")
    except (http.client.IncompleteRead, ConnectionError):
        return None
    return answer.data if answer.status == 200 else None
