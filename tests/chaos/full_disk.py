# SPDX-License-Identifier: Apache-2.0
"""Fills a file system without writing to it."""

import os
import pathlib
import shutil


def fill(filler: pathlib.Path, left: int = 0) -> None:
    """Grows the file until only `left` bytes are free. A second call takes the space that has become free since."""
    with open(filler, "ab") as file:
        end, step = file.tell(), shutil.disk_usage(filler).free - left
        while step >= 4096:  # The file system needs some space itself, so try half as much.
            try:
                os.posix_fallocate(file.fileno(), end, step)
                end, step = end + step, shutil.disk_usage(filler).free - left
            except OSError:
                step //= 2
