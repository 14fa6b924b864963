"""The class Services: faults from inside a test that runs against simulated servers."""

from __future__ import annotations

import os
import subprocess
from typing import Any

from quorate._bridge.ffi import Seconds, warn
from quorate._bridge.json import written
from quorate._cluster.faults import Faults
from quorate._cluster.plan import plain
from quorate.errors import UnsupportedError, error_from

_COMMAND = "/usr/local/bin/quorate-fault"  # the simulator puts it on the test's disk


class Services(Faults):
    """Injects faults into the servers under test, from inside the command `test` of their server definition.

    It has the fault methods of a :class:`~quorate.Cluster`, with the same arguments. A target is a service,
    such as "worker", or one of its replicas, such as "worker-2". Each method returns when its fault has taken
    effect (docs/reference/services.md).

    Raises:
        UnsupportedError: This process does not run as the command `test` or `check` of a server definition.

    Example:
        >>> services = q.Services()
        >>> services.crash("db", disk="lost")
        >>> services.restart("db")
        >>> services.wait_ready("db")
    """

    def __init__(self) -> None:
        if not os.path.exists(_COMMAND):
            raise UnsupportedError(
                "Services works only inside the simulator: make this test the command 'test' of a server "
                "definition, and run `quorate test --server FILE`"
            )

    def wait_ready(self, *targets: str | int, timeout: Seconds | None = None) -> None:
        """Waits, in virtual time, until services are running and ready.

        Args:
            *targets: The services or replicas to wait for. Without a target, the call waits for all services.
            timeout: The longest wait, in seconds. None means the `start_timeout` of the service.

        Raises:
            WaitTimeout: A target was not ready in time.
        """
        self._fault("wait_ready", *targets, timeout=timeout)

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> None:
        words = [_COMMAND, verb, *(written(plain(value)) for value in given)]
        words += [f"{name}={written(plain(value))}" for name, value in fields.items()]
        done = subprocess.run(words, env={"QUORATE_FAULT_STATUS": "1"}, capture_output=True, check=False)
        text = done.stderr.decode(errors="replace").strip().removeprefix("quorate-fault: ")
        if done.returncode:
            raise error_from(int(done.stdout), text) if done.stdout else UnsupportedError(text)
        if text:
            warn(text)
