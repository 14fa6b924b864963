"""Serves the page on the loopback interface.

Each connection has a thread, because browsers open connections that they do not use. The caller's thread
answers the requests, because only it may run the user's code.
"""

from __future__ import annotations

import queue
import re
import secrets
import socket
import socketserver
import sys
import tempfile
import threading
import webbrowser
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from quorate._play.session import Answer

REQUEST_BYTES_MAX = 1 << 20
REQUEST_SECONDS_MAX = 10.0  # until a whole request has arrived
CONNECTIONS_MAX = 32
_HOSTS = re.compile(r"(127\.0\.0\.1|localhost|\[::1\])(:[0-9]+)?")  # a forwarded port has another number
_PAUSE = 0.1  # seconds between two looks for Ctrl-C, which interrupts no wait on Windows
ON_END: list[Callable[[Answer], None]] = []  # `quorate play` prints the script of each session


class Server(socketserver.ThreadingTCPServer):
    """Puts each request into `asked`, with the queue for its answer."""

    daemon_threads = True

    def __init__(self, page: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.page = page
        self.secret = f"/{secrets.token_urlsafe(16)}/"
        self.address = f"http://127.0.0.1:{self.server_address[1]}{self.secret}"
        self.asked: queue.Queue[tuple[str, queue.Queue[str]]] = queue.Queue()
        self._room = threading.Semaphore(CONNECTIONS_MAX)

    def verify_request(self, request: Any, client_address: Any) -> bool:
        return self._room.acquire(blocking=False)

    def finish_request(self, request: Any, client_address: Any) -> None:
        try:
            with suppress(OSError):  # the browser has gone
                super().finish_request(request, client_address)
        finally:
            self._room.release()


class _Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = REQUEST_SECONDS_MAX  # of each write
    disable_nagle_algorithm = True

    def handle(self) -> None:
        self._deadline = threading.Timer(REQUEST_SECONDS_MAX, self._hang_up)
        self._deadline.start()
        try:
            super().handle()
        finally:
            self._deadline.cancel()

    def _hang_up(self) -> None:
        with suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)

    def _reply(self, status: HTTPStatus, text: str, kind: str = "text/plain") -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", f"{kind}; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Cache-Control", "no-store")
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Content-Security-Policy", "frame-ancestors 'none'")
        self.end_headers()
        self.wfile.write(body)

    def _admits(self, name: str) -> bool:
        """Another site may point its own name at this address, but its requests have that name as Host."""
        has_secret = secrets.compare_digest(self.path.encode(), (self.server.secret + name).encode())
        if has_secret and _HOSTS.fullmatch(self.headers["Host"] or ""):
            return True
        self._reply(HTTPStatus.NOT_FOUND, "There is no such page. Open the address that Quorate has printed.")
        return False

    def do_GET(self) -> None:
        if self._admits(""):
            self._reply(HTTPStatus.OK, self.server.page, "text/html")

    def do_POST(self) -> None:
        if not self._admits("ask"):
            return
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or len(length) > 9 or int(length) > REQUEST_BYTES_MAX:
            why = "The request was refused: it needs a length of at most 1 MiB. Reload the page."
            self._reply(HTTPStatus.BAD_REQUEST, why)
            return
        request = self.rfile.read(int(length))
        self._deadline.cancel()
        if len(request) == int(length):
            answer: queue.Queue[str] = queue.Queue()
            self.server.asked.put((request.decode(errors="replace"), answer))
            self._reply(HTTPStatus.OK, answer.get(), "application/json")

    def log_message(self, format: str, *args: Any) -> None:
        """A log would show the secret."""


@contextmanager
def _redirection(address: str) -> Iterator[str]:
    """The URL of a private file that leads to the address. All users can read the browser's command line."""
    with tempfile.TemporaryDirectory(prefix="quorate-play-", ignore_cleanup_errors=True) as folder:
        file = Path(folder, "play.html")
        text = f'<!doctype html><meta http-equiv="refresh" content="0;url={address}">'
        text += f'<a href="{address}">Play</a>'
        file.write_text(text, encoding="utf-8", newline="\n")
        yield file.as_uri()


def serve(page: str, answer: Answer) -> None:
    """Opens the page in the browser, and answers its requests until Ctrl-C."""
    with Server(page) as server, _redirection(server.address) as url, suppress(KeyboardInterrupt):
        threading.Thread(target=server.serve_forever, args=(_PAUSE,), daemon=True).start()
        try:
            print(f"quorate: the page is at {server.address} until Ctrl-C", file=sys.stderr, flush=True)
            threading.Thread(target=webbrowser.open, args=(url,), daemon=True).start()
            while True:
                with suppress(queue.Empty):
                    request, answered = server.asked.get(timeout=_PAUSE)
                    answered.put(answer(request))
        finally:
            server.shutdown()
    for notify in ON_END:
        notify(answer)
