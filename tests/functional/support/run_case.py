# SPDX-License-Identifier: Apache-2.0
"""Provides the base of tests of sf run: a home with an SSH key, a working folder, and the tiny guest."""
import pathlib
import re
import subprocess
import tempfile

from support.case import guest
from support.cluster import SF, wait_for
from support.sf_program import SfTest

FAILED = 125


def without_waits(said):
    """Removes the lines of a job that has come before the next member of its group."""
    return re.sub(r"(?m)^sf: no instance of group .*; waiting for a member\n", "", said)


class RunTest(SfTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.tiny = cls.images.offer("/run/tiny.qcow2", guest("tiny"))
        # If a guest answers before its host keys are known, ssh notes them. It would use the home folder that
        # /etc/passwd names, whatever HOME says, so a wrapper gives it a file of the test.
        cls.tools = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.tools / "config").write_text(f"UserKnownHostsFile {cls.tools}/known_hosts\n")
        (cls.tools / "ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F {cls.tools}/config "$@"\n')
        (cls.tools / "ssh").chmod(0o755)

    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def environment(self, client=None, **more):
        path = f"{self.tools}:{super().environment(client)['PATH']}"
        # On a busy machine, an emulated kernel is silent for more than the minute that sf ssh waits by default.
        settings = {"HOME": str(self.home), "PATH": path, "SHAKENFIST_ASYNC": "block"}
        return super().environment(client, **{**settings, **more})

    def start(self, *words, **environment):
        process = subprocess.Popen([SF, "run", *words], env=self.environment(**environment), cwd=self.here,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def job(self, *words, stdin=b"", **environment):
        """Returns the exit status, standard output, and standard error."""
        process = self.start(*words, **environment)
        output, errors = process.communicate(stdin, timeout=1200)
        return process.returncode, output, errors.decode()

    def on_tiny(self, *words, **options):
        return self.job(self.tiny, "--memory", "128", *words, **options)

    def named(self, name):
        return [one for one in self.client.call("GET", "/instances") if one["name"] == name]

    def wait_created(self, name):
        return self.client.wait(wait_for(lambda: self.named(name), 60, f"{name} exists")[0]["uuid"], "created")

    def wait_gone(self, name, seconds=30):
        wait_for(lambda: not self.named(name), seconds, f"{name} is deleted")

    def script(self, text):
        """Returns the flag for user data that runs `text`."""
        (self.here / "script").write_text(f"#!/bin/sh\n{text}\n")
        return "-u", "script"
