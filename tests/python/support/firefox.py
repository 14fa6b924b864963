"""Debian's Firefox, without a window, for tests of pages: told what to do over a socket (Marionette)."""

from __future__ import annotations

import base64
import json
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

import pytest


class Firefox:
    """One page of a browser of its own."""

    def __init__(self, dark: bool = False) -> None:
        program = shutil.which("firefox-esr") or shutil.which("firefox")
        if program is None:
            pytest.skip("there is no firefox here: apt install firefox-esr")
        self.folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        profile = Path(self.folder.name)
        preferences = {"marionette.port": 0, "ui.systemUsesDarkTheme": int(dark)}
        lines = [f"user_pref({json.dumps(name)}, {value});" for name, value in preferences.items()]
        profile.joinpath("user.js").write_text("\n".join(lines))
        options = ["--headless", "--marionette", "--profile", self.folder.name]
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self._process = subprocess.Popen([program, *options], **quiet)  # type: ignore[call-overload]
        port = profile / "MarionetteActivePort"
        while not port.exists() or not port.read_text():
            assert self._process.poll() is None, "firefox has ended"
            time.sleep(0.02)
        self._socket = socket.create_connection(("127.0.0.1", int(port.read_text())))
        self._stream = self._socket.makefile("rb")
        self._number = 0
        self._read()
        self.call("WebDriver:NewSession")

    def call(self, command: str, **parameters: Any) -> Any:
        """One command, and its answer."""
        self._number += 1
        text = json.dumps([0, self._number, command, parameters]).encode()
        self._socket.sendall(b"%d:%s" % (len(text), text))
        _, _, error, answer = self._read()
        assert error is None, error
        return answer.get("value") if isinstance(answer, dict) and "value" in answer else answer

    def _read(self) -> Any:
        size = b""
        while (digit := self._stream.read(1)) != b":":
            assert digit, "firefox has ended"
            size += digit
        return json.loads(self._stream.read(int(size)))

    def open(self, address: str, width: int = 1280, height: int = 720) -> None:
        """Opens a page, and waits until it is ready."""
        self.call("WebDriver:SetWindowRect", width=width, height=height)
        self.call("WebDriver:Navigate", url=address)
        while not self.run("return document.documentElement.dataset.ready"):
            time.sleep(0.01)

    def run(self, script: str) -> Any:
        """What the body of a function returns. It sees the document, but no variables of its scripts."""
        return self.call("WebDriver:ExecuteScript", script=script, args=[])

    def press(self, keys: str) -> None:
        """Keys, one after the other, wherever the focus is."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("WebDriver:PerformActions", actions=[{"type": "key", "id": "keys", "actions": actions}])

    def picture(self, path: Path) -> None:
        """What it shows, as PNG."""
        path.write_bytes(base64.b64decode(self.call("WebDriver:TakeScreenshot", full=False)))

    def close(self) -> None:
        """Ends the browser."""
        self._process.terminate()
        self._process.wait()
        self._socket.close()
        self.folder.cleanup()
