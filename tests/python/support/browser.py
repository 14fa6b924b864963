"""Debian's Chromium, without a window, for tests of pages. Playwright drives it."""

from __future__ import annotations

import shutil
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from playwright.sync_api import Page

FLAGS = [
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
PATIENCE = 300  # seconds, for a slow machine
READY = "document.documentElement.dataset.ready || document.getElementById('run')?.textContent"


class Browser:
    """A browser of its own, with one `page`. `requests` are the addresses that the page has asked for,
    `errors` what its scripts and its policy complained of.
    """

    page: Page

    def __init__(self, *flags: str) -> None:
        program = shutil.which("chromium") or shutil.which("chromium-browser")
        if program is None:
            pytest.skip("there is no chromium here: apt install chromium")
        reason = "there is no playwright here: pip install playwright"
        self._playwright = pytest.importorskip("playwright.sync_api", reason=reason).sync_playwright().start()
        self._chromium = self._playwright.chromium.launch(executable_path=program, args=[*FLAGS, *flags])
        self.requests: list[str] = []
        self.errors: list[str] = []
        self.visit()

    def visit(self, **device: Any) -> None:
        """Replaces the page by that of a new visitor. `device` has options of Playwright's contexts."""
        for context in self._chromium.contexts:
            context.close()
        self.page = self._chromium.new_page(**device)
        self.page.set_default_timeout(PATIENCE * 1000)
        self.page.on("request", lambda request: self.requests.append(request.url))
        self.page.on("pageerror", lambda error: self.errors.append(error.stack or error.message))
        self.page.on("console", lambda line: self.errors.append(line.text) if line.type == "error" else None)
        self._session = self.page.context.new_cdp_session(self.page)

    def call(self, method: str, **parameters: Any) -> Any:
        """A command of the DevTools protocol, and its answer."""
        return self._session.send(method, parameters)

    def open(
        self, path: Path, width: int = 1320, height: int = 900, dark: bool = False, address: str = ""
    ) -> None:
        """Opens a file, and waits until its view is there."""
        self.page.goto("about:blank")
        self.requests.clear()
        self.errors.clear()
        self.page.emulate_media(color_scheme="dark" if dark else "light")
        self.page.set_viewport_size({"width": width, "height": height})
        self.page.goto(path.as_uri() + address)
        self.wait(READY)

    def run(self, script: str) -> Any:
        """The value of an expression in the page, as data. Unlike `page.evaluate`, it calls no function."""
        answer = self.call("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def wait(self, condition: str) -> None:
        """Waits until an expression is true, even if the browser loads another page meanwhile."""
        from playwright.sync_api import Error

        for _ in range(PATIENCE * 100):
            try:
                if self.run(f"Boolean({condition})"):
                    return
            except Error as error:
                if "navigated" not in error.message:  # the old page is gone, and answers no more
                    raise
            assert not self.errors, self.errors
            time.sleep(0.01)
        raise TimeoutError(condition)

    def key(self, key: str) -> None:
        """Presses a key, with the view in focus."""
        self.page.focus(".view")
        self.page.keyboard.press(key)

    def picture(self, path: Path) -> None:
        """What it shows, as PNG."""
        self.page.screenshot(path=path)

    def close(self) -> None:
        """Ends the browser."""
        self._chromium.close()
        self._playwright.stop()
