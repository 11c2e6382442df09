# SPDX-License-Identifier: Apache-2.0
"""Elapsed time in tests. An ordinary case never judges it, because the machine may be slow and busy.

A promised time, or one that tells a hint from a periodic pass, stands in `within` or `check_time`. Only a case with
the mark `timed` enforces it. Such a case often just calls an ordinary one.
"""

import contextlib
import contextvars
import functools
import time

from support.client import SLOW
from support.cluster import alone

ENFORCED = contextvars.ContextVar("enforced", default=False)


def timed(test):
    """Marks a test method that enforces promised times, and therefore runs alone."""
    @functools.wraps(test)
    def enforcing(self):
        before = ENFORCED.set(True)
        try:
            test(self)
        finally:
            ENFORCED.reset(before)
    return alone(enforcing)


def check_time(seconds, limit, what):
    if ENFORCED.get() and seconds > limit * SLOW:
        raise AssertionError(f"{seconds:.1f} s, but the limit is {limit * SLOW} s: {what}")


@contextlib.contextmanager
def within(limit, what="the time of this block"):
    began = time.monotonic()
    yield
    check_time(time.monotonic() - began, limit, what)
