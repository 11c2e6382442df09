# SPDX-License-Identifier: Apache-2.0
"""Runs Debian's Docker with its defaults in the Debian guest, in a job of the driver for GitLab."""

from support.cluster import ROOT, slow, wait_for
from support.deaf_server import BYTES, deaf_server
from support.debian_case import DebianTest

# GitLab's stages begin and end like this.
STAGE = """set -eo pipefail
tar -c -C /usr bin/busybox | sudo docker import - box >/dev/null
sudo docker run box busybox sh -c 'cat /sys/class/net/eth0/mtu; timeout 120 wget -qO- {url} | wc -c'
exit 0
"""


@slow
class Docker(DebianTest):
    release = "13-docker"

    def test_a_container_downloads_from_a_server_that_hears_no_icmp(self) -> None:
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/reach",
                        {"reach": ["internet", self.bed.settings["BED_INFRA"]]})
        self.addCleanup(self.shell, "sf group delete ci")
        self.shell(f"sf group create ci {self.debian} -n sf-jobs --async continue")
        member, = wait_for(lambda: self.client.call("GET", "/instances"), 60, "the member exists")
        self.wait_login(member["uuid"], boot="complete")
        # Without room in the quota, the group boots no second machine.
        self.admin.call("PUT", f"/auth/namespaces/{self.client.namespace}/limits", {"cpus": 1})
        (self.folder / "job").write_text('{"id": 1}')
        (self.folder / "stage").write_text(STAGE.format(url=self.enterContext(deaf_server(self.bed))))
        said = self.shell(f"""export JOB_RESPONSE_FILE=../job BUILD_FAILURE_EXIT_CODE=41 SYSTEM_FAILURE_EXIT_CODE=42
            PATH+=':{ROOT}/node/package/ci'
            gitlab prepare ci; gitlab run ../stage step_script; gitlab cleanup""")
        self.assertEqual(["1500", str(BYTES)], said.splitlines()[-2:], said)
