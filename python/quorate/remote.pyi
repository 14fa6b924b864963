"""For type checkers. At run time, _moved.py provides this module."""

from quorate._deploy.remote import (
    Remote as Remote,
    connect as connect,
    keygen as keygen,
    node_command as node_command,
    serve as serve,
)
