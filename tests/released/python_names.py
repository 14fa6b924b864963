"""Records what programs and pickles of a release name: its modules, their public names, and some pickles.

Run it with the Python of that release: ``python python_names.py > python-VERSION.json``.
tests/python/bridge/test_moved.py checks today's package against each such file.
"""

from __future__ import annotations

import base64
import importlib
import json
import pickle
import pkgutil

import quorate as q


def objects() -> dict[str, object]:
    """Objects that users save or send to workers, by the name of their type."""
    with q.Cluster("raft", nodes=3, seed=1, detector="phi") as c:
        made = [c.propose("x = 1"), c.load(clients=2, operations=10), c.status(), c.diagnose(), c.check()]
        made += [c.history().check(), next(iter(c.trace)), c.log(1)]
    made += [q.Plan().at(1, "crash", node=2), q.Workload(), q.Topology({"home": [1, 2, 3]})]
    made += [q.quorum("majority", 3), q.Ring(["a", "b"]).balance(), q.nfd_quality(1, 1, 0.01, 0.02)]
    made += [q.Ill(1, "dead", False, False, "silent"), q.Siblings(("a",), ""), q.Twice(True, ("0", "0"))]
    made += [q.Violation(1, ("agreement",), 0.5, {}), q.NoLeaderError("no leader")]
    return {type(one).__name__: one for one in made}


def modules() -> dict[str, str]:
    """Each module with the public classes and functions that it defines."""
    found = {}
    for module in pkgutil.walk_packages(q.__path__, "quorate."):
        if not module.name.endswith(("__main__", "_quorate")):
            members = vars(importlib.import_module(module.name)).items()
            own = [n for n, one in members if n[0] != "_" and getattr(one, "__module__", "") == module.name]
            found[module.name] = " ".join(sorted(own))
    return found


if __name__ == "__main__":
    names = modules()
    pickles = {name: base64.b64encode(pickle.dumps(one)).decode() for name, one in objects().items()}
    homes = {name: getattr(q, name).__module__ for name in q.__all__ if name != "aio"}
    print(json.dumps({"modules": names, "homes": homes, "pickles": pickles}, indent=1))
