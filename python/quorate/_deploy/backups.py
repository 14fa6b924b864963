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
    """The metadata of a backup file.

    Attributes:
        cluster: The name of the cluster that was backed up.
        protocol: The name of the cluster's protocol.
        machine: The name of the cluster's state machine.
        index: The index of the last log entry that the backup includes.
        term: The term of the last log entry that the backup includes.
        time: The time of the backup, in seconds since 1970. The backup has every write that was acknowledged
            before this time.
        node: The id of the node that supplied the data.
        size: The size of the backup, in bytes.
        made_by: The version of Quorate that wrote the backup.
        text: A readable summary of the backup.
    """

    cluster: str
    protocol: str
    machine: str
    index: int
    term: int
    time: float
    node: int
    size: int
    made_by: str
    text: str


def read_backup(file: Path) -> Backup:
    """Verifies the checksums of a backup, and returns its metadata.

    Args:
        file: The path of the backup.

    Raises:
        CorruptError: A checksum is wrong.
        NewerError: The backup has the format of a newer version of Quorate.
    """
    return Backup.from_report(json.loads(library_text(lib.qrt_backup_read(c_text(os.fspath(file))))))


def restore(file: Path, backup: Path) -> Backup:
    """Creates a new cluster from a backup, by writing the data directories of all its nodes.

    This call can also raise the errors of :func:`~quorate.read_backup`.

    Args:
        file: The cluster file of the new cluster. It must have a new cluster name, and the same protocol and
            state machine as the backup.
        backup: The path of the backup.

    Raises:
        ArgumentError: A node's data directory is not empty, or the cluster file does not fit the backup.
    """
    made = lib.qrt_restore(c_text(os.fspath(file)), c_text(os.fspath(backup)))
    return Backup.from_report(json.loads(library_text(made)))
