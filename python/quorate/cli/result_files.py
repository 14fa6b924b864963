"""The history, the plot and the view that --save writes beside the logs of a program or a server."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path
from typing import Any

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


def nodes_of(run: Mapping[str, Any]) -> list[str]:
    """The names of a run's nodes. If the run file is wrong, the core says so later."""
    options = run["options"] if isinstance(run.get("options"), dict) else {}
    nodes = int(text) if re.fullmatch(r"[0-9]{1,5}", text := str(options.get("nodes"))) else 0
    named = str(options.get("node_names", "")).replace(",", " ").split()
    return named[: nodes or None] or [f"n{number}" for number in range(nodes)]


def _unlabelled(nodes: Iterable[str]) -> list[str]:
    return ["history.edn", *(node + ending for node in nodes for ending in (".log", ".files", ".root"))]


def _fingerprint(path: Path) -> str:
    """Of a file's content, or of the names and sizes of the files in a directory."""
    digest = hashlib.sha256()
    if path.is_file():
        with path.open("rb") as file:
            while block := file.read(1 << 20):
                digest.update(block)
    for folder, _, names in sorted(os.walk(path)):
        for entry in (Path(folder, name) for name in sorted(names)):
            with suppress(OSError):  # a node may leave a directory that its user cannot enter
                digest.update(os.fsencode(f"{entry.relative_to(path)} {entry.lstat().st_size}\0"))
    return digest.hexdigest()


def _listed(folder: Path) -> dict[str, str]:
    lines = (folder / _LIST).read_text("utf-8", "replace").splitlines() if (folder / _LIST).is_file() else []
    return {name: state for state, _, name in (line.partition(" ") for line in lines)}


def _list(folder: Path, entries: Mapping[str, str]) -> None:
    if entries:
        states = {**_listed(folder), **entries}
        text = "".join(f"{state} {name}\n" for name, state in states.items())
        (folder / _LIST).write_text(text, encoding="utf-8", newline="\n")


def _changed_at(paths: Iterable[Path]) -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in paths if path.exists()}


def _keep(file: Path) -> str:
    names = (f"{file.stem}.old{number if number > 1 else ''}{file.suffix}" for number in count(1))
    kept = next(path for path in map(file.with_name, names) if not os.path.lexists(path))
    if file.is_dir():
        file.rename(kept)
    else:
        shutil.copy2(file, kept)  # the core knows the test.log of Quorate 0.6 by the log beside it
    return kept.name


def protect_own_files(folder: Path, nodes: Iterable[str], *runs: str) -> None:
    """Lets the results replace earlier results only. `runs` are the run files that will be written.
    A file with a label is either a result or the user's, and the user's is refused. Any other file that the
    list does not know may be either, because Quorate 0.6 wrote no list. It is kept under another name."""
    labelled = [folder / name for name in ("plot.svg", "view.html", *runs)]
    if taken := [file.name for file in labelled if file.exists() and not _is_ours(file)]:
        raise ArgumentError(
            f"the results would replace your own {', '.join(taken)} in {typed(folder)}: "
            "save them in another directory"
        )
    listed = _listed(folder)
    there = [folder / name for name in _unlabelled(nodes) if (folder / name).exists()]
    doubtful = [file for file in there if listed.get(file.name) != _fingerprint(file)]
    if kept := [_keep(file) for file in doubtful]:
        tell(f"files in {typed(folder)} that may be your own are kept as {', '.join(kept)}")


@contextmanager
def listing_results(folder: Path, nodes: Iterable[str]) -> Iterator[None]:
    """Lists the history and these nodes' files as results if the block writes them, even if it fails."""
    paths = [folder / name for name in _unlabelled(nodes)]
    before = _changed_at(paths)
    try:
        yield
    finally:
        written = [path for path, time in _changed_at(paths).items() if time != before.get(path)]
        _list(folder, {path.name: _fingerprint(path) for path in written})


def save_results(cluster: q.Cluster, folder: Path) -> dict[str, str]:
    """Writes the three files, and returns their paths."""
    with cluster.history() as history:
        texts = {"plot": cluster.plot_svg(), "history": history.edn(), "view": cluster.trace.html()}
    for kind, text in texts.items():
        (folder / _NAMES[kind]).write_text(text, encoding="utf-8", errors="surrogateescape", newline="\n")
    return {kind: str(folder / name) for kind, name in _NAMES.items()}
