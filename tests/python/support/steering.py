"""Starts the programs that show a steered cluster, and clicks in their page."""

import contextlib
import json
import os
import re
import secrets
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

SUPPORT = Path(__file__).parent
QUIET = {"BROWSER": "true", "PYTHONPATH": str(SUPPORT), "PYTHONUNBUFFERED": "1"}  # `true` opens no window
RESTED = "turn.then(() => asked).then(() => turn).then(() => asked).then(() => hashNow().hash)"


@contextlib.contextmanager
def running(command, folder, stream="stderr", **environment):
    """A Python program, and the first local address that it prints. Afterwards `printed` is its output."""
    with subprocess.Popen(
        [sys.executable, *command],
        cwd=folder,
        env=os.environ | QUIET | environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a background job ignores it
    ) as program:
        try:
            said = ""
            while not (found := re.search(r"http://(127\.0\.0\.1|localhost):[1-9]\S+", said)):
                line = getattr(program, stream).readline()
                assert line, said
                said += line
            program.address = found[0]
            while program.poll() is None and not listens(urlsplit(program.address).port):
                time.sleep(0.01)
            yield program
        finally:
            program.send_signal(signal.SIGINT)
            program.printed, program.said = program.communicate()


def listens(port):
    with socket.socket() as client:
        return not client.connect_ex(("127.0.0.1", port))


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as taken:
        return taken.getsockname()[1]


@contextlib.contextmanager
def jupyterlab(page, folder, cells, foreign=None):
    """Opens a notebook with these cells, and returns a function that runs one and returns its element.

    The cell with the number `foreign` has an output already.
    """
    made = [
        {"cell_type": "code", "source": s, "metadata": {}, "outputs": [], "execution_count": None}
        for s in cells
    ]
    if foreign is not None:
        made[foreign]["outputs"] = [
            {"output_type": "display_data", "data": {"text/html": "1"}, "metadata": {}}
        ]
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python"}}
    notebook = {"nbformat": 4, "nbformat_minor": 4, "metadata": kernel, "cells": made}
    Path(folder, "steer.ipynb").write_text(json.dumps(notebook))
    token, port = secrets.token_hex(16), free_port()
    flags = ["--no-browser", "-y", "--ip=127.0.0.1", f"--port={port}", f"--IdentityProvider.token={token}"]
    flags += ["--expose-app-in-browser", "--LabApp.news_url=", "--LabApp.extension_manager=readonly"]
    flags += ["--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate"]
    flags += ["--allow-root"] * (os.geteuid() == 0)
    homes = {
        name: str(Path(folder, ".home")) for name in ("JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "IPYTHONDIR")
    }

    def run(number, wait=True):
        page.evaluate(f"jupyterapp.shell.currentWidget.content.activeCellIndex = {number}")
        page.evaluate(f"{'' if wait else 'void '}jupyterapp.commands.execute('notebook:run-cell')")
        return page.locator(f".jp-Cell[data-windowed-list-index='{number}'] .jp-OutputArea")

    with running(["-m", "jupyterlab", *flags], folder, **homes):
        page.goto(f"http://127.0.0.1:{port}/doc/tree/steer.ipynb?token={token}")
        page.wait_for_function(
            "window.jupyterapp?.shell.currentWidget?.sessionContext?.kernelDisplayStatus === 'idle'"
        )
        yield run
        page.goto("about:blank")


def ready(page):
    """The page, or its frame in a notebook, once it shows its cluster."""
    page.locator("html[data-ready]").wait_for()
    return page


def frame_in(output):
    element = output.locator("iframe[title='Quorate: play']").element_handle()
    element.scroll_into_view_if_needed()  # a frame that is out of sight draws nothing
    return ready(element.content_frame())


def rested(page):
    """The hash that the page shows, once it has all its answers."""
    return page.evaluate(RESTED)


def press_row(page, row, button):
    page.locator("#pending:not([aria-disabled]) li", has_text=row).first.get_by_role(
        "button", name=button
    ).click()


def ten_clicks(page):
    """Two nodes of Vote decide different values. Returns the hash."""
    page.get_by_role("button", name="hold").click()
    page.click("#propose")
    press_row(page, "n1 → n2", "deliver")
    press_row(page, "n2 → n1", "deliver")
    press_row(page, "n1 → n3", "lose")
    press_row(page, "forget", "fire")
    rested(page)
    page.click("#n3")
    page.get_by_role("menuitem", name="propose").click()
    press_row(page, "n3 → n2", "deliver")
    press_row(page, "n2 → n3", "deliver")
    page.get_by_text("agreement is violated").wait_for()
    return rested(page)


def tutorial_cells():
    """The code that the tutorial's page needs, and the cell that shows the page."""
    notebook = json.loads((SUPPORT.parents[2] / "examples/tutorial/tutorial.ipynb").read_text("utf-8"))
    cells = ["".join(cell["source"]) for cell in notebook["cells"] if cell["cell_type"] == "code"]
    return ["\n".join(cells[: cells.index("c.play()")]), "c.play()"]


def tutorial_clicks(page):
    """The steps of the tutorial's second chapter, which end in a stale read."""
    write = ["c1 → n1", "n1 → n2", "n2 → n1", "n1 → n2", "n2 → n1", "n1 → c1"]
    page.get_by_role("button", name="hold").click()
    for client, action, rows in ("c1", "write x = “a”", write), ("c2", "read x", ["c2 → n3", "n3 → c2"]):
        rested(page)
        page.get_by_role("button", name=f"client {client}").click()
        page.get_by_role("menuitem", name=action).first.click()
        for row in rows:
            press_row(page, row, "deliver")
    page.get_by_text("linearizability is violated").wait_for()
    return rested(page)
