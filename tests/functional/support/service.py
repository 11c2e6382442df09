# SPDX-License-Identifier: Apache-2.0
"""A node that is started and restarted as by systemd."""

import os
import signal

from support.cluster import Node


class Service(Node):
    def environment(self, options: dict | None = None, **variables: str) -> dict[str, str]:
        """Nobody listens at that socket, which the daemon tolerates."""
        return super().environment(options, NOTIFY_SOCKET=f"{self.options['STORAGE_PATH']}/notify", **variables)

    def stop_for_restart(self) -> int:
        os.kill(self.pid, signal.SIGINT)
        return self.ended()
