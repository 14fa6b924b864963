"""The history, the plot and the view that --save writes beside the logs of a program or a server."""

from __future__ import annotations

from pathlib import Path

import quorate as q
from quorate.cli.output import typed
from quorate.errors import ArgumentError

_NAMES = {"history": "history.edn", "plot": "plot.svg", "view": "view.html"}
_PLOT_LABEL = b'aria-label="throughput and latency over time"'  # the same in every release
_RUN_LABEL = b'"quorate": "'  # the version in a run file


def _contains(file: Path, label: bytes) -> bool:
    return file.is_file() and label in file.read_bytes()


def protect_own_files(folder: Path, *runs: str) -> None:
    """Refuses a directory in which results would replace the user's files. Earlier results may be replaced.
    The three files are always written together, so Quorate's plot identifies them. A replay writes no run
    file, so each of `runs` must also be recognised itself."""
    names = [*_NAMES.values(), *runs]
    if _contains(folder / _NAMES["plot"], _PLOT_LABEL):
        names = [name for name in runs if not _contains(folder / name, _RUN_LABEL)]
    if taken := [name for name in names if (folder / name).is_file()]:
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
