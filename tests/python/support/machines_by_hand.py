"""Nodes started by hand that run a state machine of live_machines.py."""

import sys
from collections.abc import Sequence
from pathlib import Path

from live_support import ByHand


class Served(ByHand):
    """Each node is a Python with a machine of its own."""

    machine = "Sum"

    def command(self, verb: str, node: int, *options: str) -> Sequence[str]:
        if verb != "run":
            return super().command(verb, node, *options)
        program = Path(__file__).with_name("live_machines.py")
        return [sys.executable, str(program), str(self.file), str(node), self.machine]
