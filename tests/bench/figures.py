# SPDX-License-Identifier: Apache-2.0
"""Turns samples into the rows of a suite. table.py describes a row."""

import json
import statistics
import time


def now():
    """The clock of all samples, in milliseconds."""
    return time.monotonic() * 1000


class Figures:
    def __init__(self):
        self.rows = []

    def add(self, name, unit, ours, beside=None, theirs=None, target=None, least=None, times=None):
        """Adds a row. `ours` and `theirs` have one sample for each run. `target` is the maximum for
        our median, `least` is the minimum, and `times` is the maximum as a multiple of theirs."""
        ours_median = statistics.median(ours)
        theirs_median = statistics.median(theirs) if theirs else None
        if times is not None:
            target = round(times * theirs_median, 4)
        self.rows.append({
            "name": name, "unit": unit, "ours": round(ours_median, 4), "beside": beside,
            "theirs": round(theirs_median, 4) if theirs_median else None,
            "ratio": round(ours_median / theirs_median, 3) if theirs_median else None,
            "target": target if least is None else least,
            "met": ours_median <= target if target is not None
                   else ours_median >= least if least is not None else None,
            "runs": len(ours), "samples": list(ours), "their_samples": list(theirs or ())})

    def write(self, path):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(self.rows, indent=1) + "\n")
