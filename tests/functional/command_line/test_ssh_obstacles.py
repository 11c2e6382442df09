# SPDX-License-Identifier: Apache-2.0
"""sf ssh meets an SSH server that refuses for a while, host keys that come late, and settings of the user's ssh. A
folder stands in for the guest."""

import threading

from support.cluster import gate
from support.folder_guest import INSTANCE, FolderGuestTest

pytestmark = gate
REFUSAL = b"Not allowed at this time\r\n"


class Obstacles(FolderGuestTest):
    def settings_of_ssh(self, config: str, *words: str) -> list[str]:
        """Returns the settings with which the real ssh would connect."""
        (self.here / "config").write_text(config)
        self.install("bin/ssh", '#!/bin/sh\nexec /usr/bin/ssh -G -F config "$@"')
        status, said = self.outcome("sf", "ssh", *words)
        self.assertEqual(0, status, said)
        return said.splitlines()

    def test_it_explains_a_penalty_once_and_waits_for_its_end(self) -> None:
        self.install("bin/ssh", "#!/bin/sh\necho logged in")
        greetings = [b"SSH-", REFUSAL, REFUSAL]
        self.server.greet = greetings.pop
        status, said = self.outcome("sf", "ssh", "box", "true")
        self.assertRegex(f"{status} {said}", r"\A0 [^\n]*box: [^\n]*after failed logins[^\n]*\nlogged in\n\Z")
        self.assertEqual([], greetings)

    def test_it_names_a_penalty_without_waiting_on_request(self) -> None:
        self.server.greet = lambda: REFUSAL
        self.assertIn("after failed logins", self.outcome("sf", "--async", "continue", "ssh", "box", "true")[1])

    def test_it_waits_for_host_keys_that_follow_the_server(self) -> None:
        def greet() -> bytes:
            threading.Timer(0.3, setattr, (self.server, "instance", INSTANCE)).start()
            return b"SSH-"

        self.server.greet = greet
        for user, boot in ((None, "unknown"), ("me", "unknown"), ("me", "complete")):
            with self.subTest(user=user, boot=boot):
                login = {"user": user, "host_keys": [], "boot": boot, "from_agent": False}
                self.server.instance = {**INSTANCE, "login": login}
                self.assertIn("stricthostkeychecking true", self.settings_of_ssh("", "box", "true"))

    def test_a_guest_that_never_shows_its_keys_is_still_reached(self) -> None:
        self.server.instance = {**INSTANCE, "login": {**INSTANCE["login"], "host_keys": []}}
        self.assertIn("stricthostkeychecking accept-new", self.settings_of_ssh("", "box", "true"))

    def test_settings_for_all_hosts_do_not_break_the_tunnel(self) -> None:
        config = "Host *\n RemoteCommand tmux\n AddressFamily inet6\n"
        for words, keeps_command in ((["box"], True), (["box", "true"], False), (["-N", "box"], False)):
            settings = self.settings_of_ssh(config, *words)
            self.assertIn("addressfamily any", settings)
            self.assertEqual(keeps_command, "remotecommand tmux" in settings, words)
