"""A student at the offline site of `make lite`: a file server, and JupyterLab in Chromium."""

from __future__ import annotations

import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from textwrap import dedent
from typing import Any

from browser import Browser

Json = dict[str, Any]
PANEL = "window.jupyterapp?.shell.currentWidget"


class Server(ThreadingHTTPServer):
    """Serves a directory at `home`. It is also the browser's proxy, so it gets every request of pages and
    workers. It refuses those for other hosts, and lists them in `refused`.
    """

    request_queue_size = 128

    def __init__(self, directory: Path) -> None:
        super().__init__(("127.0.0.1", 0), partial(Handler, directory=str(directory)))
        self.home = f"http://127.0.0.1:{self.server_port}"
        self.sent: set[Path] = set()
        self.refused: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(SimpleHTTPRequestHandler):
    server: Server

    def parse_request(self) -> bool:
        if not super().parse_request():
            return False
        if not self.path.startswith(self.server.home + "/"):
            self.server.refused.append(self.path)
            self.send_error(403)
            return False
        self.path = self.path.removeprefix(self.server.home)
        return True

    def copyfile(self, source: Any, outputfile: Any) -> None:
        self.server.sent.add(Path(source.name))
        super().copyfile(source, outputfile)

    def log_message(self, *_: Any) -> None:
        pass


class Lab:
    """A first visit. The site is below the server's root, as it is when it is published."""

    def __init__(self, site: Path) -> None:
        self.server = Server(site.parent)
        self.browser = Browser(
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            f"--autofill-server-url={self.server.home}/none/",  # Chromium itself asks about each form
        )
        self.url = f"{self.server.home}/{site.name}/"
        self.browser.visit(proxy={"server": self.server.home}, viewport={"width": 1320, "height": 1100})
        self.page = self.browser.page

    def enter(self) -> None:
        self.page.goto(self.url)
        self.page.wait_for_selector(".jp-LauncherCard")

    def command(self, name: str, **arguments: Any) -> None:
        """Runs a command of JupyterLab, within the page's timeout."""
        execute = "(call) => jupyterapp.commands.execute(...call).then(() => true)"
        self.page.wait_for_function(execute, arg=[name, arguments])

    def open(self, name: str | None = None) -> None:
        """Opens a notebook from the list of files, or a new one, and waits for its kernel."""
        if name:
            self.page.locator(".jp-DirListing-item", has_text=name).dblclick()
        else:
            self.command("notebook:create-new", kernelName="python")
        is_open = f"{PANEL}?.context?.path.startsWith('{name or 'Untitled'}')"
        is_idle = f"{PANEL}.sessionContext.session?.kernel?.status == 'idle'"
        self.page.wait_for_function(f"{is_open} && {is_idle}", polling=100)

    def close_notebook(self) -> None:
        self.page.evaluate(f"async () => {{ await {PANEL}.sessionContext.shutdown(); {PANEL}.dispose() }}")

    def reset(self, name: str | None = None) -> None:
        """Removes all variables and cells, and copies the cells of that notebook of the site. A new kernel
        would take longer than a lesson.
        """
        self.run("%reset -f")
        replace = f"""async (name) => {{
            const file = name && await jupyterapp.serviceManager.contents.get(name, {{content: true}});
            const model = {PANEL}.model.sharedModel;
            model.deleteCellRange(0, model.cells.length);
            model.insertCells(0, file ? file.content.cells : [{{cell_type: "code"}}]);
        }}"""
        self.page.evaluate(replace, name)

    def run_all(self) -> list[Json]:
        """Returns the code cells, with new outputs."""
        self.command("notebook:clear-all-cell-outputs")
        self.command("notebook:run-all-cells")
        cells = self.page.evaluate(f"{PANEL}.model.toJSON().cells")
        return [cell for cell in cells if cell["cell_type"] == "code" and cell["source"]]

    def write(self, source: str) -> None:
        """Adds a cell."""
        self.command("notebook:insert-cell-below")
        write = f"(source) => {PANEL}.content.activeCell.model.sharedModel.setSource(source)"
        self.page.evaluate(write, dedent(source).strip())

    def run(self, source: str) -> str:
        """Runs a new cell, and returns its text."""
        self.write(source)
        self.command("notebook:run-cell")
        return text_of(self.page.evaluate(f"{PANEL}.content.activeCell.model.toJSON().outputs"))

    def close(self) -> None:
        self.browser.close()
        self.server.shutdown()
        self.server.server_close()


def text_of(outputs: list[Json]) -> str:
    """What a cell has printed, and its error."""
    return "".join(
        f"{one['ename']}: {one['evalue']}\n" if "ename" in one else "".join(one.get("text", ""))
        for one in outputs
    )
