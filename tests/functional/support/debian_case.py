# SPDX-License-Identifier: Apache-2.0
"""Provides the base of tests with a Debian that has none of our software inside. Each boot takes minutes without
KVM."""

import os
import pathlib
import subprocess
import tempfile

from support.case import guest
from support.cluster import SF, wait_for
from support.sf_program import SfTest

BOOT_SECONDS = 1200


class DebianTest(SfTest):
    release = 13

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.debian = cls.images.offer(f"/debian{cls.release}.qcow2", guest(f"debian{cls.release}"))

    @classmethod
    def shell(cls, script, home="owner", status=0):
        """Runs a script that finds `sf` and its settings, in a home that is empty at its first use. Returns its
        output and its errors."""
        (cls.folder / home).mkdir(exist_ok=True)
        environment = {"PATH": f"{SF.parent}:{os.environ['PATH']}", "HOME": str(cls.folder / home),
                       "SHAKENFIST_API_URL": cls.node.url, "SHAKENFIST_NAMESPACE": cls.client.namespace,
                       "SHAKENFIST_KEY": cls.client.key, "SHAKENFIST_ASYNC": "block"}
        done = subprocess.run(["bash", "-ec", script], env=environment, cwd=cls.folder / home, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=3 * BOOT_SECONDS, check=False)
        if done.returncode != status:
            raise AssertionError(f"{script}\nhas ended with {done.returncode}:\n{done.stdout}")
        return done.stdout

    @classmethod
    def wait_login(cls, name, **expected):
        """Waits until the instance shows these fields of its login, and returns it."""
        def shown():
            login = cls.client.show(name)["login"] or {}
            return expected.items() <= login.items() and login
        return wait_for(shown, BOOT_SECONDS, f"the login of {name} has {expected}",
                        lambda: f"{cls.client.console(name)[-8000:]}\n{cls.client.show(name)}")
