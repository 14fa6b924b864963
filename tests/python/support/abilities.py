"""What each built-in protocol can do. Tests choose their protocols here, and name no exceptions."""

import contextlib

import quorate as q


def takes_requests(protocol: str) -> bool:
    for machine in ({}, {"machine": "values"}):
        with q.Cluster(protocol, nodes=3) as c, contextlib.suppress(q.UnsupportedError):
            c.load(operations=1, wait=False, **machine)
            return True
    return False


ALL = [str(row["name"]) for row in q.protocols()]
FOR_USERS = [name for name in ALL if name != "null"]  # which only measures a runtime
TAKE_REQUESTS = [name for name in ALL if takes_requests(name)]
SERVE_USERS = [name for name in FOR_USERS if name in TAKE_REQUESTS]
