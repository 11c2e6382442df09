# SPDX-License-Identifier: Apache-2.0
"""A port on a test host that leads to another server, with the delay of a long line."""

import contextlib
import socket
import threading
import time


class FarLine:
    """Each answer of `server` arrives `delay` seconds late."""

    def __init__(self, listener: socket.socket, server: tuple[str, int], delay: float) -> None:
        self.listener, self.server, self.delay = listener, server, delay
        listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self) -> None:
        with contextlib.suppress(OSError):  # close() ends it.
            while client := self.listener.accept()[0]:
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with client, socket.create_connection(self.server) as server:
            requests = threading.Thread(target=self.copy, args=(client, server, False), daemon=True)
            requests.start()
            self.copy(server, client, True)
            requests.join()

    def copy(self, source: socket.socket, target: socket.socket, is_delayed: bool) -> None:
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 20):
                time.sleep(self.delay * is_delayed)
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
