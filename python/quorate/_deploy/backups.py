"""Backups of deployed clusters, and new clusters that are made from them."""

from __future__ import annotations

import json
import os
from dataclasses import dataclass

from quorate._bridge.ffi import c_text, lib, library_text
from quorate._results.display import Report

Path = str | os.PathLike[str]


@dataclass(frozen=True)
class Backup(Report, kind="text"):
    """Describes a backup: the data of `cluster` up to entry `index` of `term`, as `node` had saved it.

    It has everything that was acknowledged before `time`, in seconds since 1970.
    """

    cluster: str
    protocol: str
    machine: str
    index: int
    term: int
    time: float
    node: int
    size: int  # bytes
    made_by: str  # version of Quorate
    text: str


def read_backup(file: Path) -> Backup:
    """Checks a backup's checksums and returns its contents.

    Raises CorruptError if a checksum is wrong, NewerError for a format of a later version.
    """
    return Backup.from_report(json.loads(library_text(lib.qrt_backup_read(c_text(os.fspath(file))))))


def restore(file: Path, backup: Path) -> Backup:
    """Makes a new cluster from a backup: writes the data folders of all nodes in the cluster file. The new
    cluster needs a different name than the old one.

    Raises the errors of `read_backup`, and ArgumentError if a node's folder is not empty, if the protocol or
    machine differs, or if the name does not.
    """
    made = lib.qrt_restore(c_text(os.fspath(file)), c_text(os.fspath(backup)))
    return Backup.from_report(json.loads(library_text(made)))
