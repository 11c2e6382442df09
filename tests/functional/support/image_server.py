# SPDX-License-Identifier: Apache-2.0
"""A web server that offers images in all the ways that tests need: complete, slow, truncated, or
with a wrong length. It records every answer. It runs in the test's own process, so that a test can
change the answers at any time."""

import email.utils
import hashlib
import http.server
import threading
import time


class Script:
    """The answer for one path. Subclasses implement `answer`, which controls the connection."""

    def __init__(self, data=b""):
        self.data = data

    def answer(self, request):
        raise NotImplementedError


class Whole(Script):
    """Sends the whole file with an ETag, or only its rest if the client asks for that. A client
    that already has the file gets 304."""

    def answer(self, request):
        etag = f'"{hashlib.sha256(self.data).hexdigest()[:16]}"'
        if request.headers.get("If-None-Match") == etag:
            return request.begin(304, {"ETag": etag})
        start = 0
        if request.headers.get("If-Range") == etag:
            start = int(request.headers["Range"].removeprefix("bytes=").rstrip("-"))
        headers = {"Content-Length": len(self.data) - start, "ETag": etag}
        if start:
            headers["Content-Range"] = f"bytes {start}-{len(self.data) - 1}/{len(self.data)}"
        request.begin(206 if start else 200, headers)
        self.send(request, self.data[start:])

    def send(self, request, data):
        request.wfile.write(data)


class Dated(Script):
    """Sends the file with a date, in seconds since the epoch, and no ETag. A client whose file is at least as new
    gets 304."""

    def __init__(self, data, modified):
        super().__init__(data)
        self.modified = modified

    def answer(self, request):
        since = request.headers.get("If-Modified-Since")
        if since and email.utils.parsedate_to_datetime(since).timestamp() >= self.modified:
            return request.begin(304, {})
        request.begin(200, {"Content-Length": len(self.data),
                            "Last-Modified": email.utils.formatdate(self.modified, usegmt=True)})
        request.wfile.write(self.data)


class Slow(Whole):
    """The whole file, but over several seconds."""

    def __init__(self, data, seconds):
        super().__init__(data)
        self.seconds = seconds

    def send(self, request, data):
        pieces = max(1, int(self.seconds * 5))
        size = len(data) // pieces + 1
        for at in range(0, len(data), size):
            request.wfile.write(data[at:at + size])
            time.sleep(self.seconds / pieces)


class Held(Whole):
    """Sends half of the file, and the rest after release() or the end of the context. A few bytes drip meanwhile, so
    that no timeout ends the download."""

    DROP = 8

    def __init__(self, data):
        super().__init__(data)
        self.released = threading.Event()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.release()

    def release(self):
        self.released.set()

    def send(self, request, data):
        sent = len(data) // 2
        request.wfile.write(data[:sent])
        while sent < len(data) and not self.released.wait(0.1):
            request.wfile.write(data[sent:sent + self.DROP])
            sent += self.DROP
        request.wfile.write(data[sent:])


class Half(Script):
    """Announces the length of the whole file, but ends after half of it, every time."""

    def answer(self, request):
        request.begin(200, {"Content-Length": len(self.data)})
        request.wfile.write(self.data[:len(self.data) // 2])


class Stall(Script):
    """Sends half of the file, and then nothing for ten minutes."""

    def answer(self, request):
        request.begin(200, {"Content-Length": len(self.data)})
        request.wfile.write(self.data[:len(self.data) // 2])
        request.server.closing.wait(600)


class Status(Script):
    def __init__(self, status, **headers):
        super().__init__()
        self.status = status
        self.headers = headers

    def answer(self, request):
        request.begin(self.status, {"Content-Length": 0, **self.headers})


class Lie(Script):
    """Sends a wrong length of the body."""

    def __init__(self, data, length):
        super().__init__(data)
        self.length = length

    def answer(self, request):
        request.begin(200, {"Content-Length": self.length})
        request.wfile.write(self.data)


class Request(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with self.server.lock:
            script = self.server.scripts.get(self.path)
        try:
            (script or Status(404)).answer(self)
        except OSError:
            pass  # the client closed the connection

    def begin(self, status, headers):
        with self.server.lock:
            self.server.answers.append((self.path, status))
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.flush()

    def log_message(self, *_):
        pass


class ImageServer(http.server.ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, address):
        super().__init__((address, 0), Request)
        self.lock = threading.Lock()
        self.closing = threading.Event()
        self.scripts = {}  # by path
        self.answers = []  # (path, status), in order
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def offer(self, path, script):
        """Answers `path` with this script, or with these bytes, from now on. Returns the URL."""
        with self.lock:
            self.scripts[path] = Whole(script) if isinstance(script, bytes) else script
        return f"http://{self.server_address[0]}:{self.server_address[1]}{path}"

    def withdraw(self, path):
        with self.lock:
            del self.scripts[path]

    def statuses(self, path):
        """The status of each request for this path."""
        with self.lock:
            return [status for asked, status in self.answers if asked == path]

    def close(self):
        self.closing.set()
        self.shutdown()
        self.server_close()
