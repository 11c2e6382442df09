# SPDX-License-Identifier: Apache-2.0
"""Tests the scripts of node/package/ci with real machines. The CI services and their runners are stand-ins."""
import http.server
import json
import os
import pathlib
import signal
import subprocess
import threading

from support.client import DEADLINE
from support.cluster import gate, slow, wait_for
from support.folder_guest import FolderGuestTest
from support.run_case import FAILED, RunTest, without_waits

pytestmark = gate
SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "node/package/ci"
LASTING, FOR_ONE_JOB = "lasting-token", "one-job-token"
BUILD_FAILURE, SYSTEM_FAILURE = 41, 42
GITHUB_RUNNERS, FORGEJO_RUNNERS = "/repos/ann/app/actions/runners", "/api/v1/repos/ann/app/actions/runners"

# Each stand-in runner prints what it has got, and all that a job could read about processes. GitHub's never ends,
# unless its configuration says how. Like the real one, it exits with 0 after a crash.
STAND_IN_RUNNERS = r"""
mkdir -p /opt/actions-runner
cat >/opt/actions-runner/run.sh <<'END'
#!/bin/sh
exec 2>/dev/null
case $ACTIONS_RUNNER_INPUT_JITCONFIG in
  crash) exit 0 ;;
  job) mkdir -p "${0%/*}/_diag"; exec touch "${0%/*}/_diag/Worker_1.log" ;;
esac
echo "$ACTIONS_RUNNER_INPUT_JITCONFIG $(cat /boot/built) $(cat /proc/*/environ /proc/*/cmdline | tr '\0\n' '  ')"
sleep 600
END
cat >/bin/forgejo-runner <<'END'
#!/bin/sh
echo "$(cat "${4#file://}") $*"
cat /proc/*/environ /proc/*/cmdline | tr '\0' ' '
END
printf '#!/bin/sh\nexec sh "$@"\n' >/bin/bash
chmod +x /opt/actions-runner/run.sh /bin/forgejo-runner /bin/bash
"""


def first_line(process):
    return next(filter(without_waits, process.stdout), "")


class StandInService(http.server.BaseHTTPRequestHandler):
    """Registers and removes runners as GitHub and Forgejo do."""

    def answer(self, status, body=None):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode() if body else b"")

    def is_allowed(self):
        scheme = "token" if self.path.startswith("/api/v1/") else "Bearer"
        return self.headers["Authorization"] == f"{scheme} {LASTING}"

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if not self.is_allowed():
            return self.answer(401, {"message": "wrong token"})
        runners, answer = {
            f"{GITHUB_RUNNERS}/generate-jitconfig": (
                GITHUB_RUNNERS, {"runner": {"id": 7}, "encoded_jit_config": self.server.configuration}),
            FORGEJO_RUNNERS: (FORGEJO_RUNNERS, {"id": 7, "uuid": "uuid-7", "token": FOR_ONE_JOB})}[self.path]
        self.server.requests.append(request)
        self.server.registered.add(f"{runners}/7")
        return self.answer(201, answer)

    def do_DELETE(self):
        if not self.is_allowed():
            return self.answer(401)
        self.server.registered.discard(self.path)
        return self.answer(204)

    def log_message(self, *_):
        pass


class GitLabStages(FolderGuestTest):
    """The guest is a folder with the real bash. test_docker runs a job in a Debian."""

    def test_a_stage_has_the_profile_and_its_own_status_whatever_the_logout_does(self):
        (self.there / ".profile").write_text("greet() { echo hello; }\n")
        (self.there / ".bash_logout").write_text("false\n")
        self.assertEqual((0, ""), self.shell("mkdir job.sf; echo box >job.sf/name; touch job.sf/key"))
        for command, status in (("greet", 0), ("greet; exit 3", BUILD_FAILURE)):
            (self.here / "stage").write_text(f"set -eo pipefail\n: | eval '{command}'\nexit 0\n")
            self.assertEqual((status, "hello\n"), self.outcome(
                SCRIPTS / "gitlab", "run", "stage", "step_script", HOME=self.there, JOB_RESPONSE_FILE="job",
                BUILD_FAILURE_EXIT_CODE=str(BUILD_FAILURE), BUILD_EXIT_CODE_FILE="status"))
        self.assertEqual("3\n", (self.here / "status").read_text())

    def test_a_cancelled_stage_runs_its_traps_before_the_script_ends(self):
        self.assertEqual((0, ""), self.shell("mkdir job.sf; echo box >job.sf/name; touch job.sf/key"))
        (self.here / "stage").write_text("trap 'sleep 1; touch trapped' TERM; sh -c 'echo begun; exec sleep 100'")
        stage = self.start(SCRIPTS / "gitlab", "run", "stage", "step_script", HOME=self.there, JOB_RESPONSE_FILE="job",
                           BUILD_FAILURE_EXIT_CODE=str(BUILD_FAILURE))
        self.addCleanup(self.finish, stage)
        self.assertEqual("begun\n", stage.stdout.readline())
        os.killpg(stage.pid, signal.SIGTERM)
        self.assertEqual((BUILD_FAILURE, True), (stage.wait(DEADLINE), (self.there / "trapped").exists()))


class WithStandIns(RunTest):
    def setUp(self):
        super().setUp()
        self.service = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), StandInService))
        self.service.requests, self.service.registered, self.service.configuration = [], set(), FOR_ONE_JOB
        threading.Thread(target=self.service.serve_forever).start()
        self.addCleanup(self.service.shutdown)
        self.url = f"http://127.0.0.1:{self.service.server_port}"
        self.job_file = self.here / "response.json"
        self.job_file.write_text('{"id": 12}')

    def launch(self, *words, **more):
        environment = self.environment(**{
            "GITHUB_TOKEN": LASTING, "FORGEJO_TOKEN": LASTING, "JOB_RESPONSE_FILE": str(self.job_file),
            "BUILD_FAILURE_EXIT_CODE": str(BUILD_FAILURE), "SYSTEM_FAILURE_EXIT_CODE": str(SYSTEM_FAILURE),
            "BUILD_EXIT_CODE_FILE": str(self.here / "status"), **more})
        process = self.enterContext(subprocess.Popen(
            words, env=environment, cwd=self.here, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        return process

    def ci(self, script, *words, **environment):
        """Returns the exit status, and output and errors together."""
        process = self.launch(SCRIPTS / script, *words, **environment)
        output = process.communicate(timeout=600)[0]
        return process.returncode, without_waits(output)

    def create_group(self, image):
        self.script(STAND_IN_RUNNERS)
        done = self.run_sf("group", "create", "ci", image, "--memory", "128", "-n", "sf-jobs",
                           "-u", str(self.here / "script"))
        self.assertEqual(0, done.returncode, done.stderr)
        self.addCleanup(self.sf, "group", "delete", "ci")

    def start_gitlab_runner(self):
        """Returns a stand-in runner that has prepared a job, and the name of the job's machine."""
        runner = self.launch("sh", "-c", '"$0" prepare ci; read -r line', SCRIPTS / "gitlab")
        said = first_line(runner)
        self.assertRegex(said, r"\AThe job runs on gitlab-12-\d+\.\n")
        return runner, said.split()[-1].rstrip(".")

    def gitlab_stage(self, text):
        (self.here / "stage").write_text(text)
        return self.ci("gitlab", "run", "stage", "step_script")

    def wait_unregistered(self):
        wait_for(lambda: not self.service.registered, 30, "the runner's registration is removed")

    def test_a_nightly_image_serves_a_job_of_each_stand_in_runner(self):
        # The first member idles on an empty disk, which saves a boot.
        self.sf("image", "add", "ci", self.empty)
        self.create_group("ci")
        (self.here / "setup").mkdir()
        (self.here / "setup/install.sh").write_text("echo tonight >/boot/built\n")
        status, said = self.ci("nightly", "ci", self.tiny, "--memory", "128", "--in", "setup", "--", "sh", "install.sh")
        self.assertEqual(0, status, said)
        self.check_github()
        self.check_forgejo()
        self.check_gitlab()

    def check_github(self):
        script = self.launch(SCRIPTS / "github", f"{self.url}/repos/ann/app", "ci", RUNNER_LABELS="x64, Linux")
        seen = first_line(script)
        self.assertRegex(seen, rf"\A{FOR_ONE_JOB} tonight ")
        for secret in (LASTING, self.client.key):
            self.assertNotIn(secret, seen)
        self.assertNotIn("-token", pathlib.Path(f"/proc/{script.pid}/cmdline").read_text())
        request = self.service.requests[-1]
        self.assertEqual((["ci", "linux", "self-hosted", "x64"], 1), (request["labels"], request["runner_group_id"]))
        self.assertTrue(self.service.registered and self.named(request["name"]))
        script.terminate()
        self.wait_gone(request["name"])
        self.wait_unregistered()

    def check_forgejo(self):
        status, seen = self.ci("forgejo", self.url, "repos/ann/app", "ci")
        self.assertEqual(0, status, seen)
        self.assertRegex(seen, rf"\A{FOR_ONE_JOB} one-job --wait --token-url file:///\S+ --url {self.url} "
                               r"--uuid uuid-7 --label ci:host\n")
        for secret in (LASTING, self.client.key):
            self.assertNotIn(secret, seen)
        self.assertIs(True, self.service.requests[-1]["ephemeral"])
        self.wait_gone(self.service.requests[-1]["name"])
        self.wait_unregistered()

    def check_gitlab(self):
        runner, name = self.start_gitlab_runner()
        self.assertEqual((0, ""), self.gitlab_stage("cp /boot/built sources"))
        self.assertEqual((BUILD_FAILURE, "tonight\n"), self.gitlab_stage("cat sources; exit 3"))
        self.assertEqual("3\n", (self.here / "status").read_text())
        self.assertEqual((0, ""), self.ci("gitlab", "cleanup"))
        self.wait_gone(name)
        self.assertIsNone(runner.poll())

    def test_mistakes_are_named_and_leave_nothing_at_the_stand_in_service(self):
        for words in (("github", f"{self.url}/repos/ann/app", "none"), ("forgejo", self.url, "repos/ann/app", "none")):
            status, said = self.ci(*words, GITHUB_TOKEN="wrong", FORGEJO_TOKEN="wrong")
            self.assertRegex(f"{status} {said}", r"(?s)\A1 .*wrong token")
            status, said = self.ci(*words)
            self.assertRegex(f"{status} {said}", rf"\A{FAILED} sf: .*none")
            self.wait_unregistered()
        self.assertEqual(2, len(self.service.requests))
        status, said = self.ci("gitlab", "prepare", "none")
        self.assertRegex(f"{status} {said}", rf"\A{SYSTEM_FAILURE} sf: .*none")
        self.assertEqual(SYSTEM_FAILURE, self.gitlab_stage("true")[0])
        self.assertEqual(FAILED, self.ci("nightly", "other", "no-such-image", "--", "true")[0])

    @slow
    def test_a_stand_in_for_githubs_runner_fails_after_a_pause_unless_it_has_done_a_job(self):
        self.create_group(self.tiny)
        words = "github", f"{self.url}/repos/ann/app", "ci"
        self.service.configuration = "crash"
        self.assertEqual((1, "the runner has ended without a job; this script fails in 1 s\n"),
                         self.ci(*words, RUNNER_FAILURE_PAUSE="1"))
        self.wait_unregistered()
        self.service.configuration = "job"
        self.assertEqual((0, ""), self.ci(*words))

    @slow
    def test_a_wait_is_logged_and_an_image_without_the_tools_is_named(self):
        self.assertEqual(0, self.run_sf("group", "create", "ci", self.empty, "--memory", "128",
                                        "-n", "sf-jobs").returncode)
        self.addCleanup(self.sf, "group", "delete", "ci")
        prepare = self.launch(SCRIPTS / "gitlab", "prepare", "ci")
        self.assertIn("waiting for a member", prepare.stdout.readline())
        self.assertEqual(0, self.run_sf("group", "set", "ci", "-d", self.tiny).returncode)
        self.assertIn("The image has no bash", prepare.communicate(timeout=600)[0])
        self.assertEqual(SYSTEM_FAILURE, prepare.returncode)
        status, said = self.ci("forgejo", self.url, "repos/ann/app", "ci", RUNNER_FAILURE_PAUSE="1")
        self.assertRegex(f"{status} {said}", r"\A127 .*not found\nthe runner has failed; this script fails in 1 s\n")
        self.wait_unregistered()

    @slow
    def test_nothing_is_left_two_minutes_after_sigkill_of_scripts_and_a_stand_in_runner(self):
        self.create_group(self.tiny)
        build = self.launch(SCRIPTS / "nightly", "killed", self.tiny, "--memory", "128", "--name", "builder", "--",
                            "sh", "-c", "echo begun; sleep 600")
        github = self.launch(SCRIPTS / "github", f"{self.url}/repos/ann/app", "ci")
        self.assertEqual("begun\n", build.stdout.readline())
        first_line(github)
        runner, name = self.start_gitlab_runner()
        names = ("builder", self.service.requests[-1]["name"], name)
        self.assertTrue(all(map(self.named, names)))
        for process in (build, github, runner):
            process.kill()
            self.assertEqual(-signal.SIGKILL, process.wait())
        wait_for(lambda: not self.service.registered and not any(map(self.named, names)), 120, "nothing is left")
        self.assertEqual([], list(self.here.glob("*.sf")))
