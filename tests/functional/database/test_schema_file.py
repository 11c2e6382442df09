# SPDX-License-Identifier: Apache-2.0
"""The schema for readers, which is generated from the steps. This test needs no cluster."""

import subprocess
import unittest

from support import manual
from support.cluster import core

pytestmark = core
STORE = manual.ROOT / "node/store"


class SchemaFile(unittest.TestCase):
    def test_it_is_current(self) -> None:
        generated = subprocess.check_output([STORE / "print-schema"], text=True)
        self.assertEqual((STORE / "schema.sql").read_text().splitlines(), generated.splitlines(),
                         "node/store/schema.sql is stale: cmake --build --preset test --target schema")
