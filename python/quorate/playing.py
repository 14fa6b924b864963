"""A page in which people click a cluster's nodes, messages and links, and see what follows."""

from __future__ import annotations

import tempfile
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING

from quorate._bridge.convert import option_array
from quorate._bridge.extras import need_processes
from quorate._bridge.ffi import c_text, lib, library_text
from quorate._bridge.files import save_file
from quorate._bridge.page import with_page

if TYPE_CHECKING:
    from typing import Unpack

    from quorate.types import PlayOptions, ProtocolName


class Play:
    """A page that runs a cluster in the browser. A notebook shows it; a script opens or saves it."""

    def __init__(self, html: str) -> None:
        self.html = html

    def save(self, path: str | Path) -> None:
        """Writes the page to a self-contained file, which opens without a network.

        Args:
            path: The file to write.
        """
        save_file(Path(path), self.html)

    def open(self) -> Path:
        """Shows the page in the browser, from a temporary file, whose path it returns."""
        need_processes("open()", "make q.play(...) the last line of a cell")
        import webbrowser

        with tempfile.NamedTemporaryFile(prefix="quorate-play-", suffix=".html", delete=False) as file:
            path = Path(file.name)
        self.save(path)
        webbrowser.open(path.as_uri())
        return path

    def _repr_html_(self) -> str:
        style = "width:100%;height:720px;border:0"
        words = "Run this cell to play."  # Jupyter leaves only them if it does not trust the notebook
        page = escape(self.html)
        return f'<iframe sandbox="allow-scripts" srcdoc="{page}" style="{style}">{words}</iframe>'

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
    """Creates an interactive web page in which you can crash nodes, cut links and go back in time.

    In a source checkout, the first call compiles the page.

    Args:
        protocol: The name of a built-in protocol.
        nodes: The number of simulated nodes, at most 25.
        seed: The seed of the simulation.
        touches: User actions to replay on the cluster, in the format that follows "touch=" in the page's URL.
        **options: Options of the :class:`~quorate.Cluster`. The further option `challenge` opens an exercise
            with a prepared cluster, and the page checks your solution.

    Raises:
        UnsupportedError: This build of Quorate cannot provide the page.

    Example:
        >>> q.play("raft", nodes=3, bug="vote-before-sync").open()
        >>> q.play(challenge="two-leaders").open()
    """
    given = option_array({"nodes": nodes, "seed": seed, **options})
    arguments = c_text(protocol), given, len(given), c_text(touches)
    return Play(with_page(lambda: library_text(lib.qrt_play_page(*arguments))))
