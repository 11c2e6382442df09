# SPDX-License-Identifier: Apache-2.0
"""A relay between a node and the libvirtd of its test host, which can hold back calls."""

import contextlib
import os
import socket
import struct
import threading

# Procedures of libvirt's remote protocol.
DEFINE, SUSPEND, LIST, BEGIN_BACKUP = 11, 34, 344, 421
HEADER = struct.Struct(">I8xI")  # the length of a message, and its procedure


class LibvirtRelay:
    def __init__(self, path, target):
        self.path, self.target = path, target
        self.procedure = None
        self.held, self.released = threading.Event(), threading.Event()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        os.unlink(self.path)

    @contextlib.contextmanager
    def holding(self, procedure):
        """Calls of `procedure` arrive only after the context. Yields a function that tells whether one is held."""
        self.held.clear()
        self.released.clear()
        self.procedure = procedure
        try:
            yield self.held.is_set
        finally:
            self.procedure = None
            self.released.set()

    def accept(self):
        with contextlib.suppress(OSError):
            while client := self.listener.accept()[0]:
                server = socket.socket(socket.AF_UNIX)
                server.connect(self.target)
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source, sink):
        with source, contextlib.suppress(OSError):
            while header := source.recv(HEADER.size, socket.MSG_WAITALL):
                length, procedure = HEADER.unpack(header)
                message = header + source.recv(length - HEADER.size, socket.MSG_WAITALL)
                if procedure == self.procedure:
                    threading.Thread(target=self.send_late, args=(sink, message), daemon=True).start()
                else:
                    sink.sendall(message)
            sink.shutdown(socket.SHUT_RDWR)

    def send_late(self, sink, message):
        self.held.set()
        self.released.wait()
        with contextlib.suppress(OSError):
            sink.sendall(message)
