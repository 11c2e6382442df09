# SPDX-License-Identifier: Apache-2.0
"""Runs the real guest agent for instances of libvirt's test driver, on the sockets that QEMU would offer.
The agents are threads of this process, so tests give them only paths in `directory`."""

import contextlib
import importlib.util
import json
import os
import pathlib
import socket
import threading

from support.client import DEADLINE
from support.cluster import ROOT, Node


class SocketAgents:
    def __init__(self, directory: pathlib.Path) -> None:
        specification = importlib.util.spec_from_file_location("guest_agent", ROOT / "images/agent/guest_agent.py")
        self.module = importlib.util.module_from_spec(specification)
        specification.loader.exec_module(self.module)
        self.module.CLOUD_INIT = str(directory)
        for name in ("LOGIN_USER", "HOST_KEYS", "FIRST_PASSWORD", "START_USER_MANAGER"):
            setattr(self.module, name, str(directory / name))
        self.module.login_user = lambda: "root"
        (directory / "result.json").write_text(json.dumps({"v1": {"errors": []}}))
        self.started: set[str] = set()

    def start(self, node: Node, instance: str) -> None:
        """Starts the agent of a built instance. The agent ends when the node disconnects."""
        self.started.add(instance)
        storage = f"{node.bed.proc(node.host)}/root{node.options['STORAGE_PATH']}"
        directory = os.open(f"{storage}/instances/{instance}", os.O_PATH)
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(f"/proc/self/fd/{directory}/sf-agent.sock")  # The whole path is too long for a socket.
        os.close(directory)
        listener.listen()
        listener.settimeout(DEADLINE)
        threading.Thread(target=self.serve, args=(listener,), daemon=True).start()

    def serve(self, listener: socket.socket) -> None:
        class Agent(self.module.Agent):
            def take_packets(self) -> list:
                if not self.received:
                    raise ConnectionResetError
                return super().take_packets()

        with contextlib.suppress(OSError), listener, listener.accept()[0] as port:
            Agent(port.fileno()).serve(gives_way=False)
