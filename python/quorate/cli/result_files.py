"""The history, the plot and the view that --save writes beside the logs of a program or a server."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import quorate as q
from quorate.cli.output import typed
from quorate.errors import ArgumentError

_NAMES = {"history": "history.edn", "plot": "plot.svg", "view": "view.html"}
_LABELS = {  # each is in that file in every release
    "plot.svg": b'aria-label="throughput and latency over time"',
    "view.html": b"This page shows a run of Quorate",
    "run.json": b'"quorate": "',
}


def _is_ours(file: Path) -> bool:
    return file.is_file() and _LABELS[file.name] in file.read_bytes()


def protect_own_files(folder: Path, nodes: Iterable[str], *runs: str) -> None:
    """Refuses a directory in which results would replace the user's files. Earlier results may be replaced.
    A history and the files of `nodes`, which the user has named, have no label. They count as earlier results
    only beside Quorate's plot and view. `runs` are the run files that will be written."""
    names = [name for name in ("plot.svg", "view.html", *runs) if not _is_ours(folder / name)]
    if "plot.svg" in names or "view.html" in names:
        names += ["history.edn", *(node + ending for node in nodes for ending in (".log", ".files", ".root"))]
    if taken := [name for name in names if (folder / name).exists()]:
        raise ArgumentError(
            f"the results would replace your own {', '.join(taken)} in {typed(folder)}: "
            "save them in another directory"
        )


def save_results(cluster: q.Cluster, folder: Path) -> dict[str, str]:
    """Writes the three files, and returns their paths."""
    with cluster.history() as history:
        texts = {"plot": cluster.plot_svg(), "history": history.edn(), "view": cluster.trace.html()}
    for kind, text in texts.items():
        (folder / _NAMES[kind]).write_text(text, encoding="utf-8", errors="surrogateescape", newline="\n")
    return {kind: str(folder / name) for kind, name in _NAMES.items()}
