"""The history, the plot and the view that --save writes beside the logs of a program or a server."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from collections.abc import Iterable, Sequence
from itertools import count
from pathlib import Path

import quorate as q
from quorate.cli.output import tell, typed
from quorate.errors import ArgumentError

_NAMES = {"history": "history.edn", "plot": "plot.svg", "view": "view.html"}
_LABELS = {  # each is in that file in every release
    "plot.svg": b'aria-label="throughput and latency over time"',
    "view.html": b"This page shows a run of Quorate",
    "run.json": b'"quorate": "',
}
_LIST = ".quorate-results-too.list"  # of the results that have no label; this name hides it from servers


def _is_ours(file: Path) -> bool:
    return file.is_file() and _LABELS[file.name] in file.read_bytes()


def numbered(nodes: int) -> list[str]:
    """The names of nodes that the user has not named."""
    return [f"n{number}" for number in range(nodes)]


def _files_of(nodes: Iterable[str]) -> list[str]:
    return [node + ending for node in nodes for ending in (".log", ".files", ".root")]


def _history_entry(folder: Path) -> str:
    history = folder / "history.edn"
    return f"history.edn {hashlib.sha256(history.read_bytes()).hexdigest()}" if history.is_file() else ""


def _listed(folder: Path) -> list[str]:
    return (folder / _LIST).read_text("utf-8", "replace").splitlines() if (folder / _LIST).is_file() else []


def _keep(file: Path) -> None:
    names = (f"{file.stem}.old{number if number > 1 else ''}{file.suffix}" for number in count(1))
    kept = next(path for path in map(file.with_name, names) if not os.path.lexists(path))
    if file.is_dir():
        file.rename(kept)
    else:
        shutil.copy2(file, kept)  # the core knows the test.log of Quorate 0.6 by the log beside it
    tell(f"the results replace {typed(file)}, which may be your own: it is kept as {kept.name}")


def protect_own_files(folder: Path, nodes: Sequence[str], *runs: str) -> None:
    """Lets the results replace earlier results only. `runs` are the run files that will be written.
    It refuses a directory with the user's files. But an interrupted run of Quorate 0.6 left n0.log and so on
    without a list, and its directory must still be accepted. So these files are kept under other names."""
    names = [name for name in ("plot.svg", "view.html", *runs) if not _is_ours(folder / name)]
    listed = _listed(folder)
    unknown = [name for name in _files_of(nodes) if name not in listed and (folder / name).exists()]
    named = [name for name in unknown if not re.fullmatch(r"n\d+\.\w+", name)]
    has_run = not {"plot.svg", "view.html"} & {*names} and any(folder.glob("*.log"))
    if has_run and not listed:  # Quorate 0.6 has completed a run here
        unknown = named
    else:
        names += named
        names += ["history.edn"] if _history_entry(folder) not in listed else []
    if taken := [name for name in names if (folder / name).exists()]:
        raise ArgumentError(
            f"the results would replace your own {', '.join(taken)} in {typed(folder)}: "
            "save them in another directory"
        )
    for name in unknown:
        _keep(folder / name)


def list_results(folder: Path, nodes: Iterable[str] = ()) -> None:
    """Records that the history, and the files of these nodes, are results."""
    entries = {entry for entry in _listed(folder) if not entry.startswith("history.edn ")}
    entries |= {*_files_of(nodes), _history_entry(folder)} - {""}
    text = "".join(f"{entry}\n" for entry in sorted(entries))
    (folder / _LIST).write_text(text, encoding="utf-8", newline="\n")


def save_results(cluster: q.Cluster, folder: Path) -> dict[str, str]:
    """Writes the three files, and returns their paths."""
    with cluster.history() as history:
        texts = {"plot": cluster.plot_svg(), "history": history.edn(), "view": cluster.trace.html()}
    for kind, text in texts.items():
        (folder / _NAMES[kind]).write_text(text, encoding="utf-8", errors="surrogateescape", newline="\n")
    list_results(folder)
    return {kind: str(folder / name) for kind, name in _NAMES.items()}
