# SPDX-License-Identifier: Apache-2.0
"""A client that is generated from /openapi.json compiles strictly, and works."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from support.cluster import slow
from support.sf_program import SfTest

# openapi-typescript needs TypeScript 5.
PACKAGES = ("openapi-typescript@7.13.0", "openapi-fetch@0.17.0", "typescript@5.9.3")


@slow
@unittest.skipUnless(shutil.which("npm"), "needs npm")
class Generated(SfTest):
    def test_a_typescript_client_creates_an_instance(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(pathlib.Path(__file__).parent / "generated/client.ts", folder)
        (folder / "package.json").write_text('{"type": "module", "engines": {"node": ">=26"}}')
        (folder / "api.json").write_text(json.dumps(self.client.call("GET", "/openapi.json")))
        for words in (("npm", "install", "--ignore-scripts", "--engine-strict", *PACKAGES),
                      "npx openapi-typescript api.json -o api.ts".split(),
                      "npx tsc --strict --noEmit --target esnext --module nodenext client.ts".split()):
            done = subprocess.run(words, cwd=folder, text=True, capture_output=True, timeout=600)
            self.assertEqual(0, done.returncode, done)
        said = subprocess.check_output(["node", "client.ts"], cwd=folder, env=self.environment(), text=True,
                                       timeout=120)
        self.assertEqual("typed 1\n", said)
        self.client.wait("typed", "created")
