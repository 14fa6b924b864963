"""The files that commands write as results: run files, and what --save puts beside a program's logs."""

from __future__ import annotations

import hashlib
import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import quorate as q
from quorate._bridge.ffi import c_text, ffi, lib, text_at
from quorate._bridge.files import keep_file, save_file
from quorate._runs.replays import replay_begun
from quorate.cli.output import saving, tell, typed

_NAMES = {"history": "history.edn", "plot": "plot.svg", "view": "view.html"}
_LIST = ".quorate-results-too.list"  # the results, with their fingerprints; this name hides it from servers


def nodes_of(options: Mapping[str, str]) -> list[str]:
    """The names of the nodes of a cluster with these options."""
    nodes = int(options["nodes"])
    return options["node_names"].replace(",", " ").split()[:nodes] or [f"n{i}" for i in range(nodes)]


def _result_names(run: q.Run, seeds: int) -> re.Pattern[str]:
    """Matches the names of the results that this run may write. Refuses an invalid run."""
    given = run.get("options")
    handle, _ = replay_begun({**run, "options": {**given, "logs": ""}} if isinstance(given, dict) else run)
    with closing(handle):
        options = handle.json(lib.qrt_cluster_status)["options"]
    hosts = [*nodes_of(options), *["test"] * (options["workload"] == "test")]
    names = [re.escape(name) for name in _NAMES.values()]
    names += [re.escape(host) + r"\.(log|files|root)" for host in hosts]
    if "hashes" in run["program"]:  # a server
        names.append(r"(merged|leader|c[0-9]+)\.log")
    if seeds:
        names.append(r"run\.json")
    if seeds > 1:
        names.append(re.escape(run["protocol"]) + r"-[0-9]+\.run\.json")
    return re.compile("|".join(names))


def _matching(folder: Path, names: re.Pattern[str]) -> list[Path]:
    there = sorted(folder.iterdir()) if folder.is_dir() else []
    return [path for path in there if names.fullmatch(path.name) and path.exists()]


def _fingerprint(path: Path) -> str:
    """Of a file's content, or of the names, sizes and times of the files in a directory."""
    digest = hashlib.sha256()
    if path.is_file():
        with path.open("rb") as file:
            while block := file.read(1 << 20):
                digest.update(block)
    for folder, _, names in sorted(os.walk(path)):
        for entry in (Path(folder, name) for name in sorted(names)):
            with suppress(OSError):  # a node may leave a directory that its user cannot enter
                about = entry.lstat()
                digest.update(os.fsencode(f"{entry.relative_to(path)} {about.st_size} {about.st_mtime_ns}\0"))
    return digest.hexdigest()


def _listed(folder: Path) -> dict[str, str]:
    lines = (folder / _LIST).read_text("utf-8", "replace").splitlines() if (folder / _LIST).is_file() else []
    return {name: state for state, _, name in (line.partition(" ") for line in lines)}


def _list(folder: Path, entries: Mapping[str, str]) -> None:
    if entries:
        states = {**_listed(folder), **entries}
        text = "".join(f"{state} {name}\n" for name, state in states.items())
        with saving():
            save_file(folder / _LIST, text)


def _changed_at(paths: Iterable[Path]) -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in paths}


@contextmanager
def writing_results(folder: Path, run: q.Run, seeds: int = 0) -> Iterator[None]:
    """Makes room for the results of a run, and lists those that the block writes, even if it fails.
    A file that the list does not know may be the user's or a result, because Quorate 0.6 wrote no list.
    It is kept under another name. `seeds`: of a test, which also writes run files."""
    names, listed = _result_names(run, seeds), _listed(folder)
    doubtful = [file for file in _matching(folder, names) if listed.get(file.name) != _fingerprint(file)]
    if kept := [keep_file(file) for file in doubtful]:
        tell(f"files in {typed(folder)} that may be your own are kept as {', '.join(kept)}")
    before = _changed_at(_matching(folder, names))
    try:
        yield
    finally:
        after = _changed_at(_matching(folder, names))
        _list(folder, {path.name: _fingerprint(path) for path in after if after[path] != before.get(path)})


def save_results(cluster: q.Cluster, folder: Path) -> dict[str, str]:
    """Writes the three files, and returns their paths."""
    with cluster.history() as history:
        texts = {"plot": cluster.plot_svg(), "history": history.edn(), "view": cluster.trace.html()}
    for kind, text in texts.items():
        save_file(folder / _NAMES[kind], text)
    return {kind: str(folder / name) for kind, name in _NAMES.items()}


def save_run(run: q.Run, file: Path, keep: bool) -> None:
    """`keep`: the user has not chosen the file's name, so a different run there gets another name."""
    text = json.dumps(run, indent=1) + "\n"
    note = lib.qrt_run_keep_earlier(c_text(str(file)), text.encode()) if keep else None
    if keep and not note:
        raise OSError(f"{text_at(lib.qrt_last_error(ffi.NULL))}; name another file with --out")
    kept = text_at(note) if note else ""
    save_file(file, text)
    if kept:
        tell(kept)
