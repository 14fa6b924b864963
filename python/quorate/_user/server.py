"""The class Server: an unchanged server as a protocol."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping
from typing import Any

from quorate._bridge.ffi import encode, lib, library_text
from quorate._user.program import Program, Word
from quorate.errors import WrongTypeError


class Server(Program):
    """A server that talks TCP and writes files, as the nodes of a simulated cluster. It stands wherever a
    Program does, and is not sandboxed.

    >>> q.campaign(q.Server("etcd.toml"), nodes=3, seeds=20, workload="lin-kv", nemesis="partition,power")

    `file` describes it, and `fields` replace those of the file: `command`, `client`, `test`, `leader` and
    the others of docs/reference/servers.md. `arguments` are added to the command, and `env` to the
    environment. The commands run in `cwd` (default: the file's folder), where ``python3`` is this Python.

    Raises UnsupportedError where there is no virtual time.
    """

    _fields: dict[str, Any]

    def __new__(
        cls,
        file: Word | None = None,
        *arguments: Word,
        env: Mapping[str, str] | None = None,
        cwd: Word | None = None,
        **fields: Any,
    ) -> Server:
        try:
            folder = cwd or fields.pop("folder", None if file else ".")
            fields = {"arguments": arguments, "environment": dict(env or {}), **fields}
            fields |= {"file": file and os.path.abspath(file), "folder": folder and os.path.abspath(folder)}
            given = json.dumps({**fields, "tools": os.path.dirname(sys.executable)}, default=os.fsdecode)
        except (TypeError, ValueError):
            raise WrongTypeError("a Server takes a file, and fields that are texts or numbers") from None
        server = str.__new__(cls, library_text(lib.qrt_server(encode(given))))
        server._fields = fields
        return server

    def __reduce__(self) -> tuple[Any, ...]:
        return _defined, (self._fields,)

    def __repr__(self) -> str:
        return f"Server({self._fields['file'] or self._fields['command']!r})"


def _defined(fields: dict[str, Any]) -> Server:
    """Another process defines the server again."""
    return Server(**fields)
