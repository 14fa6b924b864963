"""The server of c.play() answers only its own page."""

import http.client
import re
import socket
import sys
import threading
from pathlib import Path
from urllib.parse import urlsplit
from urllib.request import url2pathname

import pytest
from quorate._play import server as serving


@pytest.fixture
def server():
    with serving.Server("the page") as one:
        threading.Thread(target=one.serve_forever, args=(0.01,)).start()
        yield one
        one.shutdown()


def status_of(server, method, path, **headers):
    connection = http.client.HTTPConnection(*server.server_address)
    connection.request(method, path, headers=headers)
    with connection.getresponse() as response:
        return response.status


def test_it_needs_the_secret_and_its_own_host(server):
    assert server.server_address[0] == "127.0.0.1" and status_of(server, "GET", server.secret) == 200
    for method, name in (("GET", ""), ("POST", "ask")):
        assert status_of(server, method, f"/{name}") == 404
        assert status_of(server, method, server.secret + name, Host="other.invalid") == 404
    assert server.asked.empty()


@pytest.mark.parametrize(("host", "status"), [("localhost:1", 200), ("localhost.other.invalid:1", 404)])
def test_a_port_may_be_forwarded(server, host, status):
    assert status_of(server, "GET", server.secret, Host=host) == status


@pytest.mark.parametrize("length", [str(serving.REQUEST_BYTES_MAX + 1), "-1", "many"])
def test_it_limits_the_size(server, length):
    assert status_of(server, "POST", f"{server.secret}ask", **{"Content-Length": length}) == 400


def test_a_silent_connection_blocks_no_other_and_is_closed(server, monkeypatch):
    with socket.create_connection(server.server_address):
        assert status_of(server, "GET", server.secret) == 200
    monkeypatch.setattr(serving, "REQUEST_SECONDS_MAX", 0)
    monkeypatch.setattr(serving._Handler, "timeout", None)
    with socket.create_connection(server.server_address) as silent:
        assert silent.recv(1) == b""


@pytest.mark.slow
def test_the_browser_gets_a_private_file_instead_of_the_secret(monkeypatch):
    """All users of a host can read the browser's command line."""
    seen = {}

    def browser(url):
        file = Path(url2pathname(urlsplit(url).path))
        address = urlsplit(re.search(r'url=([^"]+)', file.read_text())[1])
        seen.update(url=url, file=file, secret=address.path, mode=file.parent.stat().st_mode)
        http.client.HTTPConnection(address.netloc).request("POST", f"{address.path}ask", b"{}")

    def answer(_):
        raise KeyboardInterrupt

    monkeypatch.setattr(serving.webbrowser, "open", browser)
    serving.serve("the page", answer)
    assert seen["url"].startswith("file:") and seen["secret"] not in seen["url"]
    assert sys.platform == "win32" or not seen["mode"] & 0o077
    assert not seen["file"].exists()
