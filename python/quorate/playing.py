"""A page in which people click a cluster's nodes, messages and links, and see what follows."""

from __future__ import annotations

import tempfile
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING

from quorate._bridge.convert import option_array
from quorate._bridge.ffi import c_text, lib, library_text
from quorate._bridge.page import with_page

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from quorate.types import PlayOptions, ProtocolName


class Play:
    """A page that runs a cluster in the browser. A notebook shows it; a script opens or saves it."""

    def __init__(self, html: str) -> None:
        self.html = html

    def save(self, path: str | Path) -> None:
        """Writes the page to a file. The file is self-contained, and opens without a network."""
        Path(path).write_text(self.html, encoding="utf-8", newline="\n")

    def open(self) -> Path:
        """Shows the page in the browser, from a temporary file, whose path it returns."""
        import webbrowser

        with tempfile.NamedTemporaryFile(prefix="quorate-play-", suffix=".html", delete=False) as file:
            path = Path(file.name)
        self.save(path)
        webbrowser.open(path.as_uri())
        return path

    def _repr_html_(self) -> str:
        style = "width:100%;height:720px;border:0"
        return f'<iframe sandbox="allow-scripts" srcdoc="{escape(self.html)}" style="{style}"></iframe>'

    def __repr__(self) -> str:
        return "<Play: a notebook shows it; open() and save(path) do elsewhere>"


def play(
    protocol: ProtocolName = "raft",
    *,
    nodes: int = 5,
    seed: int = 7,
    touches: str = "",
    **options: Unpack[PlayOptions],
) -> Play:
    """Makes a page with a cluster to click: crash nodes, lose messages, cut links, go back in time.

    >>> q.play("raft", nodes=3, bug="vote-before-sync").open()
    >>> q.play(challenge="two-leaders").open()  # a task that the page judges; it has a cluster of its own

    `options` are those of :class:`quorate.Cluster`, for up to 25 simulated nodes. `touches` lists actions to
    replay on the cluster, in the form of "touch=" in the page's address. In a checkout, the first call
    builds the page. Raises UnsupportedError if this build cannot have one.
    """
    given = option_array({"nodes": nodes, "seed": seed, **options})
    arguments = c_text(protocol), given, len(given), c_text(touches)
    return Play(with_page(lambda: library_text(lib.qrt_play_page(*arguments))))
